#include "pipeline/client/http_redirect.h"

#include <strings.h>

#include "base/memory.h"
#include "base/secret.h"
#include "base/text.h"
#include "base/url.h"

#define ORIGIN_SHOWN_BYTES 200

/* An @ in the query or the fragment does not end a login. */
static struct url split(const char *text)
{
    struct url url;
    (void)url_split((struct slice){text, strcspn(text, "?#")}, URL_LOGIN_ESCAPED, &url);
    return url;
}

static bool has_scheme(const struct url *url, const char *scheme)
{
    return url->scheme.size == strlen(scheme) &&
           strncasecmp(url->scheme.data, scheme, url->scheme.size) == 0;
}

/* "scheme://host:port" in lower case, of a URL of http or https. @owns the caller */
static char *origin_of(const struct url *url)
{
    bool is_https = has_scheme(url, "https");
    const char *usual = is_https ? "443" : "80";
    struct slice port = url->port.size > 0 ? url->port : slice_of(usual);
    char *origin = text_format("%s://%.*s:%.*s", is_https ? "https" : "http", (int)url->host.size,
                               url->host.data, (int)port.size, port.data);
    for (char *at = origin; *at != '\0'; at++) {
        *at = (char)(*at >= 'A' && *at <= 'Z' ? *at - 'A' + 'a' : *at);
    }
    return origin;
}

/* Parsers disagree on the host after a second @, or after a backslash. */
static bool is_doubtful(const struct url *url)
{
    size_t marks = 0;
    for (size_t i = 0; i < url->rest.size && url->rest.data[i] != '/'; i++) {
        marks += url->rest.data[i] == '@' ? 1 : url->rest.data[i] == '\\' ? 2 : 0;
    }
    return marks > 1;
}

enum http_redirect http_redirect_judge(const char *from, const char *to)
{
    struct url old = split(from);
    struct url new = split(to);
    if (!has_scheme(&new, "http") && !has_scheme(&new, "https")) {
        return HTTP_REDIRECT_NOT_HTTP;
    }
    if (has_scheme(&old, "https") && has_scheme(&new, "http")) {
        return HTTP_REDIRECT_NOT_ENCRYPTED;
    }
    if (old.scheme.data == NULL || is_doubtful(&new)) {
        return HTTP_REDIRECT_OTHER_ORIGIN;
    }
    OWNED char *old_origin = origin_of(&old);
    OWNED char *new_origin = origin_of(&new);
    return strcmp(old_origin, new_origin) == 0 ? HTTP_REDIRECT_SAME_ORIGIN
                                               : HTTP_REDIRECT_OTHER_ORIGIN;
}

/* @owns the caller */
static char *show_origin(const char *location)
{
    struct url url = split(location);
    OWNED char *origin = origin_of(&url);
    return secret_hide(origin);
}

/* Return the location with the login of `url`, unless the location has its own login.
 * @owns the caller */
static char *with_login(const char *location, const char *url)
{
    struct url from = split(url);
    struct url to = split(location);
    if (from.user.data == NULL || to.user.data != NULL) {
        return memory_text(location);
    }
    return text_format("%.*s%.*s%s", (int)(to.rest.data - location), location,
                       (int)(from.host.data - from.rest.data), from.rest.data, to.rest.data);
}

static bool is_redirect(const struct http_response *response)
{
    int status = response->status;
    return response->location != NULL &&
           (status == 301 || status == 302 || status == 303 || status == 307 || status == 308);
}

/* @return 0: follow the redirect */
static int check_redirect(enum http_redirect way, const struct http_response *response,
                          uint32_t count, struct error *e)
{
    if (way == HTTP_REDIRECT_NOT_HTTP) {
        return error_set(e, MILL_EFAILED,
                         "HTTP status %d: a redirect is followed only to http:// or https://",
                         response->status);
    }
    if (way == HTTP_REDIRECT_NOT_ENCRYPTED) {
        OWNED char *origin = show_origin(response->location);
        return error_set(e, MILL_EFAILED,
                         "HTTP status %d: the redirect to %.*s is not followed, since it leaves "
                         "https; to read there, put it into url",
                         response->status, ORIGIN_SHOWN_BYTES, origin);
    }
    return count < HTTP_REDIRECTS_MAX
               ? 0
               : error_set(e, MILL_EFAILED, "HTTP status %d: there are more than %d redirects",
                           response->status, HTTP_REDIRECTS_MAX);
}

void http_route_deinit(struct http_route *route)
{
    memory_free(route->location);
    route->location = NULL;
}

bool http_route_follow(struct http_route *route, const struct http_response *response,
                       struct http_request *request, struct error *e)
{
    if (!is_redirect(response)) {
        return false;
    }
    const char *to = response->location;
    enum http_redirect way =
        http_redirect_judge(route->location != NULL ? route->location : route->url, to);
    if (check_redirect(way, response, route->count++, e) != 0) {
        route->is_foreign = false;
        return false;
    }
    memory_free(route->location);
    route->is_foreign = request->is_foreign =
        request->is_foreign || way == HTTP_REDIRECT_OTHER_ORIGIN;
    request->location = route->location =
        request->is_foreign ? memory_text(to) : with_login(to, route->url);
    error_clear(e);
    return true;
}

void http_route_explain(const struct http_route *route, struct error *e)
{
    if (route->is_foreign) {
        OWNED char *origin = show_origin(route->location);
        error_prefix(e, "redirected to %.*s, which gets no credentials unless url names it: ",
                     ORIGIN_SHOWN_BYTES, origin);
    }
}

int http_redirect_follow(struct http_client *c, const char *url, const struct http_request *request,
                         struct http_response *response, struct error *e)
{
    struct http_request next = *request;
    struct http_route route = {.url = url};
    int rc = 0;
    do {
        rc = http_send(c, &next, response, e);
    } while (rc == MILL_EFAILED && http_route_follow(&route, response, &next, e));
    if (rc != 0 && rc != MILL_ESTOPPED) {
        http_route_explain(&route, e);
    }
    http_route_deinit(&route);
    return rc;
}
