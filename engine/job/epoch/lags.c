#include "job/epoch/lags.h"

#include "base/log.h"
#include "base/text.h"
#include "pipeline/state/meta.h"

#define SAY_AFTER_MS   10000
#define LAGS_BYTES_MAX ((size_t)CATCH_UP_BYTES * LIMIT_SOURCES_MAX)

/* A new source may take the place of another one before a table. */
static bool feeds_earlier_state(const struct job *job, uint32_t source)
{
    bool feeds = false;
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        const struct graph_stage *s = &job->graph->stages[i];
        feeds = feeds || (s->has_state && (s->sources >> source & 1) != 0 &&
                          !identity_find(&job->identities, IDENTITY_STATE, i)->is_new);
    }
    return feeds;
}

int lags_load(struct lags *l, const struct job *job, struct error *e)
{
    OWNED_BUFFER value = {.max = LAGS_BYTES_MAX};
    int rc = meta_find(job->data->store, meta_key(META_LAGS), &value, e);
    l->is_stored = rc == 1;
    l->count = job->graph->source_count;
    for (uint32_t i = 0; i < l->count && rc >= 0; i++) {
        const struct identity *source = identity_find(&job->identities, IDENTITY_SOURCE, i);
        struct catch_up *c = &l->now[i];
        bool is_new_table = source->is_new && job->graph->sources[i].is_table;
        *c = (struct catch_up){.source = source->number,
                               .lag.is_loading = is_new_table,
                               .lag.is_empty = is_new_table && job->graph->cluster.count == 0 &&
                                               !feeds_earlier_state(job, i),
                               .clock_ms = job->data->last.clock_ms,
                               .is_new = source->is_new,
                               .is_starting = true,
                               .is_resuming = true};
        if (!catch_up_find(c, buffer_slice(&value))) {
            return error_set(e, MILL_ECORRUPT, "the record of the sources' lags is damaged");
        }
        l->next[i] = *c;
    }
    return rc < 0 ? rc : table_marks_load(&l->marks, job, e);
}

/* A source that was opened again has no mark. */
void lags_follow(struct lags *l, const struct lags *before)
{
    for (uint32_t i = 0; i < l->count; i++) {
        for (uint32_t k = 0; k < before->count; k++) {
            if (l->now[i].source == before->now[k].source) {
                l->now[i] = before->now[k];
                l->now[i].marked_ms = 0;
            }
        }
        l->next[i] = l->now[i];
    }
    table_marks_follow(&l->marks, &before->marks);
}

/* --- an epoch --- */

static bool is_overdue(const struct catch_up *c, const struct job *job)
{
    return c->waited_ms > job->graph->options.max_outage_ms;
}

/* Only the machine's clock can measure how long a peer takes. */
static struct catch_up_news ask_source(const struct job *job, const struct source *s,
                                       int64_t clock_ms, int64_t elapsed_ms)
{
    return (struct catch_up_news){
        .clock_ms = clock_ms,
        .elapsed_ms = elapsed_ms,
        .is_down = outages_ask(job, s) == PRESENCE_NONE,
        .hearing = job_is_bounded(job) || job_has_own_time(job) || source_has_ended(s)
                       ? SOURCE_LOOKS
                       : source_hearing(s),
        .has_own_clock = job_is_bounded(job),
    };
}

/* Whether a table is incomplete for as long as its source has had no record. */
static bool needs_first_row(const struct catch_up *c, const struct input *in, uint32_t source)
{
    const struct job *job = in->job;
    return job->graph->sources[source].needs_rows && c->lag.is_empty && c->lag.is_loading &&
           !is_overdue(c, job) && !in->has_end && !job_has_virtual_clock(job) &&
           !source_has_ended(job->sources[source]);
}

void lags_mark(struct lags *l, struct input *in, int64_t clock_ms, int64_t elapsed_ms)
{
    const struct job *job = in->job;
    /* The marks of an epoch's own records are known only when its input has ended. */
    l->unseen = table_marks_sources(&l->marks, MILL_TABLE_UNSEEN);
    l->awaited = table_marks_awaited(&l->marks);
    uint64_t unsure = in->has_end ? 0 : l->unseen | l->awaited;
    in->loading = in->unfinished = in->empty = 0;
    for (uint32_t i = 0; i < l->count && !job_captures(job); i++) {
        struct source *s = job->sources[i];
        struct catch_up *c = &l->now[i];
        if (c->marked_ms == 0) {
            c->marked_ms = clock_ms;
            source_mark(s);
        }
        if (!job->graph->sources[i].is_table || is_overdue(c, job)) {
            continue;
        }
        struct catch_up_news news = ask_source(job, s, clock_ms, elapsed_ms);
        bool is_loading = c->lag.is_loading || source_progress(s) == SOURCE_COPIES;
        bool is_unfinished = catch_up_may_lack_rows(c, &news) || (unsure >> i & 1) != 0;
        in->loading |= (uint64_t)(is_loading || (c->is_resuming && !news.is_down)) << i;
        in->unfinished |= (uint64_t)(is_loading && is_unfinished) << i;
        in->empty |= (uint64_t)needs_first_row(c, in, i) << i;
    }
}

/* A source may be at its end while the sender of its snapshot pauses. When the last row comes,
 * other partitions may still have rows, so the source is marked once more. */
static bool is_in_snapshot(const struct lags *l, uint32_t source, enum source_progress progress)
{
    uint64_t seen = l->unseen & ~table_marks_sources(&l->marks, MILL_TABLE_UNSEEN);
    uint64_t sources = l->awaited | table_marks_awaited(&l->marks);
    return ((sources | (progress == SOURCE_AT_END ? 0 : seen)) >> source & 1) != 0;
}

static void advance(struct lags *l, uint32_t source, struct outages_epoch epoch)
{
    const struct job *job = epoch.input->job;
    struct catch_up *c = &l->next[source];
    struct catch_up_news news =
        ask_source(job, job->sources[source], epoch.clock_ms, epoch.elapsed_ms);
    news.progress = input_progress(epoch.input, source);
    news.has_input = ranges_have_input(&epoch.input->read, c->source);
    news.has_records = (epoch.input->fed >> source & 1) != 0;
    news.expects_rows = (!epoch.input->has_end && is_in_snapshot(l, source, news.progress)) ||
                        (!news.has_records && needs_first_row(c, epoch.input, source));
    l->has_ended = l->has_ended && news.progress == SOURCE_AT_END;
    catch_up_advance(c, &news);
    if (is_overdue(c, job)) {
        table_marks_give_up(&l->marks, source);
    }
    if (job_has_virtual_clock(job)) { /* it stands while input waits */
        c->lag = (struct lag){.is_loading = c->lag.is_loading,
                              .was_loading = c->lag.was_loading,
                              .is_empty = c->lag.is_empty && !job_reads_given(job)};
    }
}

void lags_advance(struct lags *l, const struct job *job, struct outages_epoch epoch)
{
    l->has_ended = epoch.recorded == NULL && epoch.input->has_end;
    for (uint32_t i = 0; i < l->count; i++) {
        struct catch_up *c = &l->next[i];
        if (epoch.recorded == NULL && !job_captures(job)) {
            *c = l->now[i];
            advance(l, i, epoch);
            continue;
        }
        *c = (struct catch_up){.source = c->source, .clock_ms = epoch.clock_ms};
        if (epoch.recorded != NULL) { /* the journal has checksums */
            (void)catch_up_find(c, past_find(epoch.recorded, PAST_LAGS, 0));
        }
    }
}

struct lag lags_of_stage(const struct lags *l, const struct job *job, const struct graph_stage *s)
{
    int64_t own_ms = (int64_t)settings_count_or_zero(&s->settings, "max_outage_ms");
    struct lag sum = {0};
    for (uint32_t i = 0; i < l->count; i++) {
        if ((s->sources >> i & 1) != 0) {
            catch_up_add(&l->next[i], own_ms > 0 ? own_ms : job->graph->options.max_outage_ms,
                         &sum);
        }
        sum.is_empty = sum.is_empty || ((s->awaited >> i & 1) != 0 && l->next[i].lag.is_empty);
    }
    return sum;
}

uint64_t lags_loading(const struct lags *l, const struct job *job)
{
    uint64_t loading = 0;
    for (uint32_t i = 0; i < l->count; i++) {
        const struct catch_up *c = &l->now[i];
        bool is_behind = c->lag.is_loading || (c->is_resuming && job->graph->sources[i].is_table);
        loading |= (uint64_t)(is_behind && !is_overdue(c, job)) << i;
    }
    return loading;
}

bool lags_must_store(const struct lags *l)
{
    bool has_loaded = false;
    for (uint32_t i = 0; i < l->count; i++) {
        has_loaded = has_loaded || (l->now[i].lag.is_loading && !l->next[i].lag.is_loading);
    }
    return has_loaded || l->marks.is_changed;
}

bool lags_hold_clock(const struct lags *l, const struct job *job, uint32_t source)
{
    const struct graph *g = job->graph;
    bool holds = false;
    for (const struct graph_stage *s = g->stages; s < g->stages + g->stage_count; s++) {
        holds = holds || (s->goes_by_clock && (s->sources >> source & 1) != 0);
    }
    return holds && !is_overdue(&l->now[source], job);
}

bool lags_have_put_off(const struct lags *l)
{
    bool has = false;
    for (uint32_t i = 0; i < l->count; i++) {
        has = has || l->now[i].lag.before_ms > l->now[i].lag.after_ms;
    }
    return has;
}

/* --- the commit --- */

static struct slice encode(const struct lags *l, char bytes[LAGS_BYTES_MAX])
{
    size_t size = 0;
    for (uint32_t i = 0; i < l->count; i++) {
        if (!catch_up_is_done(&l->next[i])) {
            catch_up_encode(&l->next[i], bytes + size);
            size += CATCH_UP_BYTES;
        }
    }
    return (struct slice){bytes, size};
}

void lags_record(const struct lags *l, struct past_batch *b)
{
    char bytes[LAGS_BYTES_MAX];
    struct slice list = encode(l, bytes);
    if (list.size > 0) {
        past_add(b, PAST_LAGS, 0, list);
    }
}

void lags_commit_into(const struct lags *l, struct store_batch *batch)
{
    char bytes[LAGS_BYTES_MAX];
    struct slice list = encode(l, bytes);
    if (list.size > 0) {
        meta_put(batch, meta_key(META_LAGS), list);
    } else if (l->is_stored) {
        meta_remove(batch, meta_key(META_LAGS));
    }
    table_marks_commit_into(&l->marks, batch);
}

static void say_who_waits(const struct lags *l, const struct job *job, uint32_t table)
{
    const struct graph *g = job->graph;
    bool is_long =
        l->now[table].waited_ms < SAY_AFTER_MS && l->next[table].waited_ms >= SAY_AFTER_MS;
    if (is_long && (table_marks_awaited(&l->marks) >> table & 1) != 0) {
        log_info(
            "%s: alerts and joins wait for the row that is marked as the last of its snapshot; "
            "the job's max_outage ends the wait",
            g->operators[g->sources[table].operator_id].label);
    }
    for (uint32_t i = 0; i < l->count && is_long; i++) {
        if (((g->sources[i].awaits & lags_loading(l, job)) >> table & 1) != 0) {
            log_info("%s is not read until %s has %s, whose rows its events are joined "
                     "with; the job's max_outage ends the wait",
                     g->operators[g->sources[i].operator_id].label,
                     g->operators[g->sources[table].operator_id].label,
                     l->next[table].lag.is_empty ? "a record" : "caught up");
        }
    }
}

void lags_warn(const struct lags *l, const struct job *job)
{
    const struct graph *g = job->graph;
    uint64_t cut_short = l->has_ended ? table_marks_awaited(&l->marks) : 0;
    for (uint32_t i = 0; i < l->count; i++) {
        const char *label = g->operators[g->sources[i].operator_id].label;
        say_who_waits(l, job, i);
        if ((cut_short >> i & 1) != 0) {
            OWNED char *topic = text_format("snapshot of %s", label);
            log_warn_once(topic,
                          "%s: its input ends within a snapshot, so joins and alerts have gone on "
                          "with a part of its table; a job that keeps running waits for the rest",
                          label);
        }
        if (is_overdue(&l->now[i], job) || !is_overdue(&l->next[i], job)) {
            continue;
        }
        if (l->next[i].lag.is_loading) {
            log_warn("%s: its table is not complete after the job's max_outage, so joins and "
                     "alerts go on with the rows that it has; max_outage = \"forever\" waits",
                     label);
        } else if (lags_hold_clock(l, job, i)) {
            log_warn("%s: it has not caught up within the job's max_outage, so keys may expire or "
                     "fall silent while their records wait; max_outage = \"forever\" waits",
                     label);
        }
    }
}

void lags_committed(struct lags *l, bool is_stored)
{
    char bytes[LAGS_BYTES_MAX];
    l->is_stored = is_stored ? encode(l, bytes).size > 0 : l->is_stored;
    for (uint32_t i = 0; i < l->count; i++) {
        l->now[i] = l->next[i];
    }
    l->marks.is_changed = l->marks.is_changed && !is_stored;
}
