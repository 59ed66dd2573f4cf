#include "command/ask.h"

#include <string.h>

#include <lauxlib.h>

#include "base/limits.h"
#include "command/outcome.h"
#include "observe/inspect/question.h"
#include "observe/inspect/state.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/script/values.h"
#include "runtime/control/frame.h"
#include "runtime/control/history.h"
#include "runtime/control/job_request.h"

#define ANSWER_BYTES_MAX ((size_t)1 << 30) /* of a data directory; a job's are smaller */

/* The Lua half packs the fields. @return 0, or MILL_ELIMIT */
static int add_request(lua_State *L, const char *method, struct buffer *request)
{
    size_t size = 0;
    uint32_t count = 0;
    lua_getglobal(L, "require");
    lua_pushliteral(L, "tidemill.values.records");
    lua_call(L, 1, 1);
    lua_getfield(L, -1, "pack_request");
    lua_pushvalue(L, 3);
    lua_call(L, 1, 1);
    const char *fields = lua_tolstring(L, -1, &size);
    size_t head = msgpack_map_header(fields, size, &count); /* 0: an empty table is a list */
    control_request_begin(request, method, count);
    return head == 0 ? 0 : buffer_append(request, fields + head, size - head);
}

static void on_progress(void *context, struct slice text)
{
    lua_State *L = context;
    if (!lua_isnil(L, 4)) {
        lua_pushvalue(L, 4);
        lua_pushlstring(L, text.data, text.size);
        lua_call(L, 1, 0);
    }
}

/* Return what answers a method where no job runs. NULL: only a running job can answer. */
static job_request_reader find_reader(const char *method)
{
    const struct question_ops *q = question_find(slice_of(method));
    return strcmp(method, "history") == 0 ? history_answer
           : strcmp(method, "state") == 0 ? inspect_state_stored
           : q != NULL                    ? q->answer_stored
                                          : NULL;
}

int ask_from_lua(lua_State *L)
{
    struct error e = {0};
    OWNED_BUFFER request = {.max = LIMIT_CONTROL_REQUEST_BYTES};
    OWNED_BUFFER answer = {.max = ANSWER_BYTES_MAX};
    struct control_watcher watcher = {.progress = on_progress, .context = L};
    const char *data = luaL_checkstring(L, 1);
    const char *method = luaL_checkstring(L, 2);
    job_request_reader read = find_reader(method);
    luaL_checktype(L, 3, LUA_TTABLE);
    lua_settop(L, 4);
    int rc = add_request(L, method, &request) == 0
                 ? job_request(data, &request, &watcher, read, &answer, &e)
                 : error_set(&e, MILL_ELIMIT, "the request is too large");
    if (rc == 0 && values_push_msgpack(L, buffer_slice(&answer), NULL) != 0) {
        rc = error_set(&e, MILL_ELIMIT, "%s", CONTROL_TOO_DEEP);
    }
    return rc == 0 ? 1 : outcome_push_failure(L, rc, &e);
}
