#include "job/start/data_folder.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "base/failpoint.h"
#include "base/file.h"
#include "base/machine/environment.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "job/start/lock_file.h"
#include "pipeline/state/delta.h"
#include "pipeline/state/keys.h"
#include "pipeline/state/meta.h"

#define SPILL_ID_DIGITS 16

static int make_folders(struct data_folder *d, struct error *e)
{
    const char *const folders[] = {d->path, d->outbox, d->spill};
    int rc = 0;
    for (size_t i = 0; i < sizeof folders / sizeof *folders && rc == 0; i++) {
        rc = disk_make_folder(&d->disk, folders[i], e);
    }
    return rc;
}

int data_folder_write_version(struct data_folder *d, struct error *e)
{
    char value[sizeof(uint32_t) + sizeof(uint64_t)];
    bytes_put_u32(value, STORE_FORMAT_VERSION);
    bytes_put_u64(value + sizeof(uint32_t), d->store_id);
    OWNED_BATCH *batch = store_batch_create();
    meta_put(batch, meta_key(META_VERSION), (struct slice){value, sizeof value});
    return store_write(d->store, batch, true, e);
}

/* Give an empty store its id. Nothing else is written to a store before its id. */
static int make_identity(struct data_folder *d, struct error *e)
{
    if (getrandom(&d->store_id, sizeof d->store_id, 0) != (ssize_t)sizeof d->store_id) {
        return error_set_system(e, errno, "cannot make an id for the data directory");
    }
    int rc = data_folder_write_version(d, e);
    return rc == 0 ? FAILPOINT_RESULT(store_after_create, e) : rc;
}

static int read_version(struct data_folder *d, struct error *e)
{
    OWNED_BUFFER value = {.max = 64};
    int rc = meta_find(d->store, meta_key(META_VERSION), &value, e);
    if (rc != 1) {
        return rc == 0 ? make_identity(d, e) : rc;
    }
    struct reader in = reader_of(buffer_slice(&value));
    uint32_t version = reader_u32(&in);
    d->store_id = reader_u64(&in);
    if (in.failed) {
        return error_set(e, MILL_ECORRUPT, "%s: the format version is damaged", d->path);
    }
    if (version > STORE_FORMAT_VERSION) {
        return error_set(e, MILL_EREFUSED,
                         "%s was written by a newer tidemill (format %" PRIu32
                         ", this one reads %d); use that one, or start over with --fresh",
                         d->path, version, STORE_FORMAT_VERSION);
    }
    if (version >= 2 && version <= 4) {
        return error_set(e, MILL_EREFUSED,
                         "%s was written by a development version of tidemill (format %" PRIu32
                         "), which this one cannot read; use that one, or start over with --fresh",
                         d->path, version);
    }
    /* The values of an older release are read as they are: pipeline/state/keys.h */
    d->store->keeps_format = version < STORE_FORMAT_VERSION && d->is_only_read;
    return version < STORE_FORMAT_VERSION && !d->is_only_read ? data_folder_write_version(d, e) : 0;
}

void data_folder_committed(struct data_folder *d, const struct epoch_record *record)
{
    d->last = *record;
    d->last.ranges = NULL;
    d->last.range_count = 0;
}

static int read_last_epoch(struct data_folder *d, struct error *e)
{
    struct epoch_record record;
    int rc = epoch_record_load(d->store, &record, e);
    if (rc == 0) {
        data_folder_committed(d, &record);
        epoch_record_deinit(&record);
    }
    return rc;
}

int data_folder_read_store(struct data_folder *d, struct error *e)
{
    int rc = read_version(d, e);
    rc = rc == 0 ? read_last_epoch(d, e) : rc;
    return rc == 0 ? delta_recover(d->store, d->last.number > 0 ? &d->last : NULL, e) : rc;
}

static int open_store(struct data_folder *d, struct error *e)
{
    OWNED char *path = text_path(d->path, "store");
    int rc = FAILPOINT_RESULT(store_before_create, e);
    rc = rc == 0 ? store_open_rocksdb(path, true, &d->store, e) : rc;
    if (rc == 0 && d->budget.threads > 0) {
        store_set_budget(d->store, d->budget);
    }
    return rc == 0 ? data_folder_read_store(d, e) : rc;
}

void data_folder_set_budget(struct data_folder *d, struct store_budget b)
{
    d->budget = b;
    store_set_budget(d->store, b);
}

int data_folder_reopen(struct data_folder *d, struct error *e)
{
    if (d->view_count > 0) {
        return error_set(e, MILL_ENOSPC, "a script is being tried on the state in %s", d->path);
    }
    if (d->has_lookup) {
        return error_set(e, MILL_ENOSPC, "a client is reading the state in %s", d->path);
    }
    d->last = (struct epoch_record){0};
    if (d->in_memory) {
        return data_folder_read_store(d, e);
    }
    if (d->store != NULL) {
        store_close(d->store);
        d->store = NULL;
    }
    return open_store(d, e);
}

void data_folder_init(struct data_folder *d, const char *path)
{
    *d = (struct data_folder){.disk = disk_real, .path = memory_text(path), .lock = -1};
    d->outbox = text_path(path, "outbox");
    d->spill = text_path(path, "spill");
    d->dead_letters = text_path(path, "dead_letters");
    d->late = text_path(path, "late");
    d->received = text_path(path, "received");
}

int data_folder_check(const char *path, struct error *e)
{
    /* A kill may leave the store elsewhere: store_swap.h, restore_swap.h */
    static const char *const stores[] = {"store", "swap/before", "restore/ready"};
    for (size_t i = 0; i < sizeof stores / sizeof *stores; i++) {
        int rc = disk_has(&disk_real, path, stores[i], e);
        if (rc != 0) {
            return rc == 1 ? 0 : rc;
        }
    }
    return error_set(e, MILL_EINVAL, "there is no job data in %s", path);
}

static int remove_file(const struct disk *disk, const char *path, struct error *e)
{
    struct disk_entry entry;
    int rc = disk_stat(disk, path, &entry, e);
    if (rc == 0 && entry.exists && !entry.is_folder) {
        rc = disk_remove(disk, path, e);
    }
    return rc;
}

int data_folder_empty(struct data_folder *d, const char *folder, struct error *e)
{
    int rc = 0;
    FOR_EACH_FILE (file, &d->disk, folder, &rc, e) {
        rc = remove_file(&d->disk, file.path, e);
    }
    return rc == MILL_ENOENT ? 0 : rc;
}

/* A symbolic link may lead to a folder that others use too. */
static int empty_spill(struct data_folder *d, struct error *e)
{
    int rc = 0;
    FOR_EACH_FILE (file, &d->disk, d->spill, &rc, e) { /* a sync's scratch store is a folder */
        rc = text_starts_with(file.name, "sync-keys-") ? tree_remove(file.path, e) : 0;
    }
    if (!file_is_symlink(d->spill)) {
        return rc == 0 || rc == MILL_ENOENT ? data_folder_empty(d, d->spill, e) : rc;
    }
    FOR_EACH_FILE (file, &d->disk, d->spill, &rc, e) {
        const char *dash = strchr(file.name, '-');
        bool is_ours = dash != NULL && strlen(dash + 1) == SPILL_ID_DIGITS &&
                       strspn(dash + 1, "0123456789abcdef") == SPILL_ID_DIGITS;
        rc = is_ours ? remove_file(&d->disk, file.path, e) : 0;
    }
    return rc;
}

int data_folder_open_store(struct data_folder *d, struct error *e)
{
    int rc = make_folders(d, e);
    rc = rc == 0 ? empty_spill(d, e) : rc;
    return rc == 0 ? open_store(d, e) : rc;
}

int data_folder_open_memory(struct data_folder *d, struct error *e)
{
    char *path = text_path(environment_text("TMPDIR", "/tmp"), "tidemill-XXXXXX");
    if (mkdtemp(path) == NULL) {
        int rc = error_set_system(e, errno, "cannot make a temporary folder");
        memory_free(path);
        *d = (struct data_folder){.lock = -1};
        return rc;
    }
    data_folder_init(d, path);
    memory_free(path);
    d->in_memory = true;
    d->store = store_create_memory();
    int rc = make_folders(d, e);
    rc = rc == 0 ? read_version(d, e) : rc;
    if (rc != 0) {
        data_folder_close(d);
    }
    return rc;
}

static void remove_temporary(struct data_folder *d)
{
    const char *const folders[] = {d->outbox, d->spill, d->path};
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++) {
        data_folder_empty(d, folders[i], NULL);
        disk_remove_folder(&d->disk, folders[i], NULL);
    }
}

void data_folder_close(struct data_folder *d)
{
    if (d->store != NULL) {
        store_close(d->store);
    }
    if (d->in_memory) {
        remove_temporary(d);
    }
    if (d->lock >= 0) {
        lock_file_release(d->lock, d->last.number);
    }
    memory_free(d->path);
    memory_free(d->outbox);
    memory_free(d->spill);
    memory_free(d->dead_letters);
    memory_free(d->late);
    memory_free(d->received);
    *d = (struct data_folder){.lock = -1};
}
