/*
 * What the stage of readings keeps in the store, besides the records that it holds:
 *
 *     a key    the type's u64, last_ms u64, open_ms u64 or METER_NEVER; for each
 *              series: id u64, time u64, value f64, amount f64, known_ms u64; if the top bit of
 *              the id is set, also phase u64, doubt u64, read_ms u64, other_ms u64, other f64
 *     a note   of each shard: struct meter_counts
 *
 * @thread any
 */
#pragma once

#include "base/buffer.h"
#include "operators/meters/meter_key.h"
#include "pipeline/stage/stage.h"
#include "pipeline/stage/state_form.h"

extern const struct value_type meter_value_type;

struct meter_counts {
    uint64_t gaps;
    uint64_t resets;
    uint64_t roll_overs;
    uint64_t glitches;
    uint64_t undecided;
    uint64_t forgotten;
    uint64_t jumps;
};

/**
 * Reads the state of a key into an empty one. Series that `m` has no rule for are left out.
 * @return 0, MILL_ECORRUPT
 */
int meter_state_read(struct slice bytes, const struct meter *m, struct meter_key *k,
                     struct error *e);
/** Replaces the bytes of `into`. */
void meter_state_write(const struct meter *m, const struct meter_key *k, struct buffer *into);

/** Whether a shard that is not ignored has a key that is open, or cannot be read. */
bool meter_has_open_keys(const struct stage_task *t);

/** Adds to the counts of the task's shard. @return 0, MILL_ECORRUPT, MILL_EIO */
int meter_counts_add(const struct stage_task *t, struct meter_counts more, struct error *e);
/** As stage_ops.pack_figures. */
void meter_pack_figures(const struct state_place *at, uint32_t shards, struct buffer *into);
/** As stage_ops.form_of. */
const struct state_form *meter_form_of(const char *kind);
