/* Goal: needed members keep their bytes, and unusual values stay whole. Method: single cases. */
#include "pipeline/data/msgpack.h"
#include "pipeline/data/narrow.h"
#include "pipeline/flow/change.h"
#include "testing.h"

#define NARROW_BYTES(text) ((struct slice){text, sizeof(text) - 1})
#define NEED_X             "\1\1\0\0x"
#define NEED_X_OF_Y        "\1\1\0\5y" NEED_X

static void assert_narrowed(struct slice value, struct slice need, struct slice wanted)
{
    OWNED_BUFFER into = {.max = 1000};
    OWNED_BUFFER scratch = {.max = 1000};
    narrow_packed(&into, value, need, &scratch);
    assert_int_equal(into.size, wanted.size);
    assert_memory_equal(into.data, wanted.data, wanted.size);
}

static void assert_narrowed_record(const char *text, struct slice need, const char *wanted)
{
    OWNED_BUFFER before = {.max = 1000};
    OWNED_BUFFER after = {.max = 1000};
    mill_pack_record(&before, text, strlen(text));
    mill_pack_record(&after, wanted, strlen(wanted));
    assert_narrowed(buffer_slice(&before), need, buffer_slice(&after));
}

static void needed_members_of_records_keep_their_text(void **state)
{
    (void)state;
    struct slice x = NARROW_BYTES(NEED_X);
    assert_narrowed_record("{\"xx\":\"\\\",\",\"x\":1.50,\"z\":null}", x, "{\"x\":1.50}");
    assert_narrowed_record("{ \"z\":[{}] , \"x\":\r\t\r1.5 }", x, "{\"x\":\r\t\r1.5}");
    assert_narrowed_record("{\"x\":1,\"z\":2,\"x\":3}", x, "{\"x\":1,\"x\":3}");
    assert_narrowed_record("{\"x\":1}", NARROW_BYTES("\0"), "{}");
    struct slice nested = NARROW_BYTES(NEED_X_OF_Y);
    assert_narrowed_record("{\"x\":1,\"y\":{\"x\":2,\"z\":3}}", nested, "{\"y\":{\"x\":2}}");
    assert_narrowed_record("{\"x\":1,\"y\":[{\"z\":3}]}", nested, "{\"y\":[{\"z\":3}]}");
}

static void maps_and_keyed_values_are_narrowed(void **state)
{
    (void)state;
    assert_narrowed(NARROW_BYTES("\x82\xa1y\x82\xa1x\1\xa1z\2\xa1z\3"), NARROW_BYTES(NEED_X_OF_Y),
                    NARROW_BYTES("\x81\xa1y\x81\xa1x\1"));
    assert_narrowed(NARROW_BYTES("\x92\7\x82\xa1x\1\xa1z\2"), NARROW_BYTES("\xff" NEED_X),
                    NARROW_BYTES("\x92\7\x81\xa1x\1"));
}

static void unusual_values_are_not_narrowed(void **state)
{
    (void)state;
    const char *texts[] = {"{\"z\":1}", "{\"x\":null,\"z\":1}", "{\"\\u0078\":1,\"x\":2,\"z\":3}",
                           "{}"};
    const char *values[] = {"\7", "\x92\1\2", "\x82\xa1x\1\2\3", "\x82\xa1x\xc0\xa1z\3",
                            "\x81\xa1z\1"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        assert_narrowed_record(texts[i], NARROW_BYTES(NEED_X), texts[i]);
    }
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        assert_narrowed(slice_of(values[i]), NARROW_BYTES(NEED_X), slice_of(values[i]));
    }
}

static void a_value_that_was_too_large_stays_failed(void **state)
{
    (void)state;
    struct buffer into = {0};
    mill_change_narrow(&into, &(struct buffer){.failed = true}, "", 0, ORIGIN_ROW,
                       &(struct buffer){0});
    assert_true(into.failed);
}

static void a_need_covers_those_with_fewer_fields(void **state)
{
    (void)state;
    const struct slice growing[] = {NARROW_BYTES("\0"), NARROW_BYTES(NEED_X_OF_Y),
                                    NARROW_BYTES("\1\1\0\0y"), NARROW_BYTES("\2\1\0\0x\1\0\0y"),
                                    NARROW_BYTES("")};
    for (size_t i = 0; i < sizeof growing / sizeof *growing; i++) {
        for (size_t k = 0; k < sizeof growing / sizeof *growing; k++) {
            assert_int_equal(narrow_covers(growing[i], growing[k]), i >= k);
        }
    }
    assert_true(narrow_covers(NARROW_BYTES("\377" NEED_X), NARROW_BYTES("\377\0")));
    assert_false(narrow_covers(NARROW_BYTES("\377" NEED_X), NARROW_BYTES(NEED_X)));
    assert_false(narrow_covers(NARROW_BYTES("\1\1\0\7x"), NARROW_BYTES(NEED_X)));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(needed_members_of_records_keep_their_text),
        cmocka_unit_test(maps_and_keyed_values_are_narrowed),
        cmocka_unit_test(unusual_values_are_not_narrowed),
        cmocka_unit_test(a_need_covers_those_with_fewer_fields),
        cmocka_unit_test(a_value_that_was_too_large_stays_failed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
