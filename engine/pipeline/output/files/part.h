/*
 * Part files hold the rows of one or more epochs. A part file is written to the hidden folder of
 * its target, and synced. Publishing gives the file its final name:
 *
 *     out/.tidemill-1a2b3c4d/epoch-5-0000000007 ──► out/part-1a2b3c4d-0000000007-0000.json
 */
#pragma once

#include "base/hash.h"
#include "pipeline/output/files/target.h"
#include "pipeline/output/output.h"

/* Kinds of manifests. PART: the file gets its final name in the output's folder. FOLDER: it gets
 * that name in a new folder. HELD: the rows stay in an open file (`roll`). */
#define MANIFEST_PART   3
#define MANIFEST_FOLDER 4
#define MANIFEST_HELD   5

/** A hidden file that gets rows. */
struct part {
    const char *name;
    uint64_t offset;   /**< the bytes before this offset are kept */
    XXH3_state_t *sum; /**< checksum state of the kept bytes; NULL for a new file */
};

/**
 * Write rows at part.offset, and sync both the file and its name.
 * @param sum out
 * @return 0, MILL_EREFUSED (the folder was replaced), or a disk error
 */
int part_write(const struct target *t, const struct part *part, struct rows_reader *rows,
               struct rows_sum *sum, struct error *e);

/** Like part_write, but to any path, and without syncing the file's name. */
int part_write_file(const struct disk *disk, const struct part *part, const char *path,
                    struct rows_reader *rows, struct rows_sum *sum, struct error *e);

/**
 * Write the rows of one epoch into a hidden file of their own.
 * @param m of that epoch; gets the file and the description of the rows
 * @param name out: the file's name, which m borrows.
 * @return as part_write
 */
int part_write_epoch(const struct target *t, struct manifest *m, char name[PART_NAME_MAX],
                     struct rows_reader *rows, struct error *e);
/** Returns the extension of a part file's name, for rows of a format. */
const char *part_extension(const char *format);

/** manifest_ops.find_file */
char *part_find_file(const struct output_env *env, const struct manifest *m);

/**
 * Returns the target that a manifest names. For dead letters and late records, the target is in the
 * data folder.
 * @owns the caller
 */
struct target part_target(const struct output_env *env, const struct manifest *m);

/** Join a target that was opened: lock it, and refuse it if a copy of the store has written there,
 *  or has removed files that wait (output/files/folder_mark.h).
 *  @return 0, MILL_EREFUSED, or an error of the disk or the store */
int part_join_target(struct target *t, const struct output_env *env, struct error *e);

/** Whether the manifest's file is a spool: connectors/files/output/spool_part.h. */
bool part_is_spool(const struct manifest *m);
/** "out/part-..." or "out/words-TIME/part-...". @owns the caller */
char *part_published_path(const struct manifest *m);

/**
 * Give a manifest's file its final name. Does nothing if the file has that name already.
 * @param to path
 * @return 0, MILL_EREFUSED, MILL_ECORRUPT, or a disk error
 */
int part_publish(const struct publication *p, const struct target *t, const char *to,
                 struct error *e);
/**
 * Runs the checks of part_publish, before anything is renamed.
 * @return 1: go on; 0: the file is published already; or an error of part_publish
 */
int part_begin_publishing(const struct publication *p, const struct target *t, const char *to,
                          struct error *e);
/** Syncs the folder of `name`, and then removes `other`, a second name of the same file. */
int part_drop_other_name(const struct disk *disk, const char *name, const char *other,
                         struct error *e);
