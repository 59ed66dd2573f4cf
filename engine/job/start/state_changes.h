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
 * A state that begins again gets a new number, so the stored one stays whole until the commit.
 * Nothing is built here: change/reload/rebuild_plan.h takes the outcomes.
 *
 * @thread the coordinator
 */
#pragma once

#include "pipeline/flow/identity.h"
#include "pipeline/flow/lineage.h"

struct job;

enum state_outcome {
    STATE_KEPT,
    STATE_TRIED,    /**< kept: other code has given the same on recent records */
    STATE_ACCEPTED, /**< kept, though its meaning has changed */
    STATE_MIXED,    /**< likewise, and the user has not accepted that */
    STATE_NEW,
    STATE_RESET,
    STATE_REBUILT,
    STATE_FILLED, /**< as STATE_REBUILT, but nothing is lost if the past is too short */
    STATE_FOLLOWS /**< it has only what its input has, and is built with that */
};

struct state_decision {
    enum state_outcome outcome;
    bool fits; /**< the stored state could go on */
    struct lineage_change lineage;
};

/** What a start or a reload has decided or found out (change/reload/review.h). */
struct job_review {
    enum on_change on_change;
    bool takes_mixed;   /**< also rebuild the states that an earlier script has left mixed */
    uint64_t kept_from; /**< the first batch of the past; 0: there is no past */
    uint64_t round;     /**< of a cluster, whose catalog the script was first compared with */
    uint16_t same[LIMIT_STAGES_MAX]; /**< numbers of stored states that a sample found the same */
    uint32_t same_count;
};

static inline bool state_is_built(const struct state_decision *c)
{
    return c->outcome >= STATE_REBUILT;
}

/** Before the match: mark the states that may begin empty, and the stored ones that may go. */
void state_changes_allow(struct job *job);
/**
 * After the match: set job.states, and the numbers and histories of the states.
 * @return 0; MILL_EINVAL: an override names no state; MILL_EREFUSED
 */
int state_changes_decide(struct job *job, struct error *e);
void state_changes_clear(struct job *job);

/** Whether any stage has this outcome. */
bool state_changes_have(const struct job *job, enum state_outcome outcome);
/** Return the stored state that a stage's state continues or replaces; or NULL. */
const struct identity *state_changes_predecessor(const struct job *job, uint32_t stage);
