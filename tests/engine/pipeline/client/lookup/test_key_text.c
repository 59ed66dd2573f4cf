/* Goal: a key stays text in a URL and in a name. Method: tables of awkward keys. */
#include "pipeline/client/lookup/key_text.h"
#include "pipeline/client/lookup/lookup_world.h"

typedef const char *(*fill_fn)(const char *, struct slice, struct arena *, struct buffer *);

/* @param wanted  the text, or "!" and a part of the reason */
static void assert_filled(fill_fn fill, const char *template, const char *key, const char *wanted)
{
    struct arena arena = {0};
    OWNED_BUFFER text = {.max = KEY_TEXT_BYTES_MAX};
    const char *wrong = fill(template, key_of(key, &arena), &arena, &text);
    if (*wanted == '!') {
        assert_non_null(wrong);
        assert_non_null(strstr(wrong, wanted + 1));
    } else {
        assert_null(wrong);
        assert_slice(buffer_slice(&text), wanted);
    }
    arena_deinit(&arena);
}

static void a_key_cannot_change_the_url(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        {"http://h/{key}", "\"../a?b#c@d\\r\\n\\u0000 %é\"",
         "http://h/..%2Fa%3Fb%23c%40d%0D%0A%00%20%25%C3%A9"},
        {"http://h/{key}", "\"${secret:A}{key}\"", "http://h/%24%7Bsecret%3AA%7D%7Bkey%7D"},
        {"http://h/{key}", "\"\"", "!change the path"},
        {"http://h/{key}?a", "\".\"", "!change the path"},
        {"http://h/{key}/a", "\"..\"", "!change the path"},
        {"http://h/.{key}", "\".\"", "!change the path"},
        {"http://h/{key[1]}{key[2]}", "[\".\",\".\"]", "!change the path"},
        {"http://h/{key}", "\"...\"", "http://h/..."},
        {"http://h/{key}.json", "\"\"", "http://h/.json"},
        {"http://h?a=/{key}", "\"..\"", "http://h?a=/.."},
        {"http://h/{key}/{key}", "9007199254740993", "http://h/9007199254740993/9007199254740993"},
        {"http://h/{key[2]}?a={key[1]}", "[\"a\\u0000&\",1.5]", "http://h/1.5?a=a%00%26"},
        {"http://h/{key}", "[1,2]", "!is a list"},
        {"http://h/{key[2]}", "true", "!too few parts"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_filled(key_text_url, cases[i][0], cases[i][1], cases[i][2]);
    }
}

static void a_key_cannot_choose_the_server(void **state)
{
    (void)state;
    static const char *const wrong[] = {"http://{key}/",  "http://h{key}",   "http://h:{key}/a",
                                        "http:///{key}",  "http://h/#{key}", "http://{key}@h/{key}",
                                        "file://h/{key}", "http://h/{keys}"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_non_null(key_text_check_url(wrong[i]));
    }
    assert_null(key_text_check_url("https://h?{key[1]}"));
}

static void a_name_has_the_key_as_it_is(void **state)
{
    (void)state;
    assert_filled(key_text_name, "a:{key}:{b}", "\"x y/\"", "a:x y/:{b}");
    assert_filled(key_text_name, "{key}", "[\"a\",1]", "[\"a\",1]");
    assert_filled(key_text_name, "{key[1]}:{key[2]}", "[\"a\",1]", "a:1");
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_key_cannot_change_the_url),
        cmocka_unit_test(a_key_cannot_choose_the_server),
        cmocka_unit_test(a_name_has_the_key_as_it_is),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
