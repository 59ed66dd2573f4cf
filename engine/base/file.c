#include "base/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/memory.h"
#include "base/text.h"

/* O_NONBLOCK: the name may have become a pipe, and opening that would wait for a writer. */
int file_open(const char *path)
{
    int fd = -1;
    do {
        fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    } while (fd < 0 && errno == EINTR);
    return fd;
}

void file_close(int fd)
{
    if (fd >= 0) {
        close(fd);
    }
}

bool file_is_symlink(const char *path)
{
    struct stat s;
    return lstat(path, &s) == 0 && S_ISLNK(s.st_mode);
}

int file_read(int fd, void *into, size_t size, uint64_t offset, size_t *got)
{
    char *at = into;
    *got = 0;
    while (*got < size) {
        ssize_t n = pread(fd, at + *got, size - *got, (off_t)(offset + *got));
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return n == 0 ? 0 : MILL_EIO;
        }
        *got += (size_t)n;
    }
    return 0;
}

size_t file_read_text(const char *path, char *text, size_t size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t count = fd < 0 ? 0 : read(fd, text, size - 1);
    file_close(fd);
    size = count > 0 ? (size_t)count : 0;
    text[size] = '\0';
    return size;
}

int file_write(int fd, const void *bytes, size_t size, uint64_t offset)
{
    const char *at = bytes;
    const char *end = at + size;
    while (at < end) {
        ssize_t n = pwrite(fd, at, (size_t)(end - at), (off_t)offset);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            errno = n == 0 ? ENOSPC : errno;
            return MILL_EIO;
        }
        at += n;
        offset += (uint64_t)n;
    }
    return 0;
}

int file_write_stream(int fd, const void *bytes, size_t size)
{
    for (size_t at = 0; at < size;) {
        ssize_t n = write(fd, (const char *)bytes + at, size - at);
        if (n < 0 && errno != EINTR) {
            return MILL_EIO;
        }
        at += n > 0 ? (size_t)n : 0;
    }
    return 0;
}

/* Whether an errno means that this file system does not support the call. */
static bool is_unknown(int why)
{
    return why == EINVAL || why == ENOSYS || why == EOPNOTSUPP;
}

bool file_has_no_links(int why)
{
    return is_unknown(why) || why == EPERM || why == EMLINK;
}

int file_rename_new_by_stat(const char *from, const char *to)
{
    struct stat s;
    if (lstat(to, &s) == 0) {
        return EEXIST;
    }
    if (errno != ENOENT) {
        return errno;
    }
    return rename(from, to) == 0 ? 0 : errno;
}

/* @return 0, or an errno */
static int sync_folder_of(const char *path)
{
    OWNED char *folder = text_folder_of(path);
    int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return errno;
    }
    int why = fsync(fd) == 0 || errno == EINVAL ? 0 : errno; /* EINVAL: folders cannot be synced */
    close(fd);
    return why;
}

int file_rename_new_by_link(const char *from, const char *to)
{
    if (link(from, to) != 0) {
        return file_has_no_links(errno) ? ENOSYS : errno;
    }
    int why = sync_folder_of(to);
    return why != 0 ? why : unlink(from) == 0 ? 0 : errno;
}

int file_rename_new(const char *from, const char *to)
{
    if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0) {
        return 0;
    }
    int why = errno;
    if (is_unknown(why)) {
        why = file_rename_new_by_link(from, to);
    }
    return why == ENOSYS ? file_rename_new_by_stat(from, to) : why;
}
