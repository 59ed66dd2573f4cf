#include "formats/csv/csv_excel.h"

#include <string.h>

#include "base/text.h"
#include "base/unicode.h"

#define DIGITS_KEPT      15  /* by Excel */
#define DIGITS_SHOWN     11  /* more become 1.23457E+11 */
#define TEXT_BYTES_MAX   255 /* in a formula */
#define DATE_LETTERS_MAX 12  /* a longer run of letters is no month, weekday or currency */
#define PLACES_MAX       38  /* of a division; more are written with an exponent */
#define EXPONENT_MAX     100000

static size_t count_digits(struct slice text, size_t at)
{
    size_t end = at;
    while (end < text.size && text.data[end] >= '0' && text.data[end] <= '9') {
        end++;
    }
    return end - at;
}

static void add(struct buffer *out, const char *text, size_t size)
{
    (void)!buffer_append(out, text, size);
}

/* --- texts --- */

static bool is_short_integer(struct slice text)
{
    size_t sign = text.size > 0 && text.data[0] == '-';
    size_t digits = count_digits(text, sign);
    return digits > 0 && digits <= DIGITS_SHOWN && sign + digits == text.size &&
           (text.data[sign] != '0' || text.size == 1);
}

static bool is_iso_date(struct slice t)
{
    return t.size == strlen("2024-05-13") && count_digits(t, 0) == 4 && t.data[4] == '-' &&
           count_digits(t, 5) == 2 && t.data[7] == '-' && count_digits(t, 8) == 2;
}

static bool is_boolean(struct slice text)
{
    return slice_is_any_case(text, "true") || slice_is_any_case(text, "false");
}

bool csv_excel_changes_text(struct slice text)
{
    bool has_digit = false;
    size_t letters = 0;
    size_t words = 0;
    if (text.size > TEXT_BYTES_MAX || is_short_integer(text) || is_iso_date(text)) {
        return false;
    }
    for (size_t i = 0; i < text.size; i++) {
        char c = text.data[i];
        letters = (c | 0x20) >= 'a' && (c | 0x20) <= 'z' ? letters + 1 : 0;
        words += letters == 1;
        if (c == '"' || (uint8_t)c < ' ' || letters > DATE_LETTERS_MAX || words > 3) {
            return false;
        }
        has_digit = has_digit || (c >= '0' && c <= '9');
    }
    return has_digit || is_boolean(text);
}

void csv_excel_add_text(struct slice text, struct buffer *out)
{
    add(out, "\"=\"\"", 4);
    add(out, text.data, text.size);
    add(out, "\"\"\"", 3);
}

/* --- numbers --- */

bool csv_excel_rounds(struct slice number)
{
    return number.size <= TEXT_BYTES_MAX &&
           count_digits(number, number.data[0] == '-') > DIGITS_KEPT;
}

static long read_exponent(struct slice number, size_t at)
{
    long exponent = 0;
    for (size_t i = at; i < number.size && exponent < EXPONENT_MAX; i++) {
        exponent = count_digits(number, i) > 0 ? 10 * exponent + (number.data[i] - '0') : exponent;
    }
    return at + 1 < number.size && number.data[at + 1] == '-' ? -exponent : exponent;
}

void csv_excel_add_number(struct slice number, struct buffer *out)
{
    size_t sign = number.data[0] == '-';
    size_t point = sign + count_digits(number, sign);
    if (point == number.size || number.data[point] != '.') {
        add(out, number.data, number.size);
        return;
    }
    size_t places = count_digits(number, point + 1);
    size_t end = point + 1 + places;
    bool is_division = end == number.size && places <= PLACES_MAX;
    size_t first = sign;
    while (first + 1 < end && (number.data[first] == '0' || first == point)) {
        first++;
    }
    add(out, "=", is_division);
    add(out, "-", sign);
    add(out, number.data + first, first < point ? point - first : 0);
    first = first > point ? first : point + 1;
    add(out, number.data + first, end - first);
    if (is_division) {
        (void)!buffer_printf(out, "/1%0*d", (int)places, 0);
    } else {
        (void)!buffer_printf(out, "E%ld", read_exponent(number, end) - (long)places);
    }
}

/* --- the encoding --- */

static void add_unit(struct buffer *out, uint32_t unit)
{
    const char bytes[] = {(char)(unit & 0xff), (char)(unit >> 8)};
    add(out, bytes, sizeof bytes);
}

size_t csv_excel_character(struct slice text, uint32_t *code)
{
    uint32_t first = (uint8_t)text.data[0];
    size_t size = first < 0x80 ? 1 : text_character(text.data, text.size);
    *code = size == 0 ? 0xfffd : utf8_get(text.data, size);
    return size > 0 ? size : 1;
}

void csv_excel_add_utf16(struct slice text, struct buffer *out)
{
    for (size_t at = 0; at < text.size;) {
        uint32_t code = 0;
        at += csv_excel_character(slice_after(text, at), &code);
        if (code > 0xffff) {
            add_unit(out, 0xd800 | (code - 0x10000) >> 10);
            code = 0xdc00 | (code & 0x3ff);
        }
        add_unit(out, code);
    }
}

/* --- reading --- */

/* ="007", with its quotes doubled if the field is quoted. */
static bool read_text(struct csv_field *field, bool is_test)
{
    struct slice t = field->text;
    size_t quotes = field->has_marks && field->is_quoted ? 2 : 1;
    if (t.size < 1 + 2 * quotes || memcmp(t.data + 1, "\"\"", quotes) != 0 ||
        memcmp(t.data + t.size - quotes, "\"\"", quotes) != 0) {
        return false;
    }
    struct slice inner = {t.data + 1 + quotes, t.size - 1 - 2 * quotes};
    if (memchr(inner.data, '"', inner.size) != NULL) {
        return false;
    }
    *field = is_test ? *field : (struct csv_field){.text = inner};
    return true;
}

/* =-1250/100 */
static bool read_division(struct csv_field *field, struct arena *arena)
{
    struct slice t = field->text;
    size_t sign = t.data[1] == '-';
    size_t digits = count_digits(t, 1 + sign);
    size_t slash = 1 + sign + digits;
    if (digits == 0 || slash + 2 >= t.size || memcmp(t.data + slash, "/1", 2) != 0) {
        return false;
    }
    size_t places = t.size - slash - 2;
    for (size_t i = slash + 2; i < t.size; i++) {
        if (t.data[i] != '0') {
            return false;
        }
    }
    if (arena != NULL) {
        size_t whole = digits > places ? digits - places : 1;
        size_t size = sign + whole + 1 + places;
        size_t after = digits < places ? digits : places;
        char *text = arena_alloc(arena, size);
        memset(text, '0', size);
        memcpy(text, t.data + 1, sign + digits - after);
        text[sign + whole] = '.';
        memcpy(text + size - after, t.data + slash - after, after);
        *field = (struct csv_field){.text = {text, size}};
    }
    return true;
}

bool csv_excel_read(struct csv_field *field, struct arena *arena)
{
    return field->text.size > 2 && field->text.data[0] == '=' &&
           (read_text(field, arena == NULL) || read_division(field, arena));
}
