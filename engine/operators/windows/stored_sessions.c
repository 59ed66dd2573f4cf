#include "operators/windows/stored_sessions.h"

#include "base/failpoint.h"
#include "base/min_max.h"
#include "operators/windows/window_part.h"
#include "pipeline/stage/shard.h"

#define FLAG           ((uint64_t)1 << 63)
#define TIME_BYTES     sizeof(uint64_t)
#define FEW_SESSIONS   2         /* a value takes so many of any size... */
#define VALUE_BYTES    (2 * KIB) /* ...and more of them up to this size */
#define HEAD_BYTES_MAX 64        /* of a value and of one session, without its part */

const struct value_type sessions_value_type = {.indexed_at = 0};

/* @param name  gets the bytes of the item's name */
static struct key_item item_of(struct slice key, enum session_home home, int64_t last_ms,
                               char name[TIME_BYTES])
{
    bytes_put_u64(name, (uint64_t)last_ms | (home == SESSION_OPEN_ITEM ? FLAG : 0));
    return key_item_named(key_item_at(AREA_KEPT, 0, key), (struct slice){name, TIME_BYTES});
}

/* --- reading --- */

static int64_t read_time_and_totals(struct reader *in, struct session_parts *parts)
{
    uint64_t time_ms = reader_u64(in);
    *parts = (struct session_parts){0};
    if ((time_ms & FLAG) != 0) {
        parts->count = reader_u32(in);
        parts->bytes = reader_u64(in);
        parts->merged_bytes = reader_u64(in);
    }
    return (int64_t)(time_ms & ~FLAG);
}

struct open_items stored_sessions_begin(struct reader *in, struct slice value)
{
    struct open_items items = {.from_ms = INT64_MAX};
    reader_init(in, value.data, value.size);
    if (reader_u64(in) == 0 || reader_left(in) < TIME_BYTES) {
        in->failed = true;
    } else if ((bytes_get_u64(value.data + TIME_BYTES) & FLAG) != 0) {
        items.count = reader_u64(in) & ~FLAG;
        items.from_ms = (int64_t)(reader_u64(in) & ~FLAG);
    }
    return items;
}

bool stored_sessions_next(struct reader *in, struct stored_session *s)
{
    if (reader_left(in) == 0) {
        return false;
    }
    s->home = SESSION_IN_VALUE;
    s->span.first_ms = (int64_t)reader_u64(in);
    s->span.last_ms = read_time_and_totals(in, &s->parts);
    s->part = reader_string(in);
    return !in->failed;
}

bool stored_sessions_read_item(const struct key_item *item, struct stored_session *s)
{
    bool has_name = item->rest.size == TIME_BYTES;
    uint64_t name = has_name ? bytes_get_u64(item->rest.data) : 0;
    struct reader in = reader_of(item->value);
    s->home = (name & FLAG) != 0 ? SESSION_OPEN_ITEM : SESSION_KEPT;
    s->span.first_ms = read_time_and_totals(&in, &s->parts);
    s->span.last_ms = (int64_t)(name & ~FLAG);
    s->part = reader_bytes(&in, reader_left(&in));
    return has_name && !in.failed && s->part.size > 0 && s->span.first_ms <= s->span.last_ms;
}

void stored_sessions_seek(struct state_cursor *c, const struct state_place *at, struct slice key,
                          enum session_home home, int64_t from_ms)
{
    char name[TIME_BYTES];
    struct slice last = {home == SESSION_OPEN_ITEM ? "\x80" : "\x7f", 1};
    state_cursor_open(c, at, (struct state_range){item_of(key, home, from_ms, name), .last = last});
}

static int count_open(void *context, const struct key_item *item, struct error *e)
{
    uint64_t *count = context;
    struct reader in;
    struct stored_session s;
    (void)e;
    *count += stored_sessions_begin(&in, item->value).count;
    while (stored_sessions_next(&in, &s)) {
        ++*count;
    }
    return 0;
}

uint64_t stored_sessions_count_open(const struct graph_stage *stage, const struct stage_task *t)
{
    (void)stage;
    uint64_t count = 0;
    FOR_EACH_SHARD (shard, ~t->ignored_shards) {
        (void)state_values_each(STATE_IN(t, shard), count_open, &count, NULL);
    }
    return count;
}

/* --- items --- */

static void add_time_and_totals(struct buffer *into, int64_t time_ms,
                                const struct session_parts *parts)
{
    (void)!bytes_add_u64(into, (uint64_t)time_ms | (parts->count > 0 ? FLAG : 0));
    if (parts->count > 0) {
        (void)!bytes_add_u32(into, parts->count);
        (void)!bytes_add_u64(into, parts->bytes);
        (void)!bytes_add_u64(into, parts->merged_bytes);
    }
}

static int put_item(const struct stage_chunk *c, struct slice key, const struct stored_session *s,
                    const struct mill_cell *part, struct error *e)
{
    char name[TIME_BYTES];
    struct buffer *value = &c->h->value;
    buffer_clear(value);
    add_time_and_totals(value, s->span.first_ms, &s->parts);
    if (!window_part_put(c, part, value)) {
        return window_part_too_large(c, e);
    }
    state_put(STATE_OF(c->task), item_of(key, s->home, s->span.last_ms, name), buffer_slice(value));
    return 0;
}

void stored_sessions_remove(const struct state_place *at, struct session_key *k,
                            enum session_home home, int64_t last_ms)
{
    char name[TIME_BYTES];
    state_remove(at, item_of(k->key, home, last_ms, name));
    if (home == SESSION_KEPT) {
        state_remove(at, key_item_at(AREA_EARLIER, (uint64_t)last_ms, k->key));
    } else {
        k->items.count--;
    }
}

/* --- open sessions --- */

void session_writer_init(struct session_writer *o, struct stage_chunk *c, uint32_t keys_max)
{
    *o = (struct session_writer){
        .value.max = LIMIT_STATE_VALUE_BYTES_MAX,
        .bytes_max = failpoint_limit("TIDEMILL_TEST_SESSIONS_BYTES", LIMIT_STATE_VALUE_BYTES_MAX),
    };
    state_values_init(&o->values, c, &sessions_value_type, keys_max);
    (void)!bytes_add_u64(&o->value, 0);
}

void session_writer_deinit(struct session_writer *o)
{
    state_values_deinit(&o->values);
    buffer_deinit(&o->value);
}

static bool has_room(const struct session_writer *o, size_t part_size)
{
    size_t size = o->value.size + HEAD_BYTES_MAX + part_size;
    return size <= o->bytes_max && (o->count < FEW_SESSIONS || size <= VALUE_BYTES);
}

int session_writer_add(struct session_writer *o, struct session_key *k,
                       const struct window_span *span, const struct mill_cell *part,
                       const struct session_parts *parts, struct error *e)
{
    const struct stage_chunk *c = o->values.c;
    struct buffer *bytes = &c->h->value;
    buffer_clear(bytes);
    if (!window_part_put(c, part, bytes) || !has_room(o, bytes->size)) {
        struct stored_session s = {*span, SESSION_OPEN_ITEM, .parts = *parts};
        k->items.count++;
        k->items.from_ms = min_i64(k->items.from_ms, span->last_ms);
        return put_item(c, k->key, &s, part, e);
    }
    if (o->count++ == 0) {
        o->last_ms = span->last_ms;
    }
    (void)!bytes_add_u64(&o->value, (uint64_t)span->first_ms);
    add_time_and_totals(&o->value, span->last_ms, parts);
    return bytes_add_string(&o->value, bytes->data, bytes->size);
}

int session_writer_end_key(struct session_writer *o, const struct session_key *k, struct error *e)
{
    const struct stage_chunk *c = o->values.c;
    struct buffer *value = &o->value;
    int64_t last_ms = o->count > 0 ? o->last_ms : INT64_MAX;
    if (k->items.count > 0) {
        if (k->items.from_ms == INT64_MAX) { /* the walk has not found them all */
            return shard_damaged_window(e);
        }
        last_ms = min_i64(last_ms, k->items.from_ms);
        value = &c->h->value;
        buffer_clear(value);
        (void)!bytes_add_u64(value, 0);
        (void)!bytes_add_u64(value, k->items.count | FLAG);
        (void)!bytes_add_u64(value, (uint64_t)k->items.from_ms);
        int rc = buffer_append(value, o->value.data + TIME_BYTES, o->value.size - TIME_BYTES);
        check(rc == 0);
    }
    if (last_ms == INT64_MAX) {
        state_values_remove(&o->values, k->key, &k->stored);
    } else {
        state_values_put(&o->values, k->key, &k->stored, value,
                         (uint64_t)(last_ms + c->stage->window.size_ms));
    }
    o->value.size = TIME_BYTES;
    o->count = 0;
    return 0;
}

/* --- kept sessions --- */

/* Returns a time: sessions whose last record is earlier are removed at `expired_ms`. */
static uint64_t leave_until(const struct corrections *k, int64_t expired_ms)
{
    int64_t two_gaps_ms = 2 * k->stage->window.size_ms;
    return expired_ms < two_gaps_ms ? 0 : (uint64_t)(expired_ms - two_gaps_ms) + 1;
}

int stored_sessions_keep(const struct corrections *k, const struct stage_chunk *c, struct slice key,
                         const struct window_span *span, const struct mill_cell *part,
                         struct error *e)
{
    uint64_t last_ms = (uint64_t)span->last_ms;
    if (last_ms < leave_until(k, k->expired_ms)) {
        return 0;
    }
    state_put(STATE_OF(c->task), key_item_at(AREA_EARLIER, last_ms, key), STATE_EMPTY);
    return put_item(c, key, &(struct stored_session){*span, .home = SESSION_KEPT}, part, e);
}

static struct state_range expired_sessions(const struct corrections *k)
{
    if (!k->has_note || !k->is_on) {
        return state_times(AREA_EARLIER, 0, k->has_note ? UINT64_MAX : 0);
    }
    return state_times(AREA_EARLIER, leave_until(k, k->note.gone_ms),
                       leave_until(k, k->expired_ms));
}

int stored_sessions_expire(const struct corrections *k, struct error *e)
{
    OWNED_CURSOR c;
    int rc = 0;
    state_cursor_open(&c, STATE_OF(&k->task), expired_sessions(k));
    while ((rc = state_cursor_next(&c, e)) == 1) {
        stored_sessions_remove(STATE_OF(&k->task), &(struct session_key){.key = c.item.key},
                               SESSION_KEPT, (int64_t)c.item.time_ms);
    }
    return rc;
}

bool stored_sessions_none_expire(const struct corrections *k)
{
    return !state_has_any(STATE_OF(&k->task), 1u << k->task.shard, expired_sessions(k));
}
