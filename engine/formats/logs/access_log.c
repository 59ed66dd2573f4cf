#include "formats/logs/access_log.h"

#include <string.h>

#include "base/check.h"
#include "pipeline/data/scan.h"

enum {
    IP,
    IDENT,
    USER,
    TIME,
    REQUEST,
    METHOD,
    PATH,
    PROTOCOL,
    STATUS,
    BYTES,
    REFERER,
    AGENT,
    HOST,
    PORT
};

struct cursor {
    const char *at;
    const char *end;
};

#define FIELD(text, kind)                                                                          \
    {                                                                                              \
        .name = {(text), sizeof(text) - 1}, .type = (kind)                                         \
    }

const struct field *access_log_fields(void)
{
    static const struct field fields[ACCESS_LOG_FIELDS] = {
        [IP] = FIELD("ip", FIELD_STRING),           [IDENT] = FIELD("ident", FIELD_STRING),
        [USER] = FIELD("user", FIELD_STRING),       [TIME] = FIELD("time", FIELD_TIME),
        [REQUEST] = FIELD("request", FIELD_STRING), [METHOD] = FIELD("method", FIELD_STRING),
        [PATH] = FIELD("path", FIELD_STRING),       [PROTOCOL] = FIELD("protocol", FIELD_STRING),
        [STATUS] = FIELD("status", FIELD_NUMBER),   [BYTES] = FIELD("bytes", FIELD_NUMBER),
        [REFERER] = FIELD("referer", FIELD_STRING), [AGENT] = FIELD("agent", FIELD_STRING),
        [HOST] = FIELD("host", FIELD_STRING),       [PORT] = FIELD("port", FIELD_NUMBER),
    };
    return fields;
}

static struct slice or_none(struct slice s)
{
    return slice_is(s, "-") ? (struct slice){NULL, 0} : s;
}

/* Take at least one byte, up to `text`, and move the cursor past `text`. */
static inline bool take_until(struct cursor *c, const char *text, struct slice *value)
{
    size_t size = strlen(text);
    const char *stop = scan_find(c->at, c->end, text, size);
    if (stop == NULL || stop == c->at) {
        return false;
    }
    *value = or_none((struct slice){c->at, (size_t)(stop - c->at)});
    c->at = stop + size;
    return true;
}

/* Take bytes up to a blank or the line's end, and leave the cursor there. */
static bool take_word(struct cursor *c, struct slice *value)
{
    const char *start = c->at;
    while (c->at < c->end && *c->at != ' ') {
        c->at++;
    }
    *value = or_none((struct slice){start, (size_t)(c->at - start)});
    return c->at > start;
}

static bool take_text(struct cursor *c, const char *text)
{
    size_t size = strlen(text);
    if ((size_t)(c->end - c->at) < size || memcmp(c->at, text, size) != 0) {
        return false;
    }
    c->at += size;
    return true;
}

/* After an opening quote, take the bytes up to the next unescaped quote. */
static inline bool take_quoted(struct cursor *c, struct slice *value)
{
    const char *start = c->at;
    const char *at = scan_to_quote(start, c->end);
    while (c->end - at > 1 && *at == '\\') {
        at = scan_to_quote(at + 2, c->end);
    }
    if (at == c->end || *at != '"') {
        return false;
    }
    *value = or_none((struct slice){start, (size_t)(at - start)});
    c->at = at + 1;
    return true;
}

static const char *find_last_blank(struct slice s)
{
    return memrchr(s.data, ' ', s.size);
}

static bool is_letter(char c)
{
    return c >= 'A' && c <= 'Z';
}

/* A method is a token (RFC 9110): M-SEARCH, version-control. */
static bool is_token(char c)
{
    return is_letter(c) || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' ||
           (c > ' ' && strchr("-_!#$%&'*+^`|~", c) != NULL);
}

/* METHOD PATH [PROTOCOL]; HTTP/0.9 has no protocol. */
static void split_request(struct slice request, struct slice *values)
{
    values[METHOD] = values[PATH] = values[PROTOCOL] = (struct slice){NULL, 0};
    size_t size = 0;
    bool is_plain = true;
    while (size < request.size && is_token(request.data[size])) {
        is_plain = is_plain && is_letter(request.data[size]);
        size++;
    }
    if (size == 0 || size + 1 >= request.size || request.data[size] != ' ') {
        return;
    }
    struct slice path = {request.data + size + 1, request.size - size - 1};
    const char *blank = find_last_blank(path);
    if (blank != NULL) {
        struct slice protocol = {blank + 1, (size_t)(path.data + path.size - blank - 1)};
        if (protocol.size < 5 || memcmp(protocol.data, "HTTP/", 5) != 0 || blank == path.data) {
            return;
        }
        values[PROTOCOL] = protocol;
        path.size = (size_t)(blank - path.data);
    } else if (!is_plain) {
        return;
    }
    values[METHOD] = (struct slice){request.data, size};
    values[PATH] = path;
}

/* Referer and agent are there together, or neither is. */
static const char *split_combined(struct cursor *c, struct slice *values)
{
    values[REFERER] = values[AGENT] = (struct slice){NULL, 0};
    if (!take_text(c, " \"")) {
        return NULL;
    }
    if (!take_quoted(c, &values[REFERER])) {
        return "the end of the referer";
    }
    if (!take_text(c, " \"")) {
        return "the agent in quotes";
    }
    return take_quoted(c, &values[AGENT]) ? NULL : "the end of the agent";
}

/* --- what stands before the address --- */

static bool is_address(struct slice s)
{
    size_t dots = 0;
    size_t colons = 0;
    bool is_decimal = true;
    for (size_t i = 0; i < s.size; i++) {
        char c = s.data[i];
        bool is_hex = (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
        is_decimal = is_decimal && !is_hex;
        dots += c == '.';
        colons += c == ':';
        if (!is_hex && c != '.' && c != ':' && (c < '0' || c > '9')) {
            return false;
        }
    }
    return colons >= 2 || (dots == 3 && colons == 0 && is_decimal);
}

/* "www.example.org:443", "[::1]:443" */
static void split_host(struct slice s, struct slice *host, struct slice *port)
{
    const char *colon = memrchr(s.data, ':', s.size);
    const char *end = s.data + s.size;
    *host = s;
    *port = (struct slice){NULL, 0};
    if (colon == NULL || colon + 1 == end || colon == s.data || end[-1] == ']' || is_address(s)) {
        return;
    }
    *port = (struct slice){colon + 1, (size_t)(end - colon - 1)};
    host->size = (size_t)(colon - s.data);
    for (size_t i = 0; i < port->size; i++) {
        if (port->data[i] < '0' || port->data[i] > '9') {
            *host = s;
            *port = (struct slice){NULL, 0};
            return;
        }
    }
}

/* "10.0.0.1, 10.0.0.2 - - [": proxies add their clients; the first address is the browser. */
static void skip_proxies(struct cursor *c, struct slice *values)
{
    struct slice ip = values[IP];
    if (ip.size < 2 || ip.data[ip.size - 1] != ',') {
        return;
    }
    struct slice next = ip;
    while (next.size > 0 && next.data[next.size - 1] == ',' && take_word(c, &next)) {
        c->at += c->at < c->end;
    }
    values[IP].size--;
}

/*
 * "www.example.org:443 192.0.2.1 - ann [": a line has two fields between the first dash and the
 * time only if it has a host name, too.
 * @param second  the field after the address
 */
static void take_host(struct cursor *c, struct slice *values, struct slice second)
{
    struct cursor ahead = *c;
    struct slice third = {NULL, 0};
    bool is_host = take_until(&ahead, " ", &third) && third.data == NULL && ahead.at < ahead.end &&
                   *ahead.at != '[';
    if (!is_host) {
        return;
    }
    bool is_turned = is_address(values[IP]) && !is_address(second);
    split_host(is_turned ? second : values[IP], &values[HOST], &values[PORT]);
    values[IP] = is_turned ? values[IP] : second;
    values[IDENT] = third;
    *c = ahead;
}

static const char *split_client(struct cursor *c, struct slice *values)
{
    if (!take_until(c, " ", &values[IP])) {
        return "an address";
    }
    skip_proxies(c, values);
    if (!take_until(c, " ", &values[IDENT])) {
        return "an identity";
    }
    if (values[IDENT].data != NULL) {
        take_host(c, values, values[IDENT]);
    }
    return take_until(c, " [", &values[USER]) ? NULL : "a user and [";
}

/* --- lines --- */

static const char *split(struct cursor *c, struct slice *values)
{
    const char *wanted = split_client(c, values);
    if (wanted != NULL) {
        return wanted;
    }
    if (!take_until(c, "] \"", &values[TIME])) {
        return "a time and ] \"";
    }
    if (!take_quoted(c, &values[REQUEST])) {
        return "the end of the request";
    }
    split_request(values[REQUEST], values);
    if (!take_text(c, " ") || !take_word(c, &values[STATUS])) {
        return "a status";
    }
    if (!take_text(c, " ") || !take_word(c, &values[BYTES])) {
        return "a number of bytes";
    }
    wanted = split_combined(c, values);
    bool is_through = c->at == c->end || *c->at == ' ';
    return wanted != NULL || is_through ? wanted : "the line's end";
}

/* Load balancers of AWS write the whole address that was asked for. */
static void split_url(struct slice *values)
{
    struct slice url = values[PATH];
    const char *end = url.data + url.size;
    const char *host = url.data == NULL ? NULL : memmem(url.data, url.size, "://", 3);
    if (host == NULL) {
        return;
    }
    host += 3;
    const char *path = memchr(host, '/', (size_t)(end - host));
    path = path == NULL ? end : path;
    split_host((struct slice){host, (size_t)(path - host)}, &values[HOST], &values[PORT]);
    values[PATH] =
        path == end ? (struct slice){NULL, 0} : (struct slice){path, (size_t)(end - path)};
}

static void take_balancer(const struct balancer_line *b, struct slice *values)
{
    values[IP] = b->ip;
    values[TIME] = b->time;
    values[REQUEST] = b->request;
    values[STATUS] = b->status;
    values[BYTES] = b->bytes;
    values[AGENT] = b->agent;
    split_request(values[REQUEST], values);
    split_url(values);
}

static void clear(struct slice *values)
{
    for (int i = 0; i < ACCESS_LOG_FIELDS; i++) {
        values[i] = (struct slice){NULL, 0};
    }
}

const char *access_log_split(struct slice line, struct slice *values, size_t *stopped,
                             struct balancer_line *balancer)
{
    struct cursor c = {.at = line.data, .end = line.data + line.size};
    values[HOST] = values[PORT] = (struct slice){NULL, 0};
    const char *wanted = split(&c, values);
    *stopped = (size_t)(c.at - line.data);
    if (wanted == NULL || !balancer_log_split(line, balancer)) {
        balancer->time = (struct slice){NULL, 0};
        return wanted;
    }
    clear(values);
    take_balancer(balancer, values);
    *stopped = balancer->rest;
    return NULL;
}

/* --- added fields --- */

/* nginx writes "a, b" if it has tried several servers, and "a : b" after a redirect. */
static struct slice take_extra(struct cursor *c)
{
    struct cursor quoted = *c;
    struct slice value;
    if (take_text(&quoted, "\"") && take_quoted(&quoted, &value)) {
        *c = quoted;
        return value;
    }
    const char *start = c->at;
    while (take_word(c, &value) &&
           (take_text(c, " : ") || (c->at[-1] == ',' && take_text(c, " ")))) {
    }
    return or_none((struct slice){start, (size_t)(c->at - start)});
}

/* @return the name before a =; empty if there is no name */
static struct slice take_name(struct cursor *c)
{
    const char *at = c->at;
    while (at < c->end && is_token(*at)) {
        at++;
    }
    struct slice name = {c->at, at < c->end && *at == '=' ? (size_t)(at - c->at) : 0};
    c->at += name.size > 0 ? name.size + 1 : 0;
    return name;
}

/* Free values[from]: move each unnamed value from there on to the next field that was not named. */
static void shift_unnamed(struct slice *values, uint64_t named, uint32_t from, uint32_t empty)
{
    for (uint32_t i = empty; i-- > from;) {
        if ((named >> i & 1) == 0) {
            values[empty] = values[i];
            empty = i;
        }
    }
}

void access_log_split_extra(struct slice extra, const struct field *fields, uint32_t count,
                            struct slice *values)
{
    struct cursor c = {.at = extra.data, .end = extra.data + extra.size};
    uint64_t named = 0; /* a bit for each field that was given as name=value */
    check(count <= 64);
    memset(values, 0, count * sizeof *values);
    for (uint32_t next = 0; next < count && c.at < c.end;) {
        if (take_text(&c, " ")) {
            continue;
        }
        if (slice_is(fields[next].name, "rest")) {
            values[next] = or_none((struct slice){c.at, (size_t)(c.end - c.at)});
            return;
        }
        struct slice name = take_name(&c);
        struct slice value = take_extra(&c);
        int32_t place = name.size > 0 ? field_find(fields, count, name) : -1;
        if (name.size == 0) {
            values[next++] = value;
        } else if (place >= 0) {
            if (place < (int32_t)next && (named >> place & 1) == 0) {
                shift_unnamed(values, named, (uint32_t)place, next++);
            }
            values[place] = value;
            named |= (uint64_t)1 << place;
        }
        while (next < count && (named >> next & 1) != 0) {
            next++;
        }
    }
}
