/*
 * Turns the address of an item (key_item.h) into a key of the store, and back. Operators do not
 * use this.
 *
 * @thread any
 */
#pragma once

#include "base/memory.h"
#include "pipeline/stage/types/key_item.h"
#include "pipeline/state/keys.h"

/** Room for one key. */
struct item_key {
    char *large;
    char small[248];
};

static inline void item_key_deinit(struct item_key *k)
{
    if (k->large != NULL) {
        memory_free(k->large);
    }
}

/** Declares a local room. Its bytes are not cleared, since it is on the path of each key. */
#define ITEM_KEY(name)                                                                             \
    __attribute__((cleanup(item_key_deinit))) struct item_key name;                                \
    (name).large = NULL

static inline enum store_family item_key_family(enum key_area area)
{
    return area == AREA_PART ? STORE_PARTS : STORE_STATE;
}

/** An upper bound of the size of an item's key. */
static inline size_t item_key_bytes_max(const struct key_item *item)
{
    return DEADLINE_KEY_HEADER_BYTES + 2 * item->key.size + 2 + item->rest.size;
}

/** Write an item's key. If the item has no key, write only what precedes keys of its group.
 *  @param into  has room for item_key_bytes_max */
struct slice item_key_write(char *into, uint16_t operator_number, const struct key_item *item);
/** Like item_key_write. A room takes one key. */
struct slice item_key_make(struct item_key *room, uint16_t operator_number,
                           const struct key_item *item);

/** Whether the items of an area have a time, or a name. */
bool item_key_has_time(enum key_area area);
bool item_key_has_name(enum key_area area);

/**
 * Read the address in a key of the store.
 * @param item     in: its area, or AREA_PANE for an element too; out: the address
 * @param scratch  may get the bytes of the item's key
 * @return 0, MILL_ECORRUPT
 */
int item_key_read(struct slice stored, struct key_item *item, struct buffer *scratch,
                  struct error *e);

/** Turn bytes into the first key after all keys that begin with them. @return its size */
size_t item_key_step_over(char *bytes, size_t size);

/** @return MILL_ECORRUPT */
int item_key_damaged(struct error *e);
