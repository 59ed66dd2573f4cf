/* Goal: a script takes over in a running job with the state of the one before; one that cannot be
 * loaded, is refused, or fails in its first epoch leaves the job as it was.
 * Method: a job that reloads itself from inside of its epochs, as a client would ask it to. */
#include <string.h>

#include "base/memory.h"
#include "base/text.h"
#include "change/reload/reload.h"
#include "pipeline/data/msgpack.h"
#include "run_world.h"

enum { STEPS_MAX = 8 };

struct step {
    const char *script; /* the body of a script that is to take over */
    bool is_check;
    const char *expected; /* a part of the error; NULL: it takes over */
    const char *input;    /* a line for the next epochs */
    const char *override; /* a decision about the script; NULL: --adopt */
};

static struct script {
    struct run *run;
    const struct step *steps;
    uint32_t at;
    bool is_asked;
    uint32_t epochs_left; /* of the last step */
    char said[1000];
} play;

static void hear(void *context, const char *text)
{
    (void)context;
    strncat(play.said, text, sizeof play.said - strlen(play.said) - 1);
    strncat(play.said, "\n", sizeof play.said - strlen(play.said) - 1);
}

static void hear_end(void *context, uint64_t epoch, const struct error *e)
{
    (void)context;
    (void)epoch;
    const struct step *s = &play.steps[play.at++];
    if (s->expected == NULL && e != NULL) {
        fail_msg("%s", e->message);
    }
    if (s->expected != NULL && (e == NULL || strstr(e->message, s->expected) == NULL)) {
        assert_string_equal(e == NULL ? "(no error)" : e->message, s->expected);
    }
    if (s->input != NULL) {
        char name[16] = "in/0";
        name[3] = (char)('0' + play.at);
        run_write(play.run, name, s->input);
    }
    play.is_asked = false;
    play.epochs_left = 3;
}

static void ask(const struct step *s)
{
    struct buffer request;
    char *text =
        text_format("local mill = require 'tidemill'\nlocal job = mill.job('test', {batch = "
                    "'5ms', workers = 1})\n%s\nreturn job",
                    s->script);
    run_write(play.run, "new.lua", text);
    memory_free(text);
    const char *path = run_path(play.run, "new.lua");
    buffer_init(&request, 1000);
    mill_pack_map(&request, 3);
    mill_pack_string(&request, "check", 5);
    mill_pack_boolean(&request, s->is_check);
    mill_pack_string(&request, "script", 6);
    mill_pack_string(&request, path, strlen(path));
    mill_pack_string(&request, "choices", 7);
    mill_pack_array(&request, 1);
    mill_pack_array(&request, 2);
    const char *override = s->override == NULL ? "--adopt" : s->override;
    mill_pack_string(&request, override, strlen(override));
    mill_pack_string(&request, path, strlen(path));
    struct reload_watcher watcher = {NULL, hear, NULL, hear_end, NULL};
    reload_begin(&play.run->runner, (struct slice){request.data, request.size}, &watcher);
    buffer_deinit(&request);
}

static void on_epoch(struct run *x)
{
    if (play.is_asked) {
        return;
    }
    if (play.epochs_left > 0) {
        play.epochs_left--;
    } else if (play.steps[play.at].script == NULL) {
        runner_stop(&x->runner);
    } else {
        play.is_asked = true;
        ask(&play.steps[play.at]);
    }
}

#define SOURCE "job:text_file_stream('FOLDER/in'):map_to_pair(function(l) return l, 1 end)"
#define TOTALS                                                                                     \
    ":update_state_by_key(function(vs, s) for _, v in ipairs(vs) do s = (s or 0) + v end return s" \
    " end)"

#define TOTALS_OF_LINES ":map_to_pair(function(l) return l, 1 end)" TOTALS

static void run_play(struct run *x, const struct step *steps)
{
    play = (struct script){.run = x, .steps = steps, .epochs_left = 1};
    run_write(x, "in/0", "a\n");
    run_plan(x, "batch = '5ms', workers = 1",
             SOURCE TOTALS ":filter(function(k, v) return v > 0 end):to_files('FOLDER/out')");
    x->options.job.mode.is_bounded = false;
    x->options.job.mode.clock = MODE_CLOCK_MACHINE;
    x->on_epoch = on_epoch;
    if (run_once(x) != 0) {
        fail_msg("%s", x->error.message);
    }
}

/* FOLDER is only known in the test. */
static char *in_folder(const struct run *x, const char *body)
{
    char *text = memory_text(body);
    for (char *at = NULL; (at = strstr(text, "FOLDER")) != NULL;) {
        char *longer = text_format("%.*s%s%s", (int)(at - text), text, x->folder, at + 6);
        memory_free(text);
        text = longer;
    }
    return text;
}

static void the_new_script_has_the_state(void **state)
{
    struct run *x = *state;
    char *body = in_folder(x, SOURCE TOTALS ":map(function(k, v) return k .. v end)"
                                            ":to_files('FOLDER/new')");
    const struct step steps[] = {
        {.script = body, .is_check = true}, {.script = body, .input = "a\n"}, {.script = NULL}};
    run_play(x, steps);
    assert_non_null(strstr(play.said, "= update_state_by_key: keeps its state\n"));
    assert_non_null(strstr(play.said, "gets no more rows\n"));
    assert_non_null(strstr(run_parts(x, "new"), "\"a2\"\n"));
    assert_null(strstr(run_parts(x, "out"), "[\"a\",2]"));
    memory_free(body);
}

static void a_script_that_fails_changes_nothing(void **state)
{
    struct run *x = *state;
    char *gone = in_folder(x, "job:text_file_stream('FOLDER/in'):to_files('FOLDER/new')");
    char *fails = in_folder(x, SOURCE TOTALS ":to_files('FOLDER/new')\n"
                                             "job:text_file_stream('FOLDER/nowhere'):to_stdout()");
    const struct step steps[] = {
        {.script = "local x = = 1", .expected = "unexpected symbol"},
        {.script = "error('no')", .expected = "no"},
        {.script = gone, .expected = "update_state_by_key"},
        {.script = gone, .override = "--any", .expected = "no such choice"},
        {.script = fails, .expected = "nowhere", .input = "a\n"},
        {.script = NULL}};
    run_play(x, steps);
    assert_non_null(strstr(run_parts(x, "out"), "[\"a\",2]\n"));
    assert_string_equal(run_parts(x, "new"), "");
    memory_free(gone);
    memory_free(fails);
}

/* Warnings count the lines of files, which the next script gets. */
static void records_that_failed_are_reported_before_it_takes_over(void **state)
{
    struct run *x = *state;
    char *fails = in_folder(x, "job:text_file_stream('FOLDER/in'):map(function(l) "
                               "if l == 'bad' then error('no') end return l end)" TOTALS_OF_LINES
                               ":to_files('FOLDER/new')");
    const struct step steps[] = {{.script = fails, .input = "bad\n"},
                                 {.script = fails, .is_check = true, .input = "bad\n"},
                                 {.script = fails, .input = "b\n"},
                                 {.script = NULL}};
    run_play(x, steps);
    assert_non_null(strstr(run_parts(x, "new"), "[\"b\",1]\n"));
    memory_free(fails);
}

/* The one that failed had other sources, and its workers have noted what they read. */
static void a_script_is_tried_on_what_its_own_sources_had(void **state)
{
    struct run *x = *state;
    char *good = in_folder(x, SOURCE TOTALS ":to_files('FOLDER/new')\n"
                                            "job:text_file_stream('FOLDER/good'):map(function(l) "
                                            "return l + 1 end):to_files('FOLDER/sums')");
    char *bad = in_folder(x, SOURCE TOTALS ":to_files('FOLDER/new')\n"
                                           "job:text_file_stream('FOLDER/bad'):map(function(l) "
                                           "return l + 1 end):to_files('FOLDER/sums')");
    const struct step steps[] = {{.script = good},
                                 {.script = bad, .expected = "fail"},
                                 {.script = good, .input = "a\n"},
                                 {.script = NULL}};
    run_write(x, "good/1", "1\n2\n");
    char words[401] = ""; /* so many errors count */
    for (size_t i = 0; i < sizeof words - 1; i += 2) {
        memcpy(&words[i], "x\n", 3);
    }
    run_write(x, "bad/1", words);
    run_play(x, steps);
    memory_free(good);
    memory_free(bad);
}

/* Clients may still ask while the last rows go out. */
static void a_job_that_has_ended_takes_none(void **state)
{
    struct run *x = *state;
    const struct step steps[] = {{.script = ""}};
    play = (struct script){.run = x, .steps = steps};
    run_plan(x, "", "values:count():to_stdout()");
    assert_int_equal(run_open(x), 0);
    x->runner.ending.end = RUNNER_STOPPED;
    for (int i = 0; i < 2; i++) {
        ask(steps);
        assert_null(x->runner.reloads);
    }
    run_close(x);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_new_script_has_the_state, run_begin_test, run_end_test),
        cmocka_unit_test_setup_teardown(a_script_that_fails_changes_nothing, run_begin_test,
                                        run_end_test),
        cmocka_unit_test_setup_teardown(records_that_failed_are_reported_before_it_takes_over,
                                        run_begin_test, run_end_test),
        cmocka_unit_test_setup_teardown(a_script_is_tried_on_what_its_own_sources_had,
                                        run_begin_test, run_end_test),
        cmocka_unit_test_setup_teardown(a_job_that_has_ended_takes_none, run_begin_test,
                                        run_end_test),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
