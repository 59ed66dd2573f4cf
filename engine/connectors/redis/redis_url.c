#include "connectors/redis/redis_url.h"

#include <stdlib.h>
#include <string.h>

#include "base/hex.h"
#include "base/url.h"

#define PORT_DEFAULT   6379
#define DATABASE_QUERY "?db="

/* Terminates a range of the text with a zero. @return the range; NULL if it is missing or empty */
static char *cut(char *text, struct slice range)
{
    if (range.size == 0) {
        return NULL;
    }
    char *begin = text + (range.data - text);
    begin[range.size] = '\0';
    return begin;
}

static struct slice skip(struct slice range, size_t size)
{
    return range.size <= size ? (struct slice){NULL, 0} : slice_after(range, size);
}

static const char *unescape(char *text)
{
    if (text == NULL) {
        return NULL;
    }
    char *to = text;
    for (const char *at = text; *at != '\0'; at++) {
        if (at[0] == '%' && hex_byte(at + 1) >= 0) {
            *to++ = (char)hex_byte(at + 1);
            at += 2;
        } else {
            *to++ = *at;
        }
    }
    *to = '\0';
    return text;
}

static bool is_number_or_missing(const char *text)
{
    return text == NULL || (strlen(text) <= 5 && text[strspn(text, "0123456789")] == '\0');
}

/* The path is everything after the scheme, except for the database query. */
static bool read_socket(char *text, struct slice rest, struct redis_url *url)
{
    const char *query = strstr(rest.data, DATABASE_QUERY);
    size_t size = query == NULL ? rest.size : (size_t)(query - rest.data);
    url->database = cut(text, skip(rest, size + strlen(DATABASE_QUERY)));
    url->path = cut(text, (struct slice){rest.data, size});
    return url->path != NULL;
}

static struct slice without_brackets(struct slice host)
{
    host = host.size > 0 && *host.data == '[' ? skip(host, 1) : host;
    host.size -= host.size > 0 && host.data[host.size - 1] == ']';
    return host;
}

static bool read_server(char *text, const struct url *fields, struct redis_url *url)
{
    url->user = unescape(cut(text, fields->user));
    url->password = unescape(cut(text, fields->password));
    url->host = cut(text, without_brackets(fields->host));
    url->database = cut(text, skip(fields->path, 1));
    const char *port = cut(text, fields->port);
    if (url->host == NULL || strchr(url->host, ']') != NULL || fields->query.data != NULL ||
        !is_number_or_missing(port)) {
        return false;
    }
    url->port = port == NULL ? PORT_DEFAULT : (int)strtol(port, NULL, 10);
    return url->port > 0 && url->port <= UINT16_MAX;
}

bool redis_url_read(char *text, struct redis_url *url)
{
    struct url fields;
    *url = (struct redis_url){0};
    if (!url_split(slice_of(text), URL_LOGIN_UNESCAPED, &fields)) {
        return false;
    }
    url->has_tls = slice_is(fields.scheme, "rediss");
    bool is_server = url->has_tls || slice_is(fields.scheme, "redis");
    bool is_read = slice_is(fields.scheme, "unix") ? read_socket(text, fields.rest, url)
                                                   : is_server && read_server(text, &fields, url);
    return is_read && is_number_or_missing(url->database);
}
