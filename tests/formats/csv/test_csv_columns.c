/* Goal: columns have the names and types that the file and the script give them; what is missing is
 * said with what there is.
 * Method: heads, and what becomes of them. */
#include <string.h>

#include "formats/csv/csv.h"
#include "formats/csv/csv_columns.h"
#include "testing.h"

static const struct csv_dialect comma = {.separator = ','};

static void set(struct csv_columns *c, const char *head)
{
    static struct csv_field values[LIMIT_COLUMNS_MAX];
    csv_columns_set(c, (struct slice){head, strlen(head)}, &comma, values);
}

static void a_column_has_the_scripts_spelling(void **state)
{
    struct slice spelled[] = {{"id", 2}, {"Name", 4}};
    struct csv_columns c;
    (void)state;
    csv_columns_init(&c, &(struct csv_options){.spellings = {spelled, 2}});
    set(&c, "ID , \"name\",x y,Id");
    assert_int_equal(c.count, 4);
    assert_true(slice_is(c.fields[0].name, "id"));
    assert_true(slice_is(c.fields[1].name, "Name"));
    assert_true(slice_is(c.fields[2].name, "x y"));
    assert_true(slice_is(c.fields[3].name, "Id"));
    csv_columns_deinit(&c);
}

static void types_find_their_columns(void **state)
{
    struct field types[] = {{.name = {"n", 1}, .type = FIELD_NUMBER},
                            {.name = {"at", 2}, .type = FIELD_TIME}};
    struct csv_columns c;
    (void)state;
    csv_columns_init(&c, &(struct csv_options){.types = types, .type_count = 2});
    set(&c, "N,at");
    assert_int_equal(c.fields[0].type, FIELD_NUMBER);
    assert_int_equal(c.fields[1].type, FIELD_TIME);
    assert_null(c.type_unknown);
    set(&c, "n,n,b");
    assert_string_equal(c.type_unknown, "at");
    assert_true(slice_is(c.fields[1].name, "n_2"));
    assert_int_equal(c.fields[1].type, FIELD_STRING);
    csv_columns_deinit(&c);
}

static void explains(const struct csv_columns *c, const char *expected, size_t topic)
{
    char text[512];
    assert_int_equal(csv_columns_explain(c, text, sizeof text), topic);
    assert_string_equal(text, expected);
}

static void what_is_missing_is_said_with_what_there_is(void **state)
{
    struct slice reads[] = {{"id", 2}, {"amout", 5}};
    struct csv_columns c;
    (void)state;
    csv_columns_init(&c, &(struct csv_options){.reads = {reads, 2}});
    set(&c, "id,amount");
    assert_int_equal(csv_columns_count_missing(&c), 1);
    explains(&c,
             "there is no column \"amout\"; did you mean \"amount\"? The columns are \"id\", "
             "\"amount\"",
             26);
    assert_false(csv_columns_note_read(&c, reads[0]));
    assert_true(csv_columns_note_read(&c, (struct slice){"tax", 3}));
    set(&c, "id,amout");
    explains(&c, "there is no column \"tax\"; the columns are \"id\", \"amout\"", 24);
    set(&c, "a,b,c,d,e,f,g,h,i,j,k,l,m,n");
    assert_int_equal(csv_columns_count_missing(&c), 3);
    char cut[20];
    (void)csv_columns_explain(&c, cut, sizeof cut);
    assert_string_equal(cut, "there is no column ");
    csv_columns_deinit(&c);
}

static void a_wrong_head_says_why(void **state)
{
    struct slice names[] = {{"a", 1}};
    struct csv_columns c;
    (void)state;
    csv_columns_init(&c, &(struct csv_options){.columns = {names, 1}});
    assert_int_equal(c.count, 1);
    assert_true(slice_is(csv_columns_keep(&c, names[0]), "a"));
    set(&c, "a,\"b");
    assert_string_equal(c.wrong, CSV_OPEN_QUOTE);
    csv_columns_deinit(&c);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_column_has_the_scripts_spelling),
        cmocka_unit_test(types_find_their_columns),
        cmocka_unit_test(what_is_missing_is_said_with_what_there_is),
        cmocka_unit_test(a_wrong_head_says_why),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
