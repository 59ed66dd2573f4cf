/* Goal: a key's open sessions are read back as they were added, and its entry by time moves only
 * when it must. Method: keys are written by hand, and the changes committed to a store in memory.
 */
#include <string.h>

#include "job_world.h"
#include "operators/windows/open_sessions.h"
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
    struct open_sessions o;
    open_sessions_init(&o, &c, 1);
    for (; *firsts != 0; firsts++) {
        struct window_span span = {*firsts, *firsts + 3};
        assert_int_equal(open_sessions_add(&o, &span, &one, &(struct session_parts){0}, NULL), 0);
    }
    open_sessions_write(&o, key,
                        &(struct stored_value){.exists = indexed > 0, .indexed_ms = indexed});
    open_sessions_deinit(&o);
    job_commit(j);
    uint64_t time_ms = 1;
    while (time_ms < 1000 && !state_values_are_due(&task, &open_sessions_type, time_ms + 1, NULL)) {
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
    assert_int_equal(open_sessions_count(&j->graph.stages[0], &task), 0);
    write_sessions(j, (int64_t[]){20, 50, 90, 0}, 0, 15);
    assert_int_equal(open_sessions_count(&j->graph.stages[0], &task), 3);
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
    struct window_span span;
    struct slice part;
    struct session_parts parts;
    assert_int_equal(store_next(i, &at, &value, NULL), 1);
    reader_init(&in, value.data, value.size);
    assert_int_equal(reader_u64(&in), 33);
    assert_true(open_sessions_next(&in, &span, &part, &parts) && span.first_ms == 20 &&
                part.size > 0);
    assert_true(open_sessions_next(&in, &span, &part, &parts) && span.last_ms == 53);
    assert_false(open_sessions_next(&in, &span, &part, &parts) || in.failed);
    reader_init(&in, value.data, value.size - 1);
    reader_u64(&in);
    assert_true(open_sessions_next(&in, &span, &part, &parts));
    assert_true(!open_sessions_next(&in, &span, &part, &parts) && in.failed);
    store_iterate_end(i);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, job_begin_test, job_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(the_entry_moves_only_when_it_must),
        TEST(sessions_are_counted),
        TEST(a_value_is_read_back),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
