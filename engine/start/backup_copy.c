#include "start/backup_copy.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "output/files/waiting.h"
#include "output/published_epoch.h"
#include "start/lock_file.h"

#define UNFINISHED "UNFINISHED"
#define RECEIVED   "received"

static int remove_in(const char *folder, const char *name, struct error *e)
{
    OWNED char *path = text_path(folder, name);
    return tree_remove(path, e);
}

/* --- the job's part --- */

static int take_part(const struct data_folder *d, const char *into, const char *name,
                     int (*take)(const char *from, const char *to, struct error *e),
                     struct error *e)
{
    OWNED char *from = text_path(d->path, name);
    OWNED char *to = text_path(into, name);
    return take(from, to, e);
}

static int take_store(const struct data_folder *d, const char *into, struct error *e)
{
    OWNED char *path = text_path(into, "store");
    return store_copy(d->store, path, e);
}

/* Rows in the folders of outputs. */
static int take_waiting(const struct data_folder *d, const char *into, struct error *e)
{
    const struct output_env env = {
        .disk = &d->disk, .data_folder = d->path, .store_id = d->store_id, .store = d->store};
    OWNED char *path = text_path(into, WAITING_FOLDER);
    return waiting_link(&env, path, e);
}

/* Files change only by growing, and what is beyond a committed end is cut off at a start. EPOCHS
 * alone is written over. */
int backup_take(const struct data_folder *d, struct error *e)
{
    static const char *const folders[] = {"outbox",   "dead_letters", "late",   RECEIVED,
                                          "given_up", "refused",      "repairs"};
    if (d->store == NULL) {
        return error_set(e, MILL_ENOSPC,
                         "the data directory in %s is closed until the disk has room", d->path);
    }
    OWNED char *into = text_path(d->path, BACKUP_FOLDER);
    int rc = take_store(d, into, e);
    rc = rc == 0 ? take_part(d, into, PUBLISHED_EPOCH, tree_copy, e) : rc;
    rc = rc == MILL_ENOENT ? 0 : rc; /* no job has ever started on it */
    for (size_t i = 0; i < sizeof folders / sizeof *folders && rc == 0; i++) {
        rc = take_part(d, into, folders[i], tree_link, e);
    }
    return rc == 0 ? take_waiting(d, into, e) : rc;
}

/* --- the client's part --- */

static int check_place(struct backup *b, struct error *e)
{
    struct disk_entry entry;
    int rc = disk_stat(&disk_real, b->to, &entry, e);
    b->was_there = rc == 0 && entry.exists;
    if (b->was_there) {
        rc = entry.is_folder ? disk_has_any(&disk_real, b->to, e) : 1;
    }
    return rc == 1
               ? error_set(e, MILL_EINVAL, "%s is not empty: a backup needs a new folder", b->to)
               : rc;
}

static int mark_unfinished(const char *folder, struct error *e)
{
    OWNED char *path = text_path(folder, UNFINISHED);
    int rc = disk_make_folder(&disk_real, folder, e);
    return rc == 0 ? disk_replace(&disk_real, path, "", 0, e) : rc;
}

static int remove_rest(void *context, const char *name)
{
    const struct backup *b = context;
    return slice_is((struct slice){"LOCK", 4}, name) ? 0 : remove_in(b->folder, name, NULL);
}

static void unlock(struct backup *b)
{
    if (b->lock >= 0) {
        close(b->lock);
    }
    b->lock = -1;
}

static int lock(struct backup *b, struct error *e)
{
    int rc = disk_make_folder(&disk_real, b->folder, e);
    rc = rc == 0 ? lock_file_take(b->folder, NULL, &b->lock, e) : rc;
    if (rc != 0) {
        unlock(b);
        return rc == MILL_EREFUSED ? error_set(e, rc, "another backup of this job is being made")
                                   : rc;
    }
    rc = rc == 0 ? disk_list(&disk_real, b->folder, remove_rest, b, e) : rc;
    return rc == 0 ? mark_unfinished(b->folder, e) : rc;
}

/* Where the job makes its links, and where the copy is to be. */
static int stat_both(const struct backup *b, struct disk_entry *links, struct disk_entry *to,
                     struct error *e)
{
    int rc = disk_stat(&disk_real, b->folder, links, e);
    return rc == 0 ? disk_stat(&disk_real, b->to, to, e) : rc;
}

/* The folder in which the job makes its links is no place for the copy. */
static int check_apart(const struct backup *b, struct error *e)
{
    struct disk_entry links;
    struct disk_entry to;
    int rc = stat_both(b, &links, &to, e);
    bool is_one = rc == 0 && to.exists && to.device == links.device && to.inode == links.inode;
    return is_one
               ? error_set(e, MILL_EINVAL, "%s is used to make backups: name another folder", b->to)
               : rc;
}

int backup_begin(struct backup *b, const char *data_folder, const char *to, struct error *e)
{
    *b = (struct backup){.folder = text_path(data_folder, BACKUP_FOLDER), .to = to, .lock = -1};
    int rc = data_folder_check(data_folder, e);
    rc = rc == 0 ? check_place(b, e) : rc;
    rc = rc == 0 ? lock(b, e) : rc;
    return rc == 0 ? check_apart(b, e) : rc;
}

/* Remove a folder that the job has made, and the names that it made elsewhere. */
static void remove_links(const char *folder)
{
    OWNED char *waiting = text_path(folder, WAITING_FOLDER);
    waiting_unlink(waiting);
    (void)tree_remove(folder, NULL);
}

/* Put a copy of a part in place of links to the job's files. @param to  the folder that gets it */
static int copy_part(const char *folder, const char *to, const char *name, struct error *e)
{
    struct disk_entry entry;
    OWNED char *links = text_path(folder, name);
    OWNED char *part = text_path(to, name);
    OWNED char *copy = text_format("%s.new", part);
    int rc = disk_stat(&disk_real, links, &entry, e);
    if (rc == 0 && entry.exists) {
        rc = tree_copy(links, copy, e);
        waiting_unlink(links);
        rc = rc == 0 ? tree_remove(links, e) : rc;
        rc = rc == 0 ? disk_rename(&disk_real, copy, part, e) : rc;
    }
    return rc;
}

/* The job needs the space on its own disk. And `folder` keeps the second names in the folders of
 * outputs until these files are copied. */
static int copy_waiting(const struct backup *b, struct error *e)
{
    struct disk_entry links;
    struct disk_entry to;
    int rc = stat_both(b, &links, &to, e);
    if (rc != 0 || links.device == to.device) {
        return rc == 0 ? copy_part(b->folder, b->folder, WAITING_FOLDER, e) : rc;
    }
    rc = mark_unfinished(b->to, e);
    return rc == 0 ? copy_part(b->folder, b->to, WAITING_FOLDER, e) : rc;
}

static int copy_rest(struct backup *b, struct error *e)
{
    b->is_moved = rename(b->folder, b->to) == 0; /* over the empty folder */
    if (b->is_moved) {
        return copy_part(b->to, b->to, RECEIVED, e); /* the job goes on writing to its last file */
    }
    if (errno != EXDEV && errno != EBUSY) {
        return error_set_system(e, errno, "cannot move the backup to %s", b->to);
    }
    int rc = mark_unfinished(b->to, e);
    return rc == 0 ? tree_copy(b->folder, b->to, e) : rc;
}

static int unmark(const char *folder, struct error *e)
{
    int rc = tree_sync(folder, e);
    rc = rc == 0 ? remove_in(folder, "LOCK", e) : rc;
    rc = rc == 0 ? remove_in(folder, UNFINISHED, e) : rc;
    return rc == 0 ? disk_sync_folder(&disk_real, folder, e) : rc;
}

int backup_finish(struct backup *b, struct error *e)
{
    int rc = disk_make_folder_safe(&disk_real, b->to, e);
    rc = rc == 0 ? copy_waiting(b, e) : rc;
    rc = rc == 0 ? copy_rest(b, e) : rc;
    rc = rc == 0 ? unmark(b->to, e) : rc;
    if (rc != 0) {
        remove_links(b->to);
        (void)(b->was_there ? disk_make_folder(&disk_real, b->to, NULL) : 0);
        error_prefix(e, "there is no backup, and what was copied is removed: ");
    }
    return rc;
}

void backup_end(struct backup *b)
{
    if (b->lock >= 0 && !b->is_moved) {
        remove_links(b->folder);
    }
    unlock(b);
    memory_free(b->folder);
}

/* --- at a start --- */

static void remove_left(const struct data_folder *d)
{
    struct disk_entry entry;
    OWNED char *folder = text_path(d->path, BACKUP_FOLDER);
    int fd = -1;
    if (disk_stat(&d->disk, folder, &entry, NULL) == 0 && entry.exists) {
        if (lock_file_take(folder, NULL, &fd, NULL) == 0) {
            remove_links(folder);
        }
        if (fd >= 0) {
            close(fd);
        }
    }
}

int backup_check(const struct data_folder *d, struct error *e)
{
    struct disk_entry entry;
    OWNED char *path = text_path(d->path, UNFINISHED);
    int rc = disk_stat(&d->disk, path, &entry, e);
    if (rc == 0 && entry.exists) {
        return error_set(e, MILL_EREFUSED,
                         "%s is an incomplete backup: remove it, and make it again", d->path);
    }
    remove_left(d);
    return rc;
}
