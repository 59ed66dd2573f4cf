#include "pipeline/script/given_rows.h"

void given_rows_deinit(struct given_rows *g)
{
    memory_free(g->items);
    arena_deinit(&g->arena);
    buffer_deinit(&g->scratch);
}

void given_rows_clear(struct given_rows *g)
{
    g->count = 0;
    arena_reset(&g->arena);
}

void given_rows_add(struct given_rows *g, uint32_t ledger, uint32_t origin, struct slice row)
{
    g->items = memory_room(g->items, g->count, &g->capacity, sizeof *g->items);
    row.data = row.size == 0 ? "" : arena_copy(&g->arena, row.data, row.size);
    g->items[g->count] = (struct given_row){ledger, origin, g->count, row};
    g->count++;
}
