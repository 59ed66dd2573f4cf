#include "pipeline/output/row_fields.h"

#include <math.h>

#include "pipeline/data/json/json.h"
#include "pipeline/data/msgpack.h"

bool row_fields_take_deletion(struct slice *row)
{
    size_t head = sizeof ROW_DELETION - 1;
    if (row->size <= head || memcmp(row->data, ROW_DELETION, head) != 0) {
        return false;
    }
    *row = slice_after(*row, head);
    return true;
}

struct mill_cell row_fields_cell(struct slice value)
{
    struct mill_cell cell = cell_of_scalar(value);
    if (!cell_is_near(&cell)) {
        return cell;
    }
    struct mill_cell text = cell_bytes(MILL_LIST, msgpack_spelling(value, &cell.num));
    text.known = cell.known;
    return text;
}

struct row_fields row_fields_read(struct slice row, bool is_keyed)
{
    struct row_fields fields = {0};
    if (!is_keyed) {
        fields.value = row_fields_cell(row);
        return fields;
    }
    uint32_t count = 0;
    size_t at = msgpack_array_header(row.data, row.size, &count);
    fields.key = row_fields_cell(msgpack_next(row, &at));
    fields.value = row_fields_cell(msgpack_next(row, &at));
    if (count > 2) {
        struct slice window = msgpack_next(row, &at);
        fields.window[0] = cell_of_scalar(cell_find(window, "start_ms"));
        fields.window[1] = cell_of_scalar(cell_find(window, "end_ms"));
    }
    return fields;
}

bool row_fields_window(struct slice pair, int64_t *start_ms)
{
    struct mill_cell start = row_fields_read(pair, true).window[0];
    bool has_one = start.kind == MILL_NUMBER && fabs(start.num) < 0x1p62;
    *start_ms = has_one ? (int64_t)start.num : 0;
    return has_one;
}

void row_fields_with_value(struct slice pair, struct slice value, struct buffer *into)
{
    uint32_t count = 0;
    size_t at = msgpack_array_header(pair.data, pair.size, &count);
    msgpack_next(pair, &at);
    mill_json_raw(into, pair.data, at);
    mill_json_raw(into, value.data, value.size);
    msgpack_next(pair, &at);
    mill_json_raw(into, pair.data + at, pair.size - at);
}

void row_fields_add_json(const struct mill_cell *value, struct buffer *into)
{
    size_t start = into->size;
    cell_add_json(value, into);
    if (cell_has_bytes(value)) {
        json_make_utf8(into, start);
    }
}

struct slice row_fields_text(const struct mill_cell *value, struct buffer *scratch)
{
    if (value->kind == MILL_STRING) {
        return cell_slice(value);
    }
    buffer_clear(scratch);
    if (value->kind != MILL_NUMBER || isfinite(value->num)) {
        row_fields_add_json(value, scratch);
    } else if (isnan(value->num)) {
        json_add_text(scratch, "NaN");
    } else {
        json_add_text(scratch, value->num > 0 ? "Infinity" : "-Infinity");
    }
    return buffer_slice(scratch);
}
