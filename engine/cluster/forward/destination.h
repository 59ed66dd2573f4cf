/*
 * The target of a route, with the marks of all its shards, over one connection.
 *
 * A mark changes only if it is still what was read here. That is the whole fence: any number of
 * instances may work on a shard at once, and each row still arrives once, and in order. A kind that
 * needs the script may have no marks, and then the route's progress stands in for them.
 *
 * Functions block, and return the errors of remote_ops. They connect if that is needed, and
 * disconnect after a failure.  @thread one thread at a time
 */
#pragma once

#include "cluster/forward/message_batch.h"
#include "cluster/forward/progress.h"
#include "cluster/forward/route.h"
#include "cluster/forward/shard_mark.h"

/** All fields are borrowed. */
struct destination_spec {
    const struct share *share;
    const struct disk *disk;
    const char *data_folder;
    struct route *route;
    struct slice predecessor;
    uint32_t shards; /**< that the instance owns */
    const atomic_bool *is_stopped;
    const struct admin *admin; /**< for the progress; NULL: only the target is read */
    struct figures *figures;   /**< of the kind; or NULL */
    bool only_watches;         /**< read the progress, and leave the sending to others */
};

struct destination {
    struct destination_spec spec;
    struct output_env env;
    struct remote_shared shared;
    struct remote *remote;
    struct mark marks[SHARD_COUNT]; /**< as they were last read or written */
    struct progress progress;
};

/** Does not touch the target. @param d  must not move afterwards */
void destination_open(struct destination *d, const struct destination_spec *spec);
void destination_close(struct destination *d);

int destination_read_mark(struct destination *d, uint32_t shard, struct error *e);
/**
 * Judge the mark that was read. Judge the home shard's mark first: other marks count only if that
 * mark is the cluster's.
 */
enum mark_verdict destination_judge(const struct destination *d, uint32_t shard,
                                    struct offset_range range);
/** Whether the mark that was read is the cluster's. */
bool destination_has_mark(const struct destination *d, uint32_t shard);
/** Give the shard a mark at the start of the range, so that the target gets the whole range. */
int destination_claim(struct destination *d, uint32_t shard, struct offset_range range,
                      struct error *e);
/** @param p  the messages that follow the shard's mark  @param is_full  as for progress_send */
int destination_send(struct destination *d, uint32_t shard, struct message_batch *p, bool is_full,
                     struct error *e);
