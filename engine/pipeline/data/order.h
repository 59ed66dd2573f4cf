/*
 * The order of values in min, max and top. Strings and lists are ordered as keys are (key.h). A
 * number beats both, as the smallest and as the largest, so a stray "n/a" never hides a number.
 *
 * A value of min or max is a cell: a number of any kind (numbers.h), or a string or a list as
 * PACKED. api/order.lua checks the values.
 *
 * Pure. @thread any
 */
#pragma once

#include <math.h>

#include "base/bytes.h"
#include "base/ffi.h"

/** The value of min or max that a msgpack value is. It borrows the bytes.
 *  @return EMPTY for other values */
struct mill_cell order_of_msgpack(struct slice bytes);

/** Like number_is_extreme, for any such values. */
bool order_is_extreme(const struct mill_cell *next, const struct mill_cell *so_far, bool is_max);

/** Both halves of the score (split_number) of a string or a list, which is below that of every
 *  number. Its encoded key decides among equal scores. */
#define ORDER_BY_KEY (-HUGE_VAL)

static inline bool order_is_by_key(double rest)
{
    return rest == ORDER_BY_KEY;
}
