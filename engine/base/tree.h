/*
 * Folders with all that is in them, on the machine's disk: for backups.
 *
 * @thread any. Nobody else may write to `to`.
 */
#pragma once

#include "base/error.h"

/**
 * Give every file a second name, in a new folder: this takes no time and no space. Files that go
 * away meanwhile are left out. A file that moves to the folder above is included, because that
 * folder is read later. Where the file system has no links, files are copied.
 * @return 0, also if `from` is not there; MILL_ENOSPC, MILL_EIO
 */
int tree_link(const char *from, const char *to, struct error *e);
/** The same for one file. */
int tree_link_file(const char *from, const char *to, struct error *e);

/**
 * Copy a file, or a folder, and sync it. Symbolic links are followed.
 * @return 0; MILL_ENOENT: a file is gone; MILL_ENOSPC, MILL_EIO, MILL_ESYNC
 */
int tree_copy(const char *from, const char *to, struct error *e);

/** Sync the names in a folder and all its subfolders. @return 0, MILL_EIO, MILL_ESYNC */
int tree_sync(const char *folder, struct error *e);

/** Sync the whole file system that a folder is on. @return 0, MILL_ENOSPC, MILL_EIO */
int tree_sync_file_system(const char *folder, struct error *e);

/** Remove a file or a folder. Symbolic links are not followed. A missing path is not an error. */
int tree_remove(const char *path, struct error *e);
