/*
 * drop_duplicates, in place of the calls of map_with_state. It uses that stage's keys and stored
 * values. Each record that is not a duplicate becomes a group, with its time as start_ms.
 *
 * A key's state is the time of its last record that was given, as the script sees it; without
 * `within`, it is `true`. The key's timer removes the state when `within` has passed.
 *
 * @thread the host's worker
 */
#pragma once

#include "operators/state/calls.h"

struct duplicates {
    struct stage_chunk *c;
    const struct call_rules *rules; /**< without timers, a key is kept for ever */
    uint64_t within_ms;
    int64_t missed_ms;   /**< as in struct lag; 0 with event time */
    bool drops_missed;   /**< a record that may have come within the time is a duplicate */
    uint64_t reached_ms; /**< as that of struct calls */
};

void duplicates_init(struct duplicates *d, struct stage_chunk *c, const struct call_rules *rules);

/**
 * Run a key's records, and set the fields of the key that calls.c sets. Its state borrows nothing
 * afterwards. The groups borrow the records until the chunk is run.
 * @return as stage_ops.run
 */
int duplicates_run(struct duplicates *d, struct call_key *k, const struct call_record *records,
                   struct error *e);
