#include "pipeline/output/row_view.h"

#include "base/hash.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_lines.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/output/row_fields.h"

#define SIZE_BYTES sizeof(uint32_t)

/* --- a view --- */

static uint64_t hash_text(const char *text, uint64_t hash)
{
    return hash_bytes_seeded(text == NULL ? "" : text, text == NULL ? 0 : strlen(text), hash + 1);
}

uint64_t row_view_hash_setting(const struct row_view *v, const char *name, uint64_t hash)
{
    const struct settings *s = &v->output.settings;
    for (const struct setting *item = s->items; item < s->items + s->count; item++) {
        if (strcmp(item->name, name) == 0) {
            hash = hash_text(item->text, hash_text(name, hash));
            hash = hash_bytes_seeded(&item->number, sizeof item->number, hash);
        }
    }
    return hash;
}

static uint64_t hash_settings(const struct row_view *v, const char *const *names, uint64_t hash)
{
    for (; names != NULL && *names != NULL; names++) {
        hash = row_view_hash_setting(v, *names, hash);
    }
    return hash;
}

void row_view_open(struct row_view *v, const struct graph_output *output)
{
    struct graph_output *o = &v->output;
    *o = *output;
    o->kind = arena_text(&v->arena, o->kind);
    o->label = arena_text(&v->arena, o->label);
    o->format = arena_text(&v->arena, o->format);
    o->target = arena_text(&v->arena, o->target);
    o->detail = arena_text(&v->arena, o->detail);
    o->settings = settings_copy(&o->settings, &v->arena);
    v->effect = v->ops->effect;
    v->place = v->ops->of_place == NULL
                   ? hash_text(o->target, 0)
                   : row_view_hash_setting(v, v->ops->of_place, hash_text(o->kind, 0));
    v->meaning = hash_settings(v, v->ops->of_meaning, hash_text(o->target, hash_text(o->kind, 0)));
    v->shape = hash_settings(v, v->ops->of_shape, 0);
    if (v->ops->open != NULL) {
        v->ops->open(v);
    }
}

void row_view_destroy(struct row_view *v)
{
    if (v == NULL) {
        return;
    }
    if (v->ops->close != NULL) {
        v->ops->close(v);
    }
    arena_deinit(&v->arena);
    memory_free(v);
}

/* --- framing. A row of ROWS_KEYED includes its framing, since it has a key and a text --- */

bool row_view_next(const struct row_view *v, struct slice *rest, struct slice *row)
{
    if (rest->size == 0) {
        return false;
    }
    struct reader in = reader_of(*rest);
    if (v->framing == ROWS_LINES) {
        const char *end = memchr(rest->data, '\n', rest->size);
        *row = reader_bytes(&in, end == NULL ? rest->size : (size_t)(end - rest->data));
        reader_u8(&in);
    } else {
        *row = reader_string(&in);
    }
    if (v->framing == ROWS_KEYED) {
        reader_string(&in);
        *row = (struct slice){rest->data, rest->size - reader_left(&in)};
    }
    if (!in.failed) {
        *rest = (struct slice){(const char *)in.at, reader_left(&in)};
    }
    return !in.failed;
}

void row_view_frame(const struct row_view *v, struct slice row, struct buffer *into)
{
    char size[SIZE_BYTES];
    bytes_put_u32(size, (uint32_t)row.size);
    mill_json_raw(into, size, v->framing == ROWS_FRAMED ? sizeof size : 0);
    mill_json_raw(into, row.data, row.size);
    mill_json_raw(into, "\n", v->framing == ROWS_LINES);
}

/* --- as JSON --- */

static void finish_json(struct buffer *into, size_t start)
{
    json_make_utf8(into, start);
    json_lines_flatten(into, start);
}

void row_view_json(struct row_view *v, struct slice row, struct buffer *into)
{
    size_t start = into->size;
    v->ops->json(v, row, into);
    finish_json(into, start);
}

void row_view_key_json(struct row_view *v, struct slice row, struct buffer *into)
{
    size_t start = into->size;
    if (v->ops->key_json != NULL) {
        v->ops->key_json(v, row, into);
    } else {
        v->ops->key(v, row, into);
    }
    finish_json(into, start);
}

void row_view_add_text(struct slice text, struct buffer *into)
{
    if (text.data == NULL) {
        json_add_text(into, "null");
    } else {
        mill_json_string(into, text.data, text.size);
    }
}

void row_view_packed_json(struct row_view *v, struct slice row, struct buffer *into)
{
    (void)v;
    struct mill_cell whole = row_fields_cell(row);
    cell_add_json(&whole, into);
}

/* --- keys --- */

bool row_view_replaces_rows(const struct graph_output *g)
{
    struct row_view *v = row_view_create(g);
    bool replaces = v->effect == ROW_REPLACES;
    row_view_destroy(v);
    return replaces;
}

bool row_view_key(struct row_view *v, struct slice row, struct buffer *into)
{
    return row_view_has_keys(v) && v->ops->key(v, row, into);
}

bool row_view_window(struct row_view *v, struct slice row, int64_t *start_ms)
{
    return v->ops->window != NULL && v->ops->window(v, row, start_ms);
}

bool row_view_outer_key(struct row_view *v, struct slice row, struct buffer *into)
{
    return v->ops->outer_key != NULL && v->ops->outer_key(v, row, into);
}

bool row_view_deletes(struct row_view *v, struct slice row)
{
    return v->ops->deletes != NULL && v->ops->deletes(v, row);
}

void row_view_merge(struct row_view *v, struct slice earlier, struct slice later,
                    struct buffer *into)
{
    if (v->merges) {
        v->ops->merge(v, earlier, later, into);
    } else {
        mill_json_raw(into, later.data, later.size);
    }
}

bool row_view_repair(struct row_view *v, const struct row_repair *m, struct buffer *into)
{
    if (v->merges) {
        return v->ops->repair(v, m, into);
    }
    struct slice row = m->right.size > 0 ? m->right : m->earlier;
    if (row.size > 0) {
        row_view_frame(v, row, into);
    } else if (m->knows_all && m->sent.size > 0) {
        OWNED_BUFFER deletion = {.max = ROW_VIEW_BYTES_MAX};
        v->ops->deletion(v, m->sent, &deletion);
        row_view_frame(v, buffer_slice(&deletion), into);
    }
    return row.size > 0 || m->knows_all || m->sent.size == 0;
}

/* --- the views of kinds without keys --- */

static void printed_json(struct row_view *v, struct slice row, struct buffer *into)
{
    (void)v;
    struct reader in = reader_of(row);
    reader_string(&in); /* the key by which print sorts */
    row_view_add_text(reader_string(&in), into);
}

const struct row_view_ops row_view_of_print = {
    .size = sizeof(struct row_view), .effect = ROW_APPENDS, .json = printed_json};
const struct row_view_ops row_view_of_function = {
    .size = sizeof(struct row_view), .effect = ROW_ACTS, .json = row_view_packed_json};

/* --- pairs --- */

bool row_view_pair_window(struct row_view *v, struct slice row, int64_t *start_ms)
{
    (void)v;
    return row_fields_window(row, start_ms);
}

bool row_view_pair_deletes(struct row_view *v, struct slice row)
{
    (void)v;
    return row_fields_read(row, true).value.kind == MILL_EMPTY;
}

void row_view_pair_deletion(struct row_view *v, struct slice row, struct buffer *into)
{
    (void)v;
    row_fields_with_value(row, MSGPACK_NIL_VALUE, into);
}

/* --- charts and metrics --- */

static bool says(const struct row_view *v, const char *name, const char *word)
{
    const char *text = settings_text(&v->output.settings, name);
    return text != NULL && (word == NULL || strcmp(text, word) == 0);
}

static void shown_key_json(struct row_view *v, struct slice row, struct buffer *into)
{
    (void)v;
    struct row_fields fields = row_fields_read(row, true);
    json_add_text(into, "[");
    cell_add_json(&fields.key, into);
    if (fields.window[0].kind != MILL_EMPTY) {
        json_add_text(into, ",");
        cell_add_json(&fields.window[0], into);
    }
    json_add_text(into, "]");
}

/* A row has a key only if it can come late without harm. The rows of one batch would pass for the
 * newest whole result, and a chart that keeps each key does not look at its window. */
static bool shown_key(struct row_view *v, struct slice row, struct buffer *into)
{
    int64_t start_ms = 0;
    bool keeps_each = says(v, "keep", "each");
    bool minds_windows = !keeps_each || !says(v, "kind", NULL) || says(v, "kind", "line");
    bool has_one = !says(v, "key", NULL) && !says(v, "time", NULL) &&
                   (row_fields_window(row, &start_ms) ? minds_windows : keeps_each);
    if (has_one) {
        shown_key_json(v, row, into);
    }
    return has_one;
}

static void open_chart(struct row_view *v)
{
    v->meaning += v->output.is_keyed;
}

const struct row_view_ops row_view_of_chart = {
    .size = sizeof(struct row_view),
    .effect = ROW_SHOWS,
    .open = open_chart,
    /* If one of these settings changes, a reload empties the chart. */
    .of_shape =
        (const char *const[]){"kind", "value", "unit", "keep", "rows", "points", "shape", NULL},
    .json = row_view_packed_json,
    .key = shown_key,
    .key_json = shown_key_json,
    .window = row_view_pair_window,
    .deletes = row_view_pair_deletes,
    .deletion = row_view_pair_deletion,
};
