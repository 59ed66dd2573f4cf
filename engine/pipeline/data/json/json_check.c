#include "pipeline/data/json/json_check.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/hex.h"
#include "base/limits.h"
#include "base/text.h"
#include "pipeline/data/json/json_number.h"
#include "pipeline/data/json/json_scan.h"

struct check_walk {
    const char *at;
    const char *end;
    const char *wrong;
};

static void skip_blanks(struct check_walk *w)
{
    w->at = json_skip_blanks(w->at, w->end);
}

static bool fail(struct check_walk *w, const char *why)
{
    w->wrong = w->at == w->end ? "it ends too early" : why;
    return false;
}

static bool take(struct check_walk *w, char c, const char *why)
{
    skip_blanks(w);
    if (w->at == w->end || *w->at != c) {
        return fail(w, why);
    }
    w->at++;
    return true;
}

static bool is_next(struct check_walk *w, char c)
{
    skip_blanks(w);
    bool is = w->at < w->end && *w->at == c;
    w->at += is;
    return is;
}

/* @return NUL at the end; a NUL in the text is invalid everywhere, so there is no confusion */
static char next_byte(const struct check_walk *w)
{
    if (w->at == w->end) {
        return '\0';
    }
    return *w->at;
}

static bool take_hex(struct check_walk *w, uint32_t *unit)
{
    *unit = 0;
    for (int i = 0; i < 4; i++) {
        int digit = hex_digit(next_byte(w));
        if (digit < 0) {
            return fail(w, "an invalid escape");
        }
        *unit = *unit << 4 | (uint32_t)digit;
        w->at++;
    }
    return true;
}

static bool take_unicode(struct check_walk *w)
{
    uint32_t unit = 0;
    uint32_t low = 0;
    if (!take_hex(w, &unit)) {
        return false;
    }
    if (unit < 0xd800 || unit > 0xdfff) {
        return true;
    }
    if (unit > 0xdbff || w->end - w->at < 2 || w->at[0] != '\\' || w->at[1] != 'u') {
        return fail(w, "half of a surrogate pair");
    }
    w->at += 2;
    return take_hex(w, &low) &&
           (low >= 0xdc00 && low <= 0xdfff ? true : fail(w, "half of a surrogate pair"));
}

static bool take_escape(struct check_walk *w)
{
    char c = next_byte(w);
    if (c == 'u') {
        w->at++;
        return take_unicode(w);
    }
    if (c == '\0' || strchr("\"\\/bfnrt", c) == NULL) {
        return fail(w, "an invalid escape");
    }
    w->at++;
    return true;
}

static bool take_string(struct check_walk *w)
{
    w->at++;
    while (w->at < w->end && *w->at != '"') {
        if ((uint8_t)*w->at < 0x20) {
            return fail(w, "a control character in a string");
        }
        bool is_escape = *w->at++ == '\\';
        if (is_escape && !take_escape(w)) {
            return false;
        }
    }
    return take(w, '"', "");
}

static bool take_word(struct check_walk *w)
{
    const char *after = json_end_of_word(w->at, (size_t)(w->end - w->at));
    if (after == NULL) {
        return fail(w, "no value");
    }
    w->at = after;
    return true;
}

static bool take_number(struct check_walk *w)
{
    struct slice rest = {w->at, (size_t)(w->end - w->at)};
    size_t size = json_number_size(rest);
    if (size == 0) {
        return fail(w, "no value");
    }
    if (json_number_cell((struct slice){w->at, size}).kind == MILL_BAD) {
        return fail(w, "a number that is too large");
    }
    w->at += size;
    return true;
}

static bool take_value(struct check_walk *w, int depth);

static bool take_member(struct check_walk *w, int depth)
{
    skip_blanks(w);
    if (w->at == w->end || *w->at != '"') {
        return fail(w, "a member without a name");
    }
    return take_string(w) && take(w, ':', "no : after a name") && take_value(w, depth);
}

static bool take_container(struct check_walk *w, int depth)
{
    bool is_object = *w->at++ == '{';
    char closing = is_object ? '}' : ']';
    if (is_next(w, closing)) {
        return true;
    }
    do {
        if (!(is_object ? take_member(w, depth) : take_value(w, depth))) {
            return false;
        }
    } while (is_next(w, ','));
    return take(w, closing, is_object ? "no , or } after a member" : "no , or ] after an element");
}

static bool take_value(struct check_walk *w, int depth)
{
    skip_blanks(w);
    switch (next_byte(w)) {
    case '{':
    case '[':
        return depth == LIMIT_JSON_DEPTH_MAX ? fail(w, "nested deeper than 64")
                                             : take_container(w, depth + 1);
    case '"':
        return take_string(w);
    case 't':
    case 'f':
    case 'n':
        return take_word(w);
    default:
        return take_number(w);
    }
}

static const char *check_at_depth(struct slice text, int depth, size_t *at)
{
    *at = 0;
    if (text.size == 0) {
        return "it is empty";
    }
    struct check_walk w = {.at = text.data, .end = text.data + text.size};
    if (take_value(&w, depth)) {
        skip_blanks(&w);
        w.wrong = w.at < w.end ? "extra text after the value" : NULL;
    }
    *at = w.wrong == NULL ? 0 : (size_t)(w.at - text.data);
    return w.wrong;
}

const char *json_check_syntax(struct slice text, size_t *at)
{
    return check_at_depth(text, 0, at);
}

bool json_is_valid_within(struct slice text, int containers)
{
    size_t at = 0;
    return check_at_depth(text, containers, &at) == NULL;
}

const char *json_check(struct slice text, size_t *at)
{
    const char *wrong = json_check_syntax(text, at);
    return wrong != NULL || text_is_utf8(text.data, text.size) ? wrong : "invalid UTF-8";
}
