#include "command/job_search.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <lauxlib.h>

#include "base/disk.h"
#include "base/memory.h"
#include "base/text.h"
#include "command/child.h"
#include "command/outcome.h"
#include "job/start/data_folder.h"
#include "job/start/lock_file.h"
#include "job/start/owner.h"
#include "pipeline/script/values.h"

/* --- a data directory --- */

static int services(lua_State *L)
{
    lua_pushstring(L, owner_services());
    return 1;
}

static void push_user(lua_State *L, uid_t uid)
{
    OWNED char *name = owner_name(uid);
    lua_pushstring(L, name);
}

static bool has_job(const char *data)
{
    OWNED char *lock = text_path(data, "LOCK");
    return access(lock, F_OK) == 0 || data_folder_check(data, NULL) == 0;
}

static int look_at(lua_State *L)
{
    const char *data = luaL_checkstring(L, 1);
    OWNED char *inside = text_path(data, ".");
    struct lock_status lock = {.is_held = false};
    uid_t uid = 0;
    bool is_closed = access(inside, X_OK) != 0 && errno == EACCES;
    if (!owner_find(data, &uid) || !(is_closed || has_job(data))) {
        return 0;
    }
    bool was_acting = owner_current(NULL);
    if (was_acting || owner_act(data, NULL) == 0) {
        lock_file_read(data, &lock);
    }
    if (!was_acting) {
        owner_leave();
    }
    lua_createtable(L, 0, 3);
    values_set_flag(L, "is_closed", is_closed);
    values_set_text(L, "notes", lock.notes);
    if (uid != geteuid()) {
        push_user(L, uid);
        lua_setfield(L, -2, "stranger");
    }
    lock_status_deinit(&lock);
    return 1;
}

/* --- jobs that run: nothing is registered, so nothing is left behind by a kill --- */

#define FAILING_BEGIN "/memfd:" CHILD_FAILING
#define FAILING_END   " (deleted)"

/* The lists of running and of failing jobs are on top of the stack. */
static void add_open_file(lua_State *L, pid_t pid, const char *link)
{
    char target[PATH_MAX];
    struct lock_status lock;
    ssize_t size = readlink(link, target, sizeof target - 1);
    target[size > 0 ? size : 0] = '\0';
    if (text_starts_with(target, FAILING_BEGIN) && text_ends_with(target, FAILING_END)) {
        const char *name = target + strlen(FAILING_BEGIN);
        target[strlen(target) - strlen(FAILING_END)] = '\0';
        lua_pushstring(L, name);
        lua_rawseti(L, -2, (int)lua_objlen(L, -2) + 1);
    }
    if (!text_ends_with(target, "/LOCK")) {
        return;
    }
    OWNED char *data = text_folder_of(target);
    OWNED char *socket = text_path(data, "control.sock");
    lock_file_read(data, &lock);
    if (lock.pid == pid && access(socket, F_OK) == 0) {
        lua_pushstring(L, data);
        lua_rawseti(L, -3, (int)lua_objlen(L, -3) + 1);
    }
    lock_status_deinit(&lock);
}

static int add_process(void *context, const char *name)
{
    struct stat entry;
    OWNED char *descriptors = text_format("/proc/%s/fd", name);
    pid_t pid = (pid_t)strtol(name, NULL, 10);
    OWNED char *path = text_format("/proc/%s/comm", name);
    OWNED_BUFFER program = {.max = 64};
    OWNED_BUFFER own = {.max = 64};
    if (pid > 0 && stat(path, &entry) == 0 && entry.st_uid == geteuid() &&
        disk_read(&disk_real, path, &program, NULL) == 0 &&
        disk_read(&disk_real, "/proc/self/comm", &own, NULL) == 0 && own.size == program.size &&
        memcmp(own.data, program.data, own.size) == 0) {
        FOR_EACH_FILE (file, &disk_real, descriptors, NULL, NULL) {
            add_open_file(context, pid, file.path);
        }
    }
    return 0;
}

static int running_jobs(lua_State *L)
{
    lua_newtable(L);
    lua_newtable(L);
    (void)disk_list(&disk_real, "/proc", add_process, L, NULL);
    return 2;
}

/* --- root --- */

static int act_as_owner(lua_State *L)
{
    struct error e = {0};
    uid_t uid = 0;
    if (owner_act(luaL_checkstring(L, 1), &e) != 0) {
        return outcome_push_failure(L, e.code, &e);
    }
    lua_pushboolean(L, false);
    if (owner_current(&uid)) {
        const char *temporary = getenv("TMPDIR");
        if (temporary != NULL && access(temporary, W_OK | X_OK) != 0) {
            (void)unsetenv("TMPDIR"); /* it is root's own */
        }
        push_user(L, uid);
    }
    return 1;
}

static int leave_owner(lua_State *L)
{
    (void)L;
    owner_leave();
    return 0;
}

static int stay_owner(lua_State *L)
{
    (void)L;
    owner_stay();
    return 0;
}

static int with_reach(lua_State *L)
{
    (void)owner_reach(luaL_checkstring(L, 1));
    int rc = lua_pcall(L, lua_gettop(L) - 2, LUA_MULTRET, 0);
    owner_return();
    return rc == 0 ? lua_gettop(L) - 1 : lua_error(L);
}

static int set_variable(lua_State *L)
{
    (void)setenv(luaL_checkstring(L, 1), luaL_checkstring(L, 2), 1);
    return 0;
}

const luaL_Reg job_search_functions[] = {
    {"services", services},         {"look_at", look_at},           {"running_jobs", running_jobs},
    {"act_as_owner", act_as_owner}, {"leave_owner", leave_owner},   {"stay_owner", stay_owner},
    {"with_reach", with_reach},     {"set_variable", set_variable}, {NULL, NULL},
};
