/* Goal: what is written is JSON; numbers read back to the same double; strings keep every byte that
 * JSON does not reserve.
 * Method: a grammar of its own; random doubles with a fixed seed; msgpack cut at every byte. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text.h"
#include "json_grammar.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/key.h"
#include "pipeline/data/msgpack.h"
#include "testing.h"

static struct buffer out;
static struct buffer in;

static int begin(void **state)
{
    (void)state;
    buffer_init(&out, 1000000);
    buffer_init(&in, 1000000);
    return 0;
}

static int end(void **state)
{
    (void)state;
    buffer_deinit(&out);
    buffer_deinit(&in);
    return 0;
}

static void wrote(const char *expected)
{
    assert_false(out.failed);
    assert_int_equal(buffer_append_byte(&out, 0), 0);
    assert_string_equal(out.data, expected);
    buffer_clear(&out);
}

static void writes_number(double v, const char *expected)
{
    assert_true(mill_json_number(&out, v));
    wrote(expected);
}

static void numbers_are_written_shortly(void **state)
{
    (void)state;
    writes_number(0, "0");
    writes_number(-0.0, "-0");
    writes_number(1, "1");
    writes_number(-1, "-1");
    writes_number(0.1, "0.1");
    writes_number(-2.5, "-2.5");
    writes_number(1.0 / 3, "0.3333333333333333");
    writes_number(1e15, "1000000000000000");
    writes_number(0x1p53, "9007199254740992");
    writes_number(-0x1p53, "-9007199254740992");
    writes_number(1e300, "1e+300");
    writes_number(5e-324, "4.94065645841247e-324");
    writes_number(1.7976931348623157e308, "1.7976931348623157e+308");
}

static void numbers_read_back_to_the_same_double(void **state)
{
    (void)state;
    struct chance c = {10};
    for (uint32_t i = 0; i < rounds(100000); i++) {
        uint64_t bits = chance_next(&c);
        double v = 0;
        memcpy(&v, &bits, sizeof v);
        if (i % 2 == 0) {
            v = (double)(int64_t)(bits >> 8) / (double)(1 + chance_below(&c, 1000));
        }
        bool finite = isfinite(v) != 0;
        assert_int_equal(mill_json_number(&out, v), finite);
        assert_int_equal(finite, is_json(out.data, out.size));
        assert_int_equal(buffer_append_byte(&out, 0), 0);
        double back = finite ? strtod(out.data, NULL) : v;
        assert_memory_equal(&back, &v, sizeof v);
        buffer_clear(&out);
    }
}

static void what_has_no_json_is_refused_and_nothing_written(void **state)
{
    (void)state;
    assert_false(mill_json_number(&out, nan("")));
    assert_false(mill_json_number(&out, HUGE_VAL));
    assert_false(mill_json_number(&out, -HUGE_VAL));
    assert_int_equal(out.size, 0);
}

static void integers_are_written_in_full(void **state)
{
    (void)state;
    mill_json_int64(&out, INT64_MIN);
    wrote("-9223372036854775808");
    mill_json_int64(&out, INT64_MAX);
    wrote("9223372036854775807");
    mill_json_int64(&out, 0);
    wrote("0");
    mill_json_uint64(&out, UINT64_MAX);
    wrote("18446744073709551615");
    struct chance c = {5};
    for (uint64_t i = 0; i < 30000; i++) {
        char text[24];
        uint64_t v = i < 10000 ? i * 10001 : i < 20000 ? i * 100000000 : chance_next(&c) >> i % 64;
        snprintf(text, sizeof text, "%llu", (unsigned long long)v);
        mill_json_uint64(&out, v);
        wrote(text);
    }
}

static void words_are_written_as_they_are(void **state)
{
    (void)state;
    mill_json_boolean(&out, true);
    mill_json_boolean(&out, false);
    json_add_text(&out, "null");
    wrote("truefalsenull");
}

static void reserved_bytes_are_escaped(void **state)
{
    (void)state;
    mill_json_string(&out, "\"\\/\b\f\n\r\t\0\1\x1f\x7f", 12);
    wrote("\"\\\"\\\\/\\b\\f\\n\\r\\t\\u0000\\u0001\\u001f\x7f\"");
    mill_json_string(&out, "", 0);
    wrote("\"\"");
}

static void all_other_bytes_stay_as_they_came(void **state)
{
    (void)state;
    for (int i = 0; i < 256; i++) {
        char byte = (char)i;
        mill_json_string(&out, &byte, 1);
        assert_true(is_json(out.data, out.size));
        bool reserved = i < 0x20 || i == '"' || i == '\\';
        assert_int_equal(out.size == 3, !reserved);
        assert_true(reserved || out.data[1] == byte);
        buffer_clear(&out);
    }
    mill_json_string(&out, "\xff\xc3\xa4\x80", 4);
    wrote("\"\xff\xc3\xa4\x80\"");
}

static void a_reserved_byte_is_found_wherever_it_stands(void **state)
{
    (void)state;
    for (int i = 0; i < 256 * 20; i++) {
        char text[21] = "\xc3\xa4 !#[]~\x7f\xff 012345678";
        int at = i / 256;
        text[at] = (char)(i % 256);
        char expected[32];
        char one[16];
        mill_json_string(&out, &text[at], 1);
        snprintf(one, sizeof one, "%.*s", (int)out.size - 2, out.data + 1);
        buffer_clear(&out);
        snprintf(expected, sizeof expected, "\"%.*s%s%s\"", at, text, one, text + at + 1);
        mill_json_string(&out, text, 20);
        wrote(expected);
    }
}

static void a_reserved_byte_is_found_in_a_text_of_any_size(void **state)
{
    (void)state;
    const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    for (int size = 0; size < (int)sizeof letters; size++) {
        char expected[sizeof letters + 8];
        mill_json_string(&out, letters, (size_t)size);
        snprintf(expected, sizeof expected, "\"%.*s\"", size, letters);
        wrote(expected);
        for (int at = 0; at < size; at++) {
            char text[sizeof letters];
            memcpy(text, letters, sizeof text);
            text[at] = '\n';
            mill_json_string(&out, text, (size_t)size);
            int length = snprintf(expected, sizeof expected, "\"%.*s\\n%.*s\"", at, letters,
                                  size - at - 1, letters + at + 1);
            assert_int_equal(length, size + 3);
            wrote(expected);
        }
    }
}

static void a_full_buffer_remembers_that_it_was(void **state)
{
    (void)state;
    struct buffer small;
    buffer_init(&small, 4);
    mill_json_string(&small, "abc", 3);
    assert_true(small.failed);
    buffer_clear(&small);
    mill_json_string(&small, "ab", 2);
    assert_false(small.failed);
    buffer_deinit(&small);
}

/* --- msgpack --- */

static int convert(size_t *used)
{
    char *bytes = exact_copy(in.data, in.size);
    int rc = cell_msgpack_to_json((struct slice){bytes, in.size}, used, &out);
    memory_free(bytes);
    return rc;
}

static void converts_to(const char *expected)
{
    size_t used = 0;
    assert_int_equal(convert(&used), 0);
    assert_int_equal(used, in.size);
    assert_true(is_json(out.data, out.size));
    wrote(expected);
    buffer_clear(&in);
}

static void every_kind_of_value_is_converted(void **state)
{
    (void)state;
    mill_pack_nil(&in);
    converts_to("null");
    mill_pack_boolean(&in, true);
    converts_to("true");
    mill_pack_number(&in, -1.5);
    converts_to("-1.5");
    mill_pack_int64(&in, INT64_MIN);
    converts_to("-9223372036854775808");
    mill_pack_uint64(&in, UINT64_MAX);
    converts_to("18446744073709551615");
    mill_pack_string(&in, "a\"\0", 3);
    converts_to("\"a\\\"\\u0000\"");
    mill_pack_array(&in, 0);
    converts_to("[]");
    mill_pack_map(&in, 0);
    converts_to("{}");
}

static void values_nest(void **state)
{
    (void)state;
    mill_pack_map(&in, 2);
    mill_pack_string(&in, "list", 4);
    mill_pack_array(&in, 3);
    mill_pack_number(&in, 1);
    mill_pack_nil(&in);
    mill_pack_array(&in, 0);
    mill_pack_string(&in, "map", 3);
    mill_pack_map(&in, 1);
    mill_pack_string(&in, "", 0);
    mill_pack_boolean(&in, false);
    converts_to("{\"list\":[1,null,[]],\"map\":{\"\":false}}");
}

static void what_has_no_json_becomes_null(void **state)
{
    (void)state;
    mill_pack_array(&in, 3);
    mill_pack_number(&in, nan(""));
    mill_pack_number(&in, HUGE_VAL);
    mill_pack_number(&in, -HUGE_VAL);
    converts_to("[null,null,null]");
}

static void names_of_members_are_strings_whatever_the_key(void **state)
{
    (void)state;
    mill_pack_map(&in, 3);
    mill_pack_number(&in, 7);
    mill_pack_nil(&in);
    mill_pack_boolean(&in, true);
    mill_pack_nil(&in);
    mill_pack_number(&in, 0.5);
    mill_pack_nil(&in);
    converts_to("{\"7\":null,\"true\":null,\"0.5\":null}");
}

static void a_name_is_never_more_than_a_string(void **state)
{
    (void)state;
    mill_pack_map(&in, 1);
    mill_pack_array(&in, 1);
    mill_pack_string(&in, "a", 1);
    mill_pack_nil(&in);
    converts_to("{\"[...]\":null}");
    assert_int_equal(buffer_append(&in, "\x81\xc4\1\"\xc0", 5), 0); /* {bin "\"": nil} */
    converts_to("{\"\\\"\":null}");
    for (int i = 0; i < 32; i++) {
        mill_pack_map(&in, 1); /* each the name of the one before */
    }
    for (int i = 0; i < 33; i++) {
        mill_pack_nil(&in);
    }
    converts_to("{\"{...}\":null}");
}

static void only_the_first_value_is_converted(void **state)
{
    (void)state;
    mill_pack_number(&in, 1);
    mill_pack_number(&in, 2);
    size_t used = 0;
    assert_int_equal(convert(&used), 0);
    assert_int_equal(used, 1);
    wrote("1");
}

static void a_value_cut_anywhere_is_damaged(void **state)
{
    (void)state;
    mill_pack_map(&in, 2);
    mill_pack_string(&in, "name", 4);
    mill_pack_number(&in, 1e100);
    mill_pack_number(&in, 5);
    mill_pack_array(&in, 2);
    mill_pack_int64(&in, 100000);
    mill_pack_string(&in, "text of more than thirty-one bytes", 34);
    size_t whole = in.size;
    for (size_t cut = 0; cut < whole; cut++) {
        size_t used = 0;
        in.size = cut;
        assert_int_equal(convert(&used), MILL_ECORRUPT);
        assert_int_equal(out.size, 0);
    }
}

static void deep_values_are_converted_up_to_the_limit(void **state)
{
    (void)state;
    for (int i = 0; i < 32; i++) {
        mill_pack_array(&in, 1);
    }
    mill_pack_nil(&in);
    converts_to("[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[null]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]");
    for (int i = 0; i < 33; i++) {
        mill_pack_array(&in, 1);
    }
    mill_pack_nil(&in);
    size_t used = 0;
    assert_int_equal(convert(&used), MILL_ECORRUPT);
}

/* --- keys --- */

static void key_converts_to(const char *expected)
{
    char *bytes = exact_copy(in.data, in.size);
    assert_int_equal(json_add_key(&out, bytes, in.size), 0);
    memory_free(bytes);
    wrote(expected);
    buffer_clear(&in);
}

static void keys_are_converted(void **state)
{
    (void)state;
    mill_key_boolean(&in, true);
    key_converts_to("true");
    assert_true(mill_key_number(&in, -0.0));
    key_converts_to("0");
    mill_key_int64(&in, -9007199254740993);
    key_converts_to("-9007199254740993");
    mill_key_uint64(&in, UINT64_MAX);
    key_converts_to("18446744073709551615");
    assert_true(mill_key_number(&in, HUGE_VAL));
    key_converts_to("1e999");
    assert_true(mill_key_number(&in, -HUGE_VAL));
    key_converts_to("-1e999");
    mill_key_string(&in, "a\0\"", 3);
    key_converts_to("\"a\\u0000\\\"\"");
}

static void array_keys_are_converted(void **state)
{
    (void)state;
    mill_key_array_begin(&in);
    mill_key_array_end(&in);
    key_converts_to("[]");
    mill_key_array_begin(&in);
    mill_key_element_string(&in, "a\0b", 3);
    mill_key_array_begin(&in);
    mill_key_array_begin(&in);
    mill_key_array_end(&in);
    mill_key_boolean(&in, false);
    mill_key_array_end(&in);
    mill_key_int64(&in, 5);
    mill_key_element_string(&in, "", 0);
    mill_key_array_end(&in);
    key_converts_to("[\"a\\u0000b\",[[],false],5,\"\"]");
}

static void damaged_keys_are_refused(void **state)
{
    (void)state;
    static const struct slice bad[] = {
        {"", 0},
        {"\x00", 1},
        {"\x03", 1},
        {"\x10\1\2\3", 4},
        {"\x01\x01", 2},
        {"\x30", 1},
        {"\x30\x20"
         "ab",
         4},
        {"\x30\x20"
         "a\0\2\0",
         6},
        {"\x30\x00\x00", 3},
        {"\x30\x30\x00", 3},
    };
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        char *bytes = exact_copy(bad[i].data, bad[i].size);
        assert_int_equal(json_add_key(&out, bytes, bad[i].size), MILL_ECORRUPT);
        memory_free(bytes);
    }
}

static void base64_is_as_the_standard_shows(void **state)
{
    (void)state;
    static const char *const pairs[][2] = {
        {"", "\"\""},
        {"f", "\"Zg==\""},
        {"fo", "\"Zm8=\""},
        {"foo", "\"Zm9v\""},
        {"foob", "\"Zm9vYg==\""},
        {"fooba", "\"Zm9vYmE=\""},
        {"foobar", "\"Zm9vYmFy\""},
    };
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        json_add_base64(&out, pairs[i][0], strlen(pairs[i][0]));
        wrote(pairs[i][1]);
    }
    json_add_base64(&out, "\xfb\xff\xbf\x00", 4);
    wrote("\"+/+/AA==\"");
}

/* Goal: what leaves the engine as JSON is UTF-8, says which bytes were none, and is otherwise as it
 * was. Method: strings by hand; texts made by chance, whose bytes are had back from what is shown.
 */
static void shows(const char *text, const char *expected)
{
    buffer_clear(&out);
    mill_json_string(&out, text, strlen(text));
    assert_int_equal(json_make_utf8(&out, 0), strstr(expected, "\\\\x") != NULL);
    assert_int_equal(buffer_append_byte(&out, 0), 0);
    assert_string_equal(out.data, expected);
}

static void a_byte_that_is_not_utf8_is_shown(void **state)
{
    (void)state;
    shows("caf\xe9", "\"caf\\\\xe9\"");
    shows("\xe9t\xe9", "\"\\\\xe9t\\\\xe9\"");
    shows("a text that is longer than one word \xff",
          "\"a text that is longer than one word \\\\xff\"");
    shows("\xe2\x82", "\"\\\\xe2\\\\x82\"");
    shows("\xed\xa0\x80", "\"\\\\xed\\\\xa0\\\\x80\"");
}

static void utf8_stays_as_it_is(void **state)
{
    (void)state;
    shows("", "\"\"");
    shows("plain, and much longer than that", "\"plain, and much longer than that\"");
    shows("caf\xc3\xa9 \xe2\x82\xac \xf0\x9f\x8c\x8a",
          "\"caf\xc3\xa9 \xe2\x82\xac \xf0\x9f\x8c\x8a\"");
}

static void what_stands_before_is_not_looked_at(void **state)
{
    (void)state;
    buffer_clear(&out);
    json_add_text(&out, "\xff\xff");
    json_add_text(&out, "\"\xff\"");
    json_make_utf8(&out, 2);
    assert_int_equal(out.size, 9);
    assert_memory_equal(out.data, "\xff\xff\"\\\\xff\"", 9);
}

static void a_buffer_that_becomes_full_says_so(void **state)
{
    struct buffer small;
    (void)state;
    buffer_init(&small, 6);
    mill_json_string(&small, "\xff", 1);
    json_make_utf8(&small, 0);
    assert_true(small.failed);
    buffer_deinit(&small);
}

/* "\xe9" back to its byte; the texts below have no backslashes of their own. */
static size_t bytes_of(const char *json, size_t size, char *into)
{
    static const char digits[] = "0123456789abcdef";
    size_t used = 0;
    for (size_t i = 1; i + 1 < size; i++) {
        if (json[i] != '\\') {
            into[used++] = json[i];
            continue;
        }
        assert_memory_equal(json + i, "\\\\x", 3);
        into[used++] = (char)((strchr(digits, json[i + 3]) - digits) << 4 |
                              (strchr(digits, json[i + 4]) - digits));
        i += 4;
    }
    return used;
}

static void any_bytes_are_valid_json_and_not_lost(void **state)
{
    static const char telling[] =
        "a\x7f\x80\x8f\x90\x9f\xa0\xbf\xc0\xc2\xe0\xed\xef\xf0\xf4\xf5\xff";
    struct chance c = {11};
    (void)state;
    for (uint32_t i = 0; i < rounds(200000); i++) {
        char bytes[40];
        char back[40];
        size_t size = chance_below(&c, sizeof bytes + 1);
        for (size_t k = 0; k < size; k++) {
            bytes[k] = telling[chance_below(&c, sizeof telling - 1)];
        }
        buffer_clear(&out);
        mill_json_string(&out, bytes, size);
        json_make_utf8(&out, 0);
        assert_true(is_json(out.data, out.size) && text_is_utf8(out.data, out.size));
        assert_int_equal(bytes_of(out.data, out.size, back), size);
        assert_memory_equal(back, bytes, size);
    }
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, begin, end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(numbers_are_written_shortly),
        TEST(numbers_read_back_to_the_same_double),
        TEST(what_has_no_json_is_refused_and_nothing_written),
        TEST(integers_are_written_in_full),
        TEST(words_are_written_as_they_are),
        TEST(reserved_bytes_are_escaped),
        TEST(a_reserved_byte_is_found_wherever_it_stands),
        TEST(a_reserved_byte_is_found_in_a_text_of_any_size),
        TEST(all_other_bytes_stay_as_they_came),
        TEST(a_full_buffer_remembers_that_it_was),
        TEST(every_kind_of_value_is_converted),
        TEST(values_nest),
        TEST(what_has_no_json_becomes_null),
        TEST(names_of_members_are_strings_whatever_the_key),
        TEST(a_name_is_never_more_than_a_string),
        TEST(only_the_first_value_is_converted),
        TEST(a_value_cut_anywhere_is_damaged),
        TEST(deep_values_are_converted_up_to_the_limit),
        TEST(keys_are_converted),
        TEST(array_keys_are_converted),
        TEST(damaged_keys_are_refused),
        TEST(base64_is_as_the_standard_shows),
        TEST(a_byte_that_is_not_utf8_is_shown),
        TEST(utf8_stays_as_it_is),
        TEST(what_stands_before_is_not_looked_at),
        TEST(a_buffer_that_becomes_full_says_so),
        TEST(any_bytes_are_valid_json_and_not_lost),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
