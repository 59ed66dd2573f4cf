/* Goal: each mark gets its verdict, and each refusal names an option that settles it. Method: a
 * table of marks around the bounds. */
#include <string.h>

#include "output/mark.h"
#include "testing.h"

static const struct mark_bounds ours = {.store_id = 7, .published = 4, .sent = 5, .prepared = 6};

static const struct {
    struct mark mark;
    enum mark_verdict verdict;
} cases[] = {
    {{0, 0, 0, 0}, MARK_MISSING}, {{8, 4, 1, 0}, MARK_FOREIGN}, {{7, 3, 1, 0}, MARK_BEHIND},
    {{7, 4, 1, 0}, MARK_GOOD},    {{7, 6, 1, 0}, MARK_GOOD},    {{7, 7, 1, 0}, MARK_AHEAD},
};

static void a_mark_is_good_between_what_was_confirmed_and_what_was_sent(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(mark_judge(&cases[i].mark, &ours), cases[i].verdict);
    }
    assert_int_equal(mark_judge(&cases[0].mark, &(struct mark_bounds){.store_id = 7}), MARK_UNUSED);
}

static void the_options_that_a_refusal_names_settle_it(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct error e = {0};
        if (cases[i].verdict != MARK_GOOD) {
            assert_int_equal(mark_refuse(&cases[i].mark, &ours, "db:t", &e), MILL_EREFUSED);
        }
        int named = 0;
        for (enum override_kind kind = 0; kind < OVERRIDE_COUNT; kind++) {
            bool is_named = strstr(e.message, override_option(kind)) != NULL;
            assert_true(!is_named || mark_is_resolved_by(cases[i].verdict, kind));
            named += is_named;
        }
        assert_int_equal(named > 0, cases[i].verdict != MARK_GOOD);
    }
    assert_false(mark_is_resolved_by(MARK_FOREIGN, OVERRIDE_PUBLISH_AGAIN));
    assert_false(mark_is_resolved_by(MARK_MISSING, OVERRIDE_ADOPT));
}

static void a_mark_says_where_to_go_on(void **state)
{
    (void)state;
    assert_int_equal(mark_rows_of(&(struct mark){7, 5, 3, 0}, 4, 10), 10);
    assert_int_equal(mark_rows_of(&(struct mark){7, 5, 3, 0}, 5, 10), 3);
    assert_int_equal(mark_rows_of(&(struct mark){7, 5, 3, 0}, 6, 10), 0);
    assert_int_equal(mark_rows_of(&(struct mark){7, 5, MARK_ALL_ROWS, 0}, 5, 10), 10);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mark_is_good_between_what_was_confirmed_and_what_was_sent),
        cmocka_unit_test(the_options_that_a_refusal_names_settle_it),
        cmocka_unit_test(a_mark_says_where_to_go_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
