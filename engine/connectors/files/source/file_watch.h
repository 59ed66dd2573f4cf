/*
 * A folder whose files are read: its last listing, its known files, and how messages speak of them.
 * file_poll.h lists it.
 *
 * Owner: one file source.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "base/overrides.h"
#include "base/text.h"
#include "connectors/files/source/file_registry.h"
#include "connectors/files/source/own_files.h"
#include "pipeline/flow/reasons.h"
#include "pipeline/source/files/file_list.h"
#include "pipeline/source/files/input_file.h"
#include "pipeline/source/source_report.h"

struct file_watch {
    char *folder;                /**< owned */
    char *pattern;               /**< owned */
    bool once;                   /**< only the first poll lists the folder */
    bool new_files_only;         /**< files of the source's very first listing are never read */
    struct file_reading reading; /**< how its files are to be read */
    const struct graph_source *graph; /**< of the source; borrowed */
    int64_t still_ms;                 /**< for how long a file must not change to stand still */
    int64_t record_wait_ms; /**< the same for a last record of several lines; 0: there are none,
                                 or the end of the input ends them */
    int64_t offset_ms;      /**< as in struct source_clock */
    int64_t doubted_ms;
    int64_t frozen_ms;
    int64_t max_outage_ms; /**< as in struct source_options */
    bool is_manual;        /**< as in struct source_clock; if set, each poll lists the folder */
    struct file_list list;
    struct file_registry registry;
    struct reasons
        *rejects;           /**< where files that are left out are counted; NULL: they are logged */
    uint32_t operator_id;   /**< the source's operator, for `rejects` */
    struct texts new_names; /**< of file_watch_take_as_new */
    struct texts skipped_names; /**< of files that the next listing leaves out for good */
    int64_t searched_ns; /**< the folder's time when files outside the pattern were last searched */
    int64_t listed_us;   /**< elapsed time of the last listing */
    bool was_listed;     /**< since it was opened */
    struct error refused; /**< of the last listing: a file is smaller than what was read of it */

    bool is_recursive;       /**< subfolders are read */
    bool has_tree;           /**< file_tree.h lists it */
    bool ignores_folders;    /**< the script says that subfolders are not to be read */
    bool has_said_folders;   /**< the warning that they are not read */
    uint32_t folder_count;   /**< subfolders of the last listing, if they need that warning */
    uint32_t unread_folders; /**< those of them that the job does not write to */
    struct texts to_search;  /**< of file_tree.h: listed folders with files outside the pattern */
    struct own_files own;
    uint64_t refused_count;  /**< how often a file or a subfolder could not be read */
    uint64_t not_text_count; /**< how often a file was left out because it is no text */

    bool is_chain;             /**< see file_chain.h */
    bool accepts_loss;         /**< of files before those of the first listing... */
    uint64_t accepted_serials; /**< ...which have serials below this */
};

void file_watch_init(struct file_watch *w, const char *folder, const char *pattern);
void file_watch_deinit(struct file_watch *w);

/** The known file of a path, as messages print it; for tests too. @return NULL: there is none */
struct known_file *file_watch_find(struct file_watch *w, const char *path, struct error *e);

/** Read a file of the folder from its start, even if its content was read in another file; open to
 * tests. @return false: there is no such file */
bool file_watch_take_as_new(struct file_watch *w, const char *path);
bool file_watch_is_taken_as_new(const struct file_watch *w, const char *name);

/** Open a known file, by its name or by that which the last listing has. As input_file_open. */
enum input_opening file_watch_open(const struct file_watch *w, struct known_file *f,
                                   const char *name, struct input_file **file, struct error *e);

/** Whether an unfinished record waits even if the file stands still. A writer with a buffer pauses
 *  within a record, and after a part of a binary record no later one could be found. */
bool file_watch_awaits_records(const struct file_watch *w, const struct known_file *f);

/** Open the listed files that must be checked. */
void file_watch_check(struct file_watch *w);

/** "folder/name". @owns the caller */
char *file_watch_path(const struct file_watch *w, const struct known_file *f);

/** The file cannot be read now: leave it out until the next listing, and report that once. */
void file_watch_block(struct file_watch *w, struct known_file *f, const struct error *why);
/** Report a file that is left out. @param format  names the file */
void file_watch_say(struct file_watch *w, const char *path, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* As in source_report_ops. */
void file_watch_count(const struct file_watch *w, struct source_count *count);
void file_watch_count_one(const struct known_file *f, struct source_count *count);
bool file_watch_add_location(const struct source *base, const struct reason_location *at,
                             struct buffer *b);

/* What a person decides about a file that a start refuses: --reread and --skip-file. A file is open
 * to a decision when it became smaller than what was read of it, when another file has its name, or
 * when it was only assumed to be a known one. --skip-file also takes files that were not read to
 * their end: they may be refused because of what they have in them. */

/** Before the first poll: read a file again as a new one, or leave it out until it is written
 * again.
 *  @return 1: done; 0: it changes nothing; MILL_ENOENT: it is not a file of the folder */
int file_choose(struct file_watch *w, const struct override *c);

/** After a listing: leave those files out that --skip-file named before they were known. */
void file_watch_skip_chosen(struct file_watch *w);

/** Add the paths of all files that are open to a decision. */
void file_add_overrides(struct file_watch *w, struct buffer *names);
