/* Goal: no window that has closed counts as open, and the windows that are open do. Method: each
 * watermark of some periods, against the ends of the windows. */
#include "change/sync/current_rows.h"
#include "testing.h"

static int64_t open_from(struct window_shape shape, int64_t watermark_ms, int64_t open_ms)
{
    uint32_t stage_id = 1;
    const struct setting current[] = {{"finals", SETTING_TEXT, 0, "windows"},
                                      {"open_ms", SETTING_NUMBER, (double)open_ms, NULL}};
    struct graph_operator operators[] = {
        {.role = ROLE_UNUSED},
        {.role = ROLE_STAGE},
        {.role = ROLE_OUTPUT, .inputs = &stage_id, .input_count = 1}};
    struct graph_stage stage = {
        .operator_id = 1, .has_windows = true, .event_count = 1, .window = shape};
    struct graph_output output = {.operator_id = 2, .current = {current, 2}};
    struct graph g = {.operators = operators,
                      .operator_count = 2,
                      .stages = &stage,
                      .stage_count = 1,
                      .outputs = &output,
                      .output_count = 1};
    OWNED struct job *job = memory_zero(1, sizeof *job);
    OWNED struct driver *d = memory_zero(1, sizeof *d);
    job->graph = &g;
    d->job = job;
    d->commit.times.count = 1;
    d->commit.times.marks[0].now_ms = watermark_ms;
    return current_rows_open_from(d, 0);
}

static void a_window_is_open_until_the_watermark_has_passed_its_corrections(void **state)
{
    (void)state;
    for (int64_t now_ms = 100; now_ms < 130; now_ms++) {
        int64_t from_ms = open_from(window_shape(WINDOW_SLIDING, 10, 4), now_ms, 7);
        for (int64_t start_ms = 60; start_ms < 160; start_ms += 4) {
            assert_int_equal(start_ms >= from_ms, start_ms + 10 + 7 > now_ms);
        }
    }
}

static void a_session_that_has_begun_may_have_closed(void **state)
{
    (void)state;
    assert_true(open_from(window_shape(WINDOW_SESSION, 10, 0), 100, 0) > 100);
}

static void without_a_watermark_any_window_may_be_final(void **state)
{
    (void)state;
    struct window_shape shape = window_shape(WINDOW_TUMBLING, 10, 0);
    assert_true(open_from(shape, WATERMARK_NONE, 0) == SYNC_ANY_FINAL);
    assert_true(open_from(shape, WATERMARK_END, 0) == SYNC_ANY_FINAL);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_window_is_open_until_the_watermark_has_passed_its_corrections),
        cmocka_unit_test(a_session_that_has_begun_may_have_closed),
        cmocka_unit_test(without_a_watermark_any_window_may_be_final),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
