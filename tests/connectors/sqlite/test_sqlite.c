/* Goal: locks and refused rows are told apart. Method: two connections to a file. */
#include "base/clock.h"
#include "database_world.h"
#include "pipeline/client/lookup/query_ops.h"

extern const struct query_ops query_sqlite;

static void a_lock_is_worth_waiting_for(void **state)
{
    struct database_world *d = *state;
    struct sqlite *other = NULL;
    assert_sql(d, "BEGIN IMMEDIATE", "");
    assert_int_equal(
        sqlite_open(&other, SETTINGS(TEXT("file", d->file), TIMEOUT(20)), NULL, &d->error), 0);
    assert_int_equal(sqlite_run(other, "BEGIN IMMEDIATE", NULL, 0, NULL, &d->error), MILL_EDOWN);
    sqlite_close(other);
}

/* As when two outputs open one new file, and the other is a step ahead. */
static void opening_a_new_file_waits_for_another_writer(void **state)
{
    struct database_world *d = *state;
    struct sqlite *other = NULL;
    OWNED char *file = text_format("%s.new", d->file);
    OWNED char *attach = text_format("ATTACH '%s' AS new", file);
    assert_sql(d, attach, "");
    assert_sql(d, "BEGIN IMMEDIATE", "");
    int64_t since_us = clock_elapsed_us();
    assert_int_equal(
        sqlite_open(&other, SETTINGS(TEXT("file", file), TIMEOUT(300)), NULL, &d->error),
        MILL_EDOWN);
    assert_true(clock_elapsed_us() - since_us >= 300000);
    assert_non_null(strstr(d->error.message, "database is locked"));
    sqlite_close(other);
}

static void a_row_that_ends_the_transaction_is_not_just_refused(void **state)
{
    struct database_world *d = *state;
    struct sqlite3_stmt *s = NULL;
    assert_sql(d, "CREATE TABLE t (a NOT NULL ON CONFLICT ROLLBACK)", "");
    assert_sql(d, "BEGIN", "");
    assert_int_equal(sqlite_prepare(d->client, "INSERT INTO t VALUES (NULL)", &s, &d->error), 0);
    assert_int_equal(sqlite_execute(d->client, s, &d->error), MILL_EIO);
    sqlite_forget(s);
}

static void an_endless_query_ends_at_the_limit(void **state)
{
    struct database_world *d = *state;
    const char *query = "WITH r(n) AS (SELECT 1 UNION ALL SELECT n FROM r) SELECT n FROM r";
    OWNED_BUFFER lines = {.max = 100};
    assert_int_equal(
        query_sqlite.read(SETTINGS(TEXT("file", d->file), TEXT("query", query), TIMEOUT(60000)),
                          NULL, &lines, &d->error),
        MILL_ELIMIT);
}

static void a_library_that_is_too_old_is_named(void **state)
{
    (void)state;
    struct error e;
    assert_int_equal(sqlite_check_version(3038000, &e), 0);
    assert_int_equal(sqlite_check_version(3037002, &e), MILL_EINVAL);
    assert_non_null(strstr(e.message, "has SQLite 3.37,"));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        DATABASE_TEST(a_lock_is_worth_waiting_for),
        DATABASE_TEST(opening_a_new_file_waits_for_another_writer),
        DATABASE_TEST(a_row_that_ends_the_transaction_is_not_just_refused),
        DATABASE_TEST(an_endless_query_ends_at_the_limit),
        cmocka_unit_test(a_library_that_is_too_old_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
