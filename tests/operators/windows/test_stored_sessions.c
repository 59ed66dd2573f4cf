/* Goal: a key's open sessions are read back as they were added, and its entry by time moves only
 * when it must. Method: keys are written by hand, and the changes committed to a store in memory.
 */
#include <string.h>

#include "job_world.h"
#include "operators/windows/stored_sessions.h"
#include "pipeline/stage/shard.h"
#include "pipeline/state/keys.h"

static const char script[] = "values:event_time(function(v) return v end)"
                             ":map_to_pair(function(v) return v, v end):session('10ms'):count()"
                             ":to_stdout()";
static const struct slice key = {"\x20k", 2};
static const struct mill_cell one = {.kind = MILL_NUMBER, .len = 1, .num = 1};

/* Write sessions that begin at these times, the last 0, in an epoch of its own.
 * @return the time of the key's entry then; 0: it has none */
static uint64_t write_sessions(struct job_world *j, const int64_t *firsts, uint64_t indexed,
                               int64_t watermark_ms)
{
    job_begin(j);
    struct stage_task task = {
        .operator_number = 1, .store = j->store, .delta = &j->delta, .watermark_ms = watermark_ms};
    struct stage_chunk c = {.h = j->hosts[0], .task = &task, .stage = &j->graph.stages[0]};
    struct session_writer o;
    struct session_key k = {key, .stored = {.exists = indexed > 0, .indexed_ms = indexed}};
    session_writer_init(&o, &c, 1);
    for (; *firsts != 0; firsts++) {
        struct window_span span = {*firsts, *firsts + 3};
        assert_int_equal(session_writer_add(&o, &k, &span, &one, &(struct session_parts){0}, NULL),
                         0);
    }
    assert_int_equal(session_writer_end_key(&o, &k, NULL), 0);
    session_writer_deinit(&o);
    job_commit(j);
    uint64_t time_ms = 1;
    while (time_ms < 1000 &&
           !state_values_are_due(&task, &sessions_value_type, time_ms + 1, NULL)) {
        time_ms++;
    }
    return time_ms < 1000 ? time_ms : 0;
}

static void the_entry_moves_only_when_it_must(void **state)
{
    struct job_world *j = *state;
    job_make(j, script);
    assert_int_equal(write_sessions(j, (int64_t[]){20, 50, 0}, 0, 15), 33);
    assert_int_equal(write_sessions(j, (int64_t[]){22, 50, 0}, 33, 16), 33); /* it has grown */
    assert_int_equal(write_sessions(j, (int64_t[]){15, 50, 0}, 33, 17), 28);
    assert_int_equal(write_sessions(j, (int64_t[]){0}, 28, 20), 0);
}

static void sessions_are_counted(void **state)
{
    struct job_world *j = *state;
    job_make(j, script);
    struct stage_task task = {.operator_number = 1, .store = j->store};
    assert_int_equal(stored_sessions_count_open(&j->graph.stages[0], &task), 0);
    write_sessions(j, (int64_t[]){20, 50, 90, 0}, 0, 15);
    assert_int_equal(stored_sessions_count_open(&j->graph.stages[0], &task), 3);
}

static void a_value_is_read_back(void **state)
{
    struct job_world *j = *state;
    job_make(j, script);
    write_sessions(j, (int64_t[]){20, 50, 0}, 0, 15);
    struct store_iterator *i =
        store_iterate(j->store, STORE_STATE, (struct slice){"", 0}, (struct slice){"", 0});
    struct slice at;
    struct slice value;
    struct reader in;
    struct stored_session s;
    assert_int_equal(store_next(i, &at, &value, NULL), 1);
    reader_init(&in, value.data, value.size);
    assert_int_equal(reader_u64(&in), 33);
    assert_true(stored_sessions_next(&in, &s) && s.span.first_ms == 20 && s.part.size > 0);
    assert_true(stored_sessions_next(&in, &s) && s.span.last_ms == 53);
    assert_false(stored_sessions_next(&in, &s) || in.failed);
    reader_init(&in, value.data, value.size - 1);
    reader_u64(&in);
    assert_true(stored_sessions_next(&in, &s));
    assert_true(!stored_sessions_next(&in, &s) && in.failed);
    store_iterate_end(i);
}

/* Releases up to 0.4.0 had all sessions of a key in its value. */
static void a_long_value_is_split_when_its_key_runs(void **state)
{
    struct job_world *j = *state;
    job_make(j, script);
    write_sessions(j, (int64_t[]){20, 0}, 0, 15);
    struct stage_task task = {.operator_number = 1, .store = j->store, .delta = &j->delta};
    struct key_item item = key_item_at(AREA_VALUE, 0, key);
    OWNED_BUFFER value = {.max = MIB};
    OWNED_BUFFER all = {.max = MIB};
    assert_int_equal(state_get(STATE_OF(&task), item, &value, NULL), 1);
    struct slice part = slice_after(buffer_slice(&value), 3 * sizeof(uint64_t));
    assert_int_equal(bytes_add_u64(&all, 33), 0);
    for (uint64_t n = 1; n <= 3000; n++) {
        assert_int_equal(bytes_add_u64(&all, n * 20), 0);
        assert_int_equal(bytes_add_u64(&all, n * 20 + 3), 0);
        assert_int_equal(buffer_append(&all, part.data, part.size), 0);
    }
    job_begin(j);
    state_put(STATE_OF(&task), item, buffer_slice(&all));
    job_commit(j);
    j->watermark_ms = 33;
    job_epoch(j, "[]");
    assert_int_equal(stored_sessions_count_open(&j->graph.stages[0], &task), 2999);
    assert_int_equal(state_get(STATE_OF(&task), item, &value, NULL), 1);
    assert_in_range(value.size, 1, 2 * KIB);
    j->watermark_ms = 60000;
    job_epoch(j, "[]");
    j->watermark_ms = WATERMARK_END;
    job_epoch(j, "[]");
    assert_string_equal(job_rows(j, 0), "[\"k\",1,{\"start_ms\":60000,\"end_ms\":60013}]\n");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, job_begin_test, job_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(the_entry_moves_only_when_it_must),
        TEST(sessions_are_counted),
        TEST(a_value_is_read_back),
        TEST(a_long_value_is_split_when_its_key_runs),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
