/*
 * What a batch does to one family, in the order of the keys, and of each key only the last change.
 *
 * Nothing is copied: keys and values are borrowed until the batch changes.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "state/store.h"

struct sorted_change {
    const char *key;
    const char *value;
    uint32_t key_size;
    uint32_t value_size;
    uint32_t place; /**< among the family's changes in the batch */
    bool is_removal;
};

struct sorted_changes {
    struct sorted_change *items;
    uint32_t count;
};

/** @return false, and no changes, if the batch removes a range of the family */
bool sorted_changes_init(struct sorted_changes *c, const struct store_batch *b,
                         enum store_family f);
void sorted_changes_deinit(struct sorted_changes *c);
