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
#include "operators/joins/join_kept.h"
#include "pipeline/stage/types/state_values.h"

/** A large key's new records are added in slices of about this many bytes. */
#define JOIN_SLICE_BYTES (4 * MIB)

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
    double within_ms;     /**< below 0: each left record has its own end time */
    double before_ms;     /**< the watermark before the epoch */
    double sure_ms;       /**< the least possible watermark after the epoch */
    /**
     * The highest possible watermark. The clock moves the watermark only to records that are given
     * alone.
     */
    double reach_ms;
    bool is_end; /**< all records expire: the input has ended */
    struct state_values values;
    struct arena arena;  /**< parts that were read */
    struct buffer value; /**< scratch for one value of the store */

    /* The current key. */
    struct slice key;
    double due_ms; /**< its records up to here expire */
    struct stored_value stored;
    bool exists; /**< it is stored, and is no expiring entry */
    struct join_header header;
    struct join_list_of_side sides[2];
    double longer_ms; /**< by which `within` has grown since its records were written */
    size_t bytes;     /**< of its records that stay, with those that were not read */
    size_t passing;   /**< bytes of its new records in memory that expire in this epoch */
    double passed_ms; /**< the least `until` of the records that join_keep_pass has dropped */
    bool is_listed;   /**< it is in a list that has not come, at header.indexed_ms */
    bool is_changed;  /**< the header must be written */
    uint64_t is_read; /**< parts that were read, a bit for each place in header.parts */
    /** Parts in which a record has changed since they were written; bits as is_read. */
    uint64_t is_stale;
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
/** Append the records of a side and of some times that join_keep_load has not read, without their
 *  values. @return as join_keep_load */
int join_keep_find_unread(struct join_keep *k, uint8_t side, const struct join_reach *times,
                          struct join_list_of_side *into, struct error *e);
/** Whether a new record can be kept, too. */
bool join_keep_has_room(const struct join_keep *k, const struct join_record *r);
/** Keep a new record. */
void join_keep_add(struct join_keep *k, const struct join_record *r);
/** Drop the records that expire up to a time, which is at most sure_ms.
 *  @param into  gets the bytes of the new records that are left */
void join_keep_pass(struct join_keep *k, double until_ms, struct arena *into);
/** Mark a record of the key as matched. */
void join_keep_match(struct join_keep *k, struct join_record *r);
/**
 * Advance due_ms with the clock to the last record that is given alone. Call this after adding the
 * key's new records.
 */
void join_keep_step(struct join_keep *k);
/** Write the key's changes, leaving out expired records. */
void join_keep_end(struct join_keep *k);
/** Free the bytes of records. */
void join_keep_forget(struct join_keep *k);
