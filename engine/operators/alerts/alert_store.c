#include "operators/alerts/alert_store.h"

#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/stage/shard.h"
#include "pipeline/state/keys.h"

enum {
    IS_BY_CLOCK = 1,
    IS_BETWEEN = 2,
    HAS_BAD = 4,
    HAS_WINDOWS = 8,
    IS_LISTED = 16,
    IS_AWAITED = 32,
    IS_CLEARING = 64,
    FLAGS_END = 128
};

#define NOTE_NUMBERS      8
#define NOTE_BYTES        (NOTE_NUMBERS * sizeof(uint64_t))
#define LIST_HEADER_BYTES (STATE_KEY_HEADER_BYTES + sizeof(uint64_t))

static int damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "the state of an alert in the data directory is damaged");
}

/* --- a key --- */

static bool read_sample(struct reader *in, uint8_t flags, struct alert_sample *s)
{
    if ((flags & HAS_WINDOWS) != 0) {
        s->start_ms = (int64_t)reader_u64(in);
        s->end_ms = (int64_t)reader_u64(in);
        s->is_filled = reader_u8(in) != 0;
    }
    s->value = reader_string(in);
    return s->value.size > 0;
}

int alert_state_read(struct slice bytes, struct alert_state *s, struct error *e)
{
    struct reader in;
    reader_init(&in, bytes.data, bytes.size);
    uint8_t status = reader_u8(&in);
    uint8_t flags = reader_u8(&in);
    *s = (struct alert_state){.key.status = status, .is_by_clock = (flags & IS_BY_CLOCK) != 0};
    if (status == ALERT_UNKNOWN || status > ALERT_SILENT || flags >= FLAGS_END) {
        return damaged(e);
    }
    s->key.is_between = (flags & IS_BETWEEN) != 0;
    s->key.is_listed = (flags & IS_LISTED) != 0;
    s->key.is_awaited = (flags & IS_AWAITED) != 0;
    s->key.is_clearing = (flags & IS_CLEARING) != 0;
    s->key.last_ms = reader_u64(&in);
    s->key.since_ms = reader_u64(&in);
    s->key.told_ms = reader_u64(&in);
    s->indexed_ms = reader_u64(&in);
    s->offset_ms = s->is_by_clock ? (int64_t)reader_u64(&in) : 0;
    s->key.good_ms = s->key.is_clearing ? reader_u64(&in) : 0;
    bool is_whole = read_sample(&in, flags, &s->key.latest) &&
                    ((flags & HAS_BAD) == 0 || read_sample(&in, flags, &s->key.bad));
    return is_whole && !in.failed && reader_left(&in) == 0 ? 0 : damaged(e);
}

static int add_sample(struct buffer *into, int flags, const struct alert_sample *s)
{
    int rc = 0;
    if ((flags & HAS_WINDOWS) != 0) {
        rc = bytes_add_u64(into, (uint64_t)s->start_ms);
        rc = rc == 0 ? bytes_add_u64(into, (uint64_t)s->end_ms) : rc;
        rc = rc == 0 ? bytes_add_u8(into, s->is_filled) : rc;
    }
    return rc == 0 ? bytes_add_string(into, s->value.data, s->value.size) : rc;
}

void alert_state_write(const struct alert_state *s, struct buffer *into)
{
    const struct alert_key *k = &s->key;
    bool has_bad = k->bad.value.size > 0 &&
                   k->bad.value.size + k->latest.value.size <= LIMIT_STATE_VALUE_BYTES_MAX;
    int flags = (s->is_by_clock ? IS_BY_CLOCK : 0) | (k->is_between ? IS_BETWEEN : 0) |
                (has_bad ? HAS_BAD : 0) | (k->is_listed ? IS_LISTED : 0) |
                (k->is_awaited ? IS_AWAITED : 0) | (k->is_clearing ? IS_CLEARING : 0) |
                (k->latest.end_ms != 0 || k->bad.end_ms != 0 ? HAS_WINDOWS : 0);
    char head[2 + 5 * sizeof(uint64_t)] = {(char)k->status, (char)flags};
    const uint64_t numbers[] = {k->last_ms, k->since_ms, k->told_ms, s->indexed_ms,
                                (uint64_t)s->offset_ms};
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        bytes_put_u64(head + 2 + i * sizeof(uint64_t), numbers[i]);
    }
    buffer_clear(into);
    int rc = buffer_append(into, head, sizeof head - (s->is_by_clock ? 0 : sizeof(uint64_t)));
    rc = rc == 0 && k->is_clearing ? bytes_add_u64(into, k->good_ms) : rc;
    rc = rc == 0 ? add_sample(into, flags, &k->latest) : rc;
    rc = rc == 0 && has_bad ? add_sample(into, flags, &k->bad) : rc;
    check(rc == 0);
}

static void pack_word(struct buffer *into, const char *word)
{
    mill_pack_string(into, word, strlen(word));
}

static const char *name_of(enum alert_status status)
{
    static const char *const names[] = {[ALERT_WELL] = "well",
                                        [ALERT_PENDING] = "pending",
                                        [ALERT_FIRING] = "firing",
                                        [ALERT_SILENT] = "silent"};
    return names[status];
}

void alert_state_show(const struct stage_shown *shown, struct buffer *into)
{
    struct alert_state s;
    if (alert_state_read(shown->value, &s, NULL) != 0) {
        mill_pack_nil(into);
        return;
    }
    bool has_since = s.key.status != ALERT_WELL || s.key.is_awaited;
    mill_pack_map(into, (s.key.is_awaited ? 1u : 3u) + has_since);
    pack_word(into, "status");
    pack_word(into, name_of(s.key.status));
    if (has_since) {
        pack_word(into, "since");
        mill_pack_number(into, (double)((int64_t)s.key.since_ms + s.offset_ms));
    }
    if (s.key.is_awaited) {
        return;
    }
    pack_word(into, "last");
    mill_pack_number(into, (double)((int64_t)s.key.last_ms + s.offset_ms));
    pack_word(into, "value");
    (void)!buffer_append(into, s.key.latest.value.data, s.key.latest.value.size);
}

/* --- the note --- */

static void shard_header(char header[STATE_KEY_HEADER_BYTES], uint16_t operator_number,
                         uint32_t shard)
{
    store_state_header(header, operator_number, (uint16_t)(STORE_ALERT_GROUP + shard));
}

static void numbers_of(struct alert_note *n, uint64_t *numbers[NOTE_NUMBERS])
{
    struct alert_counts *c = &n->counts;
    uint64_t *all[NOTE_NUMBERS] = {&n->judged_by,   &n->keys,         &c->pending,
                                   &c->firing,      &c->silent,       &c->firing_rows,
                                   &c->silent_rows, &c->resolved_rows};
    for (size_t i = 0; i < NOTE_NUMBERS; i++) {
        numbers[i] = all[i];
    }
}

int alert_note_read(struct store *store, uint16_t operator_number, uint32_t shard,
                    struct alert_note *n, struct error *e)
{
    char key[STATE_KEY_HEADER_BYTES];
    uint64_t *numbers[NOTE_NUMBERS];
    OWNED_BUFFER value = {.max = KIB};
    *n = (struct alert_note){0};
    shard_header(key, operator_number, shard);
    int rc = store_get(store, STORE_STATE, (struct slice){key, sizeof key}, &value, e);
    if (rc != 0 || (value.size != NOTE_BYTES && value.size != NOTE_BYTES + 1)) {
        return rc == MILL_ENOENT ? 0 : rc != 0 ? rc : damaged(e);
    }
    n->waits = value.size > NOTE_BYTES;
    numbers_of(n, numbers);
    for (size_t i = 0; i < NOTE_NUMBERS; i++) {
        *numbers[i] = bytes_get_u64(value.data + i * sizeof(uint64_t));
    }
    return 0;
}

void alert_note_write(struct store_batch *batch, uint16_t operator_number, uint32_t shard,
                      const struct alert_note *n)
{
    char key[STATE_KEY_HEADER_BYTES];
    char value[NOTE_BYTES + 1] = {[NOTE_BYTES] = 1};
    uint64_t *numbers[NOTE_NUMBERS];
    struct alert_note copy = *n;
    numbers_of(&copy, numbers);
    for (size_t i = 0; i < NOTE_NUMBERS; i++) {
        bytes_put_u64(value + i * sizeof(uint64_t), *numbers[i]);
    }
    shard_header(key, operator_number, shard);
    store_batch_put(batch, STORE_STATE, (struct slice){key, sizeof key},
                    (struct slice){value, NOTE_BYTES + n->waits});
}

struct alert_counts alert_count(struct store *store, uint16_t operator_number, uint32_t shards)
{
    struct alert_counts sum = {0};
    FOR_EACH_SHARD (shard, shards) {
        struct alert_note n;
        (void)alert_note_read(store, operator_number, shard, &n, NULL);
        sum.pending += n.counts.pending;
        sum.firing += n.counts.firing;
        sum.silent += n.counts.silent;
        sum.firing_rows += n.counts.firing_rows;
        sum.silent_rows += n.counts.silent_rows;
        sum.resolved_rows += n.counts.resolved_rows;
    }
    return sum;
}

/* --- the list --- */

static struct slice list_key(const struct stage_chunk *c, struct slice key, uint64_t since_ms)
{
    char head[LIST_HEADER_BYTES];
    shard_header(head, c->task->operator_number, c->task->shard);
    bytes_put_u64(head + STATE_KEY_HEADER_BYTES, since_ms);
    return stage_chunk_key(c, (struct slice){head, sizeof head}, key);
}

static uint64_t count_after(uint64_t count, enum alert_status counted, enum alert_status before,
                            enum alert_status after)
{
    return count + (after == counted) - (before == counted);
}

void alert_list_change(const struct stage_chunk *c, struct slice key, struct alert_standing before,
                       struct alert_standing after, struct alert_note *n)
{
    struct alert_counts *counts = &n->counts;
    n->keys = n->keys + (after.status != ALERT_UNKNOWN) - (before.status != ALERT_UNKNOWN);
    counts->pending = count_after(counts->pending, ALERT_PENDING, before.status, after.status);
    counts->firing = count_after(counts->firing, ALERT_FIRING, before.status, after.status);
    counts->silent = count_after(counts->silent, ALERT_SILENT, before.status, after.status);
    bool was_listed = alert_is_active(before.status);
    bool is_listed = alert_is_active(after.status);
    if (was_listed && is_listed && before.since_ms == after.since_ms) {
        return;
    }
    if (was_listed) {
        store_batch_remove(shard_changes(c->task), STORE_STATE, list_key(c, key, before.since_ms));
    }
    if (is_listed) {
        store_batch_put(shard_changes(c->task), STORE_STATE, list_key(c, key, after.since_ms),
                        (struct slice){"", 0});
    }
}

/* @param value  out: the bytes that the alert borrows */
static int read_listed(struct store *store, uint16_t operator_number, struct slice key,
                       struct buffer *value, struct alert_listed *alert, struct error *e)
{
    char head[STATE_KEY_HEADER_BYTES];
    OWNED_BUFFER full = {.max = LIMIT_KEY_BYTES_MAX + KIB};
    struct alert_state s;
    store_state_header(head, operator_number, key_group_of(hash_key(key.data, key.size)));
    if (buffer_append(&full, head, sizeof head) != 0 ||
        buffer_append(&full, key.data, key.size) != 0) {
        return damaged(e);
    }
    buffer_clear(value);
    int rc = store_get(store, STORE_STATE, buffer_slice(&full), value, e);
    rc = rc == 0 ? alert_state_read(buffer_slice(value), &s, e) : rc;
    if (rc == 0) {
        *alert = (struct alert_listed){key, name_of(s.key.status),
                                       (int64_t)s.key.since_ms + s.offset_ms, s.key.latest.value};
    }
    return rc == MILL_ENOENT ? damaged(e) : rc;
}

int alert_each(struct store *store, uint16_t operator_number, uint32_t shards,
               const struct alert_visitor *v, struct error *e)
{
    OWNED_BUFFER value = {.max = ALERT_STATE_BYTES_MAX};
    int rc = 0;
    FOR_EACH_SHARD (shard, shards) {
        char from[STATE_KEY_HEADER_BYTES + 1] = {0}; /* after the note */
        char to[STATE_KEY_HEADER_BYTES];
        struct slice entry;
        struct slice empty;
        shard_header(from, operator_number, shard);
        shard_header(to, operator_number, shard + 1);
        OWNED_ITERATOR *i = store_iterate(store, STORE_STATE, (struct slice){from, sizeof from},
                                          (struct slice){to, sizeof to});
        for (uint32_t n = 0;
             n < v->shard_max && rc == 0 && (rc = store_next(i, &entry, &empty, e)) == 1; n++) {
            if (entry.size <= LIST_HEADER_BYTES) {
                return damaged(e);
            }
            struct slice key = {entry.data + LIST_HEADER_BYTES, entry.size - LIST_HEADER_BYTES};
            struct alert_listed alert;
            rc = read_listed(store, operator_number, key, &value, &alert, e);
            rc = rc == 0 ? v->visit(v->context, &alert, e) : rc;
        }
    }
    return rc;
}
