/* Goal: errors are judged over the last 10,000 records, and never for fewer than 100; those of
 * another script do not count. Method: epochs with so many records and errors. */
#include <string.h>

#include "job/epoch/error_ratio.h"
#include "testing.h"

static struct epoch_record epoch(struct error_ratio *r, uint64_t records, uint64_t errors)
{
    struct epoch_record record = {.number = 1, .records = records};
    error_ratio_add(r, &record, 0, errors);
    return record;
}

static void earlier_records_fill_the_window(void **state)
{
    struct error_ratio r = {.records = 3000, .errors = 150};
    (void)state;
    struct epoch_record a = epoch(&r, 9000, 0);
    assert_true(a.window_records == 10000 && a.window_errors == 50);
    error_ratio_committed(&r, &a);
    struct epoch_record b = epoch(&r, 10000, 7);
    assert_true(b.window_records == 10000 && b.window_errors == 7);
    struct epoch_record c = epoch(&r, 0, 0);
    assert_true(c.window_records == 10000 && c.window_errors == 50);
}

static void a_record_fails_once_however_often(void **state)
{
    struct error_ratio r = {0};
    (void)state;
    struct epoch_record a = epoch(&r, 100, 250);
    assert_int_equal(a.window_errors, 100);
}

static void few_errors_are_never_too_many(void **state)
{
    struct error_ratio r = {0};
    struct error e;
    (void)state;
    struct epoch_record a = epoch(&r, 99, 99);
    assert_int_equal(error_ratio_check(&a, 99, 0.1, "dead", RATIO_INPUT_STAYS, &e), 0);
    a = epoch(&r, 1000, 100);
    assert_int_equal(error_ratio_check(&a, 100, 0.1, "dead", RATIO_INPUT_STAYS, &e), 0);
    assert_int_equal(error_ratio_check(&a, 100, 0.09, "dead", RATIO_INPUT_STAYS, &e), MILL_EFAILED);
    assert_non_null(strstr(e.message, "100 of the last 1000 records failed"));
    assert_int_equal(error_ratio_check(&a, 0, 0.09, "dead", RATIO_INPUT_STAYS, &e),
                     0); /* mended since */
}

static void a_new_script_is_compared_with_the_one_before(void **state)
{
    struct epoch_record last = {.number = 4, .window_records = 1000, .window_errors = 200};
    struct error_ratio r;
    struct error e;
    (void)state;
    error_ratio_open(&r, &last, true);
    struct epoch_record a = epoch(&r, 1000, 200);
    assert_int_equal(a.window_records, 1000);
    assert_int_equal(error_ratio_check_probation(&r, &a, 200, &e), 0);
    a = epoch(&r, 1000, 271); /* by chance */
    assert_int_equal(error_ratio_check_probation(&r, &a, 271, &e), 0);
    a = epoch(&r, 1000, 272);
    assert_int_equal(error_ratio_check_probation(&r, &a, 272, &e), MILL_EFAILED);
    error_ratio_committed(&r, &a);
    assert_int_equal(error_ratio_check_probation(&r, &a, 272, &e), 0);
    error_ratio_open(&r, &(struct epoch_record){0}, true);
    assert_false(r.on_probation);
}

static void no_more_records_fail_than_there_are(void **state)
{
    struct error_ratio r;
    struct error e;
    (void)state;
    error_ratio_open(&r, &(struct epoch_record){.number = 4, .window_records = 1000}, true);
    struct epoch_record a = epoch(&r, 119, 238);
    assert_int_equal(error_ratio_check_probation(&r, &a, 238, &e), MILL_EFAILED);
    assert_non_null(strstr(e.message, "119 of 119 records"));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(earlier_records_fill_the_window),
        cmocka_unit_test(a_record_fails_once_however_often),
        cmocka_unit_test(few_errors_are_never_too_many),
        cmocka_unit_test(a_new_script_is_compared_with_the_one_before),
        cmocka_unit_test(no_more_records_fail_than_there_are),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
