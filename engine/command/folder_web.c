#include "command/folder_web.h"

#include <string.h>

#include "base/disk.h"
#include "base/file.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "observe/inspect/series_row.h"
#include "observe/web/answer.h"
#include "observe/web/job_link.h"
#include "observe/web/metrics_merge.h"
#include "observe/web/relays.h"
#include "observe/web/web.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/pack.h"
#include "pipeline/data/url_text.h"

#define HOME     ".tidemill" /* the folder of the jobs' data directories */
#define JOBS     "/jobs/"
#define ROUND_MS 2000
#define ALL      (SIZE_MAX / 2) /* each job's answer has a limit */

struct listed_script {
    TAILQ_ENTRY(listed_script) in_all;
    struct folder_web *web;
    const struct child *child;
    char *stem;                /* the file's name without .lua, which is its name in URLs */
    char *job;                 /* as the job last called itself; or NULL */
    int link;                  /* to the newest process; or -1 */
    struct job_answer *answer; /* or NULL */
    bool is_late;              /* that answer has missed its round */
    bool has_answered;         /* the newest process has, at some time */
};

struct waiter {
    STAILQ_ENTRY(waiter) in_all;
    struct http_call *call;
    const struct view *view;
};

struct folder_web {
    struct gate gate;
    struct relays relays;
    TAILQ_HEAD(, listed_script) scripts;
    STAILQ_HEAD(, waiter) waiters; /* a round runs while there are any */
    uv_timer_t timer;              /* ends the round */
    bool has_metrics;              /* the round asks for them */
};

/* --- what is known of a job at the end of a round --- */

/* @return a msgpack map (WEB_SUMMARY); empty: the job has not answered */
static struct slice summary_of(const struct listed_script *s)
{
    bool has_come = s->answer != NULL && s->answer->is_whole && s->answer->status == 200;
    return has_come ? buffer_slice(&s->answer->body) : (struct slice){"", 0};
}

static struct slice brief_of(const struct listed_script *s)
{
    return cell_find(summary_of(s), "brief");
}

static const char *name_of(const struct listed_script *s)
{
    return s->job != NULL ? s->job : s->stem;
}

struct condition {
    const char *state;
    struct slice why;
    bool is_stuck; /* a restart may help */
    bool is_unready;
};

static struct condition condition_of(const struct listed_script *s)
{
    struct slice brief = brief_of(s);
    struct slice hang = pack_find_text(brief, "hang", "");
    struct slice unready = pack_find_text(cell_find(brief, "job"), "unready", "");
    if (s->child->state == CHILD_IDLE) {
        return (struct condition){"ended", .why = slice_of("it restarts when its script is saved")};
    }
    if (s->child->state == CHILD_WAITS) {
        return (struct condition){"failed", slice_of("it restarts soon; the log has the reason"),
                                  .is_unready = true};
    }
    if (s->link < 0) {
        return (struct condition){"silent", slice_of("it has no socket; the log has the reason"),
                                  .is_unready = true};
    }
    if (brief.size == 0 && !s->has_answered) {
        return (struct condition){"starting", slice_of("it has not answered yet"),
                                  .is_unready = true};
    }
    if (brief.size == 0) {
        return (struct condition){"silent", slice_of("it does not answer"), true, true};
    }
    return hang.size > 0      ? (struct condition){"hangs", hang, true, true}
           : unready.size > 0 ? (struct condition){"not ready", unready, .is_unready = true}
                              : (struct condition){"live", .why = slice_of("")};
}

/* --- views --- */

static void answer_list(struct folder_web *w, struct http_call *call)
{
    OWNED_BUFFER list = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    for (struct listed_script *s = TAILQ_FIRST(&w->scripts); s != NULL; s = TAILQ_NEXT(s, in_all)) {
        OWNED_BUFFER path = {.max = ALL};
        struct condition c = condition_of(s);
        bool has_brief = brief_of(s).size > 0;
        (void)!buffer_append_text(&path, &JOBS[1]);
        relays_escape(&path, s->stem, "-._");
        (void)!buffer_append_byte(&path, '/');
        pack_map(&list, 5u + has_brief);
        pack_text(&list, "name", name_of(s));
        pack_text(&list, "script", s->child->name);
        pack_slice(&list, "path", buffer_slice(&path));
        pack_text(&list, "state", c.state);
        pack_slice(&list, "why", c.why);
        if (has_brief) {
            pack_copy(&list, "figures", brief_of(s));
        }
    }
    pack_array_from(&list, 0);
    answer_msgpack(call, &list);
}

static void answer_metrics(struct folder_web *w, struct http_call *call)
{
    struct metrics_merge merge = {NULL, 0};
    OWNED_BUFFER text = {.max = ALL};
    for (struct listed_script *s = TAILQ_FIRST(&w->scripts); s != NULL; s = TAILQ_NEXT(s, in_all)) {
        (void)!buffer_append_text(&text, "# HELP tidemill_up 1 if the job of a script answers.\n"
                                         "# TYPE tidemill_up gauge\ntidemill_up{script=\"");
        series_escape(&text, slice_of(s->child->name));
        (void)!buffer_printf(&text, "\"} %d\n", brief_of(s).size > 0);
        metrics_merge_add(&merge, slice_of(name_of(s)), buffer_slice(&text));
        metrics_merge_add(&merge, slice_of(name_of(s)),
                          pack_find_text(summary_of(s), "metrics", ""));
        buffer_clear(&text);
    }
    metrics_merge_end(&merge, &text);
    http_answer(call, 200, METRICS_TYPE, buffer_slice(&text));
}

/* Answer with a line for each job that fails the check. */
static void answer_check(struct folder_web *w, struct http_call *call, bool is_health)
{
    OWNED_BUFFER text = {.max = ALL};
    for (struct listed_script *s = TAILQ_FIRST(&w->scripts); s != NULL; s = TAILQ_NEXT(s, in_all)) {
        struct condition c = condition_of(s);
        if (is_health ? c.is_stuck : c.is_unready) {
            (void)!buffer_printf(&text, "not %s: ", is_health ? "healthy" : "ready");
            series_escape(&text, slice_of(name_of(s)));
            (void)!buffer_printf(&text, " (%s): %.*s\n", c.state, (int)c.why.size, c.why.data);
        }
    }
    if (text.size == 0) {
        http_answer_line(call, 200, is_health ? "ok" : "ready");
    } else {
        http_answer(call, 503, "text/plain; charset=utf-8", buffer_slice(&text));
    }
}

static void answer_health(struct folder_web *w, struct http_call *call)
{
    answer_check(w, call, true);
}

static void answer_ready(struct folder_web *w, struct http_call *call)
{
    answer_check(w, call, false);
}

static const struct view {
    const char *path;
    void (*answer)(struct folder_web *w, struct http_call *call);
    bool needs_metrics;
} views[] = {
    {"/health", answer_health, false},
    {"/jobs", answer_list, false},
    {"/metrics", answer_metrics, true},
    {"/ready", answer_ready, false},
};

static const struct view *find_view(const char *path)
{
    for (const struct view *v = views; v < views + sizeof views / sizeof *views; v++) {
        if (strcmp(path, v->path) == 0) {
            return v;
        }
    }
    return NULL;
}

/* --- rounds --- */

static void end_round(uv_timer_t *timer);

static void drop_answer(struct listed_script *s)
{
    job_link_close(s->answer);
    s->answer = NULL;
    s->is_late = false;
}

static void end_round_if_complete(struct folder_web *w)
{
    bool is_complete = !STAILQ_EMPTY(&w->waiters);
    for (struct listed_script *s = TAILQ_FIRST(&w->scripts); s != NULL; s = TAILQ_NEXT(s, in_all)) {
        is_complete = is_complete && (s->answer == NULL || s->answer->has_ended || s->is_late);
    }
    if (is_complete) {
        uv_timer_start(&w->timer, end_round, 0, 0);
    }
}

static void on_news(void *script)
{
    struct listed_script *s = script;
    if (!s->answer->has_ended) {
        return;
    }
    struct slice name = pack_find_text(cell_find(brief_of(s), "job"), "name", "");
    if (name.size > 0) {
        memory_free(s->job);
        s->job = memory_copy(name.data, name.size);
        s->has_answered = true;
    }
    if (s->is_late) { /* its figures are old, but the job can be asked again */
        drop_answer(s);
    }
    end_round_if_complete(s->web);
}

static void begin_round(struct folder_web *w)
{
    w->has_metrics = false;
    for (struct waiter *x = STAILQ_FIRST(&w->waiters); x != NULL; x = STAILQ_NEXT(x, in_all)) {
        w->has_metrics = w->has_metrics || x->view->needs_metrics;
    }
    OWNED char *request =
        text_format("GET " WEB_SUMMARY "%s HTTP/1.0\r\n\r\n", w->has_metrics ? "?metrics=1" : "");
    for (struct listed_script *s = TAILQ_FIRST(&w->scripts); s != NULL; s = TAILQ_NEXT(s, in_all)) {
        if (s->answer == NULL && s->child->state == CHILD_RUNS) {
            s->answer = job_link_ask(w->timer.loop, s->link, slice_of(request), on_news, s);
        }
    }
    uv_timer_start(&w->timer, end_round, ROUND_MS, 0);
    end_round_if_complete(w);
}

static void answer_waiter(struct folder_web *w, struct waiter *x)
{
    x->view->answer(w, x->call);
    STAILQ_REMOVE(&w->waiters, x, waiter, in_all);
    memory_free(x);
}

/* A request for metrics that came during a round without them waits for the next round. */
static void end_round(uv_timer_t *timer)
{
    struct folder_web *w = timer->data;
    for (struct waiter *x = STAILQ_FIRST(&w->waiters), *next = NULL; x != NULL; x = next) {
        next = STAILQ_NEXT(x, in_all);
        if (w->has_metrics || !x->view->needs_metrics) {
            answer_waiter(w, x);
        }
    }
    for (struct listed_script *s = TAILQ_FIRST(&w->scripts); s != NULL; s = TAILQ_NEXT(s, in_all)) {
        s->is_late = s->answer != NULL && !s->answer->has_ended;
        if (!s->is_late) {
            drop_answer(s);
        }
    }
    if (!STAILQ_EMPTY(&w->waiters)) {
        begin_round(w);
    }
}

/* --- requests --- */

/* @return the part of "/jobs/NAME/state" that the job serves; NULL: the path is not of a job */
static const char *path_in_job(const char *path)
{
    return text_starts_with(path, JOBS) ? strchr(path + strlen(JOBS), '/') : NULL;
}

/* The rule does not depend on NAME, so a client without the token cannot learn names from it. */
static struct gate_rule find_rule(const char *path)
{
    if (path_in_job(path) != NULL) {
        struct gate_rule rule = web_find_rule(path_in_job(path));
        rule.place = rule.place != NULL ? "member" : NULL;
        return rule;
    }
    bool is_page = strcmp(path, "/") == 0;
    return (struct gate_rule){is_page || find_view(path) != NULL ? "GET" : NULL, true,
                              is_page ? "folder" : NULL};
}

/* A script's name comes first, and then the name of a job. */
static struct listed_script *find_script(struct folder_web *w, struct slice escaped)
{
    OWNED_BUFFER name = {.max = ALL};
    struct listed_script *by_job = NULL;
    if (!url_text(escaped, &name)) {
        return NULL;
    }
    for (struct listed_script *s = TAILQ_FIRST(&w->scripts); s != NULL; s = TAILQ_NEXT(s, in_all)) {
        if (slice_is(buffer_slice(&name), s->stem)) {
            return s;
        }
        bool is_better = by_job == NULL || s->child->state == CHILD_RUNS;
        by_job = is_better && slice_is(buffer_slice(&name), name_of(s)) ? s : by_job;
    }
    return by_job;
}

static void pass_to_job(struct folder_web *w, struct http_call *call)
{
    const char *name = http_path(call) + strlen(JOBS);
    const char *path = path_in_job(http_path(call));
    const struct listed_script *s = find_script(w, (struct slice){name, (size_t)(path - name)});
    if (s == NULL) {
        answer_error(call, 404, "the folder has no such script; /jobs lists them");
    } else if (s->child->state != CHILD_RUNS || s->is_late) {
        struct condition c = condition_of(s);
        OWNED char *text = text_format("the job %s %s: %.*s", s->is_late ? "is" : "has", c.state,
                                       (int)c.why.size, c.why.data);
        answer_error(call, 503, text);
    } else {
        relays_add(&w->relays, call, s->link, path);
    }
}

static void serve(void *context, struct http_call *call)
{
    struct folder_web *w = context;
    const struct view *view = find_view(http_path(call));
    if (view == NULL) {
        pass_to_job(w, call);
        return;
    }
    bool is_first = STAILQ_EMPTY(&w->waiters);
    struct waiter *x = memory_alloc(sizeof *x);
    *x = (struct waiter){.call = call, .view = view};
    STAILQ_INSERT_TAIL(&w->waiters, x, in_all);
    if (is_first) {
        begin_round(w);
    }
}

/* --- scripts --- */

struct listed_script *folder_web_add(struct folder_web *w, const struct child *child)
{
    struct listed_script *s = memory_alloc(sizeof *s);
    char *stem = memory_copy(child->name, strlen(child->name) - strlen(".lua"));
    *s = (struct listed_script){.web = w, .child = child, .stem = stem, .link = -1};
    TAILQ_INSERT_TAIL(&w->scripts, s, in_all);
    return s;
}

void folder_web_remove(struct listed_script *s)
{
    if (s != NULL) {
        TAILQ_REMOVE(&s->web->scripts, s, in_all);
        drop_answer(s);
        end_round_if_complete(s->web);
        file_close(s->link);
        memory_free(s->job);
        memory_free(s->stem);
        memory_free(s);
    }
}

/* Each process has its own socket, so that it never serves what its predecessor was asked. */
int folder_web_open_socket(struct listed_script *s)
{
    struct error e;
    drop_answer(s);
    end_round_if_complete(s->web);
    file_close(s->link);
    s->has_answered = false;
    (void)disk_make_folder(&disk_real, HOME, NULL);
    int socket = job_link_open(HOME, &s->link, &e);
    if (socket < 0) {
        log_warn("--http: %s; %s runs without a dashboard and metrics", e.message, s->child->name);
    }
    return socket < 0 ? 0 : socket;
}

/* --- starting and stopping --- */

int folder_web_start(struct folder_web **web, uv_loop_t *loop, const struct web_options *options,
                     struct error *e)
{
    struct folder_web *w = *web = memory_zero(1, sizeof *w);
    struct gate_calls calls = {
        .find = find_rule,
        .serve = serve,
        .context = w,
        .paths = "/, /metrics, /health, /ready, /jobs or /jobs/NAME/",
        .token_home = "the folder " HOME,
    };
    TAILQ_INIT(&w->scripts);
    STAILQ_INIT(&w->waiters);
    relays_init(&w->relays, loop);
    uv_timer_init(loop, &w->timer);
    w->timer.data = w;
    int rc = gate_init(&w->gate, options, e);
    rc = rc == 0 ? disk_make_folder(&disk_real, HOME, e) : rc;
    rc = rc == 0 ? gate_listen(&w->gate, loop, &calls, 0, e) : rc;
    if (rc == 0) {
        gate_invite(&w->gate, HOME);
    }
    return rc;
}

void folder_web_stop(struct folder_web *w)
{
    if (w == NULL) {
        return;
    }
    gate_stop(&w->gate);
    relays_stop(&w->relays);
    uv_timer_stop(&w->timer);
    while (!STAILQ_EMPTY(&w->waiters)) {
        struct waiter *x = STAILQ_FIRST(&w->waiters);
        STAILQ_REMOVE_HEAD(&w->waiters, in_all);
        memory_free(x);
    }
}

void folder_web_destroy(struct folder_web *w)
{
    if (w != NULL) {
        gate_deinit(&w->gate);
        memory_free(w);
    }
}
