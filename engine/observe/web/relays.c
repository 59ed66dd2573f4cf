#include "observe/web/relays.h"

#include <ctype.h>
#include <string.h>

#include "base/limits.h"
#include "base/memory.h"
#include "observe/web/answer.h"
#include "observe/web/job_link.h"

#define TICK_MS       100
#define SILENCE_MS    15000  /* of events, which come every second */
#define TIMEOUT_MS    600000 /* for any other answer: a reload may rebuild states */
#define REQUEST_BYTES (160 * KIB)
#define WAITING_MAX   (LIMIT_DASHBOARD_CLIENTS / 3)
#define OF_JOB_MAX    8
#define URL_KEPT      "%/-._~!$'()*,:;@[]" /* the listener has left each %XX as it was */

struct relay {
    LIST_ENTRY(relay) in_all;
    struct relays *owner;
    struct http_call *call;
    struct job_answer *answer;
    int link;
    bool is_events;
    bool is_streaming;
    uint64_t heard_ms; /* by the loop's clock */
};

static void destroy(void *relay)
{
    struct relay *x = relay;
    LIST_REMOVE(x, in_all);
    job_link_close(x->answer);
    memory_free(x);
}

/* While the client is slow, the job's events are not read. The job then skips some. */
static void stream(struct relay *x)
{
    struct job_answer *a = x->answer;
    if (!x->is_streaming) {
        x->is_streaming = true;
        http_answer_header(x->call, "X-Accel-Buffering", "no"); /* for nginx */
        http_stream_begin(x->call, a->type, destroy, x);
    }
    if (a->body.size > 0 && http_stream_is_idle(x->call)) {
        http_stream_write(x->call, buffer_slice(&a->body));
        buffer_clear(&a->body);
    }
    job_link_pause(a, a->body.size > 0);
}

static void pass_on(struct relay *x)
{
    const struct job_answer *a = x->answer;
    bool is_stream = x->is_events && a->status == 200;
    if (is_stream) {
        stream(x);
    }
    bool is_late = uv_now(x->owner->loop) - x->heard_ms > (x->is_events ? SILENCE_MS : TIMEOUT_MS);
    if (!is_late && (!a->has_ended || (is_stream && a->body.size > 0))) {
        return;
    }
    if (is_stream) {
        http_stream_end(x->call);
    } else if (a->is_whole) {
        http_answer(x->call, a->status, a->type, buffer_slice(&a->body));
    } else {
        answer_error(x->call, 503, is_late ? "the job does not answer" : "the job has ended");
    }
    destroy(x);
}

static void on_news(void *relay)
{
    struct relay *x = relay;
    x->heard_ms = uv_now(x->owner->loop);
    pass_on(x);
}

static void on_tick(uv_timer_t *timer)
{
    struct relays *r = timer->data;
    for (struct relay *x = LIST_FIRST(&r->all), *next = NULL; x != NULL; x = next) {
        next = LIST_NEXT(x, in_all);
        pass_on(x);
    }
    if (LIST_EMPTY(&r->all)) {
        uv_timer_stop(timer);
    }
}

/* --- the request --- */

void relays_escape(struct buffer *url, const char *text, const char *kept)
{
    for (const char *c = text; *c != '\0'; c++) {
        bool is_kept = isascii(*c) && (isalnum((uint8_t)*c) || strchr(kept, *c) != NULL);
        (void)!buffer_printf(url, is_kept ? "%c" : "%%%02X", (uint8_t)*c);
    }
}

static void add_argument(void *query, const char *name, const char *value)
{
    struct buffer *b = query;
    (void)!buffer_append_byte(b, b->size == 0 ? '?' : '&');
    relays_escape(b, name, URL_KEPT);
    (void)!buffer_append_byte(b, '=');
    relays_escape(b, value, URL_KEPT);
}

/* No header of the client is passed on. Our listener drops the body of an answer to HEAD. */
static void write_request(const struct http_call *call, const char *path, struct buffer *into)
{
    OWNED_BUFFER query = {.max = REQUEST_BYTES};
    struct slice body = http_body(call);
    http_each_argument(call, add_argument, &query);
    (void)!buffer_append_text(into, strcmp(http_method(call), "POST") == 0 ? "POST " : "GET ");
    relays_escape(into, path, URL_KEPT);
    (void)!buffer_append(into, query.data, query.size);
    (void)!buffer_printf(into, " HTTP/1.0\r\nContent-Length: %zu\r\n\r\n", body.size);
    (void)!buffer_append(into, body.data, body.size);
    into->failed |= query.failed;
}

/* @return NULL: there is room for another request */
static const char *find_limit(const struct relays *r, int link, bool is_events)
{
    uint32_t of_kind = 0;
    uint32_t of_job = 0;
    for (const struct relay *x = LIST_FIRST(&r->all); x != NULL; x = LIST_NEXT(x, in_all)) {
        of_kind += x->is_events == is_events;
        of_job += x->link == link && !x->is_streaming;
    }
    if (of_job >= OF_JOB_MAX) {
        return "too many requests wait for this job; try again later";
    }
    if (is_events) {
        return of_kind < LIMIT_DASHBOARD_VIEWERS ? NULL : "too many pages are open; close one";
    }
    return of_kind < WAITING_MAX ? NULL : "too many requests wait for jobs; try again later";
}

void relays_add(struct relays *r, struct http_call *call, int link, const char *path)
{
    OWNED_BUFFER request = {.max = REQUEST_BYTES};
    bool is_events = strcmp(path, "/events") == 0;
    const char *limit = find_limit(r, link, is_events);
    write_request(call, path, &request);
    if (limit != NULL || request.failed) {
        answer_error(call, limit != NULL ? 503 : 414,
                     limit != NULL ? limit : "the URL is too long");
        return;
    }
    struct relay *x = memory_alloc(sizeof *x);
    *x = (struct relay){.owner = r,
                        .call = call,
                        .link = link,
                        .is_events = is_events,
                        .heard_ms = uv_now(r->loop)};
    LIST_INSERT_HEAD(&r->all, x, in_all);
    x->answer = job_link_ask(r->loop, link, buffer_slice(&request), on_news, x);
    if (x->answer == NULL) {
        answer_error(call, 503, "the job does not answer");
        destroy(x);
    } else if (!uv_is_active((uv_handle_t *)&r->timer)) {
        uv_timer_start(&r->timer, on_tick, TICK_MS, TICK_MS);
    }
}

void relays_init(struct relays *r, uv_loop_t *loop)
{
    *r = (struct relays){.loop = loop};
    uv_timer_init(loop, &r->timer);
    r->timer.data = r;
}

void relays_stop(struct relays *r)
{
    for (struct relay *x = LIST_FIRST(&r->all), *next = NULL; x != NULL; x = next) {
        next = LIST_NEXT(x, in_all);
        destroy(x);
    }
    uv_timer_stop(&r->timer);
}
