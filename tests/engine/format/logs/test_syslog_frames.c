/* Goal: both framings work on one connection, also after a message that is too long. Method: an
 * example; fuzz_received divides the bytes in other ways. */
#include "format/logs/syslog_frames.h"
#include "testing.h"

static void messages_are_counted_or_delimited(void **state)
{
    (void)state;
    static const char bytes[] = "3 a\nb12x\n10 0123456789c\0half";
    static const char *const wanted[] = {"a\nb", "12x", "01234", "c"};
    struct slice rest = {bytes, sizeof bytes - 1};
    struct syslog_frames f = {.message.max = 5};
    for (int i = 0; i < 4; i++) {
        assert_true(syslog_frames_take(&f, &rest));
        assert_true(slice_is(buffer_slice(&f.message), wanted[i]));
        assert_int_equal(f.message.failed, i == 2);
        buffer_clear(&f.message);
    }
    assert_false(syslog_frames_take(&f, &rest));
    buffer_deinit(&f.message);
}

static void a_line_may_begin_with_a_number(void **state)
{
    (void)state;
    static const char bytes[] = "2000 rows\n5 <1>a\n7 \n1  <\n";
    static const char *const wanted[] = {"2000 rows", "<1>a\n", "7 ", "1  <"};
    struct syslog_frames f = {.message.max = 50, .first = '<'};
    size_t count = 0;
    for (size_t at = 0; at < sizeof bytes - 1; at++) {
        if (syslog_frames_take(&f, &(struct slice){bytes + at, 1})) {
            assert_true(count < 4 && slice_is(buffer_slice(&f.message), wanted[count++]));
            buffer_clear(&f.message);
        }
    }
    assert_int_equal(count, 4);
    buffer_deinit(&f.message);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages_are_counted_or_delimited),
        cmocka_unit_test(a_line_may_begin_with_a_number),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
