#include "output/sql/postgres_text.h"

#include <math.h>
#include <time.h>

#include "base/check.h"
#include "data/json/json.h"
#include "data/json/json_spelling.h"
#include "output/sql/window_times.h"

#define TIME_MS_MAX 1e15 /* later than any year of four digits */

static bool is_integer(double number)
{
    return number == floor(number) && fabs(number) < 0x1p63;
}

static double ms_of(const struct column *column, const struct mill_cell *value)
{
    static const struct mill_time_form by_size;
    double number = value->kind == MILL_NUMBER ? value->num : (double)value->i64;
    return column_is_of_window(column) ? number : mill_number_time(number, &by_size);
}

/* Columns of the types date and timestamp ignore the offset. */
static void add_time(const struct column *column, double ms, struct buffer *into)
{
    char text[WINDOW_TIME_BYTES];
    struct slice local = window_time_text(column, ms, "%F %T.%f%:z", text);
    if (local.size > 0) {
        mill_json_raw(into, local.data, local.size);
        return;
    }
    if (!(fabs(ms) < TIME_MS_MAX)) {
        json_add_text(into, "out of range");
        return;
    }
    time_t seconds = (time_t)floor(ms / 1000);
    struct tm t;
    gmtime_r(&seconds, &t);
    check(buffer_printf(into, "%04d-%02d-%02d %02d:%02d:%02d.%03d+00", t.tm_year + 1900,
                        t.tm_mon + 1, t.tm_mday, t.tm_hour, t.tm_min, t.tm_sec,
                        (int)(ms - (double)seconds * 1000)) == 0);
}

static void add_hex(struct slice bytes, struct buffer *into)
{
    static const char digits[] = "0123456789abcdef";
    json_add_text(into, "\\x");
    for (size_t i = 0; i < bytes.size; i++) {
        unsigned char byte = (unsigned char)bytes.data[i];
        mill_json_raw(into, (char[]){digits[byte >> 4], digits[byte & 15]}, 2);
    }
}

static void add_element(struct slice text, struct buffer *into)
{
    json_add_text(into, "\"");
    for (const char *at = text.data; at < text.data + text.size; at++) {
        mill_json_raw(into, "\\", *at == '"' || *at == '\\');
        mill_json_raw(into, at, 1);
    }
    json_add_text(into, "\"");
}

/* A number keeps its text, but 1.0 must fit into an array of integers. */
static struct slice text_of_element(const struct mill_cursor *c, struct buffer *scratch)
{
    struct slice text = json_spelling(c);
    bool is_kept = text.size > 0 && (!is_integer(c->value.num) || json_spelling_is_long(text));
    return is_kept ? text : row_parts_text(&c->value, scratch);
}

/* [1,null,"a"] becomes {"1",NULL,"a"}. The depth of values bounds the recursion. */
static void add_array(struct slice json, struct buffer *into)
{
    OWNED_BUFFER unescaped = {.max = ROW_TEXT_BYTES_MAX};
    OWNED_BUFFER scratch = {.max = ROW_TEXT_BYTES_MAX};
    struct mill_cursor c;
    mill_json_begin(&c, json.data, json.size);
    json_add_text(into, "{");
    for (const char *comma = ""; mill_json_next(&c, &unescaped); comma = ",") {
        json_add_text(into, comma);
        if (c.value.kind == MILL_LIST) {
            add_array(row_parts_bytes(&c.value), into);
        } else if (c.value.kind == MILL_EMPTY) {
            json_add_text(into, "NULL");
        } else {
            add_element(text_of_element(&c, &scratch), into);
        }
    }
    json_add_text(into, "}");
}

static void add_list(const struct mill_cell *value, struct buffer *into)
{
    OWNED_BUFFER scratch = {.max = ROW_TEXT_BYTES_MAX};
    struct slice json = row_parts_text(value, &scratch);
    if (json.data[0] == '[') {
        add_array(json, into);
    } else {
        add_element(json, into); /* the server refuses it */
    }
}

struct slice postgres_text_of(const struct column *column, const struct mill_cell *value,
                              struct buffer *scratch)
{
    bool is_number = value->kind == MILL_NUMBER;
    buffer_clear(scratch);
    if (column->type == COLUMN_JSON) {
        row_parts_add_json(value, scratch);
    } else if (column->type == COLUMN_TIME && (is_number || value->kind == MILL_INT64)) {
        add_time(column, ms_of(column, value), scratch);
    } else if (column->type == COLUMN_INTEGER && is_number && is_integer(value->num)) {
        mill_json_int64(scratch, (int64_t)value->num); /* JSON would have 1e+17 */
    } else if (column->type == COLUMN_BYTES && value->kind == MILL_STRING) {
        add_hex(row_parts_bytes(value), scratch);
    } else if (column->type == COLUMN_LIST && value->kind != MILL_STRING) {
        add_list(value, scratch);
    } else if (column->type == COLUMN_INTEGER && value->kind == MILL_BOOLEAN) {
        json_add_text(scratch, value->len != 0 ? "1" : "0");
    } else {
        return row_parts_text(value, scratch);
    }
    return buffer_slice(scratch);
}

static void add_escaped(struct slice text, struct buffer *into)
{
    static const char letters[256] = {['\\'] = '\\', ['\t'] = 't', ['\n'] = 'n', ['\r'] = 'r'};
    check(buffer_reserve(into, 2 * text.size + 1) == 0);
    char *to = into->data + into->size;
    for (size_t i = 0; i < text.size; i++) {
        char letter = letters[(unsigned char)text.data[i]];
        if (letter == '\0') {
            *to++ = text.data[i];
        } else {
            *to++ = '\\';
            *to++ = letter;
        }
    }
    into->size = (size_t)(to - into->data);
}

void postgres_text_add_row(const struct columns *c, const struct row_batch_row *row,
                           struct buffer *scratch, struct buffer *into)
{
    bool is_first = true;
    for (uint32_t i = 0; i < c->count; i++) {
        if (!c->items[i].is_written) {
            continue;
        }
        mill_json_raw(into, "\t", !is_first);
        is_first = false;
        if (row_batch_cell(row, i)->kind == MILL_EMPTY) {
            json_add_text(into, "\\N");
        } else {
            add_escaped(postgres_text_of(&c->items[i], row_batch_cell(row, i), scratch), into);
        }
    }
}
