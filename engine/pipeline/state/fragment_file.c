#include "pipeline/state/fragment_file.h"

#include <stdatomic.h>

#include "base/disk.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "pipeline/state/store_status.h"

#define REFERENCE_MARK 0xff /* no fragment begins with it */

struct fragment_file {
    char *folder;
    char *path;
    atomic_bool is_growing; /* `file` is open, and no commit names its fragments */
    struct disk_file file;
    uint64_t size;
};

struct fragment_file *fragment_file_create(const char *folder)
{
    struct fragment_file *f = memory_zero(1, sizeof *f);
    f->folder = memory_text(folder);
    f->path = text_path(folder, FRAGMENT_FILE_NAME);
    f->file.fd = -1;
    return f;
}

static void stop_growing(struct fragment_file *f)
{
    disk_close(&disk_real, &f->file);
    f->size = 0;
    atomic_store(&f->is_growing, false);
}

void fragment_file_destroy(struct fragment_file *f)
{
    stop_growing(f);
    memory_free(f->folder);
    memory_free(f->path);
    memory_free(f);
}

void fragment_file_remove(struct fragment_file *f)
{
    if (f != NULL) {
        (void)disk_remove(&disk_real, f->path, NULL);
        stop_growing(f);
    }
}

/* The epoch has failed, and a full disk needs the room. */
static int give_up_file(struct fragment_file *f, const struct error *why, struct error *e)
{
    fragment_file_remove(f);
    return store_status_tell(f->path, why->code == MILL_ENOENT ? MILL_EIO : why->code, why->message,
                             e);
}

int fragment_file_add(struct fragment_file *f, struct slice fragment, uint64_t checksum,
                      char reference[FRAGMENT_REFERENCE_BYTES], struct error *e)
{
    struct error why = {0};
    int rc = 0;
    if (!atomic_exchange(&f->is_growing, true)) {
        /* An old file may be linked into a backup, and must not be overwritten. */
        rc = disk_remove(&disk_real, f->path, &why);
        rc = rc == 0 ? disk_open(&disk_real, f->path, DISK_CREATE, &f->file, &why) : rc;
    }
    rc = rc == 0 ? disk_write(&disk_real, &f->file, fragment.data, fragment.size, f->size, &why)
                 : rc;
    reference[0] = (char)REFERENCE_MARK;
    bytes_put_u64(reference + 1, f->size);
    bytes_put_u64(reference + 1 + sizeof(uint64_t), fragment.size);
    bytes_put_u64(reference + 1 + 2 * sizeof(uint64_t), checksum);
    f->size += fragment.size;
    return rc == 0 ? 0 : give_up_file(f, &why, e);
}

int fragment_file_seal(struct fragment_file *f, struct error *e)
{
    if (f == NULL || !atomic_load(&f->is_growing)) {
        return 0;
    }
    struct error why = {0};
    int rc = disk_sync(&disk_real, &f->file, &why);
    rc = rc == 0 ? disk_sync_folder(&disk_real, f->folder, &why) : rc;
    stop_growing(f);
    return rc == 0 ? 0 : give_up_file(f, &why, e);
}

int fragment_file_resolve(const struct fragment_file *f, struct buffer *value, struct error *e)
{
    if (value->size != FRAGMENT_REFERENCE_BYTES || (uint8_t)value->data[0] != REFERENCE_MARK) {
        return 0;
    }
    struct reader in = reader_of(slice_after(buffer_slice(value), 1));
    uint64_t offset = reader_u64(&in);
    size_t size = reader_u64(&in);
    uint64_t checksum = reader_u64(&in);
    struct disk_file file = {.fd = -1};
    buffer_clear(value);
    int rc = buffer_reserve(value, size);
    rc = rc == 0 ? disk_open(&disk_real, f->path, DISK_READ, &file, e) : rc;
    rc = rc == 0 ? disk_read_at(&disk_real, &file, value->data, &size, offset, e) : rc;
    disk_close(&disk_real, &file);
    if (rc == 0 && hash_bytes(value->data, size) == checksum) {
        value->size = size;
        return 0;
    }
    if (rc != 0 && rc != MILL_ENOENT && rc != MILL_ELIMIT) {
        return rc;
    }
    return store_status_tell(f->path, MILL_ECORRUPT,
                             "the state change of the last batch is damaged or missing", e);
}

int fragment_file_copy(const struct fragment_file *f, const char *folder, struct error *e)
{
    int rc =
        atomic_load(&f->is_growing) ? 0 : disk_has(&disk_real, f->folder, FRAGMENT_FILE_NAME, e);
    if (rc <= 0) {
        return rc;
    }
    OWNED char *to = text_path(folder, FRAGMENT_FILE_NAME);
    rc = tree_link_file(f->path, to, e); /* it may go meanwhile, after its references */
    return rc == 0 ? disk_sync_folder(&disk_real, folder, e) : rc;
}
