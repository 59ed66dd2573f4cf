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

/* Parts of one level that are being merged into a new part. */
struct taken {
    struct buffer values[BEFORE];
    struct buffer adopted[BEFORE];
    struct slice sets[BEFORE + 1];
    uint32_t count;
    size_t bytes;
};

static void free_taken(struct taken *t)
{
    for (uint32_t i = 0; i < BEFORE; i++) {
        buffer_deinit(&t->values[i]);
        buffer_deinit(&t->adopted[i]);
    }
}

/* Read the parts before `number` at steps of `step`. Missing parts are skipped. */
static int read_parts(struct stage_chunk *c, const struct mill_group *g, uint32_t number,
                      uint32_t step, struct taken *t, struct error *e)
{
    char name[sizeof(uint32_t)];
    int rc = 0;
    for (uint32_t i = 0; i < BEFORE && rc == 0; i++) {
        struct summary s;
        t->values[i].max = SIZE_MAX / 2;
        t->adopted[i].max = SIZE_MAX / 2;
        rc = state_get(STATE_OF(c->task), part_of(g, number - (i + 1) * step, name), &t->values[i],
                       e);
        if (rc != 1) {
            continue;
        }
        struct slice value = buffer_slice(&t->values[i]);
        rc = summary_adopt(c->stage->summary, &value, &t->adopted[i]);
        if (rc == MILL_ECORRUPT || (rc == 0 && !summary_read(c->stage->summary, value, &s))) {
            return shard_damaged_window(e);
        }
        if (rc == 0) {
            t->sets[t->count++] = s.set;
            t->bytes += s.set.size;
        }
    }
    return rc;
}

/* Unite a set with the parts in `t`, and remove these parts from the store. */
static void unite(struct stage_chunk *c, const struct mill_group *g, uint32_t number, uint32_t step,
                  struct taken *t, struct buffer *set)
{
    char name[sizeof(uint32_t)];
    OWNED_BUFFER own = *set; /* takes over the bytes of *set */
    t->sets[t->count++] = buffer_slice(&own);
    struct slice all =
        element_set_unite(t->sets, t->count, c->stage->summary->width, &c->space.elements);
    *set = (struct buffer){.max = SIZE_MAX / 2};
    int rc = buffer_append(set, all.data, all.size);
    check(rc == 0);
    for (uint32_t i = 1; i <= BEFORE; i++) {
        state_remove(STATE_OF(c->task), part_of(g, number - i * step, name));
    }
}

/* Unite a set with the earlier parts that part `number` absorbs. @param set  in and out */
static int take_in(struct stage_chunk *c, const struct mill_group *g, uint32_t number,
                   struct buffer *set, struct error *e)
{
    int rc = 0;
    bool fits = true;
    uint32_t digits = number;
    for (uint32_t step = 1; (digits & BEFORE) == BEFORE && fits && rc == 0; step <<= BASE_BITS) {
        struct taken t = {0};
        rc = read_parts(c, g, number, step, &t, e);
        fits = t.bytes + set->size <= PART_BYTES;
        if (rc == 0 && fits) {
            unite(c, g, number, step, &t, set);
        }
        free_taken(&t);
        digits >>= BASE_BITS;
    }
    return rc;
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
    const char *bytes = arena_copy(&c->h->arena, value.data, value.size);
    return cell_bytes(MILL_PACKED, (struct slice){bytes, value.size});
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
    OWNED_BUFFER set = {.max = SIZE_MAX / 2};
    char name[sizeof(uint32_t)];
    OWNED_BUFFER value = {.max = SIZE_MAX / 2};
    uint32_t number = next_number(form, &s);
    set_next_number(form, &s, number + 1);
    int rc = buffer_append(&set, s.set.data, s.set.size);
    rc = rc == 0 ? take_in(c, g, number, &set, e) : rc;
    if (rc != 0) {
        return rc;
    }
    struct summary part = {.set = buffer_slice(&set)};
    summary_write(form, &part, &value);
    state_put(STATE_OF(c->task), part_of(g, number, name), buffer_slice(&value));
    s.set = (struct slice){0};
    *kept = set_parts_cell(c, &s);
    return 0;
}

struct returning {
    struct stage_chunk *c;
    struct buffer *set;
};

/* Move the elements of a part into a set. */
static int return_part(void *context, const struct key_item *item, struct error *e)
{
    struct slice part = item->value;
    const struct returning *r = context;
    struct stage_chunk *c = r->c;
    const struct summary_schema *form = c->stage->summary;
    OWNED_BUFFER adopted = {.max = SIZE_MAX / 2};
    struct summary s;
    if (summary_adopt(form, &part, &adopted) != 0 || !summary_read(form, part, &s)) {
        return shard_damaged_window(e);
    }
    state_remove(STATE_OF(c->task), *item);
    OWNED_BUFFER own = *r->set;
    struct slice sets[] = {buffer_slice(&own), s.set};
    struct slice all = element_set_unite(sets, 2, form->width, &c->space.elements);
    *r->set = (struct buffer){.max = SIZE_MAX / 2};
    return buffer_append(r->set, all.data, all.size);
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
    OWNED_BUFFER set = {.max = SIZE_MAX / 2};
    int rc = buffer_append(&set, s.set.data, s.set.size);
    struct returning r = {c, &set};
    rc = rc == 0 ? set_parts_each(c, stage_group_key(g), (int64_t)g->start_ms, return_part, &r, e)
                 : rc;
    s.set = buffer_slice(&set);
    set_next_number(form, &s, 0);
    *stored = set_parts_cell(c, &s);
    return rc;
}
