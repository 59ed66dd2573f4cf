/*
 * The outcomes of an epoch's keys. Each comes from the cache, from an earlier run of the same
 * epoch, or from the server; new answers go into the cache. All are in shuffles, so there may be
 * more than fit in memory.
 *
 * @thread one worker at a time
 */
#pragma once

#include "operators/lookups/asking.h"
#include "pipeline/flow/shuffle.h"
#include "pipeline/stage/stage_chunk.h"

struct outcomes {
    struct mill_shuffle *found; /**< by key; its cells are for outcome_of */
    struct mill_shuffle *spare;
    uint64_t epoch; /**< `found` belongs to this epoch and time_ms */
    int64_t time_ms;
};

void outcomes_init(struct outcomes *o, const char *spill_folder, size_t bytes_max);
void outcomes_deinit(struct outcomes *o);

/** Fill `found`.
 *  @param keys  the least origin of a key is its place among the keys of the batch, from 1
 *  @return 0, as asking_run, or an error of the store or the disk */
int outcomes_find(struct outcomes *o, struct mill_shuffle *keys, struct asking *a,
                  const struct stage_chunk *c, struct error *e);

/** Whether the stage has run in this epoch before. */
bool outcomes_are_repeated(const struct outcomes *o, const struct host_epoch *epoch);

/** A cell has: kind u8, is_stored u8, asked_ms u64, the bytes. */
#define OUTCOME_HEAD_BYTES 10

static inline struct outcome outcome_of(const struct mill_cell *cell)
{
    return (struct outcome){
        .kind = (enum outcome_kind)cell->ptr[0],
        .is_stored = cell->ptr[1] != 0,
        .asked_ms = (int64_t)bytes_get_u64(cell->ptr + 2),
        .bytes = {cell->ptr + OUTCOME_HEAD_BYTES, cell->len - OUTCOME_HEAD_BYTES},
    };
}

/** Add an entry under a key. @return 0, or the error of a write */
int outcomes_add_entry(struct mill_shuffle *s, struct slice key, uint64_t origin,
                       const struct mill_cell *cell, struct error *e);
