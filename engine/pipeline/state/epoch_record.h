/*
 * The epoch record: what the commit of an epoch stores about that epoch. One key of META holds the
 * newest record. The history has a key for each of the last LIMIT_EPOCHS_KEPT epochs.
 *
 * Format (big endian): version u8, number u64, time i64, clock
 * i64, interval i64, seed u64, script hash u64, redo fragments u64, redo checksum u64, records u64,
 * error window (records u64, errors u64), then u64 count of ranges {source u16, partition u64,
 * from u64, to u64}.
 */
#pragma once

#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/error.h"

struct store;

/** What an epoch read of one partition. */
struct epoch_range {
    uint16_t source; /**< the source's number in the store */
    uint64_t partition;
    uint64_t from; /**< offset */
    uint64_t to;
};

struct epoch_record {
    uint64_t number;
    int64_t time_ms;
    int64_t clock_ms;
    int64_t interval_ms;
    uint64_t seed;
    uint64_t script_hash;
    uint32_t redo_fragments;    /**< of its state change in REDO, which are to be applied */
    uint64_t redo_checksum;     /**< of those fragments, in order */
    uint64_t records;           /**< read in this epoch */
    uint64_t window_records;    /**< the records over which max_error_ratio is judged */
    uint64_t window_errors;     /**< the errors among those records */
    struct epoch_range *ranges; /**< of the epoch; owned by the code that filled the record */
    uint32_t range_count;
};

/** Append the record. @return 0, or MILL_ELIMIT */
int epoch_record_encode(const struct epoch_record *r, struct buffer *into)
    __attribute__((warn_unused_result));

/** @param r  out: ranges are allocated; give them back with epoch_record_deinit
 *  @return 0, or MILL_ECORRUPT */
int epoch_record_decode(struct slice bytes, struct epoch_record *r, struct error *e)
    __attribute__((warn_unused_result));
/** Read the newest record of a store. @param r  out, as above; all zero: no epoch is committed
 *  @return 0, MILL_ECORRUPT, MILL_EIO */
int epoch_record_load(struct store *store, struct epoch_record *r, struct error *e);
void epoch_record_deinit(struct epoch_record *r);
