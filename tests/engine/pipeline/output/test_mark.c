/* Goal: each mark gets its verdict, and each refusal names an option that settles it. Method: a
 * table of marks around the bounds. */
#include <string.h>

#include "base/memory.h"
#include "pipeline/output/batch_ids.h"
#include "pipeline/output/mark.h"
#include "testing.h"

static const struct mark_bounds ours = {.store_id = 7, .published = 4, .sent = 5, .prepared = 6};

static const struct {
    struct mark mark;
    enum mark_verdict verdict;
} cases[] = {
    {{0, 0, 0, .id = 0}, MARK_MISSING}, {{8, 4, 1, .id = 0}, MARK_FOREIGN},
    {{7, 3, 1, .id = 0}, MARK_BEHIND},  {{7, 4, 1, .id = 0}, MARK_GOOD},
    {{7, 6, 1, .id = 0}, MARK_GOOD},    {{7, 7, 1, .id = 0}, MARK_AHEAD},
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

static void only_a_store_that_has_sent_nothing_is_told_of_restore(void **state)
{
    (void)state;
    for (uint64_t sent = 0; sent < 2; sent++) {
        struct error e = {0};
        struct mark_bounds bounds = {.store_id = 7, .sent = sent};
        assert_int_equal(mark_refuse(&(struct mark){.store_id = 8}, &bounds, "db:t", &e),
                         MILL_EREFUSED);
        assert_int_equal(strstr(e.message, "tidemill restore") != NULL, sent == 0);
    }
}

static void a_mark_says_where_to_go_on(void **state)
{
    (void)state;
    assert_int_equal(mark_rows_of(&(struct mark){7, 5, 3, .id = 0}, 4, 10), 10);
    assert_int_equal(mark_rows_of(&(struct mark){7, 5, 3, .id = 0}, 5, 10), 3);
    assert_int_equal(mark_rows_of(&(struct mark){7, 5, 3, .id = 0}, 6, 10), 0);
    assert_int_equal(mark_rows_of(&(struct mark){7, 5, MARK_ALL_ROWS, .id = 0}, 5, 10), 10);
}

static enum mark_verdict judge(const struct mark_bounds *bounds, uint64_t epoch, uint64_t id)
{
    return mark_judge(&(struct mark){7, epoch, MARK_ALL_ROWS, .id = id}, bounds);
}

/* A release without ids has committed epochs up to 6, with rows up to 4. */
static void a_mark_within_the_bounds_is_judged_by_its_id(void **state)
{
    (void)state;
    struct batch_ids ids = {.runs = {{1, 0}, {7, 11}}, .count = 2};
    struct batch_ids copy = {.runs = {{1, 0}, {7, 11}, {9, 12}}, .count = 3};
    struct mark_bounds b = {7, .published = 3, .prepared = 20, .without_id = 4, .ids = &ids};
    assert_int_equal(judge(&b, 4, 0), MARK_GOOD);
    assert_int_equal(judge(&b, 5, 0), MARK_DIVERGED);
    assert_int_equal(judge(&b, 8, 0), MARK_DIVERGED);
    assert_int_equal(judge(&b, 4, batch_ids_of(&ids, 8)), MARK_DIVERGED);
    assert_int_equal(judge(&b, 8, batch_ids_of(&copy, 8)), MARK_GOOD);
    assert_int_equal(judge(&b, 9, batch_ids_of(&copy, 9)), MARK_DIVERGED);
    assert_true(mark_is_resolved_by(MARK_DIVERGED, OVERRIDE_PUBLISH_AGAIN));
    assert_false(mark_is_resolved_by(MARK_DIVERGED, OVERRIDE_ASSUME_PUBLISHED));
}

static void a_mark_has_one_text(void **state)
{
    (void)state;
    static const struct {
        struct mark mark;
        const char *text;
    } forms[] = {
        {{0xab, 7, MARK_ALL_ROWS, .id = 0}, "00000000000000ab"},
        {{0xab, 7, 25, .id = 0}, "00000000000000ab:25"},
        {{0xab, 7, MARK_ALL_ROWS, .id = 0xcd}, "00000000000000ab-00000000000000cd"},
        {{0xab, 7, 25, .id = 0xcd}, "00000000000000ab-00000000000000cd:25"},
    };
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        OWNED char *text = mark_to_text(&forms[i].mark);
        assert_string_equal(text, forms[i].text);
        struct mark read = mark_from_text((struct slice){text, strlen(text)}, 7);
        assert_true(mark_equals(&read, &forms[i].mark));
    }
    assert_int_equal(mark_from_text((struct slice){forms[2].text, 32}, 7).store_id, 0);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mark_is_good_between_what_was_confirmed_and_what_was_sent),
        cmocka_unit_test(the_options_that_a_refusal_names_settle_it),
        cmocka_unit_test(only_a_store_that_has_sent_nothing_is_told_of_restore),
        cmocka_unit_test(a_mark_says_where_to_go_on),
        cmocka_unit_test(a_mark_within_the_bounds_is_judged_by_its_id),
        cmocka_unit_test(a_mark_has_one_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
