/* Loads the watermarks of a job from the store, and adds them to a commit. */
#include "job/epoch/times.h"
#include "pipeline/state/meta.h"

#define RECORD_BYTES_MAX 256

/* --- META "forgotten": for each state with times.forgotten_ms, its number u16 and that u64 --- */

#define FORGOTTEN_BYTES_MAX ((size_t)10 * LIMIT_STAGES_MAX)

static int load_forgotten(struct times *t, struct error *e)
{
    OWNED_BUFFER value = {.max = FORGOTTEN_BYTES_MAX};
    int rc = meta_find(t->job->data->store, meta_key(META_FORGOTTEN), &value, e);
    struct reader in;
    reader_init(&in, rc == 1 ? value.data : "", value.size);
    while (reader_left(&in) > 0 && !in.failed) {
        const struct identity *state =
            identity_numbered(&t->job->identities, IDENTITY_STATE, reader_u16(&in));
        int64_t ms = (int64_t)reader_u64(&in);
        if (!in.failed && state != NULL && state->is_present) {
            t->forgotten_ms[state->index] = ms;
        }
    }
    return rc < 0 ? rc : 0;
}

static void put_forgotten(const struct times *t, struct store_batch *batch)
{
    const struct job *job = t->job;
    OWNED_BUFFER value = {.max = FORGOTTEN_BYTES_MAX};
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        if (t->forgotten_ms[i] > 0) {
            (void)!bytes_add_u16(&value,
                                 identity_find(&job->identities, IDENTITY_STATE, i)->number);
            (void)!bytes_add_u64(&value, (uint64_t)t->forgotten_ms[i]);
        }
    }
    if (value.size > 0) {
        meta_put(batch, meta_key(META_FORGOTTEN), buffer_slice(&value));
    } else if (t->is_reset) {
        meta_remove(batch, meta_key(META_FORGOTTEN));
    }
}

/* --- opening --- */

static int load_partitions(struct times *t, uint32_t event, struct error *e)
{
    struct watermark *w = &t->marks[event];
    int rc = 0;
    FOR_EACH_META (m, t->job->data->store, META_WATERMARK, &rc, e) {
        if (bytes_get_u16(m.suffix.data) == t->numbers[event]) {
            rc = m.suffix.size == META_PARTITION_BYTES
                     ? watermark_partition_decode(w, bytes_get_u16(m.suffix.data + 2),
                                                  bytes_get_u64(m.suffix.data + 4), m.value, e)
                     : watermark_decode(w, m.value, e);
        }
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
    int rc = 0;
    FOR_EACH_META (m, t->job->data->store, META_WATERMARK, &rc, e) {
        if (m.suffix.size == sizeof(uint16_t) && !is_in_script(t, bytes_get_u16(m.suffix.data))) {
            OWNED_WATERMARK w = watermark_with((struct watermark_options){0});
            rc = watermark_decode(&w, m.value, e);
            t->gone_ms = w.largest_ms > t->gone_ms ? w.largest_ms : t->gone_ms;
        }
    }
    return rc;
}

int times_open(struct times *t, const struct job *job, struct error *e)
{
    const struct graph *g = job->graph;
    *t = (struct times){.job = job, .gone_ms = WATERMARK_NONE};
    int rc = outages_load(&t->outages, job->data->store, e);
    rc = rc == 0 ? lags_load(&t->lags, job, e) : rc;
    for (uint32_t i = 0; i < g->event_count && rc == 0; i++) {
        const struct graph_event *event = &g->events[i];
        struct watermark_options options = {event->max_delay_ms,    event->idle_ms,
                                            job_is_bounded(job),    event->max_jump_ms,
                                            job->options.keep_open, event->is_told};
        t->marks[i] = watermark_with(options);
        t->numbers[i] = identity_find(&job->identities, IDENTITY_EVENT, i)->number;
        t->count++;
        rc = load_partitions(t, i, e);
    }
    rc = rc == 0 ? load_gone(t, e) : rc;
    rc = rc == 0 ? load_forgotten(t, e) : rc;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        const struct graph_stage *s = &g->stages[i];
        t->sizes_ms += graph_stage_has_ends(s) ? window_longest_ms(&s->window) : 0;
    }
    return rc;
}

void times_follow(struct times *t, const struct times *before)
{
    t->is_reloaded = true;
    t->outages = before->outages;
    lags_follow(&t->lags, &before->lags);
    for (uint32_t i = 0; i < t->count; i++) {
        for (uint32_t k = 0; k < before->count; k++) {
            if (t->numbers[i] == before->numbers[k]) {
                watermark_follow(&t->marks[i], &before->marks[k]);
            }
        }
    }
}

int times_take_stored(struct times *t, struct error *e)
{
    int rc = load_gone(t, e);
    for (uint32_t i = 0; i < t->count && rc == 0; i++) {
        if (t->marks[i].largest_ms == WATERMARK_NONE && t->marks[i].now_ms == WATERMARK_NONE) {
            rc = watermark_load(&t->marks[i], t->job->data->store, t->numbers[i], e);
        }
    }
    return rc;
}

/* --- the clock of a cluster's instance, which no shard has ---
 *
 * META "clock_in_silence": for each event time its number u16, its watermark u64, the clock u64. */

#define CLOCKS_BYTES_MAX ((size_t)18 * LIMIT_EVENT_TIMES_MAX)

static void put_clocks(const struct times *t, struct store_batch *batch)
{
    OWNED_BUFFER value = {.max = CLOCKS_BYTES_MAX};
    for (uint32_t i = 0; i < t->count; i++) {
        (void)!bytes_add_u16(&value, t->numbers[i]);
        (void)!bytes_add_u64(&value, (uint64_t)t->marks[i].next_ms);
        (void)!bytes_add_u64(&value, (uint64_t)t->marks[i].next.clock_ms);
    }
    meta_put(batch, meta_key(META_CLOCK_IN_SILENCE), buffer_slice(&value));
}

/* If the watermark has moved since, other instances may have read records that ended the silence.
 */
static int load_clock(struct times *t, uint32_t event, struct error *e)
{
    struct watermark *w = &t->marks[event];
    OWNED_BUFFER value = {.max = CLOCKS_BYTES_MAX};
    int rc = meta_find(t->job->data->store, meta_key(META_CLOCK_IN_SILENCE), &value, e);
    struct reader in;
    reader_init(&in, rc == 1 ? value.data : "", value.size);
    while (reader_left(&in) > 0 && !in.failed) {
        uint16_t number = reader_u16(&in);
        int64_t watermark_ms = (int64_t)reader_u64(&in);
        int64_t clock_ms = (int64_t)reader_u64(&in);
        if (!in.failed && number == t->numbers[event] && watermark_ms == w->now_ms) {
            w->basis.clock_ms = w->next.clock_ms = clock_ms;
        }
    }
    return rc < 0 ? rc : 0;
}

int times_reassign(struct times *t, struct exchange *x, struct error *e)
{
    int rc = 0;
    t->exchange = x;
    for (uint32_t i = 0; i < t->count && rc == 0; i++) {
        struct watermark_options options = t->marks[i].options;
        int64_t clock_ms = t->marks[i].basis.clock_ms; /* the shards do not store clock_ms */
        watermark_deinit(&t->marks[i]);
        t->marks[i] = watermark_with(options);
        t->marks[i].basis.clock_ms = clock_ms;
        rc = x->ops->load_times(x, i, &t->marks[i], e);
        rc = rc == 0 && clock_ms == WATERMARK_NONE ? load_clock(t, i, e) : rc;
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
    if (t->exchange != NULL && t->count > 0) {
        put_clocks(t, batch);
    }
    if (t->job->changes.has_graph || t->is_reset) {
        put_forgotten(t, batch);
    }
    outages_commit_into(&t->outages, batch);
    lags_commit_into(&t->lags, batch);
    return rc;
}
