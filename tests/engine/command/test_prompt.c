/* Goal: the prompt knows the time and how wide its terminal is. Method: a Lua state with nothing
 * else in it; a pseudo-terminal as standard output. */
#include <pty.h>
#include <unistd.h>

#include <lauxlib.h>
#include <lualib.h>

#include "command/prompt.h"
#include "testing.h"

static lua_State *open_state(void)
{
    lua_State *L = luaL_newstate();
    luaL_openlibs(L);
    lua_newtable(L);
    luaL_register(L, NULL, prompt_functions);
    lua_setglobal(L, "engine");
    return L;
}

static void run(lua_State *L, const char *chunk)
{
    if (luaL_loadstring(L, chunk) != 0 || lua_pcall(L, 0, 1, 0) != 0) {
        fail_msg("%s", lua_tostring(L, -1));
    }
}

static void time_goes_on(void **state)
{
    (void)state;
    lua_State *L = open_state();
    run(L, "local a = engine.clock() while engine.clock() == a do end return engine.clock() - a");
    assert_true(lua_tonumber(L, -1) > 0);
    lua_close(L);
}

static void the_width_is_that_of_the_terminal(void **state)
{
    (void)state;
    lua_State *L = open_state();
    struct winsize size = {.ws_row = 5, .ws_col = 20};
    int ends[2];
    int output = dup(STDOUT_FILENO);
    assert_int_equal(openpty(&ends[0], &ends[1], NULL, NULL, &size), 0);
    dup2(ends[1], STDOUT_FILENO);
    run(L, "return engine.terminal_width()");
    dup2(output, STDOUT_FILENO);
    assert_int_equal(lua_tointeger(L, -1), 20);
    close(output);
    close(ends[0]);
    close(ends[1]);
    lua_close(L);
}

static void names_in_a_folder_are_listed(void **state)
{
    (void)state;
    lua_State *L = open_state();
    run(L, "assert(#engine.names('/no/such') == 0)\n"
           "for _, name in ipairs(engine.names('/proc/self')) do\n"
           "   if name == 'status' then return true end\n"
           "end");
    assert_true(lua_toboolean(L, -1));
    lua_close(L);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(time_goes_on),
        cmocka_unit_test(names_in_a_folder_are_listed),
        cmocka_unit_test(the_width_is_that_of_the_terminal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
