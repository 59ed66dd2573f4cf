#include "pipeline/stage/migration.h"

#include "base/check.h"
#include "base/hash.h"
#include "pipeline/flow/share.h"
#include "pipeline/stage/shard.h"
#include "pipeline/state/keys.h"
#include "pipeline/state/meta.h"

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
    struct reader in;
    reader_init(&in, bytes->data, bytes->size);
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
    store_batch_put(shard_changes(t), STORE_STATE, (struct slice){key, sizeof key},
                    buffer_slice(&bytes));
}

/* --- going through a shard --- */

/* Set the bounds of the entries that have states: by key, or for windows by time.
 * @param is_second  the sessions that are kept for late records, which come after the other
 * entries */
static void set_bounds(const struct stage_chunk *c, bool is_second, struct store_key *from,
                       struct store_key *to)
{
    uint16_t number = c->task->operator_number;
    uint16_t group = first_group_of_shard(c->task->shard);
    *from = *to = (struct store_key){.size = STATE_KEY_HEADER_BYTES};
    if (is_second) {
        store_state_header(from->bytes, number, (uint16_t)(STORE_KEPT_GROUP + c->task->shard));
        store_state_header(to->bytes, number, (uint16_t)(STORE_KEPT_GROUP + c->task->shard + 1));
        from->size++; /* after the shard's note */
    } else if (c->stage->has_windows && c->stage->window.kind != WINDOW_SESSION) {
        store_deadline_header(from->bytes, number, group, 0);
        store_deadline_header(to->bytes, number, group, UINT64_MAX);
        from->size = to->size = DEADLINE_TIME_END;
    } else {
        store_state_header(from->bytes, number, group);
        store_state_header(to->bytes, number, first_group_of_shard(c->task->shard + 1));
    }
}

static bool is_kept_session(struct slice key)
{
    return key.size > STATE_KEY_HEADER_BYTES && bytes_get_u16(key.data) < STORE_DEADLINE_OPERATOR &&
           bytes_get_u16(key.data + 2) >= STORE_KEPT_GROUP;
}

static struct store_iterator *iterate(const struct migration *s, bool is_second)
{
    struct store_key from;
    struct store_key to;
    set_bounds(s->chunk, is_second, &from, &to);
    struct slice next = {s->next.data, s->next.size};
    bool goes_on = next.size > 0 && is_kept_session(next) == is_second;
    return store_iterate(s->chunk->task->store, STORE_STATE,
                         goes_on ? next : store_key_slice(&from), store_key_slice(&to));
}

/* Make the scan continue after `key`: the next possible key is `key` followed by a zero byte. */
static int go_on_after(struct migration *s, struct slice key)
{
    buffer_clear(&s->next);
    int rc = buffer_append(&s->next, key.data, key.size);
    return rc == 0 ? buffer_append_byte(&s->next, 0) : rc;
}

static int give_range(struct migration *s, bool is_second, migration_fn give, void *context,
                      struct error *e)
{
    struct store_iterator *i = iterate(s, is_second);
    struct slice key;
    struct slice value;
    uint64_t done = 0;
    int rc = store_next(i, &key, &value, e);
    while (rc == 1 && done < s->chunk->task->migration.max) {
        done += 1 + value.size / BYTES_OF_KEY;
        rc = give(context, key, value, e);
        if (rc == MIGRATION_WAITS) {
            break;
        }
        rc = rc == 0 ? go_on_after(s, key) : rc;
        rc = rc == 0 ? store_next(i, &key, &value, e) : rc;
        s->has_moved = true;
    }
    store_iterate_end(i);
    s->is_over = rc == 0;
    return rc < 0 ? rc : 0;
}

static int give_next(struct migration *s, migration_fn give, void *context, struct error *e)
{
    const struct graph_stage *stage = s->chunk->stage;
    bool has_second = stage->correct_ms > 0 && stage->window.kind == WINDOW_SESSION;
    s->is_over = is_kept_session(buffer_slice(&s->next));
    int rc = s->is_over ? 0 : give_range(s, false, give, context, e);
    return rc == 0 && s->is_over && has_second ? give_range(s, true, give, context, e) : rc;
}

int migration_begin(struct migration *s, const struct stage_chunk *c, migration_fn give,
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
    if (p->is_over || is_kept_session(p->next)) {
        return all;
    }
    bool is_by_key = p->next.size > STATE_KEY_HEADER_BYTES &&
                     (bytes_get_u16(p->next.data) & STORE_DEADLINE_OPERATOR) == 0;
    return is_by_key ? bytes_get_u16(p->next.data + 2) - first_group_of_shard(shard) : 0;
}

struct migration_progress migration_read_progress(struct store *store, uint16_t operator_number,
                                                  uint16_t version, uint64_t script)
{
    return migration_read_shards(store, operator_number, version, script, SHARDS_ALL);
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
