#include "runtime/run/growth/growth.h"

#include <math.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "base/hash.h"
#include "base/log.h"
#include "base/min_max.h"
#include "base/text.h"
#include "pipeline/stage/changes/ledger_note.h"
#include "pipeline/stage/stage.h"
#include "pipeline/state/store_folder.h"
#include "runtime/run/stats.h"

#define FILE_NAME      "GROWTH"
#define TIDY_STEPS     (7 * TREND_DAY_MS / TREND_STEP_MS)
#define FILE_VERSION   2
#define TRENDS_MAX     (LIMIT_STAGES_MAX + GROWTH_DISKS_MAX)
#define FILE_BYTES_MAX (sizeof(struct trend) * 2 * TRENDS_MAX)

/* Tests, trials and forks have no future, and a simulated disk has no size. */
static bool is_watched(const struct job *job)
{
    const struct mode *mode = &job->options.mode;
    return !job->data->in_memory && job->data->disk.ops == NULL &&
           mode->input == MODE_INPUT_SOURCES && mode->outputs == MODE_OUTPUTS_PUBLISHED &&
           mode->clock != MODE_CLOCK_VIRTUAL;
}

/* --- the trends, and their file: a hash of the rest, the version, steps, records, trends --- */

static struct trend *find_trend(const struct growth *g, uint64_t id)
{
    for (uint32_t i = 0; i < g->count; i++) {
        if (g->trends[i].id == id) {
            return &g->trends[i];
        }
    }
    return NULL;
}

static struct trend *add_trend(struct growth *g, uint64_t id)
{
    if (g->count == g->capacity) { /* a trend is large, and most jobs have few */
        g->trends = memory_grow(g->trends, ++g->capacity * sizeof *g->trends);
    }
    g->trends[g->count] = (struct trend){.id = id};
    return &g->trends[g->count++];
}

static void read_once(struct growth *g, const struct data_folder *data)
{
    if (g->is_read) {
        return;
    }
    g->is_read = true;
    struct error ignored;
    OWNED char *path = text_path(data->path, FILE_NAME);
    OWNED_BUFFER file = {.max = FILE_BYTES_MAX};
    if (disk_read(&disk_real, path, &file, &ignored) != 0 || file.size <= sizeof(uint64_t)) {
        return;
    }
    struct slice rest = slice_after(buffer_slice(&file), sizeof(uint64_t));
    struct reader in = reader_of(rest);
    if (bytes_get_u64(file.data) != hash_bytes(rest.data, rest.size) ||
        reader_u64(&in) != FILE_VERSION) {
        return;
    }
    g->step = (int64_t)reader_u64(&in);
    g->tidied_step = (int64_t)reader_u64(&in);
    g->records = g->saved_records = double_of_bits(reader_u64(&in));
    while (reader_left(&in) > 0 && !in.failed && g->count < TRENDS_MAX) {
        trend_decode(&in, add_trend(g, 0));
    }
}

/* The file is not synced: the hash shows what a power failure has left of it. */
static void save(struct growth *g, const struct data_folder *data)
{
    const uint64_t head[] = {0, FILE_VERSION, (uint64_t)g->step, (uint64_t)g->tidied_step,
                             double_bits(g->records)};
    OWNED_BUFFER file = {.max = FILE_BYTES_MAX};
    for (size_t i = 0; i < sizeof head / sizeof *head; i++) {
        (void)!bytes_add_u64(&file, head[i]);
    }
    for (uint32_t i = 0; i < g->count; i++) {
        trend_encode(&g->trends[i], &file);
    }
    struct slice rest = slice_after(buffer_slice(&file), sizeof(uint64_t));
    bytes_put_u64(file.data, hash_bytes(rest.data, rest.size));

    struct error e;
    struct disk_file f;
    OWNED char *path = text_path(data->path, FILE_NAME);
    OWNED char *temporary = text_path(data->path, FILE_NAME ".tmp");
    int rc = disk_open(&disk_real, temporary, DISK_CREATE, &f, &e);
    rc = rc == 0 ? disk_write(&disk_real, &f, file.data, file.size, 0, &e) : rc;
    disk_close(&disk_real, &f);
    if (rc != 0 || disk_rename(&disk_real, temporary, path, &e) != 0) {
        (void)disk_remove(&disk_real, temporary, &e);
    }
    g->saved_records = g->records;
}

void growth_close(struct growth *g, const struct data_folder *data)
{
    if (g->records != g->saved_records) {
        save(g, data);
    }
    memory_free(g->trends);
    *g = (struct growth){.is_read = false};
}

/* --- states --- */

/* Return how long the stage keeps an entry; 0: without a limit. api/stages.lua has the settings. */
static int64_t limit_of(const struct graph *g, const struct graph_stage *s)
{
    int64_t limit_ms = (int64_t)settings_count_or_zero(&s->settings, "bound_ms");
    int64_t delay_ms = 0;
    for (uint32_t i = 0; i < s->event_count; i++) {
        delay_ms = max_i64(delay_ms, g->events[s->events[i]].max_delay_ms);
    }
    return limit_ms == 0 ? 0 : limit_ms + delay_ms + s->behind_ms;
}

/* A state that begins empty, or gets another limit, gets a new trend. @return 0: no state */
static uint64_t id_of_state(const struct job *job, uint32_t stage)
{
    const struct graph_stage *s = &job->graph->stages[stage];
    if (!s->has_state) {
        return 0;
    }
    const struct identity *state = identity_find(&job->identities, IDENTITY_STATE, stage);
    const uint64_t parts[] = {job->data->store_id, state->number, state->history.born,
                              (uint64_t)limit_of(job->graph, s)};
    return hash_bytes(parts, sizeof parts) | 1;
}

/* @return false: the figures are only lower bounds */
static bool measure_state(const struct job *job, uint32_t stage, double figures[TREND_FIGURES])
{
    const struct identity *state = identity_find(&job->identities, IDENTITY_STATE, stage);
    const struct graph_stage *s = &job->graph->stages[stage];
    const struct stage_ops *ops = stage_ops_of(s);
    struct state_place at = {job->data->store, .operator_number = state->number};
    struct state_size size = {.kind = SIZE_AT_LEAST};
    int rc = state_size_closely(at.store, state->number, stats_layout_of(job, state), &size, NULL);
    struct stage_held held =
        ops->count_held != NULL ? ops->count_held(&at) : (struct stage_held){0};
    struct ledger_note ledgers = ledgers_measure(at.store, state->number, SHARDS_ALL);
    figures[TREND_ITEMS] = floor(size.entries) + (double)(held.records + ledgers.entries);
    figures[TREND_BYTES] = floor(size.bytes) + (double)(held.bytes + ledgers.bytes);
    return rc == 0 && size.kind != SIZE_AT_LEAST;
}

static const char *text_or_empty(const struct settings *s, const char *name)
{
    const char *text = settings_text(s, name);
    return text != NULL ? text : "";
}

bool growth_of_state(struct growth *g, const struct job *job, uint32_t stage,
                     struct state_growth *result)
{
    if (!is_watched(job)) {
        return false;
    }
    read_once(g, job->data);
    const struct graph_stage *s = &job->graph->stages[stage];
    const struct trend *t = s->has_state ? find_trend(g, id_of_state(job, stage)) : NULL;
    if (t == NULL || t->count == 0) {
        return false;
    }
    *result = (struct state_growth){
        .operator_id = s->operator_id,
        .only_grows = t->only_grows,
        .option = text_or_empty(&s->settings, "bound_option"),
        .advice = text_or_empty(&s->settings, "bound_advice"),
    };
    for (enum trend_figure f = 0; f < TREND_FIGURES; f++) {
        result->now[f] = t->samples[t->count - 1].figures[f];
        result->per_day[f] = trend_per_day(t, f);
    }
    return true;
}

static char *describe_bytes(double bytes)
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
    size_t unit = 0;
    for (; bytes >= KIB && unit + 1 < sizeof units / sizeof *units; unit++) {
        bytes /= KIB;
    }
    return text_format("%.4g %s", bytes < 100 ? round(bytes * 10) / 10 : round(bytes), units[unit]);
}

char *growth_describe_state(const struct state_growth *s)
{
    OWNED char *size = describe_bytes(s->now[TREND_BYTES]);
    OWNED char *more = describe_bytes(fmax(s->per_day[TREND_BYTES], 0));
    OWNED char *entries = s->per_day[TREND_ITEMS] >= 2
                              ? text_format("%.0f entries and ", s->per_day[TREND_ITEMS])
                              : memory_text("");
    return text_format("its state only grows: it has %.0f %s in %s, and gains %s%s a day; %s",
                       s->now[TREND_ITEMS], s->now[TREND_ITEMS] == 1 ? "entry" : "entries", size,
                       entries, more, s->advice);
}

static void sample_state(struct growth *g, const struct job *job, uint32_t stage,
                         struct trend_sample sample)
{
    uint64_t id = id_of_state(job, stage);
    struct trend *t = find_trend(g, id);
    t = t != NULL ? t : add_trend(g, id);
    bool was_named = t->only_grows;
    if (!measure_state(job, stage, sample.figures) && was_named) {
        return; /* it has outgrown what can be measured */
    }
    trend_add(t, &sample);
    trend_judge(t, limit_of(job->graph, &job->graph->stages[stage]));
    struct state_growth s;
    if (t->only_grows && !was_named && growth_of_state(g, job, stage, &s)) {
        OWNED char *text = growth_describe_state(&s);
        log_warn("%s: %s", job->graph->operators[s.operator_id].label, text);
    }
}

/* --- disks --- */

struct disks {
    struct disk_growth items[GROWTH_DISKS_MAX];
    dev_t devices[GROWTH_DISKS_MAX];
    uint32_t count;
};

static void add_disk(struct disks *all, const char *path, uint32_t operator_id)
{
    struct stat entry;
    struct statvfs disk;
    if (all->count == GROWTH_DISKS_MAX || stat(path, &entry) != 0) {
        return;
    }
    for (uint32_t i = 0; i < all->count; i++) {
        if (all->devices[i] == entry.st_dev) {
            return;
        }
    }
    if (statvfs(path, &disk) == 0 && disk.f_blocks > 0) {
        all->devices[all->count] = entry.st_dev;
        all->items[all->count++] = (struct disk_growth){
            .path = path,
            .operator_id = operator_id,
            .free = {[TREND_ITEMS] = disk.f_files > 0 ? (double)disk.f_favail : -1,
                     [TREND_BYTES] = (double)disk.f_bavail * (double)disk.f_frsize},
        };
    }
}

/* An output writes to a disk if its setting `file`, or else its target, is a path that exists. */
static void find_disks(const struct job *job, struct disks *all)
{
    all->count = 0;
    add_disk(all, job->data->path, 0);
    for (uint32_t i = 0; i < job->graph->output_count; i++) {
        const struct graph_output *o = &job->graph->outputs[i];
        const char *file = settings_text(&o->settings, "file");
        if (o->operator_id != 0) {
            add_disk(all, file != NULL ? file : o->target, o->operator_id);
        }
    }
}

/* The ids of disks are even. The data directory has many spellings, and may be moved. */
static uint64_t id_of_disk(const struct disk_growth *d)
{
    const char *name = d->operator_id == 0 ? "" : d->path;
    return hash_bytes(name, strlen(name)) & ~UINT64_C(1);
}

static void forecast(const struct growth *g, struct disk_growth *d)
{
    const struct trend *t = find_trend(g, id_of_disk(d));
    for (enum trend_figure f = 0; f < TREND_FIGURES; f++) {
        d->loss_per_day[f] = t == NULL || d->free[f] < 0 ? 0 : trend_loss_per_day(t, f);
        d->days[f] = d->loss_per_day[f] > 0 ? d->free[f] / d->loss_per_day[f] : (double)INFINITY;
    }
}

uint32_t growth_of_disks(struct growth *g, const struct job *job, struct disk_growth *results)
{
    struct disks all = {.count = 0};
    if (is_watched(job)) {
        read_once(g, job->data);
        find_disks(job, &all);
    }
    for (uint32_t i = 0; i < all.count; i++) {
        results[i] = all.items[i];
        forecast(g, &results[i]);
    }
    return all.count;
}

char *growth_describe_disk(const struct disk_growth *d)
{
    enum trend_figure f = d->days[TREND_ITEMS] < d->days[TREND_BYTES] ? TREND_ITEMS : TREND_BYTES;
    if (d->days[f] >= GROWTH_DISK_DAYS) {
        return NULL;
    }
    if (f == TREND_ITEMS) {
        return text_format("the disk of %s has no inodes left in %.1f days at this pace: %.0f are "
                           "free, and %.0f go each day. Delete files, or write fewer",
                           d->path, d->days[f], d->free[f], d->loss_per_day[f]);
    }
    OWNED char *left = describe_bytes(d->free[f]);
    OWNED char *loss = describe_bytes(d->loss_per_day[f]);
    return text_format("the disk of %s is full in %.1f days at this pace: %s are free, and %s go "
                       "each day. Free space, or bound what grows",
                       d->path, d->days[f], left, loss);
}

/* The warning comes again each day, because it gets more urgent. */
static void sample_disk(struct growth *g, struct disk_growth *d, struct trend_sample sample)
{
    struct trend *t = find_trend(g, id_of_disk(d));
    t = t != NULL ? t : add_trend(g, id_of_disk(d));
    bool is_new_day = t->count > 0 &&
                      t->samples[t->count - 1].at_ms / TREND_DAY_MS != sample.at_ms / TREND_DAY_MS;
    memcpy(sample.figures, d->free, sizeof sample.figures);
    trend_add(t, &sample);
    forecast(g, d);
    OWNED char *text = growth_describe_disk(d);
    if (text != NULL && (is_new_day || !t->only_grows)) {
        log_warn("%s", text);
    }
    t->only_grows = text != NULL;
}

/* --- sampling --- */

static bool is_present(const struct job *job, const struct disks *disks, uint64_t id)
{
    bool is_found = false;
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        is_found |= job->graph->stages[i].has_state && id_of_state(job, i) == id;
    }
    for (uint32_t i = 0; i < disks->count; i++) {
        is_found |= id_of_disk(&disks->items[i]) == id;
    }
    return is_found;
}

static void sample_all(struct growth *g, const struct job *job, int64_t now_ms)
{
    struct trend_sample sample = {.at_ms = now_ms, .records = g->records};
    struct disks disks;
    find_disks(job, &disks);
    for (uint32_t i = g->count; i-- > 0;) {
        if (!is_present(job, &disks, g->trends[i].id)) {
            memmove(&g->trends[i], &g->trends[--g->count], sizeof *g->trends);
        }
    }
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        if (job->graph->stages[i].has_state) {
            sample_state(g, job, i, sample);
        }
    }
    for (uint32_t i = 0; i < disks.count; i++) {
        sample_disk(g, &disks.items[i], sample);
    }
}

/* A store that has failed here fails the next commit too, which knows what to do. */
static void tidy_weekly(struct growth *g, struct store *store, int64_t step)
{
    struct error e;
    if (g->tidied_step == 0 || step < g->tidied_step) {
        g->tidied_step = step;
    } else if (step - g->tidied_step >= TIDY_STEPS) {
        g->tidied_step = step;
        if (store_folder_tidy(store, &e) != 0) {
            log_warn("the store could not be tidied: %s", e.message);
        }
        memory_give_back(&(int64_t){0});
    }
}

void growth_note(struct growth *g, const struct driver *d, const struct epoch_report *report)
{
    const struct job *job = d->job;
    if (!is_watched(job) || job->data->store == NULL) {
        return;
    }
    read_once(g, job->data);
    g->records += (double)report->records;
    int64_t step = trend_step_of(d->last.clock_ms);
    if (step == g->step) {
        return;
    }
    /* Most jobs with --once never run again, so the first run measures nothing. */
    if (g->step != 0 || !job_is_bounded(job)) {
        sample_all(g, job, d->last.clock_ms);
    }
    tidy_weekly(g, job->data->store, step);
    g->step = step;
    save(g, job->data);
}
