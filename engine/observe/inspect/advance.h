/*
 * The request `advance`, which moves the clock of a job that runs with --clock manual.
 *
 * While that clock stands, the job waits between two epochs. An advance lets one epoch after the
 * other begin, each when the previous epoch is published. Such an epoch takes the input that is
 * there, and is cut at once. So nothing that it does depends on how fast the machine is.
 *
 *     {ms = 250}        move the clock so far
 *     {batches = 3}     or to the time of the third batch from now; with neither: of the next batch
 *     {lines = 10}      first wait until so many lines have come since the last batch,
 *                       or no more can come
 *
 * docs/internals/run.md has the reasons. @thread the coordinator
 */
#pragma once

#include "observe/inspect/advance_waits.h"
#include "runtime/run/runner.h"

struct advance {
    struct runner *runner; /**< NULL: the clock is not manual */
    uv_prepare_t turn;
    uv_timer_t look; /**< makes the loop turn, for changes that do not wake it */

    /* Of the advance that is under way. */
    struct control_call *call; /**< NULL: no advance is under way */
    int64_t wanted_ms;         /**< -1: the request has no `ms` */
    int64_t wanted_batches;    /**< used if wanted_ms is -1 */
    int64_t until_ms;          /**< 0: not known yet, since an earlier batch has not ended */
    int64_t from_ms;           /**< the clock when until_ms was set */
    uint64_t lines;            /**< that the advance still waits for */
    uint64_t counted_bytes;    /**< of the receiver logs, when their lines were too few */
    uint64_t batches;          /**< that the advance has let begin */
    uint64_t records;          /**< that the epochs since its start have read */
    uint64_t failed;           /**< dead letters and skips of these epochs */
    uint64_t late;             /**< times that a record was late in these epochs */
    const char *said;          /**< the wait that was last reported to the client; or NULL */
    struct advance_waits waits;
};

/**
 * Call before runner_run. Does nothing unless the clock is manual. `a` outlives the runner's loop.
 */
void advance_start(struct advance *a, struct runner *r);
/** After runner_run: answer the advance that is under way. @param e  what ended the job, or NULL */
void advance_stop(struct advance *a, const struct error *e);

/** Count a committed epoch. */
void advance_count_epoch(struct advance *a, const struct epoch_report *report);

/** The method of the control socket. @param context  the runner */
void advance_begin(void *context, struct control_call *call, struct slice request);

/** Return the time that the manual clock shows. */
int64_t advance_now_ms(const struct advance *a);
