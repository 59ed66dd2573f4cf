/*
 * Values of STORE_PARTS: what an epoch added to large states. A part's key has the epoch, so the
 * files of different epochs do not overlap.
 *
 * Releases up to 0.4.0 wrote parts before their epoch's commit. So a store that was killed may have
 * parts that nothing names. A cluster's store never has such parts, but it has those of other
 * instances' epochs.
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
