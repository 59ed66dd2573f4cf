/* Goal: a script without migrate_back uses that of the script that ran last; the store keeps that
 * one until the state is back, and no longer. Method: jobs in a real directory, one after the
 * other; the change takes no step of its own unless a test wants it. */
#include <stdlib.h>
#include <string.h>

#include "job/start/data_open.h"
#include "job/start/rollback_script.h"
#include "pipeline/state/meta.h"
#include "run_world.h"

enum { STATE = 2 }; /* the source has number 1 */

#define NUMBER                                                                                     \
    "values:map_to_pair(function(v) return v, 1 end):update_state_by_key(function(vs, s)"          \
    " return (s or 0) + #vs end):to_files('FOLDER/out')"
#define TABLE(back)                                                                                \
    "values:map_to_pair(function(v) return v, 1 end):update_state_by_key(function(vs, s)"          \
    " return {(s and s[1] or 0) + #vs} end, {version = 2,"                                         \
    " migrate = function(old) return {old} end" back "}):to_files('FOLDER/out')"
#define BACK ", migrate_back = function(new) return new[1] end"

/* Run a script with one more batch than the run before. */
static int run(struct run *x, const char *script, uint32_t batches)
{
    run_plan(x, "", script);
    for (uint32_t i = 0; i < batches; i++) {
        run_queue(x, "[7]");
    }
    return run_once(x);
}

static bool is_kept(struct run *x)
{
    struct data_folder d;
    struct buffer value;
    struct store_key key = meta_key_numbered(META_ROLLBACK_SCRIPT, STATE);
    buffer_init(&value, MIB);
    char *data = memory_text(run_path(x, "data"));
    if (data_folder_open(&d, data, NULL, FRESH_OFF, &x->error) != 0) {
        fail_msg("%s", x->error.message);
    }
    memory_free(data);
    int rc = store_get(d.store, STORE_META, store_key_slice(&key), &value, &x->error);
    data_folder_close(&d);
    buffer_deinit(&value);
    return rc == 0;
}

static void the_script_that_ran_last_is_the_rollback_script(void **state)
{
    struct run *x = *state;
    assert_int_equal(run(x, NUMBER, 1), 0);
    assert_int_equal(run(x, TABLE(BACK), 2), 0);
    assert_false(is_kept(x));
    assert_int_equal(run(x, NUMBER, 3), 0);
    assert_true(is_kept(x));
    assert_int_equal(run(x, NUMBER " -- changed", 4), 0);
    assert_false(is_kept(x)); /* all states are back */
}

static void without_its_function_there_is_none(void **state)
{
    struct run *x = *state;
    assert_int_equal(run(x, NUMBER, 1), 0);
    assert_int_equal(run(x, TABLE(""), 2), 0);
    assert_int_equal(run(x, NUMBER, 3), MILL_EREFUSED);
    assert_non_null(strstr(x->error.message, "migrate_back = function(new, key)"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, run_begin_test, run_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(the_script_that_ran_last_is_the_rollback_script),
        TEST(without_its_function_there_is_none),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
