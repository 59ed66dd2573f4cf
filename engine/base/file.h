/*
 * Calls of POSIX that do the whole of what they are asked for, after interrupts and in steps.
 * @thread any
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Open for reading; never waits. @return its descriptor, or -1 and errno */
int file_open(const char *path);

/** Read at an offset.
 * @param got  out: bytes read; fewer than size only at the end of the file
 * @return 0, or MILL_EIO and errno */
int file_read(int fd, void *into, size_t size, uint64_t offset, size_t *got)
    __attribute__((warn_unused_result));

/** Write all bytes at an offset. @return 0, or MILL_EIO and errno */
int file_write(int fd, const void *bytes, size_t size, uint64_t offset)
    __attribute__((warn_unused_result));

/** Whether an errno of link() or symlink() says that there can be no such link here. */
bool file_has_no_links(int why);

/**
 * Rename a file to a name that must be free. Linux does it in one step where the file system can.
 * Where it cannot (NFS, some FUSE) a link does the same in two: the new name, then the old one
 * goes; a kill between them leaves both, to one file. Where there are no links either (FAT, exFAT)
 * a stat before is all that can be done: it sees every file but one that is made at that very
 * moment.
 * @return 0, or an errno; EEXIST: `to` is there, and nothing was done
 */
int file_rename_new(const char *from, const char *to);

/** The first step that it falls back to, for tests on a file system that needs none.
 * @return as above; ENOSYS: this file system has no links */
int file_rename_new_by_link(const char *from, const char *to);
/** The last one, for tests. */
int file_rename_new_by_stat(const char *from, const char *to);
