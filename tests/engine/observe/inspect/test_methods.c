/* Goal: a running job tells its status, and ends when it is asked to.
 * Method: a whole runner, with a thread as its client. */
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "inspect_world.h"
#include "observe/inspect/methods.h"
#include "pipeline/data/cell.h"
#include "run_world.h"
#include "runtime/control/client.h"
#include "runtime/control/frame.h"

#define TRIES 10000 /* of a ms, until the job listens */

struct client {
    pthread_t thread;
    const char *folder;
    char status[200];
    int stop_code;
};

static int ask(struct control_client *c, const char *method, struct slice *answer)
{
    struct control_watcher watcher = {0};
    struct buffer request;
    buffer_init(&request, 100);
    control_request_begin(&request, method, 0);
    int rc = control_client_ask(c, &request, &watcher, answer, NULL);
    buffer_deinit(&request);
    return rc;
}

static double number_of(struct slice map, const char *name)
{
    struct mill_cell cell = cell_of_msgpack(cell_find(map, name));
    return cell.kind == MILL_NUMBER ? cell.num : -1;
}

static void *run_client(void *context)
{
    struct client *x = context;
    struct control_client c;
    struct slice answer = {NULL, 0};
    int rc = control_client_open(&c, x->folder, NULL);
    for (int i = 0; i < TRIES && rc != 0; i++) {
        control_client_close(&c);
        usleep(1000);
        rc = control_client_open(&c, x->folder, NULL);
    }
    while (rc == 0 && number_of(answer, "epoch") < 2) {
        rc = ask(&c, "status", &answer);
    }
    struct mill_cell job = cell_of_msgpack(cell_find(answer, "job"));
    snprintf(x->status, sizeof x->status, "%.*s %d %d", (int)job.len, job.ptr,
             number_of(answer, "pid") == getpid(), number_of(answer, "records") > 0);
    x->stop_code = ask(&c, "stop", &answer);
    control_client_close(&c);
    return NULL;
}

static void a_job_tells_its_status_and_stops(void **state)
{
    struct run *x = *state;
    struct client c = {.folder = run_path(x, "data")};
    run_plan(x, "batch = '20ms'", "job:rate_stream({rows_per_second = 1000}):count():to_stdout()");
    x->options.job.mode.is_bounded = false;
    x->options.job.mode.clock = MODE_CLOCK_MACHINE;
    x->options.methods = inspect_methods;
    assert_int_equal(pthread_create(&c.thread, NULL, run_client, &c), 0);
    assert_int_equal(run_once(x), 0);
    pthread_join(c.thread, NULL);
    assert_string_equal(c.status, "test 1 1");
    assert_int_equal(c.stop_code, MILL_ESTOPPED);
    assert_true(x->epochs >= 2);
}

/* Goal: the file that holds event time is named.
 * Method: two files, of which one is behind. */

static void the_file_that_is_behind_is_named(void **state)
{
    struct run *x = *state;
    struct buffer answer;
    run_write(x, "in/a", "9000\n");
    run_write(x, "in/b", "2000\n");
    looking_step(x, false,
                 "job:text_file_stream('FOLDER/in'):event_time(function(l) return l + 0 end,"
                 " {max_delay = '1s'}):map_to_pair(function(l) return l, 1 end)"
                 ":tumbling('10ms'):count():to_stdout()");
    buffer_init(&answer, 100000);
    const struct control_method *why = inspect_methods;
    while (strcmp(why->name, "why") != 0) {
        why++;
    }
    assert_int_equal(why->reply(&x->runner, (struct slice){0}, &answer, NULL), 0);
    struct slice events = cell_find((struct slice){answer.data, answer.size}, "event_times");
    assert_string_equal(looking_at(events, 0, "watermark"), "1000");
    uint32_t count = 0;
    size_t at = msgpack_array_header(events.data, events.size, &count);
    struct slice holder = cell_find(msgpack_next(events, &at), "holder");
    struct mill_cell name = cell_of_msgpack(cell_find(holder, "name"));
    assert_true(name.len > 5 && memcmp(name.ptr + name.len - 5, "/in/b", 5) == 0);
    assert_true(cell_of_msgpack(cell_find(holder, "seen")).num == 2000);
    buffer_deinit(&answer);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_job_tells_its_status_and_stops, run_begin_test,
                                        run_end_test),
        cmocka_unit_test_setup_teardown(the_file_that_is_behind_is_named, run_begin_test,
                                        run_end_test),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
