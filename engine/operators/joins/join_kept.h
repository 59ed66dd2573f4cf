/*
 * The stored form of a key of a join in event time: the records that may still meet others, of
 * both sides, as the bytes that they came as.
 *
 *     header  when to look at the key again, a list of its parts, and its newest records while they
 *             are small (`loose`)
 *     part    in AREA_PART: records of one side, up to about 1 MiB.
 *             A key that gets records in many epochs has
 *             several: an epoch writes its new records together with those of a smaller, older
 *             part. So a record is written a few times, however many its key has
 *
 * A record is: flags u8 (side, matched, has a position), size u32, time f64, until f64, [position],
 * msgpack.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/error.h"
#include "pipeline/flow/position.h"
#include "pipeline/stage/types/value_type.h"

/** Size of the prefix of a shuffled record: its time, and until when it may meet others. */
#define JOIN_TIMES_BYTES 16

/** The part of a record that is in no part. */
#define JOIN_LOOSE UINT32_MAX

extern const struct value_type join_value_type;

struct join_record {
    double time_ms;
    double until_ms;     /**< at this watermark the record expires */
    struct slice value;  /**< msgpack; borrowed */
    uint32_t part;       /**< its index in the header, or JOIN_LOOSE */
    uint8_t side;        /**< 0: left, 1: right */
    bool is_matched;     /**< the record has met a record of the other side */
    bool is_new;         /**< it came in this epoch */
    bool is_kept : 1;    /**< of a collected record: join_keep_add has copied it */
    bool has_twin : 1;   /**< join_ties.h; not stored */
    uint32_t pair_count; /**< pairs with earlier records of its source; not stored */
    uint32_t tie_rank;   /**< join_ties.h; not stored */
    struct input_position position;
};

struct join_part {
    uint64_t number; /**< twice the epoch that wrote it, plus the side */
    uint32_t piece;  /**< tells apart the parts of one number */
    uint32_t size;   /**< bytes; 0: the epoch has removed it */
    uint32_t count;  /**< records */
    uint8_t side;    /**< of its records */
    double least_ms; /**< the least `until` of its records... */
    double last_ms;  /**< ...and the largest */
    /** The least `until` of its unmatched records that must be given alone; or infinite. */
    double lonely_ms;
    double from_ms; /**< no record's time is earlier... */
    double to_ms;   /**< ...or later. Both are infinite if the header's form lacks them */

    /* Within an epoch; not stored. */
    bool is_read;  /**< its records are in memory */
    bool is_stale; /**< one of them has changed since it was written */
    bool is_stored;
    bool is_spilled; /**< its newest version is in the spill file (join_parts.h)... */
    uint64_t offset; /**< ...here */
};

/** All zero: ready for join_header_read. */
struct join_header {
    uint64_t indexed_ms; /**< when the key is marked next */
    double closed_ms;    /**< records until then are gone, though a part may still have them */
    double within_ms;    /**< how long a record is kept at most; below 0: no `within` */
    double skew_ms;      /**< how much longer a left record is kept than a right one */
    uint32_t part_count;
    uint32_t part_capacity;
    struct join_part *parts; /**< the oldest first */
    struct slice loose;      /**< records */
};

/** Read the two times of a shuffled record. @return the value that follows the times */
struct slice join_times_take(struct slice cell, double *time_ms, double *until_ms);

/** Bytes of a record as it is stored. */
size_t join_record_size(const struct join_record *r);
/** @return 0, or MILL_ELIMIT: the buffer is full */
int join_record_add(struct buffer *b, const struct join_record *r)
    __attribute__((warn_unused_result));
/** Read the record at *at, and move *at past it. @return 1; 0 at the end; MILL_ECORRUPT */
int join_record_next(struct slice records, size_t *at, struct join_record *r, struct error *e);

void join_header_deinit(struct join_header *h);
#define OWNED_JOIN_HEADER __attribute__((cleanup(join_header_deinit))) struct join_header
void join_header_add_part(struct join_header *h, struct join_part part);
/** @return 0, MILL_ECORRUPT */
int join_header_read(struct slice value, struct join_header *h, struct error *e);
/** Append the header without its loose records, which follow. @return 0, or MILL_ELIMIT */
int join_header_add(struct buffer *b, const struct join_header *h)
    __attribute__((warn_unused_result));
