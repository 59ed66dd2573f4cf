/*
 * The difference between the states of two stores, operator by operator. Both are walked in step
 * through pipeline/stage/state_view.h, so nothing is kept but counts. Caches of lookups are left
 * out.
 *
 * @thread a single thread
 */
#pragma once

#include "change/fork/fork.h"
#include "pipeline/flow/identity.h"
#include "pipeline/output/difference.h"

enum compared_presence {
    COMPARED_BOTH,
    COMPARED_ADDED,  /**< only the new script has it */
    COMPARED_REMOVED /**< only a script that ran has it */
};

struct compared_state {
    const char *identity;
    char *label;
    char *name; /**< for people: state "cards" */
    enum compared_presence presence;
    bool is_partial; /**< the state started empty with the span, but the job is older */
    struct difference_counts counts;   /**< of keys */
    const struct identity *members[2]; /**< by enum difference_side; NULL: that side lacks it */
};

/** All zero: nothing was compared. */
struct state_difference {
    struct store *stores[2]; /**< set by the owner, who closes them after state_difference_clear */
    struct identity_set identities[2];
    /** The new script's states in its order, then the states that the new script lacks. */
    struct compared_state *states;
    uint32_t count;
};

struct state_difference_options {
    const struct fork_script *script; /**< the new script */
    bool is_from_start;               /**< as in struct span */
    /** Called now and then; may be NULL. @return 0, or an error that ends the work */
    int (*progress)(void *context, uint64_t keys, struct error *e);
    void *context;
};

/** Pair the operators of both stores, and count their keys. @return 0, or as state_view_next */
int state_difference_count(struct state_difference *d, const struct state_difference_options *o,
                           struct error *e);
/** As difference_each, of the keys of d->states[state]. Keys and rows are JSON. */
int state_difference_each(const struct state_difference *d, uint32_t state, difference_fn fn,
                          void *context, struct error *e);
/** Forget all but the stores. */
void state_difference_clear(struct state_difference *d);
