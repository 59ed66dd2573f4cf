/* Goal: a record gets its field wherever its blanks are, and is JSON afterwards. Method: texts that
 * sources would give, compared byte for byte. */
#include "base/limits.h"
#include "base/memory.h"
#include "operators/lookups/answer_field.h"
#include "pipeline/data/cell.h"
#include "testing.h"

/* @param answer  msgpack */
static void expect(const char *record, const char *answer, const char *wanted)
{
    struct answer_field f;
    OWNED_BUFFER value = {.max = KIB};
    answer_field_init(&f, "a", NULL);
    mill_pack_record(&value, record, strlen(record));
    struct mill_cell cell =
        answer_field_set(&f, buffer_slice(&value), (struct slice){answer, strlen(answer)});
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

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(blanks_do_not_matter),
        cmocka_unit_test(each_member_of_that_name_goes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
