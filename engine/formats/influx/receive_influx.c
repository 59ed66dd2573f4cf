/*
 * listen("http://...", { format = "influx" }): a webhook that answers as InfluxDB 1 and 2 do, as
 * far as programs that write need it.
 */
#include <strings.h>

#include "base/clock.h"
#include "base/ffi.h"
#include "base/text_ffi.h"
#include "connectors/sockets/form.h"
#include "connectors/sockets/receive_webhook.h"
#include "formats/influx/influx_body.h"
#include "formats/influx/influx_line.h"
#include "pipeline/receive/http_guard.h"

#define CREATE_DATABASE "CREATE DATABASE "

/* The path of the source's URL comes before InfluxDB's own paths. */
static bool is_path(const struct receive_webhook *w, const struct http_call *call, const char *own)
{
    const char *route = settings_text(&w->base.settings, "route");
    size_t size = strlen(route) - (route[strlen(route) - 1] == '/');
    return strncmp(http_path(call), route, size) == 0 && strcmp(http_path(call) + size, own) == 0;
}

static bool has_path(const struct receive_webhook *w, const struct http_call *call)
{
    return is_path(w, call, "/write") || is_path(w, call, "/api/v2/write") ||
           is_path(w, call, "/query");
}

/* Clients take a server without this header for a proxy that has failed. */
static void answer_json(struct http_call *call, unsigned status, const char *json)
{
    http_answer_header(call, "X-Influxdb-Version", "1.8-compatible");
    http_answer(call, status, "application/json", slice_of(json));
}

static bool answer_probe(const struct receive_webhook *w, struct http_call *call)
{
    if (is_path(w, call, "/ping")) {
        answer_json(call, 204, "");
    } else if (is_path(w, call, "/health")) {
        answer_json(call, 200, "{\"name\":\"tidemill\",\"status\":\"pass\"}\n");
    } else {
        return false;
    }
    return true;
}

/* @param login  "USER:PASSWORD"; any user may write */
static bool is_password(struct slice login, const char *token)
{
    const char *colon = login.size == 0 ? NULL : memchr(login.data, ':', login.size);
    return colon != NULL &&
           token_matches(token, colon + 1, (size_t)(login.data + login.size - colon - 1));
}

static bool has_login(const struct http_call *call, const char *token)
{
    const char *header = http_header(call, "Authorization");
    const char *blank = header == NULL ? NULL : strchr(header, ' ');
    if (blank == NULL) {
        return webhook_argument_is(call, "p", token);
    }
    struct slice given = {blank + 1, strlen(blank + 1)};
    if (strncasecmp(header, "Token ", 6) == 0) {
        return token_matches(token, given.data, given.size) || is_password(given, token);
    }
    OWNED_BUFFER login = {.max = given.size + 16};
    return strncasecmp(header, "Basic ", 6) == 0 &&
           mill_base64_decode(given.data, given.size, &login) &&
           is_password(buffer_slice(&login), token);
}

static bool creates_database(const struct http_call *call, struct slice body)
{
    const char *query = http_argument(call, "q");
    size_t size = strlen(CREATE_DATABASE);
    bool creates = false;
    struct form form = {0};
    if (query != NULL) {
        form_add_encoded(&form, (struct slice){"q", 1}, slice_of(query));
    } else if (body.size > 0) {
        (void)form_read(&form, "application/x-www-form-urlencoded", body);
    }
    for (uint32_t i = 0; i < form.count && !creates; i++) {
        struct slice text = form.fields[i].value;
        creates = slice_is(form.fields[i].name, "q") && text.size > size &&
                  strncasecmp(text.data, CREATE_DATABASE, size) == 0;
    }
    form_deinit(&form);
    return creates;
}

static bool split_points(struct receive_webhook *w, struct http_call *call, struct slice body,
                         struct buffer *messages)
{
    int64_t unit_ns = influx_unit_ns(http_argument(call, "precision"));
    int64_t now_ns = clock_now_ms(&clock_machine) * 1000000;
    bool is_query = is_path(w, call, "/query");
    if (is_query && creates_database(call, body)) {
        answer_json(call, 200, "{\"results\":[{\"statement_id\":0}]}\n");
    } else if (is_query) {
        webhook_refuse(w, call, 400, "this is not a database: it accepts writes, but no queries");
    } else if (unit_ns == 0) {
        webhook_refuse(w, call, 400, "precision must be ns, us, ms, s, m or h");
    } else if (influx_body_split(body, unit_ns, now_ns, messages) != 0) {
        webhook_refuse(w, call, 413, "the points have more than 16 MiB; send smaller batches");
    } else {
        return true;
    }
    return false;
}

static void acknowledge(const struct ack *ack)
{
    answer_json(ack->peer, 204, "");
}

static void init_influx(struct receiver *base)
{
    static const struct webhook_dialect dialect = {
        .answer_probe = answer_probe,
        .has_token = has_login,
        .token_advice = "send the token as \"Authorization: Token TOKEN\", or as the password",
        .password_argument = "p",
        .has_path = has_path,
        .split = split_points,
        .give_ack = acknowledge,
    };
    ((struct receive_webhook *)base)->dialect = &dialect;
}

const struct receiver_ops receiver_influx = {.name = "influx", .init = init_influx, WEBHOOK_OPS};
