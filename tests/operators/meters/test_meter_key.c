/* Goal: a key tells each pane as complete once, after all its pieces, and by the time that
 * meter_due names; the pieces add up to the counter. Method: pauses of many lengths. */
#include "operators/meters/meter_key.h"
#include "testing.h"

#define PANE_MS 10
#define GAP_MS  25

struct told {
    uint64_t complete_until_ms;
    uint64_t known_ms;
    double amount;
    uint32_t count;
};

static void note(void *context, const struct meter_event *event)
{
    struct told *told = context;
    told->count++;
    if (event->kind == METER_PIECE || event->kind == METER_COMPLETE) {
        assert_true(event->time_ms >= told->complete_until_ms);
    }
    if (event->kind == METER_COMPLETE) {
        told->complete_until_ms = event->time_ms - event->time_ms % PANE_MS + PANE_MS;
    }
    told->known_ms += event->known_ms;
    told->amount += event->amount;
}

static void pass_time(struct meter *m, struct meter_key *k, const struct told *told,
                      uint64_t until_ms)
{
    for (uint64_t due_ms; (due_ms = meter_due(m, k)) <= until_ms;) {
        uint32_t before = told->count;
        meter_advance(m, k, due_ms - 1);
        assert_int_equal(told->count, before);
        meter_advance(m, k, due_ms);
        assert_true(told->count > before && m->reached_ms <= due_ms);
    }
}

static void pieces_come_before_their_pane_is_complete(void **unused)
{
    (void)unused;
    struct window_shape window = window_shape(WINDOW_TUMBLING, PANE_MS, PANE_MS);
    struct told told = {0};
    struct meter m = {.rules = {{.shape = METER_COUNTER, .gap_ms = GAP_MS}},
                      .count = 1,
                      .window = &window,
                      .tell = note,
                      .context = &told};
    struct meter_key k = {0};
    uint64_t time_ms = 0;
    uint64_t known_ms = 0;
    for (uint64_t i = 0; i < 2000; i++) {
        uint64_t pause_ms = i * i % 41;
        time_ms += pause_ms;
        known_ms += pause_ms <= GAP_MS ? pause_ms : 0;
        pass_time(&m, &k, &told, time_ms);
        meter_begin_record(&m, &k, time_ms);
        meter_read(&m, &k, 0, 3 * (double)time_ms);
        meter_advance(&m, &k, time_ms);
    }
    pass_time(&m, &k, &told, time_ms + GAP_MS + 1);
    assert_true(meter_due(&m, &k) == METER_NEVER && told.complete_until_ms > time_ms);
    assert_int_equal(told.known_ms, known_ms);
    assert_true(told.amount == 3 * (double)known_ms);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pieces_come_before_their_pane_is_complete),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
