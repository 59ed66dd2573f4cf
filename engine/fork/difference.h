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
 * came, so reading costs by the size of the difference. Rows may be added again after reading.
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
#include "state/store.h"

enum difference_side {
    DIFFERENCE_BEFORE, /**< what really ran */
    DIFFERENCE_AFTER,  /**< what the new script gives */
    /** A row from before the span, which both have. Only those with a key are kept; they change no
     *  count. */
    DIFFERENCE_EARLIER,
    /** A row of DIFFERENCE_BEFORE that its output never got. One without a key is taken back; the
     *  key of one that has a key is listed from then on, even if it is the same. */
    DIFFERENCE_UNSENT
};

struct difference_row {
    bool exists;        /**< false: all else is zero. difference_add does not look at it */
    struct slice bytes; /**< without framing */
    uint32_t form;      /**< the caller's: how the bytes are to be read */
    uint64_t batch;     /**< the number of the batch that gave it */
    int64_t time_ms;    /**< and its time */
};

enum difference_kind { DIFFERENCE_SAME, DIFFERENCE_NEW, DIFFERENCE_GONE, DIFFERENCE_CHANGED };

/** A row without a key, or a key. Its slices are borrowed until the function that got it returns.
 */
struct difference_entry {
    enum difference_kind kind; /**< DIFFERENCE_SAME only with is_unsent */
    uint64_t count;            /**< how many such rows are new or gone; of a key: 1 */
    bool has_key;
    bool is_unsent;
    struct slice key;
    struct difference_row before;  /**< of what is gone or changed */
    struct difference_row after;   /**< of what is new or changed */
    struct difference_row earlier; /**< the key's last row before the span, if one was added */
};

/** Rows without a key, plus keys. */
struct difference_counts {
    uint64_t same;
    uint64_t added;
    uint64_t gone;
    uint64_t changed;
};

struct difference;

/** @param scratch    an empty store; borrowed until difference_destroy
 *  @param bytes_max  of the rows that wait in memory */
struct difference *difference_create(struct store *scratch, size_t bytes_max);
void difference_destroy(struct difference *d);

/**
 * Add a row. Those of one side come in the order in which they were made.
 * @param output  the caller's number for it: small, and the same on both sides
 * @param key     NULL: the row has none
 * @return 0, or what the store says
 */
int difference_add(struct difference *d, uint32_t output, enum difference_side side,
                   const struct slice *key, const struct difference_row *row, struct error *e);

/** Count rows without a key that both sides have, in place of adding them twice. */
void difference_add_same(struct difference *d, uint32_t output, uint64_t count);

/** @return 0, or what the store says */
int difference_count(struct difference *d, uint32_t output, struct difference_counts *counts,
                     struct error *e);

/** @return 0: go on; above 0: enough; or an error */
typedef int (*difference_fn)(void *context, const struct difference_entry *entry, struct error *e);

/** Call a function for all that differs in an output, in the order in which it first came. It must
 *  not add rows. @return 0, or the error of the function or the store */
int difference_each(struct difference *d, uint32_t output, difference_fn fn, void *context,
                    struct error *e);
