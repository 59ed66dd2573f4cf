/* Goal: a told watermark follows the notes of its writer, and nothing else. */
#include "pipeline/flow/watermark.h"
#include "testing.h"

#define NONE WATERMARK_NONE

static void end_epoch(struct watermark *w)
{
    watermark_advance_told(w, false);
    watermark_committed(w, true);
}

static void it_is_the_last_note_and_never_goes_back(void **state)
{
    (void)state;
    struct watermark w = watermark_with((struct watermark_options){.is_told = true});
    watermark_tell(&w, 1, 1, (struct watermark_note){100, NONE, NONE});
    watermark_tell(&w, 1, 2, (struct watermark_note){200, NONE, NONE});
    end_epoch(&w);
    assert_int_equal(w.now_ms, 200);
    watermark_tell(&w, 1, 3, (struct watermark_note){150, NONE, NONE});
    end_epoch(&w);
    assert_int_equal(w.now_ms, 200);
    watermark_deinit(&w);
}

static void the_writers_clock_gives_only_a_reach(void **state)
{
    (void)state;
    struct watermark w = watermark_with((struct watermark_options){.is_told = true});
    watermark_tell(&w, 1, 1, (struct watermark_note){100, 900, NONE});
    end_epoch(&w);
    watermark_advance_told(&w, false);
    assert_int_equal(w.next_ms, 100);
    assert_int_equal(watermark_reach(&w), 900);
    watermark_tell(&w, 1, 1, (struct watermark_note){120, NONE, NONE});
    watermark_advance_told(&w, false);
    assert_int_equal(watermark_reach(&w), 120);
    watermark_deinit(&w);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_the_last_note_and_never_goes_back),
        cmocka_unit_test(the_writers_clock_gives_only_a_reach),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
