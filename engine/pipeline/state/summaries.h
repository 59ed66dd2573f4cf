/*
 * What a worker gathers for summarize{} in an epoch, by the slots of its table (state/table.h):
 *
 *     columns      slot x aggregate -> count and value     read and written by the compiled loop
 *     elements     (slot, value) -> bits: which `distinct` have it; linked in a list by slot
 *     entries      slot x aggregate -> place and value of `first` and `last`
 *     sketches     slot x aggregate -> percentiles and the like: data/aggregate/sketch.h
 *     apart        slot x aggregate -> an exact sum, or a minimum or maximum that has bytes
 *
 * A record changes numbers in place, and a value that is new to its slot costs one element. When
 * the table is sealed, each touched slot gets its value as bytes (data/aggregate/summary.h).
 *
 * Owner: one worker. @thread owner only
 */
#pragma once

#include <stdint.h>

#include "base/buffer.h"
#include "base/ffi.h"
#include "base/memory.h"
#include "pipeline/data/aggregate/summary.h"
#include "pipeline/data/keyset.h"
#include "pipeline/state/table.h"

struct kept_entry; /* of `first` and `last` */
union number_apart;

struct summaries {
    struct mill_summaries shared;      /**< first: the loop's view */
    const struct summary_schema *form; /**< NULL: the stage has no summarize{} */
    uint32_t slot_capacity;
    uint32_t *newest; /**< by slot: the element that was added last; 0: none */
    struct keyset elements;
    uint64_t *bits;   /**< by element */
    uint32_t *before; /**< by element: the previous element of its slot */
    uint32_t element_capacity;
    struct waiting_elements *waiting; /**< NULL until the set is large */

    struct kept_entry *entries; /**< by slot and aggregate; NULL: the form has no entries */
    union sketch *sketches;     /**< by slot and aggregate; NULL: the form has no sketches */
    union number_apart *apart;  /**< by slot and aggregate; NULL until a column needs it */
    struct arena arena;         /**< holds the data of these three */
    size_t entry_bytes;         /**< room of the entries' values, which sealing copies */
    struct element *list;       /**< the elements of the slot being written */
    uint32_t list_capacity;
    struct buffer key;          /**< of the element that is looked up */
    struct buffer value;        /**< the value being written */
    struct buffer sketch_bytes; /**< the sketches of that value */
    size_t bytes_max;
};

/** @param form  borrowed; NULL: nothing is ever added */
void summaries_init(struct summaries *s, const struct summary_schema *form, size_t bytes_max);
void summaries_deinit(struct summaries *s);

#pragma GCC visibility push(default)
/** Fetch into the processor's cache what the next records will change, if the table is large.
 *  api/questions/totals.lua declares this function too.
 *  @param keys  of these records. Only strings among the first 32 count */
void mill_summary_prefetch(const struct mill_summaries *shared, const struct mill_table *table,
                           const struct mill_cell *keys, uint32_t count);
#pragma GCC visibility pop

/** Give all touched slots of a table their values as bytes. Values above LIMIT_RECORD_BYTES_MAX are
 * lost (table_lose). */
void summaries_seal(struct summaries *s, struct table *t);

/**
 * Returns an aggregate that reads a named field which no record has had so far. Each such aggregate
 * is returned once.
 * @return NULL if no such aggregate is left
 */
const struct summary_aggregate *summaries_take_unread(struct summaries *s);

/** Begin an epoch: forget everything. */
void summaries_clear(struct summaries *s);
