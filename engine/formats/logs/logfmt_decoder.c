/*
 * format = "logfmt" (formats/logs/logfmt.h). Values are strings, unless the script gives their key
 * a type; a key that stands alone is true. As in JSON, the first of several pairs with one key
 * counts. A line without any = is not a record.
 */
#include <stdio.h>

#include "base/limits.h"
#include "formats/logs/logfmt.h"
#include "pipeline/data/json/json_finite.h"
#include "pipeline/format/format.h"

#define SHOWN_BYTES 60 /* of a key or a value, in a reason */

_Static_assert(LIMIT_FIELDS_MAX <= 64, "a bit for each wanted field");

struct logfmt_decoder {
    struct decoder base; /* first */
    const struct csv_options *options;
    char reason[256];
};

static struct logfmt_decoder *of(struct decoder *d)
{
    return (struct logfmt_decoder *)d;
}

static int shown(struct slice text)
{
    return (int)(text.size < SHOWN_BYTES ? text.size : SHOWN_BYTES);
}

static struct field field_of(const struct csv_options *o, struct slice key)
{
    int32_t i = field_find(o->types, o->type_count, key);
    return (struct field){
        .name = key, .type = i < 0 ? FIELD_STRING : o->types[i].type, .form = o->form};
}

/* @return NULL, or why the value is not of its type */
static const char *read_value(const struct field *field, const struct logfmt_pair *pair,
                              struct arena *arena, struct mill_cell *cell)
{
    struct slice text = pair->value;
    if (text.data == NULL) {
        bool is_flag = field->type == FIELD_STRING || field->type == FIELD_BOOLEAN;
        *cell = (struct mill_cell){.kind = is_flag ? MILL_BOOLEAN : MILL_EMPTY, .len = is_flag};
        return NULL;
    }
    if (pair->has_escapes) {
        char *plain = arena_alloc(arena, text.size);
        text = (struct slice){plain, logfmt_unescape(text, plain)};
    }
    *cell = (struct mill_cell){.kind = MILL_EMPTY};
    return field_read(field, text, cell);
}

static int32_t find_name(const struct decoder *d, struct slice key)
{
    for (uint32_t i = 0; i < d->name_count; i++) {
        if (slice_equal(d->names[i], key)) {
            return (int32_t)i;
        }
    }
    return -1;
}

static enum decoder_result read_row(struct decoder *decoder, struct slice row,
                                    struct mill_cell *const *columns, uint32_t at,
                                    struct arena *arena)
{
    struct logfmt_decoder *d = of(decoder);
    struct slice rest = row;
    struct logfmt_pair pair;
    const char *wrong = NULL;
    uint64_t found = 0;
    bool has_key = false;
    bool has_value = false;
    decoder->reason = d->reason;
    for (; logfmt_take(&rest, &pair, &wrong); has_key = true) {
        struct field field = field_of(d->options, pair.key);
        struct mill_cell cell = {.kind = MILL_EMPTY};
        int32_t i = find_name(decoder, pair.key);
        bool is_wanted = i >= 0 && (found >> i & 1) == 0;
        has_value = has_value || pair.value.data != NULL;
        if ((is_wanted || field.type != FIELD_STRING) &&
            (wrong = read_value(&field, &pair, arena, &cell)) != NULL) {
            snprintf(d->reason, sizeof d->reason, "%.*s: \"%.*s%s\" is %s", shown(pair.key),
                     pair.key.data, shown(pair.value), pair.value.data,
                     pair.value.size > SHOWN_BYTES ? "..." : "", wrong);
            return DECODER_BAD;
        }
        if (field.type != FIELD_STRING && cell.kind == MILL_EMPTY && json_is_infinity(pair.value)) {
            decoder->non_finite = JSON_INFINITY_IS_NIL;
        }
        if (is_wanted) {
            columns[i][at] = cell;
            found |= (uint64_t)1 << i;
        }
    }
    if (wrong != NULL) {
        snprintf(d->reason, sizeof d->reason, "not logfmt: at byte %zu, expected %s%s",
                 row.size - rest.size + 1, wrong,
                 row.data[0] == '{' ? "; format = \"json\" reads JSON" : "");
        return DECODER_BAD;
    }
    decoder->reason = "not logfmt: the line has no key=value";
    return has_value ? DECODER_RECORD : has_key ? DECODER_BAD : DECODER_NOTHING;
}

static void to_json(struct decoder *d, struct slice rest, struct buffer *into)
{
    OWNED_ARENA arena = {0};
    struct logfmt_pair pair;
    const char *wrong = NULL;
    const char *comma = "";
    (void)!buffer_append_byte(into, '{');
    while (logfmt_take(&rest, &pair, &wrong)) {
        struct field field = field_of(of(d)->options, pair.key);
        struct mill_cell cell;
        if (read_value(&field, &pair, &arena, &cell) == NULL && cell.kind != MILL_EMPTY) {
            (void)!buffer_append_text(into, comma);
            mill_json_string(into, pair.key.data, pair.key.size);
            (void)!buffer_append_byte(into, ':');
            field_add_json(&field, pair.value, &cell, into);
            comma = ",";
        }
    }
    (void)!buffer_append_byte(into, '}');
}

static void destroy(struct decoder *d)
{
    memory_free(d);
}

static struct decoder *create_decoder(const struct format_options *options)
{
    static const struct decoder_ops ops = {
        .read = read_row, .to_json = to_json, .destroy = destroy};
    struct logfmt_decoder *d = memory_zero(1, sizeof *d);
    d->base.ops = &ops;
    d->options = &options->csv;
    return &d->base;
}

const struct format_ops format_logfmt = {
    .name = "logfmt",
    .number = 6,
    .create_decoder = create_decoder,
};
