/*
 * listen("http://..."): the body of each POST has records. The answer is 200 once they are safe
 * (acks.h); after any other answer, none of them counts.
 */
#include <stdlib.h>
#include <strings.h>

#include "base/secret.h"
#include "base/text.h"
#include "data/json/json_lines.h"
#include "data/url_text.h"
#include "format/coding/encoding_check.h"
#include "receive/acks.h"
#include "receive/http_guard.h"
#include "receive/http_serve.h"
#include "receive/receive_listen.h"

struct receive_webhook {
    struct receiver base;
    struct http_listener *listener;
    struct acks acks;
    char *token; /* NULL: none */
    uint64_t requests;
};

static struct receive_webhook *of(struct receiver *x)
{
    return (struct receive_webhook *)x;
}

/* Many senders show the answer to nobody, so we report it too. */
static void refuse(struct receive_webhook *w, struct http_call *call, unsigned status,
                   const char *why)
{
    receiver_refused(&w->base, why);
    http_answer_line(call, status, "%s", why);
}

static bool spells_token(const char *given, const char *token)
{
    struct slice part = {given, strlen(given)};
    OWNED_BUFFER text = {.max = part.size};
    return token_matches(token, part.data, part.size) ||
           (url_text(part, &text) && token_matches(token, text.data, text.size));
}

/* Many services let their users choose only the URL. */
static bool has_token(const struct http_call *call, const char *token)
{
    const char *given = http_argument(call, "token");
    if (given == NULL) {
        return http_has_token(http_header(call, "Authorization"), token);
    }
    /* A + in a query arrives as a blank, but people paste base64 without escaping it. */
    OWNED char *pasted = memory_text(given);
    for (char *at = pasted; (at = strchr(at, ' ')) != NULL;) {
        *at = '+';
    }
    return spells_token(given, token) || spells_token(pasted, token);
}

static void admit(void *context, struct http_call *call)
{
    struct receive_webhook *w = context;
    const char *encoding = http_header(call, "Content-Encoding");
    const char *length = http_header(call, "Content-Length");
    if (w->token != NULL && !has_token(call, w->token)) {
        http_answer_header(call, "WWW-Authenticate", "Bearer");
        refuse(w, call, 401,
               "send the token as \"Authorization: Bearer TOKEN\", or as ?token=TOKEN");
    } else if (w->token == NULL && http_header(call, "Origin") != NULL) {
        /* Any web page can make a browser post to loopback. */
        refuse(w, call, 403, "web pages may post only to a source that has a token");
    } else if (strcmp(http_path(call), settings_text(&w->base.settings, "route")) != 0) {
        refuse(w, call, 404, "the job does not listen on this path");
    } else if (strcmp(http_method(call), "POST") != 0 && strcmp(http_method(call), "PUT") != 0) {
        http_answer_header(call, "Allow", "POST, PUT");
        refuse(w, call, 405, "send records with POST");
    } else if (encoding != NULL && strcasecmp(encoding, "identity") != 0) {
        refuse(w, call, 415, "the body must not be compressed");
    } else if (length != NULL && strtoull(length, NULL, 10) > LIMIT_REQUEST_BYTES_MAX) {
        refuse(w, call, 413, "the body has more than 16 MiB");
    }
}

/* The way on is an option of the job, so the sender's answer is not enough. */
static void refuse_as_no_json(struct receive_webhook *w, struct slice body)
{
    char advice[ENCODING_ADVICE_BYTES];
    if (encoding_check(body, NULL) == ENCODING_FITS) {
        receiver_refused(&w->base,
                         "the body does not consist of JSON objects; for other bodies, set format");
    } else if (w->base.has_advised) {
        w->base.refusals++;
    } else {
        encoding_advise(ENCODING_NOT_UTF8, body, NULL, advice);
        OWNED char *why = text_format("the body is not UTF-8; %s", advice);
        receiver_refused(&w->base, why);
        w->base.has_advised = true;
    }
}

/* @return false: the call was refused */
static bool read_body(struct receive_webhook *w, struct http_call *call, struct buffer *lines)
{
    OWNED_BUFFER converted = {.max = LIMIT_REQUEST_BYTES_MAX};
    struct slice body = recoder_convert(w->base.recoder, http_body(call), &converted);
    if (converted.failed) {
        refuse(w, call, 413, "the body has more than 16 MiB as UTF-8");
        return false;
    }
    const char *wrong = NULL;
    size_t at = 0;
    if (settings_flag(&w->base.settings, "is_json")) {
        wrong = json_lines_split(lines, body, &at);
    } else if (body.size > 0) {
        (void)!buffer_append(lines, body.data, body.size);
        (void)!buffer_append(lines, "\n", body.data[body.size - 1] != '\n');
    }
    if (wrong != NULL) {
        refuse_as_no_json(w, body);
        http_answer_line(call, 400, "at byte %zu of the body: %s", at, wrong);
    } else if (lines->failed) {
        refuse(w, call, 413, "the records have more than 16 MiB");
    }
    return wrong == NULL && !lines->failed;
}

static void serve(void *context, struct http_call *call)
{
    struct receive_webhook *w = context;
    OWNED_BUFFER lines = {.max = LIMIT_REQUEST_BYTES_MAX + 1};
    struct ack ack = {.peer = call, .client = ++w->requests};
    if (read_body(w, call, &lines) && !acks_store(&w->acks, buffer_slice(&lines), ack)) {
        http_answer_header(call, "Retry-After", "1");
        http_answer_line(call, 503, "the job cannot take records now; try again later");
        receiver_received(&w->base); /* with --once, an epoch must end to make room */
    }
}

static void give_ack(const struct ack *ack)
{
    http_answer_line(ack->peer, 200, "ok");
}

static int start(struct receiver *base, struct error *e)
{
    struct receive_webhook *w = of(base);
    struct http_listen_options options = {
        .loop = base->all->options.loop,
        .host = settings_text(&base->settings, "host"),
        .port = (uint32_t)settings_count(&base->settings, "port"),
        .clients_max = listen_count_clients_max(base),
        .body_bytes_max = LIMIT_REQUEST_BYTES_MAX,
        .admit = admit,
        .serve = serve,
        .context = w,
    };
    int rc = secret_resolve(settings_text(&base->settings, "token"), &w->token, e);
    rc = rc != 0 ? rc : http_listen(&w->listener, &options, e);
    rc = rc != 0 ? rc : acks_start(&w->acks, base, give_ack, e);
    if (rc == 0) {
        listen_say_where(base, http_listener_port(w->listener),
                         settings_text(&base->settings, "route"));
    }
    return rc;
}

static void update(struct receiver *base)
{
    acks_update(&of(base)->acks);
}

static void heard(struct receiver *base)
{
    acks_give(&of(base)->acks);
}

static void stop(struct receiver *base)
{
    acks_stop(&of(base)->acks);
    http_listener_stop(of(base)->listener);
}

static void deinit(struct receiver *base)
{
    http_listener_destroy(of(base)->listener);
    memory_free(of(base)->token);
}

const struct receiver_ops receive_webhook = {
    .size = sizeof(struct receive_webhook),
    .start = start,
    .update = update,
    .heard = heard,
    .stop = stop,
    .deinit = deinit,
    .has_protocol = true,
    .has_clients = true,
};
