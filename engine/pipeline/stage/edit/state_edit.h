/*
 * An edit of state: JSON lines (state_lines.h) become changes of the store. --set and --delete are
 * edits of one line. The same lines and the same store give the same changes, so a fork repeats an
 * edit from its text.
 *
 *     lines ─► edit_lines.h: what each is about ─► sorted by key ─► edit_keys.h: the changes
 *
 * An import numbers the places of values again. It does not raise the job's batch number to the
 * export's, because backlogs are limited by batch numbers.
 *
 * Stages look up no pane beyond the largest known time. So the latest pane that an edit writes is
 * stored as the largest time of the watermark with the number 0, which no event_time() has.
 *
 * @thread any; no epoch runs
 */
#pragma once

#include "pipeline/stage/edit/state_lines.h"
#include "pipeline/state/epoch_record.h"
#include "pipeline/state/store.h"

/** An edit is a single write, so all its changes are in memory at once. */
#define STATE_EDIT_BYTES_MAX ((size_t)256 << 20)

struct state_edit_result {
    uint64_t set_count;     /**< of keys */
    uint64_t deleted_count; /**< of keys that had a state */
    bool has_members;       /**< the store had no members, and takes them from the lines */
    struct buffer summary;  /**< one phrase */
    struct buffer remarks;  /**< lines for the person */
    struct buffer states;   /**< a line for each state of the job: its kind, a blank, its name */
    char *unfit;            /**< with `recorded`: a phrase about the lines left out; or NULL */
};

void state_edit_result_init(struct state_edit_result *r);
void state_edit_result_deinit(struct state_edit_result *r);

/**
 * Add the changes to a batch. If no job has run on the store, the store takes the members and times
 * of an export, as if it belonged to the exporting job.
 * @param record  of the epoch that commits the changes; its times are set here
 * @return 0; MILL_EINVAL: the message has a line for each of the first wrong lines; MILL_ELIMIT,
 *         MILL_ECORRUPT, MILL_EIO
 */
int state_edit_build(const struct state_edit *edit, struct store *store,
                     struct epoch_record *record, struct store_batch *batch,
                     struct state_edit_result *result, struct error *e);
