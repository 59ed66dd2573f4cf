/*
 * The row view of to_kafka. A message with a key replaces the message with the same topic, key and
 * window, as the results of correct_for do. A tombstone deletes that message. In an envelope, the
 * value says what the window is, and whether it deletes.
 */
#include <math.h>

#include "connectors/kafka/output/message_row.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/msgpack_member.h"
#include "pipeline/output/row_view.h"

static const char *const window_names[2] = {"window_start_ms", "window_end_ms"};

struct message {
    struct message_row row; /* with the script's own headers */
    struct slice window[2]; /* empty: the message has no window */
};

static struct message read_message(struct slice bytes)
{
    struct message m = {0};
    if (!message_row_read(bytes, &m.row)) {
        return (struct message){0};
    }
    struct message_row rest = m.row;
    struct slice name[2];
    struct slice value[2];
    if (message_row_header(&rest, &name[0], &value[0]) && slice_is(name[0], window_names[0]) &&
        message_row_header(&rest, &name[1], &value[1]) && slice_is(name[1], window_names[1])) {
        m = (struct message){rest, {value[0], value[1]}};
    }
    return m;
}

static void add_member(const char *name, struct slice text, struct buffer *into)
{
    if (text.data != NULL) {
        (void)!buffer_printf(into, "\"%s\":", name);
        row_view_add_text(text, into);
        json_add_text(into, ",");
    }
}

/* Writes the start of a JSON object, with a comma after each member. */
static void begin_object(const struct message *m, struct buffer *into)
{
    json_add_text(into, "{");
    add_member("topic", m->row.topic, into);
    add_member("key", m->row.key, into);
    add_member(window_names[0], m->window[0], into);
    add_member(window_names[1], m->window[1], into);
}

static void end_object(struct buffer *into)
{
    into->size -= into->size > 0 && into->data[into->size - 1] == ',';
    json_add_text(into, "}");
}

static void add_headers(struct message_row *row, struct buffer *into)
{
    struct slice name;
    struct slice value;
    json_add_text(into, "\"headers\":{");
    while (message_row_header(row, &name, &value)) {
        row_view_add_text(name, into);
        json_add_text(into, ":");
        row_view_add_text(value, into);
        json_add_text(into, ",");
    }
    end_object(into);
}

static void json(struct row_view *v, struct slice row, struct buffer *into)
{
    struct message m = read_message(row);
    bool is_text = v->output.detail != NULL && strcmp(v->output.detail, "text") == 0;
    begin_object(&m, into);
    json_add_text(into, "\"value\":");
    if (is_text || settings_flag(&v->output.settings, "is_encoded") || m.row.value.size == 0) {
        row_view_add_text(m.row.value, into);
    } else {
        mill_json_raw(into, m.row.value.data, m.row.value.size);
    }
    json_add_text(into, ",");
    if (m.row.time_ms != 0) {
        json_add_text(into, "\"timestamp\":");
        mill_json_int64(into, m.row.time_ms);
        json_add_text(into, ",");
    }
    if (m.row.headers.size > 0) {
        add_headers(&m.row, into);
    }
    end_object(into);
}

static void key_json(struct row_view *v, struct slice row, struct buffer *into)
{
    (void)v;
    struct message m = read_message(row);
    begin_object(&m, into);
    end_object(into);
}

static bool key(struct row_view *v, struct slice row, struct buffer *into)
{
    (void)v;
    struct message m = read_message(row);
    if (m.row.key.data == NULL) {
        return false;
    }
    msgpack_add_optional(into, m.row.topic);
    msgpack_add_optional(into, m.row.key);
    msgpack_add_optional(into, m.window[0]);
    msgpack_add_optional(into, m.window[1]);
    return true;
}

static bool content(struct row_view *v, struct slice row, struct buffer *into)
{
    return v->envelope != NULL && v->envelope->content(v, read_message(row).row.value, into);
}

static bool window(struct row_view *v, struct slice row, int64_t *start_ms)
{
    if (v->envelope != NULL) {
        return v->envelope->window(v, read_message(row).row.value, start_ms);
    }
    struct slice text = read_message(row).window[0];
    struct mill_cell start = text.size == 0 ? (struct mill_cell){0} : json_plain_cell(text);
    bool has_one = text.size > 0 && start.kind == MILL_NUMBER && fabs(start.num) < 0x1p62;
    *start_ms = has_one ? (int64_t)start.num : 0;
    return has_one;
}

static bool outer_key(struct row_view *v, struct slice row, struct buffer *into)
{
    (void)v;
    struct message m = read_message(row);
    if (m.window[0].data == NULL) {
        return false;
    }
    msgpack_add_optional(into, m.row.topic);
    msgpack_add_optional(into, m.row.key);
    return true;
}

static bool deletes(struct row_view *v, struct slice row)
{
    struct slice value = read_message(row).row.value;
    return v->envelope != NULL ? v->envelope->deletes(v, value) : value.data == NULL;
}

static void deletion(struct row_view *v, struct slice row, struct buffer *into)
{
    struct message m = read_message(row);
    OWNED_BUFFER value = {.max = ROW_VIEW_BYTES_MAX};
    if (v->envelope != NULL) {
        v->envelope->deletion(v, m.row.value, &value);
    }
    size_t headers = m.window[0].data == NULL ? 0 : 2;
    mill_pack_array(into, (uint32_t)(3 + 2 * headers));
    msgpack_add_optional(into, m.row.topic);
    msgpack_add_optional(into, m.row.key);
    msgpack_add_optional(into, (struct slice){value.data, value.size});
    for (size_t i = 0; i < headers; i++) {
        mill_pack_string(into, window_names[i], strlen(window_names[i]));
        msgpack_add_optional(into, m.window[i]);
    }
}

const struct row_view_ops row_view_of_kafka = {
    .size = sizeof(struct row_view),
    .effect = ROW_REPLACES,
    .of_place = "topic",
    .of_meaning = (const char *const[]){"key_schema", NULL},
    .of_shape = (const char *const[]){"value_schema", NULL},
    .json = json,
    .content = content,
    .key = key,
    .key_json = key_json,
    .window = window,
    .outer_key = outer_key,
    .deletes = deletes,
    .deletion = deletion,
};
