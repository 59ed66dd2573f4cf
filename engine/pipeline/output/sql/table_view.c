/*
 * The row view of to_postgres and to_sqlite. A row's key is what a row batch puts into the columns
 * of `key`.
 *
 * With missing = "keep" the view merges. A merged row has the fields of all rows since the key was
 * last deleted, as one record with sorted names. If there was such a delete, the row is wrapped as
 * ANEW: nothing from before it counts.
 */
#include <strings.h>

#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/sort.h"
#include "pipeline/output/row_view.h"
#include "pipeline/output/sql/row_batch.h"

/* A prefix of a row, encoded like ROW_DELETION. */
#define ANEW                                                                                       \
    "\xdf\0\0\0\1\xa4"                                                                             \
    "anew"

static const struct slice anew = {ANEW, sizeof ANEW - 1};
static const struct slice deleting = {ROW_DELETION, sizeof ROW_DELETION - 1};
static const struct slice nothing = {0};

struct table_view {
    struct row_view base;
    struct columns columns;
    struct row_batch batch;
};

static void open_view(struct row_view *v)
{
    struct table_view *t = (struct table_view *)v;
    struct error unused;
    columns_init(&t->columns, &v->output.settings);
    (void)columns_declare(&t->columns, "", &unused); /* the output reports any error */
    t->columns.is_closed = true;                     /* other fields are not needed */
    row_batch_init(&t->batch, &t->columns, v->output.is_keyed);
    if (t->columns.key_count > 0) {
        v->effect = ROW_REPLACES;
        v->merges = t->columns.keeps_missing && !t->batch.keeps_values_whole;
        v->meaning += 2U * v->merges + v->output.is_keyed;
    }
}

static void close_view(struct row_view *v)
{
    struct table_view *t = (struct table_view *)v;
    row_batch_deinit(&t->batch);
    columns_deinit(&t->columns);
}

static struct slice without(struct slice row, struct slice head)
{
    bool has_head = row.size > head.size && memcmp(row.data, head.data, head.size) == 0;
    return has_head ? (struct slice){row.data + head.size, row.size - head.size} : row;
}

static bool is_anew(struct slice row)
{
    return without(row, anew).size != row.size;
}

static void json(struct row_view *v, struct slice row, struct buffer *into)
{
    row_view_packed_json(v, without(row, anew), into);
}

/* --- keys --- */

/* Cuts a row into columns. The result is valid until the next call. */
static const struct row_batch_row *cut(struct table_view *t, struct slice row)
{
    row_batch_clear(&t->batch);
    row_batch_add(&t->batch, without(row, anew));
    return &t->batch.rows[0];
}

static const struct mill_cell *key_cell(const struct table_view *t, const struct row_batch_row *row,
                                        uint32_t index)
{
    return row_batch_cell(row, (uint32_t)(t->columns.keys[index] - t->columns.items));
}

static bool key(struct row_view *v, struct slice row, struct buffer *into)
{
    struct table_view *t = (struct table_view *)v;
    const struct row_batch_row *cells = cut(t, row);
    for (uint32_t i = 0; i < t->columns.key_count; i++) {
        if (key_cell(t, cells, i)->kind == MILL_EMPTY) {
            return false;
        }
    }
    mill_json_raw(into, t->batch.key.data, t->batch.key.size);
    return true;
}

static void key_json(struct row_view *v, struct slice row, struct buffer *into)
{
    struct table_view *t = (struct table_view *)v;
    const struct row_batch_row *cells = cut(t, row);
    for (uint32_t i = 0; i < t->columns.key_count; i++) {
        json_add_text(into, i == 0 ? "{" : ",");
        row_view_add_text(t->columns.keys[i]->name, into);
        json_add_text(into, ":");
        cell_add_json(key_cell(t, cells, i), into);
    }
    json_add_text(into, "}");
}

static bool window(struct row_view *v, struct slice row, int64_t *start_ms)
{
    struct table_view *t = (struct table_view *)v;
    bool is_in_key = false;
    for (uint32_t i = 0; i < t->columns.key_count; i++) {
        is_in_key = is_in_key || slice_is(t->columns.keys[i]->name, columns_of_window[0]);
    }
    return is_in_key && v->output.is_keyed &&
           row_fields_window(without(without(row, anew), deleting), start_ms);
}

static bool deletes(struct row_view *v, struct slice row)
{
    return row.size > 0 && !is_anew(row) &&
           (without(row, deleting).size != row.size ||
            row_fields_read(row, v->output.is_keyed).value.kind == MILL_EMPTY);
}

static void deletion(struct row_view *v, struct slice row, struct buffer *into)
{
    (void)v;
    row = without(without(row, anew), deleting);
    mill_json_raw(into, deleting.data, deleting.size);
    mill_json_raw(into, row.data, row.size);
}

/* --- the fields of rows that merge --- */

struct member {
    struct json_item item;
    uint32_t order;
};

struct fields {
    struct member *items;
    uint32_t count;
    uint32_t capacity;
    struct arena arena;
};

static void fields_deinit(struct fields *f)
{
    memory_free(f->items);
    arena_deinit(&f->arena);
}

/* Adds a row's fields to `f`. @param value  if not NULL, replaces the value of each field
 * @return false: the row has no fields */
static bool fields_add(struct fields *f, const struct row_view *v, struct slice row,
                       const char *value)
{
    struct row_fields fields = row_fields_read(without(row, anew), v->output.is_keyed);
    OWNED_BUFFER text = {.max = ROW_VIEW_BYTES_MAX};
    cell_add_json(&fields.value, &text);
    if (text.size == 0 || text.data[0] != '{') {
        return slice_is(buffer_slice(&text), "[]");
    }
    struct mill_cursor c;
    struct json_item item;
    mill_json_begin(&c, arena_copy(&f->arena, text.data, text.size), text.size);
    while (json_next_item(&c, &item)) {
        item.value = value == NULL ? item.value : slice_of(value);
        f->items = memory_room(f->items, f->count, &f->capacity, sizeof *f->items);
        f->items[f->count] = (struct member){item, f->count};
        f->count++;
    }
    return true;
}

/* Case does not matter for columns. */
static int compare_names(const struct member *a, const struct member *b)
{
    struct slice x = a->item.name;
    struct slice y = b->item.name;
    int order = strncasecmp(x.data, y.data, x.size < y.size ? x.size : y.size);
    return order != 0 ? order : (x.size > y.size) - (x.size < y.size);
}

static int compare_fields(const void *left, const void *right)
{
    const struct member *a = left;
    const struct member *b = right;
    int order = compare_names(a, b);
    return order != 0 ? order : (a->order > b->order) - (a->order < b->order);
}

/* Sorts the fields, and keeps the last field of each name. */
static void fields_settle(struct fields *f)
{
    uint32_t count = 0;
    sort_array(f->items, f->count, sizeof *f->items, compare_fields);
    for (uint32_t i = 0; i < f->count; i++) {
        if (i + 1 == f->count || compare_names(&f->items[i], &f->items[i + 1]) != 0) {
            f->items[count++] = f->items[i];
        }
    }
    f->count = count;
}

/* Appends a row with the fields of `f`, and with the key and window of `like`. */
static void fields_write(const struct fields *f, const struct row_view *v, struct slice like,
                         struct buffer *into)
{
    OWNED_BUFFER text = {.max = ROW_VIEW_BYTES_MAX};
    OWNED_BUFFER value = {.max = ROW_VIEW_BYTES_MAX};
    json_add_text(&text, "{");
    for (const struct member *field = f->items; field < f->items + f->count; field++) {
        json_add_text(&text, field == f->items ? "" : ",");
        mill_json_raw(&text, field->item.name.data, field->item.name.size);
        json_add_text(&text, ":");
        mill_json_raw(&text, field->item.value.data, field->item.value.size);
    }
    json_add_text(&text, "}");
    mill_pack_record(v->output.is_keyed ? &value : into, text.data, text.size);
    if (v->output.is_keyed) {
        row_fields_with_value(without(like, anew), buffer_slice(&value), into);
    }
}

/* --- merging --- */

static void merge(struct row_view *v, struct slice earlier, struct slice later, struct buffer *into)
{
    if (later.size == 0 || deletes(v, later) || is_anew(later)) {
        struct slice last = later.size == 0 ? earlier : later;
        mill_json_raw(into, last.data, last.size);
        return;
    }
    bool was_deleted = deletes(v, earlier);
    struct fields f = {0};
    mill_json_raw(into, anew.data, was_deleted || is_anew(earlier) ? anew.size : 0);
    if (earlier.size > 0 && !was_deleted) {
        fields_add(&f, v, earlier, NULL);
    }
    if (fields_add(&f, v, later, NULL)) {
        fields_settle(&f);
        fields_write(&f, v, later, into);
    } else {
        mill_json_raw(into, later.data, later.size);
    }
    fields_deinit(&f);
}

static void frame_deletion(struct row_view *v, struct slice row, struct buffer *into)
{
    OWNED_BUFFER made = {.max = ROW_VIEW_BYTES_MAX};
    deletion(v, row, &made);
    row_view_frame(v, buffer_slice(&made), into);
}

/* Writes `wanted` over what was sent. With knows_all, fields that only the wrong rows had become
 * null. @return false: such a field keeps its wrong value */
static bool write_over(struct row_view *v, struct slice sent, struct slice wanted, bool knows_all,
                       struct buffer *into)
{
    struct fields f = {0};
    if (sent.size > 0 && !deletes(v, sent)) {
        fields_add(&f, v, sent, "null");
    }
    uint32_t wrong_count = f.count;
    bool has_fields = fields_add(&f, v, wanted, NULL);
    fields_settle(&f);
    bool has_others = false;
    for (uint32_t i = 0; i < f.count; i++) {
        has_others = has_others || f.items[i].order < wrong_count;
    }
    OWNED_BUFFER row = {.max = ROW_VIEW_BYTES_MAX};
    if (has_fields && has_others && knows_all) {
        fields_write(&f, v, wanted, &row);
        wanted = buffer_slice(&row);
    }
    row_view_frame(v, wanted, into);
    fields_deinit(&f);
    return !has_others || knows_all;
}

static bool repair(struct row_view *v, const struct row_repair *m, struct buffer *into)
{
    OWNED_BUFFER merged = {.max = ROW_VIEW_BYTES_MAX};
    merge(v, m->earlier, m->right, &merged);
    struct slice wanted = merged.size == 0 ? nothing : buffer_slice(&merged);
    if (wanted.size == 0) {
        if (m->knows_all && m->sent.size > 0) {
            frame_deletion(v, m->sent, into);
        }
        return m->knows_all || m->sent.size == 0;
    }
    bool knows_all = m->knows_all || is_anew(wanted);
    bool was_deleted = deletes(v, m->sent) || is_anew(m->sent);
    /* Other programs may own columns, so a row is deleted only if a script deletes it. After a
     * delete that was not sent, we cannot tell which fields were sent. */
    if (deletes(v, wanted) || is_anew(m->right) ||
        (was_deleted && m->is_partly_sent && knows_all)) {
        frame_deletion(v, wanted, into);
        if (!deletes(v, wanted)) {
            row_view_frame(v, without(wanted, anew), into);
        }
        return true;
    }
    return write_over(v, m->sent, without(wanted, anew), knows_all, into) &&
           (knows_all || !was_deleted);
}

const struct row_view_ops row_view_of_table = {
    .size = sizeof(struct table_view),
    .effect = ROW_APPENDS,
    .open = open_view,
    .close = close_view,
    .of_place = "table",
    .of_meaning = (const char *const[]){"key", NULL},
    .of_shape = (const char *const[]){"value", "columns", "units", "nulls", "zone", NULL},
    .json = json,
    .key = key,
    .key_json = key_json,
    .window = window,
    .deletes = deletes,
    .deletion = deletion,
    .merge = merge,
    .repair = repair,
};
