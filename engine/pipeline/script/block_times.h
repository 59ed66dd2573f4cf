/*
 * Collects the event times that the loops find in a source's block, in host.times. The watermarks
 * are computed from them.
 *
 * Usually only a chunk's largest times are kept. With max_jump, every record's time is kept, which
 * takes 16 bytes each until the epoch ends.
 *
 * @thread the host's worker
 */
#pragma once

#include <stdint.h>

#include "pipeline/script/host.h"

/** Call this before a block runs. @param order  of the block */
void block_times_begin(struct host *h, uint64_t order);

/** Note what each event_time() found in a chunk, while its records can still be located. */
void block_times_take(struct host *h, uint32_t count);
