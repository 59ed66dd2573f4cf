/* Goal: a program that fails is started again, one that ends well or is stopped is not. Method:
 * small programs that every system has. */
#include <signal.h>
#include <stdio.h>

#include "base/memory.h"
#include "command/child.h"
#include "testing.h"

struct world {
    uv_loop_t loop;
    struct child child;
    char *arguments[3];
    int ends;
};

static void on_ended(struct child *c)
{
    struct world *w = c->context;
    w->ends++;
    uv_stop(&w->loop);
}

static void begin(struct world *w, const char *program, const char *argument)
{
    *w = (struct world){.arguments = {memory_text(program), memory_text(argument)}};
    uv_loop_init(&w->loop);
    w->child = (struct child){.loop = &w->loop,
                              .name = "job.lua",
                              .arguments = w->arguments,
                              .ended = on_ended,
                              .context = w};
    child_init(&w->child);
    child_start(&w->child);
}

static void end(struct world *w)
{
    child_stop(&w->child);
    while (w->child.state == CHILD_RUNS) {
        uv_run(&w->loop, UV_RUN_ONCE);
    }
    child_deinit(&w->child);
    uv_run(&w->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&w->loop), 0);
    memory_free(w->arguments[0]);
    memory_free(w->arguments[1]);
}

static void one_that_ends_well_rests(void **state)
{
    (void)state;
    struct world w;
    begin(&w, "true", NULL);
    child_start(&w.child); /* it runs already */
    uv_run(&w.loop, UV_RUN_DEFAULT);
    assert_true(w.ends == 1 && w.child.state == CHILD_IDLE && w.child.code == 0);
    child_start(&w.child);
    assert_int_equal(w.child.state, CHILD_RUNS);
    end(&w);
}

static void one_that_fails_is_started_again_later_and_later(void **state)
{
    (void)state;
    struct world w;
    begin(&w, "false", NULL);
    for (uint32_t i = 1; i <= 2; i++) { /* the second time after a second */
        uv_run(&w.loop, UV_RUN_DEFAULT);
        assert_true(w.child.state == CHILD_WAITS && w.child.failures == i && w.child.code == 1);
    }
    assert_in_range(uv_timer_get_due_in(w.child.wait), 1500, 2499); /* 2 s, and its jitter */
    child_start(&w.child);                                          /* at once */
    assert_int_equal(w.child.state, CHILD_RUNS);
    uv_run(&w.loop, UV_RUN_DEFAULT);
    child_stop(&w.child);
    assert_int_equal(w.child.state, CHILD_IDLE);
    end(&w);
}

static void one_that_is_stopped_stays_so(void **state)
{
    (void)state;
    struct world w;
    begin(&w, "sleep", "1000");
    child_stop(&w.child);
    uv_run(&w.loop, UV_RUN_DEFAULT);
    assert_true(w.child.state == CHILD_IDLE && w.child.is_stopped && w.child.code == 0);
    child_start(&w.child);
    uv_process_kill(w.child.process, SIGTERM); /* somebody else does it */
    uv_run(&w.loop, UV_RUN_DEFAULT);
    assert_true(w.child.state == CHILD_IDLE && !w.child.is_stopped);
    child_start(&w.child);
    uv_process_kill(w.child.process, SIGSEGV);
    uv_run(&w.loop, UV_RUN_DEFAULT);
    assert_true(w.child.state == CHILD_WAITS && w.child.code == 128 + SIGSEGV);
    child_start(&w.child);
    child_kill(&w.child);
    uv_run(&w.loop, UV_RUN_DEFAULT);
    assert_true(w.ends == 4 && w.child.state == CHILD_IDLE);
    end(&w);
}

static void a_program_that_is_missing_is_a_failure(void **state)
{
    (void)state;
    struct world w;
    begin(&w, "/no/such/program", NULL);
    assert_int_equal(w.child.state, CHILD_WAITS);
    end(&w);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_that_ends_well_rests),
        cmocka_unit_test(one_that_fails_is_started_again_later_and_later),
        cmocka_unit_test(one_that_is_stopped_stays_so),
        cmocka_unit_test(a_program_that_is_missing_is_a_failure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
