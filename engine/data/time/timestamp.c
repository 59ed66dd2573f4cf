#include "data/time/timestamp.h"

#include <math.h>
#include <stdatomic.h>
#include <string.h>

#include "base/log.h"
#include "data/time/date_text.h"
#include "data/time/time_format.h"

#define EXACT_MAX ((int64_t)1 << 53)

#define YEAR_1980_S 315532800
#define YEAR_2100_S 4102444800

/* Digits that are a date: years from 1900 to 2099. */
#define DAY_MIN    19000101
#define DAY_MAX    20991231
#define SECOND_MIN (DAY_MIN * (int64_t)1000000)
#define SECOND_MAX (DAY_MAX * (int64_t)1000000 + 235959)

/* 1970-01-01 as spreadsheets count days; and the years 1980 to 2099. */
#define SERIAL_1970 25569
#define SERIAL_MIN  29221
#define SERIAL_MAX  73050

struct cursor {
    const char *at;
    const char *end;
};

static bool at_end(const struct cursor *c)
{
    return c->at == c->end;
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool take_one_of(struct cursor *c, const char *bytes)
{
    for (; !at_end(c) && *bytes != '\0'; bytes++) {
        if (*c->at == *bytes) {
            c->at++;
            return true;
        }
    }
    return false;
}

static inline bool take_two(struct cursor *c, int *value)
{
    if (c->end - c->at < 2) {
        return false;
    }
    unsigned tens = (unsigned)(c->at[0] - '0');
    unsigned ones = (unsigned)(c->at[1] - '0');
    *value = (int)(10 * tens + ones);
    c->at += 2;
    return tens <= 9 && ones <= 9;
}

static inline bool take_year(struct cursor *c, int *year)
{
    int century = 0;
    bool is_one = take_two(c, &century) && take_two(c, year);
    *year += 100 * century;
    return is_one;
}

static inline bool take(struct cursor *c, char byte)
{
    bool is_there = !at_end(c) && *c->at == byte;
    c->at += is_there;
    return is_there;
}

/* Three digits count, those after them do not. */
static bool take_fraction(struct cursor *c, int *ms)
{
    int digits = 0;
    for (int weight = 100; !at_end(c) && is_digit(*c->at); c->at++, digits++, weight /= 10) {
        *ms += weight * (*c->at - '0');
    }
    return digits > 0;
}

/* --- the forms that programs write most --- */

/* hh:mm, with seconds and a fraction when they are there. */
static bool take_clock(struct cursor *c, struct civil *t)
{
    if (!take_two(c, &t->hour) || !take(c, ':') || !take_two(c, &t->minute)) {
        return false;
    }
    bool has_seconds = take(c, ':');
    if (has_seconds && !take_two(c, &t->second)) {
        return false;
    }
    return !has_seconds || !take_one_of(c, ".,") || take_fraction(c, &t->ms);
}

/* What is left: nothing, or an offset. */
static bool take_offset(struct cursor *c, struct civil *t)
{
    if (at_end(c)) {
        return true;
    }
    t->has_offset = true;
    (void)take(c, ' ');
    if (take_one_of(c, "Zz")) {
        return at_end(c);
    }
    int hour = 0;
    int minute = 0;
    bool is_west = !at_end(c) && *c->at == '-';
    if (!take_one_of(c, "+-") || !take_two(c, &hour)) {
        return false;
    }
    if (!at_end(c)) {
        (void)take(c, ':');
        if (!take_two(c, &minute)) {
            return false;
        }
    }
    t->offset_min = (hour * 60 + minute) * (is_west ? -1 : 1);
    return at_end(c) && hour <= 23 && minute <= 59;
}

static bool read_iso(struct cursor c, struct civil *t)
{
    if (!take_year(&c, &t->year) || !take(&c, '-') || !take_two(&c, &t->month) || !take(&c, '-') ||
        !take_two(&c, &t->day)) {
        return false;
    }
    return at_end(&c) || (take_one_of(&c, "Tt ") && take_clock(&c, t) && take_offset(&c, t));
}

static bool take_month_name(struct cursor *c, int *month)
{
    static const char names[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    for (int i = 0; i < 12 && c->end - c->at >= 3; i++) {
        if (memcmp(c->at, names + (size_t)3 * (size_t)i, 3) == 0) {
            *month = i + 1;
            c->at += 3;
            return true;
        }
    }
    return false;
}

static bool read_access_log(struct cursor c, struct civil *t)
{
    return take_two(&c, &t->day) && take(&c, '/') && take_month_name(&c, &t->month) &&
           take(&c, '/') && take_year(&c, &t->year) && take(&c, ':') && take_clock(&c, t) &&
           take_offset(&c, t);
}

static inline bool read_usual(struct cursor c, struct civil *t)
{
    size_t size = (size_t)(c.end - c.at);
    return size > 4 && c.at[4] == '-' ? read_iso(c, t)
                                      : size > 2 && c.at[2] == '/' && read_access_log(c, t);
}

/* Digits that are milliseconds from 1970 to 2099. */
static inline bool take_ms(struct cursor c, const struct mill_time_form *form, int64_t *ms)
{
    int64_t number = 0;
    if (c.end - c.at > 13 || form->unit > TIME_UNIT_MS || form->unit == TIME_UNIT_S) {
        return false;
    }
    for (; c.at < c.end && is_digit(*c.at); c.at++) {
        number = 10 * number + (*c.at - '0');
    }
    if (c.at < c.end || number < YEAR_2100_S || number >= YEAR_2100_S * (int64_t)1000) {
        return false;
    }
    *ms = number;
    return true;
}

/* --- numbers --- */

/* Tell what was assumed, once: jobs run for months. */
static void note_unit(enum time_unit unit, double number)
{
    static const char *const names[] = {"", "s", "ms", "us", "ns"};
    static const char *const words[] = {"", "seconds", "milliseconds", "microseconds",
                                        "nanoseconds"};
    static atomic_bool is_told[5];
    if (unit != TIME_UNIT_MS && !atomic_load_explicit(&is_told[unit], memory_order_relaxed) &&
        !atomic_exchange(&is_told[unit], true)) {
        log_info("times like %.0f are read as %s since 1970; choose with unit = \"%s\" or \"ms\"",
                 number, words[unit], names[unit]);
    }
}

static bool is_plausible(double number, double per_second)
{
    return number >= YEAR_1980_S * per_second && number < YEAR_2100_S * per_second;
}

static enum time_unit unit_of(double number)
{
    return is_plausible(number, 1)     ? TIME_UNIT_S
           : is_plausible(number, 1e6) ? TIME_UNIT_US
           : is_plausible(number, 1e9) ? TIME_UNIT_NS
                                       : TIME_UNIT_MS;
}

/* 20240513 and 20240513100000. @param t  out */
static bool is_compact(int64_t number, struct civil *t)
{
    bool has_clock = number >= SECOND_MIN && number <= SECOND_MAX;
    if (!has_clock && (number < DAY_MIN || number > DAY_MAX)) {
        return false;
    }
    int clock = has_clock ? (int)(number % 1000000) : 0;
    int day = (int)(has_clock ? number / 1000000 : number);
    *t = (struct civil){.year = day / 10000,
                        .month = day / 100 % 100,
                        .day = day % 100,
                        .hour = clock / 10000,
                        .minute = clock / 100 % 100,
                        .second = clock % 100};
    return civil_is_date(t->year, t->month, t->day) && t->hour <= 23 && t->minute <= 59 &&
           t->second <= 59;
}

static struct time_zone zone_of(const struct mill_time_form *form)
{
    return (struct time_zone){form->zone};
}

/* Spreadsheets have no zones: their days are those of the place. */
static double serial_to_ms(double days, struct time_zone zone)
{
    double ms = round((days - SERIAL_1970) * CIVIL_DAY_MS);
    double local_s = floor(ms / 1000);
    return (double)time_zone_from_local(zone, (int64_t)local_s) * 1000 + (ms - local_s * 1000);
}

/* Doubles hold such numbers to a part of a microsecond, which must not cost a millisecond. */
#define ALMOST_MS 0.0005

double mill_number_time(double number, const struct mill_time_form *form)
{
    struct civil t;
    int64_t ms = 0;
    enum time_unit unit = (enum time_unit)form->unit;
    if (unit == TIME_UNIT_BY_SIZE) {
        bool is_whole =
            number >= DAY_MIN && number <= (double)SECOND_MAX && floor(number) == number;
        if (is_whole && is_compact((int64_t)number, &t) && civil_to_ms(&t, zone_of(form), &ms)) {
            return (double)ms;
        }
        unit = unit_of(number);
        note_unit(unit, number);
    }
    return unit == TIME_UNIT_S        ? floor(number * 1e3 + ALMOST_MS)
           : unit == TIME_UNIT_US     ? floor(number / 1e3)
           : unit == TIME_UNIT_NS     ? floor(number / 1e6 + ALMOST_MS)
           : unit == TIME_UNIT_SERIAL ? serial_to_ms(number, zone_of(form))
                                      : number;
}

/* Digits, a point and more digits; a minus before them. */
static bool take_number(struct cursor c, double *number)
{
    bool is_negative = take(&c, '-');
    const char *start = c.at;
    uint64_t whole = 0;
    for (; !at_end(&c) && is_digit(*c.at) && whole <= INT64_MAX / 10; c.at++) {
        whole = 10 * whole + (uint64_t)(*c.at - '0');
    }
    bool has_whole = c.at > start;
    double fraction = 0;
    if (has_whole && take(&c, '.')) {
        start = c.at;
        for (double weight = 0.1; !at_end(&c) && is_digit(*c.at); c.at++, weight /= 10) {
            fraction += weight * (*c.at - '0');
        }
        has_whole = c.at > start;
    }
    bool is_exact = whole <= EXACT_MAX || unit_of((double)whole) == TIME_UNIT_NS;
    *number = ((double)whole + fraction) * (is_negative ? -1 : 1);
    return has_whole && at_end(&c) && is_exact;
}

/* --- any text --- */

static const char *read_other(struct slice text, const struct mill_time_form *form, struct civil *t)
{
    switch (date_text_read(text, (enum date_order)form->order, t)) {
    case DATE_NONE:
        return "no time";
    case DATE_SHORT:
        return "a date with a short year; time_format = \"%d.%m.%y\" or another order reads it";
    case DATE_EITHER:
        return form->order != DATE_ORDER_OPEN ? NULL
                                              : "a date with the day or the month first; choose "
                                                "with time_format = \"%d/%m/%Y\" or \"%m/%d/%Y\"";
    case DATE_CLEAR:
    case DATE_SHOWS_DAY:
    case DATE_SHOWS_MONTH:
    default:
        return NULL;
    }
}

/* Apart from the forms that programs write most, which must not pay for it. */
static __attribute__((noinline)) const char *
read_slowly(struct slice text, const struct mill_time_form *form, int64_t *ms)
{
    struct cursor c = {.at = text.data, .end = text.data + text.size};
    struct civil t = {.year = 0};
    double number = 0;
    const char *reason = NULL;
    bool is_read = form->format != NULL && time_format_read(form->format, text, &t);
    if (!is_read && take_number(c, &number)) {
        *ms = (int64_t)mill_number_time(number, form);
        return NULL;
    }
    if (!is_read) {
        t = (struct civil){.year = 0};
        is_read = read_usual(c, &t);
    }
    if (!is_read) {
        reason = read_other(text, form, &t);
    }
    return reason == NULL && !civil_to_ms(&t, zone_of(form), ms) ? "no time" : reason;
}

const char *timestamp_read(struct slice text, const struct mill_time_form *form, int64_t *ms)
{
    struct cursor c = {.at = text.data, .end = text.data + text.size};
    struct civil t = {.year = 0};
    if (form->format == NULL && read_usual(c, &t) && civil_to_ms(&t, zone_of(form), ms)) {
        return NULL;
    }
    return take_ms(c, form, ms) ? NULL : read_slowly(text, form, ms);
}

bool timestamp_is_serial(struct slice text)
{
    double number = 0;
    struct cursor c = {.at = text.data, .end = text.data + text.size};
    return take_number(c, &number) && number >= SERIAL_MIN && number < SERIAL_MAX;
}

/* --- options --- */

const char *mill_time_form_set(struct mill_time_form *form, const char *unit, const char *format,
                               const char *zone)
{
    static const char *const units[] = {"", "s", "ms", "us", "ns", "serial"};
    *form = (struct mill_time_form){.format = NULL};
    while (unit != NULL && strcmp(unit, units[form->unit]) != 0) {
        if (++form->unit == sizeof units / sizeof *units) {
            return "unit is \"s\", \"ms\", \"us\", \"ns\" or \"serial\" (days of a spreadsheet)";
        }
    }
    if (format != NULL && *format != '\0') {
        if (!time_format_is_good(format)) {
            return "time_format has a year, a month and a day, such as \"%d/%m/%Y %H:%M\"";
        }
        form->format = format;
        form->order = (uint8_t)time_format_order(format);
    }
    struct time_zone loaded = {NULL};
    if (zone != NULL && *zone != '\0' && !time_zone_load(zone, &loaded)) {
        return "zone is the name of a time zone, such as \"Europe/Copenhagen\"";
    }
    form->zone = loaded.rules;
    return NULL;
}
