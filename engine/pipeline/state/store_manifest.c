#include "pipeline/state/store_manifest.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/disk.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/state/store_database.h"
#include "pipeline/state/store_status.h"

#define NAME           "MANIFEST-"
#define NAME_BYTES_MAX 64

/* CURRENT holds the name, and a newline. @return the number, 0 when it is not such a name */
static uint64_t number_of(struct buffer *current)
{
    if (buffer_append_byte(current, 0) != 0 || !text_starts_with(current->data, NAME)) {
        return 0;
    }
    return strtoull(current->data + strlen(NAME), NULL, 10);
}

int store_manifest_stat(const char *folder, struct store_manifest *m, struct error *e)
{
    *m = (struct store_manifest){0};
    OWNED_BUFFER current = {.max = NAME_BYTES_MAX};
    OWNED char *path = text_path(folder, "CURRENT");
    int rc = disk_read(&disk_real, path, &current, e);
    if (rc == 0) {
        m->number = number_of(&current);
        OWNED char *file = text_format("%s/" NAME "%06" PRIu64, folder, m->number);
        struct disk_entry entry;
        rc = disk_stat(&disk_real, file, &entry, e);
        m->bytes = rc == 0 ? entry.size : 0;
    }
    /* Leave a missing or damaged CURRENT for RocksDB to report. */
    return rc == MILL_ENOENT || rc == MILL_ELIMIT ? 0 : rc;
}

void store_manifest_encode(const struct store_manifest *m, char bytes[STORE_MANIFEST_BYTES])
{
    bytes_put_u64((uint8_t *)bytes, m->number);
    bytes_put_u64((uint8_t *)bytes + sizeof(uint64_t), m->bytes);
}

int store_manifest_check(const char *folder, const struct store_manifest *found,
                         struct slice recorded, struct error *e)
{
    struct reader in = reader_of(recorded);
    uint64_t number = reader_u64(&in);
    uint64_t bytes = reader_u64(&in);
    bool is_whole = found->number > number || (found->number == number && found->bytes >= bytes);
    if (!in.failed && is_whole) {
        return 0;
    }
    return error_set(e, MILL_ECORRUPT,
                     "%s: it is damaged; restore the data directory from a backup, or begin a new "
                     "one (MANIFEST-%06" PRIu64 " is truncated)",
                     folder, found->number);
}

/* @return whether a flush or a compaction is writing, or about to sync, the MANIFEST */
static bool works_in_background(struct rocksdb_store *s)
{
    static const char *const kinds[] = {"rocksdb.num-running-flushes",
                                        "rocksdb.num-running-compactions"};
    for (size_t i = 0; i < 2; i++) {
        uint64_t running = 1;
        if (rocksdb_property_int_cf(s->db, s->handles[0], kinds[i], &running) != 0 || running > 0) {
            return true;
        }
    }
    return false;
}

/* Record only a length that is synced: a power cut can remove the rest. So read the length first,
 * and then check for background work. Work that starts after the read is not part of that length.
 */
void store_manifest_record(struct rocksdb_store *s)
{
    struct store_manifest now;
    char value[STORE_MANIFEST_BYTES];
    if (store_manifest_stat(s->path, &now, NULL) != 0 || works_in_background(s)) {
        return; /* the recorded length stays: the file is no shorter now */
    }
    store_manifest_encode(&now, value);
    rocksdb_writebatch_put_cf(s->batch, s->handles[0], STORE_MANIFEST_KEY,
                              strlen(STORE_MANIFEST_KEY), value, sizeof value);
}

/* Record a length that no file can have, so that later starts are refused too. RocksDB has removed
 * the files that it did not know, and its next MANIFEST will look whole. */
static void refuse_for_ever(struct rocksdb_store *s)
{
    struct store_manifest never = {UINT64_MAX, UINT64_MAX};
    char value[STORE_MANIFEST_BYTES];
    char *text = NULL;
    store_manifest_encode(&never, value);
    rocksdb_put_cf(s->db, s->write, s->handles[0], STORE_MANIFEST_KEY, strlen(STORE_MANIFEST_KEY),
                   value, sizeof value, &text);
    rocksdb_free(text);
}

int store_manifest_verify(struct rocksdb_store *s, const struct store_manifest *found,
                          struct error *e)
{
    size_t size = 0;
    char *text = NULL;
    char *recorded = rocksdb_get_cf(s->db, s->read, s->handles[0], STORE_MANIFEST_KEY,
                                    strlen(STORE_MANIFEST_KEY), &size, &text);
    if (text != NULL) {
        return store_status_fail(s->path, store_status_of(text), text, e);
    }
    if (recorded == NULL) {
        return 0; /* nothing was ever written */
    }
    int rc = store_manifest_check(s->path, found, (struct slice){recorded, size}, e);
    rocksdb_free(recorded);
    if (rc == MILL_ECORRUPT) {
        refuse_for_ever(s);
    }
    return rc;
}

/* Always syncs. Few writes ask for no sync (those of a large delta), a sync costs them little, and
 * this way only the last record of a log can be torn (store_log.h). */
int store_manifest_write(struct rocksdb_store *s, struct error *e)
{
    store_manifest_record(s);
    char *text = store_order_write(s->order, s->db, s->write, s->batch);
    s->is_written = text == NULL;
    rocksdb_writebatch_clear(s->batch);
    return store_result_of_write(s, text, e);
}
