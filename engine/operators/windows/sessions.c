/*
 * Sessions: windows of a key that end when it had no record for a gap.
 *
 *     shuffles of all workers ─┐
 *     keys whose time has come ┴─by key─► stretches ┬─by time─► sessions ─┬─► state delta: open
 *     open sessions in the store ───────────────────┘                     └─► segments: closed
 *
 * A worker's records of a key and pane are one stretch, because they are in one session. The stored
 * form is described in open_sessions.h and session_parts.h.
 *
 * With correct_for, a closed session stays (kept_sessions.h), and is a stretch again when a late
 * record touches it. If the stretch ends up in a session with other bounds, or in an open session,
 * a null withdraws the old result. A refresh gives the other kept sessions again (unchanged.h).
 *
 * Rows are in this order: key group, key, start of the session; nulls before their successor.
 */
#include <stdlib.h>
#include <string.h>

#include "operators/windows/kept_sessions.h"
#include "operators/windows/open_sessions.h"
#include "operators/windows/session_parts.h"
#include "operators/windows/unchanged.h"
#include "operators/windows/window_part.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/numbers.h"
#include "pipeline/flow/graph.h"
#include "pipeline/flow/merge.h"
#include "pipeline/stage/migration.h"
#include "pipeline/stage/shard.h"
#include "pipeline/state/value_version.h"

#define KEYS_MAX         512  /* looked up at once */
#define STRETCHES_WANTED 8192 /* at this many stretches, no more keys are added */

enum stretch_kind {
    STRETCH_NEW,
    STRETCH_OPEN,  /* a session that the store has */
    STRETCH_KEPT,  /* a session that has given its result */
    STRETCH_WANTED /* has no value: the kept session of its span is to get another format */
};

struct stretch {
    struct window_span span;
    struct mill_cell cell;
    enum stretch_kind kind;
    bool is_old; /* the store has it in another format than the script's */
    struct session_parts parts;
};

struct session_key {
    struct slice key;
    uint32_t first; /* index of its first stretch with records; they are in order of time */
    uint32_t count;
    struct stored_value stored;
};

/* The session of a group of the chunk. */
struct session {
    const struct session_key *key;
    struct window_span span;
    uint32_t first; /* index of its first stretch in w->stretches */
    uint32_t count;
    bool ends_key;     /* this is the last session of its key */
    bool has_recalled; /* its parts are among the group's cells */
    struct session_parts parts;
};

struct session_run {
    struct stage_chunk *c;
    const struct window_shape *shape;
    int64_t now_ms;
    struct arena arena; /* of keys and stretches */
    struct session_key *keys;
    uint32_t key_count;
    struct stretch *stretches; /* the stretches of `keys` that have records */
    uint32_t stretch_count;
    uint32_t stretch_capacity;
    struct stretch *line; /* all stretches of one key, by time */
    uint32_t line_count;
    uint32_t line_capacity;
    struct session *sessions;  /* by group of the chunk */
    struct open_sessions open; /* of the key that is being written */
    struct corrections corrections;
    struct unchanged unchanged;
    struct arena recalled;     /* values in the chunk that no lookup owns */
    struct mill_group *merged; /* the chunk's groups, while it is filled with results */
};

/* --- keys whose time has come --- */

/* Mark a kept session that has an old format. The mark has input 1 and the session's span. */
static int add_migrating_kept(struct session_run *w, const struct key_item *item, struct error *e)
{
    struct mill_shuffle *marks = &w->open.values.marks;
    struct window_span span;
    struct slice part;
    int rc = kept_sessions_read(item, &span, &part, e);
    if (rc != 0 || value_version_take(&part) == w->c->stage->version) {
        return rc;
    }
    struct shuffle_entry mark = {
        .key = item->key.data,
        .key_size = (uint32_t)item->key.size,
        .key_group = item->group,
        .input = 1,
        .order = (uint64_t)span.first_ms,
        .origin = (uint64_t)span.last_ms,
        .cell = {.kind = MILL_NUMBER},
    };
    rc = shuffle_add_entry(marks, &mark);
    if (rc != 0) {
        *e = marks->error;
    }
    return rc;
}

/* Mark a key whose sessions may have values of an old format. */
static int add_migrating(void *context, const struct key_item *item, struct error *e)
{
    struct session_run *w = context;
    return item->area == AREA_KEPT ? add_migrating_kept(w, item, e)
                                   : shard_mark(&w->open.values.marks, item->key, e);
}

/* Sessions that end before the returned time are closed. */
static uint64_t due_until(const struct stage_task *t)
{
    if (t->watermark_ms < 0) {
        return 0;
    }
    return t->watermark_ms == WATERMARK_END ? UINT64_MAX : (uint64_t)t->watermark_ms + 1;
}

/* --- sessions in the store --- */

static struct stretch *append(struct stretch **list, uint32_t *count, uint32_t *capacity)
{
    *list = memory_room(*list, *count, capacity, sizeof **list);
    return &(*list)[(*count)++];
}

static int read_stored(struct session_run *w, struct slice value, struct error *e)
{
    struct reader in;
    reader_init(&in, value.data, value.size);
    uint64_t indexed_ms = reader_u64(&in);
    int rc = 0;
    struct stretch p = {.kind = STRETCH_OPEN};
    struct slice part;
    while (rc == 0 && open_sessions_next(&in, &p.span, &part, &p.parts)) {
        rc = window_part_get(w->c, part, &p.cell, e);
        bool is_adopted = w->c->stage->combine == COMBINE_SUMMARY && p.cell.kind == MILL_PACKED &&
                          p.cell.ptr != part.data;
        if (rc == 0 && is_adopted) { /* the chunk may run before the key's last session is in it */
            p.cell.ptr = arena_copy(&w->recalled, p.cell.ptr, p.cell.len);
        }
        p.is_old = is_adopted || p.cell.known != 0;
        *append(&w->line, &w->line_count, &w->line_capacity) = p;
    }
    bool good = !in.failed && indexed_ms > 0 && w->line_count > 0;
    return rc != 0 || good
               ? rc
               : error_set(e, MILL_ECORRUPT, "a session in the data directory is damaged");
}

static int compare_stretches(const void *left, const void *right)
{
    const struct window_span *a = &((const struct stretch *)left)->span;
    const struct window_span *b = &((const struct stretch *)right)->span;
    if (a->first_ms != b->first_ms) {
        return a->first_ms < b->first_ms ? -1 : 1;
    }
    return a->last_ms < b->last_ms ? -1 : a->last_ms > b->last_ms;
}

/* Add a kept session to the line, only once even if two stretches touch it. */
static int recall(void *context, const struct window_span *span, struct slice part, struct error *e)
{
    struct session_run *w = context;
    const struct stretch *last = w->line_count > 0 ? &w->line[w->line_count - 1] : NULL;
    if (last != NULL && last->kind == STRETCH_KEPT && last->span.last_ms == span->last_ms) {
        return 0;
    }
    struct stretch p = {.span = *span, .kind = STRETCH_KEPT};
    int rc = window_part_get(w->c, part, &p.cell, e);
    if (rc == 0 && cell_has_bytes(&p.cell)) {
        p.cell.ptr = arena_copy(&w->recalled, p.cell.ptr, p.cell.len);
    }
    *append(&w->line, &w->line_count, &w->line_capacity) = p;
    return rc;
}

/* Add the kept sessions that the key's new stretches touch. The new stretches are in order of time.
 */
static int recall_touched(struct session_run *w, const struct session_key *k, struct error *e)
{
    const struct stretch *stretches = &w->stretches[k->first];
    int64_t given_ms = w->corrections.note.given_ms;
    int rc = 0;
    for (uint32_t i = 0; i < k->count && stretches[i].span.first_ms <= given_ms && rc == 0;) {
        struct window_span span = stretches[i].span;
        for (i++; i < k->count && window_touches(w->shape, &span, &stretches[i].span); i++) {
            span.last_ms =
                stretches[i].span.last_ms > span.last_ms ? stretches[i].span.last_ms : span.last_ms;
        }
        rc = kept_sessions_each(&w->corrections, k->key, &span, recall, w, e);
        if (rc == 0 && w->recalled.bytes > LIMIT_GROUP_BYTES_MAX) {
            return stage_chunk_refuse_values(w->c, k->key, e);
        }
    }
    return rc;
}

/* Put all stretches of a key in order of time. */
static int line_up(struct session_run *w, const struct session_key *k, struct error *e)
{
    w->line_count = 0;
    int rc = k->stored.exists ? read_stored(w, k->stored.bytes, e) : 0;
    if (rc == 0 && w->corrections.is_on && k->count > 0) {
        if (w->c->task->migration.max > 0) { /* marks come after records */
            qsort(&w->stretches[k->first], k->count, sizeof *w->stretches, compare_stretches);
        }
        rc = recall_touched(w, k, e);
    }
    uint32_t from_store = w->line_count;
    for (uint32_t i = 0; i < k->count; i++) {
        if (w->stretches[k->first + i].kind == STRETCH_NEW) {
            *append(&w->line, &w->line_count, &w->line_capacity) = w->stretches[k->first + i];
        }
    }
    if (from_store > 0 && k->count > 0) {
        qsort(w->line, w->line_count, sizeof *w->line, compare_stretches);
    }
    return rc;
}

/* --- what becomes of a key --- */

static bool is_closed(const struct session_run *w, const struct window_span *span)
{
    return w->now_ms == WATERMARK_END || window_end(w->shape, span) <= w->now_ms;
}

/* After a function failed, the sessions in the store stay as they are. */
static int keep_stored(struct session_run *w, const struct session *s, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < s->count && rc == 0; i++) {
        const struct stretch *p = &w->stretches[s->first + i];
        rc = p->kind == STRETCH_OPEN ? open_sessions_add(&w->open, &p->span, &p->cell, &p->parts, e)
                                     : 0;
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
    int64_t *last = &w->c->h->stages[w->c->task->stage].window_end;
    int64_t end_ms = (int64_t)g->end_ms;
    if (result != RESULT_WITHDRAWN && end_ms > *last) {
        *last = end_ms;
    }
    g->ordinal |= 1;
    corrections_note_result(&w->corrections, w->c, g, end_ms, result);
    w->c->h->chunk.groups[w->c->group_count++] = *g;
    int rc =
        w->c->gives_all ? unchanged_leave_out(&w->unchanged, stage_group_key(g), end_ms, e) : 0;
    uint32_t count_max = w->c->ledgers != NULL ? STAGE_CHUNK_GROUPS_MAX : LIMIT_CHUNK_RECORDS_MAX;
    return rc == 0 && w->c->group_count == count_max ? run_results(w, e) : rc;
}

/*
 * Remove from the store the kept sessions that were merged into `s`. Give a null for each of them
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
        if (p->kind != STRETCH_KEPT) {
            continue;
        }
        kept_sessions_remove(&w->corrections, s->key->key, p->span.last_ms);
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
    return open_sessions_add(&w->open, &s->span, &value, &parts, e);
}

/* An open session goes to the store, a closed one to the results. */
static int settle(struct session_run *w, const struct session *s, struct mill_group *g,
                  uint32_t null, struct error *e)
{
    const struct corrections *k = &w->corrections;
    if ((g->changed & GROUP_CHANGED) == 0) {
        return keep_stored(w, s, e);
    }
    if (s->count == 1 && w->stretches[s->first].kind == STRETCH_KEPT) { /* only its format is new */
        return kept_sessions_put(k, w->c, s->key->key, &s->span, &g->after, e);
    }
    enum window_result result = RESULT_FIRST;
    int rc = s->has_recalled ? session_parts_remove(w->c, s->key->key, &s->span, e) : 0;
    rc = rc == 0 && k->is_on ? withdraw(w, s, g, null, &result, e) : rc;
    if (rc != 0 || !is_closed(w, &s->span)) {
        return rc != 0 ? rc : keep_open(w, s, g->after, e);
    }
    rc = k->is_on ? kept_sessions_put(k, w->c, s->key->key, &s->span, &g->after, e) : 0;
    w->c->h->chunk.cells[g->first] = g->after;
    g->count = 1;
    uint32_t cell_count = w->c->cell_count;
    rc = rc == 0 ? window_part_finish(w->c, g, e) : rc;
    w->c->cell_count = cell_count > w->c->cell_count ? cell_count : w->c->cell_count;
    return rc == 0 ? add_result(w, g, result, e) : rc;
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
        rc = settle(w, s, &w->merged[i], null, e);
        if (s->ends_key && rc == 0) {
            open_sessions_write(&w->open, s->key->key, &s->key->stored);
        }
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
    return rc;
}

/* --- stretches into sessions --- */

static int recall_parts(struct session_run *w, struct session *s, const struct stretch *stretches,
                        struct error *e)
{
    bool is_old = false;
    for (uint32_t i = 0; i < s->count; i++) {
        session_parts_add(&s->parts, &stretches[i].parts);
        is_old = is_old || stretches[i].is_old;
    }
    s->has_recalled = s->parts.count > 0 &&
                      (is_old || is_closed(w, &s->span) || session_parts_are_due(w->c, &s->parts));
    return s->has_recalled ? session_parts_recall(w->c, s->key->key, &s->span, e) : 0;
}

/* Add a group for the stretches [first, first + count) of the line. */
static int add_session(struct session_run *w, const struct session_key *k, uint32_t first,
                       uint32_t count, const struct window_span *span, struct error *e)
{
    struct mill_group *g = stage_chunk_add_group(w->c, k->key.data, (uint32_t)k->key.size);
    struct session *s = &w->sessions[w->c->group_count - 1];
    *s = (struct session){.key = k,
                          .span = *span,
                          .first = w->stretch_count,
                          .count = count,
                          .ends_key = first + count == w->line_count};
    int rc = recall_parts(w, s, &w->line[first], e);
    for (uint32_t i = first; i < first + count; i++) {
        stage_chunk_add_cell(w->c, &w->line[i].cell, false);
        *append(&w->stretches, &w->stretch_count, &w->stretch_capacity) = w->line[i];
    }
    g->count = w->c->cell_count - g->first;
    g->start_ms = (double)span->first_ms;
    g->end_ms = (double)window_end(w->shape, span);
    g->ordinal = (uint32_t)(span->first_ms / w->shape->pane_ms) << 1;
    return rc;
}

static int run_key(struct session_run *w, struct session_key *k, struct error *e)
{
    uint32_t first = 0;
    int rc = 0;
    while (first < w->line_count && rc == 0) {
        struct window_span span = w->line[first].span;
        uint32_t count = 1;
        while (first + count < w->line_count &&
               window_touches(w->shape, &span, &w->line[first + count].span)) {
            int64_t last = w->line[first + count].span.last_ms;
            span.last_ms = last > span.last_ms ? last : span.last_ms;
            count++;
        }
        rc = add_session(w, k, first, count, &span, e);
        first += count;
        rc = rc == 0 && stage_chunk_is_full(w->c) ? flush(w, e) : rc;
    }
    return rc;
}

/* Run the collected keys, together with their sessions in the store. */
static int run_keys(struct session_run *w, struct error *e)
{
    for (uint32_t i = 0; i < w->key_count; i++) {
        state_values_want(&w->open.values, w->keys[i].key);
    }
    int rc = state_values_look_up(&w->open.values, e);
    for (uint32_t i = 0; i < w->key_count && rc == 0; i++) {
        w->keys[i].stored = state_values_found(&w->open.values, i);
        rc = line_up(w, &w->keys[i], e);
        rc = rc == 0 ? run_key(w, &w->keys[i], e) : rc;
        if (rc == 0 && w->recalled.bytes >= MIB) {
            rc = flush(w, e);
            arena_reset(&w->recalled);
        }
    }
    rc = rc == 0 ? flush(w, e) : rc;
    w->key_count = 0;
    w->stretch_count = 0;
    arena_reset(&w->arena);
    arena_reset(&w->recalled);
    return rc;
}

/* --- collecting --- */

static bool is_same_key(const struct session_run *w, const struct shuffle_entry *entry)
{
    if (w->key_count == 0) {
        return false;
    }
    const struct slice *key = &w->keys[w->key_count - 1].key;
    return key->size == entry->key_size && memcmp(key->data, entry->key, key->size) == 0;
}

static int begin_key(struct session_run *w, const struct shuffle_entry *entry, struct error *e)
{
    bool is_full = w->key_count >= w->open.values.lookup.wanted ||
                   w->stretch_count >= STRETCHES_WANTED || w->arena.bytes >= MIB;
    int rc = is_full ? run_keys(w, e) : 0;
    const char *bytes = arena_copy(&w->arena, entry->key, entry->key_size);
    w->keys[w->key_count++] = (struct session_key){
        .key = {bytes, entry->key_size},
        .first = w->stretch_count,
    };
    return rc;
}

static int add_entry(struct session_run *w, const struct shuffle_entry *entry, struct error *e)
{
    int rc = is_same_key(w, entry) ? 0 : begin_key(w, entry, e);
    bool is_mark = shard_is_mark(entry);
    if (rc != 0 || (is_mark && entry->input == 0)) {
        return rc;
    }
    struct window_span span = {(int64_t)entry->order, (int64_t)entry->origin};
    const struct corrections *k = &w->corrections;
    if (k->is_on && !is_mark && window_end(w->shape, &span) <= k->expired_before_ms) {
        return corrections_refuse(w->c, w->keys[w->key_count - 1].key, e);
    }
    struct stretch *p = append(&w->stretches, &w->stretch_count, &w->stretch_capacity);
    *p = (struct stretch){
        .span = span, .cell = entry->cell, .kind = is_mark ? STRETCH_WANTED : STRETCH_NEW};
    if (!kind_is_number(entry->cell.kind)) {
        p->cell.ptr = arena_copy(&w->arena, entry->cell.ptr, entry->cell.len);
    }
    w->keys[w->key_count - 1].count++;
    if (w->arena.bytes + w->stretch_count * sizeof *p <= LIMIT_GROUP_BYTES_MAX) {
        return 0;
    }
    return stage_chunk_refuse_values(w->c, w->keys[w->key_count - 1].key, e);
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
    struct window_span span;
    struct slice part;
    struct mill_cell cell;
    arena_reset(&w->c->h->arena);
    int rc = kept_sessions_read(item, &span, &part, e);
    rc = rc == 0 ? window_part_get(w->c, part, &cell, e) : rc;
    return rc == 0 ? unchanged_add(&w->unchanged, item->key, window_end(w->shape, &span),
                                   (uint64_t)span.first_ms, &cell, e)
                   : rc;
}

static int read_kept(void *context, struct merge *m, const struct shuffle_entry **entry,
                     struct error *e)
{
    struct session_run *w = context;
    struct slice key = unchanged_key_of(*entry);
    struct mill_group *g = stage_chunk_add_group(w->c, key.data, (uint32_t)key.size);
    stage_chunk_add_cell(w->c, &(*entry)->cell, true);
    g->count = 1;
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
        .now_ms = c->task->watermark_ms,
        .keys = memory_alloc(KEYS_MAX * sizeof *w.keys),
        .sessions = memory_alloc((STAGE_CHUNK_GROUPS_MAX + 1) * sizeof *w.sessions),
        .merged = memory_alloc((STAGE_CHUNK_GROUPS_MAX + 1) * sizeof *w.merged),
    };
    struct migration migration;
    arena_init(&w.recalled);
    arena_init(&w.arena);
    open_sessions_init(&w.open, c, KEYS_MAX);
    unchanged_init(&w.unchanged, c, false);
    int rc = migration_begin(&migration, c, add_migrating, &w, e);
    rc = rc == 0 ? corrections_read(&w.corrections, c->stage, c->task, e) : rc;
    rc = rc == 0 ? state_values_begin(&w.open.values, due_until(c->task), NULL, e) : rc;
    rc = rc == 0 ? shard_read(c->task, &w.open.values.marks, run_entries, &w, e) : rc;
    rc = rc == 0 ? state_values_end(&w.open.values, e) : rc;
    rc = rc == 0 ? kept_sessions_expire(&w.corrections, e) : rc;
    rc = rc == 0 && c->gives_all ? give_unchanged(&w, e) : rc;
    if (rc == 0) {
        corrections_write(&w.corrections);
    }
    migration_end(&migration);
    unchanged_deinit(&w.unchanged);
    open_sessions_deinit(&w.open);
    arena_deinit(&w.arena);
    arena_deinit(&w.recalled);
    memory_free(w.merged);
    memory_free(w.keys);
    memory_free(w.stretches);
    memory_free(w.line);
    memory_free(w.sessions);
    return rc;
}

/* --- without records --- */

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    bool has_moved = t->watermark_ms != t->before_ms;
    return !(has_moved && state_values_are_due(t, &open_sessions_type, due_until(t), NULL)) &&
           corrections_are_idle(stage, t, kept_sessions_are_idle);
}

const struct stage_ops stage_sessions = {
    .name = "sessions",
    .run = run,
    .can_give_all = corrections_can_give_all,
    .is_idle = is_idle,
    .open_windows = open_sessions_count,
    .gone_until = corrections_gone_until,
};
