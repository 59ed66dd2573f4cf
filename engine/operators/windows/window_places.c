#include "operators/windows/window_places.h"

#include <stdlib.h>

#include "base/text.h"
#include "operators/windows/stored_sessions.h"
#include "operators/windows/window_value.h"
#include "pipeline/data/aggregate/summary.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/sort.h"
#include "pipeline/state/value_version.h"

#define BYTES_MAX   (SIZE_MAX / 2)
#define FIRST_FIELD 2 /* of a position, in an entry of pipeline/data/aggregate/ranked.h */

struct position {
    uint64_t numbers[3]; /* epoch, block, place in it */
};

/* All items are written twice: the first pass only collects the positions. */
struct renumbering {
    enum window_aggregate aggregate;
    bool is_noting;
    struct position *all;
    uint32_t count;
    uint32_t capacity;
};

static int compare(const void *left, const void *right)
{
    const uint64_t *a = ((const struct position *)left)->numbers;
    const uint64_t *b = ((const struct position *)right)->numbers;
    int i = a[0] != b[0] ? 0 : a[1] != b[1] ? 1 : 2;
    return (a[i] > b[i]) - (a[i] < b[i]);
}

/* @return the position's new place in block 0 of epoch 0. Equal positions get the same place */
static uint64_t renumber(struct renumbering *r, struct position p)
{
    if (r->is_noting) {
        r->all = memory_room(r->all, r->count, &r->capacity, sizeof p);
        r->all[r->count++] = p;
        return 0;
    }
    const struct position *found = bsearch(&p, r->all, r->count, sizeof p, compare);
    return (uint64_t)(found - r->all);
}

static uint64_t whole(double number)
{
    return number >= 0 && number < 0x1p63 ? (uint64_t)number : 0;
}

static void append(struct buffer *into, struct slice bytes)
{
    (void)!buffer_append(into, bytes.data, bytes.size);
}

static void write_entry(struct renumbering *r, struct slice entry, struct buffer *into)
{
    struct position p;
    uint32_t count = 0;
    size_t at = msgpack_array_header(entry.data, entry.size, &count);
    for (int i = 0; i < FIRST_FIELD; i++) {
        (void)msgpack_next(entry, &at);
    }
    append(into, (struct slice){entry.data, at});
    for (int i = 0; i < 3; i++) {
        p.numbers[i] = whole(cell_of_msgpack(msgpack_next(entry, &at)).num);
    }
    mill_pack_number(into, 0);
    mill_pack_number(into, 0);
    mill_pack_number(into, (double)renumber(r, p));
    append(into, (struct slice){entry.data + at, entry.size - at});
}

static void write_entries(struct renumbering *r, struct slice part, struct buffer *into)
{
    uint32_t count = 0;
    (void)!value_version_add(into, value_version_take(&part));
    size_t at = msgpack_array_header(part.data, part.size, &count);
    mill_pack_array(into, count);
    for (uint32_t i = 0; i < count; i++) {
        write_entry(r, msgpack_next(part, &at), into);
    }
}

static void write_summary(struct renumbering *r, struct slice part, struct buffer *into)
{
    struct summary_aggregate parts[LIMIT_AGGREGATES_MAX];
    struct summary_schema schema;
    OWNED struct summary *s = memory_zero(1, sizeof *s);
    bool has_places = false;
    bool is_read = summary_read_schema(summary_schema_of(part), parts, &schema) &&
                   summary_read(&schema, part, s);
    for (uint32_t i = 0; i < schema.count && is_read; i++) {
        double *place = s->entries[i].place;
        if (summary_has_entry(parts[i].kind) && s->columns[i].count > 0) {
            struct position p = {{whole(place[1]), whole(place[2]), whole(place[3])}};
            place[1] = place[2] = 0;
            place[3] = (double)renumber(r, p);
            has_places = true;
        }
    }
    if (has_places) {
        summary_write(&schema, s, into);
    } else {
        append(into, part);
    }
}

static void write_part(struct renumbering *r, struct slice part, struct buffer *into)
{
    if (part.size <= 1) { /* a lost part, or an empty list */
        append(into, part);
    } else if (r->aggregate == AGGREGATE_SUMMARY) {
        write_summary(r, part, into);
    } else {
        write_entries(r, part, into);
    }
}

static void write_elements(struct renumbering *r, struct slice part, struct buffer *into)
{
    struct reader in = reader_of(part);
    while (reader_left(&in) > 0 && !in.failed) {
        struct position p;
        (void)!bytes_add_u64(into, reader_u64(&in));
        for (int i = 0; i < 3; i++) {
            p.numbers[i] = reader_u64(&in);
        }
        struct slice value = reader_string(&in);
        (void)!bytes_add_u64(into, 0);
        (void)!bytes_add_u64(into, 0);
        (void)!bytes_add_u64(into, renumber(r, p));
        (void)!bytes_add_string(into, value.data, value.size);
    }
}

static void write_sessions(struct renumbering *r, struct slice value, struct buffer *into)
{
    struct reader in;
    struct stored_session s;
    (void)stored_sessions_begin(&in, value);
    append(into, (struct slice){value.data, value.size - reader_left(&in)});
    for (const char *head = (const char *)in.at; stored_sessions_next(&in, &s);
         head = (const char *)in.at) {
        append(into, (struct slice){head, (size_t)(s.part.data - head)});
        size_t begin = into->size;
        write_part(r, s.part, into);
        bytes_put_u32(into->data + begin - sizeof(uint32_t), (uint32_t)(into->size - begin));
    }
}

static void write_item(struct renumbering *r, const struct key_item *p, bool has_sessions,
                       struct buffer *into)
{
    struct stored_session s;
    if (p->area == AREA_VALUE && has_sessions) {
        write_sessions(r, p->value, into);
    } else if (p->area == AREA_KEPT && stored_sessions_read_item(p, &s)) {
        append(into, (struct slice){p->value.data, p->value.size - s.part.size});
        write_part(r, s.part, into);
    } else if (p->area == AREA_PANE || p->area == AREA_GROWING) {
        write_part(r, p->value, into);
    } else if (p->area == AREA_ELEMENT && r->aggregate == AGGREGATE_LIST) {
        write_elements(r, p->value, into);
    } else {
        append(into, p->value);
    }
}

int window_places_detach(const struct state_subject *s, const struct key_state *k,
                         struct key_items *into, struct error *e)
{
    struct renumbering r = {.aggregate = window_aggregate_of(s), .is_noting = true};
    OWNED_BUFFER value = {.max = BYTES_MAX};
    bool has_sessions = text_starts_with(s->kind, "session_");
    bool has_places = r.aggregate == AGGREGATE_LIST || r.aggregate == AGGREGATE_TOP ||
                      r.aggregate == AGGREGATE_SUMMARY;
    (void)e;
    for (uint32_t i = 0; i < k->count && has_places; i++) {
        buffer_clear(&value);
        write_item(&r, &k->items[i], has_sessions, &value);
    }
    sort_array(r.all, r.count, sizeof *r.all, compare);
    r.is_noting = false;
    for (uint32_t i = 0; i < k->count; i++) {
        struct key_item p = k->items[i];
        char number[sizeof(uint64_t) + sizeof i] = {0}; /* of a part of a list, in epoch 0 */
        if (has_places) {
            buffer_clear(&value);
            write_item(&r, &p, has_sessions, &value);
            p.value = buffer_slice(&value);
        }
        if (p.area == AREA_ELEMENT && r.aggregate == AGGREGATE_LIST) {
            bytes_put_u32(number + sizeof(uint64_t), i);
            p.rest = (struct slice){number, sizeof number};
        }
        key_items_add(into, &p);
    }
    memory_free(r.all);
    return 0;
}
