/*
 * A sorted map: the items (key_item.h) of a shard. An operator reads and changes them one by one,
 * many at once, or in ranges. So a key may have more items than fit into memory.
 *
 * Functions that read fail with MILL_ECORRUPT or MILL_EIO. @thread as state_place.h
 */
#pragma once

#include "base/buffer.h"
#include "base/error.h"
#include "base/memory.h"
#include "pipeline/stage/types/key_item.h"
#include "pipeline/stage/types/state_place.h"

/* --- one item --- */

/** Replace the bytes of `value` with those of an item. @return 1; 0: there is no such item */
int state_get(const struct state_place *at, struct key_item item, struct buffer *value,
              struct error *e);

#define STATE_EMPTY ((struct slice){"", 0}) /**< the value of an item that only has to exist */

/** Put an item, or remove it if the value's data is NULL. On the path of each key, pass an item by
 *  its address: copying one that was just made stalls the processor. */
void state_write(const struct state_place *at, const struct key_item *item, struct slice value);

static inline void state_put(const struct state_place *at, struct key_item item, struct slice value)
{
    state_write(at, &item, value.data != NULL ? value : STATE_EMPTY);
}

static inline void state_remove(const struct state_place *at, struct key_item item)
{
    state_write(at, &item, (struct slice){NULL, 0});
}

/** The time of an item of AREA_PART that an epoch writes. A key may get two: `kind` 0 and 1. */
uint64_t state_part_time(uint64_t epoch, uint32_t kind);

/* --- many items --- */

/** Looks up many items at once, which is much cheaper than one after the other. A value may have 16
 *  MiB, so the number of items follows the size of the values that were found last. */
struct state_lookup {
    struct state_place at;
    struct slice *found; /**< each item's value, until the next run; data NULL: no such item */
    uint32_t count;      /**< of the items that were added */
    uint32_t wanted;     /**< how many items to add for the next run */

    uint32_t keys_max;
    struct slice *keys;
    struct arena arena;
    struct buffer values;
};

/** @param keys_max  of one run; there is room for one more item */
void state_lookup_init(struct state_lookup *l, const struct state_place *at, uint32_t keys_max);
void state_lookup_deinit(struct state_lookup *l);
/** Forget the items. */
void state_lookup_clear(struct state_lookup *l);
/** Add an item, not of AREA_PART. Items must ascend; their bytes are copied. @return its index */
uint32_t state_lookup_append(struct state_lookup *l, const struct key_item *item);
static inline uint32_t state_lookup_add(struct state_lookup *l, struct key_item item)
{
    return state_lookup_append(l, &item);
}
int state_lookup_run(struct state_lookup *l, struct error *e);
/** Returns the key of an item of AREA_VALUE that was added. */
struct slice state_lookup_key(const struct state_lookup *l, uint32_t index);

/* --- ranges --- */

/** Items that follow each other. The bytes are borrowed until a cursor is open. */
struct state_range {
    struct key_item first; /**< without a key: the range has all keys of the place's shard */
    uint64_t end_ms;       /**< of all keys: times from this on are left out */
    struct slice last;     /**< of one key: the last name, or the beginning of the last names */
};

/** The items of an area by time, from a time up to before another. AREA_PANE includes elements. */
static inline struct state_range state_times(enum key_area area, uint64_t from_ms, uint64_t end_ms)
{
    return (struct state_range){{.area = (uint8_t)area, .time_ms = from_ms}, .end_ms = end_ms};
}

/** All items of an area. */
static inline struct state_range state_area(enum key_area area)
{
    return state_times(area, 0, UINT64_MAX);
}

/** The items of one key and time whose names begin with the name of `item`. */
static inline struct state_range state_names(struct key_item item)
{
    return (struct state_range){item, .last = item.rest};
}

struct store_iterator;

/** All zero: it is closed. */
struct state_cursor {
    struct key_item item; /**< with its value; borrowed until the next step */

    struct store_iterator *entries;
    struct slice stored; /**< the item's key in the store */
    size_t name_at;      /**< in `stored`, if the range is of one key; else 0 */
    struct buffer key;
};

void state_cursor_open(struct state_cursor *c, const struct state_place *at,
                       struct state_range range);
/** Open a cursor over an area. @param from  not empty: it begins at this key of the store */
void state_cursor_resume(struct state_cursor *c, const struct state_place *at, enum key_area area,
                         struct slice from);
/** @return 1; 0 at the end */
int state_cursor_next(struct state_cursor *c, struct error *e);
void state_cursor_close(struct state_cursor *c);
#define OWNED_CURSOR __attribute__((cleanup(state_cursor_close))) struct state_cursor

/** @param item  borrowed. @return 0 to go on */
typedef int (*state_item_fn)(void *context, const struct key_item *item, struct error *e);

/** Call `fn` for each item, in order. @return 0, or what `fn` has returned */
int state_each(const struct state_place *at, struct state_range range, state_item_fn fn,
               void *context, struct error *e);
int state_remove_all(const struct state_place *at, struct state_range range, struct error *e);
/**
 * Whether a range has an item in some shard. It is also true if the state cannot be read: the stage
 * then runs, meets the error again, and reports it.
 * @param shards  a bit for each
 */
bool state_has_any(const struct state_place *at, uint32_t shards, struct state_range range);
