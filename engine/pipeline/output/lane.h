/*
 * A lane: the manifests that wait for one output, oldest first, and how publishing them goes.
 *
 *     ┌── in memory ────────────────────┐┌── in the store only ──┐
 *       taken: being sent │ loaded         counted
 *
 * Only the oldest manifests are in memory. So a long outage costs disk space, and nothing else.
 * Older manifests may lie before these, if some of their rows must wait (output/round.h).
 *
 * Owner: the publisher. Its lock is held in all functions but lane_create and lane_destroy.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "pipeline/output/backlog.h"
#include "pipeline/output/output.h"
#include "pipeline/state/meta.h"

#define LANE_NO_BOUND UINT64_MAX

struct remote;

struct lane_item {
    struct lane_item *next;
    bool is_unstored;         /**< its epoch is not in the store, nor noted in EPOCHS */
    uint64_t order;           /**< counts up as commits add manifests; 0: loaded from the store */
    size_t size;              /**< of `bytes` */
    struct manifest manifest; /**< borrows from `bytes` */
    char bytes[];
};

/** Stored in META under "x" and the target, or "x#" and the output's number: two u64, and then
 *  dropped_at_ms if rows were dropped. */
struct lane_notes {
    uint64_t dropped_rows;
    uint64_t sent_max;     /**< the target has got no row of a later epoch; or LANE_NO_BOUND */
    int64_t dropped_at_ms; /**< as in struct output_backlog */
};

/** The last warning of dropped rows. */
struct lane_warning {
    uint64_t rows; /**< of notes.dropped_rows */
    int64_t time_us;
};

/** A lane's last failure. */
struct lane_failure {
    uint64_t epoch;     /**< of the oldest manifest; or 0 */
    uint16_t output;    /**< of that manifest */
    uint64_t sent_rows; /**< that the target had taken by then */
    uint32_t doublings; /**< of the pause: earlier failures since the target last took a row */
};

/** See output/round.h. */
struct lane_round {
    uint64_t passed; /**< manifests, in this round */
    uint64_t
        unvisited; /**< manifests that the last round has passed, and this one has not reached */
    uint64_t passed_epoch; /**< the newest that any round has passed */
    int64_t since_us;      /**< when rows began to wait */
    int64_t begun_us;      /**< of the round; 0: it has visited all that it had to */
    int64_t due_us;        /**< of the next round, by wait_clock_us; INT64_MAX: not known yet */
    bool has_news;         /**< a crash before the next commit would repeat rows */
};

/** What run/publishing.c keeps for a lane. Owner: the coordinator. */
struct lane_course {
    int64_t retry_us;     /**< when a resting lane tries again */
    bool is_excused;      /**< epochs may begin although its target has not answered */
    bool was_interrupted; /**< for a reload */
    bool is_hopeless;     /**< the job stops, and the last attempt has failed */
    bool said_behind;
    bool said_full;
    int64_t said_full_us; /**< 0: never */
};

struct lane {
    /* These never change. */
    char *label;
    char *key;             /**< of the lane's notes in META */
    uint16_t number;       /**< of the output in the store */
    struct remote *remote; /**< NULL: the lane's target is not a server */
    uint32_t thread;       /**< lanes with the same number are published by one thread */
    bool is_removed;       /**< the job no longer has the output */
    uint64_t bytes_max;    /**< the option `backlog`; 0: LIMIT_UNPUBLISHED_EPOCHS holds instead */
    bool drops_oldest;
    bool is_patient; /**< a function that fails is waited for, like a server */

    struct lane_item *head;
    struct lane_item *tail;
    uint32_t loaded_count; /**< from `head` on */
    size_t loaded_bytes;
    uint32_t taken_count;         /**< of the loaded manifests */
    struct store_key stored_from; /**< where the manifests that are not loaded begin in OUTBOX */
    uint64_t batches;             /**< counts all waiting manifests, as `rows` does */
    uint64_t rows;
    uint64_t bytes;       /**< of all manifests that wait */
    uint64_t first_epoch; /**< of the oldest waiting manifest */
    int64_t first_time_ms;
    uint64_t last_epoch;

    uint32_t take_max;       /**< the most manifests that the next attempt takes */
    uint64_t rejected_epoch; /**< the first epoch of the last list that the target rejected */
    uint64_t sent_epoch;     /**< a target with marks may have rows up to this epoch */
    bool wants_later_rows;   /**< a copy of remote.wants_later_rows after the last attempt */
    uint32_t done_count;     /**< manifests published since the last commit was built */

    bool has_connected;     /**< at least once */
    bool is_resting;        /**< after a failure, until publisher_wake */
    uint32_t failures;      /**< in a row */
    int64_t down_since_us;  /**< when the first of these failures happened */
    atomic_bool is_stopped; /**< tells the remote to end its current attempt */
    struct lane_failure failed;
    char reason[BACKLOG_REASON_BYTES];

    struct lane_notes notes;
    struct lane_notes in_batch;
    struct lane_notes stored;
    struct lane_warning said_dropped;
    struct lane_round round;
    struct lane_course course;
};

/** The number of manifests from `head` on, loaded or not. */
static inline uint64_t lane_ahead(const struct lane *l)
{
    return l->batches - l->round.passed;
}

/** The number of manifests that wait because the target has put some of their rows off. */
static inline uint64_t lane_held(const struct lane *l)
{
    return l->round.passed + l->round.unvisited;
}

/** @param bytes  a valid manifest; copied. @owns the caller: memory_free */
struct lane_item *lane_item_create(struct slice bytes);

/** @param remote  borrowed; or NULL. @owns the caller */
struct lane *lane_create(struct slice label, uint16_t number, struct remote *remote);
void lane_destroy(struct lane *l);

/** Counts a new manifest at the end of the lane. Keeps it in memory too if few manifests wait, or
 *  if it is not stored.
 *  @param order  as in struct lane_item */
void lane_add(struct lane *l, struct slice bytes, const struct manifest *m, uint64_t order,
              bool is_stored);
/** Whether manifests that are only in the store should be loaded for the next attempt. */
bool lane_wants_more(const struct lane *l);
/** Loads the first manifest that is only in the store. */
void lane_load(struct lane *l, struct slice bytes);

/**
 * Whether the rows of `l` must wait for rows that were committed earlier for `other`.
 * @param is_earlier `other` comes before `l` in the script
 */
bool lane_follows(const struct lane *l, const struct lane *other, bool is_earlier);
/** Takes the oldest manifest, and the following manifests up to `epoch_max` that may be sent with
 *  it. @return how many were taken */
uint32_t lane_take(struct lane *l, uint64_t epoch_max);
/** Removes the loaded manifest that follows `before`, or the oldest if `before` is NULL.
 *  @owns the caller: memory_free */
struct lane_item *lane_remove(struct lane *l, struct lane_item *before);
/** Takes a manifest out of the lane's totals. */
void lane_uncount(struct lane *l, const struct lane_item *item);
/** Replaces the oldest loaded manifest by another version of it. */
void lane_replace_oldest(struct lane *l, struct slice bytes);
/** Ends a successful attempt: its manifest stays in the store, and the lane goes on after it. */
void lane_pass(struct lane *l);
/** Frees the loaded manifests. The next that is loaded has at least this epoch. */
void lane_unload(struct lane *l, uint64_t epoch);
/** Returns the last manifest that must not be dropped because it may have arrived, or NULL. */
struct lane_item *lane_last_in_doubt(const struct lane *l);

/** Notes a successful attempt. @return how many of the oldest manifests were published */
uint32_t lane_succeeded(struct lane *l);
/** Notes a failed attempt.
 *  @return true: try again at once, with another number of manifests; false: the lane rests */
bool lane_failed(struct lane *l, const struct error *e, int64_t now_us);

/** Whether the lane must not send until a commit has stored its notes. */
bool lane_needs_commit(const struct lane *l);
bool lane_is_full(const struct lane *l);

/** @return 0, MILL_ECORRUPT, MILL_EIO */
int lane_read_notes(struct lane *l, struct store *store, struct error *e);
/** Add the notes to a batch if they have changed. */
void lane_commit_into(struct lane *l, struct store_batch *batch);
