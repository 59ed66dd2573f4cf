/*
 * A folder that outputs write to: which store owns it, and where unpublished files wait.
 *
 *     dir/part-1a2b3c4d-0000000007-0000.json      published
 *     dir/day=2024-05-13/part-...                 the same in a partition
 *     dir/.tidemill-1a2b3c4d/STORE                the store's whole id: it proves that this is the
 *                                                 folder that the store wrote to; and the mark
 *     dir/.tidemill-1a2b3c4d/<temporary files>    prepared, not yet published
 *
 * 1a2b3c4d are the first 8 hex digits of the store's id. If STORE is missing although the store has
 * written here, the folder is refused: it was emptied, or is not mounted. So is a folder with part
 * files of another store, or of an epoch that this store has not committed, because results would
 * mix.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/disk.h"
#include "base/error.h"
#include "pipeline/output/files/adoption.h"
#include "pipeline/output/mark.h"
#include "pipeline/state/store.h"

#define PART_NAME_MAX        128
#define HIDDEN_PREFIX        ".tidemill-"
#define REMOTE_HIDDEN_FOLDER ".tidemill-mark" /* of connectors/files/output/remote_folder.c */
#define STORE_FILE           "STORE"
#define STORE_ID_BYTES       16 /* hex digits */
#define STORE_BYTES_MAX      4096

struct batch_ids;
struct folder_lock;

struct target {
    const struct disk *disk;
    char *folder;
    char *hidden; /**< folder/.tidemill-<store8> */
    uint64_t store_id;
    char store8[STORE8_BYTES + 1];
    struct adoption *adoption;   /**< other stores whose files may stay; or NULL */
    const struct batch_ids *ids; /**< NULL: no mark is used (output/files/folder_mark.h) */
    struct folder_lock *lock;    /**< NULL: the folder is not locked */
    struct mark_link link;       /**< of the next part, if jobs read the folder */
};

struct target target_of(const struct disk *disk, const char *folder, uint64_t store_id);
void target_deinit(struct target *t);
/** A local target that is unlocked and freed at the end of its block. */
#define OWNED_TARGET __attribute__((cleanup(target_deinit))) struct target

/**
 * Claim the folder for the store, or check that it still is the store's. The first time, this notes
 * in META that the store is about to write here, makes the folder, the hidden folder and STORE, and
 * notes that this is done. Each step is synced.
 * @param store        where the note is; NULL: no note is made
 * @param epoch        newest committed epoch of the store
 * @param prefix       NULL: part files of other stores are refused. Else the folder may be shared,
 *                     and only its folders prefix-TIME are checked, for this store's part files
 *                     that are newer than `epoch`
 * @return 0, MILL_EREFUSED, MILL_EIO, MILL_ENOSPC, MILL_ESYNC
 */
int target_open(struct target *t, struct store *store, uint64_t epoch, const char *prefix,
                struct error *e);

/**
 * Look for files of other stores, also in partitions. With --adopt, their stores are adopted.
 * @return 0; MILL_EREFUSED: a file belongs to a store that is not adopted; or a disk error
 */
int target_find_others(const struct target *t, struct error *e);

/** Check that STORE is there and has the store's id. @return 0, or MILL_EREFUSED */
int target_check(const struct target *t, struct error *e);

/** Call this after a failure in the folder. If the folder itself is gone, the error says so, and
 *  how to go on.
 *  @param rc  the failure's code. @return rc, or MILL_EREFUSED instead of MILL_ENOENT */
int target_explain(const struct target *t, int rc, struct error *e);

/** Note in a batch that the folder is about to be claimed. The next start then makes a missing
 * STORE. */
void target_note_into(const struct target *t, struct store_batch *batch);
/** Claim the folder, whatever META says. @param store  as for target_open */
int target_claim(struct target *t, struct store *store, struct error *e);

/**
 * Called for each folder that the store has written to; a nonzero result ends the walk.
 * @param folder borrowed
 */
typedef int (*target_fn)(void *context, const char *folder);
int target_each(struct store *store, target_fn fn, void *context, struct error *e);

/** Whether a temporary file is still needed. */
typedef bool (*target_keep_fn)(void *context, const char *name);
/** Removes the temporary files that `keep` rejects: epochs that were never committed left them. */
int target_clean_up(struct target *t, target_keep_fn keep, void *context, struct error *e);

/** Path of a file in the hidden folder. @owns the caller */
char *target_hidden_path(const struct target *t, const char *name);

/**
 * The next part's extension, with the link if there is one: "after5.size120.json".
 * @param bytes  of the part before compression
 * @owns the caller
 */
char *target_linked_extension(const struct target *t, const char *extension, uint64_t bytes);
/** @return false: the name has no link */
bool target_parse_link(const char *name, uint64_t *after, uint64_t *bytes);

/** part-<store8>-<epoch>-<seq>.<extension>. A link's number takes the place of the epoch. */
void target_part_name(const struct target *t, uint64_t epoch, uint32_t seq, const char *extension,
                      char name[PART_NAME_MAX]);
/** Parses a part file's name. @return false if the name is not that of a part file */
bool target_parse_part(const char *name, char store8[STORE8_BYTES + 1], uint64_t *epoch);

/**
 * Remove the part files of epochs after `epoch`: an older store will write them again.
 * @param aside a new folder that they are moved to; NULL: they are deleted
 * @param count out: the number of files
 */
int target_remove_later(const struct target *t, uint64_t epoch, const char *aside, uint64_t *count,
                        struct error *e);

/** @return 1 if target_remove_later would remove a file; 0; or a disk error */
int target_has_later(const struct target *t, uint64_t epoch, struct error *e);

/** Remove what a store wrote to a folder (--fresh): its part files, the folders of
 *  save_as_text_files if nothing else is in them, and the hidden folder.
 *  @param aside  a folder that they are moved to, on any file system; NULL: they are deleted */
int target_remove(const struct disk *disk, const char *folder, uint64_t store_id, const char *aside,
                  struct error *e);
/** Returns the bytes of the files that target_remove would take, as far as they can be listed. */
uint64_t target_measure(const struct disk *disk, const char *folder, uint64_t store_id);
