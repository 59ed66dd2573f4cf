/* Goal: a value gets one line. Method: an example. */
#include "data/json_lines.h"
#include "testing.h"

static void line_ends_become_blanks(void **state)
{
    (void)state;
    OWNED_BUFFER lines = {.max = 100};
    json_lines_add(&lines, (struct slice){"{\r\n}", 4});
    assert_true(slice_is(buffer_slice(&lines), "{  }\n"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(line_ends_become_blanks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
