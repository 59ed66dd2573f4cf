/* Goal: only real parameters are replaced. Method: $1 in each kind of token. */
#include "base/memory.h"
#include "connectors/postgres/query_text.h"
#include "testing.h"

#define KEY "(tidemill_keys.tidemill_1::uuid)"

static void strings_and_comments_stay_as_they_are(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"a=$1 or b=$1;", "a=" KEY " or b=" KEY " "},
        {"'$1'';$1' \"$1\"\"\" $1", "'$1'';$1' \"$1\"\"\" " KEY},
        {"E'\\'$1' '\\' $1", "E'\\'$1' '\\' " KEY},
        {"date'\\' $1", "date'\\' " KEY},
        {"$$ $1 $$ $a$ $$ $1 $a$ $1", "$$ $1 $$ $a$ $$ $1 $a$ " KEY},
        {"/* /* ' */ $1 */ $1 -- ' $1\n$1; -- a",
         "/* /* ' */ $1 */ " KEY " -- ' $1\n" KEY "  -- a"},
        {"a$1 $10 $1", "a$1 $10 " KEY},
    };
    struct texts types = {0};
    texts_add(&types, memory_text("uuid"));
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        OWNED char *statement = query_text_for_many(cases[i][0], &types, false);
        OWNED char *wanted = text_format("LATERAL (%s\n) q", cases[i][1]);
        assert_string_equal(strstr(statement, "LATERAL"), wanted);
    }
    texts_clear(&types);
}

static bool may_be(const char *type, const char *text)
{
    return query_text_may_be(type, (struct slice){text, strlen(text)});
}

static void what_is_no_value_of_a_usual_type_is_not_sent(void **state)
{
    (void)state;
    assert_true(may_be("integer", "-2147483648") && may_be("bigint", "9223372036854775807"));
    assert_false(may_be("integer", "2147483648") || may_be("bigint", "9223372036854775808"));
    assert_false(may_be("smallint", "") || may_be("smallint", "1.5") || may_be("smallint", "a"));
    assert_true(may_be("uuid", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380A11") && may_be("date", "a"));
    assert_false(may_be("uuid", "a0eebc99") || may_be("text", "\xff"));
    assert_false(query_text_may_be("text", (struct slice){"a\0b", 3}));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(strings_and_comments_stay_as_they_are),
        cmocka_unit_test(what_is_no_value_of_a_usual_type_is_not_sent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
