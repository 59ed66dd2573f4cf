/*
 * The progress of a route whose kind needs the script: which of its rows are settled. It is the
 * value of the route's journal:
 *
 *     next u64   for each open message: offset u64  rows u64  bytes u64  time u64  left (a string)
 *
 * All messages before `next` are settled, except the open ones, some of whose rows must wait. They
 * are sent again in rounds, as in a job that runs alone (pipeline/output/round.h).
 *
 * For a target without marks, the progress stands in for the mark. It is saved after the rows were
 * sent, so they arrive at least once. For a target with marks it is a copy of the mark, for the
 * processes that do not have the script.
 *
 * A writer may find that another has moved the progress while it was sending. Its rows may then
 * have replaced newer ones, so for a target with keys it moves the progress back to the topic's
 * start.
 *
 * Functions block.  @thread a forwarder's
 */
#pragma once

#include "cluster/forward/journal.h"
#include "cluster/forward/message_batch.h"
#include "pipeline/output/backlog.h"

struct open_message;

/** Zero the struct, set `remote`, and open the journal. */
struct progress {
    struct remote *remote;
    struct journal journal;
    int64_t next;
    uint32_t loaded; /**< the first so many open messages are in memory */
    uint64_t loaded_bytes;
    int64_t round_us;                  /**< when they are due, by clock_elapsed_us */
    int64_t held_since_us;             /**< 0: the target has put off no rows */
    char reason[BACKLOG_REASON_BYTES]; /**< why it has */

    struct open_message *open; /* by offset */
    uint32_t count;
    uint32_t capacity;
    bool is_known; /* the fields above began as the journal's `version` */
    bool has_changed;
    int64_t version;
    int64_t saved_us;
};

void progress_close(struct progress *p);

/**
 * Read the progress, and give it as a mark at its oldest open message.
 * @param is_reading  the caller will not go back to that mark if it knows the mark already
 * @return also MILL_EDOWN: the caller must go back
 */
int progress_read(struct progress *p, bool is_reading, struct mark *found, struct error *e);
/** Declare that the messages before an offset are settled, and no others. */
int progress_put(struct progress *p, int64_t next, struct error *e);

/**
 * Send the open messages if their round is due, then those of the batch. Sets remote.mark.
 * @param batch    may be empty, and may have messages that are settled
 * @param is_full  no more messages can come until an open one is settled
 * @return as remote_ops.send
 */
int progress_send(struct progress *p, const struct message_batch *batch, bool is_full,
                  struct error *e);

static inline bool progress_is_due(const struct progress *p, int64_t now_us)
{
    return p->loaded > 0 && now_us >= p->round_us;
}

/** Return what is left of the open messages. */
struct row_load progress_left(const struct progress *p);
