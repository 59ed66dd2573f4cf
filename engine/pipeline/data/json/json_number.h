/*
 * Numbers of JSON text. Integers that fit in 64 bits keep every digit; all other numbers become the
 * nearest double, and `known` tells a long integer.
 */
#pragma once

#include <math.h>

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

/** Returns the value of 1 to 8 digits, by three multiplications. It reads 8 bytes. */
static inline int64_t json_digits_value(const char *at, uint32_t count)
{
    uint64_t word = 0;
    memcpy(&word, at, sizeof word);
    word <<= 64 - 8 * count;
    word = (word & 0x0f0f0f0f0f0f0f0fu) * (10 << 8 | 1) >> 8;
    word = (word & 0x00ff00ff00ff00ffu) * (100 << 16 | 1) >> 16;
    return (int64_t)((word & 0x0000ffff0000ffffu) * (10000ull << 32 | 1) >> 32);
}

/** Returns `known` for a short fraction. Only a zero at its end sets it apart from its text, or so
 * many after the point that it would be written with an exponent. */
static inline uint16_t json_known_of_fraction(struct slice token, double v, int32_t places)
{
    bool is_usual = token.data[token.size - 1] != '0' && fabs(v) >= 1e-4;
    return is_usual ? 0 : (uint16_t)(MILL_MAY_NEED_TEXT + MILL_PLACE * places);
}
