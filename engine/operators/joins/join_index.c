#include "operators/joins/join_index.h"

#include <math.h>
#include <stdlib.h>

#include "base/memory.h"

struct join_index_entry {
    double time_ms;
    double until_ms;
    double last_ms; /* the latest `until` in the range whose middle is this entry */
    uint32_t place;
};

void join_index_deinit(struct join_index *x)
{
    memory_free(x->entries);
    memory_free(x->found);
}

static bool is_within(const struct join_reach *reach, double time_ms, double until_ms)
{
    return time_ms >= reach->from_ms && time_ms <= reach->to_ms && until_ms >= reach->until_ms;
}

static int compare_entries(const void *left, const void *right)
{
    const struct join_index_entry *a = left;
    const struct join_index_entry *b = right;
    if (a->time_ms != b->time_ms) {
        return a->time_ms < b->time_ms ? -1 : 1;
    }
    return a->place < b->place ? -1 : a->place > b->place;
}

static int compare_places(const void *left, const void *right)
{
    uint32_t a = *(const uint32_t *)left;
    uint32_t b = *(const uint32_t *)right;
    return a < b ? -1 : a > b;
}

/* Each call halves the range, here and in search(). */
static double set_last(struct join_index_entry *entries, uint32_t count)
{
    if (count == 0) {
        return -(double)INFINITY;
    }
    struct join_index_entry *middle = &entries[count / 2];
    double before = set_last(entries, count / 2);
    double after = set_last(middle + 1, count - count / 2 - 1);
    middle->last_ms = fmax(middle->until_ms, fmax(before, after));
    return middle->last_ms;
}

void join_index_build(struct join_index *x, const struct join_record *records, uint32_t count,
                      const struct join_reach *all)
{
    if (count > x->capacity) {
        x->capacity = count;
        x->entries = memory_grow(x->entries, count * sizeof *x->entries);
        x->found = memory_grow(x->found, count * sizeof *x->found);
    }
    bool is_sorted = true;
    x->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct join_record *r = &records[i];
        if (is_within(all, r->time_ms, r->until_ms)) {
            is_sorted =
                is_sorted && (x->count == 0 || x->entries[x->count - 1].time_ms <= r->time_ms);
            x->entries[x->count++] = (struct join_index_entry){r->time_ms, r->until_ms, 0, i};
        }
    }
    if (!is_sorted) {
        qsort(x->entries, x->count, sizeof *x->entries, compare_entries);
    }
    (void)set_last(x->entries, x->count);
}

static void search(struct join_index *x, const struct join_reach *reach, uint32_t from, uint32_t to)
{
    while (from < to) {
        uint32_t at = from + (to - from) / 2;
        const struct join_index_entry *middle = &x->entries[at];
        x->steps++;
        if (middle->last_ms < reach->until_ms) {
            return;
        }
        if (middle->time_ms > reach->to_ms) {
            to = at;
            continue;
        }
        if (middle->time_ms >= reach->from_ms) {
            search(x, reach, from, at);
        }
        if (is_within(reach, middle->time_ms, middle->until_ms)) {
            x->found[x->found_count++] = middle->place;
        }
        from = at + 1;
    }
}

void join_index_find(struct join_index *x, const struct join_reach *reach)
{
    x->found_count = 0;
    search(x, reach, 0, x->count);
    for (uint32_t i = 1; i < x->found_count; i++) {
        if (x->found[i] < x->found[i - 1]) {
            qsort(x->found, x->found_count, sizeof *x->found, compare_places);
            return;
        }
    }
}
