/* Goal: the right keys are shown, and a version tells objects apart. Method: examples. */
#include "connectors/s3/object_list.h"
#include "testing.h"

static void hidden_names_and_folders_are_not_shown(void **state)
{
    (void)state;
    const char *hidden[] = {"",       "a/",     ".mark/a", "a/_SUCCESS", "_temporary/0/a",
                            "a/../b", "a/b.tmp"};
    const char *shown[] = {"a", "a b/c+d", "_day=1/a", "a..b", "a//b", "a.tmp/b"};
    for (size_t i = 0; i < sizeof hidden / sizeof *hidden; i++) {
        assert_false(object_list_shows(hidden[i], "*"));
    }
    for (size_t i = 0; i < sizeof shown / sizeof *shown; i++) {
        assert_true(object_list_shows(shown[i], "*"));
    }
}

static void only_a_pattern_with_a_slash_sees_folders(void **state)
{
    (void)state;
    assert_true(object_list_shows("x/a.csv", "a*"));
    assert_false(object_list_shows("a/x.csv", "a*"));
    assert_true(object_list_shows("x/a.csv", "*.json//*.csv"));
    assert_true(object_list_shows("day=1/a.csv", "day=*/*.csv"));
    assert_false(object_list_shows("day=1/x/a.csv", "day=*/*.csv"));
    assert_false(object_list_shows("day=1/_a.csv", "day=*/*.csv"));
}

static void a_version_depends_on_key_tag_and_size(void **state)
{
    (void)state;
    int64_t version =
        object_version("a", &(struct s3_object){.size = 1, .modified_ms = 5, .etag = "\"x\""});
    assert_true(version ==
                object_version("a", &(struct s3_object){.size = 1, .modified_ms = 6, .etag = "x"}));
    assert_true(version !=
                object_version("b", &(struct s3_object){.size = 1, .modified_ms = 5, .etag = "x"}));
    assert_true(version !=
                object_version("a", &(struct s3_object){.size = 2, .modified_ms = 5, .etag = "x"}));
    assert_true(version !=
                object_version("a", &(struct s3_object){.size = 1, .modified_ms = 5, .etag = "y"}));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hidden_names_and_folders_are_not_shown),
        cmocka_unit_test(only_a_pattern_with_a_slash_sees_folders),
        cmocka_unit_test(a_version_depends_on_key_tag_and_size),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
