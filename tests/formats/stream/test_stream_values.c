/* Goal: the decimals of a record and all values survive a line, and wrong lines are refused. */
#include <string.h>

#include "base/bytes.h"
#include "formats/stream/stream_values.h"
#include "testing.h"

#define BYTES_MAX 4096

static const char *read_record(const char *text, const char *places, struct buffer *into)
{
    return mill_stream_read_record(text, strlen(text), places, strlen(places), into);
}

static void the_places_of_decimals_go_there_and_back(void **state)
{
    (void)state;
    OWNED_BUFFER marked = {.max = BYTES_MAX};
    OWNED_BUFFER line = {.max = BYTES_MAX};
    OWNED_BUFFER scratch = {.max = BYTES_MAX};
    assert_null(read_record("{\"a\":1,\"s\":\"2\",\"b\":[1.50,3]}", "[1]", &marked));
    mill_stream_add_record(&line, marked.data, marked.size, &scratch);
    assert_true(
        slice_is(buffer_slice(&line), "{\"a\":1,\"s\":\"2\",\"b\":[1.50,3]},\"decimals\":[1]"));
}

static void a_place_must_be_that_of_a_number(void **state)
{
    (void)state;
    OWNED_BUFFER marked = {.max = BYTES_MAX};
    const char *const wrong[] = {"[2]", "[1,0]", "[-1]", "[\"0\"]"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_non_null(read_record("{\"a\":1,\"b\":2}", wrong[i], &marked));
    }
}

static void a_value_is_written_as_it_was_read(void **state)
{
    (void)state;
    const char *const texts[] = {"[1,\"a\",null]", "{\"$bytes\":\"/w==\"}", "{\"a\":{\"b\":true}}"};
    struct arena *scratch = mill_stream_open();
    OWNED_BUFFER packed = {.max = BYTES_MAX};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        OWNED_BUFFER line = {.max = BYTES_MAX};
        assert_null(mill_stream_read_value(texts[i], strlen(texts[i]), scratch, &packed));
        assert_int_equal(mill_stream_add_value(&line, &packed), texts[i][0] == '{');
        assert_true(slice_is(buffer_slice(&line), texts[i]));
    }
    assert_non_null(mill_stream_read_value("{\"$bytes\":1}", 12, scratch, &packed));
    assert_non_null(mill_stream_read_value("[1", 2, scratch, &packed));
    mill_stream_close(scratch);
}

static void ids_sort_as_their_bytes(void **state)
{
    (void)state;
    OWNED_BUFFER text = {.max = BYTES_MAX};
    mill_stream_add_id(&text, "\x00\x9f\xa0", 3);
    assert_true(slice_is(buffer_slice(&text), "009fa0"));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_places_of_decimals_go_there_and_back),
        cmocka_unit_test(a_place_must_be_that_of_a_number),
        cmocka_unit_test(a_value_is_written_as_it_was_read),
        cmocka_unit_test(ids_sort_as_their_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
