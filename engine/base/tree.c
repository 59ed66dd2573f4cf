#include "base/tree.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/disk.h"
#include "base/file.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/text.h"

#define COPY_BYTES MIB

static bool is_folder(const char *path)
{
    struct stat s;
    return lstat(path, &s) == 0 && S_ISDIR(s.st_mode);
}

/* --- copying --- */

static int copy_bytes(const struct disk *d, struct disk_file *from, struct disk_file *to,
                      uint64_t size, struct error *e)
{
    OWNED char *bytes = memory_alloc(COPY_BYTES);
    int rc = 0;
    for (uint64_t at = 0; at < size && rc == 0;) {
        size_t count = size - at < COPY_BYTES ? (size_t)(size - at) : COPY_BYTES;
        rc = disk_read_at(d, from, bytes, &count, at, e);
        rc = rc == 0 && count > 0 ? disk_write(d, to, bytes, count, at, e) : rc;
        at = count > 0 ? at + count : size;
    }
    return rc;
}

/* A file that grows meanwhile is copied only up to its size at the start. */
static int copy_file(const char *from, const char *to, struct error *e)
{
    struct disk_entry entry;
    struct disk_file in = {.fd = -1};
    struct disk_file out = {.fd = -1};
    int rc = disk_stat(&disk_real, from, &entry, e);
    rc = rc == 0 ? disk_open(&disk_real, from, DISK_READ, &in, e) : rc;
    rc = rc == 0 ? disk_open(&disk_real, to, DISK_CREATE, &out, e) : rc;
    rc = rc == 0 ? copy_bytes(&disk_real, &in, &out, entry.size, e) : rc;
    rc = rc == 0 ? disk_sync(&disk_real, &out, e) : rc;
    disk_close(&disk_real, &out);
    disk_close(&disk_real, &in);
    return rc;
}

int tree_copy(const char *from, const char *to, struct error *e)
{
    if (!is_folder(from)) {
        return copy_file(from, to, e);
    }
    int rc = disk_make_folder(&disk_real, to, e);
    FOR_EACH_FILE (file, &disk_real, from, &rc, e) {
        OWNED char *copy = text_path(to, file.name);
        rc = tree_copy(file.path, copy, e);
    }
    return rc == 0 ? disk_sync_folder(&disk_real, to, e) : rc;
}

int tree_link_file(const char *from, const char *to, struct error *e)
{
    if (link(from, to) == 0 || errno == ENOENT) {
        return 0;
    }
    if (!file_has_no_links(errno)) {
        return error_set_system(e, errno, "cannot link %s", to);
    }
    int rc = copy_file(from, to, e);
    return rc == MILL_ENOENT ? 0 : rc;
}

int tree_link(const char *from, const char *to, struct error *e)
{
    if (!is_folder(from)) {
        return 0;
    }
    int rc = disk_make_folder(&disk_real, to, e);
    FOR_EACH_FILE (file, &disk_real, from, &rc, e) {
        OWNED char *copy = text_path(to, file.name);
        rc = tree_link(file.path, copy, e); /* only subfolders, which must come first */
    }
    FOR_EACH_FILE (file, &disk_real, from, &rc, e) {
        OWNED char *copy = text_path(to, file.name);
        rc = is_folder(file.path) ? 0 : tree_link_file(file.path, copy, e);
    }
    return rc == MILL_ENOENT ? 0 : rc;
}

int tree_sync(const char *folder, struct error *e)
{
    int rc = 0;
    FOR_EACH_FILE (file, &disk_real, folder, &rc, e) {
        rc = is_folder(file.path) ? tree_sync(file.path, e) : 0;
    }
    return rc == 0 ? disk_sync_folder(&disk_real, folder, e) : rc;
}

int tree_remove(const char *path, struct error *e)
{
    if (!is_folder(path)) {
        return disk_remove(&disk_real, path, e);
    }
    int rc = 0;
    /* Subfolders go first, so that a file which marks the folder outlasts them. */
    FOR_EACH_FILE (file, &disk_real, path, &rc, e) {
        rc = is_folder(file.path) ? tree_remove(file.path, e) : 0;
    }
    FOR_EACH_FILE (file, &disk_real, path, &rc, e) {
        rc = tree_remove(file.path, e);
    }
    return rc == 0 ? disk_remove_folder(&disk_real, path, e) : rc;
}

int tree_sync_file_system(const char *folder, struct error *e)
{
    int fd = open(folder, O_RDONLY | O_CLOEXEC);
    int rc = fd >= 0 && syncfs(fd) == 0 ? 0 : error_set_system(e, errno, "cannot sync %s", folder);
    file_close(fd);
    return rc;
}
