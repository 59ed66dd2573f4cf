#include "operators/windows/set_parts.h"

#include "base/check.h"
#include "base/hash.h"
#include "operators/windows/summary_adopt.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/key.h"
#include "pipeline/stage/shard.h"
#include "pipeline/state/keys.h"

#define SET_BYTES  512       /* in a pane's value */
#define PART_BYTES (8 * MIB) /* larger parts are not united before their window closes */
#define BASE_BITS  3
#define BEFORE     ((1u << BASE_BITS) - 1) /* earlier parts that the last part of a level absorbs */

bool set_parts_find_key(const struct stage_chunk *c, struct slice entry, struct slice *key)
{
    if ((bytes_get_u16(entry.data + DEADLINE_KEY_HEADER_BYTES - 2) & STORE_ELEMENT_GROUP) == 0) {
        return false;
    }
    struct slice rest = {entry.data + DEADLINE_KEY_HEADER_BYTES,
                         entry.size - DEADLINE_KEY_HEADER_BYTES};
    rest.size = key_element_size(rest);
    buffer_clear(&c->h->key);
    int rc = rest.size == 0 ? MILL_ECORRUPT : key_of_element(rest, &c->h->key);
    *key = rc == 0 ? buffer_slice(&c->h->key) : (struct slice){0};
    return true;
}

static void write_key(const struct stage_chunk *c, const struct mill_group *g, uint32_t number,
                      struct buffer *key)
{
    char header[DEADLINE_KEY_HEADER_BYTES];
    struct slice own = stage_group_key(g);
    store_element_header(header, c->task->operator_number,
                         key_group_of(hash_key(own.data, own.size)), (uint64_t)g->start_ms);
    buffer_clear(key);
    int rc = buffer_append(key, header, sizeof header);
    key_add_as_element(key, own);
    rc = rc == 0 ? bytes_add_u32(key, number) : rc;
    check(rc == 0);
}

int set_parts_each(const struct stage_chunk *c, struct slice key, int64_t pane_ms, shard_due_fn fn,
                   void *context, struct error *e)
{
    const struct mill_group g = {
        .key = key.data, .key_len = (uint32_t)key.size, .start_ms = (double)pane_ms};
    OWNED_BUFFER from = {.max = ELEMENT_KEY_BYTES_MAX + KIB};
    OWNED_BUFFER to = {.max = ELEMENT_KEY_BYTES_MAX + KIB};
    write_key(c, &g, 0, &from);
    write_key(c, &g, INT32_MAX, &to);
    OWNED_ITERATOR *i =
        store_iterate(c->task->store, STORE_STATE, buffer_slice(&from), buffer_slice(&to));
    struct slice entry;
    struct slice part;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &entry, &part, e)) == 1) {
        rc = fn(context, entry, part, e);
    }
    return rc;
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
    OWNED_BUFFER key = {.max = ELEMENT_KEY_BYTES_MAX + KIB};
    int rc = 0;
    for (uint32_t i = 0; i < BEFORE && rc == 0; i++) {
        struct summary s;
        t->values[i].max = SIZE_MAX / 2;
        t->adopted[i].max = SIZE_MAX / 2;
        write_key(c, g, number - (i + 1) * step, &key);
        rc = store_get(c->task->store, STORE_STATE, buffer_slice(&key), &t->values[i], e);
        if (rc == MILL_ENOENT) {
            rc = 0;
            continue;
        }
        struct slice value = buffer_slice(&t->values[i]);
        rc = rc == 0 ? summary_adopt(c->stage->summary, &value, &t->adopted[i]) : rc;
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
    OWNED_BUFFER key = {.max = ELEMENT_KEY_BYTES_MAX + KIB};
    OWNED_BUFFER own = *set; /* takes over the bytes of *set */
    t->sets[t->count++] = buffer_slice(&own);
    struct slice all =
        element_set_unite(t->sets, t->count, c->stage->summary->width, &c->space.elements);
    *set = (struct buffer){.max = SIZE_MAX / 2};
    int rc = buffer_append(set, all.data, all.size);
    check(rc == 0);
    for (uint32_t i = 1; i <= BEFORE; i++) {
        write_key(c, g, number - i * step, &key);
        store_batch_remove(shard_changes(c->task), STORE_STATE, buffer_slice(&key));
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
    OWNED_BUFFER key = {.max = ELEMENT_KEY_BYTES_MAX + KIB};
    OWNED_BUFFER value = {.max = SIZE_MAX / 2};
    uint32_t number = next_number(form, &s);
    set_next_number(form, &s, number + 1);
    int rc = buffer_append(&set, s.set.data, s.set.size);
    rc = rc == 0 ? take_in(c, g, number, &set, e) : rc;
    if (rc != 0) {
        return rc;
    }
    struct summary part = {.set = buffer_slice(&set)};
    write_key(c, g, number, &key);
    summary_write(form, &part, &value);
    store_batch_put(shard_changes(c->task), STORE_STATE, buffer_slice(&key), buffer_slice(&value));
    s.set = (struct slice){0};
    *kept = set_parts_cell(c, &s);
    return 0;
}

struct returning {
    struct stage_chunk *c;
    struct buffer *set;
};

/* Move the elements of a part into a set. */
static int return_part(void *context, struct slice entry, struct slice part, struct error *e)
{
    const struct returning *r = context;
    struct stage_chunk *c = r->c;
    const struct summary_schema *form = c->stage->summary;
    OWNED_BUFFER adopted = {.max = SIZE_MAX / 2};
    struct summary s;
    if (summary_adopt(form, &part, &adopted) != 0 || !summary_read(form, part, &s)) {
        return shard_damaged_window(e);
    }
    store_batch_remove(shard_changes(c->task), STORE_STATE, entry);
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
