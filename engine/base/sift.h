/*
 * The steps of a binary heap in an array. They are macros, so that the comparison can be inlined.
 * `is_above(a, b)` gets pointers to two items, and says whether `a` belongs nearer to the top.
 *
 * Pure. @thread any
 */
#pragma once

#include <stdint.h>

/** Move an item up to its place, after it was appended. */
#define SIFT_UP(items, index, is_above)                                                            \
    do {                                                                                           \
        uint32_t gap = (index);                                                                    \
        __auto_type moved = (items)[gap];                                                          \
        for (; gap > 0 && is_above(&moved, &(items)[(gap - 1) / 2]); gap = (gap - 1) / 2) {        \
            (items)[gap] = (items)[(gap - 1) / 2];                                                 \
        }                                                                                          \
        (items)[gap] = moved;                                                                      \
    } while (0)

/** Move the top item down to its place, after it was replaced. */
#define SIFT_DOWN(items, count, is_above)                                                          \
    do {                                                                                           \
        uint32_t gap = 0;                                                                          \
        __auto_type moved = (items)[0];                                                            \
        for (uint32_t child = 1; child < (count); gap = child, child = 2 * gap + 1) {              \
            child += child + 1 < (count) && is_above(&(items)[child + 1], &(items)[child]);        \
            if (!is_above(&(items)[child], &moved)) {                                              \
                break;                                                                             \
            }                                                                                      \
            (items)[gap] = (items)[child];                                                         \
        }                                                                                          \
        (items)[gap] = moved;                                                                      \
    } while (0)
