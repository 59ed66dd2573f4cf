/*
 * Feeds the rows of two forks into a difference. Matches the outputs of the two forks, and decides
 * what each row is compared by.
 *
 * Mostly both sides give the same bytes. So rows without keys are held until the other side's rows
 * come, and equal bytes cancel without being parsed. A record that failed or was late is compared
 * without its operator and its reason, whose line numbers move with each edit of the script. A dead
 * letter that a retry feeds in is subtracted, so a record counts once however often it fails.
 *
 * @thread a single thread
 */
#pragma once

#include "change/fork/fork.h"
#include "change/fork/state_difference.h"
#include "pipeline/output/difference.h"
#include "pipeline/output/row_view.h"

/**
 * Numbers in the difference: failed, late, then the outputs. A failed or late row is a line of the
 * dead letters.
 */
enum { COMPARED_FAILED, COMPARED_LATE, COMPARED_FIRST_OUTPUT };

struct compared_output {
    char *identity;
    char *name; /**< for people: "to_postgres alerts" */
    enum compared_presence presence;
    /** Another output has its identity but another row_view.meaning: one is added, one removed. */
    bool is_changed;
    bool is_reshaped;      /**< a script that ran gave it another row_view.shape */
    struct row_view *view; /**< reads its rows, of both sides */
    /** The output in the new script; NULL: removed. Lives as long as the comparison. */
    const struct fork_output *after;
    /** The output in the script that ran last; or NULL. Valid until the comparison goes on. */
    const struct fork_output *before;
    struct difference_counts counts; /**< set by compared_rows_count, as are the flags */
};

/** Records that failed, or were late. */
struct compared_rejects {
    uint64_t before; /**< including records that the job does not keep */
    uint64_t after;
    struct difference_counts counts; /**< of kept records; set by compared_rows_count */
};

struct compared_track;

struct compared_rows {
    struct difference *difference; /**< outputs[i] has the number COMPARED_FIRST_OUTPUT + i */
    struct compared_output *outputs;
    uint32_t output_count;
    struct compared_rejects rejects[COMPARED_FIRST_OUTPUT];

    struct compared_track *tracks; /**< one for each output */
    /** By side: for each output of its script, the index in `outputs`. */
    uint32_t *of_script[2];
    uint64_t first_batch; /**< the span's first batch number; 0: no batch has begun */
    size_t held_bytes;
    struct buffer name;
};

/** @param scratch  empty; borrowed. `r` must stay where it is */
void compared_rows_init(struct compared_rows *r, struct store *scratch);
/** `r` may be all zero. */
void compared_rows_deinit(struct compared_rows *r);

/** Take a frame of a fork. Both sides must be in the same batch. @return as difference_add */
int compared_rows_take(struct compared_rows *r, enum difference_side side,
                       const struct fork_frame *frame, struct error *e);
/** Call when both sides have ended the batch. */
int compared_rows_end_batch(struct compared_rows *r, const struct span_batch *batch,
                            struct error *e);

/** Add rows at once. @param rows whole rows, in the framing of r->outputs[output] */
int compared_rows_add(struct compared_rows *r, uint32_t output, enum difference_side side,
                      struct slice rows, const struct span_batch *batch, struct error *e);

/** Between two batches: set all counts. */
int compared_rows_count(struct compared_rows *r, struct error *e);
