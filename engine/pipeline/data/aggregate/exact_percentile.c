#include "pipeline/data/aggregate/exact_percentile.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/data/numbers.h"

#define FIRST_CAPACITY 4

/* Reads the numbers of an array. */
struct sorted_cursor {
    struct slice bytes;
    size_t at;
    uint32_t count;   /* of the array; above the limit for nil */
    struct slice raw; /* the current number, as msgpack; empty after the last */
    double number;    /* NaN if `raw` is no number */
};

static void sorted_next(struct sorted_cursor *c)
{
    c->raw = c->at < c->bytes.size ? msgpack_next(c->bytes, &c->at) : (struct slice){"", 0};
    struct mill_cell cell = c->raw.size > 0 ? cell_of_scalar(c->raw) : (struct mill_cell){0};
    c->number = kind_is_number(cell.kind) ? number_split(&cell).near : (double)NAN;
}

static struct sorted_cursor sorted_open(struct slice bytes)
{
    struct sorted_cursor c = {.bytes = bytes};
    if (slice_equal(bytes, MSGPACK_NIL_VALUE)) {
        c.count = EXACT_PERCENTILE_COUNT_MAX + 1;
        return c;
    }
    c.at = msgpack_array_header(bytes.data, bytes.size, &c.count);
    sorted_next(&c);
    return c;
}

void exact_percentile_add(struct exact_percentile *p, double v, struct arena *arena)
{
    if (p->count > EXACT_PERCENTILE_COUNT_MAX) {
        return;
    }
    if (p->count == p->capacity) {
        p->capacity = p->capacity == 0 ? FIRST_CAPACITY : 2 * p->capacity;
        double *more = arena_alloc(arena, p->capacity * sizeof *more);
        p->numbers = p->count == 0 ? more : memcpy(more, p->numbers, p->count * sizeof *more);
    }
    p->numbers[p->count++] = v + 0.0; /* -0 becomes 0 */
}

static int by_number(const void *left, const void *right)
{
    double a = *(const double *)left;
    double b = *(const double *)right;
    return (a > b) - (a < b);
}

void exact_percentile_write(struct exact_percentile *p, struct buffer *into)
{
    if (p->count > EXACT_PERCENTILE_COUNT_MAX) {
        mill_pack_nil(into);
        return;
    }
    qsort(p->numbers, p->count, sizeof *p->numbers, by_number);
    mill_pack_array(into, p->count);
    for (uint32_t i = 0; i < p->count; i++) {
        mill_pack_number(into, p->numbers[i]);
    }
}

void exact_percentile_merge(struct slice a, struct slice b, struct buffer *into)
{
    struct sorted_cursor left = sorted_open(a);
    struct sorted_cursor right = sorted_open(b);
    if (left.count + right.count > EXACT_PERCENTILE_COUNT_MAX) {
        mill_pack_nil(into);
        return;
    }
    mill_pack_array(into, left.count + right.count);
    while (left.raw.size > 0 || right.raw.size > 0) {
        bool is_left = right.raw.size == 0 || left.number <= right.number;
        struct sorted_cursor *least = is_left ? &left : &right;
        (void)!buffer_append(into, least->raw.data, least->raw.size);
        sorted_next(least);
    }
}

bool exact_percentile_is_sound(struct slice bytes, double count)
{
    size_t size = 0;
    uint32_t length = 0;
    if (count > EXACT_PERCENTILE_COUNT_MAX) {
        return slice_equal(bytes, MSGPACK_NIL_VALUE);
    }
    if (bytes.size == 0 || msgpack_scan(bytes.data, bytes.size, &size) != 0 || size != bytes.size ||
        msgpack_array_header(bytes.data, bytes.size, &length) == 0 || length != count) {
        return false;
    }
    double before = -(double)INFINITY;
    for (struct sorted_cursor c = sorted_open(bytes); c.raw.size > 0; sorted_next(&c)) {
        if (!isfinite(c.number) || c.number < before) {
            return false;
        }
        before = c.number;
    }
    return true;
}

static double interpolate(double low, double high, double share)
{
    double distance = high - low;
    return isfinite(distance) ? low + share * distance : low * (1 - share) + high * share;
}

bool exact_percentile_find(struct slice bytes, const double *percents, uint32_t n, double *values)
{
    struct sorted_cursor c = sorted_open(bytes);
    if (c.count > EXACT_PERCENTILE_COUNT_MAX) {
        return false;
    }
    double before = c.number;
    uint32_t index = 0;
    for (uint32_t i = 0; i < n; i++) {
        double place = c.count == 0 ? 0 : (c.count - 1) * percents[i] / 100;
        for (; index < place; index++) {
            before = c.number;
            sorted_next(&c);
        }
        values[i] = index == place ? c.number : interpolate(before, c.number, place - floor(place));
    }
    return true;
}
