#include "job/start/meanings.h"

#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "job/start/readings.h"
#include "pipeline/flow/identity_match.h"
#include "pipeline/state/keys.h"

#define LEAD_MS_MAX 10000 /* as in lua/tidemill/api/now.lua */

static bool may_mean_history(const struct job *job, const struct identity *state)
{
    return settings_flag(&job->options.graph->stages[state->index].settings, "may_mean_history");
}

/* --- beginning again --- */

static int has_entries(struct store *store, enum store_family family, uint16_t number,
                       struct error *e)
{
    char from[sizeof number];
    char to[sizeof number];
    bytes_put_u16(from, number);
    bytes_put_u16(to, (uint16_t)(number + 1));
    return store_has_any(store, family, (struct slice){from, sizeof from},
                         (struct slice){to, sizeof to}, e);
}

/* Only a job that runs alone has all of a state, and only at a start does it stay as it is.
 * @return 1: the state may have entries; 0; an error of the store */
static int may_have_entries(const struct job *job, uint16_t number, struct error *e)
{
    const struct job_options *o = &job->options;
    struct store *store = job->data->store;
    uint16_t deadlines = (uint16_t)(number | STORE_DEADLINE_OPERATOR);
    if (!job->changes.is_start || o->graph->cluster.count > 0 || job_reads_recorded(job)) {
        return 1;
    }
    int rc = has_entries(store, STORE_STATE, number, e);
    rc = rc == 0 ? has_entries(store, STORE_STATE, deadlines, e) : rc;
    rc = rc == 0 ? has_entries(store, STORE_PARTS, number, e) : rc;
    return rc == 0 ? has_entries(store, STORE_PARTS, deadlines, e) : rc;
}

bool meanings_take_drop(const struct job *job, const struct identity *stored)
{
    struct override *c =
        overrides_find(job->options.overrides, OVERRIDE_DROP_STATE, stored->identity);
    if (c != NULL && !c->is_taken) { /* a reload compares several times */
        log_warn("the state of \"%s\" is dropped when the first batch is committed", c->name);
        c->is_taken = true;
    }
    return c != NULL;
}

/* A cluster of 0.2.0 has no catalog, and an instance without a store gets the states of that
 * release from the changelogs. */
static bool has_unknown_past(const struct job *job)
{
    const struct job_basis *basis = &job->options.basis;
    return basis->round > 0 && basis->catalog == NULL && job->changes.before.count == 0;
}

int meanings_renew(struct job *job, struct error *e)
{
    const struct identity_set *before = &job->changes.before;
    int rc = 0;
    for (uint32_t k = 0; k < job->identities.count && rc >= 0; k++) {
        struct identity *i = &job->identities.items[k];
        const struct identity *stored = identity_numbered(before, i->category, i->number);
        if (i->former != NULL && has_unknown_past(job)) {
            identity_take_former(i);
        } else if (stored != NULL && stored->reads_changes != i->reads_changes) {
            rc = meanings_take_drop(job, stored) ? 0
                 : may_mean_history(job, i)      ? 1
                                                 : may_have_entries(job, stored->number, e);
            rc = rc == 0 ? identity_renew(before, &job->identities, i, e) : rc;
        }
    }
    return rc < 0 ? rc : 0;
}

/* --- the former meaning --- */

static bool is_former(const struct job *job, uint32_t stage)
{
    return job->options.graph->stages[stage].former != NULL &&
           !identity_find(&job->identities, IDENTITY_STATE, stage)->reads_changes;
}

void meanings_keep_histories(struct job *job)
{
    const struct job_options *o = &job->options;
    const struct identity_set *stored = o->members != NULL ? o->members
                                        : o->known != NULL ? o->known
                                                           : &job->changes.before;
    struct identity_set *set = &job->identities;
    for (const struct identity *i = set->items; i < set->items + set->count; i++) {
        bool is_in_doubt = i->is_present && identity_is_derived(i) && may_mean_history(job, i);
        const struct identity *output = is_in_doubt ? identity_owner(set, i) : NULL;
        if (output != NULL) {
            const struct identity *old = identity_numbered(stored, IDENTITY_OUTPUT, output->number);
            set->items[output - set->items].is_legacy =
                old != NULL ? old->is_legacy : has_unknown_past(job);
        }
    }
}

/* @return the output for which a stage was derived, if that keeps a history; else NULL */
static const struct identity *history_after(const struct job *job, uint32_t stage)
{
    if (!job->graph->stages[stage].has_state) {
        return NULL;
    }
    const struct identity *state = identity_find(&job->identities, IDENTITY_STATE, stage);
    const struct identity *output =
        identity_is_derived(state) ? identity_owner(&job->identities, state) : NULL;
    return output != NULL && output->is_legacy ? output : NULL;
}

/* --- the graph --- */

static void *copy_array(struct arena *a, const void *items, size_t size)
{
    return size == 0 ? NULL : memcpy(arena_alloc(a, size), items, size);
}

struct graph *meanings_own_graph(struct job *job)
{
    const struct graph *g = job->options.graph;
    struct arena *a = &job->own_memory;
    if (job->own_graph == NULL) {
        struct graph *copy = memcpy(arena_alloc(a, sizeof *g), g, sizeof *g);
        copy->stages = copy_array(a, g->stages, g->stage_count * sizeof *g->stages);
        copy->segments = copy_array(a, g->segments, g->segment_count * sizeof *g->segments);
        copy->outputs = copy_array(a, g->outputs, g->output_count * sizeof *g->outputs);
        copy->ledgers = copy_array(a, g->ledgers, g->ledger_count * sizeof *g->ledgers);
        job->graph = job->own_graph = copy;
    }
    return job->own_graph;
}

/* Append a schema with the names that its aggregates have in the store. Options follow a zero. */
static void add_stored_schema(const struct summary_schema *given, const char *names,
                              struct buffer *into)
{
    for (const struct summary_aggregate *a = given->parts; a < given->parts + given->count; a++) {
        size_t size = strnlen(a->name.data, a->name.size);
        struct slice stored = lineage_stored_name(names, (struct slice){a->name.data, size});
        OWNED_BUFFER name = {.max = into->max};
        (void)!buffer_append(&name, stored.data, stored.size);
        (void)!buffer_append(&name, a->name.data + size, a->name.size - size);
        summary_add_aggregate(into, a->kind, buffer_slice(&name));
    }
}

static const struct summary_schema *fit_summary(struct job *job, uint32_t stage,
                                                const struct summary_schema *given)
{
    const struct summary_schema *now = job->graph->stages[stage].summary;
    const char *names = identity_find(&job->identities, IDENTITY_STATE, stage)->stored_names;
    if (given == NULL || names == NULL) {
        return given;
    }
    OWNED_BUFFER bytes = {.max = SIZE_MAX / 2};
    add_stored_schema(given, names, &bytes);
    if (now != NULL && slice_equal(now->bytes, buffer_slice(&bytes))) {
        return now;
    }
    struct arena *a = &job->own_memory;
    struct summary_schema *fitted = arena_alloc(a, sizeof *fitted);
    struct summary_aggregate *parts = arena_alloc(a, LIMIT_AGGREGATES_MAX * sizeof *parts);
    struct slice copy = {copy_array(a, bytes.data, bytes.size), bytes.size};
    bool is_read = summary_read_schema(copy, parts, fitted);
    check(is_read);
    for (uint32_t i = 0; i < given->count; i++) {
        parts[i].field = given->parts[i].field;
    }
    return fitted;
}

static struct settings with_flag(struct arena *a, struct settings given, const char *name)
{
    struct setting *items = arena_alloc(a, (given.count + 1) * sizeof *items);
    memcpy(items, given.items, given.count * sizeof *items);
    items[given.count] = (struct setting){.name = name, .type = SETTING_FLAG, .number = 1};
    return (struct settings){items, given.count + 1};
}

static bool fit_stage(struct job *job, uint32_t stage)
{
    const struct graph *given = job->options.graph;
    const struct graph_stage *now = &job->graph->stages[stage];
    struct graph_stage s =
        is_former(job, stage) ? *given->stages[stage].former : given->stages[stage];
    s.window = given->stages[stage].window; /* with its calendar */
    s.summary = fit_summary(job, stage, s.summary);
    s.is_mirrored = identity_find(&job->identities, IDENTITY_STATE, stage)->history.is_mirrored;
    if (history_after(job, stage) != NULL) {
        s.settings = with_flag(&job->own_memory, s.settings, "keeps_history");
    }
    if (s.reads_changes == now->reads_changes && s.summary == now->summary &&
        s.is_mirrored == now->is_mirrored &&
        settings_flag(&s.settings, "keeps_history") ==
            settings_flag(&now->settings, "keeps_history")) {
        return false;
    }
    struct graph *own = meanings_own_graph(job);
    own->stages[stage] = s;
    for (uint32_t i = 0; i < given->segment_count; i++) {
        const struct graph_segment *segment = &given->segments[i];
        if (segment->terminal == TERMINAL_STAGE && segment->to == stage) {
            own->segments[i].to_input = (uint16_t)(segment->to_input ^ s.is_mirrored);
        }
    }
    return true;
}

bool meanings_apply(struct job *job)
{
    bool has_changed = false;
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        has_changed = (job->graph->stages[i].has_state && fit_stage(job, i)) || has_changed;
    }
    return has_changed;
}

static bool names_clock(const char *text)
{
    return strstr(text, "mill.now") != NULL || strstr(text, "os.time") != NULL ||
           strstr(text, "os.date") != NULL;
}

/* States may hold times that the first edition took from a batch time that led. */
static void describe_lead(const struct job *job, const char *prefix, struct buffer *into)
{
    if (job_has_own_time(job) || job_reads_recorded(job) || readings_find_move(job) != MOVE_TO_V2) {
        return;
    }
    const struct source_text *script = job->options.source;
    bool may_read = names_clock(script->text);
    for (uint32_t i = 0; i < script->modules.count; i++) {
        may_read = may_read || names_clock(script->modules.items[i].text);
    }
    int64_t lead_ms = job->data->last.time_ms - clock_now_ms(&clock_machine);
    if (may_read && lead_ms > LEAD_MS_MAX) {
        (void)!buffer_printf(
            into,
            "%smill.now() and os.time() go back by %" PRId64 " s in v2, because the batch time is "
            "ahead of the clock. States keep the times that they have got from them; --since with "
            "a reload computes those again. If they are event times, new records are late until "
            "the clock gets there, or until --reset-time OPERATOR\n",
            prefix, lead_ms / 1000);
    }
}

void meanings_describe(const struct job *job, const char *prefix, struct buffer *into)
{
    describe_lead(job, prefix, into);
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        const struct identity *output = history_after(job, i);
        if (output != NULL) {
            (void)!buffer_printf(
                into,
                "%s%s: \"%s\" keeps its earlier rows, because a release before 0.4.0 began it; "
                "with a new data directory they would be deleted. To always keep them, put "
                "updates() before it. To have them deleted, put latest() straight after the "
                "aggregate\n",
                prefix, output->line, output->identity);
        }
        if (!is_former(job, i)) {
            continue;
        }
        const struct identity *state = identity_find(&job->identities, IDENTITY_STATE, i);
        OWNED char *word = text_shell_word(state->identity);
        (void)!buffer_printf(
            into,
            "%s%s: \"%s\" counts each version of a changing row again, because its state was built "
            "so. To count only the current rows, start or reload with --drop-state %s%s. To keep "
            "it as it is, put updates() before it\n",
            prefix, state->line, state->identity, word,
            job->graph->stages[i].is_endless
                ? ": it is then filled from the rows that can still change"
                : ": its open windows then lack the rows of windows that have closed before");
    }
}
