/* Goal: each source whose input is received has its receiver, and no other source has one.
 * Method: a job with one source of each kind, opened and not started. */
#include "base/memory.h"
#include "pipeline/receive/receiver.h"
#include "run_world.h"

static void received_sources_have_their_receivers(void **state)
{
    struct run *x = *state;
    x->data = memory_text(run_path(x, "data"));
    run_plan(x, "allow = {'os'}",
             "job:socket_text_stream('localhost', 1):to_stdout() values:to_stdout()\n"
             "job:stdin():to_stdout() job:listen('unix://FOLDER/s'):to_stdout()\n"
             "job:program{'true'}:to_stdout()");
    run_publish(x);
    assert_int_equal(run_open(x), 0);
    const struct receivers *r = &x->runner.receivers;
    assert_int_equal(r->count, 4);
    assert_string_equal(r->list[0]->ops->name, "socket");
    assert_string_equal(r->list[1]->ops->name, "stdin");
    assert_string_equal(r->list[2]->ops->name, "listen");
    assert_string_equal(r->list[3]->ops->name, "program");
    assert_string_equal(r->list[0]->name, "localhost:1");
    assert_ptr_equal(r->list[2]->source, x->runner.now->job.sources[3]);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(received_sources_have_their_receivers, run_begin_test,
                                        run_end_test),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
