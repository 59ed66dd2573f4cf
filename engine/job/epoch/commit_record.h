/*
 * The write that commits an epoch. An epoch has taken effect exactly when its record is in the
 * store, so the record and all that the epoch changes go into one write. Every kind of epoch ends
 * here: a job's, an edit of state, the takeover of a repair, and a cluster's backup.
 *
 * @thread the one that may write to the store
 */
#pragma once

#include "job/start/data_folder.h"

enum commit_result { COMMIT_NOT_DONE, COMMIT_DONE, COMMIT_UNKNOWN };

enum commit_kind {
    COMMIT_SYNCED,
    /** In a fork, whose store a crash discards. Its record gives the epoch's number and times. */
    COMMIT_UNSYNCED,
    /** Synced, but a cluster's transaction and another write follow. The failpoints count epochs,
     *  so only that write has them. */
    COMMIT_PROVISIONAL,
};

/**
 * Add an epoch's record to the batch of its changes, and write the batch. The caller then notes the
 * epoch with data_folder_committed.
 * @param record  NULL: the epoch is unstored, and the batch has no rows to publish
 * @return COMMIT_UNKNOWN: the store must be opened again. `e` is set unless the epoch is committed
 */
enum commit_result commit_record(const struct data_folder *data, const struct epoch_record *record,
                                 struct store_batch *batch, enum commit_kind kind, struct error *e);
