/* What becomes of a state when a script takes over. state_changes.h decides it. */
#pragma once

#include "pipeline/flow/graph.h"
#include "pipeline/flow/lineage.h"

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
    bool fits;            /**< the stored state could go on */
    bool gets_difference; /**< changes() reports the edit to it, so it is not rebuilt */
    struct lineage_change lineage;
};

/** What a start or a reload has decided or found out (change/reload/review.h). */
struct job_review {
    enum on_change on_change;
    bool takes_mixed;   /**< also rebuild the states that an earlier script has left mixed */
    bool has_failed;    /**< a rebuild was wanted, and has not come about */
    uint64_t kept_from; /**< the first batch of the past; 0: there is no past */
    uint64_t round;     /**< of a cluster, whose catalog the script was first compared with */
    uint16_t same[LIMIT_STAGES_MAX]; /**< numbers of stored states that a sample found the same */
    uint32_t same_count;
};

static inline bool state_is_built(const struct state_decision *c)
{
    return c->outcome >= STATE_REBUILT;
}

/** Whether the past reaches back to the batch from which a state has its input; 0: the first. */
static inline bool job_review_reaches(const struct job_review *r, uint64_t since)
{
    return r->kept_from <= (since > 0 ? since : 1);
}
