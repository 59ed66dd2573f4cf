#include "job/epoch/silence.h"

#include "pipeline/stage/types/state_values.h"

#define GAP_SHARE      8
#define GAP_MS_MIN     900 /* each batch of a second, also one that comes early */
#define GAP_MS_USUAL   10000
#define GAP_MS_MAX     600000
#define RECORD_SAVES   1
#define RECORD_RESUMES 2

int64_t silence_gap_ms(int64_t run_ms, int64_t quiet_ms)
{
    int64_t gap_ms = run_ms / GAP_SHARE < GAP_MS_USUAL ? run_ms / GAP_SHARE : GAP_MS_USUAL;
    gap_ms = quiet_ms / GAP_SHARE > gap_ms ? quiet_ms / GAP_SHARE : gap_ms;
    return gap_ms < GAP_MS_MIN ? GAP_MS_MIN : gap_ms > GAP_MS_MAX ? GAP_MS_MAX : gap_ms;
}

/* --- what waits for the clock --- */

bool silence_affects(const struct graph_stage *s)
{
    return s->event_count > 0 && (s->has_state || stage_ops_of(s)->follows_owner) &&
           !s->ignores_clock;
}

static bool gives_until(const struct stage_ops *ops, const struct stage_task *t, int64_t end_ms)
{
    int64_t next_ms = ops->next_end(t);
    return next_ms != WATERMARK_END && next_ms <= end_ms;
}

/* Whether the first record that the task's shard holds becomes due between from_ms and end_ms. A
 * record that is due already needs no step of the watermark. */
static bool holds_between(const struct stage_ops *ops, const struct stage_task *t, int64_t from_ms,
                          int64_t end_ms)
{
    return ops->holds_before != NULL && ops->holds_before(t, (uint64_t)end_ms - 1) &&
           !ops->holds_before(t, (uint64_t)from_ms);
}

bool silence_finds_entries(const struct job *job, uint32_t stage, int64_t from_ms, int64_t end_ms)
{
    const struct stage_ops *ops = stage_ops_of(&job->graph->stages[stage]);
    uint32_t owner = stage_state_owner(job->graph, stage);
    struct stage_task t = {
        .store = job->data->store,
        .operator_number = identity_find(&job->identities, IDENTITY_STATE, owner)->number,
    };
    uint32_t shards = job->options.share == NULL ? SHARDS_ALL : job->options.share->shards;
    from_ms = from_ms < 0 ? 0 : from_ms;
    FOR_EACH_SHARD (shard, from_ms < end_ms ? shards : 0) {
        t.shard = shard;
        t.ignored_shards = ~(1u << shard);
        if (holds_between(ops, &t, from_ms, end_ms)) {
            return true;
        }
        struct state_range times = state_times(AREA_PANE, (uint64_t)from_ms, (uint64_t)end_ms);
        if (ops->next_end != NULL ? gives_until(ops, &t, end_ms)
                                  : state_has_any(STATE_OF(&t), 1u << shard, times)) {
            return true;
        }
        /* The values of running() count as panes of the time 0. */
        bool has_running = from_ms == 0 && job->graph->stages[stage].is_endless;
        if (has_running && state_values_exist(STATE_OF(&t), 1u << shard)) {
            return true;
        }
    }
    return false;
}

bool silence_is_awaited(const struct job *job)
{
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        if (silence_affects(&job->graph->stages[i]) &&
            silence_finds_entries(job, i, 0, INT64_MAX)) {
            return true;
        }
    }
    return false;
}

/* --- an epoch --- */

/* A partition that has turned idle is written anyway. */
static bool is_turning_idle(const struct watermark *w, const struct watermark_partition *p)
{
    return w->options.idle_ms != WATERMARK_NEVER && p->source != WATERMARK_OTHER_SHARD &&
           p->next.idle_ms > 0 && p->next.idle_ms < w->options.idle_ms;
}

/* Whether the store lacks silence that still matters. */
static bool is_counting(const struct watermark *w)
{
    bool is_empty = w->next.empty_ms > 0 && w->next.empty_ms < w->options.idle_ms;
    bool counts = w->next.runs_alone || w->next.absence >= ABSENCE_WAITS || is_empty;
    for (uint32_t i = 0; i < w->count && !counts; i++) {
        const struct watermark_partition *p = &w->partitions[i];
        counts = is_turning_idle(w, p) || (p->is_dirty && p->source != WATERMARK_OTHER_SHARD);
    }
    return counts;
}

static bool has_heard_all(const struct watermark *w)
{
    bool has = true;
    for (uint32_t i = 0; i < w->count && has; i++) {
        const struct watermark_partition *p = &w->partitions[i];
        has = p->source == WATERMARK_OTHER_SHARD || !watermark_is_unheard(p);
    }
    return has;
}

void silence_begin(struct silence *s, struct times *t, const struct past_batch *recorded)
{
    s->elapsed_ms = 0;
    s->has_input = s->is_due = s->must_store = s->resumes = false;
    if (recorded != NULL) {
        struct slice bytes = past_find(recorded, PAST_SILENCE, 0);
        int flags = bytes.size == 1 ? bytes.data[0] : 0;
        s->saves_idle = (flags & RECORD_SAVES) != 0;
        s->has_resumed = (flags & RECORD_RESUMES) == 0;
    }
    for (uint32_t i = 0; i < t->count; i++) {
        t->marks[i].is_resuming = !s->has_resumed;
    }
}

/* A manual clock stores the last epoch of each advance, and takes no numbers for the others. */
void silence_count(struct silence *s, const struct times *t, struct silence_epoch epoch)
{
    s->elapsed_ms = epoch.elapsed_ms;
    s->has_input = epoch.has_input;
    s->resumes = true;
    for (uint32_t i = 0; i < t->count && !s->has_resumed; i++) {
        s->resumes = s->resumes && has_heard_all(&t->marks[i]);
    }
    bool is_time = s->unsaved_ms + s->elapsed_ms >= silence_gap_ms(s->run_ms, s->quiet_ms);
    if (s->is_due || job_is_bounded(t->job) ||
        !(epoch.is_last || (is_time && !job_has_manual_clock(t->job)))) {
        return;
    }
    bool counts = false;
    for (uint32_t i = 0; i < t->count; i++) {
        counts = counts || is_counting(&t->marks[i]);
    }
    s->is_due = s->saves_idle = true;
    s->must_store = counts && !epoch.has_input && silence_is_awaited(t->job);
}

void silence_save(const struct silence *s, struct times *t)
{
    for (uint32_t i = 0; i < t->count && s->saves_idle; i++) {
        struct watermark *w = &t->marks[i];
        for (uint32_t k = 0; k < w->count; k++) {
            struct watermark_partition *p = &w->partitions[k];
            p->is_dirty = p->is_dirty || is_turning_idle(w, p);
        }
    }
}

void silence_record(const struct silence *s, struct past_batch *b)
{
    char flags = (char)((s->saves_idle && b->is_stored ? RECORD_SAVES : 0) |
                        (s->has_resumed ? 0 : RECORD_RESUMES));
    if (flags != 0) {
        past_add(b, PAST_SILENCE, 0, (struct slice){&flags, 1});
    }
}

void silence_committed(struct silence *s, bool is_stored)
{
    s->run_ms += s->elapsed_ms;
    s->quiet_ms = s->has_input ? 0 : s->quiet_ms + s->elapsed_ms;
    s->unsaved_ms = s->is_due ? 0 : s->unsaved_ms + s->elapsed_ms;
    s->has_resumed = s->has_resumed || s->resumes;
    s->saves_idle = s->saves_idle && !is_stored;
}
