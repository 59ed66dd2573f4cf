/* Goal: diff and repair read the key and the bytes of a row. Method: examples. */
#include "connectors/lua/lua_row.h"
#include "testing.h"

#define ROW(text) ((struct slice){text, sizeof(text) - 1})

static void a_deletion_keeps_the_key_and_the_last_row(void **state)
{
    (void)state;
    const struct row_view_ops *view = &row_view_of_connector;
    OWNED_BUFFER deletion = {.max = 64};
    OWNED_BUFFER key = {.max = 64};
    assert_false(view->deletes(NULL, ROW("+s\"k\"\na\nb")));
    view->deletion(NULL, ROW("+s\"k\"\na\nb"), &deletion);
    assert_true(view->deletes(NULL, buffer_slice(&deletion)));
    assert_true(view->key(NULL, buffer_slice(&deletion), &key));
    assert_true(slice_is(buffer_slice(&key), "\"k\""));
    assert_true(slice_is(lua_row_bytes(buffer_slice(&deletion)), "a\nb"));
}

static void only_a_string_is_quoted(void **state)
{
    (void)state;
    OWNED_BUFFER json = {.max = 64};
    assert_false(row_view_of_connector.key(NULL, ROW("+j\n[1]"), &json));
    row_view_of_connector.json(NULL, ROW("+j\n[1]"), &json);
    row_view_of_connector.json(NULL, ROW("+s\n[1]"), &json);
    assert_true(slice_is(buffer_slice(&json), "[1]\"[1]\""));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_deletion_keeps_the_key_and_the_last_row),
        cmocka_unit_test(only_a_string_is_quoted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
