/* Goal: a key of running() with a ttl leaves nothing in the store when it is forgotten; a ttl may
 * come, change and go while the store has keys. Method: jobs epoch by epoch, a second each, whose
 * script changes in between; keys of the store are counted. What results are is in
 * tests/operators/windows. */
#include <stdio.h>

#include "base/bytes.h"
#include "job_world.h"
#include "operators/windows/idle_keys.h"
#include "pipeline/state/keys.h"

#define PAIRS "values:map_to_pair(function(v) return v, 1 end)"

static uint32_t count_stored(struct job_world *j)
{
    struct slice none = {"", 0};
    struct store_iterator *i = store_iterate(j->store, STORE_STATE, none, none);
    struct slice key;
    struct slice value;
    uint32_t count = 0;
    while (store_next(i, &key, &value, NULL) == 1) {
        bool says_that_all_are_right = key.size == STATE_KEY_HEADER_BYTES;
        count += says_that_all_are_right ? 0 : 1;
    }
    store_iterate_end(i);
    return count;
}

static void make(struct job_world *j, const char *running)
{
    char script[300];
    snprintf(script, sizeof script, PAIRS ":running%s:to_stdout()", running);
    job_make(j, script);
}

static void epochs(struct job_world *j, int count)
{
    for (int i = 0; i < count; i++) {
        job_epoch(j, "[]");
    }
}

static void leaves_nothing(struct job_world *j, const char *running, uint32_t entries)
{
    make(j, running);
    job_epoch(j, "[\"a\",\"a\",\"b\"]");
    assert_int_equal(count_stored(j), entries);
    job_epoch(j, "[\"b\"]");
    epochs(j, 2);
    assert_true(count_stored(j) > 0);
    epochs(j, 2);
    assert_int_equal(count_stored(j), 0);
}

static void a_forgotten_key_leaves_nothing_in_the_store(void **state)
{
    leaves_nothing(*state, "{ttl = '2s'}:sum()", 2 * 2);
}

static void not_even_its_elements(void **state)
{
    leaves_nothing(*state, "{ttl = '2s'}:list()", 2 + 2 * 2);
    leaves_nothing(*state, "{ttl = '2s'}:distinct()", 2 + 2 * 2);
}

static void keys_that_are_there_when_a_ttl_comes_count_as_used_now(void **state)
{
    struct job_world *j = *state;
    make(j, "():count()");
    job_epoch(j, "[\"a\",\"b\"]");
    epochs(j, 5);
    make(j, "{ttl = '2s'}:count()");
    job_epoch(j, "[]");
    epochs(j, 1);
    job_epoch(j, "[\"a\"]");
    assert_string_equal(job_rows(j, 0), "[\"a\",2]\n");
    epochs(j, 1);
    job_epoch(j, "[\"b\"]");
    assert_string_equal(job_rows(j, 0), "[\"b\",1]\n");
}

static void times_from_before_a_break_without_a_ttl_do_not_count(void **state)
{
    struct job_world *j = *state;
    make(j, "{ttl = '3s'}:count()");
    job_epoch(j, "[\"a\",\"b\"]");
    make(j, "():count()");
    epochs(j, 5);
    job_epoch(j, "[\"a\"]");
    make(j, "{ttl = '3s'}:count()");
    job_epoch(j, "[\"b\"]");
    assert_string_equal(job_rows(j, 0), "[\"b\",2]\n");
    job_epoch(j, "[\"a\"]");
    assert_string_equal(job_rows(j, 0), "[\"a\",3]\n");
    epochs(j, 5);
    assert_int_equal(count_stored(j), 0);
}

static void another_ttl_counts_at_once(void **state)
{
    struct job_world *j = *state;
    make(j, "{ttl = '1h'}:count()");
    job_epoch(j, "[\"a\",\"b\"]");
    epochs(j, 5);
    make(j, "{ttl = '2s'}:count()");
    job_epoch(j, "[\"a\"]");
    assert_string_equal(job_rows(j, 0), "[\"a\",1]\n");
    assert_int_equal(count_stored(j), 2);
}

static void it_rests_until_a_key_is_due(void **state)
{
    struct job_world *j = *state;
    make(j, "{ttl = '2s'}:count()");
    job_epoch(j, "[\"a\"]");
    struct stage_task t = {.operator_number = 1, .store = j->store, .idle_ms = 3000};
    assert_true(idle_keys_none_due(&j->graph.stages[0], &t));
    t.idle_ms = 3001;
    assert_false(idle_keys_none_due(&j->graph.stages[0], &t));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_forgotten_key_leaves_nothing_in_the_store, job_begin_test,
                                        job_end_test),
        cmocka_unit_test_setup_teardown(not_even_its_elements, job_begin_test, job_end_test),
        cmocka_unit_test_setup_teardown(keys_that_are_there_when_a_ttl_comes_count_as_used_now,
                                        job_begin_test, job_end_test),
        cmocka_unit_test_setup_teardown(times_from_before_a_break_without_a_ttl_do_not_count,
                                        job_begin_test, job_end_test),
        cmocka_unit_test_setup_teardown(another_ttl_counts_at_once, job_begin_test, job_end_test),
        cmocka_unit_test_setup_teardown(it_rests_until_a_key_is_due, job_begin_test, job_end_test),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
