/* Goal: top of windows gives the same from the parts of all workers and of the store
 * as from all records; while values may have another form, the script's functions merge them.
 * Method: epochs over two hosts, written out; then damage in the store. */
#include <string.h>

#include "job_world.h"
#include "pipeline/stage/types/state_map.h"
#include "pipeline/state/keys.h"

#define RUNNING                                                                                    \
    "local r = values:map_to_pair(function(v) return v[1], v end):running()\n"                     \
    "r:top(2, function(v) return v[2] end"

static void parts_of_workers_and_of_the_store_become_one(void **state)
{
    struct job_world *j = *state;
    job_make_with(j, "", RUNNING "):to_stdout()", 2);
    job_begin(j);
    assert_int_equal(job_values(j, 0, "[[1,5],[1,7],[2,1]]"), 0);
    assert_int_equal(job_values(j, 1, "[[1,6],[1,4]]"), 0);
    assert_int_equal(job_finish(j), 0);
    assert_string_equal(job_rows(j, 0), "[1,[[1,7],[1,6]]]\n[2,[[2,1]]]\n");
    job_commit(j);
    job_begin(j);
    assert_int_equal(job_values(j, 0, "[[2,1],[2,0]]"), 0);
    assert_int_equal(job_values(j, 1, "[[1,6.5]]"), 0);
    assert_int_equal(job_finish(j), 0);
    assert_string_equal(job_rows(j, 0), "[1,[[1,7],[1,6.5]]]\n[2,[[2,1],[2,1]]]\n");
}

static void a_function_brings_stored_values_into_their_present_form(void **state)
{
    struct job_world *j = *state;
    job_make(j, RUNNING "):to_stdout()");
    job_epoch(j, "[[1,5],[1,7],[2,1]]");
    j->version_before = 1;
    job_make(j, RUNNING ", {version = 2, migrate = function(v) return {v[1], v[2], 'new'} end})"
                        ":to_stdout()");
    job_begin(j);
    assert_int_equal(job_values(j, 0, "[[1,6]]"), 0);
    assert_int_equal(job_finish(j), 0);
    assert_string_equal(job_rows(j, 0), "[1,[[1,7,\"new\"],[1,6]]]\n");
}

static int damage(void *context, const struct key_item *item, struct error *e)
{
    (void)e;
    state_put(context, *item, (struct slice){"\x91\x91\x07", 3});
    return 0;
}

static void damage_is_found(void **state)
{
    struct job_world *j = *state;
    job_make(j, RUNNING "):to_stdout()");
    job_epoch(j, "[[1,5]]");
    struct store_batch *batch = store_batch_create();
    for (uint32_t shard = 0; shard < SHARD_COUNT; shard++) {
        struct state_place at = {j->store, 1, shard, .batch = batch};
        assert_int_equal(state_each(&at, state_area(AREA_PANE), damage, &at, &j->error), 0);
    }
    assert_int_equal(store_write(j->store, batch, false, &j->error), 0);
    store_batch_destroy(batch);
    job_begin(j);
    assert_int_equal(job_values(j, 0, "[[1,6]]"), 0);
    assert_int_equal(job_finish(j), MILL_ECORRUPT);
}

TEST_SUITE()
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, job_begin_test, job_end_test)
    const struct CMUnitTest tests[] = {
        TEST(parts_of_workers_and_of_the_store_become_one),
        TEST(a_function_brings_stored_values_into_their_present_form),
        TEST(damage_is_found),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
