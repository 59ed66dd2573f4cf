#include "observe/web/event_stream.h"

#include "base/clock.h"
#include "observe/web/report.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_lines.h"

#define TICK_MS 1000
/* Making text UTF-8 can turn one byte into five. */
#define EVENTS_BYTES_MAX (LIMIT_CONTROL_ANSWER_BYTES + 6 * LIMIT_CHART_BYTES * LIMIT_OUTPUTS_MAX)

/* @return where the data begins */
static size_t begin_event(struct buffer *b, const char *name)
{
    (void)!buffer_printf(b, "event: %s\ndata: ", name);
    return b->size;
}

/* The JSON of a record may have line ends between its tokens, which would end the event. */
static void end_event(struct buffer *b, size_t data)
{
    json_make_utf8(b, data);
    json_lines_flatten(b, data);
    (void)!buffer_append_text(b, "\n\n");
}

static void write_job(struct event_stream *f, struct buffer *events)
{
    OWNED_BUFFER report = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    report_pack(f->runner, &f->time_series, true, &report);
    size_t data = begin_event(events, "job");
    size_t used = 0;
    events->failed |= cell_msgpack_to_json(buffer_slice(&report), &used, events) != 0;
    end_event(events, data);
}

/* @param events  has the event `job`, which all viewers share */
static void update(struct event_stream *f, struct viewer *v, struct buffer *events)
{
    const struct job *job = &f->runner->now->job;
    if (v->script_hash != job->script_hash) { /* a reload may bring back an old chart */
        *v = (struct viewer){.call = v->call, .script_hash = job->script_hash};
    }
    size_t shared = events->size;
    size_t data = begin_event(events, "charts");
    bool has_news = charts_write(f->charts, job->graph, &v->charts_version, events);
    end_event(events, data);
    if (!events->failed) {
        http_stream_write(v->call, (struct slice){events->data, has_news ? events->size : shared});
    }
    events->size = shared;
}

static void update_some(struct event_stream *f, struct viewer *viewers, size_t count)
{
    OWNED_BUFFER events = {.max = EVENTS_BYTES_MAX};
    for (struct viewer *v = viewers; v < viewers + count; v++) {
        if (v->call == NULL || !http_stream_is_idle(v->call)) {
            continue;
        }
        if (events.size == 0) {
            write_job(f, &events);
        }
        update(f, v, &events);
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct event_stream *f = timer->data;
    report_sample(f->runner, &f->time_series);
    update_some(f, f->viewers, LIMIT_DASHBOARD_VIEWERS);
}

void event_stream_start(struct event_stream *f, struct runner *r, struct charts *charts)
{
    f->runner = r;
    f->charts = charts;
    time_series_init(&f->time_series, clock_elapsed_us());
    uv_timer_init(&r->loop.uv, &f->timer);
    f->timer.data = f;
    uv_timer_start(&f->timer, on_tick, TICK_MS, TICK_MS);
}

void event_stream_stop(struct event_stream *f)
{
    uv_timer_stop(&f->timer);
    if (f->runner->ending.end != RUNNER_FAILED) {
        update_some(f, f->viewers, LIMIT_DASHBOARD_VIEWERS);
    }
}

static void on_viewer_closed(void *viewer)
{
    *(struct viewer *)viewer = (struct viewer){NULL, 0, 0};
}

void event_stream_add_viewer(struct event_stream *f, struct http_call *call)
{
    for (struct viewer *v = f->viewers; v < f->viewers + LIMIT_DASHBOARD_VIEWERS; v++) {
        if (v->call == NULL) {
            v->call = call;
            http_answer_header(call, "X-Accel-Buffering", "no"); /* for nginx */
            http_stream_begin(call, "text/event-stream", on_viewer_closed, v);
            update_some(f, v, 1);
            return;
        }
    }
    http_answer_line(call, 503, "%d pages are open already; close one", LIMIT_DASHBOARD_VIEWERS);
}
