/* Goal: a session that grows costs what its batches bring; it gives all its values, also after it
 * has merged with others or got another format, and leaves nothing. Method: epochs with runs of
 * values; the bytes that the store reads and writes are counted. */
#include <stdio.h>
#include <string.h>

#include "store_work.h"

enum { EACH = 200 };

#define LIST ":map_values(function(l) for i = 2, #l do assert(l[i - 1] < l[i]) end return #l end)"

static const char *const aggregates[] = {
    "distinct()",
    "summarize{n = mill.distinct()}:map_values(function(r) return r.n end)",
    ("list()" LIST),
};

/* A record [time, value] stands for EACH records from this time and value on. */
static void make(struct job_world *j, const char *options, const char *aggregate)
{
    char script[900];
    snprintf(script, sizeof script,
             "values:flat_map(function(v, emit) for i = 0, %d do emit{v[1] + i, v[2] + i} end end)"
             ":event_time(function(v) return v[1] end)"
             ":map_to_pair(function(v) return 'k', v[2] end):session('1s', {%s}):%s"
             "%s:to_stdout()",
             EACH - 1, options, aggregate, *options == '\0' ? ":values()" : "");
    job_make(j, script);
}

static size_t add(struct job_world *j, uint32_t time, uint32_t value)
{
    char json[40];
    snprintf(json, sizeof json, "[[%u,%u]]", time, value);
    return store_work_of_epoch(j, json);
}

static void expect_at_end(struct job_world *j, const char *rows)
{
    j->watermark_ms = WATERMARK_END;
    job_epoch(j, "[]");
    assert_string_equal(job_rows(j, 0), rows);
    assert_string_equal(job_letters(j), "");
    assert_int_equal(store_work_entries(j, NULL), 0);
    j->before_ms = j->watermark_ms = 0;
}

static void a_batch_costs_what_it_brings(void **state)
{
    struct job_world *j = *state;
    j->watermark_ms = 0;
    for (size_t a = 0; a < sizeof aggregates / sizeof *aggregates; a++) {
        size_t work = 0;
        make(j, "", aggregates[a]);
        for (uint32_t i = 0; i < 100; i++) {
            work += add(j, i * EACH, i * EACH);
        }
        assert_in_range(work, 1, 100 * EACH * 120);
        expect_at_end(j, "20000\n");
    }
}

static void values_that_come_again_do_not_fill_the_store(void **state)
{
    struct job_world *j = *state;
    j->watermark_ms = 0;
    for (size_t a = 0; a < 2; a++) {
        make(j, "", aggregates[a]);
        for (uint32_t i = 0; i < 60; i++) {
            size_t bytes = 0;
            add(j, i * EACH, i % 3 * EACH);
            store_work_entries(j, &bytes);
            assert_in_range(bytes, 1, 45 * KIB);
        }
        expect_at_end(j, "600\n");
    }
}

/* The first two sessions merge. The third one keeps its own parts. */
static void sessions_that_merge_have_the_parts_of_both(void **state)
{
    struct job_world *j = *state;
    static const uint32_t times[] = {4000, 1200, 9000, 4200, 1000, 9200, 3000, 2000, 500};
    j->watermark_ms = 0;
    for (size_t a = 0; a < sizeof aggregates / sizeof *aggregates; a++) {
        make(j, "", aggregates[a]);
        for (size_t i = 0; i < sizeof times / sizeof *times; i++) {
            add(j, times[i], times[i]);
        }
        j->watermark_ms = 6000;
        job_epoch(j, "[]");
        assert_string_equal(job_rows(j, 0), "1400\n");
        expect_at_end(j, "400\n");
    }
}

static void a_session_that_is_corrected_has_its_parts(void **state)
{
    struct job_world *j = *state;
    j->watermark_ms = 0;
    make(j, "correct_for = '1h'", aggregates[0]);
    add(j, 1000, 0);
    add(j, 1200, 200);
    j->watermark_ms = 3000;
    job_epoch(j, "[]");
    assert_non_null(strstr(job_rows(j, 0), "[\"k\",400,"));
    add(j, 2000, 300);
    add(j, 2200, 500);
    j->watermark_ms = 5000;
    job_epoch(j, "[]");
    assert_non_null(strstr(job_rows(j, 0), "[\"k\",700,"));
}

static void parts_get_another_format_with_their_session(void **state)
{
    struct job_world *j = *state;
    j->watermark_ms = 0;
    make(j, "", "list()" LIST);
    add(j, 0, 1000);
    add(j, EACH, 1000 + EACH);
    j->version_before = 1;
    j->migration = (struct stage_migration){.max = UINT64_MAX, .script = 1};
    make(j, "", "list{version = 2, migrate = function(v) return v - 1000 end}" LIST);
    job_epoch(j, "[]");
    j->version_before = 0;
    j->migration = (struct stage_migration){0};
    make(j, "", "list{version = 2}" LIST);
    add(j, 2 * EACH, 2 * EACH);
    j->watermark_ms = WATERMARK_END;
    job_epoch(j, "[]");
    assert_string_equal(job_rows(j, 0), "600\n");
}

static void an_aggregate_that_comes_back_begins_anew(void **state)
{
    struct job_world *j = *state;
    j->watermark_ms = 0;
    make(j, "", aggregates[1]);
    add(j, 0, 0);
    make(j, "", "summarize{other = mill.count()}");
    add(j, EACH, EACH);
    make(j, "", aggregates[1]);
    add(j, 2 * EACH, 2 * EACH);
    expect_at_end(j, "200\n");
}

TEST_SUITE()
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, job_begin_test, job_end_test)
    const struct CMUnitTest tests[] = {
        TEST(a_batch_costs_what_it_brings),
        TEST(values_that_come_again_do_not_fill_the_store),
        TEST(sessions_that_merge_have_the_parts_of_both),
        TEST(a_session_that_is_corrected_has_its_parts),
        TEST(parts_get_another_format_with_their_session),
        TEST(an_aggregate_that_comes_back_begins_anew),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
