/* Goal: a refresh gives rows only if they have changed. Method: a file of SQLite. */
#include "database_world.h"
#include "pipeline/script/side_query.h"
#include "pipeline/script/side_tables.h"

static const struct slice first_column = {"", 0};
static const struct side_shape by_first = {.key = {&first_column, 1}};

static void new_rows_come_after_a_change(void **state)
{
    struct database_world *d = *state;
    struct graph_side graph = {
        .label = "t", .shape = &by_first, .format.format = format_named("json")};
    graph.settings =
        *SETTINGS(TEXT("server", "sqlite"), TEXT("file", d->file), TEXT("query", "SELECT * FROM t"),
                  TIMEOUT(60000), {"refresh", SETTING_NUMBER, 1, NULL});
    struct side_query *q = NULL;
    struct side_result result;
    assert_sql(d, "CREATE TABLE t AS SELECT 1", "");
    assert_int_equal(side_query_open(&q, &graph, &result, &d->error), 0);
    buffer_deinit(&result.text);
    side_destroy(result.rows);
    for (int i = 0; i < 20; i++) {
        usleep(1000);
        assert_null(side_query_poll(q).rows);
    }
    assert_sql(d, "INSERT INTO t VALUES (5)", "");
    while ((result = side_query_poll(q)).rows == NULL) {
        usleep(1000);
    }
    assert_int_equal(mill_side_find_number(result.rows, 5), 2);
    side_destroy(result.rows);
    buffer_deinit(&result.text);
    side_query_close(q);
}

static void a_text_that_was_forgotten_is_made_of_the_rows(void **state)
{
    struct database_world *d = *state;
    struct graph_side side = {.path = "the query",
                              .label = "t",
                              .shape = &by_first,
                              .format.format = format_named("json")};
    side.settings =
        *SETTINGS(TEXT("server", "sqlite"), TEXT("file", d->file), TEXT("query", "SELECT * FROM t"),
                  TIMEOUT(60000), {"refresh", SETTING_NUMBER, 0, NULL});
    struct graph graph = {.sides = &side, .side_count = 1};
    struct side_tables *tables = NULL;
    struct slice text;
    assert_sql(d, "CREATE TABLE t AS SELECT 1 AS id UNION ALL VALUES (2), (1)", "");
    assert_int_equal(side_tables_open(&graph, NULL, &tables, &d->error), 0);
    assert_sql(d, "DROP TABLE t", "");
    side_tables_forget_texts(tables);
    assert_true(side_tables_text(tables, 0, &text));
    assert_true(slice_is(text, "{\"id\":1}\n{\"id\":2}\n{\"id\":1}\n"));
    side_tables_close(tables);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        DATABASE_TEST(new_rows_come_after_a_change),
        DATABASE_TEST(a_text_that_was_forgotten_is_made_of_the_rows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
