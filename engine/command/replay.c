#include "command/replay.h"

#include <inttypes.h>

#include <lauxlib.h>

#include "base/log.h"
#include "change/fork/fork.h"
#include "change/fork/timeline.h"
#include "command/comparing.h"
#include "command/outcome.h"
#include "pipeline/data/pack.h"
#include "pipeline/script/values.h"
#include "runtime/run/log_writer.h"
#include "runtime/run/standard_output.h"

#define OPTIONS    2 /* on the stack */
#define WAIT_MS    100
#define LINE_BYTES 200
#define SPAN_BYTES ((size_t)256 << 20)

/* The function and its arguments are on the stack. */
static int call(lua_State *L, int count, struct error *e)
{
    int rc = 0;
    if (lua_pcall(L, count, 1, 0) != 0) {
        rc = error_set(e, MILL_EFAILED, "%s", lua_tostring(L, -1));
    } else if (lua_toboolean(L, -1)) {
        rc = error_set(e, MILL_EPIPE, "cannot write to standard output");
    }
    lua_pop(L, 1);
    return rc;
}

static int give_span(lua_State *L, const struct span *s, struct error *e)
{
    OWNED_BUFFER b = {.max = SPAN_BYTES};
    pack_map(&b, 5);
    pack_number(&b, "first", (double)s->first.number);
    pack_number(&b, "time", (double)s->first.time_ms);
    pack_number(&b, "last", (double)s->last.number);
    pack_text(&b, "folder", s->working_folder);
    pack_name(&b, "entries");
    int rc = timeline_write(s, &b, e);
    if (rc != 0) {
        return rc;
    }
    lua_getfield(L, OPTIONS, "on_span");
    return b.failed || values_push_msgpack(L, buffer_slice(&b), NULL) != 0
               ? error_set(e, MILL_ELIMIT, "the job's history is too long to be listed")
               : call(L, 1, e);
}

/* @param has_events  in and out: whether the running batch has had an event */
static int give_frame(lua_State *L, const struct fork_frame *frame, bool *has_events,
                      struct error *e)
{
    if (frame->kind == FORK_NOTE) {
        log_warn("%.*s", (int)frame->bytes.size, frame->bytes.data);
    } else if (frame->kind == FORK_SCRIPT) {
        lua_getfield(L, OPTIONS, "on_script");
        source_text_push(L, &frame->script->text);
        return call(L, 1, e);
    } else if (frame->kind == FORK_TRACE) {
        *has_events = true;
        log_clear_status();
        lua_getfield(L, OPTIONS, "on_event");
        lua_pushnumber(L, (double)frame->batch.number);
        lua_pushnumber(L, (double)frame->batch.time_ms);
        lua_pushlstring(L, frame->bytes.data, frame->bytes.size);
        return call(L, 3, e);
    } else if (frame->kind == FORK_END && *has_events) {
        *has_events = false;
        log_clear_status();
        lua_getfield(L, OPTIONS, "on_batch_end");
        return call(L, 0, e);
    }
    return 0;
}

/* @param index  of the batch that runs */
static void show_progress(const struct span *s, uint64_t index)
{
    OWNED_BUFFER text = {.max = LINE_BYTES};
    bool is_before = index + 1 < s->first.index;
    uint64_t from = is_before ? s->checkpoint : s->first.index - 1;
    uint64_t all = (is_before ? s->first.index - 1 : s->last.index) - from;
    (void)!buffer_append_text(&text, is_before ? "restoring the state: " : "replaying: ");
    buffer_append_count(&text, index - from);
    (void)!buffer_append_text(&text, " of ");
    buffer_append_count(&text, all);
    (void)!buffer_printf(&text, " batches  %" PRIu64 " %%", (index - from) * 100 / all);
    comparing_show(buffer_slice(&text));
}

static int follow(lua_State *L, struct fork *f, const struct span *s, struct error *e)
{
    struct fork_frame frame = {.kind = FORK_NOTE};
    uint64_t index = s->checkpoint;
    bool has_events = false;
    int rc = fork_run_to(f, s->last.index, e);
    while (rc == 0 && frame.kind != FORK_REACHED && (rc = comparing_check(e)) == 0) {
        if (comparing_is_due()) {
            show_progress(s, index);
        }
        if (fork_is_ready(f, WAIT_MS) && (rc = fork_next(f, &frame, e)) == 0) {
            index = frame.batch.index > index ? frame.batch.index : index;
            rc = give_frame(L, &frame, &has_events, e);
        }
    }
    return rc;
}

int replay_from_lua(lua_State *L)
{
    struct error e = {0};
    struct span span = {.data = NULL};
    struct since since;
    struct fork *f = NULL;
    struct fork_options options = {.name = "story"};
    const char *data = luaL_checkstring(L, 1);
    luaL_checktype(L, OPTIONS, LUA_TTABLE);
    lua_getfield(L, OPTIONS, "keys");
    options.key.data = luaL_checklstring(L, -1, &options.key.size);
    options.has_consent = values_flag(L, OPTIONS, "run_unsafe");
    (void)comparing_begin(values_flag(L, OPTIONS, "shows_status"));

    int rc = since_parse(values_text(L, OPTIONS, "since").data, &since, &e);
    rc = rc == 0 ? span_open(&span, data, since, &e) : rc;
    span_warn_of_gone(&span);
    if (rc == 0 && span.last.index < span.first.index) {
        rc = error_set(&e, MILL_EREFUSED, "the job has run no batch in that time");
    }
    rc = rc == 0 ? give_span(L, &span, &e) : rc;
    rc = rc == 0 ? fork_start(&f, &span, &options, &e) : rc;
    rc = rc == 0 ? follow(L, f, &span, &e) : rc;
    fork_close(f);
    span_close(&span);
    comparing_end();
    if (rc == MILL_EPIPE && standard_output_ends_quietly()) {
        lua_pushinteger(L, standard_output_end_code());
        return 1;
    }
    return outcome_push(L, rc, &e);
}
