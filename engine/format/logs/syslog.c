#include "format/logs/syslog.h"

#include <ctype.h>
#include <time.h>

#include "data/json/json.h"
#include "data/time/civil.h"
#include "data/time/timestamp.h"

#define PRIORITY_MAX     191
#define PRIORITY_DEFAULT 13                           /* user.notice */
#define AHEAD_MS_MAX     (31 * (int64_t)CIVIL_DAY_MS) /* a later date is one of last year */

static const char *const facilities[] = {
    "kern",   "user",   "mail",     "daemon", "auth",   "syslog", "lpr",    "news",
    "uucp",   "cron",   "authpriv", "ftp",    "ntp",    "audit",  "alert",  "clock",
    "local0", "local1", "local2",   "local3", "local4", "local5", "local6", "local7"};
static const char *const severities[] = {"emerg",   "alert",  "crit", "err",
                                         "warning", "notice", "info", "debug"};
static const char *const months[] = {"Jan ", "Feb ", "Mar ", "Apr ", "May ", "Jun ",
                                     "Jul ", "Aug ", "Sep ", "Oct ", "Nov ", "Dec "};

/* A function that tries a form works on a copy, which it keeps if the form fits. */
struct parser {
    const char *at;
    const char *end;
    const struct syslog_arrival *arrival;
    struct buffer *out;
    int64_t time_ms;
};

/* --- pieces --- */

static bool skip(struct parser *p, const char *text)
{
    size_t size = strlen(text);
    bool is_there = size <= (size_t)(p->end - p->at) && memcmp(p->at, text, size) == 0;
    p->at += is_there ? size : 0;
    return is_there;
}

static struct slice take_until(struct parser *p, const char *stops)
{
    const char *start = p->at;
    while (p->at < p->end && (*p->at == '\0' || strchr(stops, *p->at) == NULL)) {
        p->at++;
    }
    return (struct slice){start, (size_t)(p->at - start)};
}

static bool take_word(struct parser *p, struct slice *word)
{
    *word = take_until(p, " ");
    return word->size > 0 && skip(p, " ");
}

/* One to three digits, and the text that must follow them. */
static bool take_number(struct parser *p, int *number, const char *then)
{
    const char *start = p->at;
    for (*number = 0; p->at < p->end && p->at - start < 3 && isdigit((unsigned char)*p->at);
         p->at++) {
        *number = 10 * *number + (*p->at - '0');
    }
    return p->at > start && skip(p, then);
}

static void put(const struct parser *p, const char *text)
{
    mill_json_raw(p->out, text, strlen(text));
}

static void put_field(const struct parser *p, const char *name, struct slice value)
{
    if (value.size > 0 && !slice_is(value, "-")) {
        put(p, ",");
        mill_json_string(p->out, name, strlen(name));
        put(p, ":");
        mill_json_string(p->out, value.data, value.size);
    }
}

static bool take_iso_time(struct parser *p)
{
    struct parser q = *p;
    struct mill_time_form form = {.zone = p->arrival->zone.rules};
    struct slice word;
    bool fits = take_word(&q, &word) && word.size >= strlen("2003-10-11T22:14:15") &&
                word.data[strlen("2003-10-11")] == 'T' &&
                timestamp_read(word, &form, &q.time_ms) == NULL;
    *p = fits ? q : *p;
    return fits;
}

/* --- RFC 5424 --- */

/* Only ", \ and ] are escaped; any other backslash stands for itself. */
static bool take_parameter_value(struct parser *p)
{
    put(p, ":\"");
    while (p->at < p->end && *p->at != '"') {
        bool is_escaped = skip(p, "\\\"") || skip(p, "\\\\") || skip(p, "\\]");
        const char *c = is_escaped ? p->at - 1 : p->at++;
        if (*c == '"' || *c == '\\' || (unsigned char)*c < ' ') {
            (void)!buffer_printf(p->out, "\\u%04x", (unsigned)*c);
        } else {
            mill_json_raw(p->out, c, 1);
        }
    }
    put(p, "\"");
    return skip(p, "\"");
}

static bool take_name(struct parser *p)
{
    struct slice name = take_until(p, " =]\"");
    mill_json_string(p->out, name.data, name.size);
    return name.size > 0;
}

static bool take_element(struct parser *p)
{
    bool fits = take_name(p);
    put(p, ":{");
    for (const char *comma = ""; fits && skip(p, " "); comma = ",") {
        put(p, comma);
        fits = take_name(p) && skip(p, "=\"") && take_parameter_value(p);
    }
    put(p, "}");
    return fits && skip(p, "]");
}

static bool take_elements(struct parser *p)
{
    size_t count = 0;
    bool fits = true;
    for (; fits && skip(p, "["); count++) {
        put(p, count == 0 ? ",\"data\":{" : ",");
        fits = take_element(p);
    }
    put(p, "}");
    return fits && count > 0;
}

static void take_structured_data(struct parser *p)
{
    struct parser q = *p;
    size_t size = p->out->size;
    if ((skip(&q, "-") || take_elements(&q)) && (q.at == q.end || skip(&q, " "))) {
        *p = q;
    } else {
        p->out->size = size;
    }
}

static bool take_new_header(struct parser *p)
{
    static const char *const names[] = {"host", "app", "pid", "msgid"};
    enum { COUNT = sizeof names / sizeof *names };
    struct slice words[COUNT];
    struct parser q = *p;
    bool fits = skip(&q, "1 ") && (skip(&q, "- ") || take_iso_time(&q));
    for (size_t i = 0; fits && i < COUNT; i++) {
        fits = take_word(&q, &words[i]);
    }
    if (!fits) {
        return false;
    }
    *p = q;
    for (size_t i = 0; i < COUNT; i++) {
        put_field(p, names[i], words[i]);
    }
    take_structured_data(p);
    skip(p, "\xef\xbb\xbf"); /* says that the text is UTF-8 */
    return true;
}

/* --- RFC 3164 --- */

static bool guess_year(struct parser *p, struct civil *c)
{
    int64_t latest_ms = p->arrival->time_ms + AHEAD_MS_MAX;
    struct tm latest;
    gmtime_r(&(time_t){latest_ms / 1000}, &latest);
    c->year = latest.tm_year + 1900;
    if (civil_to_ms(c, p->arrival->zone, &p->time_ms) && p->time_ms <= latest_ms) {
        return true;
    }
    c->year--;
    return civil_to_ms(c, p->arrival->zone, &p->time_ms);
}

static bool take_old_time(struct parser *p)
{
    struct parser q = *p;
    struct civil c = {.month = 1};
    while (c.month <= 12 && !skip(&q, months[c.month - 1])) {
        c.month++;
    }
    skip(&q, " "); /* before a day with one digit */
    bool fits = take_number(&q, &c.day, " ") && take_number(&q, &c.hour, ":") &&
                take_number(&q, &c.minute, ":") && take_number(&q, &c.second, " ") &&
                guess_year(&q, &c);
    *p = fits ? q : *p;
    return fits;
}

/* "su: " or "su[77]: " */
static bool take_tag(struct parser *p)
{
    struct parser q = *p;
    struct slice app = take_until(&q, " :[");
    bool has_pid = skip(&q, "[");
    struct slice pid = has_pid ? take_until(&q, " ]") : (struct slice){"", 0};
    if (app.size == 0 || !skip(&q, has_pid ? "]:" : ":") ||
        !(skip(&q, " ") || has_pid || q.at == q.end)) {
        return false;
    }
    *p = q;
    put_field(p, "app", app);
    put_field(p, "pid", pid);
    return true;
}

/* Many senders leave out the host, or the time and the host. */
static void take_old_header(struct parser *p)
{
    bool has_time = take_old_time(p) || take_iso_time(p);
    struct parser q = *p;
    struct slice host;
    if (!take_tag(p) && has_time && take_word(&q, &host)) {
        *p = q;
        put_field(p, "host", host);
        take_tag(p);
    }
}

/* --- both --- */

static void take_priority(struct parser *p)
{
    struct parser q = *p;
    int priority = 0;
    if (skip(&q, "<") && take_number(&q, &priority, ">") && priority <= PRIORITY_MAX) {
        *p = q;
    } else {
        priority = PRIORITY_DEFAULT;
    }
    (void)!buffer_printf(p->out, "{\"facility\":\"%s\",\"severity\":\"%s\",\"level\":%d",
                         facilities[priority / 8], severities[priority % 8], priority % 8);
}

void syslog_add_line(struct buffer *lines, struct slice message,
                     const struct syslog_arrival *arrival)
{
    struct parser p = {message.data, message.data + message.size, arrival, lines, arrival->time_ms};
    while (p.end > p.at && (p.end[-1] == '\n' || p.end[-1] == '\r' || p.end[-1] == '\0')) {
        p.end--;
    }
    take_priority(&p);
    if (!take_new_header(&p)) {
        take_old_header(&p);
    }
    put_field(&p, "sender", (struct slice){arrival->sender, strlen(arrival->sender)});
    put(&p, ",\"time\":");
    mill_json_int64(lines, p.time_ms);
    put(&p, ",\"message\":");
    mill_json_string(lines, p.at, (size_t)(p.end - p.at));
    put(&p, arrival->is_truncated ? ",\"truncated\":true}\n" : "}\n");
}
