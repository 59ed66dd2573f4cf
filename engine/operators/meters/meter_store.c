#include "operators/meters/meter_store.h"

#include <string.h>

#include "base/check.h"
#include "pipeline/data/msgpack_member.h"
#include "pipeline/flow/share.h"
#include "pipeline/stage/types/state_note.h"

#define OPEN_AT      16
#define HEAD_BYTES   24
#define SERIES_BYTES 40

const struct value_type meter_value_type = {.indexed_at = 0, .keys_recur = true};
static const struct note_type note_of_counts = {NOTE_OF_COUNTS, .numbers = 3};

static int damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "the readings of a key in the data directory are damaged");
}

/* --- a key --- */

static bool has_state_size(struct slice bytes)
{
    return bytes.size >= HEAD_BYTES && (bytes.size - HEAD_BYTES) % SERIES_BYTES == 0;
}

/* @return its id */
static uint64_t read_series(struct reader *in, struct meter_series *s)
{
    uint64_t id = reader_u64(in);
    *s = (struct meter_series){.is_live = true, .time_ms = reader_u64(in)};
    s->value = double_of_bits(reader_u64(in));
    s->amount = double_of_bits(reader_u64(in));
    s->known_ms = reader_u64(in);
    return id;
}

/* @return the series with the source and the name of an id; m->count if there is none */
static uint32_t find_named(const struct meter *m, uint64_t id)
{
    uint32_t i = 0;
    while (i < m->count && ((m->rules[i].id ^ id) & ~METER_ID_OPTIONS) != 0) {
        i++;
    }
    return i;
}

/* A stored series whose name is gone goes on in a new one that differs only in its name. */
static void take_renamed(struct reader *in, const struct meter *m, struct meter_key *k)
{
    while (reader_left(in) > 0) {
        struct meter_series s;
        uint64_t id = read_series(in, &s);
        bool is_taken = find_named(m, id) < m->count;
        for (uint32_t i = 0; i < m->count && !is_taken; i++) {
            is_taken = !k->series[i].is_live && ((m->rules[i].id ^ id) & ~METER_ID_NAME) == 0;
            k->series[i] = is_taken ? s : k->series[i];
        }
    }
}

int meter_state_read(struct slice bytes, const struct meter *m, struct meter_key *k,
                     struct error *e)
{
    struct reader in = reader_of(bytes);
    (void)reader_u64(&in);
    k->last_ms = reader_u64(&in);
    k->open_ms = reader_u64(&in);
    k->is_open = k->open_ms != METER_NEVER;
    bool is_sound = has_state_size(bytes) && k->last_ms < (uint64_t)1 << 48 &&
                    (!k->is_open || (k->open_ms <= k->last_ms && m->window != NULL));
    struct reader again = in;
    bool has_rest = false;
    while (is_sound && reader_left(&in) > 0) {
        struct meter_series s;
        uint32_t i = find_named(m, read_series(&in, &s));
        is_sound = s.time_ms <= k->last_ms;
        has_rest = has_rest || i == m->count;
        if (i < m->count) {
            k->series[i] = s;
        }
    }
    if (is_sound && has_rest) {
        take_renamed(&again, m, k);
    }
    return is_sound ? 0 : damaged(e);
}

void meter_state_write(const struct meter *m, const struct meter_key *k, struct buffer *into)
{
    buffer_clear(into);
    int rc = bytes_add_u64(into, 0);
    rc = rc == 0 ? bytes_add_u64(into, k->last_ms) : rc;
    rc = rc == 0 ? bytes_add_u64(into, k->is_open ? k->open_ms : METER_NEVER) : rc;
    for (uint32_t i = 0; i < m->count; i++) {
        const struct meter_series *s = &k->series[i];
        if (s->is_live) {
            rc = rc == 0 ? bytes_add_u64(into, m->rules[i].id) : rc;
            rc = rc == 0 ? bytes_add_u64(into, s->time_ms) : rc;
            rc = rc == 0 ? bytes_add_u64(into, double_bits(s->value)) : rc;
            rc = rc == 0 ? bytes_add_u64(into, double_bits(s->amount)) : rc;
            rc = rc == 0 ? bytes_add_u64(into, s->known_ms) : rc;
        }
    }
    check(rc == 0);
}

/* All keys of windows are open, and none of running(). So a shard's first key tells. */
bool meter_has_open_keys(const struct stage_task *t)
{
    FOR_EACH_SHARD (shard, ~t->ignored_shards) {
        OWNED_CURSOR keys;
        state_cursor_open(&keys, STATE_IN(t, shard), state_area(AREA_VALUE));
        int rc = state_cursor_next(&keys, NULL);
        struct slice value = keys.item.value;
        bool is_open = rc == 1 && (!has_state_size(value) ||
                                   bytes_get_u64(value.data + OPEN_AT) != METER_NEVER);
        if (is_open || rc < 0) {
            return true;
        }
    }
    return false;
}

/* --- the note of a shard --- */

int meter_counts_add(const struct stage_task *t, struct meter_counts more, struct error *e)
{
    struct meter_counts sum = {0};
    if (more.gaps + more.resets + more.roll_overs == 0) {
        return 0;
    }
    int rc = state_note_read(STATE_OF(t), &note_of_counts, &sum, e);
    sum.gaps += more.gaps;
    sum.resets += more.resets;
    sum.roll_overs += more.roll_overs;
    state_note_write(STATE_OF(t), &note_of_counts, &sum);
    return rc < 0 ? rc : 0;
}

void meter_pack_figures(const struct state_place *at, uint32_t shards, struct buffer *into)
{
    struct meter_counts sum = {0};
    state_note_sum(at, shards, &note_of_counts, &sum);
    msgpack_add_name(into, "readings");
    mill_pack_map(into, 3);
    msgpack_add_number(into, "gaps", (double)sum.gaps);
    msgpack_add_number(into, "resets", (double)sum.resets);
    msgpack_add_number(into, "roll_overs", (double)sum.roll_overs);
}

/* --- from outside --- */

/* The latest reading of each series, and what its pane has so far. */
static int show(const struct state_subject *s, const struct key_state *k, struct state_shown *into,
                struct error *e)
{
    struct slice bytes = k->items[0].value;
    if (!has_state_size(bytes)) {
        return state_form_damaged(s, e);
    }
    struct reader in = reader_of(slice_after(bytes, HEAD_BYTES));
    mill_pack_array(&into->value, (uint32_t)(reader_left(&in) / SERIES_BYTES));
    while (reader_left(&in) > 0) {
        struct meter_series series;
        (void)read_series(&in, &series);
        mill_pack_map(&into->value, 4);
        msgpack_add_number(&into->value, "amount", series.amount);
        msgpack_add_number(&into->value, "known_ms", (double)series.known_ms);
        msgpack_add_number(&into->value, "time", (double)series.time_ms);
        msgpack_add_number(&into->value, "value", series.value);
    }
    return 0;
}

const struct state_form *meter_form_of(const char *kind)
{
    static const struct state_form form = {
        .areas = AREA_BIT(AREA_VALUE) | AREA_BIT(AREA_HELD),
        .show = show,
        .values = &meter_value_type,
    };
    return strcmp(kind, "readings") == 0 ? &form : NULL;
}
