/* Goal: a Lua table reaches a job as the request's map, and its answer comes back as a Lua value;
 * what is wrong gives nil, a message and an exit code.
 * Method: a control socket whose loop turns while a thread asks. */
#include <pthread.h>

#include <lauxlib.h>

#include "command/ask.h"
#include "control_world.h"
#include "job_world.h"

struct asking {
    struct script_state lua;
    const char *folder;
    const char *chunk;
    atomic_bool is_over;
    char message[500];
};

static void *run_client(void *context)
{
    struct asking *x = context;
    lua_State *L = x->lua.L;
    lua_pushcfunction(L, ask_from_lua);
    lua_setglobal(L, "ask");
    lua_pushstring(L, x->folder);
    lua_setglobal(L, "folder");
    if (luaL_loadstring(L, x->chunk) != 0 || lua_pcall(L, 0, 0, 0) != 0) {
        snprintf(x->message, sizeof x->message, "%s", lua_tostring(L, -1));
    }
    x->is_over = true;
    return NULL;
}

static void run(const char *chunk)
{
    struct control_world w;
    struct asking x = {.chunk = chunk};
    struct lua_options options = {.modules = embedded_modules};
    pthread_t thread;
    control_begin(&w, LIMIT_CONTROL_WAIT_MS);
    x.folder = w.folder;
    assert_int_equal(script_state_open(&x.lua, &options, NULL), 0);
    assert_int_equal(pthread_create(&thread, NULL, run_client, &x), 0);
    while (!x.is_over) {
        control_turn(&w);
        usleep(1000);
    }
    pthread_join(thread, NULL);
    script_state_close(&x.lua);
    control_end(&w);
    assert_string_equal(x.message, "");
}

static void values_come_back(void **state)
{
    (void)state;
    run("local value = {a = 'b', list = {1, 2.5, true, {x = {1}}}}\n"
        "local got = assert(ask(folder, 'echo', {value = value}))\n"
        "assert(got.a == 'b' and got.list[2] == 2.5 and got.list[3] == true)\n"
        "assert(got.list[4].x[1] == 1)");
}

static void refusals_have_an_exit_code(void **state)
{
    (void)state;
    run("local got, message, code = ask(folder, 'nonsense', {})\n"
        "assert(got == nil and message:find('nonsense') and code == 2, message)\n"
        "got, message, code = ask(folder .. '/none', 'echo', {})\n"
        "assert(got == nil and message:find('no job') and code == 1, message)\n"
        "got, message, code = ask(folder, 'echo', {value = ('x'):rep(2^20)})\n"
        "assert(got == nil and message:find('too large'), message)");
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_come_back),
        cmocka_unit_test(refusals_have_an_exit_code),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
