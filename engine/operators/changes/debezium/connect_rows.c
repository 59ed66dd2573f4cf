#include "operators/changes/debezium/connect_rows.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

#include "base/hex.h"
#include "operators/changes/debezium/connect_times.h"
#include "operators/changes/debezium/placeholders.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/json/json_number.h"
#include "pipeline/data/json/json_read.h"

#define UNITS_BYTES_MAX  8192 /* the time grows with the square */
#define SCALE_MAX        16383
#define COLUMN_SCALE_MAX 1000 /* Debezium takes PostgreSQL's scale -2 for 2046 */
#define LIMB             1000000000
#define LIMB_DIGITS      9
#define DIMENSIONS_MAX   6

struct converter {
    struct buffer *into;
    struct buffer *scratch;
    const struct mill_connect_column *column;
};

static void add(struct converter *c, const char *bytes, size_t size)
{
    (void)!buffer_append(c->into, bytes, size);
}

/* Leave the bytes of a base64 string in the scratch buffer. */
static bool read_base64(struct converter *c, struct slice value)
{
    struct mill_cell text = json_value_cell(value, c->scratch);
    if (text.kind != MILL_STRING) {
        return false;
    }
    OWNED char *copy = text.ptr != value.data + 1 ? memory_copy(text.ptr, text.len) : NULL;
    buffer_clear(c->scratch);
    if (buffer_reserve(c->scratch, text.len + 1) != 0) {
        return false;
    }
    size_t size =
        json_read_base64(copy != NULL ? copy : text.ptr, text.len, (uint8_t *)c->scratch->data);
    c->scratch->size = size == SIZE_MAX ? 0 : size;
    return size != SIZE_MAX;
}

/* --- decimals --- */

/* @param bytes  big-endian, in two's complement  @return the count of limbs, the lowest first */
static size_t to_limbs(struct slice bytes, bool is_negative, uint32_t *limbs)
{
    size_t count = 0;
    for (size_t at = 0; at < bytes.size; at++) {
        uint8_t byte = (uint8_t)bytes.data[at];
        uint64_t carry = is_negative ? UINT8_MAX - byte + (at + 1 == bytes.size ? 1u : 0u) : byte;
        for (size_t i = 0; i < count || carry > 0; i++) {
            carry += i < count ? (uint64_t)limbs[i] << 8 : 0;
            limbs[i] = (uint32_t)(carry % LIMB);
            carry /= LIMB;
            count += i == count;
        }
    }
    return count;
}

/* @param place  0 for the last digit */
static char digit_at(const uint32_t *limbs, size_t count, int64_t place)
{
    static const uint32_t powers[] = {1,      10,      100,      1000,     10000,
                                      100000, 1000000, 10000000, 100000000};
    bool is_there = place >= 0 && (size_t)place / LIMB_DIGITS < count;
    return (char)('0' +
                  (is_there ? limbs[place / LIMB_DIGITS] / powers[place % LIMB_DIGITS] % 10 : 0));
}

static bool add_units(struct converter *c, struct slice base64, int64_t scale, bool has_fraction)
{
    if (!read_base64(c, base64) || c->scratch->size == 0 || c->scratch->size > UNITS_BYTES_MAX ||
        scale > SCALE_MAX || scale < -SCALE_MAX) {
        return false;
    }
    uint32_t limbs[UNITS_BYTES_MAX / 3];
    bool is_negative = (uint8_t)c->scratch->data[0] > INT8_MAX;
    size_t count = to_limbs(buffer_slice(c->scratch), is_negative, limbs);
    scale = count == 0 && scale < 0 ? 0 : scale;
    int64_t first = (int64_t)(count * LIMB_DIGITS);
    while (first > scale && digit_at(limbs, count, first) == '0') {
        first--;
    }
    int64_t last = scale < 0 || !has_fraction ? scale : 0;
    json_add_text(c->into, is_negative ? JSON_DECIMAL_MARK "-" : JSON_DECIMAL_MARK);
    for (int64_t place = first > scale ? first : scale; place >= last; place--) {
        (void)!buffer_append_byte(c->into, (uint8_t)digit_at(limbs, count, place));
        if (place == scale && place > last) {
            add(c, ".", 1);
        }
    }
    return true;
}

/* Avro's reader drops the zeros at the end of a fraction. */
static bool add_number(struct converter *c, struct slice number, int64_t scale)
{
    if (number.size == 0 || json_number_size(number) != number.size) {
        return false;
    }
    const char *point = memchr(number.data, '.', number.size);
    int64_t places = point == NULL ? 0 : number.data + number.size - point - 1;
    json_add_text(c->into, JSON_DECIMAL_MARK);
    add(c, number.data, number.size);
    bool has_exponent = slice_count(number, 'e') + slice_count(number, 'E') > 0;
    for (; !has_exponent && scale <= COLUMN_SCALE_MAX && places < scale; places++) {
        json_add_text(c->into, places == 0 ? ".0" : "0");
    }
    return true;
}

static bool add_decimal(struct converter *c, struct slice value)
{
    int64_t scale = c->column->measure;
    if (value.data[0] == '"') {
        return add_units(c, value, scale, scale <= COLUMN_SCALE_MAX);
    }
    if (value.data[0] != '{') {
        return add_number(c, value, scale);
    }
    struct mill_cell own = json_member(value, "scale", c->scratch);
    struct slice units = json_member_text(value, "value");
    return own.kind == MILL_NUMBER && fabs(own.num) <= SCALE_MAX && units.size > 0 &&
           add_units(c, units, (int64_t)own.num, true);
}

static bool add_decimal_text(struct converter *c, struct slice value)
{
    static const char *const specials[][2] = {{"\"NAN\"", "\"NaN\""},
                                              {"\"POSITIVE_INFINITY\"", "\"Infinity\""},
                                              {"\"NEGATIVE_INFINITY\"", "\"-Infinity\""}};
    for (size_t i = 0; i < sizeof specials / sizeof *specials; i++) {
        if (slice_is(value, specials[i][0]) || slice_is(value, specials[i][1])) {
            json_add_text(c->into, specials[i][1]);
            return true;
        }
    }
    bool is_quoted = value.data[0] == '"' && value.size >= 2;
    return add_number(c, is_quoted ? (struct slice){value.data + 1, value.size - 2} : value, 0);
}

/* --- other types --- */

static bool add_bytes(struct converter *c, struct slice value)
{
    if (!read_base64(c, value)) {
        return false;
    }
    json_add_text(c->into, "\"\\\\x");
    if (buffer_reserve(c->into, 2 * c->scratch->size) == 0) {
        hex_put(c->into->data + c->into->size, c->scratch->data, c->scratch->size);
        c->into->size += 2 * c->scratch->size;
    }
    add(c, "\"", 1);
    return true;
}

static bool has_bit(struct slice bytes, size_t bit)
{
    return bit / 8 < bytes.size && ((uint8_t)bytes.data[bit / 8] >> bit % 8 & 1) != 0;
}

/* Bits of varying length come without the zeros at their beginning. */
static bool add_bits(struct converter *c, struct slice value)
{
    if (!read_base64(c, value)) {
        return false;
    }
    struct slice bytes = buffer_slice(c->scratch);
    size_t least = c->column->measure > 0 ? (size_t)c->column->measure : 1;
    size_t count = 8 * bytes.size > least ? 8 * bytes.size : least;
    while (count > least && !has_bit(bytes, count - 1)) {
        count--;
    }
    add(c, "\"", 1);
    while (count > 0 && !c->into->failed) {
        add(c, has_bit(bytes, --count) ? "1" : "0", 1);
    }
    add(c, "\"", 1);
    return true;
}

static bool add_boolean(struct converter *c, struct slice value)
{
    struct mill_cell cell = json_plain_cell(value);
    if (cell.kind != MILL_NUMBER && cell.kind != MILL_BOOLEAN) {
        return false;
    }
    mill_json_boolean(c->into, cell.kind == MILL_NUMBER ? cell.num != 0 : cell.len != 0);
    return true;
}

/* Blanks go, since they may be line ends, or look like the mark of a decimal. For a NOT NULL column
 * without a value, Debezium sends an empty text. */
static bool add_json(struct converter *c, struct slice value)
{
    struct mill_cell cell = json_value_cell(value, c->scratch);
    if (cell.kind != MILL_STRING || cell.len == 0) {
        add(c, value.data, value.size);
        return true;
    }
    struct slice text = {cell.ptr, cell.len};
    if (!json_is_valid_within(text, 2 + DIMENSIONS_MAX)) {
        return false;
    }
    if (buffer_reserve(c->into, text.size) != 0) {
        return true;
    }
    bool is_quoted = false;
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] == '\\') {
            c->into->data[c->into->size++] = text.data[i++];
        } else if (text.data[i] == '"') {
            is_quoted = !is_quoted;
        } else if (!is_quoted && (uint8_t)text.data[i] <= ' ') {
            continue;
        }
        c->into->data[c->into->size++] = text.data[i];
    }
    return true;
}

static bool add_point(struct converter *c, struct slice value)
{
    struct mill_cell x = json_member(value, "x", c->scratch);
    struct mill_cell y = json_member(value, "y", c->scratch);
    if (x.kind != MILL_NUMBER || y.kind != MILL_NUMBER) {
        add(c, value.data, value.size); /* a NaN is a string */
        return true;
    }
    add(c, "\"(", 2);
    (void)mill_json_number(c->into, x.num);
    add(c, ",", 1);
    (void)mill_json_number(c->into, y.num);
    add(c, ")\"", 2);
    return true;
}

static bool add_unpadded(struct converter *c, struct slice value)
{
    size_t size = value.size - 1;
    if (value.data[0] != '"' || size == 0) {
        return false;
    }
    while (value.data[size - 1] == ' ') {
        size--;
    }
    add(c, value.data, size);
    add(c, "\"", 1);
    return true;
}

static bool add_unsigned(struct converter *c, struct slice value)
{
    if (value.data[0] != '-') {
        add(c, value.data, value.size);
        return true;
    }
    char *end = NULL;
    uint64_t bits = (uint64_t)strtoll(value.data, &end, 10); /* the row goes on after the value */
    return end == value.data + value.size && buffer_printf(c->into, "%" PRIu64, bits) == 0;
}

/* --- rows --- */

/* @return false: nothing is appended */
static bool add_scalar(struct converter *c, struct slice value)
{
    switch ((enum mill_connect_form)c->column->form) {
    case MILL_CONNECT_TIME:
        return connect_time_add(c->into, (enum connect_time)c->column->time, c->column->measure,
                                value);
    case MILL_CONNECT_DECIMAL:
        return add_decimal(c, value);
    case MILL_CONNECT_DECIMAL_TEXT:
        return add_decimal_text(c, value);
    case MILL_CONNECT_BYTES:
        return add_bytes(c, value);
    case MILL_CONNECT_BITS:
        return add_bits(c, value);
    case MILL_CONNECT_BOOLEAN:
        return add_boolean(c, value);
    case MILL_CONNECT_JSON:
        return add_json(c, value);
    case MILL_CONNECT_POINT:
        return add_point(c, value);
    case MILL_CONNECT_PADDED:
        return add_unpadded(c, value);
    case MILL_CONNECT_UNSIGNED:
        return add_unsigned(c, value);
    case MILL_CONNECT_PLAIN:
        break;
    }
    return false;
}

/* @return whether it fits its type */
static bool add_value(struct converter *c, struct slice value, uint32_t depth)
{
    bool is_null = value.size == 0 || value.data[0] == 'n';
    if (is_null || value.data[0] != '[' || depth == DIMENSIONS_MAX) {
        bool is_added = !is_null && add_scalar(c, value);
        add(c, value.data, is_added ? 0 : value.size);
        return is_added || is_null;
    }
    struct mill_cursor list;
    bool fits = mill_json_begin(&list, value.data, value.size);
    add(c, "[", 1);
    size_t start = c->into->size;
    for (struct json_item item; json_next_item(&list, &item);) {
        add(c, ",", c->into->size > start);
        fits = add_value(c, item.value, depth + 1) && fits;
    }
    add(c, "]", 1);
    return fits;
}

/* A row usually has its members in the order of the columns. @return count: no column has the name
 */
static uint32_t find_column(const struct mill_connect_column *columns, uint32_t count,
                            uint32_t likely, struct mill_cell name)
{
    for (uint32_t tried = 0, i = likely; name.kind == MILL_STRING && tried < count; tried++, i++) {
        i = i < count ? i : 0;
        if (columns[i].name_size == name.len && memcmp(columns[i].name, name.ptr, name.len) == 0) {
            return i;
        }
    }
    return count;
}

int32_t mill_connect_row(struct buffer *into, const struct mill_slice *row,
                         const struct mill_connect_column *columns, uint32_t count,
                         struct buffer *scratch)
{
    struct converter c = {.into = into, .scratch = scratch};
    struct mill_cursor members;
    const char *copied = row->ptr;
    uint32_t likely = 0;
    int32_t misfit = -1;
    bool is_open = mill_json_begin(&members, row->ptr, row->len);
    for (struct json_item item; is_open && json_next_item(&members, &item);) {
        uint32_t i = find_column(columns, count, likely, json_value_cell(item.name, scratch));
        likely = i < count ? i + 1 : likely;
        if (i == count || columns[i].form == MILL_CONNECT_PLAIN || item.value.size == 0 ||
            placeholder_is(item.value) || json_is_marked(item.value.data)) {
            continue;
        }
        c.column = &columns[i];
        add(&c, copied, (size_t)(item.value.data - copied));
        misfit = add_value(&c, item.value, 0) ? misfit : (int32_t)i;
        copied = item.value.data + item.value.size;
    }
    add(&c, copied, (size_t)(row->ptr + row->len - copied));
    return misfit;
}
