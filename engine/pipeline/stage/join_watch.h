/*
 * Gives the keys of a join to flow/join_keys.h, which warns if its sides cannot match.
 *
 * Keys of different types go to different shards, so the first task of a batch reads the records of
 * all shards. The first batch of a process also reads some stored keys. Once the check is closed, a
 * task only asks for that, and a record costs nothing.
 *
 * @thread as stage_ops.run
 */
#pragma once

#include "pipeline/flow/join_keys.h"
#include "pipeline/stage/stage_chunk.h"

struct join_watch;

/** How a kind of stage keeps its keys. Each function calls join_watch_add for what it finds. */
struct join_layout {
    void (*read_entry)(struct join_watch *w, const struct shuffle_entry *entry);
    /** @param key  of the store, without its header. NULL: the store is not read */
    void (*read_stored)(struct join_watch *w, struct slice key, struct slice value);
    bool is_by_time;  /**< its stored keys are among the entries by time */
    bool in_lists;    /**< each key is written as in a list, and other bytes may follow */
    bool is_mirrored; /**< its left side is the script's right one */
};

/** Call this before a shard runs. Errors are left for the stage to find. */
void join_watch_run(const struct stage_chunk *c, const struct join_layout *layout);

void join_watch_add(struct join_watch *w, struct side_key k);
/** A read_entry for plain keys, whose input is their side. */
void join_watch_read_pair(struct join_watch *w, const struct shuffle_entry *entry);
