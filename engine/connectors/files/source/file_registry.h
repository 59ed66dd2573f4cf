/*
 * The files that a source knows, and what a listing of its folder changes about them.
 *
 * A listing is taken in three steps, because only opening a file tells whether it is still the
 * known one, and new files are numbered only after that:
 *
 *     match ──► next_check* (the caller opens each: accept, retire, block) ──► move* ──► finish
 *
 * - A file with a known identity is the known one, whatever its name: a renamed file is not new.
 * - A file that was read is checked if its size or time changed.
 * - Its content may be in a file with another identity now (file_recognize.h). Then it moves there.
 * - Unknown files, and files that were written again, get the next serial numbers, in the order of
 *   the listing: by (mtime, name).
 * - A missing file is forgotten after FILE_FORGET_MS, a file that was written again after ten
 *   minutes. A listing without any files does not count: the folder may not be mounted.
 * - What was read of a file counts as lost when the file is forgotten, skipped or read again.
 * - Two names of one file are one file. The first name in the listing counts.
 *
 * Pure: no files, no clock. Owner: one file source. Pointers to files hold until the next finish.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "connectors/files/source/file_record.h"
#include "pipeline/source/files/file_list.h"
#include "pipeline/source/files/known_file.h"
#include "pipeline/state/store.h"

#define FILE_FORGET_MS (7ll * 24 * 3600 * 1000)

/** A file whose last change is this much longer ago than still_ms stands still, even if another
 *  machine with another clock writes to it. */
#define FILE_CLOCKS_APART_MS 10000

/** When a listing was taken. */
struct file_moment {
    int64_t now_ms;     /**< the machine's time, for the age of files */
    int64_t elapsed_us; /**< elapsed time, for standing still; > 0 */
    int64_t still_ms;   /**< for how long a file must not change to stand still */
    int64_t offset_ms;  /**< now_ms minus this never jumps: for forgetting */
    bool is_manual;     /**< these are of a manual clock, which the times of files do not follow */
    int64_t frozen_ms;  /**< as in struct source_clock; elapsed_us lacks this time */
};

/** How long ago a file was changed; 0 if the clock cannot tell. */
static inline int64_t file_moment_age_ms(const struct file_moment *when, int64_t mtime_ns)
{
    return when->is_manual ? 0 : when->now_ms - when->frozen_ms - mtime_ns / 1000000;
}

/** For how long a file has not changed. Its own time counts too, so that a restart does not begin a
 *  wait again. */
static inline int64_t file_moment_unchanged_ms(const struct file_moment *when,
                                               const struct known_file *f)
{
    int64_t seen_ms = (when->elapsed_us - f->changed_us) / 1000;
    int64_t age_ms = file_moment_age_ms(when, f->mtime_ns) - FILE_CLOCKS_APART_MS;
    return seen_ms > age_ms ? seen_ms : age_ms;
}

struct file_registry {
    struct known_file *files; /**< by serial, ascending */
    uint32_t count;
    uint32_t capacity;
    struct file_source_record source; /**< what is kept of the source itself */
    bool is_source_dirty;             /**< it is to be written with the next commit */
    bool has_lost;                    /**< so it is; but that alone is no reason for a commit */
    struct file_backlog backlog;      /**< what there is to read; filled after a listing */
    struct file_numbers touched;      /**< indices of files that changed since the last commit */
    bool has_few_touched; /**< no other file is to be written, or has next_... of its own */
    struct file_numbers forgotten; /**< serials that are to be removed from the store */
    bool is_part;                  /**< it has only some files of its source, and forgets none */
    bool has_others;               /**< of a part: other files of the source were listed */

    /* Of a listing, between match and finish. */
    const struct file_list *list;
    struct file_moment when;
    uint32_t *matches; /**< for each listed file: index of the known one, or NEW, or ALIAS */
    uint32_t match_count;
    bool was_moved;  /**< a known file has another identity now: the index is to be built again */
    uint32_t *index; /**< by a hash of inodes: a file's index + 1, 0 is none... */
    uint32_t *older; /**< ...and by a file's index, the next one of that slot */
    uint32_t index_mask;
};

void file_registry_deinit(struct file_registry *r);

/** Read what the store knows. The registry is empty. @return 0, MILL_ECORRUPT, MILL_EIO */
int file_registry_load(struct file_registry *r, uint16_t source, struct store *store,
                       struct error *e) __attribute__((warn_unused_result));

/** @return NULL when no such file is known */
struct known_file *file_registry_find(struct file_registry *r, uint32_t serial);

/** Returns the index of the first file with this serial or a larger one, or else r.count. */
uint32_t file_registry_place(const struct file_registry *r, uint32_t serial);

/** Begin with a listing. @param list  borrowed until finish */
void file_registry_match(struct file_registry *r, const struct file_list *list,
                         const struct file_moment *when);
/** Files were added to the list. */
void file_registry_match_more(struct file_registry *r);
/**
 * The next file that must be opened to tell whether it is the known one.
 * @param at   in and out: 0 at first
 * @return NULL: no more
 */
struct known_file *file_registry_next_check(struct file_registry *r, uint32_t *at);
/** The checked file is the known file: take over what the listing says. */
void file_registry_accept(struct file_registry *r, struct known_file *f);
/** The checked file was rewritten: finish gives it a new serial. */
void file_registry_retire(struct file_registry *r, struct known_file *f);
/** The known file for a listed one. @return NULL: it is not known */
struct known_file *file_registry_listed(const struct file_registry *r, uint32_t i);
/** True if a listed file may be a known one with a new identity: nothing was read of it. */
bool file_registry_is_unfamiliar(const struct file_registry *r, uint32_t i);
/** Let a listed file count as new. A known file in its place is retired. */
void file_registry_release(struct file_registry *r, uint32_t i);
/** Give a known file the identity of a listed file. A file in its old place counts as new. */
void file_registry_move(struct file_registry *r, struct known_file *f, uint32_t i);

/**
 * Give serials to new files, forget old ones.
 * @param is_read  false: new files are registered as never to be read
 * @return 0, or MILL_ELIMIT: all serial numbers were given
 */
int file_registry_finish(struct file_registry *r, bool is_read, struct error *e)
    __attribute__((warn_unused_result));

/** Forget the files that have been missing for long enough at r.when, as a finish does.
 *  @return whether anything has changed. Then files have other indices */
bool file_registry_forget(struct file_registry *r);

/**
 * Make a registry of some files, for a listing of only their folders. Do not use `all` until the
 * merge.
 * @param files       indices, ascending
 * @param has_others  as in the struct
 */
void file_registry_split(const struct file_registry *all, const struct file_numbers *files,
                         bool has_others, struct file_registry *part);
/**
 * Take back what the listing has changed in the part, and end the part. The backlog of `all` is
 * left to the caller.
 * @param files  in: those of the split; out: also the new files
 * @return whether there is something to commit
 */
bool file_registry_merge(struct file_registry *all, struct file_numbers *files,
                         struct file_registry *part);

/** Read the file again from its start: the next listing gives it a new serial. */
void file_registry_reread(struct file_registry *r, struct known_file *f);

/** Nothing of the file is read any more, until it is written again. */
void file_registry_skip(struct file_registry *r, struct known_file *f);

/** Count bytes that were read of a file as lost. Call this before its offset changes. */
void file_registry_lose(struct file_registry *r, const struct known_file *f, uint64_t bytes);

/** A file is read or changed in the running epoch. Between a listing and the commit, each change of
 * a file must be noted with this. */
static inline void file_registry_touch(struct file_registry *r, const struct known_file *f)
{
    file_numbers_add(&r->touched, (uint32_t)(f - r->files));
}

/** Add to the batch what changed since the last commit. */
void file_registry_commit_into(struct file_registry *r, uint16_t source, struct store_batch *batch);
/** Call after the commit's batch was written. */
void file_registry_committed(struct file_registry *r);
/** The epoch will be run again: forget how far it was read. */
void file_registry_abandon(struct file_registry *r);
