/*
 * Saves rows of a target before a job overwrites or deletes them, after a restore or a reset. The
 * job has forgotten them, and if their input is gone, the target has the only copy.
 *
 * The file is repairs/saved-HASH.jsonl, with a row on each line. HASH is that of the rows, so
 * a sync that begins again replaces the file only with the same rows. The job never deletes it.
 *
 * @thread publishing
 */
#pragma once

#include "pipeline/output/sync/sync_file.h"

/** All zero: not open. */
struct sync_saved {
    struct sync_file file;
    uint64_t count;
    uint64_t hash; /**< a sum, since a target gives its rows in any order */
};

/** @param scratch  the path that the file has until it is complete. @owns takes `scratch` */
int sync_saved_open(struct sync_saved *s, const struct disk *disk, char *scratch, struct error *e);
/** @param row  JSON. @return 0, or a disk error */
int sync_saved_add(struct sync_saved *s, struct slice row, struct error *e);
/** Move the file into `folder`, durably. @param path  out: its new path, which the caller owns */
int sync_saved_keep(struct sync_saved *s, const char *folder, char **path, struct error *e);
/** Removes a file that was not kept. */
void sync_saved_close(struct sync_saved *s);
