#include "operators/windows/kept_sessions.h"

#include "base/check.h"
#include "operators/windows/window_part.h"
#include "pipeline/data/key.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/state/keys.h"

#define KEY_BYTES_MAX (ELEMENT_KEY_BYTES_MAX + KIB)
#define TIME_BYTES    sizeof(uint64_t)

/* --- keys of the store --- */

static struct slice by_key(const struct stage_task *t, struct slice key, uint64_t last_ms,
                           struct buffer *into)
{
    char header[STATE_KEY_HEADER_BYTES];
    store_state_header(header, t->operator_number, (uint16_t)(STORE_KEPT_GROUP + t->shard));
    buffer_clear(into);
    int rc = buffer_append(into, header, sizeof header);
    key_add_as_element(into, key);
    rc = rc == 0 ? bytes_add_u64(into, last_ms) : rc;
    check(rc == 0);
    return buffer_slice(into);
}

static struct slice by_time(const struct stage_task *t, struct slice key, uint64_t last_ms,
                            struct buffer *into)
{
    char header[IDLE_KEY_HEADER_BYTES];
    store_idle_header(header, t->operator_number, t->shard, last_ms);
    buffer_clear(into);
    int rc = buffer_append(into, header, sizeof header);
    rc = rc == 0 ? buffer_append(into, key.data, key.size) : rc;
    check(rc == 0);
    return buffer_slice(into);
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
    OWNED_BUFFER entry = {.max = KEY_BYTES_MAX};
    struct store_batch *changes = shard_changes(&k->task);
    store_batch_put(changes, STORE_STATE, by_key(&k->task, key, last_ms, &entry),
                    buffer_slice(value));
    store_batch_put(changes, STORE_STATE, by_time(&k->task, key, last_ms, &entry),
                    (struct slice){"", 0});
    return 0;
}

void kept_sessions_remove(const struct corrections *k, struct slice key, int64_t last_ms)
{
    OWNED_BUFFER entry = {.max = KEY_BYTES_MAX};
    struct store_batch *changes = shard_changes(&k->task);
    store_batch_remove(changes, STORE_STATE, by_key(&k->task, key, (uint64_t)last_ms, &entry));
    store_batch_remove(changes, STORE_STATE, by_time(&k->task, key, (uint64_t)last_ms, &entry));
}

/* --- reading --- */

bool kept_sessions_has_entry(struct slice entry)
{
    return bytes_get_u16(entry.data + sizeof(uint16_t)) >= STORE_KEPT_GROUP;
}

static int read_value(struct slice entry, struct slice value, struct window_span *span,
                      struct slice *part, struct error *e)
{
    if (entry.size <= STATE_KEY_HEADER_BYTES + TIME_BYTES || value.size <= TIME_BYTES) {
        return shard_damaged_window(e);
    }
    span->first_ms = (int64_t)bytes_get_u64(value.data);
    span->last_ms = (int64_t)bytes_get_u64(entry.data + entry.size - TIME_BYTES);
    *part = (struct slice){value.data + TIME_BYTES, value.size - TIME_BYTES};
    return span->first_ms < 0 || span->first_ms > span->last_ms ? shard_damaged_window(e) : 0;
}

int kept_sessions_read(struct slice entry, struct slice value, struct buffer *key,
                       struct window_span *span, struct slice *part, struct error *e)
{
    int rc = read_value(entry, value, span, part, e);
    if (rc != 0) {
        return rc;
    }
    struct slice own = {entry.data + STATE_KEY_HEADER_BYTES,
                        entry.size - STATE_KEY_HEADER_BYTES - TIME_BYTES};
    bool is_key = key_element_size(own) == own.size && key_of_element(own, key) == 0;
    return is_key ? 0 : shard_damaged_window(e);
}

int kept_sessions_each(const struct corrections *k, struct slice key,
                       const struct window_span *span, kept_session_fn fn, void *context,
                       struct error *e)
{
    int64_t gap_ms = k->stage->window.size_ms;
    OWNED_BUFFER from = {.max = KEY_BYTES_MAX};
    OWNED_BUFFER to = {.max = KEY_BYTES_MAX};
    uint64_t from_ms = span->first_ms > gap_ms ? (uint64_t)(span->first_ms - gap_ms) : 0;
    OWNED_ITERATOR *i =
        store_iterate(k->task.store, STORE_STATE, by_key(&k->task, key, from_ms, &from),
                      by_key(&k->task, key, UINT64_MAX, &to));
    struct slice entry;
    struct slice value;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &entry, &value, e)) == 1) {
        struct window_span kept = {0};
        struct slice part = {0};
        rc = read_value(entry, value, &kept, &part, e);
        if (rc != 0 || kept.first_ms > span->last_ms + gap_ms) {
            break;
        }
        rc = fn(context, &kept, part, e);
    }
    return rc;
}

int kept_sessions_each_entry(const struct corrections *k, shard_due_fn fn, void *context,
                             struct error *e)
{
    const struct stage_task *t = &k->task;
    char header[STATE_KEY_HEADER_BYTES];
    store_state_header(header, t->operator_number, (uint16_t)(STORE_KEPT_GROUP + t->shard));
    OWNED_ITERATOR *i = shard_iterate_all(t, (struct slice){header, sizeof header});
    struct slice entry;
    struct slice value;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &entry, &value, e)) == 1) {
        bool is_note = entry.size == sizeof header;
        rc = is_note ? 0 : fn(context, entry, value, e);
    }
    return rc;
}

/* --- expiring --- */

/* @return NULL if no session can have expired */
static struct store_iterator *iterate_expired(const struct corrections *k)
{
    uint64_t until_ms = k->is_on ? leave_until(k, k->expired_ms) : UINT64_MAX;
    if (!k->has_note || (k->is_on && until_ms <= leave_until(k, k->note.gone_ms))) {
        return NULL;
    }
    char from[IDLE_KEY_HEADER_BYTES];
    char to[IDLE_KEY_HEADER_BYTES];
    uint64_t from_ms = k->is_on ? leave_until(k, k->note.gone_ms) : 0;
    store_idle_header(from, k->task.operator_number, k->task.shard, from_ms);
    store_idle_header(to, k->task.operator_number, k->task.shard, until_ms);
    return store_iterate(k->task.store, STORE_STATE, (struct slice){from, sizeof from},
                         (struct slice){to, sizeof to});
}

int kept_sessions_expire(const struct corrections *k, struct error *e)
{
    struct store_iterator *i = iterate_expired(k);
    if (i == NULL) {
        return 0;
    }
    struct slice entry;
    struct slice value;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &entry, &value, e)) == 1) {
        if (entry.size <= IDLE_KEY_HEADER_BYTES) {
            rc = shard_damaged_window(e);
            break;
        }
        size_t before = store_batch_bytes(shard_changes(&k->task));
        struct slice key = {entry.data + IDLE_KEY_HEADER_BYTES, entry.size - IDLE_KEY_HEADER_BYTES};
        kept_sessions_remove(k, key, (int64_t)bytes_get_u64(entry.data + STATE_KEY_HEADER_BYTES));
        rc = shard_check_changes(&k->task, before, e);
    }
    store_iterate_end(i);
    return rc;
}

bool kept_sessions_are_idle(const struct corrections *k)
{
    struct store_iterator *i = iterate_expired(k);
    if (i == NULL) {
        return true;
    }
    struct slice entry;
    struct slice value;
    int rc = store_next(i, &entry, &value, NULL);
    store_iterate_end(i);
    return rc == 0;
}
