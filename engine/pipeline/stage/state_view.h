/*
 * Walks the state of an operator of any kind, key by key, as JSON.
 *
 * A key has one entry, with all that the operator keeps of it: its value, windows, timers, and
 * records that wait. Neither the entries nor their order depend on batches, on workers, or on how
 * the store has divided a value. So two states are compared by walking both, and comparing bytes.
 *
 * A view needs no script: the operator's identity tells how to read the store. Memory follows the
 * size of one key group.
 *
 * @thread any; the store must stay open. If it is written meanwhile, a walk may mix two batches
 */
#pragma once

#include "base/bytes.h"
#include "base/error.h"
#include "pipeline/flow/identity.h"
#include "pipeline/state/store.h"

/** All fields are borrowed until the next call of the view. */
struct state_entry {
    struct slice place; /**< key group u16, encoded key; entries ascend by key_compare of it */
    struct slice key;   /**< JSON */
    struct slice value; /**< JSON: all that the key has. Equal states have equal bytes */
};

struct state_view;

/**
 * Whether a member's state is only a cache, such as a lookup's, which may differ between two
 * correct runs.
 */
bool state_view_is_cache(const struct identity *member);

/** @param member  is copied. @owns the caller */
struct state_view *state_view_open(struct store *store, const struct identity *member);
void state_view_close(struct state_view *v);

/** @return 1; 0 at the end; MILL_ELIMIT (a key is too large), MILL_ECORRUPT, MILL_EIO */
int state_view_next(struct state_view *v, struct state_entry *entry, struct error *e);
/**
 * Finds the entry of one key. state_view_next continues after that key.
 * @param key encoded (pipeline/data/key.h).
 * @return 1; 0: the key has no state; as state_view_next
 */
int state_view_find(struct state_view *v, struct slice key, struct state_entry *entry,
                    struct error *e);

/** Whether a store is the cache of an instance of a cluster, and so may lack shards. */
bool state_view_is_of_cluster(struct store *store);
