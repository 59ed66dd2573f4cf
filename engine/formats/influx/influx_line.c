#include "formats/influx/influx_line.h"

#include <string.h>

#include "pipeline/data/json/json_read.h"
#include "pipeline/data/scan.h"
#include "pipeline/data/utf8.h"

#define STEP   sizeof(bytes16)
#define WINDOW (4 * STEP)

#define NO_FIELD "a field must be name=value, after the measurement, its tags and a blank"
#define NO_VALUE "a field's value must be a number, a boolean, or a string in double quotes"

/* All functions that take it are inlined, so that it stays in registers. */
struct line_parser {
    const char *at;
    const char *end;
    char *out;
    const char *window; /* of WINDOW bytes, at or before `at` */
    uint64_t stops;     /* a bit for each byte of the window that may end a name */
    bool is_plain;      /* all so far is ASCII without escapes */
};

#define INLINED inline __attribute__((always_inline))

int64_t influx_unit_ns(const char *name)
{
    static const struct {
        const char *name;
        int64_t ns;
    } units[] = {{"", 1},           {"n", 1},           {"ns", 1},
                 {"u", 1000},       {"us", 1000},       {"ms", 1000000},
                 {"s", 1000000000}, {"m", 60000000000}, {"h", 3600000000000}};
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (name == NULL || strcmp(name, units[i].name) == 0) {
            return units[i].ns;
        }
    }
    return 0;
}

static INLINED void put_text(struct line_parser *p, const char *text)
{
    size_t size = strlen(text);
    p->out = (char *)memcpy(p->out, text, size) + size;
}

static INLINED bool skip_byte(struct line_parser *p, char c)
{
    if (*p->at != c) {
        return false;
    }
    p->at++;
    return true;
}

static INLINED void skip_blanks(struct line_parser *p)
{
    while (*p->at == ' ' || *p->at == '\t') {
        p->at++;
    }
}

static INLINED bool is_at_line_end(const struct line_parser *p)
{
    return p->at == p->end || *p->at == '\n' ||
           (*p->at == '\r' && (p->at + 1 == p->end || p->at[1] == '\n'));
}

/* Copy the bytes before the first stop. @return false: these bytes have no stop */
static INLINED bool copy_until(struct line_parser *p, bytes16 bytes, bytes16 stops)
{
    size_t size = (size_t)__builtin_ctz(scan_bits(stops) | 1u << STEP);
    memcpy(p->out, &bytes, STEP);
    p->at += size;
    p->out += size;
    return size < STEP;
}

/* --- names and strings --- */

static INLINED uint64_t find_stops(const char *at)
{
    bytes16 bytes = scan_load(at);
    return scan_bits((bytes < '-') | (bytes == '=') | (bytes == '\\'));
}

static INLINED void move_window(struct line_parser *p)
{
    p->window = p->at;
    p->stops = find_stops(p->at) | find_stops(p->at + 16) << 16 | find_stops(p->at + 32) << 32 |
               find_stops(p->at + 48) << 48;
}

/* Like copy_until, for names. One search serves several, so each need not wait for its own. */
static INLINED bool copy_plain(struct line_parser *p)
{
    size_t passed = (size_t)(p->at - p->window);
    uint64_t stops = passed < WINDOW ? p->stops >> passed : 0;
    if (stops == 0) {
        move_window(p);
        stops = p->stops;
    }
    size_t size = stops != 0 ? (size_t)__builtin_ctzll(stops) : WINDOW;
    memcpy(p->out, p->at, STEP);
    if (size > STEP) {
        memcpy(p->out, p->at, WINDOW);
    }
    p->at += size;
    p->out += size;
    return stops != 0;
}

static INLINED void copy_rare_byte(struct line_parser *p)
{
    uint8_t c = (uint8_t)*p->at++;
    const char *special = c == '\n' ? "\\n" : c == '\r' ? "\\r" : c == '\t' ? "\\t" : NULL;
    if (special != NULL) {
        put_text(p, special);
    } else if (c < ' ') {
        put_text(p, c < 16 ? "\\u000" : "\\u001");
        *p->out++ = "0123456789abcdef"[c & 15];
    } else {
        put_text(p, c == '"' || c == '\\' ? "\\" : "");
        *p->out++ = (char)c;
    }
    p->is_plain = false;
}

/*
 * Copy a name or a tag's value as a string. A backslash escapes only a comma, a blank and an equals
 * sign, and is an ordinary byte elsewhere.
 * @return false: it is empty
 */
static INLINED bool copy_name(struct line_parser *p, bool ends_at_equals)
{
    const char *begin = p->at;
    put_text(p, "\"");
    for (;;) {
        if (!copy_plain(p)) {
            continue;
        }
        char c = *p->at;
        if (__builtin_expect((c == '=' && ends_at_equals) || c == ',' || c == ' ', 1) ||
            is_at_line_end(p)) {
            put_text(p, "\"");
            return p->at > begin;
        }
        p->at += c == '\\' && (p->at[1] == ',' || p->at[1] == ' ' || p->at[1] == '=');
        copy_rare_byte(p);
    }
}

static INLINED const char *copy_string(struct line_parser *p)
{
    put_text(p, "\"");
    for (;;) {
        bytes16 bytes = scan_load(p->at);
        if (!copy_until(p, bytes, (bytes < ' ') | (bytes == '"') | (bytes == '\\'))) {
            continue;
        }
        if (skip_byte(p, '"')) {
            put_text(p, "\"");
            return NULL;
        }
        if (p->at == p->end) {
            return "a string has no closing quote";
        }
        p->at += *p->at == '\\' && (p->at[1] == '"' || p->at[1] == '\\');
        copy_rare_byte(p);
    }
}

/* --- numbers --- */

static INLINED size_t copy_digits(struct line_parser *p)
{
    const char *begin = p->at;
    bytes16 bytes;
    do {
        bytes = scan_load(p->at);
    } while (!copy_until(p, bytes, (bytes < '0') | (bytes > '9')));
    return (size_t)(p->at - begin);
}

/* JSON allows no zeros before a number. */
static INLINED struct slice copy_whole_part(struct line_parser *p)
{
    while (p->at[0] == '0' && p->at[1] >= '0' && p->at[1] <= '9') {
        p->at++;
    }
    const char *begin = p->at;
    return (struct slice){begin, copy_digits(p)};
}

static INLINED bool fits_64_bits(struct slice digits, bool is_signed, bool is_negative)
{
    const char *most = !is_signed    ? "18446744073709551615"
                       : is_negative ? "9223372036854775808"
                                     : "9223372036854775807";
    size_t size = is_signed ? 19 : 20;
    return digits.size < size ||
           (digits.size == size && (*digits.data < *most || memcmp(digits.data, most, size) <= 0));
}

/* Copy the rest of a float. JSON needs a digit on both sides of the point. */
static INLINED const char *copy_fraction(struct line_parser *p, const char *number,
                                         size_t whole_digits)
{
    size_t digits = 0;
    if (whole_digits == 0) {
        put_text(p, "0");
    }
    if (skip_byte(p, '.')) {
        put_text(p, ".");
        digits = copy_digits(p);
        p->out -= digits == 0;
    }
    bool has_exponent = (*p->at | 0x20) == 'e';
    if (digits == 0 && !has_exponent) { /* so that outputs can tell it from an integer */
        put_text(p, ".0");
    }
    if (has_exponent) {
        *p->out++ = *p->at++;
        if (*p->at == '+' || *p->at == '-') {
            *p->out++ = *p->at++;
        }
    }
    if (whole_digits + digits == 0 || (has_exponent && copy_digits(p) == 0)) {
        return NO_VALUE;
    }
    struct slice text = {number, (size_t)(p->out - number)};
    bool is_huge = (has_exponent || whole_digits > 300) && json_plain_cell(text).kind == MILL_BAD;
    return is_huge ? "a number is too large for a double" : NULL;
}

static INLINED const char *copy_number(struct line_parser *p)
{
    const char *number = p->out;
    bool is_negative = skip_byte(p, '-');
    if (is_negative) {
        put_text(p, "-");
    }
    struct slice digits = copy_whole_part(p);
    bool is_signed = skip_byte(p, 'i');
    if (!is_signed && (is_negative || !skip_byte(p, 'u'))) {
        return copy_fraction(p, number, digits.size);
    }
    if (digits.size == 0) {
        return NO_VALUE;
    }
    return fits_64_bits(digits, is_signed, is_negative) ? NULL : "an integer has more than 64 bits";
}

static INLINED bool skip_word(struct line_parser *p, const char *word)
{
    bool is_there = memcmp(p->at, word, strlen(word)) == 0;
    p->at += is_there ? strlen(word) : 0;
    return is_there;
}

static INLINED const char *copy_value(struct line_parser *p)
{
    if (skip_byte(p, '"')) {
        return copy_string(p);
    }
    if (*p->at <= '9') {
        return copy_number(p);
    }
    if (skip_word(p, "true") || skip_word(p, "True") || skip_word(p, "TRUE") || skip_byte(p, 't') ||
        skip_byte(p, 'T')) {
        put_text(p, "true");
    } else if (skip_word(p, "false") || skip_word(p, "False") || skip_word(p, "FALSE") ||
               skip_byte(p, 'f') || skip_byte(p, 'F')) {
        put_text(p, "false");
    } else {
        return NO_VALUE;
    }
    return NULL;
}

/* Eight digits at a time: neighbours are joined to pairs, then to fours, then to one number. */
static INLINED uint64_t value_of_digits(struct slice digits)
{
    uint64_t value = 0;
    size_t i = 0;
    for (; i + 8 <= digits.size; i += 8) {
        uint64_t v = 0;
        memcpy(&v, digits.data + i, 8);
        v &= 0x0f0f0f0f0f0f0f0f;
        v = (v * 10 + (v >> 8)) & 0x00ff00ff00ff00ff;
        v = (v * 100 + (v >> 16)) & 0x0000ffff0000ffff;
        value = value * 100000000 + (uint32_t)(v * 10000 + (v >> 32));
    }
    for (; i < digits.size; i++) {
        value = value * 10 + (uint64_t)(digits.data[i] - '0');
    }
    return value;
}

/* --- the parts of a line --- */

/* Each member is followed by a comma; the last comma becomes the closing brace. */
static INLINED struct slice close_object(struct line_parser *p, const char *begin)
{
    p->out -= p->out > begin + 1;
    put_text(p, "}");
    return (struct slice){begin, (size_t)(p->out - begin)};
}

static INLINED const char *parse_tags(struct line_parser *p, struct slice *tags)
{
    const char *begin = p->out;
    put_text(p, "{");
    while (skip_byte(p, ',')) {
        if (!copy_name(p, true) || !skip_byte(p, '=')) {
            return "a tag must be name=value";
        }
        put_text(p, ":");
        if (!copy_name(p, true) || *p->at == '=') {
            return "a tag's value is empty, or has a = without a backslash";
        }
        put_text(p, ",");
    }
    *tags = close_object(p, begin);
    return NULL;
}

static INLINED const char *parse_fields(struct line_parser *p, struct slice *fields)
{
    const char *begin = p->out;
    put_text(p, "{");
    skip_blanks(p);
    do {
        if (!copy_name(p, true) || !skip_byte(p, '=')) {
            return NO_FIELD;
        }
        put_text(p, ":");
        const char *wrong = copy_value(p);
        if (wrong != NULL) {
            return wrong;
        }
        put_text(p, ",");
    } while (skip_byte(p, ','));
    *fields = close_object(p, begin);
    return *p->at == ' ' || is_at_line_end(p) ? NULL : NO_VALUE;
}

static INLINED const char *parse_time(struct line_parser *p, int64_t unit_ns,
                                      struct influx_point *point)
{
    point->fields_end = p->at;
    skip_blanks(p);
    point->has_time = !is_at_line_end(p);
    if (!point->has_time) {
        return NULL;
    }
    int64_t factor = skip_byte(p, '-') ? -unit_ns : unit_ns;
    struct slice digits = copy_whole_part(p);
    skip_blanks(p);
    if (digits.size == 0 || !is_at_line_end(p)) {
        return "only a time may follow the fields, as a whole number";
    }
    if (!fits_64_bits(digits, true, false) ||
        __builtin_mul_overflow((int64_t)value_of_digits(digits), factor, &point->time_ns)) {
        return "the time is not within the years 1677 to 2262; check the precision";
    }
    return NULL;
}

const char *influx_parse(struct slice text, int64_t unit_ns, char *room, struct influx_point *point)
{
    struct line_parser p = {.at = text.data, .end = text.data + text.size, .is_plain = true};
    p.out = room;
    skip_blanks(&p);
    if (*p.at == '#' || is_at_line_end(&p)) {
        const char *newline = memchr(p.at, '\n', (size_t)(p.end - p.at));
        *point = (struct influx_point){.stop = newline != NULL ? newline : p.end};
        return NULL;
    }
    move_window(&p);
    const char *wrong = copy_name(&p, false) ? NULL : "the line has no measurement";
    point->plain_size = p.is_plain && *text.data > ' ' ? (size_t)(p.at - text.data) : 0;
    point->measurement = (struct slice){room, (size_t)(p.out - room)};
    wrong = wrong != NULL ? wrong : parse_tags(&p, &point->tags);
    wrong = wrong != NULL ? wrong : parse_fields(&p, &point->fields);
    wrong = wrong != NULL ? wrong : parse_time(&p, unit_ns, point);
    point->stop = p.at;
    if (wrong == NULL && !p.is_plain && !utf8_is_valid(text.data, (size_t)(p.at - text.data))) {
        return "invalid UTF-8";
    }
    return wrong;
}
