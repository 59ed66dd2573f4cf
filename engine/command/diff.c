#include "command/diff.h"

#include <inttypes.h>
#include <poll.h>

#include <lauxlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "change/fork/reach.h"
#include "command/comparing.h"
#include "pipeline/script/values.h"
#include "runtime/run/standard_output.h"

#define FOLLOW_MS  250 /* between two looks at a running job */
#define LINE_BYTES 200

enum { EXIT_SAME, EXIT_DIFFERENT, EXIT_TROUBLE };

struct diff {
    const char *data;
    const char *since;
    int64_t live_ms;
    int64_t script_batch;
    bool is_json;
    bool has_all;
    struct fork_options after;

    struct comparison_watcher watcher;
    struct span span;
    struct comparison *comparison;
    bool is_following; /* the line of progress is that of --live */
};

/* --- which batches --- */

/* Without --since, takes the batches of the running script, so that an unedited script shows no
 * difference. @param which  out: describes these batches */
static int open_default_span(struct diff *d, const char **which, struct error *e)
{
    bool has_changed = d->script_batch > 0;
    struct since since = {has_changed ? SINCE_BATCH : SINCE_ALL, d->script_batch};
    int rc = span_open(&d->span, d->data, since, e);
    *which = has_changed             ? ": those of its newest script (--since selects others)"
             : d->span.is_from_start ? ": all that the job has run"
                                     : ": all that are kept (--since selects fewer)";
    return rc;
}

static void say_span(const struct span *s, const char *which)
{
    char time[REACH_TIME_BYTES];
    (void)reach_time(s->first.time_ms, time);
    if (s->last.number <= s->first.number) {
        log_info("comparing batch %" PRIu64 ", since %s%s", s->first.number, time, which);
    } else {
        log_info("comparing batches %" PRIu64 " to %" PRIu64 ", since %s%s", s->first.number,
                 s->last.number, time, which);
    }
}

static int open_span(struct diff *d, struct error *e)
{
    struct since since = {SINCE_NOW, 0};
    const char *which = "";
    int rc = d->since == NULL ? 0 : since_parse(d->since, &since, e);
    if (rc == 0) {
        rc = d->since != NULL || d->live_ms > 0 ? span_open(&d->span, d->data, since, e)
                                                : open_default_span(d, &which, e);
    }
    if (rc == 0 && d->live_ms > 0 && !d->span.is_running) {
        return error_set(e, MILL_EREFUSED,
                         "--live needs a job that runs; --since compares the batches that it ran");
    }
    if (rc == 0 && d->span.last.index >= d->span.first.index) {
        span_warn_of_gone(&d->span);
        say_span(&d->span, which);
    }
    return rc;
}

/* --- --live --- */

static int on_progress(void *context, const struct comparison_progress *p, struct error *e)
{
    const struct diff *d = context;
    return d->is_following ? comparing_check(e) : d->watcher.progress(d->watcher.context, p, e);
}

static int show_so_far(struct diff *d, int64_t left_ms, struct error *e)
{
    const struct comparison_result *r = NULL;
    OWNED_BUFFER text = {.max = LINE_BYTES};
    uint64_t same = 0;
    uint64_t differing = 0;
    int rc = comparison_result(d->comparison, &r, e);
    for (uint32_t i = 0; i < r->output_count; i++) {
        same += r->outputs[i].counts.same;
        differing += difference_size(&r->outputs[i].counts);
    }
    comparing_add_time(&text, left_ms);
    (void)!buffer_append_text(&text, " left  rows so far: ");
    buffer_append_count(&text, same);
    (void)!buffer_append_text(&text, " same, ");
    buffer_append_count(&text, differing);
    (void)!buffer_append_text(&text, " different");
    comparing_show(buffer_slice(&text));
    return rc;
}

static int follow(struct diff *d, int64_t end_us, struct error *e)
{
    int rc = 0;
    int64_t left_ms = 1;
    d->is_following = true;
    while (rc == 0 && left_ms > 0 && d->span.is_running) {
        left_ms = (end_us - clock_elapsed_us()) / 1000;
        if (left_ms > 0) {
            rc = comparing_is_due() ? show_so_far(d, left_ms, e) : 0;
            (void)poll(NULL, 0, left_ms < FOLLOW_MS ? (int)left_ms : FOLLOW_MS);
        }
        rc = rc == 0 ? comparing_check(e) : rc;
        rc = rc == 0 ? span_follow(&d->span, e) : rc;
        rc = rc == 0 ? comparison_run_to(d->comparison, d->span.last.index, e) : rc;
    }
    d->is_following = false;
    if (rc == 0 && left_ms > 0) {
        log_warn("the job has stopped; the comparison ends with its last batch");
    }
    return rc;
}

/* --- the command --- */

static int compare(struct diff *d, bool *differs, struct error *e)
{
    struct comparison_options options = {.after = d->after, .watcher = {on_progress, d}};
    const struct comparison_result *result = NULL;
    int rc = open_span(d, e);
    int64_t end_us = clock_elapsed_us() + d->live_ms * 1000;
    if (rc == 0 && d->live_ms > 0) {
        OWNED_BUFFER time = {.max = LINE_BYTES};
        comparing_add_time(&time, d->live_ms);
        log_info("comparing the batches of the next %.*s", (int)time.size, time.data);
    }
    rc = rc == 0 ? comparison_start(&d->comparison, &d->span, &options, e) : rc;
    rc = rc == 0 ? comparison_run_to(d->comparison, d->span.last.index, e) : rc;
    rc = rc == 0 && d->live_ms > 0 ? follow(d, end_us, e) : rc;
    rc = rc == 0 ? comparison_compare_states(d->comparison, e) : rc;
    rc = rc == 0 ? comparison_result(d->comparison, &result, e) : rc;
    if (rc == 0 && result->batch_count == 0) {
        return error_set(e, MILL_EREFUSED,
                         "the job has run no batch in that time, so there is nothing to compare");
    }
    *differs = rc == 0 && result->differs;
    return rc == 0 ? comparing_print(d->comparison, d->is_json, d->has_all, e) : rc;
}

int diff_from_lua(lua_State *L)
{
    struct error e = {0};
    struct diff d = {.data = luaL_checkstring(L, 1)};
    bool differs = false;
    luaL_checktype(L, 2, LUA_TTABLE);
    lua_getfield(L, 2, "request");
    d.after.request.data = luaL_checklstring(L, -1, &d.after.request.size);
    d.after.has_consent = values_flag(L, 2, "run_unsafe");
    d.since = values_text(L, 2, "since").data;
    d.live_ms = (int64_t)values_number(L, 2, "live_ms");
    d.script_batch = (int64_t)values_number(L, 2, "script_batch");
    d.is_json = values_flag(L, 2, "json");
    d.has_all = values_flag(L, 2, "all");
    d.watcher = comparing_begin(values_flag(L, 2, "shows_status"));

    int rc = compare(&d, &differs, &e);
    comparison_close(d.comparison);
    span_close(&d.span);
    comparing_end();
    if (rc == MILL_EPIPE && standard_output_ends_quietly()) {
        lua_pushinteger(L, standard_output_end_code());
        return 1;
    }
    lua_pushinteger(L, rc != 0 ? EXIT_TROUBLE : differs ? EXIT_DIFFERENT : EXIT_SAME);
    lua_pushstring(L, rc == 0 ? NULL : e.message);
    return 2;
}
