/* Goal: control characters are shown, and all others stay, wherever a text is cut.
 * Method: each text in pieces of every size. */
#include <string.h>

#include "base/controls.h"
#include "testing.h"

static void is_escaped_as(const char *text, bool is_for_terminal, const char *expected)
{
    size_t size = strlen(text);
    for (size_t step = 1; step <= size; step++) {
        struct controls_state state = {.is_for_terminal = is_for_terminal};
        OWNED_BUFFER shown = {.max = 1024};
        for (size_t at = 0; at < size; at += step) {
            struct slice piece = {text + at, size - at < step ? size - at : step};
            controls_escape(&state, piece, &shown);
        }
        assert_int_equal(buffer_append_byte(&shown, 0), 0);
        assert_string_equal(shown.data, expected);
    }
}

static void is_shown_as(const char *text, const char *expected)
{
    is_escaped_as(text, false, expected);
    is_escaped_as(text, true, expected);
}

static void controls_of_direction_are_shown_only_on_terminals(void **state)
{
    (void)state;
    const char *text = "\xd8\x9c \xe2\x80\xae\xe2\x80\xac \xe2\x80\xa8.";
    is_escaped_as(text, true, "\\u061C \\u202E\\u202C \\u2028.");
    is_escaped_as(text, false, text);
}

static void control_characters_are_shown(void **state)
{
    (void)state;
    is_shown_as("\033[m\a\r\b\177\t\n", "\\x1B[m\\x07\\x0D\\x08\\x7F\t\n");
    is_shown_as("\xc2\x9bm \x9bm", "\\xC2\\x9Bm \\x9Bm");
    is_shown_as("\xe5\x9b\033 \xf0\x9f\xc2\x85.", "\xe5\\x9B\\x1B \xf0\\x9F\\xC2\\x85.");
}

static void other_characters_stay(void **state)
{
    (void)state;
    is_shown_as("四月 😀 ß\xc2\xa0 \xe4 \xff.", "四月 😀 ß\xc2\xa0 \xe4 \xff.");
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(control_characters_are_shown),
        cmocka_unit_test(controls_of_direction_are_shown_only_on_terminals),
        cmocka_unit_test(other_characters_stay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
