/*
 * What a comparison has found, as text for people or as JSON (docs/reference/past.md):
 *
 *     to_postgres alerts   412 same, 37 new, 5 gone, 2 changed
 *       + {"card":"c17","rule":"velocity"}
 *     state "cards"        1,204 of 88,113 keys differ
 *     failed records       0 before, 3 now: fraud.lua:31: attempt to compare nil with number
 *
 * The report is written as it is made, so its size does not matter. @thread the comparison's
 */
#pragma once

#include <stdbool.h>

#include "base/bytes.h"
#include "base/error.h"
#include "change/fork/comparison.h"

struct report_options {
    bool is_json; /**< one object, in one line */
    bool has_all; /**< all differences, and whole rows; else the first few of each */
    /** @param colour  of SGR; 0: none. @return 0, or an error that ends the report */
    int (*write)(void *context, int colour, struct slice text, struct error *e);
    void *context;
};

/** @return 0, or the error of `write` or of the scratch store */
int report_write(struct comparison *c, const struct report_options *options, struct error *e);
