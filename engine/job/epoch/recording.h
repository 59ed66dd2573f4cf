/*
 * Recording: gathers what an epoch depends on, and gives it to the job's past (job/past/past.h).
 *
 *     tend ─────────► begin ──► end_input ────────► offer ────────────► committed
 *     a checkpoint?   each run  the watermarks move  before the write
 *
 * Without data_folder.past these functions do nothing. Owner: struct commit; recording_offer runs
 * on the commit's thread.
 */
#pragma once

#include "job/epoch/job_clock.h"
#include "job/epoch/results.h"
#include "job/epoch/retry/retry.h"
#include "job/epoch/silence.h"
#include "job/epoch/skips.h"
#include "job/epoch/times.h"
#include "job/past/batch_record.h"

struct recording {
    /* Borrowed: the fields of struct commit. */
    struct job *job;
    struct times *times;
    struct silence *silence;
    const struct job_clock *clock;
    const struct skips *skips;
    const struct results *results;
    const struct retry *retry; /**< or NULL */
    struct stages *stages;     /**< the driver's; NULL: there are no stages */

    bool is_on; /**< for the running epoch */
    bool is_first_of_run;
    bool is_first_of_script;
    bool has_input_ended; /**< in this run of the epoch */
    uint64_t script;      /**< the script's blob; 0: not written yet */
    struct past_batch batch;
};

/** The caller has set the borrowed fields, and zeroed the rest. */
void recording_open(struct recording *r);
void recording_close(struct recording *r);

/** An epoch has its times, and is about to run for the first time.
 *  @param is_first_of_run  no epoch has run since the job was started */
void recording_tend(struct recording *r, const struct epoch *epoch, bool is_first_of_run);
/** A run of the epoch begins. */
void recording_begin(struct recording *r);
/** Record the arguments of times_advance. Call it right after times_advance. */
void recording_end_input(struct recording *r, int64_t elapsed_ms, bool closes_all);
/**
 * Offer the epoch's record to the past. Call after commit_collect, before the epoch takes effect.
 */
void recording_offer(struct recording *r, const struct epoch *epoch, bool is_stored);
void recording_committed(struct recording *r);

/**
 * Return the count and hash of an output's rows, after commit_collect. The hash is 0 if the script
 * has `keep = false`.
 */
struct past_rows recording_rows(const struct recording *r, uint32_t output);

/** Where a batch has left an event time. WATERMARK_NONE: there is no such time yet. */
struct recorded_times {
    int64_t watermark_ms;
    int64_t earned_ms;
    int64_t largest_ms; /**< of all records so far */
    int64_t believed_ms;
};

/** @param event  its number in the store. @return false: the record does not have it */
bool recording_find_times(const struct past_batch *b, uint16_t event, struct recorded_times *t);

/** In a fork, before its first epoch: take what the job had in memory only at a checkpoint.
 *  @return 0, MILL_ECORRUPT */
int recording_restore(struct recording *r, struct slice memory, struct error *e);
