#include "observe/web/showing.h"

#include "base/clock.h"
#include "base/lock.h"
#include "job/epoch/silence.h"
#include "job/start/outputs.h"
#include "pipeline/state/meta.h"

#define VALUE_BYTES_MAX ((size_t)4 * LIMIT_SERIES_BYTES * LIMIT_OUTPUTS_MAX)
#define LOG_BYTES_MIN   ((size_t)256 * KIB) /* that a log may have, however small the copy is */
#define LOG_COUNT_MAX   1024                /* entries, so that a start shows them quickly */

static void news_init(struct showing_news *n)
{
    *n = (struct showing_news){.has_copy = false};
    n->charts.max = n->series.max = n->log.max = VALUE_BYTES_MAX;
}

static void news_deinit(struct showing_news *n)
{
    buffer_deinit(&n->charts);
    buffer_deinit(&n->series);
    buffer_deinit(&n->log);
}

void showing_init(struct showing *s)
{
    *s = (struct showing){.begun_ms = clock_elapsed_us() / 1000};
    charts_init(&s->charts);
    series_sets_init(&s->series);
    news_init(&s->news);
    pthread_mutex_init(&s->work, NULL);
    pthread_mutex_init(&s->lock, NULL);
}

void showing_deinit(struct showing *s)
{
    charts_deinit(&s->charts);
    series_sets_deinit(&s->series);
    news_deinit(&s->news);
    pthread_mutex_destroy(&s->work);
    pthread_mutex_destroy(&s->lock);
}

static int64_t age_of(const struct showing *s)
{
    return s->begun_age_ms + clock_elapsed_us() / 1000 - s->begun_ms;
}

static struct store_key log_key(uint64_t index)
{
    struct store_key key = meta_key(META_SHOWN_LOG);
    bytes_put_u64(key.bytes + key.size, index);
    key.size += sizeof index;
    return key;
}

/* --- showing rows --- */

/* @return the output's place, or else the place that it would get */
static struct showing_output *place_of(struct showing *s, uint16_t number)
{
    struct showing_output *least = s->outputs;
    for (struct showing_output *o = s->outputs; o < s->outputs + SHOWING_OUTPUTS_MAX; o++) {
        if (o->number == number) {
            return o;
        }
        least = o->epoch < least->epoch ? o : least;
    }
    return least;
}

/* The lock is held. */
static void note_shown(struct showing *s, const struct publication *p)
{
    if (p != NULL && !p->is_unstored) {
        const struct manifest *m = p->manifest;
        *place_of(s, m->output) = (struct showing_output){m->output, m->epoch};
        s->rows_age_ms = age_of(s);
    }
}

/* `work` is held. @param last  the manifest that has just been shown; or NULL */
static void make_copy(struct showing *s, const struct publication *last)
{
    struct showing_news news;
    news_init(&news);
    news.has_copy = true;
    (void)!bytes_add_u64(&news.charts, 0);
    (void)!bytes_add_u64(&news.series, 0);
    charts_save(&s->charts, &news.charts);
    series_sets_save(&s->series, &news.series);
    s->copy_bytes = news.charts.size + news.series.size;
    s->log_bytes = s->log_count = 0;
    LOCKED(&s->lock);
    news_deinit(&s->news);
    s->news = news;
    s->copy_count++;
    s->copy_age_ms = age_of(s);
    note_shown(s, last);
}

static int add_bytes(void *into, struct slice bytes, struct error *e)
{
    (void)e;
    return buffer_append(into, bytes.data, bytes.size);
}

/* `work` is held. @return false: the log is full, or the rows cannot be read again */
static bool add_to_log(struct showing *s, const struct publication *p)
{
    const struct manifest *m = p->manifest;
    const struct graph_output *g = p->output->graph;
    size_t bytes_max = s->copy_bytes > LOG_BYTES_MIN ? s->copy_bytes : LOG_BYTES_MIN;
    OWNED_BUFFER settings = {.max = VALUE_BYTES_MAX};
    OWNED_BUFFER rows = {.max = VALUE_BYTES_MAX};
    if (s->log_count >= LOG_COUNT_MAX || s->log_bytes + m->byte_count > bytes_max ||
        settings_encode(&g->settings, &settings) != 0 ||
        manifest_rows_each(p->env->disk, m, p->path, add_bytes, &rows, NULL) != 0) {
        return false;
    }
    LOCKED(&s->lock);
    struct buffer *log = &s->news.log;
    size_t before = log->size;
    (void)!bytes_add_u8(log, series_sets_take(g));
    (void)!bytes_add_u8(log, m->is_keyed);
    (void)!bytes_add_u64(log, (uint64_t)m->time_ms);
    (void)!bytes_add_u64(log, (uint64_t)age_of(s));
    (void)!bytes_add_string(log, g->label, strlen(g->label));
    (void)!bytes_add_string(log, settings.data, settings.size);
    (void)!bytes_add_string(log, rows.data, rows.size);
    s->log_bytes += log->size - before;
    s->log_count++;
    note_shown(s, p);
    return true;
}

int showing_add(struct showing *s, const struct publication *p, struct error *e)
{
    LOCKED(&s->work);
    const struct showing_output *o = place_of(s, p->manifest->output);
    if (o->number == p->manifest->output && o->epoch >= p->manifest->epoch) {
        return 0;
    }
    int rc = series_sets_take(p->output->graph) ? series_sets_add(&s->series, p, 0, e)
                                                : charts_show(&s->charts, p, e);
    if (rc == 0 && !add_to_log(s, p)) {
        make_copy(s, p);
    }
    return rc;
}

static void copy_now(struct showing *s)
{
    LOCKED(&s->work);
    make_copy(s, NULL);
}

/* The age of series grows without any write. A kill must not make them young, or bring them back.
 */
void showing_follow(struct showing *s, const struct graph *g)
{
    if (series_sets_prune(&s->series, g)) {
        copy_now(s);
    }
    bool can_expire = series_sets_can_expire(&s->series, g);
    LOCKED(&s->lock);
    int64_t age_ms = age_of(s);
    int64_t gap_ms = silence_gap_ms(age_ms - s->begun_age_ms, age_ms - s->rows_age_ms);
    s->is_due = s->is_due || (can_expire ? age_ms - s->written_age_ms >= gap_ms : s->can_expire);
    s->can_expire = can_expire;
}

/* --- writing --- */

static void put_head(const struct showing *s, uint64_t stored_count, struct store_batch *batch)
{
    OWNED_BUFFER head = {.max = VALUE_BYTES_MAX};
    (void)!bytes_add_u64(&head, (uint64_t)age_of(s));
    (void)!bytes_add_u64(&head, (uint64_t)s->copy_age_ms);
    (void)!bytes_add_u64(&head, stored_count);
    for (const struct showing_output *o = s->outputs; o < s->outputs + SHOWING_OUTPUTS_MAX; o++) {
        if (o->epoch > 0) {
            (void)!bytes_add_u16(&head, o->number);
            (void)!bytes_add_u64(&head, o->epoch);
        }
    }
    meta_put(batch, meta_key(META_SHOWN_HEAD), buffer_slice(&head));
}

/* A write that seemed to fail may have added one more value. */
static void remove_log(uint64_t stored_count, struct store_batch *batch)
{
    for (uint64_t i = 0; i <= stored_count; i++) {
        meta_remove(batch, log_key(i));
    }
}

void showing_commit_into(struct showing *s, struct store_batch *batch)
{
    LOCKED(&s->lock);
    const struct showing_news *n = &s->news;
    bool has_news = n->has_copy || n->log.size > 0;
    s->in_batch.is_on = s->is_due || (has_news && store_batch_bytes(batch) > 0);
    if (!s->in_batch.is_on) {
        return;
    }
    uint64_t count = n->has_copy ? 0 : s->stored_count;
    if (n->has_copy) {
        remove_log(s->stored_count, batch);
        meta_put(batch, meta_key(META_CHARTS), buffer_slice(&n->charts));
        meta_put(batch, meta_key(META_SERIES), buffer_slice(&n->series));
    }
    if (n->log.size > 0) {
        meta_put(batch, log_key(count++), buffer_slice(&n->log));
    }
    put_head(s, count, batch);
    s->in_batch.copy_count = s->copy_count;
    s->in_batch.stored_count = count;
    s->in_batch.log_bytes = n->log.size;
}

void showing_committed(struct showing *s)
{
    LOCKED(&s->lock);
    if (!s->in_batch.is_on) {
        return;
    }
    s->in_batch.is_on = s->is_due = false;
    s->stored_count = s->in_batch.stored_count;
    s->written_age_ms = age_of(s);
    if (s->in_batch.copy_count == s->copy_count) { /* else a newer copy waits */
        s->news.has_copy = false;
        buffer_deinit(&s->news.charts);
        buffer_deinit(&s->news.series);
        buffer_drop(&s->news.log, s->in_batch.log_bytes);
    }
}

int showing_save(struct showing *s, const struct graph *g, const struct data_folder *d,
                 struct error *e)
{
    if (s->charts.version == 0 && s->series.count == 0 && !s->news.has_copy) {
        return 0;
    }
    OWNED_BATCH *batch = store_batch_create();
    (void)charts_prune(&s->charts, g);
    copy_now(s);
    outputs_note_shown(d->last.number, batch);
    showing_commit_into(s, batch);
    return store_write(d->store, batch, true, e);
}

/* --- a start --- */

/* @param from  out: reads `value`, which is empty if the store lacks the key */
static int find_value(struct store *store, struct store_key key, struct buffer *value,
                      struct reader *from, struct error *e)
{
    buffer_clear(value);
    int rc = meta_find(store, key, value, e);
    reader_init(from, value->size > 0 ? value->data : "", value->size);
    return rc < 0 ? rc : 0;
}

static void read_head(struct showing *s, struct reader *from)
{
    s->begun_age_ms = s->written_age_ms = s->rows_age_ms = (int64_t)reader_u64(from);
    s->copy_age_ms = (int64_t)reader_u64(from);
    s->stored_count = reader_u64(from);
    for (size_t i = 0; i < SHOWING_OUTPUTS_MAX && reader_left(from) > 0; i++) {
        s->outputs[i].number = reader_u16(from);
        s->outputs[i].epoch = reader_u64(from);
    }
}

static void show_entry(struct showing *s, struct reader *from, struct arena *arena)
{
    static const struct output_env env;
    bool is_metric = reader_u8(from) != 0;
    struct manifest m = {.is_keyed = reader_u8(from) != 0};
    m.time_ms = (int64_t)reader_u64(from);
    int64_t age_ms = s->begun_age_ms - (int64_t)reader_u64(from);
    struct slice name = reader_string(from);
    struct slice settings = reader_string(from);
    m.rows = reader_string(from);
    struct graph_output g = {.label = NULL};
    if (from->failed || !settings_decode(settings, arena, &g.settings)) {
        return;
    }
    OWNED char *label = memory_copy(name.data, name.size);
    g.label = g.target = label;
    struct output output = {.graph = &g};
    struct publication p = {.env = &env, .manifest = &m, .output = &output};
    (void)(is_metric ? series_sets_add(&s->series, &p, age_ms, NULL)
                     : charts_show(&s->charts, &p, NULL));
    s->log_count++;
}

static int show_log(struct showing *s, struct store *store, struct error *e)
{
    OWNED_BUFFER value = {.max = VALUE_BYTES_MAX};
    int rc = 0;
    for (uint64_t i = 0; i < s->stored_count && rc == 0; i++) {
        struct reader from;
        OWNED_ARENA arena = {0};
        rc = find_value(store, log_key(i), &value, &from, e);
        while (rc == 0 && reader_left(&from) > 0 && !from.failed) {
            show_entry(s, &from, &arena);
        }
        s->log_bytes += value.size;
    }
    return rc;
}

/* @param outdated  gets the removal of the copy, unless that is current */
static int load_copy(struct showing *s, const struct data_folder *d, enum meta_kind kind,
                     bool is_current, struct store_batch *outdated, struct error *e)
{
    OWNED_BUFFER value = {.max = VALUE_BYTES_MAX};
    struct reader from;
    int rc = find_value(d->store, meta_key(kind), &value, &from, e);
    if (rc != 0 || value.size == 0) {
        return rc;
    }
    if (reader_u64(&from) != d->last.number && !is_current) {
        meta_remove(outdated, meta_key(kind));
        return 0;
    }
    s->copy_bytes += value.size;
    if (kind == META_CHARTS) {
        charts_restore(&s->charts, &from);
    } else {
        series_sets_restore(&s->series, &from, s->begun_age_ms - s->copy_age_ms);
    }
    return 0;
}

/* What is outdated goes at once, because the next epoch would make it look current. */
int showing_restore(struct showing *s, const struct data_folder *d, struct error *e)
{
    OWNED_BUFFER value = {.max = VALUE_BYTES_MAX};
    OWNED_BATCH *outdated = store_batch_create();
    struct reader from;
    s->begun_ms = clock_elapsed_us() / 1000;
    int rc = find_value(d->store, meta_key(META_SHOWN_EPOCH), &value, &from, e);
    bool is_current = value.size > 0 && reader_u64(&from) == d->last.number;
    rc = rc == 0 ? find_value(d->store, meta_key(META_SHOWN_HEAD), &value, &from, e) : rc;
    if (rc == 0 && value.size > 0) {
        read_head(s, &from);
    }
    if (rc == 0 && value.size > 0 && !is_current) {
        remove_log(s->stored_count, outdated);
        meta_remove(outdated, meta_key(META_SHOWN_HEAD));
        memset(s->outputs, 0, sizeof s->outputs);
        s->stored_count = 0;
    }
    rc = rc == 0 ? load_copy(s, d, META_CHARTS, is_current, outdated, e) : rc;
    rc = rc == 0 ? load_copy(s, d, META_SERIES, is_current, outdated, e) : rc;
    rc = rc == 0 ? show_log(s, d->store, e) : rc;
    return rc == 0 && store_batch_bytes(outdated) > 0 ? store_write(d->store, outdated, true, e)
                                                      : rc;
}

struct catching_up {
    struct showing *showing;
    struct job *job;
};

/* Publishing meets a failure again, and reports it. */
static int show_waiting(void *context, const struct manifest *m)
{
    const struct catching_up *c = context;
    const struct manifest_ops *ops = manifest_ops_of(m);
    int rc = 0;
    for (uint32_t i = 0; i < c->job->output_count && ops->needs_web; i++) {
        struct output *o = c->job->outputs[i];
        if (o->number == m->output && o->ops->manifests[0] == ops) {
            OWNED char *path = manifest_find_file(o->env, m);
            struct publication p = {.env = o->env, .manifest = m, .path = path, .output = o};
            rc = manifest_rows_check(o->env->disk, m, path, NULL);
            rc = rc == 0 ? showing_add(c->showing, &p, NULL) : rc;
        }
    }
    return rc;
}

void showing_start(struct showing *s, struct job *job)
{
    bool has_old = charts_prune(&s->charts, job->graph);
    if (series_sets_prune(&s->series, job->graph) || has_old) {
        copy_now(s);
    }
    if (job->publisher_open) {
        (void)publisher_each(&job->publisher, show_waiting, &(struct catching_up){s, job});
    }
}
