#include "pipeline/data/cell.h"

#include <math.h>
#include <string.h>

#include "base/check.h"
#include "pipeline/data/decimal.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/long_integer.h"
#include "pipeline/data/msgpack.h"

#define EXACT_INTEGER_MAX ((uint64_t)1 << 53)

/* Integers as mill_pack_number writes them. @return false for other heads and wider values */
static bool read_integer(const uint8_t *b, size_t size, double *v)
{
    uint8_t head = b[0];
    if (head <= 0x7f || head >= 0xe0) {
        *v = (int8_t)head;
        return size == 1;
    }
    bool is_signed = head >= 0xd0 && head <= 0xd3;
    if (!is_signed && !(head >= 0xcc && head <= 0xcf)) {
        return false;
    }
    size_t width = (size_t)1 << (head & 3);
    if (size != width + 1) {
        return false;
    }
    uint64_t bits = is_signed && (b[1] & 0x80) != 0 ? UINT64_MAX : 0;
    for (size_t i = 1; i <= width; i++) {
        bits = bits << 8 | b[i];
    }
    bool negative = is_signed && (int64_t)bits < 0;
    uint64_t magnitude = negative ? -bits : bits;
    *v = negative ? -(double)magnitude : (double)magnitude;
    return magnitude <= EXACT_INTEGER_MAX;
}

static bool read_string(const uint8_t *b, size_t size, struct mill_cell *cell)
{
    size_t head = (b[0] & 0xe0) == 0xa0 ? 1
                  : b[0] == 0xd9        ? 2
                  : b[0] == 0xda        ? 3
                  : b[0] == 0xdb        ? 5
                                        : 0;
    if (head == 0 || size < head) {
        return false;
    }
    *cell = cell_bytes(MILL_STRING, (struct slice){(const char *)b + head, size - head});
    return true;
}

__attribute__((noinline)) static struct mill_cell read_any(struct slice bytes)
{
    struct mill_cell cell = {.kind = MILL_EMPTY};
    if (bytes.size == 0) {
        return cell;
    }
    const uint8_t *b = (const uint8_t *)bytes.data;
    double v = 0;
    if (b[0] == 0xcb && bytes.size == 9) {
        return cell_number(bytes_get_double(b + 1));
    }
    if (read_integer(b, bytes.size, &v)) {
        return cell_number(v);
    }
    if (read_string(b, bytes.size, &cell)) {
        return cell;
    }
    struct slice record = msgpack_record(bytes);
    check(bytes.size <= UINT32_MAX);
    if (record.data != NULL) {
        return cell_bytes(MILL_RECORD, record);
    }
    return cell_bytes(MILL_PACKED, bytes);
}

/* Short strings and times are most of what is read. */
struct mill_cell cell_of_msgpack(struct slice bytes)
{
    const uint8_t *b = (const uint8_t *)bytes.data;
    if (bytes.size == 9 && b[0] == 0xcf && bytes_get_u64(b + 1) <= EXACT_INTEGER_MAX) {
        return cell_number((double)(int64_t)bytes_get_u64(b + 1));
    }
    if (bytes.size > 0 && (b[0] & 0xe0) == 0xa0) {
        return cell_bytes(MILL_STRING, slice_after(bytes, 1));
    }
    if (bytes.size > 1 && b[0] == 0xd9) {
        return cell_bytes(MILL_STRING, slice_after(bytes, 2));
    }
    return read_any(bytes);
}

/* A sum that has 64 bits. @param near  what a damaged one is */
static struct mill_cell read_sum(struct slice text, struct mill_cell near)
{
    struct mill_decimal d;
    if (!decimal_parse(text, &d)) {
        return near;
    }
    bool is_large = decimal_units(&d) > INT64_MAX;
    return (struct mill_cell){.kind = is_large ? MILL_UINT64 : MILL_INT64, .u64 = d.low};
}

/* @param packed  an extension that is not a record */
static struct mill_cell read_spelled(struct mill_cell packed)
{
    double v = 0;
    struct slice bytes = {packed.ptr, packed.len};
    struct slice text = msgpack_spelling(bytes, &v);
    if (text.data == NULL) {
        return packed;
    }
    struct mill_cell cell = isnan(v) ? (struct mill_cell){.kind = MILL_EMPTY} : cell_number(v);
    cell.known = MILL_MAY_NEED_TEXT;
    if (cell.kind == MILL_NUMBER && msgpack_is_decimal(bytes)) {
        cell.known |= MILL_IS_DECIMAL;
    } else if (cell.kind == MILL_NUMBER && long_integer_is(text)) {
        cell.known |= MILL_IS_LONG;
    } else if (cell.kind == MILL_NUMBER && msgpack_is_sum(bytes)) {
        return read_sum(text, cell);
    }
    return cell;
}

struct mill_cell cell_of_scalar(struct slice bytes)
{
    struct mill_cell cell = cell_of_msgpack(bytes);
    uint8_t head = cell.kind == MILL_PACKED ? (uint8_t)bytes.data[0] : 0;
    switch (head) {
    case 0xc0:
        return (struct mill_cell){.kind = MILL_EMPTY};
    case 0xc2:
    case 0xc3:
        return (struct mill_cell){.kind = MILL_BOOLEAN, .len = head == 0xc3};
    case 0xc4:
    case 0xc5:
    case 0xc6: { /* bin: head, size of 1, 2 or 4 bytes */
        size_t skip = 1 + ((size_t)1 << (head - 0xc4));
        return cell_bytes(MILL_STRING, slice_after(bytes, skip));
    }
    case 0xc7:
    case 0xc8:
    case 0xc9:
    case 0xd6:
    case 0xd8:
        return read_spelled(cell);
    case 0xca: {
        uint32_t bits = bytes_get_u32(bytes.data + 1);
        float v = 0;
        memcpy(&v, &bits, sizeof v);
        return cell_number((double)v);
    }
    case 0xcf:
    case 0xd3: {
        uint64_t v = bytes_get_u64(bytes.data + 1);
        bool is_large = head == 0xcf && v > INT64_MAX;
        return is_large ? (struct mill_cell){.kind = MILL_UINT64, .u64 = v}
                        : (struct mill_cell){.kind = MILL_INT64, .i64 = (int64_t)v};
    }
    default:
        return cell;
    }
}

struct slice cell_find(struct slice map, const char *name)
{
    uint32_t count = 0;
    size_t at = msgpack_map_header(map.data, map.size, &count);
    for (uint32_t i = 0; i < count && at > 0; i++) {
        struct mill_cell key = cell_of_msgpack(msgpack_next(map, &at));
        struct slice value = msgpack_next(map, &at);
        if (value.size == 0) {
            break;
        }
        if (key.kind == MILL_STRING && slice_is((struct slice){key.ptr, key.len}, name)) {
            return value;
        }
    }
    return (struct slice){NULL, 0};
}

bool cell_add_msgpack(const struct mill_cell *cell, struct buffer *into)
{
    switch ((enum mill_kind)cell->kind) {
    case MILL_NUMBER:
        mill_pack_number(into, cell->num);
        return true;
    case MILL_STRING:
        mill_pack_string(into, cell->ptr, cell->len);
        return true;
    case MILL_PACKED:
        (void)!buffer_append(into, cell->ptr, cell->len);
        return true;
    case MILL_BOOLEAN:
        mill_pack_boolean(into, cell->len != 0);
        return true;
    case MILL_INT64:
        mill_pack_int64(into, cell->i64);
        return true;
    case MILL_UINT64:
        mill_pack_uint64(into, cell->u64);
        return true;
    case MILL_RECORD:
        mill_pack_record(into, cell->ptr, cell->len);
        return true;
    case MILL_DECIMAL: {
        struct mill_decimal d = decimal_of_cell(cell);
        mill_pack_decimal(into, &d);
        return true;
    }
    case MILL_EMPTY:
    case MILL_BOXED:
    case MILL_LIST:
    case MILL_BAD:
        break;
    }
    return false;
}

void cell_add_json(const struct mill_cell *cell, struct buffer *into)
{
    size_t used = 0;
    bool is_added = true;
    switch ((enum mill_kind)cell->kind) {
    case MILL_NUMBER:
        is_added = mill_json_number(into, cell->num);
        break;
    case MILL_INT64:
        mill_json_int64(into, cell->i64);
        break;
    case MILL_UINT64:
        mill_json_uint64(into, cell->u64);
        break;
    case MILL_BOOLEAN:
        mill_json_boolean(into, cell->len != 0);
        break;
    case MILL_STRING:
        mill_json_string(into, cell->ptr, cell->len);
        break;
    case MILL_RECORD:
    case MILL_LIST:
        mill_json_raw(into, cell->ptr, cell->len);
        break;
    case MILL_DECIMAL: {
        struct mill_decimal d = decimal_of_cell(cell);
        mill_json_decimal(into, &d);
        break;
    }
    case MILL_PACKED:
        is_added = cell_msgpack_to_json((struct slice){cell->ptr, cell->len}, &used, into) == 0;
        break;
    case MILL_EMPTY:
    case MILL_BOXED:
    case MILL_BAD:
        is_added = false;
        break;
    }
    if (!is_added) {
        json_add_text(into, "null");
    }
}

/*
 * Names are strings in JSON. A key that is a container, which we never write, becomes "{...}" or
 * "[...]": its JSON inside a string would double its escapes at every level.
 */
static void add_name(struct slice bytes, size_t *at, struct buffer *into)
{
    size_t start = *at;
    struct msgpack_item name = msgpack_step(bytes, at);
    if (name.scalar.data == NULL) {
        *at = start;
        msgpack_next(bytes, at);
        json_add_text(into, name.is_map ? "\"{...}\"" : "\"[...]\"");
        return;
    }
    struct mill_cell cell = cell_of_scalar(name.scalar);
    size_t quotes = cell.kind != MILL_STRING;
    mill_json_raw(into, "\"", quotes);
    cell_add_json(&cell, into);
    mill_json_raw(into, "\"", quotes);
}

/*
 * Whether a value is a float such as 1.0. The engine packs whole numbers as integers, except -0.
 * Some libraries for JavaScript pack integers beyond 32 bits as floats, so those are not counted.
 */
static bool is_whole_float(const struct mill_cell *cell, struct slice packed)
{
    uint8_t head = (uint8_t)packed.data[0];
    return (head == 0xca || head == 0xcb) && fabs(cell->num) < 0x1p31 &&
           cell->num == floor(cell->num) && !(cell->num == 0 && signbit(cell->num));
}

static const char *name_non_finite(double v)
{
    return isnan(v) ? "\"NaN\"" : v > 0 ? "\"Infinity\"" : "\"-Infinity\"";
}

/* Adds the value at *at, and moves *at to its end. msgpack_scan has limited the depth. */
static void add_value(struct slice bytes, size_t *at, bool has_marks, struct buffer *into)
{
    struct msgpack_item item = msgpack_step(bytes, at);
    if (item.scalar.data != NULL) {
        struct mill_cell cell = cell_of_scalar(item.scalar);
        if (is_whole_float(&cell, item.scalar)) {
            cell_add_json(&cell, into);
            json_add_text(into, ".0");
        } else if (cell.known == 0 && has_marks && cell.kind == MILL_NUMBER &&
                   !isfinite(cell.num)) {
            json_add_text(into, name_non_finite(cell.num));
        } else if (cell.known == 0) {
            cell_add_json(&cell, into);
        } else {
            struct slice text = msgpack_spelling(item.scalar, &cell.num);
            if (has_marks && (cell.known & MILL_IS_DECIMAL) != 0) {
                json_add_text(into, JSON_DECIMAL_MARK);
            }
            mill_json_raw(into, text.data, text.size);
        }
        return;
    }
    mill_json_raw(into, item.is_map ? "{" : "[", 1);
    for (uint32_t i = 0; i < item.count; i++) {
        if (i > 0) {
            mill_json_raw(into, ",", 1);
        }
        if (item.is_map) {
            add_name(bytes, at, into);
            mill_json_raw(into, ":", 1);
        }
        add_value(bytes, at, has_marks, into);
    }
    mill_json_raw(into, item.is_map ? "}" : "]", 1);
}

void cell_scanned_to_json(struct slice value, struct buffer *into)
{
    size_t at = 0;
    add_value(value, &at, false, into);
}

int json_add_with_marks(struct slice value, struct buffer *into)
{
    size_t at = 0;
    size_t size = 0;
    int rc = msgpack_scan(value.data, value.size, &size);
    if (rc == 0) {
        add_value(value, &at, true, into);
    }
    return rc;
}

int cell_msgpack_to_json(struct slice bytes, size_t *used, struct buffer *into)
{
    int rc = msgpack_scan(bytes.data, bytes.size, used);
    if (rc == 0) {
        cell_scanned_to_json((struct slice){bytes.data, *used}, into);
    }
    return rc;
}

bool cell_equals(const struct mill_cell *a, const struct mill_cell *b)
{
    if (a->kind != b->kind) {
        return false;
    }
    if (a->kind == MILL_NUMBER) {
        return double_bits(a->num) == double_bits(b->num);
    }
    if (a->kind == MILL_INT64 || a->kind == MILL_UINT64) {
        return a->u64 == b->u64;
    }
    if (!cell_has_bytes(a)) {
        return a->kind != MILL_BOOLEAN || a->len == b->len;
    }
    return a->len == b->len && memcmp(a->ptr, b->ptr, a->len) == 0;
}
