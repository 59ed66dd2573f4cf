/*
 * Lists and maps of an answer whose length is not known in advance. The caller notes the buffer's
 * size, appends the values with data/pack.h, and then has the header put before them.
 *
 * A buffer that has failed, or has no whole values from `begin` on, is failed afterwards.
 *
 * @thread any
 */
#pragma once

#include "base/buffer.h"

/** Make a list of the values from `begin` on. */
void counted_list(struct buffer *b, size_t begin);
/** Make a map of the names and values from `begin` on. */
void counted_map(struct buffer *b, size_t begin);
