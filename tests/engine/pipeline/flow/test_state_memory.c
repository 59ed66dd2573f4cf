/* Goal: how far back a stage's rows depend on its input, and when it has forgotten that input.
 * Method: stages made by hand, with times worked out on paper. */
#include "pipeline/flow/state_memory.h"
#include "testing.h"

static const struct setting span = {"memory_ms", SETTING_NUMBER, 30, NULL};

static struct graph_stage windowed(enum window_kind kind, int64_t size_ms, int64_t slide_ms)
{
    return (struct graph_stage){.has_state = true,
                                .lineage = "",
                                .has_windows = true,
                                .event_count = 1,
                                .window = window_shape(kind, size_ms, slide_ms)};
}

static void a_state_remembers_all_unless_something_ends(void **state)
{
    (void)state;
    struct graph_stage s = windowed(WINDOW_TUMBLING, 100, 100);
    assert_int_equal(state_memory_of(&s), MEMORY_EVENT_TIME);
    s.is_by_batch = true;
    assert_int_equal(state_memory_of(&s), MEMORY_CLOCK);
    s.is_by_batch = false;
    s.is_endless = true;
    assert_int_equal(state_memory_of(&s), MEMORY_ALL);
    s = (struct graph_stage){.has_state = true, .lineage = ""};
    assert_int_equal(state_memory_of(&s), MEMORY_ALL);
    s.settings = (struct settings){&span, 1};
    assert_int_equal(state_memory_of(&s), MEMORY_CLOCK);
    assert_int_equal(state_memory_from(&s, 1000), 970);
    assert_int_equal(state_memory_until(&s, 1000), 1030);
}

static void what_only_mirrors_its_input_remembers_nothing(void **state)
{
    (void)state;
    static const struct setting outlives = {"outlives_rows", SETTING_FLAG, 1, NULL};
    static const struct setting follows = {"follows_input", SETTING_FLAG, 1, NULL};
    struct graph_stage s = {.has_state = false};
    assert_int_equal(state_memory_of(&s), MEMORY_NONE);
    s = (struct graph_stage){.has_state = true, .lineage = "", .reads_changes = true};
    assert_int_equal(state_memory_of(&s), MEMORY_NONE);
    s.settings = (struct settings){&outlives, 1};
    assert_int_equal(state_memory_of(&s), MEMORY_ALL);
    s = windowed(WINDOW_TUMBLING, 100, 100);
    s.settings = (struct settings){&follows, 1};
    assert_int_equal(state_memory_of(&s), MEMORY_NONE);
}

static void windows_reach_from_the_oldest_start_to_the_last_end(void **state)
{
    (void)state;
    struct graph_stage s = windowed(WINDOW_TUMBLING, 100, 100);
    assert_int_equal(state_memory_from(&s, 1050), 1000);
    assert_int_equal(state_memory_until(&s, 1050), 1100);
    assert_int_equal(state_memory_until(&s, 1100), 1200);
    s.correct_ms = 7;
    assert_int_equal(state_memory_until(&s, 1050), 1107);
    s = windowed(WINDOW_SLIDING, 300, 100);
    assert_int_equal(state_memory_from(&s, 1050), 800);
    assert_int_equal(state_memory_from(&s, 50), 0);
    assert_int_equal(state_memory_until(&s, 1050), 1300);
    assert_false(state_memory_may_begin_late(&s));
}

static void a_session_reaches_a_gap_and_may_have_begun_earlier(void **state)
{
    (void)state;
    struct graph_stage s = windowed(WINDOW_SESSION, 100, 0);
    assert_true(state_memory_from(&s, 1050) <= 950);
    assert_int_equal(state_memory_until(&s, 1050), 1150);
    assert_true(state_memory_may_begin_late(&s));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_state_remembers_all_unless_something_ends),
        cmocka_unit_test(what_only_mirrors_its_input_remembers_nothing),
        cmocka_unit_test(windows_reach_from_the_oldest_start_to_the_last_end),
        cmocka_unit_test(a_session_reaches_a_gap_and_may_have_begun_earlier),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
