/*
 * String functions for scripts, where Lua's own functions would keep a loop from being compiled.
 * The contracts are in base/tidemill_ffi.h. Pure. @thread any
 */
#include <math.h>
#include <string.h>

#include "base/buffer.h"
#include "base/ffi.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/unicode.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/time/timestamp.h"
#include "pipeline/data/utf8.h"
#include "pipeline/data/wide_blank.h"
#include "pipeline/format/field.h"

static bool is_blank(char c)
{
    return c == ' ' || (c >= '\t' && c <= '\r');
}

bool mill_text_starts(const char *s, size_t size, const char *with, size_t with_size)
{
    return size >= with_size && memcmp(s, with, with_size) == 0;
}

bool mill_text_ends(const char *s, size_t size, const char *with, size_t with_size)
{
    return size >= with_size && memcmp(s + size - with_size, with, with_size) == 0;
}

/* @return NULL: it is not there */
static const char *find(const char *at, const char *end, const char *what, size_t what_size)
{
    return memmem(at, (size_t)(end - at), what, what_size);
}

bool mill_text_contains(const char *s, size_t size, const char *what, size_t what_size)
{
    return find(s, s + size, what, what_size) != NULL;
}

uint32_t mill_text_find(const char *s, size_t size, uint32_t from, const char *what,
                        size_t what_size)
{
    if (from > size) {
        return UINT32_MAX;
    }
    const char *found = find(s + from, s + size, what, what_size);
    return found == NULL ? UINT32_MAX : (uint32_t)(found - s);
}

static const char *skip(const char *at, const char *end, bool blanks)
{
    while (at < end) {
        bool is_wide = *at == *WIDE_BLANK && wide_blank_begins(at, end);
        if ((is_wide || is_blank(*at)) != blanks) {
            break;
        }
        at += is_wide ? WIDE_BLANK_BYTES : 1;
    }
    return at;
}

static bool find_word(const char *s, const char *end, uint32_t i, struct mill_range *found)
{
    const char *at = skip(s, end, true);
    for (; i > 1 && at < end; i--) {
        at = skip(skip(at, end, false), end, true);
    }
    *found =
        (struct mill_range){.from = (uint32_t)(at - s), .to = (uint32_t)(skip(at, end, false) - s)};
    return at < end && i == 1;
}

bool mill_text_field(const char *s, size_t size, uint32_t i, const char *separator,
                     size_t separator_size, struct mill_range *found)
{
    const char *at = s;
    const char *end = s + size;
    if (separator_size == 0) {
        return find_word(s, end, i, found);
    }
    for (; i > 1; i--) {
        at = find(at, end, separator, separator_size);
        if (at == NULL) {
            return false;
        }
        at += separator_size;
    }
    const char *to = find(at, end, separator, separator_size);
    to = to == NULL ? end : to;
    *found = (struct mill_range){.from = (uint32_t)(at - s), .to = (uint32_t)(to - s)};
    return i == 1;
}

void mill_text_trim(const char *s, size_t size, struct mill_range *found)
{
    const char *end = s + size;
    const char *from = skip(s, end, true);
    while (end > from && (is_blank(end[-1]) || wide_blank_ends(from, end))) {
        end -= is_blank(end[-1]) ? 1 : WIDE_BLANK_BYTES;
    }
    *found = (struct mill_range){.from = (uint32_t)(from - s), .to = (uint32_t)(end - s)};
}

double mill_text_time(const char *s, size_t size, const struct mill_time_form *form)
{
    int64_t ms = 0;
    const char *wrong = timestamp_read((struct slice){s, size}, form, &ms);
    return wrong == NULL ? (double)ms : (double)NAN;
}

const char *mill_text_time_reason(const char *s, size_t size, const struct mill_time_form *form)
{
    int64_t ms = 0;
    return timestamp_read((struct slice){s, size}, form, &ms);
}

static const struct field any_number = {.type = FIELD_NUMBER, .form.currency = FIELD_ANY_CURRENCY};

static struct mill_cell read_number(const char *s, size_t size)
{
    struct mill_cell cell = {.kind = MILL_EMPTY};
    const char *wrong = field_read(&any_number, (struct slice){s, size}, &cell);
    return wrong == NULL ? cell : (struct mill_cell){.kind = MILL_EMPTY};
}

void mill_text_integer(const char *s, size_t size, struct mill_cell *number)
{
    *number = read_number(s, size);
}

void mill_pack_long_text(struct buffer *b, const char *s, size_t size)
{
    struct mill_cell cell = read_number(s, size);
    OWNED_BUFFER digits = {.max = KIB};
    field_add_json(&any_number, (struct slice){s, size}, &cell, &digits);
    msgpack_add_spelled(b, cell.num, buffer_slice(&digits));
}

const char *mill_text_decimal(const char *s, size_t size, struct mill_decimal *d)
{
    return field_read_decimal(&any_number.form, (struct slice){s, size}, d);
}

double mill_text_number(const char *s, size_t size)
{
    struct mill_cell cell = read_number(s, size);
    if (cell.kind == MILL_EMPTY) {
        return (double)NAN;
    }
    return cell.kind == MILL_INT64    ? (double)cell.i64
           : cell.kind == MILL_UINT64 ? (double)cell.u64
                                      : cell.num;
}

/*
 * The code points of the bytes 0x80 to 0x9f in Windows-1252. The five undefined bytes are controls,
 * as in Latin-1. Each takes two or three bytes in UTF-8.
 */
static const uint16_t windows_1252[32] = {
    0x20ac, 0x81,   0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160,
    0x2039, 0x0152, 0x8d,   0x017d, 0x8f,   0x90,   0x2018, 0x2019, 0x201c, 0x201d, 0x2022,
    0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0x9d,   0x017e, 0x0178,
};

/* @param byte  0x80 or above; lower bytes are UTF-8 already */
static size_t put_latin1(uint8_t byte, char *into)
{
    return utf8_put(byte < 0xa0 ? windows_1252[byte - 0x80] : byte, into);
}

bool mill_text_latin1(const char *s, size_t size, struct buffer *into)
{
    if (utf8_is_valid(s, size)) {
        return false;
    }
    buffer_clear(into);
    if (buffer_reserve(into, 3 * size) == 0) {
        for (size_t i = 0; i < size;) {
            size_t taken = text_character(s + i, size - i);
            memcpy(into->data + into->size, s + i, taken);
            into->size += taken > 0 ? taken : put_latin1((uint8_t)s[i], into->data + into->size);
            i += taken > 0 ? taken : 1;
        }
    }
    return true;
}
