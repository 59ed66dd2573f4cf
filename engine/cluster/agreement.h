/*
 * An instance's role in keeping the whole cluster on one script (cluster/vote.h). It loads the
 * scripts of other instances, proposes its own, votes, holds epochs back, and withdraws a script
 * that fails.
 *
 * A halt is not recorded in the shard's notes. So an instance takes a new assignment before it
 * votes DRAINED: earlier owners can no longer commit, and later ones read HALT before their first
 * epoch.
 *
 * docs/internals/agreement.md says why no two scripts run at once. @thread the coordinator, which
 * never waits for a broker here
 */
#pragma once

#include "cluster/vote.h"
#include "job/epoch/driver.h"

/** Ends a message that the previous script runs again, if the withdrawn script is_undrained. */
#define AGREEMENT_UNDRAINED                                                                        \
    ". The previous script also gets the records that the withdrawn one left between operators; "  \
    "if the two make their keys or values differently, those results are wrong"

struct agreement;

struct agreement_calls {
    struct source_wakeup wakeup; /**< call agreement_poll. `load` gets the same context */
    /** Load a script and offer it. The script is borrowed until agreement_loaded.
     *  @param is_current  the cluster has accepted it already */
    void (*load)(void *context, const struct vote_script *script, bool is_current);
};

/** A script that is ready to take over in this instance. */
struct offer {
    struct job *job; /**< compared by an agreement_basis */
    bool is_foreign; /**< it came from another instance, through `load` */
    /** Called once. @param e  the refusal; or NULL: let it take over, then call agreement_swapped
     */
    void (*decided)(void *context, const struct error *e);
    void *context;
};

/** Callbacks that report the outcome of a script that the cluster has accepted. */
struct verdict {
    uint64_t round;
    uint64_t epoch; /**< is passed to `ended` */
    void (*says)(void *context, const char *text);
    /** Called once. @param e  the script is withdrawn, or the instance ends; NULL: it runs */
    void (*ended)(void *context, uint64_t epoch, const struct error *e);
    void *context;
};

/** agreement_leave and agreement_close are needed in any case. @return as kafka_client_open */
int agreement_open(struct agreement **result, const struct share *share,
                   struct agreement_calls calls, struct error *e);
/** Refuses a pending offer, and stops reading. @param a  may be NULL */
void agreement_leave(struct agreement *a);
/** Free the agreement, when no job uses a catalog. @param a may be NULL */
void agreement_close(struct agreement *a);

/** Read the control topic, and act on it. @return 0, or why the instance cannot continue */
int agreement_poll(struct agreement *a, struct error *e);
/**
 * @return NULL until the instance has read the control topic as far as it went at the start of the
 *         assignment, or of the instance
 */
const struct vote *agreement_vote(struct agreement *a);
/** The cluster's script, as far as the instance has read. */
const struct vote_script *agreement_current(const struct agreement *a);
/**
 * Return what to compare a script with.
 * @param round  the round that brought the script; 0: the script is new
 */
struct job_basis agreement_basis(const struct agreement *a, uint64_t round);

/** The instance has opened its job.
 *  @param imposes  make its script the cluster's, without a vote. @return 0, MILL_ELIMIT */
int agreement_begin(struct agreement *a, const struct job *job, bool imposes, struct error *e);
/** While `holds` is true, epochs read no sources. */
void agreement_hold_input(struct agreement *a, bool holds);

/** Offer a script to the cluster. Only one offer may be pending. */
void agreement_offer(struct agreement *a, struct offer offer);
/** The work of `load` has ended. @param e  why the script does not run; or NULL */
void agreement_loaded(struct agreement *a, const struct error *e);
/** @param e  why the accepted script failed before its first commit; or NULL: it committed */
void agreement_swapped(struct agreement *a, const struct error *e);
/** Only one verdict may be pending; an earlier verdict is given at once. */
void agreement_await(struct agreement *a, struct verdict verdict);

/**
 * Try to withdraw the script of a job that can run no more epochs.
 * @param fault  in and out: may get why the script cannot be withdrawn
 * @return whether the instance waits for another script, instead of ending
 */
bool agreement_withdraw(struct agreement *a, const struct job *job, struct error *fault);
/** Return the withdrawn script that this round's script replaced; or NULL. As vote_script_of. */
const struct vote_script *agreement_withdrawal(const struct agreement *a, uint64_t round);
/** How many of the cluster's scripts were withdrawn without a drain. @param a  may be NULL */
uint64_t agreement_count_undrained(const struct agreement *a);
/**
 * Whether an epoch fails if a server is down, since the previous script can then come back.
 * @param is_first  the epoch is its script's first
 */
bool agreement_gives_up(const struct agreement *a, bool is_first);

/**
 * Decide whether an epoch may begin. No epoch runs, and the instance has an assignment.
 * @return 1: an epoch may begin; 0: wait for the wakeup; or why the script cannot continue
 */
int agreement_admit(struct agreement *a, struct driver *d, uint64_t assignment, struct error *e);
/** Whether the instance has had an assignment, so that a trial finds the states of its shards. */
bool agreement_was_assigned(const struct agreement *a);
/** How long instances wait for a round of the vote, or in a cut (cluster/move/cut.h). */
int64_t agreement_timeout_ms(const struct share *share, const struct graph *g);
/** Whether a backup has ended the cluster, so that the instance should stop. */
bool agreement_has_ended(const struct agreement *a);
/**
 * Whether other instances need this instance's epochs, even if it is paused.
 * @param a  may be NULL
 */
bool agreement_is_draining(const struct agreement *a);
/** Whether a reload waits for this instance's epochs: to drain, or to vote STARTED. NULL: no. */
bool agreement_needs_epochs(const struct agreement *a);
/** Whether epochs wait until a script is accepted or refused. @param a  may be NULL */
bool agreement_is_waiting(const struct agreement *a);
