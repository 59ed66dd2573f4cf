/*
 * Rows are appended as JSON text. When they fill twice the limit, and before they are written,
 * `sort_and_trim` sorts them, most wanted first, and keeps what fits.
 */
#include "observe/web/chart.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

#include "base/limits.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/output/row_fields.h"

#define ROW_BYTES_MAX   (LIMIT_CHART_BYTES / 16)
#define TOO_LARGE       "a row is larger than 16 KiB"
#define ROW_FRAME_BYTES 18      /* [time,,], */
#define TIME_MS_MAX     8.64e15 /* of JavaScript's dates */

struct row {
    int64_t time_ms;
    double rank; /* larger ranks come first; equal ranks are ordered by key */
    uint64_t arrival;
    bool has_own_time;  /* the time is not the batch's; set only while the row is added */
    struct slice key;   /* JSON; "null" if the row has no key */
    struct slice value; /* JSON */
};

struct kind {
    const char *name;
    bool has_history;   /* the chart keeps the rows of many times */
    bool needs_numbers; /* rows must have numbers, and the largest are kept */
    bool is_list;       /* rows without a key do not replace each other */
};

static const struct kind kinds[] = {
    {"line", .has_history = true, .needs_numbers = true},
    {"bar", .needs_numbers = true},
    {"number", .is_list = false},
    {"table", .is_list = true},
};

struct chart {
    const struct kind *kind;
    const char *title;
    const char *key_field; /* this and the next two may be NULL */
    const char *value_field;
    const char *time_field;
    uint64_t times_max; /* 0: rows of all times are one list */
    uint64_t rows_max;  /* the most rows that one list shows */
    bool withdraws; /* a null removes only the row of its own time, or of the batch that is shown */
    bool by_arrival; /* a row replaces that of its key even if it has an earlier time */

    struct row *rows;
    uint32_t count;
    uint32_t capacity;
    struct arena texts;
    size_t bytes;
    uint64_t arrivals;
    int64_t cut_ms;    /* the newest time of which rows were left out */
    int64_t newest_ms; /* no row is later */
    const char *fault;

    struct buffer json; /* of the row that is being added: the whole value... */
    struct buffer key;
    struct buffer field;   /* ...what is drawn of it... */
    struct buffer scratch; /* ...and a string without its escapes */
};

struct chart *chart_create(const struct settings *s)
{
    const struct kind *kind = kinds;
    const struct kind *last = &kinds[sizeof kinds / sizeof *kinds - 1];
    while (kind < last && strcmp(kind->name, settings_text(s, "kind")) != 0) {
        kind++;
    }
    bool keeps_newest = strcmp(settings_text(s, "keep"), "newest") == 0;
    struct chart *c = memory_alloc(sizeof *c);
    *c = (struct chart){
        .kind = kind,
        .title = settings_text(s, "title"),
        .key_field = settings_text(s, "key"),
        .value_field = settings_text(s, "value"),
        .time_field = settings_text(s, "time"),
        .times_max = kind->has_history ? settings_count(s, "points") : keeps_newest,
        .rows_max = settings_count(s, "rows"),
        .withdraws = settings_flag(s, "withdraws"),
        .by_arrival = settings_flag(s, "by_arrival"),
        .cut_ms = INT64_MIN,
    };
    c->json.max = c->key.max = c->field.max = c->scratch.max = ROW_BYTES_MAX;
    return c;
}

void chart_destroy(struct chart *c)
{
    buffer_deinit(&c->json);
    buffer_deinit(&c->key);
    buffer_deinit(&c->field);
    buffer_deinit(&c->scratch);
    arena_deinit(&c->texts);
    memory_free(c->rows);
    memory_free(c);
}

/* --- which rows stay --- */

#define DESCENDING(a, b) (((a) < (b)) - ((a) > (b)))

static int compare_times(const struct chart *c, const struct row *a, const struct row *b)
{
    return c->times_max == 0 ? 0 : DESCENDING(a->time_ms, b->time_ms);
}

static int compare_places(const struct chart *c, const struct row *a, const struct row *b)
{
    int order = compare_times(c, a, b);
    return order != 0 ? order : slice_compare(a->key, b->key);
}

static int by_place(const void *left, const void *right, void *chart)
{
    const struct row *a = left;
    const struct row *b = right;
    const struct chart *c = chart;
    int order = compare_places(c, a, b);
    order = order != 0 || c->by_arrival ? order : DESCENDING(a->time_ms, b->time_ms);
    return order != 0 ? order : DESCENDING(a->arrival, b->arrival);
}

static int by_rank(const void *left, const void *right, void *chart)
{
    const struct row *a = left;
    const struct row *b = right;
    int order = compare_times(chart, a, b);
    order = order != 0 ? order : DESCENDING(a->rank, b->rank);
    return order != 0 ? order : by_place(a, b, chart);
}

/* Drop the rows that newer rows replace. A null value removes its key. */
static void drop_replaced(struct chart *c)
{
    qsort_r(c->rows, c->count, sizeof *c->rows, by_place, c);
    struct row before = {0};
    uint32_t kept = 0;
    for (uint32_t i = 0; i < c->count; i++) {
        struct row row = c->rows[i];
        bool is_unique = c->kind->is_list && slice_is(row.key, "null");
        bool is_replaced = i > 0 && !is_unique && compare_places(c, &before, &row) == 0;
        if (is_replaced && c->withdraws && before.time_ms != row.time_ms) {
            is_replaced = kept > 0 && compare_places(c, &c->rows[kept - 1], &row) == 0;
        }
        if (!is_replaced && !slice_is(row.value, "null")) {
            c->rows[kept++] = row;
        }
        before = row;
    }
    c->count = kept;
}

static void append(struct chart *c, struct row row)
{
    row.key = arena_slice(&c->texts, row.key);
    row.value = arena_slice(&c->texts, row.value);
    c->rows = memory_room(c->rows, c->count, &c->capacity, sizeof *c->rows);
    c->rows[c->count++] = row;
    c->newest_ms = row.time_ms > c->newest_ms ? row.time_ms : c->newest_ms;
    c->bytes += row.key.size + row.value.size + ROW_FRAME_BYTES;
}

/* Return whether to keep a row. A hidden key may be shown later, when another key falls or goes. */
static bool may_be_shown(const struct chart *c, const struct row *row, uint64_t place)
{
    if (c->kind->has_history) {
        return place < c->rows_max;
    }
    return place <= c->rows_max || !slice_is(row->key, "null"); /* an extra row: is_cut */
}

static void keep_first(struct chart *c, uint32_t count)
{
    struct row before = c->rows[0];
    uint64_t times = 1;
    uint64_t place = 0;
    for (uint32_t i = 0; i < count; i++, place++) {
        struct row row = c->rows[i];
        if (compare_times(c, &before, &row) != 0) {
            place = 0;
            if (++times > c->times_max) {
                break;
            }
        }
        if (c->bytes < LIMIT_CHART_BYTES && may_be_shown(c, &row, place)) {
            append(c, row);
        } else if (row.time_ms > c->cut_ms) {
            c->cut_ms = row.time_ms;
        }
        before = row;
    }
}

static void sort_and_trim(struct chart *c)
{
    if (c->count == 0) {
        return;
    }
    drop_replaced(c);
    qsort_r(c->rows, c->count, sizeof *c->rows, by_rank, c);
    struct arena old = c->texts;
    uint32_t count = c->count;
    c->texts = (struct arena){0};
    c->bytes = c->count = 0;
    keep_first(c, count);
    arena_deinit(&old);
}

/* --- reading a row --- */

static double number_of(struct mill_cell cell)
{
    if (cell.kind == MILL_INT64 || cell.kind == MILL_UINT64) {
        return cell.kind == MILL_INT64 ? (double)cell.i64 : (double)cell.u64;
    }
    return cell.kind == MILL_NUMBER ? cell.num : (double)NAN;
}

/* Return the value if it is a number, or the largest number in a record; NaN without a number. */
static double size_of(struct chart *c, struct slice json)
{
    if (json.data[0] != '{') {
        return number_of(json_plain_cell(json));
    }
    struct mill_cursor cursor;
    double largest = (double)NAN;
    mill_json_begin(&cursor, json.data, json.size);
    while (mill_json_next(&cursor, &c->scratch)) {
        largest = fmax(largest, number_of(cursor.value));
    }
    return largest;
}

static struct slice to_json(struct slice msgpack, struct buffer *into)
{
    buffer_clear(into);
    cell_scanned_to_json(msgpack, into);
    json_make_utf8(into, 0);
    return buffer_slice(into);
}

/* @return false if the value has no such field */
static bool pick(struct chart *c, const char *field, struct buffer *into, struct slice *json)
{
    struct mill_cell cell = json_member(buffer_slice(&c->json), field, &c->scratch);
    buffer_clear(into);
    cell_add_json(&cell, into);
    *json = buffer_slice(into);
    return cell.kind != MILL_EMPTY && !into->failed;
}

static bool is_field(struct slice name, const char *field)
{
    return field != NULL && slice_is(name, field);
}

/* Return the record without the fields that became its key and its time. */
static struct slice pick_rest(struct chart *c)
{
    struct mill_cursor cursor;
    buffer_clear(&c->field);
    json_add_text(&c->field, "{");
    mill_json_begin(&cursor, c->json.data, c->json.size);
    while (mill_json_next(&cursor, &c->scratch)) {
        struct slice name = {cursor.key.ptr, cursor.key.len};
        if (name.data != NULL && !is_field(name, c->key_field) && !is_field(name, c->time_field)) {
            json_add_text(&c->field, c->field.size > 1 ? "," : "");
            mill_json_string(&c->field, name.data, name.size);
            json_add_text(&c->field, ":");
            cell_add_json(&cursor.value, &c->field);
        }
    }
    json_add_text(&c->field, "}");
    return buffer_slice(&c->field);
}

static bool set_time(struct row *row, struct mill_cell time)
{
    bool is_time = fabs(number_of(time)) <= TIME_MS_MAX;
    row->time_ms = is_time ? (int64_t)number_of(time) : row->time_ms;
    row->has_own_time = row->has_own_time || is_time;
    return is_time;
}

/* This and the next two return the row's fault, or NULL. */
static const char *unpack(struct chart *c, struct slice bytes, bool is_keyed, struct row *row)
{
    uint32_t count = 0;
    size_t at = is_keyed ? msgpack_array_header(bytes.data, bytes.size, &count) : 0;
    struct slice key = is_keyed ? msgpack_next(bytes, &at) : MSGPACK_NIL_VALUE;
    struct slice value = msgpack_next(bytes, &at);
    if (key.size == 0 || value.size == 0) {
        return "a row cannot be read";
    }
    if (count > 2) {
        set_time(row, cell_of_msgpack(cell_find(msgpack_next(bytes, &at), "start_ms")));
    }
    row->key = to_json(key, &c->key);
    row->value = to_json(value, &c->json);
    if (c->key.failed || c->json.failed) {
        return TOO_LARGE;
    }
    /* A source does not check the fields that the script does not read. */
    return json_check(row->value, &at) != NULL ? "a row has a field that is not JSON" : NULL;
}

static const char *pick_fields(struct chart *c, struct row *row)
{
    if (c->time_field != NULL &&
        !set_time(row, json_member(row->value, c->time_field, &c->scratch))) {
        return "a row has no milliseconds in the field that the option time names";
    }
    if (c->key_field != NULL && !pick(c, c->key_field, &c->key, &row->key)) {
        return "a row lacks the field that the option key names";
    }
    if (c->value_field != NULL && !pick(c, c->value_field, &c->field, &row->value)) {
        return "a row lacks the field that the option value names";
    }
    if (c->value_field == NULL && (c->key_field != NULL || c->time_field != NULL)) {
        row->value = pick_rest(c);
    }
    return c->field.failed ? TOO_LARGE : NULL;
}

/* A table of one batch keeps the batch's order; in a table of all batches the newest come first. */
static const char *set_rank(struct chart *c, struct row *row)
{
    if (c->kind->needs_numbers) {
        row->rank = size_of(c, row->value);
    } else if (c->kind->is_list) {
        row->rank = c->times_max == 0 ? (double)row->arrival : -(double)row->arrival;
    }
    return isnan(row->rank) ? "a row has no number to draw; kind = \"table\" shows any row" : NULL;
}

/*
 * Drop the rows after `batch_ms`, because the batch time went back with the machine's clock. They
 * would hide all new rows.
 */
static void drop_after(struct chart *c, int64_t batch_ms)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < c->count; i++) {
        if (c->rows[i].time_ms <= batch_ms) {
            c->rows[kept++] = c->rows[i];
        }
    }
    c->count = kept;
    c->newest_ms = batch_ms;
    c->cut_ms = c->cut_ms > batch_ms ? 0 : c->cut_ms;
}

void chart_add(struct chart *c, struct slice bytes, bool is_keyed, int64_t batch_ms)
{
    struct row row = {.time_ms = batch_ms, .arrival = c->arrivals++};
    bool is_deletion = row_fields_take_deletion(&bytes);
    const char *fault = unpack(c, bytes, is_keyed, &row);
    if (fault == NULL && !slice_is(row.value, "null")) {
        fault = pick_fields(c, &row);
        fault = fault != NULL ? fault : set_rank(c, &row);
    }
    if (fault != NULL) {
        c->fault = fault;
        return;
    }
    if (!row.has_own_time && batch_ms < c->newest_ms) {
        drop_after(c, batch_ms);
    }
    row.value = is_deletion ? (struct slice){"null", 4} : row.value;
    if (c->withdraws && !row.has_own_time && slice_is(row.value, "null")) {
        row.time_ms = c->newest_ms;
    }
    append(c, row);
    if (c->bytes >= 2 * LIMIT_CHART_BYTES) {
        sort_and_trim(c);
    }
}

/* --- writing --- */

const char *chart_write(struct chart *c, struct buffer *into)
{
    sort_and_trim(c);
    uint64_t shown = c->kind->has_history || c->count < c->rows_max ? c->count : c->rows_max;
    bool is_cut = shown < c->count || c->bytes >= LIMIT_CHART_BYTES ||
                  (shown > 0 && c->cut_ms >= c->rows[shown - 1].time_ms);
    const char *fault = c->fault;
    c->fault = NULL;
    (void)!buffer_append_text(into, "{\"title\":");
    mill_json_string(into, c->title, strlen(c->title));
    (void)!buffer_append_text(into, ",\"rows\":[");
    for (const struct row *r = c->rows; shown > 0; r++, shown--) {
        (void)!buffer_printf(into, "[%" PRId64 ",%.*s,%.*s]%s", r->time_ms, (int)r->key.size,
                             r->key.data, (int)r->value.size, r->value.data, shown > 1 ? "," : "");
    }
    (void)!buffer_printf(into, "],\"is_cut\":%s,\"fault\":", is_cut ? "true" : "false");
    mill_json_string(into, fault == NULL ? "" : fault, fault == NULL ? 0 : strlen(fault));
    (void)!buffer_append_text(into, "}");
    return fault;
}

void chart_save(const struct chart *c, struct buffer *into)
{
    (void)!bytes_add_u64(into, c->arrivals);
    (void)!bytes_add_u64(into, (uint64_t)c->cut_ms);
    (void)!bytes_add_u32(into, c->count);
    for (uint32_t i = 0; i < c->count; i++) {
        const struct row *row = &c->rows[i];
        (void)!bytes_add_u64(into, (uint64_t)row->time_ms);
        (void)!bytes_add_u64(into, row->arrival);
        (void)!bytes_add_string(into, row->key.data, row->key.size);
        (void)!bytes_add_string(into, row->value.data, row->value.size);
    }
}

void chart_restore(struct chart *c, struct reader *from)
{
    c->arrivals = reader_u64(from);
    c->cut_ms = (int64_t)reader_u64(from);
    for (uint32_t left = reader_u32(from); left > 0 && !from->failed; left--) {
        struct row row = {.time_ms = (int64_t)reader_u64(from)};
        row.arrival = reader_u64(from);
        row.key = reader_string(from);
        row.value = reader_string(from);
        if (row.value.size > 0 && set_rank(c, &row) == NULL) {
            append(c, row);
        }
    }
}
