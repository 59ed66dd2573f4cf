/*
 * The row view of outputs whose rows are lines. Rows of CSV and Parquet are the same if their
 * columns are, however their JSON is written.
 */
#include "base/hash.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/format/table/table_row.h"
#include "pipeline/output/forms/spool.h"
#include "pipeline/output/row_view.h"

struct line_view {
    struct row_view base;
    struct table_layout layout;
    struct table_row *row; /* NULL: the rows are not a table */
};

static void open_view(struct row_view *v)
{
    struct line_view *l = (struct line_view *)v;
    const char *text = settings_text(&v->output.settings, "schema");
    if (text != NULL && table_layout_read(&l->layout, slice_of(text), NULL) == 0) {
        l->row = table_row_create(&l->layout);
    }
}

static void close_view(struct row_view *v)
{
    struct line_view *l = (struct line_view *)v;
    if (l->row != NULL) {
        table_row_destroy(l->row);
    }
    table_layout_deinit(&l->layout);
}

static void line_json(struct row_view *v, struct slice row, struct buffer *into)
{
    bool is_json = strcmp(v->output.format, "json") == 0;
    if (is_json && settings_text(&v->output.settings, "partitions") != NULL) {
        struct slice folder = spool_take_folder(&row);
        json_add_text(into, "{\"folder\":");
        mill_json_string(into, folder.data, folder.size);
        json_add_text(into, ",\"row\":");
        mill_json_raw(into, row.data, row.size);
        json_add_text(into, "}");
    } else if (is_json) {
        mill_json_raw(into, row.data, row.size);
    } else if (settings_flag(&v->output.settings, "is_base64")) {
        OWNED_BUFFER bytes = {.max = ROW_VIEW_BYTES_MAX};
        struct slice folder = spool_take_folder(&row);
        mill_json_raw(&bytes, folder.data, folder.size > 0 ? folder.size + 1 : 0);
        (void)spool_decode_row(row, &bytes);
        mill_json_string(into, bytes.data, bytes.size);
    } else {
        mill_json_string(into, row.data, row.size);
    }
}

static uint64_t hash_value(struct slice json, uint32_t column, struct arena *arena)
{
    struct mill_cell cell = json_cell(json, arena);
    uint64_t seed = (uint64_t)column << 8 | cell.kind;
    return cell.kind == MILL_STRING   ? hash_bytes_seeded(cell.ptr, cell.len, seed)
           : cell.kind == MILL_NUMBER ? hash_bytes_seeded(&cell.num, sizeof cell.num, seed)
                                      : hash_bytes_seeded(json.data, json.size, seed);
}

static bool line_content(struct row_view *v, struct slice row, struct buffer *into)
{
    struct line_view *l = (struct line_view *)v;
    if (l->row == NULL) {
        return false;
    }
    if (settings_text(&v->output.settings, "partitions") != NULL) {
        struct slice folder = spool_take_folder(&row);
        mill_json_raw(into, folder.data, folder.size);
    }
    if (table_row_split(l->row, row, NULL) != 0) {
        return false;
    }
    for (uint32_t column = 0; column < l->layout.count; column++) {
        const struct table_value *value = table_row_value(l->row, column);
        if (value != NULL) {
            (void)!bytes_add_u64(into, hash_value(value->token.text, column, &l->row->arena));
        }
    }
    return buffer_append_byte(into, '\n') == 0;
}

const struct row_view_ops row_view_of_lines = {
    .size = sizeof(struct line_view),
    .effect = ROW_APPENDS,
    .open = open_view,
    .close = close_view,
    .of_meaning = (const char *const[]){"partitions", "is_base64", NULL},
    .json = line_json,
    .content = line_content,
};
