#include "operators/joins/join_ties.h"

#include <math.h>
#include <stdlib.h>

#include "base/memory.h"
#include "base/search.h"

void join_ties_deinit(struct join_ties *t)
{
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

static int compare_inputs(const struct join_record *a, const struct join_record *b)
{
    if (a->time_ms != b->time_ms) {
        return a->time_ms < b->time_ms ? -1 : 1;
    }
    return position_compare(&a->position, &b->position);
}

static int compare(const void *left, const void *right)
{
    const struct join_record *a = *(struct join_record *const *)left;
    const struct join_record *b = *(struct join_record *const *)right;
    int order = compare_inputs(a, b);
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
    r->tie_rank += is_tie ? before->tie_rank + 1 : 0;
    r->has_twin = r->has_twin || (is_tie && before->has_twin);
    if (before == NULL || before->time_ms != r->time_ms) {
        seen->is_used = false;
    } else if (!is_tie) {
        if (!seen->is_used) {
            *seen = (struct short_forms){.is_used = true};
            add_form(seen, before);
        }
        r->has_twin = add_form(seen, r) || r->has_twin;
    }
}

static void sort_added(struct join_ties *t)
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
        all[i]->tie_rank = 0;
        all[i]->has_twin = false;
    }
}

static bool is_after(const struct join_record *r, const struct join_record *unread)
{
    int order = compare_inputs(r, unread);
    return order > 0 || (order == 0 && r->part > unread->part);
}

/* Returns the first sorted record that is after one that is not in memory. */
static uint32_t find_after(const struct join_ties *t, const struct join_record *unread)
{
    return SEARCH_COUNT(i, t->count, !is_after(t->sorted[i], unread));
}

/* Count a record that is not in memory at the next of its ties, and mark the first of its twins in
 * each later partition. rank_next passes both on. */
static void count_unread(struct join_ties *t, const struct join_record *unread)
{
    uint32_t i = find_after(t, unread);
    while (i < t->count && t->sorted[i]->time_ms == unread->time_ms) {
        struct join_record *r = t->sorted[i];
        if (are_ties(r, unread)) {
            r->tie_rank++;
        } else if (position_short_partition(&r->position) ==
                   position_short_partition(&unread->position)) {
            r->has_twin = true;
        }
        struct join_record last = {r->time_ms, .part = JOIN_LOOSE,
                                   .position = {r->position.partition, UINT64_MAX, UINT64_MAX}};
        i = find_after(t, &last);
    }
}

static bool is_within(const struct join_reach *times, const struct join_record *r)
{
    return r->time_ms >= times->from_ms && r->time_ms <= times->to_ms;
}

static int count_part(struct join_ties *t, struct join_keep *k, uint32_t part,
                      const struct join_reach *times, struct error *e)
{
    struct join_reading r;
    int rc = join_keep_read(k, part, &k->value, &r, e);
    while (rc >= 0 && (rc = join_keep_next(k, &r, e)) == 1) {
        if (is_within(times, &r.record)) {
            count_unread(t, &r.record);
        }
    }
    return rc;
}

static struct join_reach times_of_coming(const struct join_ties *t, uint8_t side)
{
    struct join_reach times = {(double)INFINITY, -(double)INFINITY, -(double)INFINITY};
    for (const struct join_record *r = t->coming; r < t->coming + t->coming_count; r++) {
        if (r->side == side) {
            times.from_ms = fmin(times.from_ms, r->time_ms);
            times.to_ms = fmax(times.to_ms, r->time_ms);
        }
    }
    return times;
}

/* The partners of a new record are loaded, unless the key is paged. A stored one may have had
 * others in earlier epochs. */
int join_ties_rank(struct join_ties *t, struct join_keep *k, const struct join_record *later,
                   struct error *e)
{
    uint8_t side = later->side == 0 ? 1 : 0;
    enum join_ranked wanted = later->is_new && !k->is_paged ? RANKED_LOADED : RANKED_ALL;
    if (t->ranked[side] >= wanted) {
        return 0;
    }
    t->ranked[side] = wanted;
    t->count = 0;
    struct join_reach times = {-(double)INFINITY, (double)INFINITY, -(double)INFINITY};
    if (k->visited != NULL && k->visited->side == side) {
        times.from_ms = k->visited->from_ms;
        times.to_ms = k->visited->to_ms;
    } else if (wanted == RANKED_ALL) {
        times = times_of_coming(t, side);
    }
    add_list(t, &k->sides[side]);
    for (struct join_record *r = t->coming; r < t->coming + t->coming_count; r++) {
        if (r->side == side && !r->is_kept && is_within(&times, r)) {
            add(t, r);
        }
    }
    sort_added(t);
    int rc = 0;
    for (uint32_t i = 0; i < k->header.part_count && wanted == RANKED_ALL && rc == 0; i++) {
        const struct join_part *p = &k->header.parts[i];
        bool has_ties = p->side == side && !p->is_read && join_keep_may_meet(k, p, &times);
        rc = has_ties ? count_part(t, k, i, &times, e) : 0;
    }
    struct short_forms seen; /* rank_next clears it when it is needed */
    for (uint32_t i = 0; i < t->count; i++) {
        rank_next(i > 0 ? t->sorted[i - 1] : NULL, t->sorted[i], &seen);
    }
    return rc;
}
