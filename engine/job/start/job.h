/*
 * An open job: a script's graph with its sources and outputs, and what a start has found out by
 * comparing it with the store.
 *
 * The data directory is handed in and outlives the job. Nothing here is global, so several jobs can
 * be open in one process. A data directory has one open job at a time: opening a job removes the
 * files that no committed epoch names, also those that another job is about to commit. A script can
 * be compared (compare.h) while another job runs.
 *
 * What the start changes in the store (the graph, the script, states that are dropped) takes effect
 * in the batch of the first epoch: job_commit_into. Until then the store is as it was.
 *
 * Opened and closed by job/start/start.h. Owner: the coordinator. job_commit_into may run on
 * another thread, while the coordinator leaves the job alone.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "base/overrides.h"
#include "job/start/data_folder.h"
#include "job/start/removed.h"
#include "job/start/rollback_script.h"
#include "job/start/state_decision.h"
#include "pipeline/flow/graph.h"
#include "pipeline/flow/identity.h"
#include "pipeline/flow/mode.h"
#include "pipeline/flow/reasons.h"
#include "pipeline/flow/reject_outputs.h"
#include "pipeline/flow/share.h"
#include "pipeline/output/output.h"
#include "pipeline/output/publish.h"
#include "pipeline/script/batch_call.h"
#include "pipeline/script/host.h"
#include "pipeline/script/lua_state.h"
#include "pipeline/script/side_tables.h"
#include "pipeline/script/source_text.h"
#include "pipeline/source/source.h"
#include "pipeline/stage/stage.h"

/** The input of a queue_stream: one msgpack array for each batch. */
struct job_queue {
    struct slice *batches;
    uint32_t count;
};

/** The states that a stage begins with, sorted by key group and key. */
struct job_initial {
    struct stage_initial *items;
    uint32_t count;
    uint16_t version; /**< of their form */
};

/** What an instance of a cluster compares a script with, in place of its store's members. */
struct job_basis {
    const struct catalog *catalog;      /**< the script's own, or the previous script's; or NULL */
    uint64_t round;                     /**< of the catalog's script (cluster/vote.h) */
    uint32_t stale_shards;              /**< their local states may be old, and have any version */
    bool is_migrated[LIMIT_STAGES_MAX]; /**< by present state of the catalog: in all shards */
};

struct job_options {
    struct mode mode;
    const struct embedded_module *modules;
    const struct source_text *source;
    const struct graph *graph;
    const struct job_queue *queues;     /**< by source; only of queues */
    const struct job_initial *initials; /**< by stage */
    const struct overrides *overrides;  /**< about refusals; marked when taken; or NULL */
    struct recent_records *recent;      /**< where workers note their recent records; or NULL */
    const struct share *share;          /**< of a cluster; NULL: the job runs alone */
    const struct committer *committer;  /**< job/epoch/commit.h; NULL: commit_locally */
    const struct exchange_ops *exchange_ops; /**< job/epoch/exchange.h; set if `share` is */
    /** With recorded input: where it is (job/epoch/recorded.h). Else NULL. */
    const struct source_recorded *recorded;
    /** With `recorded`: the members that the job had for those batches. */
    const struct identity_set *known;
    bool is_as_recorded; /**< with `recorded`: this script ran those batches */
    /** In a rebuild's fork and takeover: the members as its plan has numbered them; else NULL. */
    const struct identity_set *members;
    const struct job_review *review; /**< NULL: a state that has changed its meaning is kept */
    struct job_basis basis;
    /** The cluster accepted the script, and the loss of states that it lacks. */
    bool is_agreed;
    /** A text that the job went back from is refused (job/start/withdrawn.h). */
    bool shuns_withdrawn;
    bool goes_back;           /**< the script that ran last is withdrawn... */
    uint64_t withdrawn_since; /**< ...which began with this epoch; 0: as its version says */
    bool keep_open;           /**< windows that are open at the end of the input stay so */
    bool cut_by_time;         /**< with bounded input: keep the interval (--cut time) */
    bool has_start;           /**< with a clock of its own: time does not begin before... */
    int64_t start_ms;         /**< ...this time (--clock-start) */
    bool jit_off;
    bool trace; /**< hosts note what LuaJIT compiles (explain) */
    int (*write_stdout)(void *context, const void *bytes, size_t size, struct error *e);
    int (*show_rows)(void *context, const struct publication *p, struct error *e); /**< or NULL */
    void (*shown_commit_into)(void *context, struct store_batch *batch); /**< as in output_sinks */
    void (*shown_committed)(void *context);
    void *context; /**< of the functions before */
};

/** What a start brings into the store with the first epoch that is committed. */
struct job_changes {
    struct identity_set before; /**< the store's members, without states that the user removed */
    bool has_graph;             /**< the members are not the same as before */
    bool has_script;            /**< the text or path is not the store's newest */
    bool is_new_text;           /**< the text differs from an earlier text, so it is on probation */
    bool has_values;            /**< --set, --option or --allow are not the store's newest */
    bool is_start;              /**< no other script runs, so the store does not change meanwhile */
    bool is_reloaded;           /**< the script takes over from a running script */
    bool is_adopted;            /**< the data directory belonged to another script */
    bool is_withdrawn;          /**< the script is refused, because of shuns_withdrawn */
    bool is_decided;            /**< an override waits for a commit, and so forces a commit */
    bool awaits_end;            /**< a sync waits for the last epoch, so commit an empty one too */
    bool takes_no_input;        /**< a sync must come between the first epoch and any input */
    const struct override
        *resets[LIMIT_EVENT_TIMES_MAX]; /**< --reset-time, by event time; or NULL */
    uint16_t dropped[LIMIT_STAGES_MAX]; /**< numbers of states */
    uint32_t dropped_count;
    struct removed_logs removed_logs;
};

struct job {
    struct job_options options;
    const struct graph *graph; /**< that of the options, or own_graph */
    struct graph *own_graph;   /**< fitted to the stored states (meanings.h); or NULL */
    struct arena own_memory;   /**< of own_graph */
    struct data_folder *data;
    uint64_t script_hash;
    struct identity_set identities;
    struct rollback_script rollback_script;
    struct job_changes changes;
    struct state_decision states[LIMIT_STAGES_MAX]; /**< by stage, as of the last comparison */

    struct side_tables *sides; /**< of mill.table */
    struct source *sources[LIMIT_SOURCES_MAX];
    struct reasons unread; /**< files and sources that could not be read, since the last commit */

    struct output_env env;
    struct batch_ids ids;
    struct output *outputs[GRAPH_OUTPUTS_MAX]; /**< as in the graph */
    uint32_t output_count;                     /**< open outputs: all, or 0 unless it publishes */
    struct publisher publisher;
    bool publisher_open;
    struct batch_caller functions; /**< of for_each_batch */
};

/* --- the properties of its mode that are asked for most --- */

/** Whether time moves with the job's epochs, and not with the machine's clock. */
static inline bool job_has_own_time(const struct job *job)
{
    return job->options.mode.clock != MODE_CLOCK_MACHINE;
}

static inline bool job_has_virtual_clock(const struct job *job)
{
    return job->options.mode.clock == MODE_CLOCK_VIRTUAL;
}

static inline bool job_has_manual_clock(const struct job *job)
{
    return job->options.mode.clock == MODE_CLOCK_MANUAL;
}

static inline bool job_is_bounded(const struct job *job)
{
    return job->options.mode.is_bounded;
}

static inline bool job_reads_given(const struct job *job)
{
    return job->options.mode.input == MODE_INPUT_GIVEN;
}

static inline bool job_reads_recorded(const struct job *job)
{
    return job->options.mode.input == MODE_INPUT_RECORDED;
}

static inline bool job_publishes(const struct job *job)
{
    return job->options.mode.outputs == MODE_OUTPUTS_PUBLISHED;
}

static inline bool job_captures(const struct job *job)
{
    return job->options.mode.outputs == MODE_OUTPUTS_CAPTURED;
}

/** Whether the job reviews a new script, and reports what happens to records and states. */
static inline bool job_reports(const struct job *job)
{
    return job->options.mode.voice == MODE_SAYS_ALL;
}

/* --- opening and committing --- */

/**
 * Initialise a job without opening it, enough to compare it with the store (compare.h). job_close
 * is needed.
 */
void job_init(struct job *job, struct data_folder *data, const struct job_options *options);
/** Return the options for the hosts of the job's workers, without `dead_letters`. */
struct host_options job_host_options(const struct job *job);
struct job_script job_script_of(const struct job *job);
/**
 * Whether a source is not in the store yet. If a new source cannot be reached, the script may be
 * wrong.
 */
bool job_has_new_source(const struct job *job);
/** Whether an output has committed rows that no reader sees yet. */
bool job_has_hidden_rows(const struct job *job);

/**
 * Return the name of an output for --drop-output and --skip-epoch, quoted for a shell.
 * @return NULL: the output has no name (the dead letters). @owns the caller
 */
char *job_output_name(const struct job *job, uint16_t number);

/** Add to a batch that all entries of a state are removed. */
void job_remove_state(struct store_batch *batch, uint16_t number);

/** Add to an epoch's batch how far the sources came, what META holds of the outputs, and the
 * changes of the start. @return 0, MILL_ELIMIT, MILL_EIO */
int job_commit_into(struct job *job, struct store_batch *batch, struct error *e);
/**
 * Add the values of the command line. They are written only with an epoch that is stored anyway.
 * @return as job_commit_into
 */
int job_values_into(const struct job *job, struct store_batch *batch, struct error *e);
/**
 * Call when the batch was written.
 * @param is_stored the batch included the epoch's record, and what job_values_into adds
 */
void job_committed(struct job *job, bool is_stored);
