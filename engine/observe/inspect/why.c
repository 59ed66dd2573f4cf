#include "observe/inspect/why.h"

#include "base/min_max.h"
#include "job/epoch/times_text.h"
#include "observe/inspect/growing.h"
#include "observe/inspect/troubles.h"
#include "pipeline/data/pack.h"
#include "pipeline/source/source_report.h"
#include "runtime/run/status.h"

static void pack_holder(const struct job *job, const struct watermark_partition *p,
                        struct buffer *into)
{
    static const char *const places[] = {[PARTITION_WAITS] = "waits",
                                         [PARTITION_IS_OPEN] = "is open",
                                         [PARTITION_ENDED] = "ended",
                                         [PARTITION_NOT_READY] = "not ready",
                                         [PARTITION_UNSEEN] = "not looked at"};
    OWNED char *name = times_name_partition(job, p->source, p->partition);
    pack_map(into, 4);
    pack_text(into, "name", name);
    pack_text(into, "place", places[p->progress]);
    pack_number(into, "seen", p->now.seen_ms == WATERMARK_NONE ? 0 : (double)p->now.seen_ms);
    pack_number(into, "idle_ms", (double)p->now.idle_ms);
}

/* Return the slowest of the partitions that this instance reads itself; or NULL.
 *
 * If brokers were slow in the last epoch, an entry of all shards stands for the partitions that a
 * source may not know. A paused instance does not ask again, so it prefers a known partition. */
static const struct watermark_partition *find_own_holder(const struct watermark *w, bool is_paused)
{
    const struct watermark_partition *slowest[SHARD_COUNT + LIMIT_SOURCES_MAX + 1];
    const struct watermark_partition *unknown = NULL;
    uint32_t count = watermark_slowest(w, SHARD_COUNT + LIMIT_SOURCES_MAX + 1, slowest);
    for (uint32_t i = 0; i < count; i++) {
        if (is_paused && slowest[i]->shards == SHARDS_ALL) {
            unknown = slowest[i];
        } else if (slowest[i]->source != WATERMARK_OTHER_SHARD) {
            return slowest[i];
        }
    }
    return unknown;
}

static void pack_event(const struct runner *r, uint32_t index, const struct watermark *w,
                       struct buffer *into)
{
    const struct job *job = &r->now->job;
    const struct graph_event *g = &job->graph->events[index];
    const struct watermark_partition *holder = watermark_holder(w);
    const struct watermark_partition *own =
        job->options.share != NULL ? find_own_holder(w, r->is_paused) : NULL;
    size_t begin = into->size;
    stats_pack_basis(job, w, into);
    pack_text(into, "event_time", job->graph->operators[g->operator_id].label);
    pack_number(into, "watermark", w->now_ms == WATERMARK_NONE ? 0 : (double)w->now_ms);
    pack_number(into, "max_delay_ms", (double)g->max_delay_ms);
    pack_number(into, "limit_ms", (double)g->idle_ms);
    if (g->is_told) {
        pack_number(into, "is_told", 1);
    } else if (holder != NULL) {
        pack_name(into, "holder");
        pack_holder(job, holder, into);
    }
    if (own != NULL) {
        pack_name(into, "own_holder");
        pack_holder(job, own, into);
    }
    pack_map_from(into, begin);
}

static void pack_lag(const struct driver *d, uint32_t index, struct buffer *into)
{
    const struct graph *g = d->job->graph;
    const struct graph_source *source = &g->sources[index];
    const struct catch_up *c = &d->commit.times.lags.now[index];
    uint64_t awaited = source->awaits & lags_loading(&d->commit.times.lags, d->job);
    struct source_count left = {0};
    source_count(d->job->sources[index], &left);
    pack_map(into, 11);
    pack_text(into, "source", g->operators[source->operator_id].label);
    pack_number(into, "behind_ms", (double)c->lag.after_ms);
    pack_number(into, "bytes", (double)left.bytes);
    pack_number(into, "messages", (double)left.lag);
    pack_number(into, "has_backlog", c->lag.has_backlog);
    pack_number(into, "is_limited", graph_is_limited(source));
    pack_number(into, "is_loading", c->lag.is_loading);
    pack_number(into, "is_empty", c->lag.is_empty && source->needs_rows);
    pack_number(into, "awaits_mark",
                (double)(table_marks_awaited(&d->commit.times.lags.marks) >> index & 1));
    pack_number(into, "holds_clock", lags_hold_clock(&d->commit.times.lags, d->job, index));
    pack_text(into, "awaits",
              awaited == 0 ? ""
                           : g->operators[g->sources[__builtin_ctzll(awaited)].operator_id].label);
}

static void pack_lags(const struct driver *d, struct buffer *into)
{
    const struct lags *l = &d->commit.times.lags;
    size_t begin = into->size;
    for (uint32_t i = 0; i < l->count; i++) {
        if (l->now[i].lag.has_backlog || l->now[i].lag.after_ms > 0) {
            pack_lag(d, i, into);
        }
    }
    pack_array_from(into, begin);
}

/* The stages whose rows wait for more than the watermark. */
static void pack_waits(const struct times *times, struct buffer *into)
{
    const struct graph *g = times->job->graph;
    size_t begin = into->size;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        const char *reason = settings_text(&g->stages[i].settings, "rows_wait");
        if (reason != NULL) {
            pack_map(into, 3);
            pack_text(into, "operator", graph_json_label(&g->operators[g->stages[i].operator_id]));
            pack_text(into, "reason", reason);
            pack_number(into, "complete_until", (double)max_i64(times_in_force(times, i), 0));
        }
    }
    pack_array_from(into, begin);
}

void inspect_why(struct runner *r, struct buffer *into)
{
    const struct job *job = &r->now->job;
    const struct times *times = &r->now->driver.commit.times;
    const struct epoch_report *last = &r->now->stats.last;
    const char *held_by = status_held_by(r);
    uint64_t waiting = r->now->job.publisher_open ? publisher_waiting(&r->now->job.publisher) : 0;
    OWNED_TROUBLES troubles;
    troubles_find(&troubles, r);
    pack_map(into, 11u + (r->cluster != NULL));
    if (r->cluster != NULL) {
        pack_text(into, "instance", job->options.share->instance);
    }
    pack_name(into, "troubles");
    troubles_pack(&troubles, into);
    growing_pack(r, into);
    pack_text(into, "paused", held_by == NULL ? "" : held_by);
    pack_number(into, "interval", (double)job->graph->options.batch_ms);
    pack_number(into, "scheduling_delay", (double)last->scheduling_us / 1e3);
    pack_number(into, "processing_delay", (double)last->processing_us / 1e3);
    pack_number(into, "unpublished", (double)waiting);
    pack_name(into, "behind");
    pack_lags(&r->now->driver, into);
    pack_name(into, "waits");
    pack_waits(times, into);
    pack_name(into, "event_times");
    pack_array(into, times->count);
    for (uint32_t i = 0; i < times->count; i++) {
        pack_event(r, i, &times->marks[i], into);
    }
}
