/*
 * The expiring entries of a task's shard (pipeline/state/expiring/expiring.h), for the stages that
 * have such entries beside their values in STATE.
 *
 * @thread as stage_ops.run, except shard_expiring_has_due: the coordinator too
 */
#pragma once

#include "pipeline/stage/stage_chunk.h"
#include "pipeline/stage/state_lookup.h"
#include "pipeline/state/expiring/expiring.h"

struct shard_expiring {
    struct expiring entries;
    struct expiring_cache own; /**< for a task without a cache */
    uint64_t *times;           /**< by key of the last lookup, as expiring_find gives them */
};

static inline struct expiring_place shard_expiring_place(const struct stage_task *t)
{
    return (struct expiring_place){t->store, t->operator_number, t->shard};
}

/** shard_expiring_deinit is needed in any case. All zero is fine for it too.
 *  @return as expiring_begin
 */
int shard_expiring_begin(struct shard_expiring *x, const struct stage_chunk *c,
                         const struct state_lookup *l, struct expiring_time time, struct error *e);
void shard_expiring_deinit(struct shard_expiring *x);

/** Like state_lookup_run, but it also finds the values that are in slices. */
int shard_expiring_lookup(struct shard_expiring *x, struct state_lookup *l, uint32_t count,
                          struct error *e);

/** Mark the keys that expiring_each_written visits. @return as that, and as shard_mark */
int shard_expiring_mark(const struct stage_task *t, const uint64_t times[2],
                        struct mill_shuffle *own, struct error *e);

/** After the shard's last key. @return as expiring_end and delta_check */
int shard_expiring_end(struct shard_expiring *x, const struct stage_chunk *c, struct error *e);

/** Like expiring_has_due, for all shards that are not ignored. */
bool shard_expiring_has_due(const struct stage_task *t, struct expiring_time time);
