#include "pipeline/client/s3/s3_request.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/clock.h"
#include "base/ffi.h"
#include "base/limits.h"
#include "base/machine/environment.h"
#include "base/secret.h"
#include "base/text_ffi.h"
#include "pipeline/client/s3/s3_refusal.h"
#include "pipeline/client/s3/s3_xml.h"
#include "pipeline/format/text/digests.h"

#define REGION_DEFAULT     "us-east-1"
#define TIMEOUT_MS_DEFAULT 30000
#define TIMEOUT_MS_STOPPED 3000
#define ANSWER_BYTES_MAX   (16 * MIB) /* a page of the longest keys, escaped, has 4 MiB */

/* --- the client --- */

bool s3_is_url(const char *text)
{
    return text_starts_with(text, S3_SCHEME);
}

static const char *or_variable(const char *given, const char *name)
{
    return given == NULL ? environment_text(name, NULL) : *given == '\0' ? NULL : given;
}

static int find_address(struct s3 *c, const char *url, struct error *e)
{
    const char *endpoint = settings_text(&c->settings, "s3.endpoint");
    const char *region = settings_text(&c->settings, "s3.region");
    endpoint = or_variable(or_variable(endpoint, "AWS_ENDPOINT_URL_S3"), "AWS_ENDPOINT_URL");
    region = or_variable(or_variable(region, "AWS_REGION"), "AWS_DEFAULT_REGION");
    OWNED char *resolved = NULL;
    int rc = secret_resolve(endpoint, &resolved, e);
    const struct s3_server server = {resolved, region != NULL ? region : REGION_DEFAULT,
                                     settings_flag(&c->settings, "s3.bucket_in_host")};
    return rc != 0 ? rc : s3_address_find(&c->address, url, &server, &c->arena, e);
}

int s3_open(struct s3 **client, const char *url, const struct settings *settings,
            const atomic_bool *stop, struct error *e)
{
    struct error why;
    struct s3 *c = memory_zero(1, sizeof *c);
    int64_t timeout_ms = (int64_t)settings_count_or_zero(settings, "s3.timeout_ms");
    c->settings = settings_copy(settings, &c->arena);
    c->stop = stop;
    c->timeout_ms = timeout_ms > 0 ? timeout_ms : TIMEOUT_MS_DEFAULT;
    int rc = find_address(c, url, e);
    if (rc == 0 && s3_credentials_read(&c->credentials, settings, &why) != 0) {
        rc = s3_request_fail(c, NULL, why.code, why.message, e);
    }
    const struct http_server server = {
        .url = c->address.origin,
        .ca_file = or_variable(settings_text(&c->settings, "s3.ca_file"), "AWS_CA_BUNDLE"),
        .ca_option = "ca_file or AWS_CA_BUNDLE"};
    rc = rc != 0 ? rc : sigv4_load(e);
    rc = rc != 0 ? rc : http_open(&c->http, &server, e);
    if (rc != 0) {
        s3_close(c);
    }
    *client = rc == 0 ? c : NULL;
    return rc;
}

void s3_close(struct s3 *c)
{
    if (c != NULL) {
        http_close(c->http);
        s3_credentials_deinit(&c->credentials);
        arena_deinit(&c->arena);
        memory_free(c);
    }
}

void s3_outlast_stop(struct s3 *c)
{
    if (c->stop != NULL && atomic_load(c->stop)) {
        c->stop = NULL;
        c->timeout_ms = TIMEOUT_MS_STOPPED;
    }
}

const char *s3_url(const struct s3 *c)
{
    return c->address.url;
}

bool s3_was_throttled(const struct s3 *c)
{
    return c->was_throttled;
}

int s3_request_fail(const struct s3 *c, const char *key, int code, const char *cause,
                    struct error *e)
{
    return error_set(e, code, "%s%s%.*s: %s", c->address.url, key != NULL ? "/" : "",
                     S3_KEY_BYTES_MAX, key != NULL ? key : "", cause);
}

/* --- the answer --- */

struct exchange {
    const struct s3_request *request;
    struct s3_answer *answer;
    struct http_response response;
    int64_t ahead_ms;
    char bucket_region[64];
    bool has_request_id;
    bool is_refused; /* we have refused the body, since it is not from S3 */
};

void s3_answer_deinit(struct s3_answer *a)
{
    buffer_deinit(&a->body);
}

static void on_header(void *exchange, struct slice name, struct slice value)
{
    struct exchange *x = exchange;
    struct s3_object *object = &x->answer->object;
    OWNED char *text = memory_copy(value.data, value.size);
    if (slice_is_any_case(name, "etag")) {
        (void)snprintf(object->etag, sizeof object->etag, "%s", text);
    } else if (slice_is_any_case(name, S3_LABEL_HEADER)) {
        (void)snprintf(object->label, sizeof object->label, "%s", text);
    } else if (slice_is_any_case(name, "x-amz-version-id")) {
        object->is_versioned = strcmp(text, "null") != 0;
    } else if (slice_is_any_case(name, "last-modified")) {
        object->modified_ms = s3_xml_time(text);
    } else if (slice_is_any_case(name, "content-length") && !x->answer->is_range) {
        (void)s3_xml_size(text, &object->size);
    } else if (slice_is_any_case(name, "content-range") && strchr(text, '/') != NULL) {
        x->answer->is_range = s3_xml_size(strchr(text, '/') + 1, &object->size);
    } else if (slice_is_any_case(name, "date") && s3_xml_time(text) != 0) {
        x->ahead_ms = clock_now_ms(&clock_machine) - s3_xml_time(text);
    } else if (slice_is_any_case(name, "x-amz-request-id")) {
        x->has_request_id = true;
    } else if (slice_is_any_case(name, "x-amz-bucket-region")) {
        (void)snprintf(x->bucket_region, sizeof x->bucket_region, "%s", text);
    }
}

/* The page of a proxy or of a web console must not pass for an object's bytes. */
static bool is_of_s3(const struct exchange *x)
{
    return *x->answer->object.etag != '\0' || x->has_request_id;
}

static bool on_body(void *exchange, struct slice bytes)
{
    struct exchange *x = exchange;
    x->is_refused = !is_of_s3(x);
    return !x->is_refused && x->request->on_body(x->request->context, bytes);
}

/* @param why  has libcurl's reason */
static int explain_silence(const struct s3 *c, const struct http_response *response,
                           struct error *why)
{
    OWNED char *server = secret_hide(c->address.origin);
    if (!response->was_sent) {
        return error_prefix(why, "cannot connect to %s: ", server);
    }
    if (response->is_late) {
        return error_set(why, MILL_EDOWN,
                         "%s is too slow: it has not answered for %g s (option timeout)", server,
                         (double)c->timeout_ms / 1000);
    }
    return error_prefix(why, "the answer of %s was lost: ", server);
}

/* A server that needs long sends status 200 first, and then the result or an error. */
static int judge(const struct s3 *c, const struct exchange *x, int rc, struct error *why)
{
    struct slice body = buffer_slice(&x->answer->body);
    bool has_object = rc == 0 && x->request->on_body != NULL;
    if (x->is_refused || (has_object && !is_of_s3(x))) {
        return error_set(why, MILL_EFAILED, "the answer is not an S3 response; check the endpoint");
    }
    if (rc == MILL_ESTOPPED) {
        return rc;
    }
    if (x->response.status >= 300 || (rc == 0 && s3_xml_has(body, "Error"))) {
        const struct s3_refusal refusal = {.status = x->response.status,
                                           .body = body,
                                           .right = x->request->right,
                                           .our_region = c->address.region,
                                           .bucket_region = x->bucket_region,
                                           .ahead_ms = x->ahead_ms};
        return s3_refusal_explain(&refusal, why);
    }
    if (rc == MILL_EDOWN || rc == MILL_EFAILED) {
        return explain_silence(c, &x->response, why);
    }
    if (rc == 0 && x->request->result != NULL && !s3_xml_has(body, x->request->result)) {
        return s3_xml_has(body, "html") || x->response.is_json
                   ? error_set(why, MILL_EFAILED,
                               "the answer is not an S3 response; check the endpoint")
                   : error_set(why, MILL_EDOWN, "the answer is cut off, or is not an S3 response");
    }
    return rc;
}

/* --- the request --- */

static int check_key(const struct s3 *c, const char *key, struct error *why)
{
    OWNED char *whole = text_format("%s%s", c->address.prefix, key);
    size_t size = strlen(whole);
    if (size == 0 || size > S3_KEY_BYTES_MAX) {
        return error_set(why, MILL_EINVAL, "a key of S3 must have 1 to %d bytes, and this has %zu",
                         S3_KEY_BYTES_MAX, size);
    }
    return text_is_utf8(whole, size) ? 0 : error_set(why, MILL_EINVAL, "a key must be UTF-8");
}

static char *md5_header(struct slice body)
{
    char digest[DIGESTS_MD5_BYTES];
    OWNED_BUFFER text = {.max = KIB};
    digests_md5(body, digest);
    mill_base64_encode(digest, sizeof digest, false, &text);
    return text_format("content-md5:%.*s", (int)text.size, text.data);
}

static int sign_and_send(struct s3 *c, struct exchange *x, struct error *why)
{
    const struct s3_request *r = x->request;
    OWNED char *path = s3_address_path(&c->address, r->key);
    OWNED char *query = sigv4_query(r->query);
    OWNED char *target = text_format("%s%s%s", path, *query != '\0' ? "?" : "", query);
    OWNED_TEXTS headers = {NULL, 0};
    texts_add(&headers, text_format("host:%s", c->address.host));
    for (const struct sigv4_pair *h = r->headers; h != NULL && h->name != NULL; h++) {
        if (h->value != NULL && *h->value != '\0') {
            texts_add(&headers, text_format("%s:%s", h->name, h->value));
        }
    }
    if (c->sends_md5 && strcmp(r->method, "PUT") == 0) {
        texts_add(&headers, md5_header(r->body));
    }
    if (c->credentials.keys.id != NULL) {
        const struct sigv4_request plain = {.method = r->method,
                                            .path = path,
                                            .query = query,
                                            .body = r->body,
                                            .region = c->address.region,
                                            .now_ms = clock_now_ms(&clock_machine)};
        sigv4_sign(&plain, &c->credentials.keys, &headers);
    }
    if (r->accepts_gzip) { /* it is not signed, since servers in front of the store change it */
        texts_add(&headers, memory_text("accept-encoding:gzip"));
    }
    texts_add(&headers, NULL);
    const struct http_request request = {.method = r->method,
                                         .path = target,
                                         .headers = (const char *const *)headers.items,
                                         .body = r->body,
                                         .idle_ms = c->timeout_ms,
                                         .stop = c->stop,
                                         .on_body = r->on_body != NULL ? on_body : NULL,
                                         .on_header = on_header,
                                         .context = x,
                                         .keeps_dots = true,
                                         .is_sent_once = r->is_sent_once};
    int rc = http_send(c->http, &request, &x->response, why);
    return judge(c, x, rc, why);
}

static int send_once(struct s3 *c, const struct s3_request *request, struct s3_answer *answer,
                     struct error *e)
{
    struct error why;
    s3_answer_deinit(answer);
    *answer = (struct s3_answer){.body = {.max = ANSWER_BYTES_MAX}};
    if (c->stop != NULL && atomic_load(c->stop)) {
        return error_set(e, MILL_ESTOPPED, "stopped");
    }
    struct exchange x = {.request = request, .answer = answer, .response = {.body = &answer->body}};
    int rc = request->key != NULL ? check_key(c, request->key, &why) : 0;
    rc = rc != 0 ? rc : s3_credentials_renew(&c->credentials, &c->settings, c->stop, &why);
    rc = rc != 0 ? rc : sign_and_send(c, &x, &why);
    answer->status = x.response.status;
    answer->was_sent = x.response.was_sent;
    c->was_throttled = s3_refusal_is_throttling(answer->status, buffer_slice(&answer->body));
    return rc == 0 ? 0 : s3_request_fail(c, request->key, rc, why.message, e);
}

/* A bucket with Object Lock asks for Content-MD5. Other buckets are spared a second pass over each
 * byte. */
static bool asks_for_md5(const struct s3_answer *answer)
{
    OWNED char *words = s3_xml_text(buffer_slice(&answer->body), "Message");
    return words != NULL && strcasestr(words, "Content-MD5") != NULL;
}

int s3_request_send(struct s3 *c, const struct s3_request *request, struct s3_answer *answer,
                    struct error *e)
{
    int rc = send_once(c, request, answer, e);
    if (answer->status != 400 || c->sends_md5 || !asks_for_md5(answer)) {
        return rc;
    }
    c->sends_md5 = true;
    error_clear(e);
    return send_once(c, request, answer, e);
}
