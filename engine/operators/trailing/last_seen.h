/*
 * When each different value of a window came last. A value leaves the count with that record.
 *
 * A small window has no such entries in the store: they are made from its queue when it is
 * read. A larger one has a *member* for each value, with the time as u64, and only the values that
 * come in an epoch are in memory.
 *
 * Values are encoded as keys. Functions return as those of state_list.h, or MILL_ELIMIT without a
 * message. @thread the host's worker
 */
#pragma once

#include "pipeline/data/keyset.h"
#include "pipeline/stage/types/state_list.h"

#define NEVER_SEEN UINT64_MAX

struct sighting;

/** All zero: ready for last_seen_clear. */
struct last_seen {
    bool has_members;
    struct keyset values;
    struct sighting *sightings; /**< by the number of the value, less 1 */
    uint32_t capacity;
    struct buffer found;
};

void last_seen_deinit(struct last_seen *l);
/** Forget all values. The members stay in the store. */
void last_seen_clear(struct last_seen *l);

/**
 * Note that a value comes.
 * @param start_ms   all values before this time have left
 * @param before_ms  out: when it came last, or NEVER_SEEN
 */
int last_seen_add(struct last_seen *l, struct state_tag *s, struct timed_value v, uint64_t start_ms,
                  uint64_t *before_ms, struct error *e);
/** Note that a value leaves. @return 1: it has not come again; 0; or an error */
int last_seen_leave(struct last_seen *l, struct state_tag *s, struct timed_value v,
                    struct error *e);
/** Bring the members up to date, and set `has_members`. */
void last_seen_store(struct last_seen *l, struct state_tag *s);

/** @return MILL_ECORRUPT */
int trail_damaged(struct error *e);
