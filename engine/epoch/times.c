#include "epoch/times.h"

#include "state/keys.h"

#define RECORD_BYTES_MAX    64
#define PARTITION_KEY_BYTES 13 /* store_key_watermark_partition; an event time's own is shorter */

/* --- opening --- */

/* Iterate over the stored entries of the event times from `first` up to, not including, `last`. */
static struct store_iterator *iterate_events(const struct times *t, uint16_t first, uint16_t last)
{
    struct store_key from = store_key_watermark(first);
    struct store_key to = store_key_watermark(last);
    return store_iterate(t->job->data->store, STORE_META, store_key_slice(&from),
                         store_key_slice(&to));
}

static int load_partitions(struct times *t, uint32_t event, struct error *e)
{
    uint16_t number = t->numbers[event];
    OWNED_ITERATOR *i = iterate_events(t, number, (uint16_t)(number + 1));
    struct slice key;
    struct slice value;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &key, &value, e)) == 1) {
        struct watermark *w = &t->marks[event];
        rc = key.size == PARTITION_KEY_BYTES
                 ? watermark_partition_decode(w, bytes_get_u16(key.data + 3),
                                              bytes_get_u64(key.data + 5), value, e)
                 : watermark_decode(w, value, e);
    }
    return rc;
}

static bool is_in_script(const struct times *t, uint16_t number)
{
    for (uint32_t i = 0; i < t->count; i++) {
        if (t->numbers[i] == number) {
            return true;
        }
    }
    return false;
}

/* Stored windows may reach as far as the event time of a branch that was removed or renamed. */
static int load_gone(struct times *t, struct error *e)
{
    OWNED_ITERATOR *i = iterate_events(t, 0, UINT16_MAX);
    struct slice key;
    struct slice value;
    int rc = 0;
    while (rc >= 0 && (rc = store_next(i, &key, &value, e)) == 1) {
        bool is_mark = key.size != PARTITION_KEY_BYTES;
        if (is_mark && !is_in_script(t, bytes_get_u16(key.data + 1))) {
            struct watermark w;
            watermark_init(&w, &(struct watermark_options){0});
            rc = watermark_decode(&w, value, e);
            t->gone_ms = w.largest_ms > t->gone_ms ? w.largest_ms : t->gone_ms;
            watermark_deinit(&w);
        }
    }
    return rc;
}

int times_open(struct times *t, const struct job *job, struct error *e)
{
    const struct graph *g = job->graph;
    *t = (struct times){.job = job, .gone_ms = WATERMARK_NONE};
    int rc = 0;
    for (uint32_t i = 0; i < g->event_count && rc == 0; i++) {
        const struct graph_event *event = &g->events[i];
        struct watermark_options options = {event->max_delay_ms, event->idle_ms, job->options.once};
        watermark_init(&t->marks[i], &options);
        t->numbers[i] = identity_find(&job->identities, IDENTITY_EVENT, i)->number;
        t->count++;
        rc = load_partitions(t, i, e);
    }
    rc = rc == 0 ? load_gone(t, e) : rc;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        const struct graph_stage *s = &g->stages[i];
        t->sizes_ms += graph_stage_has_ends(s) ? window_longest_ms(&s->window) : 0;
    }
    return rc;
}

void times_follow(struct times *t, const struct times *before)
{
    for (uint32_t i = 0; i < t->count; i++) {
        for (uint32_t k = 0; k < before->count; k++) {
            if (t->numbers[i] == before->numbers[k]) {
                watermark_follow(&t->marks[i], &before->marks[k]);
            }
        }
    }
}

int times_reassign(struct times *t, struct exchange *x, struct error *e)
{
    int rc = 0;
    t->exchange = x;
    for (uint32_t i = 0; i < t->count && rc == 0; i++) {
        struct watermark_options options = t->marks[i].options;
        watermark_deinit(&t->marks[i]);
        watermark_init(&t->marks[i], &options);
        rc = x->ops->load_times(x, i, &t->marks[i], e);
    }
    return rc;
}

void times_close(struct times *t)
{
    for (uint32_t i = 0; i < t->count; i++) {
        watermark_deinit(&t->marks[i]);
    }
    t->count = 0;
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

static int64_t mark_of(const struct times *t, const struct stage_task *task, uint32_t event,
                       enum stage_watermark which)
{
    if (t->exchange == NULL) {
        return which == STAGE_WATERMARK_NEXT ? t->marks[event].next_ms : t->marks[event].now_ms;
    }
    return t->exchange->ops->watermark(t->exchange, task, event, which);
}

/* The minimum over the event times of the task's stage. */
static int64_t least_of(const struct times *t, const struct stage_task *task,
                        enum stage_watermark which)
{
    const struct graph_stage *s = &t->job->graph->stages[task->stage];
    int64_t least = s->event_count > 0 ? WATERMARK_END : WATERMARK_NONE;
    for (uint32_t i = 0; i < s->event_count; i++) {
        int64_t ms = lower(mark_of(t, task, s->events[i], which), s->behind_ms);
        least = ms < least ? ms : least;
    }
    return least;
}

/* The same of what records alone have earned. */
static int64_t least_earned(const struct times *t, const struct stage_task *task,
                            enum stage_watermark which)
{
    const struct graph_stage *s = &t->job->graph->stages[task->stage];
    int64_t least = least_of(t, task, which);
    for (uint32_t i = 0; i < s->event_count && t->exchange == NULL; i++) {
        const struct watermark *w = &t->marks[s->events[i]];
        int64_t ms = which == STAGE_WATERMARK_NEXT ? w->next_earned_ms : w->earned_ms;
        ms = lower(ms, s->behind_ms);
        least = ms < least ? ms : least;
    }
    return least;
}

int64_t times_in_force(const struct times *t, uint32_t stage)
{
    return least_of(t, &(struct stage_task){.stage = stage}, STAGE_WATERMARK_LATENESS);
}

void times_begin(struct times *t, const struct epoch *epoch, struct host_epoch *of)
{
    const struct graph *g = t->job->graph;
    for (uint32_t i = 0; i < t->count; i++) {
        watermark_abandon(&t->marks[i]);
    }
    for (uint32_t i = 0; i < g->stage_count; i++) {
        t->before_ms[i] = times_in_force(t, i);
        t->earned_ms[i] =
            least_earned(t, &(struct stage_task){.stage = i}, STAGE_WATERMARK_LATENESS);
    }
    t->is_advanced = false;
    t->closes_all = false;
    t->batch = (struct batch_times){.previous_ms = epoch->previous_ms, .time_ms = epoch->time_ms};
    of->watermarks = t->before_ms;
    of->earned = t->earned_ms;
}

struct found {
    struct watermark *mark;
    uint16_t source;
};

static void on_partition(void *context, uint64_t partition, enum watermark_progress place)
{
    const struct found *f = context;
    watermark_found(f->mark, f->source, partition, place);
}

static void find_partitions(struct times *t, uint32_t event, const struct range_list *ranges)
{
    const struct graph_event *g = &t->job->graph->events[event];
    for (uint32_t i = 0; i < g->source_count; i++) {
        const struct source *s = t->job->sources[g->sources[i]];
        struct found f = {&t->marks[event], s->store_id};
        for (uint32_t k = 0; k < ranges->count; k++) {
            const struct epoch_range *range = &ranges->items[k];
            if (range->source == s->store_id && range->to > range->from) {
                watermark_read(f.mark, s->store_id, range->partition);
            }
        }
        s->ops->each_partition(s, on_partition, &f);
    }
    if (t->exchange != NULL) {
        t->exchange->ops->add_reports(t->exchange, event, &t->marks[event]);
    }
}

static void take_seen(struct times *t, const struct host *h)
{
    for (uint32_t i = 0; i < h->times.seen_count; i++) {
        const struct host_seen *s = &h->times.seen[i];
        watermark_saw(&t->marks[s->event], t->job->sources[s->source]->store_id, s->partition,
                      s->time_ms);
    }
}

void times_advance(struct times *t, const struct pool *pool, const struct range_list *ranges,
                   int64_t elapsed_ms, bool closes_all)
{
    if (t->is_advanced) {
        return;
    }
    struct host *hosts[LIMIT_WORKERS_MAX];
    uint32_t host_count = pool_hosts(pool, hosts);
    for (uint32_t w = 0; w < host_count; w++) {
        take_seen(t, hosts[w]);
    }
    for (uint32_t i = 0; i < t->count; i++) {
        find_partitions(t, i, ranges);
        watermark_advance(&t->marks[i], elapsed_ms);
    }
    if (t->exchange != NULL) {
        t->exchange->ops->announce(t->exchange, t->marks, ranges->count > 0);
    }
    t->is_advanced = true;
    t->closes_all = closes_all;
    t->batch.ends = closes_all;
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

static void fill_event_windows(const struct times *t, const struct graph_stage *s,
                               struct stage_task *task)
{
    int64_t largest = t->gone_ms;
    for (uint32_t i = 0; i < s->event_count; i++) {
        int64_t seen = t->marks[s->events[i]].largest_ms;
        largest = seen > largest ? seen : largest;
    }
    int64_t stored_until_ms = largest == WATERMARK_NONE ? largest : largest + t->sizes_ms;
    int64_t next_ms = t->closes_all ? WATERMARK_END : least_of(t, task, STAGE_WATERMARK_NEXT);
    task->before_ms = window_scaled(&s->window, least_of(t, task, STAGE_WATERMARK_BEFORE));
    task->watermark_ms = window_scaled(&s->window, next_ms);
    task->final_ms = task->watermark_ms;
    /* In a cluster, records may arrive before the report of their times. */
    task->stored_until_ms =
        t->exchange != NULL ? WATERMARK_END : window_scaled(&s->window, stored_until_ms);
}

bool times_is_due(const struct times *t, int64_t every_ms)
{
    return every_ms == 0 || batch_window_end(&t->batch, every_ms) > 0;
}

void times_fill_task(const struct times *t, struct stage_task *task)
{
    const struct graph_stage *s = &t->job->graph->stages[task->stage];
    task->batch = t->batch;
    task->earned_before_ms = least_earned(t, task, STAGE_WATERMARK_BEFORE);
    task->earned_ms = least_earned(t, task, STAGE_WATERMARK_NEXT);
    task->is_due = times_is_due(t, s->every_ms);
    task->is_partial =
        s->input_every_ms > 0 && batch_window_is_partial(&t->batch, s->input_every_ms);
    if (s->is_by_batch) {
        fill_batch_windows(t, s, task);
    } else if (graph_stage_has_ends(s)) {
        fill_event_windows(t, s, task);
    } else {
        task->before_ms =
            s->has_windows ? WATERMARK_NONE : least_of(t, task, STAGE_WATERMARK_BEFORE);
        task->final_ms = WATERMARK_NONE;
        task->watermark_ms = t->closes_all && s->ends_with_input
                                 ? WATERMARK_END
                                 : least_of(t, task, STAGE_WATERMARK_NEXT);
        task->stored_until_ms = WATERMARK_END;
        task->largest_ms = least_of(t, task, STAGE_WATERMARK_NEXT);
        for (uint32_t i = 0; i < s->event_count; i++) {
            int64_t seen_ms = t->marks[s->events[i]].next_largest_ms;
            task->largest_ms = seen_ms > task->largest_ms ? seen_ms : task->largest_ms;
        }
    }
    if (s->is_endless) {
        task->watermark_ms = WATERMARK_NONE; /* the window never closes */
        task->idle_ms =
            s->event_count > 0 ? least_of(t, task, STAGE_WATERMARK_BEFORE) : task->clock_ms;
    }
}

void times_end_stages(struct times *t, const struct pool *pool)
{
    struct host *hosts[LIMIT_WORKERS_MAX];
    uint32_t host_count = pool_hosts(pool, hosts);
    for (uint32_t i = 0; i < t->job->graph->stage_count && t->closes_all; i++) {
        const struct graph_stage *s = &t->job->graph->stages[i];
        for (uint32_t w = 0; w < host_count && !s->is_endless; w++) {
            for (uint32_t k = 0; k < s->event_count; k++) {
                watermark_close(&t->marks[s->events[k]], hosts[w]->stages[i].window_end);
            }
        }
    }
}

/* --- the commit --- */

static int commit_one(struct times *t, uint32_t event, struct store_batch *batch)
{
    const struct watermark *w = &t->marks[event];
    uint16_t number = t->numbers[event];
    OWNED_BUFFER value = {.max = RECORD_BYTES_MAX};
    int rc = watermark_encode(w, &value);
    meta_put(batch, store_key_watermark(number), buffer_slice(&value));
    for (uint32_t i = 0; i < w->count; i++) {
        const struct watermark_partition *p = &w->partitions[i];
        char bytes[WATERMARK_PARTITION_BYTES];
        struct store_key key = store_key_watermark_partition(number, p->source, p->partition);
        if (!p->was_found) {
            meta_remove(batch, key);
        } else if (p->is_dirty) {
            watermark_partition_encode(p, bytes);
            meta_put(batch, key, (struct slice){bytes, sizeof bytes});
        }
    }
    return rc;
}

int times_commit_into(struct times *t, struct store_batch *batch)
{
    int rc = 0;
    for (uint32_t i = 0; i < t->count && rc == 0; i++) {
        if (t->exchange != NULL) {
            t->exchange->ops->commit_times(t->exchange, i, &t->marks[i], batch);
        } else {
            rc = commit_one(t, i, batch);
        }
    }
    return rc;
}

void times_committed(struct times *t, bool is_stored)
{
    for (uint32_t i = 0; i < t->count; i++) {
        watermark_committed(&t->marks[i], is_stored);
    }
}
