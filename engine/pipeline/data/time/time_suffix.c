#include "pipeline/data/time/time_suffix.h"

#include <string.h>
#include <time.h>

#include "pipeline/data/time/date_fields.h"

#define NAME_BYTES_MAX 5  /* ACWST, +0545 */
#define MS_DIGITS_MAX  15 /* up to the year 9999 */

static bool has_only(struct slice text, const char *bytes)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] == '\0' || strchr(bytes, text.data[i]) == NULL) {
            return false;
        }
    }
    return text.size > 0;
}

/* --- Go --- */

/* Take the last word and the blank before it off a text. @return empty if there is no blank */
static struct slice take_last_word(struct slice *text)
{
    const char *blank = text->size == 0 ? NULL : memrchr(text->data, ' ', text->size);
    if (blank == NULL) {
        return (struct slice){"", 0};
    }
    struct slice word = {blank + 1, (size_t)(text->data + text->size - blank - 1)};
    text->size -= word.size + 1;
    return word;
}

static bool is_signed(struct slice word, const char *bytes)
{
    return word.size > 1 && (word.data[0] == '+' || word.data[0] == '-') &&
           has_only(slice_after(word, 1), bytes);
}

/* CEST, ChST; or the offset again, for a zone without a name: -03, +0545. */
static bool is_short_name(struct slice word, struct slice offset)
{
    bool is_letters = has_only(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZh");
    return word.size >= 3 && word.size <= NAME_BYTES_MAX &&
           (is_letters || (word.size != 4 && memcmp(word.data, offset.data, word.size) == 0));
}

static struct slice strip_go(struct slice text)
{
    struct slice rest = text;
    struct slice name = take_last_word(&rest);
    if (name.size > 2 && memcmp(name.data, "m=", 2) == 0 &&
        is_signed(slice_after(name, 2), "0123456789.")) {
        name = take_last_word(&rest);
    }
    struct slice before = rest;
    struct slice offset = take_last_word(&before);
    bool is_offset = offset.size == strlen("+0200") && is_signed(offset, "0123456789");
    return is_offset && is_short_name(name, offset) ? rest : text;
}

/* --- Java --- */

/* Europe/Berlin, UTC, Japan, +02:00, u-ca=iso8601; not the [main] of a log. */
static bool is_zone_or_key(struct slice inner)
{
    return memchr(inner.data, '/', inner.size) != NULL ||
           memchr(inner.data, '=', inner.size) != NULL ||
           (inner.size > 0 &&
            has_only((struct slice){inner.data, 1}, "ABCDEFGHIJKLMNOPQRSTUVWXYZ+-!"));
}

static struct slice strip_brackets(struct slice text)
{
    while (text.size > 0 && text.data[text.size - 1] == ']') {
        const char *open = memrchr(text.data, '[', text.size);
        if (open == NULL || open == text.data || open[-1] == ' ') {
            break;
        }
        struct slice inner = {open + 1, (size_t)(text.data + text.size - open - 2)};
        if (memchr(inner.data, ' ', inner.size) != NULL || !is_zone_or_key(inner)) {
            break;
        }
        text.size = (size_t)(open - text.data);
    }
    return text;
}

struct slice time_suffix_strip(struct slice text)
{
    return text.size > 0 && text.data[text.size - 1] == ']' ? strip_brackets(text) : strip_go(text);
}

/* --- .NET --- */

bool time_suffix_read_dotnet(struct slice text, struct civil *t)
{
    struct date_cursor c = {text.data, text.data + text.size};
    if (!date_take_one_of(&c, "/Date( \\/Date(")) {
        return false;
    }
    int64_t sign = date_take(&c, "-") ? -1 : 1;
    size_t digits = date_digits(&c);
    if (digits == 0 || digits > MS_DIGITS_MAX) {
        return false;
    }
    int64_t ms = 0;
    for (size_t i = 0; i < digits; i++) {
        ms = 10 * ms + sign * date_take_digits(&c, 1);
    }
    struct civil writer; /* its offset only tells where the time was written */
    if ((date_peek(&c, 0) != ')' && !date_take_offset(&c, &writer)) ||
        !date_take_one_of(&c, ")/ )\\/") || c.at != c.end) {
        return false;
    }
    time_t seconds = ms / 1000 - (ms % 1000 < 0);
    struct tm utc;
    gmtime_r(&seconds, &utc);
    *t = (struct civil){.year = utc.tm_year + 1900,
                        .month = utc.tm_mon + 1,
                        .day = utc.tm_mday,
                        .hour = utc.tm_hour,
                        .minute = utc.tm_min,
                        .second = utc.tm_sec,
                        .ms = (int)(ms - seconds * 1000),
                        .has_offset = true,
                        .has_clock = true};
    return t->year >= 0 && t->year <= 9999;
}
