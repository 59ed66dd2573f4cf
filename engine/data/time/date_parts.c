#include "data/time/date_parts.h"

#include <string.h>
#include <strings.h>

char date_peek(const struct date_cursor *c, size_t after)
{
    if (after >= (size_t)(c->end - c->at)) {
        return '\0';
    }
    return c->at[after];
}

bool date_take(struct date_cursor *c, const char *bytes)
{
    char next = date_peek(c, 0);
    bool is_there = next != '\0' && strchr(bytes, next) != NULL;
    c->at += is_there;
    return is_there;
}

size_t date_digits(const struct date_cursor *c)
{
    size_t count = 0;
    while (date_is_digit(date_peek(c, count))) {
        count++;
    }
    return count;
}

int date_take_digits(struct date_cursor *c, size_t count)
{
    int value = 0;
    for (; count > 0; count--) {
        value = 10 * value + (*c->at++ - '0');
    }
    return value;
}

struct slice date_take_word(struct date_cursor *c)
{
    struct slice word = {c->at, 0};
    while (date_is_letter(date_peek(c, 0))) {
        c->at++;
        word.size++;
    }
    return word;
}

/* Whether a word is a name, or its first three letters. */
static bool is_name(struct slice word, const char *name)
{
    return (word.size == 3 || word.size == strlen(name)) &&
           strncasecmp(word.data, name, word.size) == 0;
}

int date_month(struct slice word)
{
    static const char *const names[] = {"january",   "february", "march",    "april",
                                        "may",       "june",     "july",     "august",
                                        "september", "october",  "november", "december"};
    for (int i = 0; i < 12; i++) {
        if (is_name(word, names[i])) {
            return i + 1;
        }
    }
    return 0;
}

bool date_is_weekday(struct slice word)
{
    return is_name(word, "monday") || is_name(word, "tuesday") || is_name(word, "wednesday") ||
           is_name(word, "thursday") || is_name(word, "friday") || is_name(word, "saturday") ||
           is_name(word, "sunday");
}

void date_take_fraction(struct date_cursor *c, struct civil *found)
{
    for (int weight = 100; date_is_digit(date_peek(c, 0)); c->at++, weight /= 10) {
        found->ms += weight * (*c->at - '0');
    }
}

bool date_take_offset(struct date_cursor *c, struct civil *found)
{
    bool is_west = date_peek(c, 0) == '-';
    if (!date_take(c, "+-") || (date_digits(c) != 2 && date_digits(c) != 4)) {
        return false;
    }
    int hours = date_take_digits(c, 2);
    int minutes = 0;
    if (date_take(c, ":") || date_digits(c) > 0) {
        if (date_digits(c) != 2) {
            return false;
        }
        minutes = date_take_digits(c, 2);
    }
    found->has_offset = true;
    found->offset_min = (hours * 60 + minutes) * (is_west ? -1 : 1);
    return hours <= 23 && minutes <= 59;
}
