/*
 * Numbers with a fraction as text. Pure. @thread any
 */
#pragma once

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

#define NUMBER_TEXT_BYTES 32

/** Write the first of printf's %.15g, %.16g and %.17g that reads back to the same double.
 * @param v     finite
 * @param into  NUMBER_TEXT_BYTES; no NUL is written
 * @return bytes */
size_t number_text(double v, char *into);

/** The double with the fewest digits that rounds to this float: 0.1 for 0.1f. @param v  finite */
double number_widen(float v);

#ifdef __cplusplus
}
#endif
