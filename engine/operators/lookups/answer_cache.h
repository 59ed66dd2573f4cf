/*
 * The answers of a lookup in the store. Each is the value of its key, and has one item by the time
 * at which it was asked for. So the oldest answers come first, whatever `ttl` is.
 *
 *     AREA_VALUE   u64 meaning, u64 time, msgpack; without msgpack, the key was not found
 *     AREA_PANE    u64 meaning
 *
 * The *meaning* is a hash of the options that decide what the server answers. An answer with
 * another hash counts as expired. Times are those of the wall clock, so that the instances of a
 * cluster agree on them; a jump of that clock only makes answers expire.
 *
 * @thread as stage_ops.run; answer_cache_has_expired and the form: the coordinator, too
 */
#pragma once

#include "operators/lookups/outcome.h"
#include "pipeline/stage/stage.h"

struct answer_cache {
    const struct stage_task *task; /**< borrowed */
    uint64_t meaning;
    int64_t now_ms;
    int64_t ttl_ms;
};

#define CACHE_NO_TIME INT64_C(-1)

struct answer_cache answer_cache_of(const struct graph_stage *stage, const struct stage_task *t);

/** Whether an answer of the present meaning has not expired. */
bool answer_cache_is_fresh(const struct answer_cache *c, int64_t asked_ms);

/**
 * Read a stored answer.
 * @param stored  the key's state; data is NULL if there is no state
 * @param asked_ms  out: the answer's time, or CACHE_NO_TIME
 * @return 1, with the outcome; 0 if the answer is missing or has expired; MILL_ECORRUPT
 */
int answer_cache_read(const struct answer_cache *c, struct slice stored, struct outcome *outcome,
                      int64_t *asked_ms, struct error *e);
/**
 * Add a new answer to the epoch's changes.
 * @param before_ms  the `asked_ms` from answer_cache_read
 */
void answer_cache_put(const struct answer_cache *c, struct slice key, const struct outcome *outcome,
                      int64_t before_ms);

/** Whether any of the task's shards has an expired answer. */
bool answer_cache_has_expired(const struct answer_cache *c);
/**
 * Remove the expired answers of the task's shards. Call before the epoch's first answer_cache_put.
 */
int answer_cache_remove_expired(const struct answer_cache *c, struct error *e);

/** As stage_ops.form_of. */
const struct state_form *answer_cache_form_of(const char *kind);
