/* Goal: an object has the members that have a value, whether it is their own or that of a column.
 * Method: each kind of cell in each of the two places; text and msgpack. */
#include <math.h>
#include <string.h>

#include "base/ffi.h"
#include "base/limits.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "testing.h"

static struct buffer out;
static struct mill_member list[2];
static struct mill_members members;
static struct mill_cell own[2];
static struct mill_cell column[2];

/* {"a": own value, "b": field of a row} */
static int begin(void **state)
{
    (void)state;
    buffer_init(&out, 1000);
    memset(list, 0, sizeof list);
    memset(own, 0, sizeof own);
    memset(column, 0, sizeof column);
    list[0] = (struct mill_member){.value = &own[0], .name = "\"a\":", .name_len = 4};
    list[1] = (struct mill_member){
        .value = &own[1], .name = "\"b\":", .name_len = 4, .is_field = 1, .column = column};
    members = (struct mill_members){.list = list, .count = 2};
    return 0;
}

static int end(void **state)
{
    (void)state;
    buffer_deinit(&out);
    return 0;
}

static void is_written(uint32_t row, const char *expected)
{
    assert_true(mill_members_json(&members, row, &out));
    assert_int_equal(buffer_append_byte(&out, 0), 0);
    assert_string_equal(out.data, expected);
    buffer_clear(&out);
}

static void members_without_a_value_are_left_out(void **state)
{
    (void)state;
    assert_false(mill_members_json(&members, 0, &out));
    assert_false(mill_members_pack(&members, 0, &out));
    buffer_clear(&out);
    members.is_object = 1;
    is_written(0, "{}");
    column[1] = cell_number(-0.0);
    is_written(1, "{\"b\":-0}");
    own[0] = cell_number(2.5);
    is_written(0, "{\"a\":2.5}");
    is_written(1, "{\"a\":2.5,\"b\":-0}");
}

static void all_kinds_of_values_are_written(void **state)
{
    (void)state;
    own[0] = (struct mill_cell){.kind = MILL_INT64, .i64 = INT64_MIN};
    column[0] = (struct mill_cell){.kind = MILL_UINT64, .u64 = UINT64_MAX};
    column[1] = (struct mill_cell){.kind = MILL_BOOLEAN, .len = 1};
    is_written(0, "{\"a\":-9223372036854775808,\"b\":18446744073709551615}");
    is_written(1, "{\"a\":-9223372036854775808,\"b\":true}");
    own[0] = cell_bytes(MILL_STRING, (struct slice){"\"\n\xff", 3});
    column[0] = cell_bytes(MILL_RECORD, (struct slice){"{ }", 3});
    is_written(0, "{\"a\":\"\\\"\\n\xff\",\"b\":{ }}");
}

static void a_number_that_json_does_not_have_is_refused(void **state)
{
    (void)state;
    own[0] = cell_number(HUGE_VAL);
    assert_false(mill_members_json(&members, 0, &out));
    own[0] = cell_number(nan(""));
    assert_false(mill_members_json(&members, 0, &out));
}

static void fields_are_ready_when_their_cells_are_what_a_script_would_see(void **state)
{
    (void)state;
    static const bool ready[] = {
        [MILL_EMPTY] = true,   [MILL_NUMBER] = true, [MILL_STRING] = true, [MILL_BOOLEAN] = true,
        [MILL_INT64] = true,   [MILL_UINT64] = true, [MILL_RECORD] = true, [MILL_LIST] = false,
        [MILL_PACKED] = false, [MILL_BOXED] = false, [MILL_BAD] = false,
    };
    for (uint16_t kind = MILL_EMPTY; kind <= MILL_BAD; kind++) {
        column[1].kind = kind;
        members.is_copying = 0;
        assert_int_equal(mill_members_ready(&members, 1), ready[kind]);
        members.is_copying = 1;
        assert_int_equal(mill_members_ready(&members, 1), ready[kind] && kind != MILL_RECORD);
    }
    list[1].column = NULL; /* nobody has read the field yet */
    assert_false(mill_members_ready(&members, 0));
}

static void packed_objects_are_those_of_json(void **state)
{
    (void)state;
    static const char *const texts[] = {"{}", "{\"a\":1}", "{\"a\":1,\"b\":\"x\"}"};
    list[0].name = "\xa1"
                   "a";
    list[1].name = "\xa1"
                   "b";
    list[0].name_len = list[1].name_len = 2;
    members.is_object = 1;
    for (int i = 0; i < 3; i++) {
        own[0] = i > 0 ? cell_number(1) : (struct mill_cell){.kind = MILL_EMPTY};
        column[0] = i > 1 ? cell_bytes(MILL_STRING, (struct slice){"x", 1})
                          : (struct mill_cell){.kind = MILL_EMPTY};
        assert_true(mill_members_pack(&members, 0, &out));
        struct buffer json = {.max = 100};
        size_t used = 0;
        assert_int_equal(cell_msgpack_to_json(buffer_slice(&out), &used, &json), 0);
        assert_int_equal(used, out.size);
        assert_int_equal(json.size, strlen(texts[i]));
        assert_memory_equal(json.data, texts[i], json.size);
        buffer_deinit(&json);
        buffer_clear(&out);
    }
}

TEST_SUITE()
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(members_without_a_value_are_left_out),
        TEST(all_kinds_of_values_are_written),
        TEST(a_number_that_json_does_not_have_is_refused),
        TEST(fields_are_ready_when_their_cells_are_what_a_script_would_see),
        TEST(packed_objects_are_those_of_json),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
