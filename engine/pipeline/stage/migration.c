#include "pipeline/stage/migration.h"

#include "base/check.h"
#include "base/hash.h"
#include "pipeline/flow/share.h"
#include "pipeline/stage/types/place_changes.h"
#include "pipeline/state/keys.h"

#define POSITION_BYTES_MAX (LIMIT_KEY_BYTES_MAX + KIB)
#define BYTES_OF_KEY       256 /* a larger state counts like several keys */

/* --- the position of a scan --- */

struct position {
    uint16_t version;
    bool is_over;
    uint64_t script;
    uint64_t failed;
    struct slice next; /* borrowed */
};

/* @return 0, MILL_ENOENT: the scan has not begun; MILL_ECORRUPT, MILL_EIO */
static int read_position(struct store *store, uint16_t number, uint32_t shard, struct buffer *bytes,
                         struct position *p, struct error *e)
{
    char key[STATE_KEY_HEADER_BYTES];
    store_migration_key(key, number, shard);
    buffer_clear(bytes);
    *p = (struct position){0};
    int rc = store_get(store, STORE_STATE, (struct slice){key, sizeof key}, bytes, e);
    if (rc != 0) {
        return rc;
    }
    struct reader in = reader_of(buffer_slice(bytes));
    p->version = reader_u16(&in);
    p->is_over = reader_u8(&in) != 0;
    p->script = reader_u64(&in);
    p->failed = reader_u64(&in);
    p->next = reader_string(&in);
    return in.failed ? error_set(e, MILL_ECORRUPT, "the position of a state migration is damaged")
                     : 0;
}

/* Whether the position belongs to a scan to this version, and that scan need not begin again for
 * this script. */
static bool is_valid(const struct position *p, uint16_t version, uint64_t script)
{
    return p->version == version && (p->failed == 0 || script == 0 || p->script == script);
}

static void write_place(const struct migration *s)
{
    const struct stage_task *t = s->chunk->task;
    OWNED_BUFFER bytes = {.max = POSITION_BYTES_MAX};
    int rc = bytes_add_u16(&bytes, s->chunk->stage->version);
    rc = rc == 0 ? bytes_add_u8(&bytes, s->is_over) : rc;
    rc = rc == 0 ? bytes_add_u64(&bytes, t->migration.script) : rc;
    rc = rc == 0 ? bytes_add_u64(&bytes, s->failed) : rc;
    rc = rc == 0 ? bytes_add_string(&bytes, s->next.data, s->next.size) : rc;
    check(rc == 0);
    char key[STATE_KEY_HEADER_BYTES];
    store_migration_key(key, t->operator_number, t->shard);
    place_change(STATE_OF(t), STORE_STATE, (struct slice){key, sizeof key}, buffer_slice(&bytes));
}

/* --- going through a shard --- */

/* Returns the area of the key at which a scan continues. */
static enum key_area area_of_position(struct slice next)
{
    if (next.size <= STATE_KEY_HEADER_BYTES) {
        return AREA_COUNT;
    }
    return bytes_get_u16(next.data) >= STORE_DEADLINE_OPERATOR ? AREA_PANE
           : bytes_get_u16(next.data + 2) >= STORE_KEPT_GROUP  ? AREA_KEPT
                                                               : AREA_VALUE;
}

/* Make the scan continue after `key`: the next possible key is `key` followed by a zero byte. */
static int go_on_after(struct migration *s, struct slice key)
{
    buffer_clear(&s->next);
    int rc = buffer_append(&s->next, key.data, key.size);
    return rc == 0 ? buffer_append_byte(&s->next, 0) : rc;
}

static int give_area(struct migration *s, enum key_area area, state_item_fn give, void *context,
                     struct error *e)
{
    const struct stage_task *t = s->chunk->task;
    struct slice next = buffer_slice(&s->next);
    OWNED_CURSOR c;
    uint64_t done = 0;
    state_cursor_resume(&c, STATE_OF(t), area, area_of_position(next) == area ? next : STATE_EMPTY);
    int rc = state_cursor_next(&c, e);
    while (rc == 1 && done < t->migration.max) {
        done += 1 + c.item.value.size / BYTES_OF_KEY;
        rc = give(context, &c.item, e);
        if (rc == MIGRATION_WAITS) {
            break;
        }
        rc = rc == 0 ? go_on_after(s, c.stored) : rc;
        rc = rc == 0 ? state_cursor_next(&c, e) : rc;
        s->has_moved = true;
    }
    s->is_over = rc == 0;
    return rc < 0 ? rc : 0;
}

/* Windows have their states by time, and other stages by key. Two kinds have a second area. */
static int give_next(struct migration *s, state_item_fn give, void *context, struct error *e)
{
    const struct graph_stage *stage = s->chunk->stage;
    bool has_panes = stage->has_windows && stage->window.kind != WINDOW_SESSION;
    bool has_second = has_panes ? stage->is_endless : stage->has_windows;
    enum key_area second = has_panes ? AREA_VALUE : AREA_KEPT;
    s->is_over = area_of_position(buffer_slice(&s->next)) == second;
    int rc = s->is_over ? 0 : give_area(s, has_panes ? AREA_PANE : AREA_VALUE, give, context, e);
    return rc == 0 && s->is_over && has_second ? give_area(s, second, give, context, e) : rc;
}

int migration_begin(struct migration *s, const struct stage_chunk *c, state_item_fn give,
                    void *context, struct error *e)
{
    const struct stage_task *t = c->task;
    *s = (struct migration){.chunk = c, .failed_before = c->h->counts.unmigrated};
    buffer_init(&s->next, POSITION_BYTES_MAX);
    if (t->migration.max == 0) {
        return 0;
    }
    struct position p;
    OWNED_BUFFER bytes = {.max = POSITION_BYTES_MAX};
    int rc = read_position(t->store, t->operator_number, t->shard, &bytes, &p, e);
    if (rc == 0 && is_valid(&p, c->stage->version, t->migration.script)) {
        s->is_over = p.is_over;
        s->failed = p.failed;
        rc = buffer_append(&s->next, p.next.data, p.next.size);
    }
    rc = rc == MILL_ENOENT ? 0 : rc;
    s->is_on = rc == 0 && !s->is_over;
    if (s->is_on && give == NULL) {
        s->is_over = true;
        return 0;
    }
    return s->is_on ? give_next(s, give, context, e) : rc;
}

void migration_end(struct migration *s)
{
    uint64_t failed = s->chunk->h->counts.unmigrated - s->failed_before;
    s->failed += failed;
    if (s->is_on && (s->is_over || s->has_moved || failed > 0)) {
        write_place(s);
    }
    buffer_deinit(&s->next);
}

/* --- all shards --- */

/* Return how many of a shard's key groups are done. A running scan of entries by time counts as
 * 0. */
static uint32_t groups_done(const struct position *p, uint32_t shard)
{
    uint32_t all = KEY_GROUP_COUNT / SHARD_COUNT;
    enum key_area area = area_of_position(p->next);
    if (p->is_over || area == AREA_KEPT) {
        return all;
    }
    return area == AREA_VALUE ? bytes_get_u16(p->next.data + 2) - first_group_of_shard(shard) : 0;
}

struct migration_progress migration_read_shards(struct store *store, uint16_t operator_number,
                                                uint16_t version, uint64_t script, uint32_t shards)
{
    uint32_t total = (uint32_t)__builtin_popcount(shards) * (KEY_GROUP_COUNT / SHARD_COUNT);
    struct migration_progress all = {.is_over = true};
    uint32_t groups = 0;
    OWNED_BUFFER bytes = {.max = POSITION_BYTES_MAX};
    FOR_EACH_SHARD (shard, shards) {
        struct position p;
        bool has_begun = read_position(store, operator_number, shard, &bytes, &p, NULL) == 0 &&
                         is_valid(&p, version, script);
        all.is_over = all.is_over && has_begun && p.is_over;
        all.failed += has_begun ? p.failed : 0;
        groups += has_begun ? groups_done(&p, shard) : 0;
    }
    all.percent = total == 0 ? 100 : groups * 100 / total;
    return all;
}
