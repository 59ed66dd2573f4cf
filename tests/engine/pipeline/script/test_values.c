/* Goal: fields of tables are read and set, and the stack stays as it was. Method: a plain Lua
 * state. */
#include <lauxlib.h>

#include "pipeline/script/values.h"
#include "testing.h"

static void fields_that_were_set_are_read(void **state)
{
    (void)state;
    lua_State *L = luaL_newstate();
    lua_newtable(L);
    values_set_text(L, "text", "words");
    values_set_text(L, "none", NULL);
    values_set_number(L, "number", 2.5);
    values_set_flag(L, "flag", true);
    assert_true(slice_is(values_text(L, -1, "text"), "words"));
    assert_true(values_number(L, -1, "number") == 2.5 && values_flag(L, -1, "flag"));
    assert_null(values_text(L, 1, "none").data);
    assert_true(values_number(L, 1, "none") == 0 && !values_flag(L, 1, "none"));
    assert_int_equal(lua_gettop(L), 1);
    lua_close(L);
}

static void the_texts_of_a_list_are_copied_in_order(void **state)
{
    (void)state;
    struct texts list = {NULL, 0};
    lua_State *L = luaL_newstate();
    assert_int_equal(luaL_dostring(L, "return { 'b', 'a' }"), 0);
    values_add_texts(L, -1, &list);
    assert_int_equal(lua_gettop(L), 1);
    lua_close(L);
    assert_int_equal(list.count, 2);
    assert_string_equal(list.items[0], "b");
    assert_string_equal(list.items[1], "a");
    texts_clear(&list);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fields_that_were_set_are_read),
        cmocka_unit_test(the_texts_of_a_list_are_copied_in_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
