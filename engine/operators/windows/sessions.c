/*
 * Sessions: windows of a key that end when it had no record for a gap.
 *
 *     shuffles of all workers ─┐
 *     keys whose time has come ┴─by key─► stretches ┬─by time─► sessions ─┬─► state delta: open
 *     open sessions in the store ───────────────────┘                     └─► segments: closed
 *
 * A worker's records of a key and pane are one stretch, because they are in one session. The stored
 * form is described in stored_sessions.h and session_parts.h. A key's stretches pass in order of
 * time, so only those of one session must fit in memory.
 *
 * With correct_for, a closed session is kept, and is a stretch again when a late record touches it.
 * If the stretch ends up in a session with other bounds, or in an open session, a null withdraws
 * the old result. A refresh gives the other kept sessions again (unchanged.h).
 *
 * Rows are in this order: key group, key, start of the session; nulls before their successor.
 */
#include <string.h>

#include "base/min_max.h"
#include "operators/windows/session_walk.h"
#include "operators/windows/unchanged.h"
#include "operators/windows/window_part.h"
#include "pipeline/data/numbers.h"
#include "pipeline/flow/graph.h"
#include "pipeline/flow/merge.h"
#include "pipeline/stage/migration.h"
#include "pipeline/stage/shard.h"
#include "pipeline/state/value_version.h"

#define KEYS_MAX         512  /* looked up at once */
#define STRETCHES_WANTED 8192 /* that wait for a lookup */

/* Records of the epoch, which wait until their key is looked up. */
struct new_stretch {
    struct window_span span;
    struct mill_cell cell;
    uint32_t key; /* index in w->keys */
    bool is_mark; /* it has no value: the item of its span is to get another format */
};

struct stretch {
    struct window_span span;
    struct mill_cell cell;
    enum session_home home;
    struct session_parts parts;
};

/* The session of a group of the chunk. */
struct session {
    struct session_key *key;
    struct window_span span;
    uint32_t first; /* index of its first stretch in w->stretches */
    uint32_t count;
    size_t new_bytes;    /* of its stretches with records */
    size_t stored_bytes; /* of the values of its other stretches */
    bool is_old;         /* the store has some of it in another format than the script's */
    bool has_recalled;   /* its parts are among the group's cells */
    struct session_parts parts;
};

struct session_run {
    struct stage_chunk *c;
    const struct window_shape *shape;
    struct arena arena; /* of `keys` and `waiting` */
    struct session_key *keys;
    uint32_t key_count;
    uint32_t keys_written;
    struct new_stretch *waiting; /* by key and time */
    uint32_t waiting_count;
    uint32_t waiting_capacity;
    bool has_looked_up;        /* so the last key's further stretches need not wait */
    struct stretch *stretches; /* of `sessions` */
    uint32_t stretch_count;
    uint32_t stretch_capacity;
    struct session *sessions; /* by group of the chunk */
    struct session *growing;  /* the last of them, while it has no group yet; or NULL */
    struct session_walk walk;
    struct session_writer open;
    struct corrections corrections;
    struct unchanged unchanged;
    struct mill_group *merged; /* the chunk's groups, while it is filled with results */
};

/* --- keys whose time has come --- */

/* Mark a key whose value may have an old format, or an item that has one. An item's mark has the
 * number 1 and the session's span, so it is sorted among the key's stretches. */
static int add_migrating(void *context, const struct key_item *item, struct error *e)
{
    struct session_run *w = context;
    struct mill_shuffle *marks = &w->open.values.marks;
    struct stored_session s;
    if (item->area != AREA_KEPT) {
        return shard_mark(marks, item->key, e);
    }
    if (!stored_sessions_read_item(item, &s)) {
        return shard_damaged_window(e);
    }
    if (value_version_take(&s.part) == w->c->stage->version) {
        return 0;
    }
    struct shuffle_entry mark = {
        .key = item->key.data,
        .key_size = (uint32_t)item->key.size,
        .key_group = item->group,
        .order = (uint64_t)s.span.first_ms,
        .origin = (uint64_t)s.span.last_ms,
        .cell = {.kind = MILL_NUMBER, .num = 1},
    };
    return shuffle_put(marks, &mark, e);
}

/* Sessions that end before the returned time are closed. */
static uint64_t due_until(const struct stage_task *t)
{
    if (t->watermark_ms < 0) {
        return 0;
    }
    return t->watermark_ms == WATERMARK_END ? UINT64_MAX : (uint64_t)t->watermark_ms + 1;
}

/* --- what becomes of a key --- */

static bool is_closed(const struct session_run *w, const struct window_span *span)
{
    return session_is_closed(&w->corrections, span->last_ms);
}

/* After a function failed, the sessions in the store stay as they are. */
static int keep_stored(struct session_run *w, const struct session *s, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < s->count && rc == 0; i++) {
        const struct stretch *p = &w->stretches[s->first + i];
        if (p->home == SESSION_IN_VALUE) {
            rc = session_writer_add(&w->open, s->key, &p->span, &p->cell, &p->parts, e);
        } else if (p->home == SESSION_OPEN_ITEM) {
            s->key->items.from_ms = min_i64(s->key->items.from_ms, p->span.last_ms);
        }
    }
    return rc;
}

static int run_results(struct session_run *w, struct error *e)
{
    int rc = w->c->group_count > 0 ? stage_chunk_run(w->c, e) : 0;
    w->c->groups_run += w->c->group_count;
    w->c->group_count = 0;
    return rc;
}

static int add_result(struct session_run *w, struct mill_group *g, enum window_result result,
                      struct error *e)
{
    int64_t end_ms = (int64_t)g->end_ms;
    stage_chunk_reach(w->c, result == RESULT_WITHDRAWN ? 0 : end_ms);
    g->ordinal |= 1;
    corrections_note_result(&w->corrections, w->c, g, end_ms, result);
    w->c->h->chunk.groups[w->c->group_count++] = *g;
    int rc =
        w->c->gives_all ? unchanged_leave_out(&w->unchanged, stage_group_key(g), end_ms, e) : 0;
    uint32_t count_max = w->c->ledgers != NULL ? STAGE_CHUNK_GROUPS_MAX : LIMIT_CHUNK_RECORDS_MAX;
    return rc == 0 && w->c->group_count == count_max ? run_results(w, e) : rc;
}

/*
 * Remove from the store the items that were merged into `s`. Give a null for each kept session
 * that the result of `s` does not replace.
 * @param null  index of a cell without a value
 */
static int withdraw(struct session_run *w, const struct session *s, const struct mill_group *g,
                    uint32_t null, enum window_result *result, struct error *e)
{
    bool gives_result = is_closed(w, &s->span) && g->after.kind != MILL_BAD;
    int rc = 0;
    for (uint32_t i = 0; i < s->count && rc == 0; i++) {
        const struct stretch *p = &w->stretches[s->first + i];
        if (p->home == SESSION_OPEN_ITEM || p->home == SESSION_KEPT) {
            stored_sessions_remove(STATE_OF(w->c->task), s->key, p->home, p->span.last_ms);
        }
        if (p->home != SESSION_KEPT) {
            continue;
        }
        if (gives_result && p->span.first_ms == s->span.first_ms &&
            p->span.last_ms == s->span.last_ms) {
            *result = RESULT_AGAIN;
        } else {
            struct mill_group gone = *g;
            gone.first = null;
            gone.count = 1;
            gone.start_ms = (double)p->span.first_ms;
            gone.end_ms = (double)window_end(w->shape, &p->span);
            rc = add_result(w, &gone, RESULT_WITHDRAWN, e);
        }
    }
    return rc;
}

static int keep_open(struct session_run *w, const struct session *s, struct mill_cell value,
                     struct error *e)
{
    struct session_parts parts = s->has_recalled ? (struct session_parts){0} : s->parts;
    session_parts_take(w->c, s->key->key, &s->span, &value, &parts);
    parts.merged_bytes = s->has_recalled ? parts.bytes : parts.merged_bytes;
    return session_writer_add(&w->open, s->key, &s->span, &value, &parts, e);
}

/* An open session goes to the store, a closed one to the results. */
static int settle(struct session_run *w, const struct session *s, struct mill_group *g,
                  uint32_t null, struct error *e)
{
    const struct corrections *k = &w->corrections;
    if ((g->changed & GROUP_CHANGED) == 0) {
        return keep_stored(w, s, e);
    }
    if (s->count == 1 && w->stretches[s->first].home == SESSION_KEPT) { /* only its format is new */
        return stored_sessions_keep(k, w->c, s->key->key, &s->span, &g->after, e);
    }
    enum window_result result = RESULT_FIRST;
    int rc = s->has_recalled ? session_parts_remove(w->c, s->key->key, &s->span, e) : 0;
    rc = rc == 0 ? withdraw(w, s, g, null, &result, e) : rc;
    if (rc != 0 || !is_closed(w, &s->span)) {
        return rc != 0 ? rc : keep_open(w, s, g->after, e);
    }
    rc = k->is_on ? stored_sessions_keep(k, w->c, s->key->key, &s->span, &g->after, e) : 0;
    w->c->h->chunk.cells[g->first] = g->after;
    g->count = 1;
    uint32_t cell_count = w->c->cell_count;
    rc = rc == 0 ? window_part_finish(w->c, g, e) : rc;
    w->c->cell_count = cell_count > w->c->cell_count ? cell_count : w->c->cell_count;
    return rc == 0 ? add_result(w, g, result, e) : rc;
}

/* Write the values of the keys before `end`. All their sessions must be settled. */
static int write_keys(struct session_run *w, const struct session_key *end, struct error *e)
{
    int rc = 0;
    while (rc == 0 && &w->keys[w->keys_written] < end) {
        rc = session_writer_end_key(&w->open, &w->keys[w->keys_written++], e);
    }
    return rc;
}

static int settle_all(struct session_run *w, struct error *e)
{
    static const struct mill_cell none = {.kind = MILL_EMPTY};
    uint32_t count = w->c->group_count;
    uint32_t null = w->c->cell_count;
    stage_chunk_add_cell(w->c, &none, false);
    memcpy(w->merged, w->c->h->chunk.groups, count * sizeof *w->merged);
    w->c->group_count = 0;
    int rc = 0;
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        const struct session *s = &w->sessions[i];
        rc = write_keys(w, s->key, e);
        rc = rc == 0 ? settle(w, s, &w->merged[i], null, e) : rc;
    }
    return rc == 0 ? run_results(w, e) : rc;
}

static int flush(struct session_run *w, struct error *e)
{
    if (w->c->group_count == 0) {
        return 0;
    }
    int rc = window_part_merge(w->c, e);
    rc = rc == 0 ? settle_all(w, e) : rc;
    stage_chunk_clear(w->c);
    w->stretch_count = 0;
    return rc;
}

/* --- stretches into sessions --- */

/* Add the group of the growing session, if there is one. This may run the chunk. */
static int end_session(struct session_run *w, struct error *e)
{
    struct session *s = w->growing;
    if (s == NULL) {
        return 0;
    }
    w->growing = NULL;
    struct slice key = s->key->key;
    struct mill_group *g = stage_chunk_add_group(w->c, key.data, (uint32_t)key.size);
    s->has_recalled = s->parts.count > 0 && (s->is_old || is_closed(w, &s->span) ||
                                             session_parts_are_due(w->c, &s->parts));
    int rc = s->has_recalled ? session_parts_recall(w->c, key, &s->span, e) : 0;
    for (uint32_t i = 0; i < s->count; i++) {
        stage_chunk_add_cell(w->c, &w->stretches[s->first + i].cell, false);
    }
    g->count = w->c->cell_count - g->first;
    g->start_ms = (double)s->span.first_ms;
    g->end_ms = (double)window_end(w->shape, &s->span);
    g->ordinal = (uint32_t)(s->span.first_ms / w->shape->pane_ms) << 1;
    return rc == 0 && stage_chunk_is_full(w->c) ? flush(w, e) : rc;
}

/* Add a stretch to the growing session, or to a new one. The caller sets its cell afterwards,
 * because this may clear the chunk's arena. */
static int add_stretch(struct session_run *w, const struct window_span *span,
                       struct stretch **added, struct error *e)
{
    if (w->growing == NULL || !window_touches(w->shape, &w->growing->span, span)) {
        int rc = end_session(w, e);
        if (rc != 0) {
            return rc;
        }
        w->growing = &w->sessions[w->c->group_count];
        *w->growing = (struct session){w->walk.key, *span, .first = w->stretch_count};
    }
    struct session *s = w->growing;
    s->span.last_ms = max_i64(s->span.last_ms, span->last_ms);
    s->count++;
    w->stretches =
        memory_room(w->stretches, w->stretch_count, &w->stretch_capacity, sizeof **added);
    *added = &w->stretches[w->stretch_count++];
    bool fits = s->new_bytes <= LIMIT_GROUP_BYTES_MAX && s->stored_bytes <= LIMIT_GROUP_BYTES_MAX;
    return fits ? 0 : stage_chunk_refuse_values(w->c, s->key->key, e);
}

static int add_stored(struct session_run *w, const struct stored_session *stored, struct error *e)
{
    struct stretch *p = NULL;
    int rc = add_stretch(w, &stored->span, &p, e);
    if (rc != 0) {
        return rc;
    }
    struct slice part = stored->part;
    if (stored->home != SESSION_IN_VALUE) {
        part = arena_slice(&w->c->h->arena, part);
    }
    *p = (struct stretch){stored->span, .home = stored->home, .parts = stored->parts};
    rc = window_part_get(w->c, part, &p->cell, e);
    bool is_adopted = w->c->stage->combine == COMBINE_SUMMARY && p->cell.kind == MILL_PACKED &&
                      p->cell.ptr != part.data;
    struct session *s = w->growing;
    s->is_old = s->is_old || is_adopted || p->cell.known != 0;
    s->stored_bytes += part.size;
    session_parts_add(&s->parts, &p->parts);
    return rc == 0 ? session_walk_step(&w->walk, stored->home, e) : rc;
}

/* @param next  as in session_walk_find */
static int add_stored_before(struct session_run *w, const struct window_span *next, struct error *e)
{
    const struct stored_session *stored = NULL;
    int rc = 0;
    while (rc == 0 && (rc = session_walk_find(&w->walk, next, &stored, e)) == 1) {
        rc = add_stored(w, stored, e);
    }
    return rc;
}

static struct mill_cell copy_cell(struct arena *into, struct mill_cell cell)
{
    if (!kind_is_number(cell.kind)) {
        cell.ptr = arena_copy(into, cell.ptr, cell.len);
    }
    return cell;
}

static int add_new(struct session_run *w, const struct new_stretch *fresh, struct error *e)
{
    struct stretch *p = NULL;
    int rc = add_stored_before(w, &fresh->span, e);
    if (rc != 0 || fresh->is_mark || (rc = add_stretch(w, &fresh->span, &p, e)) != 0) {
        return rc;
    }
    struct mill_cell cell =
        w->has_looked_up ? copy_cell(&w->c->h->arena, fresh->cell) : fresh->cell;
    *p = (struct stretch){fresh->span, cell, .home = SESSION_NOT_STORED};
    w->growing->new_bytes += sizeof *p + (kind_is_number(cell.kind) ? 0 : cell.len);
    return 0;
}

static int end_key(struct session_run *w, struct error *e)
{
    int rc = add_stored_before(w, NULL, e);
    return rc == 0 ? end_session(w, e) : rc;
}

/* --- collecting --- */

/* Look up the collected keys, and add their stretches. The last key does not end yet. */
static int look_up(struct session_run *w, struct error *e)
{
    if (w->has_looked_up) {
        return 0;
    }
    int rc = state_values_look_up(&w->open.values, e);
    uint32_t next = 0;
    for (uint32_t i = 0; i < w->key_count && rc == 0; i++) {
        w->keys[i].stored = state_values_found(&w->open.values, i);
        rc = session_walk_begin(&w->walk, &w->keys[i], e);
        while (rc == 0 && next < w->waiting_count && w->waiting[next].key == i) {
            rc = add_new(w, &w->waiting[next++], e);
        }
        rc = rc == 0 && i + 1 < w->key_count ? end_key(w, e) : rc;
    }
    w->has_looked_up = true;
    return rc;
}

/* Run the collected keys to their end, and forget them. */
static int run_keys(struct session_run *w, struct error *e)
{
    int rc = look_up(w, e);
    rc = rc == 0 ? end_key(w, e) : rc;
    rc = rc == 0 ? flush(w, e) : rc;
    rc = rc == 0 ? write_keys(w, w->keys + w->key_count, e) : rc;
    w->key_count = w->keys_written = w->waiting_count = 0;
    w->has_looked_up = false;
    arena_reset(&w->arena);
    return rc;
}

static bool is_full(const struct session_run *w)
{
    return w->waiting_count >= STRETCHES_WANTED || w->arena.bytes >= MIB;
}

static int begin_key(struct session_run *w, struct slice key, struct error *e)
{
    int rc = w->key_count >= w->open.values.lookup.wanted || is_full(w) ? run_keys(w, e) : 0;
    key = arena_slice(&w->arena, key);
    w->keys[w->key_count++].key = key;
    state_values_want(&w->open.values, key);
    return rc;
}

static int add_entry(struct session_run *w, const struct shuffle_entry *entry, struct error *e)
{
    struct slice key = {entry->key, entry->key_size};
    bool is_same = w->key_count > 0 && slice_equal(key, w->keys[w->key_count - 1].key);
    int rc = is_same ? 0 : begin_key(w, key, e);
    struct window_span span = {(int64_t)entry->order, (int64_t)entry->origin};
    struct new_stretch fresh = {span, entry->cell, w->key_count - 1, shard_is_mark(entry)};
    if (rc != 0 || (fresh.is_mark && entry->cell.num == 0)) {
        return rc;
    }
    const struct corrections *k = &w->corrections;
    if (k->is_on && !fresh.is_mark && window_end(w->shape, &span) <= k->expired_before_ms) {
        return corrections_refuse(w->c, key, e);
    }
    if (is_full(w)) {
        rc = look_up(w, e);
        return rc == 0 ? add_new(w, &fresh, e) : rc;
    }
    fresh.cell = copy_cell(&w->arena, fresh.cell);
    w->waiting = memory_room(w->waiting, w->waiting_count, &w->waiting_capacity, sizeof fresh);
    w->waiting[w->waiting_count++] = fresh;
    return 0;
}

static int run_entries(void *context, struct merge *m, struct error *e)
{
    struct session_run *w = context;
    const struct shuffle_entry *entry = NULL;
    int rc = merge_next(m, &entry, e);
    while (rc == 1) {
        rc = add_entry(w, entry, e);
        rc = rc == 0 ? merge_next(m, &entry, e) : rc;
    }
    return rc == 0 ? run_keys(w, e) : rc;
}

/* --- a refresh --- */

static int add_kept(void *context, const struct key_item *item, struct error *e)
{
    struct session_run *w = context;
    struct stored_session s;
    struct mill_cell cell;
    if (!stored_sessions_read_item(item, &s)) {
        return shard_damaged_window(e);
    }
    if (s.home != SESSION_KEPT) {
        return 0;
    }
    arena_reset(&w->c->h->arena);
    int rc = window_part_get(w->c, s.part, &cell, e);
    return rc == 0 ? unchanged_add(&w->unchanged, item->key, window_end(w->shape, &s.span),
                                   (uint64_t)s.span.first_ms, &cell, e)
                   : rc;
}

static int read_kept(void *context, struct merge *m, const struct shuffle_entry **entry,
                     struct error *e)
{
    struct session_run *w = context;
    struct mill_group *g =
        stage_chunk_add_value(w->c, unchanged_key_of(*entry), &(*entry)->cell, true);
    g->start_ms = (double)(*entry)->origin;
    g->end_ms = (double)pane_header_time((*entry)->key);
    g->ordinal = (uint32_t)((int64_t)g->start_ms / w->shape->pane_ms) << 1 | 1;
    int rc = window_part_finish(w->c, g, e);
    return rc == 0 ? merge_next(m, entry, e) : rc;
}

static int give_unchanged(struct session_run *w, struct error *e)
{
    int rc = state_each(STATE_OF(w->c->task), state_area(AREA_KEPT), add_kept, w, e);
    return rc == 0 ? unchanged_give(&w->unchanged, NULL, read_kept, w, e) : rc;
}

static int run(struct stage_chunk *c, struct error *e)
{
    struct session_run w = {
        .c = c,
        .shape = &c->stage->window,
        .walk.corrections = &w.corrections,
        .keys = memory_alloc(KEYS_MAX * sizeof *w.keys),
        .sessions = memory_alloc((STAGE_CHUNK_GROUPS_MAX + 1) * sizeof *w.sessions),
        .merged = memory_alloc((STAGE_CHUNK_GROUPS_MAX + 1) * sizeof *w.merged),
    };
    struct migration migration;
    session_writer_init(&w.open, c, KEYS_MAX);
    unchanged_init(&w.unchanged, c, false);
    int rc = migration_begin(&migration, c, add_migrating, &w, e);
    rc = rc == 0 ? corrections_read(&w.corrections, c->stage, c->task, e) : rc;
    rc = rc == 0 ? state_values_begin(&w.open.values, due_until(c->task), NULL, e) : rc;
    rc = rc == 0 ? shard_read(c->task, &w.open.values.marks, run_entries, &w, e) : rc;
    rc = rc == 0 ? state_values_end(&w.open.values, e) : rc;
    rc = rc == 0 ? stored_sessions_expire(&w.corrections, e) : rc;
    rc = rc == 0 && c->gives_all ? give_unchanged(&w, e) : rc;
    if (rc == 0) {
        corrections_write(&w.corrections);
    }
    migration_end(&migration);
    unchanged_deinit(&w.unchanged);
    session_writer_deinit(&w.open);
    arena_deinit(&w.arena);
    session_walk_deinit(&w.walk);
    memory_free(w.merged);
    memory_free(w.keys);
    memory_free(w.stretches);
    memory_free(w.waiting);
    memory_free(w.sessions);
    return rc;
}

/* --- without records --- */

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    bool has_moved = t->watermark_ms != t->before_ms;
    return !(has_moved && state_values_are_due(t, &sessions_value_type, due_until(t), NULL)) &&
           corrections_are_idle(stage, t, stored_sessions_none_expire);
}

const struct stage_ops stage_sessions = {
    .name = "sessions",
    .run = run,
    .can_give_all = corrections_can_give_all,
    .is_idle = is_idle,
    .open_windows = stored_sessions_count_open,
    .gone_until = corrections_gone_until,
};
