/*
 * Looking for new input in a folder: list it, find out which of its files are known
 * (file_registry.h), and whether they stand still.
 *
 * A poll opens only files that were read before and have changed since. With `once` there is one
 * listing, and it waits for files that end in an unfinished line: such a line counts if the file
 * does not change meanwhile.
 *
 * Owner: one file source.
 */
#pragma once

#include "connectors/files/source/file_watch.h"

/** List the folder.
 *  @return 0, MILL_ENOENT, MILL_EIO (it cannot be listed: nothing changed), MILL_ELIMIT */
int file_poll(struct file_watch *w, int64_t now_ms, struct error *e)
    __attribute__((warn_unused_result));

/* The steps around a listing, for file_tree.h. */

struct file_moment file_poll_moment(const struct file_watch *w, int64_t now_ms);
/** Warn of subfolders that are not read. w.list has the folder's files. */
void file_poll_note_subfolders(struct file_watch *w, const struct folder_rest *rest);
/** Compare w.list with the known files. @return 0, MILL_ELIMIT */
int file_poll_take(struct file_watch *w, const struct file_moment *when, struct error *e)
    __attribute__((warn_unused_result));
