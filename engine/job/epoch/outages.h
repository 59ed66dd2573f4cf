/*
 * The outages of a job's sources, from epoch to epoch. pipeline/flow/absence.h has the rule.
 *
 * An epoch asks each source once, when its input has ended. A fork asks none: it does what the
 * record of its batch says (PAST_PRESENCE). Each stored epoch writes META "outages", so an outage
 * goes on counting after a restart.
 *
 * Owner: struct times.
 */
#pragma once

#include "job/epoch/input.h"
#include "job/past/batch_record.h"
#include "job/start/job.h"
#include "pipeline/flow/absence.h"

struct outages {
    struct absences now;  /**< after the newest committed epoch */
    struct absences next; /**< after the running one */
    bool is_stored;       /**< the store has a record of them */
};

/** An epoch whose input has ended. */
struct outages_epoch {
    const struct input *input;
    const struct past_batch *recorded; /**< in a fork; else NULL */
    int64_t clock_ms;
    int64_t elapsed_ms; /**< since the previous epoch, while the job could read */
};

/** @return 0, MILL_ECORRUPT, MILL_EIO */
int outages_load(struct outages *o, struct store *store, struct error *e);
/** Whether a source can be reached now. */
enum presence outages_ask(const struct job *job, const struct source *s);
/** A run of an epoch begins. */
void outages_begin(struct outages *o);
void outages_advance(struct outages *o, const struct job *job, struct outages_epoch epoch);
/** Whether the running epoch takes a source's outage beyond `max_outage_ms`. */
bool outages_is_passing(const struct outages *o, uint16_t source, int64_t max_outage_ms);
/** Returns the sources whose records can reach a stage. Borrowed until the next epoch. */
struct absences_of outages_before(const struct outages *o, const struct job *job,
                                  const struct graph_stage *stage);

void outages_record(const struct outages *o, struct past_batch *b);
void outages_commit_into(const struct outages *o, struct store_batch *batch);
/** @param is_stored  false: the epoch takes effect in memory only */
void outages_committed(struct outages *o, bool is_stored);
