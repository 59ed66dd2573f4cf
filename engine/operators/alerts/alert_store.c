#include "operators/alerts/alert_store.h"

#include "base/check.h"
#include "pipeline/stage/shard.h"

enum {
    IS_BY_CLOCK = 1,
    IS_BETWEEN = 2,
    HAS_BAD = 4,
    HAS_WINDOWS = 8,
    IS_LISTED = 16,
    IS_AWAITED = 32,
    IS_CLEARING = 64,
    HAS_EXTRAS = 128
};

enum extra { EXTRA_BEGAN, EXTRA_HOLD, EXTRA_SILENT, EXTRA_WAKE, EXTRA_COUNT };

const struct value_type alert_value_type = {.indexed_at = 2 + 3 * sizeof(uint64_t),
                                            .keys_recur = true};
const struct note_type alert_note_type = {NOTE_OF_INDEX, .numbers = 10, .added = 2,
                                          .has_byte = true};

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

static bool read_extras(struct reader *in, uint8_t flags, struct alert_key *k)
{
    k->began_ms = k->since_ms;
    if ((flags & HAS_EXTRAS) == 0) {
        return true;
    }
    uint64_t *const extras[EXTRA_COUNT] = {&k->began_ms, &k->hold_ms, &k->silent_ms, &k->wake_ms};
    uint8_t bits = reader_u8(in);
    for (int i = 0; i < EXTRA_COUNT; i++) {
        *extras[i] = (bits >> i & 1) != 0 ? reader_u64(in) : *extras[i];
    }
    return bits >> EXTRA_COUNT == 0;
}

int alert_state_read(struct slice bytes, struct alert_state *s, struct error *e)
{
    struct reader in = reader_of(bytes);
    uint8_t status = reader_u8(&in);
    uint8_t flags = reader_u8(&in);
    *s = (struct alert_state){.key.status = status, .is_by_clock = (flags & IS_BY_CLOCK) != 0};
    if (status == ALERT_UNKNOWN || status > ALERT_SILENT) {
        return damaged(e);
    }
    s->key.is_between = (flags & IS_BETWEEN) != 0;
    s->key.is_listed = (flags & IS_LISTED) != 0;
    s->key.is_awaited = (flags & IS_AWAITED) != 0;
    s->key.is_clearing = (flags & IS_CLEARING) != 0;
    s->key.last_ms = reader_u64(&in);
    s->key.since_ms = reader_u64(&in);
    s->key.told_ms = reader_u64(&in);
    (void)reader_u64(&in);
    s->offset_ms = s->is_by_clock ? (int64_t)reader_u64(&in) : 0;
    s->key.good_ms = s->key.is_clearing ? reader_u64(&in) : 0;
    bool is_whole = read_extras(&in, flags, &s->key) && read_sample(&in, flags, &s->key.latest) &&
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

static int extras_of(const struct alert_key *k)
{
    bool has_began = k->status == ALERT_PENDING || k->status == ALERT_FIRING;
    return (has_began && k->began_ms != k->since_ms) << EXTRA_BEGAN |
           (k->status == ALERT_PENDING && k->hold_ms > 0) << EXTRA_HOLD |
           (k->silent_ms > 0) << EXTRA_SILENT | (k->wake_ms > 0) << EXTRA_WAKE;
}

static int add_extras(struct buffer *into, int bits, const struct alert_key *k)
{
    const uint64_t extras[EXTRA_COUNT] = {k->began_ms, k->hold_ms, k->silent_ms, k->wake_ms};
    int rc = bytes_add_u8(into, (uint8_t)bits);
    for (int i = 0; i < EXTRA_COUNT && rc == 0; i++) {
        rc = (bits >> i & 1) != 0 ? bytes_add_u64(into, extras[i]) : 0;
    }
    return rc;
}

void alert_state_write(const struct alert_state *s, struct buffer *into)
{
    const struct alert_key *k = &s->key;
    bool has_bad = k->bad.value.size > 0 &&
                   k->bad.value.size + k->latest.value.size <= LIMIT_STATE_VALUE_BYTES_MAX;
    int extras = extras_of(k);
    int flags = (extras != 0 ? HAS_EXTRAS : 0) | (s->is_by_clock ? IS_BY_CLOCK : 0) |
                (k->is_between ? IS_BETWEEN : 0) | (has_bad ? HAS_BAD : 0) |
                (k->is_listed ? IS_LISTED : 0) | (k->is_awaited ? IS_AWAITED : 0) |
                (k->is_clearing ? IS_CLEARING : 0) |
                (k->latest.end_ms != 0 || k->bad.end_ms != 0 ? HAS_WINDOWS : 0);
    char head[2 + 5 * sizeof(uint64_t)] = {(char)k->status, (char)flags};
    const uint64_t numbers[] = {k->last_ms, k->since_ms, k->told_ms, 0, (uint64_t)s->offset_ms};
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        bytes_put_u64(head + 2 + i * sizeof(uint64_t), numbers[i]);
    }
    buffer_clear(into);
    int rc = buffer_append(into, head, sizeof head - (s->is_by_clock ? 0 : sizeof(uint64_t)));
    rc = rc == 0 && k->is_clearing ? bytes_add_u64(into, k->good_ms) : rc;
    rc = rc == 0 && extras != 0 ? add_extras(into, extras, k) : rc;
    rc = rc == 0 ? add_sample(into, flags, &k->latest) : rc;
    rc = rc == 0 && has_bad ? add_sample(into, flags, &k->bad) : rc;
    check(rc == 0);
}

const char *alert_status_name(enum alert_status status)
{
    static const char *const names[] = {[ALERT_WELL] = "well",
                                        [ALERT_PENDING] = "pending",
                                        [ALERT_FIRING] = "firing",
                                        [ALERT_SILENT] = "silent"};
    return names[status];
}

/* --- the note --- */

int alert_note_read(const struct state_place *at, struct alert_note *n, struct error *e)
{
    *n = (struct alert_note){0};
    int rc = state_note_read(at, &alert_note_type, n, e);
    return rc < 0 ? rc : 0;
}

struct alert_counts alert_count(const struct state_place *at, uint32_t shards)
{
    struct alert_note sum = {0};
    state_note_sum(at, shards, &alert_note_type, &sum);
    return sum.counts;
}

/* --- the list --- */

static uint64_t count_after(uint64_t count, enum alert_status counted, enum alert_status before,
                            enum alert_status after)
{
    return count + (after == counted) - (before == counted);
}

int alert_mark_woken(const struct state_place *at, uint64_t time_ms, struct alert_note *n,
                     struct mill_shuffle *marks, struct error *e)
{
    if (!alert_note_wakes(n, time_ms)) {
        return 0;
    }
    OWNED_CURSOR wakes;
    int rc = 0;
    state_cursor_open(&wakes, at, state_times(AREA_EARLIER, n->wake_ms, UINT64_MAX));
    while (rc == 0 && (rc = state_cursor_next(&wakes, e)) == 1 && wakes.item.time_ms <= time_ms) {
        rc = shard_mark(marks, wakes.item.key, e);
    }
    n->wake_ms = rc == 1 ? wakes.item.time_ms : 0;
    return rc < 0 ? rc : 0;
}

static void move_wake(const struct state_place *at, struct slice key, uint64_t from_ms,
                      uint64_t to_ms)
{
    if (from_ms != 0) {
        state_remove(at, key_item_at(AREA_EARLIER, from_ms, key));
    }
    if (to_ms != 0) {
        state_put(at, key_item_at(AREA_EARLIER, to_ms, key), STATE_EMPTY);
    }
}

void alert_list_change(const struct state_place *at, struct slice key, struct alert_standing before,
                       struct alert_standing after, struct alert_note *n)
{
    struct alert_counts *counts = &n->counts;
    n->keys = n->keys + (after.status != ALERT_UNKNOWN) - (before.status != ALERT_UNKNOWN);
    counts->pending = count_after(counts->pending, ALERT_PENDING, before.status, after.status);
    counts->firing = count_after(counts->firing, ALERT_FIRING, before.status, after.status);
    counts->silent = count_after(counts->silent, ALERT_SILENT, before.status, after.status);
    if (before.wake_ms != after.wake_ms) {
        move_wake(at, key, before.wake_ms, after.wake_ms);
    }
    if (after.wake_ms != 0 && !alert_note_wakes(n, after.wake_ms)) {
        n->wake_ms = after.wake_ms;
    }
    bool was_listed = alert_is_active(before.status);
    bool is_listed = alert_is_active(after.status);
    if (was_listed && is_listed && before.since_ms == after.since_ms) {
        return;
    }
    if (was_listed) {
        state_remove(at, key_item_at(AREA_INDEX, before.since_ms, key));
    }
    if (is_listed) {
        state_put(at, key_item_at(AREA_INDEX, after.since_ms, key), STATE_EMPTY);
    }
}
