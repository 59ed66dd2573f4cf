/*
 * Recording: gathers what an epoch depends on, and gives it to the job's past (past/past.h).
 *
 *     recording_tend ─► recording_begin ─► recording_end_input ─► recording_offer ─►
 * recording_committed a checkpoint?     each run           the watermarks move    before the write
 *
 * Without data_folder.past all of them do nothing. Owner: struct commit; recording_offer runs on
 * the commit's thread.
 */
#pragma once

#include "epoch/epoch.h"
#include "past/batch_record.h"

struct commit;

struct recording {
    bool is_on; /**< for the running epoch */
    bool is_first_of_run;
    bool is_first_of_script;
    bool has_input_ended; /**< in this run of the epoch */
    uint64_t script;      /**< its blob; 0: not written yet */
    struct past_batch batch;
};

void recording_open(struct recording *r);
void recording_close(struct recording *r);

/** The record of the running epoch, to add sections to. @return NULL: it is not recorded */
static inline struct past_batch *recording_batch(struct recording *r)
{
    return r->is_on ? &r->batch : NULL;
}

/** An epoch has its times, and is about to run for the first time.
 *  @param is_first_of_run  no epoch has run since the job was started */
void recording_tend(struct commit *c, const struct epoch *epoch, bool is_first_of_run);
/** A run of the epoch begins. */
void recording_begin(struct commit *c);
/** As times_advance, and right after it. */
void recording_end_input(struct commit *c, int64_t elapsed_ms, bool closes_all);
/** The epoch is about to take effect: c->is_unstored is set, and it is summed up. */
void recording_offer(struct commit *c, const struct epoch *epoch);
void recording_committed(struct commit *c);

/** After commit_collect: the rows of an output. Their hash is 0 if the script has `keep = false`.
 */
struct past_rows recording_rows(const struct commit *c, uint32_t output);

/** In a fork, before its first epoch: take what the job had in memory only at a checkpoint.
 *  @return 0, MILL_ECORRUPT */
int recording_restore(struct commit *c, struct slice memory, struct error *e);
