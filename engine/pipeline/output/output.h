/*
 * Outputs: where an epoch's rows go. An output *prepares* its rows before the epoch's commit, and
 * they are *published* after it. So nothing uncommitted is ever seen, and nothing committed is
 * lost.
 *
 *     prepare ─► manifest ─► commit_into ─► (the epoch's batch is written) ─► committed
 *                                                └─► publish (output/publish.h)
 *
 * A *kind* of output is an output_ops: its room declares it. What it prepares is described by a
 * manifest, which outlives the script that has the output, and the program that wrote it. So a
 * manifest has its own manifest_ops, found by a number that never changes.
 *
 * Owner: the coordinator. Preparing runs on a pool thread, one output at a time; publishing
 * runs on other threads (output/publish.h), concurrently with everything else.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/disk.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/overrides.h"
#include "pipeline/flow/figures.h"
#include "pipeline/flow/graph.h"
#include "pipeline/flow/job_script.h"
#include "pipeline/flow/rows.h"
#include "pipeline/flow/share.h"
#include "pipeline/output/batch_ids.h"
#include "pipeline/output/extent_file.h"
#include "pipeline/output/manifest.h"
#include "pipeline/state/store.h"

struct kafka_producer;
struct misfit_sink;
struct output;
struct publication;
struct remote_ops;
struct row_form;
struct row_view_ops;

/** The destinations that the engine itself provides: standard output, functions and charts. */
struct output_sinks {
    void *context;
    /** Write to standard output. @return 0, MILL_EPIPE, MILL_EIO */
    int (*write_stdout)(void *context, const void *bytes, size_t size, struct error *e);
    /** Call the script's function of an output. @param path  file with the rows, or NULL: inline */
    int (*call_function)(void *context, const struct output *o, const struct manifest *m,
                         const char *path, struct error *e);
    /** Add rows of to_dashboard to their chart. NULL: the job has no dashboard */
    int (*show_rows)(void *context, const struct publication *p, struct error *e);
    /** Add what was shown to the batch that removes published manifests. May be NULL */
    void (*shown_commit_into)(void *context, struct store_batch *batch);
    /** That batch was written. NULL as the function before */
    void (*shown_committed)(void *context);
};

/** What all outputs of a job share. It outlives them. */
struct output_env {
    const struct disk *disk;
    const char *job_name;
    const char *data_folder;
    const char *outbox; /**< folder in data_folder for rows that are not inline */
    uint64_t store_id;
    struct store *store;
    uint64_t epoch;                    /**< newest committed epoch, when opening */
    const struct batch_ids *ids;       /**< NULL: epochs have no ids */
    const struct overrides *overrides; /**< options that resolve refusals; or NULL */
    const struct share *share;         /**< of a cluster; or NULL */
    struct output_sinks sinks;
    struct job_script script;
    bool is_once; /**< the job ends with its input */
};

struct output_epoch {
    uint64_t number;
    int64_t time_ms;
    int64_t machine_ms;          /**< when it began, by the machine's clock */
    int64_t clock_ms;            /**< only differences between its values have a meaning */
    bool is_last;                /**< the output must publish all rows that are still hidden */
    bool is_time_used;           /**< the machine's clock went back, so time_ms may not be unique */
    struct misfit_sink *misfits; /**< as for row_form_apply */
};

/** A manifest that is being published. */
struct publication {
    const struct output_env *env;
    const struct manifest *manifest;
    const char *path;      /**< of the file with the rows; NULL: they are inline */
    struct output *output; /**< the manifest's maker; NULL: no longer in the script */
    bool is_old;           /**< prepared by an earlier process: its file may have changed since */
    /** A later manifest with the same output, settings and format, which goes out with this
     * manifest. NULL: there is no such manifest, or the kind does not ask for it
     * (output/remote.h). */
    const struct publication *next;
    bool is_unstored; /**< its epoch is not in the store, and the next one has the same number */
};

/** A kind of manifest: how its rows are found and published. */
struct manifest_ops {
    uint8_t number;            /**< in the store: it never changes */
    enum rows_framing framing; /**< of rows in outbox/ */
    bool is_shown_only; /**< only for display: an epoch is not stored just for this manifest */
    bool needs_web;     /**< without sinks.show_rows, its rows are dropped */
    bool needs_output;  /**< it can be published only while the script has the output */
    /**
     * Returns the path of the file with the rows. NULL: the file is in outbox/ of the data folder.
     * @owns the caller
     */
    char *(*find_file)(const struct output_env *env, const struct manifest *m);
    /** Used with find_file. Returns a file to remove when the manifest leaves the store. The
     *  function and its result may be NULL. @owns the caller */
    char *(*find_leftover)(const struct manifest *m);
    /** Publishes the manifest. Doing so twice has the same result as once, or is documented as "at
     * least once". Rows in outbox/ were compared with their checksum, or are compared while they
     * are read. NULL: nothing is published, and the manifest of a later epoch counts the rows. */
    int (*publish)(const struct publication *p, struct error *e);
};

/** Outputs that the store knows, but that the job does not have (any more). */
struct output_removed {
    const struct output_env *env;
    struct output *const *outputs; /**< the outputs that the job has */
    uint32_t output_count;
};

/** A kind of output. A function is NULL if the kind has nothing to do at that step. */
struct output_ops {
    const char *name;          /**< in the plan: the script's method */
    size_t size;               /**< of its struct, whose first member is a struct output */
    enum rows_framing framing; /**< of the rows that workers make */
    bool owns_folder;          /**< its target is a folder, and it owns all part files there */
    bool writes_extents;       /**< workers write its file of outbox/: output/extent_file.h */
    bool needs_rows;           /**< an epoch without rows never gives it anything to do */
    const struct manifest_ops *manifests[2]; /**< the kinds that it makes; the second may be NULL */
    const struct remote_ops *remote;         /**< its target is a server: output/remote.h */
    const struct output_ops *in_cluster;     /**< replaces this kind in a cluster; or NULL */
    /** The kind that writes this kind's rows once a cluster has forwarded them. NULL: this kind
     * writes them itself, if it can. */
    const struct output_ops *forwarded;
    const struct row_view_ops *view; /**< how its rows are compared and repaired */
    /** Whether this kind runs an output of the plan in place of the kind that the plan names. */
    bool (*stands_in)(const struct graph_output *graph);

    /** Sets up the kind's own fields. After a failure, `close` is called. */
    int (*open)(struct output *o, struct error *e);
    void (*close)(struct output *o);
    /** As output_prepare. */
    int (*prepare)(struct output *o, const struct output_epoch *epoch, struct rows_reader *rows,
                   struct buffer *manifest, struct error *e);
    /** Append the row that has a note (epoch/time_notes.h). NULL: the note itself is the row. */
    void (*wrap_note)(struct slice note, struct buffer *row);
    /** In a cluster, in place of `prepare`: add the rows to the epoch's transaction. */
    int (*send)(struct output *o, uint64_t epoch, struct rows_reader *rows,
                struct kafka_producer *producer, struct error *e);
    int (*commit_into)(struct output *o, struct store_batch *batch);
    void (*committed)(struct output *o);
    /** Whether an epoch without rows gives the output nothing to do. NULL: the output is idle if it
     * `needs_rows`, or if no results are due (output_is_idle). */
    bool (*is_idle)(const struct output *o, int64_t clock_ms);
    /** Whether the output still uses this temporary file of its folder, or of outbox/. */
    bool (*keeps)(const struct output *o, const char *name);
    /** Remove the temporary files of its folder that nobody needs. */
    int (*clean_up)(struct output *o, bool (*keeps)(void *context, const char *name), void *context,
                    struct error *e);
    /** At a start: arranges to publish what removed outputs have left unfinished. */
    int (*finish_removed)(const struct output_removed *removed, struct error *e);
    /** Gives up the unfinished work of a removed output: appends its manifest to `manifest`, and
     *  adds the removal of its notes to the batch. */
    int (*give_up)(const struct output_env *env, uint16_t number, struct buffer *manifest,
                   struct store_batch *batch, struct error *e);
};

/** First member of every output. */
struct output {
    const struct output_ops *ops;
    const struct output_env *env;
    const struct graph_output *graph;
    uint16_t number;    /**< in the store */
    const char *folder; /**< the folder that it writes to, or NULL */
    const char *names; /**< of its files there, e.g. "words-TIME"; NULL: it owns the whole folder */
    bool has_hidden_rows;  /**< has committed rows that may stay hidden until an is_last epoch */
    uint64_t next_row;     /**< manifest.first_row of its next manifest, if the kind counts rows */
    struct row_form *form; /**< if not NULL, the kind gets a spool: output/forms/spool.h */
    struct figures figures;
    atomic_bool keeps_all; /**< a retry reads its files, so its limit removes nothing meanwhile */
};

void output_close(struct output *o);

/**
 * Prepare the rows of an epoch. Preparing the same epoch again (it was abandoned) is fine.
 * @param rows      all workers' rows, in order
 * @param manifest  out: encoded, appended; nothing is appended when there is nothing to publish
 * @return 0, MILL_ENOSPC, MILL_ESYNC, MILL_EIO
 */
int output_prepare(struct output *o, const struct output_epoch *epoch, struct rows_reader *rows,
                   struct buffer *manifest, struct error *e);

/** Adds the output's entries in META to the epoch's batch. */
int output_commit_into(struct output *o, struct store_batch *batch)
    __attribute__((warn_unused_result));
/** Call this after the epoch's batch was written. */
void output_committed(struct output *o);

/**
 * Whether an epoch without rows, at this time, gives the output nothing to do.
 * @param is_due the operators before the output give results in this epoch, even if empty:
 *               graph_output.every_ms
 */
bool output_is_idle(const struct output *o, bool is_due, int64_t clock_ms);

/**
 * A manifest of the output for an epoch, still without rows.
 * @param ops the kind of the manifest
 */
struct manifest output_manifest(const struct output *o, const struct output_epoch *epoch,
                                const struct manifest_ops *ops);
/** Encodes `m` and appends it to `manifest`. */
int output_add_manifest(const struct output *o, const struct manifest *m, struct buffer *manifest,
                        struct error *e);

/**
 * Creates the file for the workers' rows of an epoch. Returns NULL if the kind uses no such file.
 * @owns the caller, until extent_file_destroy
 */
struct rows_outlet *outbox_begin(const struct output *o, uint64_t epoch);

/**
 * Prepare rows that are handed to standard output, a function or a database when they are
 * published. Until then they are in the data folder: a few inside the manifest, many in a file of
 * outbox/. The publisher removes the file once a commit notes that it was published.
 * @param m  from output_manifest, with the destination set; gets the rows
 * @return as output_prepare
 */
int outbox_prepare(const struct output *o, struct manifest *m, struct rows_reader *rows,
                   struct buffer *manifest, struct error *e);

/**
 * Returns the file with the rows of outbox_prepare, or NULL if they are inline.
 * @owns the caller
 */
char *outbox_find_file(const struct output_env *env, const struct manifest *m);

/* --- rows as bytes, with a checksum over all of them --- */

struct rows_sum {
    uint64_t row_count;
    uint64_t byte_count;
    uint64_t checksum; /**< XXH3 of the bytes */
};

/** Where rows are appended to an open file. */
struct rows_destination {
    const struct disk *disk;
    struct disk_file *file;
    uint64_t offset;
    /** NULL, or the running checksum of the bytes before `offset`; the rows' checksum then covers
     *  the whole file. */
    XXH3_state_t *file_sum;
};

/** Append all rows; not synced. */
int rows_file_write(const struct rows_destination *to, struct rows_reader *rows,
                    struct rows_sum *sum, struct error *e);

/** Append all rows to a buffer; open to tests. @return 0, MILL_ELIMIT (they do not fit), MILL_EIO
 */
int rows_file_collect(struct rows_reader *rows, struct buffer *into, struct rows_sum *sum,
                      struct error *e);

/* --- the kinds, and their manifests: kinds.c --- */

/** Ends with NULL: base/kinds.h. */
extern const struct output_ops *const output_kinds[];

/** Returns the operations of an output of the plan. Its kind must be in output_kinds. */
const struct output_ops *output_ops_of(const struct graph_output *graph);

/** Returns the kind of a manifest from manifest_read or from an output. */
const struct manifest_ops *manifest_ops_of(const struct manifest *m);
/** Returns the path of a manifest's file, or NULL if the rows are inline. @owns the caller */
char *manifest_find_file(const struct output_env *env, const struct manifest *m);
/** Returns how many rows a manifest will publish. */
uint64_t manifest_waiting_rows(const struct manifest *m);

/** Read a manifest of the store. @param m  out: its slices are borrowed from bytes
 *  @return 0; MILL_ECORRUPT: it is damaged, or of a kind that this version does not have */
int manifest_read(struct slice bytes, struct manifest *m, struct error *e)
    __attribute__((warn_unused_result));

typedef int (*manifest_fn)(void *context, const struct manifest *m, struct error *e);
/** Pass the manifests in OUTBOX to `fn`, from an epoch on. @return 0, or the first error */
int manifest_each(struct store *store, uint64_t first, manifest_fn fn, void *context,
                  struct error *e);

/**
 * Open an output: claim its folder, and the like.
 * @param env     borrowed until output_close, as is the graph's output
 * @param number  of the output in the store
 * @return 0; MILL_EREFUSED or a disk error, with nothing open
 */
int output_open(const struct output_env *env, const struct graph_output *graph, uint16_t number,
                struct output **result, struct error *e);
