/* How the types of state add their changes to a place. Operators do not use this. */
#pragma once

#include "pipeline/stage/types/state_place.h"
#include "pipeline/state/delta.h"

/** Returns where changes are added. It is valid until place_changed, which must follow. */
static inline struct store_batch *place_changes(const struct state_place *at)
{
    return at->batch != NULL ? at->batch : delta_batch(at->delta, at->stage, at->shard);
}

static inline void place_changed(const struct state_place *at)
{
    if (at->batch == NULL) {
        delta_added(at->delta, at->stage, at->shard);
    }
}

/** Put a key of the store, or remove it if the value's data is NULL. */
static inline void place_change(const struct state_place *at, enum store_family family,
                                struct slice key, struct slice value)
{
    if (value.data == NULL) {
        store_batch_remove(place_changes(at), family, key);
    } else {
        store_batch_put(place_changes(at), family, key, value);
    }
    place_changed(at);
}

#define PLACE_REMOVAL ((struct slice){NULL, 0})
