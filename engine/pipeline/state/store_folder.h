/*
 * A RocksDB's folder before it is opened. RocksDB creates files when it is asked to open a database
 * that does not exist. And if the file CURRENT is missing, RocksDB treats the folder as empty and
 * removes the data in it.
 */
#pragma once

#include <stdbool.h>

#include "base/error.h"
#include "base/text.h"

struct store;

/**
 * Checks that a database exists, or can be created.
 * @param create  true: make the folder, and those above it, when there is no database
 * @return 0; MILL_ENOENT when there is no database and create is false (nothing was made);
 *         MILL_ECORRUPT when there is data without its CURRENT; MILL_EIO; MILL_ENOSPC; MILL_ESYNC
 */
int store_folder_prepare(const char *path, bool create, struct error *e);

/** Remove the files LOG and LOG.old.*, in which earlier versions let RocksDB write notes. A file
 * that cannot be removed stays until the next start. */
void store_folder_remove_notes(const char *path);

/** Syncs the logs that RocksDB has read. @return 0, MILL_EIO, MILL_ESYNC */
int store_folder_sync_logs(const char *path, struct error *e);

/** Like store_folder_sync_logs, for one log. */
int store_folder_sync_log(const char *path, struct error *e);

/** Move all that an open RocksDB has in its logs into its tables, so that the next opening has
 *  little to read. What others write meanwhile may stay in the log. @return as store_write */
int store_folder_settle(struct store *base, struct error *e);

/**
 * Settle a small store, merge each family's tables and empty the cache, so that it keeps only what
 * is live. A large store is left alone: that would take long, and its own limits do the same often
 * enough. So is a store whose disk is nearly full, because a merge needs room.
 * @return as store_write
 */
int store_folder_tidy(struct store *base, struct error *e);

/** Let an open RocksDB begin another log, so that store_copy links all that it has written. That
 *  works if STORE_META was written since its last flush. @return as store_write */
int store_folder_begin_log(struct store *base, struct error *e);

/** Whether the disk has so much room that the store's tables may take several times their size. */
bool store_folder_has_room(const char *path);

/** As store_open_rocksdb, for a copy that is read and thrown away: no table is written again. */
int store_folder_open_scratch(const char *path, struct store **result, struct error *e);

/** Add the names of the files `*.sst` that an open RocksDB uses. */
void store_folder_list_tables(struct store *base, struct texts *tables);
