/*
 * The groups of one call: keys of a shard with their values. A stage adds them until the chunk is
 * full, and runs it through the segments that begin at the stage.
 *
 * Groups and their values are in host.chunk, the bytes of both in host.arena.
 *
 * @thread the host's worker
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "pipeline/flow/graph.h"
#include "pipeline/flow/merge.h"
#include "pipeline/script/host.h"
#include "pipeline/stage/stage.h"

/** Groups of one call at most. */
#define STAGE_CHUNK_GROUPS_MAX 1024

struct ledgers;

struct stage_chunk {
    struct host *h;
    const struct stage_task *task;
    const struct graph_stage *stage;
    uint32_t group_count;
    uint32_t cell_count;
    bool has_lost;       /**< some groups have a cell that is MILL_BAD */
    bool carries;        /**< it passes records on, so host.chunk.carried is valid */
    uint64_t groups_run; /**< in this shard, before this chunk */
    struct summary_space space;
    struct ledgers *ledgers; /**< NULL: no stage reads its changing rows (changes/ledger.h) */
    bool gives_all;  /**< it must give each current row; one that is unchanged as MILL_ROW_AGAIN */
    bool gives_anew; /**< for a sync: the loops take all those rows for new ones */
    /** Gets each chunk whose loops have run; may be NULL. */
    int (*after_run)(struct stage_chunk *c, struct error *e);
};

static inline uint64_t not_negative(int64_t time_ms)
{
    return time_ms < 0 ? 0 : (uint64_t)time_ms;
}

static inline struct slice stage_group_key(const struct mill_group *g)
{
    return (struct slice){g->key, g->key_len};
}

/** Add a group without values; the cells that are added next are its values. The key is copied. */
struct mill_group *stage_chunk_add_group(struct stage_chunk *c, const char *key, uint32_t key_size);
/** The last group passes a record on, which keeps its place in the order of arrival. */
static inline void stage_chunk_carry(struct stage_chunk *c, const struct carried *from)
{
    c->h->chunk.carried[c->group_count - 1] = *from;
    c->carries = true;
}
/** The order of what is due at a time. Later stages get such groups by time, then by position. */
static inline uint64_t stage_chunk_order_at(const struct stage_chunk *c, uint64_t time_ms)
{
    return STAGE_ORDER(c->task->stage, ORDER_IS_TIME | time_ms);
}
/** The last group passes on a record that was held until a time. */
static inline void stage_chunk_carry_at(struct stage_chunk *c, uint64_t time_ms,
                                        const struct input_position *position)
{
    stage_chunk_carry(c, &(struct carried){stage_chunk_order_at(c, time_ms), *position});
}
/**
 * Add the group of records without a key, with the value 0: the result of a count of no records.
 */
void stage_chunk_add_zero(struct stage_chunk *c);
/** @param copy  false: the cell's bytes stay where they are until the chunk is run */
void stage_chunk_add_cell(struct stage_chunk *c, const struct mill_cell *cell, bool copy);

/** Add a group with one value. @param copy  as for stage_chunk_add_cell */
static inline struct mill_group *stage_chunk_add_value(struct stage_chunk *c, struct slice key,
                                                       const struct mill_cell *cell, bool copy)
{
    struct mill_group *g = stage_chunk_add_group(c, key.data, (uint32_t)key.size);
    stage_chunk_add_cell(c, cell, copy);
    g->count = 1;
    return g;
}

/**
 * Add all values of the key whose first record is *entry. Afterwards *entry is the first record of
 * the next key.
 * @param g  the key's group, the last one of the chunk
 * @return as merge_next, or MILL_ELIMIT
 */
int stage_chunk_read_key(struct stage_chunk *c, struct merge *m, const struct shuffle_entry **entry,
                         struct mill_group *g, struct error *e);
bool stage_chunk_is_full(const struct stage_chunk *c);
/**
 * Take the version off a value of the store.
 * @param old  out: the version, if it is not that of the script's functions; else 0
 * @return 0, MILL_ECORRUPT: the value has neither the script's version nor version_before
 */
int stage_chunk_take_version(const struct stage_chunk *c, struct slice *value, uint16_t *old,
                             struct error *e);
/**
 * Append the version of a value that follows. A full buffer has failed.
 * @param old as in stage_chunk_take_version
 */
void stage_chunk_add_version(const struct stage_chunk *c, struct buffer *into, uint16_t old);
/** Returns a head followed by a key. It lives in the arena until stage_chunk_clear. */
struct slice stage_chunk_key(const struct stage_chunk *c, struct slice head, struct slice key);
/** Returns about how far the stage's time goes in an epoch. */
uint64_t stage_chunk_pace_ms(const struct stage_chunk *c);
/**
 * Marks a group as its key's window that ends at `end_ms`.
 * @param end_ms on the scale of window_scaled
 */
void stage_chunk_set_window(struct stage_chunk *c, struct mill_group *g, int64_t end_ms);
/** Note that the stage has used the watermark up to a time (job/epoch/times.h). 0: it has not. */
static inline void stage_chunk_reach(const struct stage_chunk *c, int64_t time_ms)
{
    int64_t *end_ms = &c->h->stages[c->task->stage].window_end;
    *end_ms = time_ms > 0 && time_ms > *end_ms ? time_ms : *end_ms;
}

/** Turns the last group, which is too large, into a dead letter. The group gives no result. */
int stage_chunk_drop_last(struct stage_chunk *c, const char *message, struct error *e);
/**
 * Merge a group's values of summarize{}. No value may be lost.
 * @return one cell, whose bytes are in the arena or belong to the group's only value
 */
struct mill_cell stage_chunk_merge_summaries(struct stage_chunk *c, const struct mill_group *g);
/** Replaces the last group's summaries with their merged value. A lost group stays as it is. */
void stage_chunk_fold_summaries(struct stage_chunk *c, struct mill_group *g);
/** Whether some worker could not keep its share of the group's value. Such a group is not run. */
bool stage_chunk_is_lost(const struct stage_chunk *c, const struct mill_group *g);
/** Write a dead letter for each lost group. */
int stage_chunk_report_lost(struct stage_chunk *c, struct error *e);
/** Run the segments over the groups that are not lost. All stay until stage_chunk_clear. */
int stage_chunk_run(struct stage_chunk *c, struct error *e);
/** Makes group i the chunk's last group. @return false: no groups are left */
typedef bool (*stage_chunk_grow_fn)(void *context, uint32_t i);
/** Like stage_chunk_run, for an empty chunk whose groups come one by one, STAGE_CHUNK_GROUPS_MAX at
 * most. The stage's only loop asks for them itself; `grow` is called where C must see a group
 * first. */
int stage_chunk_run_growing(struct stage_chunk *c, stage_chunk_grow_fn grow, void *context,
                            struct error *e);
/**
 * Run only the segment that stores its results, in the groups' `after`. A group that lacks
 * GROUP_CHANGED afterwards has failed, and is a dead letter.
 */
int stage_chunk_merge(struct stage_chunk *c, struct error *e);
void stage_chunk_clear(struct stage_chunk *c);
/** Run the groups, if there are any, and clear the chunk. */
int stage_chunk_flush(struct stage_chunk *c, struct error *e);

/** Adds a group from the record *entry on, as stage_chunk_read_key does. */
typedef int (*stage_chunk_read_fn)(void *context, struct merge *m,
                                   const struct shuffle_entry **entry, struct error *e);
/** Read all merged records with `read`, and run the chunk each time it is full, and at the end. */
int stage_chunk_run_merged(struct stage_chunk *c, struct merge *m, stage_chunk_read_fn read,
                           void *context, struct error *e);

/** Run rows with encoded keys (ROWS_KEYED), each as a group with one value. With the stage's
 * setting `has_times`, a double follows the key: the group's start_ms.
 * @param passed  if the rows are records that are passed on, it has an entry for each; else NULL */
int stage_chunk_run_rows(struct stage_chunk *c, struct mill_rows *rows, struct merge *passed,
                         struct error *e);

/** A key with more than LIMIT_GROUP_BYTES_MAX of values in one batch ends the job. The message
 * tells the user how to continue. @return MILL_ELIMIT */
int stage_chunk_refuse_values(struct stage_chunk *c, struct slice key, struct error *e);

/** Warn once for each topic and operator. The operator's label begins the line. */
void stage_chunk_warn(const struct stage_chunk *c, const char *topic, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#define STAGE_KEY_SHOWN 100 /**< bytes of a key in a message */

/** Returns an encoded key as JSON. @owns the caller */
char *stage_key_text(struct slice key);
