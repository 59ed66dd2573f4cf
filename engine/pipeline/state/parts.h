/*
 * Values of STORE_PARTS: what an epoch added to large states. A part's key has the epoch, and
 * nobody reads the part before the epoch has committed something that names it. So an epoch may
 * write its parts early, and its commit stays small. The parts of an epoch that never committed are
 * removed.
 *
 * In a cluster, parts are neither written early nor removed: they must go to the changelog, and the
 * store has parts of other instances' epochs.
 */
#pragma once

#include <stdint.h>

#include "base/error.h"
#include "pipeline/state/store.h"

/** The number in the key of a part (state/keys.h). An epoch may write two parts of a key: `kind` 0
 * and 1. */
static inline uint64_t part_number(uint64_t epoch, uint32_t kind)
{
    return epoch << 1 | kind;
}

/** Remove all parts of epochs after `epoch`. @return 0, or what the store returned */
int parts_forget(struct store *store, uint64_t epoch, struct error *e);
