/*
 * Marks: a remote target keeps a note of which store writes to it, and how far that store has come.
 * The note changes in the same transaction as the rows. So it answers the question that a crash or
 * a lost reply leaves open: did these rows arrive? And by the id of the epoch (output/batch_ids.h)
 * it tells the rows of the store from those of a copy of it.
 *
 * This file decides what a mark means. Pure.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/overrides.h"

#define MARK_ALL_ROWS UINT64_MAX

struct batch_ids;

/**
 * Of a folder that jobs read: the numbers in the names of its newest file, and of the one before.
 * A number is its file's epoch, unless the store is an older copy: numbers never go back.
 */
struct mark_link {
    uint64_t number; /**< 0: there is no file, or no job reads it */
    uint64_t after;
};

struct mark {
    uint64_t store_id; /**< 0: the target has no mark */
    uint64_t epoch;    /**< the newest epoch with rows in the target; 0: no rows yet */
    uint64_t rows;     /**< how many rows of that epoch the target has, or MARK_ALL_ROWS */
    uint64_t id;       /**< of that epoch; 0: it is from a release without ids */
    struct mark_link link;
};

/**
 * Returns the mark as text, without the epoch, which a target keeps as a number: "STORE-ID:ROWS".
 * STORE and ID are 16 hex digits. "-ID" is missing if the id is 0, ":ROWS" if the target has all
 * rows.
 * @owns the caller
 */
char *mark_to_text(const struct mark *m);
/** The reverse of mark_to_text; ROWS may also be "all". A text that no tidemill has written counts
 * as no mark. */
struct mark mark_from_text(struct slice text, uint64_t epoch);

/** "EPOCH TEXT", and " NUMBER AFTER" with a link: for targets that keep the mark in a file. @owns
 * the caller */
char *mark_to_line(const struct mark *m);
/** The reverse of mark_to_line: reads a text's first line. @return where the second line begins */
size_t mark_from_line(const char *text, struct mark *m);

/** Whether the target may have rows. A cluster's mark on a topic has no epoch, and says so by an
 * id. */
static inline bool mark_may_have_rows(const struct mark *m)
{
    return m->epoch > 0 || m->id != 0;
}

bool mark_equals(const struct mark *a, const struct mark *b);

/** What a store knows of a target without asking it. */
struct mark_bounds {
    uint64_t store_id;
    uint64_t published; /**< the target has confirmed all rows up to this epoch */
    uint64_t sent;      /**< no row of a later epoch was sent; at least `published` */
    /** The newest epoch that had rows at the start. A backup may not know that they were sent. */
    uint64_t prepared;
    uint64_t without_id; /**< the newest epoch with rows that a release without ids committed */
    const struct batch_ids *ids;
};

enum mark_verdict {
    MARK_GOOD,
    MARK_UNUSED,   /**< the target has no mark, and we have sent nothing */
    MARK_FOREIGN,  /**< the mark names another store */
    MARK_AHEAD,    /**< the target has rows that we never sent: the store is a copy */
    MARK_DIVERGED, /**< the target has rows from a copy of the store, under one of our epochs */
    MARK_MISSING,  /**< the target has no mark, although we have sent rows */
    MARK_BEHIND    /**< the target has lost rows that it had confirmed */
};

enum mark_verdict mark_judge(const struct mark *found, const struct mark_bounds *ours);

/** Whether an option of the command line lets a job go on despite a verdict. */
bool mark_is_resolved_by(enum mark_verdict verdict, enum override_kind override);

/** Explain a mark that is neither good nor unused, and name the options that resolve it.
 *  @return MILL_EREFUSED */
int mark_refuse(const struct mark *found, const struct mark_bounds *ours, const char *target,
                struct error *e);

/** How many of an epoch's rows a target with a good mark has. */
uint64_t mark_rows_of(const struct mark *m, uint64_t epoch, uint64_t row_count);
