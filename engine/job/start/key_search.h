/*
 * Looks for a value among the keys of a stored state, their parts, and its distinct values.
 *
 * @thread the coordinator
 */
#pragma once

#include "pipeline/data/key.h"
#include "pipeline/flow/identity.h"
#include "pipeline/state/store.h"

struct key_search {
    bool (*is_wanted)(const struct key_element *part);
    uint64_t items_max; /**< keys come by their hashes, so the first ones are a sample */
    double number;      /**< out: that of the part that was found */
};

/** A state that cannot be read has no such value; its stage reports the error. */
bool key_search_run(struct key_search *s, struct store *store, const struct identity *state);
