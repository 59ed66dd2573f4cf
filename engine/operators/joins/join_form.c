/*
 * The form (pipeline/stage/state_form.h) of joins in event time.
 *
 * A join may keep records that have expired, until it next looks at their key. They are not shown.
 * A detached key has all its records in its header, since parts are known by the numbers of epochs.
 */
#include "operators/joins/join_form.h"

#include "base/text.h"
#include "operators/joins/join_kept.h"
#include "operators/joins/join_show.h"
#include "pipeline/data/msgpack_member.h"
#include "pipeline/stage/state_form.h"

#define RECORDS_BYTES_MAX ((size_t)LIMIT_STATE_VALUE_BYTES_MAX * 3)

/* Append the records of the parts and then of the header to `into`. */
static int read_records(const struct state_subject *s, const struct key_state *k,
                        struct join_header *h, struct buffer *into, struct error *e)
{
    OWNED_BUFFER part = {.max = RECORDS_BYTES_MAX};
    int rc = join_header_read(k->items[0].value, h, e);
    if (rc != 0) {
        return rc;
    }
    for (uint32_t i = 0; i < h->part_count; i++) {
        struct key_item item = key_item_at(AREA_PART, h->parts[i].number, k->key);
        rc = state_get(STATE_OF_SUBJECT(s, k->group), item, &part, e);
        if (rc != 1) {
            return rc < 0 ? rc
                          : error_set(e, MILL_EIO,
                                      "%s: the state of a key changed while it was read", s->name);
        }
        (void)!buffer_append(into, part.data, part.size);
    }
    (void)!buffer_append(into, h->loose.data, h->loose.size);
    return into->failed ? state_form_damaged(s, e) : 0;
}

/* @return the number of records shown, or an error */
static int add_side(const struct state_subject *s, struct slice records, uint8_t side,
                    double closed_ms, struct buffer *into, struct error *e)
{
    /* On a side that is never given alone, is_matched depends on which record came first. */
    bool gives_lonely = text_starts_with(s->kind, "full_") ||
                        text_starts_with(s->kind, side == 0 ? "left_" : "right_");
    OWNED_BUFFER list = {.max = into->max};
    struct join_record r = {0};
    size_t at = 0;
    int count = 0;
    int rc = 0;
    while ((rc = join_record_next(records, &at, &r, e)) == 1) {
        if (r.side != side || !(r.until_ms > closed_ms)) {
            continue;
        }
        count++;
        bool is_matched = r.is_matched && gives_lonely;
        mill_pack_map(&list, 2u + is_matched);
        if (is_matched) {
            msgpack_add_name(&list, "matched");
            mill_pack_boolean(&list, true);
        }
        msgpack_add_number(&list, "time", r.time_ms);
        msgpack_add_name(&list, "value");
        if (!state_form_add_value(r.value, &list)) {
            return state_form_damaged(s, e);
        }
    }
    msgpack_add_name(into, side == 0 ? "left" : "right");
    state_form_add_list(&list, (uint32_t)count, into);
    return rc < 0 ? rc : count;
}

static int show(const struct state_subject *s, const struct key_state *k, struct state_shown *into,
                struct error *e)
{
    struct join_header h;
    OWNED_BUFFER records = {.max = RECORDS_BYTES_MAX};
    int rc = read_records(s, k, &h, &records, e);
    if (rc != 0) {
        return rc;
    }
    if (s->is_brief) {
        join_show(buffer_slice(&records), h.closed_ms, &into->value);
        return 0;
    }
    double closed_ms =
        (double)s->watermark_ms > h.closed_ms ? (double)s->watermark_ms : h.closed_ms;
    mill_pack_map(&into->value, 2);
    int left = add_side(s, buffer_slice(&records), 0, closed_ms, &into->value, e);
    int right =
        left < 0 ? left : add_side(s, buffer_slice(&records), 1, closed_ms, &into->value, e);
    if (left == 0 && right == 0) {
        buffer_clear(&into->value);
    }
    return right < 0 ? right : 0;
}

static int detach(const struct state_subject *s, const struct key_state *k, struct key_items *into,
                  struct error *e)
{
    struct join_header h;
    struct join_record r;
    OWNED_BUFFER records = {.max = RECORDS_BYTES_MAX};
    OWNED_BUFFER value = {.max = SIZE_MAX / 2};
    size_t at = 0;
    int rc = read_records(s, k, &h, &records, e);
    h.part_count = 0;
    rc = rc == 0 ? join_header_add(&value, &h) : rc;
    while (rc == 0 && (rc = join_record_next(buffer_slice(&records), &at, &r, e)) == 1) {
        bool is_open = r.until_ms > h.closed_ms && r.until_ms > (double)s->watermark_ms;
        r.position = (struct input_position){0}; /* it means nothing in another job */
        rc = is_open ? join_record_add(&value, &r) : 0;
    }
    struct key_item item = key_state_item(k, AREA_VALUE, 0, buffer_slice(&value));
    key_items_add(into, &item);
    return rc;
}

static int follow(struct state_change *c, const struct key_state *k, bool is_put, struct error *e)
{
    struct join_header h;
    int rc = join_header_read(k->items[0].value, &h, e);
    if (rc != 0 || (is_put && h.part_count > 0)) {
        return state_form_damaged(c->subject, e);
    }
    for (uint32_t i = 0; i < h.part_count; i++) {
        state_remove(&c->at, key_item_at(AREA_PART, h.parts[i].number, k->key));
    }
    return 0;
}

static const struct state_form form_of_joins = {.areas = AREA_BIT(AREA_VALUE),
                                                .values = &join_value_type,
                                                .has_values = true,
                                                .show = show,
                                                .detach = detach,
                                                .follow = follow};

const struct state_form *join_form_of(const char *kind)
{
    return text_ends_with(kind, "join") ? &form_of_joins : NULL;
}
