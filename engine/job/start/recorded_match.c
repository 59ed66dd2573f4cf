#include "job/start/recorded_match.h"

#include <string.h>

#include "base/text.h"
#include "pipeline/flow/identity_match.h"
#include "pipeline/flow/state_versions.h"

#define SET_BYTES_MAX ((size_t)256 << 20)

#define OWNED_SET __attribute__((cleanup(identity_set_deinit))) struct identity_set

static bool same(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static int copy_set(const struct identity_set *from, struct identity_set *to, struct error *e)
{
    OWNED_BUFFER bytes = {.max = SET_BYTES_MAX};
    int rc = identity_set_encode(from, &bytes);
    rc = rc == 0 ? identity_set_decode(buffer_slice(&bytes), to, e)
                 : error_set(e, rc, "the job has too many operators");
    for (uint32_t k = 0; k < to->count && rc == 0; k++) { /* fields that are not encoded */
        to->items[k].changed_percent = from->items[k].changed_percent;
        to->items[k].has_failed = from->items[k].has_failed;
    }
    return rc;
}

static struct identity *move_member(struct identity_set *into, struct identity *member)
{
    struct identity *moved = identity_set_add(into);
    *moved = *member;
    *member = (struct identity){.number = 0};
    return moved;
}

void recorded_match_collect(struct identity_set *known, struct identity_set *older)
{
    for (uint32_t k = 0; k < older->count; k++) {
        struct identity *o = &older->items[k];
        const struct identity *i = identity_numbered(known, o->category, o->number);
        if (i == NULL) {
            move_member(known, o);
        } else if (o->is_present) {
            known->items[i - known->items].is_present = true;
        }
    }
    if (older->next_number > known->next_number) {
        known->next_number = older->next_number;
    }
}

/* --- a script that ran --- */

static bool has_number(const struct identity_set *set, uint16_t number)
{
    bool has = false;
    for (uint32_t k = 0; k < set->count; k++) {
        has = has || set->items[k].number == number;
    }
    return has;
}

/* The release that ran the script may not have had this state. Later scripts have the numbers that
 * follow the recorded ones, so it gets one from the other end. */
static void number_derived(struct job *job, struct identity *derived)
{
    const struct identity_set *before = &job->changes.before;
    const struct identity *o = identity_match_derived(before, &job->identities, derived);
    uint16_t number = LIMIT_NUMBERS_MAX;
    while (has_number(before, number) || has_number(&job->identities, number)) {
        number--;
    }
    derived->number = o != NULL ? o->number : number;
    derived->is_new = o == NULL;
}

static int match_as_recorded(struct job *job, struct error *e)
{
    struct identity_set *set = &job->identities;
    OWNED_SET recorded = {.count = 0};
    int rc = copy_set(job->options.known, &recorded, e);
    uint32_t count = set->count;
    for (uint32_t k = 0; k < recorded.count && rc == 0; k++) {
        struct identity *r = &recorded.items[k];
        const struct identity *i = identity_named(set, r->category, r->identity);
        if (!r->is_present) {
            move_member(set, r);
        } else if (i != NULL) {
            struct identity *x = &set->items[i - set->items];
            x->number = r->number;
            x->is_new = identity_numbered(&job->changes.before, r->category, r->number) == NULL;
            if (!r->reads_changes && x->former != NULL) {
                identity_take_former(x);
            }
        }
    }
    for (uint32_t k = 0; k < count && rc == 0; k++) {
        if (set->items[k].number == 0 && identity_is_derived(&set->items[k])) {
            number_derived(job, &set->items[k]);
        } else if (set->items[k].number == 0) {
            rc = error_set(e, MILL_EREFUSED,
                           "the past is not repeatable: when %s is loaded again, it has \"%s\", "
                           "which it did not have when it ran",
                           job->options.source->path, set->items[k].identity);
        }
    }
    set->next_number = recorded.next_number;
    return rc;
}

/* --- a new script: what the job has got or renamed since the checkpoint --- */

static int add_later_members(const struct job *job, struct identity_set *old, struct error *e)
{
    OWNED_SET known = {.count = 0};
    int rc = copy_set(job->options.known, &known, e);
    for (uint32_t k = 0; k < known.count; k++) {
        struct identity *i = &known.items[k];
        bool is_outer = i->category == IDENTITY_SOURCE || i->category == IDENTITY_OUTPUT;
        if (is_outer && identity_numbered(old, i->category, i->number) == NULL &&
            identity_named(old, i->category, i->identity) == NULL) {
            move_member(old, i)->is_present = false;
        }
    }
    old->next_number = known.next_number > old->next_number ? known.next_number : old->next_number;
    return rc;
}

static void set_was(struct identity *x, const char *was)
{
    char *text = memory_text(was);
    memory_free(x->was);
    x->was = text;
}

/* A script's names refer to the job's present members. Translate them into the names that these
 * members had at the checkpoint. */
static void follow_names(struct job *job, const struct identity_set *old)
{
    struct identity_set *set = &job->identities;
    for (uint32_t k = 0; k < set->count; k++) {
        struct identity *x = &set->items[k];
        const char *name = x->was != NULL ? x->was : x->identity;
        if (identity_named(old, x->category, name) != NULL) {
            continue;
        }
        const struct identity *today = identity_named(job->options.known, x->category, name);
        today =
            today != NULL ? today : identity_named(job->options.known, x->category, x->identity);
        const struct identity *o =
            today == NULL ? NULL : identity_numbered(old, x->category, today->number);
        if (o != NULL && !identity_is_used(set, x->category, o->identity)) {
            set_was(x, o->identity);
        } else if (today != NULL) {
            set_was(x, NULL);
        }
    }
}

/* --- a new script: states, where a reload would refuse --- */

static bool is_told_to_drop(const struct job *job, const struct identity *o)
{
    const struct overrides *list = job->options.overrides;
    for (uint32_t i = 0; list != NULL && i < list->count; i++) {
        if (list->items[i].kind == OVERRIDE_DROP_STATE && same(list->items[i].name, o->identity)) {
            return true;
        }
    }
    return false;
}

static bool fits(const struct job *job, const struct identity *o, const struct identity *x)
{
    struct identity probe = *x;
    struct error ignored;
    return same(o->kind, x->kind) && same(o->detail, x->detail) &&
           !identity_inverse_differs(o, x) && !is_told_to_drop(job, o) &&
           state_version_match(o, &probe, &ignored) == 0;
}

/* From the surest sign that two are the same operator to the weakest. */
enum likeness { LIKE_IN_NAME, LIKE_IN_ALL, LIKE_IN_PLACE, LIKE_IN_KIND, LIKE_IN_ORDER };

static bool is_like(const struct identity *o, const struct identity *x, enum likeness how)
{
    switch (how) {
    case LIKE_IN_NAME:
        return x->was != NULL ? same(x->was, o->identity)
                              : x->is_named && same(x->identity, o->identity);
    case LIKE_IN_ALL:
        return !o->is_named && same(o->place, x->place) && same(o->content, x->content);
    case LIKE_IN_PLACE:
        return !o->is_named && same(o->place, x->place);
    case LIKE_IN_KIND:
        return !o->is_named && !x->is_named;
    case LIKE_IN_ORDER:
        break;
    }
    return same(x->identity, o->identity);
}

struct pairing {
    const struct job *job;
    struct identity_set *old; /* a state that has its successor is no longer present */
    struct identity_set *set; /* a state that has its predecessor has its number */
    enum likeness how;
};

static bool may_pair(const struct pairing *p, const struct identity *o, const struct identity *x)
{
    return o->category == IDENTITY_STATE && x->category == IDENTITY_STATE && o->is_present &&
           !identity_is_derived(o) && x->number == 0 && is_like(o, x, p->how) && fits(p->job, o, x);
}

static bool has_rival(const struct pairing *p, const struct identity *o, const struct identity *x)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < p->old->count; k++) {
        count += may_pair(p, &p->old->items[k], x) ? 1 : 0;
    }
    for (uint32_t k = 0; k < p->set->count; k++) {
        count += may_pair(p, o, &p->set->items[k]) ? 1 : 0;
    }
    return count > 2;
}

static void pair_states(struct pairing *p)
{
    for (uint32_t n = 0; n < p->old->count; n++) {
        for (uint32_t k = 0; k < p->set->count; k++) {
            struct identity *o = &p->old->items[n];
            struct identity *x = &p->set->items[k];
            if (may_pair(p, o, x) && !has_rival(p, o, x)) {
                x->number = o->number;
                o->is_present = false;
            }
        }
    }
}

/* Give a state a name that no script has. Its derived states follow. */
static void hide_name(struct identity_set *old, struct identity *state)
{
    char *name = text_format("\n%u", state->number);
    for (struct identity *o = old->items; o < old->items + old->count; o++) {
        if (identity_is_derived(o) && same(o->target, state->identity)) {
            memory_free(o->target);
            o->target = memory_text(name);
        }
    }
    memory_free(state->identity);
    state->identity = name;
    state->is_named = state->is_present = true;
}

/* Leave in `old` only the states that go on, and tell identity_match which is which. */
static void refit_states(struct job *job, struct identity_set *old)
{
    struct pairing p = {job, old, &job->identities, LIKE_IN_NAME};
    for (; p.how <= LIKE_IN_ORDER; p.how++) {
        pair_states(&p);
    }
    for (uint32_t n = old->count; n > 0; n--) {
        struct identity *o = &old->items[n - 1];
        if (o->category != IDENTITY_STATE || identity_is_derived(o)) {
            continue;
        }
        if (o->is_present) {
            identity_set_remove(old, n - 1);
        } else {
            hide_name(old, o);
        }
    }
    for (uint32_t k = 0; k < p.set->count; k++) {
        struct identity *x = &p.set->items[k];
        if (x->category == IDENTITY_STATE) {
            const struct identity *o = identity_numbered(old, IDENTITY_STATE, x->number);
            set_was(x, o == NULL ? NULL : o->identity);
            x->number = 0;
        }
    }
}

static bool all_states_fit(const struct job *job, const struct identity_set *old)
{
    for (uint32_t k = 0; k < job->identities.count; k++) {
        const struct identity *x = &job->identities.items[k];
        const struct identity *o = identity_numbered(old, IDENTITY_STATE, x->number);
        if (o != NULL && !fits(job, o, x)) {
            return false;
        }
    }
    return true;
}

/* --- a new script --- */

static int check_sources(const struct job *job, struct error *e)
{
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        const struct identity *x = identity_find(&job->identities, IDENTITY_SOURCE, i);
        const struct identity *k = identity_numbered(job->options.known, x->category, x->number);
        if (k == NULL || !k->is_present || !same(k->kind, x->kind) ||
            !text_same_path(k->target, x->target)) {
            return error_set(e, MILL_EREFUSED,
                             "%s: this source is new: the job has not read %s in these batches, so "
                             "they cannot be run with it. Add it with a plain reload first",
                             x->line, graph_source_name(&job->graph->sources[i]));
        }
    }
    return 0;
}

static int match_new(struct job *job, struct error *e)
{
    struct identity_set *set = &job->identities;
    uint32_t count = set->count;
    OWNED_SET old = {.count = 0};
    int rc = copy_set(&job->changes.before, &old, e);
    rc = rc == 0 ? add_later_members(job, &old, e) : rc;
    if (rc != 0) {
        return rc;
    }
    follow_names(job, &old);
    struct error refusal;
    if (identity_match(&old, set, &refusal) != 0 || !all_states_fit(job, &old)) {
        while (set->count > count) {
            identity_set_remove(set, set->count - 1);
        }
        for (uint32_t k = 0; k < count; k++) {
            set->items[k].number = 0;
        }
        refit_states(job, &old);
        rc = identity_match(&old, set, e);
    }
    return rc == 0 ? check_sources(job, e) : rc;
}

int recorded_match(struct job *job, struct error *e)
{
    struct job_changes *changes = &job->changes;
    int rc = job->options.is_as_recorded ? match_as_recorded(job, e) : match_new(job, e);
    changes->dropped_count = 0;
    for (uint32_t k = 0; k < changes->before.count && rc == 0; k++) {
        const struct identity *o = &changes->before.items[k];
        if (o->category == IDENTITY_STATE && changes->dropped_count < LIMIT_STAGES_MAX &&
            identity_numbered(&job->identities, IDENTITY_STATE, o->number) == NULL) {
            changes->dropped[changes->dropped_count++] = o->number;
        }
    }
    return rc;
}
