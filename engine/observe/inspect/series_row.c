#include "observe/inspect/series_row.h"

#include <stdio.h>

#include "base/limits.h"
#include "base/text_ffi.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/utf8.h"
#include "pipeline/output/row_fields.h"

#define NO_NUMBER "a value is not a number; choose a field with the option value, or map the rows"
#define TOO_LARGE "a row is larger than 64 KiB, or its labels are larger than 1 KiB"

void series_row_init(struct series_row *r, const struct settings *s)
{
    *r = (struct series_row){
        .label_names = settings_text(s, "labels"),
        .value_field = settings_text(s, "value"),
    };
    r->labels.max = r->field.max = LIMIT_SERIES_LABEL_BYTES;
    r->numbers.max = r->json.max = r->scratch.max = LIMIT_SERIES_ROW_BYTES;
}

void series_row_deinit(struct series_row *r)
{
    buffer_deinit(&r->labels);
    buffer_deinit(&r->numbers);
    buffer_deinit(&r->json);
    buffer_deinit(&r->field);
    buffer_deinit(&r->scratch);
}

static bool leave_out(struct series_row *r, const char *fault)
{
    r->fault = fault;
    r->fault_count++;
    return false;
}

/* --- labels --- */

/* Prometheus refuses all metrics if one label is not UTF-8, so a wrong byte becomes U+FFFD. */
void series_escape(struct buffer *into, struct slice text)
{
    for (uint32_t i = 0, next = 0; i < text.size; i = next) {
        char c = text.data[i];
        next = i + 1;
        if (c == '"' || c == '\\' || c == '\n') {
            (void)!buffer_append_text(into, c == '"' ? "\\\"" : c == '\n' ? "\\n" : "\\\\");
        } else if ((uint8_t)c < 0x80 ||
                   (mill_utf8_decode(text.data, (uint32_t)text.size, i, &next) >= 0 &&
                    utf8_is_valid(text.data + i, next - i))) {
            (void)!buffer_append(into, text.data + i, next - i);
        } else {
            (void)!buffer_append_text(into, "\xef\xbf\xbd");
            next = i + 1;
        }
    }
}

static void add_label(struct series_row *r, struct slice name, struct mill_cell value)
{
    (void)!buffer_append_text(&r->labels, r->labels.size > 0 ? "," : "");
    (void)!buffer_append(&r->labels, name.data, name.size);
    (void)!buffer_append_text(&r->labels, "=\"");
    if (value.kind == MILL_STRING) {
        series_escape(&r->labels, (struct slice){value.ptr, value.len});
    } else if (value.kind != MILL_EMPTY) {
        buffer_clear(&r->field);
        cell_add_json(&value, &r->field);
        r->labels.failed |= r->field.failed;
        series_escape(&r->labels, buffer_slice(&r->field));
    }
    (void)!buffer_append_byte(&r->labels, '"');
}

/* Return the next name of a list with commas; empty after the last name. */
static struct slice next_name(const char **names)
{
    struct slice name = {*names, strcspn(*names, ",")};
    *names += name.size + (name.data[name.size] == ',');
    return name;
}

static bool add_key(struct series_row *r, struct slice key)
{
    uint32_t count = 1;
    size_t at = msgpack_array_header(key.data, key.size, &count);
    bool is_list = at > 0;
    const char *names = r->label_names;
    for (uint32_t i = 1; i <= (is_list ? count : 1); i++) {
        char own[sizeof "key_4294967295"] = "key";
        if (is_list && names == NULL) {
            (void)snprintf(own, sizeof own, "key_%u", i);
        }
        struct slice name = names == NULL ? slice_of(own) : next_name(&names);
        if (name.size == 0) {
            return leave_out(r, "a key has more parts than the option labels has names");
        }
        add_label(r, name, row_fields_cell(msgpack_next(key, &at)));
    }
    return names == NULL || *names == '\0' ||
           leave_out(r, "a key has fewer parts than the option labels has names");
}

static bool add_label_fields(struct series_row *r)
{
    for (const char *names = r->label_names; *names != '\0';) {
        struct slice name = next_name(&names);
        char field[LIMIT_SERIES_LABEL_BYTES];
        (void)snprintf(field, sizeof field, "%.*s", (int)name.size, name.data);
        struct mill_cell value = json_member(buffer_slice(&r->json), field, &r->scratch);
        if (value.kind == MILL_EMPTY) {
            return leave_out(r, "a row lacks a field that the option labels names");
        }
        add_label(r, name, value);
    }
    return true;
}

static bool is_among(const char *names, struct slice name)
{
    while (names != NULL && *names != '\0') {
        if (slice_equal(next_name(&names), name)) {
            return true;
        }
    }
    return false;
}

/* --- numbers --- */

/*
 * Return whether r->field was seen in this row. {["a.b"] = 1, a = {b = 2}} has a field twice, and
 * so may a text of JSON.
 */
static bool has_field(const struct series_row *r)
{
    struct reader from = reader_of(buffer_slice(&r->numbers));
    for (uint32_t i = 0; i < r->count && !r->numbers.failed; i++) {
        if (slice_equal(reader_string(&from), buffer_slice(&r->field))) {
            return true;
        }
        (void)reader_u64(&from);
    }
    return false;
}

static void add_number(struct series_row *r, double number)
{
    uint64_t bits = double_bits(number);
    if (has_field(r)) {
        leave_out(r, "two fields of a row have the same name");
        return;
    }
    (void)!bytes_add_string(&r->numbers, r->field.data, r->field.size);
    (void)!bytes_add_u64(&r->numbers, bits);
    r->count++;
}

static void add_value(struct series_row *r, struct mill_cell value, const char *skipped);

/* The depth is limited by json_check. */
static void add_members(struct series_row *r, struct mill_cell value, const char *skipped)
{
    size_t prefix = r->field.size;
    struct mill_cursor c;
    mill_json_begin(&c, value.ptr, value.len);
    for (uint32_t place = 1; !r->numbers.failed && mill_json_next(&c, &r->scratch); place++) {
        struct slice name = {c.key.ptr, c.key.len};
        (void)!buffer_append_text(&r->field, prefix > 0 ? "." : "");
        if (value.kind == MILL_LIST) {
            (void)!buffer_printf(&r->field, "%u", place);
        } else {
            series_escape(&r->field, name);
        }
        if (value.kind == MILL_LIST || !is_among(skipped, name)) {
            add_value(r, c.value, NULL);
        }
        r->field.size = prefix;
    }
}

/* @param skipped  names of fields that are labels */
static void add_value(struct series_row *r, struct mill_cell value, const char *skipped)
{
    if (value.kind == MILL_NUMBER) {
        add_number(r, value.num);
    } else if (value.kind == MILL_INT64 || value.kind == MILL_UINT64) {
        add_number(r, value.kind == MILL_INT64 ? (double)value.i64 : (double)value.u64);
    } else if (value.kind == MILL_BOOLEAN) {
        add_number(r, value.len);
    } else if (value.kind == MILL_RECORD || value.kind == MILL_LIST) {
        add_members(r, value, skipped);
    } else if (value.kind != MILL_EMPTY) {
        leave_out(r, NO_NUMBER);
    }
}

/* --- the row --- */

/* Tables and records are both read as JSON. */
static bool read_json(struct series_row *r, struct slice packed, struct mill_cell *value)
{
    size_t at = 0;
    cell_scanned_to_json(packed, &r->json);
    if (r->json.failed) {
        return leave_out(r, TOO_LARGE);
    }
    /* A source does not check the fields that the script does not read. */
    if (json_check(buffer_slice(&r->json), &at) != NULL) {
        return leave_out(r, "a row has a field that is not JSON");
    }
    *value = cell_bytes(r->json.data[0] == '{' ? MILL_RECORD : MILL_LIST, buffer_slice(&r->json));
    return true;
}

static int64_t time_of(struct slice window, const char *name)
{
    return (int64_t)cell_of_msgpack(cell_find(window, name)).num;
}

static bool read_value(struct series_row *r, struct slice packed, bool has_label_fields,
                       bool is_deletion)
{
    struct mill_cell value = cell_of_scalar(packed);
    bool has_fields = value.kind == MILL_PACKED || value.kind == MILL_RECORD;
    if (has_fields ? !read_json(r, packed, &value) : buffer_append_text(&r->json, "{}") != 0) {
        return false;
    }
    if (has_label_fields && !add_label_fields(r)) {
        return false;
    }
    if (is_deletion) {
        return true;
    }
    if (r->value_field != NULL && value.kind != MILL_EMPTY) {
        if (json_member_text(buffer_slice(&r->json), r->value_field).size == 0) {
            return leave_out(r, "a row lacks the field that the option value names");
        }
        value = json_member(buffer_slice(&r->json), r->value_field, &r->scratch);
    }
    buffer_clear(&r->field);
    add_value(r, value, has_label_fields && r->value_field == NULL ? r->label_names : NULL);
    return r->count > 0 || r->fault_count == 0;
}

bool series_row_read(struct series_row *r, struct slice bytes, bool is_keyed)
{
    uint32_t count = 0;
    bool is_deletion = row_fields_take_deletion(&bytes);
    size_t at = is_keyed ? msgpack_array_header(bytes.data, bytes.size, &count) : 0;
    struct slice key = is_keyed ? msgpack_next(bytes, &at) : bytes;
    struct slice value = msgpack_next(bytes, &at);
    buffer_clear(&r->labels);
    buffer_clear(&r->numbers);
    buffer_clear(&r->json);
    r->count = r->fault_count = 0;
    r->has_window = count > 2;
    if (key.size == 0 || value.size == 0) {
        return leave_out(r, "a row cannot be read");
    }
    if (r->has_window) {
        struct slice window = msgpack_next(bytes, &at);
        r->start_ms = time_of(window, "start_ms");
        r->end_ms = time_of(window, "end_ms");
    }
    if ((is_keyed && !add_key(r, key)) ||
        !read_value(r, value, !is_keyed && r->label_names != NULL, is_deletion)) {
        return false;
    }
    return !(r->labels.failed || r->field.failed || r->numbers.failed) || leave_out(r, TOO_LARGE);
}
