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

/* The short forms of the partitions that have records of one time. */
struct short_forms {
    bool is_used;
    uint8_t bits[(1 << POSITION_SHORT_BITS) / 8];
};

/* @return whether the record's form was there already */
static bool add_form(struct short_forms *seen, const struct join_record *r)
{
    uint64_t form = position_short_partition(&r->position);
    bool was_there = (seen->bits[form / 8] >> form % 8 & 1) != 0;
    seen->bits[form / 8] |= (uint8_t)(1 << form % 8);
    return was_there;
}

static void rank_next(const struct join_record *before, struct join_record *r,
                      struct short_forms *seen)
{
    bool is_tie = before != NULL && are_ties(before, r);
    r->tie_rank = is_tie ? before->tie_rank + 1 : 0;
    r->has_twin = is_tie && before->has_twin;
    if (before == NULL || before->time_ms != r->time_ms) {
        seen->is_used = false;
    } else if (!is_tie) {
        if (!seen->is_used) {
            *seen = (struct short_forms){.is_used = true};
            add_form(seen, before);
        }
        r->has_twin = add_form(seen, r);
    }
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
    struct short_forms seen; /* rank_next clears it when it is needed */
    for (uint32_t i = 0; i < t->count; i++) {
        rank_next(i > 0 ? all[i - 1] : NULL, all[i], &seen);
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
