#include "formats/avro/avro_write.h"

#include <ctype.h>
#include <math.h>

#include "base/hex.h"
#include "base/limits.h"
#include "formats/avro/decimal.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_escape.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/time/civil.h"
#include "pipeline/data/time/timestamp.h"
#include "pipeline/data/varint.h"

#define SHOWN_BYTES 60
/* Unions within unions can take exponential time to try, so the bytes looked at are limited. */
#define EFFORT_BASE     (16 * MIB)
#define EFFORT_PER_BYTE 1024

/*
 * Branches of unions fail all the time, so a failure is only noted, and turned into a message at
 * the end.
 */
struct misfit {
    const struct avro_type *type;
    const char *field; /**< the innermost field; NULL: the value is not in a record */
    struct slice json; /**< empty: the field is missing */
    bool is_extra;     /**< `json` is a name that the record does not have */
    uint32_t depth;
};

/* What writing did to a value, from least to most. */
enum change {
    CHANGE_NONE,
    CHANGE_FORM,   /**< 1.0 as an integer, 1 as a double, a date as text, a field was filled in */
    CHANGE_ROUNDED /**< digits were lost */
};

struct writing {
    struct buffer *out;
    struct arena *scratch;
    const char *field;
    bool is_default; /**< defaults know no logical types, and have bytes as characters */
    uint32_t depth;
    int64_t effort_left;
    bool is_choosing; /**< between branches, so `change` counts */
    enum change change;
    struct misfit misfit;
};

static bool write_value(struct writing *w, const struct avro_type *type, struct slice json);

/* Note a failure. The deepest failure is kept, since it explains most. @return false */
static bool note_misfit(struct writing *w, const struct avro_type *type, struct slice json,
                        bool is_extra)
{
    if (w->depth >= w->misfit.depth) {
        w->misfit = (struct misfit){type, w->field, json, is_extra, w->depth};
    }
    return false;
}

static void note_change(struct writing *w, bool is_changed, enum change change)
{
    w->change = is_changed && change > w->change ? change : w->change;
}

static bool add(struct writing *w, const void *bytes, size_t size)
{
    return buffer_append(w->out, bytes, size) == 0;
}

static bool add_long(struct writing *w, int64_t v)
{
    return varint_append(w->out, varint_zigzag(v)) == 0;
}

static bool add_bytes(struct writing *w, const struct avro_type *type, const void *bytes,
                      size_t size)
{
    bool fits = type->kind == AVRO_FIXED ? size == type->size : add_long(w, (int64_t)size);
    return fits && add(w, bytes, size);
}

/* @param text  out; valid until the next call */
static bool get_string(struct writing *w, struct slice json, struct slice *text)
{
    arena_reset(w->scratch);
    struct mill_cell cell = json_cell(json, w->scratch);
    *text = cell.kind == MILL_STRING ? (struct slice){cell.ptr, cell.len} : (struct slice){"", 0};
    return cell.kind == MILL_STRING;
}

static bool means(struct slice json, struct slice text)
{
    return json.size >= text.size + 2 && *json.data == '"' &&
           json_means(json.data + 1, json.size - 2, text);
}

/* --- numbers --- */

static bool get_whole(struct slice json, int64_t *v)
{
    struct mill_cell cell = json_plain_cell(json);
    if (cell.kind == MILL_NUMBER && fabs(cell.num) < 0x1p63) {
        *v = (int64_t)cell.num;
        return cell.num == (double)*v;
    }
    *v = cell.i64;
    return cell.kind == MILL_INT64;
}

static bool is_spelled_whole(struct slice json)
{
    size_t at = json.size > 0 && *json.data == '-';
    while (at < json.size && isdigit((uint8_t)json.data[at])) {
        at++;
    }
    return at == json.size;
}

/* Returns the digits of a time's fraction after those of the milliseconds. */
static struct slice below_ms(struct slice text)
{
    for (size_t i = 3; i < text.size; i++) {
        if ((text.data[i] == '.' || text.data[i] == ',') && text.data[i - 3] == ':') {
            size_t end = i + 1;
            while (end < text.size && isdigit((uint8_t)text.data[end])) {
                end++;
            }
            return end > i + 4 ? (struct slice){text.data + i + 4, end - i - 4} : (struct slice){0};
        }
    }
    return (struct slice){0};
}

static bool get_text_time(struct writing *w, const struct avro_type *type, struct slice text,
                          int64_t *v)
{
    bool fits = timestamp_read(text, &(struct mill_time_form){0}, v) == NULL;
    struct slice rest = below_ms(text);
    for (size_t i = 0; i < type->scale && fits; i++) {
        fits = !__builtin_mul_overflow(*v, 10, v) &&
               !__builtin_add_overflow(*v, i < rest.size ? rest.data[i] - '0' : 0, v);
    }
    for (size_t i = type->scale; i < rest.size; i++) {
        note_change(w, rest.data[i] != '0', CHANGE_ROUNDED);
    }
    note_change(w, true, CHANGE_FORM);
    return fits;
}

/* Convert milliseconds, or a date as text, to the type's unit. */
static bool get_time(struct writing *w, const struct avro_type *type, struct slice json, int64_t *v)
{
    struct slice text;
    bool fits = false;
    if (type->meaning != AVRO_TIME && get_string(w, json, &text)) {
        fits = get_text_time(w, type, text, v);
    } else {
        uint8_t integer[sizeof *v] = {0};
        fits = decimal_read(json, type->scale, integer, sizeof integer) >= 0;
        *v = (int64_t)bytes_get_u64(integer);
        note_change(w, fits && w->is_choosing && decimal_rounds(json, type->scale), CHANGE_ROUNDED);
    }
    if (type->meaning == AVRO_DATE) {
        note_change(w, *v % CIVIL_DAY_MS != 0, CHANGE_ROUNDED);
        *v = *v / CIVIL_DAY_MS - (*v % CIVIL_DAY_MS < 0);
    }
    return fits;
}

static bool write_integer(struct writing *w, const struct avro_type *type, struct slice json)
{
    int64_t v = 0;
    bool is_plain = type->meaning == AVRO_PLAIN || w->is_default;
    bool fits = is_plain ? get_whole(json, &v) : get_time(w, type, json, &v);
    note_change(w, w->is_choosing && is_plain && !is_spelled_whole(json), CHANGE_FORM);
    return fits && (type->kind == AVRO_LONG || v == (int32_t)v) && add_long(w, v);
}

static bool get_double(struct slice json, double *v)
{
    struct mill_cell cell = json_plain_cell(json);
    if (cell.kind == MILL_NUMBER) {
        *v = cell.num;
    } else if (cell.kind == MILL_INT64 || cell.kind == MILL_UINT64) {
        *v = cell.kind == MILL_INT64 ? (double)cell.i64 : (double)cell.u64;
    } else if (slice_is(json, "\"Infinity\"") || slice_is(json, "\"-Infinity\"")) {
        *v = json.data[1] == '-' ? -HUGE_VAL : HUGE_VAL;
    } else {
        *v = (double)NAN;
        return slice_is(json, "\"NaN\"");
    }
    return true;
}

static void note_float(struct writing *w, struct slice json, double written)
{
    struct mill_cell cell = json_plain_cell(json);
    long double meant = cell.kind == MILL_NUMBER  ? (long double)cell.num
                        : cell.kind == MILL_INT64 ? (long double)cell.i64
                                                  : (long double)cell.u64;
    note_change(w, *json.data == '"' || is_spelled_whole(json), CHANGE_FORM);
    note_change(w, *json.data != '"' && meant != (long double)written, CHANGE_ROUNDED);
}

static bool write_float(struct writing *w, const struct avro_type *type, struct slice json)
{
    double wide = 0;
    if (!get_double(json, &wide)) {
        return false;
    }
    float narrow = (float)wide;
    if (w->is_choosing) {
        note_float(w, json, type->kind == AVRO_DOUBLE ? wide : (double)narrow);
    }
    if (type->kind == AVRO_DOUBLE) {
        return add(w, &wide, sizeof wide);
    }
    return (!isinf(narrow) || isinf(wide)) && add(w, &narrow, sizeof narrow);
}

static bool write_decimal(struct writing *w, const struct avro_type *type, struct slice json)
{
    uint8_t integer[DECIMAL_BYTES_MAX];
    size_t size = type->kind == AVRO_FIXED ? type->size : type->precision / 2 + 1;
    size = size < sizeof integer ? size : sizeof integer;
    struct slice text;
    bool is_text = get_string(w, json, &text);
    struct slice number = is_text ? text : json;
    int digits = decimal_read(number, type->scale, integer, size);
    if (digits < 0 || (uint32_t)digits > type->precision) {
        return false;
    }
    note_change(w, is_text, CHANGE_FORM);
    note_change(w, w->is_choosing && decimal_rounds(number, type->scale), CHANGE_ROUNDED);
    const uint8_t *at = integer;
    while (type->kind == AVRO_BYTES && size > 1 && at[0] == (at[1] < 0x80 ? 0 : 0xff)) {
        at++; /* this byte only repeats the sign */
        size--;
    }
    return add_bytes(w, type, at, size);
}

/* --- strings --- */

/*
 * Convert characters up to U+00FF to one byte each.
 * @return the size; SIZE_MAX if the text has a higher character
 */
static size_t read_latin1(struct slice text, uint8_t *into)
{
    size_t size = 0;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = (uint8_t)text.data[i];
        if (c >= 0x80 && (c > 0xc3 || ++i == text.size)) {
            return SIZE_MAX;
        }
        into[size++] = (uint8_t)(c < 0x80 ? c : c << 6 | (text.data[i] & 0x3f));
    }
    return size;
}

static bool read_uuid(struct slice text, uint8_t *into)
{
    static const char form[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
    bool fits = text.size == sizeof form - 1;
    for (size_t i = 0, count = 0; i < text.size && fits; i++) {
        int digit = hex_digit(text.data[i]);
        fits = form[i] == '-' ? text.data[i] == '-' : digit >= 0;
        if (digit >= 0) {
            into[count / 2] = (uint8_t)(count % 2 == 0 ? digit << 4 : into[count / 2] | digit);
            count++;
        }
    }
    return fits;
}

static bool write_bytes(struct writing *w, const struct avro_type *type, struct slice json)
{
    if (type->meaning == AVRO_DECIMAL && !w->is_default) {
        return write_decimal(w, type, json);
    }
    struct slice text;
    if (!get_string(w, json, &text)) {
        return false;
    }
    uint8_t *bytes = arena_alloc(w->scratch, text.size + 1);
    if (type->meaning == AVRO_UUID && read_uuid(text, bytes)) {
        return add(w, bytes, AVRO_UUID_BYTES);
    }
    size_t size =
        w->is_default ? read_latin1(text, bytes) : json_read_base64(text.data, text.size, bytes);
    return size != SIZE_MAX && add_bytes(w, type, bytes, size);
}

static bool write_string(struct writing *w, struct slice json)
{
    struct slice text;
    return get_string(w, json, &text) && add_long(w, (int64_t)text.size) &&
           add(w, text.data, text.size);
}

/* @return the index of a symbol or a field, or -1 */
static int64_t find_member(const struct avro_type *type, struct slice name)
{
    for (uint32_t i = 0; i < type->count; i++) {
        if (means(name, type->members[i].name)) {
            return i;
        }
    }
    return -1;
}

static bool write_enum(struct writing *w, const struct avro_type *type, struct slice json)
{
    int64_t index = find_member(type, json);
    return index >= 0 && add_long(w, index);
}

/* --- values within values --- */

static uint32_t count_kind(const struct avro_type *type, enum avro_kind kind)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < type->count; i++) {
        count += type->members[i].type->kind == kind;
    }
    return count;
}

/* A full name wins over a name without its namespace. @return the index of a branch, or -1 */
static int64_t find_branch(const struct avro_type *type, struct slice name)
{
    int64_t found = -1;
    for (uint32_t i = 0; i < type->count; i++) {
        const char *full = type->members[i].type->name;
        const char *dot = strrchr(full, '.');
        if (means(name, slice_of(full))) {
            return i;
        }
        if (found < 0 && dot != NULL && means(name, (struct slice){dot + 1, strlen(dot + 1)})) {
            found = i;
        }
    }
    return found;
}

/* Each branch is written after the best branch so far, and replaces that branch if it is better. */
static bool write_best_branch(struct writing *w, const struct avro_type *type, struct slice json,
                              bool takes_records)
{
    size_t start = w->out->size;
    size_t end = start;
    enum change outer = w->change;
    enum change best = CHANGE_ROUNDED;
    for (uint32_t i = 0; i < type->count && best != CHANGE_NONE && !w->out->failed; i++) {
        const struct avro_type *branch = type->members[i].type;
        w->change = CHANGE_NONE;
        bool fits = (takes_records || branch->kind != AVRO_RECORD) && add_long(w, i) &&
                    write_value(w, branch, json);
        if (fits && (end == start || w->change < best)) {
            memmove(w->out->data + start, w->out->data + end, w->out->size - end);
            end = start + w->out->size - end;
            best = w->change;
        }
        w->out->size = end;
    }
    w->change = best > outer ? best : outer;
    return end > start && !w->out->failed && w->effort_left > 0;
}

static bool write_branch(struct writing *w, const struct avro_type *type, struct slice json)
{
    bool may_be_named = json.size > 0 && *json.data == '{' && !w->is_default;
    struct slice name = may_be_named ? json_member_text(json, AVRO_BRANCH) : (struct slice){0};
    int64_t index = name.size > 0 ? find_branch(type, name) : -1;
    const struct avro_type *branch = index >= 0 ? type->members[index].type : NULL;
    if (branch != NULL && branch->kind != AVRO_RECORD) {
        struct slice value = json_member_text(json, "value");
        if (value.size > 0 && json_count(json) == 2) {
            return add_long(w, index) && write_value(w, branch, value);
        }
    } else if (branch != NULL) {
        return add_long(w, index) && write_value(w, branch, json);
    }
    /* An object that names an unknown branch must not be taken for one of several record types. */
    return write_best_branch(w, type, json, name.size == 0 || count_kind(type, AVRO_RECORD) == 1);
}

static bool write_union(struct writing *w, const struct avro_type *type, struct slice json)
{
    struct misfit before = w->misfit;
    bool was_choosing = w->is_choosing;
    bool is_choice = type->count - count_kind(type, AVRO_NULL) > 1;
    w->is_choosing |= is_choice;
    bool fits = is_choice ? write_branch(w, type, json) : write_best_branch(w, type, json, true);
    w->is_choosing = was_choosing;
    w->misfit = fits ? before : w->misfit;
    return fits;
}

/* @param json  empty if the field is missing */
static bool write_field(struct writing *w, const struct avro_member *field, struct slice json)
{
    const char *outer = w->field;
    bool was_default = w->is_default;
    w->field = field->name.data;
    w->is_default |= json.size == 0;
    note_change(w, json.size == 0, CHANGE_FORM);
    bool fits = write_value(w, field->type, json.size > 0 ? json : field->fallback);
    w->field = outer;
    w->is_default = was_default;
    return fits;
}

static bool has_only_fields_of(struct writing *w, const struct avro_type *type,
                               struct mill_cursor rest)
{
    for (struct json_item item; json_next_item(&rest, &item);) {
        if (find_member(type, item.name) < 0 &&
            !means(item.name, (struct slice){AVRO_BRANCH, sizeof AVRO_BRANCH - 1})) {
            return note_misfit(w, type, item.name, true);
        }
    }
    return true;
}

/* Members that come in the order of the fields need no search. */
static bool write_fields(struct writing *w, const struct avro_type *type, struct slice json)
{
    struct mill_cursor rest;
    mill_json_begin(&rest, json.data, json.size);
    bool fits = true;
    for (uint32_t i = 0; i < type->count && fits; i++) {
        const struct avro_member *field = &type->members[i];
        struct mill_cursor next = rest;
        struct json_item item;
        if (json_next_item(&next, &item) && means(item.name, field->name)) {
            rest = next;
        } else {
            item.value = json_member_text(json, field->name.data);
        }
        fits = write_field(w, field, item.value);
    }
    return has_only_fields_of(w, type, rest) && fits; /* a misspelled name explains a missing one */
}

static bool write_elements(struct writing *w, const struct avro_type *type, struct slice json)
{
    uint32_t count = json_count(json);
    note_change(w, count == 0 && type->kind == AVRO_MAP && *json.data == '[', CHANGE_FORM);
    bool fits = count == 0 || add_long(w, count);
    struct mill_cursor c;
    struct json_item item;
    for (mill_json_begin(&c, json.data, json.size); fits && json_next_item(&c, &item);) {
        fits = (type->kind == AVRO_ARRAY || write_string(w, item.name)) &&
               write_value(w, type->element, item.value);
    }
    return fits && add_long(w, 0);
}

static bool write_container(struct writing *w, const struct avro_type *type, struct slice json)
{
    bool is_empty_table = slice_is(json, "[]"); /* Lua cannot tell [] from {} */
    bool has_shape = json.size > 0 && *json.data == (type->kind == AVRO_ARRAY ? '[' : '{');
    if (!(has_shape || is_empty_table) || w->depth == LIMIT_JSON_DEPTH_MAX) {
        return false;
    }
    w->depth++;
    bool fits =
        type->kind == AVRO_RECORD ? write_fields(w, type, json) : write_elements(w, type, json);
    w->depth--;
    return fits;
}

static bool write_by_kind(struct writing *w, const struct avro_type *type, struct slice json)
{
    switch (type->kind) {
    case AVRO_NULL:
        return json.size == 0 || slice_is(json, "null");
    case AVRO_BOOLEAN:
        return slice_is(json, "true") ? add(w, "\1", 1)
                                      : slice_is(json, "false") && add(w, "\0", 1);
    case AVRO_INT:
    case AVRO_LONG:
        return write_integer(w, type, json);
    case AVRO_FLOAT:
    case AVRO_DOUBLE:
        return write_float(w, type, json);
    case AVRO_BYTES:
    case AVRO_FIXED:
        return write_bytes(w, type, json);
    case AVRO_STRING:
        return write_string(w, json);
    case AVRO_ENUM:
        return write_enum(w, type, json);
    case AVRO_UNION:
        return write_union(w, type, json);
    case AVRO_RECORD:
    case AVRO_ARRAY:
    case AVRO_MAP:
        return write_container(w, type, json);
    }
    return false;
}

static bool write_value(struct writing *w, const struct avro_type *type, struct slice json)
{
    w->effort_left -= (int64_t)json.size + 1;
    return (w->effort_left > 0 && write_by_kind(w, type, json)) ||
           note_misfit(w, type, json, false);
}

/* --- messages --- */

static void describe(const struct avro_type *type, struct buffer *text)
{
    if (type->kind == AVRO_UNION) {
        for (uint32_t i = 0; i < type->count; i++) {
            json_add_text(text, i > 0 ? " or " : "");
            describe(type->members[i].type, text);
        }
        return;
    }
    json_add_text(text, type->name);
    if (type->meaning == AVRO_DECIMAL) {
        (void)!buffer_printf(text, "(%u, %u)", type->precision, type->scale);
    } else if (type->meaning == AVRO_UUID) {
        json_add_text(text, ", a UUID");
    } else if (type->kind == AVRO_BYTES || type->kind == AVRO_FIXED) {
        json_add_text(text, " in base64");
    }
}

static int explain(const struct misfit *m, struct error *e)
{
    int shown = m->json.size < SHOWN_BYTES ? (int)m->json.size : SHOWN_BYTES;
    const char *field = m->field != NULL ? m->field : "it";
    if (m->is_extra) {
        return error_set(e, MILL_EINVAL, "%s has no field %.*s", m->type->name, shown,
                         m->json.data);
    }
    if (m->json.size == 0) {
        return error_set(e, MILL_EINVAL, "%s is missing, and has no default", field);
    }
    OWNED_BUFFER wanted = {.max = ERROR_MESSAGE_BYTES_MAX};
    json_add_text(&wanted, "the type ");
    describe(m->type, &wanted);
    return error_set(e, MILL_EINVAL, "%s needs %.*s, not %.*s%s", field, (int)wanted.size,
                     wanted.data, shown, m->json.data, m->json.size > SHOWN_BYTES ? "..." : "");
}

int avro_write(const struct avro_type *type, struct slice json, struct buffer *out,
               struct arena *scratch, struct error *e)
{
    struct writing w = {.out = out, .scratch = scratch, .misfit.type = type};
    w.effort_left = (int64_t)(EFFORT_BASE + EFFORT_PER_BYTE * json.size);
    if (write_value(&w, type, json_trim(json))) {
        return 0;
    }
    if (out->failed || w.effort_left <= 0) {
        return error_set(e, MILL_EINVAL,
                         out->failed ? "it is too large"
                                     : "its unions have too many branches to try");
    }
    return explain(&w.misfit, e);
}
