/* Goal: a line fits a layout only if the texts between its values are the same ones, and its values
 * are then found; where few lines fit, most are not tried.
 * Method: layouts are learned from lines whose values are pointed out by hand. What is good JSON at
 * all is judged by test_json_walk.c. */
#include <stdio.h>
#include <string.h>

#include "base/limits.h"
#include "base/memory.h"
#include "formats/json/json_layout.h"
#include "testing.h"

enum { FIELDS = 2 };

struct reading {
    struct json_layouts layouts;
    char line[1000]; /* the last one, and more than its padding */
    struct slice tokens[FIELDS];
};

static struct slice set_line(struct reading *r, const char *text)
{
    size_t size = strlen(text);
    assert_true(size + LIMIT_TEXT_PADDING <= sizeof r->line);
    memset(r->line, '"', sizeof r->line);
    memcpy(r->line, text, size);
    return (struct slice){r->line, size};
}

static bool fits(struct reading *r, const char *text)
{
    return json_layouts_read(&r->layouts, set_line(r, text), r->tokens, FIELDS);
}

/* @param a, b  how the values of the two fields begin in the line; NULL: they are not in it */
static void learn(struct reading *r, const char *text, const char *a, const char *b)
{
    struct slice line = set_line(r, text);
    r->tokens[0].data = a == NULL ? NULL : strstr(r->line, a);
    r->tokens[1].data = b == NULL ? NULL : strstr(r->line, b);
    json_layouts_learn(&r->layouts, line, r->tokens, FIELDS);
}

static void has(struct reading *r, uint32_t field, const char *token)
{
    assert_int_equal(r->tokens[field].size, strlen(token));
    assert_memory_equal(r->tokens[field].data, token, strlen(token));
}

static void values_of_lines_that_fit_are_found(void **state)
{
    (void)state;
    struct reading r = {0};
    assert_false(fits(&r, "{\"a\":1,\"b\":\"x\",\"c\":null}"));
    learn(&r, "{\"a\":1,\"b\":\"x\",\"c\":null}", "\"x\"", "1");
    assert_true(fits(&r, "{\"a\":-2.5e+3,\"b\":\"a longer one than sixteen\",\"c\":\"\"}"));
    has(&r, 0, "\"a longer one than sixteen\"");
    has(&r, 1, "-2.5e+3");
    learn(&r, "{ \"b\" : \"0123456789abcdef\" }", "\"0", NULL);
    assert_true(fits(&r, "{ \"b\" : true }"));
    has(&r, 0, "true");
    assert_null(r.tokens[1].data);
    assert_true(fits(&r, "{\"a\":1,\"b\":2,\"c\":3}")); /* both are known now */
}

static void objects_and_arrays_are_values_too(void **state)
{
    (void)state;
    struct reading r = {0};
    learn(&r, "{\"a\":[1],\"b\":2}", "[", "2");
    assert_true(fits(&r, "{\"a\":{\"b\": [{}, [], \"]\"],\"c\":null},\"b\":[[-1.5]]}"));
    has(&r, 0, "{\"b\": [{}, [], \"]\"],\"c\":null}");
    has(&r, 1, "[[-1.5]]");
    for (size_t depth = 32; depth <= 33; depth++) {
        char line[100] = "{\"a\":1,\"b\":";
        memset(line + strlen(line), '[', depth);
        memset(line + strlen(line), ']', depth);
        line[strlen(line)] = '}';
        assert_int_equal(fits(&r, line), depth == 32);
    }
}

static void objects_are_entered_unless_they_are_wanted_or_vary(void **state)
{
    (void)state;
    struct reading r = {0};
    learn(&r, "{\"a\":{\"b\":{\"c\":1},\"d\":2},\"e\":{\"f\":3}}", "{\"f", NULL);
    assert_true(fits(&r, "{\"a\":{\"b\":{\"c\":[]},\"d\":\"x\"},\"e\":{\"g\":4}}"));
    has(&r, 0, "{\"g\":4}");
    assert_false(fits(&r, "{\"a\":{\"b\":{\"c\":1,\"d\":2},\"e\":{\"f\":3}}"));
    uint32_t missed = 0;
    for (int i = 0; i < 1000; i++) {
        char line[40];
        snprintf(line, sizeof line, "{\"a\":{\"k%d\":1}}", i);
        if (!fits(&r, line)) {
            missed++;
            learn(&r, line, NULL, NULL);
        }
    }
    assert_in_range(missed, 2, 40);
}

static void other_lines_do_not_fit(void **state)
{
    (void)state;
    struct reading r = {0};
    learn(&r, "{\"a\":1,\"b\":\"x\"}", "1", "\"x\"");
    const char *others[] = {
        "{\"a\":1,\"b\":\"x\"",
        "{\"a\":1,\"b\":\"x\"} ",
        "{\"a\":1,\"b\":\"x\"}}",
        "{\"a\":1,\"c\":\"x\"}",
        "{\"a\":1, \"b\":\"x\"}",
        "{\"a\":1,\"b\":\"x",
        "{\"a\":1,\"b\":\"\\n\"}",
        "{\"a\":1,\"b\":[1,]}",
        "{\"a\":1,\"b\":[,1]}",
        "{\"a\":1,\"b\":[1}}",
        "{\"a\":1,\"b\":[[]}",
        "{\"a\":1,\"b\":{1}}",
        "{\"a\":1,\"b\":{\"c\"}}",
        "{\"a\":1,\"b\":{\"c\":1,}}",
        "{\"a\":1,\"b\":[\"c\":1]}",
        "{\"a\":1,\"b\":[\"\\n\"]}",
        "{\"a\":1,\"b\":[NaN]}",
        "{\"a\":1,\"b\":[1 ]}",
        "{\"a\":1,\"b\":[1,  2]}",
        "{\"a\":1,\"b\":[]]}",
        "{\"a\":1,\"b\":\"\xc3\xa9\"}",
        "{\"a\":1,\"b\":\"\t\"}",
        "{\"a\":1 2,\"b\":\"x\"}",
        "{\"a\":,\"b\":\"x\"}",
        "{\"a\":\"1,\"b\":\"x\"}",
        "{\"a\":1",
        "{\"a\":",
        "{",
        "",
    };
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_false(fits(&r, others[i]));
    }
    assert_true(fits(&r, "{\"a\":1,\"b\":\"x\"}"));
}

static void what_is_not_plain_is_not_learned(void **state)
{
    (void)state;
    const char *lines[] = {"{\"a\":0\x01!}",
                           "{}",
                           "{\"a\":[ 1]}",
                           "{\"a\":\"\\n\"}",
                           "{\"\\u0061\":1}",
                           "{\"a key that is longer than what a place remembers of it\":1}",
                           "{\"a\":1                                                  }"};
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        struct reading r = {0};
        learn(&r, lines[i], NULL, NULL);
        assert_int_equal(r.layouts.count, 0);
    }
    char wide[1000] = "{";
    for (int i = 0; i <= JSON_LAYOUT_VALUES_MAX; i++) {
        snprintf(wide + strlen(wide), 20, "\"m%d\":1,", i);
    }
    memcpy(wide + strlen(wide) - 1, "}", 2);
    struct reading r = {0};
    learn(&r, wide, NULL, NULL);
    assert_int_equal(r.layouts.count, 0);
}

static void the_oldest_of_many_layouts_goes(void **state)
{
    (void)state;
    struct reading r = {0};
    char line[20];
    for (int i = 0; i <= JSON_LAYOUTS_MAX; i++) {
        snprintf(line, sizeof line, "{\"k%d\":1}", i);
        learn(&r, line, NULL, NULL);
    }
    for (int i = 0; i <= JSON_LAYOUTS_MAX; i++) {
        snprintf(line, sizeof line, "{\"k%d\":2}", i);
        assert_int_equal(fits(&r, line), i > 0);
    }
}

static void lines_that_seldom_fit_are_seldom_tried(void **state)
{
    (void)state;
    struct reading r = {0};
    learn(&r, "{\"a\":1}", NULL, NULL);
    uint32_t tried = 0;
    for (uint32_t i = 0; i < 100000; i++) {
        tried += json_layouts_are_tried(&r.layouts);
        assert_false(fits(&r, "{\"b\":1}"));
    }
    assert_in_range(tried, 1, 5000);
    while (!json_layouts_are_tried(&r.layouts)) {
        fits(&r, "{\"b\":1}");
    }
    for (uint32_t i = 0; i < 100000; i++) { /* one in ten does not */
        assert_int_equal(fits(&r, i % 10 == 0 ? "{\"b\":1}" : "{\"a\":1}"), i % 10 != 0);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_of_lines_that_fit_are_found),
        cmocka_unit_test(objects_and_arrays_are_values_too),
        cmocka_unit_test(objects_are_entered_unless_they_are_wanted_or_vary),
        cmocka_unit_test(other_lines_do_not_fit),
        cmocka_unit_test(what_is_not_plain_is_not_learned),
        cmocka_unit_test(the_oldest_of_many_layouts_goes),
        cmocka_unit_test(lines_that_seldom_fit_are_seldom_tried),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
