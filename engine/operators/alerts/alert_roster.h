/*
 * The roster of an alert: those keys of its option `keys` that belong to one shard. They come from
 * the rows of a side table, or from a list in the script. The stage's settings say which:
 *
 *     keys_table    the number of the table, from 1
 *     keys_columns  the columns of its key, each ended by a newline; none: the first column
 *     keys_since    the column that says from when a key should send
 *     keys_list     encoded keys in hex, each ended by a blank
 *
 * The silence of a key that has never sent counts from the first of these that applies:
 *
 *     keys_since has a time        that time, even long before the input begins
 *     there is no event time       the first batch in which the key is listed
 *     listed at the first start    the alert's earliest record; in a cluster, the first watermark
 *                                  or an earlier record of the key's shard
 *     added later                  the watermark at that moment
 *
 * The first and the third case do not depend on batches; in a cluster, only the first. If the
 * option `keys` is removed, only the keys that have never sent are forgotten.
 *
 * @thread the host's worker; alert_has_roster: the coordinator too
 */
#pragma once

#include "pipeline/data/keyset.h"
#include "pipeline/stage/stage_chunk.h"

/* In place of a key's time. */
#define ROSTER_NO_TIME    UINT64_MAX
#define ROSTER_WRONG_TIME (UINT64_MAX - 1) /**< its column has something that is no time */

#define ROSTER_PLACES_MAX 9 /**< a key, and the most columns that a table's key has */

/** All zero: empty. */
struct alert_roster {
    struct keyset keys;
    uint64_t *since_ms; /**< by the number of the key; since 1970 */
    uint32_t capacity;
    bool lacks_times; /**< some key has none */
    /** A bit for each sort that occurs among the keys of all shards: first of whole keys, then of
     * each column of those that are lists. */
    uint8_t sorts[ROSTER_PLACES_MAX];
};

bool alert_has_roster(const struct graph_stage *stage);

/** Read the roster of the chunk's shard. @param r  empty; needs alert_roster_deinit */
void alert_roster_read(struct alert_roster *r, const struct stage_chunk *c);
void alert_roster_deinit(struct alert_roster *r);

/** @param key  encoded. @return the number of the key, from 1; 0: it is not in the roster */
uint32_t alert_roster_find(const struct alert_roster *r, struct slice key);
/** Warn once if a key of the stream, or a column of it, is of a sort that no listed one has. */
void alert_roster_check_kind(const struct alert_roster *r, const struct stage_chunk *c,
                             struct slice key);

/**
 * Find the earliest time before `until_ms` among the new and the held records of some shards.
 * @param shards    a bit for each
 * @param first_ms  out; `until_ms` if there is no such record
 * @return 0, MILL_ECORRUPT, MILL_EIO
 */
int alert_find_first_time(const struct stage_task *t, uint32_t shards, uint64_t until_ms,
                          uint64_t *first_ms, struct error *e);

/** Log once if a step before the alert has dropped all records. Call it while listed keys wait for
 * the first one, after event time has begun. @return as alert_find_first_time */
int alert_tell_if_nothing_came(const struct stage_chunk *c, struct error *e);
