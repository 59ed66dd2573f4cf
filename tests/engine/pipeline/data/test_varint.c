/* Goal: varints have the bytes that Protobuf defines, and no reader goes past its end.
 * Method: known bytes; numbers of each size, cut at every byte, in memory that ends there. */
#include "base/memory.h"
#include "pipeline/data/varint.h"
#include "testing.h"

static void known_numbers_have_known_bytes(void **state)
{
    (void)state;
    OWNED_BUFFER b = {.max = 4};
    assert_int_equal(varint_append(&b, 300), 0);
    assert_int_equal(varint_append(&b, varint_zigzag(-1)), 0);
    assert_int_equal(varint_append(&b, varint_zigzag(1)), 0);
    assert_true(slice_is(buffer_slice(&b), "\xac\x02\x01\x02"));
    assert_int_not_equal(varint_append(&b, 0), 0);
    assert_true(varint_unzigzag(varint_zigzag(INT64_MIN)) == INT64_MIN);
    assert_true(varint_unzigzag(varint_zigzag(INT64_MAX)) == INT64_MAX);
}

static void only_a_whole_varint_is_read(void **state)
{
    (void)state;
    for (uint64_t v = UINT64_MAX; v > 0; v >>= 1) {
        char bytes[VARINT_BYTES_MAX];
        size_t whole = (size_t)(varint_put(bytes, v) - bytes);
        for (size_t size = 1; size <= whole; size++) {
            OWNED char *copy = exact_copy(bytes, size);
            struct reader in;
            reader_init(&in, copy, size);
            assert_int_equal(varint_read(&in), size == whole ? v : 0);
            assert_int_equal(in.failed, size < whole);
            assert_int_equal(reader_left(&in), 0);
        }
    }
}

static void eleven_bytes_are_too_many(void **state)
{
    (void)state;
    static const char bytes[] = "\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x01";
    uint64_t v = 0;
    assert_null(varint_get(bytes, bytes + 11, &v));
    assert_ptr_equal(varint_get(bytes + 1, bytes + 11, &v), bytes + 11);
    assert_int_equal(v, UINT64_C(1) << 63);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(known_numbers_have_known_bytes),
        cmocka_unit_test(only_a_whole_varint_is_read),
        cmocka_unit_test(eleven_bytes_are_too_many),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
