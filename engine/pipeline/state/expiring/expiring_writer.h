/*
 * Gathers the entries that one epoch adds to a shard, and writes them as slices.
 *
 * A slice stays until its last entry is gone. So entries that have a far longer time left than the
 * others, as those of a device with a wrong clock, go into a slice of their own.
 *
 * @thread one at a time
 */
#pragma once

#include "pipeline/state/expiring/expiring_index.h"

/** One for each factor of four in the time that is left. */
#define EXPIRING_OPEN_MAX 32

struct expiring_open;

/** The caller sets the fields before `open`; the rest is zero. */
struct expiring_writer {
    struct expiring_place place;
    struct expiring_note note; /**< follows what is written; the caller writes it */
    uint64_t epoch;
    uint64_t now_ms; /**< no entry is earlier */
    bool packs;
    struct expiring_index *index; /**< gets the slices; becomes NULL when it has no room */

    struct expiring_open *open[EXPIRING_OPEN_MAX];
    struct value_codec codec;
};

void expiring_writer_deinit(struct expiring_writer *w);
/** @param entry  is copied; at most EXPIRING_ENTRY_BYTES_MAX, and one for each key
 *  @param hides  a slice is known to have a value of the key */
void expiring_writer_add(struct expiring_writer *w, const struct expiring_entry *entry, bool hides,
                         struct store_batch *batch);
/** Write the slices that are still open. */
void expiring_writer_flush(struct expiring_writer *w, struct store_batch *batch);
