/*
 * The changes of STATE that RocksDB's tables do not have yet, on disk: a record for each write.
 *
 *     REDO:  nine bytes 0xff, number u64  ->  0 u8, the changes
 *                                         or  1 u8, size u64, checksum u64 of changes-NUMBER
 *                                         or  2 u8, a zstd frame of the changes
 *                                         or  3 u8, as 1, and the file has such a frame
 *
 *     a change:  key size u32 (+ 0x80000000: a removal), value size u32, key, value
 *
 * A record's changes are sorted by key. The record is written with the rest of its batch, and its
 * file is synced before that. Earlier releases have the family too, so they open the store, and
 * then refuse its format by its number.
 *
 * A large record is a file, because RocksDB would copy it three times, write it twice, and checksum
 * it slowly. A small record is not, because a file costs two more syncs in each commit. It
 * is packed instead: such records are most of what a quiet job writes. If it is still large then,
 * it is a packed file.
 *
 * @thread any, with s->writing held
 */
#pragma once

#include <stdint.h>

#include "base/error.h"
#include "pipeline/state/sorted_changes.h"
#include "pipeline/state/value_codec.h"

/** The prefix of the log's keys. Walks over REDO end there. */
#define CHANGE_LOG_PREFIX       "\xff\xff\xff\xff\xff\xff\xff\xff\xff"
#define CHANGE_LOG_PREFIX_BYTES (sizeof CHANGE_LOG_PREFIX - 1)

struct change_log {
    uint64_t next;      /**< the number of the next record; a failed write's number is not reused */
    uint64_t older_end; /**< earlier records were set aside; 0: no record was */
    uint64_t bytes;     /**< of the records that were not set aside, before packing */
    uint64_t *files;    /**< numbers of the records' files, ascending */
    uint32_t file_count;
    uint32_t file_capacity;
    bool is_quiet; /**< the last record was so small that the job has time to pack */
    struct value_codec codec;
};

struct rocksdb_store;

typedef void (*change_log_fn)(struct rocksdb_store *s, const struct sorted_changes *changes);

/**
 * On opening: give each record to a function, and remove the files that no record names.
 * @return 0, MILL_ECORRUPT, MILL_EIO, MILL_ESYNC
 */
int change_log_open(struct change_log *l, struct rocksdb_store *s, change_log_fn fn,
                    struct error *e);
void change_log_close(struct change_log *l);

/** Add a record to s->batch. @return as store_write; after an error nothing was added */
int change_log_add(struct change_log *l, struct rocksdb_store *s,
                   const struct sorted_changes *changes, struct error *e);

/** Sets all records aside as the older records. The log must not have older records yet. */
void change_log_set_aside(struct change_log *l);
static inline bool change_log_has_older(const struct change_log *l)
{
    return l->older_end != 0;
}
/** Add the removal of the older records to s->batch. */
void change_log_remove_older(const struct change_log *l, struct rocksdb_store *s);
/** Call this after the removal was written. A file that cannot be removed stays until the next
 * start. */
void change_log_removed_older(struct change_log *l, const struct rocksdb_store *s);

/** Link or copy the log's files into a copy of the store, and sync its folder. @return 0,
 * MILL_ENOSPC, MILL_EIO, MILL_ESYNC */
int change_log_copy(const struct change_log *l, const struct rocksdb_store *s, const char *folder,
                    struct error *e);
