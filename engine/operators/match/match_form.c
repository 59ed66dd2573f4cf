#include "operators/match/match_form.h"

#include <stdlib.h>

#include "base/text.h"
#include "operators/match/matcher.h"
#include "operators/state/state_value.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack_member.h"

#define MATCHES_SHOWN 20 /* of a key */
#define RECORDS_SHOWN 10 /* of a step */

/* The parsed form of pattern.legend. */
struct legend {
    bool is_brief; /* only the first matches and records are shown */
    uint32_t count;
    struct slice names[MATCH_STEPS_MAX];
    char signs[MATCH_STEPS_MAX];
};

static void read_legend(struct slice text, struct legend *l)
{
    l->count = 0;
    for (size_t i = 0, from = 0; i < text.size && l->count < MATCH_STEPS_MAX; i++) {
        if (text.data[i] == ' ' || text.data[i] == '*' || text.data[i] == '!') {
            l->names[l->count] = (struct slice){text.data + from, i - from};
            l->signs[l->count++] = text.data[i];
            from = i + 1;
        }
    }
}

static void pack_more(struct buffer *into, uint32_t count)
{
    OWNED char *text = text_format("and %u more", count);
    msgpack_add_name(into, text);
}

static void pack_list(const struct legend *l, const struct matches *m,
                      const struct match_span *span, struct buffer *into)
{
    OWNED struct match_place *list = memory_zero(span->count, sizeof *list);
    uint32_t count = span->count < RECORDS_SHOWN || !l->is_brief ? span->count : RECORDS_SHOWN;
    matches_list_records(m, span, list);
    mill_pack_array(into, count + (count < span->count));
    for (uint32_t i = 0; i < count; i++) {
        (void)cell_add_msgpack(&m->records[list[i].record].value, into);
    }
    if (count < span->count) {
        pack_more(into, span->count - count);
    }
}

static void pack_records(const struct legend *l, const struct matches *m, const struct match *match,
                         struct buffer *into)
{
    uint32_t count = 0;
    for (uint32_t step = 0; step <= match->span.step; step++) {
        count += matches_find_span(m, match, step) != NULL;
    }
    mill_pack_map(into, count);
    for (uint32_t step = 0; step <= match->span.step; step++) {
        const struct match_span *span = matches_find_span(m, match, step);
        if (span == NULL) {
            continue;
        }
        mill_pack_string(into, l->names[step].data, l->names[step].size);
        if (l->signs[step] == '*') {
            pack_list(l, m, span, into);
        } else {
            (void)cell_add_msgpack(&m->records[span->last].value, into);
        }
    }
}

static void pack_waits(const struct legend *l, uint32_t waits, struct buffer *into)
{
    if (waits == 0) {
        mill_pack_array(into, 1);
        msgpack_add_name(into, "the matches that began before it");
        return;
    }
    waits &= ~MATCH_END;
    mill_pack_array(into, (uint32_t)__builtin_popcount(waits));
    for (; waits != 0; waits &= waits - 1) {
        uint32_t step = (uint32_t)__builtin_ctz(waits);
        OWNED char *text = text_format("%s%.*s", l->signs[step] == '!' ? "no " : "",
                                       (int)l->names[step].size, l->names[step].data);
        msgpack_add_name(into, text);
    }
}

static void pack_matches(const struct legend *l, const struct matches *m, struct buffer *into)
{
    uint32_t count = m->open.count < MATCHES_SHOWN || !l->is_brief ? m->open.count : MATCHES_SHOWN;
    mill_pack_array(into, count + (count < m->open.count));
    for (const struct match *match = m->open.items; match < m->open.items + count; match++) {
        mill_pack_map(into, 3);
        msgpack_add_number(into, "since", (double)m->records[match->start].time_ms);
        msgpack_add_name(into, "records");
        pack_records(l, m, match, into);
        msgpack_add_name(into, "waits_for");
        pack_waits(l, match->waits, into);
    }
    if (count < m->open.count) {
        pack_more(into, m->open.count - count);
    }
}

/* The open matches of a key, with the records of its parts. */
struct whole {
    struct match_store store; /* first, so that its address is that of this struct */
    struct key_state parts;   /* by number */
    struct legend legend;
    struct matches matches;
    struct arena arena;
};

static void whole_deinit(struct whole *w)
{
    matches_deinit(&w->matches);
    arena_deinit(&w->arena);
}

static int compare_part(const void *number, const void *item)
{
    struct slice rest = ((const struct key_item *)item)->rest;
    return rest.size == sizeof(uint32_t) ? memcmp(number, rest.data, rest.size) : 1;
}

static struct slice get_item(struct match_store *store, uint32_t number)
{
    const struct key_state *parts = &((struct whole *)store)->parts;
    char bytes[sizeof number];
    bytes_put_u32(bytes, number);
    const struct key_item *item =
        bsearch(bytes, parts->items, parts->count, sizeof *item, compare_part);
    return item == NULL ? (struct slice){"", 0} : item->value;
}

/* @param w  out, also after a failure  @return false: the state is damaged */
static bool read_whole(const struct key_state *k, struct whole *w)
{
    *w = (struct whole){.store.get = get_item, .parts = key_state_in(k, AREA_GROWING)};
    struct state_value value;
    struct mill_cell cell = {.kind = MILL_EMPTY};
    if (k->items[0].area == AREA_VALUE && state_value_read(k->items[0].value, &value, NULL) == 0) {
        cell = cell_of_msgpack(value.state);
    }
    if (cell.kind != MILL_STRING) {
        return false;
    }
    struct reader in;
    struct match_parts parts = {.store = &w->store};
    reader_init(&in, cell.ptr, cell.len);
    read_legend(reader_string(&in), &w->legend);
    if (!matches_read(&w->matches, reader_bytes(&in, reader_left(&in)), w->legend.count)) {
        return false;
    }
    uint32_t part_count = 0;
    for (uint32_t i = 0; i < w->matches.bundle_count; i++) {
        part_count += w->matches.records[w->matches.bundles[i].record].bundle.part_count;
    }
    return part_count == w->parts.count && match_parts_unbundle(&parts, &w->matches, &w->arena);
}

/* The value is a list with a map for each open match. */
static int show(const struct state_subject *s, const struct key_state *k, struct state_shown *into,
                struct error *e)
{
    struct whole w;
    bool is_read = read_whole(k, &w);
    if (is_read) {
        w.legend.is_brief = s->is_brief;
        pack_matches(&w.legend, &w.matches, &into->value);
    }
    whole_deinit(&w);
    return is_read ? 0 : state_form_damaged(s, e);
}

const struct state_form *match_form_of(const char *kind)
{
    static const struct state_form form = {
        .areas = AREA_BIT(AREA_VALUE) | AREA_BIT(AREA_GROWING) | AREA_BIT(AREA_HELD),
        .has_values = true,
        .show = show,
        .values = &state_value_type,
    };
    return strcmp(kind, "match") == 0 ? &form : NULL;
}
