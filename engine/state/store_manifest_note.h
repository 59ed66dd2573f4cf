/*
 * Writes the length of the MANIFEST into an open database, and reads it back:
 * state/store_manifest.h.
 */
#pragma once

#include "state/store_database.h"
#include "state/store_manifest.h"

/** Add the note to s->batch, unless the file is being written. */
void store_manifest_note_add(struct rocksdb_store *s);

/** Check what was found against the note of a store that was just opened. One that is refused stays
 *  so. @return 0, MILL_ECORRUPT, MILL_EIO */
int store_manifest_note_check(struct rocksdb_store *s, const struct store_manifest *found,
                              struct error *e);
