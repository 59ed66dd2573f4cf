/*
 * Tumbling and sliding windows with one value for each key.
 *
 *     shuffles of all workers ─┐                        ┌─► state delta: panes that are needed
 *     panes in the store ──────┴─merge by pane and key──┤
 *     panes in the store that close ────────────────────┴─► closing ─sorted─► windows ─► segments
 *
 * The store has a key's part of each pane in AREA_PANE, which is sorted by time. So the
 * panes that a watermark closes are one range. A pane with new records is looked up and merged.
 * What a pane adds to a window that closes goes into `closing`, a shuffle of this shard. There the
 * parts of a window come together, by end, key group and key.
 *
 * Where each batch gives a row, a window is one pane, and panes come in order. So a merged pane is
 * a result at once, without `closing`.
 *
 * With correct_for, panes stay after their windows have closed (corrections.h). A pane with new
 * records adds to the kept windows, too, and the key's other panes in those windows are looked up
 * (late_panes.h). An entry of `closing` has the origin 1 if the store had something of its pane.
 *
 * For a refresh, the windows that have given results close once more (unchanged.h).
 *
 * Rows are in this order: shard, end of the window, key group, key.
 */
#include <math.h>
#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/min_max.h"
#include "operators/windows/fill_store.h"
#include "operators/windows/idle_keys.h"
#include "operators/windows/late_panes.h"
#include "operators/windows/pane_queue.h"
#include "operators/windows/panes.h"
#include "operators/windows/set_members.h"
#include "operators/windows/set_parts.h"
#include "operators/windows/unchanged.h"
#include "operators/windows/window_forms.h"
#include "operators/windows/window_part.h"
#include "pipeline/data/cell.h"
#include "pipeline/flow/combine.h"
#include "pipeline/flow/graph.h"
#include "pipeline/flow/merge.h"
#include "pipeline/stage/migration.h"
#include "pipeline/stage/shard.h"
#include "pipeline/state/value_version.h"

#define CLOSING_BYTES_MAX ((size_t)(8 * MIB)) /* in memory; then runs on disk */
#define BYTES_WANTED                                                                               \
    (128 * KIB) /* of a chunk's new parts, which then stay in the processor's cache */

struct window_run {
    struct stage_chunk *c;
    const struct window_shape *shape;
    int64_t before_ms;
    int64_t now_ms;
    int64_t needed_from; /* panes from here on are kept */
    bool updates;        /* a row in each epoch in which a window changed, not when it closes */
    /* Windows overlap, and C combines their panes: operators/windows/pane_queue.h. */
    bool slides;
    bool has_run;                  /* a window gave a result */
    struct mill_shuffle migrating; /* panes in the store whose parts get another format */
    struct mill_shuffle closing;
    struct mill_shuffle slid;     /* the windows made of `closing`, if they overlap */
    struct mill_shuffle *windows; /* gets the parts of windows: one of these, or of `unchanged` */
    struct unchanged unchanged;
    struct state_lookup lookup;                  /* of panes with records */
    uint16_t key_groups[STAGE_CHUNK_GROUPS_MAX]; /* of the chunk's panes */
    struct idle_keys idle;
    struct corrections corrections;
    struct late_panes late;
    struct mill_group *merged; /* with `updates`: the chunk's panes that are to be results */
    uint32_t merged_count;
};

/* A key's part of a pane. */
struct pane_part {
    int64_t pane_ms;
    struct slice key;
    struct mill_cell cell;
    /* A pane's new part replaces its stored part. The pane's stored sets always count. */
    enum { PART_NEW, PART_STORED, PART_SET } from;
    bool was_stored; /* the store had a part of this pane */
};

/* Inputs of `closing`. Where windows overlap, a run of windows that are corrected follows the panes
 * of its key; its order and origin are the ends of its first and last window. */
enum { INPUT_PANE = UNCHANGED_FIRST_INPUT, INPUT_SET, INPUT_RUN };

static bool emits_if_empty(const struct graph_stage *stage)
{
    return settings_flag(&stage->settings, "emits_if_empty");
}

/* --- what a pane adds to windows --- */

static int add_part(struct window_run *w, int64_t end_ms, const struct shuffle_entry *part,
                    struct error *e)
{
    char header[PANE_HEADER_BYTES];
    pane_header_put(header, (uint64_t)end_ms, part->key_group);
    struct slice full = stage_chunk_key(w->c, (struct slice){header, sizeof header},
                                        (struct slice){part->key, part->key_size});
    struct shuffle_entry entry = *part;
    entry.key = full.data;
    entry.key_size = (uint32_t)full.size;
    entry.key_group = first_group_of_shard(w->c->task->shard);
    return window_part_add(w->c, w->windows, &entry, e);
}

/* Add a part to those of its windows that give a result. */
static int contribute(struct window_run *w, const struct pane_part *p, struct window_ends ends,
                      struct error *e)
{
    const struct window_shape *s = w->shape;
    if (!w->slides && p->pane_ms + s->pane_ms > ends.until_ms) {
        return 0;
    }
    struct shuffle_entry part = shuffle_entry_of(p->key);
    part.order = (uint64_t)p->pane_ms << 1 | (p->from == PART_NEW ? 0 : 1);
    part.origin = p->from != PART_NEW || p->was_stored;
    part.input = p->from == PART_SET ? INPUT_SET : INPUT_PANE;
    part.cell = p->cell;
    if (w->slides) {
        bool is_in_closed = p->pane_ms < window_open_from(s, w->now_ms);
        return is_in_closed ? window_part_add(w->c, &w->closing, &part, e) : 0;
    }
    int64_t last = window_last(s, p->pane_ms);
    int rc = 0;
    for (int64_t start = window_first(s, p->pane_ms); start <= last && rc == 0;
         start += s->slide_ms) {
        if (window_ends_have(ends, s, start)) {
            rc = add_part(w, start + s->size_ms, &part, e);
        }
    }
    return rc;
}

static struct window_ends closing_ends(const struct window_run *w)
{
    return (struct window_ends){w->before_ms, w->now_ms};
}

static bool has_sets(const struct window_run *w)
{
    return w->c->stage->summary != NULL && w->c->stage->summary->width > 0;
}

static bool has_set_parts(const struct window_run *w)
{
    return has_sets(w) && !w->updates;
}

/* --- panes with records --- */

static struct key_item pane_of(const struct window_run *w, uint32_t i)
{
    const struct mill_group *g = &w->c->h->chunk.groups[i];
    return (struct key_item){stage_group_key(g), w->key_groups[i], AREA_PANE,
                             .time_ms = (uint64_t)g->start_ms};
}

static bool may_be_stored(const struct window_run *w, const struct mill_group *g)
{
    return w->idle.has_panes && (int64_t)g->start_ms <= w->c->task->stored_until_ms;
}

static int look_up(struct window_run *w, struct error *e)
{
    state_lookup_clear(&w->lookup);
    for (uint32_t i = 0; i < w->c->group_count; i++) {
        if (may_be_stored(w, &w->c->h->chunk.groups[i])) {
            struct key_item pane = pane_of(w, i);
            (void)state_lookup_append(&w->lookup, &pane);
        }
    }
    int rc = idle_keys_look_up(&w->idle, e);
    return rc == 0 ? state_lookup_run(&w->lookup, e) : rc;
}

/*
 * Load the stored parts into the first cell of each group, and set the group's `left` to 1. A group
 * without a stored part begins after that cell.
 */
static int load(struct window_run *w, struct error *e)
{
    struct host *h = w->c->h;
    int rc = look_up(w, e);
    uint32_t at = 0;
    for (uint32_t i = 0; i < w->c->group_count && rc == 0; i++) {
        struct mill_group *g = &h->chunk.groups[i];
        struct slice value = may_be_stored(w, g) ? w->lookup.found[at++] : (struct slice){0};
        if (w->idle.has_values) {
            struct idle_key old = idle_keys_found(&w->idle, i);
            value = old.part.size > 0 ? old.part : value;
            value.data = old.is_expired && (g->changed & GROUP_WAITS) == 0 ? NULL : value.data;
        }
        if (value.data != NULL) {
            struct mill_cell *stored = &h->chunk.cells[g->first];
            g->left = 1;
            rc = window_part_get(w->c, value, stored, e);
            rc = rc == 0 && w->updates ? set_parts_return(w->c, g, stored, e) : rc;
            w->c->has_lost = w->c->has_lost || stored->kind == MILL_BAD;
        } else {
            g->first++;
            g->count--;
        }
    }
    return rc;
}

static int put(struct window_run *w, uint32_t i, struct error *e)
{
    const struct mill_group *g = &w->c->h->chunk.groups[i];
    struct buffer *value = &w->c->h->value;
    struct mill_cell kept = g->after;
    int rc = w->updates ? 0 : set_parts_take(w->c, g, &kept, e);
    if (rc != 0) {
        return rc;
    }
    buffer_clear(value);
    if (!window_part_put(w->c, &kept, value)) {
        return window_part_too_large(w->c, e);
    }
    if (w->idle.has_values) {
        idle_keys_put_group(&w->idle, i, buffer_slice(value));
    } else {
        struct key_item pane = pane_of(w, i);
        state_write(&w->lookup.at, &pane, buffer_slice(value));
    }
    return 0;
}

static int keep(struct window_run *w, uint32_t i, struct error *e)
{
    struct mill_group *g = &w->c->h->chunk.groups[i];
    bool waits = (g->changed & GROUP_WAITS) != 0;
    if ((g->changed & GROUP_CHANGED) == 0) {
        return 0; /* the group is a dead letter, and the store stays as it is */
    }
    if (w->idle.has_values && !idle_keys_time_group(&w->idle, i, !waits)) {
        return 0;
    }
    const struct corrections *k = &w->corrections;
    struct pane_part p = {(int64_t)g->start_ms, stage_group_key(g), g->after, PART_NEW, g->left};
    if (k->is_on && !waits && p.pane_ms < window_needed_from(w->shape, k->expired_before_ms)) {
        return corrections_refuse(w->c, p.key, e);
    }
    bool is_kept = p.pane_ms >= w->needed_from;
    int rc = set_members_settle(w->c, g, w->updates, is_kept, e);
    p.cell = g->after;
    rc = rc == 0 && is_kept ? put(w, i, e) : rc;
    if (rc != 0 || waits) {
        return rc != 0 || w->updates ? rc : contribute(w, &p, closing_ends(w), e);
    }
    bool needs_others = w->shape->kind == WINDOW_SLIDING || has_set_parts(w);
    rc = needs_others ? late_panes_add(&w->late, p.key, p.pane_ms, e) : 0;
    struct window_ends ends = {k->expired_before_ms, w->updates ? WATERMARK_END : w->now_ms};
    if (w->updates && window_ends_have(ends, w->shape, p.pane_ms)) {
        w->merged[w->merged_count++] = *g;
    }
    return rc == 0 && !w->updates ? contribute(w, &p, ends, e) : rc;
}

static int note_result(struct window_run *w, struct mill_group *g, int64_t end_ms, bool was_stored,
                       struct error *e)
{
    struct corrections *k = &w->corrections;
    if (w->windows == &w->unchanged.parts) {
        return 0;
    }
    corrections_note_result(k, w->c, g, end_ms, panes_result(k, end_ms, was_stored));
    return w->c->gives_all ? unchanged_leave_out(&w->unchanged, stage_group_key(g), end_ms, e) : 0;
}

/* Put the results in place of the chunk's panes, and run them. */
static int run_merged(struct window_run *w, struct error *e)
{
    struct stage_chunk *c = w->c;
    int rc = 0;
    c->group_count = c->cell_count = 0;
    c->has_lost = false;
    for (const struct mill_group *p = w->merged; p < w->merged + w->merged_count && rc == 0; p++) {
        struct mill_group *g = stage_chunk_add_group(c, p->key, p->key_len);
        int64_t end_ms = (int64_t)p->start_ms + w->shape->size_ms;
        stage_chunk_add_cell(c, &p->after, false);
        g->count = 1;
        stage_chunk_set_window(c, g, end_ms);
        g->state.num = p->state.num; /* the time of a result of running() */
        rc = note_result(w, g, end_ms, p->left == 1, e);
        rc = rc == 0 ? window_part_finish(c, g, e) : rc;
    }
    w->has_run = true;
    w->merged_count = 0;
    return rc == 0 ? stage_chunk_run(c, e) : rc;
}

static int flush_touched(struct window_run *w, struct error *e)
{
    if (w->c->group_count == 0) {
        return 0;
    }
    int rc = load(w, e);
    rc = rc == 0 ? window_part_merge(w->c, e) : rc;
    for (uint32_t i = 0; i < w->c->group_count && rc == 0; i++) {
        rc = keep(w, i, e);
    }
    rc = rc == 0 && w->merged_count > 0 ? run_merged(w, e) : rc;
    stage_chunk_clear(w->c);
    return rc;
}

static struct mill_group *begin_group(struct window_run *w, const struct shuffle_entry *entry)
{
    struct mill_group *g = stage_chunk_add_group(w->c, entry->key + PANE_HEADER_BYTES,
                                                 entry->key_size - PANE_HEADER_BYTES);
    int64_t time_ms = (int64_t)pane_header_time(entry->key);
    g->start_ms = (double)time_ms;
    g->ordinal = (uint32_t)(time_ms / w->shape->pane_ms) << 1;
    return g;
}

static bool is_of(const struct mill_group *g, const struct shuffle_entry *entry)
{
    return g->start_ms == (double)pane_header_time(entry->key) &&
           g->key_len == entry->key_size - PANE_HEADER_BYTES &&
           memcmp(g->key, entry->key + PANE_HEADER_BYTES, g->key_len) == 0;
}

static int add_migrating(void *context, const struct key_item *item, struct error *e)
{
    struct window_run *w = context;
    struct key_item pane = item->area == AREA_VALUE ? idle_keys_pane_of(item) : *item;
    if (pane.value.size == 0 || value_version_take(&pane.value) == w->c->stage->version) {
        return 0;
    }
    char header[PANE_HEADER_BYTES];
    /* With the header, the key may exceed the limit for keys. */
    struct buffer *key = &w->c->h->value;
    pane_header_put(header, pane.time_ms, pane.group);
    buffer_clear(key);
    int rc = buffer_append(key, header, sizeof header);
    rc = rc == 0 ? buffer_append(key, pane.key.data, pane.key.size) : rc;
    check(rc == 0);
    struct shuffle_entry mark = {
        /* only makes the stored part get the new format */
        .key = key->data,
        .key_size = (uint32_t)key->size,
        .key_group = first_group_of_shard(w->c->task->shard),
        .cell = {.kind = MILL_NUMBER},
    };
    return window_part_add(w->c, &w->migrating, &mark, e);
}

static int read_touched(void *context, struct merge *m, struct error *e)
{
    struct window_run *w = context;
    static const struct mill_cell stored = {.kind = MILL_EMPTY};
    const struct shuffle_entry *entry = NULL;
    size_t chunk_bytes = 0;
    int rc = merge_next(m, &entry, e);
    while (rc == 1) {
        w->key_groups[w->c->group_count] = pane_header_group(entry->key);
        struct mill_group *g = begin_group(w, entry);
        size_t bytes = 0;
        stage_chunk_add_cell(w->c, &stored, false);
        while (rc == 1 && is_of(g, entry)) {
            if (!shard_is_mark(entry)) {
                stage_chunk_add_cell(w->c, &entry->cell, !merge_is_in_memory(m));
                bytes += cell_has_bytes(&entry->cell) ? entry->cell.len : 0;
                g->end_ms = fmax(g->end_ms, (double)entry->origin); /* the last record's time */
            }
            if (bytes > LIMIT_GROUP_BYTES_MAX) {
                return stage_chunk_refuse_values(w->c, stage_group_key(g), e);
            }
            rc = merge_next(m, &entry, e);
        }
        g->count = w->c->cell_count - g->first;
        g->changed = g->count == 1 ? GROUP_WAITS : 0;
        chunk_bytes += bytes;
        uint32_t wanted = w->idle.is_on ? w->idle.values.lookup.wanted : w->lookup.wanted;
        bool is_full = stage_chunk_is_full(w->c) || chunk_bytes > BYTES_WANTED ||
                       w->c->group_count >= min_u64(wanted, w->lookup.wanted);
        if (rc >= 0 && is_full) {
            chunk_bytes = 0;
            int flushed = flush_touched(w, e);
            rc = flushed != 0 ? flushed : rc;
        }
    }
    return rc == 0 ? flush_touched(w, e) : rc;
}

/* --- panes in the store that close --- */

/* Add an item of the store to the windows that close. */
static int contribute_stored(void *context, const struct key_item *item, struct error *e)
{
    struct window_run *w = context;
    struct pane_part p = {(int64_t)item->time_ms, item->key,
                          .from = item->area == AREA_ELEMENT ? PART_SET : PART_STORED};
    if (set_members_has_item(item)) {
        return 0;
    }
    int rc = window_part_get(w->c, item->value, &p.cell, e);
    rc = rc == 0 ? contribute(w, &p, closing_ends(w), e) : rc;
    if (w->c->h->arena.bytes > MIB) {
        arena_reset(&w->c->h->arena);
    }
    return rc;
}

static int contribute_running(void *context, const struct key_item *item, struct error *e)
{
    struct key_item pane = idle_keys_pane_of(item);
    return pane.value.size > 0 ? contribute_stored(context, &pane, e) : 0;
}

static int take_stored(void *context, const struct key_item *item, struct error *e)
{
    struct window_run *w = context;
    panes_close(&w->corrections, w->c, item, w->needed_from);
    return w->updates ? 0 : contribute_stored(w, item, e);
}

static int scan_closing(struct window_run *w, struct error *e)
{
    int rc = panes_each_closing(&w->corrections, take_stored, w, e);
    arena_reset(&w->c->h->arena);
    return rc;
}

/* --- panes in the store that are in windows with late records --- */

struct recalling {
    struct window_run *w;
    struct window_ends ends;
    struct pane_part part;
};

static int recall_part(struct recalling *r, struct slice value, struct error *e)
{
    int rc = window_part_get(r->w->c, value, &r->part.cell, e);
    return rc == 0 ? contribute(r->w, &r->part, r->ends, e) : rc;
}

static int recall_set(void *context, const struct key_item *item, struct error *e)
{
    return recall_part(context, item->value, e);
}

/* Look up the next panes of a run, starting at *pane_ms, and advance *pane_ms. */
static int recall_panes(struct window_run *w, const struct late_run *run, int64_t *pane_ms,
                        struct error *e)
{
    struct recalling r = {w, late_run_ends(run, w->shape), {.pane_ms = *pane_ms, .key = run->key}};
    struct state_lookup *l = &w->lookup;
    state_lookup_clear(l);
    for (; *pane_ms < run->panes_to_ms && l->count < l->wanted; *pane_ms += w->shape->pane_ms) {
        (void)state_lookup_add(l, key_item_at(AREA_PANE, (uint64_t)*pane_ms, run->key));
    }
    int rc = state_lookup_run(l, e);
    for (uint32_t i = 0; i < l->count && rc == 0; i++, r.part.pane_ms += w->shape->pane_ms) {
        if (w->lookup.found[i].data == NULL) {
            continue;
        }
        r.part.from = PART_STORED;
        rc = recall_part(&r, w->lookup.found[i], e);
        r.part.from = PART_SET;
        if (rc == 0 && has_set_parts(w)) {
            rc = set_parts_each(w->c, run->key, r.part.pane_ms, recall_set, &r, e);
        }
    }
    arena_reset(&w->c->h->arena);
    return rc;
}

static int recall_run(void *context, const struct late_run *run, struct error *e)
{
    struct window_run *w = context;
    int rc = 0;
    for (int64_t pane_ms = run->panes_from_ms; pane_ms < run->panes_to_ms && rc == 0;) {
        rc = recall_panes(w, run, &pane_ms, e);
    }
    struct shuffle_entry mark = shuffle_entry_of(run->key);
    mark.input = INPUT_RUN;
    mark.order = (uint64_t)(run->first_ms + w->shape->size_ms);
    mark.origin = (uint64_t)(run->last_ms + w->shape->size_ms);
    mark.cell.kind = MILL_NUMBER;
    return rc == 0 && w->slides ? window_part_add(w->c, &w->closing, &mark, e) : rc;
}

/* --- sliding --- */

/* The panes of one key. */
struct sliding {
    struct pane_queue queue;
    struct shuffle_entry row;
    int64_t *stored; /* with correct_for: the panes that the store had, ascending */
    uint32_t stored_count;
    uint32_t stored_capacity;
    uint32_t stored_at; /* the first stored pane that is not before the current window */
};

/* Make a key's windows that begin from `start` to `last`, from the panes in the queue. */
static int slide(struct window_run *w, struct sliding *k, int64_t start, int64_t last,
                 struct error *e)
{
    const struct window_shape *s = w->shape;
    int rc = 0;
    for (; rc == 0 && pane_queue_next(&k->queue, &start, last, &k->row.cell);
         start += s->slide_ms) {
        int64_t end_ms = start + s->size_ms;
        while (k->stored_at < k->stored_count && k->stored[k->stored_at] < start) {
            k->stored_at++;
        }
        k->row.order = (uint64_t)end_ms << 1;
        k->row.origin = k->stored_at < k->stored_count && k->stored[k->stored_at] < end_ms;
        rc = add_part(w, end_ms, &k->row, e);
    }
    arena_reset(&w->c->h->arena);
    return rc;
}

static int slide_closing(struct window_run *w, struct sliding *k, struct error *e)
{
    const struct window_shape *s = w->shape;
    int64_t start = window_first(s, k->queue.panes[0]);
    int64_t last = window_last(s, k->queue.panes[k->queue.count - 1]);
    int64_t open = window_needed_from(s, w->before_ms);
    int64_t still_open = window_needed_from(s, w->now_ms);
    start = open > start ? open : start;
    last = still_open != WATERMARK_END && still_open <= last ? still_open - s->slide_ms : last;
    return slide(w, k, start, last, e);
}

/* If a pane has a new and an old part, the new part comes first. */
static void add_pane(const struct window_run *w, struct sliding *k,
                     const struct shuffle_entry *entry)
{
    struct pane_queue *q = &k->queue;
    int64_t pane_ms = (int64_t)(entry->order >> 1);
    if (q->count > 0 && q->panes[q->count - 1] == pane_ms) {
        return;
    }
    pane_queue_add(q, pane_ms, &entry->cell);
    if (w->corrections.is_on && entry->origin == 1) {
        k->stored = memory_room(k->stored, k->stored_count, &k->stored_capacity, sizeof *k->stored);
        k->stored[k->stored_count++] = pane_ms;
    }
}

/* Read the panes of one key, and make its windows. */
static int slide_key(struct window_run *w, struct merge *m, const struct shuffle_entry **entry,
                     struct sliding *k, struct error *e)
{
    struct buffer *kept = &w->c->h->value;
    int64_t size_ms = w->shape->size_ms;
    buffer_clear(kept);
    pane_queue_clear(&k->queue);
    k->stored_count = k->stored_at = 0;
    int rc = buffer_append(kept, (*entry)->key, (*entry)->key_size);
    check(rc == 0);
    struct slice key = {kept->data, kept->size};
    k->row = (struct shuffle_entry){.key = key.data,
                                    .key_size = (uint32_t)key.size,
                                    .key_group = (*entry)->key_group,
                                    .input = INPUT_PANE};
    rc = 1;
    while (rc == 1 && slice_equal(key, (struct slice){(*entry)->key, (*entry)->key_size})) {
        int slid = 0;
        if ((*entry)->input == INPUT_RUN) {
            slid = slide(w, k, (int64_t)(*entry)->order - size_ms,
                         (int64_t)(*entry)->origin - size_ms, e);
        } else {
            add_pane(w, k, *entry);
        }
        rc = slid != 0 ? slid : merge_next(m, entry, e);
    }
    int slid = rc >= 0 ? slide_closing(w, k, e) : rc;
    return slid != 0 ? slid : rc;
}

static int slide_all(void *context, struct merge *m, struct error *e)
{
    struct window_run *w = context;
    struct sliding k = {0};
    const struct shuffle_entry *entry = NULL;
    pane_queue_init(&k.queue, w->shape, w->c->stage->combine);
    int rc = merge_next(m, &entry, e);
    while (rc == 1) {
        rc = slide_key(w, m, &entry, &k, e);
    }
    pane_queue_deinit(&k.queue);
    memory_free(k.stored);
    return rc;
}

/* --- windows --- */

static void add_part_to_group(struct window_run *w, struct mill_group *g,
                              const struct shuffle_entry *entry)
{
    enum graph_combine how = w->c->stage->combine;
    if (combine_has_numbers(how) && w->c->cell_count > g->first) {
        combine_cells(how, &w->c->h->chunk.cells[g->first], &entry->cell, &w->c->h->arena);
    } else {
        stage_chunk_add_cell(w->c, &entry->cell, true);
    }
}

/* Read the parts of one window. If a pane has a new and an old part, the new part comes first. */
static int read_window(void *context, struct merge *m, const struct shuffle_entry **entry,
                       struct error *e)
{
    struct window_run *w = context;
    struct mill_group *g = begin_group(w, *entry);
    w->has_run = true;
    size_t bytes = w->c->h->arena.bytes;
    uint64_t pane = UINT64_MAX;
    bool fits = true;
    bool was_stored = false;
    int rc = 1;
    while (rc == 1 && is_of(g, *entry)) {
        fits = fits && w->c->h->arena.bytes - bytes <= LIMIT_GROUP_BYTES_MAX;
        was_stored = was_stored || (*entry)->origin == 1;
        if (fits && ((*entry)->input == INPUT_SET || (*entry)->order >> 1 != pane)) {
            pane = (*entry)->order >> 1;
            add_part_to_group(w, g, *entry);
        }
        rc = merge_next(m, entry, e);
    }
    fits = fits && w->c->h->arena.bytes - bytes <= LIMIT_GROUP_BYTES_MAX;
    g->count = w->c->cell_count - g->first;
    int64_t end_ms = (int64_t)g->start_ms;
    stage_chunk_set_window(w->c, g, end_ms);
    int ended = rc >= 0 ? note_result(w, g, end_ms, was_stored, e) : rc;
    if (ended == 0 && fits) {
        ended = window_part_finish(w->c, g, e);
    } else if (ended == 0) { /* too large to pass to a function */
        ended = stage_chunk_drop_last(
            w->c, "the parts of a window are larger than 64 MiB; it gives no result", e);
    }
    return ended != 0 ? ended : rc;
}

static int run_windows(void *context, struct merge *m, struct error *e)
{
    struct window_run *w = context;
    return stage_chunk_run_merged(w->c, m, read_window, w, e);
}

/* count_by_window() gives 0 for an empty window. */
static int run_empty(struct window_run *w, struct error *e)
{
    if (w->has_run || !w->c->task->is_due || !emits_if_empty(w->c->stage)) {
        return 0;
    }
    stage_chunk_add_zero(w->c);
    return stage_chunk_flush(w->c, e);
}

static int give_unchanged(struct window_run *w, struct error *e)
{
    struct window_ends ends = panes_given_ends(&w->corrections);
    w->before_ms = ends.after_ms;
    w->now_ms = ends.until_ms;
    w->windows = &w->unchanged.parts;
    shuffle_deinit(&w->closing);
    shuffle_init(&w->closing, w->c->h->options.spill_folder, CLOSING_BYTES_MAX);
    int rc = panes_each_given(&w->corrections, contribute_stored, w, e);
    if (rc == 0 && w->idle.has_values) {
        rc = state_values_each(STATE_OF(w->c->task), contribute_running, w, e);
    }
    arena_reset(&w->c->h->arena);
    rc = rc == 0 && w->slides ? shard_read_own(w->c->task, &w->closing, slide_all, w, e) : rc;
    return rc == 0 ? unchanged_give(&w->unchanged, &w->idle, read_window, w, e) : rc;
}

/* A migration's scan does not see the values that were written in bulk. */
static int begin_running(struct window_run *w, struct error *e)
{
    const struct stage_task *t = w->c->task;
    int rc =
        idle_keys_begin(&w->idle, w->c, has_sets(w) ? IDLE_SOME_ELEMENTS : IDLE_NO_ELEMENTS, e);
    if (rc != 0 || !w->idle.has_values || t->migration.max == 0) {
        return rc;
    }
    return state_values_each_in_bulk(STATE_OF(t), add_migrating, w, e);
}

static int run(struct stage_chunk *c, struct error *e)
{
    struct window_run w = {
        .c = c,
        .shape = &c->stage->window,
        .now_ms = c->task->watermark_ms,
        .updates = settings_flag(&c->stage->settings, "updates"),
        .slides = c->stage->window.kind == WINDOW_SLIDING && combine_has_numbers(c->stage->combine),
    };
    int rc = corrections_read(&w.corrections, c->stage, c->task, e);
    rc = rc == 0 ? fill_store_drop_unused(c->stage, c->task, e) : rc;
    if (rc != 0) {
        return rc;
    }
    check(!w.updates || w.shape->size_ms == w.shape->pane_ms);
    w.merged = w.updates ? memory_alloc(STAGE_CHUNK_GROUPS_MAX * sizeof *w.merged) : NULL;
    w.before_ms = w.corrections.task.before_ms;
    w.needed_from = window_needed_from(w.shape, w.corrections.expired_ms);
    late_panes_init(&w.late, &w.corrections, c->h->options.spill_folder);
    state_lookup_init(&w.lookup, STATE_OF(c->task), STAGE_CHUNK_GROUPS_MAX);
    shuffle_init(&w.closing, c->h->options.spill_folder, CLOSING_BYTES_MAX);
    shuffle_init(&w.slid, c->h->options.spill_folder, CLOSING_BYTES_MAX);
    shuffle_init(&w.migrating, c->h->options.spill_folder, CLOSING_BYTES_MAX);
    w.windows = w.slides ? &w.slid : &w.closing;
    unchanged_init(&w.unchanged, c, false);
    struct migration migration;
    rc = migration_begin(&migration, c, add_migrating, &w, e);
    rc = rc == 0 ? begin_running(&w, e) : rc;
    rc = rc == 0 ? shard_read(c->task, &w.migrating, read_touched, &w, e) : rc;
    rc = rc == 0 ? scan_closing(&w, e) : rc;
    rc = rc == 0 ? late_panes_each(&w.late, recall_run, &w, e) : rc;
    rc = rc == 0 ? panes_expire(&w.corrections, e) : rc;
    rc = rc == 0 && w.slides ? shard_read_own(c->task, &w.closing, slide_all, &w, e) : rc;
    rc = rc == 0 ? shard_read_own(c->task, w.windows, run_windows, &w, e) : rc;
    rc = rc == 0 ? run_empty(&w, e) : rc;
    rc = rc == 0 && c->gives_all ? give_unchanged(&w, e) : rc;
    rc = idle_keys_end(&w.idle, rc, e);
    migration_end(&migration);
    corrections_write(&w.corrections);
    unchanged_deinit(&w.unchanged);
    late_panes_deinit(&w.late);
    shuffle_deinit(&w.migrating);
    shuffle_deinit(&w.closing);
    shuffle_deinit(&w.slid);
    state_lookup_deinit(&w.lookup);
    memory_free(w.merged);
    return rc;
}

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    return panes_are_idle(stage, t) && idle_keys_none_due(stage, t) &&
           !(t->is_due && emits_if_empty(stage));
}

const struct stage_ops stage_windows = {
    .name = "windows",
    .form_of = window_form_of,
    .run = run,
    .can_give_all = corrections_can_give_all,
    .is_idle = is_idle,
    .has_expired = idle_keys_have_expired,
    .open_windows = panes_open_windows,
    .gone_until = corrections_gone_until,
};
