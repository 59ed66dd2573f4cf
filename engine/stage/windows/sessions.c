/*
 * Sessions: windows of a key that end when it had no record for a gap.
 *
 *     shuffles of all workers ─┐
 *     keys whose time has come ┴─merge by key─► pieces ┬─by time─► sessions ─┬─► state delta: open
 *     sessions in the store ───────────────────────────┘                     └─► segments: closed
 *
 * A worker's records of a key and pane are one piece, because they are in one session. What the
 * store has is in open_sessions.h.
 *
 * Rows are in this order: key group, key, start of the session.
 */
#include <stdlib.h>
#include <string.h>

#include "flow/graph.h"
#include "flow/merge.h"
#include "stage/migration.h"
#include "stage/shard.h"
#include "stage/state_lookup.h"
#include "stage/windows/open_sessions.h"
#include "stage/windows/window_part.h"
#include "state/keys.h"

#define DUE_BYTES_MAX ((size_t)(4 * MIB)) /* in memory; more goes to disk */
#define KEYS_MAX      512                 /* looked up at once */
#define PIECES_WANTED 8192                /* then no key is added */
#define STORED_KEY    "the key of a session in the data directory"

struct piece {
    struct window_span span;
    struct mill_cell cell;
    bool is_stored; /* it is a session that the store has */
};

struct session_key {
    struct slice key;
    uint32_t first; /* index of its first piece with records; they are in order of time */
    uint32_t count;
    uint64_t indexed; /* as the store has it; 0: it has nothing */
};

/* The session of a group of the chunk. */
struct session {
    const struct session_key *key;
    struct window_span span;
    uint32_t first; /* index of its first piece in w->pieces */
    uint32_t count;
    bool ends_key; /* it is the last one of its key */
};

struct session_run {
    struct stage_chunk *c;
    const struct window_shape *shape;
    int64_t now_ms;
    struct mill_shuffle due; /* keys whose entries have come */
    struct arena arena;      /* of keys and pieces */
    struct session_key *keys;
    uint32_t key_count;
    struct piece *pieces; /* of these keys, with records */
    uint32_t piece_count;
    uint32_t piece_capacity;
    struct piece *line; /* all pieces of one key, by time */
    uint32_t line_count;
    uint32_t line_capacity;
    struct session *sessions; /* by group of the chunk */
    struct state_lookup lookup;
    struct open_sessions open; /* of the key that is being written */
};

/* --- keys whose time has come --- */

/* The values of its sessions may have another format. */
static int add_migrating(void *context, struct slice entry, struct slice value, struct error *e)
{
    struct session_run *w = context;
    (void)value;
    return shard_mark(&w->due, entry, STATE_KEY_HEADER_BYTES, STORED_KEY, e);
}

/* Entries before this time have come in this epoch. 0: none has. */
static uint64_t due_until(const struct stage_task *t)
{
    if (t->watermark_ms == t->before_ms || t->watermark_ms < 0) {
        return 0;
    }
    return t->watermark_ms == WATERMARK_END ? UINT64_MAX : (uint64_t)t->watermark_ms + 1;
}

static int collect_due(struct session_run *w, struct error *e)
{
    uint64_t until = due_until(w->c->task);
    return until == 0 ? 0 : shard_mark_due(w->c->task, until, &w->due, STORED_KEY, e);
}

/* --- sessions in the store --- */

static struct piece *append(struct piece **list, uint32_t *count, uint32_t *capacity)
{
    *list = memory_room(*list, *count, capacity, sizeof **list);
    return &(*list)[(*count)++];
}

static int read_stored(struct session_run *w, struct session_key *k, struct slice value,
                       struct error *e)
{
    struct reader in;
    reader_init(&in, value.data, value.size);
    k->indexed = reader_u64(&in);
    int rc = 0;
    struct piece p = {.is_stored = true};
    struct slice part;
    while (rc == 0 && open_sessions_next(&in, &p.span, &part)) {
        rc = window_part_get(w->c, part, &p.cell, e);
        *append(&w->line, &w->line_count, &w->line_capacity) = p;
    }
    bool good = !in.failed && k->indexed > 0 && w->line_count > 0;
    return rc != 0 || good
               ? rc
               : error_set(e, MILL_ECORRUPT, "a session in the data directory is damaged");
}

static int compare_pieces(const void *left, const void *right)
{
    const struct window_span *a = &((const struct piece *)left)->span;
    const struct window_span *b = &((const struct piece *)right)->span;
    if (a->first_ms != b->first_ms) {
        return a->first_ms < b->first_ms ? -1 : 1;
    }
    return a->last_ms < b->last_ms ? -1 : a->last_ms > b->last_ms;
}

/* Put all pieces of a key in order of time. */
static int line_up(struct session_run *w, struct session_key *k, struct slice stored,
                   struct error *e)
{
    w->line_count = 0;
    int rc = stored.data == NULL ? 0 : read_stored(w, k, stored, e);
    uint32_t from_store = w->line_count;
    for (uint32_t i = 0; i < k->count; i++) {
        *append(&w->line, &w->line_count, &w->line_capacity) = w->pieces[k->first + i];
    }
    if (from_store > 0 && k->count > 0) {
        qsort(w->line, w->line_count, sizeof *w->line, compare_pieces);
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
        const struct piece *p = &w->pieces[s->first + i];
        rc = p->is_stored ? open_sessions_add(&w->open, &p->span, &p->cell, e) : 0;
    }
    return rc;
}

/* Write open sessions to the state. Closed ones stay in the chunk. */
static int part_sessions(struct session_run *w, struct error *e)
{
    struct host *h = w->c->h;
    uint32_t closed = 0;
    int rc = 0;
    for (uint32_t i = 0; i < w->c->group_count && rc == 0; i++) {
        struct mill_group g = h->chunk.groups[i];
        const struct session *s = &w->sessions[i];
        if ((g.changed & GROUP_CHANGED) == 0) {
            rc = keep_stored(w, s, e);
        } else if (!is_closed(w, &s->span)) {
            rc = open_sessions_add(&w->open, &s->span, &g.after, e);
        } else {
            h->chunk.cells[g.first] = g.after;
            g.count = 1;
            rc = window_part_finish(w->c, &g, e);
            g.ordinal |= 1;
            h->chunk.groups[closed++] = g;
        }
        if (s->ends_key && rc == 0) {
            open_sessions_write(&w->open, s->key->key, s->key->indexed);
        }
    }
    w->c->group_count = closed;
    return rc;
}

static void note_ends(struct session_run *w)
{
    int64_t *last = &w->c->h->stages[w->c->task->stage].window_end;
    for (uint32_t i = 0; i < w->c->group_count; i++) {
        int64_t end_ms = (int64_t)w->c->h->chunk.groups[i].end_ms;
        *last = end_ms > *last ? end_ms : *last;
    }
}

static int flush(struct session_run *w, struct error *e)
{
    if (w->c->group_count == 0) {
        return 0;
    }
    size_t before = store_batch_bytes(shard_changes(w->c->task));
    int rc = window_part_merge(w->c, e);
    rc = rc == 0 ? part_sessions(w, e) : rc;
    if (rc == 0 && w->c->group_count > 0) {
        note_ends(w);
        rc = stage_chunk_run(w->c, e);
    }
    stage_chunk_clear(w->c);
    return rc == 0 ? shard_check_changes(w->c->task, before, e) : rc;
}

/* --- pieces into sessions --- */

/* Add a group for the pieces [first, first + count) of the line. */
static void add_session(struct session_run *w, const struct session_key *k, uint32_t first,
                        uint32_t count, const struct window_span *span)
{
    struct mill_group *g = stage_chunk_add_group(w->c, k->key.data, (uint32_t)k->key.size);
    struct session *s = &w->sessions[w->c->group_count - 1];
    *s = (struct session){.key = k,
                          .span = *span,
                          .first = w->piece_count,
                          .count = count,
                          .ends_key = first + count == w->line_count};
    for (uint32_t i = first; i < first + count; i++) {
        stage_chunk_add_cell(w->c, &w->line[i].cell, false);
        *append(&w->pieces, &w->piece_count, &w->piece_capacity) = w->line[i];
    }
    g->count = count;
    g->start_ms = (double)span->first_ms;
    g->end_ms = (double)window_end(w->shape, span);
    g->ordinal = (uint32_t)(span->first_ms / w->shape->pane_ms) << 1;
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
        add_session(w, k, first, count, &span);
        first += count;
        rc = stage_chunk_is_full(w->c) ? flush(w, e) : 0;
    }
    return rc;
}

/* Run the collected keys, together with their sessions in the store. */
static int run_keys(struct session_run *w, struct error *e)
{
    for (uint32_t i = 0; i < w->key_count; i++) {
        w->lookup.keys[i] = stage_chunk_state_key(w->c, w->keys[i].key);
    }
    int rc = state_lookup_run(&w->lookup, w->c->task->store, w->key_count, e);
    for (uint32_t i = 0; i < w->key_count && rc == 0; i++) {
        rc = line_up(w, &w->keys[i], w->lookup.found[i], e);
        rc = rc == 0 ? run_key(w, &w->keys[i], e) : rc;
    }
    rc = rc == 0 ? flush(w, e) : rc;
    w->key_count = 0;
    w->piece_count = 0;
    arena_reset(&w->arena);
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
    bool is_full = w->key_count >= w->lookup.wanted || w->piece_count >= PIECES_WANTED ||
                   w->arena.bytes >= MIB;
    int rc = is_full ? run_keys(w, e) : 0;
    const char *bytes = arena_copy(&w->arena, entry->key, entry->key_size);
    w->keys[w->key_count++] = (struct session_key){
        .key = {bytes, entry->key_size},
        .first = w->piece_count,
    };
    return rc;
}

static int add_entry(struct session_run *w, const struct shuffle_entry *entry, struct error *e)
{
    int rc = is_same_key(w, entry) ? 0 : begin_key(w, entry, e);
    if (rc != 0 || shard_is_mark(entry)) {
        return rc;
    }
    struct piece *p = append(&w->pieces, &w->piece_count, &w->piece_capacity);
    *p = (struct piece){{(int64_t)entry->order, (int64_t)entry->origin}, entry->cell, false};
    if (entry->cell.kind != MILL_NUMBER) {
        p->cell.ptr = arena_copy(&w->arena, entry->cell.ptr, entry->cell.len);
    }
    w->keys[w->key_count - 1].count++;
    if (w->arena.bytes + w->piece_count * sizeof *p <= LIMIT_GROUP_BYTES_MAX) {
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

static int run(struct stage_chunk *c, struct error *e)
{
    struct session_run w = {
        .c = c,
        .shape = &c->stage->window,
        .now_ms = c->task->watermark_ms,
        .keys = memory_alloc(KEYS_MAX * sizeof *w.keys),
        .sessions = memory_alloc((STAGE_CHUNK_GROUPS_MAX + 1) * sizeof *w.sessions),
    };
    struct migration migration;
    arena_init(&w.arena);
    state_lookup_init(&w.lookup, KEYS_MAX);
    open_sessions_init(&w.open, c);
    shuffle_init(&w.due, c->h->options.spill_folder, DUE_BYTES_MAX);
    int rc = migration_begin(&migration, c, add_migrating, &w, e);
    rc = rc == 0 ? collect_due(&w, e) : rc;
    rc = rc == 0 ? shard_read(c->task, &w.due, run_entries, &w, e) : rc;
    migration_end(&migration);
    shuffle_deinit(&w.due);
    state_lookup_deinit(&w.lookup);
    open_sessions_deinit(&w.open);
    arena_deinit(&w.arena);
    memory_free(w.keys);
    memory_free(w.pieces);
    memory_free(w.line);
    memory_free(w.sessions);
    return rc;
}

/* --- without records --- */

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    (void)stage;
    uint64_t until = due_until(t);
    return until == 0 || !shard_has_due(t, until);
}

const struct stage_ops stage_sessions = {
    .name = "sessions",
    .run = run,
    .is_idle = is_idle,
    .open_windows = open_sessions_count,
};
