/*
 * Bins: a sparse array of numbers, in which zeros take no room. All sketches are made of bins.
 * While records are added, the bins are a hash table in an arena. As bytes they are a list:
 *
 *     [varint gap, varint value]...    ascending; gap: how many indexes lie before it, unused
 *
 * A varint has 7 bits in each byte, the lowest first, and the top bit set in all but its last.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/memory.h"

struct bin {
    uint64_t value; /**< 0: the place is free */
    uint32_t index;
};

/** All zero: empty. */
struct bins {
    struct bin *table;
    uint32_t count;
    uint32_t bits; /**< the table has 2^bits places */
};

/** Returns the bin of an index, or the free place for that bin. The table must exist. */
static inline struct bin *bins_place(const struct bins *b, uint32_t index)
{
    uint32_t at = (index * 0x9e3779b1u) >> (32 - b->bits); /* spreads neighbours evenly */
    while (b->table[at].index != index && b->table[at].value != 0) {
        at = (at + 1) & ((1u << b->bits) - 1);
    }
    return &b->table[at];
}

/** Add a bin that is not there. @param value  above 0 */
void bins_insert(struct bins *b, uint32_t index, uint64_t value, struct arena *arena);

/** @return the bin of an index; NULL if its value is 0 */
static inline struct bin *bins_find(const struct bins *b, uint32_t index)
{
    struct bin *bin = b->table == NULL ? NULL : bins_place(b, index);
    return bin != NULL && bin->value != 0 ? bin : NULL;
}

/** @param value  above 0 */
static inline void bins_add(struct bins *b, uint32_t index, uint64_t value, struct arena *arena)
{
    struct bin *bin = bins_find(b, index);
    if (bin != NULL) {
        bin->value += value;
    } else {
        bins_insert(b, index, value, arena);
    }
}

/** How two values of one index are combined. */
enum bins_rule {
    BINS_SUM,
    BINS_LARGEST,
    BINS_DIGITS /**< the sum, as a digit of 32 bits; the rest is carried to the next index */
};

/** Appends the bins as a list. The table is sorted for that, and of no use afterwards. */
void bins_write(struct bins *b, enum bins_rule rule, struct buffer *into);

/** Merges two lists and appends the result. @return how many bins it has */
uint32_t bins_merge(struct slice a, struct slice b, enum bins_rule rule, struct buffer *into);

/** Takes list `b` away from list `a`, and appends the rest. What `a` lacks is left out.
 * @param rule  BINS_SUM or BINS_DIGITS */
void bins_subtract(struct slice a, struct slice b, enum bins_rule rule, struct buffer *into);

struct bin_reader {
    struct reader in;
    uint64_t next; /**< the least index that may follow */
};
struct bin_reader bins_read(struct slice list);
/** @return false at the end, and where the bytes are damaged (r->in.failed) */
bool bins_next(struct bin_reader *r, struct bin *bin);

/** Statistics of a list of bins. */
struct bins_totals {
    bool is_sound;
    uint32_t count;
    uint32_t last_index;
    uint64_t largest;
    double sum;
};
struct bins_totals bins_totals_of(struct slice list);
