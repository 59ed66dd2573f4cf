/* After the stages: moves the watermarks to the windows that closed, and explains late records. */
#include "base/min_max.h"
#include "job/epoch/times.h"

/* The watermark that a stage's event times need to cover what it has closed in the epoch. */
static int64_t end_of_stage(const struct times *t, const struct pool *pool, uint32_t stage)
{
    struct host *hosts[LIMIT_WORKERS_MAX];
    uint32_t host_count = pool_hosts(pool, hosts);
    int64_t end_ms = WATERMARK_NONE;
    for (uint32_t w = 0; w < host_count; w++) {
        end_ms = max_i64(end_ms, hosts[w]->stages[stage].window_end);
    }
    return end_ms <= 0 ? WATERMARK_NONE : end_ms + t->job->graph->stages[stage].behind_ms;
}

static void step_to_ends(struct times *t, const struct pool *pool)
{
    for (uint32_t i = 0; i < t->job->graph->stage_count; i++) {
        const struct graph_stage *s = &t->job->graph->stages[i];
        for (uint32_t k = 0; k < s->event_count && !s->ignores_clock; k++) {
            struct watermark *w = &t->marks[s->events[k]];
            watermark_step(w, min_i64(end_of_stage(t, pool, i), watermark_reach(w)));
        }
    }
}

/* The end of the last window that a time is in. */
static int64_t end_of_windows(const struct window_shape *w, int64_t time_ms)
{
    if (w->kind == WINDOW_SESSION) {
        return time_ms + w->size_ms;
    }
    return window_latest_end(w, time_ms);
}

/* Follow the largest time that is believed through the operators. Inputs have smaller ids.
 * @return by operator: the largest result time that this time leads to. @owns the caller */
static int64_t *follow_believed(const struct graph *g, int64_t believed_ms)
{
    int64_t *times = memory_zero(g->operator_count + 1, sizeof *times);
    for (uint32_t id = 1; id <= g->operator_count; id++) {
        const struct graph_operator *o = &g->operators[id];
        int64_t ms = believed_ms;
        for (uint32_t i = 0; i < o->input_count; i++) {
            ms = times[o->inputs[i]] > ms ? times[o->inputs[i]] : ms;
        }
        const struct graph_stage *s =
            o->role == ROLE_STAGE ? &g->stages[graph_stage_of(g, id)] : NULL;
        bool has_ends = s != NULL && graph_stage_has_ends(s) && !stage_ops_of(s)->follows_owner;
        times[id] = has_ends ? end_of_windows(&s->window, ms) - 1 : ms;
    }
    return times;
}

int64_t times_believed_end(const struct times *t, const struct pool *pool, uint32_t stage)
{
    const struct graph *g = t->job->graph;
    const struct graph_stage *s = &g->stages[stage];
    int64_t end_ms = end_of_stage(t, pool, stage);
    end_ms -= end_ms == WATERMARK_NONE ? 0 : s->behind_ms;
    for (uint32_t i = 0; i < s->event_count && t->closes_all; i++) {
        const struct watermark *w = &t->marks[s->events[i]];
        if (watermark_holds_back(w)) {
            int64_t believed_ms = w->next.believed.time_ms < 0 ? 0 : w->next.believed.time_ms;
            OWNED int64_t *times = follow_believed(g, believed_ms);
            end_ms = times[s->operator_id] < end_ms ? times[s->operator_id] + 1 : end_ms;
        }
    }
    return end_ms;
}

/* The end of the input moves a watermark only to the windows of the times that the watermark
 * believes. */
static void close_to_ends(struct times *t, const struct pool *pool, uint32_t event)
{
    const struct graph *g = t->job->graph;
    struct watermark *w = &t->marks[event];
    int64_t believed_ms = w->next.believed.time_ms < 0 ? 0 : w->next.believed.time_ms;
    OWNED int64_t *times = watermark_holds_back(w) ? follow_believed(g, believed_ms) : NULL;
    int64_t last_ms = WATERMARK_NONE;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        const struct graph_stage *s = &g->stages[i];
        if (!s->is_endless && graph_stage_goes_by(s, event)) {
            int64_t end_ms = end_of_stage(t, pool, i);
            int64_t most_ms = times == NULL ? end_ms : times[s->operator_id] + 1 + s->behind_ms;
            watermark_close(w, end_ms < most_ms ? end_ms : most_ms);
            last_ms = end_ms > last_ms ? end_ms : last_ms;
        }
    }
    t->is_uncovered[event] = last_ms > w->next_ms;
}

/* The lowest watermark among a stage's event times is the cause of its late records. */
static struct watermark_cause cause_of_late(const struct times *t, uint32_t stage)
{
    const struct graph_stage *s = &t->job->graph->stages[stage];
    struct watermark_cause cause = {.watermark_ms = 0};
    for (uint32_t i = 0; i < s->event_count; i++) {
        const struct watermark *w = &t->marks[s->events[i]];
        int64_t ms = times_watermark_of(t, &(struct stage_task){.stage = stage}, s->events[i],
                                        STAGE_WATERMARK_LATENESS);
        if (i > 0 && ms >= cause.watermark_ms) {
            continue;
        }
        cause = (struct watermark_cause){s->events[i],
                                         ms,
                                         w->basis.mover,
                                         w->basis.earned_by,
                                         w->basis.feed == FEED_AHEAD,
                                         watermark_small_lead(w, w->basis.earned_by.time_ms),
                                         w->basis.passed_outages > 0 && t->outages.now.count > 0};
        if (s->ignores_clock && t->exchange == NULL) {
            cause.mover = ms > w->earned_ms ? MOVED_BY_END : MOVED_BY_RECORD;
        }
        if (cause.mover == MOVED_BY_CLOCK && cause.is_ahead) { /* a record set its start */
            cause.mover = MOVED_BY_RECORD;
        }
        if (s->correct_ms > 0) {
            cause.mover = MOVED_BY_RECORD;
            cause.watermark_ms = w->earned_ms;
        }
    }
    return cause;
}

/* A retried dead letter is late because it has waited, whatever moved the watermark. */
static void explain_late(const struct times *t, const struct pool *pool)
{
    const struct graph *g = t->job->graph;
    struct host *hosts[LIMIT_WORKERS_MAX];
    uint32_t host_count = pool_hosts(pool, hosts);
    for (uint32_t w = 0; w < host_count; w++) {
        for (uint32_t i = 0; i < hosts[w]->counts.reasons.count; i++) {
            struct reason *reason = &hosts[w]->counts.reasons.items[i];
            if (reason->kind == REASON_LATE && !hosts[w]->epoch.is_retry &&
                g->operators[reason->operator_id].role == ROLE_STAGE) {
                reason->cause = cause_of_late(t, graph_stage_of(g, reason->operator_id));
            }
        }
    }
}

void times_end_stages(struct times *t, const struct pool *pool)
{
    if (t->closes_all) {
        for (uint32_t event = 0; event < t->count; event++) {
            close_to_ends(t, pool, event);
        }
    } else if (t->exchange == NULL) { /* a cluster has stepped before its stages ran */
        step_to_ends(t, pool);
    }
    explain_late(t, pool);
    table_marks_take(&t->lags.marks, pool); /* a table may follow another stage */
}
