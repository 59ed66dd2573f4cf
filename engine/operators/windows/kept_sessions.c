#include "operators/windows/kept_sessions.h"

#include "operators/windows/window_part.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/stage/shard.h"

#define TIME_BYTES sizeof(uint64_t)

/* @param name  gets the bytes of the item's name */
static struct key_item by_key(struct slice key, uint64_t last_ms, char name[TIME_BYTES])
{
    bytes_put_u64(name, last_ms);
    return key_item_named(key_item_at(AREA_KEPT, 0, key), (struct slice){name, TIME_BYTES});
}

/* Returns a time: sessions whose last record is earlier are removed at `expired_ms`. */
static uint64_t leave_until(const struct corrections *k, int64_t expired_ms)
{
    int64_t two_gaps_ms = 2 * k->stage->window.size_ms;
    return expired_ms < two_gaps_ms ? 0 : (uint64_t)(expired_ms - two_gaps_ms) + 1;
}

/* --- one session --- */

int kept_sessions_put(const struct corrections *k, const struct stage_chunk *c, struct slice key,
                      const struct window_span *span, const struct mill_cell *part, struct error *e)
{
    uint64_t last_ms = (uint64_t)span->last_ms;
    if (last_ms < leave_until(k, k->expired_ms)) {
        return 0;
    }
    struct buffer *value = &c->h->value;
    buffer_clear(value);
    if (bytes_add_u64(value, (uint64_t)span->first_ms) != 0 || !window_part_put(c, part, value)) {
        return error_set(e, MILL_ELIMIT, "%s: a window's value is larger than 16 MiB",
                         dead_letter_label(c->h, c->stage->operator_id));
    }
    char name[TIME_BYTES];
    state_put(STATE_OF(&k->task), by_key(key, last_ms, name), buffer_slice(value));
    state_put(STATE_OF(&k->task), key_item_at(AREA_EARLIER, last_ms, key), STATE_EMPTY);
    return 0;
}

void kept_sessions_remove(const struct corrections *k, struct slice key, int64_t last_ms)
{
    char name[TIME_BYTES];
    state_remove(STATE_OF(&k->task), by_key(key, (uint64_t)last_ms, name));
    state_remove(STATE_OF(&k->task), key_item_at(AREA_EARLIER, (uint64_t)last_ms, key));
}

/* --- reading --- */

int kept_sessions_read(const struct key_item *item, struct window_span *span, struct slice *part,
                       struct error *e)
{
    if (item->rest.size != TIME_BYTES || item->value.size <= TIME_BYTES) {
        return shard_damaged_window(e);
    }
    span->first_ms = (int64_t)bytes_get_u64(item->value.data);
    span->last_ms = (int64_t)bytes_get_u64(item->rest.data);
    *part = slice_after(item->value, TIME_BYTES);
    return span->first_ms < 0 || span->first_ms > span->last_ms ? shard_damaged_window(e) : 0;
}

int kept_sessions_each(const struct corrections *k, struct slice key,
                       const struct window_span *span, kept_session_fn fn, void *context,
                       struct error *e)
{
    int64_t gap_ms = k->stage->window.size_ms;
    uint64_t from_ms = span->first_ms > gap_ms ? (uint64_t)(span->first_ms - gap_ms) : 0;
    char name[TIME_BYTES];
    OWNED_CURSOR c;
    int rc = 0;
    state_cursor_open(&c, STATE_OF(&k->task),
                      (struct state_range){by_key(key, from_ms, name), .last = STATE_EMPTY});
    while (rc == 0 && (rc = state_cursor_next(&c, e)) == 1) {
        struct window_span kept = {0};
        struct slice part = {0};
        rc = kept_sessions_read(&c.item, &kept, &part, e);
        if (rc != 0 || kept.first_ms > span->last_ms + gap_ms) {
            break;
        }
        rc = fn(context, &kept, part, e);
    }
    return rc;
}

/* --- expiring --- */

static struct state_range expired_sessions(const struct corrections *k)
{
    if (!k->has_note || !k->is_on) {
        return state_times(AREA_EARLIER, 0, k->has_note ? UINT64_MAX : 0);
    }
    return state_times(AREA_EARLIER, leave_until(k, k->note.gone_ms),
                       leave_until(k, k->expired_ms));
}

int kept_sessions_expire(const struct corrections *k, struct error *e)
{
    OWNED_CURSOR c;
    int rc = 0;
    state_cursor_open(&c, STATE_OF(&k->task), expired_sessions(k));
    while ((rc = state_cursor_next(&c, e)) == 1) {
        kept_sessions_remove(k, c.item.key, (int64_t)c.item.time_ms);
    }
    return rc;
}

bool kept_sessions_are_idle(const struct corrections *k)
{
    return !state_has_any(STATE_OF(&k->task), 1u << k->task.shard, expired_sessions(k));
}
