#include "pipeline/state/sorted_changes.h"

#include <string.h>

#include "base/check.h"
#include "base/memory.h"
#include "pipeline/data/key.h"

/* The keys of one operator and kind of entry mostly ascend, but the keys of several operators and
 * kinds alternate. So changes are first dealt into piles by operator and kind, and most piles need
 * no sorting. */
#define OPERATOR_MAX 127 /* larger numbers share a pile */
#define KIND_COUNT   16
#define PILE_COUNT   (2 * (OPERATOR_MAX + 1) * KIND_COUNT)

#define INSERTED_COUNT 8 /* runs of this length are sorted by insertion, and then merged */

struct dealing {
    enum store_family family;
    bool has_range;
    uint32_t next[PILE_COUNT]; /* first each pile's count, then the index of its next change */
    struct sorted_change *items;
};

/* Keys without a window have a time of zero after their first bytes. One bit stands for it, so that
 * the head reaches the bytes in which they differ. Zeros follow a short key. */
static void read_head(struct slice key, uint64_t head[2])
{
    enum {
        FIRST_BYTES = 5,
        ZERO_BYTES = 7,
        FIRST_BITS = 8 * FIRST_BYTES + 1,
        REST_BITS = 64 - FIRST_BITS
    };
    bool has_time = slice_word_at(key, FIRST_BYTES) >> 8 != 0;
    size_t rest_at = has_time ? FIRST_BYTES : FIRST_BYTES + ZERO_BYTES;
    uint64_t first = slice_word_at(key, 0) >> (REST_BITS + 1) << 1 | has_time;
    uint64_t rest = slice_word_at(key, rest_at);
    head[0] = first << REST_BITS | rest >> FIRST_BITS;
    head[1] = rest << REST_BITS | slice_word_at(key, rest_at + sizeof rest) >> FIRST_BITS;
}

/* Piles are in the order of their keys. The layout is in state/keys.h, but any keys are sorted. */
static uint32_t pile_of(struct slice key)
{
    const uint8_t *bytes = (const uint8_t *)key.data;
    uint32_t first = key.size > 0 ? bytes[0] : 0;
    uint32_t number = (first & 0x7f) << 8 | (key.size > 1 ? bytes[1] : 0);
    uint32_t kind = key.size > 2 ? bytes[2] / KIND_COUNT : 0;
    uint32_t pile = number < OPERATOR_MAX ? number * KIND_COUNT + kind : OPERATOR_MAX * KIND_COUNT;
    return first < 0x80 ? pile : pile + PILE_COUNT / 2;
}

static void count_change(void *context, enum store_change change, enum store_family f,
                         struct slice key, struct slice value)
{
    struct dealing *d = context;
    (void)value;
    if (f == d->family) {
        d->has_range = d->has_range || change == STORE_REMOVE_RANGE;
        d->next[pile_of(key)]++;
    }
}

static void deal_change(void *context, enum store_change change, enum store_family f,
                        struct slice key, struct slice value)
{
    struct dealing *d = context;
    if (f == d->family) {
        check(value.data == key.data + key.size);
        struct sorted_change *c = &d->items[d->next[pile_of(key)]++];
        *c = (struct sorted_change){
            .key = key.data,
            .key_size = (uint32_t)key.size & INT32_MAX,
            .is_removal = change == STORE_REMOVE,
            .value_size = (uint32_t)value.size,
        };
        read_head(key, c->head);
    }
}

static inline bool is_before(const struct sorted_change *a, const struct sorted_change *b)
{
    if (a->head[0] != b->head[0]) {
        return a->head[0] < b->head[0];
    }
    if (a->head[1] != b->head[1]) {
        return a->head[1] < b->head[1];
    }
    return key_compare(a->key, a->key_size, b->key, b->key_size) < 0;
}

static bool ascends(const struct sorted_change *pile, size_t count)
{
    size_t i = 1;
    while (i < count && is_before(&pile[i - 1], &pile[i])) {
        i++;
    }
    return i >= count;
}

static void sort_by_insertion(struct sorted_change *items, size_t count)
{
    for (size_t i = 1; i < count; i++) {
        struct sorted_change c = items[i];
        size_t at = i;
        for (; at > 0 && is_before(&c, &items[at - 1]); at--) {
            items[at] = items[at - 1];
        }
        items[at] = c;
    }
}

/* Both halves are sorted. @param room  for the second half, which is never longer than the first */
static void merge_halves(struct sorted_change *items, size_t middle, size_t count,
                         struct sorted_change *room)
{
    if (!is_before(&items[middle], &items[middle - 1])) {
        return;
    }
    size_t left = middle;
    size_t right = count - middle;
    memcpy(room, items + middle, right * sizeof *room);
    while (right > 0) {
        bool takes_left = left > 0 && is_before(&room[right - 1], &items[left - 1]);
        items[left + right - 1] = takes_left ? items[left - 1] : room[right - 1];
        left -= takes_left;
        right -= !takes_left;
    }
}

/* Changes of one key keep their order. Runs that are sorted already, as each shard's changes are,
 * cost little. */
static void sort_pile(struct sorted_change *pile, size_t count)
{
    OWNED struct sorted_change *room = memory_alloc(count / 2 * sizeof *room);
    for (size_t at = 0; at < count; at += INSERTED_COUNT) {
        sort_by_insertion(pile + at, count - at < INSERTED_COUNT ? count - at : INSERTED_COUNT);
    }
    for (size_t half = INSERTED_COUNT; half < count; half *= 2) {
        for (size_t at = 0; at + half < count; at += 2 * half) {
            merge_halves(pile + at, half, count - at < 2 * half ? count - at : 2 * half, room);
        }
    }
}

/* Works in place: the pile is part of c->items, and starts at c->count or later. */
static void add_pile(struct sorted_changes *c, struct sorted_change *pile, uint32_t count)
{
    bool is_ready = ascends(pile, count);
    if (!is_ready) {
        sort_pile(pile, count);
    }
    for (uint32_t i = 0; i < count; i++) {
        if (is_ready || i + 1 == count || is_before(&pile[i], &pile[i + 1])) {
            c->items[c->count++] = pile[i];
        }
    }
}

bool sorted_changes_init(struct sorted_changes *c, const struct store_batch *b, enum store_family f)
{
    *c = (struct sorted_changes){0};
    OWNED struct dealing *d = memory_zero(1, sizeof *d);
    d->family = f;
    store_batch_each(b, count_change, d);
    if (d->has_range) {
        return false;
    }
    uint32_t total = 0;
    for (uint32_t pile = 0; pile < PILE_COUNT; pile++) {
        uint32_t count = d->next[pile];
        d->next[pile] = total;
        total += count;
    }
    c->items = d->items = memory_alloc(total * sizeof *c->items);
    memory_will_fill(c->items, total * sizeof *c->items);
    store_batch_each(b, deal_change, d);
    uint32_t start = 0;
    for (uint32_t pile = 0; start < total; pile++) {
        add_pile(c, c->items + start, d->next[pile] - start);
        start = d->next[pile];
    }
    return true;
}

void sorted_changes_deinit(struct sorted_changes *c)
{
    memory_free(c->items);
    *c = (struct sorted_changes){0};
}

static int write_in_steps(struct store *s, const struct store_sorted *changes, struct error *e)
{
    OWNED_BATCH *batch = store_batch_create();
    struct sorted_change c;
    int rc = 0;
    while (rc == 0 && changes->next(changes->context, &c)) {
        if (store_batch_bytes(batch) >= STORE_STEP_BYTES) {
            rc = store_write(s, batch, false, e);
            store_batch_clear(batch);
        }
        if (c.is_removal) {
            store_batch_remove(batch, STORE_STATE, sorted_change_key(&c));
        } else {
            store_batch_put(batch, STORE_STATE, sorted_change_key(&c), sorted_change_value(&c));
        }
    }
    return rc == 0 ? store_write(s, batch, false, e) : rc;
}

int sorted_changes_write(struct store *s, const struct store_sorted *changes, struct error *e)
{
    bool has_own = s->viewed == NULL && s->ops->write_sorted != NULL;
    int rc = has_own ? s->ops->write_sorted(s, changes, e) : 0;
    return rc == 0 ? write_in_steps(s, changes, e) : rc == 1 ? 0 : rc;
}
