#include "pipeline/data/json/json.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/limits.h"
#include "base/text.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/key.h"
#include "pipeline/data/number_text.h"
#include "pipeline/data/scan.h"
#include "pipeline/data/utf8.h"

#define EXACT_INTEGER_MAX 9007199254740992.0 /* 2^53 */
#define SHOWN_BYTES       5                  /* in a string a backslash is two: \\xe9 */

void mill_json_raw(struct buffer *b, const char *s, size_t size)
{
    (void)!buffer_append(b, s, size); /* a failure sticks in b->failed */
}

static void add_byte(struct buffer *b, char c)
{
    mill_json_raw(b, &c, 1);
}

void json_add_text(struct buffer *b, const char *s)
{
    mill_json_raw(b, s, strlen(s));
}

static void add_name(struct buffer *b, const char *name, const char *suffix)
{
    json_add_text(b, b->size > 0 && b->data[b->size - 1] == '{' ? "\"" : ",\"");
    json_add_text(b, name);
    json_add_text(b, suffix);
}

void json_add_name(struct buffer *b, const char *name)
{
    add_name(b, name, "\":");
}

void json_add_member(struct buffer *b, const char *name, const char *text)
{
    json_add_name(b, name);
    mill_json_string(b, text, strlen(text));
}

void json_add_bytes_member(struct buffer *b, const char *name, struct slice bytes)
{
    if (text_is_utf8(bytes.data, bytes.size)) {
        json_add_name(b, name);
        mill_json_string(b, bytes.data, bytes.size);
        return;
    }
    add_name(b, name, "_base64\":");
    json_add_base64(b, bytes.data, bytes.size);
}

void mill_json_boolean(struct buffer *b, bool v)
{
    json_add_text(b, v ? "true" : "false");
}

/* Returns a number below 10^8 as eight digits, the first in the lowest byte. Each step splits all
 * parts of the word at once. */
static inline uint64_t eight_digits_of(uint64_t v)
{
    uint64_t fours = v / 10000 | v % 10000 << 32;
    uint64_t hundreds = fours * 10486 >> 20 & 0x0000007f0000007fu;
    uint64_t twos = hundreds | (fours - hundreds * 100) << 16;
    uint64_t tens = twos * 103 >> 10 & 0x000f000f000f000fu;
    return tens | (twos - tens * 10) << 8;
}

void mill_json_uint64(struct buffer *b, uint64_t v)
{
    enum { WORDS = 3, BASE = 100000000 };
    uint64_t words[WORDS];
    uint64_t digits = 0;
    size_t first = WORDS;
    do {
        digits = eight_digits_of(v % BASE);
        words[--first] = digits | 0x3030303030303030u;
        v /= BASE;
    } while (v > 0);
    size_t at = first * sizeof *words + (size_t)__builtin_ctzll(digits | (uint64_t)1 << 56) / 8;
    mill_json_raw(b, (const char *)words + at, sizeof words - at);
}

void mill_json_int64(struct buffer *b, int64_t v)
{
    if (v < 0) {
        add_byte(b, '-');
    }
    mill_json_uint64(b, v < 0 ? -(uint64_t)v : (uint64_t)v);
}

bool mill_json_number(struct buffer *b, double v)
{
    if (!isfinite(v)) {
        return false;
    }
    bool whole = v >= -EXACT_INTEGER_MAX && v <= EXACT_INTEGER_MAX && v == (double)(int64_t)v;
    if (whole && !(v == 0 && signbit(v))) {
        mill_json_int64(b, (int64_t)v);
        return true;
    }
    char text[NUMBER_TEXT_BYTES];
    mill_json_raw(b, text, number_text(v, text));
    return true;
}

static void add_escape(struct buffer *b, uint8_t c)
{
    static const char named[] = "\"\\\b\f\n\r\t";
    static const char letters[] = "\"\\bfnrt";
    const char *at = c == 0 ? NULL : memchr(named, c, sizeof named - 1);
    if (at != NULL) {
        char escape[2] = {'\\', letters[at - named]};
        mill_json_raw(b, escape, sizeof escape);
        return;
    }
    char escape[7];
    snprintf(escape, sizeof escape, "\\u%04x", c);
    mill_json_raw(b, escape, 6);
}

static bool needs_escape(uint8_t c)
{
    return c < 0x20 || c == '"' || c == '\\';
}

static inline uint32_t find_escapes(bytes16 bytes)
{
    return scan_bits(((bytes & ~0x1f) == 0) | (bytes == '"') | (bytes == '\\'));
}

/* How many bytes at the beginning need no escape. */
static size_t plain_size(const char *s, size_t size)
{
    size_t at = 0;
    for (; at + sizeof(bytes16) <= size; at += sizeof(bytes16)) {
        uint32_t found = find_escapes(scan_load(s + at));
        if (found != 0) {
            return at + (size_t)__builtin_ctz(found);
        }
    }
    while (at < size && !needs_escape((uint8_t)s[at])) {
        at++;
    }
    return at;
}

/*
 * Copies the first and last `width` bytes, which may overlap. @return whether they need no escape
 */
static inline bool copy_ends(char *to, const char *s, size_t size, size_t width)
{
    uint64_t first = 0;
    uint64_t last = 0;
    memcpy(&first, s, width);
    memcpy(&last, s + size - width, width);
    memcpy(to, &first, width);
    memcpy(to + size - width, &last, width);
    uint64_t both __attribute__((vector_size(16))) = {first, last};
    return (find_escapes((bytes16)both) & ((1u << width) - 1) * 0x101) == 0;
}

/* Copy a text while looking at it. @return whether it needs no escape */
static inline bool copy_plain(char *to, const char *s, size_t size)
{
    if (size < 4) {
        return size < 2 ? size == 0 || copy_ends(to, s, 1, 1) : copy_ends(to, s, size, 2);
    }
    if (size <= sizeof(bytes16)) {
        return size < 8 ? copy_ends(to, s, size, 4) : copy_ends(to, s, size, 8);
    }
    for (size_t next = 0; next < size; next += sizeof(bytes16)) {
        size_t at = next < size - sizeof(bytes16) ? next : size - sizeof(bytes16);
        bytes16 bytes = scan_load(s + at);
        if (find_escapes(bytes) != 0) {
            return false;
        }
        memcpy(to + at, &bytes, sizeof bytes);
    }
    return true;
}

__attribute__((noinline)) static void add_with_escapes(struct buffer *b, const char *s, size_t size)
{
    const char *end = s + size;
    add_byte(b, '"');
    while (s < end) {
        const char *plain = s;
        s += plain_size(s, (size_t)(end - s));
        mill_json_raw(b, plain, (size_t)(s - plain));
        if (s < end) {
            add_escape(b, (uint8_t)*s++);
        }
    }
    add_byte(b, '"');
}

void mill_json_string(struct buffer *b, const char *s, size_t size)
{
    if (buffer_reserve(b, size + 2) != 0 || !copy_plain(b->data + b->size + 1, s, size)) {
        add_with_escapes(b, s, size);
        return;
    }
    char *at = b->data + b->size;
    b->size += size + 2;
    at[0] = at[size + 1] = '"';
}

static int add_key_string(struct buffer *b, const struct key_element *element, bool in_array)
{
    if (!in_array) {
        mill_json_string(b, element->string.data, element->string.size);
        return 0;
    }
    OWNED_BUFFER plain = {.max = LIMIT_KEY_BYTES_MAX};
    int rc = key_unescape(element->string, &plain);
    if (rc == 0) {
        mill_json_string(b, plain.data, plain.size);
    }
    return rc;
}

static int add_key_element(struct buffer *b, const struct key_element *element, bool in_array)
{
    switch (element->type) {
    case KEY_IS_BOOLEAN:
        mill_json_boolean(b, element->boolean);
        return 0;
    case KEY_IS_NUMBER:
        if (!mill_json_number(b, element->number)) {
            json_add_text(b, element->number > 0 ? "1e999" : "-1e999");
        }
        return 0;
    case KEY_IS_INT64:
        mill_json_int64(b, element->int64);
        return 0;
    case KEY_IS_UINT64:
        mill_json_uint64(b, element->uint64);
        return 0;
    case KEY_IS_LONG:
    case KEY_IS_DECIMAL: {
        char bytes[KEY_NUMBER_TEXT_BYTES];
        struct slice text = key_number_text(element, bytes);
        mill_json_raw(b, text.data, text.size);
        return 0;
    }
    case KEY_IS_STRING:
        return add_key_string(b, element, in_array);
    case KEY_IS_ARRAY:
        add_byte(b, '[');
        return 0;
    case KEY_IS_END:
        add_byte(b, ']');
        return 0;
    }
    return MILL_ECORRUPT;
}

int json_add_key(struct buffer *b, const void *key, size_t size)
{
    struct reader r;
    reader_init(&r, key, size);
    int depth = 0;
    bool comma = false;
    do {
        struct key_element element;
        if (!key_read(&r, depth > 0, &element)) {
            return MILL_ECORRUPT;
        }
        if (comma && element.type != KEY_IS_END) {
            add_byte(b, ',');
        }
        int rc = add_key_element(b, &element, depth > 0);
        if (rc != 0) {
            return rc;
        }
        depth += element.type == KEY_IS_ARRAY ? 1 : element.type == KEY_IS_END ? -1 : 0;
        comma = element.type != KEY_IS_ARRAY;
    } while (depth > 0);
    return reader_left(&r) == 0 ? 0 : MILL_ECORRUPT;
}

static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/* @return 64 or more: it is no letter of the alphabet */
static uint32_t base64_digit(char letter)
{
    uint32_t c = (uint8_t)letter;
    uint32_t sign = c == '+' ? 62 : c == '/' ? 63 : 64;
    return c - 'A' < 26   ? c - 'A'
           : c - 'a' < 26 ? c - 'a' + 26
           : c - '0' < 10 ? c - '0' + 52
                          : sign;
}

size_t json_read_base64(const char *text, size_t size, uint8_t *into)
{
    if (size % 4 != 0) {
        return SIZE_MAX;
    }
    for (int i = 0; i < 2 && size > 0 && text[size - 1] == '='; i++) {
        size--;
    }
    size_t count = 0;
    uint32_t bits = 0;
    for (size_t i = 0; i < size; i++) {
        uint32_t digit = base64_digit(text[i]);
        if (digit >= 64) {
            return SIZE_MAX;
        }
        bits = bits << 6 | digit;
        if (i % 4 > 0) {
            into[count++] = (uint8_t)(bits >> (6 - i % 4 * 2));
        }
    }
    return count;
}

void json_add_base64(struct buffer *b, const void *bytes, size_t size)
{
    const uint8_t *in = bytes;
    add_byte(b, '"');
    if (buffer_reserve(b, (size + 2) / 3 * 4) != 0) {
        return;
    }
    char *four = b->data + b->size;
    b->size += (size + 2) / 3 * 4;
    for (size_t i = 0; i < size; i += 3, four += 4) {
        size_t left = size - i;
        uint32_t v = (uint32_t)in[i] << 16 | (left > 1 ? (uint32_t)in[i + 1] << 8 : 0) |
                     (left > 2 ? in[i + 2] : 0);
        four[0] = alphabet[v >> 18];
        four[1] = alphabet[v >> 12 & 63];
        four[2] = (char)(left > 1 ? alphabet[v >> 6 & 63] : '=');
        four[3] = (char)(left > 2 ? alphabet[v & 63] : '=');
    }
    add_byte(b, '"');
}

static inline bytes16 find_unusual(bytes16 bytes)
{
    return bytes | (bytes16)(bytes == JSON_DECIMAL_MARK[0]);
}

/* Most rows are short, in ASCII, and without marks of decimals: no call for them. */
static bool is_usual(const char *s, size_t size)
{
    bytes16 seen = {0};
    if (size < sizeof seen) {
        memcpy(&seen, s, size);
        return scan_bits(find_unusual(seen)) == 0;
    }
    for (size_t at = 0; at + sizeof seen < size; at += sizeof seen) {
        seen |= find_unusual(scan_load(s + at));
    }
    return scan_bits(seen | find_unusual(scan_load(s + size - sizeof seen))) == 0;
}

static size_t count_wrong(const char *s, size_t size)
{
    size_t wrong = 0;
    for (size_t at = 0; at < size;) {
        size_t taken = text_character(s + at, size - at);
        wrong += taken == 0;
        at += taken == 0 ? 1 : taken;
    }
    return wrong;
}

static char *show_byte(char *to, uint8_t byte)
{
    const char shown[SHOWN_BYTES] = {'\\', '\\', 'x', HEX_DIGITS[byte >> 4], HEX_DIGITS[byte & 15]};
    memcpy(to, shown, sizeof shown);
    return to + sizeof shown;
}

/*
 * Moves the text to the end of the enlarged buffer, then copies it back character by character. So
 * writing never overtakes reading.
 */
static void show_wrong(struct buffer *b, size_t from)
{
    size_t size = b->size - from;
    size_t more = count_wrong(b->data + from, size) * (SHOWN_BYTES - 1);
    if (buffer_reserve(b, more) != 0) {
        b->failed = true;
        return;
    }
    char *to = b->data + from;
    const char *at = to + more;
    const char *end = at + size;
    memmove(to + more, to, size);
    while (at < end) {
        size_t taken = text_character(at, (size_t)(end - at));
        if (taken == 0) {
            to = show_byte(to, (uint8_t)*at++);
        } else {
            memmove(to, at, taken);
            to += taken;
            at += taken;
        }
    }
    b->size += more;
}

static bool repair(struct buffer *b, size_t from, bool keeps_marks)
{
    size_t size = b->size - from;
    if (size == 0 || is_usual(b->data + from, size)) {
        return false;
    }
    if (!keeps_marks) {
        mill_json_drop_marks(b, from);
    }
    if (utf8_is_valid(b->data + from, b->size - from)) {
        return false;
    }
    show_wrong(b, from);
    return true;
}

bool json_make_utf8(struct buffer *b, size_t from)
{
    return repair(b, from, false);
}

bool json_make_utf8_with_marks(struct buffer *b, size_t from)
{
    return repair(b, from, true);
}

void mill_json_end(struct buffer *b)
{
    json_make_utf8(b, 0);
}
