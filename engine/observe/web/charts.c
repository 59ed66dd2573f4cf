#include "observe/web/charts.h"

#include "base/kinds.h"
#include "base/lock.h"
#include "base/log.h"
#include "observe/web/chart.h"
#include "pipeline/output/outbox_rows.h"

#define SETTINGS_MAX 32 /* a chart has fewer */

void charts_init(struct charts *b)
{
    *b = (struct charts){.version = 0};
    pthread_mutex_init(&b->lock, NULL);
}

static void clear(struct charts_slot *place)
{
    if (place->chart != NULL) {
        chart_destroy(place->chart);
        arena_deinit(&place->arena);
        buffer_deinit(&place->json);
    }
    *place = (struct charts_slot){.version = 0};
}

void charts_deinit(struct charts *b)
{
    for (size_t i = 0; i < LIMIT_OUTPUTS_MAX; i++) {
        clear(&b->places[i]);
    }
    pthread_mutex_destroy(&b->lock);
}

/* @param room  has space for SETTINGS_MAX settings */
static struct settings identity_of(const struct settings *all, struct setting *room)
{
    struct settings rest = {.items = room};
    for (uint32_t i = 0; i < all->count && rest.count < SETTINGS_MAX; i++) {
        const char *name = all->items[i].name;
        if (strcmp(name, "threshold") != 0 && strcmp(name, "if_off") != 0) {
            room[rest.count++] = all->items[i];
        }
    }
    return rest;
}

static struct charts_slot *find(struct charts *b, const struct settings *all)
{
    struct setting room[SETTINGS_MAX];
    struct settings settings = identity_of(all, room);
    for (size_t i = 0; i < LIMIT_OUTPUTS_MAX; i++) {
        if (b->places[i].version > 0 && settings_are_equal(&b->places[i].settings, &settings)) {
            return &b->places[i];
        }
    }
    return NULL;
}

/* When earlier scripts have used up all places, the chart that was quiet for longest gives way. */
static struct charts_slot *make_slot(struct charts *b, const struct settings *all)
{
    struct setting room[SETTINGS_MAX];
    struct settings settings = identity_of(all, room);
    LOCKED(&b->lock);
    struct charts_slot *place = b->places;
    for (size_t i = 1; i < LIMIT_OUTPUTS_MAX; i++) {
        place = b->places[i].version < place->version ? &b->places[i] : place;
    }
    clear(place);
    place->settings = settings_copy(&settings, &place->arena);
    place->chart = chart_create(&place->settings);
    return place;
}

static void post(struct charts *b, struct charts_slot *place, const char *label)
{
    struct buffer json = {.max = 2 * LIMIT_CHART_BYTES};
    const char *fault = chart_write(place->chart, &json);
    if (fault != NULL) {
        const char *title = settings_text(&place->settings, "title");
        log_warn_once(title, "%s: the chart \"%s\" leaves out rows: %s", label, title, fault);
    }
    LOCKED(&b->lock);
    buffer_deinit(&place->json);
    place->json = json;
    place->version = ++b->version;
}

int charts_show(struct charts *b, const struct publication *p, struct error *e)
{
    const struct graph_output *output = p->output->graph;
    struct charts_slot *place = find(b, &output->settings); /* no other thread changes places */
    place = place != NULL ? place : make_slot(b, &output->settings);
    struct outbox_rows rows;
    struct slice row;
    int rc = outbox_rows_open(&rows, p, e);
    while (rc >= 0 && (rc = outbox_rows_next(&rows, &row, e)) == 1) {
        chart_add(place->chart, row, p->manifest->is_keyed, p->manifest->time_ms);
    }
    outbox_rows_close(&rows);
    post(b, place, output->label);
    return rc;
}

bool charts_write(struct charts *b, const struct graph *g, uint64_t *version, struct buffer *into)
{
    LOCKED(&b->lock);
    bool has_any = false;
    (void)!buffer_append_text(into, "[");
    for (const struct graph_output *o = g->outputs; o < g->outputs + g->output_count; o++) {
        const struct charts_slot *place = find(b, &o->settings);
        if (place != NULL && place->version > *version) {
            (void)!buffer_append_text(into, has_any ? "," : "");
            (void)!buffer_append(into, place->json.data, place->json.size);
            has_any = true;
        }
    }
    (void)!buffer_append_text(into, "]");
    *version = b->version;
    return has_any;
}

bool charts_prune(struct charts *b, const struct graph *g)
{
    LOCKED(&b->lock);
    bool is_used[LIMIT_OUTPUTS_MAX] = {false};
    for (const struct graph_output *o = g->outputs; o < g->outputs + g->output_count; o++) {
        const struct charts_slot *place = find(b, &o->settings);
        if (place != NULL) {
            is_used[place - b->places] = true;
        }
    }
    bool has_any = false;
    for (size_t i = 0; i < LIMIT_OUTPUTS_MAX; i++) {
        if (!is_used[i] && b->places[i].version > 0) {
            clear(&b->places[i]);
            has_any = true;
        }
    }
    return has_any;
}

/* --- the stored form --- */

void charts_save(const struct charts *b, struct buffer *into)
{
    for (size_t i = 0; i < LIMIT_OUTPUTS_MAX; i++) {
        OWNED_BUFFER settings = {.max = into->max};
        if (b->places[i].version > 0) {
            into->failed |= settings_encode(&b->places[i].settings, &settings) != 0;
            (void)!bytes_add_string(into, settings.data, settings.size);
            chart_save(b->places[i].chart, into);
        }
    }
}

/* A stored chart has no label, so its warnings name the kind of output that shows charts. */
static const char *label_of_stored(void)
{
    for (const struct kind_capability *row = kind_capabilities; row->kind != NULL; row++) {
        if (row->capability == CAPABILITY_SHOWS_CHART) {
            return row->kind;
        }
    }
    return "--http";
}

void charts_restore(struct charts *b, struct reader *from)
{
    OWNED_ARENA arena = {0};
    struct settings settings;
    while (reader_left(from) > 0 && settings_decode(reader_string(from), &arena, &settings) &&
           !from->failed) {
        struct charts_slot *place = make_slot(b, &settings);
        chart_restore(place->chart, from);
        post(b, place, label_of_stored());
    }
}
