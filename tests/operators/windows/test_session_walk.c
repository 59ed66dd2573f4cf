/* Goal: a key may have any number of open sessions, and an epoch reads and writes about as many as
 * it touches or closes. Method: epochs against a table of the records at each time; the bytes that
 * the store reads and writes are counted. */
#include <stdio.h>
#include <string.h>

#include "store_work.h"

enum { TIMES = 400000, GAP = 10, BATCH = 40 };

/* A record [time, n] stands for n records, 40 ms apart. */
static void make(struct job_world *j, const char *value, const char *aggregate)
{
    char script[900];
    snprintf(script, sizeof script,
             "values:flat_map(function(v, emit) for i = 0, v[2] - 1 do emit(v[1] + i * 40) end end)"
             ":event_time(function(t) return t end):map_to_pair(function(t) return 'k', %s end)"
             ":session('10ms'):%s:map(function(_, n, w) return {w.start_ms, w.end_ms, n} end)"
             ":to_stdout()",
             value, aggregate);
    j->watermark_ms = j->before_ms = 0;
    job_make(j, script);
}

/* Check the rows of the last epoch, and clear their records. @return how many rows it has */
static uint32_t expect_closed(struct job_world *j, uint8_t *records)
{
    OWNED_BUFFER rows = {.max = 16 * MIB};
    uint32_t closed = 0;
    for (int first = 0; first < TIMES && first < j->watermark_ms; first++) {
        int last = first;
        int count = 0;
        for (int t = first; records[first] > 0 && t <= last + GAP && t < TIMES; t++) {
            count += records[t];
            last = records[t] > 0 ? t : last;
        }
        if (count > 0 && last + GAP <= j->watermark_ms) {
            assert_int_equal(buffer_printf(&rows, "[%d,%d,%d]\n", first, last + GAP, count), 0);
            memset(records + first, 0, (size_t)(last - first) + 1);
            closed++;
        }
        first = last;
    }
    assert_int_equal(buffer_append_byte(&rows, 0), 0);
    assert_string_equal(job_rows(j, 0), rows.data);
    return closed;
}

static void expect_at_end(struct job_world *j, uint8_t *records)
{
    j->watermark_ms = WATERMARK_END;
    job_epoch(j, "[]");
    expect_closed(j, records);
    assert_int_equal(store_work_entries(j, NULL), 0);
}

/* Open sessions in one epoch. @return the records at each time, which the caller owns */
static uint8_t *open_sessions(struct job_world *j, size_t count)
{
    char json[40];
    uint8_t *records = memory_zero(TIMES, 1);
    for (size_t i = 0; i < count; i++) {
        records[i * 40] = 1;
    }
    snprintf(json, sizeof json, "[[0,%zu]]", count);
    job_epoch(j, json);
    return records;
}

/* The records come in order, anywhere, or so close together that many sessions merge. */
static void an_epoch_costs_what_it_touches(void **state)
{
    struct job_world *j = *state;
    struct chance c = {5};
    static const uint32_t spreads[] = {0, 360000, 6000};
    for (size_t s = 0; s < sizeof spreads / sizeof *spreads; s++) {
        make(j, "1", "count()");
        OWNED uint8_t *records = open_sessions(j, 9000);
        for (uint32_t i = 0; i < 60; i++) {
            OWNED_BUFFER json = {.max = MIB};
            for (uint32_t n = 0; n < BATCH; n++) {
                uint32_t t = spreads[s] == 0
                                 ? 360000 + (i * BATCH + n) * 15
                                 : (uint32_t)j->before_ms + chance_below(&c, spreads[s]);
                records[t]++;
                assert_int_equal(buffer_printf(&json, "%c[%u,1]", n == 0 ? '[' : ',', t), 0);
            }
            assert_int_equal(buffer_append(&json, "]", 2), 0);
            j->watermark_ms += i < 20 ? 0 : chance_below(&c, 800);
            size_t work = store_work_of_epoch(j, json.data);
            assert_in_range(work, 1, 5 * KIB + (BATCH * 600 + expect_closed(j, records) * 100));
        }
        expect_at_end(j, records);
    }
}

static void a_batch_may_bring_a_key_more_than_a_group_holds(void **state)
{
    struct job_world *j = *state;
    make(j, "('x'):rep(2 ^ 20)",
         "reduce(function(a, b) return a .. b end):map_values(function(s) return #s / 2 ^ 20 end)");
    OWNED uint8_t *records = open_sessions(j, LIMIT_GROUP_BYTES_MAX / MIB + 2);
    expect_at_end(j, records);
}

static void a_session_whose_function_fails_closes_later(void **state)
{
    struct job_world *j = *state;
    make(j, "t % 40 == 0 and 1 or 0", "reduce(function(a, b) assert(b > 0) return a + b end)");
    OWNED uint8_t *records = open_sessions(j, 500);
    j->watermark_ms = 12000;
    job_epoch(j, "[[8001,1]]");
    assert_non_null(strstr(job_letters(j), "assertion failed"));
    records[8000] = 0;
    expect_closed(j, records);
    records[8000] = 1;
    job_epoch(j, "[]");
    assert_int_equal(expect_closed(j, records), 1);
    expect_at_end(j, records);
}

static void a_key_with_few_sessions_again_has_no_items(void **state)
{
    struct job_world *j = *state;
    make(j, "1", "count()");
    OWNED uint8_t *records = open_sessions(j, 501);
    j->watermark_ms = 20000;
    job_epoch(j, "[[20001,1]]");
    records[20001] = 1;
    expect_closed(j, records);
    assert_int_equal(store_work_entries(j, NULL), 2); /* the value and its deadline */
    expect_at_end(j, records);
}

static void a_migration_reaches_all_sessions_in_steps(void **state)
{
    struct job_world *j = *state;
    make(j, "-1", "reduce(function(a, b) return a + b end)");
    OWNED uint8_t *records = open_sessions(j, 2000);
    j->version_before = 1;
    j->migration = (struct stage_migration){.max = 100, .script = 1};
    make(j, "1", "reduce(function(a, b) return a + b end, {version = 2, migrate = math.abs})");
    for (int i = 0; i < 22; i++) {
        assert_in_range(store_work_of_epoch(j, "[[40005,1]]"), 1, 30 * KIB);
        records[40005]++;
    }
    j->version_before = 0;
    j->migration = (struct stage_migration){0};
    make(j, "1", "reduce(function(a, b) return a + b end, {version = 2})");
    j->watermark_ms = WATERMARK_END;
    job_epoch(j, "[]");
    expect_closed(j, records);
}

TEST_SUITE()
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, job_begin_test, job_end_test)
    const struct CMUnitTest tests[] = {
        TEST(an_epoch_costs_what_it_touches),
        TEST(a_batch_may_bring_a_key_more_than_a_group_holds),
        TEST(a_session_whose_function_fails_closes_later),
        TEST(a_key_with_few_sessions_again_has_no_items),
        TEST(a_migration_reaches_all_sessions_in_steps),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
