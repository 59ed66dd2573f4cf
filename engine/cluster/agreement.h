/*
 * An instance's part in keeping the whole cluster on one script (cluster/vote.h). It has scripts
 * of other instances loaded, proposes those that were loaded here, votes, and holds epochs back.
 *
 * docs/internals/agreement.md says why no two scripts run at once. @thread the coordinator, which
 * never waits for a broker here
 */
#pragma once

#include "cluster/vote.h"
#include "epoch/driver.h"

struct agreement;

struct agreement_calls {
    struct source_wakeup wakeup; /**< call agreement_hear. Its context is that of `load`, too */
    /** Load a script and offer it. It is borrowed until agreement_loaded.
     *  @param is_current  the cluster has accepted it already */
    void (*load)(void *context, const struct source_text *script, bool is_current);
};

/** A script that is ready to take over in this instance. */
struct offer {
    const struct source_text *script;
    bool is_foreign; /**< `load` has asked for it */
    /** Called once. @param e  why not; or NULL: let it take over, then call agreement_swapped */
    void (*decided)(void *context, const struct error *e);
    void *context;
};

/** agreement_close is needed in any case. @return as kafka_client_open */
int agreement_open(struct agreement **result, const struct share *share,
                   struct agreement_calls calls, struct error *e);
/** Refuses an offer that waits. @param a  may be NULL */
void agreement_close(struct agreement *a);

/** Read the control topic, and act on it. @return 0, or why the instance cannot go on */
int agreement_hear(struct agreement *a, struct error *e);
/** @return NULL: it has not read all that the topic had when the instance or its assignment began
 */
const struct vote *agreement_vote(struct agreement *a);

/** The instance has opened its job.
 *  @param imposes  make its script the cluster's, without a vote. @return 0, MILL_ELIMIT */
int agreement_begin(struct agreement *a, const struct job *job, bool imposes, struct error *e);
/** While this is set, epochs read no sources. */
void agreement_hold_input(struct agreement *a, bool holds);

/** One at a time. */
void agreement_offer(struct agreement *a, struct offer offer);
/** What `load` began has ended. @param e  why the script does not run; or NULL */
void agreement_loaded(struct agreement *a, const struct error *e);
/** @param e  why the script that was accepted has committed no epoch; or NULL: it has */
void agreement_swapped(struct agreement *a, const struct error *e);

/** No epoch runs, and the instance has an assignment.
 *  @return 1: an epoch may begin; 0: not before the wakeup rings; or why the script cannot go on */
int agreement_admit(struct agreement *a, struct driver *d, uint64_t assignment, struct error *e);
/** Other instances wait for its epochs, even if it is paused. @param a  may be NULL */
bool agreement_is_draining(const struct agreement *a);
/** No epoch begins until a script is accepted or refused. @param a  may be NULL */
bool agreement_is_waiting(const struct agreement *a);
