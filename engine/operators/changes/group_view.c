#include "operators/changes/group_view.h"

#include <stdlib.h>

#include "base/hash.h"
#include "base/text.h"
#include "operators/changes/parts.h"
#include "operators/changes/session_set.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/key.h"
#include "pipeline/data/key_value.h"
#include "pipeline/data/msgpack_member.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/flow/change.h"

#define ROWS_SHOWN       100 /* of a set; a digest stands for all */
#define ROWS_SHOWN_BRIEF 10

static const struct slice first_set = {"\1", 1};
static const struct slice second_set = {"\2", 1};

/* --- sets --- */

struct walk {
    struct state_place at;
    struct row_cursor cursor;
};

static int walk_open(struct walk *w, const struct group_view *g, struct slice tag, struct slice set,
                     struct slice from, struct error *e)
{
    w->at = *STATE_OF_SUBJECT(g->subject, g->group.group);
    struct row_place place = {.at = &w->at, .group = g->group, .tag = tag};
    return row_cursor_open(&w->cursor, &place, set, from, e);
}

/* @return false: the row is damaged */
typedef bool (*row_fn)(struct row row, struct buffer *into);

static bool add_version(struct row row, struct buffer *into)
{
    struct change_version v;
    return change_read_version(row.value, &v) && state_form_add_value(v.value, into);
}

static bool add_name(struct row row, struct buffer *into)
{
    OWNED_BUFFER key = {.max = SIZE_MAX / 2};
    return key_element_size(row.name) == row.name.size && key_of_element(row.name, &key) == 0 &&
           key_to_msgpack(buffer_slice(&key), into);
}

/* Append {count, [digest], values}. A glance does not read all rows, so it has no digest. */
static int add_set(const struct group_view *g, struct slice tag, struct slice set, row_fn fn,
                   struct buffer *into, struct error *e)
{
    bool is_brief = g->subject->is_brief;
    OWNED_BUFFER first = {.max = into->max};
    OWNED_BUFFER one = {.max = SIZE_MAX / 2};
    struct walk w;
    uint64_t digest = 0;
    uint32_t shown = 0;
    int rc = walk_open(&w, g, tag, set, (struct slice){"", 0}, e);
    while (rc == 0 && !(is_brief && shown == ROWS_SHOWN_BRIEF) &&
           (rc = row_cursor_next(&w.cursor, e)) == 1) {
        buffer_clear(&one);
        rc = fn(w.cursor.row, &one) ? 0 : state_form_damaged(g->subject, e);
        digest = hash_bytes_seeded(one.data, one.size, digest);
        if (shown < ROWS_SHOWN || g->subject->shows_all_rows) {
            (void)!buffer_append(&first, one.data, one.size);
            shown++;
        }
    }
    row_cursor_close(&w.cursor);
    bool has_digest = !is_brief && row_set_size(set) > shown;
    mill_pack_map(into, 2u + has_digest);
    msgpack_add_number(into, "count", (double)row_set_size(set));
    if (has_digest) {
        state_form_add_digest(digest, into);
    }
    msgpack_add_name(into, "values");
    state_form_add_list(&first, shown, into);
    return rc;
}

/* --- rows --- */

int group_view_latest(const struct group_view *g, struct buffer *into, struct error *e)
{
    struct change_version v;
    struct reader in = reader_of(g->kept);
    (void)reader_u64(&in);
    bool is_sound =
        change_read_version(reader_bytes(&in, reader_left(&in)), &v) &&
        (slice_equal(v.value, MSGPACK_NIL_VALUE) || state_form_add_value(v.value, into));
    return is_sound ? 0 : state_form_damaged(g->subject, e);
}

int group_view_shown(const struct group_view *g, struct buffer *into, struct error *e)
{
    struct walk w;
    struct reader in = reader_of(g->kept);
    (void)reader_u64(&in);
    struct slice name = reader_string(&in);
    if (in.failed) {
        return state_form_damaged(g->subject, e);
    }
    int rc = walk_open(&w, g, first_set, reader_bytes(&in, reader_left(&in)), name, e);
    rc = rc == 0 ? row_cursor_next(&w.cursor, e) : rc;
    if (rc == 1) {
        rc = add_version(w.cursor.row, into) ? 0 : state_form_damaged(g->subject, e);
    }
    row_cursor_close(&w.cursor);
    return rc;
}

/* The rows that events meet are kept as the right side, whatever the script calls them. */
int group_view_join(const struct group_view *g, struct buffer *into, struct error *e)
{
    struct reader in = reader_of(g->kept);
    struct slice right = reader_string(&in);
    struct slice left = reader_bytes(&in, reader_left(&in));
    if (in.failed) {
        return state_form_damaged(g->subject, e);
    }
    if (text_starts_with(g->subject->detail, "events")) {
        return add_set(g, first_set, right, add_version, into, e);
    }
    mill_pack_map(into, 2);
    msgpack_add_name(into, "left");
    int rc = add_set(g, second_set, left, add_version, into, e);
    msgpack_add_name(into, "right");
    return rc == 0 ? add_set(g, first_set, right, add_version, into, e) : rc;
}

/* --- aggregates --- */

/* The values of several buckets need the script's function to be merged. */
static bool add_fold(const struct part *part, struct buffer *into)
{
    OWNED_BUFFER values = {.max = into->max};
    struct fold_reader r;
    struct slice value;
    uint32_t count = 0;
    bool is_sound = fold_reader_open(&r, part->state, part->finals);
    for (; is_sound && fold_reader_next(&r, &value); count++) {
        is_sound = state_form_add_value(value, &values);
    }
    if (count == 1 && !r.has_failed) {
        (void)!buffer_append(into, values.data, values.size);
        return is_sound && !r.values.failed;
    }
    mill_pack_map(into, 1u + r.has_failed);
    if (r.has_failed) {
        msgpack_add_name(into, "failed");
        mill_pack_boolean(into, true);
    }
    msgpack_add_name(into, "parts");
    state_form_add_list(&values, count, into);
    return is_sound && !r.values.failed;
}

static int add_part(const struct group_view *g, struct parts *p, const struct part *part,
                    struct buffer *into, struct error *e)
{
    char kind = part->tag.data[0];
    struct mill_cell cell = {.kind = MILL_EMPTY};
    if (kind == PART_DISTINCT) {
        return add_set(g, part->tag, part->state, add_name, into, e);
    }
    if (kind == PART_FOLD) {
        return add_fold(part, into) ? 0 : state_form_damaged(g->subject, e);
    }
    bool is_sound = parts_find_result(p, part->tag, &cell);
    struct slice bytes = {cell.ptr, cell.len};
    if (cell.kind == MILL_EMPTY || cell.kind == MILL_BAD) {
        mill_pack_nil(into);
    } else if (kind == PART_PERCENTILE) {
        state_form_add_percentiles(bytes, (double)bytes_get_u64(part->state.data), into);
    } else if (kind == PART_HISTOGRAM) {
        state_form_add_histogram(bytes, into);
    } else {
        is_sound = is_sound && cell_add_msgpack(&cell, into);
    }
    return is_sound ? 0 : state_form_damaged(g->subject, e);
}

static bool is_of_script(const struct part *part)
{
    char kind = part->tag.data[0];
    return kind != PART_SMALLEST && kind != PART_LARGEST && kind != PART_TIME;
}

/* In a tag, the name may be followed by \000 and by options of the aggregate. */
static void add_part_name(struct slice tag, struct buffer *into)
{
    static const char end[] = "\\000";
    const char *options = memmem(tag.data, tag.size, end, strlen(end));
    mill_pack_string(into, tag.data + 1,
                     options != NULL ? (size_t)(options - tag.data) - 1 : tag.size - 2);
}

/* A set's head may have more rows than the script wants. compile/computed.lua writes the text. */
static struct row_wants wants_of_top(const char *aggregates)
{
    static const char head[] = "\ttop ";
    char *end = NULL;
    if (!text_starts_with(aggregates, head)) {
        return (struct row_wants){.count = 1};
    }
    uint32_t count = (uint32_t)strtoul(aggregates + strlen(head), &end, 10);
    return (struct row_wants){.count = count, .has_ties = text_starts_with(end, " with ties")};
}

int group_view_aggregates(const struct group_view *g, struct buffer *into, struct error *e)
{
    struct parts p = {.top = wants_of_top(g->subject->aggregates)};
    int rc = parts_read(&p, g->kept) ? 0 : state_form_damaged(g->subject, e);
    uint32_t count = 0;
    for (uint32_t i = 0; i < p.count && rc == 0; i++) {
        count += is_of_script(&p.items[i]);
    }
    bool is_row = count > 1 || text_ends_with(g->subject->kind, "summarize");
    if (is_row) {
        mill_pack_map(into, count);
    } else if (count == 0) {
        mill_pack_nil(into);
    }
    for (uint32_t i = 0; i < p.count && rc == 0; i++) {
        if (is_of_script(&p.items[i]) && is_row) {
            add_part_name(p.items[i].tag, into);
        }
        rc = is_of_script(&p.items[i]) ? add_part(g, &p, &p.items[i], into, e) : 0;
    }
    parts_deinit(&p);
    return rc;
}

/* --- sessions --- */

/* Count and hash the rows up to a time. @param has_row  in and out: as row_cursor_next returns it
 */
static void add_session(struct row_cursor *c, double last_ms, int *has_row, struct buffer *into,
                        struct error *e)
{
    uint64_t count = 0;
    uint64_t digest = 0;
    for (; *has_row == 1; *has_row = row_cursor_next(c, e), count++) {
        uint64_t bits = c->row.name.size < sizeof bits ? 0 : bytes_get_u64(c->row.name.data);
        if (double_of_bits(bits) > last_ms) {
            break;
        }
        digest = hash_bytes_seeded(c->row.value.data, c->row.value.size, digest);
    }
    msgpack_add_number(into, "rows", (double)count);
    state_form_add_digest(digest, into);
}

int group_view_sessions(const struct group_view *g, struct buffer *into, struct error *e)
{
    double gap_ms = (double)strtoll(g->subject->detail, NULL, 10);
    struct row_place place = {.at = STATE_OF_SUBJECT(g->subject, g->group.group),
                              .group = g->group,
                              .tag = SESSION_ROWS_TAG};
    OWNED_BUFFER list = {.max = into->max};
    struct session_set set = {0};
    struct row_cursor rows = {0};
    struct row_session one;
    uint32_t count = 0;
    int rc = session_set_open(&set, &place, g->kept, e);
    rc = rc == 0 ? row_cursor_open(&rows, &place, set.rows, STATE_EMPTY, e) : rc;
    int has_row = rc == 0 ? row_cursor_next(&rows, e) : rc;
    for (; has_row >= 0 && (rc = session_set_next(&set, 0, &one, e)) == 1; count++) {
        mill_pack_map(&list, 4);
        msgpack_add_number(&list, "start", (double)one.first_ms);
        msgpack_add_number(&list, "end", (double)one.last_ms + gap_ms);
        add_session(&rows, (double)one.last_ms, &has_row, &list, e);
    }
    state_form_add_list(&list, count, into);
    row_cursor_close(&rows);
    session_set_deinit(&set);
    return has_row < 0 ? has_row : rc;
}
