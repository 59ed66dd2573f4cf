#include <string.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/lock.h"
#include "base/memory.h"
#include "state/store_bulk.h"
#include "state/store_database.h"
#include "state/store_folder.h"
#include "state/store_log.h"
#include "state/store_manifest.h"
#include "state/store_options.h"
#include "state/store_reserve.h"
#include "state/store_status.h"

/* A skiplist holds this much for a byte of short keys and values. */
#define MEMTABLE_OVERHEAD 2
/* An unusually large batch gives its memory back. */
#define BATCH_BYTES_KEPT (16 * MIB)

static const char *const names[STORE_HANDLE_COUNT] = {"default", "meta", "state",
                                                      "outbox",  "redo", "parts"};

struct rocksdb_store_iterator {
    struct store_iterator base;
    struct rocksdb_store *store;
    rocksdb_iterator_t *at;
    rocksdb_readoptions_t *read;
    char *to; /* RocksDB borrows it */
    bool started;
};

/* --- opening and closing --- */

static int open_database(struct rocksdb_store *s, bool create, struct error *e)
{
    rocksdb_options_t *database = store_database_options(create);
    rocksdb_options_t *small = store_small_options(s->cache);
    rocksdb_options_t *state = store_state_options(s->cache);
    rocksdb_options_t *redo = store_redo_options(s->cache);
    rocksdb_options_t *parts = store_parts_options(s->cache);
    const rocksdb_options_t *options[STORE_HANDLE_COUNT];
    for (int i = 0; i < STORE_HANDLE_COUNT; i++) {
        options[i] = i == STORE_STATE + 1   ? state
                     : i == STORE_REDO + 1  ? redo
                     : i == STORE_PARTS + 1 ? parts
                                            : small;
    }
    char *text = NULL;
    s->db = rocksdb_open_column_families(database, s->path, STORE_HANDLE_COUNT, names, options,
                                         s->handles, &text);
    rocksdb_options_destroy(database);
    rocksdb_options_destroy(small);
    rocksdb_options_destroy(state);
    rocksdb_options_destroy(redo);
    rocksdb_options_destroy(parts);
    if (text == NULL) {
        return 0;
    }
    s->db = NULL;
    if (strstr(text, "Column families not opened") != NULL) {
        error_set(e, MILL_EREFUSED, "%s: made by a newer tidemill; use that one (%s)", s->path,
                  text);
        rocksdb_free(text);
        return MILL_EREFUSED;
    }
    return store_status_fail(s->path, store_status_of_open(text), text, e);
}

static int open_and_repair(struct rocksdb_store *s, bool create, struct error *e)
{
    int rc = open_database(s, create, e);
    if (rc != MILL_ECORRUPT) {
        return rc;
    }
    int repaired = store_log_repair(s->path, e);
    if (repaired != 1) {
        return repaired == 0 ? rc : repaired;
    }
    error_clear(e);
    return open_database(s, create, e);
}

static int open_and_check(struct rocksdb_store *s, bool create, struct error *e)
{
    struct store_manifest found;
    int rc = store_manifest_stat(s->path, &found, e);
    rc = rc == 0 ? open_and_repair(s, create, e) : rc;
    return rc == 0 ? store_manifest_verify(s, &found, e) : rc;
}

/* For those of its records that came behind the last write. */
static void note_manifest(struct rocksdb_store *s)
{
    char *text = NULL;
    rocksdb_cancel_all_background_work(s->db, 1);
    store_manifest_record(s);
    rocksdb_write(s->db, s->write, s->batch, &text);
    rocksdb_free(text); /* not noted is no harm */
}

static void rocksdb_store_close(struct store *base)
{
    struct rocksdb_store *s = (struct rocksdb_store *)base;
    check(atomic_load(&s->iterators) == 0);
    if (s->is_written) {
        note_manifest(s);
    }
    if (s->db != NULL) {
        for (int i = 0; i < STORE_HANDLE_COUNT; i++) {
            rocksdb_column_family_handle_destroy(s->handles[i]);
        }
        rocksdb_close(s->db);
    }
    rocksdb_writebatch_destroy(s->batch);
    pthread_mutex_destroy(&s->writing);
    rocksdb_flushoptions_destroy(s->flush);
    rocksdb_writeoptions_destroy(s->write);
    rocksdb_readoptions_destroy(s->read);
    rocksdb_cache_destroy(s->cache);
    memory_free(s->path);
    memory_free(s);
}

/* --- reading --- */

/* What is in the log may name what is in the files. Workers do not read during a commit. */
static struct rocksdb_store *when_whole(struct store *base)
{
    struct rocksdb_store *s = (struct rocksdb_store *)base;
    if (atomic_load(&s->is_half_written)) {
        pthread_mutex_lock(&s->writing);
        pthread_mutex_unlock(&s->writing);
    }
    return s;
}

static int rocksdb_store_get(struct store *base, enum store_family f, struct slice key,
                             struct buffer *value, struct error *e)
{
    struct rocksdb_store *s = when_whole(base);
    char *text = NULL;
    rocksdb_pinnableslice_t *found =
        rocksdb_get_pinned_cf(s->db, s->read, store_handle(s, f), key.data, key.size, &text);
    if (text != NULL) {
        return store_status_fail(s->path, store_status_of(text), text, e);
    }
    if (found == NULL) {
        return error_set(e, MILL_ENOENT, "no such key in the data directory");
    }
    size_t size = 0;
    const char *bytes = rocksdb_pinnableslice_value(found, &size);
    int rc = buffer_append(value, bytes, size);
    rocksdb_pinnableslice_destroy(found);
    return rc == 0 ? 0
                   : error_set(e, rc, "%s: a value of %zu bytes; at most %zu fit here", s->path,
                               size, value->max);
}

/* Add a value that was found, which has room. */
static struct slice take_value(struct buffer *values, rocksdb_pinnableslice_t *value)
{
    size_t size = 0;
    const char *bytes = rocksdb_pinnableslice_value(value, &size);
    struct slice found = {size == 0 ? "" : values->data + values->size, size};
    int rc = buffer_append(values, bytes, size);
    check(rc == 0);
    return found;
}

/* @return 0, or what the first key failed with */
static int take_values(struct rocksdb_store *s, struct store_lookup *l,
                       rocksdb_pinnableslice_t **values, char **errors, struct error *e)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < l->count; i++) {
        size_t size = 0;
        if (values[i] != NULL) {
            rocksdb_pinnableslice_value(values[i], &size);
        }
        bytes += size;
    }
    int rc = buffer_reserve(l->values, bytes);
    rc = rc == 0 ? 0 : error_set(e, rc, "%s: %zu bytes do not fit", s->path, bytes);
    for (uint32_t i = 0; i < l->count; i++) {
        l->found[i] = (struct slice){0};
        if (errors[i] != NULL) {
            rc = store_status_fail(s->path, store_status_of(errors[i]), errors[i],
                                   rc == 0 ? e : NULL);
        }
        if (values[i] != NULL && rc == 0) {
            l->found[i] = take_value(l->values, values[i]);
        }
        rocksdb_pinnableslice_destroy(values[i]);
    }
    return rc;
}

static int rocksdb_store_get_many(struct store *base, struct store_lookup *l, struct error *e)
{
    struct rocksdb_store *s = when_whole(base);
    OWNED const char **keys = memory_alloc(l->count * sizeof *keys);
    OWNED size_t *sizes = memory_alloc(l->count * sizeof *sizes);
    OWNED rocksdb_pinnableslice_t **values = memory_zero(l->count, sizeof(void *));
    OWNED char **errors = memory_zero(l->count, sizeof *errors);
    for (uint32_t i = 0; i < l->count; i++) {
        keys[i] = l->keys[i].data;
        sizes[i] = l->keys[i].size;
    }
    rocksdb_batched_multi_get_cf(s->db, s->read, store_handle(s, l->family), l->count, keys, sizes,
                                 values, errors, true);
    return take_values(s, l, values, errors, e);
}

static struct store_iterator *rocksdb_store_iterate(struct store *base, enum store_family f,
                                                    struct slice from, struct slice to)
{
    struct rocksdb_store *s = when_whole(base);
    struct rocksdb_store_iterator *i = memory_zero(1, sizeof *i);
    i->base.ops = base->ops;
    i->store = s;
    i->read = store_walk_options();
    if (to.size > 0) {
        i->to = memory_copy(to.data, to.size);
        rocksdb_readoptions_set_iterate_upper_bound(i->read, i->to, to.size);
    }
    i->at = rocksdb_create_iterator_cf(s->db, i->read, store_handle(s, f));
    rocksdb_iter_seek(i->at, from.size > 0 ? from.data : "", from.size);
    atomic_fetch_add(&s->iterators, 1);
    return &i->base;
}

static int rocksdb_store_next(struct store_iterator *base, struct slice *key, struct slice *value,
                              struct error *e)
{
    struct rocksdb_store_iterator *i = (struct rocksdb_store_iterator *)base;
    if (i->started && rocksdb_iter_valid(i->at)) {
        rocksdb_iter_next(i->at);
    }
    i->started = true;
    if (rocksdb_iter_valid(i->at)) {
        key->data = rocksdb_iter_key(i->at, &key->size);
        value->data = rocksdb_iter_value(i->at, &value->size);
        return 1;
    }
    char *text = NULL;
    rocksdb_iter_get_error(i->at, &text);
    return text == NULL ? 0 : store_status_fail(i->store->path, store_status_of(text), text, e);
}

static void rocksdb_store_iterate_end(struct store_iterator *base)
{
    struct rocksdb_store_iterator *i = (struct rocksdb_store_iterator *)base;
    rocksdb_iter_destroy(i->at);
    rocksdb_readoptions_destroy(i->read);
    atomic_fetch_sub(&i->store->iterators, 1);
    memory_free(i->to);
    memory_free(i);
}

/* --- writing --- */

struct logging {
    struct rocksdb_store *store;
    const struct store_bulk *bulk;
};

static void add_change(void *context, enum store_change change, enum store_family f,
                       struct slice key, struct slice value)
{
    const struct logging *l = context;
    struct rocksdb_store *s = l->store;
    if (l->bulk->numbers[f] != 0) {
        return;
    }
    rocksdb_column_family_handle_t *handle = store_handle(s, f);
    switch (change) {
    case STORE_PUT:
        rocksdb_writebatch_put_cf(s->batch, handle, key.data, key.size, value.data, value.size);
        break;
    case STORE_REMOVE:
        rocksdb_writebatch_delete_cf(s->batch, handle, key.data, key.size);
        break;
    case STORE_REMOVE_RANGE:
        rocksdb_writebatch_delete_range_cf(s->batch, handle, key.data, key.size, value.data,
                                           value.size);
        break;
    }
}

/* RocksDB counts memtables, and a batch goes into one of them however large it is. So wait here
 * until those before it are on disk when all together would be above the budget. */
static char *keep_memtables_small(struct rocksdb_store *s, size_t batch_bytes)
{
    static const enum store_family large[] = {STORE_STATE, STORE_PARTS};
    uint64_t in_use[2] = {0, 0};
    char *text = NULL;
    for (size_t i = 0; i < 2; i++) {
        int rc = rocksdb_property_int_cf(s->db, store_handle(s, large[i]),
                                         "rocksdb.cur-size-all-mem-tables", &in_use[i]);
        check(rc == 0);
    }
    size_t larger = in_use[1] > in_use[0] ? 1 : 0;
    if (in_use[0] + in_use[1] + batch_bytes * MEMTABLE_OVERHEAD > STORE_MEMTABLES_BYTES) {
        rocksdb_flush_cf(s->db, s->flush, store_handle(s, large[larger]), &text);
    }
    return text;
}

/* Synced whether asked for or not: few writes are not to be (parts of a large delta), it costs
 * them little, and so only the last record of a log can be torn (store_log.h). */
static int write_to_log(struct rocksdb_store *s, struct error *e)
{
    char *text = NULL;
    store_manifest_record(s);
    rocksdb_write(s->db, s->write, s->batch, &text);
    s->is_written = text == NULL;
    rocksdb_writebatch_clear(s->batch);
    return store_result_of_write(s, text, e);
}

/* What is in no file. */
static int write_rest(struct rocksdb_store *s, const struct store_batch *b,
                      const struct store_bulk *bulk, struct error *e)
{
    int rc = store_result_of_write(s, keep_memtables_small(s, bulk->rest_bytes), e);
    if (rc != 0) {
        return rc;
    }
    bool is_large = bulk->rest_bytes > BATCH_BYTES_KEPT;
    if (is_large) {
        store_reserve(s->batch, bulk->rest_bytes + KIB); /* with the store's own notes */
    }
    store_batch_each(b, add_change, &(struct logging){s, bulk});
    store_bulk_note(bulk, s);
    rc = write_to_log(s, e);
    if (is_large) {
        store_reserve(s->batch, 0);
    }
    return rc;
}

static int finish_bulk(struct rocksdb_store *s, const struct store_bulk *bulk, struct error *e)
{
    if (bulk->count == 0) {
        return 0;
    }
    int rc = store_bulk_ingest(bulk, s, e);
    rc = rc == 0 ? write_to_log(s, e) : rc;
    if (rc == 0) {
        store_bulk_remove(bulk, s);
    }
    return rc;
}

static int refuse_if_unfinished(const struct rocksdb_store *s, struct error *e)
{
    int code = s->unfinished.code;
    return code == 0 ? 0 : error_set(e, code, "%s", s->unfinished.message);
}

static int write_batch(struct rocksdb_store *s, const struct store_batch *b,
                       const struct store_bulk *bulk, struct error *e)
{
    LOCKED(&s->writing);
    if (s->unfinished.code != 0) {
        store_bulk_remove(bulk, s);
    } else if (bulk->count == 0) {
        return write_rest(s, b, bulk, e);
    } else {
        bool is_all = store_bulk_is_all(bulk);
        atomic_store(&s->is_half_written, !is_all);
        s->is_written = (is_all || write_rest(s, b, bulk, &s->unfinished) == 0) &&
                        finish_bulk(s, bulk, &s->unfinished) == 0;
        atomic_store(&s->is_half_written, false);
    }
    return refuse_if_unfinished(s, e);
}

static int fail_when_told(struct error *e)
{
    int rc = FAILPOINT_RESULT(commit_write, e);
    return rc == MILL_EIO ? error_set(e, MILL_ESYNC, "failpoint commit_write: EIO") : rc;
}

static int rocksdb_store_write(struct store *base, const struct store_batch *b, bool sync,
                               struct error *e)
{
#ifdef TIDEMILL_BENCH_NO_COMMIT /* what commits cost: bench/README.md */
    return 0;
#endif
    struct rocksdb_store *s = (struct rocksdb_store *)base;
    int rc = sync ? fail_when_told(e) : 0;
    struct store_bulk bulk;
    rc = rc == 0 ? store_bulk_write(&bulk, s, b, e) : rc;
    return rc == 0 ? write_batch(s, b, &bulk, e) : rc;
}

static void rocksdb_store_set_cache(struct store *base, size_t bytes)
{
    rocksdb_cache_set_capacity(((struct rocksdb_store *)base)->cache, bytes);
}

/* Nothing is flushed for it: the copy has the log. */
static int rocksdb_store_copy(struct store *base, const char *path, struct error *e)
{
    struct rocksdb_store *s = (struct rocksdb_store *)base;
    LOCKED(&s->writing); /* a copy would have the note of a large write, but not its files */
    int rc = refuse_if_unfinished(s, e);
    if (rc != 0) {
        return rc;
    }
    char *text = NULL;
    rocksdb_checkpoint_t *checkpoint = rocksdb_checkpoint_object_create(s->db, &text);
    if (text == NULL) {
        rocksdb_checkpoint_create(checkpoint, path, UINT64_MAX, &text);
        rocksdb_checkpoint_object_destroy(checkpoint);
    }
    return text == NULL ? 0 : store_status_fail(path, store_status_of(text), text, e);
}

static const struct store_ops rocksdb_store_ops = {
    .copy = rocksdb_store_copy,
    .set_cache = rocksdb_store_set_cache,
    .get = rocksdb_store_get,
    .get_many = rocksdb_store_get_many,
    .write = rocksdb_store_write,
    .iterate = rocksdb_store_iterate,
    .next = rocksdb_store_next,
    .iterate_end = rocksdb_store_iterate_end,
    .close = rocksdb_store_close,
};

int store_open_rocksdb(const char *path, bool create, struct store **result, struct error *e)
{
    *result = NULL;
    int rc = store_folder_prepare(path, create, e);
    if (rc != 0) {
        return rc;
    }
    struct rocksdb_store *s = memory_zero(1, sizeof *s);
    s->base.ops = &rocksdb_store_ops;
    s->path = memory_text(path);
    s->cache = rocksdb_cache_create_lru(LIMIT_BLOCK_CACHE_BYTES);
    s->read = rocksdb_readoptions_create();
    s->flush = rocksdb_flushoptions_create();
    s->batch = rocksdb_writebatch_create();
    pthread_mutex_init(&s->writing, NULL);
    s->write = rocksdb_writeoptions_create();
    rocksdb_writeoptions_set_sync(s->write, 1);
    struct store_bulk bulk;
    rc = open_and_check(s, create, e);
    rc = rc == 0 ? store_bulk_find(&bulk, s, e) : rc;
    rc = rc == 0 ? finish_bulk(s, &bulk, e) : rc;
    if (rc != 0) {
        rocksdb_store_close(&s->base);
        return rc;
    }
    store_folder_remove_notes(path);
    *result = &s->base;
    return 0;
}
