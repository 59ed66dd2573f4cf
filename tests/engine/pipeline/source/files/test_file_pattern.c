/* Goal: a pattern matches the paths that its parts describe, and each of their folders is entered.
 * Method: examples; and all short patterns against a matcher that tries every way. */
#include <string.h>

#include "pipeline/source/files/file_pattern.h"
#include "testing.h"

static void a_slash_makes_a_pattern_one_for_paths(void **state)
{
    (void)state;
    assert_true(file_pattern_matches("*.log", "a/b/c.log"));
    assert_false(file_pattern_matches("*/*.log", "a/b/c.log"));
    assert_true(file_pattern_matches("x//a/*/c.*", "a/b/c.log"));
    assert_true(file_pattern_enters("*.log", "a/b"));
    assert_true(file_pattern_enters("dt=*/*.log", "dt=1"));
    assert_false(file_pattern_enters("dt=*/*.log", "other"));
    assert_false(file_pattern_enters("dt=*/*", "dt=1/deeper"));
}

/* Each letter is a part: 's' has one star, and 'S' two. */
static bool may_match(const char *pattern, const char *path)
{
    if (*pattern == 'S') {
        return (pattern[1] != '\0' && may_match(pattern + 1, path)) ||
               (*path != '\0' &&
                (may_match(pattern, path + 1) || may_match(pattern + 1, path + 1)));
    }
    if (*pattern == '\0' || *path == '\0') {
        return *pattern == *path;
    }
    return (*pattern == 's' || *pattern == *path) && may_match(pattern + 1, path + 1);
}

static void spell(const char *letters, char *text)
{
    for (; *letters != '\0'; letters++) {
        *text++ = *letters == 's' || *letters == 'S' ? '*' : *letters;
        if (*letters == 'S') {
            *text++ = '*';
        }
        *text++ = letters[1] == '\0' ? '\0' : '/';
    }
}

static void compare_both(const char *pattern, const char *path)
{
    char wanted[16];
    char given[16];
    spell(pattern, wanted);
    spell(path, given);
    bool matches = file_pattern_matches(wanted, given);
    assert_int_equal(matches, may_match(pattern, path));
    for (char *slash; matches && (slash = strrchr(given, '/')) != NULL;) {
        *slash = '\0';
        assert_true(file_pattern_enters(wanted, given));
    }
}

static void two_stars_stand_for_any_folders(void **state)
{
    (void)state;
    for (uint32_t p = 0; p < 4 * 4 * 4 * 4; p++) {
        const char pattern[] = {"absS"[p & 3], "absS"[p >> 2 & 3], "absS"[p >> 4 & 3],
                                "absS"[p >> 6], 0};
        for (uint32_t bits = 2; bits < 128; bits++) { /* all paths of up to six parts */
            char path[8] = "";
            for (uint32_t rest = bits, i = 0; rest > 1; rest >>= 1) {
                path[i++] = "ab"[rest & 1];
            }
            compare_both(pattern, path);
        }
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slash_makes_a_pattern_one_for_paths),
        cmocka_unit_test(two_stars_stand_for_any_folders),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
