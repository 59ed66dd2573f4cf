#include "command/tools.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include <lauxlib.h>

#include "base/clock.h"
#include "base/disk.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "change/reload/watch.h"
#include "command/ask.h"
#include "command/diff.h"
#include "command/folder.h"
#include "command/job_list.h"
#include "command/outcome.h"
#include "command/past_history.h"
#include "command/rebuilding.h"
#include "command/repairing.h"
#include "command/replay.h"
#include "command/state_command.h"
#include "command/supervised.h"
#include "command/waiting_letters.h"
#include "job/start/lock_file.h"
#include "job/start/versions.h"
#include "observe/web/gate.h"
#include "pipeline/data/doubts.h"
#include "pipeline/script/values.h"
#include "runtime/control/stop.h"
#include "runtime/run/log_writer.h"
#include "runtime/run/standard_output.h"
#include "runtime/run/terminal.h"

static enum log_level check_level(lua_State *L, int index)
{
    int level = log_level_of(luaL_checkstring(L, index));
    luaL_argcheck(L, level >= 0, index, "no such level");
    return (enum log_level)level;
}

static int log_as(lua_State *L)
{
    enum log_level level = check_level(L, 1);
    bool is_json = strcmp(luaL_checkstring(L, 2), "json") == 0;
    char *script = memory_text(lua_tostring(L, 3)); /* never freed: the log keeps it */
    log_write_as(level, is_json, script);
    return 0;
}

static int log_message(lua_State *L)
{
    log_text(check_level(L, 1), luaL_checkstring(L, 2));
    return 0;
}

/* -> table as tidemill.compile.script wants it; or nil, message, exit code */
static int stored(lua_State *L)
{
    struct error e = {0};
    OWNED_SOURCE_TEXT text = {0};
    const char *data = luaL_checkstring(L, 1);
    if (versions_read_stored(data, (uint32_t)luaL_checkinteger(L, 2), &text, &e) != 0) {
        return outcome_push_failure(L, e.code, &e);
    }
    source_text_push(L, &text);
    return 1;
}

/* -> exit code, message */
static int stop(lua_State *L)
{
    struct error e = {0};
    int rc = stop_job(luaL_checkstring(L, 1), &e);
    return outcome_push(L, rc, &e);
}

static int is_folder(lua_State *L)
{
    struct disk_entry entry;
    int rc = disk_stat(&disk_real, luaL_checkstring(L, 1), &entry, NULL);
    lua_pushboolean(L, rc == 0 && entry.exists && entry.is_folder);
    return 1;
}

/* Returns the arguments for a process of `run FOLDER`, without the script. The list of options is
 * at `index`. */
static struct texts arguments_of(lua_State *L, int index, const char *program)
{
    struct texts list = {NULL, 0};
    texts_add(&list, memory_text(program));
    texts_add(&list, memory_text("run"));
    texts_add(&list, memory_text("--watch"));
    texts_add(&list, text_format("--supervised=%ld", (long)getpid()));
    values_add_texts(L, index, &list);
    texts_add(&list, NULL);
    return list;
}

/* The table comes from tidemill.tools.http, and keeps the texts alive. */
static struct web_options read_http(lua_State *L, int index, bool shows_token)
{
    return (struct web_options){
        .address = values_text(L, index, "address").data,
        .hosts = values_text(L, index, "hosts").data,
        .page = values_text(L, index, "page").data,
        .port = (uint32_t)values_number(L, index, "port"),
        .tls = {values_text(L, index, "certificate").data, values_text(L, index, "key").data,
                values_text(L, index, "ca").data},
        .shows_token = shows_token,
    };
}

static int run_folder(lua_State *L)
{
    struct error e = {0};
    char program[PATH_MAX];
    size_t size = sizeof program;
    const char *path = luaL_checkstring(L, 1);
    luaL_checktype(L, 2, LUA_TTABLE);
    int rc = uv_exepath(program, &size) == 0
                 ? 0
                 : error_set(&e, MILL_EFAILED, "cannot find the program's own file in /proc");
    struct texts arguments = arguments_of(L, 2, program);
    struct web_options http;
    bool has_http = lua_istable(L, 3);
    if (has_http) {
        http = read_http(L, 3, values_flag(L, 3, "shows_token") && isatty(STDERR_FILENO) == 1);
    }
    rc = rc == 0 ? folder_run(path, arguments.items, has_http ? &http : NULL, &e) : rc;
    texts_clear(&arguments);
    return outcome_push(L, rc, &e);
}

static int supervise(lua_State *L)
{
    supervised_begin(luaL_checkinteger(L, 1));
    standard_output_share(luaL_checkstring(L, 2));
    return 0;
}

static int is_terminal(lua_State *L)
{
    lua_pushboolean(L, isatty(STDOUT_FILENO) == 1);
    return 1;
}

/* ("stdout" or "stderr", code) */
static int set_colour(lua_State *L)
{
    static const char *const names[] = {"stdout", "stderr", NULL};
    int fd = luaL_checkoption(L, 1, NULL, names) == 0 ? STDOUT_FILENO : STDERR_FILENO;
    terminal_set_colour(fd, (int)luaL_checkinteger(L, 2));
    return 0;
}

static int make_folder(lua_State *L)
{
    const char *path = luaL_checkstring(L, 1);
    if (mkdir(path, 0777) == 0) {
        lua_pushboolean(L, true);
        return 1;
    }
    lua_pushnil(L);
    lua_pushfstring(L, "%s: %s", path, strerror(errno));
    return 2;
}

/* (list of paths, when they were read) -> true, or false: a signal came */
static int wait_for_save(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    int64_t read_ms = (int64_t)luaL_checknumber(L, 2);
    OWNED_TEXTS paths = {NULL, 0};
    values_add_texts(L, 1, &paths);
    lua_pushboolean(L, watch_wait(paths.items, paths.count, read_ms));
    return 1;
}

static int now_ms(lua_State *L)
{
    lua_pushnumber(L, (double)clock_now_ms(&clock_machine));
    return 1;
}

/* The names of the failpoints; empty in builds without them. */
static int failpoints(lua_State *L)
{
    lua_newtable(L);
#ifdef TIDEMILL_FAILPOINTS
    for (int i = 0; failpoint_name(i) != NULL; i++) {
        lua_pushstring(L, failpoint_name(i));
        lua_rawseti(L, -2, i + 1);
    }
#endif
    return 1;
}

/* Whether a job or a command has a data directory. */
static int is_running(lua_State *L)
{
    lua_pushboolean(L, lock_file_is_held(luaL_checkstring(L, 1)));
    return 1;
}

static int dismiss_doubts(lua_State *L)
{
    (void)L;
    doubts_dismiss_all();
    return 0;
}

const luaL_Reg tools_functions[] = {
    {"is_terminal", is_terminal},
    {"set_colour", set_colour},
    {"jobs", job_list_from_lua},
    {"is_folder", is_folder},
    {"make_folder", make_folder},
    {"run_folder", run_folder},
    {"supervise", supervise},
    {"now_ms", now_ms},
    {"wait_for_save", wait_for_save},
    {"ask", ask_from_lua},
    {"diff", diff_from_lua},
    {"replay", replay_from_lua},
    {"past", past_history_list},
    {"check_past", past_history_check},
    {"repair", repairing_from_lua},
    {"rebuild", rebuilding_from_lua},
    {"review", rebuilding_review_from_lua},
    {"failpoints", failpoints},
    {"dismiss_doubts", dismiss_doubts},
    {"log_as", log_as},
    {"log", log_message},
    {"stop", stop},
    {"edit_state", state_command_edit},
    {"export_state", state_command_export},
    {"stored", stored},
    {"is_running", is_running},
    {"waiting_letters", waiting_letters_from_lua},
    {"job_folder", waiting_letters_job_folder},
    {NULL, NULL},
};
