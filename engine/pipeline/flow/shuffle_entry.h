/*
 * A record, or a value of a table, on its way to a stage. Pure. @thread any
 */
#pragma once

#include <math.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/ffi.h"
#include "base/hash.h"
#include "base/limits.h"
#include "pipeline/data/numbers.h"
#include "pipeline/flow/position.h"

#define ENTRY_TIME_BITS 55
#define ENTRY_TIME_MAX  (((uint64_t)1 << ENTRY_TIME_BITS) - 1)

struct shuffle_entry {
    const char *key;                /**< encoded */
    uint32_t key_size;              /**< bytes */
    uint16_t key_group;             /**< of KEY_GROUP_COUNT */
    uint16_t input;                 /**< of the stage, from 0 */
    uint64_t order;                 /**< position of the block it came from */
    uint64_t origin;                /**< place in the block: a record's offset, or its number */
    struct input_position position; /**< of a record; sorts before `origin` */
    struct mill_cell cell;          /**< NUMBER (len: values in it), STRING, PACKED or RECORD */
    /** Bytes just before the cell's that hold some fields of the record in it
     * (data/json/parsed_fields.h). Whoever sets another `cell` sets this to 0. */
    __extension__ uint64_t parsed_size : 8;
    __extension__ uint64_t has_time : 1;
    __extension__ uint64_t time_ms : ENTRY_TIME_BITS; /**< the record's event time */
};

/** Returns an entry with a key, which it borrows, and that key's group. The rest is zero. */
static inline struct shuffle_entry shuffle_entry_of(struct slice key)
{
    return (struct shuffle_entry){.key = key.data,
                                  .key_size = (uint32_t)key.size,
                                  .key_group = key_group_of(hash_key(key.data, key.size))};
}

/** @param time_ms  NaN: the record has none */
static inline void shuffle_entry_set_time(struct shuffle_entry *entry, double time_ms)
{
    uint64_t kept_ms = ENTRY_TIME_MAX;
    if (!(time_ms >= (double)ENTRY_TIME_MAX)) {
        kept_ms = time_ms > 0 ? (uint64_t)(int64_t)time_ms : 0;
    }
    entry->has_time = (bool)!isnan(time_ms);
    entry->time_ms = kept_ms & ENTRY_TIME_MAX;
}

/** Returns the size of an entry's parsed fields and its value's bytes, which lie together. */
static inline size_t shuffle_value_size(const struct shuffle_entry *entry)
{
    return kind_is_number(entry->cell.kind) ? 0 : (size_t)entry->parsed_size + entry->cell.len;
}

/** Compares two entries by key group, key, input, order, position and origin. */
int shuffle_compare(const struct shuffle_entry *a, const struct shuffle_entry *b);
/** The same without positions, for records that keep the order of a cluster's topic. */
int shuffle_compare_received(const struct shuffle_entry *a, const struct shuffle_entry *b);
