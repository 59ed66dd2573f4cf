/*
 * The row view of a stream. A line of a changing row replaces the line that begins with
 * the same members, up to those that may change: its reader keeps one row for them.
 */
#include <math.h>

#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/output/row_view.h"

struct line {
    struct slice name; /* the line up to the end of those members */
    struct slice start_ms;
    bool is_withdrawn;
};

static bool is_of_name(struct slice member)
{
    return slice_is(member, "\"stream\"") || slice_is(member, "\"holds\"") ||
           slice_is(member, "\"key\"") || slice_is(member, "\"start_ms\"") ||
           slice_is(member, "\"end_ms\"") || slice_is(member, "\"id\"");
}

static struct line read_line(struct slice row)
{
    struct line line = {.name = {row.data, 0}};
    struct mill_cursor c;
    struct json_item member = {.name = {"", 0}};
    (void)mill_json_begin(&c, row.data, row.size);
    while (json_next_item(&c, &member) && is_of_name(member.name)) {
        line.name.size = (size_t)(member.value.data - row.data) + member.value.size;
        line.start_ms = slice_is(member.name, "\"start_ms\"") ? member.value : line.start_ms;
    }
    line.is_withdrawn = slice_is(member.name, "\"withdrawn\"");
    return line;
}

static void open_view(struct row_view *v)
{
    v->effect = settings_flag(&v->output.settings, "has_changes") ? ROW_REPLACES : ROW_APPENDS;
}

static void json(struct row_view *v, struct slice row, struct buffer *into)
{
    (void)v;
    mill_json_raw(into, row.data, row.size);
}

/* A row's place depends on the other rows that its record has given. */
static bool content(struct row_view *v, struct slice row, struct buffer *into)
{
    (void)v;
    struct mill_cursor c;
    struct json_item member;
    (void)mill_json_begin(&c, row.data, row.size);
    while (json_next_item(&c, &member)) {
        if (!slice_is(member.name, "\"place\"")) {
            mill_json_raw(into, member.name.data, member.name.size);
            mill_json_raw(into, member.value.data, member.value.size);
        }
    }
    return true;
}

static void add_name(struct slice row, const char *end, struct buffer *into)
{
    struct slice name = read_line(row).name;
    mill_json_raw(into, name.data, name.size);
    json_add_text(into, end);
}

static bool key(struct row_view *v, struct slice row, struct buffer *into)
{
    if (v->effect == ROW_REPLACES) {
        add_name(row, "}", into);
    }
    return v->effect == ROW_REPLACES;
}

static bool window(struct row_view *v, struct slice row, int64_t *start_ms)
{
    (void)v;
    struct slice text = read_line(row).start_ms;
    struct mill_cell start = text.size == 0 ? (struct mill_cell){0} : json_plain_cell(text);
    bool has_one = start.kind == MILL_NUMBER && fabs(start.num) < 0x1p62;
    *start_ms = has_one ? (int64_t)start.num : 0;
    return has_one;
}

static bool deletes(struct row_view *v, struct slice row)
{
    (void)v;
    return read_line(row).is_withdrawn;
}

static void deletion(struct row_view *v, struct slice row, struct buffer *into)
{
    (void)v;
    add_name(row, ",\"withdrawn\":true}", into);
}

const struct row_view_ops row_view_stream = {
    .envelope = "stream",
    .size = sizeof(struct row_view),
    .open = open_view,
    .of_meaning = (const char *const[]){"note_begins", NULL},
    .json = json,
    .content = content,
    .key = key,
    .window = window,
    .deletes = deletes,
    .deletion = deletion,
};
