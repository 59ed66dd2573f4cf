/*
 * Summaries: what summarize{} keeps of a key, as bytes. Each aggregate has a column of numbers; the
 * different values of all `distinct` are one set, and `first` and `last` know their places.
 *
 *     u8 1, u32 size, schema     [u8 kind, u16 size, name]...
 *     columns                    [f64 count, f64 value]...    as struct mill_column
 *     entries                    of the aggregates that have a value:
 *         `first` and `last`         f64 place x 4, u32 size, msgpack
 *         sketches                   u32 size, bytes of data/aggregate/sketch.h
 *         a count below 0            u32 size, the bytes of the column's cell: summary_number
 *     set                        data/aggregate/element_set.h
 *
 * A value contains its schema, as a script may change the aggregates:
 * operators/windows/summary_adopt.h.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/ffi.h"
#include "base/limits.h"
#include "pipeline/data/aggregate/element_set.h"
#include "pipeline/data/aggregate/sketch.h"

enum summary_kind {
    SUMMARY_COUNT,
    SUMMARY_SUM,
    SUMMARY_AVG,
    SUMMARY_MIN,
    SUMMARY_MAX,
    SUMMARY_DISTINCT,
    SUMMARY_FIRST,
    SUMMARY_LAST,
    SUMMARY_PERCENTILE, /**< from here on in the order of enum sketch_kind */
    SUMMARY_APPROX_DISTINCT,
    SUMMARY_STDDEV,
    SUMMARY_HISTOGRAM, /**< Its name ends with its bounds, so other bounds make another one. */
    SUMMARY_EXACT_PERCENTILE
};

/** An aggregate of a schema. */
struct summary_aggregate {
    struct slice name;
    enum summary_kind kind;
    uint32_t bit;      /**< of DISTINCT: in the set */
    const char *field; /**< the field that it reads, if named; else NULL. Not stored */
};

/** The aggregates of a summarize{}. Plain data, borrowed by whoever uses it. */
struct summary_schema {
    struct summary_aggregate *parts;
    uint32_t count;
    uint32_t width;     /**< of the set: element_set_width */
    struct slice bytes; /**< as it is written */
};

/** The value of `first` or `last`, with its place in the input. Or a sketch, which has no place. */
struct summary_entry {
    double place[4];    /**< time, epoch, block, place in it */
    struct slice value; /**< borrowed */
};

/** A value that is read or made. The arrays are by aggregate; what it points to is borrowed. */
struct summary {
    struct mill_column columns[LIMIT_AGGREGATES_MAX];
    struct summary_entry entries[LIMIT_AGGREGATES_MAX]; /**< only for aggregates with a count */
    struct slice set;
};

/** Append the bytes of an aggregate to those of a schema. */
void summary_add_aggregate(struct buffer *schema, enum summary_kind kind, struct slice name);
/** Read a schema. @param aggregates  has room for LIMIT_AGGREGATES_MAX
 *  @return false: the schema is damaged */
bool summary_read_schema(struct slice bytes, struct summary_aggregate *aggregates,
                         struct summary_schema *schema);

static inline bool summary_has_entry(enum summary_kind kind)
{
    return kind == SUMMARY_FIRST || kind == SUMMARY_LAST;
}

static inline bool summary_has_sketch(enum summary_kind kind)
{
    return kind >= SUMMARY_PERCENTILE;
}

static inline enum sketch_kind summary_sketch_of(enum summary_kind kind)
{
    return (enum sketch_kind)(kind - SUMMARY_PERCENTILE);
}

/*
 * A `distinct` may also count values that are kept outside the set. Its column's value is then -1
 * minus their number.
 */
static inline bool summary_has_outside(const struct mill_column *c)
{
    return c->value < 0;
}

static inline double summary_outside(const struct mill_column *c)
{
    return summary_has_outside(c) ? -c->value - 1 : 0;
}

static inline void summary_set_outside(struct mill_column *c, double count)
{
    c->value = -count - 1;
}

static inline bool summary_is_sum(enum summary_kind kind)
{
    return kind == SUMMARY_SUM || kind == SUMMARY_AVG;
}

/*
 * The running value of a sum or an average is a cell of data/aggregate/exact_sum.h, and that of a
 * minimum or maximum one of data/order.h. If the cell has bytes, they are an entry: then a sum's
 * count is negative, and the others have the count -MILL_PACKED.
 */
static inline bool summary_has_bytes(enum summary_kind kind, const struct mill_column *c)
{
    bool is_extreme = kind == SUMMARY_MIN || kind == SUMMARY_MAX;
    return summary_is_sum(kind) ? c->count < 0 : is_extreme && c->count == -MILL_PACKED;
}

/** That cell, of a column that is not empty. @param bytes  of its entry, if it has one */
struct mill_cell summary_number(enum summary_kind kind, const struct mill_column *c,
                                struct slice bytes);
/** Make a number the value of a minimum or maximum. The caller keeps its bytes. */
void summary_set_extreme(struct mill_column *c, const struct mill_cell *number);
/** Make a cell the value of a sum, whose entry then borrows its bytes. */
void summary_set_sum(struct summary *s, uint32_t i, const struct mill_cell *sum, double count);

/** Whether an entry at `place` replaces the existing entry at `there`. */
bool summary_takes(enum summary_kind kind, const double place[4], const double there[4]);

/** Returns the bytes of a value's schema; empty if the value has no schema. */
struct slice summary_schema_of(struct slice bytes);

/** Appends a value, after updating the counts of `distinct`. A full buffer gets `failed` set. */
void summary_write(const struct summary_schema *schema, struct summary *s, struct buffer *into);
/** @return false if the value is damaged, or has another schema */
bool summary_read(const struct summary_schema *schema, struct slice bytes, struct summary *s);

/** What merging needs. All zero: empty. */
struct summary_space {
    struct summary sum;
    struct summary next;
    struct element_space elements;
    struct slice *sets;
    uint32_t set_capacity;
    struct slice *sketches; /**< by aggregate and value */
    size_t sketch_capacity;
    struct sketch_space sketch;
    struct arena merged; /**< sketches and sums */
    struct buffer bytes;
};
void summary_space_deinit(struct summary_space *space);

/** Merge values of one schema, in their order: cells with the values as bytes.
 * @return borrowed from `space` until its next use */
struct slice summary_merge(const struct summary_schema *schema, const struct mill_cell *cells,
                           uint32_t count, struct summary_space *space);
