#include "client/redis_url.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

#define PORT_DEFAULT 6379

/* End the text at a separator. @return what follows it; NULL if nothing does */
static char *cut(char *text, const char *separator)
{
    char *at = strstr(text, separator);
    if (at == NULL) {
        return NULL;
    }
    *at = '\0';
    at += strlen(separator);
    return *at == '\0' ? NULL : at;
}

static const char *unescape(char *text)
{
    char *to = text;
    for (const char *at = text; *at != '\0'; at++) {
        if (at[0] == '%' && isxdigit((unsigned char)at[1]) && isxdigit((unsigned char)at[2])) {
            *to++ = (char)strtol((char[]){at[1], at[2], '\0'}, NULL, 16);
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

/* @return the text after the login */
static char *read_login(char *text, struct redis_url *url)
{
    char *end = strrchr(text, '@');
    if (end == NULL) {
        return text;
    }
    *end = '\0';
    char *password = cut(text, ":");
    url->password = password == NULL ? NULL : unescape(password);
    url->user = *text == '\0' ? NULL : unescape(text);
    return end + 1;
}

static bool read_server(char *text, struct redis_url *url)
{
    url->database = cut(text, "/");
    bool is_ipv6 = *text == '[';
    const char *port = cut(text, is_ipv6 ? "]:" : ":");
    url->host = text + is_ipv6;
    if (cut(text, "]") != NULL || !is_number_or_missing(port)) {
        return false;
    }
    url->port = port == NULL ? PORT_DEFAULT : (int)strtol(port, NULL, 10);
    return *url->host != '\0' && strchr(url->host, '?') == NULL && url->port > 0 &&
           url->port <= UINT16_MAX;
}

bool redis_url_read(char *text, struct redis_url *url)
{
    *url = (struct redis_url){0};
    if (text_starts_with(text, "unix://")) {
        url->database = cut(text, "?db=");
        url->path = text + strlen("unix://");
        return *url->path != '\0' && is_number_or_missing(url->database);
    }
    return text_starts_with(text, "redis://") &&
           read_server(read_login(text + strlen("redis://"), url), url) &&
           is_number_or_missing(url->database);
}
