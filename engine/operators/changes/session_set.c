#include "operators/changes/session_set.h"

#define VALUE_BYTES (sizeof(uint64_t) + 1)
#define STEPS_MAX   16 /* over entries; then a new cursor is cheaper */

/* Make a set whose head has all sessions. The next writer turns most of them into entries. */
static void convert(struct reader *in, uint32_t count, struct buffer *set)
{
    set->max = SIZE_MAX / 2;
    buffer_clear(set);
    (void)!bytes_add_u32(set, count);
    (void)!bytes_add_u64(set, 0);
    for (; count > 0 && !in->failed; count--) {
        char value[VALUE_BYTES];
        bytes_put_u64(value, reader_u64(in));
        struct slice name = reader_bytes(in, sizeof(uint64_t));
        value[sizeof(uint64_t)] = (char)reader_u8(in);
        (void)!bytes_add_string(set, name.data, name.size);
        (void)!bytes_add_string(set, value, sizeof value);
    }
}

static int seek(struct session_set *s, struct row_place place, uint64_t from_ms, struct error *e)
{
    place.tag = SESSION_SET_TAG;
    bytes_put_u64(s->from, from_ms);
    row_cursor_close(&s->cursor);
    return row_cursor_open(&s->cursor, &place, s->sessions, (struct slice){s->from, sizeof s->from},
                           e);
}

int session_set_open(struct session_set *s, const struct row_place *group, struct slice kept,
                     struct error *e)
{
    struct reader in = reader_of(kept);
    uint32_t count = kept.size > 0 ? reader_u32(&in) : 0;
    s->open_ms = 0;
    s->sessions = STATE_EMPTY;
    if (count > 0) {
        convert(&in, count, &s->converted);
        s->sessions = buffer_slice(&s->converted);
    } else if (kept.size > 0) {
        s->open_ms = reader_u64(&in);
        s->sessions = reader_string(&in);
    }
    s->rows = reader_bytes(&in, reader_left(&in));
    return in.failed ? row_set_damaged(e) : seek(s, *group, 0, e);
}

void session_set_deinit(struct session_set *s)
{
    row_cursor_close(&s->cursor);
    buffer_deinit(&s->converted);
}

int session_set_next(struct session_set *s, uint64_t from_ms, struct row_session *session,
                     struct error *e)
{
    const struct row *row = &s->cursor.row;
    uint32_t steps = 0;
    int rc = 0;
    while (rc == 0 && from_ms < UINT64_MAX && (rc = row_cursor_next(&s->cursor, e)) == 1) {
        if (row->name.size != sizeof(uint64_t) || row->value.size != VALUE_BYTES) {
            return row_set_damaged(e);
        }
        *session =
            (struct row_session){bytes_get_u64(row->value.data), bytes_get_u64(row->name.data),
                                 row->value.data[sizeof(uint64_t)] != 0};
        if (session->last_ms >= from_ms) {
            return 1;
        }
        steps += s->cursor.is_entry;
        rc = steps == STEPS_MAX ? seek(s, s->cursor.place, from_ms, e) : 0;
    }
    return rc;
}

int session_set_change(struct row_writer *w, const struct row_session *session, int64_t delta,
                       struct error *e)
{
    char name[sizeof(uint64_t)];
    char value[VALUE_BYTES];
    bytes_put_u64(name, session->last_ms);
    bytes_put_u64(value, session->first_ms);
    value[sizeof(uint64_t)] = (char)session->is_given;
    return row_writer_change(w, (struct slice){name, sizeof name}, delta,
                             (struct slice){delta < 0 ? NULL : value, sizeof value}, e);
}

void session_set_write(uint64_t open_ms, struct slice sessions, struct buffer *into)
{
    (void)!bytes_add_u32(into, 0);
    (void)!bytes_add_u64(into, open_ms);
    (void)!bytes_add_string(into, sessions.data, sessions.size);
}
