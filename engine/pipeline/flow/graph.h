/*
 * The graph of a job, as the engine runs it: sources, segments, stages, tees, outputs. Made by the
 * planner (compile/plan.lua) and read from its tables by script/plan_read.c; plain data, the
 * same for all workers, unchanged while the job runs.
 *
 *     source ─ segment ─┬─ tee ─ segment ─ [stage] ─ segment ─ (output)
 *                       └─ ...
 *
 * Operators are numbered from 1 as in the script; number 0 is no operator. Stages, segments,
 * outputs and tees are indexed from 0 here (from 1 in Lua).
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/ffi.h"
#include "base/limits.h"
#include "pipeline/data/aggregate/summary.h"
#include "pipeline/flow/settings.h"
#include "pipeline/flow/spread.h"
#include "pipeline/flow/window.h"
#include "pipeline/format/format.h"

/** What an operator does to the number of records. */
enum graph_role {
    ROLE_UNUSED, /**< leads to no output, and is not run */
    ROLE_SOURCE,
    ROLE_SINGLE, /**< gives at most one record for each input record */
    ROLE_FLAT,
    ROLE_UNION,
    ROLE_STAGE,
    ROLE_OUTPUT
};

enum graph_input { INPUT_LINES, INPUT_RECORDS, INPUT_WORDS, INPUT_CELLS, INPUT_GROUPS, INPUT_TEE };
enum graph_terminal {
    TERMINAL_STAGE,
    TERMINAL_OUTPUT,
    TERMINAL_TEE,
    TERMINAL_STATE /**< no output: the stage's head stores its results */
};
/** The versions of a state's format between which a function of the script can convert. */
enum graph_migrates {
    MIGRATES_NONE,
    MIGRATES_NEXT, /**< between the script's version and an adjacent version */
    MIGRATES_ANY   /**< between any two: the function gets the other version as an argument */
};
enum graph_combine {
    COMBINE_LUA, /**< partial values are folded by the user's function */
    COMBINE_COUNT,
    COMBINE_SUM,
    COMBINE_MIN,
    COMBINE_MAX,
    COMBINE_AVG,
    COMBINE_SUMMARY /**< several aggregates in one value: data/aggregate/summary.h */
};

/** Whether values are numbers, which combine_cells folds. */
static inline bool combine_has_numbers(enum graph_combine how)
{
    return how != COMBINE_LUA && how != COMBINE_SUMMARY;
}

struct graph_operator {
    const char *kind;  /**< as in the script, e.g. "map" */
    const char *label; /**< for messages, e.g. "map at job.lua:7" */
    const char *name;  /**< given by named(), or NULL */
    const char *was;   /**< the identity it had before, given by named(); or NULL */
    enum graph_role role;
    uint32_t *inputs; /**< operators that it reads from */
    uint32_t input_count;
    const char *place; /**< its path in the graph, without names: "text_file_stream>map" */
    /** Tells two operators apart, though it may change: a function's text, or a hash of a queue's
     * first batch or of what leads to an event time. May be NULL. */
    const char *content;
    /** What its built-in aggregates compute (compile/computed.lua); or NULL. */
    const char *aggregates;
    /** What programs know it by, if that is not its label (api/step_names.lua); or NULL. */
    const char *json_label;
    /** What its state is called without a name, if that is not its kind; or NULL. */
    const char *state_name;
};

/** Return an operator's label in JSON answers, dead letters and metrics. */
static inline const char *graph_json_label(const struct graph_operator *o)
{
    return o->json_label != NULL ? o->json_label : o->label;
}

struct graph_source {
    const char *kind; /**< its name in source_kinds; if is_received, in receiver_kinds */
    uint32_t operator_id;
    const char *target;   /**< what it reads: a folder, an address; "" when that needs no name */
    const char *detail;   /**< options that tell two sources of one target apart; or "" */
    bool is_received;     /**< peers cannot send its input again: it goes through a receiver log */
    bool gives_values;    /**< msgpack values; else text: lines, or records of a format */
    bool has_messages;    /**< its records are messages (data/messages.h), not lines... */
    bool gives_pairs;     /**< ...and each comes with its key */
    bool skips_nulls;     /**< tombstones, and records that are null, are filtered out */
    uint64_t bytes_max;   /**< the most that an epoch reads from the source; 0: no limit */
    uint64_t records_max; /**< the same limit in lines or values */
    const struct format_ops *format; /**< never NULL */
    struct format_options decoding;
    const char *record_begins; /**< validated already (format/lines/record_start.h); or NULL */
    int64_t record_wait_ms;    /**< of joined lines: after so long a pause, a record is complete */
    struct settings settings;  /**< options of this kind of source */
    bool is_table;             /**< the script keeps its records as the rows of a table */
    bool needs_rows;           /**< a new table is not complete while it is empty */
    uint64_t awaits; /**< a bit for each source of a table that its events are joined with */
};

/** Whether a source's records may have several lines (source/joined_reader.h). */
static inline bool graph_joins_lines(const struct graph_source *s)
{
    return s->record_begins != NULL || s->format->read_container_line != NULL;
}

/** Whether the script limits what an epoch reads from a source. */
static inline bool graph_is_limited(const struct graph_source *s)
{
    return s->bytes_max > 0 || s->records_max > 0;
}

/** Whether a source's records are the payloads of frames (format/framing.h). */
static inline bool graph_has_frames(const struct graph_source *s)
{
    return s->decoding.framing.kind != FRAME_NONE;
}

/** Returns the name of a source for messages. */
static inline const char *graph_source_name(const struct graph_source *s)
{
    return *s->target == '\0' ? s->kind : s->target;
}

/** Whether a source reads the same place in the same way as another, which may be NULL. */
bool graph_source_is_like(const struct graph_source *s, const struct graph_source *other);

/**
 * Whether a text cannot be cut into records at arbitrary line ends.
 * @param head  the text's first format->head_bytes, or all of the text
 */
bool graph_is_stream(const struct graph_source *s, struct slice head);

/** A lookup table: mill.table. */
struct graph_side {
    const char *path;
    const char *label;              /**< "mill.table at job.lua:3" */
    const struct side_shape *shape; /**< how rows are looked up: format/side.h */
    const char *encoding;           /**< of a text that is not UTF-8; or NULL */
    struct graph_source format;     /**< only the fields that say how bytes are decoded are set */
    struct settings settings;       /**< of a query; empty for a file */
    bool is_followed;               /**< by a ledger, so an edit corrects changing rows */
    bool may_be_empty;              /**< ...even if it leaves no row */
};

/**
 * An operator that needs all records of an epoch, by key. Other folders need these fields for every
 * stage; the Lua half of the stage's kind sets them.
 */
struct graph_stage {
    const char *kind; /**< its name in stage_kinds */
    uint32_t operator_id;
    struct settings settings; /**< options of this kind of stage */
    bool is_keyed;            /**< gives pairs */

    /* How its records are gathered. */
    bool is_global;     /**< one shard has all records: keys are absent or irrelevant */
    bool is_local;      /**< in a cluster, its records are in the right instance already */
    enum spread spread; /**< how its records are divided among its shards */
    bool has_table;     /**< workers fold its records in a table; else they keep each record */
    bool has_seal;      /**< ...whose values may be in the Lua heap when the epoch ends */
    enum graph_combine combine;           /**< how the values of a key are combined */
    const struct summary_schema *summary; /**< of COMBINE_SUMMARY; else NULL */

    /* For statistics. */
    bool adds_rows;         /**< it passes each record on, and adds rows of its own */
    bool gives_corrections; /**< it corrects rows that it has added */

    /* State. */
    bool has_state;      /**< the store keeps something for each key, under the operator's number */
    const char *detail;  /**< options that the state depends on; NULL: only its windows */
    const char *lineage; /**< its items (flow/lineage.h); NULL for a derived state */
    bool is_mirrored;    /**< its state has its two inputs in each other's place */
    bool is_left_out;    /**< a rebuild does not run it */
    uint16_t version;    /**< of the format that its functions give the state; from 1 */
    enum graph_migrates migrates;      /**< from an earlier version to this one */
    enum graph_migrates migrates_back; /**< to an earlier version, or from a later one */

    /* Changing rows. */
    bool reads_changes; /**< it gets entries with signs (flow/change.h) */
    /** The same operator in the meaning of 0.3.0, which takes each version of a row for a record;
     * NULL if that release had no such operator. A state that was built so goes on in it. */
    const struct graph_stage *former;

    /* Time. */
    int64_t every_ms;       /**< interval between results (flow/batch_window.h); 0: every epoch */
    int64_t input_every_ms; /**< the same interval for the stage's input */
    uint32_t *events;       /**< indexes of the event times that drive it and its timers */
    uint32_t event_count;
    uint64_t sources;     /**< a bit for each source whose records can reach it... */
    uint64_t awaited;     /**< ...and for each source of a table that it joins events with */
    bool goes_by_clock;   /**< the machine's clock expires its keys, or fires its timers */
    int64_t behind_ms;    /**< watermark delay caused by upstream outer joins */
    bool ignores_clock;   /**< its window ends emit no row, so only records close its windows */
    bool ends_with_input; /**< its timers are due when the input ends with --once */

    /* Windows. */
    bool has_windows;
    bool is_by_batch; /**< they cover batches; else event time */
    /** The stage has a single window, which never closes. `events` only give the age of keys. */
    bool is_endless;
    struct window_shape window;
    int64_t correct_ms; /**< late records correct a result for so long; 0: they do not */
    const char *zone;   /**< time zone of days, weeks or months; NULL: none */
    enum calendar_unit unit;
};

/** Whether a stage has windows that end by event time. */
static inline bool graph_stage_has_ends(const struct graph_stage *s)
{
    return s->has_windows && s->event_count > 0 && !s->is_endless;
}

static inline bool graph_stage_goes_by(const struct graph_stage *s, uint32_t event)
{
    for (uint32_t i = 0; i < s->event_count; i++) {
        if (s->events[i] == event) {
            return true;
        }
    }
    return false;
}

/** An event_time(): the operator that gives records their time, and its watermark's rule. */
struct graph_event {
    uint32_t operator_id;
    int64_t max_delay_ms;
    int64_t idle_ms;       /**< or WATERMARK_NEVER */
    int64_t max_outage_ms; /**< or WATERMARK_NEVER */
    int64_t max_ahead_ms;
    int64_t max_jump_ms; /**< 0: no limit */
    uint32_t *sources;   /**< indexes of the sources whose partitions it sees */
    uint32_t source_count;
    bool is_told; /**< its watermark comes from notes in its input (flow/watermark.h) */
};

/** The way from a producer of changing rows to a stage that reads them: stage/changes/ledger.h. */
struct graph_ledger {
    uint32_t producer; /**< a stage, like the next */
    uint32_t reader;
    uint8_t slot;         /**< among the reader's ledgers, from 0 */
    bool is_last;         /**< of these */
    uint64_t hash;        /**< of all that decides what a row becomes; never 0 */
    bool has_windows;     /**< the producer's rows have windows, which are a part of their ids */
    bool wants_repeats;   /**< the reader gets CHANGE_REPEATED... */
    bool repeats_refresh; /**< ...also for the unchanged rows of a refresh */
    bool wants_settled;   /**< ...CHANGE_SETTLED */
    /** The row of a key that running() forgets is settled, not withdrawn. */
    bool keeps_forgotten;
    bool keeps_failed; /**< a row stands if a function fails for its next version */
    struct slice need; /**< what the reader keeps of a value (data/narrow.h); empty: all */
    uint64_t fields;   /**< a hash of the need; 0 if it is empty */
    uint64_t makers;   /**< a hash of the steps that make the values, without filters and keys */

    /* What the functions on the way read beside the row: stage/changes/reruns.h. */
    bool follows_clock;
    uint64_t follows_tables; /**< a bit for each side table whose edits correct the rows */
};

static inline bool graph_ledger_follows(const struct graph_ledger *l)
{
    return l->follows_clock || l->follows_tables != 0;
}

#define GRAPH_NO_LEDGER UINT32_MAX

struct graph_segment {
    enum graph_input input;
    uint32_t from;           /**< source, stage or tee */
    uint32_t splitter;       /**< of INPUT_WORDS */
    uint32_t input_operator; /**< of INPUT_WORDS: the flat_map that splits; else a union, or 0 */
    enum graph_terminal terminal;
    uint32_t to;         /**< stage, output or tee */
    uint16_t to_input;   /**< of the stage, from 0; a stage with several has no table */
    uint32_t ledger;     /**< that gets its rows in place of the stage; or GRAPH_NO_LEDGER */
    uint8_t branch;      /**< tells it from the other segments of its ledger */
    uint32_t depth;      /**< how many lists are around the segment's end */
    uint32_t *operators; /**< operators in it, in order... */
    uint32_t *depths;    /**< ...and how many lists are around each */
    uint32_t operator_count;
    bool is_native;   /**< runs in C: no Lua function */
    bool is_left_out; /**< a rebuild gives it no records of its source or tee */
};

struct graph_output {
    const char *kind;         /**< the script's method, e.g. "to_files"; its name in output_kinds */
    const char *label;        /**< for messages, e.g. "to_files at job.lua:9" */
    const char *format;       /**< of its rows: "json", "text", "print" or "rows" */
    const char *target;       /**< a folder or the like, "stdout", or "" */
    const char *detail;       /**< tells apart two outputs with the same target */
    uint32_t operator_id;     /**< 0: it is the engine's own (flow/reject_outputs.h) */
    uint16_t number;          /**< in the store; 0: the number is in the output's identity */
    bool is_keyed;            /**< rows are pairs */
    bool has_current_rows;    /**< its target has the current ones of changing rows */
    bool any_order;           /**< outputs with the same target may change places */
    int64_t every_ms;         /**< as graph_stage.every_ms */
    struct settings settings; /**< options of this kind of output */
    uint32_t *events; /**< the event times that it tells its reader of (epoch/time_notes.h) */
    uint32_t event_count;
    uint32_t *table_sources; /**< likewise, the sources of whose loading it tells */
    uint32_t table_source_count;
    int64_t behind_ms; /**< as graph_stage.behind_ms */
    /** Which of its rows can still change (output/sync/sync_notes.h); empty: it gets events. */
    struct settings current;
    bool is_left_out;     /**< a rebuild gives it no rows... */
    int64_t rows_from_ms; /**< ...or only rows with this time or a later one; 0: all */
};

enum on_error { ON_ERROR_DEAD_LETTER, ON_ERROR_FAIL, ON_ERROR_SKIP };

enum on_late { LATE_DEAD_LETTER, LATE_DROP };

/** What happens to a state whose meaning has changed. */
enum on_change { ON_CHANGE_KEEP, ON_CHANGE_REBUILD, ON_CHANGE_REFUSE };

enum graph_happening { EVENT_BATCH_STARTED, EVENT_BATCH_COMPLETED, EVENT_ERROR, EVENT_STOPPED };

/** A function that the script has registered with job:on for an event of the job. */
struct graph_handler {
    enum graph_happening event;
    const char *label; /**< for messages */
};

struct graph_options {
    int64_t batch_ms;
    uint32_t workers; /**< 0: as many as there are cores */
    uint64_t batch_bytes;
    enum on_error on_error;
    enum on_late late;
    enum on_change on_change;
    double max_error_ratio;
    int64_t deadline_ms;
    int64_t max_outage_ms; /**< or WATERMARK_NEVER */
    uint32_t max_strikes;
    uint64_t memory_max;
    uint64_t shuffle_memory;
    uint64_t state_cache;
    uint64_t rows_max;         /**< bytes of a batch's rows: collect() and to_table() */
    uint64_t dead_letters_max; /**< bytes of all dead letters; then the job stops... */
    bool drops_dead_letters;   /**< ...or drops the oldest */
    uint64_t received_max;     /**< bytes of a receiver log on disk */
    int64_t keep_ms;           /**< how long the past is kept; 0: not at all */
    uint64_t keep_max;         /**< the most bytes of the past that are kept */
};

struct graph {
    const char *name;
    struct graph_options options;
    enum mill_quotients quotients;    /**< of averages of decimals */
    struct settings cluster;          /**< empty: the job is not in a cluster */
    struct graph_operator *operators; /**< [1..operator_count]; [0] is unused */
    uint32_t operator_count;
    struct graph_source *sources;
    uint32_t source_count;
    struct graph_stage *stages; /**< each stage comes after the stages that it reads from */
    uint32_t stage_count;
    struct graph_segment *segments;
    uint32_t segment_count;
    struct graph_ledger *ledgers;
    uint32_t ledger_count;
    struct graph_output *outputs; /**< the script's, then the engine's own */
    uint32_t output_count;
    uint32_t dead_letters; /**< index of the output for dead letters */
    uint32_t late_records; /**< index of the output for late records; 0: they are not kept */
    struct graph_event *events;
    uint32_t event_count;
    struct graph_handler *handlers;
    uint32_t handler_count;
    struct graph_side *sides;
    uint32_t side_count;
    struct slice *splitters; /**< their separators; empty: blanks */
    uint32_t splitter_count;
    uint32_t tee_count;
    bool is_partial;  /**< a rebuild runs only a part of it */
    bool is_by_batch; /**< a step works on whole batches, so no command may end a batch early */
    bool reads_clock; /**< a function asks for the time, as with mill.now or mill.passed */
};

/** Whether a ledger is in use, and has this producer. */
static inline bool graph_ledger_is_of(const struct graph *g, uint32_t ledger, uint32_t stage)
{
    const struct graph_ledger *l = &g->ledgers[ledger];
    return l->producer == stage && g->stages[l->reader].reads_changes &&
           !g->stages[l->reader].is_left_out;
}

/** What any ledger of a producer follows. */
struct graph_following {
    bool any;
    bool clock;
    uint64_t tables;
    bool has_windows; /**< as in each of its ledgers */
};

static inline struct graph_following graph_following_of(const struct graph *g, uint32_t producer)
{
    struct graph_following all = {0};
    for (uint32_t i = 0; i < g->ledger_count; i++) {
        const struct graph_ledger *l = &g->ledgers[i];
        if (graph_ledger_follows(l) && graph_ledger_is_of(g, i, producer)) {
            all = (struct graph_following){true, all.clock || l->follows_clock,
                                           all.tables | l->follows_tables, l->has_windows};
        }
    }
    return all;
}

/* The position of a stage's shard in the order of all records: after the blocks of the sources. */
#define STAGE_ORDER(stage, shard)                                                                  \
    ((uint64_t)(LIMIT_SOURCES_MAX + (stage)) << 56 | (uint64_t)(shard))

/** The key of records that have no key: encoded `true`. */
#define GLOBAL_KEY "\x02"

/** Returns the operator at which a segment ends; 0 for a tee. */
uint32_t graph_terminal_operator(const struct graph *g, const struct graph_segment *segment);

/** What a segment's loop was doing. */
enum graph_doing {
    DOING_RECORD, /**< reading a record that no operator of the segment has seen yet */
    DOING_OPERATOR /**< running an operator */,
    DOING_ELEMENT /**< reading an element of the list that an operator gave */
};

struct graph_location {
    enum graph_doing doing;
    /** The operator to blame for a failure. For an unreadable record: the operator that would have
     * received it, or else the previous operator; 0 if there is neither. */
    uint32_t operator_id;
    uint32_t depth; /**< lists around it */
};

/** Returns where a segment's loop is, according to its control block. */
struct graph_location graph_location_of(const struct graph *g, const struct graph_segment *segment,
                                        const struct mill_control *c);

/** Whether any segment gets a source's records. In a rebuild, none may. */
bool graph_reads_source(const struct graph *g, uint32_t source);

/** Returns the stage index of an operator with ROLE_STAGE. */
uint32_t graph_stage_of(const struct graph *g, uint32_t operator_id);

/** Whether a shard of a stage is run. A global stage runs only the shard of GLOBAL_KEY. */
bool graph_stage_has_shard(const struct graph_stage *stage, uint32_t shard);

/** The decoder for the format of a source. @return NULL if its records have no fields
 *  @owns the caller, until ops->destroy */
struct decoder *graph_decoder_create(const struct graph_source *source);
