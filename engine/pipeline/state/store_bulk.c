#include "pipeline/state/store_bulk.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/disk.h"
#include "base/failpoint.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/state/store_ingest.h"
#include "pipeline/state/store_options.h"
#include "pipeline/state/store_status.h"

#define NOTE_KEY         "bulk"
#define NOTE_ENTRY_BYTES 9
#define FILE_PREFIX      "bulk-"
#define LAST_LEVEL       6
/* Nothing merges our files on the last level, and each new file makes RocksDB look at all
 * others. */
#define LAST_LEVEL_FILES_MAX 2000

/* A file costs up to eight syncs, and a write to the log costs one. */
static const struct family {
    size_t bytes_min;
    rocksdb_options_t *(*options)(rocksdb_cache_t *cache); /* NULL: it never gets files */
} families[STORE_FAMILY_COUNT] = {
    [STORE_STATE] = {8 * MIB, store_state_options}, /* a memtable: this would be a file anyway */
    [STORE_PARTS] = {4 * MIB, store_parts_options}, /* a smaller file is not worth its syncs */
};

static char *path_of(const struct rocksdb_store *s, uint64_t number)
{
    return text_format("%s/" FILE_PREFIX "%" PRIu64, s->path, number);
}

/* --- writing --- */

/* RocksDB puts a file on the deepest level that has room for it. Our levels fill from the last
 * level up, but earlier versions filled them from the first level down. In a store of those
 * versions the file would lie so far below all others that no removal ever reached it. */
static bool last_level_has_room(const struct rocksdb_store *s, enum store_family f)
{
    uint64_t first = 0;
    int rc = rocksdb_property_int_cf(s->db, store_handle(s, f), "rocksdb.base-level", &first);
    check(rc == 0);
    OWNED char *name = text_format("rocksdb.num-files-at-level%d", LAST_LEVEL);
    char *count = rocksdb_property_value_cf(s->db, store_handle(s, f), name);
    check(count != NULL);
    uint64_t files = strtoull(count, NULL, 10);
    rocksdb_free(count);
    return (first == LAST_LEVEL || files > 0) && files < LAST_LEVEL_FILES_MAX;
}

bool store_bulk_is_worth_a_file(const struct rocksdb_store *s, enum store_family f, size_t bytes)
{
    return families[f].options != NULL && bytes > 0 &&
           bytes >= failpoint_limit("TIDEMILL_TEST_BULK_BYTES", families[f].bytes_min) &&
           ((f == STORE_STATE && s->has_tiers) || last_level_has_room(s, f));
}

/* @return NULL, or RocksDB's text */
static char *write_changes(rocksdb_sstfilewriter_t *w, sorted_change_fn next, void *context)
{
    char *text = NULL;
    struct sorted_change c;
    while (text == NULL && next(context, &c)) {
        if (c.is_removal) {
            rocksdb_sstfilewriter_delete(w, c.key, c.key_size, &text);
        } else {
            rocksdb_sstfilewriter_put(w, c.key, c.key_size, sorted_change_value(&c).data,
                                      c.value_size, &text);
        }
    }
    if (text == NULL) {
        rocksdb_sstfilewriter_finish(w, &text); /* it syncs */
    }
    return text;
}

/* @owns the caller */
static rocksdb_options_t *options_of_file(const struct store_bulk *bulk, struct rocksdb_store *s,
                                          enum store_family f)
{
    /* A whole filter stays in memory until its file is merged. With levels that may never happen.
     * With tiers it is soon, or within a day if the file overlaps no other. */
    bool has_whole_filter = f == STORE_STATE && s->has_tiers && !bulk->is_unbounded;
    rocksdb_options_t *o =
        (has_whole_filter ? store_new_tier_options : families[f].options)(s->cache);
    /* Rows shrink to a third. Beside a compressed oldest run, plain ones would look three times as
     * large as they are, and have all runs merged far too often. */
    if (bulk->is_compressed || (f == STORE_STATE && atomic_load(&s->has_rows))) {
        /* A file writer takes this compression before any other. */
        rocksdb_options_set_bottommost_compression(o, rocksdb_lz4_compression);
    }
    return o;
}

int store_bulk_write_file(struct store_bulk *bulk, struct rocksdb_store *s, enum store_family f,
                          sorted_change_fn next, void *context, struct error *e)
{
    bulk->numbers[f] = atomic_fetch_add(&s->bulk_count, 1) + 1;
    bulk->count++;
    OWNED char *path = path_of(s, bulk->numbers[f]);
    /* An old file of this name may be linked as a table of RocksDB, and must not be overwritten. */
    int rc = disk_remove(&disk_real, path, e);
    if (rc != 0) {
        return rc;
    }
    rocksdb_options_t *options = options_of_file(bulk, s, f);
    rocksdb_sstfilewriter_t *writer = store_ingest_writer(options);
    char *text = NULL;
    rocksdb_sstfilewriter_open(writer, path, &text);
    text = text == NULL ? write_changes(writer, next, context) : text;
    rocksdb_sstfilewriter_destroy(writer);
    rocksdb_options_destroy(options);
    rc = store_result_of_write(s, text, e);
    return rc == 0 ? FAILPOINT_RESULT(bulk_after_file, e) : rc;
}

/* @param context  the changes that are left */
static bool take_first(void *context, struct sorted_change *next)
{
    struct sorted_changes *left = context;
    if (left->count == 0) {
        return false;
    }
    *next = *left->items++;
    left->count--;
    return true;
}

/* Removals of PARTS are of its oldest keys, and puts of its newest. A file with both would overlap
 * all others, and each compaction would write them all again. So removals go to the log.
 * @return their bytes */
static size_t leave_removals(struct sorted_changes *c)
{
    uint32_t count = 0;
    size_t bytes = 0;
    for (uint32_t i = 0; i < c->count; i++) {
        c->items[count] = c->items[i];
        bytes += c->items[i].is_removal ? c->items[i].key_size : 0;
        count += !c->items[i].is_removal;
    }
    c->count = count;
    return bytes;
}

int store_bulk_write(struct store_bulk *bulk, struct rocksdb_store *s, const struct store_batch *b,
                     bool is_state_recent, struct error *e)
{
    *bulk =
        (struct store_bulk){.rest_bytes = store_batch_bytes(b), .is_state_recent = is_state_recent};
    int rc = 0;
    for (enum store_family f = 0; f < STORE_FAMILY_COUNT && rc == 0; f++) {
        size_t bytes = store_batch_bytes_of(b, f);
        struct sorted_changes changes;
        if (f == STORE_STATE && is_state_recent) {
            bulk->rest_bytes -= bytes;
        } else if (store_bulk_is_worth_a_file(s, f, bytes) && sorted_changes_init(&changes, b, f)) {
            if (f == STORE_PARTS) {
                bytes -= leave_removals(&changes);
            }
            struct sorted_changes left = changes;
            if (changes.count > 0) {
                rc = store_bulk_write_file(bulk, s, f, take_first, &left, e);
                bulk->rest_bytes -= bytes;
            }
            sorted_changes_deinit(&changes);
        }
    }
    if (rc == 0 && bulk->count > 0 && !store_bulk_is_all(bulk)) {
        rc = disk_sync_folder(&disk_real, s->path, e);
    }
    if (rc != 0) {
        store_bulk_remove(bulk, s);
    }
    return rc;
}

void store_bulk_note(const struct store_bulk *bulk, struct rocksdb_store *s)
{
    char note[STORE_FAMILY_COUNT * NOTE_ENTRY_BYTES];
    size_t size = 0;
    for (enum store_family f = 0; f < STORE_FAMILY_COUNT; f++) {
        if (bulk->numbers[f] != 0) {
            note[size] = (char)f;
            bytes_put_u64(note + size + 1, bulk->numbers[f]);
            size += NOTE_ENTRY_BYTES;
        }
    }
    if (size > 0) {
        rocksdb_writebatch_put_cf(s->batch, s->handles[0], NOTE_KEY, strlen(NOTE_KEY), note, size);
    }
}

/* --- taking in --- */

/* RocksDB would flush only a memtable that has keys in the file's range. Before 7.10, a memtable
 * that stays is later sorted wrongly among the files of level 0 (its issue 10922). */
static int ingest_file(struct rocksdb_store *s, enum store_family f, uint64_t number,
                       struct error *e)
{
    OWNED char *path = path_of(s, number);
    char *text = NULL;
    rocksdb_flush_cf(s->db, s->flush, store_handle(s, f), &text);
    text = text == NULL ? store_ingest(s->db, store_handle(s, f), path, f == STORE_STATE) : text;
    int rc = store_result_of_write(s, text, e);
    return rc == 0 ? FAILPOINT_RESULT(bulk_after_ingest, e) : rc;
}

int store_bulk_ingest(const struct store_bulk *bulk, struct rocksdb_store *s, struct error *e)
{
    int rc = FAILPOINT_RESULT(bulk_before_ingest, e);
    for (enum store_family f = 0; f < STORE_FAMILY_COUNT && rc == 0; f++) {
        rc = bulk->numbers[f] == 0 ? 0 : ingest_file(s, f, bulk->numbers[f], e);
    }
    if (rc == 0) {
        rocksdb_writebatch_delete_cf(s->batch, s->handles[0], NOTE_KEY, strlen(NOTE_KEY));
    }
    return rc;
}

void store_bulk_remove(const struct store_bulk *bulk, const struct rocksdb_store *s)
{
    for (enum store_family f = 0; f < STORE_FAMILY_COUNT; f++) {
        if (bulk->numbers[f] != 0) {
            OWNED char *path = path_of(s, bulk->numbers[f]);
            (void)disk_remove(&disk_real, path, NULL);
        }
    }
}

/* --- opening --- */

static int report_damage(const struct rocksdb_store *s, const char *what, struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "%s: %s (%s of the last write is missing)", s->path,
                     store_status_advice(MILL_ECORRUPT), what);
}

static int read_entry(struct store_bulk *bulk, const struct rocksdb_store *s, const char *entry,
                      struct error *e)
{
    uint8_t family = (uint8_t)entry[0];
    if (family >= STORE_FAMILY_COUNT) {
        return report_damage(s, "a family", e);
    }
    bulk->numbers[family] = bytes_get_u64(entry + 1);
    bulk->count++;
    OWNED char *path = path_of(s, bulk->numbers[family]);
    struct disk_entry file;
    int rc = disk_stat(&disk_real, path, &file, e);
    return rc == 0 && !file.exists ? report_damage(s, path, e) : rc;
}

static bool is_stale(const struct store_bulk *noted, const char *name)
{
    if (!text_starts_with(name, FILE_PREFIX)) {
        return false;
    }
    uint64_t number = strtoull(name + strlen(FILE_PREFIX), NULL, 10);
    for (enum store_family f = 0; f < STORE_FAMILY_COUNT; f++) {
        if (noted->numbers[f] == number) {
            return false;
        }
    }
    return true;
}

int store_bulk_find(struct store_bulk *bulk, struct rocksdb_store *s, struct error *e)
{
    *bulk = (struct store_bulk){0};
    size_t size = 0;
    char *text = NULL;
    char *note =
        rocksdb_get_cf(s->db, s->read, s->handles[0], NOTE_KEY, strlen(NOTE_KEY), &size, &text);
    if (text != NULL) {
        return store_status_fail(s->path, store_status_of(text), text, e);
    }
    int rc = 0;
    for (size_t at = 0; at + NOTE_ENTRY_BYTES <= size && rc == 0; at += NOTE_ENTRY_BYTES) {
        rc = read_entry(bulk, s, note + at, e);
    }
    rocksdb_free(note);
    FOR_EACH_FILE (file, &disk_real, s->path, &rc, e) {
        if (is_stale(bulk, file.name)) {
            (void)disk_remove(&disk_real, file.path, NULL);
        }
    }
    return rc;
}
