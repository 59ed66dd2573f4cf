/*
 * Wrappers of POSIX calls that retry after interrupts and partial transfers until all is done.
 * @thread any
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Open for reading; never waits. @return its descriptor, or -1 and errno */
int file_open(const char *path);
/** Close a descriptor, unless it is negative. */
void file_close(int fd);

bool file_is_symlink(const char *path);

/** Read at an offset.
 * @param got  out: bytes read; fewer than size only at the end of the file
 * @return 0, or MILL_EIO and errno */
int file_read(int fd, void *into, size_t size, uint64_t offset, size_t *got)
    __attribute__((warn_unused_result));

/** Read the beginning of a file, such as one of /proc, as a C string; "" if it cannot be read.
 *  @param size  of `text`, with its NUL  @return the string's size */
size_t file_read_text(const char *path, char *text, size_t size);

/** Write all bytes at an offset. @return 0, or MILL_EIO and errno */
int file_write(int fd, const void *bytes, size_t size, uint64_t offset)
    __attribute__((warn_unused_result));

/** Write all bytes to a descriptor that blocks, such as a pipe. @return 0, or MILL_EIO and errno */
int file_write_stream(int fd, const void *bytes, size_t size) __attribute__((warn_unused_result));

/** Whether an errno of link() or symlink() says that there can be no such link here. */
bool file_has_no_links(int why);

/**
 * Rename a file to a name that must be free. Linux does it in one step where the file system can.
 * Where it cannot (NFS, some FUSE), this links the new name and then removes the old name; a kill
 * in between leaves the file with both. Where there are no links either (FAT, exFAT), this can only
 * stat `to` first, which misses a file that is created at that very moment.
 * @return 0, or an errno; EEXIST: `to` is there, and nothing was done
 */
int file_rename_new(const char *from, const char *to);

/**
 * The first fallback of file_rename_new. Public for tests on a file system that needs no fallback.
 * @return as file_rename_new; ENOSYS: this file system has no links
 */
int file_rename_new_by_link(const char *from, const char *to);
/** The last fallback of file_rename_new. Public for tests. */
int file_rename_new_by_stat(const char *from, const char *to);
