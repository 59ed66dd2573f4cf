/* Goal: the past of a file is not read again with other frames than it was cut into.
 * Method: compare what the journal stores of sources that differ only in their frames. */
#include "pipeline/source/section.h"
#include "testing.h"

static uint64_t reading_of(const char *frame)
{
    return section_reading(&(struct graph_source){.format = format_named("frames"),
                                                  .decoding.framing = framing_of(frame)});
}

static void each_framing_is_another_reading(void **state)
{
    (void)state;
    assert_int_not_equal(reading_of("fixed 4"), reading_of("fixed 2"));
    assert_int_not_equal(reading_of("big 4"), reading_of("little 4"));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_framing_is_another_reading)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
