#include "job/start/recorded_match.h"

#include <string.h>

#include "base/text.h"
#include "pipeline/flow/identity_match.h"

static bool same(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static void copy_set(const struct identity_set *from, struct identity_set *to)
{
    for (uint32_t k = 0; k < from->count; k++) {
        identity_set_add_copy(to, &from->items[k]);
    }
    to->next_number = from->next_number;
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

static int match_as_recorded(struct job *job, const struct identity_set *known, struct error *e)
{
    struct identity_set *set = &job->identities;
    OWNED_IDENTITIES recorded = {.count = 0};
    int rc = 0;
    copy_set(known, &recorded);
    uint32_t count = set->count;
    for (uint32_t k = 0; k < recorded.count; k++) {
        struct identity *r = &recorded.items[k];
        const struct identity *i = identity_named(set, r->category, r->identity);
        if (!r->is_present) {
            move_member(set, r);
        } else if (i != NULL) {
            struct identity *x = &set->items[i - set->items];
            x->number = r->number;
            x->history = r->history;
            x->stored_names = memory_text(r->stored_names);
            x->mixed = memory_text(r->mixed);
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

static void add_later_members(const struct job *job, struct identity_set *old)
{
    OWNED_IDENTITIES known = {.count = 0};
    copy_set(job->options.known, &known);
    for (uint32_t k = 0; k < known.count; k++) {
        struct identity *i = &known.items[k];
        bool is_outer = i->category == IDENTITY_SOURCE || i->category == IDENTITY_OUTPUT;
        if (is_outer && identity_numbered(old, i->category, i->number) == NULL &&
            identity_named(old, i->category, i->identity) == NULL) {
            move_member(old, i)->is_present = false;
        }
    }
    old->next_number = known.next_number > old->next_number ? known.next_number : old->next_number;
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
        bool has_no_name = x->category == IDENTITY_STATE && !x->is_named && x->was == NULL;
        if (has_no_name || identity_named(old, x->category, name) != NULL) {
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
    OWNED_IDENTITIES old = {.count = 0};
    copy_set(&job->changes.before, &old);
    add_later_members(job, &old);
    follow_names(job, &old);
    int rc = identity_match(&old, &job->identities, e);
    return rc == 0 ? check_sources(job, e) : rc;
}

int recorded_match(struct job *job, struct error *e)
{
    const struct job_options *o = &job->options;
    return o->members != NULL  ? match_as_recorded(job, o->members, e)
           : o->is_as_recorded ? match_as_recorded(job, o->known, e)
                               : match_new(job, e);
}
