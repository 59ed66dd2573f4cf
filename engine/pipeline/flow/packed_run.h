/*
 * Sorted entries of a shuffle, packed for another instance of a cluster. merge.h reads them where
 * they are, so the receiver neither copies nor sorts them.
 *
 *     varints: input << 5 | has_times << 4 | kind, has_position << 12 | key group, key size, len,
 *              [order, origin], [position: 3 numbers]
 *     key
 *     f64, or `len` bytes
 *
 * A record with a time travels as the msgpack array [time, input, value]. Parsed fields stay
 * behind.
 *
 * Order and origin travel only where they are times. Otherwise they mean nothing to the
 * receiver, which keeps equal keys in the order in which they came. A record's position travels for
 * the stages that order ties by it.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "pipeline/flow/run_file.h"

struct packed_run {
    uint32_t shard;
    struct slice entries;
};

/** What travels with an entry, beside its key and value. */
enum { PACKED_TIMES = 1, PACKED_POSITION = 2 };

/** @param into  its maximum size must leave room for the entry  @param extras  PACKED_ bits */
void packed_run_add(struct buffer *into, const struct shuffle_entry *entry, unsigned extras);

/** Take the first entry off a run. It borrows the run's bytes.
 *  @return 1, 0 at the end, or MILL_ECORRUPT */
int packed_run_next(struct packed_run *run, struct shuffle_entry *entry, struct error *e);
