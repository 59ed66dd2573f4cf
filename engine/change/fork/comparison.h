/*
 * A comparison: two forks over one span, read in step. One runs the scripts that ran, the other a
 * new script. Their rows go to a difference (pipeline/output/difference.h), output by output.
 *
 *     comparison_start ─► comparison_run_to(i) ─► comparison_compare_states ─► comparison_result
 *                               ▲                                             change/fork/report.h
 *                               └────────── again, while the job goes on ◄──────────┘
 *
 * Its files are in the span's folder. @thread the main thread
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/text.h"
#include "change/fork/compared_rows.h"
#include "change/fork/fork.h"
#include "change/fork/span.h"
#include "change/fork/state_difference.h"
#include "pipeline/output/difference.h"

struct comparison_progress {
    enum { COMPARING_EARLIER, COMPARING_ROWS, COMPARING_STATES } step;
    uint64_t done; /**< by step: batches before the span, batches in it, or keys */
    uint64_t all;  /**< 0: not known */
};

/** Gets the progress many times a second, also while the forks are silent. */
struct comparison_watcher {
    /** May be NULL. @return 0, or an error that ends the comparison: MILL_ESTOPPED */
    int (*progress)(void *context, const struct comparison_progress *p, struct error *e);
    void *context;
};

struct comparison_options {
    struct fork_options
        after; /**< `name` is ignored; has_consent and rebuild apply to both forks */
    struct comparison_watcher watcher;
    /**
     * Sees each frame of the new script's fork; or NULL.
     * @return 0, or an error that ends the comparison
     */
    int (*on_frame)(void *context, const struct fork_frame *frame, struct error *e);
    void *context;
    void *before_context; /**< not NULL: on_frame sees the other fork's frames too, with this */
};

struct comparison_result {
    struct span_batch first; /**< of the batches that were compared */
    struct span_batch last;
    uint64_t batch_count;             /**< 0: the span is empty so far */
    uint64_t record_count;            /**< that these batches have read */
    const struct fork_script *script; /**< the new script; NULL: no batch has run */
    struct difference *rows;          /**< outputs[i] has the number COMPARED_FIRST_OUTPUT + i */
    struct compared_output *outputs;
    uint32_t output_count;
    struct compared_rejects rejects[COMPARED_FIRST_OUTPUT];
    const struct compared_state *states; /**< at the last comparison_compare_states */
    uint32_t state_count;
    uint64_t stops_after; /**< the first batch after which the new script stops the job; or 0 */
    struct texts notes;   /**< of both forks, each once */
    bool differs;         /**< in a row or its shape, a key of a state, or a rejected record */
};

struct comparison;

/** @param span  borrowed until comparison_close, which is needed in any case
 *  @return as fork_start */
int comparison_start(struct comparison **result, const struct span *span,
                     const struct comparison_options *options, struct error *e);
/** End the forks, if they still run. NULL is fine. */
void comparison_close(struct comparison *c);

/**
 * Run both forks up to and including a committed batch, and compare the rows. Both then wait.
 * @return 0; as fork_next; the watcher's error. After a failure, only comparison_close may be
 *         called
 */
int comparison_run_to(struct comparison *c, uint64_t index, struct error *e);

/**
 * Compare the states as they are now. The cost grows with their size; the forks can go on
 * afterwards.
 */
int comparison_compare_states(struct comparison *c, struct error *e);

/**
 * Count what differs so far. The cost grows with the number of outputs.
 * @param result  out: borrowed until the comparison goes on
 */
int comparison_result(struct comparison *c, const struct comparison_result **result,
                      struct error *e);

/** As difference_each, of the keys of result->states[state]. Keys and rows are JSON. */
int comparison_each_key(struct comparison *c, uint32_t state, difference_fn fn, void *context,
                        struct error *e);

/**
 * Take back rows that an output was never sent: DIFFERENCE_UNSENT.
 * @param output  index in result->outputs.
 * @param rows  whole rows, in its framing
 */
int comparison_unsend(struct comparison *c, uint32_t output, struct slice rows, struct error *e);

/** Return the fork of the new script, for fork_finish. The comparison still owns it. */
struct fork *comparison_new_fork(const struct comparison *c);
