#include "system/disk.h"

#include <limits.h>
#include <rocksdb/c.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/disk.h"
#include "base/memory.h"
#include "base/text.h"
#include "fake_disk.h"
#include "job/start/data_folder.h"
#include "pipeline/output/files/waiting.h"
#include "pipeline/state/store.h"
#include "system/mount.h"
#include "system/wrap.h"

#define FILES_MAX 1024

struct disks {
    struct fake_disk *output;
    struct mount mount;
    bool has_rocksdb;
    bool is_slow;
    rocksdb_t *open_db; /* or NULL */
    uint32_t kills;
    int failure; /* of the next write; or 0 */
};

static void (*notify)(struct process *p);
static const struct process *lockers[FILES_MAX]; /* by descriptor */
static char working_folder[PATH_MAX];

void disks_open(void (*on_write)(struct process *p))
{
    notify = on_write;
    const char *found = getcwd(working_folder, sizeof working_folder);
    check(found != NULL);
}

void disks_wait(void)
{
    if (notify == NULL) {
        return;
    }
    notify(fiber_self()->process);
    fiber_sleep(random_between(0, one_in(50) ? 100 * MS : 2 * MS));
}

/* --- equipped machines --- */

/* @return NULL: the fiber's machine is not equipped */
static struct disks *own_disks(void)
{
    return fiber_self()->process->machine->disks;
}

static int take_failure(void)
{
    struct disks *d = own_disks();
    int code = d == NULL ? 0 : d->failure;
    if (code != 0) {
        d->failure = 0;
    }
    return code;
}

static void before_output(bool is_sync)
{
    disks_wait();
    struct disks *d = own_disks();
    if (d->failure != 0 && is_sync == (d->failure == MILL_ESYNC)) {
        fake_disk_fail(d->output, 1, take_failure());
    }
}

void disks_equip(struct machine *m, bool has_rocksdb, bool is_slow)
{
    struct disks *d = m->disks = memory_zero(1, sizeof *d);
    d->output = fake_disk_create(random_below(UINT32_MAX));
    d->mount = (struct mount){text_path(m->name, "out"), fake_disk_of(d->output), before_output};
    d->has_rocksdb = has_rocksdb;
    d->is_slow = is_slow;
}

void disks_fail(struct machine *m, int code)
{
    if (m->disks != NULL) {
        m->disks->failure = code;
    }
}

struct disk disks_output(const struct machine *m)
{
    return m->disks->mount.inner;
}

WRAP(void, data_folder_init, struct data_folder *d, const char *path)
{
    REAL(data_folder_init)(d, path);
    if (own_disks() != NULL) {
        d->disk = mount_disk(&own_disks()->mount);
    }
}

static void wait_for_reading(void)
{
    if (own_disks() != NULL && own_disks()->is_slow && fiber_self()->lock_count == 0 && one_in(4)) {
        fiber_sleep(random_between(0, 20 * MS));
    }
}

WRAP(int, statx, int folder, const char *path, int flags, unsigned mask, struct statx *found)
{
    wait_for_reading();
    return REAL(statx)(folder, path, flags, mask, found);
}

WRAP(ssize_t, pread, int fd, void *into, size_t size, off_t offset)
{
    wait_for_reading();
    return REAL(pread)(fd, into, size, offset);
}

/* --- stores --- */

WRAP(rocksdb_t *, rocksdb_open_column_families, const rocksdb_options_t *options, const char *name,
     int count, const char *const *names, const rocksdb_options_t *const *each,
     rocksdb_column_family_handle_t **handles, char **error)
{
    return own_disks()->open_db = REAL(rocksdb_open_column_families)(options, name, count, names,
                                                                     each, handles, error);
}

WRAP(void, rocksdb_close, rocksdb_t *db)
{
    own_disks()->open_db = own_disks()->open_db == db ? NULL : own_disks()->open_db;
    REAL(rocksdb_close)(db);
}

/* RocksDB locks a folder by its spelling, and a killed process never gives the lock back. */
static char *spell_anew(const char *path)
{
    char *spelled = memory_text(path);
    for (uint32_t i = 0; i < own_disks()->kills; i++) {
        OWNED char *before = spelled;
        spelled = text_path(before, ".");
    }
    return spelled;
}

WRAP(int, store_open_rocksdb, const char *path, bool create, struct store **s, struct error *e)
{
    struct machine *m = fiber_self()->process->machine;
    if (m->disks != NULL && m->disks->has_rocksdb) {
        OWNED char *spelled = spell_anew(path);
        return REAL(store_open_rocksdb)(spelled, create, s, e);
    }
    bool is_removed = text_ends_with(path, "data/store") && access(path, F_OK) != 0;
    *s = m->store = m->store != NULL && !is_removed ? m->store : store_create_memory();
    return disk_make_folder(&disk_real, path, e);
}

WRAP(void, store_close, struct store *s)
{
    if (s != fiber_self()->process->machine->store) {
        REAL(store_close)(s);
    }
}

struct store *disks_copy_store(struct store *s)
{
    struct store *copy = store_create_memory();
    OWNED_BATCH *batch = store_batch_create();
    for (enum store_family f = 0; f < STORE_FAMILY_COUNT; f++) {
        OWNED_ITERATOR *i = store_iterate(s, f, slice_of(""), slice_of(""));
        for (struct slice key, value; store_next(i, &key, &value, NULL) == 1;) {
            store_batch_put(batch, f, key, value);
        }
    }
    int rc = copy->ops->write(copy, batch, true, NULL);
    check(rc == 0);
    return copy;
}

WRAP(int, store_copy, struct store *s, const char *path, struct error *e)
{
    struct machine *m = fiber_self()->process->machine;
    if (s != m->store || !text_ends_with(path, BACKUP_FOLDER "/store")) {
        return REAL(store_copy)(s, path, e);
    }
    m->saved_store = disks_copy_store(s);
    return disk_make_folder(&disk_real, path, e);
}

/* A write that fails may be in the store all the same. */
WRAP(int, store_write, struct store *s, const struct store_batch *b, bool sync, struct error *e)
{
    disks_wait();
    int code = sync && one_in(2) ? take_failure() : 0;
    int rc = code == 0 || one_in(2) ? REAL(store_write)(s, b, sync, e) : 0;
    return code == 0 ? rc : error_set(e, code, "the store was told to fail");
}

/* --- files --- */

WRAP(int, fsync, int fd)
{
    (void)fd;
    disks_wait();
    return 0;
}

WRAP(int, fdatasync, int fd)
{
    return fsync(fd);
}

WRAP(int, syncfs, int fd)
{
    return fsync(fd);
}

WRAP(int, link, const char *from, const char *to)
{
    disks_wait();
    return REAL(link)(from, to);
}

WRAP(int, unlink, const char *path)
{
    disks_wait();
    return REAL(unlink)(path);
}

WRAP(int, rename, const char *from, const char *to)
{
    disks_wait();
    return REAL(rename)(from, to);
}

WRAP(int, renameat2, int from_fd, const char *from, int to_fd, const char *to, unsigned flags)
{
    disks_wait();
    return REAL(renameat2)(from_fd, from, to_fd, to, flags);
}

/* The working folder has another name in each run, and instances name themselves after it. */
WRAP(char *, realpath, const char *path, char *into)
{
    char real[PATH_MAX];
    if (REAL(realpath)(path, real) == NULL) {
        return NULL;
    }
    bool is_inside = text_starts_with(real, working_folder);
    OWNED char *found = text_format("%s%s", is_inside ? "/proc/self/cwd" : "",
                                    real + (is_inside ? strlen(working_folder) : 0));
    return into == NULL ? strdup(found) : memcpy(into, found, strlen(found) + 1);
}

WRAP(int, flock, int fd, int operation)
{
    check(fd < FILES_MAX);
    lockers[fd] = fiber_self()->process;
    return REAL(flock)(fd, operation);
}

static void crash_equipment(struct machine *m)
{
    struct disks *d = m->disks;
    fake_disk_keep(d->output, m->loses_power ? random_below(101) : 100);
    fake_disk_crash(d->output);
    if (d->open_db != NULL) { /* its threads are real, and live on */
        rocksdb_cancel_all_background_work(d->open_db, true);
    }
    d->open_db = NULL;
    d->kills++;
}

void disks_crash(const struct process *p)
{
    for (int fd = 0; fd < FILES_MAX; fd++) {
        if (lockers[fd] == p) {
            (void)REAL(flock)(fd, LOCK_UN);
        }
    }
    if (p->machine->disks != NULL) {
        crash_equipment(p->machine);
    }
    if (p->machine->store != NULL && (p->machine->disks == NULL || p->machine->loses_power)) {
        store_memory_crash(p->machine->store);
    }
}
