#include "operators/windows/session_walk.h"

#include "base/min_max.h"
#include "pipeline/stage/shard.h"

#define SEEK_BYTES 256 /* a seek costs about as much as reading items of this size in all */

void session_walk_deinit(struct session_walk *w)
{
    state_cursor_close(&w->lanes[SESSION_OPEN_ITEM].cursor);
    state_cursor_close(&w->lanes[SESSION_KEPT].cursor);
}

int session_walk_step(struct session_walk *w, enum session_home home, struct error *e)
{
    struct session_lane *l = &w->lanes[home];
    if (home == SESSION_IN_VALUE) {
        l->state = stored_sessions_next(&w->value, &l->head) ? LANE_AT_HEAD : LANE_ENDED;
        return w->value.failed ? shard_damaged_window(e) : 0;
    }
    int rc = state_cursor_next(&l->cursor, e);
    l->state = rc == 1 ? LANE_AT_HEAD : LANE_ENDED;
    if (rc != 1) {
        return rc;
    }
    if (!stored_sessions_read_item(&l->cursor.item, &l->head)) {
        return shard_damaged_window(e);
    }
    if (home == SESSION_OPEN_ITEM && !session_is_closed(w->corrections, l->head.span.last_ms)) {
        w->key->items.from_ms = min_i64(w->key->items.from_ms, l->head.span.last_ms);
    }
    return 0;
}

static int seek(struct session_walk *w, enum session_home home, int64_t from_ms, struct error *e)
{
    struct session_lane *l = &w->lanes[home];
    state_cursor_close(&l->cursor);
    stored_sessions_seek(&l->cursor, STATE_OF(&w->corrections->task), w->key->key, home,
                         max_i64(from_ms, l->from_ms));
    return session_walk_step(w, home, e);
}

int session_walk_begin(struct session_walk *w, struct session_key *k, struct error *e)
{
    w->key = k;
    w->reach_ms = -1;
    w->lanes[SESSION_KEPT].state = w->corrections->is_on ? LANE_UNREAD : LANE_ENDED;
    if (!k->stored.exists) {
        k->items = (struct open_items){.from_ms = INT64_MAX};
        return 0;
    }
    k->items = stored_sessions_begin(&w->value, k->stored.bytes);
    int rc = session_walk_step(w, SESSION_IN_VALUE, e);
    if (rc != 0 || k->items.count == 0) {
        return rc;
    }
    w->lanes[SESSION_OPEN_ITEM].state = LANE_UNREAD;
    w->lanes[SESSION_OPEN_ITEM].from_ms = k->items.from_ms;
    if (!session_is_closed(w->corrections, k->items.from_ms)) {
        return 0;
    }
    k->items.from_ms = INT64_MAX; /* the first item that stays open sets it */
    return seek(w, SESSION_OPEN_ITEM, 0, e);
}

/* Whether the epoch needs an item, whatever spans are still to come. */
static bool is_needed(const struct session_walk *w, const struct stored_session *s)
{
    return s->span.first_ms <= w->reach_ms ||
           (s->home == SESSION_OPEN_ITEM && session_is_closed(w->corrections, s->span.last_ms));
}

/* Leap over the items that end before a span begins. */
static int leap(struct session_walk *w, enum session_home home, const struct window_span *next,
                struct error *e)
{
    struct session_lane *l = &w->lanes[home];
    if (next == NULL || (home == SESSION_KEPT && next->first_ms > w->corrections->note.given_ms)) {
        l->state = LANE_ENDED;
        return 0;
    }
    int64_t from_ms = next->first_ms - w->corrections->stage->window.size_ms;
    size_t bytes = 0;
    int rc = l->state == LANE_UNREAD ? seek(w, home, from_ms, e) : 0;
    while (rc == 0 && l->state == LANE_AT_HEAD && l->head.span.last_ms < from_ms) {
        bytes += l->cursor.item.rest.size + l->cursor.item.value.size;
        rc = bytes < SEEK_BYTES ? session_walk_step(w, home, e) : seek(w, home, from_ms, e);
    }
    return rc;
}

static bool is_before(const struct window_span *a, const struct window_span *b)
{
    return a->first_ms != b->first_ms ? a->first_ms < b->first_ms : a->last_ms < b->last_ms;
}

int session_walk_find(struct session_walk *w, const struct window_span *next,
                      const struct stored_session **found, struct error *e)
{
    const struct session_lane *value = &w->lanes[SESSION_IN_VALUE];
    const struct stored_session *first = value->state == LANE_AT_HEAD ? &value->head : NULL;
    for (enum session_home home = SESSION_OPEN_ITEM; home <= SESSION_KEPT; home++) {
        const struct session_lane *l = &w->lanes[home];
        if (l->state == LANE_ENDED) {
            continue;
        }
        int rc = l->state == LANE_AT_HEAD && is_needed(w, &l->head) ? 0 : leap(w, home, next, e);
        if (rc != 0) {
            return rc;
        }
        if (l->state == LANE_AT_HEAD && (first == NULL || is_before(&l->head.span, &first->span))) {
            first = &l->head;
        }
    }
    if (next != NULL && (first == NULL || is_before(next, &first->span))) {
        w->reach_ms = max_i64(w->reach_ms, next->last_ms + w->corrections->stage->window.size_ms);
        return 0;
    }
    *found = first;
    return first != NULL;
}
