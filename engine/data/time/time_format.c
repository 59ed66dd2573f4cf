#include "data/time/time_format.h"

#include <string.h>

#include "data/time/date_parts.h"

static bool take_number(struct date_cursor *c, size_t digits_max, int *value)
{
    size_t digits = date_digits(c);
    digits = digits < digits_max ? digits : digits_max;
    *value = date_take_digits(c, digits);
    return digits > 0;
}

static bool take_year(struct date_cursor *c, bool is_short, int *year)
{
    if (date_digits(c) < (is_short ? 2 : 4)) {
        return false;
    }
    *year = is_short ? date_long_year(date_take_digits(c, 2)) : date_take_digits(c, 4);
    return true;
}

/* AM or PM. @param half  out: how many hours are before it */
static bool take_half(struct date_cursor *c, int *half)
{
    struct slice word = date_take_word(c);
    *half = word.size == 2 && (word.data[0] | 0x20) == 'p' ? 12 : 0;
    return word.size == 2 && (*half != 0 || (word.data[0] | 0x20) == 'a') &&
           (word.data[1] | 0x20) == 'm';
}

static bool take_zone(struct date_cursor *c, struct civil *found)
{
    found->has_offset = true;
    return date_take(c, "Zz") || date_take_offset(c, found);
}

/* @param half  -1: there is no AM or PM */
static bool take_field(struct date_cursor *c, char field, struct civil *found, int *half)
{
    switch (field) {
    case 'Y':
    case 'y':
        return take_year(c, field == 'y', &found->year);
    case 'm':
        return take_number(c, 2, &found->month);
    case 'b':
    case 'B':
        found->month = date_month(date_take_word(c));
        return found->month > 0;
    case 'd':
    case 'e':
        (void)(field == 'e' && date_take(c, " "));
        return take_number(c, 2, &found->day);
    case 'a':
    case 'A':
        return date_is_weekday(date_take_word(c));
    case 'H':
    case 'I':
        return take_number(c, 2, &found->hour);
    case 'M':
        return take_number(c, 2, &found->minute);
    case 'S':
        return take_number(c, 2, &found->second);
    case 'p':
        return take_half(c, half);
    case 'f':
        date_take_fraction(c, found);
        return date_is_digit(c->at[-1]);
    case 'z':
        return take_zone(c, found);
    default:
        return false;
    }
}

bool time_format_is_good(const char *format)
{
    bool has_year = false;
    bool has_month = false;
    bool has_day = false;
    for (const char *at = strchr(format, '%'); at != NULL; at = strchr(at + 2, '%')) {
        if (at[1] == '\0' || strchr("YymbBdeaAHIpMSfz%", at[1]) == NULL) {
            return false;
        }
        has_year = has_year || strchr("Yy", at[1]) != NULL;
        has_month = has_month || strchr("mbB", at[1]) != NULL;
        has_day = has_day || strchr("de", at[1]) != NULL;
    }
    return has_year && has_month && has_day;
}

enum date_order time_format_order(const char *format)
{
    const char *month = strstr(format, "%m");
    const char *day = strstr(format, "%d");
    day = day == NULL ? strstr(format, "%e") : day;
    if (month == NULL || day == NULL) {
        return DATE_ORDER_OPEN;
    }
    return day < month ? DATE_DAY_FIRST : DATE_MONTH_FIRST;
}

bool time_format_read(const char *format, struct slice text, struct civil *found)
{
    struct date_cursor c = {text.data, text.data + text.size};
    int half = -1;
    *found = (struct civil){.year = 0};
    for (; *format != '\0'; format++) {
        if (*format == ' ') {
            while (date_take(&c, " \t")) {
            }
        } else if (*format == '%' && format[1] != '%') {
            if (!take_field(&c, *++format, found, &half)) {
                return false;
            }
        } else {
            format += *format == '%';
            if (c.at == c.end || *c.at++ != *format) {
                return false;
            }
        }
    }
    if (half >= 0 && (found->hour < 1 || found->hour > 12)) {
        return false;
    }
    found->hour = half < 0 ? found->hour : found->hour % 12 + half;
    return c.at == c.end;
}
