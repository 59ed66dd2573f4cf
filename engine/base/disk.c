#include "base/disk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "base/memory.h"
#include "base/text.h"

#define READ_BYTES_MIN ((size_t)4096)

static int sync_fd(int fd, const char *what, struct error *e)
{
#ifdef TIDEMILL_BENCH_NO_COMMIT /* what commits cost: bench/README.md */
    return 0;
#endif
    if (fsync(fd) == 0) {
        return 0;
    }
    int why = errno;
    error_set_system(e, why, "cannot sync %s", what);
    if (e != NULL) {
        e->code = MILL_ESYNC;
    }
    errno = why;
    return MILL_ESYNC;
}

/* @return the free bytes after the buffer's end; 0 when the buffer is full */
static size_t make_room(struct buffer *into)
{
    size_t left = into->max - into->size;
    int rc = buffer_reserve(into, left < READ_BYTES_MIN ? left : READ_BYTES_MIN);
    check(rc == 0);
    return into->capacity - into->size;
}

static int read_all(int fd, struct buffer *into)
{
    for (;;) {
        size_t room = make_room(into);
        char beyond; /* a full buffer is an error only when the file has one byte more */
        ssize_t n = room > 0 ? read(fd, into->data + into->size, room) : read(fd, &beyond, 1);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return n == 0 ? 0 : MILL_EIO;
        }
        if (room == 0) {
            return buffer_reserve(into, 1);
        }
        into->size += (size_t)n;
    }
}

static int make_one_folder(const char *path, struct error *e)
{
    struct stat s;
    if (mkdir(path, 0777) == 0) {
        return 0;
    }
    int why = errno;
    if (why == EEXIST && stat(path, &s) == 0 && S_ISDIR(s.st_mode)) {
        return 0;
    }
    return error_set_system(e, why == EEXIST ? ENOTDIR : why, "cannot make the folder %s", path);
}

const struct disk disk_real = {.ops = NULL};

int disk_open(const struct disk *d, const char *path, enum disk_open_mode mode, struct disk_file *f,
              struct error *e)
{
    if (d->ops != NULL) {
        return d->ops->open(d->context, path, mode, f, e);
    }
    int access = mode == DISK_READ ? O_RDONLY : mode == DISK_UPDATE ? O_RDWR : O_WRONLY;
    int flags = access | O_CLOEXEC | (mode == DISK_CREATE ? O_CREAT | O_TRUNC : 0);
    f->fd = open(path, flags, 0666);
    f->fake = NULL;
    return f->fd >= 0 ? 0 : error_set_system(e, errno, "cannot open %s", path);
}

int disk_write(const struct disk *d, struct disk_file *f, const void *bytes, size_t size,
               uint64_t offset, struct error *e)
{
    if (d->ops != NULL) {
        return d->ops->write(d->context, f, &(struct disk_write){bytes, size, offset}, e);
    }
    int rc = file_write(f->fd, bytes, size, offset);
    return rc == 0 ? 0 : error_set_system(e, errno, "cannot write");
}

int disk_read_at(const struct disk *d, struct disk_file *f, void *into, size_t *size,
                 uint64_t offset, struct error *e)
{
    struct disk_read r = {into, *size, offset};
    int rc = d->ops != NULL ? d->ops->read_at(d->context, f, &r, e)
                            : file_read(f->fd, into, *size, offset, &r.size);
    *size = r.size;
    return rc == 0 || d->ops != NULL ? rc : error_set_system(e, errno, "cannot read");
}

int disk_truncate(const struct disk *d, struct disk_file *f, uint64_t size, struct error *e)
{
    if (d->ops != NULL) {
        return d->ops->truncate(d->context, f, size, e);
    }
    return ftruncate(f->fd, (off_t)size) == 0 ? 0 : error_set_system(e, errno, "cannot truncate");
}

int disk_sync(const struct disk *d, struct disk_file *f, struct error *e)
{
    if (d->ops != NULL) {
        return d->ops->sync(d->context, f, e);
    }
    return sync_fd(f->fd, "a file", e);
}

void disk_close(const struct disk *d, struct disk_file *f)
{
    if (d->ops != NULL) {
        d->ops->close(d->context, f);
    } else if (f->fd >= 0) {
        close(f->fd);
        f->fd = -1;
    }
}

int disk_read(const struct disk *d, const char *path, struct buffer *into, struct error *e)
{
    if (d->ops != NULL) {
        return d->ops->read(d->context, path, into, e);
    }
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return error_set_system(e, errno, "cannot open %s", path);
    }
    int rc = read_all(fd, into);
    if (rc == MILL_EIO) {
        rc = error_set_system(e, errno, "cannot read %s", path);
    } else if (rc != 0) {
        rc = error_set(e, rc, "%s is larger than %zu bytes", path, into->max);
    }
    close(fd);
    return rc;
}

int disk_rename(const struct disk *d, const char *from, const char *to, struct error *e)
{
    if (d->ops != NULL) {
        return d->ops->rename(d->context, from, to, e);
    }
    return rename(from, to) == 0 ? 0 : error_set_system(e, errno, "cannot rename %s", from);
}

int disk_rename_new(const struct disk *d, const char *from, const char *to, struct error *e)
{
    if (d->ops != NULL) {
        return d->ops->rename_new(d->context, from, to, e);
    }
    int why = file_rename_new(from, to);
    return why == 0 ? 0 : why == EEXIST ? 1 : error_set_system(e, why, "cannot rename %s", from);
}

int disk_remove(const struct disk *d, const char *path, struct error *e)
{
    if (d->ops != NULL) {
        return d->ops->remove(d->context, path, e);
    }
    if (unlink(path) == 0 || errno == ENOENT) {
        return 0;
    }
    return error_set_system(e, errno, "cannot remove %s", path);
}

int disk_make_folder(const struct disk *d, const char *path, struct error *e)
{
    if (d->ops != NULL) {
        return d->ops->make_folder(d->context, path, e);
    }
    OWNED char *copy = memory_text(path);
    int rc = 0;
    char *first = copy + (copy[0] == '/'); /* "/" itself is there */
    for (char *slash = strchr(first, '/'); slash != NULL && rc == 0;
         slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        rc = make_one_folder(copy, e);
        *slash = '/';
    }
    return rc == 0 ? make_one_folder(path, e) : rc;
}

int disk_make_folder_safe(const struct disk *d, const char *path, struct error *e)
{
    char *at = memory_text(path);
    char *above = text_folder_of(path);
    int rc = disk_make_folder(d, path, e);
    while (rc == 0 && strcmp(at, above) != 0) {
        rc = disk_sync_folder(d, above, e);
        /* A parent may allow passing through, but not reading. */
        rc = rc == MILL_EIO && d->ops == NULL && access(above, R_OK) != 0 ? 0 : rc;
        memory_free(at);
        at = above;
        above = text_folder_of(at);
    }
    memory_free(at);
    memory_free(above);
    return rc;
}

int disk_remove_folder(const struct disk *d, const char *path, struct error *e)
{
    if (d->ops != NULL) {
        return d->ops->remove_folder(d->context, path, e);
    }
    if (rmdir(path) == 0 || errno == ENOENT) {
        return 0;
    }
    return error_set_system(e, errno, "cannot remove the folder %s", path);
}

int disk_sync_folder(const struct disk *d, const char *path, struct error *e)
{
    if (d->ops != NULL) {
        return d->ops->sync_folder(d->context, path, e);
    }
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return error_set_system(e, errno, "cannot open the folder %s", path);
    }
    int rc = sync_fd(fd, path, e);
    bool is_without = rc != 0 && errno == EINVAL; /* a file system that syncs no folders */
    close(fd);
    return is_without ? 0 : rc;
}

static int keep_name(void *names, const char *name)
{
    return buffer_append(names, name, strlen(name) + 1);
}

/* The next two set c->name, which is NULL at the end. */
static int next_of_test(struct disk_cursor *c, struct error *e)
{
    int rc = 0;
    size_t at = 0;
    if (c->name == NULL) {
        c->names.max = SIZE_MAX / 2;
        rc = c->disk->ops->list(c->disk->context, c->folder, keep_name, &c->names, e);
    } else {
        at = (size_t)(c->name - c->names.data) + strlen(c->name) + 1;
    }
    c->name = rc == 0 && at < c->names.size ? c->names.data + at : NULL;
    return rc;
}

static int next_of_machine(struct disk_cursor *c, struct error *e)
{
    if (c->stream == NULL && (c->stream = opendir(c->folder)) == NULL) {
        return error_set_system(e, errno, "cannot list %s", c->folder);
    }
    do {
        errno = 0;
        const struct dirent *entry = readdir(c->stream);
        if (entry == NULL) {
            c->name = NULL;
            return errno == 0 ? 0 : error_set_system(e, errno, "cannot list %s", c->folder);
        }
        c->name = entry->d_name;
    } while (strcmp(c->name, ".") == 0 || strcmp(c->name, "..") == 0);
    return 0;
}

bool disk_cursor_next(struct disk_cursor *c, int *rc, struct error *e)
{
    int ignored = 0;
    rc = rc != NULL ? rc : &ignored;
    if (*rc != 0) {
        return false;
    }
    *rc = c->disk->ops != NULL ? next_of_test(c, e) : next_of_machine(c, e);
    memory_free(c->path);
    c->path = c->name != NULL ? text_path(c->folder, c->name) : NULL;
    return c->name != NULL;
}

void disk_cursor_close(struct disk_cursor *c)
{
    if (c->stream != NULL) {
        closedir(c->stream);
    }
    buffer_deinit(&c->names);
    memory_free(c->path);
}

int disk_list(const struct disk *d, const char *path, disk_list_fn fn, void *fn_context,
              struct error *e)
{
    int rc = 0;
    FOR_EACH_FILE (file, d, path, &rc, e) {
        rc = fn(fn_context, file.name);
    }
    return rc;
}

int disk_stat(const struct disk *d, const char *path, struct disk_entry *entry, struct error *e)
{
    if (d->ops != NULL) {
        return d->ops->stat(d->context, path, entry, e);
    }
    struct stat s;
    *entry = (struct disk_entry){0};
    if (stat(path, &s) != 0) {
        bool absent = errno == ENOENT || errno == ENOTDIR;
        return absent ? 0 : error_set_system(e, errno, "cannot stat %s", path);
    }
    entry->exists = true;
    entry->is_folder = S_ISDIR(s.st_mode);
    entry->size = (uint64_t)s.st_size;
    entry->device = (uint64_t)s.st_dev;
    entry->inode = (uint64_t)s.st_ino;
    entry->modified_ms = s.st_mtim.tv_sec * 1000 + s.st_mtim.tv_nsec / 1000000;
    return 0;
}

static int write_and_sync(const struct disk *d, const char *path, const void *bytes, size_t size,
                          struct error *e)
{
    struct disk_file f;
    int rc = disk_open(d, path, DISK_CREATE, &f, e);
    if (rc != 0) {
        return rc;
    }
    rc = disk_write(d, &f, bytes, size, 0, e);
    rc = rc == 0 ? disk_sync(d, &f, e) : rc;
    disk_close(d, &f);
    if (rc != 0) {
        error_prefix(e, "%s: ", path);
    }
    return rc;
}

int disk_replace(const struct disk *d, const char *path, const void *bytes, size_t size,
                 struct error *e)
{
    OWNED char *folder = text_folder_of(path);
    OWNED char *temporary = text_format("%s.tmp", path);
    int rc = write_and_sync(d, temporary, bytes, size, e);
    rc = rc == 0 ? disk_rename(d, temporary, path, e) : rc;
    return rc == 0 ? disk_sync_folder(d, folder, e) : rc;
}

int disk_has(const struct disk *d, const char *folder, const char *name, struct error *e)
{
    struct disk_entry entry;
    OWNED char *path = text_path(folder, name);
    int rc = disk_stat(d, path, &entry, e);
    return rc == 0 ? entry.exists : rc;
}

int disk_has_any(const struct disk *d, const char *path, struct error *e)
{
    int rc = 0;
    FOR_EACH_FILE (file, d, path, &rc, e) {
        return 1;
    }
    return rc;
}
