#include "job/start/backups/backup_copy.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "job/start/backups/restore_swap.h"
#include "job/start/lock_file.h"
#include "pipeline/output/files/waiting.h"
#include "pipeline/output/published_epoch.h"

#define RECEIVED   "received"
#define LOCK_TRIES 100

static int remove_in(const char *folder, const char *name, struct error *e)
{
    OWNED char *path = text_path(folder, name);
    return tree_remove(path, e);
}

/* --- in the job --- */

static int take_entry(const struct data_folder *d, const char *into, const char *name,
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

/* Link the rows that wait in the folders of outputs. */
static int take_waiting(const struct data_folder *d, const char *into, struct error *e)
{
    const struct output_env env = {
        .disk = &d->disk, .data_folder = d->path, .store_id = d->store_id, .store = d->store};
    OWNED char *path = text_path(into, WAITING_FOLDER);
    OWNED char *working = d->is_only_read ? lock_file_working_folder(d->path, d->lock) : NULL;
    return waiting_link(&env, working, path, e);
}

/* Links are enough: files change only by growing, and a start cuts off what is beyond a committed
 * end. Only EPOCHS is overwritten. */
int backup_take(const struct data_folder *d, struct error *e)
{
    static const char *const folders[] = {"outbox",   "dead_letters", "late",    RECEIVED,
                                          "given_up", "refused",      "repairs", "used"};
    if (d->store == NULL) {
        return error_set(e, MILL_ENOSPC,
                         "the data directory in %s is closed until the disk has room", d->path);
    }
    OWNED char *into = text_path(d->path, BACKUP_FOLDER);
    int rc = take_store(d, into, e);
    rc = rc == 0 ? take_entry(d, into, PUBLISHED_EPOCH, tree_copy, e) : rc;
    rc = rc == MILL_ENOENT ? 0 : rc; /* no job has ever started here */
    rc = rc == 0 ? take_entry(d, into, "FORMER", tree_copy, e) : rc;
    rc = rc == MILL_ENOENT ? 0 : rc;
    for (size_t i = 0; i < sizeof folders / sizeof *folders && rc == 0; i++) {
        rc = take_entry(d, into, folders[i], tree_link, e);
    }
    return rc == 0 ? take_waiting(d, into, e) : rc;
}

/* --- in the client --- */

static int mark_unfinished(const char *folder, struct error *e)
{
    OWNED char *path = text_path(folder, BACKUP_UNFINISHED);
    int rc = disk_make_folder(&disk_real, folder, e);
    return rc == 0 ? disk_replace(&disk_real, path, "", 0, e) : rc;
}

static void unlock(struct backup *b)
{
    file_close(b->lock);
    b->lock = -1;
}

static bool is_lock_in_place(const struct backup *b)
{
    struct stat held;
    struct stat named;
    OWNED char *path = text_path(b->folder, "LOCK");
    return fstat(b->lock, &held) == 0 && stat(path, &named) == 0 && held.st_dev == named.st_dev &&
           held.st_ino == named.st_ino;
}

/* Whether a person has made the folder, so that it must not be emptied. */
static bool is_foreign(const char *folder)
{
    FOR_EACH_FILE (file, &disk_real, folder, NULL, NULL) {
        const char *name = file.name;
        bool is_temporary = text_ends_with(name, ".tmp") || text_ends_with(name, ".new");
        OWNED char *stem = memory_copy(name, strlen(name) - (is_temporary ? strlen(".tmp") : 0));
        /* The links have no past/, but a copy of the data directory has. */
        if (strcmp(name, "past") == 0 ||
            (!restore_swap_is_data(stem) && strcmp(name, "LOCK") != 0)) {
            return true;
        }
    }
    return file_is_symlink(folder);
}

static int try_lock(struct backup *b, struct error *e)
{
    if (is_foreign(b->folder)) {
        return error_set(e, MILL_EINVAL, "tidemill did not make %s, but needs that name: rename it",
                         b->folder);
    }
    int rc = disk_make_folder(&disk_real, b->folder, e);
    rc = rc == 0 ? lock_file_take(b->folder, NULL, &b->lock, e) : rc;
    if (rc == 0 && !is_lock_in_place(b)) {
        unlock(b);
        return error_set(e, MILL_EIO, "cannot lock %s: its lock is replaced each time", b->folder);
    }
    return rc;
}

/* Make the folder for the links, and lock it. The previous holder removes or moves that folder with
 * its LOCK, which can fail any step of a try. */
static int lock(struct backup *b, struct error *e)
{
    int rc = try_lock(b, e);
    for (int tries = 1; rc != 0 && rc != MILL_EREFUSED && tries < LOCK_TRIES; tries++) {
        rc = try_lock(b, e);
    }
    return rc;
}

int backup_begin(struct backup *b, const char *data_folder, struct error *e)
{
    *b = (struct backup){.folder = text_path(data_folder, BACKUP_FOLDER), .lock = -1};
    int rc = data_folder_check(data_folder, e);
    rc = rc == 0 ? lock(b, e) : rc;
    if (rc == MILL_EREFUSED) {
        return error_set(e, rc, "another backup of this job is being made, or a check");
    }
    rc = rc == 0 ? backup_clear(b, e) : rc;
    return rc == 0 ? mark_unfinished(b->folder, e) : rc;
}

int backup_clear(struct backup *b, struct error *e)
{
    OWNED char *waiting = text_path(b->folder, WAITING_FOLDER);
    waiting_unlink(waiting);
    int rc = 0;
    FOR_EACH_FILE (file, &disk_real, b->folder, &rc, e) {
        rc = strcmp(file.name, "LOCK") == 0 ? 0 : remove_in(b->folder, file.name, e);
    }
    return rc;
}

/* LOCK is the last file to go: from then on, the folder may be the next holder's. */
static void remove_links(struct backup *b)
{
    if (backup_clear(b, NULL) == 0 && remove_in(b->folder, "LOCK", NULL) == 0) {
        (void)disk_remove_folder(&disk_real, b->folder, NULL);
    }
}

/* Replace the links to the job's files under `name` by copies. */
static int copy_entry(const char *folder, const char *name, struct error *e)
{
    struct disk_entry entry;
    OWNED char *path = text_path(folder, name);
    OWNED char *copy = text_format("%s.new", path);
    int rc = disk_stat(&disk_real, path, &entry, e);
    if (rc == 0 && entry.exists) {
        rc = tree_copy(path, copy, e);
        waiting_unlink(path);
        rc = rc == 0 ? tree_remove(path, e) : rc;
        rc = rc == 0 ? disk_rename(&disk_real, copy, path, e) : rc;
    }
    return rc;
}

/* Copy the files that the job still writes to (pipeline/output/files/remote_roll.h). List them
 * first: a listing that runs meanwhile may find the new copies, again and again. */
static int copy_open_files(const char *folder, struct error *e)
{
    OWNED_TEXTS names = {NULL, 0};
    OWNED char *outbox = text_path(folder, "outbox");
    int rc = 0;
    FOR_EACH_FILE (file, &disk_real, outbox, &rc, e) {
        if (text_starts_with(file.name, "open-")) {
            texts_add(&names, memory_text(file.name));
        }
    }
    rc = rc == MILL_ENOENT ? 0 : rc;
    for (uint32_t i = 0; i < names.count && rc == 0; i++) {
        rc = copy_entry(outbox, names.items[i], e);
    }
    return rc;
}

static int unmark(const char *folder, struct error *e)
{
    int rc = tree_sync(folder, e);
    rc = rc == 0 ? remove_in(folder, "LOCK", e) : rc;
    rc = rc == 0 ? remove_in(folder, BACKUP_UNFINISHED, e) : rc;
    return rc == 0 ? disk_sync_folder(&disk_real, folder, e) : rc;
}

/* If `to` is on another disk, the waiting rows are not copied here: the job needs the space on its
 * own disk. */
int backup_move(struct backup *b, const char *to, struct error *e)
{
    struct disk_entry links;
    struct disk_entry place;
    int rc = disk_stat(&disk_real, b->folder, &links, e);
    rc = rc == 0 ? disk_stat(&disk_real, to, &place, e) : rc;
    if (rc != 0 || links.device != place.device) {
        return rc == 0 ? 1 : rc;
    }
    rc = copy_entry(b->folder, WAITING_FOLDER, e); /* their links depend on `folder` */
    if (rc != 0) {
        return rc;
    }
    (void)chmod(b->folder, S_IRWXU);
    if (rename(b->folder, to) != 0) {
        return errno == EXDEV || errno == EBUSY
                   ? 1
                   : error_set_system(e, errno, "cannot move the backup to %s", to);
    }
    b->is_moved = true;
    rc = copy_entry(to, RECEIVED, e); /* the job goes on writing to its last file */
    rc = rc == 0 ? copy_open_files(to, e) : rc;
    return rc == 0 ? unmark(to, e) : rc;
}

void backup_end(struct backup *b)
{
    if (b->lock >= 0 && !b->is_moved) {
        remove_links(b);
    }
    unlock(b);
    memory_free(b->folder);
}

/* --- at a start --- */

static void remove_left(const struct data_folder *d)
{
    struct backup left = {.folder = text_path(d->path, BACKUP_FOLDER), .lock = -1};
    if (disk_has(&d->disk, d->path, BACKUP_FOLDER, NULL) == 1) {
        (void)try_lock(&left, NULL);
    }
    backup_end(&left);
}

/* Remove CONTENTS: opening a store changes its files, and --keep must not remove a directory that a
 * job runs on. */
static int remove_contents(const struct data_folder *d, struct error *e)
{
    if (!backup_has_contents(d->path)) {
        return 0;
    }
    if (d->is_only_read) {
        log_warn("%s was a backup, and is now a data directory: --verify has no checksums for it "
                 "any more, and --keep leaves it alone",
                 d->path);
    }
    int rc = remove_in(d->path, BACKUP_CONTENTS, e);
    return rc == 0 ? disk_sync_folder(&d->disk, d->path, e) : rc;
}

bool backup_has_contents(const char *path)
{
    return disk_has(&disk_real, path, BACKUP_CONTENTS, NULL) == 1;
}

int backup_check(const struct data_folder *d, struct error *e)
{
    int rc = disk_has(&d->disk, d->path, BACKUP_UNFINISHED, e);
    if (rc == 1) {
        return error_set(e, MILL_EREFUSED,
                         "%s is an incomplete backup: remove it, and make it again", d->path);
    }
    remove_left(d);
    return rc == 0 ? remove_contents(d, e) : rc;
}
