#include "pipeline/output/remote_notes.h"

#include <inttypes.h>
#include <string.h>

#include "base/hash.h"
#include "base/memory.h"
#include "base/overrides.h"
#include "base/text.h"
#include "pipeline/state/meta.h"

#define NOTES_BYTES       32
#define SHORT_NOTES_BYTES 16
#define ID_BYTES          sizeof(uint64_t)
#define FORMER_FILE       "FORMER"
#define FORMER_BYTES_MAX  (512 * ID_BYTES) /* the mark of an even older store needs --adopt */

void remote_notes_put(struct store_batch *batch, const char *target,
                      const struct remote_notes *notes)
{
    char value[NOTES_BYTES];
    bytes_put_u64(value, notes->published);
    bytes_put_u64(value + 8, notes->prepared);
    bytes_put_u64(value + 16, notes->without_id);
    bytes_put_u64(value + 24, notes->address);
    meta_put_named(batch, META_REMOTE, target, (struct slice){value, sizeof value});
}

static struct remote_notes decode(const struct buffer *value)
{
    struct remote_notes n = {.published = bytes_get_u64(value->data),
                             .prepared = bytes_get_u64(value->data + 8)};
    if (value->size == SHORT_NOTES_BYTES) {
        n.without_id = n.prepared > n.published ? n.prepared : n.published;
    } else {
        n.without_id = bytes_get_u64(value->data + 16);
        n.address = bytes_get_u64(value->data + 24);
    }
    return n;
}

int remote_notes_open(struct store *store, const char *target, struct remote_notes *notes,
                      struct error *e)
{
    OWNED_BUFFER value = {.max = NOTES_BYTES};
    *notes = (struct remote_notes){0};
    int rc = meta_find_named(store, META_REMOTE, target, &value, e);
    if (rc == 0) {
        OWNED_BATCH *batch = store_batch_create();
        remote_notes_put(batch, target, notes);
        return store_write(store, batch, true, e);
    }
    bool has_size = value.size == NOTES_BYTES || value.size == SHORT_NOTES_BYTES;
    if (rc == MILL_ELIMIT || (rc == 1 && !has_size)) {
        return error_set(e, MILL_ECORRUPT, "the stored details of %s are damaged", target);
    }
    if (rc == 1) {
        *notes = decode(&value);
    }
    return rc < 0 ? rc : 0;
}

bool remote_notes_have(struct store *store, const char *target, struct buffer *names)
{
    bool is_found = false;
    int rc = 0;
    FOR_EACH_META (m, store, META_REMOTE, &rc, NULL) {
        OWNED char *name = memory_copy(m.suffix.data, m.suffix.size);
        override_add_name(names, name);
        is_found = is_found || text_same_path(name, target);
    }
    return is_found;
}

/* --- stores that were removed --- */

int remote_notes_retire(const struct disk *disk, const char *data_folder, struct store *store,
                        uint64_t store_id, struct error *e)
{
    int rc = 0;
    FOR_EACH_META (any, store, META_REMOTE, &rc, e) {
        return remote_notes_add_former(disk, data_folder, store_id, e);
    }
    return rc;
}

void remote_notes_read_former(const struct disk *disk, const char *data_folder, struct buffer *ids)
{
    OWNED char *path = text_path(data_folder, FORMER_FILE);
    buffer_init(ids, FORMER_BYTES_MAX);
    if (disk_read(disk, path, ids, NULL) != 0 || ids->size % ID_BYTES != 0) {
        buffer_clear(ids);
    }
}

int remote_notes_add_former(const struct disk *disk, const char *data_folder, uint64_t store_id,
                            struct error *e)
{
    OWNED char *path = text_path(data_folder, FORMER_FILE);
    OWNED_BUFFER ids = {0};
    remote_notes_read_former(disk, data_folder, &ids);
    if (ids.size == FORMER_BYTES_MAX) {
        buffer_drop(&ids, ID_BYTES);
    }
    int rc = bytes_add_u64(&ids, store_id);
    return rc == 0 ? disk_replace(disk, path, ids.data, ids.size, e) : rc;
}

bool remote_notes_is_former(const struct disk *disk, const char *data_folder, uint64_t store_id)
{
    OWNED char *path = text_path(data_folder, FORMER_FILE);
    OWNED_BUFFER ids = {.max = FORMER_BYTES_MAX};
    int rc = disk_read(disk, path, &ids, NULL);
    for (size_t at = 0; rc == 0 && at + ID_BYTES <= ids.size; at += ID_BYTES) {
        if (bytes_get_u64(ids.data + at) == store_id) {
            return true;
        }
    }
    return false;
}

/* --- targets that had rows --- */

static char *used_path(const char *data_folder, const char *target)
{
    return text_format("%s/used/%016" PRIx64, data_folder, hash_bytes(target, strlen(target)));
}

int remote_notes_put_used(const struct disk *disk, const char *data_folder, const char *target,
                          bool is_used, struct error *e)
{
    OWNED char *path = used_path(data_folder, target);
    OWNED char *folder = text_folder_of(path);
    if (is_used == remote_notes_was_used(disk, data_folder, target)) {
        return 0;
    }
    if (!is_used) {
        return disk_remove(disk, path, e);
    }
    int rc = disk_make_folder_safe(disk, folder, e);
    return rc == 0 ? disk_replace(disk, path, "", 0, e) : rc;
}

bool remote_notes_was_used(const struct disk *disk, const char *data_folder, const char *target)
{
    struct disk_entry entry;
    OWNED char *path = used_path(data_folder, target);
    return disk_stat(disk, path, &entry, NULL) != 0 || entry.exists;
}
