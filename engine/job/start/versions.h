/*
 * The last texts of a job's script that the store keeps, the newest first, each with its modules
 * and the values of --set, --option and --allow. A start from any of them is a start of a known
 * script, whatever has become of its file.
 *
 * Texts with the same modules are one version. So a text that comes back (an undo) moves to the
 * front, and other values for the newest text replace its values. The text with the replaced values
 * is kept aside, until another text comes.
 *
 * The keys are "text" 0 to "text" 9 of META. Other values do not make a new version, so they bring
 * no probation, and are written with the next epoch that is stored anyway. A store of 0.1.0 has two
 * texts, without values.
 *
 * @thread the main thread
 */
#pragma once

#include <stdint.h>

#include "base/error.h"
#include "job/start/data_folder.h"
#include "pipeline/script/source_text.h"
#include "pipeline/state/meta.h"
#include "pipeline/state/store.h"

#define VERSIONS_KEPT 10

/**
 * @param slot  0: the newest
 * @param text  out: initialised. What an older version of the program did not store is not known
 * (source_text.h)
 * @return 0, MILL_ENOENT: the slot is empty; MILL_ECORRUPT, MILL_EIO
 */
int versions_read(struct store *store, uint8_t slot, struct source_text *text, struct error *e);

/** As versions_read, for a text under any key of META. */
int version_read(struct store *store, struct store_key key, struct source_text *text,
                 struct error *e);
/** @return 0, MILL_ELIMIT */
int version_put(struct store_batch *batch, struct store_key key, const struct source_text *text,
                struct error *e);

/** Look for a text by its hash. @param slot  out: where it is; VERSIONS_KEPT: it is not kept
 *  @return 0, MILL_ECORRUPT, MILL_EIO */
int versions_find(struct store *store, uint64_t hash, uint8_t *slot, struct error *e);

/** Add to a batch that this text is the newest. @param epoch  the batch's
 *  @return 0, MILL_ELIMIT, MILL_EIO */
int versions_commit_into(struct store *store, struct store_batch *batch,
                         const struct source_text *text, uint64_t epoch, struct error *e);

/**
 * Read the newest text with the values that it had before they last changed.
 * @param text  out: initialised; its first_epoch is the first epoch that ran without those values
 * @return as versions_read
 */
int versions_read_values_before(struct store *store, struct source_text *text, struct error *e);
/**
 * Make a batch record that no change of values is left to undo. Call after versions_commit_into.
 */
void versions_forget_values(struct store_batch *batch);

/**
 * Make a batch record where a text's values came from, if they differ from the newest text's.
 * @param is_reloaded  by a reload or a repair, so that no command line of a start has them
 * @return 0, MILL_ECORRUPT, MILL_EIO
 */
int versions_note_origin(struct store *store, struct store_batch *batch,
                         const struct source_text *text, bool is_reloaded, struct error *e);
/** Whether the newest text's values came by a reload or a repair. false if that cannot be read. */
bool versions_has_reloaded_values(struct store *store);

/**
 * Read a text by the number that users give.
 * @param number  1: the newest
 * @return 0; MILL_EINVAL: there is no such version; MILL_ECORRUPT, MILL_EIO
 */
int versions_get(const struct data_folder *d, uint32_t number, struct source_text *text,
                 struct error *e);

/**
 * As versions_get, for a data directory that no engine uses.
 * @return also MILL_EINVAL: the directory has no store; or an error of opening it
 */
int versions_read_stored(const char *data_folder, uint32_t number, struct source_text *text,
                         struct error *e);
