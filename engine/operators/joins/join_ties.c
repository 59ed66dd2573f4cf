#include "operators/joins/join_ties.h"

#include <stdlib.h>

#include "base/memory.h"

void join_ties_deinit(struct join_ties *t)
{
    memory_free(t->records);
}

void join_ties_add(struct join_ties *t, struct join_record *records, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        t->records = memory_room(t->records, t->count, &t->capacity, sizeof(struct join_record *));
        t->records[t->count++] = &records[i];
    }
}

static int compare(const void *left, const void *right)
{
    const struct join_record *a = *(struct join_record *const *)left;
    const struct join_record *b = *(struct join_record *const *)right;
    if (a->side != b->side) {
        return a->side < b->side ? -1 : 1;
    }
    if (a->time_ms != b->time_ms) {
        return a->time_ms < b->time_ms ? -1 : 1;
    }
    int order = position_compare(&a->position, &b->position);
    return order != 0 ? order : a->tie_rank < b->tie_rank ? -1 : a->tie_rank > b->tie_rank;
}

static bool are_ties(const struct join_record *a, const struct join_record *b)
{
    return a->side == b->side && a->time_ms == b->time_ms &&
           a->position.partition == b->position.partition;
}

void join_ties_rank(struct join_ties *t)
{
    struct join_record **all = t->records;
    bool is_sorted = true;
    for (uint32_t i = 0; i < t->count; i++) {
        all[i]->tie_rank = i; /* equal positions stay as they came */
        is_sorted = is_sorted && (i == 0 || compare(&all[i - 1], &all[i]) < 0);
    }
    if (!is_sorted) {
        qsort(all, t->count, sizeof(struct join_record *), compare);
    }
    for (uint32_t i = 0; i < t->count; i++) {
        all[i]->tie_rank = i > 0 && are_ties(all[i - 1], all[i]) ? all[i - 1]->tie_rank + 1 : 0;
    }
    t->count = 0;
}
