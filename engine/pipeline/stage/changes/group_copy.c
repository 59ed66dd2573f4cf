#include "pipeline/stage/changes/group_copy.h"

#include "pipeline/data/cell.h"
#include "pipeline/flow/change.h"

static void write_double(struct buffer *into, double x)
{
    uint64_t bits;
    memcpy(&bits, &x, sizeof bits);
    (void)!bytes_add_u64(into, bits);
}

static double read_double(struct reader *in)
{
    uint64_t bits = reader_u64(in);
    double x;
    memcpy(&x, &bits, sizeof x);
    return x;
}

static void write_cell(struct buffer *into, const struct mill_cell *cell)
{
    (void)!bytes_add_u8(into, (uint8_t)cell->kind);
    (void)!bytes_add_u16(into, cell->known);
    if (cell_has_bytes(cell)) {
        change_add_string(into, (struct slice){cell->ptr, cell->len});
        return;
    }
    change_add_size(into, cell->len);
    (void)!bytes_add_u64(into, cell->u64);
}

static struct mill_cell read_cell(struct reader *in, struct arena *arena)
{
    struct mill_cell cell = {.kind = reader_u8(in)};
    cell.known = reader_u16(in);
    if (cell_has_bytes(&cell)) {
        struct slice bytes = arena_slice(arena, change_read_string(in));
        cell.ptr = bytes.data;
        cell.len = (uint32_t)bytes.size;
        return cell;
    }
    cell.len = change_read_size(in);
    cell.u64 = reader_u64(in);
    return cell;
}

void group_copy_write(const struct stage_chunk *c, const struct mill_group *g, struct buffer *into)
{
    bool has_id = (g->row & MILL_ROW_HAS_ID) != 0;
    change_add_string(into, stage_group_key(g));
    (void)!bytes_add_u32(into, g->changed);
    (void)!bytes_add_u32(into, g->ordinal);
    (void)!bytes_add_u32(into, g->left);
    write_double(into, g->start_ms);
    write_double(into, g->end_ms);
    change_add_string(into, has_id ? (struct slice){g->after.ptr, g->after.len} : slice_of(""));
    write_cell(into, &g->state);
    for (uint32_t i = 0; i < g->count; i++) {
        write_cell(into, &c->h->chunk.cells[g->first + i]);
    }
}

struct mill_group *group_copy_add(struct stage_chunk *c, struct slice copy)
{
    struct arena *arena = &c->h->arena;
    struct reader in = reader_of(copy);
    struct slice key = change_read_string(&in);
    if (key.size == 0) {
        return NULL;
    }
    struct mill_group *g = stage_chunk_add_group(c, key.data, (uint32_t)key.size);
    g->changed = reader_u32(&in);
    g->ordinal = reader_u32(&in);
    g->left = reader_u32(&in);
    g->start_ms = read_double(&in);
    g->end_ms = read_double(&in);
    struct slice id = change_read_string(&in);
    if (id.size > 0) {
        g->row = MILL_ROW_HAS_ID;
        g->after = cell_bytes(MILL_STRING, arena_slice(arena, id));
    }
    g->state = read_cell(&in, arena);
    for (; reader_left(&in) > 0 && !in.failed; g->count++) {
        struct mill_cell cell = read_cell(&in, arena);
        stage_chunk_add_cell(c, &cell, false);
    }
    return in.failed ? NULL : g;
}
