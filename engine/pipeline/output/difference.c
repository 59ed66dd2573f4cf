#include "pipeline/output/difference.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/memory.h"
#include "pipeline/data/sort.h"

/* Keys of the scratch store:
 *
 *     output u16, TAG_ITEM, hash         an item: a key, or a keyless row that does not cancel
 *     output u16, TAG_LISTED, place u64  the hash of an item that differs
 */
#define FAMILY           STORE_STATE
#define TAG_ITEM         0
#define TAG_LISTED       1
#define HEAD_BYTES       3
#define HASH_BYTES       16
#define ITEM_KEY_BYTES   (HEAD_BYTES + HASH_BYTES)
#define LISTED_KEY_BYTES (HEAD_BYTES + 8)

#define KEPT_SIDES      3 /* DIFFERENCE_UNSENT has no row of its own */
#define BATCH_BYTES_MAX MIB
#define UNBOUNDED       (SIZE_MAX / 2) /* for buffers of a few rows; rows have their own limit */

/* A row that waits in memory. */
struct waiting {
    XXH128_hash_t hash;
    uint64_t place;
    uint64_t batch;
    int64_t time_ms;
    const char *bytes; /* the row, then its key */
    uint32_t size;
    uint32_t key_size;
    uint16_t output;
    uint8_t side;
    bool is_key;
    bool merges;
};

/* What the store has under a hash. */
struct item {
    bool is_key;
    bool has_differed;
    uint32_t marks; /* difference.marks at the item's last change */
    uint64_t unsent;
    uint64_t before_count; /* of a key */
    int64_t surplus;       /* without a key: the row's count in AFTER minus its count in BEFORE */
    uint64_t place;        /* in the list */
    uint64_t first_batch;
    struct slice key;
    struct difference_row rows[KEPT_SIDES];
};

/* Notes that an item has changed since the mark. An item that moves gets one more `change`. */
struct change {
    XXH128_hash_t hash;
    uint64_t place;
    struct slice former; /* the item as it was stored; empty: another change has it, or it is new */
    uint16_t output;
};

struct tally {
    struct difference_counts keys;
    struct difference_counts rows; /* `same` counts all rows of BEFORE, also gone rows */
};

struct difference {
    struct difference_options options;
    struct tally *tallies; /* by output */
    uint32_t tally_count;
    uint64_t next_place;

    struct waiting *waiting;
    uint32_t count;
    uint32_t capacity;
    struct arena arena;

    uint32_t marks;
    struct change *changes;
    uint32_t change_count;
    uint32_t change_capacity;
    struct arena formers;

    struct store_batch *batch;
    struct buffer stored; /* an item as it was read */
    struct buffer value;  /* an item as it is written */
    struct buffer merged[KEPT_SIDES];
};

struct difference *difference_create(const struct difference_options *options)
{
    struct difference *d = memory_zero(1, sizeof *d);
    d->options = *options;
    d->batch = store_batch_create();
    buffer_init(&d->stored, UNBOUNDED);
    buffer_init(&d->value, UNBOUNDED);
    for (uint32_t i = 0; i < KEPT_SIDES; i++) {
        buffer_init(&d->merged[i], UNBOUNDED);
    }
    return d;
}

void difference_destroy(struct difference *d)
{
    if (d == NULL) {
        return;
    }
    for (uint32_t i = 0; i < KEPT_SIDES; i++) {
        buffer_deinit(&d->merged[i]);
    }
    buffer_deinit(&d->value);
    buffer_deinit(&d->stored);
    arena_deinit(&d->arena);
    arena_deinit(&d->formers);
    memory_free(d->changes);
    store_batch_destroy(d->batch);
    memory_free(d->waiting);
    memory_free(d->tallies);
    memory_free(d);
}

static struct tally *tally_of(struct difference *d, uint32_t output)
{
    check(output < UINT16_MAX);
    if (output >= d->tally_count) {
        d->tallies = memory_grow(d->tallies, (output + 1) * sizeof *d->tallies);
        memset(&d->tallies[d->tally_count], 0, (output + 1 - d->tally_count) * sizeof *d->tallies);
        d->tally_count = output + 1;
    }
    return &d->tallies[output];
}

/* --- items --- */

static void put_head(char *key, uint32_t output, uint8_t tag)
{
    bytes_put_u16(key, (uint16_t)(output + 1));
    key[2] = (char)tag;
}

static struct slice item_key(char key[ITEM_KEY_BYTES], uint32_t output, XXH128_hash_t hash)
{
    put_head(key, output, TAG_ITEM);
    bytes_put_u64(key + HEAD_BYTES, hash.high64);
    bytes_put_u64(key + HEAD_BYTES + 8, hash.low64);
    return (struct slice){key, ITEM_KEY_BYTES};
}

static struct slice listed_key(char key[LISTED_KEY_BYTES], uint32_t output, uint64_t place)
{
    put_head(key, output, TAG_LISTED);
    bytes_put_u64(key + HEAD_BYTES, place);
    return (struct slice){key, LISTED_KEY_BYTES};
}

static XXH128_hash_t hash_of(struct slice bytes, bool is_key)
{
    return XXH3_128bits_withSeed(bytes.data, bytes.size, is_key);
}

enum stored_row { ROW_NONE, ROW_OWN_BYTES, ROW_BYTES_OF_BEFORE };

static void item_encode(const struct item *item, struct buffer *b)
{
    buffer_clear(b);
    (void)!bytes_add_u8(b, item->is_key);
    (void)!bytes_add_u8(b, item->has_differed);
    (void)!bytes_add_u32(b, item->marks);
    (void)!bytes_add_u64(b, item->unsent);
    (void)!bytes_add_u64(b, item->before_count);
    (void)!bytes_add_u64(b, (uint64_t)item->surplus);
    (void)!bytes_add_u64(b, item->place);
    (void)!bytes_add_u64(b, item->first_batch);
    (void)!bytes_add_string(b, item->key.data, item->key.size);
    for (uint32_t i = 0; i < KEPT_SIDES; i++) {
        const struct difference_row *row = &item->rows[i];
        bool repeats = i > 0 && slice_equal(row->bytes, item->rows[DIFFERENCE_BEFORE].bytes);
        (void)!bytes_add_u8(b, !row->exists ? ROW_NONE
                               : repeats    ? ROW_BYTES_OF_BEFORE
                                            : ROW_OWN_BYTES);
        if (row->exists) {
            (void)!bytes_add_u64(b, row->batch);
            (void)!bytes_add_u64(b, (uint64_t)row->time_ms);
            (void)!bytes_add_u64(b, row->place);
            (void)!bytes_add_string(b, row->bytes.data, repeats ? 0 : row->bytes.size);
        }
    }
    check(!b->failed);
}

/* @return 1, MILL_ECORRUPT */
static int item_decode(struct slice bytes, struct item *item, struct error *e)
{
    *item = (struct item){0};
    struct reader r = reader_of(bytes);
    item->is_key = reader_u8(&r) != 0;
    item->has_differed = reader_u8(&r) != 0;
    item->marks = reader_u32(&r);
    item->unsent = reader_u64(&r);
    item->before_count = reader_u64(&r);
    item->surplus = (int64_t)reader_u64(&r);
    item->place = reader_u64(&r);
    item->first_batch = reader_u64(&r);
    item->key = reader_string(&r);
    for (uint32_t i = 0; i < KEPT_SIDES; i++) {
        struct difference_row *row = &item->rows[i];
        uint8_t form = reader_u8(&r);
        row->exists = form != ROW_NONE;
        if (row->exists) {
            row->batch = reader_u64(&r);
            row->time_ms = (int64_t)reader_u64(&r);
            row->place = reader_u64(&r);
            row->bytes = reader_string(&r);
        }
        row->bytes = form == ROW_BYTES_OF_BEFORE ? item->rows[DIFFERENCE_BEFORE].bytes : row->bytes;
    }
    return r.failed ? error_set(e, MILL_ECORRUPT, "a file of the comparison is damaged") : 1;
}

/*
 * Read an item from the store.
 * @param item  out: borrowed from d->stored; all zero if the store lacks the item
 * @return 1; 0: the store lacks the item; or an error
 */
static int item_read(struct difference *d, struct slice key, struct item *item, struct error *e)
{
    *item = (struct item){0};
    buffer_clear(&d->stored);
    int rc = store_get(d->options.scratch, FAMILY, key, &d->stored, e);
    if (rc != 0) {
        return rc == MILL_ENOENT ? 0 : rc;
    }
    return item_decode(buffer_slice(&d->stored), item, e);
}

static struct difference_entry entry_of(const struct item *item)
{
    struct difference_entry entry = {.has_key = item->is_key, .unsent = item->unsent};
    const struct difference_row *before = &item->rows[DIFFERENCE_BEFORE];
    const struct difference_row *after = &item->rows[DIFFERENCE_AFTER];
    if (!item->is_key) {
        entry.kind = item->surplus > 0 ? DIFFERENCE_NEW : DIFFERENCE_GONE;
        entry.count = (uint64_t)llabs(item->surplus);
        *(item->surplus > 0 ? &entry.after : &entry.before) = item->surplus > 0 ? *after : *before;
        return entry;
    }
    entry.key = item->key;
    entry.has_differed = item->has_differed;
    entry.before = *before;
    entry.after = *after;
    entry.earlier = item->rows[DIFFERENCE_EARLIER];
    entry.sent = item->before_count > item->unsent ? item->before_count - item->unsent : 0;
    entry.first_batch = item->first_batch;
    entry.count = before->exists || after->exists ? 1 : 0;
    entry.kind =
        before->exists != after->exists
            ? (after->exists ? DIFFERENCE_NEW : DIFFERENCE_GONE)
            : (slice_equal(before->bytes, after->bytes) ? DIFFERENCE_SAME : DIFFERENCE_CHANGED);
    return entry;
}

static bool is_listed(const struct difference_entry *entry)
{
    return entry->count > 0 && (entry->kind != DIFFERENCE_SAME || entry->unsent > 0);
}

/* --- from memory to the store --- */

static int compare_numbers(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static int compare_items(const struct waiting *a, const struct waiting *b)
{
    return a->output != b->output             ? compare_numbers(a->output, b->output)
           : a->hash.high64 != b->hash.high64 ? compare_numbers(a->hash.high64, b->hash.high64)
                                              : compare_numbers(a->hash.low64, b->hash.low64);
}

static int compare_waiting(const void *first, const void *second)
{
    const struct waiting *a = first;
    const struct waiting *b = second;
    int order = compare_items(a, b);
    return order != 0 ? order : compare_numbers(a->place, b->place);
}

static struct difference_row row_of(const struct waiting *w)
{
    return (struct difference_row){true, {w->bytes, w->size}, w->batch, w->time_ms, w->place};
}

static int64_t weight_of(const struct waiting *w)
{
    return w->side == DIFFERENCE_BEFORE ? -1 : 1;
}

/* Count a row without a key. A surplus is shown by the row with which it began. */
static void take_row(struct item *item, const struct waiting *w)
{
    if (item->surplus == 0) {
        memset(item->rows, 0, sizeof item->rows);
        item->rows[w->side == DIFFERENCE_BEFORE ? DIFFERENCE_BEFORE : DIFFERENCE_AFTER] = row_of(w);
        item->place = w->place;
    }
    item->surplus += weight_of(w);
    item->unsent += w->side == DIFFERENCE_UNSENT ? 1 : 0;
}

static void take_keyed_row(struct difference *d, struct item *item, const struct waiting *w)
{
    if (!item->is_key) {
        item->is_key = true;
        item->key = (struct slice){w->bytes + w->size, w->key_size};
        item->place = w->place;
    }
    if (w->side == DIFFERENCE_UNSENT) {
        item->unsent++;
        return;
    }
    if (w->side == DIFFERENCE_BEFORE && item->before_count++ == 0) {
        item->first_batch = w->batch;
    }
    struct difference_row row = row_of(w);
    if (w->merges) {
        buffer_clear(&d->value);
        d->options.merge(d->options.context, w->output, item->rows[w->side].bytes, row.bytes,
                         &d->value);
        struct buffer free_one = d->merged[w->side];
        d->merged[w->side] = d->value;
        d->value = free_one;
        row.bytes = buffer_slice(&d->merged[w->side]);
    }
    item->rows[w->side] = row;
}

static bool cancel_out(const struct waiting *rows, uint32_t count)
{
    int64_t surplus = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (rows[i].side == DIFFERENCE_UNSENT) {
            return false;
        }
        surplus += weight_of(&rows[i]);
    }
    return !rows->is_key && surplus == 0;
}

/* Note that an item has changed since the mark. d->stored must have the item as it was. */
static void note_change(struct difference *d, const struct waiting *row, struct item *item,
                        bool was_listed)
{
    struct change c = {.hash = row->hash, .place = item->place, .output = row->output};
    if (item->marks != d->marks && d->stored.size > 0) {
        c.former = arena_slice(&d->formers, buffer_slice(&d->stored));
        item->has_differed = item->has_differed || was_listed;
    }
    item->marks = d->marks;
    d->changes = memory_room(d->changes, d->change_count, &d->change_capacity, sizeof c);
    d->changes[d->change_count++] = c;
}

/* Merge rows that share a hash into their item, and update the counts and the list. */
static int update_item(struct difference *d, const struct waiting *rows, uint32_t count,
                       struct error *e)
{
    char key_bytes[ITEM_KEY_BYTES];
    char listed[LISTED_KEY_BYTES];
    struct item item;
    struct slice key = item_key(key_bytes, rows->output, rows->hash);
    int rc = item_read(d, key, &item, e);
    if (rc < 0) {
        return rc;
    }
    struct difference_entry old = entry_of(&item);
    uint64_t old_place = item.place;
    for (uint32_t i = 0; i < count; i++) {
        if (rows->is_key) {
            take_keyed_row(d, &item, &rows[i]);
        } else {
            take_row(&item, &rows[i]);
        }
    }
    if (d->marks > 0 && (item.marks != d->marks || item.place != old_place)) {
        note_change(d, rows, &item, is_listed(&old));
    }
    struct difference_entry entry = entry_of(&item);
    struct tally *tally = tally_of(d, rows->output);
    struct difference_counts *counts = rows->is_key ? &tally->keys : &tally->rows;
    *difference_count_of(counts, old.kind) -= old.count;
    *difference_count_of(counts, entry.kind) += entry.count;

    bool stays_listed = is_listed(&old) && is_listed(&entry) && item.place == old_place;
    if (is_listed(&old) && !stays_listed) {
        store_batch_remove(d->batch, FAMILY, listed_key(listed, rows->output, old_place));
    }
    if (is_listed(&entry) && !stays_listed) {
        store_batch_put(d->batch, FAMILY, listed_key(listed, rows->output, item.place),
                        (struct slice){key.data + HEAD_BYTES, HASH_BYTES});
    }
    if (item.is_key || item.surplus != 0 || item.unsent > 0) {
        item_encode(&item, &d->value);
        store_batch_put(d->batch, FAMILY, key, buffer_slice(&d->value));
    } else {
        store_batch_remove(d->batch, FAMILY, key);
    }
    return 0;
}

static int write_batch(struct difference *d, struct error *e)
{
    if (store_batch_bytes(d->batch) == 0) {
        return 0;
    }
    int rc = store_write(d->options.scratch, d->batch, false, e);
    store_batch_clear(d->batch);
    return rc;
}

static int flush(struct difference *d, struct error *e)
{
    if (d->count == 0) {
        return 0;
    }
    qsort(d->waiting, d->count, sizeof *d->waiting, compare_waiting);
    int rc = 0;
    for (uint32_t from = 0, to = 0; from < d->count && rc == 0; from = to) {
        const struct waiting *rows = &d->waiting[from];
        while (to < d->count && compare_items(rows, &d->waiting[to]) == 0) {
            to++;
        }
        rc = cancel_out(rows, to - from) ? 0 : update_item(d, rows, to - from, e);
        rc = rc == 0 && store_batch_bytes(d->batch) > BATCH_BYTES_MAX ? write_batch(d, e) : rc;
    }
    d->count = 0;
    arena_reset(&d->arena);
    return rc == 0 ? write_batch(d, e) : rc;
}

int difference_add(struct difference *d, uint32_t output, enum difference_side side,
                   const struct difference_name *name, const struct difference_row *row,
                   struct error *e)
{
    struct tally *tally = tally_of(d, output);
    if (!name->is_key && side == DIFFERENCE_EARLIER) {
        return 0;
    }
    if (!name->is_key) {
        tally->rows.same += side == DIFFERENCE_BEFORE ? 1 : 0;
        tally->rows.same -= side == DIFFERENCE_UNSENT ? 1 : 0;
    }
    size_t key_size = name->is_key ? name->bytes.size : 0;
    char *bytes = arena_alloc(&d->arena, row->bytes.size + key_size + 1);
    memory_put(bytes, row->bytes.data, row->bytes.size);
    memory_put(bytes + row->bytes.size, name->bytes.data, key_size);
    d->waiting = memory_room(d->waiting, d->count, &d->capacity, sizeof *d->waiting);
    d->waiting[d->count++] = (struct waiting){
        .hash = hash_of(name->bytes, name->is_key),
        .place = d->next_place++,
        .batch = row->batch,
        .time_ms = row->time_ms,
        .bytes = bytes,
        .size = (uint32_t)row->bytes.size,
        .key_size = (uint32_t)key_size,
        .output = (uint16_t)output,
        .side = (uint8_t)side,
        .is_key = name->is_key,
        .merges = name->merges,
    };
    return d->arena.bytes + d->count * sizeof *d->waiting > d->options.bytes_max ? flush(d, e) : 0;
}

void difference_add_same(struct difference *d, uint32_t output, uint64_t count)
{
    tally_of(d, output)->rows.same += count;
}

/* --- reading --- */

int difference_count(struct difference *d, uint32_t output, struct difference_counts *counts,
                     struct error *e)
{
    int rc = flush(d, e);
    const struct tally *t = tally_of(d, output);
    *counts = (struct difference_counts){
        .same = t->keys.same + t->rows.same - t->rows.gone,
        .added = t->keys.added + t->rows.added,
        .gone = t->keys.gone + t->rows.gone,
        .changed = t->keys.changed,
    };
    return rc;
}

int difference_each(struct difference *d, uint32_t output, difference_fn fn, void *context,
                    struct error *e)
{
    char from[LISTED_KEY_BYTES];
    char to[LISTED_KEY_BYTES];
    char key[ITEM_KEY_BYTES];
    int rc = flush(d, e);
    if (rc != 0) {
        return rc;
    }
    OWNED_ITERATOR *list = store_iterate(d->options.scratch, FAMILY, listed_key(from, output, 0),
                                         listed_key(to, output, UINT64_MAX));
    struct slice listed;
    struct slice hash;
    put_head(key, output, TAG_ITEM);
    while (rc == 0 && (rc = store_next(list, &listed, &hash, e)) == 1) {
        struct item item;
        check(hash.size == HASH_BYTES);
        memcpy(key + HEAD_BYTES, hash.data, HASH_BYTES);
        rc = item_read(d, (struct slice){key, sizeof key}, &item, e);
        check(rc != 0);
        struct difference_entry entry = entry_of(&item);
        rc = rc < 0 ? rc : fn(context, &entry, e);
    }
    return rc < 0 ? rc : 0;
}

int difference_each_key(struct difference *d, uint32_t output, difference_fn fn, void *context,
                        struct error *e)
{
    char from[ITEM_KEY_BYTES];
    char to[LISTED_KEY_BYTES];
    int rc = flush(d, e);
    if (rc != 0) {
        return rc;
    }
    OWNED_ITERATOR *items =
        store_iterate(d->options.scratch, FAMILY, item_key(from, output, (XXH128_hash_t){0}),
                      listed_key(to, output, 0));
    struct slice key;
    struct slice value;
    while (rc == 0 && (rc = store_next(items, &key, &value, e)) == 1) {
        struct item item;
        rc = item_decode(value, &item, e);
        struct difference_entry entry = entry_of(&item);
        rc = rc < 0 ? rc : entry.has_key && entry.count > 0 ? fn(context, &entry, e) : 0;
    }
    return rc < 0 ? rc : 0;
}

int difference_find(struct difference *d, uint32_t output, struct slice key, difference_fn fn,
                    void *context, struct error *e)
{
    char bytes[ITEM_KEY_BYTES];
    struct item item = {0};
    int rc = flush(d, e);
    rc = rc == 0 ? item_read(d, item_key(bytes, output, hash_of(key, true)), &item, e) : rc;
    if (rc != 1) {
        return rc;
    }
    struct difference_entry entry = entry_of(&item);
    rc = fn(context, &entry, e);
    return rc < 0 ? rc : 1;
}

/* --- changes --- */

int difference_mark(struct difference *d, struct error *e)
{
    int rc = flush(d, e);
    d->marks++;
    d->change_count = 0;
    arena_reset(&d->formers);
    return rc;
}

static int compare_changes(const void *first, const void *second)
{
    const struct change *a = first;
    const struct change *b = second;
    return compare_numbers(a->place, b->place);
}

/* @return 1; 0: the item is gone, or has moved; an error */
static int read_changed(struct difference *d, const struct change *c, struct item *item,
                        struct error *e)
{
    char key[ITEM_KEY_BYTES];
    int rc = item_read(d, item_key(key, c->output, c->hash), item, e);
    return rc == 1 ? item->place == c->place : rc;
}

static int each_change(struct difference *d, uint32_t output, bool as_it_was, difference_fn fn,
                       void *context, struct error *e)
{
    int rc = flush(d, e);
    sort_array(d->changes, d->change_count, sizeof *d->changes, compare_changes);
    for (uint32_t i = 0; i < d->change_count && rc == 0; i++) {
        const struct change *c = &d->changes[i];
        struct item item = {0};
        if (c->output == output && (!as_it_was || c->former.size > 0)) {
            rc = as_it_was ? item_decode(c->former, &item, e) : read_changed(d, c, &item, e);
        }
        if (rc == 1) {
            struct difference_entry entry = entry_of(&item);
            rc = entry.count > 0 ? fn(context, &entry, e) : 0;
        }
    }
    return rc < 0 ? rc : 0;
}

int difference_each_changed(struct difference *d, uint32_t output, difference_fn fn, void *context,
                            struct error *e)
{
    return each_change(d, output, false, fn, context, e);
}

int difference_each_former(struct difference *d, uint32_t output, difference_fn fn, void *context,
                           struct error *e)
{
    return each_change(d, output, true, fn, context, e);
}
