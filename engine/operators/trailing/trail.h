/*
 * The trailing window of one key, while an epoch gives it records in the order of time.
 *
 *     the key's value   the type's u64, the time of its latest record u64, flags u8, [the number
 *                       of that record u64]; then for each part, tag and bytes as strings
 *
 * A part that the script no longer has is removed when its key is next read, and a new one begins
 * empty. The key's deadline is the end of the last window that has its latest record. In a window
 * of rows it is the end of the ttl, if there is one.
 *
 * A new ttl applies at once, except to keys that are forgotten already. A key that was stored
 * without a ttl stays on disk until its next record. With a new half_life, an average continues
 * from its value, and the job warns.
 *
 * Functions return as those of last_seen.h. @thread the host's worker; trail_value_*: any
 */
#pragma once

#include "operators/trailing/part.h"
#include "pipeline/stage/types/state_values.h"

extern const struct value_type trail_value_type;

/** Which of a key's records a window has. Data directories store these numbers. */
enum trail_frame { TRAIL_BY_TIME, TRAIL_BY_ROWS, TRAIL_ENDLESS };

/** A stored value. */
struct trail_value {
    enum trail_frame frame;
    uint64_t time_ms;
    uint64_t number; /**< of TRAIL_BY_ROWS */
    bool has_entries;
    struct reader parts;
};

/** @return false: the value is damaged */
bool trail_value_read(struct slice stored, struct trail_value *v);
/** @return false at the end, and where the parts are damaged (v->parts.failed) */
bool trail_value_next(struct trail_value *v, struct slice *tag, struct slice *bytes);

struct trail {
    struct stage_chunk *c;
    enum trail_frame frame;
    uint64_t size_ms;      /**< in a window of rows, the ttl; 0: there is none */
    uint64_t rows;         /**< of TRAIL_BY_ROWS */
    uint64_t half_life_ms; /**< 0: it is not an ewma */
    uint64_t freed_ms;     /**< no record before this time can come any more */
    uint32_t part_count;
    struct trail_part *parts; /**< in the order of the script's aggregates, like the tags */
    struct slice *tags;
    struct arena arena; /**< of the tags */
    struct state_tag store;
    struct buffer value;
    struct state_values values; /**< the stage begins and ends it */

    /* Of the key. */
    struct buffer key;
    uint64_t time_ms;       /**< of its latest record */
    struct trail_step step; /**< to that record */
    struct stored_value stored;
    bool is_empty;
    bool has_entries;
    bool is_changed;
};

void trail_init(struct trail *t, struct stage_chunk *c, uint64_t freed_ms, uint32_t keys_max);
void trail_deinit(struct trail *t);

/** Key and value are copied. */
int trail_open(struct trail *t, struct slice key, struct stored_value stored, struct error *e);
/** Let the window end at a time, or a window of rows at the next record. At an earlier time than
 *  before, a window of time begins empty, and one of rows goes on. */
int trail_move(struct trail *t, uint64_t time_ms, struct error *e);
/** Add a record of that time. @param values  msgpack, one for each part; nil does not count */
int trail_add(struct trail *t, struct slice values, struct error *e);
/** Write the key, or remove it if no later window can have one of its records. */
int trail_close(struct trail *t, struct error *e);
