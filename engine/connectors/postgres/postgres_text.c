#include "connectors/postgres/postgres_text.h"

#include <math.h>

#include "base/check.h"
#include "base/hex.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_spelling.h"
#include "pipeline/output/sql/number_times.h"
#include "pipeline/output/sql/window_times.h"

static bool is_integer(double number)
{
    return number == floor(number) && fabs(number) < 0x1p63;
}

/* Columns of the types date, time and timestamp ignore the offset. */
static void add_time(struct column *column, const struct mill_cell *value, struct buffer *into)
{
    char text[WINDOW_TIME_BYTES];
    struct slice local = window_time_text(column, value->num, "%F %T.%f%:z", text);
    if (local.size > 0) {
        mill_json_raw(into, local.data, local.size);
        return;
    }
    int64_t us = 0;
    const char *problem = number_time_read(column, value, &us);
    if (problem != NULL) { /* only in an element; the server refuses this text, and quotes it */
        check(buffer_printf(into, "a number that %s", problem) == 0);
        return;
    }
    number_time_write(column, us, into);
    json_add_text(into, (column->traits & (TRAIT_DATE | TRAIT_INTERVAL)) != 0 ? "" : "+00");
}

static void add_hex(struct slice bytes, struct buffer *into)
{
    json_add_text(into, "\\x");
    for (size_t i = 0; i < bytes.size; i++) {
        char digits[2];
        hex_put(digits, bytes.data + i, 1);
        mill_json_raw(into, digits, sizeof digits);
    }
}

static void add_element(struct slice text, struct buffer *into)
{
    check(buffer_reserve(into, 2 * text.size + 2) == 0);
    char *to = into->data + into->size;
    *to++ = '"';
    for (const char *at = text.data; at < text.data + text.size; at++) {
        if (*at == '"' || *at == '\\') {
            *to++ = '\\';
        }
        *to++ = *at;
    }
    *to++ = '"';
    into->size = (size_t)(to - into->data);
}

/* @param type  of the column, or of its elements */
static struct slice text_as(struct column *column, enum column_type type,
                            const struct mill_cell *value, struct buffer *scratch)
{
    buffer_clear(scratch);
    if (type == COLUMN_JSON) {
        row_fields_add_json(value, scratch);
    } else if (number_time_applies(column, value)) {
        add_time(column, value, scratch);
    } else if (type == COLUMN_INTEGER && value->kind == MILL_NUMBER && is_integer(value->num)) {
        mill_json_int64(scratch, (int64_t)value->num); /* JSON would have 1e+17 */
    } else if (type == COLUMN_BYTES && value->kind == MILL_STRING) {
        add_hex(cell_slice(value), scratch);
    } else if (type == COLUMN_INTEGER && value->kind == MILL_BOOLEAN) {
        json_add_text(scratch, value->len != 0 ? "1" : "0");
    } else {
        return row_fields_text(value, scratch);
    }
    return buffer_slice(scratch);
}

/* A number keeps its text, but 1.0 must fit into an array of integers. */
static struct slice text_of_element(struct column *column, const struct mill_cursor *c,
                                    struct buffer *scratch)
{
    struct mill_cell value = c->value;
    number_time_from_text(column, &value);
    struct slice text = json_spelling(c);
    bool is_kept = text.size > 0 && !number_time_applies(column, &value) &&
                   (!is_integer(value.num) || json_spelling_is_long(text));
    return is_kept ? text : text_as(column, column->element, &value, scratch);
}

/* [1,null,"a"] becomes {"1",NULL,"a"}. The depth of values bounds the recursion. */
static void add_array(struct column *column, struct slice json, struct buffer *into)
{
    OWNED_BUFFER unescaped = {.max = ROW_TEXT_BYTES_MAX};
    OWNED_BUFFER scratch = {.max = ROW_TEXT_BYTES_MAX};
    struct mill_cursor c;
    mill_json_begin(&c, json.data, json.size);
    json_add_text(into, "{");
    for (const char *comma = ""; mill_json_next(&c, &unescaped); comma = ",") {
        json_add_text(into, comma);
        if (c.value.kind == MILL_LIST) {
            add_array(column, cell_slice(&c.value), into);
        } else if (c.value.kind == MILL_EMPTY) {
            json_add_text(into, "NULL");
        } else {
            add_element(text_of_element(column, &c, &scratch), into);
        }
    }
    json_add_text(into, "}");
}

static void add_list(struct column *column, const struct mill_cell *value, struct buffer *into)
{
    OWNED_BUFFER scratch = {.max = ROW_TEXT_BYTES_MAX};
    struct slice json = row_fields_text(value, &scratch);
    if (json.data[0] == '[') {
        add_array(column, json, into);
    } else {
        add_element(json, into); /* the server refuses it */
    }
}

struct slice postgres_text_of(struct column *column, const struct mill_cell *value,
                              struct buffer *scratch)
{
    if (column->type != COLUMN_LIST || value->kind == MILL_STRING) {
        return text_as(column, column->type, value, scratch);
    }
    buffer_clear(scratch);
    add_list(column, value, scratch);
    return buffer_slice(scratch);
}

void postgres_text_add_element(struct column *column, const struct mill_cell *value,
                               struct buffer *scratch, struct buffer *into)
{
    if (value->kind == MILL_EMPTY) {
        json_add_text(into, "NULL");
    } else {
        add_element(postgres_text_of(column, value, scratch), into);
    }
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
                           const bool *sent, struct buffer *scratch, struct buffer *into)
{
    bool is_first = true;
    for (uint32_t i = 0; i < c->count; i++) {
        if (!sent[i]) {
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
