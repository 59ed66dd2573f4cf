/*
 * The times that an alert goes by in an epoch, and what it leaves out when event time leaps.
 *
 * @thread the host's worker; alert_moment_of: the coordinator too
 */
#pragma once

#include "operators/alerts/alert_key.h"
#include "pipeline/stage/stage_chunk.h"

/** Rows of repeat_every for a key in an epoch, without a record between them. */
#define ALERT_REPEATS_MAX 100000

struct alert_moment {
    bool is_by_clock;
    uint64_t held_ms; /**< records before this time are judged */
    uint64_t due_ms;  /**< deadlines before this time are due */
    uint64_t now_ms; /**< when a change of the script applies; by the clock, when everything does */
    uint64_t earliest_ms; /**< a row with an earlier event time would be late */
    int64_t offset_ms;    /**< the times in rows minus the stored times */
    struct absence_pause pause;
    uint64_t heard_ms; /**< by the clock: silences before this time are sure */
    uint64_t woken_ms; /**< as in struct alert_rules, like the next */
    bool is_withheld;
};

struct alert_moment alert_moment_of(const struct graph_stage *stage, const struct stage_task *t);

/** The key has had ALERT_REPEATS_MAX repeats: leave out the others before `until_ms`, and warn. */
void alert_cut_repeats(const struct stage_chunk *c, struct alert_key *k,
                       const struct alert_rules *r, uint64_t until_ms);
/** When a device sets its clock, event time leaps over years that have not passed. If the step to
 *  `until_ms` looks like that, leave out what is due in it, and warn. */
void alert_skip_unset_clock(const struct stage_chunk *c, struct alert_key *k,
                            const struct alert_rules *r, uint64_t until_ms);
