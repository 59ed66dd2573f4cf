/* Goal: values go into a store and come out as they were written, and lines that are wrong are
 * named. Method: lines and a store in memory. tests/e2e/test_state_kinds.py has the states that
 * jobs make. */
#include "base/text.h"
#include "pipeline/stage/edit/edit_world.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/stage/state_view.h"
#include "testing.h"

static int edit(struct store *store, const char *text, struct error *e)
{
    return edit_world_edit(store, (struct slice){text, strlen(text)}, e);
}

static struct state_view *open_view(struct store *store, const char *name)
{
    struct identity_set set;
    assert_int_equal(state_subject_identities(store, &set, NULL), 0);
    struct state_view *v = state_view_open(store, identity_named(&set, IDENTITY_STATE, name));
    identity_set_deinit(&set);
    return v;
}

static void values_keep_what_json_lacks(void **state)
{
    (void)state;
    static const char *const values[] = {
        "false",
        "-9223372036854775808",
        "[18446744073709551615,9007199254740993,0.1,1.50,null,[],{}]",
        "{\"$bytes\":\"/wA=\"}",
        "{\"a\":{\"$number\":\"nan\"},\"b\":{\"$number\":\"-inf\"},\"c\":\"\\u0000é\"}",
        "{\"$map\":[[1,2],[true,\"x\"],[{\"$bytes\":\"/w==\"},3]]}",
        "{\"$map\":[[\"$bytes\",\"not base64\"]]}",
    };
    struct store *store = edit_world_create();
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        OWNED char *line =
            text_format("{\"operator\":\"m\",\"key\":\"k\",\"value\":%s}\n", values[i]);
        OWNED_BUFFER lines = {.max = 1 << 16};
        struct error e;
        assert_int_equal(edit(store, line, &e), 0);
        assert_int_equal(edit_world_export(store, &lines, &e), 0);
        assert_non_null(memmem(lines.data, lines.size, line, strlen(line)));
    }
    store_close(store);
}

static void wrong_lines_are_named(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"{", "this is not JSON"},
        {"[1]", "a line must be an object"},
        {"{\"operator\":\"x\",\"key\":1,\"value\":1}", "name an operator"},
        {"{\"operator\":\"m\",\"value\":1}", "it has no \"key\""},
        {"{\"operator\":\"m\",\"key\":null,\"value\":1}", "this is not a key"},
        {"{\"operator\":\"m\",\"key\":1}", "a line with a key must have one of"},
        {"{\"operator\":\"m\",\"key\":1,\"value\":1,\"delete\":true}",
         "a line with a key must have one"},
        {"{\"operator\":\"m\",\"key\":1,\"value\":null}", "a state cannot be null"},
        {"{\"operator\":\"m\",\"key\":1,\"value\":1e999}", "too large"},
        {"{\"operator\":\"m\",\"key\":1,\"value\":{\"a\":1,\"a\":2}}", "a name twice"},
        {"{\"operator\":\"m\",\"key\":1,\"value\":{\"$map\":[[null,1]]}}", "a name in $map"},
        {"{\"operator\":\"m\",\"key\":1,\"value\":1,\"timers\":[]}", "\"timers\" cannot be given"},
        {"{\"operator\":\"m\",\"key\":1,\"value\":1,\"stored\":\"AAAAAAAA\"}",
         "was changed after the export"},
        {"{\"operator\":\"u\",\"key\":0,\"value\":1}", "line 1 has the same key"},
        {"{\"operator\":\"r\",\"key\":1,\"value\":\"1\"}", "must be a number"},
        {"{\"operator\":\"w\",\"key\":1,\"value\":1}", "must be a list of"},
        {"{\"operator\":\"w\",\"key\":1,\"value\":[{\"start\":2001,\"value\":1}]}",
         "starts at 2000"},
        {"{\"operator\":\"s\",\"key\":1,\"value\":[]}", "cannot be set"},
    };
    struct store *store = edit_world_create();
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        OWNED char *text =
            text_format("{\"operator\":\"u\",\"key\":0,\"value\":0}\n\n%s", cases[i][0]);
        struct error e;
        assert_int_equal(edit(store, text, &e), MILL_EINVAL);
        if (!text_starts_with(e.message, "line 3: ") || strstr(e.message, cases[i][1]) == NULL) {
            fail_msg("%s: %s", cases[i][0], e.message);
        }
    }
    store_close(store);
}

static void a_view_goes_on_behind_the_key_that_it_has_found(void **state)
{
    (void)state;
    enum { COUNT = 3000 }; /* so that some share a key group */
    struct store *store = edit_world_create();
    OWNED_BUFFER text = {.max = 1 << 20};
    struct error e;
    for (int i = 0; i < COUNT; i++) {
        (void)!buffer_printf(
            &text, "{\"operator\":\"w\",\"key\":%d,\"value\":[{\"start\":%d,\"value\":%d}]}\n", i,
            i % 3 * 2000, i);
    }
    assert_int_equal(edit_world_edit(store, buffer_slice(&text), &e), 0);
    struct state_view *all = open_view(store, "w");
    struct state_view *other = open_view(store, "w");
    struct state_entry entry;
    struct state_entry found;
    int count = 0;
    for (; state_view_next(all, &entry, &e) == 1; count++) {
        struct slice key = {entry.place.data + 2, entry.place.size - 2};
        int rc = count % 50 == 0 ? state_view_find(other, key, &found, &e)
                                 : state_view_next(other, &found, &e);
        assert_int_equal(rc, 1);
        assert_true(slice_equal(found.place, entry.place) && slice_equal(found.value, entry.value));
    }
    assert_int_equal(count, COUNT);
    assert_int_equal(state_view_find(other, (struct slice){"\x01", 1}, &found, &e), 0);
    state_view_close(all);
    state_view_close(other);
    store_close(store);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_keep_what_json_lacks),
        cmocka_unit_test(wrong_lines_are_named),
        cmocka_unit_test(a_view_goes_on_behind_the_key_that_it_has_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
