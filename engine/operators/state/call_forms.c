#include "operators/state/call_forms.h"

#include "operators/state/state_value.h"
#include "operators/state/timers.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/key_value.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_member.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/state/value_version.h"

#define AREAS (AREA_BIT(AREA_VALUE) | AREA_BIT(AREA_HELD))

/* --- map_with_state, drop_duplicates --- */

/* @return false if the timers are damaged */
static bool show_timers(const struct key_times *t, struct state_shown *into)
{
    OWNED_BUFFER list = {.max = into->more.max};
    bool is_timeout = t->kind == DEADLINE_OF_TIMEOUT;
    uint64_t timeout_ms = is_timeout ? t->deadline_ms : t->timeout_ms;
    uint32_t count = t->deadline_ms > 0 && !is_timeout;
    if (count > 0) {
        mill_pack_map(&list, 1);
        msgpack_add_number(&list, "at", (double)t->deadline_ms);
    }
    struct timers named;
    timers_init(&named);
    bool is_sound = timers_read_named(&named, t->named);
    for (uint32_t n = 0; is_sound && (n = timers_due(&named, UINT64_MAX)) != TIMER_NONE; count++) {
        mill_pack_map(&list, 2);
        msgpack_add_number(&list, "at", (double)timers_get(&named, n).time_ms);
        msgpack_add_name(&list, "name");
        is_sound = key_to_msgpack(timers_name(&named, n), &list);
        timers_set(&named, n, (struct timer_setting){0});
    }
    timers_deinit(&named);
    if (timeout_ms > 0) {
        mill_pack_number(state_shown_more(into, "timeout"), (double)timeout_ms);
    }
    if (count > 0) {
        state_form_add_list(&list, count, state_shown_more(into, "timers"));
    }
    return is_sound;
}

static int show_calls(const struct state_subject *s, const struct key_state *k,
                      struct state_shown *into, struct error *e)
{
    struct state_value v;
    int rc = state_value_read(k->items[0].value, &v, e);
    rc = rc == 0 ? state_form_show_versioned(s, v.state, into, e) : rc;
    return rc != 0 || show_timers(&v.times, into) ? rc : state_form_damaged(s, e);
}

static int set_calls(const struct state_subject *s, const struct key_state *k, struct slice value,
                     struct key_items *into, struct error *e)
{
    struct state_value v = {.times.named = {"", 0}};
    OWNED_BUFFER stored = {.max = SIZE_MAX / 2};
    if (strcmp(s->kind, "map_with_state") != 0) {
        return state_form_refuse_value(s, e);
    }
    bool exists = k->count > 0 && k->items[0].area == AREA_VALUE;
    int rc = exists ? state_value_read(k->items[0].value, &v, e) : 0;
    state_value_begin(&v.times, v.indexed_ms, &stored);
    (void)!value_version_add(&stored, s->version);
    (void)!buffer_append(&stored, value.data, value.size);
    struct key_item item = key_state_item(k, AREA_VALUE, 0, buffer_slice(&stored));
    key_items_add(into, &item);
    return rc;
}

static const struct state_form form_of_calls = {.areas = AREAS,
                                                .has_values = true,
                                                .show = show_calls,
                                                .set = set_calls,
                                                .values = &state_value_type};

/* --- join_latest --- */

/* Show an entry in the format of latest.h. @return its time; below 0 if the entry is damaged */
static double add_entry(struct slice entry, struct buffer *into)
{
    uint32_t count = 0;
    size_t at = msgpack_array_header(entry.data, entry.size, &count);
    if (at == 0 || count != 4) {
        return -1;
    }
    struct mill_cell time = cell_of_msgpack(msgpack_next(entry, &at));
    struct mill_cell value = cell_of_msgpack(msgpack_next(entry, &at));
    (void)msgpack_next(entry, &at);
    if (value.kind == MILL_STRING && slice_equal(msgpack_next(entry, &at), MSGPACK_TRUE_VALUE)) {
        value.kind = MILL_RECORD;
    }
    mill_pack_map(into, 2);
    msgpack_add_number(into, "time", time.num);
    msgpack_add_name(into, "value");
    return cell_add_msgpack(&value, into) && time.kind == MILL_NUMBER ? time.num : -1;
}

/*
 * Show a side. Of the records up to `passed_ms` only the last counts; the earlier records stay in
 * the store until the key's next record.
 */
static bool add_side(struct slice side, double passed_ms, struct buffer *into)
{
    OWNED_BUFFER list = {.max = into->max};
    uint32_t count = 0;
    uint32_t kept = 0;
    size_t at = msgpack_array_header(side.data, side.size, &count);
    for (uint32_t i = 0; i < count && at > 0; i++, kept++) {
        size_t before = list.size;
        double time_ms = add_entry(msgpack_next(side, &at), &list);
        if (time_ms < 0) {
            return false;
        }
        if (time_ms <= passed_ms) {
            buffer_drop(&list, before);
            kept = 0;
        }
    }
    state_form_add_list(&list, kept, into);
    return at > 0;
}

static int show_latest(const struct state_subject *s, const struct key_state *k,
                       struct state_shown *into, struct error *e)
{
    struct state_value v;
    int rc = state_value_read(k->items[0].value, &v, e);
    if (rc != 0 || s->is_brief) {
        return rc == 0 ? state_form_show_versioned(s, v.state, into, e) : rc;
    }
    uint32_t count = 0;
    size_t at = msgpack_array_header(v.state.data, v.state.size, &count);
    bool is_sound = at > 0 && count == 2;
    mill_pack_map(&into->value, 2);
    msgpack_add_name(&into->value, "left");
    is_sound = is_sound && add_side(msgpack_next(v.state, &at), -1, &into->value);
    msgpack_add_name(&into->value, "right");
    is_sound =
        is_sound && add_side(msgpack_next(v.state, &at), (double)s->watermark_ms, &into->value);
    return is_sound ? 0 : state_form_damaged(s, e);
}

/* Copy the header of a list. @return the number of its elements */
static uint32_t copy_header(struct slice all, size_t *at, struct buffer *into)
{
    uint32_t count = 0;
    *at += msgpack_array_header(all.data + *at, all.size - *at, &count);
    mill_pack_array(into, count);
    return count;
}

/* Positions mean nothing in another job. Entries without one stay in their order. */
static void add_without_positions(struct slice state, struct buffer *into)
{
    size_t at = 0;
    for (uint32_t sides = copy_header(state, &at, into); sides > 0; sides--) {
        for (uint32_t entries = copy_header(state, &at, into); entries > 0; entries--) {
            uint32_t count = copy_header(state, &at, into);
            for (uint32_t i = 0; i < count; i++) {
                struct slice field = msgpack_next(state, &at);
                if (i == 2) {
                    mill_pack_boolean(into, false);
                } else {
                    (void)!buffer_append(into, field.data, field.size);
                }
            }
        }
    }
}

/* The key was shown first, which validates its value. */
static int detach_latest(const struct state_subject *s, const struct key_state *k,
                         struct key_items *into, struct error *e)
{
    OWNED_BUFFER value = {.max = SIZE_MAX / 2};
    int rc = 0;
    (void)s;
    for (uint32_t i = 0; i < k->count && rc == 0; i++) {
        struct key_item p = k->items[i];
        struct state_value v;
        if (p.area == AREA_VALUE && (rc = state_value_read(p.value, &v, e)) == 0) {
            (void)!buffer_append(&value, p.value.data, (size_t)(v.state.data - p.value.data));
            add_without_positions(v.state, &value);
            p.value = buffer_slice(&value);
        }
        key_items_add(into, &p);
    }
    return rc;
}

static const struct state_form form_of_latest = {.areas = AREAS,
                                                 .has_values = true,
                                                 .show = show_latest,
                                                 .detach = detach_latest,
                                                 .values = &state_value_type};

/* --- which form --- */

const struct state_form *call_forms_of_with_state(const char *kind)
{
    if (strcmp(kind, "join_latest") == 0) {
        return &form_of_latest;
    }
    bool has_calls = strcmp(kind, "map_with_state") == 0 || strcmp(kind, "drop_duplicates") == 0;
    return has_calls ? &form_of_calls : NULL;
}

const struct state_form *call_forms_of_time_order(const char *kind)
{
    static const struct state_form form = {.areas = AREA_BIT(AREA_HELD)};
    return strcmp(kind, "in_time_order") == 0 ? &form : NULL;
}
