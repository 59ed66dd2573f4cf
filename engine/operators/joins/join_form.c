/*
 * The form (pipeline/stage/state_form.h) of joins in event time.
 *
 * A join may keep records that have expired, until it next looks at their key. They are not shown.
 * A detached key has all its records in its header, since parts are known by the numbers of epochs.
 */
#include "operators/joins/join_form.h"

#include <math.h>

#include "base/text.h"
#include "operators/joins/join_parts.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_member.h"
#include "pipeline/stage/state_form.h"

/* Goes through the records of a key that have not expired: its parts, and then its header. */
struct walk {
    const struct state_subject *s;
    struct join_header header;
    struct join_parts parts;
    double closed_ms;
    uint32_t next; /* part */
    struct buffer part;
    struct slice records;
    size_t at;
    bool counts_only[2]; /* by side: parts without expired records are not read... */
    uint64_t skipped[2]; /* ...and have so many records */
};

static int walk_open(struct walk *w, const struct state_subject *s, const struct key_state *k,
                     struct error *e)
{
    *w = (struct walk){.s = s, .part.max = SIZE_MAX / 2};
    join_parts_init(&w->parts, STATE_OF_SUBJECT(s, k->group), NULL);
    w->parts.key = k->key;
    int rc = join_header_read(k->items[0].value, &w->header, e);
    w->closed_ms =
        s->is_raw ? w->header.closed_ms : fmax(w->header.closed_ms, (double)s->watermark_ms);
    return rc;
}

static void walk_close(struct walk *w)
{
    join_header_deinit(&w->header);
    join_parts_deinit(&w->parts);
    buffer_deinit(&w->part);
}

static int walk_to_part(struct walk *w, uint32_t i, struct error *e)
{
    if (i == w->header.part_count) {
        w->records = w->header.loose;
        w->at = 0;
        return 0;
    }
    const struct join_part *p = &w->header.parts[i];
    if (w->counts_only[p->side] && p->least_ms > w->closed_ms) {
        w->skipped[p->side] += p->count;
        return 0;
    }
    int rc = join_parts_get(&w->parts, p, &w->part, e);
    w->records = buffer_slice(&w->part);
    w->at = 0;
    return rc != 0 ? rc
                   : error_set(e, MILL_EIO, "%s: the state of a key changed while it was read",
                               w->s->name);
}

/* @return 1; 0 at the end; an error */
static int walk_next(struct walk *w, struct join_record *r, struct error *e)
{
    int rc = 0;
    while (rc >= 0) {
        rc = join_record_next(w->records, &w->at, r, e);
        if ((rc == 1 && r->until_ms > w->closed_ms) ||
            (rc == 0 && w->next > w->header.part_count)) {
            break;
        }
        rc = rc == 0 ? walk_to_part(w, w->next++, e) : rc;
    }
    return rc;
}

static void add_raw(const struct join_record *r, struct buffer *into)
{
    struct slice text = msgpack_record(r->value);
    mill_pack_array(into, 4);
    mill_pack_number(into, r->time_ms);
    if (text.data != NULL) {
        mill_pack_string(into, text.data, text.size);
    } else {
        (void)!buffer_append(into, r->value.data, r->value.size);
    }
    mill_pack_boolean(into, r->is_matched);
    mill_pack_boolean(into, text.data != NULL);
}

static int add_record(const struct state_subject *s, const struct join_record *r,
                      struct buffer *into, struct error *e)
{
    if (s->is_raw) {
        add_raw(r, into);
        return 0;
    }
    /* On a side that is never given alone, is_matched depends on which record came first. */
    bool is_matched =
        r->is_matched && (text_starts_with(s->kind, "full_") ||
                          text_starts_with(s->kind, r->side == 0 ? "left_" : "right_"));
    mill_pack_map(into, 2u + is_matched);
    if (is_matched) {
        msgpack_add_name(into, "matched");
        mill_pack_boolean(into, true);
    }
    msgpack_add_number(into, "time", r->time_ms);
    msgpack_add_name(into, "value");
    return state_form_add_value(r->value, into) || into->failed ? 0 : state_form_damaged(s, e);
}

static int show(const struct state_subject *s, const struct key_state *k, struct state_shown *into,
                struct error *e)
{
    OWNED_BUFFER left = {.max = into->value.max};
    OWNED_BUFFER right = {.max = into->value.max};
    uint32_t counts[] = {0, 0};
    struct join_record r = {0};
    struct walk w;
    int rc = walk_open(&w, s, k, e);
    while (rc >= 0 && !left.failed && !right.failed && (rc = walk_next(&w, &r, e)) == 1) {
        if (w.counts_only[r.side]) {
            w.skipped[r.side]++;
            continue;
        }
        rc = add_record(s, &r, r.side == 0 ? &left : &right, e);
        w.counts_only[r.side] = state_form_ends_side(s, ++counts[r.side]);
    }
    if (counts[0] + counts[1] > 0 || s->is_raw) {
        state_form_begin_side(s, 0, &into->value);
        state_form_add_list(&left, counts[0], &into->value);
        state_form_begin_side(s, 1, &into->value);
        state_form_add_list(&right, counts[1], &into->value);
    }
    for (uint32_t side = 0; side < 2; side++) {
        if (w.skipped[side] > 0) {
            mill_pack_number(state_shown_more(into, side == 0 ? "more_left" : "more_right"),
                             (double)w.skipped[side]);
        }
    }
    walk_close(&w);
    return rc < 0 ? rc : 0;
}

static int detach(const struct state_subject *s, const struct key_state *k, struct key_items *into,
                  struct error *e)
{
    OWNED_BUFFER value = {.max = SIZE_MAX / 2};
    struct join_record r;
    struct walk w;
    int rc = walk_open(&w, s, k, e);
    struct join_header alone = w.header;
    alone.part_count = 0;
    rc = rc == 0 ? join_header_add(&value, &alone) : rc;
    while (rc == 0 && (rc = walk_next(&w, &r, e)) == 1) {
        r.position = (struct input_position){0}; /* it means nothing in another job */
        rc = join_record_add(&value, &r);
    }
    walk_close(&w);
    key_items_put(into, k, AREA_VALUE, 0, buffer_slice(&value));
    return rc;
}

static int follow(struct state_change *c, const struct key_state *k, bool is_put, struct error *e)
{
    OWNED_JOIN_HEADER h = {0};
    int rc = join_header_read(k->items[0].value, &h, e);
    if (rc != 0 || (is_put && h.part_count > 0)) {
        return state_form_damaged(c->subject, e);
    }
    struct join_parts parts;
    join_parts_init(&parts, &c->at, NULL);
    parts.key = k->key;
    for (uint32_t i = 0; i < h.part_count; i++) {
        join_parts_remove(&parts, &h.parts[i]);
    }
    join_parts_deinit(&parts);
    return 0;
}

static const struct state_form form_of_joins = {.areas = AREA_BIT(AREA_VALUE),
                                                .values = &join_value_type,
                                                .has_values = true,
                                                .has_raw = true,
                                                .show = show,
                                                .detach = detach,
                                                .follow = follow};

const struct state_form *join_form_of(const char *kind)
{
    return text_ends_with(kind, "join") ? &form_of_joins : NULL;
}
