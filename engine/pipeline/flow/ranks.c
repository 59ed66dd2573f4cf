#include "pipeline/flow/ranks.h"

#include <math.h>
#include <string.h>

#include "base/check.h"
#include "base/sift.h"
#include "pipeline/data/order.h"
#include "pipeline/flow/shuffle.h"

struct kept {
    struct ranked rank;
    char *bytes;   /* where the entry is */
    uint32_t room; /* size of `bytes`, which a later entry may reuse */
};

/* The entries of a slot: a heap with the worst entry on top. */
struct kept_list {
    uint32_t count;
    uint32_t capacity;
    struct kept *entries;
};

static struct kept_list *list_of(const struct table *t, uint32_t slot)
{
    union {
        const char *in;
        struct kept_list *out;
    } both = {.in = t->packed[slot].data};
    return both.out;
}

static struct kept_list *open_list(struct table *t, uint32_t slot)
{
    struct mill_slot *s = &t->shared.slots[slot];
    if (s->kind == MILL_PACKED) {
        return list_of(t, slot);
    }
    struct kept_list list = {0};
    table_pack(t, slot, MILL_PACKED, &list, sizeof list);
    s->num = -HUGE_VAL;
    s->count = 1;
    mill_table_touch(&t->shared, slot);
    return list_of(t, slot);
}

/* --- the heap --- */

static bool is_worse(const struct kept *a, const struct kept *b)
{
    return ranked_compare(&a->rank, &b->rank) > 0;
}

static void grow(struct table *t, struct kept_list *l)
{
    uint32_t capacity = l->capacity == 0 ? 1 : l->capacity * 2;
    capacity = capacity < t->best_count ? capacity : t->best_count;
    struct kept *entries = arena_alloc(&t->arena, (size_t)capacity * sizeof *entries);
    if (l->count > 0) {
        memcpy(entries, l->entries, l->count * sizeof *entries);
    }
    l->entries = entries;
    l->capacity = capacity;
}

/* --- entries --- */

/* Copies t->entry into `k`, reusing the memory of the replaced entry if it is large enough. */
static void set_entry(struct table *t, struct kept *k, const struct ranked *rank)
{
    const struct buffer *b = &t->entry;
    if (k->bytes == NULL || b->size > k->room) {
        k->room = (uint32_t)(b->size + b->size / 8);
        k->bytes = arena_alloc(&t->arena, k->room);
    }
    memcpy(k->bytes, b->data, b->size);
    k->rank = *rank;
    k->rank.bytes = (struct slice){k->bytes, b->size};
    if (order_is_by_key(rank->rest)) { /* `by` must point into the copy */
        size_t at = 0;
        bool is_read = ranked_next(k->rank.bytes, &at, &k->rank);
        check(is_read);
    }
}

static void keep(struct table *t, uint32_t slot, const struct ranked *rank,
                 const struct mill_cell *value)
{
    struct kept_list *l = open_list(t, slot);
    bool is_full = l->count == t->best_count;
    if (is_full && ranked_compare(rank, &l->entries[0].rank) > 0) {
        return;
    }
    buffer_clear(&t->entry);
    ranked_add(&t->entry, rank, value);
    check(!t->entry.failed);
    if (is_full) {
        set_entry(t, &l->entries[0], rank);
        SIFT_DOWN(l->entries, l->count, is_worse);
    } else {
        if (l->count == l->capacity) {
            grow(t, l);
        }
        l->entries[l->count] = (struct kept){0};
        set_entry(t, &l->entries[l->count], rank);
        SIFT_UP(l->entries, l->count, is_worse);
        l->count++;
    }
    if (l->count == t->best_count) {
        t->shared.slots[slot].num = l->entries[0].rank.score;
    }
    t->shared.full |= table_memory(t) > t->bytes_max;
}

void mill_table_rank(struct mill_table *shared, uint32_t slot, const struct mill_rank *r,
                     const struct buffer *by, const struct mill_shuffle *s,
                     const struct mill_cell *value)
{
    struct table *t = (struct table *)shared;
    struct ranked rank = {
        .score = r->score, .rest = r->rest, .number = r->number, .place = {r->time_ms}};
    if (order_is_by_key(r->rest)) {
        rank.by = buffer_slice(by);
    }
    mill_place(s, (uint32_t)r->i, rank.place + 1);
    keep(t, slot, &rank, value);
}

/* --- sealing --- */

static void seal_slot(struct table *t, uint32_t slot)
{
    const struct kept_list *l = list_of(t, slot);
    struct buffer *head = &t->entry;
    buffer_clear(head);
    mill_pack_array(head, l->count);
    size_t size = head->size;
    for (uint32_t i = 0; i < l->count; i++) {
        size += l->entries[i].rank.bytes.size;
    }
    if (size > LIMIT_RECORD_BYTES_MAX) {
        table_lose(t, slot);
        return;
    }
    char *all = arena_alloc(&t->arena, size);
    char *at = mempcpy(all, head->data, head->size);
    for (uint32_t i = l->count; i-- > 0;) { /* Lua wants the worst of a full list last */
        at = mempcpy(at, l->entries[i].rank.bytes.data, l->entries[i].rank.bytes.size);
    }
    t->packed[slot] = (struct slice){all, size};
}

uint32_t ranks_count_of(const struct settings *stage)
{
    return (uint32_t)settings_count_or_zero(stage, "best_count");
}

void ranks_seal(struct table *t)
{
    for (uint32_t i = 0; i < t->touched_count; i++) {
        seal_slot(t, t->touched[i]);
    }
}
