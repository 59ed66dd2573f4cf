#include "pipeline/state/expiring/expiring_walk.h"

#include <stdlib.h>

#include "pipeline/data/keyset.h"
#include "pipeline/state/expiring/expiring_writer.h"

struct walk {
    const struct expiring_place *place;
    const struct expiring_keys *keys; /* NULL: all values within `times` */
    uint64_t times[2];
    expiring_entry_fn fn;
    void *context;

    struct expiring_note note;
    struct expiring_block *blocks; /* to read */
    uint32_t count;
    uint32_t capacity;
    struct keyset seen;
    uint64_t next_part; /* blocks before this part were listed */
    bool has_missed;    /* a block has gone since it was listed */
};

static bool may_have(struct slice hashes, struct slice key)
{
    char wanted[sizeof(uint32_t)];
    bytes_put_u32(wanted, expiring_hash(key));
    bool has = false;
    for (size_t at = 0; at < hashes.size && !has; at += sizeof wanted) {
        has = memcmp(hashes.data + at, wanted, sizeof wanted) == 0;
    }
    return has;
}

static bool is_wanted(const struct walk *w, const char *groups, struct slice hashes)
{
    const struct expiring_keys *k = w->keys;
    return k == NULL || (bytes_get_u16(groups) < k->to_group &&
                         bytes_get_u16(groups + sizeof(uint16_t)) >= k->from_group &&
                         (k->only.size == 0 || may_have(hashes, k->only)));
}

/* List the blocks that are newer than those of the last call. */
static int list_blocks(struct walk *w, struct error *e)
{
    bool is_bounded = w->note.spread_ms < UINT64_MAX - w->times[1];
    OWNED_ITERATOR *i = expiring_directories(
        w->place, w->times[0], is_bounded ? w->times[1] + w->note.spread_ms : UINT64_MAX);
    uint64_t from = w->next_part;
    struct expiring_directory d;
    struct expiring_block block;
    struct slice hashes;
    int rc = 0;
    w->count = 0;
    while ((rc = expiring_directory_next(i, &d, e)) == 1) {
        bool is_listed = d.first.part >= from && d.first_ms < w->times[1];
        w->next_part = d.first.part >= w->next_part ? d.first.part + 1 : w->next_part;
        for (const char *groups = d.groups.data;
             is_listed && expiring_directory_take(&d, &block, &hashes);
             groups += EXPIRING_GROUPS_BYTES) {
            if (is_wanted(w, groups, hashes)) {
                w->blocks = memory_room(w->blocks, w->count, &w->capacity, sizeof block);
                w->blocks[w->count++] = block;
            }
        }
    }
    return rc;
}

/* Whether the key is wanted, and no later entry had it. */
static bool is_newest(struct walk *w, struct slice key)
{
    uint64_t hash = hash_key(key.data, key.size);
    uint32_t group = key_group_of(hash);
    if (group < w->keys->from_group || group >= w->keys->to_group ||
        (w->keys->only.size > 0 && !slice_equal(key, w->keys->only))) {
        return false;
    }
    uint32_t count = w->seen.count;
    uint32_t number = keyset_add(&w->seen, hash, (uint8_t)key.data[0], key.data + 1, key.size - 1);
    check(number != 0);
    return number > count;
}

static int visit_entries(struct walk *w, struct slice entries, struct error *e)
{
    struct expiring_entry entry;
    int rc = 0;
    while (rc == 0 && expiring_entry_take(&entries, &entry)) {
        bool counts = w->keys == NULL || is_newest(w, entry.key);
        if (counts && entry.value.size > 0 && entry.time_ms >= w->times[0] &&
            entry.time_ms < w->times[1]) {
            rc = w->fn(w->context, &entry, e);
        }
    }
    return rc != 0 || entries.size == 0 ? rc : expiring_damaged(e);
}

static int compare_newest_first(const void *left, const void *right)
{
    const struct expiring_block *a = left;
    const struct expiring_block *b = right;
    return (a->number < b->number) - (a->number > b->number);
}

/* A block is missing. That is no damage if a job has committed since the walk began. */
static int check_gone(const struct walk *w, struct error *e)
{
    struct expiring_note now;
    int rc = expiring_note_read(w->place, &now, e);
    return rc == 0 && now.history == w->note.history ? expiring_damaged(e) : rc;
}

static int visit_blocks(struct walk *w, struct error *e)
{
    OWNED_BUFFER block = {.max = EXPIRING_BLOCK_BYTES_MAX + 1};
    struct value_codec codec = {0};
    int rc = 0;
    qsort(w->blocks, w->count, sizeof *w->blocks, compare_newest_first);
    for (uint32_t i = 0; i < w->count && rc == 0; i++) {
        char bytes[EXPIRING_BLOCK_KEY_BYTES];
        struct slice key = expiring_block_key(w->place, w->blocks[i], bytes);
        struct slice found;
        struct slice entries;
        struct store_lookup one = {STORE_PARTS, &key, 1, &block, &found};
        buffer_clear(&block);
        rc = store_get_many(w->place->store, &one, e);
        if (rc == 0 && found.data == NULL) {
            w->has_missed = true;
            rc = check_gone(w, e);
        } else if (rc == 0) {
            rc = expiring_block_read(&codec, found, &entries, e);
            rc = rc == 0 ? visit_entries(w, entries, e) : rc;
        }
    }
    value_codec_deinit(&codec);
    return rc;
}

static int walk(struct walk *w, struct error *e)
{
    int rc = expiring_note_read(w->place, &w->note, e);
    if (rc != 0 || w->note.blocks == 0) {
        return rc;
    }
    w->times[0] = w->note.closed_ms > w->times[0] ? w->note.closed_ms : w->times[0];
    keyset_init(&w->seen, INT32_MAX, SIZE_MAX / 2);
    do { /* the keys of a block that has gone may be in a new one */
        w->has_missed = false;
        rc = list_blocks(w, e);
        rc = rc == 0 && w->count > 0 ? visit_blocks(w, e) : rc;
    } while (rc == 0 && w->has_missed);
    keyset_deinit(&w->seen);
    memory_free(w->blocks);
    return rc;
}

int expiring_each_value(const struct expiring_place *p, const struct expiring_keys *keys,
                        expiring_entry_fn fn, void *context, struct error *e)
{
    struct walk w = {
        .place = p, .keys = keys, .times = {0, UINT64_MAX}, .fn = fn, .context = context};
    return walk(&w, e);
}

int expiring_each_written(const struct expiring_place *p, const uint64_t times[2],
                          expiring_entry_fn fn, void *context, struct error *e)
{
    struct walk w = {.place = p, .times = {times[0], times[1]}, .fn = fn, .context = context};
    return walk(&w, e);
}

int expiring_erase(const struct expiring_place *p, uint64_t epoch, const struct slice *keys,
                   uint32_t count, struct store_batch *batch, struct error *e)
{
    struct expiring_writer w = {.place = *p, .epoch = epoch, .packs = true};
    int rc = count > 0 ? expiring_note_read(p, &w.note, e) : 0;
    if (rc != 0 || w.note.blocks == 0) {
        return rc;
    }
    w.now_ms = w.note.closed_ms;
    for (uint32_t i = 0; i < count; i++) {
        if (keys[i].size <= EXPIRING_ENTRY_BYTES_MAX) {
            expiring_writer_add(&w, &(struct expiring_entry){keys[i], {"", 0}, w.note.last_ms},
                                false, batch);
        }
    }
    expiring_writer_flush(&w, batch);
    expiring_note_write(p, &w.note, batch);
    expiring_writer_deinit(&w);
    return 0;
}
