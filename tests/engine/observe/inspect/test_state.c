/* Goal: the state of a key is found by its value, whatever its type; others come in the store's
 * order, at most as many as wanted; windows have none to show.
 * Method: a job with two operators that have state, asked as a client does. */
#include "inspect_world.h"
#include "observe/inspect/state.h"
#include "pipeline/data/pack.h"

#define PAIRS                                                                                      \
    "job:text_file_stream('FOLDER/in'):map_to_pair(function(l) return tonumber(l) or l, 1 end)"

static struct buffer answer;

/* @param field  key or after
 * @param key    JSON; NULL: the first ones */
static int look_by(struct run *x, const char *name, const char *field, const char *key,
                   double limit)
{
    struct buffer request;
    struct buffer value;
    buffer_init(&request, 1000);
    mill_pack_map(&request, key == NULL ? 2 : 3);
    pack_text(&request, "operator", name);
    pack_number(&request, "limit", limit);
    if (key != NULL) {
        job_msgpack(key, &value);
        pack_name(&request, field);
        assert_int_equal(buffer_append(&request, value.data, value.size), 0);
        buffer_deinit(&value);
    }
    buffer_clear(&answer);
    int rc = inspect_state(&x->runner.now->job, SHARDS_ALL,
                           (struct slice){request.data, request.size}, &answer, &x->error);
    buffer_deinit(&request);
    return rc;
}

static int look(struct run *x, const char *name, const char *key, double limit)
{
    return look_by(x, name, "key", key, limit);
}

static uint32_t count_of(void)
{
    uint32_t count = 0;
    assert_true(msgpack_array_header(answer.data, answer.size, &count) > 0);
    return count;
}

/* One after the other, each by the key before it. */
static void check_all_follow_each_other(struct run *x)
{
    char all[200] = "";
    char one_by_one[200] = "";
    char key[50];
    assert_int_equal(look(x, "seen", NULL, 10), 0);
    struct slice list = {answer.data, answer.size};
    for (uint32_t i = 0; i < 3; i++) {
        strcat(all, looking_at(list, i, "key"));
    }
    assert_int_equal(look(x, "seen", NULL, 1), 0);
    for (uint32_t i = 0; count_of() == 1; i++) {
        list = (struct slice){answer.data, answer.size};
        snprintf(key, sizeof key, "%s", looking_at(list, 0, "key"));
        strcat(one_by_one, key);
        assert_true(i < 3);
        assert_int_equal(look_by(x, "seen", "after", key, 1), 0);
    }
    assert_string_equal(one_by_one, all);
}

static void states_are_found_by_key(void **state)
{
    struct run *x = *state;
    buffer_init(&answer, 1000000);
    run_write(x, "in/a", "ann\n5\nann\nbob\n");
    looking_step(x, true,
                 "local s = " PAIRS "\n"
                 "s:update_state_by_key(function(vs, old) return #vs end):named('total')"
                 ":to_files('FOLDER/out')\n"
                 "s:map_with_state(function(k, v, s) s:update(k) end):named('seen')"
                 ":to_stdout()");
    assert_int_equal(look(x, "total", "\"ann\"", 10), 0);
    assert_int_equal(count_of(), 1);
    struct slice list = {answer.data, answer.size};
    assert_string_equal(looking_at(list, 0, "key"), "\"ann\"");
    assert_string_equal(looking_at(list, 0, "value"), "2");
    assert_int_equal(look(x, "seen", "5", 10), 0);
    list = (struct slice){answer.data, answer.size};
    assert_string_equal(looking_at(list, 0, "value"), "5");
    assert_int_equal(look(x, "seen", "[1,\"x\",true]", 10), 0);
    assert_int_equal(count_of(), 0);
    assert_int_equal(look(x, "seen", NULL, 2), 0);
    assert_int_equal(count_of(), 2);
    assert_int_equal(look(x, "seen", NULL, 10), 0);
    assert_int_equal(count_of(), 3);
    check_all_follow_each_other(x);
    assert_int_equal(look(x, "", NULL, 10), MILL_EINVAL);
    assert_non_null(strstr(x->error.message, "total, seen"));
    assert_int_equal(look(x, "seen", "null", 10), MILL_EINVAL);
    buffer_deinit(&answer);
}

/* The route /state has no answer of its own to take a bound from. */
static void a_look_at_a_hot_key_of_a_join_stops_at_the_size_of_an_answer(void **state)
{
    struct run *x = *state;
    run_write(x, "in/a", "1\n2\n3\n4\n5\n6\n7\n8\n9\n");
    looking_step(x, false,
                 "local s = job:text_file_stream('FOLDER/in')"
                 ":event_time(function(l) return tonumber(l) end, { unit = 'ms' })"
                 ":map_to_pair(function(l) return 1, l:rep(2000000) end)\n"
                 "s:join(s:filter(function() return false end), { within = '1h' })"
                 ":to_files('FOLDER/out')");
    const struct job *job = &x->runner.now->job;
    struct state_look l;
    struct key_state k;
    assert_int_equal(state_look_open(&l, job->data->store, &job->identities, slice_of(""), NULL),
                     0);
    assert_int_equal(key_reader_next(&l.reader, &k, NULL), 1);
    assert_int_equal(state_look_show(&l, &k, NULL), MILL_ELIMIT);
    state_look_close(&l);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(states_are_found_by_key, run_begin_test, run_end_test),
        cmocka_unit_test_setup_teardown(
            a_look_at_a_hot_key_of_a_join_stops_at_the_size_of_an_answer, run_begin_test,
            run_end_test),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
