#include "pipeline/source/files/whole_file.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/file.h"
#include "base/limits.h"
#include "pipeline/source/files/text_stream.h"

#define STEP_BYTES ((size_t)256 * KIB)
#define CIFS_MAGIC 0xff534d42u /* older kernel headers lack these two */
#define SMB2_MAGIC 0xfe534d42u

bool whole_file_is_same(const struct listed_file *a, const struct listed_file *b)
{
    return file_identity_equal(&a->identity, &b->identity) && a->size == b->size &&
           a->mtime_ns == b->mtime_ns;
}

/* NFS and SMB answer "busy" unless the server has delegated the file. */
static bool refuses_leases(const struct statfs *system)
{
    uint32_t type = (uint32_t)system->f_type;
    return type == NFS_SUPER_MAGIC || type == CIFS_MAGIC || type == SMB2_MAGIC;
}

/* Linux grants a read lease only on a file without writers; closing the file ends it. A writer that
 * comes meanwhile sends the holder a signal, so choose one that is ignored. */
enum file_writers whole_file_find_writers(const char *path)
{
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        return FILE_WRITERS_UNKNOWN;
    }
    struct statfs system;
    bool is_local = fstatfs(fd, &system) == 0 && !refuses_leases(&system);
    enum file_writers found = FILE_WRITERS_UNKNOWN;
    if (is_local && fcntl(fd, F_SETSIG, SIGURG) == 0) {
        found = fcntl(fd, F_SETLEASE, F_RDLCK) == 0 ? FILE_HAS_NO_WRITER
                : errno == EAGAIN                   ? FILE_HAS_WRITER
                                                    : FILE_WRITERS_UNKNOWN;
    }
    close(fd);
    return found;
}

static int fail_as_changed(const char *path, struct error *e)
{
    return error_set(e, MILL_EIO, "%s changed while it was read", path);
}

static int fail_as_too_large(const char *path, uint64_t size, size_t size_max, struct error *e)
{
    return error_set(e, MILL_ELIMIT, "%s has %llu bytes; at most %zu MiB are possible", path,
                     (unsigned long long)size, size_max >> 20);
}

static int read_bytes(int fd, const char *path, size_t size_max, struct buffer *into,
                      const struct listed_file *as, struct error *e)
{
    if (as->size > size_max) {
        return fail_as_too_large(path, as->size, size_max, e);
    }
    size_t size = (size_t)as->size;
    int rc = buffer_reserve(into, size + LIMIT_TEXT_PADDING);
    rc = rc == 0 ? file_read(fd, into->data, size, 0, &into->size) : rc;
    if (rc != 0) {
        return error_set_system(e, errno, "cannot read %s", path);
    }
    return into->size == size ? 0 : fail_as_changed(path, e);
}

/* The text of a packed file may be much longer than the file. @param into  has room for size_max */
static int read_stream(struct text_stream *s, const char *path, size_t size_max,
                       struct buffer *into, struct error *e)
{
    char more;
    size_t got = 1;
    int rc = 0;
    while (rc == 0 && got > 0 && into->size < size_max) {
        size_t size = size_max - into->size < STEP_BYTES ? size_max - into->size : STEP_BYTES;
        rc = buffer_reserve(into, size + LIMIT_TEXT_PADDING);
        rc = rc == 0 ? text_stream_read(s, into->data + into->size, size, &got) : rc;
        into->size += got;
    }
    rc = rc == 0 ? text_stream_read(s, &more, 1, &got) : rc;
    if (rc == 0 && got > 0) {
        return error_set(e, MILL_ELIMIT, "the text of %s has more than %zu MiB", path,
                         size_max >> 20);
    }
    return rc == 0 ? 0
           : rc == MILL_ECORRUPT
               ? error_set(e, MILL_EREFUSED, "%s is a damaged compressed file", path)
               : error_set_system(e, errno, "cannot read %s", path);
}

static int read_text(const struct input_file *file, const char *path, size_t size_max,
                     struct buffer *into, const struct listed_file *as, struct error *e)
{
    struct text_stream *s = NULL;
    text_stream_begin(&s, file, 0);
    const struct file_format *format = text_stream_format(s);
    int rc = 0;
    if (text_stream_is_plain(s)) {
        rc = read_bytes(file->fd, path, size_max, into, as, e);
    } else if (format->kind == FILE_OTHER) {
        rc = error_set(e, MILL_EREFUSED, "%s is %s: %s", path, format->what, format->advice);
    } else if (file_format_is_packed(format->kind)) {
        rc = error_set(e, MILL_EREFUSED, "%s is compressed twice: unpack it once", path);
    } else {
        rc = read_stream(s, path, size_max, into, e);
    }
    text_stream_destroy(s);
    return rc;
}

int whole_file_read(const char *path, const struct file_reading *reading, size_t size_max,
                    struct buffer *into, struct listed_file *as, struct error *e)
{
    int fd = file_open(path);
    struct listed_file after;
    if (fd < 0) {
        int rc = errno == ENOENT ? MILL_ENOENT : MILL_EIO;
        error_set_system(e, errno, "cannot open %s", path);
        return rc;
    }
    buffer_clear(into);
    int rc = 0;
    if (file_fstat(fd, as) != 0) {
        rc = error_set(e, MILL_EREFUSED, "%s is not a file", path);
    } else if (reading == NULL) {
        rc = read_bytes(fd, path, size_max, into, as, e);
    } else {
        struct input_file file = {.fd = fd, .size = as->size, .reading = *reading};
        rc = read_text(&file, path, size_max, into, as, e);
    }
    if (rc == 0 && (file_fstat(fd, &after) != 0 || !whole_file_is_same(as, &after))) {
        rc = fail_as_changed(path, e);
    }
    if (rc == 0) {
        memset(into->data + into->size, 0, LIMIT_TEXT_PADDING);
    }
    close(fd);
    return rc;
}
