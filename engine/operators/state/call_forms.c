#include "operators/state/call_forms.h"

#include "operators/state/latest_form.h"
#include "operators/state/state_value.h"
#include "operators/state/timers.h"
#include "pipeline/data/key_value.h"
#include "pipeline/data/msgpack_member.h"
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
    key_items_put(into, k, AREA_VALUE, 0, buffer_slice(&stored));
    return rc;
}

static const struct state_form form_of_calls = {.areas = AREAS,
                                                .has_values = true,
                                                .show = show_calls,
                                                .set = set_calls,
                                                .values = &state_value_type};

/* --- which form --- */

const struct state_form *call_forms_of_with_state(const char *kind)
{
    if (strcmp(kind, "join_latest") == 0) {
        return &latest_form;
    }
    bool has_calls = strcmp(kind, "map_with_state") == 0 || strcmp(kind, "drop_duplicates") == 0;
    return has_calls ? &form_of_calls : NULL;
}

const struct state_form *call_forms_of_time_order(const char *kind)
{
    static const struct state_form form = {.areas = AREA_BIT(AREA_HELD)};
    return strcmp(kind, "in_time_order") == 0 ? &form : NULL;
}
