/* Tells the watermarks what an epoch has read from each partition, and advances them. */

#include "job/epoch/times.h"
#include "pipeline/data/sort.h"
#include "pipeline/source/source_past.h"
#include "pipeline/source/source_report.h"

/* A source that is back begins to deliver within this time. A long `idle` would hold everything
 * back for a source that has never brought anything. */
#define RETURN_MS_MAX 10000

struct found {
    struct watermark *mark;
    uint16_t source;
    bool is_live_test; /* a test adds batches one by one, and an empty batch means silence */
    bool is_copying;   /* as in struct catch_up */
};

static void on_partition(void *context, uint64_t partition, enum watermark_progress place)
{
    const struct found *f = context;
    place = f->is_copying ? PARTITION_WAITS : place;
    watermark_found(f->mark, f->source, partition, f->is_live_test ? PARTITION_ENDED : place);
}

/* With idle = "never" the source's own partitions wait for it. */
static void find_absence(struct times *t, uint32_t event, uint16_t source)
{
    const struct graph_event *g = &t->job->graph->events[event];
    const struct absence *a = absences_find(&t->outages.next, source);
    int64_t wait_ms = g->idle_ms == WATERMARK_NEVER || job_is_bounded(t->job) ? 0 : g->idle_ms;
    wait_ms = wait_ms < RETURN_MS_MAX ? wait_ms : RETURN_MS_MAX;
    watermark_found_absence(&t->marks[event], source, absence_effect(a, g->max_outage_ms, wait_ms));
    t->marks[event].next.passed_outages +=
        outages_is_passing(&t->outages, source, g->max_outage_ms);
}

static void find_partitions(struct times *t, uint32_t event, const struct range_list *ranges)
{
    const struct graph_event *g = &t->job->graph->events[event];
    bool is_live_test = job_reads_given(t->job) && !job_is_bounded(t->job);
    for (uint32_t i = 0; i < g->source_count; i++) {
        struct source *s = t->job->sources[g->sources[i]];
        struct found f = {&t->marks[event], s->store_id, is_live_test,
                          t->lags.next[s->index].is_copying};
        for (uint32_t k = 0; k < ranges->count && !is_live_test; k++) {
            const struct epoch_range *range = &ranges->items[k];
            if (range->source == s->store_id && range->to > range->from) {
                watermark_read(f.mark, s->store_id, range->partition);
            }
        }
        source_each_partition(s, on_partition, &f);
        if (source_has_lines(s)) {
            const struct settings *given = &t->job->graph->sources[g->sources[i]].settings;
            watermark_found_files(f.mark, s->store_id, settings_flag(given, "by_name"));
        }
        find_absence(t, event, s->store_id);
    }
}

static void note_more(void *context, uint64_t partition, enum watermark_progress place)
{
    bool *has_more = context;
    (void)partition;
    *has_more = *has_more || partition_has_more(place);
}

static void advance_one(struct times *t, uint32_t event, struct outages_epoch epoch)
{
    const struct graph_event *g = &t->job->graph->events[event];
    struct watermark *w = &t->marks[event];
    bool has_more = false;
    if (g->is_told) {
        source_each_partition(t->job->sources[g->sources[0]], note_more, &has_more);
    } else {
        find_partitions(t, event, &epoch.input->read);
    }
    if (t->exchange != NULL) {
        t->exchange->ops->add_reports(t->exchange, event, w);
    }
    if (g->is_told) {
        watermark_advance_told(w, has_more);
    } else {
        watermark_advance(w, epoch.elapsed_ms);
    }
}

struct chunk_times {
    const struct host_seen *seen;
    const struct host_times *of;
};

/* One worker reads a whole block, so the chunks of a block are in order in that worker's list. */
static int compare_chunks(const void *left, const void *right)
{
    const struct host_seen *a = ((const struct chunk_times *)left)->seen;
    const struct host_seen *b = ((const struct chunk_times *)right)->seen;
    if (a->order != b->order) {
        return a->order < b->order ? -1 : 1;
    }
    return a < b ? -1 : a > b;
}

static void take_seen(struct times *t, const struct chunk_times *chunk)
{
    const struct host_seen *s = chunk->seen;
    const struct host_time *times = s->count > 0 ? &chunk->of->each[s->first] : &s->largest;
    uint16_t source = t->job->sources[s->source]->store_id;
    if (s->is_note) {
        watermark_tell(&t->marks[s->event], source, s->partition, s->note);
        return;
    }
    if (s->partition == FEEDING_PARTITION || t->marks[s->event].options.is_told) {
        watermark_saw_aside(&t->marks[s->event], s->largest.ms, source);
        return;
    }
    for (uint32_t i = 0; i < s->count || i == 0; i++) {
        watermark_saw(&t->marks[s->event], &(struct watermark_record){
                                               times[i].ms, source, s->partition, times[i].offset});
    }
    watermark_count_ahead(&t->marks[s->event], s->ahead_count);
}

/* Pass the times that the workers saw to the watermarks, in the order of the input. */
static void take_all_seen(struct times *t, const struct pool *pool)
{
    struct host *hosts[LIMIT_WORKERS_MAX];
    uint32_t host_count = pool_hosts(pool, hosts);
    OWNED struct chunk_times *chunks = NULL;
    uint32_t count = 0;
    uint32_t capacity = 0;
    for (uint32_t w = 0; w < host_count; w++) {
        const struct host_times *of = &hosts[w]->times;
        for (uint32_t i = 0; i < of->seen_count; i++) {
            chunks = memory_room(chunks, count, &capacity, sizeof *chunks);
            chunks[count++] = (struct chunk_times){&of->seen[i], of};
        }
    }
    sort_array(chunks, count, sizeof *chunks, compare_chunks);
    for (uint32_t i = 0; i < count; i++) {
        take_seen(t, &chunks[i]);
    }
}

static void move_to(struct watermark *w, const struct times_given *given)
{
    watermark_stay(w);
    watermark_step(w, given->watermark_ms);
    w->next_earned_ms = given->earned_ms > w->earned_ms ? given->earned_ms : w->earned_ms;
}

/* The event time of a stage that its quiet ones follow: the slowest of those that are not quiet.
 * If all are quiet, it is the furthest. */
static const struct watermark *find_leader(const struct times *t, const uint32_t *events,
                                           uint32_t count)
{
    const struct watermark *slowest = NULL;
    const struct watermark *furthest = &t->marks[events[0]];
    for (uint32_t i = 0; i < count; i++) {
        const struct watermark *w = &t->marks[events[i]];
        if (!w->is_quiet && (slowest == NULL || watermark_reach(w) < watermark_reach(slowest))) {
            slowest = w;
        }
        furthest = watermark_reach(w) > watermark_reach(furthest) ? w : furthest;
    }
    return slowest != NULL ? slowest : furthest;
}

static void keep_together(struct times *t, const uint32_t *events, uint32_t count)
{
    if (count < 2) {
        return;
    }
    const struct watermark *leader = find_leader(t, events, count);
    int64_t reach_ms = watermark_reach(leader);
    for (uint32_t i = 0; i < count && reach_ms != WATERMARK_NONE; i++) {
        struct watermark *w = &t->marks[events[i]];
        if (w->is_quiet) {
            watermark_keep_up(w, reach_ms, leader->options.max_delay_ms);
        }
    }
}

/* A quiet stream holds no other stream back, as a quiet partition holds no other partition. */
static void pass_quiet_streams(struct times *t)
{
    const struct graph *g = t->job->graph;
    for (const struct graph_stage *s = g->stages; s < g->stages + g->stage_count; s++) {
        keep_together(t, s->events, s->ignores_clock ? 0 : s->event_count);
    }
    for (const struct graph_output *o = g->outputs; o < g->outputs + g->output_count; o++) {
        keep_together(t, o->events, o->event_count);
    }
}

void times_advance(struct times *t, const struct pool *pool, struct outages_epoch epoch,
                   bool closes_all)
{
    if (t->is_advanced) {
        return;
    }
    outages_advance(&t->outages, t->job, epoch);
    table_marks_take(&t->lags.marks, pool);
    lags_advance(&t->lags, t->job, epoch);
    take_all_seen(t, pool);
    for (uint32_t i = 0; i < t->count; i++) {
        advance_one(t, i, epoch);
        if (t->given[i].is_given) {
            move_to(&t->marks[i], &t->given[i]);
        }
    }
    pass_quiet_streams(t);
    if (t->exchange != NULL) {
        t->exchange->ops->announce(t->exchange, t->marks, epoch.input->read.count > 0);
    }
    t->is_advanced = true;
    t->closes_all = closes_all;
    t->batch.ends = closes_all;
}
