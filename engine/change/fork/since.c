/* since_parse of span.h. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/text.h"
#include "change/fork/span.h"
#include "pipeline/data/time/timestamp.h"

#define AGO_MS_MAX 1e14

/* Read a duration such as "90s", "1.5h" or "1h30m". */
static bool read_duration(const char *text, int64_t *ms)
{
    static const struct {
        const char *name;
        double ms;
    } units[] = {{"ms", 1}, {"s", 1e3}, {"m", 60e3}, {"h", 3600e3}, {"d", 86400e3}, {NULL, 0}};
    double sum = 0;
    while (isdigit((unsigned char)*text)) {
        const char *end = text + strspn(text, "0123456789.");
        char *read_to = NULL;
        double number = strtod(text, &read_to);
        size_t i = 0;
        while (units[i].name != NULL && !text_starts_with(end, units[i].name)) {
            i++;
        }
        if (units[i].name == NULL || read_to != end) {
            return false;
        }
        sum += number * units[i].ms;
        text = end + strlen(units[i].name);
    }
    bool is_good = *text == '\0' && sum >= 1 && sum <= AGO_MS_MAX;
    *ms = is_good ? (int64_t)sum : 0;
    return is_good;
}

/*
 * Read a time. Without a zone it is local time, as `history` shows it. A time without a date means
 * its latest occurrence.
 */
static bool read_time(const char *text, int64_t *ms)
{
    static const char *const formats[] = {"%F %T", "%FT%T", "%F %R", "%FT%R", "%F", "%T", "%R"};
    time_t now = (time_t)(clock_now_ms(&clock_machine) / 1000);
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++) {
        struct tm t;
        localtime_r(&now, &t);
        t.tm_hour = t.tm_min = t.tm_sec = 0;
        const char *end = strptime(text, formats[i], &t);
        if (end != NULL && *end == '\0') {
            t.tm_isdst = -1;
            struct tm today = t;
            t.tm_mday -= formats[i][1] != 'F' && mktime(&today) > now ? 1 : 0;
            *ms = (int64_t)mktime(&t) * 1000;
            return true;
        }
    }
    return strchr(text, ':') != NULL &&
           timestamp_read(slice_of(text), &(struct mill_time_form){0}, ms) == NULL;
}

static bool read_batch(const char *text, int64_t *number)
{
    char *end = NULL;
    if (!text_starts_with(text, "batch:") || !isdigit((unsigned char)text[strlen("batch:")])) {
        return false;
    }
    *number = strtoll(text + strlen("batch:"), &end, 10);
    return *end == '\0' && *number > 0;
}

int since_parse(const char *text, struct since *since, struct error *e)
{
    *since = (struct since){SINCE_ALL, 0};
    if (text == NULL || strcmp(text, "all") == 0) {
        return 0;
    }
    if (read_duration(text, &since->value)) {
        since->kind = SINCE_AGO;
    } else if (read_batch(text, &since->value)) {
        since->kind = SINCE_BATCH;
    } else if (read_time(text, &since->value)) {
        since->kind = SINCE_TIME;
    } else {
        return error_set(e, MILL_EINVAL,
                         "--since %s: give a duration (10m, 2h), a time (14:30, "
                         "\"2026-03-01 14:30\"), a batch (batch:17), or all",
                         text);
    }
    return 0;
}
