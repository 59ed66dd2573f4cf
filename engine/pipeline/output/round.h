/*
 * Rounds: how a lane goes on past rows that must wait.
 *
 * A target may take some rows of a manifest and put others off. The manifest then stays in OUTBOX,
 * amended with what is left of it, and the lane passes it. After a pause, the next round begins at
 * the oldest manifest. So the kind always sees the rows that are left in their order, and can keep
 * a later row behind an earlier one. A failure, a reload and a restart begin a round too.
 *
 *     ┌ in the store only ┐┌──────────── as in any lane ─────────────┐
 *       passed              unvisited: passed in the last round │ new
 *
 * The publisher's lock must be held, except for publisher_begin_round.
 */
#pragma once

#include "pipeline/output/publish.h"
#include "pipeline/output/remote.h"

/** What the kind and the lane tell each other about one call of remote_ops.send. */
struct remote_rest {
    /* Set by the lane. */
    bool is_retry; /**< the manifest was passed in the last round */
    bool is_last;  /**< no new manifest will come unless a waiting row is taken */

    /* Set by `send`, also if it fails. If rows are left and it returns 0, the lane passes them. */
    uint64_t left_count;
    bool has_changed;   /**< `left` must replace manifest.left */
    struct buffer left; /**< owned by the kind */
    bool ends_round;    /**< only with is_retry: no row of the unvisited manifests can go now */
    int64_t pause_ms;   /**< before the next round */
    char reason[BACKLOG_REASON_BYTES]; /**< why rows wait */
};

/* --- for a kind whose manifest.left has a bit for each row that is settled --- */

/** Returns the set of a manifest's settled rows. @owns the caller: memory_free */
uint8_t *round_read_settled(const struct manifest *m);
/** Whether an earlier attempt has settled a row. */
bool round_has_settled(const struct manifest *m, uint64_t row);
/** Sets `left`, `left_count` and `has_changed` from such a set. */
void round_note_settled(struct remote_rest *rest, const struct manifest *m, const uint8_t *settled);

/* --- for the publisher --- */

/** Call this before an attempt of a lane whose remote has a `rest`. */
void round_before_attempt(struct lane *l);
/** Stores what the attempt has left of its manifest. @return whether the lane has passed it */
bool round_after_attempt(struct publisher *p, struct lane *l, bool has_failed);
/** Call this after an attempt has succeeded, and its manifest is passed or retired. */
void round_go_on(struct lane *l);
/** After a failure: go back to the oldest manifest, and count all manifests as new. */
void round_abandon(struct lane *l);

/**
 * Begins the lane's next round if it is due. The lane's thread must be idle.
 * @param has_no_input  the job reads nothing more until the lane has sent some rows
 * @return when to call this again, by clock_elapsed_us; or INT64_MAX
 */
int64_t publisher_begin_round(struct publisher *p, struct lane *l, bool has_no_input);
