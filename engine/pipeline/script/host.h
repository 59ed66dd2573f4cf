/*
 * A host: one worker's half of a job. It has a Lua state with the compiled segments and, outside
 * of the Lua heap, everything that the segments read and write.
 *
 * After a function has run past its deadline, host_renew replaces the Lua state. Everything outside
 * of the Lua heap stays.
 *
 *     host.h          the struct, and what needs no Lua
 *     host_lua.h      creates and destroys hosts; their Lua state
 *     host_epoch.h    begins an epoch; writes tables back when they are full, and at its end
 *     segment.h       runs a segment over records
 *     block_run.h     runs a source's block through its segments
 *
 * Compiled loops keep pointers into the struct and its arrays: this memory does not move while the
 * host lives, except the buffers of a chunk, which loops find by `input`.
 *
 * Owner: one worker thread. Between epochs the coordinator reads it.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "base/ffi.h"
#include "base/memory.h"
#include "pipeline/data/time/time_context.h"
#include "pipeline/data/words.h"
#include "pipeline/flow/graph.h"
#include "pipeline/flow/identity.h"
#include "pipeline/flow/reasons.h"
#include "pipeline/flow/rows.h"
#include "pipeline/flow/shuffle.h"
#include "pipeline/flow/top.h"
#include "pipeline/format/records.h"
#include "pipeline/format/unseen_names.h"
#include "pipeline/script/batch_reader.h"
#include "pipeline/script/given_rows.h"
#include "pipeline/script/letters/feeding.h"
#include "pipeline/script/lua_state.h"
#include "pipeline/script/recent_records.h"
#include "pipeline/script/side_tables.h"
#include "pipeline/script/source_text.h"
#include "pipeline/script/watchdog.h"
#include "pipeline/source/reader.h"
#include "pipeline/state/summaries.h"
#include "pipeline/state/table.h"

/** How many bytes the dead letters of all workers have, with those of earlier epochs. */
struct dead_letter_space {
    atomic_ullong bytes;
    atomic_bool is_full; /**< a letter did not fit: the epoch cannot be committed */
    uint64_t max;
};

/** The migrate_back of another script, for a stage of this script. */
struct host_back {
    uint32_t stage;
    uint32_t operator_id; /**< in the other script */
    struct source_text source;
};

struct facts;

struct host_options {
    const struct embedded_module *modules;
    const struct source_text *source;
    const struct graph *graph;
    const struct identity_set *identities; /**< borrowed; NULL: no state has another format */
    const struct host_back *backs;         /**< borrowed */
    uint32_t back_count;
    struct side_tables *sides;              /**< borrowed; NULL: no rows are looked up */
    const struct facts *facts;              /**< borrowed; NULL: there are none */
    struct dead_letter_space *dead_letters; /**< borrowed; NULL: they have no limit */
    struct recent_records *recent;          /**< borrowed; NULL: nobody wants the recent records */
    const char *spill_folder;
    bool jit_off;
    bool trace;    /**< record what LuaJIT compiles, for host_trace_report */
    bool capture;  /**< every output's rows are JSON, whatever its format (tests of jobs) */
    bool is_quiet; /**< a trial, whose records and times are not the job's: they need no warning */
};

/** An element that ran past its deadline. The next run of the epoch does not call its function. */
struct host_skip {
    uint32_t operator_id;
    bool has_key;    /**< true after a shuffle: it is found by key, not by position */
    uint32_t source; /**< index of the source; with has_key, of the stage */
    uint64_t partition;
    uint64_t offset;     /**< of the record */
    uint32_t ordinal;    /**< among the words of its line; UINT32_MAX: all */
    uint32_t element[4]; /**< in the lists of flat operators; UINT32_MAX: all */
    char *key;           /**< encoded; owned */
    uint32_t key_size;
};

struct source_piece;

struct host_epoch {
    uint64_t number;
    uint64_t attempt; /**< goes up by one with each epoch, and whenever an epoch runs again */
    int64_t time_ms;
    int64_t shift_ms; /**< time_ms minus this increases, whatever the machine's clock does */
    int64_t lead_ms;  /**< time_ms minus this is not ahead of the machine's clock */
    uint64_t seed;
    uint32_t first_shard; /**< in a cluster: tells this instance's records from those of others */
    const struct host_skip *skips; /**< borrowed until the epoch ends */
    uint32_t skip_count;
    const int64_t *watermarks; /**< by stage, in force; borrowed like skips; NULL: none */
    const int64_t *earned;     /**< likewise, by records alone: stage_task.earned_before_ms */
    int64_t latest_ms;         /**< later event times are errors; WATERMARK_END: no limit */
    bool is_trial;             /**< the script's first epoch: an error in `migrate` ends it */
    bool is_retry; /**< the input is dead letters: failures are kept, whatever on_error says */
    struct rows_outlet *const *outlets; /**< by output; borrowed like skips; NULL: none */
};

/** A segment in the Lua state: functions in the registry. */
struct host_segment {
    int function; /**< LUA_NOREF: the segment runs in C */
    int checked;  /**< its variant that can skip an element; LUA_NOREF until first needed */
    uint32_t *known_slots; /**< if it counts words in C: the slot of each word number; else NULL */
    struct shuffle_feeder feeder; /**< if it ends at a stage or an output */
};

/** What the shards of a stage hand on to its second pass, when the input ends. */
struct host_second_pass {
    struct mill_shuffle shuffle;
    int64_t until_ms; /**< the watermark of that pass; WATERMARK_NONE: no pass is needed */
};

/** The facts that a worker has found last in the input of a stage: host_facts.h. */
struct host_facts {
    char *text;       /**< owned; or NULL */
    uint64_t order;   /**< of their block */
    uint64_t attempt; /**< of their epoch */
};

/** What one worker holds for a stage. */
struct host_stage {
    struct table table;
    struct summaries summaries; /**< of COMBINE_SUMMARY: the values of the table */
    struct mill_shuffle shuffle;
    struct mill_top top;
    struct host_second_pass second_pass;
    struct host_facts facts;
    bool is_sealed;             /**< ready for merging: other workers may be reading it */
    uint32_t cached_generation; /**< of the table, whose slots are cached */
    int seal;                   /**< function that writes Lua values into the table */
    int call;                   /**< function that gets a whole batch; or LUA_NOREF */
    int64_t window_end;         /**< of the last window that closed in this epoch */
    uint32_t table_mark;        /**< the largest enum mill_table_mark of its records so far */
};

/** The time of a record, and its offset in its partition. */
struct host_time {
    int64_t ms;
    uint64_t offset; /**< or WATERMARK_NO_OFFSET */
};

/** What an event_time() found in a chunk: the largest time of the block so far that is punctual, or
 *  the largest that is well ahead of the clock. With max_jump: all times. */
struct host_seen {
    uint32_t event;  /**< index */
    uint32_t source; /**< index */
    uint64_t partition;
    uint64_t order; /**< of the block */
    struct host_time largest;
    uint32_t ahead_count; /**< records that are well ahead of the clock */
    uint32_t first;       /**< with max_jump: index in host_times.each */
    uint32_t count;
    bool is_note; /**< in place of times, it has a note for a told watermark */
    struct watermark_note note;
};

struct host_times {
    struct mill_event *events; /**< by event time: of the block that runs */
    struct host_seen *seen;    /**< of the epoch's blocks; a partition may be there several times */
    uint32_t seen_count;
    uint32_t seen_capacity;
    struct host_time *each; /**< of the epoch's records, with max_jump */
    uint32_t each_count;
    uint32_t each_capacity;
    uint64_t order; /**< of the block that runs */
};

/** What a segment has done, and how long it took without the segments that ran inside it. */
struct host_loop {
    uint64_t records;
    int64_t us;
};

/** What the epoch has counted. */
struct host_counts {
    struct host_loop *loops; /**< by segment */
    /** By operator: the records that arrive, and what becomes of them. */
    struct mill_counter *operators;
    struct mill_counter *heads; /**< by stage: what its functions do at the end of the epoch */
    uint64_t records;           /**< read from sources */
    uint64_t bytes;
    uint64_t errors;        /**< dead letters and skips */
    uint64_t rerun_errors;  /**< errors of rows that ran again: stage/changes/reruns.h */
    uint64_t unmigrated;    /**< errors that leave a state in the store with another format */
    struct reasons reasons; /**< of the errors and of late records */
};

/** The buffers that a chunk's records are read into. */
struct host_chunk {
    struct mill_records **records; /**< by source; NULL if its records have no fields */
    struct unseen_names *typed;    /**< by source */
    struct mill_slice *lines;      /**< LIMIT_CHUNK_RECORDS_MAX, like groups */
    struct mill_group *groups;
    struct carried *carried; /**< by group */
    struct mill_cell *cells;
    uint32_t cell_capacity;
};

#define HOST_RUNS_NOTHING UINT32_MAX

/** Where the records of the running chunk come from. */
struct host_position {
    uint32_t segment;       /**< running in Lua now, or HOST_RUNS_NOTHING */
    enum graph_input input; /**< of the segments at the source or stage */
    uint32_t source;        /**< index of the source or stage */
    uint64_t partition;
    const char *partition_name;
    struct source_reader *reader;         /**< of the block */
    const char *text;                     /**< of lines, records and words: the piece... */
    uint64_t text_offset;                 /**< ...and its offset in the partition */
    const struct messages *messages;      /**< if the piece is their text; else NULL */
    const struct mill_splitter *splitter; /**< of words */
    uint32_t cells_before;                /**< values of the block before this chunk */
    struct input_position first;          /**< as in struct shuffle_origin */
    struct shuffle_origin origin;         /**< as the shuffles have it, like the next */
    uint64_t order;
    int64_t inner_us; /**< time of segments inside the running segment */
};

/** What went wrong, for the code that runs the task or the epoch again. */
struct host_failure {
    struct host_skip expired;  /**< after MILL_EDEADLINE: the element */
    struct reason_location at; /**< the record that ended a task; its epoch is 0 if no record did */
    struct error fatal;        /**< set by a loop that ends with an error that ends the job */
    struct mill_control retried; /**< the last element that was tried again for want of memory */
};

struct host {
    struct host_options options;
    const struct graph *graph;
    struct script_state lua;
    struct watch watch;
    atomic_int is_unwanted; /**< not 0: host_stop was called */
    int linked_ref;         /**< the table that segments.link returned */
    int traceback_ref;      /**< script_traceback */

    struct mill_control control;
    struct mill_input input;
    struct mill_trial trial;
    struct mill_lives lives; /**< until when views may be read */
    struct buffer key;
    struct buffer value;
    struct arena arena; /**< of the chunk: keys, values, new state */

    struct mill_splitter *splitters; /**< as in the graph, like the arrays below */
    struct mill_tee *tees;
    struct host_segment *segments;
    struct host_stage *stages;
    int64_t shuffle_room;     /**< mill_shuffle.common_room of the stages */
    struct mill_rows *rows;   /**< by output */
    struct mill_batch batch;  /**< for functions that get all records at once */
    struct side_reader sides; /**< rows of mill.table, as of the epoch's beginning */

    struct source_reader *readers; /**< one of each kind that was needed */
    struct host_chunk chunk;
    struct host_position position;
    struct host_epoch epoch;
    struct host_times times;
    struct host_counts counts;
    struct host_failure failure;
    struct feeding feeding;
    struct given_rows given;
    struct time_context time_context; /**< see host_context_begin */
    struct {
        int rc;
        struct error error;
    } read_back; /**< why that context could not read the file of the block */
};

/** Allocates a host without its Lua state. host_create calls it. */
struct host *host_alloc(const struct host_options *options);
/** The Lua state must be closed. */
void host_free(struct host *h);

/**
 * Stops a host whose results are no longer wanted. Its calls into Lua end with MILL_ESTOPPED from
 * now on; a running call ends within about 100 ms.
 * @thread any, while the host lives
 */
void host_stop(struct host *h);

static inline bool host_is_stopped(const struct host *h)
{
    return atomic_load(&h->is_unwanted) != 0;
}

/** Set the order of the block or shard that runs now, for everything that is written. The number in
 * the order's low 56 bits becomes the partition. */
void host_set_order(struct host *h, uint64_t order);
/** Set a stage's partition and its start there, in place of the defaults of host_set_order. */
void host_set_partition(struct host *h, uint64_t partition, uint64_t start);
/** As host_set_order, for a block of a source. */
void host_set_block(struct host *h, const struct source_block *block);

/** Set where the records of the running chunk came from, for everything that is shuffled. */
void host_set_origin(struct host *h, const struct shuffle_origin *origin);

/** Seed math.random for a chunk. */
void host_seed(struct host *h, uint64_t partition, uint64_t offset);

/** Invalidate all views with this life, because their memory is about to change. */
void host_end_life(struct host *h, enum mill_life life);

/** Free the memory that a key with millions of values needed. Call it between chunks. */
void host_give_back_cells(struct host *h);

/** @return 0, or the code of the first failed write of rows or shuffled records, which ends the
 * epoch */
int host_write_error(const struct host *h, struct error *e);

/* --- the context in which times are parsed: host_context.c --- */

/** Make the host's context current, for a block or for the chunk of a stage.
 *  @param block  NULL: times are read without an input */
void host_context_begin(struct host *h, const struct source_block *block);

/** Tell the context which piece of the block is read next. */
void host_context_set_piece(struct host *h, const struct source_piece *piece);

/** End the context. @param rc  the result of the work since host_context_begin. @return rc, or why
 * the file could not be read */
int host_context_end(struct host *h, int rc, struct error *e);
