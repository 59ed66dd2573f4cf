/*
 * All that the store has of a key of an operator, as *items* (types/key_item.h). They are in
 * several areas, most of them by time. A reader brings them together, some key groups at a time.
 *
 * A group of changing rows is an item, but the rows that are stored after it are not. An operator
 * with AREA_GROUP has no other area.
 *
 * Entries that only say when to look at a key are not items: they follow from the items.
 *
 * @thread any
 */
#pragma once

#include "base/memory.h"
#include "pipeline/stage/types/state_map.h"

/** The items of one key, by area, time and rest. Borrowed. */
struct key_state {
    struct slice key;
    uint16_t group;
    const struct key_item *items;
    uint32_t count;
};

/** A list that owns the bytes of its items. All zero: empty. */
struct key_items {
    struct key_item *items;
    uint32_t count;
    uint32_t capacity;
    struct arena arena;
};

void key_items_deinit(struct key_items *list);
#define OWNED_ITEMS __attribute__((cleanup(key_items_deinit))) struct key_items
void key_items_clear(struct key_items *list);
/** Adds an item and copies its bytes. */
void key_items_add(struct key_items *list, const struct key_item *item);
/** Sorts a list whose items all belong to the key of `of`, and returns that key's state. */
struct key_state key_items_sort(struct key_items *list, const struct key_state *of);

/** A key without items. */
struct key_state key_state_of(struct slice key);
/** The items in one area. */
struct key_state key_state_in(const struct key_state *k, enum key_area area);
/** Adds an item of a key, without `rest`, and copies its bytes. */
void key_items_put(struct key_items *list, const struct key_state *k, enum key_area area,
                   uint64_t time_ms, struct slice value);

struct key_reader {
    struct store *store;
    uint16_t operator_number;
    uint32_t areas;          /**< a bit for each area that has items of this operator */
    uint32_t skipped_shards; /**< a bit for each shard that seems empty; the caller may set it */

    struct key_items read; /**< of the groups from `from` up to `to` */
    uint32_t from;
    uint32_t to;
    uint32_t at;       /**< the next item */
    uint32_t span;     /**< groups to read at once; it follows their size */
    struct slice only; /**< not empty: other keys are left out */
    struct buffer entry_key;
};

void key_reader_init(struct key_reader *r, struct store *store, uint16_t operator_number,
                     uint32_t areas);
void key_reader_deinit(struct key_reader *r);

/* The results of the next three functions are borrowed until the next call. The functions fail with
 * MILL_ELIMIT (a key group is too large), MILL_ECORRUPT or MILL_EIO. */

/** The keys come by group and key. @return 1, 0 at the end */
int key_reader_next(struct key_reader *r, struct key_state *k, struct error *e);
/**
 * Reads a key and continues after it. The key must not be before the previous key. Cheap for many
 * keys.
 * @param k in: key_state_of; out: with its items, if it has any.
 * @return 0
 */
int key_reader_advance(struct key_reader *r, struct key_state *k, struct error *e);
/** Like key_reader_advance, but reads any key, as the store has it now. Cheap for a few keys. */
int key_reader_find(struct key_reader *r, struct key_state *k, struct error *e);
