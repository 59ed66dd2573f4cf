/*
 * top: the n records with the largest score. Each worker keeps its n largest (pipeline/flow/top.h).
 * The stage has one shard, so it can merge the records of all workers.
 */
#include "pipeline/flow/top.h"

#include "pipeline/data/cell.h"
#include "pipeline/stage/stage_chunk.h"

static int run(struct stage_chunk *c, struct error *e)
{
    const struct mill_top *top = c->task->tops[0];
    top_merge(c->task->tops, c->task->worker_count);
    int rc = 0;
    for (uint32_t i = 0; i < top->count && rc == 0; i++) {
        const struct top_entry *entry = &top->entries[i];
        struct slice key = {entry->bytes, entry->key_size};
        struct slice value = {entry->bytes + entry->key_size, entry->size - entry->key_size};
        struct mill_cell cell = cell_of_msgpack(value);
        stage_chunk_add_value(c, key, &cell, true)->ordinal = i;
        rc = stage_chunk_is_full(c) ? stage_chunk_flush(c, e) : 0;
    }
    return rc == 0 ? stage_chunk_flush(c, e) : rc;
}

const struct stage_ops stage_top = {.name = "top", .run = run, .is_idle = stage_is_always_idle};
