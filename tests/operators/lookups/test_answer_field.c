/* Goal: a record gets its field wherever its blanks are, and is JSON afterwards. Method: texts that
 * sources would give, compared byte for byte. */
#include "base/limits.h"
#include "base/memory.h"
#include "operators/lookups/answer_field.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/parsed_fields.h"
#include "testing.h"

/* @param answer  msgpack */
static void expect(const char *record, const char *answer, const char *wanted)
{
    struct answer_field f;
    OWNED_BUFFER value = {.max = KIB};
    answer_field_init(&f, "a", NULL);
    mill_pack_record(&value, record, strlen(record));
    struct mill_cell cell = answer_field_set(&f, buffer_slice(&value), slice_of(""),
                                             (struct slice){answer, strlen(answer)});
    OWNED char *came = memory_copy(cell.ptr, cell.len);
    assert_int_equal(cell.kind, MILL_RECORD);
    assert_string_equal(came, wanted);
    answer_field_deinit(&f);
}

static void blanks_do_not_matter(void **state)
{
    (void)state;
    expect("{}", "\x07", "{\"a\":7}");
    expect(" { \t} ", "\x07", " {\"a\":7}");
    expect("{ \"b\" : {} }\r", "\x07", "{ \"b\" : {},\"a\":7}");
    expect("{ \"b\" : \"}\" }", "", "{ \"b\" : \"}\" }");
}

static void each_member_of_that_name_goes(void **state)
{
    (void)state;
    expect("{ \"a\" : 1 , \"b\" : 2 , \"a\" : null }", "\x07", "{\"b\" : 2,\"a\":7}");
    expect("{\"b\":1.0 , \"\\u0061\":[1] , \"c\":2}", "", "{\"b\":1.0 , \"c\":2}");
    expect("{\"a\":1,\"a\":2}", "", "{}");
}

static void the_answer_is_a_parsed_field(void **state)
{
    (void)state;
    const struct {
        const char *answer;
        enum mill_kind kind;
    } cases[] = {{"", MILL_EMPTY},       {"\x07", MILL_NUMBER},  {"\xa1x", MILL_STRING},
                 {"\xa1\n", MILL_BOXED}, {"\xc2", MILL_BOOLEAN}, {"\x91\x07", MILL_LIST}};
    const char parsed[sizeof(struct parsed_field) + sizeof(uint32_t)] = {0};
    OWNED_BUFFER value = {.max = KIB};
    mill_pack_record(&value, "{}", 2);
    struct answer_field f;
    answer_field_init(&f, "a", NULL);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct mill_cell record =
            answer_field_set(&f, buffer_slice(&value), (struct slice){parsed, sizeof parsed},
                             slice_of(cases[i].answer));
        struct mill_cell own = {0};
        assert_int_equal(record.known, sizeof parsed);
        assert_true(parsed_fields_read(record.ptr, 1, 0, &own));
        assert_int_equal(own.kind, cases[i].kind);
        assert_true(own.kind != MILL_STRING || slice_is((struct slice){own.ptr, own.len}, "x"));
    }
    answer_field_deinit(&f);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(blanks_do_not_matter),
        cmocka_unit_test(each_member_of_that_name_goes),
        cmocka_unit_test(the_answer_is_a_parsed_field),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
