/*
 * Holds the records of one key of a join while the key's new records run: reads the stored records,
 * and writes back the changes.
 *
 *     join_keep_begin   the key's header
 *     join_keep_load    the records that new ones may meet, or that expire
 *     join_keep_add     a new record
 *     join_keep_pass    between the slices of a large key: drop what meets no later record
 *     join_keep_end     what is left: new records next to the header, or in a new part
 *
 * A key is *paged* if the records that it needs do not fit into memory. All its records are then in
 * parts, and the stage *visits* one part at a time.
 *
 * A key with a few records is offered to go without a mark (state_values_offer), as an *expiring
 * entry*. An inner join never visits such a key without a record, and its time is that
 * of its last record, so that another `within` applies to it too. An outer join has it in a list
 * like any key, and its time is no earlier than the list's.
 *
 * Records borrow their bytes from the lookup, the shuffle or join_keep_load, until
 * join_keep_forget.
 *
 * @thread as stage_ops.run
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "base/memory.h"
#include "operators/joins/join_index.h"
#include "operators/joins/join_parts.h"
#include "pipeline/stage/types/state_values.h"

/** A large key's new records are added in slices of about this many bytes. */
#define JOIN_SLICE_BYTES(k) ((k)->memory_bytes / 4)
/** The most that a key keeps. Each change writes its header, which grows with this. */
#define JOIN_KEPT_BYTES_MAX ((size_t)4 << 30)

/** Records of one side of the current key, the oldest first. */
struct join_list_of_side {
    struct join_record *records;
    uint32_t count;
    uint32_t capacity;
};

/** New records of a key, by side. */
struct join_coming {
    uint32_t count[2];
    struct join_reach reach[2]; /**< the union of the reaches of a side's records */
    size_t kept[2];             /**< bytes of the records that do not expire in this epoch */
};

struct join_keep {
    struct stage_chunk *c;
    bool gives_lonely[2]; /**< by side: a record without a match is given alone */
    double within_ms;     /**< the larger of life_ms; below 0: each left has its own end time */
    /** By side: how much later than a record its partner may be. One of them may be below 0. */
    double life_ms[2];
    double before_ms; /**< the watermark before the epoch */
    double sure_ms;   /**< the least possible watermark after the epoch */
    /**
     * The highest possible watermark. The clock moves the watermark only to records that are given
     * alone.
     */
    double reach_ms;
    bool is_end; /**< all records expire: the input has ended */
    struct state_values values;
    struct join_parts parts;
    size_t memory_bytes; /**< of a key's records; tests lower it, like the next */
    size_t kept_bytes_max;
    struct buffer page;  /**< the part that is visited */
    struct arena arena;  /**< parts that were read */
    struct buffer value; /**< scratch for one value of the store */

    /* The current key. */
    struct slice key;
    double due_ms; /**< its records up to here expire */
    struct stored_value stored;
    bool exists; /**< it is stored, and is no expiring entry */
    struct join_header header;
    struct join_list_of_side sides[2];
    double longer_ms[2]; /**< by side: how life_ms has grown since its records were written */
    size_t bytes;        /**< of its loose records, and of the parts and new records that stay */
    double passed_ms;    /**< the least `until` of the records that join_keep_pass has dropped */
    bool is_listed;      /**< it is in a list that has not come, at header.indexed_ms */
    bool is_changed;     /**< the header must be written */
    bool is_paged;
    const struct join_part *visited; /**< or NULL */
    uint32_t pieces[2];              /**< by side: parts that the epoch has added */
};

/** Return the watermark up to which keys are due. */
int64_t join_keep_due(const struct stage_task *t);
/** Return which expiring entries are gone after the epoch. */
struct value_life join_keep_life(const struct graph_stage *stage, const struct stage_task *t);

/** join_keep_deinit is needed in any case. @return as state_values_begin */
int join_keep_init(struct join_keep *k, struct stage_chunk *c, uint32_t keys_max, struct error *e);
void join_keep_deinit(struct join_keep *k);

/** Make `key` the current key. Its bytes and those of `stored` are borrowed until join_keep_end.
 *  @return 0, MILL_ECORRUPT */
int join_keep_begin(struct join_keep *k, struct slice key, struct stored_value stored,
                    struct error *e);
/** Whether the time of the current key's list has come. */
bool join_keep_is_due(const struct join_keep *k);
/** Read the records that are needed. @return 0, MILL_ECORRUPT, MILL_EIO */
int join_keep_load(struct join_keep *k, const struct join_coming *coming, struct error *e);
/** Whether new records may meet some of a part. */
bool join_keep_may_meet(const struct join_keep *k, const struct join_part *p,
                        const struct join_reach *reach);
/** Whether a part must be read even if it meets no new record. */
bool join_keep_is_part_due(const struct join_keep *k, const struct join_part *p);
/** Bring a part of a paged key into memory, which must be empty. @return as join_keep_load */
int join_keep_visit(struct join_keep *k, uint32_t part, struct error *e);
/**
 * Take it out again. Nothing may borrow its records any more.
 * @param is_done  its unmatched records up to due_ms were given. @return 0, MILL_ENOSPC, MILL_EIO
 */
int join_keep_leave(struct join_keep *k, bool is_done, struct error *e);

/** Goes through the records of a part that are still kept. */
struct join_reading {
    struct slice bytes;
    uint32_t part;
    size_t at;
    struct join_record record;
};

/** @param into  gets the part's bytes. @return as join_keep_load */
int join_keep_read(struct join_keep *k, uint32_t part, struct buffer *into, struct join_reading *r,
                   struct error *e);
/** @return 1; 0 at the end; MILL_ECORRUPT */
int join_keep_next(const struct join_keep *k, struct join_reading *r, struct error *e);

/** Keep a new record. */
void join_keep_add(struct join_keep *k, const struct join_record *r);
/** Drop the records that expire up to a time, which is at most sure_ms. If too many are left,
 *  the key becomes paged. Nothing may borrow its records any more.
 *  @param into  gets the bytes of the new records that stay in memory. @return as join_keep_leave
 */
int join_keep_pass(struct join_keep *k, double until_ms, struct arena *into, struct error *e);
/** Mark a record of the key as matched. */
void join_keep_match(struct join_keep *k, struct join_record *r);
/**
 * Advance due_ms with the clock to the last record that is given alone. Call this after adding the
 * key's new records.
 */
void join_keep_step(struct join_keep *k);
/** Write the key's changes, leaving out expired records. @return as join_keep_leave */
int join_keep_end(struct join_keep *k, struct error *e);
/** Free the bytes of records. */
void join_keep_forget(struct join_keep *k);
