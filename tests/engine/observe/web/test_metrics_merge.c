/* Goal: the texts of several jobs become one that Prometheus accepts. Method: small texts. */
#include "observe/web/metrics_merge.h"
#include "testing.h"

#define HEAD(name, help) "# HELP " name " " help "\n# TYPE " name " gauge\n"

static void expect(struct metrics_merge *m, const char *wanted)
{
    OWNED_BUFFER text = {.max = 4096};
    metrics_merge_end(m, &text);
    assert_int_equal(buffer_append_byte(&text, '\0'), 0);
    assert_string_equal(text.data, wanted);
}

static void a_family_appears_once_with_the_samples_of_all_jobs(void **state)
{
    struct metrics_merge m = {NULL, 0};
    (void)state;
    /* clang-format off */
    metrics_merge_add(&m, slice_of("one"), slice_of(
        HEAD("a", "first") "a 1\n" HEAD("ab", "x")
        HEAD("h", "x") "h_bucket{le=\"1\"} 2\nh_sum 3\n"));
    metrics_merge_add(&m, slice_of("none"), slice_of(""));
    metrics_merge_add(&m, slice_of("t\"w\\o\n"), slice_of(
        HEAD("ab", "x") "ab{} 4\n" HEAD("a", "second") "a 5\n"));
    expect(&m,
        HEAD("a", "first") "a{job=\"one\"} 1\na{job=\"t\\\"w\\\\o\\n\"} 5\n"
        HEAD("ab", "x") "ab{job=\"t\\\"w\\\\o\\n\"} 4\n"
        HEAD("h", "x") "h_bucket{job=\"one\",le=\"1\"} 2\nh_sum{job=\"one\"} 3\n");
    /* clang-format on */
}

static void a_label_job_of_the_script_is_renamed_but_no_value_is(void **state)
{
    struct metrics_merge m = {NULL, 0};
    (void)state;
    /* clang-format off */
    metrics_merge_add(&m, slice_of("j"), slice_of(
        HEAD("a", "x") "a{jobs=\"\\\",job=\\\"}\\\\\",job=\"b\",script_job=\"c\"} 1\n"));
    expect(&m, HEAD("a", "x")
        "a{job=\"j\",jobs=\"\\\",job=\\\"}\\\\\",script_job=\"b\",script_script_job=\"c\"} 1\n");
    /* clang-format on */
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_family_appears_once_with_the_samples_of_all_jobs),
        cmocka_unit_test(a_label_job_of_the_script_is_renamed_but_no_value_is)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
