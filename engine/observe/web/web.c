#include "observe/web/web.h"

#include <fcntl.h>
#include <sys/socket.h>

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
#include "pipeline/data/cell.h"
#include "pipeline/data/pack.h"
#include "pipeline/receive/process.h"
#include "runtime/run/service/service.h"

/* The lines of to_metrics also have their names, and their numbers as text. */
#define METRICS_BYTES_MAX                                                                          \
    (LIMIT_CONTROL_ANSWER_BYTES + (size_t)4 * LIMIT_SERIES_BYTES * LIMIT_OUTPUTS_MAX)

struct web {
    struct gate gate;
    struct runner *runner;
    struct showing showing;
    struct event_stream event_stream;
    struct state_route states;
    struct script_route script;
    struct command_route changes, diff;
};

/* --- routes --- */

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

static void write_metrics(struct web *w, struct slice report, struct buffer *into)
{
    metrics_write(report, &w->event_stream.time_series, into);
    series_sets_write(&w->showing.series, w->runner->now->job.graph, into);
}

static void metrics(struct web *w, struct http_call *call)
{
    OWNED_BUFFER report = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    OWNED_BUFFER text = {.max = METRICS_BYTES_MAX};
    report_pack(w->runner, &w->event_stream.time_series, false, &report);
    write_metrics(w, buffer_slice(&report), &text);
    http_answer(call, 200, METRICS_TYPE, buffer_slice(&text));
}

/* Each field of a report that the list of jobs shows. */
static void pack_brief(const struct web *w, struct slice report, struct buffer *into)
{
    const struct time_series *series = &w->event_stream.time_series;
    uint64_t newest = (series->sample_count + TIME_SERIES_SAMPLES - 1) % TIME_SERIES_SAMPLES;
    OWNED char *hang = service_hang();
    pack_map(into, 6);
    pack_copy(into, "job", cell_find(report, "job"));
    pack_copy(into, "process", cell_find(report, "process"));
    pack_copy(into, "sums", cell_find(report, "sums"));
    pack_copy(into, "troubles", cell_find(cell_find(report, "stats"), "troubles"));
    pack_number(into, "rate", series->samples[newest][TIME_SERIES_RECORDS_PER_S]);
    pack_text(into, "hang", hang == NULL ? "" : hang);
}

static void summary(struct web *w, struct http_call *call)
{
    OWNED_BUFFER report = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    OWNED_BUFFER text = {.max = METRICS_BYTES_MAX};
    OWNED_BUFFER answer = {.max = METRICS_BYTES_MAX + LIMIT_CONTROL_ANSWER_BYTES};
    report_pack(w->runner, &w->event_stream.time_series, false, &report);
    if (http_argument(call, "metrics") != NULL) {
        write_metrics(w, buffer_slice(&report), &text);
    }
    pack_map(&answer, 2);
    pack_name(&answer, "brief");
    pack_brief(w, buffer_slice(&report), &answer);
    pack_slice(&answer, "metrics", buffer_slice(&text));
    http_answer(call, 200, "application/msgpack", buffer_slice(&answer));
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
    {"GET", "/", NULL, .is_open = true}, /* the gate answers with the page */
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

struct gate_rule web_find_rule(const char *path)
{
    const struct route *r = find_route(path);
    return r == NULL ? (struct gate_rule){.method = NULL}
                     : (struct gate_rule){r->method, r->is_open, r->serve == NULL ? "job" : NULL};
}

static struct gate_rule find_inner_rule(const char *path)
{
    return strcmp(path, WEB_SUMMARY) == 0 ? (struct gate_rule){.method = "GET"}
                                          : web_find_rule(path);
}

static void serve(void *context, struct http_call *call)
{
    const struct route *route = find_route(http_path(call));
    (route != NULL ? route->serve : summary)(context, call);
}

/* --- starting and stopping --- */

int web_create(struct web **web, const struct web_options *options, struct error *e)
{
    struct gate gate;
    int rc = gate_init(&gate, options, e);
    if (rc == 0) {
        *web = memory_alloc(sizeof **web);
        **web = (struct web){.gate = gate};
        showing_init(&(*web)->showing);
    }
    return rc;
}

/* A job of a folder may start again after a rebuild, so the listener gets a copy of its socket. If
 * the folder's process could not make that socket, it has warned, and the job runs without it. */
static int open_gate(struct web *w, struct runner *r, struct error *e)
{
    bool is_inner = r->options.is_supervised;
    struct gate_calls calls = {
        .find = is_inner ? find_inner_rule : web_find_rule,
        .serve = serve,
        .context = w,
        .paths = "/, /metrics, /health, /ready or /state",
        .token_home = "its data directory",
    };
    if (!is_inner) {
        return gate_listen(&w->gate, &r->loop.uv, &calls, 0, e);
    }
    int listens = 0;
    (void)getsockopt(PROCESS_EXTRA_FD, SOL_SOCKET, SO_ACCEPTCONN, &listens,
                     &(socklen_t){sizeof listens});
    int socket = listens ? fcntl(PROCESS_EXTRA_FD, F_DUPFD_CLOEXEC, PROCESS_EXTRA_FD) : -1;
    return socket < 0 ? 0 : gate_listen(&w->gate, &r->loop.uv, &calls, socket, e);
}

int web_start(struct web *w, struct runner *r, struct error *e)
{
    if (w == NULL) {
        return 0;
    }
    if (showing_restore(&w->showing, &r->data, e) != 0) {
        return error_prefix(e, "--http: ");
    }
    int rc = open_gate(w, r, e);
    if (rc != 0) {
        return rc;
    }
    w->runner = w->states.runner = w->script.runner = r;
    w->changes = (struct command_route){.runner = r, .command = ROUTE_CHANGES};
    w->diff = (struct command_route){.runner = r, .command = ROUTE_DIFF};
    r->notes.series = &w->showing.series;
    showing_start(&w->showing, &r->now->job);
    event_stream_start(&w->event_stream, r, &w->showing.charts);
    if (!r->options.is_supervised) {
        gate_invite(&w->gate, r->data.path);
    }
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
    if (w == NULL) {
        return;
    }
    bool has_started = w->runner != NULL;
    if (has_started) {
        event_stream_stop(&w->event_stream);
    }
    gate_stop(&w->gate);
    if (has_started) {
        w->states.is_stopped = true;
        w->script.call = NULL;
        command_route_stop(&w->changes);
        command_route_stop(&w->diff);
        save_shown(w);
    }
}

void web_destroy(struct web *w)
{
    if (w != NULL) {
        gate_deinit(&w->gate);
        showing_deinit(&w->showing);
        buffer_deinit(&w->script.json);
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
