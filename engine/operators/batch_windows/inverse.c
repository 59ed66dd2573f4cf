/*
 * reduce_by_key_and_window with an inverse: the store has the value of each key in the newest
 * window. A new window is made from that value, so its cost does not depend on the window's length.
 *
 *     parts of batches that left ──┐
 *     parts of batches that came ──┼─by key─► f(inverse(value, left), came) ─► value, result
 *     values of the window before ─┘
 *
 * A part is what a key had in one batch. The store has it in AREA_PANE, as one or more msgpack
 * values, each folded by one worker. A part is removed when its batch leaves the window.
 *
 * A key's value begins with a time: the value contains parts of later batches only. When the filter
 * drops a key, some of its parts may still be in the window, and must not be taken away from its
 * next value.
 *
 * If a function fails, the key has no value any more: the value would be wrong for ever. A pane
 * of the time 0 has the time with which the value began. The next window makes a new value from all
 * later parts.
 */
#include <string.h>

#include "operators/batch_windows/fold_form.h"
#include "pipeline/data/cell.h"
#include "pipeline/flow/batch_window.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/stage_chunk.h"
#include "pipeline/stage/state_scan.h"

#define MOVES_BYTES_MAX    ((size_t)(8 * MIB)) /* in memory; then runs on disk */
#define VALUE_HEADER_BYTES 8

enum input { LEAVES, ENTERS };

struct inverse_run {
    struct stage_chunk *c;
    int64_t size_ms;   /* of a window */
    int64_t time_ms;   /* of the batch */
    int64_t before_ms; /* end of the newest window */
    int64_t end_ms;    /* of the window that the epoch gives; 0: none */
    int64_t from_ms;   /* that window has only batches after this time */
    bool is_complete;  /* else the next run gives the window again, and nothing of it is kept */
    struct mill_shuffle moves;
    struct buffer part; /* of the key in hand */
};

static int move(struct inverse_run *w, enum input input, struct slice key, int64_t time_ms,
                const struct mill_cell *cell, struct error *e)
{
    struct shuffle_entry entry = shuffle_entry_of(key);
    entry.input = (uint16_t)input;
    entry.order = (uint64_t)time_ms;
    entry.cell = *cell;
    return shuffle_put(&w->moves, &entry, e);
}

/* --- parts of earlier batches --- */

static int take_part(void *context, const struct key_item *part, struct error *e)
{
    struct inverse_run *w = context;
    int64_t time_ms = (int64_t)part->time_ms;
    bool leaves = time_ms <= w->from_ms;
    struct reader in = reader_of(part->value);
    int rc = 0;
    while (rc == 0 && reader_left(&in) > 0 && (!leaves || time_ms <= w->before_ms)) {
        struct mill_cell cell = cell_of_msgpack(reader_string(&in));
        rc = in.failed ? error_set(e, MILL_ECORRUPT, "a window in the data directory is damaged")
                       : move(w, leaves ? LEAVES : ENTERS, part->key, time_ms, &cell, e);
    }
    if (leaves && w->is_complete) {
        state_remove(STATE_OF(w->c->task), *part);
    }
    return rc;
}

/* For a key without a value, take the parts of the previous window again. */
static int take_lost(void *context, const struct key_item *part, struct error *e)
{
    struct inverse_run *w = context;
    OWNED_BUFFER since = {.max = KIB};
    int rc = state_get(STATE_OF(w->c->task), key_item_at(AREA_PANE, 0, part->key), &since, e);
    if (rc != 1 || since.size != VALUE_HEADER_BYTES) {
        return rc != 1 ? rc : shard_damaged_window(e);
    }
    return part->time_ms > bytes_get_u64(since.data) ? take_part(w, part, e) : 0;
}

/* Call `fn` for the parts of the batches in (after_ms, until_ms]. */
static int each_part(struct inverse_run *w, int64_t after_ms, int64_t until_ms, state_item_fn fn,
                     struct error *e)
{
    struct state_range parts =
        state_times(AREA_PANE, (uint64_t)after_ms + 1, (uint64_t)until_ms + 1);
    return state_each(STATE_OF(w->c->task), parts, fn, w, e);
}

static int take_all_lost(struct inverse_run *w, struct error *e)
{
    const struct state_place *at = STATE_OF(w->c->task);
    struct state_range lost = state_times(AREA_PANE, 0, 1);
    if (!state_has_any(at, 1u << at->shard, lost)) {
        return 0;
    }
    int rc = each_part(w, w->from_ms, w->before_ms, take_lost, e);
    return rc == 0 && w->is_complete ? state_remove_all(at, lost, e) : rc;
}

static int take_parts(struct inverse_run *w, struct error *e)
{
    if (w->end_ms == 0) {
        return 0;
    }
    int64_t came_ms = w->before_ms > w->from_ms ? w->before_ms : w->from_ms;
    /* Earlier parts were removed. Skip them: RocksDB would read their tombstones one by one. */
    int64_t kept_ms = w->before_ms > w->size_ms ? w->before_ms - w->size_ms : 0;
    int rc = each_part(w, kept_ms, w->from_ms, take_part, e);
    rc = rc == 0 ? each_part(w, came_ms, w->end_ms, take_part, e) : rc;
    return rc == 0 ? take_all_lost(w, e) : rc;
}

/* --- the parts of this batch --- */

static int add_part(void *context, const struct shuffle_entry *record, struct error *e)
{
    struct inverse_run *w = context;
    struct slice key = {record->key, record->key_size};
    const struct mill_cell *cell = &record->cell;
    struct buffer *packed = &w->c->h->value;
    buffer_clear(packed);
    bool fits = cell_add_msgpack(cell, packed) && !packed->failed &&
                bytes_add_string(&w->part, packed->data, packed->size) == 0;
    if (!fits) {
        return error_set(e, MILL_ELIMIT, "%s: a key's value in one batch is larger than 16 MiB",
                         w->c->h->graph->operators[w->c->stage->operator_id].label);
    }
    bool is_in_window = w->from_ms < w->time_ms && w->time_ms <= w->end_ms;
    return is_in_window ? move(w, ENTERS, key, w->time_ms, cell, e) : 0;
}

static int put_part(void *context, struct shard_key *key, struct error *e)
{
    struct inverse_run *w = context;
    buffer_clear(&w->part);
    int rc = shard_key_each(key, add_part, w, e);
    state_put(STATE_OF(w->c->task), key_item_at(AREA_PANE, (uint64_t)w->time_ms, key->key),
              buffer_slice(&w->part));
    return rc;
}

/* --- windows --- */

static void lose_value(struct inverse_run *w, const struct mill_group *g)
{
    struct slice key = {g->key, g->key_len};
    char since[VALUE_HEADER_BYTES];
    bytes_put_u64(since, (uint64_t)g->start_ms);
    state_remove(STATE_OF(w->c->task), key_item_at(AREA_VALUE, 0, key));
    state_put(STATE_OF(w->c->task), key_item_at(AREA_PANE, 0, key),
              (struct slice){since, sizeof since});
}

static void write_values(struct inverse_run *w)
{
    struct buffer *value = &w->c->h->value;
    for (uint32_t i = 0; i < w->c->group_count && w->is_complete; i++) {
        const struct mill_group *g = &w->c->h->chunk.groups[i];
        if (g->end_ms == 0) { /* next_value did not finish */
            lose_value(w, g);
        }
        if ((g->changed & GROUP_CHANGED) == 0 || g->end_ms == 0) {
            continue;
        }
        struct key_item item = key_item_at(AREA_VALUE, 0, stage_group_key(g));
        buffer_clear(value);
        (void)!bytes_add_u64(value, (uint64_t)g->start_ms);
        if (cell_add_msgpack(&g->after, value)) {
            state_put(STATE_OF(w->c->task), item, buffer_slice(value));
        } else {
            state_remove(STATE_OF(w->c->task), item);
        }
    }
}

static int flush(struct inverse_run *w, struct error *e)
{
    int rc = w->c->group_count > 0 ? stage_chunk_run(w->c, e) : 0;
    if (rc == 0) {
        write_values(w);
    }
    stage_chunk_clear(w->c);
    return rc;
}

static int set_value(struct inverse_run *w, struct mill_group *g, struct slice value,
                     struct error *e)
{
    if (value.size <= VALUE_HEADER_BYTES) {
        return error_set(e, MILL_ECORRUPT, "a window's value in the data directory is damaged");
    }
    size_t size = value.size - VALUE_HEADER_BYTES;
    g->start_ms = (double)bytes_get_u64(value.data);
    g->state = cell_of_msgpack(
        (struct slice){arena_copy(&w->c->h->arena, value.data + VALUE_HEADER_BYTES, size), size});
    return 0;
}

/* Add the key's parts, those that leave first. @return as merge_next */
static int read_moves(struct inverse_run *w, struct merge *m, const struct shuffle_entry **entry,
                      struct mill_group *g, struct error *e)
{
    int rc = 1;
    while (rc == 1 && g->key_len == (*entry)->key_size &&
           memcmp(g->key, (*entry)->key, g->key_len) == 0) {
        bool enters = (*entry)->input == ENTERS;
        if (enters && (double)(*entry)->order <= g->start_ms) {
            g->start_ms = (double)(*entry)->order - 1; /* the value is made again */
        }
        if (enters || (double)(*entry)->order > g->start_ms) {
            stage_chunk_add_cell(w->c, &(*entry)->cell, true);
            g->left += enters ? 0 : 1;
        }
        rc = merge_next(m, entry, e);
    }
    g->count = w->c->cell_count - g->first;
    return rc;
}

/* Go through all keys that have a value or parts, in key order. */
static int run_keys(void *context, struct merge *m, struct error *e)
{
    struct inverse_run *w = context;
    struct state_merge k = {.merge = m};
    int rc = 0;
    state_scan_open(&k.scan, w->c->task);
    while (rc == 0 && (rc = state_merge_next(&k, e)) == 1) {
        struct mill_group *g = stage_chunk_add_group(w->c, k.key.data, (uint32_t)k.key.size);
        g->start_ms = (double)(w->before_ms > w->from_ms ? w->before_ms : w->from_ms);
        rc = k.has_state ? set_value(w, g, k.scan.value, e) : 0;
        if (rc == 0 && k.has_records) {
            k.entries_left = read_moves(w, m, &k.entry, g, e);
        }
        if (rc == 0 && k.entries_left >= 0 && stage_chunk_is_full(w->c)) {
            rc = flush(w, e);
        }
    }
    state_scan_close(&k.scan);
    return rc == 0 ? flush(w, e) : rc;
}

static int run(struct stage_chunk *c, struct error *e)
{
    const struct batch_times *times = &c->task->batch;
    int64_t every_ms = c->stage->every_ms;
    struct inverse_run w = {
        .c = c,
        .size_ms = (int64_t)settings_count(&c->stage->settings, "size_ms"),
        .time_ms = times->time_ms,
        .before_ms = times->previous_ms - times->previous_ms % every_ms,
        .end_ms = batch_window_end(times, every_ms),
        .part.max = LIMIT_STATE_VALUE_BYTES_MAX,
    };
    w.from_ms = w.end_ms > w.size_ms ? w.end_ms - w.size_ms : 0;
    w.is_complete = w.end_ms <= w.time_ms;
    shuffle_init(&w.moves, c->h->options.spill_folder, MOVES_BYTES_MAX);
    int rc = take_parts(&w, e);
    rc = rc == 0 ? shard_read_keys(c->task, NULL, put_part, &w, e) : rc;
    rc = rc == 0 && w.end_ms > 0 ? shard_read_own(c->task, &w.moves, run_keys, &w, e) : rc;
    shuffle_deinit(&w.moves);
    buffer_deinit(&w.part);
    return rc;
}

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    (void)stage;
    return !t->is_due || !(state_has_any(STATE_OF(t), ~t->ignored_shards, state_area(AREA_VALUE)) ||
                           state_has_any(STATE_OF(t), ~t->ignored_shards, state_area(AREA_PANE)));
}

const struct stage_ops stage_inverse = {
    .name = "inverse", .form_of = fold_form_of, .has_values = true, .run = run, .is_idle = is_idle};
