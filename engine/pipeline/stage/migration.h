/*
 * Changing the format of all states of a stage, some in each epoch.
 *
 * A state gets its present format when a record of its key comes. A scan migrates the other states.
 * The scan goes through a shard's entries in the order of the store, and gives the next entries to
 * the stage. The stage treats their keys as if their time had come: it reads the states, the loop
 * changes them, and the stage writes them. So the epoch commits all of this. A state takes some 5
 * us, so LIMIT_MIGRATION_PER_MS of them take a few percent of a worker's time.
 *
 * The store has the position of the scan, for each shard (pipeline/state/keys.h):
 *
 *     version u16: what the states become; is_over u8; script u64: the hash of the script's text;
 *     failed u64: how often `migrate` failed; the key at which the scan continues, as a string
 *
 * A state for which `migrate` fails stays as it is, and the scan goes on. Another script may do
 * better, so the scan begins again with a new script.
 *
 * @thread the host's worker; migration_read_shards: the coordinator
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "pipeline/stage/stage_chunk.h"
#include "pipeline/stage/types/state_map.h"

#define MIGRATION_WAITS 1

struct migration {
    const struct stage_chunk *chunk;
    bool is_on;
    bool is_over;
    bool has_moved; /**< since the epoch began */
    uint64_t failed;
    uint64_t failed_before; /**< in this epoch, when the worker began the shard */
    struct buffer next;     /**< the key at which the scan continues; empty: the first */
};

/**
 * Passes the shard's next items to `give`, up to the limit for an epoch. Does nothing if all
 * states have the present format. Call migration_end when the stage has run.
 * @param give returns 0 to go on, or MIGRATION_WAITS: the item keeps its format until it is
 * removed, and the scan comes back to it. NULL: the stage reads all its states anyway
 * @return 0, what `give` returned, MILL_ECORRUPT, MILL_EIO
 */
int migration_begin(struct migration *s, const struct stage_chunk *c, state_item_fn give,
                    void *context, struct error *e);
/** Adds the scan's position to the shard's changes, and frees the scan's memory. */
void migration_end(struct migration *s);

/** How far a scan is, in all shards. */
struct migration_progress {
    bool is_over;
    uint32_t percent;
    uint64_t failed; /**< if 0, all states have the new format once the scan is over */
};

/**
 * @param version what the states become
 * @param script hash of the text that runs now; 0: use the script that ran last
 * @param shards with none, the scan counts as over
 */
struct migration_progress migration_read_shards(struct store *store, uint16_t operator_number,
                                                uint16_t version, uint64_t script, uint32_t shards);
