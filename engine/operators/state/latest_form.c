#include "operators/state/latest_form.h"

#include "operators/state/latest_items.h"
#include "operators/state/state_value.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_member.h"
#include "pipeline/data/msgpack_short.h"

/* The fields of an entry: latest.h. */
enum { ENTRY_TIME, ENTRY_VALUE, ENTRY_POSITION, ENTRY_IS_TEXT, ENTRY_FIELDS };

/* The entries of one side, as they are shown or exported. */
struct side_list {
    const struct state_subject *s;
    uint8_t side;
    /* @return false: the entry is damaged */
    bool (*add)(struct side_list *list, const struct slice fields[ENTRY_FIELDS]);
    struct buffer bytes;
    uint32_t count;
    uint64_t skipped;
};

/* Of the rights that the watermark has passed only the last counts; the earlier ones stay in the
 * store until the key's next record. */
static bool add_shown(struct side_list *list, const struct slice fields[ENTRY_FIELDS])
{
    struct mill_cell time = cell_of_msgpack(fields[ENTRY_TIME]);
    struct mill_cell value = cell_of_msgpack(fields[ENTRY_VALUE]);
    if (list->side == 1 && time.num <= (double)list->s->watermark_ms) {
        buffer_clear(&list->bytes);
        list->count = 0;
    }
    if (state_form_ends_side(list->s, list->count)) {
        list->skipped++;
        return true;
    }
    if (value.kind == MILL_STRING && slice_equal(fields[ENTRY_IS_TEXT], MSGPACK_TRUE_VALUE)) {
        value.kind = MILL_RECORD;
    }
    list->count++;
    mill_pack_map(&list->bytes, 2);
    msgpack_add_number(&list->bytes, "time", time.num);
    msgpack_add_name(&list->bytes, "value");
    return (cell_add_msgpack(&value, &list->bytes) || list->bytes.failed) &&
           time.kind == MILL_NUMBER && time.num >= 0;
}

/* Positions mean nothing in another job. Entries without one stay in their order. */
static bool add_detached(struct side_list *list, const struct slice fields[ENTRY_FIELDS])
{
    list->count++;
    mill_pack_array(&list->bytes, ENTRY_FIELDS);
    (void)!buffer_append(&list->bytes, fields[ENTRY_TIME].data, fields[ENTRY_TIME].size);
    (void)!buffer_append(&list->bytes, fields[ENTRY_VALUE].data, fields[ENTRY_VALUE].size);
    mill_pack_boolean(&list->bytes, false);
    mill_pack_boolean(&list->bytes, slice_equal(fields[ENTRY_IS_TEXT], MSGPACK_TRUE_VALUE));
    return true;
}

/* Split a list of two to four values; the missing ones are empty. @return false: it is damaged */
static bool split(struct slice list, struct slice fields[ENTRY_FIELDS])
{
    uint32_t count = 0;
    size_t at = list.size > 0 ? msgpack_array_header(list.data, list.size, &count) : 0;
    for (uint32_t i = 0; i < ENTRY_FIELDS; i++) {
        fields[i] = i < count ? msgpack_next(list, &at) : STATE_EMPTY;
    }
    return count >= 2 && count <= ENTRY_FIELDS && fields[count - 1].size > 0;
}

static int add_entry(struct side_list *list, struct slice entry, struct error *e)
{
    struct slice fields[ENTRY_FIELDS];
    return split(entry, fields) && list->add(list, fields) ? 0 : state_form_damaged(list->s, e);
}

/* Append the list of a side: the entries in the state, and then the items. */
static int add_side(struct side_list *list, const struct key_state *k, struct slice state,
                    struct buffer *into, struct error *e)
{
    struct slice lists[ENTRY_FIELDS];
    uint32_t count = 0;
    bool is_sound = split(state, lists);
    struct slice entries = lists[list->side];
    size_t at = is_sound ? msgpack_array_header(entries.data, entries.size, &count) : 0;
    int rc = at > 0 ? 0 : state_form_damaged(list->s, e);
    list->bytes.max = into->max;
    for (; count > 0 && rc == 0; count--) {
        rc = add_entry(list, msgpack_next(entries, &at), e);
    }
    if (lists[2 + list->side].size > 0) {
        OWNED_CURSOR items = {0};
        latest_items_open(&items, STATE_OF_SUBJECT(list->s, k->group), k->key, list->side, 0);
        while (rc == 0 && !list->bytes.failed && (rc = state_cursor_next(&items, e)) == 1) {
            rc = add_entry(list, items.item.value, e);
        }
    }
    state_form_add_list(&list->bytes, list->count, into);
    buffer_deinit(&list->bytes);
    return rc;
}

static int show(const struct state_subject *s, const struct key_state *k, struct state_shown *into,
                struct error *e)
{
    struct state_value v;
    int rc = state_value_read(k->items[0].value, &v, e);
    for (uint8_t side = 0; side < 2 && rc == 0; side++) {
        struct side_list list = {s, side, .add = s->is_raw ? add_detached : add_shown};
        state_form_begin_side(s, side, &into->value);
        rc = add_side(&list, k, v.state, &into->value, e);
        if (list.skipped > 0) {
            mill_pack_number(state_shown_more(into, side == 0 ? "more_left" : "more_right"),
                             (double)list.skipped);
        }
    }
    return rc;
}

static int detach(const struct state_subject *s, const struct key_state *k, struct key_items *into,
                  struct error *e)
{
    OWNED_BUFFER value = {.max = SIZE_MAX / 2};
    int rc = 0;
    for (uint32_t i = 0; i < k->count && rc == 0; i++) {
        struct key_item p = k->items[i];
        struct state_value v;
        if (p.area == AREA_VALUE && (rc = state_value_read(p.value, &v, e)) == 0) {
            (void)!buffer_append(&value, p.value.data, (size_t)(v.state.data - p.value.data));
            mill_pack_array(&value, 2);
            for (uint8_t side = 0; side < 2 && rc == 0; side++) {
                rc = add_side(&(struct side_list){s, side, .add = add_detached}, k, v.state, &value,
                              e);
            }
            p.value = buffer_slice(&value);
        }
        key_items_add(into, &p);
    }
    return rc;
}

static int follow(struct state_change *c, const struct key_state *k, bool is_put, struct error *e)
{
    return is_put ? 0
                  : state_remove_all(&c->at, state_names(key_item_at(AREA_GROWING, 0, k->key)), e);
}

const struct state_form latest_form = {.areas = AREA_BIT(AREA_VALUE) | AREA_BIT(AREA_HELD),
                                       .has_values = true,
                                       .has_raw = true,
                                       .show = show,
                                       .detach = detach,
                                       .follow = follow,
                                       .values = &state_value_type};
