/*
 * How far each source of a job is behind the clock, from epoch to epoch. pipeline/flow/catch_up.h
 * has the rule.
 *
 * An epoch marks the sources after its poll, and asks them when its input has ended. A fork asks
 * none: it does what the record of its batch says (PAST_LAGS). A stored epoch writes the same bytes
 * to META "lags", so a restart goes on waiting. Both leave out the sources that have caught up.
 *
 * Owner: struct times.
 */
#pragma once

#include "job/epoch/outages.h"
#include "job/epoch/table_marks.h"
#include "pipeline/flow/catch_up.h"

struct lags {
    struct catch_up now[LIMIT_SOURCES_MAX];  /**< by source, after the newest committed epoch */
    struct catch_up next[LIMIT_SOURCES_MAX]; /**< after the running one */
    uint32_t count;
    bool is_stored; /**< the store has a record of them */
    struct table_marks marks;

    /* Of the running epoch. */
    uint64_t unseen;  /**< sources with a table that had no record before it... */
    uint64_t awaited; /**< ...and with one whose snapshot went on */
    bool has_ended;   /**< all input is read, and the job ends */
};

/** @return 0, MILL_ECORRUPT, MILL_EIO */
int lags_load(struct lags *l, const struct job *job, struct error *e);
/** Go on from the previous script's lags. */
void lags_follow(struct lags *l, const struct lags *before);

/** An epoch has polled its sources: mark their input, and tell `in` which tables are loading. */
void lags_mark(struct lags *l, struct input *in, int64_t clock_ms, int64_t elapsed_ms);
/** The epoch's input has ended. */
void lags_advance(struct lags *l, const struct job *job, struct outages_epoch epoch);
/** Returns the lag of a stage's input. */
struct lag lags_of_stage(const struct lags *l, const struct job *job, const struct graph_stage *s);
/** Returns the sources of the tables that the job still waits for, a bit for each. */
uint64_t lags_loading(const struct lags *l, const struct job *job);
/** Whether the running epoch has completed a table, which a restart must know. */
bool lags_must_store(const struct lags *l);
/** Whether a stage that goes by the clock still waits for a source. */
bool lags_hold_clock(const struct lags *l, const struct job *job, uint32_t source);
/** Whether the last epoch has put off an expiry until its own records were counted. */
bool lags_have_put_off(const struct lags *l);

void lags_record(const struct lags *l, struct past_batch *b);
void lags_commit_into(const struct lags *l, struct store_batch *batch);
/** Warn of the sources for which the running epoch has stopped waiting. */
void lags_warn(const struct lags *l, const struct job *job);
/** @param is_stored  false: the epoch takes effect in memory only */
void lags_committed(struct lags *l, bool is_stored);
