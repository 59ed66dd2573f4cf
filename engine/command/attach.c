#include "command/attach.h"

#include <stdio.h>
#include <unistd.h>

#include <lauxlib.h>

#include "base/log.h"
#include "base/text.h"
#include "base/tree.h"
#include "change/fork/fork.h"
#include "change/fork/priority.h"
#include "change/reload/own_command.h"
#include "command/attach/interrupt.h"
#include "command/attach/row_file.h"
#include "command/attach/snapshot.h"
#include "command/attach/tail.h"
#include "command/outcome.h"
#include "job/start/data_folder.h"
#include "pipeline/data/json/json_exact.h"
#include "pipeline/script/values.h"
#include "runtime/run/log_writer.h"

#define FILES       "tidemill.past_files"
#define STEP_PREFIX "step-" /* as compile/steps.lua names its outputs */

/* --- the rows of the past --- */

struct taking {
    struct span span;
    struct fork *fork;
    struct row_file file;
    char *step;
    uint32_t output; /* of the step */
};

static void find_step(struct taking *t, const struct fork_script *script)
{
    for (uint32_t i = 0; i < script->output_count; i++) {
        if (text_starts_with(script->outputs[i].identity, STEP_PREFIX)) {
            memory_free(t->step);
            t->step = memory_text(script->outputs[i].identity);
            t->output = i;
        }
    }
}

static void show_progress(const struct span *s, uint64_t index)
{
    if (index > s->checkpoint) {
        uint64_t percent = (index - s->checkpoint) * 100 / (s->last.index - s->checkpoint);
        interrupt_show_progress("running the past", (int)percent);
    }
}

static int take_frame(struct taking *t, const struct fork_frame *frame, struct error *e)
{
    if (frame->kind == FORK_SCRIPT) {
        find_step(t, frame->script);
    } else if (frame->kind == FORK_NOTE) {
        log_clear_status();
        log_warn("%.*s", (int)frame->bytes.size, frame->bytes.data);
    } else if (frame->kind == FORK_END || frame->kind == FORK_PROGRESS) {
        show_progress(&t->span, frame->batch.index);
    }
    bool is_wanted = frame->kind == FORK_ROWS && t->step != NULL && frame->output == t->output;
    return is_wanted ? row_file_add(&t->file, frame->bytes, e) : 0;
}

static int run_fork(struct taking *t, const struct fork_options *options, struct error *e)
{
    struct fork_frame frame = {.kind = FORK_NOTE};
    int rc = fork_start(&t->fork, &t->span, options, e);
    rc = rc == 0 ? fork_run_to(t->fork, t->span.last.index, e) : rc;
    while (rc == 0 && frame.kind != FORK_REACHED) {
        if (fork_is_ready(t->fork, INTERRUPT_WAIT_MS)) {
            rc = fork_next(t->fork, &frame, e);
            rc = rc == 0 ? take_frame(t, &frame, e) : rc;
        }
        rc = interrupt_check(e) != 0 ? MILL_ESTOPPED : rc;
    }
    log_clear_status();
    fork_close(t->fork);
    return rc;
}

static int fill_folder(struct taking *t, const struct fork_options *options, const char *folder,
                       struct error *e)
{
    int rc = row_file_open(&t->file, folder, e);
    return row_file_close(&t->file, rc == 0 ? run_fork(t, options, e) : rc, e);
}

static int close_files(lua_State *L)
{
    past_fork_folder_close(luaL_checkudata(L, 1, FILES));
    return 0;
}

static struct past_fork_folder *push_files(lua_State *L)
{
    static const luaL_Reg methods[] = {{"close", close_files}, {"__gc", close_files}, {NULL, NULL}};
    struct past_fork_folder *files = outcome_push_object(L, sizeof *files, FILES, methods);
    *files = (struct past_fork_folder){.lock = -1};
    return files;
}

/* The files are on top of the stack. */
static int push_found(lua_State *L, const struct taking *t, const char *folder)
{
    lua_newtable(L);
    lua_pushvalue(L, -2);
    lua_setfield(L, -2, "files");
    values_set_text(L, "folder", folder);
    values_set_text(L, "step", t->step);
    values_set_number(L, "wrapped", (double)t->file.wrapped);
    values_set_number(L, "rows", (double)t->file.rows);
    values_set_number(L, "batch", (double)t->span.first.number);
    return 1;
}

static int past_rows(lua_State *L)
{
    struct error e = {0};
    struct taking t = {.fork = NULL};
    struct fork_options options = {.name = "rows"};
    struct since since;
    const char *data = luaL_checkstring(L, 1);
    lua_getfield(L, 2, "request");
    options.request.data = luaL_checklstring(L, -1, &options.request.size);
    options.has_consent = values_flag(L, 2, "run_unsafe");
    lua_getfield(L, 2, "since");
    int rc = since_parse(lua_tostring(L, -1), &since, &e);
    struct past_fork_folder *files = push_files(L);

    struct sigaction before = interrupt_begin();
    rc = rc == 0 ? span_open(&t.span, data, since, &e) : rc;
    span_warn_of_gone(&t.span);
    rc = rc == 0 ? past_fork_folder_open(files, t.span.data, &e) : rc;
    rc = rc == 0 ? fill_folder(&t, &options, files->path, &e) : rc;
    int count = rc == 0 ? push_found(L, &t, files->path) : outcome_push_failure(L, rc, &e);
    span_close(&t.span);
    memory_free(t.step);
    interrupt_end(&before);
    if (rc != 0) {
        past_fork_folder_close(files);
    }
    return count;
}

/* --- a folder for other rows --- */

static int rows_folder(lua_State *L)
{
    struct error e = {0};
    const char *data = luaL_checkstring(L, 1);
    const char *linked = luaL_optstring(L, 2, NULL);
    struct past_fork_folder *files = push_files(L);
    int rc = data_folder_check(data, &e);
    rc = rc == 0 ? past_fork_folder_open(files, data, &e) : rc;
    OWNED char *folder = rc == 0 ? text_path(files->path, "rows") : NULL;
    rc = rc == 0 && linked != NULL ? tree_link(linked, folder, &e) : rc;
    rc = rc == 0 ? disk_make_folder(&disk_real, folder, &e) : rc;
    if (rc != 0) {
        past_fork_folder_close(files);
        lua_pushnil(L);
    }
    lua_pushstring(L, rc == 0 ? folder : e.message);
    return 2;
}

static int give_way(lua_State *L)
{
    priority_give_way();
    priority_leave_cores(lua_toboolean(L, 1) != 0);
    return 0;
}

/* --- other commands --- */

static int run_command(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    struct texts arguments = {NULL, 0};
    texts_add(&arguments, memory_text("tidemill"));
    values_add_texts(L, 1, &arguments);
    texts_add(&arguments, NULL);
    int code = 0;
    (void)!fflush(stdout);
    struct sigaction before = interrupt_begin();
    int why = own_command_run_in_terminal(arguments.items, &code);
    interrupt_end(&before);
    texts_clear(&arguments);
    if (why != 0) {
        return luaL_error(L, "cannot start the command: %s", strerror(why));
    }
    lua_pushinteger(L, code);
    return 1;
}

static int exact_json(lua_State *L)
{
    struct slice packed = {NULL, 0};
    packed.data = luaL_checklstring(L, 1, &packed.size);
    OWNED_BUFFER text = {.max = SIZE_MAX / 2};
    json_exact_write(packed, &text);
    lua_pushlstring(L, text.data, text.size);
    return 1;
}

static int change_folder(lua_State *L)
{
    lua_pushboolean(L, chdir(luaL_checkstring(L, 1)) == 0);
    return 1;
}

const luaL_Reg attach_functions[] = {
    {"past_rows", past_rows},     {"rows_folder", rows_folder},     {"snapshot", snapshot_from_lua},
    {"tail", tail_from_lua},      {"give_way", give_way},           {"exact_json", exact_json},
    {"run_command", run_command}, {"change_folder", change_folder}, {NULL, NULL},
};
