/*
 * An instance's part in keeping the whole cluster on one script (cluster/vote.h). It loads the
 * scripts of other instances, proposes its own, votes, and holds epochs back.
 *
 * docs/internals/agreement.md says why no two scripts run at once. @thread the coordinator, which
 * never waits for a broker here
 */
#pragma once

#include "cluster/vote.h"
#include "epoch/driver.h"

struct agreement;

struct agreement_calls {
    struct source_wakeup wakeup; /**< call agreement_poll. `load` gets the same context */
    /** Load a script and offer it. It is borrowed until agreement_loaded.
     *  @param is_current  the cluster has accepted it already */
    void (*load)(void *context, const struct source_text *script, bool is_current);
};

/** A script that is ready to take over in this instance. */
struct offer {
    const struct source_text *script;
    bool is_foreign; /**< it came from another instance, through `load` */
    /** Called once. @param e  the refusal; or NULL: let it take over, then call agreement_swapped
     */
    void (*decided)(void *context, const struct error *e);
    void *context;
};

/** agreement_close is needed in any case. @return as kafka_client_open */
int agreement_open(struct agreement **result, const struct share *share,
                   struct agreement_calls calls, struct error *e);
/** Refuses a pending offer. @param a  may be NULL */
void agreement_close(struct agreement *a);

/** Read the control topic, and act on it. @return 0, or why the instance cannot continue */
int agreement_poll(struct agreement *a, struct error *e);
/** @return NULL until it has read the control topic as it was when the assignment began, or
 *  at the start */
const struct vote *agreement_vote(struct agreement *a);

/** The instance has opened its job.
 *  @param imposes  make its script the cluster's, without a vote. @return 0, MILL_ELIMIT */
int agreement_begin(struct agreement *a, const struct job *job, bool imposes, struct error *e);
/** While this is set, epochs read no sources. */
void agreement_hold_input(struct agreement *a, bool holds);

/** Offer a script to the cluster. Only one offer may be pending. */
void agreement_offer(struct agreement *a, struct offer offer);
/** The work of `load` has ended. @param e  why the script does not run; or NULL */
void agreement_loaded(struct agreement *a, const struct error *e);
/** @param e  why the accepted script failed before its first commit; or NULL: it committed */
void agreement_swapped(struct agreement *a, const struct error *e);

/** No epoch runs, and the instance has an assignment.
 *  @return 1: an epoch may begin; 0: wait for the wakeup; or why the script cannot continue */
int agreement_admit(struct agreement *a, struct driver *d, uint64_t assignment, struct error *e);
/** Whether other instances need its epochs, even if it is paused. @param a  may be NULL */
bool agreement_is_draining(const struct agreement *a);
/** Whether epochs wait until a script is accepted or refused. @param a  may be NULL */
bool agreement_is_waiting(const struct agreement *a);
