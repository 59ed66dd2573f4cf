#include "operators/windows/ranked_parts.h"

#include "base/memory.h"
#include "pipeline/data/aggregate/ranked.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/sort.h"
#include "pipeline/stage/shard.h"

struct item {
    struct ranked rank;
    uint32_t at; /* position among all items, so that sorting is stable */
};

struct items {
    struct item *list;
    uint32_t count;
    uint32_t capacity;
};

static uint32_t best_count(const struct stage_chunk *c)
{
    return c->h->stages[c->task->stage].table.best_count;
}

bool ranked_parts_are(const struct stage_chunk *c)
{
    return best_count(c) > 0 && c->task->version_before == 0;
}

static int compare(const void *left, const void *right)
{
    const struct item *a = left;
    const struct item *b = right;
    int order = ranked_compare(&a->rank, &b->rank);
    return order != 0 ? order : a->at < b->at ? -1 : 1;
}

/* Collect the n best entries of a group, best first. */
static int collect(const struct stage_chunk *c, const struct mill_group *g, struct items *items,
                   struct error *e)
{
    items->count = 0;
    for (uint32_t i = 0; i < g->count; i++) {
        const struct mill_cell *part = &c->h->chunk.cells[g->first + i];
        struct slice bytes = {part->ptr, part->len};
        uint32_t count = 0;
        size_t at = msgpack_array_header(bytes.data, bytes.size, &count);
        for (uint32_t k = 0; k < count; k++) {
            items->list =
                memory_room(items->list, items->count, &items->capacity, sizeof *items->list);
            struct item *item = &items->list[items->count];
            *item = (struct item){.at = items->count++};
            if (!ranked_next(bytes, &at, &item->rank)) {
                return shard_damaged_window(e);
            }
        }
    }
    sort_array(items->list, items->count, sizeof *items->list, compare);
    items->count = items->count < best_count(c) ? items->count : best_count(c);
    return 0;
}

static void merge_into(const struct stage_chunk *c, struct mill_group *g, const struct items *items)
{
    struct buffer *all = &c->h->value;
    buffer_clear(all);
    mill_pack_array(all, items->count);
    for (uint32_t i = 0; i < items->count; i++) {
        struct slice bytes = items->list[i].rank.bytes;
        (void)!buffer_append(all, bytes.data, bytes.size);
    }
    if (all->failed || all->size > LIMIT_STATE_VALUE_BYTES_MAX) {
        mill_state_lose(g);
        return;
    }
    g->after = cell_bytes(MILL_PACKED, arena_slice(&c->h->arena, buffer_slice(all)));
}

int ranked_parts_merge(struct stage_chunk *c, struct error *e)
{
    struct items items = {0};
    int rc = 0;
    for (uint32_t i = 0; i < c->group_count && rc == 0; i++) {
        struct mill_group *g = &c->h->chunk.groups[i];
        if (stage_chunk_is_lost(c, g)) {
            continue;
        }
        if (g->count == 1) {
            g->after = c->h->chunk.cells[g->first];
        } else {
            rc = collect(c, g, &items, e);
            if (rc == 0) {
                merge_into(c, g, &items);
            }
        }
        g->changed |= GROUP_CHANGED;
    }
    memory_free(items.list);
    return rc;
}

int ranked_parts_finish(struct stage_chunk *c, struct mill_group *g, struct error *e)
{
    if (stage_chunk_is_lost(c, g)) {
        return 0;
    }
    struct items items = {0};
    int rc = collect(c, g, &items, e);
    bool is_last = g->first + g->count == c->cell_count;
    g->first = c->cell_count = is_last ? g->first : c->cell_count;
    for (uint32_t i = 0; i < items.count && rc == 0; i++) {
        struct mill_cell value = ranked_value(&items.list[i].rank);
        stage_chunk_add_cell(c, &value, false);
    }
    g->count = c->cell_count - g->first;
    memory_free(items.list);
    return rc;
}
