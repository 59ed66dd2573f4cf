/*
 * What --fresh keeps of a job whose data may be the only copy (fresh.h):
 *
 *     before-fresh/                a data directory, which `tidemill restore` accepts
 *     before-fresh/results/NAME/   what the job wrote to a folder, with its hidden folder
 *
 * All moves into setting-aside/ first, which then replaces before-fresh/. setting-aside/ is made
 * before FRESH. So if a start finds FRESH without that folder, nothing is left that must be kept.
 *
 * Owner: the holder of the lock of the data directory.
 */
#pragma once

#include "base/text.h"
#include "job/start/data_folder.h"

#define SET_ASIDE_FOLDER "before-fresh"

/** A store, and the folders that it has written to. */
struct set_aside_results {
    uint64_t store_id;
    struct texts folders;
};

/**
 * Make setting-aside/. Nothing else changes.
 * @return 0; MILL_EREFUSED: the results do not fit, or before-fresh/ is in use; a disk error
 */
int set_aside_begin(struct data_folder *d, const struct set_aside_results *results,
                    struct error *e);
/** @return 1: setting-aside/ is there; 0; a disk error */
int set_aside_has_begun(const struct data_folder *d, struct error *e);
/** Remove setting-aside/, with all that has moved there. */
int set_aside_cancel(struct data_folder *d, struct error *e);
/**
 * Move all, replace before-fresh/, and log where things are. It may be repeated after a kill.
 * @param entries  of the data directory, to be moved; ends with NULL
 */
int set_aside_finish(struct data_folder *d, const char *const *entries,
                     const struct set_aside_results *results, struct error *e);

/** Log that before-fresh/ stays, if it is there. */
void set_aside_report_earlier(const struct data_folder *d);
/** Delete before-fresh/, and log that. @return 0; MILL_EREFUSED: it is in use; a disk error */
int set_aside_discard_earlier(struct data_folder *d, struct error *e);
