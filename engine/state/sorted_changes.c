#include "state/sorted_changes.h"

#include <stdlib.h>

#include "base/memory.h"
#include "data/key.h"

/* The keys of an operator mostly ascend, but those of several take turns. So changes are first
 * dealt into piles by their first two bytes, the operator, and most piles need no sorting. */
#define PILE_COUNT (UINT16_MAX + 1)

struct dealing {
    enum store_family family;
    bool has_range;
    uint32_t *next; /* by pile: first how many changes it has, then where its next one goes */
    struct sorted_change *items;
    uint32_t dealt;
};

static uint32_t pile_of(struct slice key)
{
    uint32_t first = key.size > 0 ? (uint8_t)key.data[0] : 0;
    return first << 8 | (key.size > 1 ? (uint8_t)key.data[1] : 0);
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
        d->items[d->next[pile_of(key)]++] = (struct sorted_change){
            .key = key.data,
            .value = value.data,
            .key_size = (uint32_t)key.size,
            .value_size = (uint32_t)value.size,
            .place = d->dealt++,
            .is_removal = change == STORE_REMOVE,
        };
    }
}

static int compare_keys(const struct sorted_change *a, const struct sorted_change *b)
{
    return key_compare(a->key, a->key_size, b->key, b->key_size);
}

static int compare_changes(const void *left, const void *right)
{
    const struct sorted_change *a = left;
    const struct sorted_change *b = right;
    int order = compare_keys(a, b);
    return order != 0 ? order : (a->place > b->place) - (a->place < b->place);
}

static bool ascends(const struct sorted_change *pile, uint32_t count)
{
    uint32_t i = 1;
    while (i < count && compare_keys(&pile[i - 1], &pile[i]) < 0) {
        i++;
    }
    return i >= count;
}

/* Works in place: the pile is part of c->items, and starts at c->count or later. */
static void add_pile(struct sorted_changes *c, struct sorted_change *pile, uint32_t count)
{
    bool is_ready = ascends(pile, count);
    if (!is_ready) {
        qsort(pile, count, sizeof *pile, compare_changes);
    }
    for (uint32_t i = 0; i < count; i++) {
        if (is_ready || i + 1 == count || compare_keys(&pile[i], &pile[i + 1]) != 0) {
            c->items[c->count++] = pile[i];
        }
    }
}

bool sorted_changes_init(struct sorted_changes *c, const struct store_batch *b, enum store_family f)
{
    *c = (struct sorted_changes){0};
    OWNED uint32_t *next = memory_zero(PILE_COUNT, sizeof *next);
    struct dealing d = {.family = f, .next = next};
    store_batch_each(b, count_change, &d);
    if (d.has_range) {
        return false;
    }
    uint32_t total = 0;
    for (uint32_t pile = 0; pile < PILE_COUNT; pile++) {
        uint32_t count = next[pile];
        next[pile] = total;
        total += count;
    }
    c->items = d.items = memory_alloc(total * sizeof *c->items);
    store_batch_each(b, deal_change, &d);
    uint32_t start = 0;
    for (uint32_t pile = 0; pile < PILE_COUNT; pile++) {
        add_pile(c, c->items + start, next[pile] - start);
        start = next[pile];
    }
    return true;
}

void sorted_changes_deinit(struct sorted_changes *c)
{
    memory_free(c->items);
    *c = (struct sorted_changes){0};
}
