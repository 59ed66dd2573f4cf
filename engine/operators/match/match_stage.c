/*
 * The stage of match. It runs as map_with_state does in the order of time, with a matcher as the
 * machine of the calls (operators/state/calls.h). A key's deadline is the end of its oldest match.
 *
 * The parts of a key (match_parts.h) are in AREA_GROWING. The name of each is its number, u32.
 */
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "operators/match/match_form.h"
#include "operators/match/matcher.h"
#include "operators/state/with_state.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/time/timestamp.h"
#include "pipeline/stage/held.h"
#include "pipeline/stage/types/state_map.h"

#define LOADED_BYTES_MAX (16 * MIB) /* of the parts of earlier keys */

struct matching {
    struct call_machine machine; /* first, so that its address is that of this struct */
    struct stage_chunk *chunk;
    struct mill_match match;
    struct match_store store;
    const struct call_key *closed; /* the key whose last call is over; or NULL */
    char part_name[sizeof(uint32_t)];
    struct buffer part;
    struct error error; /* of the first part that could not be read */
};

/* --- the pattern --- */

struct setting_name {
    char text[16];
};

static struct setting_name name_of(const char *what, uint32_t step)
{
    struct setting_name name;
    (void)snprintf(name.text, sizeof name.text, "%s%u", what, step + 1);
    return name;
}

static void read_pattern(const struct graph_stage *stage, struct pattern *pattern)
{
    const struct settings *s = &stage->settings;
    uint32_t step_count = (uint32_t)settings_count(s, "steps");
    check(step_count > 0 && step_count <= MATCH_STEPS_MAX);
    const char *legend = settings_text(s, "legend");
    *pattern = (struct pattern){
        .step_count = step_count,
        .optional = (uint32_t)settings_count(s, "optional"),
        .next = (uint32_t)settings_count(s, "next"),
        .never = (uint32_t)settings_count(s, "never"),
        .unread = (uint32_t)settings_count(s, "unread"),
        .choice = settings_flag(s, "one_at_a_time") ? MATCH_ONE_AT_A_TIME
                  : settings_flag(s, "overlap")     ? MATCH_OVERLAP
                                                    : MATCH_NO_OVERLAP,
        .gives_partial = settings_flag(s, "partial"),
        .within_ms = settings_count(s, "within_ms"),
        .open_max = (uint32_t)settings_count(s, "max_open"),
        .legend = {legend, strlen(legend)},
    };
    for (uint32_t step = 0; step < step_count; step++) {
        pattern->least[step] = (uint32_t)settings_count(s, name_of("least", step).text);
        pattern->most[step] = (uint32_t)settings_count(s, name_of("most", step).text);
    }
}

/* --- parts --- */

static struct matching *owner_of(struct match_store *store)
{
    return (struct matching *)(void *)((char *)store - offsetof(struct matching, store));
}

/* During a call, the key is that of the chunk's last group. */
static struct key_item item_of_part(struct matching *m, uint32_t number)
{
    const struct stage_chunk *c = m->chunk;
    struct slice key = m->closed != NULL ? m->closed->key
                                         : stage_group_key(&c->h->chunk.groups[c->group_count - 1]);
    bytes_put_u32(m->part_name, number);
    return key_item_named(key_item_at(AREA_GROWING, 0, key),
                          (struct slice){m->part_name, sizeof m->part_name});
}

static struct slice get_part(struct match_store *store, uint32_t number)
{
    struct matching *m = owner_of(store);
    int rc = state_get(STATE_OF(m->chunk->task), item_of_part(m, number), &m->part, &m->error);
    return rc == 1 ? buffer_slice(&m->part) : STATE_EMPTY;
}

static void put_part(struct match_store *store, uint32_t number, struct slice part)
{
    struct matching *m = owner_of(store);
    state_put(STATE_OF(m->chunk->task), item_of_part(m, number), part);
}

static void remove_part(struct match_store *store, uint32_t number)
{
    struct matching *m = owner_of(store);
    state_remove(STATE_OF(m->chunk->task), item_of_part(m, number));
}

static int tell_damage(const struct matching *m, struct error *e)
{
    if (m->error.code == 0 || m->error.code == MILL_ENOENT) {
        return error_set(e, MILL_ECORRUPT, "the open matches of a key are damaged");
    }
    *e = m->error;
    return m->error.code;
}

/* --- the machine --- */

/* Count the matches that a key has lost at a limit, and warn. */
static void report(const struct stage_chunk *c, const struct mill_match *m, struct slice key)
{
    if (m->too_many + m->too_large == 0) {
        return;
    }
    c->h->counts.heads[c->task->stage].beyond_limit += m->too_many + m->too_large;
    OWNED char *text = stage_key_text(key);
    OWNED char *shown =
        text_format("%.*s%s", STAGE_KEY_SHOWN, text, strlen(text) > STAGE_KEY_SHOWN ? "..." : "");
    if (m->too_many > 0) {
        OWNED char *topic = text_format("%u open matches", m->pattern.open_max);
        stage_chunk_warn(
            c, topic,
            "the key %s has more than %u open matches, so those that began last are "
            "dropped, and rows may be missing; stats counts them. Each record that fits "
            "the first step begins one: make that step stricter, shorten within, use "
            "one_at_a_time = true, or raise max_open",
            shown, m->pattern.open_max);
    }
    if (m->too_large > 0) {
        stage_chunk_warn(
            c, "records",
            "the open matches of the key %s have more records than fit into a state "
            "(8 MiB), so those that began first are dropped, and rows may be missing; "
            "stats counts them. Shorten within, give times an upper bound, or keep fewer "
            "fields with map_values before it",
            shown);
    }
}

static struct matching *matching_of(struct call_machine *machine)
{
    return (struct matching *)machine;
}

static void update_machine(struct matching *m)
{
    m->machine.has_state = m->match.kept.open.count > 0;
    m->machine.deadline_ms =
        matcher_has_deadline(&m->match) ? matcher_deadline(&m->match, false) : CALL_NO_DEADLINE;
}

static bool open_matches(struct call_machine *machine, const struct mill_cell *state)
{
    struct matching *m = matching_of(machine);
    if (m->match.arena.bytes > LOADED_BYTES_MAX) {
        host_end_life(m->chunk->h, MILL_OF_CHUNK); /* a function may have kept a record's view */
        arena_reset(&m->match.arena);
    }
    bool is_text = state->kind == MILL_STRING;
    bool is_sound = matcher_open(&m->match, (struct slice){state->ptr, is_text ? state->len : 0});
    m->chunk->h->input.call.match = &m->match;
    update_machine(m);
    return is_sound && (is_text || state->kind == MILL_EMPTY);
}

static void begin_match(struct call_machine *machine, const struct call_record *record)
{
    struct matching *m = matching_of(machine);
    if (record == NULL) {
        matcher_begin_timer(&m->match, machine->deadline_ms);
    } else {
        m->chunk->h->input.call.wanted =
            matcher_begin_record(&m->match, &record->value, record->time_ms);
    }
}

static void settle_match(struct call_machine *machine)
{
    struct matching *m = matching_of(machine);
    matcher_settle(&m->match);
    update_machine(m);
}

static void keep_matches(struct call_machine *machine)
{
    struct mill_match *match = &matching_of(machine)->match;
    matcher_own(match);
    match->is_changed = true; /* no other copy of the state is left */
}

static void close_matches(struct call_machine *machine, struct call_key *k)
{
    struct matching *m = matching_of(machine);
    struct host *h = m->chunk->h;
    uint64_t last_ms = matcher_has_deadline(&m->match) ? matcher_deadline(&m->match, true) : 0;
    if (last_ms > k->latest_ms && last_ms <= TIMESTAMP_MS_MAX) {
        k->latest_ms = last_ms; /* the timer covers only the oldest match */
    }
    report(m->chunk, &m->match, k->key);
    k->has_new_state = m->match.is_changed;
    if (k->has_new_state) {
        /* The second pass at the end of the input could not read what the first one has written. */
        const struct stage_task *t = m->chunk->task;
        buffer_clear(&h->value);
        m->closed = k;
        matcher_close(&m->match, t->watermark_ms != WATERMARK_END, &h->value);
        m->closed = NULL;
    }
    if (m->match.kept.open.count == 0) {
        k->state = (struct mill_cell){.kind = MILL_EMPTY};
    } else if (k->has_new_state) {
        check(!h->value.failed);
        struct slice bytes = {arena_copy(&h->arena, h->value.data, h->value.size), h->value.size};
        k->state = cell_bytes(MILL_STRING, bytes);
    }
}

static const struct call_machine_ops match_machine = {
    .contents = "open matches of a key",
    .open = open_matches,
    .begin = begin_match,
    .settle = settle_match,
    .keep = keep_matches,
    .close = close_matches,
};

/* --- the stage --- */

static int run(struct stage_chunk *c, struct error *e)
{
    struct matching m = {
        .machine.ops = &match_machine,
        .chunk = c,
        .store = {get_part, put_part, remove_part},
        .part.max = LIMIT_STATE_VALUE_BYTES_MAX,
    };
    struct pattern pattern;
    read_pattern(c->stage, &pattern);
    matcher_init(&m.match, &pattern, &m.store);
    int rc = with_state_run(c, &m.machine, e);
    rc = m.match.parts.is_damaged ? tell_damage(&m, e) : rc;
    c->h->input.call.match = NULL;
    matcher_deinit(&m.match);
    buffer_deinit(&m.part);
    return rc;
}

const struct stage_ops stage_patterns = {
    .name = "patterns",
    .form_of = match_form_of,
    .has_values = true,
    .run = run,
    .is_idle = with_state_is_idle,
    .waits_for_end = held_waits_for_end,
    .count_held = held_count,
    .holds_before = held_has_due,
};
