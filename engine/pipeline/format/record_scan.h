/*
 * The search for the end of a record that is too large to be in memory at once, in a format whose
 * quoted fields may hold line ends. The decoder begins the search, and the source's reader gives it
 * one piece of the text after the other.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/bytes.h"

#define RECORD_OPEN_QUOTE "a quoted field has no end"

struct record_scan {
    /** Go through the next piece of the record. @param is_last  nothing follows
     *  @return bytes that were passed; the others begin the next piece */
    size_t (*pass)(struct record_scan *s, struct slice piece, bool is_last);
    const void *dialect; /**< for `pass`; owned by the decoder */

    /* All false at the start of the record. */
    bool is_quoted;
    bool is_in_field;
    bool has_ended; /**< the line end of the record was passed */
    bool is_broken; /**< it has text after a closing quote */
};
