#include "pipeline/data/numbers.h"

#include "base/check.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/decimal.h"
#include "pipeline/data/long_integer.h"
#include "pipeline/data/msgpack.h"

/* A whole double from -2^63 to 2^64, modulo 2^64. */
static uint64_t bits_of_whole(double v)
{
    return v < 0 ? (uint64_t)(int64_t)v : v < 0x1p64 ? (uint64_t)v : 0;
}

struct mill_cell number_of_msgpack(struct slice bytes)
{
    struct mill_cell cell = cell_of_scalar(bytes);
    if (cell_is_near(&cell) ||
        ((cell.kind == MILL_INT64 || cell.kind == MILL_UINT64) && msgpack_is_sum(bytes))) {
        return cell_bytes(MILL_PACKED, bytes);
    }
    cell.known = 0;
    return kind_is_number(cell.kind) ? cell : (struct mill_cell){.kind = MILL_EMPTY};
}

static struct slice text_of(const struct mill_cell *packed, double *near)
{
    return msgpack_spelling((struct slice){packed->ptr, packed->len}, near);
}

bool number_as_decimal(const struct mill_cell *number, struct mill_decimal *d)
{
    double near = 0;
    return number->kind == MILL_PACKED &&
           msgpack_is_decimal((struct slice){number->ptr, number->len}) &&
           decimal_parse(text_of(number, &near), d);
}

struct split_number number_split(const struct mill_cell *number)
{
    if (number->kind == MILL_PACKED) {
        struct split_number n = {0};
        struct mill_decimal d;
        struct slice text = text_of(number, &n.near);
        n.rest = decimal_parse(text, &d) ? mill_decimal_rest(&d) : 0;
        return n;
    }
    check(kind_is_number(number->kind));
    if (number->kind == MILL_NUMBER) {
        return (struct split_number){number->num, 0};
    }
    double near = number->kind == MILL_INT64 ? (double)number->i64 : (double)number->u64;
    return (struct split_number){near, (double)(int64_t)(number->u64 - bits_of_whole(near))};
}

double mill_number_rest(const struct mill_cell *number)
{
    return number_split(number).rest;
}

void number_add_split(struct buffer *into, struct split_number n)
{
    if (n.rest == 0) {
        mill_pack_number(into, n.near);
        return;
    }
    bool has_64_bits = n.near > 0 ? n.near < 0x1p64 || (n.near == 0x1p64 && n.rest < 0)
                                  : n.near > -0x1p63 || (n.near == -0x1p63 && n.rest > 0);
    if (!has_64_bits || fabs(n.near) < 0x1p53 || !number_is_whole(n.rest)) {
        mill_pack_array(into, 2);
        mill_pack_number(into, n.near);
        mill_pack_number(into, n.rest);
        return;
    }
    uint64_t bits = bits_of_whole(n.near) + (uint64_t)(int64_t)n.rest;
    if (n.near < 0) {
        mill_pack_int64(into, (int64_t)bits);
    } else {
        mill_pack_uint64(into, bits);
    }
}

bool number_read_split(struct slice bytes, struct split_number *n)
{
    uint32_t count = 0;
    size_t at = msgpack_array_header(bytes.data, bytes.size, &count);
    if (at == 0) {
        struct mill_cell number = number_of_msgpack(bytes);
        *n = number.kind == MILL_EMPTY ? (struct split_number){0} : number_split(&number);
        return number.kind != MILL_EMPTY;
    }
    struct mill_cell near = cell_of_msgpack(msgpack_next(bytes, &at));
    struct mill_cell rest = cell_of_msgpack(msgpack_next(bytes, &at));
    *n = (struct split_number){near.num, rest.num};
    return near.kind == MILL_NUMBER && rest.kind == MILL_NUMBER;
}

/* Like number_is_extreme, for two PACKED numbers that have the same nearest double. */
static bool is_extreme_text(const struct mill_cell *next, const struct mill_cell *so_far,
                            bool is_max)
{
    double near = 0;
    struct slice a = text_of(next, &near);
    struct slice b = text_of(so_far, &near);
    struct mill_decimal x;
    struct mill_decimal y;
    int order = decimal_parse(a, &x) && decimal_parse(b, &y)
                    ? mill_decimal_compare(&x, &y)
                    : mill_long_compare(a.data, a.size, b.data, b.size);
    if (order != 0) {
        return is_max == (order > 0);
    }
    return a.size != b.size ? a.size > b.size : number_as_decimal(next, &x);
}

static double near_of(const struct mill_cell *number)
{
    double near = 0;
    if (number->kind != MILL_PACKED) {
        return number_split(number).near;
    }
    text_of(number, &near);
    return near;
}

bool number_is_extreme(const struct mill_cell *next, const struct mill_cell *so_far, bool is_max)
{
    double x = near_of(next);
    double y = near_of(so_far);
    if (x != y) {
        return is_max ? x > y : x < y;
    }
    if (next->kind == MILL_PACKED && so_far->kind == MILL_PACKED) {
        return is_extreme_text(next, so_far, is_max);
    }
    struct split_number a = number_split(next);
    struct split_number b = number_split(so_far);
    if (a.rest != b.rest) {
        return is_max ? a.rest > b.rest : a.rest < b.rest;
    }
    return next->kind != MILL_NUMBER && so_far->kind != MILL_PACKED;
}
