/*
 * Decides what becomes of each state when a script takes over. flow/state_match.h has found the
 * stored state that it follows; here their lineages are compared (flow/lineage.h).
 *
 *     its meaning is     --reset-state   --keep-state   on_change = "rebuild"   else
 *     the same           reset           kept           kept                    kept
 *     another            reset           accepted       rebuilt                 mixed
 *     (it does not fit)  reset           refused        rebuilt                 refused
 *     (it is new)        new             new            filled                  new
 *
 * A state is not built if a changes() before it is about to report the edit as events.
 *
 * A state that begins again gets a new number, so the stored one stays whole until the commit.
 * Nothing is built here: change/reload/rebuild_plan.h takes the outcomes.
 *
 * @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

/** Before the match: mark the states that may begin empty, and the stored ones that may go. */
void state_changes_allow(struct job *job);
/**
 * After the match: set job.states, and the numbers and histories of the states.
 * @return 0; MILL_EINVAL: an override names no state; MILL_EREFUSED
 */
int state_changes_decide(struct job *job, struct error *e);
void state_changes_clear(struct job *job);

/** Whether a state remembers records, and is neither derived from another nor a cache. */
bool state_changes_has_memory(const struct identity *state, const struct graph_stage *stage);
/** Returns how many entries a ledger has in the shards in which it is stale. A note that cannot be
 * read counts for nothing: the stage reports it. */
uint64_t state_changes_count_stale(const struct job *job, const struct graph_ledger *l);
/** Whether any stage has this outcome. */
bool state_changes_have(const struct job *job, enum state_outcome outcome);
/** Return the stored state that a stage's state continues or replaces; or NULL. */
const struct identity *state_changes_predecessor(const struct job *job, uint32_t stage);
/** Returns a stored state; or, while that has no keys, a derived one that holds values for it. */
const struct identity *state_changes_holder(const struct job *job, const struct identity *old);
