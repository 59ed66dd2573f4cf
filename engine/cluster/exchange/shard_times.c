#include "cluster/exchange/shard_times.h"

#include "base/min_max.h"
#include "base/text.h"
#include "job/epoch/silence.h"
#include "pipeline/source/source_cluster.h"
#include "pipeline/stage/stage.h"
#include "pipeline/state/shard_notes.h"

/* @return the partition's source; NULL: no source of this instance has the partition */
static const struct source *locate(const struct job *job, const struct watermark_partition *p,
                                   struct source_spot *at)
{
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        const struct source *s = job->sources[i];
        if (s->store_id == p->source && s->ops->cluster->locate(s, p->partition, at)) {
            return s;
        }
    }
    return NULL;
}

char *shard_times_name_note(const struct job *job, uint32_t event, uint32_t source,
                            const char *topic, int32_t partition)
{
    return text_format("time\n%s\n%s\n%s-%d",
                       identity_origin(identity_find(&job->identities, IDENTITY_EVENT, event)),
                       identity_origin(identity_find(&job->identities, IDENTITY_SOURCE, source)),
                       topic, partition);
}

/* --- notes --- */

struct loading {
    const struct job *job;
    uint32_t event;
    struct watermark *mark;
    const struct source *source;
    int rc;
    struct error *error;
};

static void load_partition(void *context, uint64_t partition, enum watermark_progress place)
{
    struct loading *l = context;
    struct source_spot at;
    (void)place;
    if (l->rc != 0 || !l->source->ops->cluster->locate(l->source, partition, &at)) {
        return;
    }
    OWNED char *name =
        shard_times_name_note(l->job, l->event, l->source->index, at.topic, at.number);
    OWNED_BUFFER note = {.max = SIZE_MAX};
    l->rc = shard_note_find(l->job->data->store, at.shard, name, &note, l->error);
    if (l->rc == 1) {
        l->rc = watermark_partition_decode(l->mark, l->source->store_id, partition,
                                           buffer_slice(&note), l->error);
    }
}

int shard_times_load(const struct job *job, const struct watermark_exchange *x, uint32_t event,
                     struct watermark *w, struct error *e)
{
    const struct graph_event *g = &job->graph->events[event];
    struct loading l = {job, event, w, .error = e};
    for (uint32_t i = 0; i < g->source_count; i++) {
        l.source = job->sources[g->sources[i]];
        l.source->ops->each_partition(l.source, load_partition, &l);
    }
    watermark_exchange_resume(x, event, w);
    return l.rc;
}

void shard_times_commit_into(const struct job *job, uint32_t event, const struct watermark *w,
                             struct store_batch *batch)
{
    for (uint32_t i = 0; i < w->count; i++) {
        const struct watermark_partition *p = &w->partitions[i];
        struct source_spot at;
        const struct source *s = p->is_dirty && p->was_found ? locate(job, p, &at) : NULL;
        if (s != NULL) {
            char note[WATERMARK_PARTITION_BYTES];
            OWNED char *name = shard_times_name_note(job, event, s->index, at.topic, at.number);
            /* All versions read the short form, but it lacks the reach that a note has told. */
            size_t size = w->options.is_told ? sizeof note : WATERMARK_PARTITION_SHORT_BYTES;
            watermark_partition_encode(p, note);
            shard_note_put(batch, at.shard, name, (struct slice){note, size});
        }
    }
}

/* --- announcing --- */

/* Partitions that a source has not found yet may belong to any of its shards. */
static void set_shards(const struct job *job, struct watermark *w)
{
    for (uint32_t i = 0; i < w->count; i++) {
        struct watermark_partition *p = &w->partitions[i];
        struct source_spot at;
        if (p->source != WATERMARK_OTHER_SHARD) {
            p->shards = locate(job, p, &at) != NULL ? 1u << at.shard : SHARDS_ALL;
        }
    }
}

static bool has_own_partitions(const struct watermark *w)
{
    for (uint32_t i = 0; i < w->count; i++) {
        if (w->partitions[i].source != WATERMARK_OTHER_SHARD && w->partitions[i].was_found) {
            return true;
        }
    }
    return false;
}

/* Whether a stage has a result in a window that ends after from_ms, and not after to_ms. */
static bool closes_between(const struct job *job, uint32_t stage, int64_t from_ms, int64_t to_ms)
{
    const struct graph_stage *s = &job->graph->stages[stage];
    const struct window_shape *w = &s->window;
    int64_t end_ms = window_open_from(w, window_scaled(w, to_ms));
    if (end_ms <= window_open_from(w, window_scaled(w, from_ms))) {
        return false;
    }
    /* Groups of changing rows are stored by their ends, and panes by their scaled starts. */
    return s->reads_changes
               ? silence_finds_entries(job, stage, from_ms + 1, window_time(w, end_ms) + 1)
               : silence_finds_entries(job, stage, window_needed_from(w, window_scaled(w, from_ms)),
                                       end_ms);
}

/* Return the time between from_ms and to_ms to which a stage needs the watermark to step.
 * @return WATERMARK_NONE: the stage needs no step */
static int64_t find_end(const struct job *job, uint32_t stage, int64_t from_ms, int64_t to_ms)
{
    const struct graph_stage *s = &job->graph->stages[stage];
    if (!s->has_windows || s->window.kind == WINDOW_SESSION) {
        return silence_finds_entries(job, stage, from_ms, to_ms + 1) ? to_ms : WATERMARK_NONE;
    }
    if (!closes_between(job, stage, from_ms, to_ms)) {
        return WATERMARK_NONE;
    }
    /* The clock may have passed empty windows after the last result. They must stay open. */
    int64_t end_ms = to_ms;
    while (end_ms - from_ms > 1) {
        int64_t middle_ms = from_ms + (end_ms - from_ms) / 2;
        if (closes_between(job, stage, middle_ms, to_ms)) {
            from_ms = middle_ms;
        } else {
            end_ms = middle_ms;
        }
    }
    return end_ms;
}

/* Watermarks are sent before stages close by them. So the store tells whether the clock has reached
 * an end, and an instance that has nothing to close follows the other instances. */
static void follow_clock(const struct job *job, const struct watermark_exchange *x, uint32_t event,
                         struct watermark *w)
{
    int64_t from_ms = w->next_ms;
    int64_t reach_ms = watermark_reach(w);
    for (uint32_t i = 0; i < job->graph->stage_count && reach_ms > from_ms; i++) {
        const struct graph_stage *s = &job->graph->stages[i];
        if (silence_affects(s) && graph_stage_goes_by(s, event) && reach_ms > s->behind_ms) {
            int64_t end_ms = find_end(job, i, from_ms > s->behind_ms ? from_ms - s->behind_ms : 0,
                                      reach_ms - s->behind_ms);
            watermark_step(w, end_ms + s->behind_ms);
        }
    }
    if (w->next.runs_alone || reach_ms > from_ms) {
        int64_t furthest_ms = watermark_exchange_furthest(x, event);
        watermark_step(w, w->options.is_told ? min_i64(furthest_ms, reach_ms) : furthest_ms);
    }
}

void shard_times_announce(const struct job *job, struct watermark_exchange *x,
                          struct watermark *marks, bool has_records, bool held_sources)
{
    const struct graph *g = job->graph;
    bool waits = !has_records && silence_is_awaited(job);
    for (uint32_t i = 0; i < g->stage_count && has_records; i++) {
        waits = waits || silence_affects(&g->stages[i]);
    }
    for (uint32_t i = 0; i < g->event_count; i++) {
        set_shards(job, &marks[i]);
        if (held_sources && has_own_partitions(&marks[i])) {
            watermark_stay(&marks[i]); /* an idle partition may have new records */
        }
        follow_clock(job, x, i, &marks[i]);
    }
    watermark_exchange_announce(x, marks, waits);
}
