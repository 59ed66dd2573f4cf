#include "pipeline/stage/stage_chunk.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "base/min_max.h"
#include "base/text.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/script/host_lua.h"
#include "pipeline/script/record_location.h"
#include "pipeline/script/segment.h"
#include "pipeline/state/value_version.h"

/* Keys and values that are copied for one call. */
#define CHUNK_BYTES MIB

#define BATCH_ADVISED  (LIMIT_GROUP_BYTES_MAX / 2)
#define BATCH_SMALLEST (4 * KIB) /* of batch_bytes */

void stage_chunk_add_cell(struct stage_chunk *c, const struct mill_cell *cell, bool copy)
{
    struct host *h = c->h;
    if (c->cell_count == h->chunk.cell_capacity) {
        h->chunk.cell_capacity *= 2;
        h->chunk.cells =
            memory_grow(h->chunk.cells, h->chunk.cell_capacity * sizeof *h->chunk.cells);
    }
    struct mill_cell *to = &h->chunk.cells[c->cell_count++];
    *to = *cell;
    c->has_lost = c->has_lost || cell->kind == MILL_BAD;
    if (copy && cell_has_bytes(cell)) {
        to->ptr = arena_copy(&h->arena, cell->ptr, cell->len);
    }
}

struct mill_group *stage_chunk_add_group(struct stage_chunk *c, const char *key, uint32_t key_size)
{
    uint32_t index = c->group_count++;
    struct mill_group *g = &c->h->chunk.groups[index];
    *g = (struct mill_group){
        .key = arena_copy(&c->h->arena, key, key_size),
        .key_len = key_size,
        .first = c->cell_count,
        .head = index,
    };
    c->h->chunk.carried[index].order = CARRIES_NO_ORDER;
    c->h->chunk.carried[index].position.partition = 0;
    return g;
}

bool stage_chunk_is_full(const struct stage_chunk *c)
{
    return c->group_count == STAGE_CHUNK_GROUPS_MAX || c->cell_count >= LIMIT_CHUNK_RECORDS_MAX ||
           c->h->arena.bytes >= CHUNK_BYTES;
}

bool stage_chunk_is_lost(const struct stage_chunk *c, const struct mill_group *g)
{
    bool is_lost = false;
    for (uint32_t i = 0; i < g->count && c->has_lost && !is_lost; i++) {
        is_lost = c->h->chunk.cells[g->first + i].kind == MILL_BAD;
    }
    return is_lost;
}

struct mill_cell stage_chunk_merge_summaries(struct stage_chunk *c, const struct mill_group *g)
{
    const struct mill_cell *cells = &c->h->chunk.cells[g->first];
    if (g->count == 1) {
        return *cells;
    }
    struct slice merged = summary_merge(c->stage->summary, cells, g->count, &c->space);
    merged = arena_slice(&c->h->arena, merged);
    return cell_bytes(MILL_PACKED, merged);
}

void stage_chunk_fold_summaries(struct stage_chunk *c, struct mill_group *g)
{
    if (!stage_chunk_is_lost(c, g)) {
        c->h->chunk.cells[g->first] = stage_chunk_merge_summaries(c, g);
        g->count = 1;
        c->cell_count = g->first + 1;
    }
}

void stage_chunk_add_zero(struct stage_chunk *c)
{
    struct mill_cell zero = {.kind = MILL_NUMBER, .len = 1, .num = 0};
    stage_chunk_add_value(c, slice_of(GLOBAL_KEY), &zero, false);
}

int stage_chunk_read_key(struct stage_chunk *c, struct merge *m, const struct shuffle_entry **entry,
                         struct mill_group *g, struct error *e)
{
    int rc = 1;
    size_t bytes = c->h->arena.bytes;
    while (rc == 1 && g->key_len == (*entry)->key_size &&
           memcmp(g->key, (*entry)->key, g->key_len) == 0) {
        stage_chunk_add_cell(c, &(*entry)->cell, true);
        g->left += (*entry)->input == 0 ? 1 : 0;
        if (c->h->arena.bytes - bytes > LIMIT_GROUP_BYTES_MAX) {
            return stage_chunk_refuse_values(c, stage_group_key(g), e);
        }
        rc = merge_next(m, entry, e);
    }
    g->count = c->cell_count - g->first;
    return rc;
}

int stage_chunk_report_lost(struct stage_chunk *c, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < c->group_count && c->has_lost && rc == 0; i++) {
        const struct mill_group *g = &c->h->chunk.groups[i];
        if (stage_chunk_is_lost(c, g)) {
            rc = dead_letter_of_key(c->h, c->task->stage, stage_group_key(g),
                                    "the value is larger than 16 MiB", e);
        }
    }
    return rc;
}

static int run_segment(struct stage_chunk *c, uint32_t segment, struct error *e)
{
    if (!c->has_lost) {
        return segment_run(c->h, segment, c->group_count, e);
    }
    int rc = 0;
    for (uint32_t i = 0; i < c->group_count && rc == 0; i++) {
        if (!stage_chunk_is_lost(c, &c->h->chunk.groups[i])) {
            rc = segment_run_one(c->h, segment, i, e);
        }
    }
    return rc;
}

int stage_chunk_take_version(const struct stage_chunk *c, struct slice *value, uint16_t *old,
                             struct error *e)
{
    uint16_t version = value_version_take(value);
    *old = version == c->stage->version ? 0 : version;
    if (*old == 0 || *old == c->task->version_before) {
        return 0;
    }
    return error_set(e, MILL_ECORRUPT,
                     "%s: a state in the data directory has version %d, which is unknown",
                     dead_letter_label(c->h, c->stage->operator_id), version);
}

void stage_chunk_set_window(struct stage_chunk *c, struct mill_group *g, int64_t end_ms)
{
    const struct window_shape *shape = &c->stage->window;
    int64_t *last = &c->h->stages[c->task->stage].window_end;
    g->end_ms = (double)window_time(shape, end_ms);
    g->start_ms = (double)window_start_time(shape, end_ms - shape->size_ms);
    g->ordinal = (uint32_t)(end_ms / shape->pane_ms) << 1 | 1;
    *last = (int64_t)g->end_ms > *last ? (int64_t)g->end_ms : *last;
}

int stage_chunk_drop_last(struct stage_chunk *c, const char *message, struct error *e)
{
    const struct mill_group *g = &c->h->chunk.groups[--c->group_count];
    c->cell_count = g->first;
    return dead_letter_of_key(c->h, c->task->stage, stage_group_key(g), message, e);
}

void stage_chunk_add_version(const struct stage_chunk *c, struct buffer *into, uint16_t old)
{
    (void)!value_version_add(into, old == 0 ? c->stage->version : old);
}

struct slice stage_chunk_key(const struct stage_chunk *c, struct slice head, struct slice key)
{
    char *full = arena_alloc(&c->h->arena, head.size + key.size);
    memcpy(full, head.data, head.size);
    memcpy(full + head.size, key.data, key.size);
    return (struct slice){full, head.size + key.size};
}

uint64_t stage_chunk_pace_ms(const struct stage_chunk *c)
{
    const struct stage_task *t = c->task;
    int64_t moved_ms = t->before_ms < 0 ? 0 : t->watermark_ms - t->before_ms;
    return (uint64_t)max_i64(moved_ms, c->h->graph->options.batch_ms);
}

static void begin_run(const struct stage_chunk *c)
{
    struct host *h = c->h;
    h->input.groups = h->chunk.groups;
    h->input.cells = h->chunk.cells;
    if (host_observer != NULL) {
        host_observer->next_chunk();
    }
    host_set_origin(h, &(struct shuffle_origin){.base = c->groups_run,
                                                .carried = c->carries ? h->chunk.carried : NULL});
    host_seed(h, (uint64_t)c->task->stage << 32 | c->task->shard, c->groups_run);
}

/* Run the segments that pass results on; with `keeps`, the segment that stores them instead. */
static int run_segments(struct stage_chunk *c, bool keeps, struct error *e)
{
    struct host *h = c->h;
    int rc = 0;
    begin_run(c);
    for (uint32_t s = 0; s < h->graph->segment_count && rc == 0; s++) {
        const struct graph_segment *segment = &h->graph->segments[s];
        bool is_wanted = (segment->terminal == TERMINAL_STATE) == keeps;
        if (segment->input == INPUT_GROUPS && segment->from == c->task->stage && is_wanted) {
            rc = run_segment(c, s, e);
            rc = rc == 0 ? host_write_error(h, e) : rc;
        }
    }
    return rc;
}

int stage_chunk_run(struct stage_chunk *c, struct error *e)
{
    uint32_t lost = 0;
    for (uint32_t i = 0; i < c->group_count && c->has_lost; i++) {
        lost += stage_chunk_is_lost(c, &c->h->chunk.groups[i]) ? 1 : 0;
    }
    for (uint32_t i = 0; c->gives_anew && i < c->group_count; i++) {
        c->h->chunk.groups[i].row &= ~(uint32_t)MILL_ROW_AGAIN; /* or an output would skip it */
    }
    c->h->counts.heads[c->task->stage].out += c->group_count - lost;
    int rc = run_segments(c, false, e);
    return rc == 0 && c->after_run != NULL ? c->after_run(c, e) : rc;
}

int stage_chunk_run_growing(struct stage_chunk *c, stage_chunk_grow_fn grow, void *context,
                            struct error *e)
{
    struct host *h = c->h;
    uint32_t s = 0;
    while (h->graph->segments[s].input != INPUT_GROUPS ||
           h->graph->segments[s].from != c->task->stage) {
        s++;
    }
    begin_run(c);
    bool has_skips = skip_is_possible(h);
    int rc = has_skips ? 0 : segment_run(h, s, STAGE_CHUNK_GROUPS_MAX, e);
    for (uint32_t i = 0; has_skips && rc == 0 && i < STAGE_CHUNK_GROUPS_MAX && grow(context, i);
         i++) {
        rc = segment_run_one(h, s, i, e);
    }
    if (has_skips) {
        record_location_count_bytes(h, c->group_count);
    }
    h->counts.heads[c->task->stage].out += c->group_count;
    return rc == 0 ? host_write_error(h, e) : rc;
}

int stage_chunk_merge(struct stage_chunk *c, struct error *e)
{
    struct mill_counter *head = &c->h->counts.heads[c->task->stage];
    uint64_t lost = head->dead + head->skipped;
    if (settings_flag(&c->stage->settings, "merges_itself")) {
        watch_allow_all(&c->h->watch);
    }
    int rc = run_segments(c, true, e);
    watch_allow(&c->h->watch, c->h->graph->options.deadline_ms);
    head->out += head->dead + head->skipped - lost; /* failed groups count as begun */
    return rc;
}

void stage_chunk_clear(struct stage_chunk *c)
{
    c->groups_run += c->group_count;
    c->group_count = 0;
    c->cell_count = 0;
    c->has_lost = false;
    arena_reset(&c->h->arena);
    host_end_life(c->h, MILL_OF_CHUNK);
}

int stage_chunk_flush(struct stage_chunk *c, struct error *e)
{
    int rc = c->group_count > 0 ? stage_chunk_run(c, e) : 0;
    stage_chunk_clear(c);
    return rc;
}

int stage_chunk_run_merged(struct stage_chunk *c, struct merge *m, stage_chunk_read_fn read,
                           void *context, struct error *e)
{
    const struct shuffle_entry *entry = NULL;
    int rc = merge_next(m, &entry, e);
    while (rc == 1) {
        rc = read(context, m, &entry, e);
        if (rc >= 0 && stage_chunk_is_full(c)) {
            int flushed = stage_chunk_flush(c, e);
            rc = flushed != 0 ? flushed : rc;
        }
    }
    return rc == 0 ? stage_chunk_flush(c, e) : rc;
}

/* @param has_time  the row's event time follows its key */
static void add_row(struct stage_chunk *c, struct slice key, struct slice value, bool has_time)
{
    double time_ms = 0;
    if (has_time) {
        key.size -= sizeof time_ms;
        memcpy(&time_ms, key.data + key.size, sizeof time_ms);
    }
    struct slice shown = key.size > 0 ? key : (struct slice){GLOBAL_KEY, sizeof GLOBAL_KEY - 1};
    struct mill_cell cell = cell_of_msgpack(value);
    struct mill_group *g = stage_chunk_add_value(c, shown, &cell, true);
    g->start_ms = time_ms;
    /* Several shards may give rows with one key. */
    g->ordinal = c->task->shard << 28 | ((uint32_t)c->groups_run + c->group_count - 1);
}

static int carry_next(struct stage_chunk *c, struct merge *m, struct error *e)
{
    const struct shuffle_entry *entry = NULL;
    int rc = merge_next(m, &entry, e);
    check(rc != 0);
    if (rc == 1) {
        stage_chunk_carry(c, &(struct carried){entry->order, entry->position});
    }
    return rc == 1 ? 0 : rc;
}

int stage_chunk_run_rows(struct stage_chunk *c, struct mill_rows *rows, struct merge *passed,
                         struct error *e)
{
    struct rows_reader reader;
    struct rows_cursor cursor;
    struct slice key;
    struct slice value;
    bool has_times = settings_flag(&c->stage->settings, "has_times");
    rows_reader_open(&reader, &rows, 1);
    rows_cursor_init(&cursor, &reader);
    int rc = rows_cursor_next(&cursor, ROWS_KEYED, &key, &value, e);
    while (rc == 1) {
        add_row(c, key, value, has_times);
        rc = passed != NULL ? carry_next(c, passed, e) : 0;
        rc = rc == 0 && stage_chunk_is_full(c) ? stage_chunk_flush(c, e) : rc;
        rc = rc == 0 ? rows_cursor_next(&cursor, ROWS_KEYED, &key, &value, e) : rc;
    }
    rows_cursor_deinit(&cursor);
    rows_reader_close(&reader);
    return rc == 0 ? stage_chunk_flush(c, e) : rc;
}

int stage_chunk_refuse_values(struct stage_chunk *c, struct slice key, struct error *e)
{
    OWNED char *text = stage_key_text(key);
    unsigned long long advised = c->h->graph->options.batch_bytes / 2;
    advised = advised < BATCH_ADVISED ? advised : BATCH_ADVISED;
    advised = advised > BATCH_SMALLEST ? advised : BATCH_SMALLEST;
    bool in_mib = advised % MIB == 0;
    return error_set(e, MILL_ELIMIT,
                     "%s: the key %.*s%s has more than 64 MiB of values in one batch. Start again "
                     "with smaller batches: --option batch_bytes=%llu%s",
                     dead_letter_label(c->h, c->stage->operator_id), STAGE_KEY_SHOWN, text,
                     strlen(text) < STAGE_KEY_SHOWN ? "" : "...", advised / (in_mib ? MIB : KIB),
                     in_mib ? "MiB" : "KiB");
}

void stage_chunk_warn(const struct stage_chunk *c, const char *topic, const char *format, ...)
{
    char text[ERROR_MESSAGE_BYTES_MAX];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    const char *label = dead_letter_label(c->h, c->stage->operator_id);
    OWNED char *own_topic = text_format("%s of %s", topic, label);
    log_warn_once(own_topic, "%s: %s", label, text);
}

char *stage_key_text(struct slice key)
{
    OWNED_BUFFER json = {.max = SIZE_MAX / 2};
    bool is_key = json_add_key(&json, key.data, key.size) == 0;
    return is_key ? memory_copy(json.data, json.size) : memory_text("");
}
