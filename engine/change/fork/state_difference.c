#include "change/fork/state_difference.h"

#include <string.h>

#include "base/check.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/data/key.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/stage/state_view.h"

#define PROGRESS_KEYS 1024

/* --- which operator is which --- */

static bool is_compared(const struct identity *member)
{
    return state_form_is_listed(member) && !state_view_is_cache(member);
}

static bool starts_empty(const struct fork_script *script, const struct identity *member)
{
    for (uint32_t i = 0; i < script->empty_count; i++) {
        if (strcmp(script->empties[i].identity, member->identity) == 0) {
            return true;
        }
    }
    return false;
}

/* Return `m`, a member of the old script; NULL if it is paired already, or is not compared. */
static const struct identity *if_free(const struct state_difference *d, const struct identity *m)
{
    for (uint32_t i = 0; i < d->count; i++) {
        if (d->states[i].members[DIFFERENCE_BEFORE] == m) {
            return NULL;
        }
    }
    return m != NULL && is_compared(m) ? m : NULL;
}

/*
 * Pair the states that were taken over: they keep their number, even under another name. Numbers
 * that were given during the span may differ between the forks.
 */
static void pair_by_number(struct state_difference *d, const struct state_difference_options *o)
{
    const struct identity_set *after = &d->identities[DIFFERENCE_AFTER];
    for (uint32_t k = 0; k < after->count; k++) {
        const struct identity *m = &after->items[k];
        if (!is_compared(m)) {
            continue;
        }
        bool is_empty = o->is_from_start || starts_empty(o->script, m);
        const struct identity *before =
            identity_numbered(&d->identities[DIFFERENCE_BEFORE], IDENTITY_STATE, m->number);
        before = is_empty ? NULL : if_free(d, before);
        d->states[d->count++] = (struct compared_state){
            .is_partial = is_empty && !o->is_from_start,
            .members = {before, m},
        };
    }
}

static void pair_by_identity(struct state_difference *d)
{
    const struct identity_set *before = &d->identities[DIFFERENCE_BEFORE];
    for (uint32_t i = 0; i < d->count; i++) {
        const struct identity **members = d->states[i].members;
        if (members[DIFFERENCE_BEFORE] == NULL) {
            const char *identity = members[DIFFERENCE_AFTER]->identity;
            members[DIFFERENCE_BEFORE] =
                if_free(d, identity_named(before, IDENTITY_STATE, identity));
        }
    }
    for (uint32_t k = 0; k < before->count; k++) {
        if (if_free(d, &before->items[k]) != NULL) {
            d->states[d->count++] = (struct compared_state){.members = {&before->items[k], NULL}};
        }
    }
}

/* Programs know a state by its own kind, also if it is a part of a step. @owns the caller */
static char *json_label_of(const struct identity *m)
{
    const char *at = strstr(m->line, " at ");
    if (at == NULL) {
        return memory_text(m->line);
    }
    if (identity_is_derived(m)) {
        return text_starts_with(m->line, m->kind)
                   ? memory_text(m->line)
                   : text_format("%s of %.*s%s", m->kind, (int)strcspn(m->line, " "), m->line, at);
    }
    return m->is_named ? text_format("%s \"%s\"%s", m->kind, m->identity, at)
                       : text_format("%.*s%s", (int)strcspn(m->identity, "#"), m->identity, at);
}

static void describe(struct compared_state *s)
{
    const struct identity *after = s->members[DIFFERENCE_AFTER];
    const struct identity *m = after != NULL ? after : s->members[DIFFERENCE_BEFORE];
    check(m != NULL);
    s->identity = m->identity;
    s->label = json_label_of(m);
    s->name = text_format("state \"%s\"", m->identity);
    s->presence = after == NULL                           ? COMPARED_REMOVED
                  : s->members[DIFFERENCE_BEFORE] == NULL ? COMPARED_ADDED
                                                          : COMPARED_BOTH;
}

/* --- walking two views in step --- */

struct side {
    struct state_view *view; /* NULL: the side lacks the operator */
    struct state_entry entry;
    bool has_entry;
};

static int advance(struct side *s, struct error *e)
{
    int rc = s->view == NULL ? 0 : state_view_next(s->view, &s->entry, e);
    s->has_entry = rc == 1;
    return rc < 0 ? rc : 0;
}

/* Return the entry for the earlier of the two sides' keys. */
static struct difference_entry entry_of(const struct side *before, const struct side *after)
{
    struct slice a = before->entry.place;
    struct slice b = after->entry.place;
    int order = !after->has_entry    ? -1
                : !before->has_entry ? 1
                                     : key_compare(a.data, a.size, b.data, b.size);
    struct difference_entry entry = {.count = 1, .has_key = true};
    entry.key = order <= 0 ? before->entry.key : after->entry.key;
    if (order <= 0) {
        entry.before = (struct difference_row){.exists = true, .bytes = before->entry.value};
    }
    if (order >= 0) {
        entry.after = (struct difference_row){.exists = true, .bytes = after->entry.value};
    }
    entry.kind = order < 0                                            ? DIFFERENCE_GONE
                 : order > 0                                          ? DIFFERENCE_NEW
                 : slice_equal(entry.before.bytes, entry.after.bytes) ? DIFFERENCE_SAME
                                                                      : DIFFERENCE_CHANGED;
    return entry;
}

/* Call a function for each key, also for keys whose states are the same. */
static int walk(const struct state_difference *d, const struct compared_state *s, difference_fn fn,
                void *context, struct error *e)
{
    struct side sides[2] = {0};
    struct side *before = &sides[DIFFERENCE_BEFORE];
    struct side *after = &sides[DIFFERENCE_AFTER];
    int rc = 0;
    for (uint32_t i = 0; i < 2 && rc == 0; i++) {
        sides[i].view = s->members[i] == NULL ? NULL : state_view_open(d->stores[i], s->members[i]);
        rc = advance(&sides[i], e);
    }
    while (rc == 0 && (before->has_entry || after->has_entry)) {
        struct difference_entry entry = entry_of(before, after);
        rc = fn(context, &entry, e);
        rc = rc == 0 && entry.before.exists ? advance(before, e) : rc;
        rc = rc == 0 && entry.after.exists ? advance(after, e) : rc;
    }
    for (uint32_t i = 0; i < 2; i++) {
        if (sides[i].view != NULL) {
            state_view_close(sides[i].view);
        }
    }
    return rc < 0 ? rc : 0;
}

struct counting {
    const struct state_difference_options *options;
    struct difference_counts *counts;
    uint64_t keys; /* of all operators */
};

static int count_key(void *context, const struct difference_entry *entry, struct error *e)
{
    struct counting *c = context;
    ++*difference_count_of(c->counts, entry->kind);
    bool is_due = ++c->keys % PROGRESS_KEYS == 0 && c->options->progress != NULL;
    return is_due ? c->options->progress(c->options->context, c->keys, e) : 0;
}

int state_difference_count(struct state_difference *d, const struct state_difference_options *o,
                           struct error *e)
{
    check(d->states == NULL);
    int rc = state_subject_identities(d->stores[0], &d->identities[0], e);
    rc = rc == 0 ? state_subject_identities(d->stores[1], &d->identities[1], e) : rc;
    if (rc != 0) {
        return rc;
    }
    d->states = memory_zero(d->identities[0].count + d->identities[1].count + 1, sizeof *d->states);
    pair_by_number(d, o);
    pair_by_identity(d);
    struct counting counting = {.options = o};
    for (uint32_t i = 0; i < d->count && rc == 0; i++) {
        describe(&d->states[i]);
        counting.counts = &d->states[i].counts;
        rc = walk(d, &d->states[i], count_key, &counting, e);
        if (rc != 0 && rc != MILL_ESTOPPED) {
            error_prefix(e, "%s cannot be compared: ", d->states[i].name);
        }
    }
    return rc;
}

struct caller {
    difference_fn fn;
    void *context;
};

static int pass_on_if_different(void *context, const struct difference_entry *entry,
                                struct error *e)
{
    const struct caller *c = context;
    return entry->kind == DIFFERENCE_SAME ? 0 : c->fn(c->context, entry, e);
}

int state_difference_each(const struct state_difference *d, uint32_t state, difference_fn fn,
                          void *context, struct error *e)
{
    check(state < d->count);
    return walk(d, &d->states[state], pass_on_if_different, &(struct caller){fn, context}, e);
}

void state_difference_clear(struct state_difference *d)
{
    for (uint32_t i = 0; i < d->count; i++) {
        memory_free(d->states[i].name);
        memory_free(d->states[i].label);
    }
    memory_free(d->states);
    identity_set_deinit(&d->identities[0]);
    identity_set_deinit(&d->identities[1]);
    d->states = NULL;
    d->count = 0;
}
