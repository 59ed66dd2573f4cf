/*
 * What listings and copies change about the known files of a bucket (object_list.h).
 *
 * An object that was replaced is a new file, and the version that was read last is its
 * *predecessor*. If it begins with all bytes of that one, as a log does that is uploaded again, it
 * is read on from where that one stands. The same commit retires the predecessor.
 *
 * The source is *locked out* when all objects that a listing gave it to fetch were refused, and the
 * fault is not theirs alone: the *witness*, which is the newest object that was read, is refused
 * too or missing, or several objects after it were refused. When an object can be fetched again, it
 * waits for the next listing, which tries the refused ones first, so that they are not late.
 *
 * If the number N of refused objects exceeds 120, they are tried again every N/10 listings, instead
 * of every 12th. Without s3:ListBucket, AWS reports a missing object as forbidden.
 *
 * No network, no disk. Owner: one source.
 */
#pragma once

#include "base/text.h"
#include "connectors/files/source/file_watch.h"
#include "connectors/s3/object_copy.h"

/** The fetches of one listing. */
struct fetch_counts {
    uint32_t fetched;
    uint32_t refused;
    uint32_t newly_refused; /**< for the first time, and after the witness */
    bool is_alone;          /**< the witness could be read after the last refusal */
};

struct known_objects {
    struct file_watch watch;  /**< its folder is the URL */
    struct texts skipped;     /**< keys of --skip-file, until the first listing */
    struct known_file **gone; /**< that may be predecessors, by key; one for each */
    uint32_t gone_count;
    uint32_t gone_capacity;
    struct file_numbers refused; /**< serials of objects that wait for another try */
    uint32_t listings;           /**< since the last such try */
    int64_t started_ms;          /**< of the source: later objects are new for new_files_only */
    bool has_retired;            /**< a predecessor was retired since the last commit */

    const struct known_file *witness; /**< as of the last listing; or NULL */
    struct fetch_counts counts;
    uint32_t refused_in_a_row; /**< newly, in listings of which nothing was fetched */
    struct error refusal;      /**< the last one */
    bool is_locked_out;        /**< with --once: whenever all objects were refused */
};

void known_objects_deinit(struct known_objects *k);

/** Take a listing, and fill the backlog. No copy may be in use or being fetched.
 *  @return as file_registry_finish */
int known_objects_list(struct known_objects *k, const struct file_list *list,
                       const struct file_moment *when, struct error *e);

/** Describe the copy to fetch for a file, still without a path. @owns the caller */
struct object_copy known_objects_want(const struct known_objects *k, const struct known_file *f);
/** Take the result of a fetch. The file may turn out to have nothing left to read.
 *  @param why  as downloader_take_copy gives it */
void known_objects_fetched(struct known_objects *k, struct known_file *f,
                           const struct object_copy *copy, const struct error *why);

/** Before the first listing. @return as source_apply_override */
int known_objects_choose(struct known_objects *k, const struct override *c);
