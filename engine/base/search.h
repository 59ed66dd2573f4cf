/*
 * Binary search. It is a macro, so that the comparison needs no call. Pure. @thread any
 */
#pragma once

#include <stdint.h>

/**
 * How many items at the beginning of a sorted list meet a condition. That is also the index of the
 * first item that does not: SEARCH_COUNT(i, count, items[i] < wanted).
 * @param i  the name by which the condition knows an item's index
 */
#define SEARCH_COUNT(i, count, condition)                                                          \
    __extension__({                                                                                \
        __typeof__((count) + 0) search_low = 0;                                                    \
        for (__typeof__(search_low) search_high = (count); search_low < search_high;) {            \
            __typeof__(search_low)(i) = search_low + (search_high - search_low) / 2;               \
            if (condition) {                                                                       \
                search_low = (i) + 1;                                                              \
            } else {                                                                               \
                search_high = (i);                                                                 \
            }                                                                                      \
        }                                                                                          \
        search_low;                                                                                \
    })

/** The index of the last item that meets the condition. It is also 0 if no item meets it. */
#define SEARCH_LAST(i, count, condition) search_last_of(SEARCH_COUNT(i, count, condition))

static inline uint32_t search_last_of(uint32_t count)
{
    return count > 0 ? count - 1 : 0;
}
