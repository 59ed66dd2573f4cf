#include "pipeline/flow/identity_match.h"

#include <string.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/flow/state_match.h"

static bool same(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

/* The k-th present member of a category; NULL beyond the last. */
static const struct identity *present(const struct identity_set *set,
                                      enum identity_category category, uint32_t k)
{
    for (uint32_t i = 0; i < set->count; i++) {
        const struct identity *m = &set->items[i];
        if (m->category == category && m->is_present && k-- == 0) {
            return m;
        }
    }
    return NULL;
}

/*
 * Paths of sources are compared regardless of spelling; else a source would read its folder again.
 */
static bool same_target(const struct identity *a, const struct identity *b)
{
    return a->category == IDENTITY_SOURCE ? text_same_path(a->target, b->target)
                                          : same(a->target, b->target);
}

/* Members of one category, kind and target: their identities differ by a name, a number, or how a
 * path is written. */
static bool in_group(const struct identity *m, const struct identity *of)
{
    return m->category == of->category && same(m->kind, of->kind) && same_target(m, of);
}

static uint32_t count_content(const struct identity_set *set, const struct identity *of)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < set->count; k++) {
        const struct identity *m = &set->items[k];
        count += in_group(m, of) && same(m->content, of->content) ? 1 : 0;
    }
    return count;
}

/*
 * Whether `b`, which is in the place of `a`, has content that has moved there from another member
 * of the store. A changed content alone proves nothing: a function may have been rewritten.
 */
static bool is_swapped(const struct identity_set *old, const struct identity_set *set,
                       const struct identity *a, const struct identity *b)
{
    return *b->content != '\0' && !same(a->content, b->content) && count_content(old, b) > 0 &&
           count_content(old, b) >= count_content(set, b);
}

/* Compares the fields, other than order, that tell members of one kind and target apart. */
static bool same_in_group(const struct identity *a, const struct identity *b)
{
    return same(a->detail, b->detail) && same(a->place, b->place);
}

/*
 * Whether the other script gives the name of `i` to a member other than `pair`. If so, members are
 * matched by name and not by place.
 */
static bool names_another(const struct identity_set *other, const struct identity *i,
                          const struct identity *pair)
{
    const struct identity *o = i->is_named ? identity_named(other, i->category, i->identity) : NULL;
    return o != NULL && o->is_named && o != pair;
}

/* Whether the two scripts' members of this category differ only in their names. */
static bool same_without_names(const struct identity_set *old, const struct identity_set *set,
                               enum identity_category category)
{
    for (uint32_t k = 0;; k++) {
        const struct identity *a = present(old, category, k);
        const struct identity *b = present(set, category, k);
        if (a == NULL || b == NULL) {
            return a == b;
        }
        if (!same(a->kind, b->kind) || !same_in_group(a, b) || !same_target(a, b) ||
            is_swapped(old, set, a, b) || names_another(set, a, b) || names_another(old, b, a)) {
            return false;
        }
    }
}

static bool all_same_without_names(const struct identity_set *old, const struct identity_set *set)
{
    return same_without_names(old, set, IDENTITY_SOURCE) &&
           same_without_names(old, set, IDENTITY_OUTPUT) &&
           same_without_names(old, set, IDENTITY_EVENT);
}

static void take(struct identity *to, const struct identity *from)
{
    to->number = from->number;
    to->is_new = false;
}

static void match_by_place(const struct identity_set *old, struct identity_set *set)
{
    uint32_t seen[IDENTITY_CATEGORIES] = {0};
    for (uint32_t k = 0; k < set->count; k++) {
        struct identity *i = &set->items[k];
        if (i->category == IDENTITY_STATE) {
            continue;
        }
        const struct identity *o = present(old, i->category, seen[i->category]++);
        check(o != NULL);
        take(i, o);
    }
}

/* The k-th unnamed member of a group; NULL beyond the last. */
static const struct identity *unnamed_at(const struct identity_set *set, const struct identity *of,
                                         bool is_present, uint32_t k)
{
    for (uint32_t i = 0; i < set->count; i++) {
        const struct identity *m = &set->items[i];
        if (in_group(m, of) && !m->is_named && m->is_present == is_present && k-- == 0) {
            return m;
        }
    }
    return NULL;
}

static uint32_t unnamed_count(const struct identity_set *set, const struct identity *of,
                              bool is_present)
{
    uint32_t count = 0;
    while (unnamed_at(set, of, is_present, count) != NULL) {
        count++;
    }
    return count;
}

static int refuse_order(const struct identity_set *old, const struct identity *i, bool is_present,
                        struct error *e)
{
    OWNED const struct identity **group = memory_zero(old->count + 1, sizeof *group);
    uint32_t count = 0;
    for (uint32_t k = 0; k < old->count; k++) {
        if (in_group(&old->items[k], i) && old->items[k].is_present == is_present) {
            group[count++] = &old->items[k];
        }
    }
    return state_match_refuse_order(i, group, count, e);
}

/* Lets unnamed event times that have changed places say which they were, if their contents tell. */
static void follow_events(const struct identity_set *old, struct identity_set *set)
{
    for (uint32_t k = 0; k < set->count; k++) {
        struct identity *i = &set->items[k];
        bool is_told = i->category == IDENTITY_EVENT && !i->is_named && *i->content != '\0' &&
                       count_content(old, i) == 1 && count_content(set, i) == 1;
        for (uint32_t n = 0; n < old->count && is_told && i->was == NULL; n++) {
            const struct identity *o = &old->items[n];
            if (in_group(o, i) && o->is_present && !o->is_named && same(o->content, i->content) &&
                unnamed_count(old, i, true) == unnamed_count(set, i, true)) {
                i->was = memory_text(o->identity);
            }
        }
    }
}

/*
 * Refuses a change in the number or order of a group's unnamed members, since only their order
 * tells them apart. If the store has no such member present, the removed members are compared.
 */
static int check_order(const struct identity_set *old, const struct identity_set *set,
                       struct error *e)
{
    for (uint32_t k = 0; k < set->count; k++) {
        const struct identity *i = &set->items[k];
        if (i->category == IDENTITY_STATE || i->is_named || i->was != NULL || i->any_order) {
            continue;
        }
        bool is_present = unnamed_count(old, i, true) > 0;
        uint32_t before = unnamed_count(old, i, is_present);
        uint32_t now = unnamed_count(set, i, true);
        if (before == 0 || (before == 1 && now == 1)) {
            continue;
        }
        bool is_same = before == now;
        for (uint32_t n = 0; n < now && is_same; n++) {
            const struct identity *a = unnamed_at(old, i, is_present, n);
            const struct identity *b = unnamed_at(set, i, true, n);
            is_same = same_in_group(a, b) && !is_swapped(old, set, a, b);
        }
        if (!is_same) {
            return refuse_order(old, i, is_present, e);
        }
    }
    return 0;
}

/*
 * Returns the store's member with the identity of `i`, or NULL. For an unnamed source that is alone
 * in its group, the spelling of the path does not matter.
 */
static const struct identity *find_old(const struct identity_set *old,
                                       const struct identity_set *set, const struct identity *i)
{
    const struct identity *o = identity_named(old, i->category, i->identity);
    if (o != NULL || i->category != IDENTITY_SOURCE || i->is_named) {
        return o;
    }
    bool is_present = unnamed_count(old, i, true) > 0;
    bool is_alone = unnamed_count(old, i, is_present) == 1 && unnamed_count(set, i, true) == 1;
    return is_alone ? unnamed_at(old, i, is_present, 0) : NULL;
}

static int match_by_identity(const struct identity_set *old, struct identity_set *set,
                             struct error *e)
{
    for (uint32_t k = 0; k < set->count; k++) {
        struct identity *i = &set->items[k];
        if (i->category == IDENTITY_STATE) {
            continue;
        }
        const struct identity *o = i->was != NULL ? identity_named(old, i->category, i->was) : NULL;
        if (o == NULL) { /* no `was`, or an earlier start has applied it */
            o = find_old(old, set, i);
        }
        if (o == NULL && i->was != NULL) {
            return error_set(e, MILL_EREFUSED,
                             "%s: the data directory has no \"%s\" to continue from", i->line,
                             i->was);
        }
        if (o != NULL) {
            take(i, o);
        }
    }
    return 0;
}

const struct identity *identity_match_derived(const struct identity_set *old,
                                              const struct identity_set *set,
                                              const struct identity *derived)
{
    const struct identity *owner = identity_owner(set, derived);
    for (const struct identity *o = old->items; o < old->items + old->count; o++) {
        if (!o->is_present || !identity_is_derived(o) || !same(o->content, derived->content) ||
            !same(o->detail, derived->detail) || o->reads_changes != derived->reads_changes) {
            continue;
        }
        const struct identity *old_owner = identity_owner(old, o);
        /* An import brings states without the outputs that own them. */
        if (owner != NULL && (old_owner != NULL ? old_owner->number == owner->number
                                                : same(o->target, derived->target))) {
            return o;
        }
    }
    return NULL;
}

static void match_derived(const struct identity_set *old, struct identity_set *set)
{
    for (uint32_t k = 0; k < set->count; k++) {
        struct identity *i = &set->items[k];
        const struct identity *o =
            identity_is_derived(i) ? identity_match_derived(old, set, i) : NULL;
        if (o != NULL) {
            take(i, o);
        }
    }
}

/* Refuses two equal `was`, or a `was` that names an operator which is still in the script. */
static int check_taken_once(const struct identity_set *set, struct error *e)
{
    for (uint32_t a = 0; a < set->count; a++) {
        for (uint32_t b = a + 1; b < set->count; b++) {
            if (set->items[a].number != 0 && set->items[a].number == set->items[b].number) {
                return error_set(e, MILL_EREFUSED,
                                 "%s and %s both continue from the stored \"%s\"; only one can",
                                 set->items[a].line, set->items[b].line,
                                 set->items[b].was != NULL   ? set->items[b].was
                                 : set->items[a].was != NULL ? set->items[a].was
                                                             : set->items[a].identity);
            }
        }
    }
    return 0;
}

/* Returns a flag for each number: whether a member has that number. @owns the caller */
static bool *taken_numbers(const struct identity_set *set)
{
    bool *taken = memory_zero(UINT16_MAX + 1, sizeof *taken);
    for (uint32_t k = 0; k < set->count; k++) {
        taken[set->items[k].number] = true;
    }
    return taken;
}

static bool is_taken(const struct identity_set *set, uint16_t number)
{
    for (uint32_t k = 0; k < set->count; k++) {
        if (set->items[k].number == number) {
            return true;
        }
    }
    return false;
}

/* Whether `beside` is a folder beside the script (api/beside.lua), and `path` may be the same one,
 * written out: "(script)/data/ads" and "scripts/data/ads". */
static bool is_written_out(const char *beside, const char *path)
{
    static const char prefix[] = "(script)/";
    if (!text_starts_with(beside, prefix) || text_starts_with(path, prefix)) {
        return false;
    }
    for (const char *rest = path; *rest != '\0'; rest++) {
        if ((rest == path || rest[-1] == '/') && text_same_path(beside + strlen(prefix), rest)) {
            return true;
        }
    }
    return false;
}

/*
 * Lets a new source continue from a removed source, if only one of the two uses mill.beside. Even
 * if they are different folders, no unread file is skipped: files are known by their content.
 */
static void match_beside(const struct identity_set *old, struct identity_set *set)
{
    for (uint32_t k = 0; k < set->count; k++) {
        struct identity *i = &set->items[k];
        for (uint32_t n = 0; n < old->count && i->number == 0 && !i->is_named; n++) {
            const struct identity *o = &old->items[n];
            if (i->category == IDENTITY_SOURCE && o->category == IDENTITY_SOURCE && o->is_present &&
                !o->is_named && same(i->kind, o->kind) && !is_taken(set, o->number) &&
                (is_written_out(i->target, o->target) || is_written_out(o->target, i->target))) {
                take(i, o);
            }
        }
    }
}

/*
 * If the new member `i` is probably the removed member `o`, returns the harm of treating `i` as
 * new; else NULL.
 */
static const char *harm_of_new(const struct identity *i, const struct identity *o)
{
    if (!in_group(o, i)) {
        return NULL;
    }
    if (i->category == IDENTITY_SOURCE) {
        return "read its input again from the start";
    }
    bool is_same_place = i->category == IDENTITY_EVENT && same(i->place, o->place);
    return is_same_place ? "begin without a time, and reopen closed windows" : NULL;
}

/* Refuses a member that got a name together with other changes, because it would start over. */
static int check_renamed(const struct identity_set *old, const struct identity_set *set,
                         struct error *e)
{
    for (uint32_t k = 0; k < set->count; k++) {
        const struct identity *i = &set->items[k];
        for (uint32_t n = 0; n < old->count && i->number == 0; n++) {
            const struct identity *o = &old->items[n];
            const char *harm = harm_of_new(i, o);
            if (harm != NULL && o->is_present && !is_taken(set, o->number)) {
                return error_set(e, MILL_EREFUSED,
                                 "%s: \"%s\" (%s) is gone, and this one would %s; say that it is "
                                 "the same:\n   :named(\"NAME\", {was = \"%s\"})  -- was: %s",
                                 i->line, o->identity, o->line, harm, o->identity, o->line);
            }
        }
    }
    return 0;
}

/* Keeps the numbers of removed members. A state that is left over is dropped. */
static void keep_removed(const struct identity_set *old, struct identity_set *set)
{
    OWNED bool *taken = taken_numbers(set);
    for (uint32_t k = 0; k < old->count; k++) {
        const struct identity *o = &old->items[k];
        bool is_state = o->category == IDENTITY_STATE && (o->is_present || identity_is_derived(o));
        if (!taken[o->number] && !is_state) {
            identity_set_add_copy(set, o)->is_present = false;
        }
    }
}

/*
 * Returns the next unused number, or a forgotten number when all were used; 0 if no number is free.
 */
static uint16_t free_number(struct identity_set *set, const bool *taken)
{
    while (set->next_number <= LIMIT_NUMBERS_MAX) {
        if (!taken[set->next_number++]) {
            return set->next_number - 1;
        }
    }
    uint16_t number = 1;
    while (number <= LIMIT_NUMBERS_MAX && taken[number]) {
        number++;
    }
    return number <= LIMIT_NUMBERS_MAX ? number : 0;
}

/* An old state that is left out has its entries until the first commit, so its number is taken. */
static int give_numbers(const struct identity_set *old, struct identity_set *set, struct error *e)
{
    OWNED bool *taken = taken_numbers(set);
    for (uint32_t k = 0; k < old->count; k++) {
        taken[old->items[k].number] = true;
    }
    int rc = 0;
    for (uint32_t k = 0; k < set->count && rc == 0; k++) {
        struct identity *i = &set->items[k];
        i->number = i->number == 0 ? free_number(set, taken) : i->number;
        taken[i->number] = true;
        if (i->number == 0) {
            rc = error_set(
                e, MILL_EREFUSED,
                "%s: the data directory has registered %d sources, operators and outputs, which is "
                "the limit; use the previous targets, or start over with --fresh",
                i->line, LIMIT_NUMBERS_MAX);
        }
    }
    return rc;
}

static uint64_t rank_bit(uint16_t rank)
{
    return (uint64_t)1 << (rank + LIMIT_SOURCES_MAX - 1) % LIMIT_SOURCES_MAX;
}

/* A source keeps its rank, and a new one follows all others. After the last rank, those of removed
 * sources are given again. */
static void give_ranks(const struct identity_set *old, struct identity_set *set)
{
    uint64_t taken = 0;
    uint16_t last = 0;
    for (const struct identity *o = old->items; o != NULL && o < old->items + old->count; o++) {
        last = o->rank > last ? o->rank : last;
    }
    for (uint32_t k = 0; k < set->count; k++) {
        struct identity *i = &set->items[k];
        if (i->category == IDENTITY_SOURCE && i->is_present) {
            const struct identity *o = identity_numbered(old, i->category, i->number);
            i->rank = o == NULL || (taken & rank_bit(o->rank)) != 0 ? 0 : o->rank;
            taken |= i->rank == 0 ? 0 : rank_bit(i->rank);
        }
    }
    for (uint32_t k = 0; k < set->count; k++) {
        struct identity *i = &set->items[k];
        while (i->category == IDENTITY_SOURCE && i->is_present && i->rank == 0) {
            last = last % LIMIT_SOURCES_MAX + 1;
            i->rank = (taken & rank_bit(last)) == 0 ? last : 0;
            taken |= rank_bit(last);
        }
    }
}

int identity_renew(const struct identity_set *old, struct identity_set *set, struct identity *i,
                   struct error *e)
{
    i->number = 0;
    i->is_new = true;
    return give_numbers(old, set, e);
}

int identity_match(const struct identity_set *old, struct identity_set *set, struct error *e)
{
    set->next_number = old->next_number > 0 ? old->next_number : 1;
    for (uint32_t k = 0; k < set->count; k++) {
        set->items[k].is_new = true;
    }
    int rc = 0;
    if (old->count > 0 && all_same_without_names(old, set)) {
        match_by_place(old, set);
    } else {
        follow_events(old, set);
        rc = check_order(old, set, e);
        rc = rc == 0 ? match_by_identity(old, set, e) : rc;
        match_beside(old, set);
        rc = rc == 0 ? check_taken_once(set, e) : rc;
        rc = rc == 0 ? check_renamed(old, set, e) : rc;
    }
    rc = rc == 0 ? state_match(old, set, e) : rc;
    if (rc != 0) {
        return rc;
    }
    match_derived(old, set);
    keep_removed(old, set);
    give_ranks(old, set);
    return give_numbers(old, set, e);
}
