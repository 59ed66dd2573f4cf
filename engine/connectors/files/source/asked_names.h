/*
 * The files that a round of a folder tree looks at one by one (folder_tree.h): those that the
 * kernel has named, and those that the caller asks for. Each comes once in a round.
 *
 * A change that is reported during a round may have come after the look, so that name is also kept
 * for the next round.
 *
 * Pure. Owner: one folder tree. All zero at first.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/text.h"

struct asked_names {
    struct texts now;
    void *set; /**< of `now`: a tree of search.h */
    uint32_t next;
    uint32_t drains; /**< how often this round has taken events since it began */
    struct texts later;
    uint32_t overflow_points;
    uint32_t busy_rounds; /**< while there are any, no watch should report names */
};

/** Forget all names. It also frees the memory. */
void asked_names_clear(struct asked_names *n);
void asked_names_begin_round(struct asked_names *n);

/** @param name  is copied, as in the next function */
void asked_names_add(struct asked_names *n, const char *name);
/** Add a file that the kernel has named. */
void asked_names_report(struct asked_names *n, const char *name);
/** The kernel has dropped events. */
void asked_names_note_overflow(struct asked_names *n);

/** @return borrowed until the next round; NULL: there is none now */
const char *asked_names_next(struct asked_names *n);
