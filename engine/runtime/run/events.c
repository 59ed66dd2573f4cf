#include "runtime/run/events.h"

#include <lua.h>

#include "base/log.h"
#include "job/epoch/rejects_pack.h"
#include "pipeline/script/values.h"

#define REJECTS_BYTES_MAX ((size_t)16 << 20)

void events_open(struct events *x, const struct job *job)
{
    struct lua_options options = {
        .modules = job->options.modules,
        .memory_max = job->graph->options.memory_max,
        .jit_off = job->options.jit_off,
    };
    *x = (struct events){.job = job};
    batch_caller_init(&x->caller, job->graph, job->options.source, &options, job->sides);
}

int events_prepare(struct events *x, struct error *e)
{
    if (x->job->graph->handler_count == 0) {
        return 0;
    }
    int rc = batch_caller_push(&x->caller, "tidemill.api.job", "call_handler", e);
    if (rc == 0) {
        lua_settop(x->caller.lua.L, 0);
    }
    return rc;
}

void events_close(struct events *x)
{
    if (x->job != NULL) {
        batch_caller_deinit(&x->caller);
    }
}

/* --- calling --- */

struct event {
    enum graph_happening kind;
    uint64_t epoch;
    const struct epoch_report *report; /* of EVENT_BATCH_COMPLETED, as is... */
    const struct reasons *rejects;     /* ...this */
    int64_t time_ms;                   /* of EVENT_BATCH_STARTED and -COMPLETED */
    const char *text;                  /* of EVENT_ERROR: message; of EVENT_STOPPED: reason */
};

/* Sets `left_out` to the reasons why records of this batch, and files since the previous batch,
 * were left out. Without reasons the field stays nil. */
static void set_left_out(const struct job *job, const struct reasons *reasons, lua_State *L)
{
    OWNED_BUFFER list = {.max = REJECTS_BYTES_MAX};
    if (reasons->count > 0) {
        rejects_pack(job, reasons, &list);
        (void)values_push_msgpack(L, buffer_slice(&list), NULL);
        lua_setfield(L, -2, "left_out");
    }
}

static void push_info(const struct events *x, lua_State *L, const struct event *event)
{
    lua_createtable(L, 0, 14);
    values_set_number(L, "epoch", (double)event->epoch);
    if (event->text != NULL) {
        values_set_text(L, event->kind == EVENT_ERROR ? "message" : "reason", event->text);
        return;
    }
    values_set_number(L, "batch_time", (double)event->time_ms);
    const struct epoch_report *report = event->report;
    if (report == NULL) {
        return;
    }
    values_set_number(L, "records", (double)report->records);
    values_set_number(L, "bytes", (double)report->sum.bytes);
    values_set_number(L, "errors", (double)report->sum.errors);
    values_set_number(L, "late", (double)report->sum.late);
    values_set_number(L, "rows", (double)report->sum.rows);
    values_set_number(L, "keys", (double)report->sum.keys);
    values_set_number(L, "scheduling_delay", (double)report->scheduling_us / 1e3);
    values_set_number(L, "processing_delay", (double)report->processing_us / 1e3);
    values_set_number(L, "total_delay",
                      (double)(report->scheduling_us + report->processing_us) / 1e3);
    set_left_out(x->job, event->rejects, L);
}

static void call(struct events *x, uint32_t index, const struct event *event)
{
    struct batch_caller *c = &x->caller;
    const char *label = x->job->graph->handlers[index].label;
    struct error e;
    int rc = batch_caller_push(c, "tidemill.api.job", "call_handler", &e);
    if (rc == 0) {
        heap_lift(&c->lua.heap);
        lua_pushnumber(c->lua.L, index + 1);
        push_info(x, c->lua.L, event);
        heap_lower(&c->lua.heap);
        c->control.time_ms = (double)event->time_ms;
        c->control.lead_ms = (double)(event->time_ms - x->now_ms);
        rc = batch_caller_call(c, 3, LIMIT_HANDLER_MS, &e);
    }
    if (rc == MILL_EDEADLINE) {
        x->is_over[index] = true;
        log_warn("%s: %s; it was stopped, and is not called again", label, e.message);
    } else if (rc != 0) {
        log_warn("%s: %s", label, e.message);
    }
}

static void tell(struct events *x, const struct event *event)
{
    for (uint32_t i = 0; i < x->job->graph->handler_count; i++) {
        if (x->job->graph->handlers[i].event == event->kind && !x->is_over[i]) {
            call(x, i, event);
        }
    }
}

/* --- events --- */

void events_started(struct events *x, const struct epoch *epoch)
{
    struct event event = {
        .kind = EVENT_BATCH_STARTED, .epoch = epoch->number, .time_ms = epoch->time_ms};
    x->now_ms = epoch->machine_ms;
    tell(x, &event);
}

void events_completed(struct events *x, const struct epoch_report *report,
                      const struct reasons *rejects)
{
    struct event event = {.kind = EVENT_BATCH_COMPLETED,
                          .epoch = report->epoch,
                          .report = report,
                          .rejects = rejects,
                          .time_ms = report->time_ms};
    tell(x, &event);
}

void events_ended(struct events *x, const struct epoch_last *last, const char *reason,
                  const struct error *e)
{
    struct event event = {.epoch = last->number, .time_ms = last->time_ms};
    x->now_ms = job_has_own_time(x->job) ? last->time_ms : clock_now_ms(&clock_machine);
    if (e != NULL) {
        event.kind = EVENT_ERROR;
        event.text = e->message;
        tell(x, &event);
    }
    event.kind = EVENT_STOPPED;
    event.text = reason;
    tell(x, &event);
}
