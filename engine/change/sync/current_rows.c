#include "change/sync/current_rows.h"

#include "base/min_max.h"
#include "change/reload/trial.h"
#include "pipeline/output/row_view.h"
#include "pipeline/stage/stage.h"

/* --- the way to an output --- */

/* Mark the operators from the last stages on, up to the operator `id`. */
static void mark_last_steps(const struct graph *g, uint32_t id, bool *is_on_way)
{
    const struct graph_operator *o = &g->operators[id];
    if (is_on_way[id]) {
        return;
    }
    is_on_way[id] = true;
    for (uint32_t i = 0; i < o->input_count && o->role != ROLE_STAGE; i++) {
        mark_last_steps(g, o->inputs[i], is_on_way);
    }
}

/* @return a flag for each operator. @owns the caller */
static bool *find_way(const struct graph *g, uint32_t output)
{
    bool *is_on_way = memory_zero(g->operator_count + 1, sizeof *is_on_way);
    mark_last_steps(g, g->outputs[output].operator_id, is_on_way);
    return is_on_way;
}

const char *current_rows_obstacle(const struct job *job, uint32_t output)
{
    if (job->options.share != NULL) {
        return "an instance of a cluster has only some of the rows. Give the output a new, empty "
               "target, which gets them all";
    }
    const struct graph *g = job->graph;
    const struct output *o = job->outputs[output];
    const struct remote *r = remote_of(job->outputs[output]);
    bool has_keys = row_view_replaces_rows(o->graph);
    if (!has_keys && settings_flag(&o->graph->current, "keeps_last")) {
        return "this kind of output gets only changes. Give it a new, empty target to get all rows";
    }
    if (!has_keys || r == NULL) {
        return "its target does not keep rows by key";
    }
    if (r->sync.output == NULL) {
        return "it gets events or final results, which the job does not keep. With latest() before "
               "the output, the job keeps each key's last row from then on";
    }
    OWNED bool *is_on_way = find_way(g, output);
    for (const struct graph_stage *s = g->stages; s < g->stages + g->stage_count; s++) {
        if (is_on_way[s->operator_id] && !stage_can_give_all(s)) {
            return "the step before it does not keep its rows. Put latest() straight after the "
                   "aggregate";
        }
    }
    return NULL;
}

/* --- final rows --- */

/* Returns a time from which on no window of a stage begins that has ended by `closed_ms`. */
static int64_t first_open_start(const struct graph_stage *s, int64_t closed_ms)
{
    const struct window_shape *w = &s->window;
    if (w->kind == WINDOW_SESSION || (w->calendar != NULL && w->calendar->is_by_key) ||
        (w->calendar == NULL && s->zone != NULL)) {
        return closed_ms + 1;
    }
    return w->calendar != NULL ? window_time(w, window_scaled(w, closed_ms))
                               : closed_ms - w->size_ms + 1;
}

/* Returns the latest first_open_start of the nearest windows before an operator, or INT64_MIN if
 * it follows no windows. */
static int64_t open_before(const struct graph *g, uint32_t id, int64_t closed_ms, bool *is_seen)
{
    const struct graph_operator *o = &g->operators[id];
    const struct graph_stage *s = o->role == ROLE_STAGE ? &g->stages[graph_stage_of(g, id)] : NULL;
    int64_t from_ms = INT64_MIN;
    if (is_seen[id]) {
        return from_ms;
    }
    is_seen[id] = true;
    if (s != NULL && graph_stage_has_ends(s) && s->window.size_ms > 0) {
        return first_open_start(s, closed_ms);
    }
    for (uint32_t i = 0; i < o->input_count; i++) {
        from_ms = max_i64(from_ms, open_before(g, o->inputs[i], closed_ms, is_seen));
    }
    return from_ms;
}

static bool keeps_history(const struct graph *g, uint32_t output)
{
    OWNED bool *is_on_way = find_way(g, output);
    bool keeps = false;
    for (const struct graph_stage *s = g->stages; s < g->stages + g->stage_count; s++) {
        keeps =
            keeps || (is_on_way[s->operator_id] && settings_flag(&s->settings, "keeps_history"));
    }
    return keeps;
}

/* A job without a watermark has not seen the windows that the target has. */
int64_t current_rows_open_from(const struct driver *d, uint32_t output)
{
    const struct graph *g = d->job->graph;
    const struct settings *current = &g->outputs[output].current;
    const char *finals = keeps_history(g, output) ? "any" : settings_text(current, "finals");
    int64_t closed_ms = WATERMARK_NONE;
    for (uint32_t i = 0; i < d->commit.times.count; i++) {
        closed_ms = max_i64(closed_ms, d->commit.times.marks[i].now_ms);
    }
    if (finals == NULL) {
        return SYNC_NONE_FINAL;
    }
    if (strcmp(finals, "windows") != 0 || closed_ms == WATERMARK_NONE ||
        closed_ms == WATERMARK_END) {
        return SYNC_ANY_FINAL;
    }
    OWNED bool *is_seen = memory_zero(g->operator_count + 1, sizeof *is_seen);
    closed_ms = max_i64(0, closed_ms - (int64_t)settings_count_or_zero(current, "open_ms"));
    int64_t from_ms = open_before(g, g->outputs[output].operator_id, closed_ms, is_seen);
    int64_t earlier_ms = (int64_t)settings_count_or_zero(current, "earlier_ms");
    return from_ms == INT64_MIN ? SYNC_ANY_FINAL : max_i64(from_ms - earlier_ms, 0);
}

/* --- the trial --- */

static bool leads_on(const struct graph *g, const struct graph_segment *s, uint32_t output)
{
    bool does = s->terminal == TERMINAL_OUTPUT && s->to == output;
    for (uint32_t i = 0; i < g->segment_count && s->terminal == TERMINAL_TEE && !does; i++) {
        const struct graph_segment *next = &g->segments[i];
        does = next->input == INPUT_TEE && next->from == s->to && leads_on(g, next, output);
    }
    return does;
}

/* @param g  has its own stages and segments */
static void keep_last_steps(struct graph *g, uint32_t output, struct arena *arena)
{
    OWNED bool *is_on_way = find_way(g, output);
    for (struct graph_stage *s = g->stages; s < g->stages + g->stage_count; s++) {
        s->is_left_out = !is_on_way[s->operator_id];
        s->settings = settings_with(&s->settings,
                                    (struct setting){"gives_anew", SETTING_FLAG, 1, NULL}, arena);
        if (s->is_endless && !s->reads_changes) {
            /* Its ttl applies a watermark one batch later, so hide the watermark. */
            s->behind_ms = WATERMARK_END / 2;
        }
    }
    for (uint32_t i = 0; i < g->segment_count; i++) {
        g->segments[i].is_left_out = !leads_on(g, &g->segments[i], output);
    }
    g->options.on_error = ON_ERROR_SKIP;
    g->is_partial = true;
}

static int prepare_rows(struct current_rows *c, const struct driver *d, struct error *e)
{
    const struct remote *r = (const struct remote *)c->job->outputs[c->output];
    OWNED_BUFFER settings = {.max = MANIFEST_BYTES_MAX};
    OWNED_ROWS_READER reader = {0};
    if (d->commit.totals.errors > 0) {
        c->request.extra = SYNC_EXTRA_FAILED;
    }
    if (sync_request_encode(&c->request, &r->base.graph->settings, &settings) != 0) {
        return error_set(e, MILL_ELIMIT, "the output's options are too large");
    }
    struct manifest m = remote_manifest(r, &c->epoch);
    m.name = buffer_slice(&settings);
    commit_open_rows(&d->commit, c->output, &reader);
    return outbox_prepare(&r->base, &m, &reader, &c->manifest, e);
}

static void take_rows(void *context, const struct driver *d)
{
    struct current_rows *c = context;
    c->error.code = prepare_rows(c, d, &c->error);
}

void current_rows_prepare(struct current_rows *c)
{
    const struct job_options *of_job = &c->job->options;
    struct graph g = *of_job->graph;
    OWNED struct graph_stage *stages = memory_zero(g.stage_count + 1, sizeof *stages);
    OWNED struct graph_segment *segments = memory_zero(g.segment_count + 1, sizeof *segments);
    g.stages = memcpy(stages, g.stages, g.stage_count * sizeof *stages);
    g.segments = memcpy(segments, g.segments, g.segment_count * sizeof *segments);
    OWNED_ARENA arena = {0};
    keep_last_steps(&g, c->output, &arena);
    struct job_options options = {
        .mode = modes[MODE_CURRENT_ROWS],
        .modules = of_job->modules,
        .source = of_job->source,
        .graph = &g,
        .jit_off = of_job->jit_off,
    };
    struct trial_inspector inspector = {.inspect = take_rows, .context = c};
    struct error e;
    error_clear(&c->error);
    if (trial_run_without_input(c->trials, &options, &c->data, false, &inspector, &e) != 0) {
        c->error = e;
    }
}
