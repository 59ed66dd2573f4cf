/* Goal: what a server sends becomes the value that a script expects. Method: a table. */
#include "pipeline/client/lookup/answers.h"
#include "pipeline/client/lookup/lookup_world.h"

static void texts_become_values(void **state)
{
    (void)state;
    static const struct {
        enum answer_format format;
        const char *text;
        const char *wanted;
    } cases[] = {
        {ANSWER_JSON, "\xEF\xBB\xBF {\"a\":\n null}\n", "{\"a\":  null}"},
        {ANSWER_JSON, "[9007199254740993, null, [\"\\n\"], {}]",
         "[9007199254740993,null,[\"\\n\"],{}]"},
        {ANSWER_JSON, "false", "false"},
        {ANSWER_JSON, " null", "not found"},
        {ANSWER_JSON, "", "key: the answer cannot be read as JSON"},
        {ANSWER_JSON, "1e400", "key: the answer cannot be read as JSON"},
        {ANSWER_JSON, "[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]",
         "key: the answer cannot be read as JSON"},
        {ANSWER_JSON, " {\"a\":NaN,\"b\":\"NaN\"}", "{\"a\":null,\"b\":\"NaN\"}"},
        {ANSWER_AUTO, "[1,-Infinity]", "[1,null]"},
        {ANSWER_AUTO, "[inf] up", "\"[inf] up\""},
        {ANSWER_AUTO, "NaN", "\"NaN\""},
        {ANSWER_TEXT, "[NaN]", "\"[NaN]\""},
        {ANSWER_AUTO, "1.5", "1.5"},
        {ANSWER_AUTO, "007", "\"007\""},
        {ANSWER_AUTO, "89014103211118510720123", "\"89014103211118510720123\""},
        {ANSWER_AUTO, "", "\"\""},
        {ANSWER_TEXT, "12", "\"12\""},
        {ANSWER_TEXT, "123456789 123456789 123456789 123456789 1",
         "key: the answer has more than 40"},
    };
    struct answers answers;
    struct answer answer;
    answers_init(&answers, SETTINGS(NUMBER("answer_bytes_max", 40)));
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        answers_begin(&answers, NULL, 1, &answer);
        answers_take(&answers, 0, (struct slice){cases[i].text, strlen(cases[i].text)},
                     cases[i].format);
        assert_answer(&answer, cases[i].wanted);
    }
    answers_deinit(&answers);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(texts_become_values)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
