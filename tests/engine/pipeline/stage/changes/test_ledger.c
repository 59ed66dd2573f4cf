/* Goal: a ledger takes back exactly what a row gave, also after its functions have changed or
 * failed, and keeps an entry only for rows that gave something. Method: jobs with a store in
 * memory. operators/changes/test_graphs.py compares random graphs with SQLite. */
#include "base/text.h"
#include "job_world.h"
#include "pipeline/stage/changes/ledger_note.h"

enum { TOTAL_OPERATOR = 2 };

/* The input is [key, value], or [key] to delete it. @param body  of a function of x and emit */
static void make_total(struct job_world *j, const char *body)
{
    OWNED char *script =
        text_format("values:map_to_pair(function(r) return r[1], r[2] or mill.null end):latest()"
                    ":values():flat_map(function(x, emit) %s end)"
                    ":key_by(function() return 'all' end):running():sum():to_stdout()",
                    body);
    job_make_with(j, "", script, 2);
}

static void assert_total(struct job_world *j, const char *input, const char *rows, uint64_t entries)
{
    job_epoch(j, input);
    assert_string_equal(job_rows(j, 0), rows);
    struct ledger_note sum = ledgers_measure(j->store, TOTAL_OPERATOR, SHARDS_ALL);
    assert_int_equal(sum.entries, entries);
    assert_int_equal(sum.bytes > 0, entries > 0);
}

static void all_that_a_row_gave_is_taken_back(void **state)
{
    make_total(*state, "for i = 1, x do emit(i) end");
    assert_total(*state, "[[1, 300], [2, 2], [3, 0]]", "[\"all\",45153]\n", 2);
    assert_total(*state, "[[1, 300]]", "", 2);
    assert_total(*state, "[[1, 3], [2, 0]]", "[\"all\",6]\n", 1);
    assert_total(*state, "[[1], [4]]", "[\"all\",null]\n", 0);
}

static void a_changed_function_gets_all_rows_again(void **state)
{
    make_total(*state, "if x < 50 then emit(x) end");
    assert_total(*state, "[[1, 1], [2, 20], [3, 300]]", "[\"all\",21]\n", 2);
    make_total(*state, "if x > 10 then emit(2 * x) end");
    assert_total(*state, "[[2], [4, 4000]]", "[\"all\",8600]\n", 2);
}

static void a_version_for_which_a_function_fails_gives_nothing(void **state)
{
    make_total(*state, "assert(x > 0) emit(x)");
    assert_total(*state, "[[1, 1], [2, 20]]", "[\"all\",21]\n", 2);
    assert_total(*state, "[[1, -1], [2, 30]]", "[\"all\",30]\n", 1);
    assert_total(*state, "[[1, 2]]", "[\"all\",32]\n", 2);
}

static void an_unchanged_row_stands_if_a_new_function_fails(void **state)
{
    make_total(*state, "emit(x)");
    assert_total(*state, "[[1, 1], [2, 20]]", "[\"all\",21]\n", 2);
    make_total(*state, "assert(x > 1) emit(2 * x)");
    assert_total(*state, "[[3, 300]]", "[\"all\",641]\n", 3);
}

#define LEDGER_TEST(f) cmocka_unit_test_setup_teardown(f, job_begin_test, job_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        LEDGER_TEST(all_that_a_row_gave_is_taken_back),
        LEDGER_TEST(a_changed_function_gets_all_rows_again),
        LEDGER_TEST(a_version_for_which_a_function_fails_gives_nothing),
        LEDGER_TEST(an_unchanged_row_stands_if_a_new_function_fails),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
