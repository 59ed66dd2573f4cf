/*
 * The row view of to_http. Elasticsearch replaces a document that has an id, and appends the other
 * documents. Loki only appends. With any other format, a row may trigger an action, such as paging
 * someone.
 */
#include "connectors/http/body.h"
#include "pipeline/output/row_view.h"

static void open_view(struct row_view *v)
{
    const char *format = settings_text(&v->output.settings, "format");
    v->effect = strcmp(format, "elastic") == 0 ? ROW_REPLACES
                : strcmp(format, "loki") == 0  ? ROW_APPENDS
                                               : ROW_ACTS;
    if (v->effect != ROW_ACTS) {
        v->meaning = row_view_hash_setting(v, "format", v->meaning);
    }
    if (v->effect == ROW_REPLACES) { /* the URL names the index, and no mark guards it */
        v->meaning = row_view_hash_setting(v, "url", v->meaning);
    }
}

static void json(struct row_view *v, struct slice row, struct buffer *into)
{
    (void)v;
    struct slice value = body_value_of(row);
    mill_json_raw(into, value.data, value.size);
}

static bool key(struct row_view *v, struct slice row, struct buffer *into)
{
    (void)v;
    struct slice id = body_id_of(row);
    bool has_id = id.size > 0 && *id.data == '"';
    mill_json_raw(into, id.data, has_id ? id.size : 0);
    return has_id;
}

static bool deletes(struct row_view *v, struct slice row)
{
    (void)v;
    return slice_is(body_value_of(row), BODY_DELETION);
}

static void deletion(struct row_view *v, struct slice row, struct buffer *into)
{
    key(v, row, into);
    (void)!buffer_append_text(into, "\n\n\n" BODY_DELETION);
}

const struct row_view_ops row_view_of_http = {
    .size = sizeof(struct row_view),
    .open = open_view,
    .of_place = "url",
    .json = json,
    .key = key,
    .deletes = deletes,
    .deletion = deletion,
};
