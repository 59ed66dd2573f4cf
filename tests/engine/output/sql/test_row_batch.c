/* Goal: a row batch has the last row of each key, and finds the types of new columns. Method:
 * examples.
 */
#include "database_world.h"
#include "output/sql/row_batch.h"

static void the_last_row_of_a_key_counts(void **state)
{
    (void)state;
    struct columns c;
    columns_init(&c, SETTINGS(TEXT("key", "k")));
    assert_int_equal(columns_declare(&c, "", NULL), 0);
    struct row_batch s;
    row_batch_init(&s, &c, true);
    row_batch_add(&s, row_of("[1,{'n':1}]"));
    row_batch_add(&s, row_of("[2,null]"));
    row_batch_add(&s, row_of("['1',{'n':3}]"));
    row_batch_finish(&s);
    assert_int_equal(s.count, 2);
    assert_true(s.rows[0].deletes && row_batch_cell(&s.rows[1], 1)->num == 3);
    assert_true(c.items[0].type == COLUMN_STRING && c.items[1].type == COLUMN_NUMBER);
    row_batch_deinit(&s);
    columns_deinit(&c);
}

static void a_key_with_too_few_or_too_many_parts_is_refused(void **state)
{
    (void)state;
    struct columns c;
    columns_init(&c, SETTINGS(TEXT("key", "a\nb")));
    assert_int_equal(columns_declare(&c, "", NULL), 0);
    struct row_batch s;
    row_batch_init(&s, &c, true);
    row_batch_add(&s, row_of("[[1],1]"));
    row_batch_add(&s, row_of("[[1,2,3],1]"));
    row_batch_add(&s, row_of("[1,{'b':2}]"));
    assert_int_equal(s.misfits, 2);
    assert_null(s.rows[2].refusal);
    row_batch_deinit(&s);
    columns_deinit(&c);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_row_of_a_key_counts),
        cmocka_unit_test(a_key_with_too_few_or_too_many_parts_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
