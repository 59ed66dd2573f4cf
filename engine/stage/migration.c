#include "stage/migration.h"

#include "base/check.h"
#include "base/hash.h"
#include "stage/shard.h"
#include "state/keys.h"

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

/* Whether it is the position of a scan to this version, which another script need not do again. */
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

/* The entries that have states: by key, or of windows by time. */
static void set_bounds(const struct stage_chunk *c, char from[DEADLINE_KEY_HEADER_BYTES],
                       char to[DEADLINE_KEY_HEADER_BYTES], size_t *size)
{
    uint16_t number = c->task->operator_number;
    uint16_t group = first_group_of_shard(c->task->shard);
    if (c->stage->has_windows && c->stage->window.kind != WINDOW_SESSION) {
        store_deadline_header(from, number, group, 0);
        store_deadline_header(to, number, group, UINT64_MAX);
        *size = DEADLINE_TIME_END;
    } else {
        store_state_header(from, number, group);
        store_state_header(to, number, first_group_of_shard(c->task->shard + 1));
        *size = STATE_KEY_HEADER_BYTES;
    }
}

static struct store_iterator *iterate(const struct migration *s)
{
    char from[DEADLINE_KEY_HEADER_BYTES];
    char to[DEADLINE_KEY_HEADER_BYTES];
    size_t size = 0;
    set_bounds(s->chunk, from, to, &size);
    struct slice first = {from, size};
    struct slice next = {s->next.data, s->next.size};
    return store_iterate(s->chunk->task->store, STORE_STATE, next.size > 0 ? next : first,
                         (struct slice){to, size});
}

/* Nothing is between a key and the same key with a 0. */
static int go_on_after(struct migration *s, struct slice key)
{
    buffer_clear(&s->next);
    int rc = buffer_append(&s->next, key.data, key.size);
    return rc == 0 ? buffer_append_byte(&s->next, 0) : rc;
}

static int give_next(struct migration *s, migration_fn give, void *context, struct error *e)
{
    struct store_iterator *i = iterate(s);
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

/* Of a shard's key groups, those that are done. Not known of entries by time. */
static uint32_t groups_done(const struct position *p, uint32_t shard)
{
    uint32_t all = KEY_GROUP_COUNT / SHARD_COUNT;
    if (p->is_over) {
        return all;
    }
    bool is_by_key = p->next.size > STATE_KEY_HEADER_BYTES &&
                     (bytes_get_u16(p->next.data) & STORE_DEADLINE_OPERATOR) == 0;
    return is_by_key ? bytes_get_u16(p->next.data + 2) - first_group_of_shard(shard) : 0;
}

struct migration_progress migration_read_progress(struct store *store, uint16_t operator_number,
                                                  uint16_t version, uint64_t script)
{
    struct migration_progress all = {.is_over = true};
    uint32_t groups = 0;
    OWNED_BUFFER bytes = {.max = POSITION_BYTES_MAX};
    for (uint32_t shard = 0; shard < SHARD_COUNT; shard++) {
        struct position p;
        bool has_begun = read_position(store, operator_number, shard, &bytes, &p, NULL) == 0 &&
                         is_valid(&p, version, script);
        all.is_over = all.is_over && has_begun && p.is_over;
        all.failed += has_begun ? p.failed : 0;
        groups += has_begun ? groups_done(&p, shard) : 0;
    }
    all.percent = groups * 100 / KEY_GROUP_COUNT;
    return all;
}
