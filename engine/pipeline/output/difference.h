/*
 * The difference between the rows that two runs gave to their outputs.
 *
 *     rows without a key    are compared as multisets over the whole span: neither their order nor
 *                           their batch matters. Each is the same, new or gone
 *     rows with a key       only the last one of each key counts. A key is the same, new, gone or
 *                           changed
 *
 * Rows wait in memory up to a budget. Then they are sorted, those that cancel are dropped, and the
 * rest is merged into a scratch store. The store also lists what differs in the order in which it
 * came, so the cost of reading grows with the size of the difference. Rows may be added again after
 * reading.
 *
 * Rows and keys are bytes, and are told apart by a hash of 128 bits.
 *
 * Owner: whoever created it. @thread one at a time
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/error.h"
#include "pipeline/state/store.h"

enum difference_side {
    DIFFERENCE_BEFORE, /**< what really ran */
    DIFFERENCE_AFTER,  /**< what the new script gives */
    /**
     * A row from before the span, which both sides have. Only rows with a key are kept; they change
     * no count.
     */
    DIFFERENCE_EARLIER,
    /**
     * A row of DIFFERENCE_BEFORE that its output never got. A row without a key is taken back. If
     * the row has a key, that key is listed from then on, even if it is the same.
     */
    DIFFERENCE_UNSENT
};

struct difference_row {
    bool exists;        /**< false: all else is zero. Set by the difference, as is `place` */
    struct slice bytes; /**< without framing */
    uint64_t batch;     /**< the number of the batch that gave it */
    int64_t time_ms;    /**< that batch's time */
    uint64_t place;     /**< ascends with the order of one side's rows */
};

/** What a row is compared by. */
struct difference_name {
    struct slice bytes; /**< its key; else the row, or the row's relevant content */
    bool is_key;
    bool merges; /**< merged with the key's row: see difference_options.merge */
};

enum difference_kind { DIFFERENCE_SAME, DIFFERENCE_NEW, DIFFERENCE_GONE, DIFFERENCE_CHANGED };

/** A row without a key, or a key. Its slices are borrowed until the function that got it returns.
 */
struct difference_entry {
    enum difference_kind kind; /**< in a walk, DIFFERENCE_SAME comes only with `unsent` */
    uint64_t count;            /**< how many such rows are new or gone; of a key: 1 */
    bool has_key;
    bool has_differed; /**< of a key: it differed at a difference_mark before its last row */
    uint64_t unsent;   /**< how many rows of DIFFERENCE_UNSENT it had */
    uint64_t sent;     /**< of a key: its rows of DIFFERENCE_BEFORE, minus `unsent` */
    struct slice key;
    struct difference_row before;  /**< of what is gone or changed */
    struct difference_row after;   /**< of what is new or changed */
    struct difference_row earlier; /**< the key's last row before the span, if one was added */
    uint64_t first_batch;          /**< of the key's first row in DIFFERENCE_BEFORE; 0: none */
};

/** Each count is of rows without a key, plus keys. */
struct difference_counts {
    uint64_t same;
    uint64_t added;
    uint64_t gone;
    uint64_t changed;
};

static inline uint64_t *difference_count_of(struct difference_counts *c, enum difference_kind kind)
{
    uint64_t *const counts[] = {&c->same, &c->added, &c->gone, &c->changed};
    return counts[kind];
}

/** Count the rows and keys that differ. */
static inline uint64_t difference_size(const struct difference_counts *c)
{
    return c->added + c->gone + c->changed;
}

struct difference;

struct difference_options {
    struct store *scratch; /**< empty; borrowed until difference_destroy */
    size_t bytes_max;      /**< of the rows that wait in memory */
    /**
     * Append one row that stands for two rows of a key.
     * @param earlier empty: there is no earlier row
     */
    void (*merge)(void *context, uint32_t output, struct slice earlier, struct slice later,
                  struct buffer *into);
    void *context;
};

struct difference *difference_create(const struct difference_options *options);
void difference_destroy(struct difference *d);

/**
 * Add a row. The rows of one side must come in the order in which they were made.
 * @param output  the caller's number for the output: small, and the same on both sides
 * @return 0, or what the store says
 */
int difference_add(struct difference *d, uint32_t output, enum difference_side side,
                   const struct difference_name *name, const struct difference_row *row,
                   struct error *e);

/** Count rows without a key that both sides have, in place of adding them twice. */
void difference_add_same(struct difference *d, uint32_t output, uint64_t count);

/** @return 0, or what the store says */
int difference_count(struct difference *d, uint32_t output, struct difference_counts *counts,
                     struct error *e);

/** @return 0: go on; above 0: enough; or an error */
typedef int (*difference_fn)(void *context, const struct difference_entry *entry, struct error *e);

/**
 * Call a function for all that differs in an output, in the order in which it first came. The
 * function must not add rows.
 * @return 0, or the error of the function or the store
 */
int difference_each(struct difference *d, uint32_t output, difference_fn fn, void *context,
                    struct error *e);

/**
 * As difference_each, for all keys of DIFFERENCE_BEFORE or DIFFERENCE_AFTER, also those that do not
 * differ, in no particular order.
 */
int difference_each_key(struct difference *d, uint32_t output, difference_fn fn, void *context,
                        struct error *e);

/** Call a function for a key, whether it differs or not.
 *  @return 1; 0: no row has the key; the error of the function or the store */
int difference_find(struct difference *d, uint32_t output, struct slice key, difference_fn fn,
                    void *context, struct error *e);

/* --- for a reader that follows the difference. The changes are held in memory --- */

/** From now on, note which entries change. @return 0, or the store's error */
int difference_mark(struct difference *d, struct error *e);
/**
 * As difference_each, for the entries that got rows since the mark, including keys that are the
 * same.
 */
int difference_each_changed(struct difference *d, uint32_t output, difference_fn fn, void *context,
                            struct error *e);
/** As difference_each_changed, but gives the entries as they were at the mark. */
int difference_each_former(struct difference *d, uint32_t output, difference_fn fn, void *context,
                           struct error *e);
