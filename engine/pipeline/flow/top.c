#include "pipeline/flow/top.h"

#include <string.h>

#include "base/buffer.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/sift.h"
#include "pipeline/data/key.h"
#include "pipeline/data/order.h"
#include "pipeline/data/sort.h"
#include "pipeline/flow/shuffle.h"

uint32_t top_count_of(const struct settings *stage)
{
    return (uint32_t)settings_count_or_zero(stage, "top_count");
}

void top_init(struct mill_top *t, uint32_t max)
{
    *t = (struct mill_top){.max = max};
}

void top_clear(struct mill_top *t)
{
    for (uint32_t i = 0; i < t->count; i++) {
        memory_free(t->entries[i].bytes);
    }
    t->count = 0;
    t->ordinal = 0;
}

void top_deinit(struct mill_top *t)
{
    top_clear(t);
    memory_free(t->entries);
    *t = (struct mill_top){0};
}

static struct slice by_of(const struct top_entry *entry)
{
    return (struct slice){entry->bytes + entry->size, entry->by_size};
}

/* Below 0 when a comes before b in the result. */
static int compare(const struct top_entry *a, const struct top_entry *b)
{
    if (a->score != b->score) {
        return a->score > b->score ? -1 : 1;
    }
    if (a->rest != b->rest) {
        return a->rest > b->rest ? -1 : 1;
    }
    int order = a->by_size > 0 ? slice_compare(by_of(b), by_of(a)) : 0;
    order = order == 0 ? key_compare(a->bytes, a->key_size, b->bytes, b->key_size) : order;
    if (order != 0) {
        return order;
    }
    if (a->order != b->order) {
        return a->order < b->order ? -1 : 1;
    }
    order = position_compare(&a->position, &b->position);
    if (order != 0) {
        return order;
    }
    return a->ordinal < b->ordinal ? -1 : a->ordinal > b->ordinal;
}

static int compare_entries(const void *left, const void *right)
{
    return compare(left, right);
}

/* The worst entry is on top of the heap, so that a better entry can replace it. */
static bool is_worse(const struct top_entry *a, const struct top_entry *b)
{
    return compare(a, b) > 0;
}

bool mill_top_wants(const struct mill_top *t, double score)
{
    return t->count < t->max || score >= t->entries[0].score;
}

bool mill_top_wants_split(const struct mill_top *t, double score, double rest,
                          const struct buffer *by)
{
    if (t->count < t->max || !order_is_by_key(rest)) {
        return mill_top_wants(t, score);
    }
    const struct top_entry *worst = &t->entries[0];
    return worst->by_size > 0 && slice_compare(buffer_slice(by), by_of(worst)) >= 0;
}

void mill_top_locate(struct mill_top *t, struct mill_shuffle *s, uint32_t i)
{
    struct shuffle_entry entry = {0};
    shuffle_locate(s, i, &entry);
    t->order = entry.order;
    t->position = entry.position;
}

/* Takes ownership of the entry's bytes, and frees them if the entry is not among the n largest. */
static void put(struct mill_top *t, const struct top_entry *entry)
{
    if (t->count < t->max) {
        t->entries = memory_room(t->entries, t->count, &t->capacity, sizeof *t->entries);
        t->entries[t->count] = *entry;
        SIFT_UP(t->entries, t->count, is_worse);
        t->count++;
        return;
    }
    if (compare(entry, &t->entries[0]) >= 0) {
        memory_free(entry->bytes);
        return;
    }
    memory_free(t->entries[0].bytes);
    t->entries[0] = *entry;
    SIFT_DOWN(t->entries, t->count, is_worse);
}

int mill_top_put_split(struct mill_top *t, double score, double rest, const struct buffer *by,
                       const struct buffer *key, const struct buffer *value)
{
    if (value->failed || value->size > LIMIT_RECORD_BYTES_MAX) {
        return MILL_ELIMIT;
    }
    struct top_entry entry = {
        .score = score,
        .rest = rest,
        .order = t->order,
        .position = t->position,
        .ordinal = t->ordinal++,
        .key_size = (uint32_t)key->size,
        .size = (uint32_t)(key->size + value->size),
        .by_size = order_is_by_key(rest) ? (uint32_t)by->size : 0,
    };
    entry.bytes = memory_alloc(entry.size + entry.by_size);
    memory_put(entry.bytes, key->data, key->size);
    memcpy(entry.bytes + key->size, value->data, value->size);
    if (entry.by_size > 0) {
        memcpy(entry.bytes + entry.size, by->data, by->size);
    }
    put(t, &entry);
    return 0;
}

int mill_top_put(struct mill_top *t, double score, const struct buffer *key,
                 const struct buffer *value)
{
    return mill_top_put_split(t, score, 0, NULL, key, value);
}

void top_merge(struct mill_top *const *tops, uint32_t top_count)
{
    struct mill_top *all = tops[0];
    for (uint32_t i = 1; i < top_count; i++) {
        for (uint32_t k = 0; k < tops[i]->count; k++) {
            put(all, &tops[i]->entries[k]);
        }
        tops[i]->count = 0;
    }
    sort_array(all->entries, all->count, sizeof *all->entries, compare_entries);
}
