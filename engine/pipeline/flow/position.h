/*
 * A record's position in the input. It orders records of equal time, and stays with the record
 * through shuffles, stages and the store. The order of positions does not depend on batches or
 * workers.
 *
 *     partition   source, from 1: 8 bits, partition: 25
 *     block       where the block starts in its partition: 40 bits, KiB of the offset: 22
 *     offset      in the block, the rest: 10 bits, path: 50, shard: 4
 *
 * These 159 bits are what three doubles hold (mill_place).
 *
 * A row that a stage makes itself, such as a window's result, has the stage as its source, the
 * epoch and the shard as its block, and its number as its offset.
 *
 * The *path* orders the records that come from one record, by flat_map, a join or the branches of a
 * union. Each step appends a code, and the lowest bit that is set marks the end.
 *
 * Positions whose path is full may be equal. So a position also has the shard that passed it on.
 * Then one worker has all records with that position, and keeps their order.
 *
 * Stored in data directories and sent within clusters. Pure. @thread any
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

#define POSITION_BYTES          24
#define POSITION_SHARD_BITS     4
#define POSITION_LOW_BITS       54 /* path and shard */
#define POSITION_SHARD_MASK     (((uint64_t)1 << POSITION_SHARD_BITS) - 1)
#define POSITION_EMPTY_PATH     ((uint64_t)1 << (POSITION_LOW_BITS - 1))
#define POSITION_KIB_BITS       22
#define POSITION_BLOCK_MASK     (((uint64_t)1 << 62) - 1)
#define POSITION_PARTITION_BITS 25
#define POSITION_SHORT_BITS     11 /* position_short_partition */
#define POSITION_GROUP_SHIFT    12 /* a partition's bits from here on may tell its topic */

struct input_position {
    uint64_t partition; /**< 0: there is no position */
    uint64_t block;
    uint64_t offset;
};

/** What a stage's group keeps of the record that it passes on. */
struct carried {
    uint64_t order; /**< as in a shuffle's entry; or CARRIES_NO_ORDER */
    struct input_position position;
};

#define CARRIES_NO_ORDER UINT64_MAX

/** A bit of an order: its record was held, and the bits below are the record's time. */
#define ORDER_IS_TIME ((uint64_t)1 << 55)

/** For a record that an earlier version has stored, or that was imported. It comes before all
 * records with a real position. */
static inline struct input_position position_unknown(uint64_t number)
{
    return (struct input_position){1, number & POSITION_BLOCK_MASK, POSITION_EMPTY_PATH};
}

/** Returns `partition`. Partitions that share one still keep the order of their own records. */
static inline uint64_t position_partition(uint64_t source, uint64_t partition)
{
    return (source + 1) << POSITION_PARTITION_BITS |
           (partition & (((uint64_t)1 << POSITION_PARTITION_BITS) - 1));
}

/** Returns `block` for the first record of a block. */
static inline uint64_t position_block_at(uint64_t start)
{
    return start << POSITION_KIB_BITS & POSITION_BLOCK_MASK;
}

/** Returns the position of a record in the block that `first` begins. */
static inline struct input_position position_in_block(const struct input_position *first,
                                                      uint64_t offset)
{
    return (struct input_position){first->partition,
                                   first->block + (offset >> (64 - POSITION_LOW_BITS)),
                                   offset << POSITION_LOW_BITS | POSITION_EMPTY_PATH};
}

static inline int position_compare(const struct input_position *a, const struct input_position *b)
{
    if (a->partition != b->partition) {
        return a->partition < b->partition ? -1 : 1;
    }
    if (a->block != b->block) {
        return a->block < b->block ? -1 : 1;
    }
    return a->offset < b->offset ? -1 : a->offset > b->offset;
}

static inline bool position_has_same_source(const struct input_position *a,
                                            const struct input_position *b)
{
    return (a->partition ^ b->partition) >> POSITION_PARTITION_BITS == 0;
}

static inline uint64_t position_end_of_path(const struct input_position *p)
{
    uint64_t path = p->offset & ~POSITION_SHARD_MASK;
    return path & (~path + 1);
}

/** Append a code to the path. It is cut if it does not fit. */
static inline void position_append(struct input_position *p, uint64_t code, uint32_t bits)
{
    uint64_t end = position_end_of_path(p);
    for (; bits > 0 && end >> bits >> POSITION_SHARD_BITS == 0; bits--) {
        code >>= 1;
    }
    p->offset += (2 * code + 1) * (end >> bits) - end;
}

/** Append a number. Small numbers have short codes. */
static inline void position_descend(struct input_position *p, uint32_t number)
{
    enum { SMALL = 1 << 4, MEDIUM = 1 << 10, LARGE = 1 << 20 };
    if (number == 0) {
        p->offset -= position_end_of_path(p) / 2 & ~POSITION_SHARD_MASK;
    } else if (number < SMALL) {
        position_append(p, 2 * SMALL + number, 6);
    } else if (number < MEDIUM) {
        position_append(p, 6 * MEDIUM + number, 13);
    } else {
        position_append(p, 7 * LARGE + (number < LARGE ? number : LARGE - 1), 23);
    }
}

/** Returns what stands for a source and its partition in a path. Partitions may share it. */
static inline uint64_t position_short_partition(const struct input_position *p)
{
    uint64_t in_source = p->partition + (p->partition >> POSITION_GROUP_SHIFT << 4);
    return (p->partition >> POSITION_PARTITION_BITS & 7) << 8 | (in_source & 0xff);
}

/**
 * Append what orders a record's pairs with records of other partitions, whichever came first: the
 * partner's time, its source, its partition, and its rank. The code of the time is the number of
 * its digits, and the digits after the first, both inverted.
 * @param before_ms  by how much the partner is the earlier one
 * @param rank       of the partner, among the records of its key, partition and time
 */
static inline void position_pair(struct input_position *p, const struct input_position *partner,
                                 uint64_t before_ms, uint32_t rank)
{
    uint64_t number = before_ms < UINT32_MAX ? before_ms + 1 : UINT32_MAX;
    uint32_t digits = 63 - (uint32_t)__builtin_clzll(number);
    position_append(p, 31 - digits, 5);
    position_append(p, ~number & (((uint64_t)1 << digits) - 1), digits);
    position_append(p, position_short_partition(partner), POSITION_SHORT_BITS);
    position_descend(p, rank);
}

/** Fill the path with a hash: an order that is fixed, but means nothing. The hash takes all free
 * bits, and at least the last 32, since equal positions would go by arrival. */
static inline void position_mix(struct input_position *p, uint64_t hash)
{
    const uint64_t end = (uint64_t)1 << POSITION_SHARD_BITS;
    const uint64_t last_bits = (UINT32_MAX | (position_end_of_path(p) - 1) / (2 * end)) * 2 * end;
    p->offset = (p->offset & ~last_bits) | (hash & last_bits) | end;
}

/** The bytes sort as the positions do. */
static inline void position_put(char to[POSITION_BYTES], const struct input_position *p)
{
    bytes_put_u64(to, p->partition);
    bytes_put_u64(to + sizeof(uint64_t), p->block);
    bytes_put_u64(to + 2 * sizeof(uint64_t), p->offset);
}

static inline struct input_position position_get(const char from[POSITION_BYTES])
{
    return (struct input_position){bytes_get_u64(from), bytes_get_u64(from + sizeof(uint64_t)),
                                   bytes_get_u64(from + 2 * sizeof(uint64_t))};
}
