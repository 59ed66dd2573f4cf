#include "formats/logs/syslog.h"

#include <time.h>

#include "formats/logs/syslog_data.h"
#include "formats/logs/syslog_header.h"
#include "pipeline/data/json/json.h"

#define PRIORITY_DEFAULT 13                           /* user.notice */
#define AHEAD_MS_MAX     (31 * (int64_t)CIVIL_DAY_MS) /* a later date belongs to last year */

static void add_field(struct buffer *lines, const char *name, struct slice value)
{
    if (value.size > 0) {
        (void)!buffer_printf(lines, ",\"%s\":", name);
        mill_json_string(lines, value.data, value.size);
    }
}

static int guess_year(struct civil c, const struct syslog_arrival *arrival)
{
    int64_t latest_ms = arrival->time_ms + AHEAD_MS_MAX;
    int64_t ms = 0;
    struct tm latest;
    gmtime_r(&(time_t){latest_ms / 1000}, &latest);
    c.year = latest.tm_year + 1900;
    return civil_to_ms(&c, arrival->zone, &ms) && ms <= latest_ms ? c.year : c.year - 1;
}

static int64_t time_of(struct syslog_time t, const struct syslog_arrival *arrival)
{
    struct mill_time_form form = {.zone = arrival->zone.rules};
    int64_t ms = arrival->time_ms;
    if (t.text.size == 0) {
        return ms;
    }
    t.civil.year = t.civil.year != 0 ? t.civil.year : guess_year(t.civil, arrival);
    t.is_usual = false;
    if (t.zone_name.size > 0) {
        syslog_time_read(&t, &form, &ms);
    } else {
        civil_to_ms(&t.civil, arrival->zone, &ms);
    }
    return ms;
}

void syslog_add_line(struct buffer *lines, struct slice message,
                     const struct syslog_arrival *arrival)
{
    static const char *const names[SYSLOG_ORIGIN_COUNT] = {"host", "app", "pid", "msgid"};
    struct syslog_header h;
    syslog_header_read(message, &h);
    int priority = h.priority == SYSLOG_NO_PRIORITY ? PRIORITY_DEFAULT : h.priority;
    (void)!buffer_printf(lines, "{\"facility\":\"%s\",\"severity\":\"%s\",\"level\":%d",
                         syslog_facility_name(priority), syslog_severity_name(priority),
                         priority % 8);
    for (size_t i = 0; i < SYSLOG_ORIGIN_COUNT; i++) {
        add_field(lines, names[i], h.origin[i]);
    }
    if (h.data.size > 0) {
        json_add_text(lines, ",\"data\":");
        syslog_data_add_json(h.data, lines);
    }
    add_field(lines, "sender", slice_of(arrival->sender));
    json_add_text(lines, ",\"time\":");
    mill_json_int64(lines, time_of(h.time, arrival));
    json_add_text(lines, ",\"message\":");
    mill_json_string(lines, h.text.data, h.text.size);
    json_add_text(lines, arrival->is_truncated ? ",\"truncated\":true}\n" : "}\n");
}
