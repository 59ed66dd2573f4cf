/*
 * A worker's private table of one keyed operator: key -> running value of this epoch. What Spark
 * calls the map-side combine.
 *
 * Keys keep their slot from epoch to epoch, so that the loop's caches (Lua string -> slot, word
 * -> slot) stay right and a steady job allocates nothing; `touched` lists the slots that have a
 * value in this epoch. When the table has grown beyond its budget, table_clear() drops all keys
 * between two epochs and `generation` tells the caches. The worker also does so once a week.
 *
 *     keyset     key -> slot number
 *     slots      slot -> {num, kind, count}    read and written by the compiled loop
 *     packed     slot -> bytes, for kind RECORD; STRING and PACKED (after sealing)
 *     sums       slot -> the exact sum of what the loop has not added to `num`: all but small
 * integers
 *
 * Values that are neither numbers nor records live in the Lua heap while the epoch fills (kind
 * BOXED) and are written into the table's arena when it is sealed. A record that takes the place of
 * another is stored after it, so the old record stays readable until table_clear.
 *
 * In a table of windows, the keys are in panes (flow/window.h): a key has a slot for each pane.
 *
 * A table of distinct() may remember: an element that was sent in an earlier epoch is in the store,
 * and is not touched again. If such an epoch was given up, the owner must forget the keys.
 *
 * Owner: one worker until it is sealed; then read by whoever merges. @thread owner only
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/ffi.h"
#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/data/keyset.h"

/** What a slot stands for. */
enum table_panes {
    TABLE_KEYS,  /**< a key */
    TABLE_PANES, /**< a key in a pane: its bytes are a pane's header, then the key's */
    TABLE_TIMES, /**< the same, and the slot knows its last time */
    TABLE_SPANS  /**< the same, and the slot knows its first and last time */
};

/** The header before the encoded key: pane u48 (ms), key group u16. */
#define PANE_HEADER_BYTES 8
void pane_header_put(char header[PANE_HEADER_BYTES], uint64_t pane_ms, uint16_t key_group);
uint64_t pane_header_time(const char *header);
uint16_t pane_header_group(const char *header);

/** If a window keeps a key's elements one by one, a slot stands for an element. Its bytes are the
 * pane's header, the key as a member of a list (key_add_as_element in data/key.h), and then what
 * tells the key's elements apart. */
#define ELEMENT_KEY_BYTES_MAX (PANE_HEADER_BYTES + 3 * LIMIT_KEY_BYTES_MAX + 2)

struct table {
    struct mill_table shared; /**< first: the loop's view */
    struct keyset keys;
    uint32_t slot_capacity;
    uint32_t *touched; /**< slots with a value in this epoch, in order of appearance */
    uint32_t touched_count;
    uint32_t touched_capacity;
    struct slice *packed;   /**< by slot; NULL until a value is packed */
    struct mill_sum **sums; /**< by slot, in the arena; NULL until a slot has one */
    struct arena arena;     /**< packed values of this epoch */
    size_t bytes_max;       /**< memory that it may use before it says that it is full */
    uint32_t generation;    /**< changes when keys were forgotten */
    uint32_t round;         /**< changes when it is cleared */
    bool remembers; /**< slots are elements of sets, and keep their values when it is cleared */
    struct table_waiting *waiting; /**< values without a slot yet, or NULL */
    enum table_panes panes;
    struct buffer pane_key; /**< of the key that is looked up */
    uint32_t best_count;    /**< how many best records a slot keeps; or 0: flow/ranks.h */
    struct buffer entry;    /**< with best_count: the entry of the record that is kept */
};

void table_init(struct table *t, size_t bytes_max);
/** Keys are in panes from now on. The table is empty. */
void table_use_panes(struct table *t, enum table_panes panes);
void table_deinit(struct table *t);

/** The slot of `tag payload`. @return 0 when the key is longer than LIMIT_KEY_BYTES_MAX */
uint32_t table_slot(struct table *t, uint64_t hash, uint8_t tag, const void *payload, size_t size);

/** Begin the key of an element in t->pane_key; the caller appends what tells the element apart. */
void table_begin_element(struct table *t, double pane_ms, struct slice key);

/** Elements of sets and numbers of sums may get their slots later. Call this before sealing. */
void table_add_waiting(struct table *t);

/** Give a slot that was touched its value as bytes (kind STRING, PACKED or RECORD); they are
 * copied. Lua calls mill_table_pack. */
void table_pack(struct table *t, uint32_t slot, enum mill_kind kind, const void *bytes,
                size_t size);

/** Make each slot that has an exact sum a cell of data/aggregate/exact_sum.h. */
void table_seal_sums(struct table *t);

/** Mark the value of a touched slot as too large. Its cell becomes MILL_BAD, so that the rest of
 * the key's value is not taken for the whole. */
void table_lose(struct table *t, uint32_t slot);

/** The value of a touched slot; borrowed until the next table_clear. */
struct mill_cell table_cell(const struct table *t, uint32_t slot);

/** Begin an epoch: no slot is touched. Forgets all keys if they alone exceed the budget, and
 * those of windows if many had no value. */
void table_clear(struct table *t);
/** Forget all keys of a table that was just cleared, so that slots begin at the first again. */
void table_forget_keys(struct table *t);

/** Bytes of memory in use, for the budget and for tests. */
size_t table_memory(const struct table *t);
