/*
 * A batch's changes to one family, sorted by key, with only the last change of each key.
 *
 * Nothing is copied: keys and values are borrowed until the batch changes.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "pipeline/state/store.h"

struct sorted_change {
    uint64_t head[2]; /**< only for sorting: a larger head belongs to a larger key */
    const char *key;  /**< the value follows it */
    uint32_t key_size : 31;
    uint32_t is_removal : 1;
    uint32_t value_size;
};

struct sorted_changes {
    struct sorted_change *items;
    uint32_t count;
};

static inline struct slice sorted_change_key(const struct sorted_change *c)
{
    return (struct slice){c->key, c->key_size};
}

static inline struct slice sorted_change_value(const struct sorted_change *c)
{
    return (struct slice){c->key + c->key_size, c->value_size};
}

/** Gives changes one by one, in the order of their keys. @return false at the end */
typedef bool (*sorted_change_fn)(void *context, struct sorted_change *next);

/** @return false, and no changes, if the batch removes a range of the family */
bool sorted_changes_init(struct sorted_changes *c, const struct store_batch *b,
                         enum store_family f);
void sorted_changes_deinit(struct sorted_changes *c);

/** Like store_write without `sync`, but after an error or a crash only some of the changes may have
 * taken effect. */
int sorted_changes_write(struct store *s, const struct store_sorted *changes, struct error *e);

/** In a pass over the changes, have the processor load a later key than that of this index. */
static inline __attribute__((always_inline)) void
sorted_changes_expect(const struct sorted_changes *c, uint32_t index)
{
    enum { AHEAD = 16 };
    if (c->count - index > AHEAD) {
        __builtin_prefetch(c->items[index + AHEAD].key);
    }
}
