/*
 * An edit of state (pipeline/stage/edit/state_edit.h) is a separate batch, which reads nothing and
 * runs no stage. It takes the next number, and is one synced write. Its record in the past has its
 * text, so a fork repeats it.
 *
 *     PAST_EDIT   the blob of the text u64, the operator that was named as a string, and the job's
 *                 identities
 *
 * An edit cannot be part of a batch with input: stages read the store, so they would need to see
 * the edit before its commit. A write between two batches would be in the store before the journal
 * has it.
 *
 * @thread the owner of the data directory, between two epochs
 */
#pragma once

#include "job/epoch/driver.h"
#include "job/past/batch_record.h"
#include "pipeline/stage/edit/state_edit.h"

/**
 * Commit an edit. An edit that changes no key takes no batch, unless it adds members to the store.
 * @param d  the driver that uses the data directory, with nothing filled ahead; or NULL. If the
 *           write fails, its commit.result is COMMIT_UNKNOWN, and the driver cannot continue
 * @return 0; as state_edit_build; MILL_EREFUSED in a cluster; MILL_ENOSPC, MILL_ESYNC
 */
int edit_batch_commit(struct data_folder *data, struct driver *d, const struct state_edit *edit,
                      struct state_edit_result *result, struct error *e);

/**
 * In a fork: as edit_batch_commit, for a record that has PAST_EDIT.
 * @param blobs a data directory with the edit's text
 * @return also MILL_ENOENT: the text is gone
 */
int edit_batch_repeat(struct data_folder *data, struct driver *d, const struct past_batch *b,
                      const char *blobs, struct state_edit_result *result, struct error *e);

/** Returns the batch that edit_batch_commit_rows would commit now. */
struct output_epoch edit_batch_next(const struct driver *d);
/**
 * Commit a batch that runs nothing, and only has one manifest of a remote output. A fork passes it.
 * @param d  as for edit_batch_commit, but not NULL
 * @param manifest  of the next number
 * @return 0; MILL_ENOSPC, MILL_ESYNC
 */
int edit_batch_commit_rows(struct driver *d, struct output *o, struct slice manifest,
                           struct error *e);

/** @return 0; MILL_EREFUSED: the store belongs to an instance of a cluster */
int edit_batch_check_alone(struct store *store, struct error *e);
/** Set the error that refuses an edit in a cluster. @return MILL_EREFUSED */
int edit_batch_refuse_cluster(struct error *e);
