/*
 * Long integers: whole numbers beyond 64 bits, such as the 20 digits of a SIM card. They are kept
 * as their text, so that they stay different; arithmetic takes the nearest double.
 *
 * In msgpack, one is a number with its text (data/msgpack.h). More functions are in
 * base/number_ffi.h. Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "base/ffi.h"

/** With the sign. 2^256 has 78 digits. A longer number is rounded to a double. */
#define LONG_INTEGER_BYTES_MAX 80

/** Whether the text of a JSON number is that of a long integer. */
bool long_integer_is(struct slice text);

/** The nearest double. */
double long_integer_number(struct slice text);

/** How many digits it has without the zeros at its end. */
size_t long_integer_precision(struct slice text);

/** The long integer whose digits are those of a double's shortest text, if that has at most 15.
 * @param into  LONG_INTEGER_BYTES_MAX  @return empty if there is none */
struct slice long_integer_of_number(double v, char *into);
