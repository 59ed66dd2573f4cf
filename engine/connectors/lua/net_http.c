/* net.http. One client keeps the connections to all servers, while the files of TLS and the
 * options of OAuth stay. */
#include <strings.h>

#include "base/memory.h"
#include "connectors/lua/net_calls.h"
#include "pipeline/client/answer_body.h"
#include "pipeline/client/http_redirect.h"

struct net_web {
    struct http_client *client;
    char *files; /* a tuple, which the client borrows */
    size_t files_size;
};

void net_close_web(struct net *n)
{
    if (n->web != NULL) {
        http_close(n->web->client);
        memory_free(n->web->files);
        memory_free(n->web);
        n->web = NULL;
    }
}

static int open_web(struct net *n, struct slice files, struct error *e)
{
    struct net_web *w = n->web;
    if (w != NULL && w->client != NULL &&
        slice_equal(files, (struct slice){w->files, w->files_size})) {
        return 0;
    }
    net_close_web(n);
    w = n->web = memory_zero(1, sizeof *w);
    files.data = w->files = memory_copy(files.data, files.size);
    w->files_size = files.size;
    struct http_server server = {.url = "", .ca_option = "ca_file"};
    server.ca_file = tuple_take_optional(&files);
    server.certificate_file = tuple_take_optional(&files);
    server.key_file = tuple_take_optional(&files);
    server.oauth.url = tuple_take_optional(&files);
    server.oauth.client_id = tuple_take_optional(&files);
    server.oauth.client_secret = tuple_take_optional(&files);
    server.oauth.scope = tuple_take_optional(&files);
    server.oauth.ca_file = tuple_take_optional(&files);
    server.oauth.ca_option = "token.endpoint.ca.location";
    return http_open(&w->client, &server, e);
}

static void keep_header(void *headers, struct slice name, struct slice value)
{
    tuple_add(headers, name);
    tuple_add(headers, value);
}

/* @param follows  which redirects: "all", those within the "origin", or "none" */
static int send_and_follow(struct http_client *client, struct http_request request,
                           const char *follows, struct http_response *response, struct error *e)
{
    struct http_route route = {.url = request.location};
    int rc = http_send(client, &request, response, e);
    while (rc == MILL_EFAILED && strcmp(follows, "none") != 0 &&
           http_route_follow(&route, response, &request, e) &&
           (!route.is_foreign || strcmp(follows, "all") == 0)) {
        request.headers = route.is_foreign ? NULL : request.headers;
        buffer_clear(request.context);
        rc = http_send(client, &request, response, e);
    }
    http_route_deinit(&route);
    return rc;
}

static const char *codings_of(struct slice headers)
{
    while (headers.size > 0) {
        const char *name = tuple_take(&headers).data;
        const char *value = tuple_take(&headers).data;
        if (strcasecmp(name, "Content-Encoding") == 0) {
            return value;
        }
    }
    return "";
}

int net_token(struct net *n, struct slice given, struct buffer *into, struct error *e)
{
    int rc = open_web(n, tuple_take(&given), e);
    rc = rc == 0 ? http_renew_token(n->web->client, n->is_stopped, e) : rc;
    if (rc == 0) {
        tuple_add_text(into, http_token(n->web->client));
    }
    return rc;
}

int net_http(struct net *n, struct slice given, struct buffer *into, struct error *e)
{
    OWNED_BUFFER headers = {.max = MIB};
    OWNED_BUFFER body = {.max = LIMIT_NET_ANSWER_BYTES};
    struct http_response response = {.body = &body};
    struct http_request request = {
        .stop = n->is_stopped, .on_header = keep_header, .context = &headers};
    int rc = open_web(n, tuple_take(&given), e);
    request.location = tuple_take(&given).data; /* unlike a server's URL, it names no secret */
    request.method = tuple_take_optional(&given);
    request.timeout_ms = (int64_t)tuple_take_number(&given);
    const char *follows = tuple_take(&given).data;
    request.is_sent_once = tuple_take_flag(&given);
    bool has_body = tuple_take_flag(&given);
    struct slice sent = tuple_take(&given);
    request.body = has_body ? sent : request.body;
    OWNED const char **lines = memory_zero(given.size + 1, sizeof *lines);
    for (size_t i = 0; given.size > 0; i++) {
        lines[i] = tuple_take(&given).data;
    }
    request.headers = lines;
    rc = rc == 0 ? send_and_follow(n->web->client, request, follows, &response, e) : rc;
    if (rc == MILL_ESTOPPED || (rc != 0 && response.status < 300)) {
        return rc;
    }
    if (headers.failed) {
        return error_set(e, MILL_ELIMIT, "the response has more than 1 MiB of headers");
    }
    rc = answer_body_unpack(&body, codings_of(buffer_slice(&headers)), e);
    if (rc != 0 && response.status < 300) {
        return rc;
    }
    tuple_add_number(into, response.status);
    tuple_add_number(into, (double)response.retry_after_ms);
    tuple_add(into, buffer_slice(&body));
    tuple_add_text(into, http_token(n->web->client));
    return buffer_append(into, headers.data, headers.size);
}
