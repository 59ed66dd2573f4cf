/* rebuild_scope_make of rebuild_plan.h. One pass goes with the records, and one against them. */
#include <stdlib.h>
#include <string.h>

#include "base/min_max.h"
#include "base/text.h"
#include "change/reload/rebuild_plan.h"
#include "job/start/state_changes.h"
#include "job/start/stored_times.h"
#include "pipeline/flow/graph_order.h"
#include "pipeline/flow/state_memory.h"
#include "pipeline/stage/stage.h"

#define DAY_MS   INT64_C(86400000)
#define NOT_USED INT64_MAX

/* What is known of an operator's rows. */
struct rows {
    /* From its inputs. */
    bool follows;      /* they change with a built state */
    bool has_states;   /* they have passed a state */
    bool has_all_past; /* they have passed a built state that needs all of the past */
    int64_t right_from_ms;

    /* From its readers. */
    bool is_run;
    bool is_required;
    bool is_all_wanted;
    int64_t wanted_ms[2]; /* from this event time, and this time of the clock on */
};

struct scoping {
    const struct job *job;
    struct rebuild_scope *scope;
    struct rows *rows; /* by operator */
};

static bool is_built(const struct job *job, uint32_t stage)
{
    uint32_t owner = stage_state_owner(job->graph, stage);
    return owner != STAGE_NONE && state_is_built(&job->states[owner]);
}

/* Return the start of the oldest open window, for windows as identity.detail describes them. For
 * those of a calendar, it may be earlier. */
static int64_t oldest_open_ms(const char *detail, int64_t closed_ms)
{
    char *rest = NULL;
    int64_t size_ms = strtoll(detail, &rest, 10);
    if (size_ms <= 0 || strstr(detail, " of ") != NULL) {
        int64_t days = text_starts_with(detail, "months")  ? 31
                       : text_starts_with(detail, "weeks") ? 7
                                                           : 1;
        return closed_ms - (size_ms > 0 ? size_ms : days * DAY_MS + DAY_MS / 24);
    }
    const char *every = strstr(rest, " every ");
    int64_t slide_ms = every == NULL ? size_ms : strtoll(every + strlen(" every "), NULL, 10);
    struct window_shape w = window_shape(WINDOW_SLIDING, size_ms, max_i64(slide_ms, 1));
    return window_needed_from(&w, closed_ms);
}

/* Return the time from which a built stage must give its rows. New windows take over all that the
 * old ones have not given yet. */
static int64_t open_from_ms(const struct job *job, uint32_t stage)
{
    const struct graph_stage *s = &job->graph->stages[stage];
    int64_t closed_ms = stored_times_of(job, s).closed_ms;
    const struct identity *old = s->has_state ? state_changes_predecessor(job, stage) : NULL;
    bool has_other_windows =
        old != NULL && graph_stage_has_ends(s) && s->detail == NULL && *old->detail != '\0' &&
        strcmp(old->detail, identity_find(&job->identities, IDENTITY_STATE, stage)->detail) != 0;
    return max_i64(has_other_windows ? oldest_open_ms(old->detail, closed_ms) : closed_ms, 0);
}

/* Whether a state had other windows, whatever its `more_detail`. */
static bool had_other_bounds(const struct job *job, const struct identity *state)
{
    const struct identity *old = state_changes_predecessor(job, state->index);
    return old != NULL && strncmp(old->detail, state->detail, strcspn(state->detail, "(") + 1) != 0;
}

/* A stage that precedes its owner lets that give rows ahead of the owner's watermark. These were
 * given, unless the windows were others. */
static int64_t right_from_ms(const struct job *job, uint32_t stage)
{
    if (!settings_flag(&job->graph->stages[stage].settings, "precedes_owner")) {
        return open_from_ms(job, stage);
    }
    const struct identity *owner =
        identity_owner(&job->identities, identity_find(&job->identities, IDENTITY_STATE, stage));
    return had_other_bounds(job, owner) ? 0 : open_from_ms(job, stage);
}

/* --- with the records --- */

/* The times may have changed with an earlier script, which went on mixed. */
static bool has_new_times(const struct job *job, uint32_t stage)
{
    const struct identity *old = state_changes_predecessor(job, stage);
    return job->states[stage].lineage.has_time ||
           (old != NULL && old->mixed != NULL && old->history.has_mixed_times);
}

static void follow_stage(struct scoping *x, uint32_t stage, struct rows *r)
{
    const struct graph_stage *s = &x->job->graph->stages[stage];
    enum state_memory memory = state_memory_of(s);
    bool is_own = is_built(x->job, stage);
    for (uint32_t i = 0; i < s->event_count && memory != MEMORY_NONE; i++) {
        struct rebuild_event *event = &x->scope->events[s->events[i]];
        event->is_shared = event->is_shared || !is_own;
        event->is_changed =
            event->is_changed || (is_own && !r->has_states && has_new_times(x->job, stage));
    }
    r->has_states = r->has_states || memory != MEMORY_NONE;
    /* A kept state may pass on values that it does not keep. If all of the past is read anyway,
     * it runs too, so that the outputs after it are corrected. */
    bool passes_on = r->follows && !is_own && memory != MEMORY_NONE && r->has_all_past &&
                     x->job->states[stage].outcome == STATE_KEPT;
    r->follows = is_own || passes_on || (r->follows && memory == MEMORY_NONE);
    r->has_all_past = r->has_all_past || (is_own && memory == MEMORY_ALL);
    if (passes_on) {
        r->right_from_ms = REBUILD_NO_ROWS;
    }
    if (is_own && memory == MEMORY_EVENT_TIME) {
        r->right_from_ms = max_i64(r->right_from_ms, right_from_ms(x->job, stage));
    } else if (is_own && memory != MEMORY_NONE) {
        bool is_all_right = memory == MEMORY_ALL && !state_memory_may_begin_late(s);
        r->right_from_ms = is_all_right ? 0 : REBUILD_NO_ROWS;
    }
}

static void follow(struct scoping *x, uint32_t id)
{
    const struct graph *g = x->job->graph;
    const struct graph_operator *o = &g->operators[id];
    struct rows *r = &x->rows[id];
    r->wanted_ms[0] = r->wanted_ms[1] = NOT_USED;
    for (uint32_t i = 0; i < o->input_count; i++) {
        const struct rows *in = &x->rows[o->inputs[i]];
        r->follows = r->follows || in->follows;
        r->has_states = r->has_states || in->has_states;
        r->has_all_past = r->has_all_past || in->has_all_past;
        r->right_from_ms = max_i64(r->right_from_ms, in->follows ? in->right_from_ms : 0);
    }
    if (o->role == ROLE_STAGE) {
        follow_stage(x, graph_stage_of(g, id), r);
        r->is_run = is_built(x->job, graph_stage_of(g, id));
    }
}

static void add_outputs(struct scoping *x)
{
    const struct graph *g = x->job->graph;
    for (uint32_t i = 0; i < g->output_count && g->outputs[i].operator_id != 0; i++) {
        struct rows *r = &x->rows[g->outputs[i].operator_id];
        if (r->follows) {
            r->is_run = true;
            x->scope->outputs[x->scope->output_count++] = (struct rebuild_output){
                identity_find(&x->job->identities, IDENTITY_OUTPUT, i)->number, r->right_from_ms};
        }
    }
}

/* --- against the records --- */

static struct rebuild_need *add_need(struct scoping *x, uint32_t stage, const struct rows *r,
                                     enum rebuild_need_kind kind, int64_t from)
{
    const struct graph_stage *s = &x->job->graph->stages[stage];
    uint32_t owner = stage_state_owner(x->job->graph, stage);
    struct rebuild_need *need = &x->scope->needs[x->scope->need_count++];
    *need = (struct rebuild_need){
        .state = identity_find(&x->job->identities, IDENTITY_STATE, owner)->number,
        .kind = kind,
        .strength = r->is_required ? NEED_REQUIRED : NEED_WISHED,
        .from = from,
    };
    for (uint32_t i = 0; i < s->event_count; i++) {
        need->events |= (uint64_t)1 << s->events[i];
    }
    return need;
}

static bool has_other_times(const struct scoping *x, const struct graph_stage *s)
{
    bool has = false;
    for (uint32_t i = 0; i < s->event_count; i++) {
        has = has || x->scope->events[s->events[i]].is_changed;
    }
    return has;
}

/* @return whether a span of time is enough for the stage */
static bool add_time_need(struct scoping *x, uint32_t stage, struct rows *r)
{
    const struct graph_stage *s = &x->job->graph->stages[stage];
    bool is_by_clock = state_memory_of(s) == MEMORY_CLOCK;
    int64_t *wanted_ms = &r->wanted_ms[is_by_clock];
    if (is_built(x->job, stage)) {
        *wanted_ms = min_i64(*wanted_ms, open_from_ms(x->job, stage));
    }
    if (*wanted_ms == NOT_USED || (!is_by_clock && has_other_times(x, s))) {
        return false;
    }
    *wanted_ms = state_memory_from(s, *wanted_ms);
    (void)add_need(x, stage, r, is_by_clock ? NEED_CLOCK : NEED_EVENT_TIME, *wanted_ms);
    return !r->is_all_wanted && !state_memory_may_begin_late(s);
}

/* The state needs all the input that the stored one has had. */
static void add_batch_need(struct scoping *x, uint32_t stage, struct rows *r)
{
    const struct graph_stage *s = &x->job->graph->stages[stage];
    bool is_own = is_built(x->job, stage);
    bool is_endless = state_memory_of(s) == MEMORY_ALL;
    const struct identity *old = state_changes_predecessor(x->job, stage);
    struct identity_history history = {0};
    if (!is_own) {
        history = identity_find(&x->job->identities, IDENTITY_STATE, stage)->history;
    } else if (old != NULL) {
        history = old->history;
    }
    struct rebuild_need *need =
        add_need(x, stage, r, NEED_BATCH, max_i64((int64_t)history.since, 1));
    need->born = is_own ? 0 : (uint64_t)max_i64((int64_t)history.born, 1);
    if (state_memory_may_begin_late(s) && !r->is_all_wanted) {
        need->strength = NEED_KEPT_PAST;
    } else if (!is_endless && !r->is_all_wanted) {
        need->strength = NEED_WISHED;
    }
    r->is_all_wanted =
        r->is_all_wanted || (is_own && is_endless && need->strength != NEED_KEPT_PAST);
}

static void trace_stage(struct scoping *x, uint32_t stage, struct rows *r)
{
    const struct graph_stage *s = &x->job->graph->stages[stage];
    enum state_memory memory = state_memory_of(s);
    r->is_required = r->is_required || x->job->states[stage].outcome == STATE_REBUILT;
    bool is_enough = memory == MEMORY_NONE || (memory != MEMORY_ALL && add_time_need(x, stage, r));
    if (!s->has_state) {
        return;
    }
    if (!is_enough) {
        add_batch_need(x, stage, r);
    }
    const struct identity *old = state_changes_predecessor(x->job, stage);
    x->scope->states[x->scope->state_count++] =
        (struct rebuild_state){identity_find(&x->job->identities, IDENTITY_STATE, stage)->number,
                               old == NULL ? 0 : old->number, old == NULL ? 1 : old->history.since,
                               is_built(x->job, stage)};
}

static void trace(struct scoping *x, uint32_t id)
{
    const struct graph *g = x->job->graph;
    const struct graph_operator *o = &g->operators[id];
    struct rows *r = &x->rows[id];
    if (o->role == ROLE_STAGE) {
        trace_stage(x, graph_stage_of(g, id), r);
    }
    for (uint32_t i = 0; i < o->input_count; i++) {
        struct rows *in = &x->rows[o->inputs[i]];
        in->is_run = true;
        in->is_required = in->is_required || r->is_required;
        in->is_all_wanted = in->is_all_wanted || r->is_all_wanted;
        in->wanted_ms[0] = min_i64(in->wanted_ms[0], r->wanted_ms[0]);
        in->wanted_ms[1] = min_i64(in->wanted_ms[1], r->wanted_ms[1]);
    }
}

void rebuild_scope_make(const struct job *job, struct rebuild_scope *scope)
{
    const struct graph *g = job->graph;
    OWNED uint32_t *order = graph_order(g);
    OWNED struct rows *rows = memory_zero(g->operator_count + 1, sizeof *rows);
    struct scoping x = {job, scope, rows};
    memset(scope, 0, sizeof *scope);
    scope->next_number = job->changes.before.next_number;
    scope->is_adopted = job->changes.is_adopted;
    scope->goes_back = job->options.goes_back;
    for (; scope->event_count < g->event_count; scope->event_count++) {
        const struct identity *i =
            identity_find(&job->identities, IDENTITY_EVENT, scope->event_count);
        scope->events[i->index].number = i->number;
        scope->events[i->index].is_changed = i->is_new;
    }
    for (uint32_t k = 0; k < g->operator_count; k++) {
        follow(&x, order[k]);
    }
    add_outputs(&x);
    for (uint32_t k = g->operator_count; k > 0; k--) {
        if (rows[order[k - 1]].is_run) {
            trace(&x, order[k - 1]);
        }
    }
    for (uint32_t i = 0; i < g->event_count; i++) {
        scope->events[i].runs = rows[g->events[i].operator_id].is_run;
    }
}
