/*
 * Each committed epoch has a random id. Copies of a data directory share the store's id and count
 * their epochs alike, but have the same ids only for the epochs before the copy was made. So an id
 * in a mark says whose rows a target has.
 *
 * An id is the hash of the epoch's number under a key that is drawn each time the outputs are
 * opened. The store keeps the keys, and so knows the id of an epoch whose manifest is long gone:
 *
 *     META "ids"   for each run that has committed, oldest first: u64 first epoch, u64 key
 *
 * Epochs of releases without ids have the key 0, and the id 0.
 *
 * A list of ids would grow during an outage. The waiting manifests would not be enough either,
 * because a manifest may be dropped or given up after it was sent.
 *
 * @thread any: nothing changes after batch_ids_open
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "pipeline/state/store.h"

#define BATCH_IDS_RUNS_MAX 1024 /* the epochs of older runs are known only by their numbers */

struct batch_ids_run {
    uint64_t first_epoch;
    uint64_t key;
};

struct batch_ids {
    struct batch_ids_run runs[BATCH_IDS_RUNS_MAX]; /**< the last entry is the current run */
    uint32_t count;
};

/**
 * @param epoch the newest committed epoch
 * @param key random, for the epochs after it
 * @return 0, MILL_ECORRUPT, MILL_EIO
 */
int batch_ids_open(struct batch_ids *ids, struct store *store, uint64_t epoch, uint64_t key,
                   struct error *e);
/** Adds the runs to the batch if this is the current run's first stored epoch.
 *  @param last  the previous stored epoch */
void batch_ids_commit_into(const struct batch_ids *ids, uint64_t last, struct store_batch *batch);

static inline struct batch_ids_run batch_ids_current(const struct batch_ids *ids)
{
    return ids->runs[ids->count - 1];
}

/** @param ids NULL: no epoch has an id. @return the epoch's id, or 0 if it has no id */
uint64_t batch_ids_of(const struct batch_ids *ids, uint64_t epoch);
/** Whether this store committed the epoch with this id. Also true if the epoch is too old to
 *  tell. */
bool batch_ids_have(const struct batch_ids *ids, uint64_t epoch, uint64_t id);
/** Whether this store has a run with that key. Also true if the run is too old to tell. */
bool batch_ids_have_run(const struct batch_ids *ids, struct batch_ids_run run);
