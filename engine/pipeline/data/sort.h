/*
 * Sorts a list that may be empty. Pure. @thread any
 */
#pragma once

#include <stdlib.h>

/** Like qsort, but `items` may be NULL if `count` is 0, which qsort does not allow. */
static inline void sort_array(void *items, size_t count, size_t item_size,
                              int (*order)(const void *left, const void *right))
{
    if (count > 1) {
        qsort(items, count, item_size, order);
    }
}
