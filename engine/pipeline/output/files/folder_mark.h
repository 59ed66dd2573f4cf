/*
 * The mark of a folder: the newest committed epoch with rows for the folder, and that epoch's id
 * (output/batch_ids.h). Copies of a data directory use the same hidden folder and the same names.
 * The mark tells a copy that the files there belong to another copy.
 *
 * The mark is the second line of STORE: "EPOCH ID FLAG CHECKSUM". It is written in place after a
 * commit, without a sync. So it may be old, torn or missing, which causes no refusal. It is never
 * too new.
 *
 * A start removes the temporary files, and cuts off the rows, that its store has not committed.
 * They may belong to a copy that was killed before it could write its mark, and that copy would
 * take a missing file for published. So the start first sets the flag "swept", with a sync. While
 * the flag is set, a missing file of an epoch after the mark is refused.
 *
 * A rewind is a --publish-again that removes later results. Each has one more line of the same
 * form: the first epoch that was removed, and the key of the run that went on. A store that has
 * that epoch but not that key has lost results, and cannot compute them again.
 *
 * Unless they say otherwise, the functions do nothing for a target without `ids`.
 */
#pragma once

#include "pipeline/output/files/target.h"
#include "pipeline/output/output.h"

struct folder_mark {
    uint64_t epoch; /**< 0: the folder has no mark */
    uint64_t id;
    bool is_swept;
};

/** Give the target its `ids`, and keep other processes out until target_deinit.
 *  @return 0, MILL_EREFUSED */
int folder_mark_lock(struct target *t, const struct output_env *env, struct error *e);
/** @return 0; MILL_EREFUSED: a job on a copy of the store is running in the folder */
int folder_mark_check_unused(const struct disk *disk, const char *folder, uint64_t store_id,
                             struct error *e);
/** @return 0; MILL_EREFUSED: a copy of the store has written to the folder; or a disk error */
int folder_mark_check(const struct target *t, struct error *e);
/** Call this after an epoch with rows for the folder was committed. If writing the mark fails, it
 * is written when the rows are published. */
void folder_mark_committed(const struct target *t, uint64_t epoch);

/** Call this before a manifest's file gets its final name. @return as folder_mark_check */
int folder_mark_publish(const struct target *t, const struct manifest *m, struct error *e);
/**
 * Call this if a manifest's file is missing from the hidden folder.
 * @param to the path that the file was to get
 * @return 0: it was published; else as folder_mark_check
 */
int folder_mark_missing(const struct target *t, const struct manifest *m, const char *to,
                        struct error *e);

/**
 * Call this before removing rows that the store has not committed.
 * @return 0, or a disk error
 */
int folder_mark_sweep(const struct target *t, struct error *e);
/** Calls target_clean_up, after folder_mark_sweep if that is needed. Also works without `ids`. */
int folder_mark_clean_up(struct target *t, target_keep_fn keep, void *context, struct error *e);

/**
 * Reads the mark, also without `ids`.
 * @param mark out: all zero if there is no mark.
 * @return 0, or a disk error
 */
int folder_mark_read(const struct target *t, struct folder_mark *mark, struct error *e);
/** Replaces the mark, whatever it is, because the user has decided that this store goes on. */
int folder_mark_take_over(const struct target *t, struct error *e);

/** Call this before removing the results from the run's first epoch on. It needs no `ids`. */
int folder_mark_rewind(const struct target *t, struct batch_ids_run run, struct error *e);
/** Warns if a copy has written an epoch that this store has too, and no rewind tells of it: 0.4.0
 *  noted none. @param epoch  of the copy's mark */
void folder_mark_warn_of_copy(const struct target *t, uint64_t epoch);
/** Warns of rewinds that have removed results of this store, and gives the current run's key to all
 *  that the store does not know. So each start warns until a run has committed. */
int folder_mark_follow_rewinds(const struct target *t, struct error *e);
