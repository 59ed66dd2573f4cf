#include "pipeline/format/side_ranges.h"

#include <math.h>

#include "base/hash.h"
#include "pipeline/data/address.h"
#include "pipeline/data/numbers.h"

#define ENTRIES_MAX (UINT32_C(1) << 29) /* the table's limit of memory comes first */
#define SHOWN_BYTES 60

void side_ranges_init(struct side_ranges *r, const struct side_shape *shape,
                      const struct field_format *form)
{
    *r = (struct side_ranges){.shape = shape, .form = *form};
    keyset_init(&r->known, ENTRIES_MAX, SIZE_MAX);
}

void side_ranges_deinit(struct side_ranges *r)
{
    keyset_deinit(&r->known);
    memory_free(r->list);
}

size_t side_ranges_memory(const struct side_ranges *r)
{
    return r->count == 0 ? 0 : keyset_memory(&r->known) + r->count * sizeof *r->list;
}

/* --- rows --- */

static uint64_t ordered_bits(double v)
{
    const uint64_t sign = UINT64_C(1) << 63;
    uint64_t bits = double_bits(v == 0 ? 0 : v); /* not -0 */
    return (bits & sign) != 0 ? ~bits : bits | sign;
}

/* Points sort as numbers do. No number is the first or the last point. */
static interval_point point_of(struct split_number split)
{
    return (interval_point)ordered_bits(split.near) << 64 | ordered_bits(split.rest);
}

static uint32_t refuse_cell(struct slice column, const struct mill_cell *cell, const char *reason,
                            struct buffer *wrong)
{
    (void)!buffer_printf(wrong, "%.*s", (int)column.size, column.data);
    if (cell->kind == MILL_STRING) {
        int size = cell->len < SHOWN_BYTES ? (int)cell->len : SHOWN_BYTES;
        (void)!buffer_printf(wrong, ": \"%.*s\"", size, cell->ptr);
    }
    (void)!buffer_printf(wrong, " %s", reason);
    return 0;
}

/* PostgreSQL writes an open bound as "infinity". */
static bool read_bound_text(const struct side_ranges *r, struct slice text, struct mill_cell *value)
{
    if (slice_is(text, "infinity") || slice_is(text, "-infinity")) {
        *value = (struct mill_cell){.kind = MILL_NUMBER,
                                    .num = text.data[0] == '-' ? -HUGE_VAL : HUGE_VAL};
        return true;
    }
    const struct field number = {.type = FIELD_NUMBER, .form = r->form};
    const struct field time = {.type = FIELD_TIME, .form = r->form};
    return field_read(&number, text, value) == NULL || field_read(&time, text, value) == NULL;
}

/* @param point  out, unless the bound is open */
static bool read_bound(const struct side_ranges *r, struct slice column,
                       const struct mill_cell *cell, interval_point *point, struct buffer *wrong)
{
    struct mill_cell value = *cell;
    if (value.kind == MILL_STRING &&
        !read_bound_text(r, (struct slice){cell->ptr, cell->len}, &value)) {
        refuse_cell(column, cell,
                    "is neither a number nor a time; if it is one, say which with "
                    "the option types",
                    wrong);
        return false;
    }
    struct mill_decimal d; /* a text may have more digits than its cell */
    if (cell->kind == MILL_STRING && value.kind == MILL_NUMBER &&
        field_read_decimal(&r->form, (struct slice){cell->ptr, cell->len}, &d) == NULL) {
        *point = point_of((struct split_number){mill_decimal_number(&d), mill_decimal_rest(&d)});
    } else if (kind_is_number(value.kind) || value.kind == MILL_PACKED) {
        *point = point_of(number_split(&value));
    } else if (value.kind != MILL_EMPTY) {
        refuse_cell(column, &value, "is neither a number nor a time", wrong);
        return false;
    }
    return true;
}

static uint32_t add_interval(struct side_ranges *r, struct interval interval)
{
    const size_t size = offsetof(struct interval, value);
    interval.value = keyset_add(&r->known, hash_tagged(0, &interval, size), 0, &interval, size);
    check(interval.value != 0);
    if (interval.value > r->count) {
        r->list = memory_room(r->list, r->count, &r->capacity, sizeof interval);
        r->list[r->count++] = interval;
    }
    return interval.value;
}

uint32_t side_ranges_add(struct side_ranges *r, uint32_t key, const struct mill_cell *from,
                         const struct mill_cell *to, struct buffer *wrong)
{
    const struct side_shape *s = r->shape;
    struct interval range = {.first = 0, .last = INTERVAL_POINT_MAX, .map = key - 1};
    if (!read_bound(r, s->from, from, &range.first, wrong) ||
        !read_bound(r, s->to, to, &range.last, wrong)) {
        return 0;
    }
    if (range.first > range.last) {
        (void)!buffer_printf(wrong, "%.*s is above %.*s", (int)s->from.size, s->from.data,
                             (int)s->to.size, s->to.data);
        return 0;
    }
    range.last -= !s->includes_to && range.last != INTERVAL_POINT_MAX;
    return add_interval(r, range);
}

uint32_t side_ranges_add_network(struct side_ranges *r, uint32_t key, struct slice column,
                                 const struct mill_cell *network, struct buffer *wrong)
{
    if (network->kind != MILL_STRING) {
        return refuse_cell(column, network,
                           network->kind == MILL_EMPTY ? "has no value" : "is not a string", wrong);
    }
    struct interval interval;
    OWNED_BUFFER reason = {.max = 256};
    if (!address_read_network((struct slice){network->ptr, network->len}, &interval, &reason)) {
        (void)!buffer_append_byte(&reason, '\0');
        return refuse_cell(column, network, reason.data, wrong);
    }
    interval.map += (key - 1) * ADDRESS_FAMILIES;
    return add_interval(r, interval);
}

/* --- maps --- */

/* A range from 5 to below 5 has no point. Its row is still an entry. */
static void drop_empty_ranges(struct side_ranges *r)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < r->count; i++) {
        if (r->list[i].first <= r->list[i].last) {
            r->list[kept++] = r->list[i];
        }
    }
    r->count = kept;
}

/* Ranges with one bound lie within each other, so the innermost is the right one. */
static bool find_overlap(const struct side_ranges *r, uint32_t overlap[2])
{
    bool has_both = r->shape->from.size > 0 && r->shape->to.size > 0;
    for (uint32_t i = 1; has_both && i < r->count; i++) {
        const struct interval *before = &r->list[i - 1];
        if (before->map == r->list[i].map && before->last >= r->list[i].first) {
            overlap[0] = before->value;
            overlap[1] = r->list[i].value;
            return true;
        }
    }
    return false;
}

bool side_ranges_finish(struct side_ranges *r, uint32_t key_count, struct interval_maps *maps,
                        uint32_t overlap[2])
{
    drop_empty_ranges(r);
    intervals_sort(r->list, r->count);
    if (find_overlap(r, overlap)) {
        return false;
    }
    bool has_bounds = r->shape->from.size > 0 || r->shape->to.size > 0;
    uint32_t map_count = has_bounds ? key_count : key_count * ADDRESS_FAMILIES;
    interval_maps_build(maps, map_count, r->list, r->count);
    return true;
}

uint32_t side_ranges_find(const struct interval_maps *maps, uint32_t key,
                          const struct mill_cell *number)
{
    bool is_nan = number->kind == MILL_NUMBER && isnan(number->num);
    return is_nan ? 0 : interval_maps_find(maps, key - 1, point_of(number_split(number)));
}

int32_t side_ranges_find_address(const struct interval_maps *maps, uint32_t key, struct slice text)
{
    return address_find(maps, (key - 1) * ADDRESS_FAMILIES, text);
}
