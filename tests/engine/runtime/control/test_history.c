/* Goal: the versions of a script come as msgpack, the list without texts, from a data directory
 * that nobody uses; what is not known is not there. Method: jobs that have ended, their answers
 * read. tests/e2e/test_history.py asks jobs that run. */
#include <string.h>

#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/pack.h"
#include "pipeline/state/meta.h"
#include "run_world.h"
#include "runtime/control/frame.h"
#include "runtime/control/history.h"
#include "runtime/control/job_request.h"

/* @param batches  more than in the run before, so that there is a new epoch */
static void run(struct run *x, const char *script, int batches)
{
    run_plan(x, "", script);
    named_texts_add(&x->job->source.args, "input", NULL, (struct slice){"a", 1});
    named_texts_add(&x->job->source.allow, "os", NULL, (struct slice){"", 0});
    named_texts_add(&x->job->source.modules, "m", "m.lua", (struct slice){"return 1", 8});
    for (int i = 0; i < batches; i++) {
        run_queue(x, "[1]");
    }
    assert_int_equal(run_once(x), 0);
}

/* @param number  0: the list */
static int ask_folder(struct run *x, const char *folder, uint32_t number, struct buffer *answer)
{
    struct control_watcher nobody = {0};
    OWNED_BUFFER request = {.max = 100};
    control_request_begin(&request, "history", number > 0 ? 1 : 0);
    if (number > 0) {
        pack_number(&request, "number", number);
    }
    buffer_clear(answer);
    return job_request(run_path(x, folder), &request, &nobody, history_answer, answer, &x->error);
}

static struct slice ask(struct run *x, uint32_t number, struct buffer *answer)
{
    assert_int_equal(ask_folder(x, "data", number, answer), 0);
    assert_true(msgpack_is_plain(answer->data, answer->size));
    return (struct slice){answer->data, answer->size};
}

static void expect(struct slice map, const char *name, const char *text)
{
    struct mill_cell cell = cell_of_msgpack(cell_find(map, name));
    assert_int_equal(cell.kind, MILL_STRING);
    assert_true(slice_is((struct slice){cell.ptr, cell.len}, text));
}

static void an_idle_directory_tells_its_versions(void **state)
{
    struct run *x = *state;
    struct buffer answer;
    uint32_t count = 0;
    buffer_init(&answer, 1 << 20);
    run(x, "values:to_stdout()", 1);
    run(x, "values:map(function(v) return v end):to_stdout()", 2);
    struct slice list = ask(x, 0, &answer);
    size_t at = msgpack_array_header(list.data, list.size, &count);
    assert_int_equal(count, 2);
    struct slice first = msgpack_next(list, &at);
    struct slice second = msgpack_next(list, &at);
    expect(cell_find(first, "set"), "input", "a");
    assert_true(cell_of_msgpack(cell_find(first, "epoch")).num == 2);
    assert_true(cell_of_msgpack(cell_find(second, "epoch")).num == 1);
    assert_int_equal(cell_find(second, "text").size + cell_find(second, "modules").size, 0);
    struct slice one = ask(x, 2, &answer);
    assert_non_null(strstr(cell_of_msgpack(cell_find(one, "text")).ptr, "values:to_stdout()"));
    expect(cell_find(cell_find(one, "modules"), "m"), "text", "return 1");
    buffer_deinit(&answer);
}

static void what_is_not_there_is_an_error(void **state)
{
    struct run *x = *state;
    struct buffer answer;
    buffer_init(&answer, 1 << 20);
    run(x, "values:to_stdout()", 1);
    assert_int_equal(ask_folder(x, "data", 2, &answer), MILL_EINVAL);
    assert_non_null(strstr(x->error.message, "there is no version 2"));
    assert_int_equal(ask_folder(x, "none", 0, &answer), MILL_EINVAL);
    assert_non_null(strstr(x->error.message, "there is no job data in"));
    struct data_folder closed = {.path = x->error.message}; /* the disk is full */
    assert_int_equal(history_answer(&closed, (struct slice){0}, &answer, NULL), MILL_ENOSPC);
    buffer_deinit(&answer);
}

/* {1, "/job.lua", "return job", no modules} */
static void what_an_old_store_lacks_is_not_there(void **state)
{
    static const char stored[] = "\1\0\0\0\10/job.lua\0\0\0\12return job\0\0\0\0";
    struct data_folder d = {.store = store_create_memory()};
    struct store_key key = store_key_script(0);
    struct store_batch *batch = store_batch_create();
    struct buffer answer;
    (void)state;
    store_batch_put(batch, STORE_META, store_key_slice(&key),
                    (struct slice){stored, sizeof stored - 1});
    assert_int_equal(store_write(d.store, batch, true, NULL), 0);
    buffer_init(&answer, 1 << 20);
    assert_int_equal(history_answer(&d, (struct slice){"\x81\xa6number\1", 9}, &answer, NULL), 0);
    uint32_t count = 0;
    assert_true(msgpack_map_header(answer.data, answer.size, &count) > 0);
    assert_int_equal(count, 4); /* path, hash, text, modules */
    expect((struct slice){answer.data, answer.size}, "path", "/job.lua");
    buffer_deinit(&answer);
    store_batch_destroy(batch);
    store_close(d.store);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, run_begin_test, run_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(an_idle_directory_tells_its_versions),
        TEST(what_is_not_there_is_an_error),
        cmocka_unit_test(what_an_old_store_lacks_is_not_there),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
