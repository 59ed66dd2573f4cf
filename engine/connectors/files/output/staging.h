/*
 * Publishes the files of a spool (output/forms/spool.h) in a folder. There may be many, and no
 * rename moves them all. So they are first staged in the hidden folder:
 *
 *     PREFIX.0, PREFIX.1, ...   the files, under names that no reader's pattern matches
 *     PREFIX.list               a line for each: the path that it is to get
 *
 * The list gets its name last. From then on, a staged file that is missing has been moved, so a
 * part that a reader has taken away is never written again.
 *
 * @thread the one that publishes
 */
#pragma once

#include "pipeline/output/files/target.h"
#include "pipeline/output/output.h"

struct old_parts;

struct staging {
    const struct target *target;
    const char *prefix; /**< a path in the hidden folder */
    /** Give a staged file its name, of which the folder exists. Nothing needs to be synced. */
    int (*move)(const struct disk *disk, const char *from, const char *to, struct error *e);
    struct old_parts *old_parts; /**< counts the files that are written; or NULL */
};

/** @return 1: the files are staged; 0: they are not; or an error of the disk */
int staging_exists(const struct staging *s, struct error *e);
/** Write the files, and sync them. @param epoch  names them
 *  @return as spool_convert. After a failure, what was written is removed */
int staging_write(const struct staging *s, const struct publication *p, uint64_t epoch,
                  struct error *e);
/** Move the files that are still there, and sync their folders. */
int staging_move(const struct staging *s, struct error *e);
/** Remove the list. */
int staging_forget(const struct staging *s, struct error *e);
