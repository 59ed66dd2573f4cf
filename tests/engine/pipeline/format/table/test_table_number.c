/*
 * Goal: a number that a double rounds is found, and one that it keeps is not.
 * Method: random numbers, against strtod and printf.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "pipeline/data/json/json_number.h"
#include "pipeline/data/number_text.h"
#include "pipeline/format/table/table_number.h"
#include "testing.h"

static bool differs(const char *text)
{
    struct table_number n;
    assert_true(table_number_read((struct slice){text, strlen(text)}, &n));
    return table_number_differs(&n, strtod(text, NULL));
}

static void digits_are_lost_if_printf_gives_others(void **state)
{
    (void)state;
    struct chance c = {1};
    for (uint32_t i = 0; i < rounds(20000); i++) {
        char text[64] = {chance_of(&c, "123456789"), '.'};
        int places = 13 + (int)chance_below(&c, 5);
        for (int at = 0; at < places; at++) {
            text[2 + at] = chance_of(&c, "123456789");
        }
        int range = i % 2 == 0 ? 20 : 300;
        snprintf(text + 2 + places, 16, "e%+03d", (int)chance_below(&c, 600) % (2 * range) - range);
        double v = strtod(text, NULL);
        assert_true(json_number_cell((struct slice){text, strlen(text)}).num == v);
        struct table_number n;
        double quotient = 0;
        assert_true(table_number_read((struct slice){text, strlen(text)}, &n));
        if (n.exponent <= 0 && n.exponent >= -EXACT_POWER_MAX &&
            table_number_divide(n.digits, (uint32_t)-n.exponent, &quotient)) {
            assert_true(quotient == v);
        }
        char again[64];
        snprintf(again, sizeof again, "%.*e", places, v);
        assert_int_equal(differs(text), strcmp(text, again) != 0);
    }
}

static void the_text_of_a_double_loses_nothing(void **state)
{
    (void)state;
    struct chance c = {2};
    for (uint32_t i = 0; i < rounds(20000); i++) {
        double v = 0;
        chance_bytes(&c, &v, sizeof v);
        char text[NUMBER_TEXT_BYTES + 1] = "";
        number_text(isfinite(v) ? v : 1, text);
        assert_false(differs(text));
    }
    assert_false(differs("0.100000000000000000000000"));
    assert_true(differs("0.100000000000000000000001"));
    assert_true(differs("1715594400123457000"));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(digits_are_lost_if_printf_gives_others),
        cmocka_unit_test(the_text_of_a_double_loses_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
