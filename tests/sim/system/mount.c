#include "system/mount.h"

#include <string.h>

/* A path, on the disk that has it. */
struct place {
    const struct disk *disk;
    const char *path;
};

static struct place find(struct mount *m, const char *path)
{
    const char *found = strstr(path, m->folder);
    const char *rest = found == NULL ? "" : found + strlen(m->folder);
    if (found == NULL || (*rest != '\0' && *rest != '/')) {
        return (struct place){&disk_real, path};
    }
    return (struct place){&m->inner, *rest == '\0' ? "/" : rest};
}

static struct place find_to_write(struct mount *m, const char *path, bool is_sync)
{
    struct place p = find(m, path);
    if (p.disk == &m->inner) {
        m->before_write(is_sync);
    }
    return p;
}

static const struct disk *disk_of(struct mount *m, const struct disk_file *f)
{
    return f->fake != NULL ? &m->inner : &disk_real;
}

static const struct disk *disk_to_write(struct mount *m, const struct disk_file *f, bool is_sync)
{
    if (f->fake != NULL) {
        m->before_write(is_sync);
    }
    return disk_of(m, f);
}

static int open_file(void *m, const char *path, enum disk_open_mode mode, struct disk_file *f,
                     struct error *e)
{
    struct place p = mode == DISK_CREATE ? find_to_write(m, path, false) : find(m, path);
    *f = (struct disk_file){.fd = -1};
    return disk_open(p.disk, p.path, mode, f, e);
}

static int write_file(void *m, struct disk_file *f, const struct disk_write *w, struct error *e)
{
    return disk_write(disk_to_write(m, f, false), f, w->bytes, w->size, w->offset, e);
}

static int read_at(void *m, struct disk_file *f, struct disk_read *r, struct error *e)
{
    return disk_read_at(disk_of(m, f), f, r->into, &r->size, r->offset, e);
}

static int cut_file(void *m, struct disk_file *f, uint64_t size, struct error *e)
{
    return disk_truncate(disk_of(m, f), f, size, e);
}

static int sync_file(void *m, struct disk_file *f, struct error *e)
{
    return disk_sync(disk_to_write(m, f, true), f, e);
}

static void close_file(void *m, struct disk_file *f)
{
    disk_close(disk_of(m, f), f);
}

static int read_file(void *m, const char *path, struct buffer *into, struct error *e)
{
    struct place p = find(m, path);
    return disk_read(p.disk, p.path, into, e);
}

static int rename_file(void *m, const char *from, const char *to, struct error *e)
{
    struct place p = find_to_write(m, from, false);
    return disk_rename(p.disk, p.path, find(m, to).path, e);
}

static int rename_new(void *m, const char *from, const char *to, struct error *e)
{
    struct place p = find_to_write(m, from, false);
    return disk_rename_new(p.disk, p.path, find(m, to).path, e);
}

static int remove_file(void *m, const char *path, struct error *e)
{
    struct place p = find(m, path);
    return disk_remove(p.disk, p.path, e);
}

static int make_folder(void *m, const char *path, struct error *e)
{
    struct place p = find(m, path);
    return disk_make_folder(p.disk, p.path, e);
}

static int remove_folder(void *m, const char *path, struct error *e)
{
    struct place p = find(m, path);
    return disk_remove_folder(p.disk, p.path, e);
}

static int sync_folder(void *m, const char *path, struct error *e)
{
    struct place p = find_to_write(m, path, true);
    return disk_sync_folder(p.disk, p.path, e);
}

static int list(void *m, const char *path, disk_list_fn fn, void *context, struct error *e)
{
    struct place p = find(m, path);
    return disk_list(p.disk, p.path, fn, context, e);
}

static int look_at(void *m, const char *path, struct disk_entry *entry, struct error *e)
{
    struct place p = find(m, path);
    return disk_stat(p.disk, p.path, entry, e);
}

struct disk mount_disk(struct mount *m)
{
    static const struct disk_ops ops = {
        open_file,   write_file,    read_at,     cut_file,   sync_file,
        close_file,  read_file,     rename_file, rename_new, remove_file,
        make_folder, remove_folder, sync_folder, list,       look_at,
    };
    return (struct disk){&ops, m};
}
