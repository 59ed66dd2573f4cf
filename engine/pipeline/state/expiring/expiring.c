#include "pipeline/state/expiring/expiring.h"

#include <stdlib.h>

#include "base/failpoint.h"
#include "base/profile/activity.h"

/* With fewer records in an epoch, a slice has so few entries that it costs more than they would. */
#define RECORDS_MIN 64

#define BLOCKS_AT_ONCE  32
#define DIRECTORIES_MAX 64 /* that expiring_has_due reads */

void expiring_cache_deinit(struct expiring_cache *c)
{
    expiring_index_deinit(&c->index);
    c->is_valid = false;
}

/* --- beginning --- */

static int make_index(struct expiring *x, uint64_t coming, struct error *e)
{
    struct expiring_cache *c = x->cache;
    struct expiring_directory d;
    expiring_index_reset(&c->index, x->stored.entries + coming, x->stored.blocks + 1);
    OWNED_ITERATOR *i = expiring_directories(&x->writer.place, x->stored.closed_ms, UINT64_MAX);
    int rc = 0;
    while ((rc = expiring_directory_next(i, &d, e)) == 1) {
        /* A trial has a view of the store of a job that goes on: slices come and go meanwhile. */
        if (d.first.number <= x->stored.last_block && !expiring_index_add(&c->index, &d)) {
            return expiring_damaged(e);
        }
    }
    return rc;
}

static uint64_t room_of(const struct expiring_note *n, size_t bytes_max)
{
    enum { MANY = 9000 };
    size_t bytes = expiring_index_bytes(n->entries, n->blocks);
    size_t of_many = expiring_index_bytes(MANY, MANY / 8) - expiring_index_bytes(0, 0);
    return bytes < bytes_max ? (bytes_max - bytes) * MANY / of_many : 0;
}

/* Give the note the epoch's life. @return the time before which entries are gone after the epoch */
static uint64_t take_time(struct expiring_note *n, struct expiring_time time)
{
    n->life_ms = time.life_ms == EXPIRING_SAME_LIFE ? n->life_ms : time.life_ms;
    uint64_t closing_ms = time.due_ms > n->life_ms ? time.due_ms - n->life_ms : 0;
    return closing_ms > n->closed_ms ? closing_ms : n->closed_ms;
}

int expiring_begin(struct expiring *x, const struct expiring_options *o, struct error *e)
{
    WORKING_ON(WORK_STORE);
    struct expiring_cache *c = o->cache;
    *x = (struct expiring){
        .cache = c,
        .writer = {.place = o->place, .epoch = o->epoch, .packs = o->packs},
        .blocks.max = BLOCKS_AT_ONCE * (EXPIRING_BLOCK_BYTES_MAX + 1),
    };
    int rc = expiring_note_read(&o->place, &x->stored, e);
    x->writer.note = x->stored;
    x->writer.now_ms = take_time(&x->writer.note, o->time);
    x->room = room_of(&x->stored, o->cache_bytes_max);
    x->least_records = failpoint_limit("TIDEMILL_TEST_SLICE_RECORDS", RECORDS_MIN);
    x->has_enough = o->records >= x->least_records;
    bool matches = c->is_valid && c->history == x->stored.history;
    if (x->stored.blocks == 0) {
        expiring_index_deinit(&c->index);
    } else if (rc == 0 && (!matches || expiring_index_is_too_large(&c->index))) {
        uint64_t coming = x->has_enough ? o->records / SHARD_COUNT : 0;
        rc = make_index(x, coming < x->room ? coming : x->room, e);
    }
    c->is_valid = false; /* until the epoch has ended */
    x->writer.index = &c->index;
    return rc;
}

void expiring_deinit(struct expiring *x)
{
    expiring_writer_deinit(&x->writer);
    value_codec_deinit(&x->codec);
    buffer_deinit(&x->blocks);
    arena_deinit(&x->values);
}

/* --- finding --- */

/* A key, and the newest block that may have it. */
struct candidate {
    struct expiring_block block;
    uint32_t hash;
    uint32_t place; /* in the lookup */
};

struct search {
    struct expiring *x;
    const struct expiring_lookup *lookup;
    struct candidate *candidates;
    uint32_t missed; /* the first candidates: their block did not have them, and another one may */
};

static struct slice key_at(const struct expiring_lookup *l, uint32_t place)
{
    struct slice key = l->keys[place];
    return (struct slice){key.data + STATE_KEY_HEADER_BYTES, key.size - STATE_KEY_HEADER_BYTES};
}

static void propose(struct search *s, struct candidate c, uint64_t below)
{
    c.block = expiring_index_find(&s->x->cache->index, c.hash, below);
    if (c.block.number != 0) {
        s->candidates[s->missed++] = c;
    }
}

static int compare_candidates(const void *left, const void *right)
{
    const struct expiring_block *a = &((const struct candidate *)left)->block;
    const struct expiring_block *b = &((const struct candidate *)right)->block;
    return a->part != b->part ? (a->part > b->part) - (a->part < b->part)
                              : (a->number > b->number) - (a->number < b->number);
}

static int search_block(struct search *s, struct slice entries, struct candidate c, struct error *e)
{
    struct slice key = key_at(s->lookup, c.place);
    struct expiring_entry entry;
    while (expiring_entry_take(&entries, &entry)) {
        if (entry.key.size != key.size || entry.key.data[key.size - 1] != key.data[key.size - 1] ||
            !slice_equal(entry.key, key)) {
            continue;
        }
        if (entry.value.size > 0 && entry.time_ms >= s->x->stored.closed_ms) {
            entry.value = arena_slice(&s->x->values, entry.value);
            s->lookup->found[c.place] = entry.value;
            s->lookup->times[c.place] = entry.time_ms;
        }
        return 0;
    }
    propose(s, c, c.block.number);
    return entries.size == 0 ? 0 : expiring_damaged(e);
}

/* Read some blocks. @param at  in and out: the next candidate */
static int search_blocks(struct search *s, uint32_t *at, uint32_t count, struct error *e)
{
    struct expiring *x = s->x;
    char bytes[BLOCKS_AT_ONCE][EXPIRING_BLOCK_KEY_BYTES];
    struct slice keys[BLOCKS_AT_ONCE];
    struct slice found[BLOCKS_AT_ONCE];
    uint32_t ends[BLOCKS_AT_ONCE];
    struct store_lookup blocks = {STORE_PARTS, keys, 0, &x->blocks, found};
    for (uint32_t i = *at; i < count && blocks.count < BLOCKS_AT_ONCE; ends[blocks.count++] = i) {
        struct expiring_block block = s->candidates[i].block;
        keys[blocks.count] = expiring_block_key(&x->writer.place, block, bytes[blocks.count]);
        while (i < count && s->candidates[i].block.number == block.number) {
            i++;
        }
    }
    buffer_clear(&x->blocks);
    int rc = store_get_many(x->writer.place.store, &blocks, e);
    for (uint32_t i = 0; i < blocks.count && rc == 0; i++) {
        struct slice entries = {"", 0};
        bool has_gone = found[i].data == NULL && x->writer.place.store->viewed != NULL;
        rc = has_gone ? 0 : expiring_block_read(&x->codec, found[i], &entries, e);
        for (; *at < ends[i] && rc == 0; ++*at) {
            rc = search_block(s, entries, s->candidates[*at], e);
        }
    }
    return rc;
}

static int search(struct expiring *x, const struct expiring_lookup *l, struct error *e)
{
    OWNED struct candidate *candidates = memory_alloc(l->count * sizeof *candidates);
    struct search s = {x, l, candidates, 0};
    uint32_t count = 0;
    for (uint32_t i = 0; i < l->count; i++) {
        if (l->found[i].data == NULL) {
            candidates[count++] =
                (struct candidate){.hash = expiring_hash(key_at(l, i)), .place = i};
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        if (i + EXPIRING_INDEX_AHEAD < count) {
            expiring_index_expect(&x->cache->index, candidates[i + EXPIRING_INDEX_AHEAD].hash);
        }
        propose(&s, candidates[i], x->stored.last_block + 1);
    }
    int rc = 0;
    while (s.missed > 0 && rc == 0) {
        count = s.missed;
        s.missed = 0;
        qsort(candidates, count, sizeof *candidates, compare_candidates);
        for (uint32_t at = 0; at < count && rc == 0;) {
            rc = search_blocks(&s, &at, count, e);
        }
    }
    return rc;
}

int expiring_find(struct expiring *x, const struct expiring_lookup *l, struct error *e)
{
    WORKING_ON(WORK_STORE);
    arena_reset(&x->values);
    for (uint32_t i = 0; i < l->count; i++) {
        l->times[i] = EXPIRING_NONE;
    }
    int rc = x->stored.blocks > 0 && l->count > 0 ? search(x, l, e) : 0;
    x->asked += l->count;
    for (uint32_t i = 0; i < l->count; i++) {
        x->found += l->found[i].data != NULL;
    }
    return rc;
}

/* --- changing --- */

/* If more than three in four keys have a value, STATE is the better place: it has those that are
 * used often in memory. */
static bool is_worth_slices(const struct expiring *x)
{
    return x->least_records == 0 || (x->has_enough && 4 * x->found <= 3 * x->asked);
}

bool expiring_takes(struct expiring *x, const struct expiring_entry *entry, uint64_t old_ms)
{
    bool fits = entry->key.size + entry->value.size <= EXPIRING_ENTRY_BYTES_MAX &&
                entry->time_ms >= x->writer.now_ms && entry->time_ms != EXPIRING_NONE &&
                (old_ms == EXPIRING_NONE || entry->time_ms >= old_ms);
    bool is_wanted = fits && is_worth_slices(x);
    x->is_full = x->is_full || (is_wanted && x->room == 0);
    return is_wanted && x->room > 0;
}

/* Whether a key's old value outlasts the epoch. */
static bool is_left(const struct expiring *x, uint64_t old_ms)
{
    return old_ms != EXPIRING_NONE && old_ms >= x->writer.now_ms;
}

void expiring_put(struct expiring *x, const struct expiring_entry *entry, uint64_t old_ms,
                  struct store_batch *batch)
{
    check(x->room > 0 && entry->value.size > 0);
    x->room--;
    expiring_writer_add(&x->writer, entry, is_left(x, old_ms), batch);
}

void expiring_remove(struct expiring *x, struct slice key, uint64_t old_ms,
                     struct store_batch *batch)
{
    if (is_left(x, old_ms)) {
        expiring_writer_add(&x->writer, &(struct expiring_entry){key, {"", 0}, old_ms}, true,
                            batch);
    }
}

/* --- ending --- */

static int remove_gone(struct expiring *x, struct store_batch *batch, struct error *e)
{
    struct expiring_writer *w = &x->writer;
    struct expiring_directory d;
    bool are_all_gone = w->now_ms > w->note.last_ms;
    OWNED_ITERATOR *i = expiring_directories(&w->place, x->stored.closed_ms, w->now_ms);
    int rc = 0;
    while ((rc = expiring_directory_next(i, &d, e)) == 1) {
        if (d.first.number > x->stored.last_block) {
            continue; /* as in make_index */
        }
        expiring_directory_remove(&w->place, &d, &w->note, batch);
        if (w->index != NULL && !are_all_gone) {
            expiring_index_remove(w->index, &d);
        }
    }
    w->index = are_all_gone ? NULL : w->index;
    return rc;
}

/* Whether a slice has a time in the range that is to be closed. In doubt it has. */
static bool has_before(const struct expiring_place *p, const struct expiring_note *n,
                       uint64_t closing_ms)
{
    struct expiring_directory d;
    if (n->blocks == 0 || closing_ms <= n->closed_ms) {
        return false;
    }
    bool is_bounded = n->spread_ms < UINT64_MAX - closing_ms;
    OWNED_ITERATOR *i =
        expiring_directories(p, n->closed_ms, is_bounded ? closing_ms + n->spread_ms : UINT64_MAX);
    int rc = 1;
    for (int count = 0; count < DIRECTORIES_MAX && rc == 1; count++) {
        rc = expiring_directory_next(i, &d, NULL);
        if (rc == 1 && d.first_ms < closing_ms) {
            return true;
        }
    }
    return rc != 0;
}

int expiring_end(struct expiring *x, struct store_batch *batch, struct error *e)
{
    WORKING_ON(WORK_STORE);
    struct expiring_writer *w = &x->writer;
    expiring_writer_flush(w, batch);
    bool closes = x->stored.blocks > 0 && w->now_ms > x->stored.closed_ms;
    int rc = closes ? remove_gone(x, batch, e) : 0;
    bool is_changed = w->note.history != x->stored.history ||
                      (w->note.blocks > 0 && w->note.life_ms != x->stored.life_ms) ||
                      has_before(&w->place, &x->stored, w->now_ms);
    if (rc == 0 && is_changed) {
        w->note.closed_ms = w->now_ms;
        expiring_note_write(&w->place, &w->note, batch);
    }
    x->cache->history = w->note.history;
    x->cache->is_valid = rc == 0 && w->index != NULL;
    if (!x->cache->is_valid) {
        expiring_cache_deinit(x->cache);
    }
    return rc;
}

bool expiring_has_due(const struct expiring_place *p, struct expiring_time time)
{
    struct expiring_note n;
    return expiring_note_read(p, &n, NULL) != 0 || has_before(p, &n, take_time(&n, time));
}
