/* Goal: a field's text is the value of its type, or says what it is not.
 * Method: each type by examples; numbers against strtod. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "pipeline/format/field.h"
#include "testing.h"

static const char *read(enum field_type type, const char *text, struct mill_cell *cell)
{
    char *exact = exact_copy(text, strlen(text));
    const struct field field = {.type = type};
    const char *reason = field_read(&field, (struct slice){exact, strlen(text)}, cell);
    memory_free(exact);
    return reason;
}

static void is_number(const char *text, double v)
{
    struct mill_cell cell;
    assert_null(read(FIELD_NUMBER, text, &cell));
    assert_int_equal(cell.kind, MILL_NUMBER);
    assert_memory_equal(&cell.num, &v, sizeof v);
}

static void is_no(enum field_type type, const char *text, const char *because)
{
    struct mill_cell cell;
    const char *reason = read(type, text, &cell);
    assert_non_null(reason);
    assert_string_equal(reason, because);
}

static void types_have_names(void **state)
{
    (void)state;
    enum field_type type = FIELD_STRING;
    assert_true(field_type_of((struct slice){"number", 6}, &type));
    assert_int_equal(type, FIELD_NUMBER);
    assert_true(field_type_of((struct slice){"time", 4}, &type));
    assert_int_equal(type, FIELD_TIME);
    assert_false(field_type_of((struct slice){"int", 3}, &type));
    assert_false(field_type_of((struct slice){"", 0}, &type));
}

static void numbers_are_those_that_people_write(void **state)
{
    (void)state;
    is_number("0", 0);
    is_number("12", 12);
    is_number(" 12\t", 12);
    is_number("-1.5", -1.5);
    is_number("+3", 3);
    is_number("007", 7);
    is_number("-007.5", -7.5);
    is_number("000", 0);
    is_number(".5", 0.5);
    is_number("-.25", -0.25);
    is_number("2e3", 2000);
    is_number("1E-2", 0.01);
    is_number("9007199254740992", 9007199254740992.0);
    is_number("0.1", 0.1);
    is_number("123456789012345678901234567890", 123456789012345678901234567890.0);
}

static void wide_whole_numbers_are_exact(void **state)
{
    (void)state;
    struct mill_cell cell;
    assert_null(read(FIELD_NUMBER, "9007199254740993", &cell));
    assert_int_equal(cell.kind, MILL_INT64);
    assert_true(cell.i64 == 9007199254740993);
    assert_null(read(FIELD_NUMBER, "-9223372036854775808", &cell));
    assert_int_equal(cell.kind, MILL_INT64);
    assert_true(cell.i64 == INT64_MIN);
    assert_null(read(FIELD_NUMBER, "18446744073709551615", &cell));
    assert_int_equal(cell.kind, MILL_UINT64);
    assert_true(cell.u64 == UINT64_MAX);
}

static void what_is_no_number_says_so(void **state)
{
    (void)state;
    static const char *const texts[] = {"abc", "1x",    "1 2",   "--1", "+-1",  "1e",
                                        "e5",  ".",     "+",     "0x1", "info", "1.",
                                        "١",   "1.2.3", "1e400", "-5-", "()",   "-1e999"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        is_no(FIELD_NUMBER, texts[i], "not a number");
    }
}

static void a_percentage_can_be_two_numbers(void **state)
{
    (void)state;
    is_no(FIELD_NUMBER, "12.5 %", "not a number: 50% can be 50 or 0.5");
}

static void is_nothing(enum field_type type, const char *text)
{
    struct mill_cell cell = {.kind = MILL_NUMBER};
    assert_null(read(type, text, &cell));
    assert_int_equal(cell.kind, MILL_EMPTY);
}

static void words_for_nothing_are_no_value(void **state)
{
    (void)state;
    static const char *const words[] = {"NA", "N/A",  "n/a", "NULL", "null", "\\N",
                                        "-",  "None", "nil", "NaN",  "#N/A", " - "};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        is_nothing(FIELD_NUMBER, words[i]);
        is_nothing(FIELD_BOOLEAN, words[i]);
        is_nothing(FIELD_TIME, words[i]);
    }
    is_no(FIELD_NUMBER, "na null", "not a number");
    is_no(FIELD_NUMBER, "nope", "not a number");
}

static void a_number_that_can_be_two_asks_for_the_option(void **state)
{
    (void)state;
    struct mill_cell cell;
    assert_non_null(strstr(read(FIELD_NUMBER, "1,250", &cell), "decimal"));
    is_number("1.250", 1.25);
    is_number("1,250.75", 1250.75);
    struct field field = {.type = FIELD_NUMBER, .form.mark = NUMBER_MARK_COMMA};
    assert_null(field_read(&field, (struct slice){"1.250", 5}, &cell));
    assert_true(cell.num == 1250);
    assert_null(field_read(&field, (struct slice){"1,250", 5}, &cell));
    assert_true(cell.num == 1.25);
}

static void an_amount_has_the_currency_of_its_column(void **state)
{
    (void)state;
    struct mill_cell cell;
    struct field field = {.type = FIELD_NUMBER, .form.currency = "€"};
    assert_null(field_read(&field, (struct slice){"12.50 €", 9}, &cell));
    assert_true(cell.num == 12.5);
    assert_null(field_read(&field, (struct slice){"12.50", 5}, &cell));
    assert_non_null(strstr(field_read(&field, (struct slice){"$12.50", 6}, &cell), "currency"));
}

static void nothing_is_no_value_but_an_empty_string(void **state)
{
    (void)state;
    struct mill_cell cell;
    assert_null(read(FIELD_NUMBER, "", &cell));
    assert_int_equal(cell.kind, MILL_EMPTY);
    assert_null(read(FIELD_BOOLEAN, "  ", &cell));
    assert_int_equal(cell.kind, MILL_EMPTY);
    assert_null(read(FIELD_TIME, "", &cell));
    assert_int_equal(cell.kind, MILL_EMPTY);
    assert_null(read(FIELD_STRING, "", &cell));
    assert_int_equal(cell.kind, MILL_STRING);
    assert_int_equal(cell.len, 0);
}

static void strings_keep_their_blanks(void **state)
{
    (void)state;
    struct mill_cell cell;
    struct slice text = {" a ", 3};
    assert_null(field_read(&(struct field){.type = FIELD_STRING}, text, &cell));
    assert_int_equal(cell.kind, MILL_STRING);
    assert_int_equal(cell.len, 3);
    assert_ptr_equal(cell.ptr, text.data);
}

static void booleans_and_times(void **state)
{
    (void)state;
    struct mill_cell cell;
    assert_null(read(FIELD_BOOLEAN, "true", &cell));
    assert_int_equal(cell.kind, MILL_BOOLEAN);
    assert_int_equal(cell.len, 1);
    assert_null(read(FIELD_BOOLEAN, " false", &cell));
    assert_int_equal(cell.len, 0);
    static const char *const pairs[] = {"TRUE", "False", "yes", "NO",  "y", "n",
                                        "T",    "f",     "On",  "off", "1", "0"};
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        assert_null(read(FIELD_BOOLEAN, pairs[i], &cell));
        assert_int_equal(cell.kind, MILL_BOOLEAN);
        assert_int_equal(cell.len, i % 2 == 0);
    }
    is_no(FIELD_BOOLEAN, "maybe", "neither true nor false");
    is_no(FIELD_BOOLEAN, "2", "neither true nor false");
    assert_null(read(FIELD_TIME, "2000-10-10T13:55:36Z", &cell));
    assert_int_equal(cell.kind, MILL_NUMBER);
    assert_true(cell.num == 971186136000.0);
    is_no(FIELD_TIME, "2000-13-10", "no time");
    assert_non_null(strstr(read(FIELD_TIME, "45425", &cell), "spreadsheet"));
    assert_non_null(strstr(read(FIELD_TIME, "45425.5", &cell), "spreadsheet"));
}

static void random_numbers_are_those_of_strtod(void **state)
{
    (void)state;
    struct chance c = {91};
    for (uint32_t i = 0; i < rounds(50000); i++) {
        char text[32];
        size_t size = 1 + chance_below(&c, 20);
        for (size_t k = 0; k < size; k++) {
            text[k] = chance_of(&c, "0123456789012345678901234567890123456789.-e+");
        }
        text[size] = '\0';
        struct mill_cell cell;
        char *end = NULL;
        double v = strtod(text, &end);
        const char *reason = read(FIELD_NUMBER, text, &cell);
        if (*end != '\0') {
            continue; /* "1.250.000" and "5-", which strtod() does not know */
        }
        if (reason == NULL) {
            assert_true(cell.kind != MILL_NUMBER || cell.num == v);
            assert_true(cell.kind != MILL_INT64 || (double)cell.i64 == v);
            assert_true(cell.kind != MILL_UINT64 || (double)cell.u64 == v);
        } else {
            assert_true(text[size - 1] == '.' || strstr(text, ".e") != NULL || !isfinite(v));
        }
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(types_have_names),
        cmocka_unit_test(numbers_are_those_that_people_write),
        cmocka_unit_test(wide_whole_numbers_are_exact),
        cmocka_unit_test(what_is_no_number_says_so),
        cmocka_unit_test(a_percentage_can_be_two_numbers),
        cmocka_unit_test(words_for_nothing_are_no_value),
        cmocka_unit_test(a_number_that_can_be_two_asks_for_the_option),
        cmocka_unit_test(an_amount_has_the_currency_of_its_column),
        cmocka_unit_test(nothing_is_no_value_but_an_empty_string),
        cmocka_unit_test(strings_keep_their_blanks),
        cmocka_unit_test(booleans_and_times),
        cmocka_unit_test(random_numbers_are_those_of_strtod),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
