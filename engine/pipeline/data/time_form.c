#include "pipeline/data/time_form.h"

#include <stdbool.h>
#include <string.h>

#include "pipeline/data/time/date_fields.h"

#define DATE_BYTES      10
#define MINUTE_BYTES    16 /* of 2024-05-01T12:00 */
#define TEXT_BYTES_MIN  8
#define TEXT_BYTES_MAX  48
#define HASH_MULTIPLIER 31u

static size_t count_digits(const char *text, size_t size)
{
    size_t count = 0;
    while (count < size && date_is_digit(text[count])) {
        count++;
    }
    return count;
}

/* Measure a word that begins as one of the names, which have three letters each. */
static size_t measure_name(const char *names, const char *text, size_t size)
{
    size_t count = 0;
    while (count < size && date_is_letter(text[count])) {
        count++;
    }
    for (; count >= 3 && *names != '\0'; names += 3) {
        if ((text[0] | ' ') == names[0] && (text[1] | ' ') == names[1] &&
            (text[2] | ' ') == names[2]) {
            return count;
        }
    }
    return 0;
}

static size_t count_separators(const char *text, size_t size)
{
    size_t count = 0;
    while (count < size && text[count] != '\0' && strchr(" ,-./", text[count]) != NULL) {
        count++;
    }
    return count;
}

/* Returns how many bytes fit a symbol of a pattern: # is one or two digits, Y a year, M the name of
 * a month, W that of a weekday, and _ a run of separators. @param size  at least 1 */
static size_t measure(char symbol, const char *text, size_t size)
{
    size_t digits = count_digits(text, size);
    switch (symbol) {
    case '#':
        return digits <= 2 ? digits : 0;
    case 'Y':
        return digits == 4 && (memcmp(text, "19", 2) == 0 || memcmp(text, "20", 2) == 0) ? 4 : 0;
    case 'M':
        return measure_name("janfebmaraprmayjunjulaugsepoctnovdec", text, size);
    case 'W':
        return measure_name("montuewedthufrisatsun", text, size);
    case '_':
        return count_separators(text, size);
    default:
        return text[0] == symbol;
    }
}

static bool begins_as(const char *pattern, const char *text, size_t size)
{
    for (size_t at = 0; *pattern != '\0'; pattern++) {
        size_t count = at < size ? measure(*pattern, text + at, size - at) : 0;
        if (count == 0) {
            return false;
        }
        at += count;
    }
    return true;
}

static bool is_unsorted(const char *text, size_t size)
{
    if (date_is_digit(text[0])) {
        return begins_as("#_M_Y", text, size) || begins_as("#_#_Y", text, size);
    }
    if (text[3] != ' ' && text[3] != ',') { /* most words end here */
        return false;
    }
    return begins_as("M_#_Y", text, size) || begins_as("M_#_#:#", text, size) ||
           begins_as("W_#_M_Y", text, size) || begins_as("W_M_#_#:#", text, size);
}

/* Whether the text after an ISO time is empty, Z, an offset, or a name such as CET. */
static bool is_zone(const char *text, size_t size)
{
    size_t at = size > 1 && text[0] == ' ';
    if (size == 0 || (size == 1 && (text[0] | ' ') == 'z')) {
        return true;
    }
    if (text[at] == '+' || text[at] == '-') {
        return date_is_digit(text[size - 1]) && size <= sizeof " +00:00 +0000";
    }
    return at == 1 && size <= sizeof "CEST" && (text[size - 1] == 'T' || text[size - 1] == 'C');
}

/* A Z sorts after the digits and the point, so before it the length matters. A sign does not. */
static uint32_t form_of_iso(const char *text, size_t size)
{
    size_t at = MINUTE_BYTES;
    while (at < size && (date_is_digit(text[at]) || text[at] == ':' || text[at] == '.')) {
        at++;
    }
    if (!is_zone(text + at, size - at)) {
        return TIME_FORM_NONE;
    }
    uint32_t form = (uint8_t)text[DATE_BYTES];
    form = form * HASH_MULTIPLIER + (at < size && date_is_letter(text[at]) ? (uint32_t)at : 0);
    for (; at < size; at++) {
        form = (form * HASH_MULTIPLIER + (uint8_t)text[at]) & (UINT32_MAX >> 8);
    }
    return form + TIME_FORM_UNSORTED + 1;
}

uint32_t mill_time_form(const char *text, size_t size)
{
    if (size < TEXT_BYTES_MIN || size > TEXT_BYTES_MAX) {
        return TIME_FORM_NONE;
    }
    if (size >= MINUTE_BYTES && text[4] == '-' && text[7] == '-' && text[13] == ':' &&
        count_digits(text, size) == 4) {
        return form_of_iso(text, size);
    }
    return is_unsorted(text, size) ? TIME_FORM_UNSORTED : TIME_FORM_NONE;
}
