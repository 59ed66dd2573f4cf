#include "command/health.h"

#include <lauxlib.h>

#include "base/memory.h"
#include "job/start/lock_file.h"
#include "pipeline/data/pack.h"
#include "runtime/control/client.h"
#include "runtime/control/frame.h"

#define REQUEST_BYTES 64

static int push_state(lua_State *L, const char *state, const char *format, const char *text)
{
    lua_pushstring(L, state);
    lua_pushfstring(L, format, text);
    return 2;
}

static int push_answer(lua_State *L, struct slice answer, bool with_results)
{
    struct slice hang = pack_find_text(answer, "hangs", NULL);
    struct slice stoppage = pack_find_text(answer, "stoppage", NULL);
    if (hang.data == NULL && with_results && stoppage.data == NULL) {
        return push_state(L, "unknown", "%s",
                          "the job runs an earlier version, which cannot tell whether its results "
                          "get out; restart it");
    }
    if (hang.data == NULL && stoppage.size > 0) {
        lua_pushliteral(L, "stalled");
        lua_pushlstring(L, stoppage.data, stoppage.size);
        return 2;
    }
    if (hang.data == NULL) {
        struct slice wait = pack_find_text(answer, "waits", NULL);
        lua_pushliteral(L, "healthy");
        if (wait.data == NULL) {
            return 1;
        }
        lua_pushlstring(L, wait.data, wait.size);
        return 2;
    }
    lua_pushliteral(L, "hangs");
    lua_pushlstring(L, hang.data, hang.size);
    return 2;
}

static int push_absent(lua_State *L, const char *data)
{
    struct lock_status lock;
    lock_file_read(data, &lock);
    memory_free(lock.script);
    return lock.is_held ? push_state(L, "starting",
                                     "the job in %s does not answer yet: it is starting, or "
                                     "another command has its data directory",
                                     data)
                        : push_state(L, "stopped", "no job runs in %s", data);
}

static int ask(lua_State *L)
{
    const char *data = luaL_checkstring(L, 1);
    int64_t wait_ms = (int64_t)luaL_checknumber(L, 2);
    bool with_results = lua_toboolean(L, 3) != 0;
    struct error e = {0};
    struct control_client client;
    struct slice answer;
    OWNED_BUFFER request = {.max = REQUEST_BYTES};
    control_request_begin(&request, "status", with_results);
    if (with_results) {
        pack_flag(&request, "results", true);
    }
    int rc = control_client_open_now(&client, data, &e);
    client.wait_ms = wait_ms;
    rc = rc == 0 ? control_client_ask(&client, &request, NULL, &answer, &e) : rc;
    int count = rc == 0 ? push_answer(L, answer, with_results)
                : rc == MILL_ENOENT || rc == MILL_ESTOPPED
                    ? push_absent(L, data)
                    : push_state(L, rc == MILL_EDEADLINE ? "silent" : "unknown", "%s", e.message);
    control_client_close(&client);
    return count;
}

const luaL_Reg health_functions[] = {{"health", ask}, {NULL, NULL}};
