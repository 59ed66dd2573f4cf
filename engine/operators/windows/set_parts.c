#include "operators/windows/set_parts.h"

#include "base/check.h"
#include "operators/windows/summary_adopt.h"
#include "pipeline/data/cell.h"
#include "pipeline/stage/shard.h"

#define SET_BYTES  512       /* in a pane's value */
#define PART_BYTES (8 * MIB) /* larger parts are not united before their window closes */
#define BASE_BITS  3
#define BEFORE     ((1u << BASE_BITS) - 1) /* earlier parts that the last part of a level absorbs */

/* @param name  gets the bytes of the part's name */
static struct key_item part_of(const struct mill_group *g, uint32_t number,
                               char name[sizeof(uint32_t)])
{
    bytes_put_u32(name, number);
    return key_item_named(key_item_at(AREA_ELEMENT, (uint64_t)g->start_ms, stage_group_key(g)),
                          (struct slice){name, sizeof number});
}

int set_parts_each(const struct stage_chunk *c, struct slice key, int64_t pane_ms, state_item_fn fn,
                   void *context, struct error *e)
{
    struct state_range parts = {key_item_at(AREA_ELEMENT, (uint64_t)pane_ms, key),
                                .last = {"\x7f", 1}}; /* members follow */
    return state_each(STATE_OF(c->task), parts, fn, context, e);
}

/* A set, and the sets of the parts that it is about to absorb. */
struct uniting {
    struct stage_chunk *c;
    struct slice sets[1 + BEFORE];
    uint32_t count;
    size_t bytes;
    struct arena arena; /* of the sets */
};

static void add_set(struct uniting *u, struct slice set)
{
    set.data = set.size > 0 ? arena_copy(&u->arena, set.data, set.size) : "";
    u->sets[u->count++] = set;
    u->bytes += set.size;
}

static int add_part(struct uniting *u, struct slice part, struct error *e)
{
    const struct summary_schema *form = u->c->stage->summary;
    OWNED_BUFFER adopted = {.max = SIZE_MAX / 2};
    struct summary s;
    if (summary_adopt(form, &part, &adopted) != 0 || !summary_read(form, part, &s)) {
        return shard_damaged_window(e);
    }
    add_set(u, s.set);
    return 0;
}

/* Replace the sets with their union. */
static void unite(struct uniting *u)
{
    struct stage_chunk *c = u->c;
    struct uniting all = {.c = c};
    add_set(&all,
            element_set_unite(u->sets, u->count, c->stage->summary->width, &c->space.elements));
    arena_deinit(&u->arena);
    *u = all;
}

/* Unite the first set with the earlier parts that part `number` absorbs, and remove these parts.
 * Missing parts are skipped. */
static int take_in(struct uniting *u, const struct mill_group *g, uint32_t number, struct error *e)
{
    const struct state_place *at = STATE_OF(u->c->task);
    OWNED_BUFFER value = {.max = SIZE_MAX / 2};
    char name[sizeof(uint32_t)];
    int rc = 0;
    for (uint32_t step = 1; (number / step & BEFORE) == BEFORE; step <<= BASE_BITS) {
        for (uint32_t i = 1; i <= BEFORE && rc == 0; i++) {
            rc = state_get(at, part_of(g, number - i * step, name), &value, e);
            rc = rc == 1 ? add_part(u, buffer_slice(&value), e) : rc;
        }
        if (rc != 0 || u->bytes > PART_BYTES) {
            return rc;
        }
        unite(u);
        for (uint32_t i = 1; i <= BEFORE; i++) {
            state_remove(at, part_of(g, number - i * step, name));
        }
    }
    return 0;
}

/* The number of the next part is in the columns of all `distinct`, which have no other value. */
static uint32_t next_number(const struct summary_schema *form, const struct summary *s)
{
    double number = 0;
    for (uint32_t i = 0; i < form->count; i++) {
        if (form->parts[i].kind == SUMMARY_DISTINCT) {
            number = s->columns[i].value > number ? s->columns[i].value : number;
        }
    }
    return (uint32_t)number;
}

static void set_next_number(const struct summary_schema *form, struct summary *s, uint32_t number)
{
    for (uint32_t i = 0; i < form->count; i++) {
        if (form->parts[i].kind == SUMMARY_DISTINCT) {
            s->columns[i].value = number;
        }
    }
}

struct mill_cell set_parts_cell(const struct stage_chunk *c, struct summary *s)
{
    OWNED_BUFFER value = {.max = SIZE_MAX / 2};
    summary_write(c->stage->summary, s, &value);
    return cell_bytes(MILL_PACKED, arena_slice(&c->h->arena, buffer_slice(&value)));
}

int set_parts_take(struct stage_chunk *c, const struct mill_group *g, struct mill_cell *kept,
                   struct error *e)
{
    const struct summary_schema *form = c->stage->summary;
    if (form == NULL || kept->kind != MILL_PACKED || kept->len <= SET_BYTES) {
        return 0;
    }
    struct summary s = {0};
    bool is_read = summary_read(form, (struct slice){kept->ptr, kept->len}, &s);
    check(is_read);
    if (s.set.size <= SET_BYTES) {
        return 0;
    }
    struct uniting u = {.c = c};
    char name[sizeof(uint32_t)];
    OWNED_BUFFER value = {.max = SIZE_MAX / 2};
    uint32_t number = next_number(form, &s);
    set_next_number(form, &s, number + 1);
    add_set(&u, s.set);
    int rc = take_in(&u, g, number, e);
    if (rc == 0) {
        summary_write(form, &(struct summary){.set = u.sets[0]}, &value);
        state_put(STATE_OF(c->task), part_of(g, number, name), buffer_slice(&value));
        s.set = (struct slice){0};
        *kept = set_parts_cell(c, &s);
    }
    arena_deinit(&u.arena);
    return rc;
}

/* Move the elements of a part into a set. */
static int return_part(void *context, const struct key_item *item, struct error *e)
{
    struct uniting *u = context;
    int rc = add_part(u, item->value, e);
    if (rc == 0) {
        unite(u);
        state_remove(STATE_OF(u->c->task), *item);
    }
    return rc;
}

int set_parts_return(struct stage_chunk *c, const struct mill_group *g, struct mill_cell *stored,
                     struct error *e)
{
    const struct summary_schema *form = c->stage->summary;
    if (form == NULL || form->width == 0 || stored->kind != MILL_PACKED) {
        return 0;
    }
    struct summary s;
    bool is_read = summary_read(form, (struct slice){stored->ptr, stored->len}, &s);
    check(is_read);
    if (next_number(form, &s) == 0) {
        return 0;
    }
    struct uniting u = {.c = c};
    add_set(&u, s.set);
    int rc = set_parts_each(c, stage_group_key(g), (int64_t)g->start_ms, return_part, &u, e);
    s.set = u.sets[0];
    set_next_number(form, &s, 0);
    *stored = set_parts_cell(c, &s);
    arena_deinit(&u.arena);
    return rc;
}
