#include "command/profiling.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include <lauxlib.h>

#include "base/log.h"
#include "base/machine/environment.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"

static int wait_for_signal(lua_State *L)
{
    long ms = (long)luaL_checknumber(L, 1);
    struct timespec wait = {ms / 1000, ms % 1000 * 1000000};
    sigset_t ends;
    sigemptyset(&ends);
    sigaddset(&ends, SIGINT);
    sigaddset(&ends, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &ends, NULL);
    lua_pushboolean(L, sigtimedwait(&ends, NULL, &wait) > 0);
    return 1;
}

static int make_temporary_folder(lua_State *L)
{
    const char *base = environment_text("TMPDIR", "/tmp");
    OWNED char *path = text_path(base, "tidemill-XXXXXX");
    if (mkdtemp(path) != NULL) {
        lua_pushstring(L, path);
        return 1;
    }
    const char *why = strerror(errno);
    lua_pushnil(L);
    lua_pushfstring(L, "cannot make a temporary folder in %s: %s; set TMPDIR", base, why);
    return 2;
}

static int remove_temporary_folder(lua_State *L)
{
    const char *path = luaL_checkstring(L, 1);
    struct error e = {0};
    if (tree_remove(path, &e) != 0) {
        log_warn("cannot remove the temporary folder %s: %s", path, e.message);
    }
    return 0;
}

const luaL_Reg profiling_functions[] = {
    {"wait_for_signal", wait_for_signal},
    {"make_temporary_folder", make_temporary_folder},
    {"remove_temporary_folder", remove_temporary_folder},
    {NULL, NULL},
};
