/*
 * The correction of one output: from its entries in a difference to the rows that it gets, and to
 * the lines that list what stays wrong. change/fork/corrections.h has the rules.
 *
 * A line of the list is {"output", "problem", "batch", "key", "row"}. The problem is "extra" (the
 * row should not have been sent), "stale" (the key keeps a wrong row) or "missing" (a webhook did
 * not get the row).
 *
 * A correction can follow a difference that grows. A key that has changed then gets one more row,
 * which replaces its previous row. Other rows, and lines, are taken back if they are not due any
 * more.
 *
 * Uses no file and no fork. @thread a single thread
 */
#pragma once

#include "pipeline/output/difference.h"
#include "pipeline/output/row_view.h"

/** Takes bytes in the order in which they are made. */
struct correction_sink {
    int (*write)(void *context, struct slice bytes, struct error *e); /**< may be NULL */
    void *context;
    /** Takes back one row or line that `write` has got. */
    void (*take_back)(void *context, struct slice bytes);
};

struct correction_input {
    struct difference *difference;
    uint32_t number; /**< of the output in the difference */
    struct row_view *view;
    const char *name;
    bool is_removed;  /**< the new script does not write there */
    bool is_reshaped; /**< equal rows are written differently */
    bool is_stopped;  /**< the job is stopped, so it has no charts */
    bool resends;
    bool trusts_earlier; /**< a key's row of DIFFERENCE_EARLIER is the last before the span */
    bool knows_all;      /**< a key without such a row had no row before the span */
    /** knows_all holds for windows that begin later; INT64_MAX: for no window. */
    int64_t newest_ms;
    struct correction_sink rows; /**< with their framing */
    struct correction_sink list;
    struct correction_sink extra; /**< the rows that are listed as "extra", with their framing */
};

struct correction_counts {
    uint64_t rows; /**< that the output gets */
    uint64_t right_keys;
    uint64_t earlier_keys;
    uint64_t deleted_keys;
    uint64_t added;   /**< rows without a key that the output gets */
    uint64_t stale;   /**< keys that are listed */
    uint64_t extra;   /**< rows that are listed */
    uint64_t missing; /**< listed rows that a webhook did not get */
};

struct corrector;

struct corrector *corrector_create(void);
/** NULL is fine. */
void corrector_destroy(struct corrector *m);

/**
 * Write the due rows and lines to the sinks. The first call walks the whole difference. Later calls
 * walk its changes: call difference_mark in between, add no DIFFERENCE_UNSENT, and keep the input
 * the same.
 * @param is_last  no call follows. Before the last call, the rows are not complete
 * @param counts   out: of all calls
 * @return 0, or the error of the difference or of a sink
 */
int corrector_run(struct corrector *m, const struct correction_input *in, bool is_last,
                  struct correction_counts *counts, struct error *e);

/** Describe what the output gets, and what is listed. @return NULL: nothing. @owns the caller */
char *correction_describe(const struct correction_counts *c);
