/*
 * What a fork tells its parent of a script and of a batch, and the check of a batch against its
 * record.
 *
 * A fork does not capture its rows, which turns them into JSON. Such rows would neither match the
 * job's hashes nor serve as corrections.
 *
 * Of dead letters and late records only the count is checked, because an error message may contain
 * a memory address.
 *
 * @thread the fork's main thread; forked_note: any
 */
#pragma once

#include <pthread.h>

#include "change/fork/forked_script.h"
#include "change/fork/wire.h"

/** The pipe to the parent. */
struct forked_out {
    int fd;
    struct buffer waiting;
    struct span_batch batch; /**< the running batch, or the last batch */
    pthread_mutex_t lock;    /**< protects `notes` */
    struct texts notes;      /**< not sent yet */
};

/**
 * Add a frame about the running batch. Frames are written when enough of them wait.
 * @return as wire_flush
 */
int forked_send(struct forked_out *out, struct wire_head head, struct slice bytes, struct error *e);
/** Write the frames that wait. */
int forked_flush(struct forked_out *out, struct error *e);
/** Queue a sentence for the user, to be sent with the next frame. @param text ownership is taken */
void forked_note(struct forked_out *out, char *text);

/** Send FORK_SCRIPT. The script is open, and has committed nothing if it is new. */
int forked_send_script(struct forked_out *out, const struct forked_script *s, struct error *e);
/** The batch is committed: send its rows. */
int forked_send_rows(struct forked_out *out, struct commit *c, struct error *e);
/** As forked_send_rows, but only those of outputs with keys. */
int forked_send_keyed_rows(struct forked_out *out, struct commit *c, struct error *e);
/**
 * Send the rows that the note of a rebuild has. `c` is of the note's script.
 * @param first  the number of the span's first batch
 */
int forked_send_corrections(struct forked_out *out, struct commit *c, const struct recorded *note,
                            uint64_t first, struct error *e);

/**
 * Compare a batch with its record, after the script that ran it has committed it again.
 * @return 0, or MILL_EREFUSED: the batch differs
 */
int forked_check(const struct forked_script *s, struct error *e);
/**
 * Prefix the error of a batch that differs with the reason: the past is not repeatable.
 * @return MILL_EREFUSED
 */
int forked_refuse(const struct forked_script *s, const char *what, struct error *e);
