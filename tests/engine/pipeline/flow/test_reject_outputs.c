/* Goal: a job has an output for dead letters, and one for late records when windows keep them; the
 * script's own stay what they are. Method: graphs with and without windows. */
#include "pipeline/flow/reject_outputs.h"
#include "testing.h"

static struct graph graph_with(bool has_windows, enum on_late late, struct arena *arena)
{
    static struct graph_output output = {.kind = "print", .label = "print at job.lua:1"};
    static struct graph_stage stages[1];
    stages[0].has_windows = has_windows;
    stages[0].event_count = has_windows;
    struct graph g = {.outputs = &output, .output_count = 1, .stages = stages, .stage_count = 1};
    g.options.late = late;
    *arena = (struct arena){0};
    reject_outputs_add(&g, arena);
    return g;
}

static void dead_letters_have_an_output(void **state)
{
    (void)state;
    struct arena arena;
    struct graph g = graph_with(false, LATE_DEAD_LETTER, &arena);
    assert_true(g.output_count == 2 && g.dead_letters == 1 && g.late_records == 0);
    assert_string_equal(g.outputs[0].label, "print at job.lua:1");
    assert_string_equal(g.outputs[1].kind, "to_files");
    assert_string_equal(g.outputs[1].target, "dead_letters");
    assert_int_equal(g.outputs[1].number, 32767); /* as stores have it */
    assert_true(settings_flag(&g.outputs[1].settings, "in_data_folder"));
    assert_int_equal(settings_count(&g.outputs[1].settings, "bytes_max"), 0);
    arena_deinit(&arena);
}

static void late_records_have_one_where_windows_keep_them(void **state)
{
    (void)state;
    struct arena arena;
    struct graph g = graph_with(true, LATE_DEAD_LETTER, &arena);
    assert_true(g.output_count == 3 && g.dead_letters == 1 && g.late_records == 2);
    assert_string_equal(g.outputs[2].target, "late");
    assert_int_equal(g.outputs[2].number, 32768);
    assert_int_equal(settings_count(&g.outputs[2].settings, "bytes_max"), LIMIT_LATE_BYTES);
    arena_deinit(&arena);
    g = graph_with(true, LATE_DROP, &arena);
    assert_true(g.output_count == 2 && g.late_records == 0);
    arena_deinit(&arena);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dead_letters_have_an_output),
        cmocka_unit_test(late_records_have_one_where_windows_keep_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
