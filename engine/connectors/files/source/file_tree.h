/*
 * Looking for new input in a large folder, or in a folder and its subfolders, at a cost that does
 * not depend on the files that have not changed.
 *
 * A poll lists the folders that are due (folder_tree.h). The known files that these listings
 * concern (file_lookup.h) become a registry of their own, which takes the listing as that of one
 * folder is taken (file_poll.h), and is then merged back. A file of that part which the listing
 * lacks counts as missing. So whenever a file joins the part, its folder is listed too.
 *
 * In a large folder, a poll looks only at the files that the kernel has named and those of the
 * part. That covers files that come, grow, are renamed, or go after they were read. After any other
 * change, such as a rotation with unread lines, the folder is listed.
 *
 * Owner: one file source.
 */
#pragma once

#include "connectors/files/source/file_watch.h"

struct file_tree; /* opaque */

/** Whether a source should poll with a tree from now on, and not with file_poll. */
bool file_tree_is_needed(const struct file_watch *w);

/** @param w  with its options set and its registry loaded; borrowed
 *  @return 0, MILL_ECORRUPT, MILL_EIO. The caller closes the tree in each case */
int file_tree_open(struct file_watch *w, const struct source_options *o, struct file_tree **result,
                   struct error *e) __attribute__((warn_unused_result));
/** Does nothing for NULL. */
void file_tree_close(struct file_tree *t);

/** Take the options of another script. @return false: the tree must be opened again */
bool file_tree_keep(struct file_tree *t, const struct source_options *o);

/** As file_poll. */
int file_tree_poll(struct file_tree *t, int64_t now_ms, struct error *e)
    __attribute__((warn_unused_result));

/** Whether the polls since the last commit have found nothing that the store should know. */
bool file_tree_is_idle(const struct file_tree *t);
void file_tree_committed(struct file_tree *t);

/** As in source_ops. */
void file_tree_each_partition(const struct file_tree *t, source_partition_fn fn, void *context);
bool file_tree_find_outage(const struct file_tree *t, struct outage *found);

/** In a count, this partition stands for a folder that cannot be listed. */
#define FILE_TREE_REFUSED UINT32_MAX

/** As file_watch_count. */
void file_tree_count(const struct file_tree *t, struct source_count *count);
/** The path of FILE_TREE_REFUSED, or NULL. @owns the caller */
char *file_tree_name_refused(const struct file_tree *t);
