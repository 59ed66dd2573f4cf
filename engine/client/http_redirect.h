/*
 * Following the redirects of a GET. libcurl could, but would send the script's own headers, such as
 * an API key, to any server.
 *
 * Once a redirect has left the origin (scheme, host and port) of the script's URL, no later request
 * has credentials, even if it leads back: a stranger has chosen its path.
 *
 * @thread that of the client
 */
#pragma once

#include "client/http.h"

#define HTTP_REDIRECTS_MAX 10

enum http_redirect {
    HTTP_REDIRECT_SAME_ORIGIN,
    HTTP_REDIRECT_OTHER_ORIGIN,
    HTTP_REDIRECT_NOT_HTTP,      /**< it is not followed */
    HTTP_REDIRECT_NOT_ENCRYPTED, /**< from https to http: it is not followed */
};

/** Where a redirect from one whole URL to another leads. Pure; also for tests. */
enum http_redirect http_redirect_judge(const char *from, const char *to);

/** http_send, again for each redirect. Messages name the origin of a location, but not its path or
 *  query, which may have a token. @param url  the server's, with its secrets resolved
 *  @return as http_send; MILL_EFAILED if a redirect is not followed */
int http_redirect_follow(struct http_client *c, const char *url, const struct http_request *request,
                         struct http_response *response, struct error *e);
