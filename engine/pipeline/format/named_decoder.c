#include "pipeline/format/named_decoder.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json_finite.h"
#include "pipeline/format/column_names.h"
#include "pipeline/format/w3c.h"

#define SHOWN_BYTES 60 /* of a value, in a reason */

static struct named_decoder *of(struct decoder *d)
{
    return (struct named_decoder *)d;
}

void named_decoder_init(struct named_decoder *d)
{
    d->values = memory_zero(LIMIT_COLUMNS_MAX, sizeof *d->values);
    d->cells = memory_alloc(LIMIT_COLUMNS_MAX * sizeof *d->cells);
}

void named_decoder_deinit(struct named_decoder *d)
{
    memory_free(d->values);
    memory_free(d->cells);
}

void named_decoder_set_fields(struct named_decoder *d, const struct field *fields, uint32_t count)
{
    check(count <= LIMIT_COLUMNS_MAX);
    d->fields = fields;
    d->field_count = count;
    d->typed_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (fields[i].type != FIELD_STRING) {
            d->typed[d->typed_count++] = (uint16_t)i;
        }
    }
    named_decoder_want(&d->base);
}

void named_decoder_want(struct decoder *decoder)
{
    struct named_decoder *d = of(decoder);
    for (uint32_t i = 0; i < decoder->name_count; i++) {
        d->places[i] = column_names_find(d->fields, d->field_count, decoder->names[i]);
    }
}

const char *named_decoder_refuse(struct named_decoder *d, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(d->reason, sizeof d->reason, format, args);
    va_end(args);
    return d->reason;
}

static const char *refuse_value(struct named_decoder *d, uint32_t place, const char *reason)
{
    struct slice name = d->fields[place].name;
    struct slice text = d->values[place].text;
    return named_decoder_refuse(d, "%.*s: \"%.*s%s\" is %s",
                                (int)(name.size < SHOWN_BYTES ? name.size : SHOWN_BYTES), name.data,
                                (int)(text.size < SHOWN_BYTES ? text.size : SHOWN_BYTES), text.data,
                                text.size > SHOWN_BYTES ? "..." : "", reason);
}

/* Check every typed field, even if no script reads it. @return NULL, or what is wrong */
static const char *check_types(struct named_decoder *d)
{
    for (uint32_t t = 0; t < d->typed_count; t++) {
        uint32_t i = d->typed[t];
        const char *reason = d->values[i].text.data == NULL
                                 ? NULL
                                 : field_read(&d->fields[i], d->values[i].text, &d->cells[i]);
        if (reason != NULL) {
            return refuse_value(d, i, reason);
        }
        struct slice text = d->values[i].text;
        if (text.data != NULL && d->cells[i].kind == MILL_EMPTY && json_is_infinity(text)) {
            d->base.non_finite = JSON_INFINITY_IS_NIL;
        }
    }
    return NULL;
}

/* Read a value that is known to be valid. */
static struct mill_cell read_value(const struct named_decoder *d, uint32_t place,
                                   struct arena *arena)
{
    struct mill_cell cell = {.kind = MILL_EMPTY};
    const struct csv_field *value = &d->values[place];
    if (value->text.data == NULL) {
        return cell;
    }
    struct slice text = value->text;
    if (value->has_marks) {
        char *plain = arena_alloc(arena, text.size);
        text = (struct slice){plain, d->unquote(value, plain)};
    }
    const char *reason = field_read(&d->fields[place], text, &cell);
    check(reason == NULL);
    return cell;
}

/* Like read_value, but reuses the cells that check_types has read. */
static inline struct mill_cell checked_value(const struct named_decoder *d, uint32_t place,
                                             struct arena *arena)
{
    const struct csv_field *value = &d->values[place];
    if (value->text.data == NULL || value->has_marks) {
        return read_value(d, place, arena);
    }
    return d->fields[place].type == FIELD_STRING ? cell_bytes(MILL_STRING, value->text)
                                                 : d->cells[place];
}

enum decoder_result named_decoder_read(struct decoder *decoder, struct slice row,
                                       struct mill_cell *const *columns, uint32_t at,
                                       struct arena *arena)
{
    struct named_decoder *d = of(decoder);
    if (row.size == 0 || (row.data[0] == '#' && !d->has_comments && w3c_is_directive(row))) {
        return DECODER_NOTHING;
    }
    const char *reason = d->split(d, row, d->values);
    reason = reason == NULL ? check_types(d) : reason;
    if (reason != NULL) {
        decoder->reason = reason;
        return DECODER_BAD;
    }
    for (uint32_t i = 0; i < decoder->name_count; i++) {
        if (d->places[i] >= 0) {
            columns[i][at] = checked_value(d, (uint32_t)d->places[i], arena);
        }
    }
    return DECODER_RECORD;
}

void named_decoder_to_json(struct decoder *decoder, struct slice row, struct buffer *into)
{
    struct named_decoder *d = of(decoder);
    const char *reason = d->split(d, row, d->values);
    check(reason == NULL);
    OWNED_ARENA arena = {0};
    (void)!buffer_append_byte(into, '{');
    bool is_first = true;
    for (uint32_t i = 0; i < d->field_count; i++) {
        struct slice name = d->fields[i].name;
        struct mill_cell cell = read_value(d, i, &arena);
        bool is_unused = (name.size == 0 || d->fields[i].is_unnamed) && d->values[i].text.size == 0;
        if ((cell.kind == MILL_EMPTY && !d->shows_nulls) || d->fields[i].is_hidden || is_unused) {
            continue;
        }
        if (!is_first) {
            (void)!buffer_append_byte(into, ',');
        }
        mill_json_string(into, name.data, name.size);
        (void)!buffer_append_byte(into, ':');
        if (cell.kind == MILL_EMPTY) {
            (void)!buffer_append_text(into, "null");
        } else {
            field_add_json(&d->fields[i], d->values[i].text, &cell, into);
        }
        is_first = false;
    }
    (void)!buffer_append_byte(into, '}');
}
