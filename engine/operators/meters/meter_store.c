#include "operators/meters/meter_store.h"

#include <string.h>

#include "base/check.h"
#include "pipeline/data/msgpack_member.h"
#include "pipeline/flow/share.h"
#include "pipeline/stage/types/state_note.h"
#include "pipeline/stage/types/state_values.h"

#define OPEN_AT      16
#define HEAD_BYTES   24
#define SERIES_BYTES 40
#define HAS_MORE     ((uint64_t)1 << 63) /* in the id of a series */

const struct value_type meter_value_type = {.indexed_at = 0, .keys_recur = true};
static const struct note_type note_of_counts = {NOTE_OF_COUNTS, .numbers = 7, .added = 4};

static int damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "the readings of a key in the data directory are damaged");
}

/* --- a key --- */

static bool has_state_size(struct slice bytes)
{
    return bytes.size >= HEAD_BYTES && (bytes.size - HEAD_BYTES) % SERIES_BYTES == 0;
}

static bool has_more(const struct meter_series *s)
{
    return s->phase != METER_LIVE || s->doubt != METER_SURE || s->read_ms != s->time_ms;
}

static bool is_sound_series(const struct meter_series *s, uint64_t last_ms)
{
    return (s->phase == METER_LIVE || s->phase == METER_RESTS) && s->doubt <= METER_WAITS_AT_ZERO &&
           s->read_ms <= s->time_ms && s->time_ms <= last_ms &&
           (!meter_waits(s) || (s->time_ms <= s->other_ms && s->other_ms <= last_ms));
}

/* @return its id */
static uint64_t read_series(struct reader *in, struct meter_series *s)
{
    uint64_t id = reader_u64(in);
    *s = (struct meter_series){.phase = METER_LIVE, .time_ms = reader_u64(in)};
    s->value = double_of_bits(reader_u64(in));
    s->amount = double_of_bits(reader_u64(in));
    s->known_ms = reader_u64(in);
    s->read_ms = s->time_ms;
    if ((id & HAS_MORE) != 0) {
        s->phase = (enum meter_phase)(reader_u64(in) & UINT8_MAX);
        s->doubt = (enum meter_doubt)(reader_u64(in) & UINT8_MAX);
        s->read_ms = reader_u64(in);
        s->other_ms = reader_u64(in);
        s->other = double_of_bits(reader_u64(in));
    }
    return id & ~HAS_MORE;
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
            is_taken =
                k->series[i].phase == METER_ABSENT && ((m->rules[i].id ^ id) & ~METER_ID_NAME) == 0;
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
        is_sound = is_sound_series(&s, k->last_ms);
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

static void write_numbers(const uint64_t *numbers, size_t size, struct buffer *into)
{
    for (size_t i = 0; i < size / sizeof *numbers; i++) {
        int rc = bytes_add_u64(into, numbers[i]);
        check(rc == 0);
    }
}

static void write_series(uint64_t id, const struct meter_series *s, struct buffer *into)
{
    const uint64_t usual[] = {has_more(s) ? id | HAS_MORE : id, s->time_ms, double_bits(s->value),
                              double_bits(s->amount), s->known_ms};
    write_numbers(usual, sizeof usual, into);
    if (has_more(s)) {
        const uint64_t more[] = {s->phase, s->doubt, s->read_ms, s->other_ms,
                                 double_bits(s->other)};
        write_numbers(more, sizeof more, into);
    }
}

void meter_state_write(const struct meter *m, const struct meter_key *k, struct buffer *into)
{
    const uint64_t head[] = {0, k->last_ms, k->is_open ? k->open_ms : METER_NEVER};
    buffer_clear(into);
    write_numbers(head, sizeof head, into);
    for (uint32_t i = 0; i < m->count; i++) {
        if (k->series[i].phase != METER_ABSENT) {
            write_series(m->rules[i].id, &k->series[i], into);
        }
    }
}

static bool is_open(struct slice bytes)
{
    return !has_state_size(bytes) || bytes_get_u64(bytes.data + OPEN_AT) != METER_NEVER;
}

static int stop_at_open(void *context, const struct key_item *item, struct error *e)
{
    (void)context;
    (void)e;
    return is_open(item->value);
}

bool meter_has_open_keys(const struct stage_task *t)
{
    FOR_EACH_SHARD (shard, ~t->ignored_shards) {
        if (state_values_each(STATE_IN(t, shard), stop_at_open, NULL, NULL) != 0) {
            return true;
        }
    }
    return false;
}

/* --- the note of a shard --- */

int meter_counts_add(const struct stage_task *t, struct meter_counts more, struct error *e)
{
    struct meter_counts sum = {0};
    if (memcmp(&more, &sum, sizeof sum) == 0) {
        return 0;
    }
    int rc = state_note_read(STATE_OF(t), &note_of_counts, &sum, e);
    sum.gaps += more.gaps;
    sum.resets += more.resets;
    sum.roll_overs += more.roll_overs;
    sum.glitches += more.glitches;
    sum.undecided += more.undecided;
    sum.forgotten += more.forgotten;
    sum.jumps += more.jumps;
    state_note_write(STATE_OF(t), &note_of_counts, &sum);
    return rc < 0 ? rc : 0;
}

void meter_pack_figures(const struct state_place *at, uint32_t shards, struct buffer *into)
{
    struct meter_counts sum = {0};
    state_note_sum(at, shards, &note_of_counts, &sum);
    msgpack_add_name(into, "readings");
    mill_pack_map(into, 7);
    msgpack_add_number(into, "gaps", (double)sum.gaps);
    msgpack_add_number(into, "resets", (double)sum.resets);
    msgpack_add_number(into, "roll_overs", (double)sum.roll_overs);
    msgpack_add_number(into, "glitches", (double)sum.glitches);
    msgpack_add_number(into, "undecided", (double)sum.undecided);
    msgpack_add_number(into, "forgotten", (double)sum.forgotten);
    msgpack_add_number(into, "jumps", (double)sum.jumps);
}

/* --- from outside --- */

/* The latest reading that counts, what its pane has so far, and a reading that is in doubt. */
static void show_series(const struct meter_series *s, struct buffer *into)
{
    mill_pack_map(into, meter_waits(s) ? 5 : 4);
    msgpack_add_number(into, "amount", s->amount);
    if (meter_waits(s)) {
        msgpack_add_number(into, "in_doubt", s->other);
    }
    msgpack_add_number(into, "known_ms", (double)s->known_ms);
    msgpack_add_number(into, "time", (double)s->read_ms);
    msgpack_add_number(into, "value", s->value);
}

static int show(const struct state_subject *s, const struct key_state *k, struct state_shown *into,
                struct error *e)
{
    struct slice bytes = k->items[0].value;
    if (!has_state_size(bytes)) {
        return state_form_damaged(s, e);
    }
    struct meter_series all[METER_SERIES_MAX];
    uint32_t count = 0;
    struct reader in = reader_of(slice_after(bytes, HEAD_BYTES));
    while (reader_left(&in) > 0 && count < METER_SERIES_MAX) {
        (void)read_series(&in, &all[count++]);
    }
    mill_pack_array(&into->value, count);
    for (uint32_t i = 0; i < count; i++) {
        show_series(&all[i], &into->value);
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
