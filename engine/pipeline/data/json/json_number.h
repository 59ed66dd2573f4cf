/*
 * Numbers of JSON text. Integers that fit in 64 bits keep every digit; all other numbers become the
 * nearest double, and `known` tells a long integer.
 */
#pragma once

#include "base/bytes.h"
#include "base/ffi.h"

#define EXACT_POWER_MAX 22 /**< 10^22 is the last power of ten that a double holds */

extern const double exact_powers[EXACT_POWER_MAX + 1]; /**< of ten */

/** @param token  without blanks around it
 *  @return NUMBER, INT64, UINT64, or BAD with the reason. `known` is 0 if the engine surely writes
 *          the value as this text; else json_spelling.h can tell */
struct mill_cell json_number_cell(struct slice token);

/** Bytes of the number at the beginning of the text, by JSON's grammar; 0 if the text does not
 * begin with a number. */
size_t json_number_size(struct slice text);
