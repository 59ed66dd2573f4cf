/* The times that workers and stages go by in an epoch, and the effect of --reset-time on them. */
#include "job/epoch/times.h"

#include "base/log.h"
#include "base/min_max.h"
#include "job/epoch/times_text.h"

#define TEXT_BYTES_MAX ((size_t)16 * KIB)

/* --- resetting watermarks --- */

/* If --reset-time stays in the job's command line, only the first start resets the watermark. */
static void reset_marks(struct times *t)
{
    for (uint32_t i = 0; i < t->count; i++) {
        struct watermark *w = &t->marks[i];
        const struct override *c = t->job->changes.resets[i];
        bool is_repeated = !t->is_reloaded && w->basis.was_reset;
        w->basis.was_reset = t->is_reloaded ? w->basis.was_reset : c != NULL;
        t->reset_from_ms[i] = c == NULL || is_repeated ? WATERMARK_END : w->now_ms;
        if (t->reset_from_ms[i] != WATERMARK_END) {
            watermark_reset(w);
            t->is_reset = true;
        } else if (c != NULL) {
            override_report_idle(c->kind, c->name);
        }
    }
}

static void report_resets(const struct times *t)
{
    for (uint32_t i = 0; i < t->count; i++) {
        if (t->reset_from_ms[i] != WATERMARK_END) {
            OWNED_BUFFER text = {.max = TEXT_BYTES_MAX};
            times_add_reset(t->job, i, t->reset_from_ms[i], &text);
            log_warn("%.*s", (int)text.size, text.data);
        }
    }
}

void times_describe_resets(const struct times *t, const struct job *next, struct buffer *into)
{
    for (uint32_t i = 0; i < next->graph->event_count; i++) {
        uint16_t number = identity_find(&next->identities, IDENTITY_EVENT, i)->number;
        for (uint32_t k = 0; k < t->count && next->changes.resets[i] != NULL; k++) {
            if (t->numbers[k] == number) {
                (void)!buffer_append_text(into, "= ");
                times_add_reset(next, i, t->marks[k].now_ms, into);
                (void)!buffer_append_byte(into, '\n');
            }
        }
    }
}

/* --- an epoch --- */

/* Delay a watermark for operators that read outer joins. It stops at 0: times are after 1970. */
static int64_t lower(int64_t watermark_ms, int64_t behind_ms)
{
    if (watermark_ms == WATERMARK_NONE || behind_ms == 0) {
        return watermark_ms;
    }
    return watermark_ms > behind_ms ? watermark_ms - behind_ms : 0;
}

int64_t times_watermark_of(const struct times *t, const struct stage_task *task, uint32_t event,
                           enum stage_watermark which)
{
    if (t->exchange != NULL) {
        return t->exchange->ops->watermark(t->exchange, task, event, which, false);
    }
    const struct watermark *w = &t->marks[event];
    bool is_next = which == STAGE_WATERMARK_NEXT;
    if (t->job->graph->stages[task->stage].ignores_clock) {
        return watermark_without_clock(w, is_next ? w->next_earned_ms : w->earned_ms);
    }
    return is_next ? watermark_reach(w) : w->now_ms;
}

/* The minimum over the event times of the task's stage. */
static int64_t least_of(const struct times *t, const struct stage_task *task,
                        enum stage_watermark which)
{
    const struct graph_stage *s = &t->job->graph->stages[task->stage];
    int64_t least = s->event_count > 0 ? WATERMARK_END : WATERMARK_NONE;
    for (uint32_t i = 0; i < s->event_count; i++) {
        least =
            min_i64(least, lower(times_watermark_of(t, task, s->events[i], which), s->behind_ms));
    }
    return least;
}

/* Like least_of, but of the watermarks that records alone have earned, without the clock. */
static int64_t least_earned(const struct times *t, const struct stage_task *task,
                            enum stage_watermark which)
{
    const struct graph_stage *s = &t->job->graph->stages[task->stage];
    int64_t least = least_of(t, task, which);
    for (uint32_t i = 0; i < s->event_count && (t->exchange == NULL || s->correct_ms > 0); i++) {
        const struct watermark *w = &t->marks[s->events[i]];
        int64_t ms = which == STAGE_WATERMARK_NEXT ? w->next_earned_ms : w->earned_ms;
        if (t->exchange != NULL) {
            ms = t->exchange->ops->watermark(t->exchange, task, s->events[i], which, true);
        }
        least = min_i64(least, lower(ms, s->behind_ms));
    }
    return least;
}

int64_t times_in_force(const struct times *t, uint32_t stage)
{
    return least_of(t, &(struct stage_task){.stage = stage}, STAGE_WATERMARK_LATENESS);
}

/* Records of windows that correct their results are late only once those windows have expired. */
static int64_t expired_until(const struct times *t, uint32_t stage, int64_t earned_ms)
{
    const struct job *job = t->job;
    const struct graph_stage *s = &job->graph->stages[stage];
    struct stage_task task = {
        .stage = stage,
        .store = job->data->store,
        .operator_number = identity_find(&job->identities, IDENTITY_STATE, stage)->number,
    };
    int64_t until_ms = earned_ms < s->correct_ms ? WATERMARK_NONE : earned_ms - s->correct_ms;
    uint32_t shards = job->options.share == NULL ? SHARDS_ALL : job->options.share->shards;
    FOR_EACH_SHARD (shard, shards) {
        task.shard = shard;
        task.before_ms = window_scaled(&s->window, least_of(t, &task, STAGE_WATERMARK_BEFORE));
        until_ms = max_i64(until_ms, stage_ops_of(s)->gone_until(s, &task));
    }
    return until_ms;
}

/* Releases before 0.4.0 forgot a key as soon as the watermark had passed it. A stage that now takes
 * records behind the watermark must not take those whose keys are gone. */
static void find_forgotten(struct times *t, uint32_t stage)
{
    const struct job *job = t->job;
    const struct graph_stage *s = &job->graph->stages[stage];
    if (!settings_flag(&s->settings, "forgets_keys")) {
        return;
    }
    uint16_t number = identity_find(&job->identities, IDENTITY_STATE, stage)->number;
    const struct identity *old = identity_numbered(&job->changes.before, IDENTITY_STATE, number);
    struct stage_task task = {.stage = stage};
    int64_t least = WATERMARK_END;
    for (uint32_t i = 0; i < s->event_count; i++) {
        least =
            min_i64(least, times_watermark_of(t, &task, s->events[i], STAGE_WATERMARK_LATENESS));
    }
    if (least == WATERMARK_NONE) {
        t->forgotten_ms[stage] = t->is_reset ? 0 : t->forgotten_ms[stage];
    } else if (old != NULL && old->is_legacy && job->changes.has_graph && least != WATERMARK_END) {
        t->forgotten_ms[stage] = lower(least, old->times.behind_ms);
    }
}

static int64_t late_before(const struct times *t, uint32_t stage)
{
    int64_t ms = times_in_force(t, stage);
    if (t->forgotten_ms[stage] == 0) {
        return ms;
    }
    /* The stage's loop adds this much to a record's time before it compares. */
    uint64_t added_ms =
        settings_count_or_zero(&t->job->graph->stages[stage].settings, "takes_late_ms");
    return max_i64(ms, t->forgotten_ms[stage] + (int64_t)added_ms);
}

static void find_lateness(const struct times *t, int64_t *before_ms, int64_t *earned_ms)
{
    const struct graph *g = t->job->graph;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        before_ms[i] = late_before(t, i);
        earned_ms[i] = least_earned(t, &(struct stage_task){.stage = i}, STAGE_WATERMARK_LATENESS);
        if (g->stages[i].correct_ms > 0) {
            before_ms[i] = expired_until(t, i, earned_ms[i]);
        }
    }
}

bool times_can_foresee(const struct times *t)
{
    bool can = true;
    for (uint32_t i = 0; i < t->job->graph->stage_count; i++) {
        can = can && t->job->graph->stages[i].correct_ms == 0;
    }
    return can;
}

void times_foresee(const struct times *t, int64_t *watermarks, int64_t *earned)
{
    struct times next = *t;
    for (uint32_t i = 0; i < next.count; i++) {
        next.marks[i].count = 0; /* the partitions belong to `t`, and must not change */
        watermark_committed(&next.marks[i], true);
    }
    find_lateness(&next, watermarks, earned);
}

void times_begin(struct times *t, const struct epoch *epoch, struct host_epoch *of)
{
    const struct graph *g = t->job->graph;
    if (!t->has_begun) {
        reset_marks(t);
        for (uint32_t i = 0; i < g->stage_count; i++) {
            find_forgotten(t, i);
        }
        t->has_begun = true;
    }
    for (uint32_t i = 0; i < t->count; i++) {
        watermark_begin(&t->marks[i], of->latest_ms, g->options.batch_ms);
        t->is_uncovered[i] = false;
    }
    outages_begin(&t->outages);
    find_lateness(t, t->before_ms, t->earned_ms);
    t->is_advanced = false;
    t->closes_all = false;
    t->batch = (struct batch_times){.previous_ms = epoch->previous_ms,
                                    .time_ms = epoch_steady_time(epoch)};
    of->watermarks = t->before_ms;
    of->earned = t->earned_ms;
}

/* Of several windows that the epoch has reached, only the latest one closes. */
static void fill_batch_windows(const struct times *t, const struct graph_stage *s,
                               struct stage_task *task)
{
    int64_t shift_ms = batch_window_shift(&s->window);
    int64_t end_ms = batch_window_end(&t->batch, s->every_ms);
    int64_t before_ms = end_ms > 0 ? end_ms - s->every_ms : t->batch.time_ms;
    end_ms = end_ms > 0 ? end_ms : t->batch.time_ms;
    task->before_ms = before_ms + shift_ms;
    task->watermark_ms = end_ms + shift_ms;
    task->final_ms = end_ms > t->batch.time_ms ? task->before_ms : task->watermark_ms;
    task->stored_until_ms = t->batch.previous_ms + shift_ms;
}

static void fill_event_windows(const struct times *t, const struct stage_task *of,
                               struct stage_task *task)
{
    const struct graph_stage *s = &t->job->graph->stages[of->stage];
    int64_t largest = t->gone_ms;
    for (uint32_t i = 0; i < s->event_count; i++) {
        largest = max_i64(largest, t->marks[s->events[i]].largest_ms);
    }
    int64_t stored_until_ms = largest == WATERMARK_NONE ? largest : largest + t->sizes_ms;
    int64_t next_ms = t->closes_all ? WATERMARK_END : least_of(t, of, STAGE_WATERMARK_NEXT);
    task->before_ms = window_scaled(&s->window, least_of(t, of, STAGE_WATERMARK_BEFORE));
    task->watermark_ms = window_scaled(&s->window, next_ms);
    task->final_ms = task->watermark_ms;
    /* In a cluster, records may arrive before their times are reported, and trials get no times. */
    bool is_unknown = t->exchange != NULL || t->job->options.basis.round != 0;
    task->stored_until_ms = is_unknown ? WATERMARK_END : window_scaled(&s->window, stored_until_ms);
}

int64_t times_largest(const struct times *t, const uint32_t *events, uint32_t count)
{
    int64_t largest_ms = WATERMARK_NONE;
    for (uint32_t i = 0; i < count; i++) {
        const struct watermark *w = &t->marks[events[i]];
        int64_t ms = watermark_holds_back(w) ? w->next.believed.time_ms : w->next_largest_ms;
        largest_ms = max_i64(largest_ms, ms);
    }
    return largest_ms;
}

/* See stage_task.last_record_ms. */
static int64_t last_record_of(const struct times *t, const struct graph_stage *s)
{
    bool has_last = t->closes_all || job_is_bounded(t->job);
    return has_last ? times_largest(t, s->events, s->event_count) : WATERMARK_END;
}

bool times_is_due(const struct times *t, int64_t every_ms)
{
    return every_ms == 0 || batch_window_end(&t->batch, every_ms) > 0;
}

void times_fill_task(const struct times *t, uint32_t stage, struct stage_task *task)
{
    const struct graph_stage *s = &t->job->graph->stages[stage];
    const struct stage_task *of = &(struct stage_task){.stage = stage, .shard = task->shard};
    task->batch = t->batch;
    task->lag = lags_of_stage(&t->lags, t->job, s);
    if (s->event_count == 0) {
        task->absences = outages_before(&t->outages, t->job, s);
    }
    task->earned_before_ms = least_earned(t, of, STAGE_WATERMARK_BEFORE);
    task->earned_ms = least_earned(t, of, STAGE_WATERMARK_NEXT);
    task->is_due = times_is_due(t, s->every_ms);
    task->is_partial =
        s->input_every_ms > 0 && batch_window_is_partial(&t->batch, s->input_every_ms);
    if (s->is_by_batch) {
        fill_batch_windows(t, s, task);
    } else if (graph_stage_has_ends(s)) {
        fill_event_windows(t, of, task);
    } else {
        task->before_ms = s->has_windows ? WATERMARK_NONE : least_of(t, of, STAGE_WATERMARK_BEFORE);
        task->final_ms = WATERMARK_NONE;
        task->watermark_ms = t->closes_all && s->ends_with_input
                                 ? WATERMARK_END
                                 : least_of(t, of, STAGE_WATERMARK_NEXT);
        task->stored_until_ms = WATERMARK_END;
        task->last_record_ms = last_record_of(t, s);
        task->largest_ms = least_of(t, of, STAGE_WATERMARK_NEXT);
        for (uint32_t i = 0; i < s->event_count; i++) {
            task->largest_ms = max_i64(task->largest_ms, t->marks[s->events[i]].next_largest_ms);
        }
    }
    if (s->is_endless) {
        task->watermark_ms = WATERMARK_NONE; /* the window never closes */
        task->idle_ms =
            s->event_count > 0 ? least_of(t, of, STAGE_WATERMARK_BEFORE) : task->clock_ms;
    }
}

/* --- after the commit --- */

static void report(const struct times *t)
{
    if (t->is_reset) {
        report_resets(t);
    }
    lags_warn(&t->lags, t->job);
    for (uint32_t i = 0; i < t->count; i++) {
        times_warn_of_held(t->job, i, &t->marks[i]);
        times_warn_of_outages(t->job, i, &t->outages);
        if (t->is_uncovered[i]) {
            times_warn_of_uncovered(t->job, i, &t->marks[i]);
        }
    }
}

void times_committed(struct times *t, bool is_stored)
{
    if (job_reports(t->job)) {
        report(t);
    }
    t->is_reset = false;
    outages_committed(&t->outages, is_stored);
    lags_committed(&t->lags, is_stored);
    for (uint32_t i = 0; i < t->count; i++) {
        watermark_committed(&t->marks[i], is_stored);
    }
}
