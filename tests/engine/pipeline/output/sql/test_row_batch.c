/* Goal: a row batch has the last row of each key, and finds the types of new columns. Method:
 * examples.
 */
#include "database_world.h"
#include "pipeline/output/sql/row_batch.h"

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

static void a_key_with_too_few_or_too_many_elements_is_refused(void **state)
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

/* A pair as Kafka gives it: its key is a record, and so is its value, unless that is NULL. */
static void add_message(struct row_batch *s, const char *key, const char *value)
{
    OWNED char *tail = value == NULL ? memory_text("\xc0")
                                     : text_format("\xc7%c\x01%s", (int)strlen(value), value);
    OWNED char *row = text_format("\x92\xc7%c\x01%s%s", (int)strlen(key), key, tail);
    row_batch_add(s, (struct slice){row, strlen(row)});
}

static void a_key_that_is_an_object_goes_field_by_field(void **state)
{
    (void)state;
    struct columns c;
    columns_init(&c, SETTINGS(TEXT("key", "a\nb")));
    assert_int_equal(columns_declare(&c, "", NULL), 0);
    struct row_batch s;
    row_batch_init(&s, &c, true);
    s.keeps_digits = true;
    add_message(&s, "{\"a\":1,\"b\":\"x\\ty\"}", "{\"a\":1,\"n\":5}");
    add_message(&s, "{\"B\":\"x\\u0009y\",\"a\":1}", NULL);
    add_message(&s, "{\"a\":1234567890123456789012,\"b\":\"\"}", "{\"a\":1234567890123456789012}");
    add_message(&s, "{\"a\":1234567890123456789013,\"b\":\"\"}", NULL);
    row_batch_add(&s, row_of("[{'b':'z','a':2},{'n':6}]"));
    row_batch_add(&s, row_of("[{'a':2,'b':'z','c':3},{'n':7}]"));
    row_batch_finish(&s);
    assert_int_equal(s.count, 5);
    assert_true(s.rows[0].deletes && row_batch_cell(&s.rows[0], 0)->num == 1);
    assert_slice(cell_slice(row_batch_cell(&s.rows[0], 1)), "x\ty");
    assert_slice(cell_slice(row_batch_cell(&s.rows[2], 0)), "1234567890123456789013");
    assert_true(row_batch_cell(&s.rows[3], 0)->num == 2);
    assert_non_null(strstr(s.rows[4].refusal, "has a field \"c\""));
    assert_null(s.contested);
    row_batch_deinit(&s);
    columns_deinit(&c);
}

static enum mill_kind kind_in_key_column(const char *columns, const char *key)
{
    struct columns c;
    columns_init(&c, SETTINGS(TEXT("key", "id"), TEXT("columns", columns)));
    assert_int_equal(columns_declare(&c, "", NULL), 0);
    struct row_batch s;
    row_batch_init(&s, &c, true);
    add_message(&s, key, NULL);
    enum mill_kind kind = row_batch_cell(s.rows, 0)->kind;
    row_batch_deinit(&s);
    columns_deinit(&c);
    return kind;
}

static void a_single_key_column_takes_other_objects_whole(void **state)
{
    (void)state;
    assert_int_equal(kind_in_key_column("string id", "{\"id\":1}"), MILL_NUMBER);
    assert_int_equal(kind_in_key_column("json id", "{\"id\":1}"), MILL_RECORD);
    assert_int_equal(kind_in_key_column("string id", "{\"id\":1,\"shop\":2}"), MILL_RECORD);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_row_of_a_key_counts),
        cmocka_unit_test(a_key_that_is_an_object_goes_field_by_field),
        cmocka_unit_test(a_single_key_column_takes_other_objects_whole),
        cmocka_unit_test(a_key_with_too_few_or_too_many_elements_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
