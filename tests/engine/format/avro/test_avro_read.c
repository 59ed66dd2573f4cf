/*
 * Encodings that are rare or damaged. tests/kafka/test_avro.py compares with Apache's library.
 */
#include "avro_world.h"
#include "format/avro/avro_read.h"

/* @param wanted  the JSON, or what is wrong */
static void assert_read(const char *schema, struct slice bytes, const char *wanted)
{
    struct avro_schema s = {0};
    OWNED_BUFFER json = {.max = 1000};
    const char *wrong = avro_read(parsed(&s, schema), bytes, &json);
    OWNED char *came = wrong != NULL ? memory_text(wrong) : memory_copy(json.data, json.size);
    assert_string_equal(came, quoted(&s, wanted).data);
    avro_schema_deinit(&s);
}

#define READS(schema, bytes, wanted) assert_read(schema, (struct slice)BYTES(bytes), wanted)

static void rare_encodings_are_read(void **state)
{
    (void)state;
    READS("{'type':'array','items':'int'}", "\3\4\2\4\2\6\0", "[1,2,3]");
    READS("'long'", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\1", "-9223372036854775808");
    READS("'float'", "\0\0\x80\x3f", "1.0");
    READS("'double'", "\0\0\0\0\0\0\0\x80", "-0.0");
    READS("'float'", "\0\0\x80\xff", "'-Infinity'");
    READS("'float'", "\0\0\xc0\x7f", "'NaN'");
    READS("{'type':'long','logicalType':'timestamp-nanos'}", "\x13", "-0.00001");
    READS(LINKED_LIST, "\2\0", "{'n':{'n':null}}");
}

static void damage_is_named(void **state)
{
    (void)state;
    READS("'string'", "\1", "it ends in the middle of a value");
    READS("'string'", "\2\xe9", "a string is not UTF-8");
    READS("'int'", "\0\0", "bytes follow the end of the value");
    READS("'int'", "\x80\x80\x80\x80\x10", "an int has more than 32 bits");
    READS("'long'", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\2", "an integer has more than 64 bits");
    READS("'boolean'", "\2", "a boolean is neither 0 nor 1");
    READS("['null']", "\1", "an enum or a union has no such member");
}

static void a_message_cannot_take_all_memory_or_stack(void **state)
{
    (void)state;
    READS("{'type':'array','items':'null'}", "\xfe\xff\xff\xff\xff\x7f", "it is too large as JSON");
    static char links[500000];
    memset(links, 2, sizeof links);
    assert_read(LINKED_LIST, (struct slice){links, sizeof links}, "it is nested too deeply");
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rare_encodings_are_read),
        cmocka_unit_test(damage_is_named),
        cmocka_unit_test(a_message_cannot_take_all_memory_or_stack),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
