/* Goal: a frame is taken only when it is whole, and a length beyond the limit is refused.
 * Method: frames written by hand, and each of their beginnings. */
#include "pipeline/format/framing.h"
#include "testing.h"

#define BYTES(text)                                                                                \
    {                                                                                              \
        text, sizeof(text) - 1                                                                     \
    }

static void only_a_whole_frame_is_taken(void **state)
{
    (void)state;
    static const struct {
        const char *framing;
        struct slice bytes;
    } frames[] = {{"fixed 3", BYTES("a\nc")},
                  {"big 1", BYTES("\3a\nc")},
                  {"big 4", BYTES("\0\0\0\3a\nc")},
                  {"little 2", BYTES("\3\0a\nc")},
                  {"varint", BYTES("\203\200\0a\nc")}};
    for (size_t i = 0; i < sizeof frames / sizeof *frames; i++) {
        struct framing f = framing_of(frames[i].framing);
        struct slice payload = {NULL, 0};
        for (size_t size = 0; size <= frames[i].bytes.size; size++) {
            struct slice rest = {frames[i].bytes.data, size};
            bool is_whole = size == frames[i].bytes.size;
            assert_int_equal(framing_next(&f, &rest, &payload),
                             is_whole ? FRAME_WHOLE : FRAME_SHORT);
            assert_int_equal(rest.size, is_whole ? 0 : size);
        }
        assert_true(slice_is(payload, "a\nc"));
    }
}

static enum frame_found first_frame(const char *framing, struct slice bytes)
{
    struct framing f = framing_of(framing);
    return framing_next(&f, &bytes, &(struct slice){NULL, 0});
}

static void a_length_has_a_limit(void **state)
{
    (void)state;
    assert_int_equal(first_frame("big 4", (struct slice)BYTES("\0\200\0\0")), FRAME_SHORT);
    assert_int_equal(first_frame("big 4", (struct slice)BYTES("\0\200\0\1")), FRAME_TOO_LONG);
    assert_int_equal(first_frame("varint", (struct slice)BYTES("\200\200\200\200\200")),
                     FRAME_TOO_LONG);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_whole_frame_is_taken),
        cmocka_unit_test(a_length_has_a_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
