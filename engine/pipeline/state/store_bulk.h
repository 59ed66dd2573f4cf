/*
 * Large changes go into RocksDB as finished files. Through its log and a memtable they would be
 * copied three times more, to end in the same file.
 *
 * A batch must still take effect whole or not at all:
 *
 *     store_bulk_write    a file for each family with large changes, synced
 *     store_bulk_note     the rest of the batch names the files; once that is in the log, the
 *                         batch has taken effect
 *     store_bulk_ingest   RocksDB takes the files in; a second write removes the note
 *     store_bulk_remove   removes our names of the files
 *
 *     default family:  "bulk"  ->  for each file: u8 family, u64 number
 *
 * The file of PARTS has only its puts; its removals are with the rest.
 *
 * No other write comes between the note and its removal. So opening a store that has a note takes
 * the files in, perhaps a second time, which does no harm. A batch that is one file needs no note.
 *
 * @thread any; store_bulk_note and store_bulk_ingest with s->writing held
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "pipeline/state/sorted_changes.h"
#include "pipeline/state/store_database.h"

/** The files of one batch. */
struct store_bulk {
    uint64_t numbers[STORE_FAMILY_COUNT]; /**< in the files' names; 0: the family goes to the log */
    uint32_t count;
    size_t rest_bytes;    /**< of the batch, for the log */
    bool is_state_recent; /**< STATE goes to neither a file nor the log: recent/recent.h */
    bool is_unbounded;    /**< its one file may have any size */
    bool is_compressed;   /**< its files are, whatever the job */
};

static inline bool store_bulk_is_all(const struct store_bulk *bulk)
{
    return bulk->count == 1 && bulk->rest_bytes == 0 && !bulk->is_state_recent;
}

/**
 * Write the files that a batch is large enough for: usually no file at all. The store does not
 * change.
 * @return 0, or as store_write; then no file is left
 */
int store_bulk_write(struct store_bulk *bulk, struct rocksdb_store *s, const struct store_batch *b,
                     bool is_state_recent, struct error *e);

bool store_bulk_is_worth_a_file(const struct rocksdb_store *s, enum store_family f, size_t bytes);
/** Write one file. @return as store_write; store_bulk_remove removes what is left */
int store_bulk_write_file(struct store_bulk *bulk, struct rocksdb_store *s, enum store_family f,
                          sorted_change_fn next, void *context, struct error *e);

/** Add the note to s->batch. */
void store_bulk_note(const struct store_bulk *bulk, struct rocksdb_store *s);

/** Give RocksDB the files, and add the removal of the note to s->batch. @return as store_write */
int store_bulk_ingest(const struct store_bulk *bulk, struct rocksdb_store *s, struct error *e);

/** Removes the files, once no note names them. A file that cannot be removed stays until the next
 * start. */
void store_bulk_remove(const struct store_bulk *bulk, const struct rocksdb_store *s);

/**
 * On opening: finds the files that a note names, if there is a note. Removes all other bulk files.
 * @return 0, MILL_ECORRUPT, MILL_EIO
 */
int store_bulk_find(struct store_bulk *bulk, struct rocksdb_store *s, struct error *e);
