/*
 * Outputs with a remote target: a broker, a database, a web server. Such a target can be down, can
 * lose a reply, and can be used by another store. This file handles all of that. A kind only says
 * how to talk to its target, in a struct remote_ops:
 *
 *     connect ─► (judge the mark) ─► fence ─► (judge it again) ─► put_mark ─► send, send, ...
 *        ▲                                                                      │ any failure
 *        └───────────────────────────── disconnect ◄────────────────────────────┘
 *
 * So a kind never retries, and never needs to know whether a transaction that failed was applied.
 *
 * The output's `target` in the graph names the target in messages, in --adopt and the like, and in
 * the store. It holds no secret. Rows that wait go to the script's output with the same target; if
 * there is no such output, to a substitute that is made from the settings in their manifest
 * (output/remotes.h).
 *
 * A format may give an output these settings:
 *
 *     has_readers     other jobs make state of the rows, so a new writer must not repeat them
 *     may_be_adopted  even so, --adopt lets a new writer go on
 *     is_chain        the name of each file says which one it follows (files/target.h)
 *
 * @thread output_ops.open runs on the coordinator and must not touch the target. The functions of
 * remote_ops run on the output's own thread, one at a time, beside those of other outputs;
 * disconnect also when the output closes
 */
#pragma once

#include <stdatomic.h>

#include "pipeline/output/mark.h"
#include "pipeline/output/output.h"
#include "pipeline/output/remote_notes.h"
#include "pipeline/output/row_counts.h"
#include "pipeline/output/sync/sync_notes.h"
#include "pipeline/output/unfilled_columns.h"

struct remote;
struct remote_rest;
struct sync_reader;

enum remote_content { CONTENT_UNKNOWN, CONTENT_NONE, CONTENT_SOME };

/**
 * Each function may block, but gives up when the target has been silent for some seconds, and asks
 * remote_is_stopped several times a second. The output's label is put before its error message. It
 * returns 0, or:
 *
 *     MILL_EDOWN      waiting may help. The job says so once, and tries again with growing pauses
 *     MILL_EREJECTED  the target does not take these rows. The message will name --skip-epoch
 *     others          end the job, or fail a reload, with their exit code
 */
struct remote_ops {
    /** Connect, check that the target fits the script, and read its mark. Must not disturb another
     *  store that uses the target. @param found  all zero; stays so if there is no mark */
    int (*connect)(struct remote *r, struct mark *found, struct error *e);
    /** Ends the transactions that earlier connections left open, and reads the mark again. NULL:
     *  `send` checks the mark in its transaction, and returns MILL_EDOWN unless it equals
     *  remote.mark. */
    int (*fence)(struct remote *r, struct mark *found, struct error *e);
    /** Replace the mark, whatever it is. NULL: the target has no marks (at least once). */
    int (*put_mark)(struct remote *r, const struct mark *mark, struct error *e);
    /** Send a manifest's rows after the first `skipped`, and with them the mark of
     *  remote_mark_after. A kind that sends an epoch in one transaction can use
     *  MARK_ALL_ROWS in all its marks; then `skipped` is 0. */
    int (*send)(struct remote *r, const struct publication *p, uint64_t skipped, struct error *e);
    /** Called once after each connect, even if the connect failed. NULL: nothing stays open. */
    void (*disconnect)(struct remote *r);
    /** For clusters and syncs: read the mark of remote_mark_name again, as `connect` does. */
    int (*read_mark)(struct remote *r, struct mark *found, struct error *e);
    /** Likewise: replace the mark of remote_mark_name if it still equals remote.mark, and else
     *  fail. NULL: the kind's rows go through no topic. */
    int (*swap_mark)(struct remote *r, const struct mark *mark, struct error *e);
    /** Marks expire: write the mark again after this long without rows. 0: marks do not expire. */
    int64_t renew_ms;
    /** `send` takes the manifests of publication.next too, in as few transactions as it can. After
     *  a failure, the list may begin and end elsewhere. */
    bool takes_many;
    /** Find out cheaply whether the target has rows. May be NULL. @param content  out */
    int (*look)(struct remote *r, enum remote_content *content, struct error *e);
    /** Reads the target back for a sync, and needs read_mark. NULL: a sync sends all rows. */
    const struct sync_reader *reader;
};

/** The instances of a cluster share a target, which has a mark for each shard. There a forwarder
 *  (cluster/forward/destination.h) calls the kind, and the store is not used. */
struct remote_shared {
    char *names[SHARD_COUNT];   /**< of the marks */
    uint32_t shard;             /**< the shard that remote.mark and the next call are about */
    uint32_t shards;            /**< ours; `connect` may end a former owner's open transactions */
    struct buffer columns;      /**< learned for files; the kind keeps them with the mark */
    struct buffer next_columns; /**< the columns after the rows that are being sent */
    struct figures *figures;    /**< in place of those of the output; or NULL */
};

/** The first member of the struct of every remote output. Kinds use the first nine fields. */
struct remote {
    struct output base;
    char *name;       /**< of its mark: "JOB/TARGET" */
    struct mark mark; /**< the target's mark, while connected */
    bool has_marks;   /**< the kind's `open` may clear this flag */
    /** Set and cleared by `send`, when it cannot tell wrong rows from a wrong target without later
     * rows. While set, publication.next lists as many manifests as possible, even without
     * takes_many; but without takes_many, a success publishes only the first manifest. */
    bool wants_later_rows;
    /** Set by `connect`: the target may refuse a row until another output has written its rows to
     * the same address. */
    atomic_bool refers_to_others;
    uint64_t waiting_count; /**< manifests that wait, with the one being sent; 0 in a cluster */
    struct remote_shared *shared; /**< NULL: the job runs alone */
    /** Set by the `open` of a kind without marks whose rows may have to wait: output/round.h. */
    struct remote_rest *rest;

    struct buffer settings; /**< encoded, for manifests */
    const atomic_bool *is_stopped;
    bool overrides[OVERRIDE_COUNT]; /**< given for this target; they count for the first contact */
    bool is_connected;
    bool has_made;              /**< its target since it connected, or will have to */
    atomic_bool was_reached;    /**< since it was opened */
    bool was_known;             /**< the target was reached before, and has no override */
    uint64_t address;           /**< as in struct remote_notes */
    uint64_t without_id;        /**< as in struct mark_bounds */
    bool is_refused;            /**< the last failure was MILL_EREFUSED */
    int64_t down_since_us;      /**< 0: no outage has been reported */
    uint64_t sent;              /**< as in struct mark_bounds */
    uint64_t prepared;          /**< as in struct mark_bounds */
    _Atomic uint64_t published; /**< as in struct mark_bounds */
    _Atomic int64_t renew_us;   /**< when the mark must be written again; INT64_MAX: never */
    uint64_t preparing;         /**< the running epoch if it has rows; else 0 */
    _Atomic uint64_t retired;   /**< the newest epoch that was published or dropped in this run */
    _Atomic uint64_t open_rows; /**< committed, but in no manifest yet */
    struct remote_notes stored;
    struct remote_notes in_batch;
    struct row_counts counts;         /**< the kind updates these counts */
    struct unfilled_columns unfilled; /**< for the thread that sends rows into columns */
    struct sync_notes sync;
};

/* --- for the tables of a kind: output_ops.open, close, prepare; manifest_ops.publish.
 * A kind with its own open or close calls these first. --- */

int remote_open(struct output *o, struct error *e);
void remote_close(struct output *o);
int remote_prepare(struct output *o, const struct output_epoch *epoch, struct rows_reader *rows,
                   struct buffer *manifest, struct error *e);
int remote_publish(const struct publication *p, struct error *e);

/** After remote_open: let epochs begin even if the target has never answered. */
void remote_excuse(struct remote *r);

/** Returns the output's manifest for an epoch, still without rows. */
struct manifest remote_manifest(const struct remote *r, const struct output_epoch *epoch);

/** Call this before the store's first rows are sent. @return 0, MILL_EDOWN */
int remote_note_used(const struct remote *r, bool has_rows, struct error *e);

/** Call this before the job creates its target, or first writes to one that has rows.
 *  @return 0, MILL_EDOWN */
int remote_note_made(struct remote *r, bool is_made, struct error *e);
/** Call this if the target is gone, although it has a mark. @return 0, MILL_EDOWN */
int remote_note_lost(struct remote *r, const struct mark *found, struct error *e);
/** After the job has changed its target: note whether that has rows. A failure disconnects. */
void remote_note_content(struct remote *r);

/** Move the mark to a manifest whose rows the target has already. @return as remote_publish */
int remote_publish_mark(struct remote *r, const struct manifest *m, struct error *e);
/** Note in `overrides` whether the command line has this one for the target. */
void remote_take_override(struct remote *r, enum override_kind kind);
/** Check that the job may replace another writer's mark in a target with `has_readers`.
 *  @return 0, or MILL_EREFUSED */
int remote_check_takeover(const struct remote *r, struct error *e);

/** Returns the mark of a target that has the first `rows` rows of a manifest (or MARK_ALL_ROWS). */
struct mark remote_mark_after(const struct remote *r, const struct manifest *m, uint64_t rows);

/** The last of the manifests that a call of `send` takes. */
const struct manifest *remote_last_manifest(const struct remote *r, const struct publication *p);

/** @return NULL: the output is not one with remote_ops */
static inline struct remote *remote_of(struct output *o)
{
    return o->ops->remote != NULL ? (struct remote *)o : NULL;
}

/** Whether the job is ending. If so, the function of remote_ops should return, with any error. */
static inline bool remote_is_stopped(const struct remote *r)
{
    return atomic_load(r->is_stopped);
}

static inline const char *remote_mark_name(const struct remote *r)
{
    return r->shared != NULL ? r->shared->names[r->shared->shard] : r->name;
}

/** Reports that the target's mark is not remote.mark. The next connection judges the mark.
 *  @return MILL_EDOWN */
int remote_mark_changed(const struct remote *r, struct error *e);

/* --- for a cluster --- */

/** Returns the kind with which a forwarder writes an output's rows, or NULL if the rows are not
 *  forwarded. In kinds.c. */
const struct output_ops *output_forwarded_ops(const struct graph_output *graph);
/** Replaces a forwarded output in the job: a struct remote that only takes the overrides. */
extern const struct output_ops output_forwarded;
/** Opens an output for a forwarder. All arguments are borrowed until output_close. */
struct remote *remote_open_shared(const struct output_ops *ops, const struct output_env *env,
                                  const struct graph_output *graph, struct remote_shared *shared);
/** Set one of the buffers of struct remote_shared. */
void remote_shared_copy(struct buffer *columns, struct slice text);

/* --- for the publisher --- */

/** Whether epochs may begin while the target is down. True if the target has accepted this store at
 *  its present address, in any run, and has no override. Then the address is no mistake, and the
 *  ids of the new epochs keep them from counting as published. @thread any */
bool remote_may_start_without(const struct remote *r);
/** Adds the remote's notes to a batch, if they have changed. @thread the one that commits */
void remote_commit_into(struct remote *r, struct store_batch *batch);

/** Connects, unless connected already. @param will_wait  report it if the target is down */
int remote_connect(struct remote *r, bool will_wait, struct error *e);
/** End an exchange that has failed outside remote_ops.send. @return the error's new code */
int remote_fail(struct remote *r, int rc, struct error *e);
/** Only checks whether the target answers, fits, and does not belong to another store. Close the
 * output afterwards. */
int remote_try(struct remote *r, bool may_adopt, struct error *e);
/** Returns a hash of the server's address, which the target's name does not include. Never 0. */
uint64_t remote_address(const struct settings *settings);
/** Write the mark again. A target that is down is not an error here: no rows wait for it. */
int remote_renew(struct remote *r, struct error *e);
/** Disconnects, if connected. */
void remote_leave(struct remote *r);
