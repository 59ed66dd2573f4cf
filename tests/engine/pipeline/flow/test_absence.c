/* Goal: an outage holds a watermark for max_outage and no longer, whatever else the source does.
 * Method: sequences of presence, a second each, and what each second means. */
#include "pipeline/flow/watermark.h"
#include "testing.h"

#define SOURCE 7

/* In `story`: '.' present, 'i' present with input, '?' unsure, 'x' down. */
static struct absences live(const char *story, char *effects)
{
    struct absences now = {.count = 0};
    for (size_t i = 0; story[i] != '\0'; i++) {
        enum presence presence = story[i] == 'x'   ? PRESENCE_NONE
                                 : story[i] == '?' ? PRESENCE_UNSURE
                                                   : PRESENCE_SURE;
        struct absence_news news = {SOURCE, presence, story[i] == 'i'};
        struct absences next;
        absences_advance(&now, &news, 1, (struct absence_times){(int64_t)(i + 1) * 1000, 1000, 0},
                         &next);
        now = next;
        effects[i] = ".pwh"[absence_effect(absences_find(&now, SOURCE), 3000, 2500)];
        effects[i + 1] = '\0';
    }
    return now;
}

static void each_second_has_its_effect(void **state)
{
    (void)state;
    const char *const stories[][2] = {
        {"..?..", "..w.."},       {"xx....", "hhww.."},       {"xxxxx?x...", "hhhpppp..."},
        {"xx.xx.xx", "hhwpp.pp"}, {"xxixxixxx", "hhwhhwhhh"},
    };
    for (size_t i = 0; i < sizeof stories / sizeof *stories; i++) {
        char effects[16];
        (void)live(stories[i][0], effects);
        assert_string_equal(effects, stories[i][1]);
    }
}

static void a_pause_ends_at_max_outage(void **state)
{
    (void)state;
    char effects[16];
    struct absences a = live("....xxxxxxxx", effects);
    struct absence_pause p = absences_pause((struct absences_of){&a, 1}, 3000);
    assert_int_equal(absence_pause_after(&p, 1000), 3000 + 5000);
    assert_int_equal(absence_pause_after(&p, 10000), 2000);
    assert_int_equal(absence_pause_after(&p, 12000), 0);
    assert_int_equal(absences_pause((struct absences_of){&a, 0}, 3000).length_ms, 0);
}

static void it_reads_back_as_it_was(void **state)
{
    (void)state;
    char effects[16];
    struct absences a = live("xxixxx.", effects);
    struct absences read;
    OWNED_BUFFER bytes = {.max = ABSENCES_BYTES_MAX};
    absences_encode(&a, &bytes);
    assert_int_equal(absences_decode(&read, buffer_slice(&bytes), NULL), 0);
    assert_int_equal(read.count, 1);
    const struct absence *one = &read.items[0];
    const int64_t times[] = {one->absent_ms, one->lost_ms, one->back_ms, one->ended_ms};
    assert_memory_equal(times, ((int64_t[]){3000, 4000, 1000, 6000}), sizeof times);
    bytes.size--;
    assert_int_equal(absences_decode(&read, buffer_slice(&bytes), NULL), MILL_ECORRUPT);
}

/* Source 1 is busy. The other has two partitions that claim to have more, as those of Kafka do. */
static int64_t run_epoch(struct watermark *w, int64_t busy_ms, enum absence_effect effect)
{
    watermark_saw(w, &(struct watermark_record){busy_ms, 1, 0, 0});
    watermark_found(w, 1, 0, PARTITION_ENDED);
    watermark_found(w, SOURCE, 0, PARTITION_IS_OPEN);
    watermark_found(w, SOURCE, 1, PARTITION_WAITS);
    watermark_found_absence(w, SOURCE, effect);
    watermark_advance(w, 1000);
    watermark_committed(w, true);
    return w->now_ms;
}

static void a_source_that_is_passed_over_turns_idle(void **state)
{
    (void)state;
    struct watermark w = watermark_with((struct watermark_options){.idle_ms = 2000});
    watermark_saw(&w, &(struct watermark_record){50, SOURCE, 0, 0});
    assert_true(run_epoch(&w, 100, ABSENCE_HOLDS) == WATERMARK_NONE);
    assert_int_equal(run_epoch(&w, 200, ABSENCE_PASSED), 50);
    assert_int_equal(run_epoch(&w, 300, ABSENCE_PASSED), 300);
    watermark_deinit(&w);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_second_has_its_effect),
        cmocka_unit_test(a_pause_ends_at_max_outage),
        cmocka_unit_test(it_reads_back_as_it_was),
        cmocka_unit_test(a_source_that_is_passed_over_turns_idle),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
