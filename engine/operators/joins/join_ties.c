#include "operators/joins/join_ties.h"

#include <math.h>
#include <stdlib.h>

#include "base/memory.h"

void join_ties_deinit(struct join_ties *t)
{
    memory_free(t->unread.records);
    memory_free(t->sorted);
}

static void add(struct join_ties *t, struct join_record *r)
{
    t->sorted = memory_room(t->sorted, t->count, &t->capacity, sizeof(struct join_record *));
    t->sorted[t->count++] = r;
}

static void add_list(struct join_ties *t, const struct join_list_of_side *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        add(t, &list->records[i]);
    }
}

static int compare(const void *left, const void *right)
{
    const struct join_record *a = *(struct join_record *const *)left;
    const struct join_record *b = *(struct join_record *const *)right;
    if (a->time_ms != b->time_ms) {
        return a->time_ms < b->time_ms ? -1 : 1;
    }
    int order = position_compare(&a->position, &b->position);
    return order != 0 ? order : a->tie_rank < b->tie_rank ? -1 : a->tie_rank > b->tie_rank;
}

static bool are_ties(const struct join_record *a, const struct join_record *b)
{
    return a->time_ms == b->time_ms && a->position.partition == b->position.partition;
}

/* Whether an earlier partition with ties of `sorted[at]` has the same short form. */
static bool has_twin(struct join_record *const *sorted, uint32_t at)
{
    const struct join_record *r = sorted[at];
    uint64_t own = position_short_partition(&r->position);
    for (; at > 0 && sorted[at - 1]->time_ms == r->time_ms; at -= sorted[at - 1]->tie_rank + 1) {
        if (position_short_partition(&sorted[at - 1]->position) == own) {
            return true;
        }
    }
    return false;
}

static void rank_added(struct join_ties *t)
{
    struct join_record **all = t->sorted;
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
        t->has_twins = t->has_twins || (all[i]->tie_rank == 0 && has_twin(all, i));
    }
}

static struct join_reach times_of_coming(const struct join_ties *t, uint8_t side)
{
    struct join_reach times = {.from_ms = (double)INFINITY, .to_ms = -(double)INFINITY};
    for (const struct join_record *r = t->coming; r < t->coming + t->coming_count; r++) {
        if (r->side == side) {
            times.from_ms = fmin(times.from_ms, r->time_ms);
            times.to_ms = fmax(times.to_ms, r->time_ms);
        }
    }
    return times;
}

/* The partners of a new record are loaded. A stored one may have had others in earlier epochs. */
int join_ties_rank(struct join_ties *t, struct join_keep *k, const struct join_record *later,
                   struct error *e)
{
    uint8_t side = later->side == 0 ? 1 : 0;
    enum join_ranked wanted = later->is_new ? RANKED_LOADED : RANKED_ALL;
    if (t->ranked[side] >= wanted) {
        return 0;
    }
    t->ranked[side] = wanted;
    t->count = t->unread.count = 0;
    int rc = 0;
    if (wanted == RANKED_ALL) {
        struct join_reach times = times_of_coming(t, side);
        rc = join_keep_find_unread(k, side, &times, &t->unread, e);
    }
    add_list(t, &t->unread);
    add_list(t, &k->sides[side]);
    for (struct join_record *r = t->coming; r < t->coming + t->coming_count; r++) {
        if (r->side == side && !r->is_kept) {
            add(t, r);
        }
    }
    rank_added(t);
    return rc;
}
