#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/lock.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/state/fragment_file.h"
#include "pipeline/state/recent/recent.h"
#include "pipeline/state/store_bulk.h"
#include "pipeline/state/store_database.h"
#include "pipeline/state/store_folder.h"
#include "pipeline/state/store_log.h"
#include "pipeline/state/store_manifest.h"
#include "pipeline/state/store_options.h"
#include "pipeline/state/store_read.h"
#include "pipeline/state/store_reserve.h"
#include "pipeline/state/store_status.h"
#include "pipeline/state/store_walk.h"

/* A memtable's skiplist takes this many bytes for each byte of short keys and values. */
#define MEMTABLE_OVERHEAD 2
/* An unusually large batch gives its memory back. */
#define BATCH_BYTES_KEPT (16 * MIB)
/* The next batch waits while a store is tidied. */
#define TIDY_BYTES_MAX (32 * MIB)

static const char *const names[STORE_HANDLE_COUNT] = {"default", "meta", "state",
                                                      "outbox",  "redo", "parts"};

/* --- opening and closing --- */

/* @return which writes are missing from the logs; NULL if no write is missing. @owns the caller */
static char *describe_lost_writes(const struct rocksdb_store *s)
{
    uint64_t lost = store_order_lost_log(s->order);
    if (lost != 0) {
        return text_format("%s/%06" PRIu64 ".log is missing or was cut", s->path, lost);
    }
    const char *last = store_order_last_log(s->order);
    return store_order_has_gap(s->order)
               ? text_format("%s was cut, or the log after it is missing", last)
               : NULL;
}

static int open_database(struct rocksdb_store *s, bool create, struct error *e)
{
    rocksdb_options_t *database = store_database_options(create);
    store_order_destroy(s->order);
    s->order = store_order_create(database);
    rocksdb_options_t *small = store_small_options(s->cache);
    rocksdb_options_t *state = store_state_options(s->cache);
    if (s->has_tiers) {
        state = store_state_in_tiers(state);
    }
    rocksdb_options_t *redo = store_redo_options(s->cache);
    rocksdb_options_t *parts = store_parts_options(s->cache);
    rocksdb_options_t *const kinds[] = {small, state, redo, parts};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds && s->is_scratch; i++) {
        rocksdb_options_set_disable_auto_compactions(kinds[i], 1);
    }
    /* In the order of `names`. */
    const rocksdb_options_t *options[] = {small, small, state, small, redo, parts};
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
    OWNED char *cause = describe_lost_writes(s);
    if (cause != NULL) {
        rocksdb_free(text);
        return store_status_tell(s->path, MILL_ECORRUPT, cause, e);
    }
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

/* A kill may have come between the last write and its sync. Our writes go to a new log, and a power
 * cut must not keep them while it loses that earlier write. */
static int sync_last_log(const struct rocksdb_store *s, struct error *e)
{
    const char *path = store_order_last_log(s->order);
    return path == NULL || s->is_scratch ? 0 : store_folder_sync_log(path, e);
}

static int open_and_check(struct rocksdb_store *s, bool create, struct error *e)
{
    struct store_manifest found;
    int rc = store_manifest_stat(s->path, &found, e);
    rc = rc == 0 ? open_and_repair(s, create, e) : rc;
    rc = rc == 0 ? sync_last_log(s, e) : rc;
    return rc == 0 ? store_manifest_verify(s, &found, e) : rc;
}

/* Record the MANIFEST's length once more, to cover the records that it got after the last write. */
static void note_manifest(struct rocksdb_store *s)
{
    rocksdb_cancel_all_background_work(s->db, 1);
    store_manifest_record(s);
    char *text = store_order_write(s->order, s->db, s->write, s->batch);
    rocksdb_free(text); /* a failure to record the length does no harm */
}

static void rocksdb_store_close(struct store *base)
{
    struct rocksdb_store *s = (struct rocksdb_store *)base;
    check(atomic_load(&s->iterators) == 0);
    recent_close(s);
    if (s->is_written) {
        note_manifest(s);
    }
    if (s->db != NULL) {
        for (int i = 0; i < STORE_HANDLE_COUNT && s->handles[i] != NULL; i++) {
            rocksdb_column_family_handle_destroy(s->handles[i]);
        }
        rocksdb_close(s->db);
    }
    store_order_destroy(s->order);
    recent_destroy(s->recent);
    fragment_file_destroy(base->fragments);
    rocksdb_writebatch_destroy(s->batch);
    pthread_mutex_destroy(&s->writing);
    rocksdb_flushoptions_destroy(s->flush);
    rocksdb_writeoptions_destroy(s->write);
    rocksdb_readoptions_destroy(s->read);
    rocksdb_readoptions_destroy(s->read_once);
    rocksdb_cache_destroy(s->cache);
    memory_free(s->path);
    memory_free(s);
}

/* --- writing --- */

/* One call of store_write. */
struct writing {
    struct rocksdb_store *store;
    const struct store_batch *batch; /* NULL: the changes are only in a bulk file of STATE */
    struct store_bulk bulk;
    struct sorted_changes recent; /* with bulk.is_state_recent */
};

static void add_change(void *context, enum store_change change, enum store_family f,
                       struct slice key, struct slice value)
{
    struct writing *w = context;
    struct rocksdb_store *s = w->store;
    bool is_in_file = w->bulk.numbers[f] != 0 && !(f == STORE_PARTS && change == STORE_REMOVE);
    if (is_in_file || (f == STORE_STATE && w->bulk.is_state_recent)) {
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

/* RocksDB counts memtables, and a batch goes into one memtable however large it is. So if the batch
 * and the memtables together would exceed the budget, first wait for a flush. */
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

/* Write the changes that are in no bulk file to RocksDB's log. */
static int write_rest(struct writing *w, struct error *e)
{
    struct rocksdb_store *s = w->store;
    int rc = store_result_of_write(s, keep_memtables_small(s, w->bulk.rest_bytes), e);
    bool is_large = rc == 0 && w->bulk.rest_bytes > BATCH_BYTES_KEPT;
    if (is_large) {
        store_reserve(s->batch, w->bulk.rest_bytes + 2 * MIB); /* with the store's own notes */
    }
    if (rc == 0 && w->bulk.is_state_recent) {
        rc = change_log_add(&s->recent->log, s, &w->recent, e);
    }
    if (rc == 0) {
        store_batch_each(w->batch, add_change, w);
        store_bulk_note(&w->bulk, s);
        rc = store_manifest_write(s, e);
    }
    if (is_large) {
        store_reserve(s->batch, 0);
    }
    if (rc == 0 && w->bulk.is_state_recent) {
        recent_merge(s, &w->recent);
    }
    return rc;
}

static int finish_bulk(struct rocksdb_store *s, const struct store_bulk *bulk, struct error *e)
{
    if (bulk->count == 0) {
        return 0;
    }
    int rc = store_bulk_ingest(bulk, s, e);
    rc = rc == 0 ? store_manifest_write(s, e) : rc;
    if (rc == 0) {
        store_bulk_remove(bulk, s);
    }
    return rc;
}

static int write_all(struct writing *w, struct error *e)
{
    struct rocksdb_store *s = w->store;
    if (w->bulk.count == 0) {
        return write_rest(w, e);
    }
    bool is_all = store_bulk_is_all(&w->bulk);
    atomic_store(&s->is_half_written, !is_all);
    s->is_written = (is_all || write_rest(w, &s->unfinished) == 0) &&
                    finish_bulk(s, &w->bulk, &s->unfinished) == 0;
    atomic_store(&s->is_half_written, false);
    return store_refuse_if_unfinished(s, e);
}

/* Readers of STATE wait meanwhile: a reader that has seen the rest of the batch must find its state
 * too. */
static int write_with_state(struct writing *w, struct error *e)
{
    struct rocksdb_store *s = w->store;
    LOCKED(&s->recent->lock);
    int rc = recent_prepare(s, w->batch, w->bulk.is_state_recent, e);
    if (rc != 0) {
        store_bulk_remove(&w->bulk, s);
    }
    return rc == 0 ? write_all(w, e) : rc;
}

static int write_batch(struct writing *w, struct error *e)
{
    struct rocksdb_store *s = w->store;
    LOCKED(&s->writing);
    if (s->unfinished.code != 0) {
        store_bulk_remove(&w->bulk, s);
        return store_refuse_if_unfinished(s, e);
    }
    bool has_state = w->batch == NULL || store_batch_bytes_of(w->batch, STORE_STATE) > 0;
    return has_state ? write_with_state(w, e) : write_all(w, e);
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
    struct writing w = {.store = (struct rocksdb_store *)base, .batch = b};
    int rc = sync ? fail_when_told(e) : 0;
    bool is_recent = rc == 0 && !base->keeps_format && recent_takes(w.store, b, &w.recent);
    rc = rc == 0 ? store_bulk_write(&w.bulk, w.store, b, is_recent, e) : rc;
    rc = rc == 0 ? write_batch(&w, e) : rc;
    sorted_changes_deinit(&w.recent);
    return rc;
}

/* With levels the disk is nearly full, and RocksDB would compact so large a file in one piece. */
static int rocksdb_store_write_sorted(struct store *base, const struct store_sorted *changes,
                                      struct error *e)
{
    struct rocksdb_store *s = (struct rocksdb_store *)base;
    if (!s->has_tiers || !store_bulk_is_worth_a_file(s, STORE_STATE, changes->bytes)) {
        return 0;
    }
    /* A file that is most of the state will not be merged for long. */
    struct writing w = {.store = s,
                        .bulk.is_unbounded = true,
                        .bulk.is_compressed = changes->bytes > store_table_bytes(s, STORE_STATE)};
    int rc = store_bulk_write_file(&w.bulk, s, STORE_STATE, changes->next, changes->context, e);
    if (rc != 0) {
        store_bulk_remove(&w.bulk, s);
    }
    rc = rc == 0 ? write_batch(&w, e) : rc;
    return rc == 0 ? 1 : rc;
}

static void rocksdb_store_set_budget(struct store *base, struct store_budget b)
{
    struct rocksdb_store *s = (struct rocksdb_store *)base;
    recent_set_budget(s, b);
    atomic_store(&s->threads, b.threads);
    atomic_store(&s->has_rows, b.has_rows);
}

/* Removing a range first moves all recent changes into the tables. The range used here has no keys:
 * it is for the deadlines of operator 0. */
int store_folder_settle(struct store *base, struct error *e)
{
    struct rocksdb_store *s = (struct rocksdb_store *)base;
    OWNED_BATCH *batch = store_batch_create();
    store_batch_remove_range(batch, STORE_STATE, (struct slice){"\x80\x00", 2},
                             (struct slice){"\x80\x01", 2});
    int rc = store_write(base, batch, true, e);
    char *text = NULL;
    for (int i = 0; i < STORE_HANDLE_COUNT && rc == 0 && text == NULL; i++) {
        rocksdb_flush_cf(s->db, s->flush, s->handles[i], &text);
    }
    return rc == 0 ? store_result_of_write(s, text, e) : rc;
}

static bool is_small(struct rocksdb_store *s)
{
    LOCKED(&s->recent->lock);
    uint64_t bytes = s->recent->pages->bytes + s->recent->older->bytes;
    for (enum store_family f = 0; f < STORE_FAMILY_COUNT; f++) {
        bytes += f == STORE_REDO ? 0 : store_table_bytes(s, f); /* settling empties REDO */
    }
    return bytes <= TIDY_BYTES_MAX;
}

/* The cache keeps the blocks of deleted tables until it is full. */
static void empty_cache(struct rocksdb_store *s)
{
    LOCKED(&s->recent->lock); /* the recent changes set the capacity too */
    size_t capacity = rocksdb_cache_get_capacity(s->cache);
    rocksdb_cache_set_capacity(s->cache, 0);
    rocksdb_cache_set_capacity(s->cache, capacity);
}

int store_folder_tidy(struct store *base, struct error *e)
{
    struct rocksdb_store *s = (struct rocksdb_store *)base;
    if (!is_small(s) || !store_folder_has_room(s->path)) {
        return 0;
    }
    int rc = store_folder_settle(base, e);
    for (int i = 0; i < STORE_HANDLE_COUNT && rc == 0; i++) {
        rocksdb_compact_range_cf(s->db, s->handles[i], NULL, 0, NULL, 0);
    }
    empty_cache(s);
    return rc;
}

/* A flush begins a log at once, and goes on in the background. RocksDB takes the last log that is
 * not empty for the newest, so write the removal of an unused key to the new log. */
int store_folder_begin_log(struct store *base, struct error *e)
{
    struct rocksdb_store *s = (struct rocksdb_store *)base;
    rocksdb_flushoptions_t *options = rocksdb_flushoptions_create();
    char *text = NULL;
    rocksdb_flushoptions_set_wait(options, 0);
    rocksdb_flush_cf(s->db, options, store_handle(s, STORE_META), &text);
    rocksdb_flushoptions_destroy(options);
    if (text == NULL) { /* RocksDB 9 links only logs that it has closed, which this does at once */
        rocksdb_flush_wal(s->db, 1, &text);
    }
    OWNED_BATCH *batch = store_batch_create();
    store_batch_remove(batch, STORE_META, (struct slice){"none", 4});
    int rc = store_result_of_write(s, text, e);
    return rc == 0 ? store_write(base, batch, false, e) : rc;
}

/* Nothing is flushed first, because the copy includes the log. */
static int rocksdb_store_copy(struct store *base, const char *path, struct error *e)
{
    struct rocksdb_store *s = (struct rocksdb_store *)base;
    LOCKED(&s->writing); /* a copy would have the note of a large write, but not its files */
    int rc = store_refuse_if_unfinished(s, e);
    if (rc != 0) {
        return rc;
    }
    char *text = NULL;
    rocksdb_checkpoint_t *checkpoint = rocksdb_checkpoint_object_create(s->db, &text);
    if (text == NULL) {
        rocksdb_checkpoint_create(checkpoint, path, UINT64_MAX, &text);
        rocksdb_checkpoint_object_destroy(checkpoint);
    }
    rc = text == NULL ? change_log_copy(&s->recent->log, s, path, e)
                      : store_status_fail(path, store_status_of(text), text, e);
    return rc == 0 ? fragment_file_copy(base->fragments, path, e) : rc;
}

static const struct store_ops rocksdb_store_ops = {
    .copy = rocksdb_store_copy,
    .set_budget = rocksdb_store_set_budget,
    .get = store_read_get,
    .get_many = store_read_get_many,
    .write = rocksdb_store_write,
    .write_sorted = rocksdb_store_write_sorted,
    .iterate = store_walk_begin,
    .next = store_walk_next,
    .iterate_end = store_walk_end,
    .close = rocksdb_store_close,
};

static int open_store(const char *path, bool create, bool is_scratch, struct store **result,
                      struct error *e)
{
    *result = NULL;
    int rc = store_folder_prepare(path, create, e);
    if (rc != 0) {
        return rc;
    }
    struct rocksdb_store *s = memory_zero(1, sizeof *s);
    s->base.ops = &rocksdb_store_ops;
    s->base.fragments = fragment_file_create(path);
    s->path = memory_text(path);
    s->is_scratch = is_scratch;
    s->cache = rocksdb_cache_create_lru(LIMIT_BLOCK_CACHE_BYTES);
    s->read = rocksdb_readoptions_create();
    s->read_once = rocksdb_readoptions_create();
    rocksdb_readoptions_set_fill_cache(s->read_once, 0);
    s->flush = rocksdb_flushoptions_create();
    s->batch = rocksdb_writebatch_create();
    pthread_mutex_init(&s->writing, NULL);
    s->recent = recent_create();
    s->has_tiers = !store_status_was_full() && store_folder_has_room(path);
    s->write = rocksdb_writeoptions_create();
    rocksdb_writeoptions_set_sync(s->write, 1);
    struct store_bulk bulk;
    rc = open_and_check(s, create, e);
    rc = rc == 0 ? store_bulk_find(&bulk, s, e) : rc;
    rc = rc == 0 ? finish_bulk(s, &bulk, e) : rc;
    rc = rc == 0 ? recent_open(s, e) : rc;
    if (rc != 0) {
        rocksdb_store_close(&s->base);
        return rc;
    }
    store_folder_remove_notes(path);
    *result = &s->base;
    return 0;
}

int store_open_rocksdb(const char *path, bool create, struct store **result, struct error *e)
{
    return open_store(path, create, false, result, e);
}

int store_folder_open_scratch(const char *path, struct store **result, struct error *e)
{
    return open_store(path, true, true, result, e);
}

void store_folder_list_tables(struct store *base, struct texts *tables)
{
    const rocksdb_livefiles_t *files = rocksdb_livefiles(((struct rocksdb_store *)base)->db);
    for (int i = 0; i < rocksdb_livefiles_count(files); i++) {
        const char *name = rocksdb_livefiles_name(files, i);
        texts_add(tables, memory_text(name + strspn(name, "/")));
    }
    rocksdb_livefiles_destroy(files);
}
