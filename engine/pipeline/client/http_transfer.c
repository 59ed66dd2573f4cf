#include "pipeline/client/http_transfer.h"

#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/machine/bundle.h"
#include "base/machine/environment.h"
#include "base/memory.h"
#include "base/secret.h"
#include "base/text.h"
#include "pipeline/client/tls/authorities.h"

#define CONNECT_TIMEOUT_MS 10000L
#define EXCERPT_BYTES      300 /* of a body, in a message */

struct curl_functions http_curl;

static void set_up(void)
{
    http_curl.global_init(CURL_GLOBAL_DEFAULT); /* if it fails, so does easy_init */
}

static const char *const names[] = {CURL_FUNCTIONS(LIBRARY_NAME, curl_) NULL};
static struct library library = {.file = "libcurl.so.4",
                                 .package = "libcurl4",
                                 .names = names,
                                 .functions = &http_curl,
                                 .set_up = set_up};

int http_transfer_load(struct error *e)
{
    return library_load(&library, e);
}

/* --- the response --- */

static void read_head(const struct http_transfer *t)
{
    long status = 0;
    curl_off_t seconds = 0;
    char *type = NULL;
    http_curl.easy_getinfo(t->easy, CURLINFO_CONTENT_TYPE, &type);
    http_curl.easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
    http_curl.easy_getinfo(t->easy, CURLINFO_RETRY_AFTER, &seconds);
    t->response->status = (int)status;
    t->response->is_event_stream = type != NULL && strcasestr(type, "text/event-stream") == type;
    t->response->is_json = type != NULL && strcasestr(type, "json") != NULL;
    t->response->has_type = type != NULL;
    t->response->retry_after_ms = seconds > 0 && seconds < INT32_MAX ? seconds * 1000 : 0;
}

void http_transfer_keep_location(const struct http_transfer *t, char **kept)
{
    char *location = NULL;
    http_curl.easy_getinfo(t->easy, CURLINFO_REDIRECT_URL, &location);
    memory_free(*kept);
    t->response->location = *kept = location != NULL ? memory_text(location) : NULL;
}

bool http_transfer_was_sent(const struct http_transfer *t)
{
    long size = 0;
    http_curl.easy_getinfo(t->easy, CURLINFO_REQUEST_SIZE, &size);
    return size > 0;
}

static bool is_success(const struct http_response *response)
{
    return response->status / 100 == 2;
}

static size_t on_bytes(char *bytes, size_t item_size, size_t count, void *transfer)
{
    struct http_transfer *t = transfer;
    size_t size = item_size * count;
    bool is_taken = true;
    read_head(t);
    if (t->request->on_body != NULL && is_success(t->response)) {
        is_taken = t->request->on_body(t->request->context, (struct slice){bytes, size});
        t->is_stopped = !is_taken;
    } else if (t->response->body != NULL) {
        is_taken = buffer_append(t->response->body, bytes, size) == 0;
    }
    t->heard_us = clock_elapsed_us();
    return is_taken ? size : 0;
}

static bool is_token_refused(const struct http_transfer *t)
{
    long status = 0;
    http_curl.easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
    return status == 401 && t->token_number != 0 && !t->is_repeated;
}

bool http_transfer_needs_token(const struct http_transfer *t, struct oauth_login *login)
{
    bool is_refused = is_token_refused(t);
    if (is_refused && t->token_number == login->number) {
        oauth_login_drop(login);
    }
    return is_refused;
}

static size_t on_line(char *line, size_t item_size, size_t count, void *transfer)
{
    const struct http_transfer *t = transfer;
    const char *end = line + item_size * count;
    const char *colon = memchr(line, ':', item_size * count);
    if (colon != NULL && !is_token_refused(t)) {
        const char *value = colon + 1;
        while (value < end && isspace((unsigned char)*value)) {
            value++;
        }
        while (value < end && isspace((unsigned char)end[-1])) {
            end--;
        }
        t->request->on_header(t->request->context, (struct slice){line, (size_t)(colon - line)},
                              (struct slice){value, (size_t)(end - value)});
    }
    return item_size * count;
}

static int fail_by_status(const struct http_response *response, struct error *e)
{
    int status = response->status;
    int code = status == 408 || status == 429 || status >= 500 ? MILL_EDOWN : MILL_EFAILED;
    if (response->body == NULL || response->body->size == 0) {
        return error_set(e, code, "HTTP status %d", status);
    }
    OWNED char *body = memory_copy(response->body->data, response->body->size);
    OWNED char *shown = secret_hide(body);
    for (char *at = shown; *at != '\0'; at++) {
        if (iscntrl((unsigned char)*at)) {
            *at = ' ';
        }
    }
    return error_set(e, code, "HTTP status %d: %.*s", status, EXCERPT_BYTES, shown);
}

static bool is_permanent(CURLcode code)
{
    return code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_URL_MALFORMAT ||
           code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CERTPROBLEM ||
           code == CURLE_SSL_CACERT_BADFILE || code == CURLE_BAD_FUNCTION_ARGUMENT;
}

static int fail_by_code(const struct http_transfer *t, CURLcode code, struct error *e)
{
    const struct http_server *server = t->server;
    OWNED char *reason =
        secret_hide(*t->reason != '\0' ? t->reason : http_curl.easy_strerror(code));
    long fault = 0;
    http_curl.easy_getinfo(t->easy, CURLINFO_SSL_VERIFYRESULT, &fault);
    if (code == CURLE_PEER_FAILED_VERIFICATION && authorities_lack_issuer(fault) &&
        server->ca_option != NULL) {
        return error_set(
            e, MILL_EFAILED,
            "%s; the server's certificate authority is not in %s; set %s to a PEM file that has it",
            reason, server->ca_file != NULL ? server->ca_file : "the system's list",
            server->ca_option);
    }
    return error_set(e, is_permanent(code) ? MILL_EFAILED : MILL_EDOWN, "%s", reason);
}

int http_transfer_judge(const struct http_transfer *t, CURLcode code, struct error *e)
{
    read_head(t);
    t->response->was_sent = http_transfer_was_sent(t);
    t->response->is_late = code == CURLE_OPERATION_TIMEDOUT;
    if (t->is_stopped) {
        return error_set(e, MILL_ESTOPPED, "stopped");
    }
    if (t->response->status >= 300) {
        return fail_by_status(t->response, e);
    }
    if (t->response->body != NULL && t->response->body->failed) {
        return error_set(e, MILL_ELIMIT, "the response has more than %zu bytes",
                         t->response->body->max);
    }
    if (code != CURLE_OK) {
        return fail_by_code(t, code, e);
    }
    return is_success(t->response) ? 0 : fail_by_status(t->response, e);
}

/* --- the request --- */

static int add_header(struct http_transfer *t, const char *header, struct error *e)
{
    if (strpbrk(header, "\r\n") != NULL) {
        return error_set(e, MILL_EINVAL, "a header has a line end in it");
    }
    t->headers = http_curl.slist_append(t->headers, header);
    if (t->headers == NULL) {
        memory_end(strlen(header));
    }
    return 0;
}

static int set_headers(struct http_transfer *t, const struct http_server *server, struct error *e)
{
    int rc = add_header(t, "Expect:", e); /* send large bodies without asking first */
    for (const char *const *h = server->headers; rc == 0 && h != NULL && *h != NULL; h++) {
        if (t->request->is_foreign && strncasecmp(*h, "Accept:", strlen("Accept:")) != 0) {
            continue;
        }
        OWNED char *header = NULL;
        rc = secret_resolve(*h, &header, e);
        rc = rc != 0 ? rc : add_header(t, header, e);
    }
    for (const char *const *h = t->request->headers; rc == 0 && h != NULL && *h != NULL; h++) {
        rc = add_header(t, *h, e);
    }
    http_curl.easy_setopt(t->easy, CURLOPT_HTTPHEADER, t->headers);
    return rc;
}

static int set_text(CURL *easy, CURLoption option, const char *text, struct error *e)
{
    OWNED char *resolved = NULL;
    int rc = secret_resolve(text, &resolved, e);
    if (resolved != NULL && http_curl.easy_setopt(easy, option, resolved) != CURLE_OK) {
        return error_set(e, MILL_EFAILED,
                         "libcurl refuses its option %d; version 7.85 or later is needed",
                         (int)option);
    }
    return rc;
}

/* A location comes from a server, so it must not be able to name a secret. */
static int set_url(CURL *easy, const char *base, const struct http_request *request,
                   struct error *e)
{
    const char *path = request->path != NULL ? request->path : "";
    OWNED char *resolved = request->location != NULL ? memory_text(request->location) : NULL;
    int rc = resolved != NULL ? 0 : secret_resolve(base, &resolved, e);
    if (rc != 0) {
        return rc;
    }
    bool has_two_slashes = text_ends_with(resolved, "/") && *path == '/';
    OWNED char *url = text_format("%s%s", resolved, path + has_two_slashes);
    http_curl.easy_setopt(easy, CURLOPT_URL, url);
    http_curl.easy_setopt(easy, CURLOPT_PATH_AS_IS, (long)request->keeps_dots);
    if (request->skips_proxy) {
        http_curl.easy_setopt(easy, CURLOPT_NOPROXY, "*");
    } else if (getenv("no_proxy") == NULL && getenv("NO_PROXY") == NULL) {
        http_curl.easy_setopt(easy, CURLOPT_NOPROXY, "localhost,127.0.0.1,::1");
    }
    return set_text(easy, CURLOPT_PROTOCOLS_STR, "http,https", e);
}

/* libcurl does not use OpenSSL's defaults, so pass it SSL_CERT_FILE and SSL_CERT_DIR too. libcurl
 * takes no folder without a file. */
static void trust_machine(CURL *easy)
{
    const char *chosen = environment_text("SSL_CERT_FILE", NULL);
    OWNED char *file = chosen != NULL ? memory_text(chosen) : authorities_find();
    const char *folder = environment_text("SSL_CERT_DIR", NULL);
    http_curl.easy_setopt(easy, CURLOPT_CAINFO, file);
    http_curl.easy_setopt(easy, CURLOPT_CAPATH, folder);
    http_curl.easy_setopt(easy, CURLOPT_PROXY_CAINFO, file);
    http_curl.easy_setopt(easy, CURLOPT_PROXY_CAPATH, folder);
}

static int set_credentials(CURL *easy, const struct http_server *server, struct error *e)
{
    if (bundle_folder() != NULL) {
        trust_machine(easy);
    }
    if (server->ca_file != NULL) {
        http_curl.easy_setopt(easy, CURLOPT_CAPATH, NULL);
    }
    int rc = set_text(easy, CURLOPT_USERNAME, server->user, e);
    rc = rc != 0 ? rc : set_text(easy, CURLOPT_PASSWORD, server->password, e);
    rc = rc != 0 ? rc : set_text(easy, CURLOPT_CAINFO, server->ca_file, e);
    rc = rc != 0 ? rc : set_text(easy, CURLOPT_SSLCERT, server->certificate_file, e);
    return rc != 0 ? rc : set_text(easy, CURLOPT_SSLKEY, server->key_file, e);
}

static int add_token(struct http_transfer *t, struct oauth_login *login, struct error *e)
{
    if (t->server->oauth.url == NULL || t->request->is_foreign) {
        return 0;
    }
    int rc = oauth_login_renew(login, &t->server->oauth, t->request->stop, e);
    t->token_number = login->number;
    return rc != 0 ? rc : add_header(t, login->header, e);
}

int http_transfer_prepare(struct http_transfer *t, const struct http_server *server,
                          struct oauth_login *login, struct error *e)
{
    const struct http_request *request = t->request;
    t->server = server;
    *t->response = (struct http_response){.body = t->response->body};
    if (t->response->body != NULL) {
        buffer_clear(t->response->body);
    }
    http_curl.easy_setopt(t->easy, CURLOPT_NOSIGNAL, 1L);
    http_curl.easy_setopt(t->easy, CURLOPT_TCP_KEEPALIVE, 1L);
    http_curl.easy_setopt(t->easy, CURLOPT_USERAGENT, "tidemill/" TIDEMILL_VERSION);
    http_curl.easy_setopt(t->easy, CURLOPT_ERRORBUFFER, t->reason);
    http_curl.easy_setopt(t->easy, CURLOPT_WRITEFUNCTION, on_bytes);
    http_curl.easy_setopt(t->easy, CURLOPT_WRITEDATA, t);
    http_curl.easy_setopt(t->easy, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_TIMEOUT_MS);
    http_curl.easy_setopt(t->easy, CURLOPT_TIMEOUT_MS, (long)request->timeout_ms);
    http_curl.easy_setopt(t->easy, CURLOPT_CUSTOMREQUEST, request->method);
    http_curl.easy_setopt(t->easy, CURLOPT_FRESH_CONNECT, (long)request->is_sent_once);
    if (request->method != NULL && strcmp(request->method, "HEAD") == 0) {
        http_curl.easy_setopt(t->easy, CURLOPT_NOBODY, 1L);
    }
    if (request->on_header != NULL) {
        http_curl.easy_setopt(t->easy, CURLOPT_HEADERFUNCTION, on_line);
        http_curl.easy_setopt(t->easy, CURLOPT_HEADERDATA, t);
    }
    if (request->body.data != NULL) {
        http_curl.easy_setopt(t->easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->body.size);
        http_curl.easy_setopt(t->easy, CURLOPT_POSTFIELDS, request->body.data);
    }
    int rc = set_url(t->easy, server->url, request, e);
    const struct http_server foreign = {.ca_file = server->ca_file};
    rc = rc != 0 ? rc : set_credentials(t->easy, request->is_foreign ? &foreign : server, e);
    rc = rc != 0 ? rc : add_token(t, login, e);
    return rc != 0 ? rc : set_headers(t, server, e);
}
