#include "pipeline/state/recent/change_log.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/disk.h"
#include "base/failpoint.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "pipeline/state/store_database.h"
#include "pipeline/state/store_folder.h"
#include "pipeline/state/store_options.h"

#define FILE_PREFIX "changes-"
/* A file costs two more syncs. A value in RocksDB is copied three times, and written twice. */
#define FILE_BYTES_MIN        (1 * MIB)
#define WRITE_BYTES           (128 * KIB) /* of a file, written at a time */
#define PACKED_BYTES_MIN      (2 * KIB)
#define PACKED_BYTES_MAX      (1 * MIB) /* a job with larger changes has no time to spare */
#define PACKED_FILE_BYTES_MIN (128 * KIB)

#define IS_REMOVAL   0x80000000u
#define HEADER_BYTES (2 * sizeof(uint32_t))

#define KEY_BYTES (CHANGE_LOG_PREFIX_BYTES + sizeof(uint64_t))

enum record_kind { RECORD_HAS_CHANGES, RECORD_NAMES_FILE, RECORD_IS_PACKED, RECORD_NAMES_PACKED };

static char *path_of(const char *folder, uint64_t number)
{
    return text_format("%s/" FILE_PREFIX "%" PRIu64, folder, number);
}

static void write_key(char key[KEY_BYTES], uint64_t number)
{
    memcpy(key, CHANGE_LOG_PREFIX, CHANGE_LOG_PREFIX_BYTES);
    bytes_put_u64(key + CHANGE_LOG_PREFIX_BYTES, number);
}

static void note_file(struct change_log *l, uint64_t number)
{
    l->files = memory_room(l->files, l->file_count, &l->file_capacity, sizeof *l->files);
    l->files[l->file_count++] = number;
}

/* --- writing --- */

static void encode_change(struct buffer *into, const struct sorted_change *c)
{
    size_t size = (size_t)c->key_size + c->value_size;
    int rc = buffer_reserve(into, HEADER_BYTES + size);
    check(rc == 0);
    char *at = into->data + into->size;
    bytes_put_u32(at, c->key_size | (c->is_removal ? IS_REMOVAL : 0));
    bytes_put_u32(at + sizeof(uint32_t), c->value_size);
    memcpy(at + HEADER_BYTES, c->key, size);
    into->size += HEADER_BYTES + size;
}

static void add_size_and_sum(struct buffer *record, uint64_t size, uint64_t checksum)
{
    int rc = bytes_add_u64(record, size);
    rc = rc == 0 ? bytes_add_u64(record, checksum) : rc;
    check(rc == 0);
}

/* Write the changes to the file, and add its size and checksum to the record. */
static int fill_file(struct disk_file *file, const struct sorted_changes *changes,
                     struct buffer *record, struct error *e)
{
    OWNED_BUFFER pending = {.max = SIZE_MAX / 2};
    XXH3_state_t *sum = hash_sum_create();
    uint64_t size = 0;
    int rc = 0;
    for (uint32_t i = 0; i < changes->count && rc == 0; i++) {
        sorted_changes_expect(changes, i);
        encode_change(&pending, &changes->items[i]);
        if (pending.size >= WRITE_BYTES || i + 1 == changes->count) {
            XXH3_64bits_update(sum, pending.data, pending.size);
            rc = disk_write(&disk_real, file, pending.data, pending.size, size, e);
            size += pending.size;
            buffer_clear(&pending);
        }
    }
    add_size_and_sum(record, size, XXH3_64bits_digest(sum));
    XXH3_freeState(sum);
    return rc;
}

/* @param frame  the changes, packed; empty: they are written as they are */
static int write_file(const char *folder, uint64_t number, const struct sorted_changes *changes,
                      struct slice frame, struct buffer *record, struct error *e)
{
    OWNED char *path = path_of(folder, number);
    struct disk_file file = {.fd = -1};
    struct error why = {0};
    /* An old file of this name may be linked into a backup, and must not be overwritten. */
    int rc = disk_remove(&disk_real, path, &why);
    rc = rc == 0 ? disk_open(&disk_real, path, DISK_CREATE, &file, &why) : rc;
    buffer_clear(record);
    (void)!bytes_add_u8(record, frame.size > 0 ? RECORD_NAMES_PACKED : RECORD_NAMES_FILE);
    if (frame.size > 0) {
        add_size_and_sum(record, frame.size, hash_bytes(frame.data, frame.size));
        rc = rc == 0 ? disk_write(&disk_real, &file, frame.data, frame.size, 0, &why) : rc;
    } else {
        rc = rc == 0 ? fill_file(&file, changes, record, &why) : rc;
    }
    rc = rc == 0 ? disk_sync(&disk_real, &file, &why) : rc;
    disk_close(&disk_real, &file);
    rc = rc == 0 ? disk_sync_folder(&disk_real, folder, &why) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(bulk_after_file, &why) : rc;
    if (rc == 0) {
        return 0;
    }
    (void)disk_remove(&disk_real, path, NULL);
    return store_status_tell(path, rc == MILL_ENOENT ? MILL_EIO : rc, why.message, e);
}

int change_log_add(struct change_log *l, struct rocksdb_store *s,
                   const struct sorted_changes *changes, struct error *e)
{
    size_t size = 0;
    for (uint32_t i = 0; i < changes->count; i++) {
        size += HEADER_BYTES + changes->items[i].key_size + changes->items[i].value_size;
    }
    bool is_file = size >= failpoint_limit("TIDEMILL_TEST_CHANGES_FILE_BYTES", FILE_BYTES_MIN);
    OWNED_BUFFER record = {.max = SIZE_MAX / 2};
    int rc = bytes_add_u8(&record, RECORD_HAS_CHANGES);
    check(rc == 0);
    for (uint32_t i = 0; i < changes->count && !is_file; i++) {
        encode_change(&record, &changes->items[i]);
    }
    struct slice value = buffer_slice(&record);
    if (!is_file && size <= PACKED_BYTES_MAX &&
        size >= failpoint_limit("TIDEMILL_TEST_PACKED_BYTES", PACKED_BYTES_MIN)) {
        value = value_codec_pack(&l->codec, value, RECORD_IS_PACKED);
    }
    bool is_packed = value.data[0] == RECORD_IS_PACKED;
    if (is_file || (is_packed && value.size >= PACKED_FILE_BYTES_MIN)) {
        rc = write_file(s->path, l->next, changes, slice_after(value, 1), &record, e);
        if (rc != 0) {
            return rc;
        }
        note_file(l, l->next);
        value = buffer_slice(&record);
    }
    l->is_quiet = !is_file;
    char key[KEY_BYTES];
    write_key(key, l->next++);
    rocksdb_writebatch_put_cf(s->batch, store_handle(s, STORE_REDO), key, sizeof key, value.data,
                              value.size);
    l->bytes += size;
    return 0;
}

void change_log_set_aside(struct change_log *l)
{
    check(!change_log_has_older(l));
    l->older_end = l->next;
    l->bytes = 0;
}

void change_log_remove_older(const struct change_log *l, struct rocksdb_store *s)
{
    char first[KEY_BYTES];
    char end[KEY_BYTES];
    write_key(first, 0);
    write_key(end, l->older_end);
    rocksdb_writebatch_delete_range_cf(s->batch, store_handle(s, STORE_REDO), first, sizeof first,
                                       end, sizeof end);
}

void change_log_removed_older(struct change_log *l, const struct rocksdb_store *s)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < l->file_count; i++) {
        if (l->files[i] < l->older_end) {
            OWNED char *path = path_of(s->path, l->files[i]);
            (void)disk_remove(&disk_real, path, NULL);
        } else {
            l->files[kept++] = l->files[i];
        }
    }
    l->file_count = kept;
    l->older_end = 0;
}

int change_log_copy(const struct change_log *l, const struct rocksdb_store *s, const char *folder,
                    struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < l->file_count && rc == 0; i++) {
        OWNED char *from = path_of(s->path, l->files[i]);
        OWNED char *to = path_of(folder, l->files[i]);
        if (link(from, to) != 0) {
            rc = file_has_no_links(errno) ? tree_copy(from, to, e)
                                          : error_set_system(e, errno, "cannot link %s", to);
        }
    }
    return rc == 0 && l->file_count > 0 ? disk_sync_folder(&disk_real, folder, e) : rc;
}

/* --- opening --- */

static int report_damage(const char *where, const char *what, struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "%s: %s (changes of the state are %s)", where,
                     store_status_advice(MILL_ECORRUPT), what);
}

/* @param in  the rest of the record */
static int read_file(const struct rocksdb_store *s, uint64_t number, struct reader *in,
                     struct buffer *bytes, struct error *e)
{
    OWNED char *path = path_of(s->path, number);
    uint64_t size = reader_u64(in);
    uint64_t checksum = reader_u64(in);
    buffer_clear(bytes);
    int rc = disk_read(&disk_real, path, bytes, e);
    if (rc == MILL_ENOENT) {
        return report_damage(path, "missing", e);
    }
    bool is_whole = rc == 0 && bytes->size == size && hash_bytes(bytes->data, size) == checksum;
    return is_whole || (rc != 0 && rc != MILL_ELIMIT) ? rc : report_damage(path, "damaged", e);
}

static bool decode_changes(struct reader *in, struct sorted_changes *changes)
{
    uint32_t capacity = 0;
    while (reader_left(in) > 0 && !in->failed) {
        uint32_t word = reader_u32(in);
        uint32_t value_size = reader_u32(in);
        struct slice both = reader_bytes(in, (size_t)(word & INT32_MAX) + value_size);
        changes->items =
            memory_room(changes->items, changes->count, &capacity, sizeof *changes->items);
        changes->items[changes->count++] = (struct sorted_change){
            .key = both.data,
            .key_size = word & INT32_MAX,
            .is_removal = (word & IS_REMOVAL) != 0,
            .value_size = value_size,
        };
    }
    return !in->failed && changes->count > 0;
}

struct opening {
    struct change_log *log;
    struct rocksdb_store *store;
    change_log_fn fn;
    struct buffer file;
    bool is_safe; /* RocksDB's log was synced */
    struct error *error;
};

static int read_record(struct opening *o, struct slice key, struct slice record, struct error *e)
{
    struct reader in = reader_of(record);
    uint8_t kind = reader_u8(&in);
    if (key.size != KEY_BYTES || kind > RECORD_NAMES_PACKED) {
        return report_damage(o->store->path, "damaged", e);
    }
    uint64_t number = bytes_get_u64(key.data + CHANGE_LOG_PREFIX_BYTES);
    if (kind == RECORD_NAMES_FILE || kind == RECORD_NAMES_PACKED) {
        int rc = read_file(o->store, number, &in, &o->file, e);
        if (rc != 0) {
            return rc;
        }
        note_file(o->log, number);
        reader_init(&in, o->file.data, o->file.size);
    }
    if (kind == RECORD_IS_PACKED || kind == RECORD_NAMES_PACKED) {
        struct slice bytes = reader_bytes(&in, reader_left(&in));
        if (!value_codec_unpack(&o->log->codec, &bytes, o->file.max)) {
            return report_damage(o->store->path, "damaged", e);
        }
        reader_init(&in, bytes.data, bytes.size);
    }
    o->log->next = number + 1;
    o->log->bytes += reader_left(&in);
    struct sorted_changes changes = {0};
    bool is_whole = decode_changes(&in, &changes);
    if (is_whole) {
        o->fn(o->store, &changes);
    }
    sorted_changes_deinit(&changes);
    return is_whole ? 0 : report_damage(o->store->path, "damaged", e);
}

static int read_records(struct opening *o, struct error *e)
{
    struct rocksdb_store *s = o->store;
    rocksdb_readoptions_t *options = store_walk_options();
    rocksdb_iterator_t *at =
        rocksdb_create_iterator_cf(s->db, options, store_handle(s, STORE_REDO));
    int rc = 0;
    rocksdb_iter_seek(at, CHANGE_LOG_PREFIX, CHANGE_LOG_PREFIX_BYTES);
    for (; rc == 0 && rocksdb_iter_valid(at); rocksdb_iter_next(at)) {
        struct slice key;
        struct slice record;
        key.data = rocksdb_iter_key(at, &key.size);
        record.data = rocksdb_iter_value(at, &record.size);
        rc = read_record(o, key, record, e);
    }
    if (rc == 0) {
        char *text = NULL;
        rocksdb_iter_get_error(at, &text);
        rc = text == NULL ? 0 : store_status_fail(s->path, store_status_of(text), text, e);
    }
    rocksdb_iter_destroy(at);
    rocksdb_readoptions_destroy(options);
    return rc;
}

/* Remove a file that no record names. Sync RocksDB's logs first: after a kill, the write that
 * removed the file's record may be readable and yet not on the disk. */
static int remove_stale(void *context, const char *name)
{
    struct opening *o = context;
    if (!text_starts_with(name, FILE_PREFIX)) {
        return 0;
    }
    uint64_t number = strtoull(name + strlen(FILE_PREFIX), NULL, 10);
    for (uint32_t i = 0; i < o->log->file_count; i++) {
        if (o->log->files[i] == number) {
            return 0;
        }
    }
    int rc = o->is_safe ? 0 : store_folder_sync_logs(o->store->path, o->error);
    if (rc != 0) {
        return rc;
    }
    o->is_safe = true;
    OWNED char *path = text_path(o->store->path, name);
    (void)disk_remove(&disk_real, path, NULL);
    return 0;
}

int change_log_open(struct change_log *l, struct rocksdb_store *s, change_log_fn fn,
                    struct error *e)
{
    *l = (struct change_log){.next = 1};
    struct opening o = {.log = l, .store = s, .fn = fn, .file = {.max = GIB}, .error = e};
    int rc = read_records(&o, e);
    buffer_deinit(&o.file);
    return rc == 0 ? disk_list(&disk_real, s->path, remove_stale, &o, e) : rc;
}

void change_log_close(struct change_log *l)
{
    memory_free(l->files);
    value_codec_deinit(&l->codec);
}
