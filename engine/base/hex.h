/*
 * Hexadecimal digits. Capitals are read too, and small letters are written.
 *
 * Pure. @thread any
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define HEX_DIGITS "0123456789abcdef"

/** @return the value of a digit; -1 for any other byte */
static inline int hex_digit(char c)
{
    return c >= '0' && c <= '9'   ? c - '0'
           : c >= 'a' && c <= 'f' ? c - 'a' + 10
           : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                  : -1;
}

/** The byte that two digits stand for, or -1. Nothing is read after a byte that is no digit. */
static inline int hex_byte(const char *digits)
{
    int high = hex_digit(digits[0]);
    int low = high < 0 ? -1 : hex_digit(digits[1]);
    return low < 0 ? -1 : 16 * high + low;
}

/** Write two digits for each byte. @return the end of the digits */
static inline char *hex_put(char *at, const void *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        uint8_t byte = ((const uint8_t *)bytes)[i];
        *at++ = HEX_DIGITS[byte >> 4];
        *at++ = HEX_DIGITS[byte & 15];
    }
    return at;
}
