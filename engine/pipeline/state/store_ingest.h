/*
 * Files that we write and RocksDB takes in ("ingests"): the settings for them that its C interface
 * lacks.
 */
#pragma once

#include <rocksdb/c.h>
#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Enables ingestion in a database's options. Call it before the database is opened. */
void store_ingest_allow(rocksdb_options_t *database);

/** A writer that leaves its file in the page cache, where the next epoch looks for it.
 *  @owns the caller */
rocksdb_sstfilewriter_t *store_ingest_writer(const rocksdb_options_t *family);

/**
 * Make a finished file the newest file of a family. The file keeps its name and its bytes: RocksDB
 * gives it a second name, or copies it. Nobody may write to the database meanwhile.
 * @param is_numbered  the file gets a sequence number also if it overlaps nothing. Level 0 is
 * ordered by these. But on the last level RocksDB writes such a file again, only to clear its
 * number
 * @return NULL, or RocksDB's text; then the database may have the file when it is opened again
 */
char *store_ingest(rocksdb_t *db, rocksdb_column_family_handle_t *family, const char *path,
                   bool is_numbered);

#ifdef __cplusplus
}
#endif
