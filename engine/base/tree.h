/*
 * Folders with all that is in them, on the machine's disk: for backups.
 *
 * @thread any. Nobody else may write to `to`.
 */
#pragma once

#include "base/error.h"

/**
 * Give every file a second name, in a new folder: this takes no time and no space. Files that go
 * away meanwhile are left out. One that moves to the folder above is not: that one is read later.
 * Where the file system has no links, files are copied.
 * @return 0, also if `from` is not there; MILL_ENOSPC, MILL_EIO
 */
int tree_link(const char *from, const char *to, struct error *e);

/** Copy a file, or a folder, and make it safe. Symbolic links are followed.
 *  @return 0; MILL_ENOENT: a file is gone; MILL_ENOSPC, MILL_EIO, MILL_ESYNC */
int tree_copy(const char *from, const char *to, struct error *e);

/** Make the names in all folders safe. @return 0, MILL_EIO, MILL_ESYNC */
int tree_sync(const char *folder, struct error *e);

/** Make all safe that is on a folder's file system. @return 0, MILL_ENOSPC, MILL_EIO */
int tree_sync_file_system(const char *folder, struct error *e);

/** Remove a file or a folder. Symbolic links are not followed. One that is not there is no error.
 */
int tree_remove(const char *path, struct error *e);
