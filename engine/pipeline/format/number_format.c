#include "pipeline/format/number_format.h"

#include <string.h>

#include "pipeline/data/wide_blank.h"

#define MARKS_MAX 16

/* A number's digits, and the marks between them. */
struct numeral {
    bool is_negative;
    uint32_t digit_count;
    char digits[NUMBER_TEXT_MAX];
    uint32_t mark_count;
    char marks[MARKS_MAX];      /* '.' ',' '\'' or ' ', whichever of the blanks it was */
    uint32_t places[MARKS_MAX]; /* how many digits stand before each */
    struct slice exponent;      /* "e-3" */
};

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool ends(struct slice s, const char *text)
{
    size_t size = strlen(text);
    return s.size >= size && memcmp(s.data + s.size - size, text, size) == 0;
}

/*
 * Converts the wide forms of ASCII characters (U+FF01 to U+FF5E), which Chinese and Japanese text
 * has, to ASCII.
 * @param into  as large as the text  @param has_comma  out: the text had a wide comma
 */
static struct slice narrow(struct slice s, char *into, bool *has_comma)
{
    size_t size = 0;
    while (s.size > 0) {
        const uint8_t *b = (const uint8_t *)s.data;
        bool is_wide = s.size >= 3 && b[0] == 0xef &&
                       ((b[1] == 0xbc && b[2] >= 0x81 && b[2] <= 0xbf) ||
                        (b[1] == 0xbd && b[2] >= 0x80 && b[2] <= 0x9e));
        into[size++] = is_wide ? (char)(' ' + (b[1] - 0xbc) * 64 + (b[2] - 0x80)) : *s.data;
        *has_comma = *has_comma || (is_wide && into[size - 1] == ',');
        s = slice_after(s, is_wide ? 3 : 1);
    }
    return (struct slice){into, size};
}

/* --- around the digits --- */

static const char *const blanks[] = {" ",       "\t", "\xc2\xa0", "\xe2\x80\xaf", "\xe2\x80\x89",
                                     WIDE_BLANK};

static struct slice trim(struct slice s)
{
    for (size_t i = 0; i < sizeof blanks / sizeof *blanks; i++) {
        size_t size = strlen(blanks[i]);
        if (slice_starts_with(s, blanks[i])) {
            return trim(slice_after(s, size));
        }
        if (ends(s, blanks[i])) {
            return trim((struct slice){s.data, s.size - size});
        }
    }
    return s;
}

/* A name comes before any shorter name that it begins or ends with. */
static const char *const currencies[] = {
    "US$", "R$",  "$",   "€",   "£",   "¥",   "₹",   "₺",   "₽", "₩",   "zł",
    "Kč",  "kr.", "kr",  "Fr.", "AUD", "BRL", "CAD", "CHF", "CNY", "CZK", "DKK",
    "EUR", "GBP", "HKD", "HUF", "INR", "JPY", "KRW", "MXN", "NOK", "NZD", "PLN",
    "RUB", "SEK", "SGD", "THB", "TRY", "TWD", "UAH", "USD", "ZAR"};

/* Other spellings of currencies, each with its standard name. Ordered like `currencies`. */
static const char *const spellings[][2] = {
    {"美元", "$"},   {"欧元", "€"},  {"日元", "円"}, {"港元", "HKD"},
    {"港币", "HKD"}, {"HK$", "HKD"}, {"NT$", "TWD"}, {"人民币", "¥"},
    {"RMB", "¥"},    {"￥", "¥"},    {"元", "¥"},    {"圆", "¥"},
    {"円", "円"},    {"￡", "£"},    {"￦", "₩"},    {"원", "₩"}};

/* Take a word off one of the ends. */
static bool take(struct slice *s, const char *word)
{
    size_t size = strlen(word);
    bool is_before = slice_starts_with(*s, word);
    if (!is_before && !ends(*s, word)) {
        return false;
    }
    *s = trim(is_before ? slice_after(*s, size) : (struct slice){s->data, s->size - size});
    return true;
}

/* @return the currency that was taken off one of the ends, or "" */
static const char *take_currency(struct slice *s)
{
    if (s->size == 0 || (is_digit(*s->data) && is_digit(s->data[s->size - 1]))) {
        return "";
    }
    for (size_t i = 0; i < sizeof spellings / sizeof *spellings; i++) {
        if (take(s, spellings[i][0])) {
            return spellings[i][1];
        }
    }
    for (size_t i = 0; i < sizeof currencies / sizeof *currencies; i++) {
        if (take(s, currencies[i])) {
            return currencies[i];
        }
    }
    return "";
}

static bool is_yuan_or_yen(struct slice currency)
{
    return slice_is(currency, "¥") || slice_is(currency, "円");
}

/* Yuan may be named at both ends: "￥12.50元". */
static struct slice take_currencies(struct slice s, struct slice *currency)
{
    const char *name = take_currency(&s);
    struct slice rest = s;
    *currency = slice_of(name);
    return strcmp(name, "¥") == 0 && strcmp(take_currency(&rest), name) == 0 ? rest : s;
}

/* Removes one sign: before or after the number, or the parentheses of accountants. */
static struct slice take_sign(struct slice s, int *signs, bool *is_negative)
{
    static const char *const minuses[] = {"-", "\xe2\x88\x92"};
    for (size_t i = 0; i < 2; i++) {
        size_t size = strlen(minuses[i]);
        bool is_before = slice_starts_with(s, minuses[i]);
        if (is_before || ends(s, minuses[i])) {
            *is_negative = true;
            ++*signs;
            return trim(is_before ? slice_after(s, size) : (struct slice){s.data, s.size - size});
        }
    }
    if (slice_starts_with(s, "(") && ends(s, ")") && s.size > 2) {
        *is_negative = true;
        ++*signs;
        return trim((struct slice){s.data + 1, s.size - 2});
    }
    *signs += slice_starts_with(s, "+");
    return slice_starts_with(s, "+") ? slice_after(s, 1) : s;
}

/* --- digits and marks --- */

/* Returns the mark at the beginning of a text, or '\0'. @param size  out: the mark's bytes */
static char mark_at(struct slice s, size_t *size)
{
    for (size_t i = 0; i < sizeof blanks / sizeof *blanks; i++) {
        if (slice_starts_with(s, blanks[i])) {
            *size = strlen(blanks[i]);
            return ' ';
        }
    }
    if (slice_starts_with(s, "\xe2\x80\x99")) {
        *size = 3;
        return '\'';
    }
    *size = 1;
    if (*s.data == '.' || *s.data == ',' || *s.data == '\'') {
        return *s.data;
    }
    return '\0';
}

static bool is_exponent(struct slice s)
{
    s = slice_after(s, 1);
    s = slice_starts_with(s, "-") || slice_starts_with(s, "+") ? slice_after(s, 1) : s;
    size_t size = 0;
    while (size < s.size && is_digit(s.data[size])) {
        size++;
    }
    return size > 0 && size == s.size;
}

static bool read_digits(struct slice s, struct numeral *p)
{
    while (s.size > 0) {
        size_t size = 1;
        if (is_digit(*s.data)) {
            p->digits[p->digit_count++] = *s.data;
        } else if ((*s.data | 0x20) == 'e' && p->digit_count > 0) {
            p->exponent = s;
            return is_exponent(s);
        } else {
            char mark = mark_at(s, &size);
            if (mark == '\0' || p->mark_count == MARKS_MAX) {
                return false;
            }
            p->marks[p->mark_count] = mark;
            p->places[p->mark_count++] = p->digit_count;
        }
        s = slice_after(s, size);
    }
    return p->digit_count > 0;
}

/*
 * Whether the first `mark_count` marks are all the same, and group the digits up to `end` in
 * thousands, or with commas as in India: 12,34,567.
 */
static bool are_groups(const struct numeral *p, uint32_t mark_count, uint32_t end)
{
    if (mark_count == 0) {
        return true;
    }
    bool is_good = p->places[0] > 0 && p->places[0] <= 3 && p->digits[0] != '0' &&
                   end == p->places[mark_count - 1] + 3;
    uint32_t group = mark_count > 1 ? p->places[1] - p->places[0] : 3;
    is_good = is_good && (group == 3 || (group == 2 && p->marks[0] == ',' && p->places[0] <= 2));
    for (uint32_t i = 1; i < mark_count; i++) {
        is_good = is_good && p->marks[i] == p->marks[0] && p->places[i] - p->places[i - 1] == group;
    }
    return is_good;
}

/* @param has_fraction  out: the last mark precedes a fraction, unless the shape is EITHER */
static enum number_shape find_shape(const struct numeral *p, bool *has_fraction)
{
    *has_fraction = false;
    if (p->mark_count == 0) {
        return NUMBER_PLAIN;
    }
    uint32_t last = p->mark_count - 1;
    char mark = p->marks[last];
    bool is_whole = p->exponent.size == 0 && are_groups(p, p->mark_count, p->digit_count);
    *has_fraction = (mark == '.' || mark == ',') && (last == 0 || p->marks[0] != mark) &&
                    p->places[last] < p->digit_count && are_groups(p, last, p->places[last]);
    if (!is_whole && !*has_fraction) {
        return NUMBER_NONE;
    }
    if (is_whole && *has_fraction) {
        return NUMBER_EITHER;
    }
    if (mark == ' ' || mark == '\'') {
        return NUMBER_PLAIN;
    }
    return (mark == '.') == *has_fraction ? NUMBER_POINTS : NUMBER_COMMAS;
}

/* --- as JSON has it: no plus, no zeros before others, a digit before the point --- */

static void write(const struct numeral *p, bool has_fraction, struct number_format *form)
{
    uint32_t whole = has_fraction ? p->places[p->mark_count - 1] : p->digit_count;
    uint32_t from = 0;
    while (from + 1 < whole && p->digits[from] == '0') {
        from++;
    }
    char *at = form->text;
    if (p->is_negative) {
        *at++ = '-';
    }
    if (whole == 0) {
        *at++ = '0';
    }
    memcpy(at, p->digits + from, whole - from);
    at += whole - from;
    if (has_fraction) {
        *at++ = '.';
        memcpy(at, p->digits + whole, p->digit_count - whole);
        at += p->digit_count - whole;
    }
    memcpy(at, p->exponent.data, p->exponent.size);
    form->size = (uint32_t)(at + p->exponent.size - form->text);
}

void number_format_read(struct slice text, enum number_mark mark, struct number_format *form)
{
    struct numeral p = {.exponent = {"", 0}};
    int signs = 0;
    form->shape = NUMBER_NONE;
    form->size = 0;
    form->currency = (struct slice){text.data, 0};
    if (text.size > NUMBER_TEXT_MAX) {
        return;
    }
    char narrowed[NUMBER_TEXT_MAX];
    bool has_wide_comma = false;
    struct slice s = trim(narrow(text, narrowed, &has_wide_comma));
    s = take_currencies(take_sign(s, &signs, &p.is_negative), &form->currency);
    s = form->currency.size > 0 && signs == 0 ? take_sign(s, &signs, &p.is_negative) : s;
    if (!read_digits(s, &p)) {
        return;
    }
    bool has_fraction = false;
    form->shape = find_shape(&p, &has_fraction);
    if (form->shape == NUMBER_EITHER && mark != NUMBER_MARK_COMMA && p.marks[0] == ',' &&
        (has_wide_comma || is_yuan_or_yen(form->currency))) {
        form->shape = NUMBER_POINTS; /* such texts never have a decimal comma */
        has_fraction = false;
    }
    if (form->shape == NUMBER_EITHER) {
        bool is_point = p.marks[0] == '.';
        if (mark == NUMBER_MARK_OPEN || (mark == NUMBER_MARK_USUAL && !is_point)) {
            return;
        }
        has_fraction = is_point == (mark != NUMBER_MARK_COMMA);
    }
    if (form->shape != NUMBER_NONE) {
        write(&p, has_fraction, form);
    }
}
