/* Goal: the names of rotated and packed logs are told from others, and lead to the log.
 * Method: names as logrotate and others make them. */
#include "pipeline/source/files/file_name.h"
#include "testing.h"

static void names_of_rotated_logs_are_known(void **state)
{
    (void)state;
    static const char *const rotated[][2] = {
        {"app.log.1", "app.log"},        {"app.log.12.gz", "app.log"},
        {"app.log-20261218", "app.log"}, {"app.log-20261218.gz", "app.log"},
        {"app.log.old", "app.log"},      {"app-20261218.log", "app.log"},
        {"app.1.log.gz", "app.log"},     {"app.log.gz", "app.log"},
        {"app.log", "app.log.gz"},       {"app.log.1.gz", "app.log.1"},
    };
    static const char *const others[][2] = {
        {"app.log", "app.log"},     {"app.log", "app.log.1"}, {"app.logs", "app.log"},
        {"app.log.new", "app.log"}, {"b.log.1", "a.log"},     {"app.log.gz", "app.log.gz"},
        {"application.log", "app"}, {"", "app.log"},          {"app.txt", "app.log"},
    };
    for (size_t i = 0; i < sizeof rotated / sizeof *rotated; i++) {
        assert_true(file_name_is_rotated(rotated[i][0], rotated[i][1]));
    }
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_false(file_name_is_rotated(others[i][0], others[i][1]));
    }
    assert_true(file_name_has_mark("a-1") && file_name_has_mark("a.gz"));
    assert_false(file_name_has_mark("app.log"));
}

static void a_rotated_name_leads_to_the_log(void **state)
{
    (void)state;
    char log[FILE_NAME_BYTES_MAX + 1];
    assert_true(file_name_find_log("app.log.1.gz", "*.log", log));
    assert_string_equal(log, "app.log");
    assert_true(file_name_find_log("app-20261218.log.gz", "app.log", log));
    assert_string_equal(log, "app.log");
    assert_false(file_name_find_log("app.txt.1", "*.log", log));
}

static void a_log_is_rotated_in_its_folder_or_one_below(void **state)
{
    (void)state;
    char log[FILE_NAME_BYTES_MAX + 1];
    assert_true(file_name_is_rotated("web/app.log.1", "web/app.log"));
    assert_true(file_name_is_rotated("web/old/app.log.1", "web/app.log"));
    assert_false(file_name_is_rotated("web/old/app.log", "web/app.log"));
    assert_false(file_name_is_rotated("web/old/1/app.log.1", "web/app.log"));
    assert_false(file_name_is_rotated("api/app.log.1", "web/app.log"));
    assert_false(file_name_is_rotated("day-1/a.json", "day.json"));
    assert_false(file_name_has_mark("day-1/a.json"));
    assert_true(file_name_find_log("web/old/app.log.1.gz", "web/*.log", log));
    assert_string_equal(log, "web/app.log");
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_log_is_rotated_in_its_folder_or_one_below),
        cmocka_unit_test(names_of_rotated_logs_are_known),
        cmocka_unit_test(a_rotated_name_leads_to_the_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
