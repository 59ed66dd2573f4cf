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

void given_rows_add(struct given_rows *g, struct given_row given)
{
    g->items = memory_room(g->items, g->count, &g->capacity, sizeof *g->items);
    given.row.data =
        given.row.size == 0 ? "" : arena_copy(&g->arena, given.row.data, given.row.size);
    given.number = g->count;
    g->items[g->count++] = given;
}
