#include "pipeline/format/decimal_fields.h"

#include <float.h>
#include <math.h>
#include <string.h>

#include "base/limits.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/decimal.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/json/json_escape.h"
#include "pipeline/data/json/json_read.h"

#define TEXT_BYTES_MAX 256 /* of a name or a string with escapes; a longer one matches nothing */

static const struct field any_decimal = {.type = FIELD_DECIMAL};

/* A place in a record. The names that lead to it are the beginning of some field's path. */
struct place {
    struct slice path; /* empty: the record itself */
    bool is_decimal;
    bool has_decimals; /* inside of it */
};

static struct place enter(struct decimal_fields fields, struct slice path, struct slice name)
{
    struct place found = {0};
    size_t from = path.size == 0 ? 0 : path.size + 1;
    size_t end = from + name.size;
    for (uint32_t i = 0; i < fields.count && name.size > 0; i++) {
        struct slice own = fields.items[i].name;
        if (own.size < end || (own.size > end && own.data[end] != '.') ||
            (from > 0 &&
             (memcmp(own.data, path.data, path.size) != 0 || own.data[from - 1] != '.')) ||
            memcmp(own.data + from, name.data, name.size) != 0) {
            continue;
        }
        found.path = (struct slice){own.data, end};
        found.is_decimal = found.is_decimal || own.size == end;
        found.has_decimals = found.has_decimals || own.size > end;
    }
    return found;
}

/* --- texts --- */

/* The bytes of a string token. @param room  TEXT_BYTES_MAX  @return data is NULL if it is wrong */
static struct slice unquote(struct slice token, char *room)
{
    if (token.size < 2) {
        return (struct slice){NULL, 0};
    }
    struct slice inner = {token.data + 1, token.size - 2};
    if (memchr(inner.data, '\\', inner.size) == NULL) {
        return inner;
    }
    size_t size =
        inner.size > TEXT_BYTES_MAX ? SIZE_MAX : json_unescape(inner.data, inner.size, room);
    return size == SIZE_MAX ? (struct slice){NULL, 0} : (struct slice){room, size};
}

/* A string becomes the number that it has, or null. */
static void add_decimal(struct slice token, struct buffer *into)
{
    char room[TEXT_BYTES_MAX];
    struct slice text = token.data[0] == '"' ? unquote(token, room) : (struct slice){NULL, 0};
    struct mill_cell cell;
    if (text.data != NULL && field_read(&any_decimal, text, &cell) == NULL) {
        field_add_json(&any_decimal, text, &cell, into);
        return;
    }
    if (!slice_is(token, "null") && !json_is_marked(token.data)) {
        json_add_text(into, JSON_DECIMAL_MARK);
    }
    mill_json_raw(into, token.data, token.size);
}

static void add_marked(struct decimal_fields fields, struct place place, struct slice container,
                       struct buffer *into, uint32_t depth)
{
    struct mill_cursor c;
    const char *copied = container.data;
    bool is_open = depth <= LIMIT_JSON_DEPTH_MAX && mill_json_begin(&c, copied, container.size);
    for (struct json_item item; is_open && json_next_item(&c, &item) && item.value.size > 0;) {
        char room[TEXT_BYTES_MAX];
        struct place inner =
            item.name.size == 0 ? place : enter(fields, place.path, unquote(item.name, room));
        bool is_list = item.value.data[0] == '[';
        bool has_more = inner.has_decimals && (is_list || item.value.data[0] == '{');
        if (!inner.is_decimal && !has_more) {
            continue;
        }
        mill_json_raw(into, copied, (size_t)(item.value.data - copied));
        copied = item.value.data + item.value.size;
        if (has_more || is_list) {
            add_marked(fields, inner, item.value, into, depth + 1);
        } else {
            add_decimal(item.value, into);
        }
    }
    mill_json_raw(into, copied, (size_t)(container.data + container.size - copied));
}

void decimal_fields_mark(struct decimal_fields fields, struct slice json, struct buffer *into)
{
    add_marked(fields, (struct place){.has_decimals = true}, json, into, 1);
}

/* --- cells --- */

static struct mill_cell of_number(const struct mill_cell *number)
{
    struct mill_decimal d;
    uint32_t places = number->known / MILL_PLACE;
    if (number->kind == MILL_NUMBER && places > 0) {
        double units = number->num * (double)(int64_t)decimal_power(places);
        return (struct mill_cell){.kind = MILL_DECIMAL,
                                  .len = places,
                                  .i64 = (int64_t)(units + (units < 0 ? -0.5 : 0.5))};
    }
    if (number->known == 0 && mill_decimal_of(number, DBL_DECIMAL_DIG, &d)) {
        return decimal_cell(&d);
    }
    struct mill_cell near = *number; /* whoever reads it finds its text */
    near.known = MILL_MAY_NEED_TEXT | MILL_IS_DECIMAL;
    return near;
}

/* The numbers of a column mostly have as many places as the one before. @return false: not this */
static inline bool convert_like(struct mill_cell *cell, uint32_t places, double power)
{
    double scaled = cell->num * power;
    if (cell->kind != MILL_NUMBER || cell->known != 0 || !(fabs(scaled) < 1e15)) {
        return false;
    }
    int64_t units = (int64_t)(scaled + copysign(0.5, scaled));
    if ((double)units / power != cell->num || (places > 0 && units % 10 == 0)) {
        return false;
    }
    *cell = (struct mill_cell){.kind = MILL_DECIMAL, .len = places, .i64 = units};
    return true;
}

static struct mill_cell of_scalar(const struct mill_cell *cell)
{
    if (cell->kind == MILL_NUMBER || cell->kind == MILL_INT64 || cell->kind == MILL_UINT64) {
        return of_number(cell);
    }
    struct mill_cell read;
    if (cell->kind == MILL_STRING &&
        field_read(&any_decimal, (struct slice){cell->ptr, cell->len}, &read) == NULL) {
        read.known = read.kind == MILL_EMPTY ? 1 : read.known; /* as null */
        return read;
    }
    return cell->kind == MILL_EMPTY || cell->kind == MILL_BAD ? *cell : cell_bad("not a decimal");
}

void decimal_fields_convert(struct decimal_fields fields, struct slice name,
                            struct mill_cell *cells, uint32_t count, struct arena *arena)
{
    struct place place = enter(fields, (struct slice){NULL, 0}, name);
    OWNED_BUFFER marked = {.max = SIZE_MAX / 2};
    uint32_t places = 0;
    double power = 1;
    for (struct mill_cell *c = cells; place.path.size > 0 && c < cells + count; c++) {
        if (c->kind == MILL_LIST || (c->kind == MILL_RECORD && place.has_decimals)) {
            buffer_clear(&marked);
            add_marked(fields, place, (struct slice){c->ptr, c->len}, &marked, 1);
            c->ptr = arena_copy(arena, marked.data, marked.size);
            c->len = (uint32_t)marked.size;
        } else if (place.is_decimal && !convert_like(c, places, power)) {
            *c = of_scalar(c);
            places = c->kind == MILL_DECIMAL && c->len < DBL_DIG ? c->len : places;
            power = (double)(int64_t)decimal_power(places);
        }
    }
}
