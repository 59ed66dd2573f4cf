/* Goal: counts are subtracted bin by bin, and digits borrow. Method: known values. */
#include "base/limits.h"
#include "pipeline/data/aggregate/bins.h"
#include "testing.h"

enum { INDEXES = 5 };

static void write_bins(const uint32_t values[INDEXES], struct buffer *into)
{
    struct arena arena = {0};
    struct bins bins = {0};
    for (uint32_t i = 0; i < INDEXES; i++) {
        if (values[i] > 0) {
            bins_add(&bins, i, values[i], &arena);
        }
    }
    bins_write(&bins, BINS_SUM, into);
    arena_deinit(&arena);
}

/* @param lists  what there is, what is taken away, and what must be left */
static void assert_rest(enum bins_rule rule, const uint32_t lists[3][INDEXES])
{
    OWNED_BUFFER all = {.max = KIB};
    OWNED_BUFFER taken = {.max = KIB};
    OWNED_BUFFER wanted = {.max = KIB};
    OWNED_BUFFER rest = {.max = KIB};
    write_bins(lists[0], &all);
    write_bins(lists[1], &taken);
    write_bins(lists[2], &wanted);
    bins_subtract(buffer_slice(&all), buffer_slice(&taken), rule, &rest);
    assert_true(slice_equal(buffer_slice(&rest), buffer_slice(&wanted)));
}

static void counts_are_subtracted_and_what_is_lacking_is_left_out(void **unused)
{
    (void)unused;
    assert_rest(BINS_SUM, (const uint32_t[3][INDEXES]){{3, 0, 2, 7}, {1, 0, 2}, {2, 0, 0, 7}});
    assert_rest(BINS_SUM, (const uint32_t[3][INDEXES]){{0, 1, 4}, {5, 2, 1, 0, 9}, {0, 0, 3}});
    assert_rest(BINS_SUM, (const uint32_t[3][INDEXES]){{0}, {1}, {0}});
}

static void digits_borrow_across_empty_bins(void **unused)
{
    (void)unused;
    assert_rest(BINS_DIGITS, (const uint32_t[3][INDEXES]){
                                 {0, 0, 0, 1, 6}, {1}, {UINT32_MAX, UINT32_MAX, UINT32_MAX, 0, 6}});
    assert_rest(BINS_DIGITS, (const uint32_t[3][INDEXES]){{1, 2}, {UINT32_MAX, 1}, {2}});
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(counts_are_subtracted_and_what_is_lacking_is_left_out),
        cmocka_unit_test(digits_borrow_across_empty_bins),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
