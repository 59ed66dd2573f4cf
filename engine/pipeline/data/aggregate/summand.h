/*
 * Which integers a sum adds exactly: those of 64 bits, and a MSGPACK_SUM of up to 38 digits. Of any
 * other long integer, it adds the nearest double. Pure. @thread any
 */
#pragma once

#include "pipeline/data/decimal.h"
#include "pipeline/data/msgpack.h"

/** @param number  of any kind (data/numbers.h) */
static inline bool summand_as_integer(const struct mill_cell *number, int128 *v)
{
    if (number->kind == MILL_INT64 || number->kind == MILL_UINT64) {
        *v = number->kind == MILL_INT64 ? (int128)number->i64 : number->u64;
        return true;
    }
    if (number->kind != MILL_PACKED) {
        return false;
    }
    struct slice bytes = {number->ptr, number->len};
    struct mill_decimal d;
    double near = 0;
    if (!msgpack_is_sum(bytes) || !decimal_parse(msgpack_spelling(bytes, &near), &d)) {
        return false;
    }
    *v = decimal_units(&d);
    return true;
}
