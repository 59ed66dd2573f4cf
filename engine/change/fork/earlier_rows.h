/*
 * Reads the rows that outputs got before a span. The job keeps only hashes of rows, so another fork
 * runs the kept past up to the span's first batch.
 *
 *     ── not kept ──┼── run again ──┼── the span ──►
 *                   └ newest_ms is the largest event time that the job had seen here
 *
 * That fork runs only if a key would otherwise be listed as uncorrected, and never while the job is
 * held. It collects the rows of all keys, because the last batches may reveal more wrong keys. If
 * it fails, the keys are listed.
 *
 * @thread the main thread
 */
#pragma once

#include "change/fork/comparison.h"

struct earlier_reader {
    /** Gets the script that runs the following batches. */
    void (*script)(void *context, const struct fork_script *script);
    /** Gets whole rows of one of the script's outputs, in order. */
    int (*rows)(void *context, const struct fork_frame *frame, struct error *e);
    void *context;
    bool has_consent;
    struct slice rebuild; /**< as in struct fork_options */
    struct comparison_watcher watcher;
};

/** How much is known of the time before the rows that were read. */
struct earlier_reach {
    bool is_whole;     /**< the rows begin with the job's first batch */
    int64_t newest_ms; /**< no window that begins later had a row before; INT64_MAX: not known */
};

/** @return 0; the error of the reader or its watcher; as span_open and fork_next. After a failure,
 *          the rows that were read may have been replaced by later ones */
int earlier_rows_read(const struct span *span, const struct earlier_reader *reader,
                      struct earlier_reach *reach, struct error *e);
