#include "pipeline/state/recent/recent.h"

#include <string.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/lock.h"
#include "base/memory.h"
#include "pipeline/state/keys.h"
#include "pipeline/state/store_database.h"
#include "pipeline/state/store_manifest.h"
#include "pipeline/state/store_options.h"

/* A larger batch goes to the tables at once. With a large allowance, it may be twice as large. */
#define BATCH_BYTES_MAX (16 * MIB)

/* The log may be LOG_FACTOR times as large as the pages, within these bounds; and always twice. */
#define LOG_FACTOR    8
#define LOG_BYTES_MIN (8 * MIB)
#define LOG_BYTES_MAX (128 * MIB)

/* A start rebuilds pages of this much work in less than a second. Each record adds a fixed amount,
 * however small it is. */
#define WORK_BYTES_MAX       (1 * GIB)
#define WORK_BYTES_OF_RECORD (128 * KIB)

/* At most this many removed keys are passed in search of the last key of a sequence, or of a key
 * group. */
#define SEQUENCE_SKIPPED_MAX 1000
#define GROUP_SKIPPED_MAX    100

#define NOTE_KEY_BYTES_MAX (STATE_KEY_HEADER_BYTES + 1) /* a ledger's note has its slot too */
#define NOTES_BYTES_MAX    MIB

#define CHANGES_OF_THREAD 8192 /* at least; merging them takes about a millisecond */

struct recent *recent_create(void)
{
    struct recent *r = memory_alloc(sizeof *r);
    *r = (struct recent){.pages = pages_create(),
                         .older = pages_create(),
                         .notes = pages_create(),
                         .allowance.cache_bytes = LIMIT_BLOCK_CACHE_BYTES,
                         .bounds = time_bounds_create(),
                         .ends = group_ends_create()};
    pthread_mutex_init(&r->lock, NULL);
    return r;
}

void recent_destroy(struct recent *r)
{
    change_log_close(&r->log);
    pages_release(r->pages);
    pages_release(r->older);
    pages_release(r->notes);
    memory_free(r->bounds);
    group_ends_destroy(r->ends);
    pthread_mutex_destroy(&r->lock);
    memory_free(r);
}

int recent_open(struct rocksdb_store *s, struct error *e)
{
    return change_log_open(&s->recent->log, s, recent_merge, e);
}

void recent_share(struct recent *r, struct recent_view *v)
{
    recent_view_init(v, pages_share(r->pages), pages_share(r->older));
}

void recent_release(struct recent *r, struct recent_view *v, size_t found)
{
    LOCKED(&r->lock);
    r->allowance.found += found;
    for (int layer = 0; layer < VIEW_LAYERS; layer++) {
        pages_release(v->pages[layer]);
    }
}

/* --- memory --- */

static void fit_cache(struct rocksdb_store *s)
{
    const struct recent *r = s->recent;
    size_t bytes = allowance_of_cache(&r->allowance, r->pages->bytes + r->older->bytes);
    if (bytes != rocksdb_cache_get_capacity(s->cache)) {
        rocksdb_cache_set_capacity(s->cache, bytes);
    }
}

void recent_set_budget(struct rocksdb_store *s, struct store_budget b)
{
    LOCKED(&s->recent->lock);
    s->recent->allowance.cache_bytes = b.cache_bytes;
    s->recent->allowance.has_rows = b.has_rows;
    fit_cache(s);
}

/* Tell the allowance of a batch. @return how large it may be, to become a recent change */
static size_t weigh_batch(struct rocksdb_store *s, size_t bytes)
{
    LOCKED(&s->recent->lock);
    if (allowance_note_write(&s->recent->allowance, bytes)) {
        allowance_end_sample(&s->recent->allowance, store_table_bytes(s, STORE_STATE));
    }
    return allowance_is_large(&s->recent->allowance) ? 2 * BATCH_BYTES_MAX : BATCH_BYTES_MAX;
}

/* Whether the pages leave no room for a batch. */
static bool has_full_pages(const struct recent *r)
{
    size_t growth = r->allowance.replaces ? BATCH_BYTES_MAX / 2 : BATCH_BYTES_MAX;
    return r->pages->bytes + growth > allowance_of_recent(&r->allowance);
}

static bool has_room_for_both(const struct recent *r)
{
    return r->older->bytes + r->pages->bytes <= allowance_of_recent(&r->allowance);
}

bool recent_takes(struct rocksdb_store *s, const struct store_batch *b,
                  struct sorted_changes *changes)
{
    size_t bytes = store_batch_bytes_of(b, STORE_STATE);
    bool fits =
        bytes > 0 && bytes < failpoint_limit("TIDEMILL_TEST_BULK_BYTES", weigh_batch(s, bytes));
    *changes = (struct sorted_changes){0};
    return fits && sorted_changes_init(changes, b, STORE_STATE);
}

/* --- what the tables lack --- */

/* Search the tables from range[0] up to range[1].
 * @param last  gets the last key, if there is any. @return false if that cannot be told */
static bool find_last(struct rocksdb_store *s, const struct slice range[2], uint64_t skipped_max,
                      struct buffer *last)
{
    rocksdb_readoptions_t *options = rocksdb_readoptions_create();
    rocksdb_readoptions_set_iterate_lower_bound(options, range[0].data, range[0].size);
    rocksdb_readoptions_set_iterate_upper_bound(options, range[1].data, range[1].size);
    rocksdb_readoptions_set_max_skippable_internal_keys(options, skipped_max);
    rocksdb_iterator_t *at =
        rocksdb_create_iterator_cf(s->db, options, store_handle(s, STORE_STATE));
    rocksdb_iter_seek_to_last(at);
    char *text = NULL;
    rocksdb_iter_get_error(at, &text);
    bool is_known = text == NULL;
    if (is_known && rocksdb_iter_valid(at)) {
        size_t size = 0;
        const char *key = rocksdb_iter_key(at, &size);
        is_known = buffer_append(last, key, size) == 0;
    }
    rocksdb_free(text);
    rocksdb_iter_destroy(at);
    rocksdb_readoptions_destroy(options);
    return is_known;
}

/* Returns the time after a sequence's last time in the tables; UINT64_MAX if it is not known. */
static uint64_t find_end(struct rocksdb_store *s, uint32_t sequence)
{
    char from[TIME_KEY_BYTES];
    char to[sizeof sequence];
    bytes_put_u32(to, sequence + 1);
    const struct slice range[] = {time_key_write((struct time_key){sequence, 0}, from),
                                  {to, sizeof to}};
    OWNED_BUFFER found = {.max = LIMIT_RECORD_BYTES_MAX};
    if (!find_last(s, range, SEQUENCE_SKIPPED_MAX, &found)) {
        return UINT64_MAX;
    }
    if (found.size == 0) {
        return 0;
    }
    struct time_key last;
    bool has_next = time_key_read(buffer_slice(&found), &last) && last.time < UINT64_MAX;
    return has_next ? last.time + 1 : UINT64_MAX;
}

static bool is_before_end(struct rocksdb_store *s, struct slice key)
{
    struct time_bounds *bounds = s->recent->bounds;
    struct time_key k;
    if (!time_key_read(key, &k)) {
        return true;
    }
    if (time_bounds_lacks_end(bounds, k.sequence)) {
        time_bounds_note_end(bounds, (struct time_key){k.sequence, find_end(s, k.sequence)});
    }
    return !time_bounds_is_past_end(bounds, k);
}

bool recent_tables_may_have(struct rocksdb_store *s, struct slice key)
{
    struct group_ends *ends = s->recent->ends;
    if (group_ends_is_beyond(ends, key) || !is_before_end(s, key)) {
        return false;
    }
    struct slice header = group_ends_find_unknown(ends, key);
    if (header.size == 0) {
        return true;
    }
    char next[DEADLINE_KEY_HEADER_BYTES];
    char *group = next + header.size - sizeof(uint16_t);
    memcpy(next, header.data, header.size);
    bytes_put_u16(group, (uint16_t)(bytes_get_u16(group) + 1));
    const struct slice range[] = {header, {next, header.size}};
    OWNED_BUFFER found = {.max = LIMIT_RECORD_BYTES_MAX};
    bool is_known = find_last(s, range, GROUP_SKIPPED_MAX, &found);
    struct slice last = buffer_slice(&found);
    group_ends_note_last(ends, key, is_known ? &last : NULL);
    return !group_ends_is_beyond(ends, key);
}

void recent_keep_note(struct recent *r, struct slice key, struct slice value, uint64_t write_count)
{
    if (key.size > NOTE_KEY_BYTES_MAX) {
        return;
    }
    LOCKED(&r->lock);
    if (r->write_count != write_count || r->notes->bytes + value.size > NOTES_BYTES_MAX) {
        return;
    }
    OWNED char *both = memory_alloc(key.size + value.size);
    memory_put(both, key.data, key.size);
    memory_put(both + key.size, value.data, value.size);
    struct sorted_change note = {.key = both,
                                 .key_size = (uint32_t)key.size & INT32_MAX,
                                 .is_removal = value.data == NULL,
                                 .value_size = (uint32_t)value.size};
    struct pages_merge m = {.changes = &(struct sorted_changes){&note, 1}, .threads = 1};
    (void)pages_merge(&r->notes, &m);
}

/* The tables are about to change. */
static void forget_tables(struct recent *r)
{
    time_bounds_forget_ends(r->bounds);
    pages_release(r->notes);
    r->notes = pages_create();
}

/* --- merging --- */

static void note_key(struct recent *r, struct slice key)
{
    time_bounds_note_put(r->bounds, key);
    group_ends_note_put(r->ends, key);
}

/* The layers under the new pages: the older pages, and the tables. */
struct below {
    struct rocksdb_store *store;
    struct pages_cursor older;
};

static bool may_be_below(void *context, struct slice key)
{
    struct below *b = context;
    struct sorted_change c;
    return is_before_end(b->store, key) || pages_find(&b->older, key, &c);
}

void recent_merge(struct rocksdb_store *s, const struct sorted_changes *changes)
{
    struct recent *r = s->recent;
    uint64_t bytes = 0;
    int64_t before = (int64_t)r->pages->bytes;
    for (uint32_t i = 0; i < changes->count; i++) {
        sorted_changes_expect(changes, i);
        bytes += (uint64_t)changes->items[i].key_size + changes->items[i].value_size;
        if (!changes->items[i].is_removal) {
            note_key(r, sorted_change_key(&changes->items[i]));
        }
    }
    struct below below = {s, {.pages = r->older}};
    uint32_t wanted = changes->count / CHANGES_OF_THREAD;
    uint32_t most = atomic_load(&s->threads);
    most = most < PAGES_THREADS_MAX ? most : PAGES_THREADS_MAX;
    struct pages_merge m = {changes, may_be_below, &below, wanted < most ? wanted : most};
    m.threads = m.threads > 0 ? m.threads : 1;
    r->work_bytes += WORK_BYTES_OF_RECORD + pages_merge(&r->pages, &m);
    allowance_note_merge(&r->allowance, bytes, (int64_t)r->pages->bytes - before);
    fit_cache(s);
}

/* --- catching up --- */

static void set_aside(struct recent *r, bool keeps_pages)
{
    pages_release(r->older);
    r->older = r->pages;
    r->pages = keeps_pages ? pages_share(r->older) : pages_create();
    r->has_kept = keeps_pages;
    r->work_bytes = 0;
    change_log_set_aside(&r->log);
    group_ends_advance(r->ends);
}

static bool hides_nothing(void *context, struct slice key)
{
    (void)context;
    (void)key;
    return false;
}

/* The tables have the older pages now. Pages that were kept need not remember their removals. */
static void release_older(struct recent *r)
{
    OWNED_ARENA keys = {0};
    struct sorted_changes done = {0};
    uint32_t capacity = 0;
    struct pages_cursor older = {.pages = r->older};
    struct pages_cursor newer = {.pages = r->pages};
    for (struct sorted_change c; r->has_kept && pages_next(&older, &c);) {
        if (c.is_removal && pages_find(&newer, sorted_change_key(&c), &c) && c.is_removal) {
            c.key = arena_copy(&keys, c.key, c.key_size);
            done.items = memory_room(done.items, done.count, &capacity, sizeof c);
            done.items[done.count++] = c;
        }
    }
    pages_release(r->older);
    r->older = pages_create();
    if (done.count > 0) {
        (void)pages_merge(&r->pages, &(struct pages_merge){&done, hides_nothing, NULL, 1});
    }
    sorted_changes_deinit(&done);
}

/* After an error the older pages and their records in the log stay, and the next write tries
 * again. */
static int finish_older(struct rocksdb_store *s, struct error *e)
{
    struct recent *r = s->recent;
    forget_tables(r);
    int rc = catch_up_finish(&r->catch_up, s, r->older, e);
    if (rc != 0) {
        return rc;
    }
    change_log_remove_older(&r->log, s);
    rc = store_manifest_write(s, e);
    if (rc == 0) {
        change_log_removed_older(&r->log, s);
        release_older(r);
        fit_cache(s);
    }
    return rc;
}

void recent_close(struct rocksdb_store *s)
{
    struct recent *r = s->recent;
    if (r->catch_up.has_thread && s->is_written && s->unfinished.code == 0) {
        (void)finish_older(s, NULL); /* else the log has the changes */
    }
    catch_up_abandon(&r->catch_up);
}

static bool is_time_to_catch_up(const struct recent *r)
{
    uint64_t log_max = max_u64(LOG_BYTES_MAX, 2 * r->pages->bytes);
    return has_full_pages(r) || r->work_bytes > WORK_BYTES_MAX ||
           r->log.bytes > failpoint_limit("TIDEMILL_TEST_CHANGES_BYTES", log_max) ||
           (r->log.bytes > LOG_BYTES_MIN && r->log.bytes > LOG_FACTOR * r->pages->bytes);
}

static int finish_older_if_due(struct rocksdb_store *s, struct error *e)
{
    struct recent *r = s->recent;
    bool may_go_on =
        catch_up_is_busy(&r->catch_up) && !is_time_to_catch_up(r) && has_room_for_both(r);
    return change_log_has_older(&r->log) && !may_go_on ? finish_older(s, e) : 0;
}

static int catch_up_if_due(struct rocksdb_store *s, struct error *e)
{
    struct recent *r = s->recent;
    int rc = finish_older_if_due(s, e);
    if (rc != 0 || !is_time_to_catch_up(r)) {
        return rc;
    }
    /* Small pages are soon filled again. Keeping them would only collect keys that are not used. */
    set_aside(r, !has_full_pages(r) && r->log.bytes >= 2 * r->pages->bytes &&
                     r->log.bytes <= LOG_FACTOR * r->pages->bytes);
    /* The file of kept pages is hardly read. */
    catch_up_begin(&r->catch_up, s, r->older, r->has_kept && r->log.is_quiet);
    bool may_go_on = r->catch_up.has_thread && has_room_for_both(r);
    return may_go_on ? 0 : finish_older(s, e);
}

static int catch_up_fully(struct rocksdb_store *s, struct error *e)
{
    struct recent *r = s->recent;
    int rc = change_log_has_older(&r->log) ? finish_older(s, e) : 0;
    if (rc != 0 || (r->log.bytes == 0 && r->pages->count == 0)) {
        return rc;
    }
    set_aside(r, false);
    return finish_older(s, e);
}

static void note_put(void *context, enum store_change change, enum store_family f, struct slice key,
                     struct slice value)
{
    (void)value;
    if (f == STORE_STATE && change == STORE_PUT) {
        note_key(context, key);
    }
}

/* The pages are empty, so all that the hints knew can be found in the tables again. */
static void forget_hints(struct recent *r)
{
    check(r->pages->count == 0 && r->older->count == 0);
    memory_free(r->bounds);
    group_ends_destroy(r->ends);
    r->bounds = time_bounds_create();
    r->ends = group_ends_create();
}

int recent_prepare(struct rocksdb_store *s, const struct store_batch *b, bool is_taken,
                   struct error *e)
{
    struct recent *r = s->recent;
    r->write_count++;
    if (is_taken) {
        return catch_up_if_due(s, e);
    }
    forget_tables(r);
    if (b == NULL) {
        int rc = catch_up_fully(s, e);
        if (rc == 0) {
            forget_hints(r);
        }
        return rc;
    }
    store_batch_each(b, note_put, r);
    group_ends_advance(r->ends);
    return catch_up_fully(s, e);
}
