/*
 * JSON with one value in each line, made from JSON that may have line ends anywhere.
 *
 * Pure. A buffer that reaches its maximum sets its failed flag. @thread any
 */
#pragma once

#include "base/bytes.h"

/** Replace the line ends of JSON by blanks, from an offset on. */
static inline void json_lines_flatten(struct buffer *b, size_t from)
{
    for (size_t i = from; i < b->size; i++) {
        if (b->data[i] == '\n' || b->data[i] == '\r') {
            b->data[i] = ' ';
        }
    }
}

/** Append a value with blanks for its line ends, and then a line end. */
void json_lines_add(struct buffer *lines, struct slice value);

/** Append the records of a text: an object, an array of objects, or several of these.
 *  NaN and infinities stay, for the decoder to count or refuse (json_finite.h).
 *  @param at  out: where the text is wrong
 *  @return NULL, or what is wrong; then some records may have been appended */
const char *json_lines_split(struct buffer *lines, struct slice text, size_t *at);
