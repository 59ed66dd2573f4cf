/* Removes a store's results from a target (target.h): all of them, or those after an epoch. */
#include <string.h>

#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "pipeline/output/files/target.h"
#include "pipeline/output/files/target_internal.h"

#define TIME_DIGITS 13

struct removal {
    const struct disk *disk;
    const char *folder;
    const char *store8; /* remove this store's part files; NULL: all files but STORE */
    struct error *e;
    uint64_t epoch;    /* only part files of later epochs are removed */
    uint64_t count;    /* of files that were removed */
    const char *aside; /* the folder that they are moved to; NULL: they are deleted */
};

/* No rename leads to another file system. The file stays until its copy is synced. */
static int move_aside(const struct removal *removal, const char *path, const char *name)
{
    const struct disk *disk = removal->disk;
    OWNED char *to = text_path(removal->aside, name);
    int rc = removal->count > 1 ? 0 : disk_make_folder_safe(disk, removal->aside, removal->e);
    if (rc != 0) {
        return rc;
    }
    if (disk->ops != NULL) { /* a test's disk is one file system */
        return disk_rename(disk, path, to, removal->e);
    }
    if (disk_rename(disk, path, to, NULL) == 0) {
        return 0;
    }
    rc = tree_copy(path, to, removal->e);
    rc = rc == 0 ? disk_sync_folder(disk, removal->aside, removal->e) : rc;
    return rc == 0 ? disk_remove(disk, path, removal->e) : rc;
}

static int remove_one(void *context, const char *name)
{
    struct removal *removal = context;
    char store8[STORE8_BYTES + 1];
    uint64_t epoch = 0;
    bool ours = removal->store8 == NULL ? strcmp(name, STORE_FILE) != 0
                                        : target_parse_part(name, store8, &epoch) &&
                                              strcmp(store8, removal->store8) == 0;
    if (!ours || (removal->store8 != NULL && epoch <= removal->epoch)) {
        return 0;
    }
    removal->count++;
    OWNED char *path = text_path(removal->folder, name);
    return removal->aside != NULL ? move_aside(removal, path, name)
                                  : disk_remove(removal->disk, path, removal->e);
}

static int remove_files(struct removal *removal)
{
    int rc = disk_list(removal->disk, removal->folder, remove_one, removal, removal->e);
    return rc == 0 && removal->aside != NULL && removal->count > 0
               ? disk_sync_folder(removal->disk, removal->aside, removal->e)
               : rc;
}

/* save_as_text_files ends names in "-<time in ms>" and perhaps a suffix. */
static bool is_folder_of_batch(const char *name)
{
    for (const char *dash = strchr(name, '-'); dash != NULL; dash = strchr(dash + 1, '-')) {
        size_t digits = strspn(dash + 1, "0123456789");
        char next = dash[1 + digits];
        if (digits == TIME_DIGITS && (next == '\0' || next == '.')) {
            return true;
        }
    }
    return false;
}

/* Removes part files from the folder of a batch, or from a partition, unless that is the target of
 * another output. The folder of a batch without rows is empty, so its owner is unknown: all empty
 * folders of batches are removed. */
static int remove_sub_folder(void *context, const char *name)
{
    struct removal *parent = context;
    bool is_partition = strchr(name, '=') != NULL && !is_folder_of_batch(name);
    if (strchr(name, '=') == NULL && !is_folder_of_batch(name)) {
        return 0;
    }
    OWNED char *path = text_path(parent->folder, name);
    OWNED char *aside = parent->aside == NULL ? NULL : text_path(parent->aside, name);
    struct removal parts = {parent->disk, path, parent->store8, parent->e, parent->epoch, 0, aside};
    struct disk_entry entry;
    int rc = disk_stat(parent->disk, path, &entry, parent->e);
    if (rc == 0 && entry.is_folder &&
        disk_list(parent->disk, path, target_is_hidden_name, NULL, NULL) != 1) {
        rc = remove_files(&parts);
        rc = rc == 0 ? disk_list(parent->disk, path, remove_sub_folder, &parts, parent->e) : rc;
        parent->count += parts.count;
        if (is_partition && parts.count == 0) {
            return rc;
        }
        rc = rc == 0 ? disk_has_any(parent->disk, path, parent->e) : rc;
        rc = rc == 0 ? disk_remove_folder(parent->disk, path, parent->e) : rc;
        rc = rc == 1 ? disk_sync_folder(parent->disk, path, parent->e) : rc;
    }
    return rc;
}

/* STORE goes last, so that the next start can finish a removal that was cut short. */
static int remove_all(const struct target *t, const char *aside, struct error *e)
{
    const struct disk *disk = t->disk;
    OWNED char *hidden_aside =
        aside == NULL ? NULL : text_format("%s/" HIDDEN_PREFIX "%s", aside, t->store8);
    struct removal parts = {disk, t->folder, t->store8, e, 0, 0, aside};
    struct removal hidden = {disk, t->hidden, NULL, e, 0, 0, hidden_aside};
    int rc = remove_files(&parts);
    rc = rc == 0 ? disk_list(disk, t->folder, remove_sub_folder, &parts, e) : rc;
    rc = rc == 0 ? remove_files(&hidden) : rc;
    rc = rc == 0 ? disk_sync_folder(disk, t->folder, e) : rc;
    OWNED char *path = target_hidden_path(t, STORE_FILE);
    if (rc == 0 && aside != NULL) {
        hidden.count++;
        rc = move_aside(&hidden, path, STORE_FILE);
        rc = rc == 0 ? disk_sync_folder(disk, hidden_aside, e) : rc;
    } else if (rc == 0) {
        rc = disk_remove(disk, path, e);
    }
    rc = rc == 0 ? disk_remove_folder(disk, t->hidden, e) : rc;
    return rc == 0 ? disk_sync_folder(disk, t->folder, e) : rc;
}

static int find_later(const struct target *t, const char *folder, uint64_t epoch, struct error *e)
{
    int rc = 0;
    FOR_EACH_FILE (file, t->disk, folder, &rc, e) {
        if (target_own_epoch(t, file.name) > epoch) {
            return 1;
        }
        if ((strchr(file.name, '=') != NULL || is_folder_of_batch(file.name)) &&
            disk_list(t->disk, file.path, target_is_hidden_name, NULL, NULL) == 0) {
            rc = find_later(t, file.path, epoch, e);
        }
    }
    return rc;
}

int target_has_later(const struct target *t, uint64_t epoch, struct error *e)
{
    int rc = find_later(t, t->folder, epoch, e);
    return rc == MILL_ENOENT ? 0 : rc;
}

int target_remove_later(const struct target *t, uint64_t epoch, const char *aside, uint64_t *count,
                        struct error *e)
{
    struct removal parts = {t->disk, t->folder, t->store8, e, epoch, 0, aside};
    int rc = remove_files(&parts);
    rc = rc == 0 ? disk_list(t->disk, t->folder, remove_sub_folder, &parts, e) : rc;
    rc = rc == 0 && parts.count > 0 ? disk_sync_folder(t->disk, t->folder, e) : rc;
    *count = parts.count;
    return rc == MILL_ENOENT ? 0 : rc;
}

int target_remove(const struct disk *disk, const char *folder, uint64_t store_id, const char *aside,
                  struct error *e)
{
    OWNED_TARGET t = target_of(disk, folder, store_id);
    uint64_t id = 0;
    int rc = target_read_store_file(disk, t.hidden, &id, NULL);
    if (rc == 0 && id == store_id) {
        return remove_all(&t, aside, e);
    }
    if (rc == MILL_ENOENT) {
        /* An interrupted claim or removal may have left a hidden folder without STORE. */
        OWNED char *path = target_hidden_path(&t, STORE_FILE ".tmp");
        disk_remove(disk, path, NULL);
        disk_remove_folder(disk, t.hidden, NULL);
    }
    return 0; /* any other folder is no longer ours */
}

static uint64_t measure(const struct target *t, const char *folder)
{
    uint64_t bytes = 0;
    FOR_EACH_FILE (file, t->disk, folder, NULL, NULL) {
        struct disk_entry entry = {.exists = false};
        (void)disk_stat(t->disk, file.path, &entry, NULL);
        if (!entry.is_folder) {
            bool is_ours = target_own_epoch(t, file.name) > 0 || strcmp(folder, t->hidden) == 0;
            bytes += is_ours ? entry.size : 0;
        } else if (strchr(file.name, '=') != NULL || is_folder_of_batch(file.name) ||
                   strcmp(file.path, t->hidden) == 0) {
            bytes += measure(t, file.path);
        }
    }
    return bytes;
}

uint64_t target_measure(const struct disk *disk, const char *folder, uint64_t store_id)
{
    OWNED_TARGET t = target_of(disk, folder, store_id);
    return measure(&t, folder);
}
