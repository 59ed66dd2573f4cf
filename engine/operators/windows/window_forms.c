/*
 * The forms (pipeline/stage/state_form.h) of windows. The value of a key is a list of {start, end,
 * value}: its panes, or its sessions. For running() it is a single value.
 */
#include "operators/windows/window_forms.h"

#include <stdlib.h>

#include "base/text.h"
#include "operators/windows/idle_keys.h"
#include "operators/windows/stored_sessions.h"
#include "operators/windows/window_places.h"
#include "operators/windows/window_value.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_member.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/flow/batch_window.h"

#define BYTES_MAX  (SIZE_MAX / 2)
#define TIME_BYTES sizeof(uint64_t)
#define TIME_MAX   ((uint64_t)1 << 48)

/* --- the size of the windows, from the detail of their identity --- */

struct scale {
    struct calendar calendar;
    struct window_shape shape; /* it may point to the calendar */
    int64_t shift_ms;          /* of windows over batches */
};

static int read_scale(const struct state_subject *s, struct scale *scale, struct error *e)
{
    static const char *const units[] = {"days of ", "weeks of ", "months of "};
    char *rest = NULL;
    int64_t size_ms = strtoll(s->detail, &rest, 10);
    const char *zone = strstr(s->detail, " of ");
    *scale = (struct scale){.calendar = {.unit = CALENDAR_FRACTION, .fraction_ms = size_ms}};
    if (zone != NULL) {
        for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
            if (text_starts_with(s->detail, units[i])) {
                scale->calendar.unit = (enum calendar_unit)i;
            }
        }
        zone += strlen(" of ");
        if (!calendar_read(&scale->calendar, zone)) {
            const char *blame = time_zone_blame_folder(zone);
            return blame != NULL
                       ? error_set(e, MILL_EIO, "%s: %s", s->name, blame)
                       : error_set(e, MILL_EIO, "%s: this machine lacks the time zone of its %s",
                                   s->name, s->detail);
        }
        scale->shape = window_of_calendar(&scale->calendar);
        return 0;
    }
    const char *every = strstr(rest, "every ");
    int64_t slide_ms = every == NULL ? size_ms : strtoll(every + strlen("every "), NULL, 10);
    if (size_ms <= 0 || slide_ms <= 0) {
        return state_form_damaged(s, e);
    }
    scale->shape =
        window_shape(every == NULL ? WINDOW_TUMBLING : WINDOW_SLIDING, size_ms, slide_ms);
    scale->shift_ms = text_ends_with(s->kind, "window") ? batch_window_shift(&scale->shape) : 0;
    return 0;
}

static double time_of(const struct scale *scale, int64_t scaled_ms)
{
    return (double)(window_time(&scale->shape, scaled_ms) - scale->shift_ms);
}

static double start_of(const struct scale *scale, int64_t pane_ms)
{
    return (double)(window_start_time(&scale->shape, pane_ms) - scale->shift_ms);
}

/* --- one window in a list --- */

struct window_list {
    struct buffer items;
    uint32_t count;
};

static int add_window(const struct state_subject *s, const struct window_value *v, double start_ms,
                      double end_ms, struct window_list *list, struct error *e)
{
    struct state_shown one;
    state_shown_init(&one);
    int rc = window_value_show(s, v, &one, e);
    mill_pack_map(&list->items, 3 + one.more_count);
    msgpack_add_number(&list->items, "start", start_ms);
    msgpack_add_number(&list->items, "end", end_ms);
    msgpack_add_name(&list->items, "value");
    (void)!buffer_append(&list->items, one.value.data, one.value.size);
    (void)!buffer_append(&list->items, one.more.data, one.more.size);
    list->items.failed = list->items.failed || one.value.failed;
    list->count++;
    state_shown_deinit(&one);
    return rc;
}

/* Remove the leading items with this time from `items`, and return them. */
static struct key_state take_time(struct key_state *items, uint64_t time_ms)
{
    struct key_state taken = *items;
    for (taken.count = 0; items->count > 0 && items->items[0].time_ms == time_ms; taken.count++) {
        items->items++;
        items->count--;
    }
    return taken;
}

static struct window_value take_pane(struct key_state *panes, struct key_state *elements,
                                     uint64_t time_ms)
{
    struct key_state own = take_time(panes, time_ms);
    return (struct window_value){.own = own.count > 0 ? own.items[0].value : (struct slice){"", 0},
                                 .elements = take_time(elements, time_ms)};
}

static void keep_area(const struct key_state *k, enum key_area area, struct key_items *into)
{
    struct key_state kept = key_state_in(k, area);
    for (uint32_t i = 0; i < kept.count; i++) {
        key_items_add(into, &kept.items[i]);
    }
}

static int add_pane(const struct state_subject *s, const struct key_state *k, uint64_t time_ms,
                    struct slice value, struct key_items *into, struct error *e)
{
    OWNED_BUFFER part = {.max = BYTES_MAX};
    int rc = window_value_write(s, value, &part, e);
    key_items_put(into, k, AREA_PANE, time_ms, buffer_slice(&part));
    return rc;
}

/* --- tumbling and sliding windows, and those over batches --- */

/*
 * Show the latest result that fill keeps. Earlier results are not shown: they are removed one batch
 * after they are last needed, so their presence depends on the batches.
 */
static bool show_result(const struct scale *scale, const struct key_state *k,
                        struct state_shown *into)
{
    struct key_state earlier = key_state_in(k, AREA_EARLIER);
    struct key_state latest = key_state_in(k, AREA_FILLED);
    OWNED_BUFFER unshown = {.max = BYTES_MAX};
    for (uint32_t i = 0; i < earlier.count; i++) {
        if (earlier.items[i].time_ms >= TIME_MAX ||
            !state_form_add_value(earlier.items[i].value, &unshown)) {
            return false;
        }
    }
    if (latest.count == 0) {
        return true;
    }
    struct reader in = reader_of(latest.items[0].value);
    uint64_t end_ms = reader_u64(&in);
    mill_pack_map(state_shown_more(into, "result"), 2);
    msgpack_add_number(&into->more, "end", end_ms < TIME_MAX ? time_of(scale, (int64_t)end_ms) : 0);
    msgpack_add_name(&into->more, "value");
    return end_ms < TIME_MAX &&
           state_form_add_value(reader_bytes(&in, reader_left(&in)), &into->more);
}

static int show_windows(const struct state_subject *s, const struct key_state *k,
                        struct state_shown *into, struct error *e)
{
    struct key_state panes = key_state_in(k, AREA_PANE);
    struct key_state elements = key_state_in(k, AREA_ELEMENT);
    struct window_list list = {.items.max = BYTES_MAX};
    struct scale scale;
    int rc = read_scale(s, &scale, e);
    while (rc == 0 && panes.count + elements.count > 0) {
        uint64_t time_ms = panes.count > 0 ? panes.items[0].time_ms : UINT64_MAX;
        if (elements.count > 0 && elements.items[0].time_ms < time_ms) {
            time_ms = elements.items[0].time_ms;
        }
        struct window_value v = take_pane(&panes, &elements, time_ms);
        rc = time_ms >= TIME_MAX
                 ? state_form_damaged(s, e)
                 : add_window(s, &v, start_of(&scale, (int64_t)time_ms),
                              time_of(&scale, (int64_t)time_ms + scale.shape.pane_ms), &list, e);
    }
    if (list.count > 0) {
        state_form_add_list(&list.items, list.count, &into->value);
    }
    buffer_deinit(&list.items);
    return rc != 0 || show_result(&scale, k, into) ? rc : state_form_damaged(s, e);
}

static bool has_pane(const struct key_item *items, uint32_t count, uint64_t time_ms)
{
    for (uint32_t i = 0; i < count; i++) {
        if (items[i].area == AREA_PANE && items[i].time_ms == time_ms) {
            return true;
        }
    }
    return false;
}

/* Find the pane of a window in a list. With zones by key, its start alone does not tell it. */
static int find_pane(const struct scale *scale, struct slice window, double start_ms,
                     int64_t *pane_ms, struct error *e)
{
    if (scale->calendar.is_by_key) {
        struct mill_cell end = cell_of_scalar(cell_find(window, "end"));
        bool is_near = end.kind == MILL_NUMBER && end.num > start_ms &&
                       end.num - start_ms < (double)window_longest_ms(&scale->shape);
        *pane_ms = is_near ? calendar_place_between((int64_t)start_ms, (int64_t)end.num) : -1;
        return *pane_ms >= 0 ? 0
                             : error_set(e, MILL_EINVAL,
                                         "each key has its own zone, so a window needs its "
                                         "\"start\" and its \"end\" in ms, both on whole minutes");
    }
    *pane_ms = window_scaled(&scale->shape, (int64_t)start_ms);
    *pane_ms -= *pane_ms % scale->shape.pane_ms;
    if (time_of(scale, *pane_ms) != start_ms) {
        return error_set(e, MILL_EINVAL, "no window starts at %.0f; the one before starts at %.0f",
                         start_ms, time_of(scale, *pane_ms));
    }
    return 0;
}

static int set_window(const struct state_subject *s, const struct key_state *k,
                      const struct scale *scale, struct slice window, struct key_items *into,
                      struct error *e)
{
    const struct window_shape *shape = &scale->shape;
    struct mill_cell start = cell_of_scalar(cell_find(window, "start"));
    struct slice value = cell_find(window, "value");
    if (start.kind != MILL_NUMBER || !(start.num >= 0 && start.num < (double)TIME_MAX / 2) ||
        value.size == 0 || cell_of_scalar(value).kind == MILL_EMPTY) {
        return error_set(e, MILL_EINVAL,
                         "the value of %s must be a list of {\"start\": ms, \"value\": ...}",
                         s->kind);
    }
    int64_t pane_ms = 0;
    int rc = find_pane(scale, window, start.num, &pane_ms, e);
    if (rc != 0) {
        return rc;
    }
    if (has_pane(into->items, into->count, (uint64_t)pane_ms)) {
        return error_set(e, MILL_EINVAL, "the list has the start %.0f twice", start.num);
    }
    if (!has_pane(k->items, k->count, (uint64_t)pane_ms) && s->watermark_ms != WATERMARK_NONE &&
        pane_ms < window_needed_from(shape, window_scaled(shape, s->watermark_ms))) {
        return error_set(e, MILL_EINVAL, "the window that starts at %.0f has closed", start.num);
    }
    return add_pane(s, k, (uint64_t)pane_ms, value, into, e);
}

static int set_windows(const struct state_subject *s, const struct key_state *k, struct slice value,
                       struct key_items *into, struct error *e)
{
    struct scale scale;
    uint32_t count = 0;
    size_t at = msgpack_array_header(value.data, value.size, &count);
    enum window_aggregate aggregate = window_aggregate_of(s);
    if (aggregate != AGGREGATE_NUMBER && aggregate != AGGREGATE_FUNCTIONS) {
        return state_form_refuse_value(s, e);
    }
    int rc = read_scale(s, &scale, e);
    rc = rc == 0 && at == 0 ? set_window(s, k, &scale, MSGPACK_NIL_VALUE, into, e) : rc;
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        rc = set_window(s, k, &scale, msgpack_next(value, &at), into, e);
    }
    keep_area(k, AREA_FILLED, into);
    keep_area(k, AREA_EARLIER, into);
    return rc;
}

/* Find the start of the key's latest pane, or the end of its latest result. */
static int find_latest(const struct state_subject *s, const struct key_state *k, int64_t *latest_ms,
                       struct error *e)
{
    struct scale scale;
    int rc = read_scale(s, &scale, e);
    for (uint32_t i = 0; i < k->count && rc == 0; i++) {
        int64_t start_ms = (int64_t)start_of(&scale, (int64_t)k->items[i].time_ms);
        *latest_ms = start_ms > *latest_ms ? start_ms : *latest_ms;
    }
    return rc;
}

/* Refuse panes of batches after the job's last batch: the stage would not look for them. */
static int admit_windows(const struct state_subject *s, const struct key_state *k, struct error *e)
{
    int64_t latest_ms = 0;
    int rc = text_ends_with(s->kind, "window") ? find_latest(s, k, &latest_ms, e) : 0;
    return rc != 0 || latest_ms <= s->time_ms
               ? rc
               : error_set(e, MILL_EINVAL,
                           "its window has batches that are later than the job's last one; import "
                           "it into a new data directory");
}

static int follow_windows(struct state_change *c, const struct key_state *k, bool is_put,
                          struct error *e)
{
    bool is_by_batch = text_ends_with(c->subject->kind, "window");
    return is_put && !is_by_batch ? find_latest(c->subject, k, &c->latest_ms, e) : 0;
}

const struct state_form form_of_windows = {
    .areas = AREA_BIT(AREA_PANE) | AREA_BIT(AREA_ELEMENT) | AREA_BIT(AREA_FILLED) |
             AREA_BIT(AREA_EARLIER),
    .show = show_windows,
    .detach = window_places_detach,
    .set = set_windows,
    .admit = admit_windows,
    .follow = follow_windows,
};

/* --- running --- */

/* Returns a key whose running value is in a pane, also if the store has it beside the key's time.
 */
static struct key_state split_running(const struct key_state *k, struct key_items *into)
{
    if (k->count == 0 || k->items[0].area != AREA_VALUE ||
        k->items[0].value.size <= IDLE_TIMES_BYTES) {
        return *k;
    }
    struct key_item pane = idle_keys_pane_of(k->items);
    key_items_add(into, &pane);
    for (uint32_t i = 0; i < k->count; i++) {
        struct key_item p = k->items[i];
        p.value.size = i == 0 ? IDLE_TIMES_BYTES : p.value.size;
        key_items_add(into, &p);
    }
    return key_items_sort(into, k);
}

static int detach_running(const struct state_subject *s, const struct key_state *stored,
                          struct key_items *into, struct error *e)
{
    OWNED_ITEMS items = {0};
    struct key_state k = split_running(stored, &items);
    return window_places_detach(s, &k, into, e);
}

static int show_running(const struct state_subject *s, const struct key_state *stored,
                        struct state_shown *into, struct error *e)
{
    OWNED_ITEMS items = {0};
    const struct key_state split = split_running(stored, &items);
    const struct key_state *k = &split;
    struct key_state panes = key_state_in(k, AREA_PANE);
    struct key_state elements = key_state_in(k, AREA_ELEMENT);
    bool has_note = k->items[0].area == AREA_VALUE;
    struct window_value v = take_pane(&panes, &elements, 0);
    if (panes.count + elements.count > 0 ||
        (has_note && k->items[0].value.size != IDLE_TIMES_BYTES)) {
        return state_form_damaged(s, e);
    }
    if (v.own.size == 0 && v.elements.count == 0) {
        return 0;
    }
    if (has_note) {
        mill_pack_number(state_shown_more(into, "last"),
                         (double)bytes_get_u64(k->items[0].value.data));
    }
    return window_value_show(s, &v, into, e);
}

/* With a ttl, a new key counts as if it had a record now. */
static int add_idle_note(const struct state_subject *s, const struct key_state *k,
                         struct key_items *into, struct error *e)
{
    char note[IDLE_TIMES_BYTES];
    uint8_t by = 0;
    int rc = state_note_read(STATE_OF_SUBJECT(s, k->group), &idle_note_type, &by, e);
    if (rc != 1) {
        return rc;
    }
    int64_t now_ms = by == IDLE_BY_EVENTS ? s->watermark_ms : s->clock_ms;
    if (now_ms > 0) {
        bytes_put_u64(note, (uint64_t)now_ms);
        bytes_put_u64(note + TIME_BYTES, (uint64_t)now_ms);
        key_items_put(into, k, AREA_VALUE, 0, (struct slice){note, sizeof note});
    }
    return 0;
}

static int set_running(const struct state_subject *s, const struct key_state *stored,
                       struct slice value, struct key_items *into, struct error *e)
{
    OWNED_ITEMS items = {0};
    struct key_state k = split_running(stored, &items);
    int rc = add_pane(s, &k, 0, value, into, e);
    keep_area(&k, AREA_VALUE, into);
    return rc == 0 && key_state_in(&k, AREA_VALUE).count == 0 ? add_idle_note(s, &k, into, e) : rc;
}

static bool is_number(const struct state_subject *s)
{
    enum window_aggregate aggregate = window_aggregate_of(s);
    return aggregate == AGGREGATE_NUMBER || aggregate == AGGREGATE_AVG;
}

static const struct state_form form_of_running = {
    .areas = AREA_BIT(AREA_VALUE) | AREA_BIT(AREA_PANE) | AREA_BIT(AREA_ELEMENT),
    .values = &idle_value_type,
    .show = show_running,
    .shows_rows = is_number,
    .detach = detach_running,
    .set = set_running,
};

/* --- sessions --- */

static uint64_t time_in_rest(const struct key_item *p)
{
    return p->rest.size < TIME_BYTES ? UINT64_MAX : bytes_get_u64(p->rest.data);
}

/* Shows a key's sessions: the kept ones, and then the open ones by time. */
struct session_list {
    const struct state_subject *subject;
    struct scale scale;
    struct window_list windows;
    /* Each of these loses what is shown. */
    struct key_state items;
    struct key_state parts;
    struct open_items open;
};

static int add_session(struct session_list *l, const struct stored_session *s, struct error *e)
{
    struct window_value v = {.own = s->part, .parts.items = l->parts.items};
    while (s->home != SESSION_KEPT && l->parts.count > 0 &&
           time_in_rest(l->parts.items) <= (uint64_t)s->span.last_ms) {
        v.parts.count++;
        l->parts.items++;
        l->parts.count--;
    }
    return add_window(l->subject, &v, (double)s->span.first_ms,
                      (double)s->span.last_ms + (double)l->scale.shape.size_ms, &l->windows, e);
}

/* Add the items up to the first open one that begins after a time. */
static int add_items(struct session_list *l, int64_t until_ms, struct error *e)
{
    int rc = 0;
    for (struct stored_session s; l->items.count > 0 && rc == 0;
         l->items.items++, l->items.count--) {
        bool is_sound = stored_sessions_read_item(l->items.items, &s);
        bool is_open = s.home == SESSION_OPEN_ITEM;
        if (!is_sound || (is_open && s.span.last_ms < l->open.from_ms)) {
            return state_form_damaged(l->subject, e);
        }
        if (is_open && s.span.first_ms > until_ms) {
            break;
        }
        l->open.count -= is_open;
        rc = add_session(l, &s, e);
    }
    return rc;
}

static int show_sessions(const struct state_subject *s, const struct key_state *k,
                         struct state_shown *into, struct error *e)
{
    struct session_list l = {s, .windows.items.max = BYTES_MAX, .items = key_state_in(k, AREA_KEPT),
                             .parts = key_state_in(k, AREA_GROWING)};
    struct reader in = {0};
    struct stored_session session;
    if (k->items[0].area == AREA_VALUE) {
        l.open = stored_sessions_begin(&in, k->items[0].value);
    }
    int rc = read_scale(s, &l.scale, e);
    while (rc == 0 && stored_sessions_next(&in, &session)) {
        rc = add_items(&l, session.span.first_ms, e);
        rc = rc == 0 ? add_session(&l, &session, e) : rc;
    }
    rc = rc == 0 ? add_items(&l, INT64_MAX, e) : rc;
    state_form_add_list(&l.windows.items, l.windows.count, &into->value);
    buffer_deinit(&l.windows.items);
    bool is_whole = !in.failed && l.parts.count == 0 && l.open.count == 0;
    return rc != 0 || is_whole ? rc : state_form_damaged(s, e);
}

static int follow_sessions(struct state_change *c, const struct key_state *k, bool is_put,
                           struct error *e)
{
    (void)e;
    for (const struct key_item *p = k->items; p < k->items + k->count; p++) {
        struct stored_session s;
        if (p->area == AREA_KEPT && stored_sessions_read_item(p, &s) && s.home == SESSION_KEPT) {
            state_change_item(c, key_item_at(AREA_EARLIER, time_in_rest(p), k->key), is_put);
        }
    }
    return 0;
}

static const struct state_form form_of_sessions = {
    .areas = AREA_BIT(AREA_VALUE) | AREA_BIT(AREA_KEPT) | AREA_BIT(AREA_GROWING),
    .values = &sessions_value_type,
    .show = show_sessions,
    .detach = window_places_detach,
    .follow = follow_sessions,
};

const struct state_form *window_form_of(const char *kind)
{
    if (text_starts_with(kind, "running_")) {
        return &form_of_running;
    }
    if (text_starts_with(kind, "session_")) {
        return &form_of_sessions;
    }
    bool has_panes = text_starts_with(kind, "sliding_") || text_starts_with(kind, "tumbling_") ||
                     strcmp(kind, "top_keys") == 0;
    return has_panes ? &form_of_windows : NULL;
}
