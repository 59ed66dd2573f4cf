#include "formats/logs/syslog_header.h"

#include <stdio.h>

#include "base/unicode.h"
#include "formats/logs/logfmt.h"
#include "formats/logs/syslog_data.h"

#define PRIORITY_MAX     191
#define CISCO_PREFIX_MAX 4 /* before the time: a counter, the host, a sequence number, a node */

static const char *const facilities[] = {
    "kern",   "user",   "mail",     "daemon", "auth",   "syslog", "lpr",    "news",
    "uucp",   "cron",   "authpriv", "ftp",    "ntp",    "audit",  "alert",  "clock",
    "local0", "local1", "local2",   "local3", "local4", "local5", "local6", "local7"};
static const char *const severities[] = {"emerg",   "alert",  "crit", "err",
                                         "warning", "notice", "info", "debug"};

const char *syslog_facility_name(int priority)
{
    return facilities[priority / 8];
}

const char *syslog_severity_name(int priority)
{
    return severities[priority % 8];
}

static bool take_word(struct syslog_cursor *c, struct slice *word)
{
    *word = syslog_take_until(c, " ");
    return word->size > 0 && syslog_skip(c, " ");
}

static void skip_blanks(struct syslog_cursor *c)
{
    while (syslog_skip(c, " ")) {
    }
}

/* --- RFC 5424 --- */

static bool take_new_header(struct syslog_cursor *c, struct syslog_header *h)
{
    struct syslog_cursor q = *c;
    struct syslog_header found = *h;
    bool fits = syslog_skip(&q, "1 ") &&
                (syslog_skip(&q, "-") || syslog_time_take(&q, false, &found.time)) &&
                syslog_skip(&q, " ");
    for (size_t i = 0; fits && i < SYSLOG_ORIGIN_COUNT; i++) {
        fits = take_word(&q, &found.origin[i]);
    }
    if (!fits) {
        return false;
    }
    *h = found;
    *c = q;
    bool is_nil = syslog_skip(&q, "-");
    bool is_data = !is_nil && syslog_data_take(&q);
    struct slice data = {c->at, is_data ? (size_t)(q.at - c->at) : 0};
    if ((is_nil || is_data) && (q.at == q.end || syslog_skip(&q, " "))) {
        h->data = data;
        *c = q;
    }
    syslog_skip(c, BYTE_ORDER_MARK); /* says that the text is UTF-8 */
    return true;
}

/* --- RFC 3164 --- */

/* "su: " or "su[77]: ". Huawei writes no blank after its "%%01IFNET/4/LINK_STATE(l):". */
static bool take_tag(struct syslog_cursor *c, struct syslog_header *h)
{
    struct syslog_cursor q = *c;
    struct slice app = syslog_take_until(&q, " :[");
    bool has_pid = syslog_skip(&q, "[");
    struct slice pid = has_pid ? syslog_take_until(&q, " ]") : (struct slice){"", 0};
    if (app.size == 0 || !syslog_skip(&q, has_pid ? "]:" : ":") ||
        !(syslog_skip(&q, " ") || has_pid || q.at == q.end || syslog_is_at(*c, "%%"))) {
        return false;
    }
    *c = q;
    h->origin[SYSLOG_APP] = app;
    h->origin[SYSLOG_PID] = pid;
    return true;
}

/* "daemon.info " in the files of BusyBox and OpenWrt */
static void take_named_priority(struct syslog_cursor *c, struct syslog_header *h)
{
    struct syslog_cursor q = *c;
    struct slice facility = syslog_take_until(&q, ". ");
    struct slice severity;
    if (h->priority != SYSLOG_NO_PRIORITY || !syslog_skip(&q, ".") || !take_word(&q, &severity)) {
        return;
    }
    severity = slice_is(severity, "warn") ? (struct slice){severities[4], 7} : severity;
    for (int base = 0; base <= PRIORITY_MAX; base += 8) {
        for (int i = 0; i < 8 && slice_is(facility, facilities[base / 8]); i++) {
            h->priority = slice_is(severity, severities[i]) ? base + i : h->priority;
        }
    }
    *c = h->priority != SYSLOG_NO_PRIORITY ? q : *c;
}

/* Whether one of Cisco's names of messages follows: %LINK-3-UPDOWN */
static bool is_at_mnemonic(struct syslog_cursor c)
{
    bool fits = syslog_skip(&c, "%") && c.at < c.end && isupper((uint8_t)*c.at);
    while (fits && syslog_take_until(&c, " -").size > 0 && syslog_skip(&c, "-")) {
        if (c.end - c.at >= 2 && isdigit((uint8_t)*c.at) && c.at[1] == '-') {
            return true;
        }
    }
    return false;
}

/* "host ", or Cisco's "host: " and "host : " */
static void take_host(struct syslog_cursor *c, struct syslog_header *h)
{
    struct syslog_cursor q = *c;
    struct syslog_header tagged;
    struct slice host;
    if (take_tag(&q, &tagged)) {
        if (is_at_mnemonic(q) && *c->at != '%' && tagged.origin[SYSLOG_PID].size == 0) {
            h->origin[SYSLOG_HOST] = tagged.origin[SYSLOG_APP];
            *c = q;
        }
    } else if (take_word(&q, &host)) {
        h->origin[SYSLOG_HOST] = host;
        *c = q;
        if (syslog_skip(&q, ": ") && is_at_mnemonic(q)) {
            *c = q;
        }
    }
}

/*
 * Python's logging sends no header, and its text may begin "2024-05-13 10:00:00,123 INFO". A device
 * that writes its time in that form uses no comma, and puts its name after the time.
 */
static bool is_time_of_text(struct slice time, struct syslog_cursor after)
{
    static const char *const levels[] = {"TRACE",   "DEBUG", "INFO",  "NOTICE",  "WARN",
                                         "WARNING", "ERROR", "FATAL", "CRITICAL"};
    if (time.size <= 10 || time.data[4] != '-' || time.data[10] != ' ') {
        return false;
    }
    skip_blanks(&after);
    bool is_text = memchr(time.data, ',', time.size) != NULL ||
                   (after.at < after.end && strchr("-[|", *after.at) != NULL);
    struct slice word = syslog_take_until(&after, " :");
    for (size_t i = 0; i < sizeof levels / sizeof *levels; i++) {
        is_text = is_text || slice_is(word, levels[i]);
    }
    return is_text;
}

static bool take_old_header(struct syslog_cursor *c, struct syslog_header *h)
{
    struct syslog_cursor q = *c;
    (void)(syslog_skip(&q, " ") || syslog_skip(&q, ":"));
    struct syslog_time time;
    if (!syslog_time_take(&q, false, &time)) {
        return false;
    }
    if (h->priority != SYSLOG_NO_PRIORITY && is_time_of_text(time.text, q)) {
        return true; /* the message has no other header either */
    }
    h->time = time;
    bool lacks_host = syslog_skip(&q, ":");
    skip_blanks(&q);
    *c = q;
    take_named_priority(c, h);
    if (!lacks_host && c->at == q.at) {
        take_host(c, h);
        take_named_priority(c, h);
    }
    take_tag(c, h);
    return true;
}

/* --- devices --- */

/* "00:20:10: " or "2y10w: ", which is the time since the device was started */
static bool skip_uptime(struct syslog_cursor *c)
{
    struct syslog_cursor q = *c;
    while (q.at < q.end && *q.at != '\0' && strchr("0123456789:.ywdh", *q.at) != NULL) {
        q.at++;
    }
    bool fits = q.at > c->at && isdigit((uint8_t)*c->at) && q.at[-1] == ':' &&
                syslog_skip(&q, " ") && is_at_mnemonic(q);
    *c = fits ? q : *c;
    return fits;
}

static bool is_number(struct slice word)
{
    size_t digits = 0;
    while (digits < word.size && isdigit((uint8_t)word.data[digits])) {
        digits++;
    }
    return digits > 0 && digits == word.size;
}

/* Only the counter at its beginning or the mnemonic at its end tell such a header from an app whose
 * text begins with a time. */
static bool take_cisco_header(struct syslog_cursor *c, struct syslog_header *h)
{
    struct syslog_cursor q = *c;
    struct syslog_header found = *h;
    bool has_counter = false;
    bool fits = false;
    for (int i = 0; i < CISCO_PREFIX_MAX && !fits; i++) {
        struct slice word = syslog_take_until(&q, " :");
        bool has_colon = syslog_skip(&q, ":");
        if (!has_colon && !(has_counter && i == 1)) { /* IOS XR has no colon after the host */
            return false;
        }
        skip_blanks(&q);
        has_counter = has_counter || (i == 0 && is_number(word));
        if (!is_number(word) && memchr(word.data, '/', word.size) == NULL &&
            found.origin[SYSLOG_HOST].size == 0) {
            found.origin[SYSLOG_HOST] = word;
        }
        if (syslog_time_take(&q, true, &found.time)) {
            skip_blanks(&q);
            syslog_skip(&q, ":");
            skip_blanks(&q);
            fits = has_counter || is_at_mnemonic(q);
            break;
        }
        fits = has_counter && (is_at_mnemonic(q) || skip_uptime(&q));
    }
    if (fits) {
        *c = q;
        *h = found;
        take_tag(c, h);
    }
    return fits;
}

/* The pairs stay in the text. */
static void read_fortigate_header(struct syslog_cursor c, struct syslog_header *h)
{
    static const char *const keys[] = {"date", "time", "tz", "devname"};
    struct slice values[] = {{"", 0}, {"", 0}, {"", 0}, {"", 0}};
    struct slice rest = {c.at, (size_t)(c.end - c.at)};
    struct logfmt_pair pair;
    while (logfmt_take(&rest, &pair, &(const char *){NULL})) {
        for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
            bool is_first = values[i].size == 0 && pair.value.size > 0;
            values[i] = is_first && slice_is(pair.key, keys[i]) ? pair.value : values[i];
        }
    }
    char text[48];
    int size = snprintf(text, sizeof text, "%.*sT%.*s%.*s", (int)values[0].size, values[0].data,
                        (int)values[1].size, values[1].data, (int)values[2].size, values[2].data);
    if (size < (int)sizeof text &&
        syslog_time_take(&(struct syslog_cursor){text, text + size}, false, &h->time)) {
        h->time = (struct syslog_time){.text = values[0], .civil = h->time.civil};
        h->origin[SYSLOG_HOST] = values[3];
    }
}

/* --- all --- */

static int take_priority(struct syslog_cursor *c)
{
    struct syslog_cursor q = *c;
    int priority = 0;
    if (!syslog_skip(&q, "<") || !syslog_take_number(&q, 1, 3, &priority) ||
        !syslog_skip(&q, ">") || priority > PRIORITY_MAX) {
        return SYSLOG_NO_PRIORITY;
    }
    *c = q;
    return priority;
}

void syslog_header_read(struct slice message, struct syslog_header *h)
{
    struct syslog_cursor c = {message.data, message.data + message.size};
    while (c.end > c.at && (c.end[-1] == '\n' || c.end[-1] == '\r' || c.end[-1] == '\0')) {
        c.end--;
    }
    *h = (struct syslog_header){.priority = take_priority(&c)};
    if (syslog_is_at(c, "date=") || syslog_is_at(c, "logver=")) {
        read_fortigate_header(c, h);
    } else if (!take_new_header(&c, h) && !take_old_header(&c, h) && !take_cisco_header(&c, h)) {
        take_tag(&c, h);
    }
    for (size_t i = 0; i < SYSLOG_ORIGIN_COUNT; i++) {
        h->origin[i].size = slice_is(h->origin[i], "-") ? 0 : h->origin[i].size;
    }
    h->text = (struct slice){c.at, (size_t)(c.end - c.at)};
}
