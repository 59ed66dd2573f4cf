/*
 * A folder with all its subfolders, and which of them must be listed again.
 *
 * Folders are listed in rounds, each at most once in a round:
 *
 *     begin ──► read_next*  (between the calls: ask)
 *
 * A folder is *sure* if the kernel reports its changes (inotify). Each watch reports one change,
 * and the next listing sets it again, so busy files cannot fill the kernel's queue. Other folders
 * are on a file system that other machines write to, hold files with several names, or are beyond
 * the limit of watches. A folder is due
 *
 *     - if the kernel has reported a change in it, or it is new;
 *     - if it is not sure, and has changed in the last ten minutes, or its time has changed;
 *     - in its turn: a small share of the time goes into listing all folders, one after the other.
 *
 * A sure folder with many files can be *followed by names*. Its watch then reports each change,
 * with the file's name, and a change of a file does not make the folder due: next_name returns the
 * name. If the kernel's queue overflows, the next round lists all folders.
 *
 * Links to folders are not followed, so there are no loops. Names of folders are paths below the
 * root, whose name is "".
 *
 * The kernel reports changes on ext4, XFS, Btrfs and tmpfs. Polling the other folders takes about
 * 3 % of a core. An old file that grows there is noticed only in its folder's turn, so the job
 * warns if turns are more than 30 s apart.
 *
 * Files that are read or deleted cost a batch no time, except with event time, idle = "forever" and
 * order = "time": then each batch checks every file.
 *
 * Owner: whoever called folder_tree_open.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "connectors/files/source/own_files.h"
#include "pipeline/source/files/file_list.h"

struct folder_tree; /* opaque */

/** A folder that was listed, or is gone. Its texts are valid until the next read_next. */
struct read_folder {
    const char *name;
    uint32_t first;                 /**< its files are those of the list from this index on */
    bool has_others;                /**< it has files that the pattern does not match */
    const char *refusal;            /**< why it cannot be listed, if that is news; else NULL */
    const struct folder_rest *rest; /**< what it has besides these files; NULL: it was not listed */
};

/** The folders that cannot be listed. */
struct refused_folders {
    uint32_t count;
    const char *name;   /**< of one of them, borrowed until the next round; NULL: there is none */
    const char *outage; /**< likewise: why one with known files cannot be listed */
};

/** @param own      what is left out; NULL: nothing, and nothing is logged
 *  @param watches  false: there is only one round */
struct folder_tree *folder_tree_open(const char *root, const char *pattern,
                                     const struct own_files *own, bool watches);
/** Does nothing for NULL. */
void folder_tree_close(struct folder_tree *t);

/** Before the first round: the tree is only its root, which is followed by names. If the root is
 *  not sure, it is due in each round. Nothing is left out as the job's own. */
void folder_tree_keep_flat(struct folder_tree *t);

/** The next round lists all folders. */
void folder_tree_start_over(struct folder_tree *t);

/**
 * Begin a round.
 * @param is_manual  time does not count: all folders that are not sure are due, and no others
 *                   without a change
 * @return whether the round lists all folders
 */
bool folder_tree_begin(struct folder_tree *t, bool is_manual);

/** Follow a folder that this round has listed by names, from the next round on. */
void folder_tree_follow_names(struct folder_tree *t, const char *folder);
/** The next file to look at, whose folder is neither due nor listed; each once in a round.
 *  @return borrowed until the next round; NULL: there is none now */
const char *folder_tree_next_name(struct folder_tree *t);
/** Whether this round has listed the folder of a file, or has found it gone. */
bool folder_tree_has_listed(struct folder_tree *t, const char *file);

/** Make the folder of a file due, unless there is no such folder or this round has listed it. */
void folder_tree_ask_whole(struct folder_tree *t, const char *file);
/** The same; but if the folder is followed by names, next_name returns the file instead. */
void folder_tree_ask(struct folder_tree *t, const char *file);
/** Make the folder of a file due in the next round, if this round has found a change in it. */
void folder_tree_ask_again(struct folder_tree *t, const char *file);

/**
 * Add the files of the next folder that is due to a list.
 * @return 1; 0: none is due; as file_list_read if the root cannot be listed: the round has ended
 */
int folder_tree_read_next(struct folder_tree *t, struct file_list *list, struct read_folder *read,
                          struct error *e) __attribute__((warn_unused_result));

/** Whether a known file is in or below a folder that cannot be listed. That is an outage. */
bool folder_tree_hides(struct folder_tree *t, const char *file);

struct refused_folders folder_tree_refused(const struct folder_tree *t);

/** How many links to folders are not followed, and how many folders have paths that are too long.
 */
uint64_t folder_tree_count_left_out(const struct folder_tree *t);
