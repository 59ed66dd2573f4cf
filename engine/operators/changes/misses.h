/*
 * The keys whose events have lately found no row in a join, so that the join can tell when a row
 * comes just too late. Only a warning and a count depend on it.
 *
 * It has a fixed size and is not stored. A key may push another one out, and its events expire
 * together, so counts are approximate.
 *
 * Owner: the worker that runs the shard.
 */
#pragma once

#include "operators/changes/groups.h"

/** A row that comes later than this is taken to be new, and not late. */
#define MISSES_KEPT_MS 60000
#define MISSES_SLOTS   1024

struct miss {
    uint64_t key;     /**< a hash */
    int64_t first_ms; /**< the clock at the first of these events */
    int64_t last_ms;
    uint64_t count;
};

/** All zero: empty. */
struct misses {
    struct miss slots[MISSES_SLOTS];
};

/** Count events of a group that found no row. @param warns  if their row comes just after them */
void misses_note_events(const struct group *g, uint64_t count, bool are_dropped, bool warns);
/** A group has got its first row: warn if recent events have missed it. */
void misses_note_first_row(const struct group *g);

/** Remember events of a key. For tests. */
void misses_add(struct misses *m, uint64_t key, uint64_t count, int64_t clock_ms);
/** A key has got its first row. @return how many of its recent events have not found it.
 *  For tests. */
uint64_t misses_take(struct misses *m, uint64_t key, int64_t clock_ms);
