#include "observe/web/web.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "observe/web/answer.h"
#include "observe/web/command_route.h"
#include "observe/web/event_stream.h"
#include "observe/web/metrics.h"
#include "observe/web/report.h"
#include "observe/web/script_route.h"
#include "observe/web/showing.h"
#include "observe/web/state_route.h"
#include "observe/web/token.h"
#include "pipeline/receive/http_guard.h"
#include "pipeline/receive/tls_server.h"
#include "runtime/run/service/service.h"

#define NONCE_MARK "@NONCE@"
/* The lines of to_metrics also have their names, and their numbers as text. */
#define METRICS_BYTES_MAX                                                                          \
    (LIMIT_CONTROL_ANSWER_BYTES + (size_t)4 * LIMIT_SERIES_BYTES * LIMIT_OUTPUTS_MAX)

/* The page runs only its own scripts, talks only to us, and cannot turn text into markup. */
#define PAGE_POLICY                                                                                \
    "default-src 'none'; script-src 'nonce-%s'; style-src 'nonce-%s'; connect-src 'self'; "        \
    "img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "                 \
    "require-trusted-types-for 'script'"

/* clang-format off */
static const char *const headers[] = {
    "Cache-Control", "no-store",
    "Cross-Origin-Resource-Policy", "same-origin",
    "X-Content-Type-Options", "nosniff",
    "WWW-Authenticate", "Bearer",
    NULL,
};
/* clang-format on */

struct web {
    struct web_options options;
    bool is_exposed; /* other machines can reach the listener */
    char *token;
    struct runner *runner;
    struct http_listener *listener;
    struct tls_server *tls; /* NULL: plain text */
    struct showing showing;
    struct event_stream event_stream;
    struct state_route states;
    struct script_route script;
    struct command_route changes, diff;
};

/* --- routes --- */

static void answer_page(const struct web *w, struct http_call *call, unsigned status)
{
    OWNED char *nonce = token_make();
    OWNED char *policy = text_format(PAGE_POLICY, nonce, nonce);
    OWNED_BUFFER page = {.max = MIB};
    const char *rest = w->options.page;
    for (const char *mark = NULL; (mark = strstr(rest, NONCE_MARK)) != NULL;) {
        (void)!buffer_printf(&page, "%.*s%s", (int)(mark - rest), rest, nonce);
        rest = mark + strlen(NONCE_MARK);
    }
    (void)!buffer_append_text(&page, rest);
    http_answer_header(call, "Content-Security-Policy", policy);
    http_answer(call, status, "text/html; charset=utf-8", buffer_slice(&page));
}

static void page(struct web *w, struct http_call *call)
{
    answer_page(w, call, 200);
}

static void events(struct web *w, struct http_call *call)
{
    event_stream_add_viewer(&w->event_stream, call);
}

static void health(struct web *w, struct http_call *call)
{
    (void)w;
    OWNED char *hang = service_hang();
    if (hang == NULL) {
        http_answer_line(call, 200, "ok");
    } else {
        http_answer_line(call, 503, "not healthy: %s", hang);
    }
}

static void ready(struct web *w, struct http_call *call)
{
    OWNED_TROUBLES troubles;
    troubles_find(&troubles, w->runner);
    OWNED char *hindrance = report_unready(&troubles);
    if (hindrance == NULL) {
        http_answer_line(call, 200, "ready");
    } else {
        http_answer_line(call, 503, "not ready: %s", hindrance);
    }
}

static void metrics(struct web *w, struct http_call *call)
{
    OWNED_BUFFER report = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    OWNED_BUFFER text = {.max = METRICS_BYTES_MAX};
    report_pack(w->runner, &w->event_stream.time_series, false, &report);
    metrics_write(buffer_slice(&report), &w->event_stream.time_series, &text);
    series_sets_write(&w->showing.series, w->runner->now->job.graph, &text);
    http_answer(call, 200, "text/plain; version=0.0.4; charset=utf-8", buffer_slice(&text));
}

static void state(struct web *w, struct http_call *call)
{
    state_route_serve(&w->states, call);
}

static void script(struct web *w, struct http_call *call)
{
    script_route_show(&w->script, call);
}

static void reload(struct web *w, struct http_call *call)
{
    script_route_reload(&w->script, call);
}

static void changes(struct web *w, struct http_call *call)
{
    command_route_serve(&w->changes, call);
}

static void diff(struct web *w, struct http_call *call)
{
    command_route_serve(&w->diff, call);
}

static const struct route {
    const char *method;
    const char *path;
    void (*serve)(struct web *w, struct http_call *call);
    bool is_open; /* the route needs no token on loopback */
    bool is_prefix;
} routes[] = {
    {"GET", "/", page, .is_open = true},
    {"GET", "/changes", changes, .is_open = false},
    {"POST", "/diff", diff, .is_open = false},
    {"GET", "/events", events, .is_open = true},
    {"GET", "/health", health, .is_open = true},
    {"GET", "/metrics", metrics, .is_open = true},
    {"GET", "/ready", ready, .is_open = true},
    {"POST", "/reload", reload, .is_open = false},
    {"GET", "/script", script, .is_open = false},
    {"GET", "/state", state, .is_open = false},
    {"GET", "/state/", state, .is_open = false, .is_prefix = true},
};

static const struct route *find_route(const char *path)
{
    for (const struct route *r = routes; r < routes + sizeof routes / sizeof *routes; r++) {
        if (r->is_prefix ? text_starts_with(path, r->path) : strcmp(path, r->path) == 0) {
            return r;
        }
    }
    return NULL;
}

/* --- who may ask --- */

/*
 * Refuse a request without the token. A browser cannot send the token with its first request, so
 * that refusal has the page as its body. The page is the same for all jobs, and asks for the token.
 */
static void ask_for_token(const struct web *w, struct http_call *call)
{
    const char *accepted = http_header(call, "Accept");
    if (strcmp(http_path(call), "/") == 0 && accepted != NULL && strstr(accepted, "text/html")) {
        answer_page(w, call, 401);
    } else {
        answer_error(call, 401,
                     "send the header 'Authorization: Bearer TOKEN' with the job's " TOKEN_VARIABLE
                     ", or else with the token in the file " TOKEN_FILE " of its data directory");
    }
}

static void admit(void *context, struct http_call *call)
{
    const struct web *w = context;
    const struct route *route = find_route(http_path(call));
    const char *method = strcmp(http_method(call), "HEAD") == 0 ? "GET" : http_method(call);
    bool needs_token = w->is_exposed || (route != NULL && !route->is_open);
    if (!http_is_own_host(http_header(call, "Host"), w->options.address, w->options.hosts)) {
        answer_error(call, 403, "the job does not know this Host; allow it with --http-host NAME");
    } else if (needs_token && !http_has_token(http_header(call, "Authorization"), w->token)) {
        ask_for_token(w, call);
    } else if (route == NULL) {
        answer_error(call, 404, "no such path; try /, /metrics, /health, /ready or /state");
    } else if (strcmp(method, route->method) != 0) {
        http_answer_header(call, "Allow", route->method);
        answer_error(call, 405, "this path needs another method; see the header Allow");
    }
}

static void serve(void *context, struct http_call *call)
{
    find_route(http_path(call))->serve(context, call);
}

static void refuse_tls(void *context)
{
    static const char why[] =
        "--http: a client tried to use TLS; use http://, or give the job --http-certificate";
    (void)context;
    log_warn_once(why, "%s", why);
}

/* --- starting and stopping --- */

int web_create(struct web **web, const struct web_options *options, struct error *e)
{
    bool is_exposed = !http_is_loopback(options->address) || options->hosts != NULL;
    char *token = NULL;
    int rc = token_given(&token, e);
    if (rc == 0 && token == NULL && is_exposed) {
        rc = error_set(e, MILL_EINVAL,
                       "--http: other machines can reach %s; set the environment variable %s, "
                       "which each client must then send, or use only --http 127.0.0.1:%u",
                       options->hosts != NULL ? options->hosts : options->address, TOKEN_VARIABLE,
                       options->port);
    }
    if (rc == 0) {
        *web = memory_alloc(sizeof **web);
        **web = (struct web){.options = *options, .is_exposed = is_exposed, .token = token};
        showing_init(&(*web)->showing);
    }
    return rc;
}

/* Make a token if the user gave none, and say where the page is. Log files never get the token. */
static void invite(struct web *w)
{
    bool is_v6 = strchr(w->options.address, ':') != NULL;
    OWNED char *url =
        text_format("http%s://%s%s%s:%u/", w->tls != NULL ? "s" : "", is_v6 ? "[" : "",
                    w->options.address, is_v6 ? "]" : "", http_listener_port(w->listener));
    OWNED char *path = text_path(w->runner->data.path, TOKEN_FILE);
    struct error e;
    if (w->token != NULL) {
        log_info("the dashboard is at %s", url);
    } else if (token_kept(path, &w->token, &e) != 0) {
        log_warn("%s; the dashboard at %s cannot show state or reload", e.message, url);
    } else if (w->options.shows_token) {
        log_info("the dashboard is at %s#token=%s", url, w->token);
    } else {
        log_info("the dashboard is at %s and its token is in %s", url, path);
    }
}

int web_start(struct web *w, struct runner *r, struct error *e)
{
    if (w == NULL) {
        return 0;
    }
    if (w->options.tls.certificate != NULL &&
        tls_server_open(&w->tls, &r->loop.uv, "--http", &w->options.tls, e) != 0) {
        return error_prefix(e, "--http: ");
    }
    struct http_listen_options options = {
        .loop = &r->loop.uv,
        .host = w->options.address,
        .port = w->options.port,
        .clients_max = LIMIT_DASHBOARD_CLIENTS,
        .body_bytes_max = 64 * KIB,
        .headers = headers,
        .admit = admit,
        .serve = serve,
        .tls = w->tls,
        .refuse_tls = refuse_tls,
        .context = w,
    };
    if (showing_restore(&w->showing, &r->data, e) != 0 ||
        http_listen(&w->listener, &options, e) != 0) {
        return error_prefix(e, "--http: ");
    }
    w->runner = w->states.runner = w->script.runner = r;
    w->changes = (struct command_route){.runner = r, .command = ROUTE_CHANGES};
    w->diff = (struct command_route){.runner = r, .command = ROUTE_DIFF};
    r->notes.series = &w->showing.series;
    showing_start(&w->showing, &r->now->job);
    event_stream_start(&w->event_stream, r, &w->showing.charts);
    invite(w);
    return 0;
}

static void save_shown(struct web *w)
{
    const struct runner *r = w->runner;
    struct error e;
    if (r->ending.end == RUNNER_FAILED || r->data.store == NULL) {
        return;
    }
    if (showing_save(&w->showing, r->now->job.graph, &r->data, &e) != 0) {
        log_warn("%s; the charts and metrics may lack their newest rows at the next start",
                 e.message);
    }
}

void web_stop(struct web *w)
{
    if (w != NULL && w->listener != NULL) {
        event_stream_stop(&w->event_stream);
        http_listener_stop(w->listener);
        w->states.is_stopped = true;
        w->script.call = NULL;
        command_route_stop(&w->changes);
        command_route_stop(&w->diff);
        save_shown(w);
    }
    if (w != NULL) {
        tls_server_close(w->tls);
        w->tls = NULL;
    }
}

void web_destroy(struct web *w)
{
    if (w != NULL) {
        http_listener_destroy(w->listener);
        showing_deinit(&w->showing);
        buffer_deinit(&w->script.json);
        memory_free(w->token);
        memory_free(w);
    }
}

void web_count_epoch(struct web *w, const struct epoch_report *report)
{
    if (w != NULL) {
        time_series_add(&w->event_stream.time_series, report, clock_elapsed_us());
    }
    if (w != NULL && w->runner != NULL) {
        const struct script_run *now = w->runner->now;
        time_series_follow_script(&w->event_stream.time_series, report, now->job.script_hash,
                                  now->stats.epochs);
        showing_follow(&w->showing, now->job.graph);
    }
}

struct showing *web_showing(struct web *w)
{
    return &w->showing;
}
