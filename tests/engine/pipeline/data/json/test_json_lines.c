/* Goal: each record of a text gets one line, and a fault has its place. Method: examples. */
#include "pipeline/data/json/json_lines.h"
#include "testing.h"

/* @param wanted  NULL: the text is wrong at `end` */
static void expect(const char *text, const char *wanted, size_t end)
{
    OWNED_BUFFER lines = {.max = 100};
    size_t at = 0;
    const char *wrong = json_lines_split(&lines, (struct slice){text, strlen(text)}, &at);
    assert_int_equal(at, end);
    assert_true(wanted == NULL ? wrong != NULL : !wrong && slice_is(buffer_slice(&lines), wanted));
}

static void objects_and_arrays_become_lines(void **state)
{
    (void)state;
    expect("{\r\n\"a\":\"}\"}", "{  \"a\":\"}\"}\n", 11);
    expect("[{\"a\":NaN},{\"b\":[-Infinity]}]", "{\"a\":NaN}\n{\"b\":[-Infinity]}\n", 29);
    expect(" [{}, {}]\n[]{}\n", "{}\n{}\n{}\n", 15);
}

static void other_texts_are_wrong(void **state)
{
    (void)state;
    expect("a=1", NULL, 0);
    expect("{} [{},1]", NULL, 3);
    expect("{} {", NULL, 4);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(objects_and_arrays_become_lines),
        cmocka_unit_test(other_texts_are_wrong),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
