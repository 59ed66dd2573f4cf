#include "observe/inspect/series_sets.h"

#include "base/clock.h"
#include "base/kinds.h"
#include "base/lock.h"
#include "base/log.h"
#include "base/text.h"
#include "pipeline/output/outbox_rows.h"

#define ROWS_PER_LOCK 4096

struct series_set {
    char *shape;
    struct series series;
    struct series_figures figures;
};

static int64_t now_ms(void)
{
    return clock_elapsed_us() / 1000;
}

void series_sets_init(struct series_sets *all)
{
    *all = (struct series_sets){.count = 0};
    pthread_mutex_init(&all->lock, NULL);
}

static void remove_set(struct series_sets *all, uint32_t index)
{
    memory_free(all->sets[index].shape);
    series_deinit(&all->sets[index].series);
    all->sets[index] = all->sets[--all->count];
}

void series_sets_deinit(struct series_sets *all)
{
    while (all->count > 0) {
        remove_set(all, 0);
    }
    memory_free(all->sets);
    pthread_mutex_destroy(&all->lock);
}

bool series_sets_take(const struct graph_output *output)
{
    return kind_can(output->kind, CAPABILITY_SHOWS_METRICS);
}

static struct series_set *add_set(struct series_sets *all, struct slice shape)
{
    all->sets = memory_room(all->sets, all->count, &all->capacity, sizeof *all->sets);
    struct series_set *set = &all->sets[all->count++];
    *set = (struct series_set){.shape = memory_copy(shape.data, shape.size)};
    series_init(&set->series);
    return set;
}

/* @return valid while the lock is held */
static struct series_set *set_of(struct series_sets *all, const struct graph_output *output)
{
    const char *shape = settings_text(&output->settings, "shape");
    for (uint32_t i = 0; i < all->count; i++) {
        if (strcmp(all->sets[i].shape, shape) == 0) {
            return &all->sets[i];
        }
    }
    return add_set(all, slice_of(shape));
}

static bool has_shape(const struct graph *g, const char *shape)
{
    for (const struct graph_output *o = g->outputs; o < g->outputs + g->output_count; o++) {
        if (series_sets_take(o) && strcmp(settings_text(&o->settings, "shape"), shape) == 0) {
            return true;
        }
    }
    return false;
}

bool series_sets_prune(struct series_sets *all, const struct graph *g)
{
    LOCKED(&all->lock);
    uint32_t before = all->count;
    for (uint32_t i = all->count; i-- > 0;) {
        if (!has_shape(g, all->sets[i].shape)) {
            remove_set(all, i);
        }
    }
    return all->count < before;
}

static struct series_rules rules_of(const struct graph_output *output)
{
    return (struct series_rules){
        .count_max = settings_count(&output->settings, "max_series"),
        .expire_ms = (int64_t)settings_count(&output->settings, "expire_ms"),
        .keeps_newest = strcmp(settings_text(&output->settings, "keep"), "newest") == 0,
    };
}

/* --- adding --- */

/* @return as outbox_rows_next */
static int add_some(struct series_sets *all, const struct publication *p, struct outbox_rows *rows,
                    struct series_row *row, int64_t age_ms, struct error *e)
{
    LOCKED(&all->lock);
    struct series_set *set = set_of(all, p->output->graph);
    struct series_rules rules = rules_of(p->output->graph);
    int64_t time_ms = now_ms() - age_ms;
    struct slice bytes;
    int rc = 1;
    series_expire(&set->series, &rules, time_ms);
    for (int i = 0; i < ROWS_PER_LOCK && (rc = outbox_rows_next(rows, &bytes, e)) == 1; i++) {
        if (series_row_read(row, bytes, p->manifest->is_keyed)) {
            set->figures.over_limit += !series_add(&set->series, row, &rules, time_ms);
        }
        set->figures.wrong += row->fault_count;
        set->figures.fault = row->fault_count > 0 ? row->fault : set->figures.fault;
    }
    if (rc != 1) {
        series_end_batch(&set->series, &rules, time_ms);
    }
    return rc;
}

static void warn(const struct graph_output *output, const char *reason)
{
    OWNED char *topic = text_format("%s %s", output->target, reason);
    log_warn_once(topic, "%s: the metric %s leaves out values: %s", output->label,
                  settings_text(&output->settings, "name"), reason);
}

int series_sets_add(struct series_sets *all, const struct publication *p, int64_t age_ms,
                    struct error *e)
{
    const struct graph_output *output = p->output->graph;
    struct outbox_rows rows;
    struct series_row row;
    series_row_init(&row, &output->settings);
    int rc = outbox_rows_open(&rows, p, e);
    for (rc = rc < 0 ? rc : 1; rc == 1;) {
        rc = add_some(all, p, &rows, &row, age_ms, e);
    }
    outbox_rows_close(&rows);
    series_row_deinit(&row);
    struct series_figures figures = series_sets_figures(all, output);
    if (figures.wrong > 0) {
        warn(output, figures.fault);
    }
    if (figures.over_limit > 0) {
        warn(output, SERIES_OVER_LIMIT);
    }
    return rc;
}

/* --- reading --- */

static struct series_set *fresh_set_of(struct series_sets *all, const struct graph_output *output)
{
    struct series_set *set = set_of(all, output);
    struct series_rules rules = rules_of(output);
    series_expire(&set->series, &rules, now_ms());
    return set;
}

struct series_figures series_sets_figures(struct series_sets *all,
                                          const struct graph_output *output)
{
    LOCKED(&all->lock);
    struct series_set *set = fresh_set_of(all, output);
    set->figures.series = set->series.count;
    return set->figures;
}

void series_sets_write(struct series_sets *all, const struct graph *g, struct buffer *into)
{
    LOCKED(&all->lock);
    for (const struct graph_output *o = g->outputs; o < g->outputs + g->output_count; o++) {
        if (series_sets_take(o)) {
            const char *name = settings_text(&o->settings, "name");
            (void)!buffer_printf(into, "# HELP %s %s\n# TYPE %s %s\n", name,
                                 settings_text(&o->settings, "help"), name,
                                 text_ends_with(name, "_total") ? "counter" : "gauge");
            series_write(&fresh_set_of(all, o)->series, name, into);
        }
    }
}

bool series_sets_can_expire(struct series_sets *all, const struct graph *g)
{
    LOCKED(&all->lock);
    bool can = false;
    for (const struct graph_output *o = g->outputs; o < g->outputs + g->output_count; o++) {
        can = can || (series_sets_take(o) && rules_of(o).expire_ms > 0 &&
                      fresh_set_of(all, o)->series.count > 0);
    }
    return can;
}

/* --- the stored form --- */

void series_sets_save(struct series_sets *all, struct buffer *into)
{
    LOCKED(&all->lock);
    for (uint32_t i = 0; i < all->count; i++) {
        const struct series_set *set = &all->sets[i];
        (void)!bytes_add_string(into, set->shape, strlen(set->shape));
        series_save(&set->series, now_ms(), into);
    }
}

void series_sets_restore(struct series_sets *all, struct reader *from, int64_t age_ms)
{
    LOCKED(&all->lock);
    while (reader_left(from) > 0 && !from->failed) {
        struct slice shape = reader_string(from);
        if (!from->failed) {
            series_restore(&add_set(all, shape)->series, now_ms() - age_ms, from);
        }
    }
}
