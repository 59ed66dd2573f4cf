/* Goal: each step shows what it gives for the latest records, or for one that is given, and the job
 * goes on as if nobody had looked. Method: a job that is asked from inside of its epochs. */
#include "inspect_world.h"
#include "observe/inspect/steps.h"
#include "pipeline/data/pack.h"

static struct {
    char text[3][200]; /* of each answer, the rows of the second step; or the error */
    uint32_t asked;
    uint32_t answered;
} play;

static void take_answer(void *context, const struct buffer *answer, const struct error *e)
{
    char *text = play.text[play.answered++];
    (void)context;
    if (e != NULL) {
        snprintf(text, sizeof play.text[0], "%.199s", e->message);
        return;
    }
    struct slice all = {answer->data, answer->size};
    struct slice steps = cell_find(all, "steps");
    snprintf(text, sizeof play.text[0], "%s %s, late by %.0f", looking_at(steps, 1, "step"),
             looking_at(steps, 1, "count"), cell_of_msgpack(cell_find(all, "late_by")).num);
}

static void ask(struct run *x, const char *steps, const char *record)
{
    struct buffer request;
    buffer_init(&request, 1000);
    mill_pack_map(&request, record == NULL ? 1 : 3);
    pack_text(&request, "steps", steps);
    if (record != NULL) {
        pack_text(&request, "record", record);
        pack_text(&request, "source", "letters");
    }
    inspect_steps_begin(&x->runner, (struct slice){request.data, request.size}, take_answer, NULL);
    buffer_deinit(&request);
}

static void on_epoch(struct run *x)
{
    if (play.asked > play.answered || x->report.total_records == 0) {
        return;
    }
    switch (play.asked++) {
    case 0:
        ask(x, "", NULL);
        break;
    case 1:
        ask(x, "", "b");
        break;
    case 2:
        ask(x, "nope", NULL);
        break;
    default:
        runner_stop(&x->runner);
    }
}

static void steps_show_what_they_give(void **state)
{
    struct run *x = *state;
    run_write(x, "in/a", "a\nb\na\n");
    run_plan(x, "batch = '10ms', workers = 1",
             "job:text_file_stream('FOLDER/in'):named('letters')"
             ":filter(function(l) return l == 'a' end):to_files('FOLDER/out')");
    x->options.job = (struct job_options){.jit_off = UNDER_TSAN};
    x->on_epoch = on_epoch;
    assert_int_equal(run_once(x), 0);
    assert_string_equal(play.text[0], "filter at job.lua:1 2, late by 0");
    assert_string_equal(play.text[1], "filter at job.lua:1 0, late by 0");
    assert_non_null(strstr(play.text[2], "no step \"nope\""));
    assert_string_equal(run_parts(x, "out"), "\"a\"\n\"a\"\n");
}

static void ask_once(struct run *x)
{
    if (play.answered == 1) {
        runner_stop(&x->runner);
    } else if (play.asked == 0 && x->report.total_records == 2) {
        play.asked++;
        ask(x, "", "4000");
    }
}

static void a_late_record_is_told_by_how_much(void **state)
{
    struct run *x = *state;
    memset(&play, 0, sizeof play);
    run_write(x, "in/a", "1000\n9000\n");
    run_plan(x, "batch = '10ms', workers = 1",
             "job:text_file_stream('FOLDER/in'):named('letters')"
             ":event_time(function(l) return tonumber(l) end, {idle = '1h'})"
             ":map_to_pair(function(l) return 'k', 1 end):tumbling('1s'):count()"
             ":to_files('FOLDER/out')");
    x->options.job = (struct job_options){.jit_off = UNDER_TSAN, .mode.clock = MODE_CLOCK_VIRTUAL};
    x->on_epoch = ask_once;
    assert_int_equal(run_once(x), 0);
    assert_non_null(strstr(play.text[0], "late by 5000"));
}

static void ask_of_csv(struct run *x)
{
    static const char *const records[] = {"3,z", "b,a\n3,z"};
    if (play.answered == 2) {
        runner_stop(&x->runner);
    } else if (play.asked == play.answered && x->report.total_records > 0) {
        ask(x, "", records[play.asked++]);
    }
}

static void a_line_of_csv_needs_no_head(void **state)
{
    struct run *x = *state;
    memset(&play, 0, sizeof play);
    run_write(x, "in/a", "b,a\n1,x\n");
    run_plan(x, "batch = '10ms', workers = 1",
             "job:file_stream('FOLDER/in', {format = 'csv'}):named('letters')"
             ":map(function(r) return r.a end):to_files('FOLDER/out')");
    x->options.job = (struct job_options){.jit_off = UNDER_TSAN};
    x->on_epoch = ask_of_csv;
    assert_int_equal(run_once(x), 0);
    assert_string_equal(play.text[0], "map at job.lua:1 1, late by 0");
    assert_string_equal(play.text[1], "map at job.lua:1 1, late by 0");
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(steps_show_what_they_give, run_begin_test, run_end_test),
        cmocka_unit_test_setup_teardown(a_line_of_csv_needs_no_head, run_begin_test, run_end_test),
        cmocka_unit_test_setup_teardown(a_late_record_is_told_by_how_much, run_begin_test,
                                        run_end_test),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
