/* Goal: a key's state is read as it was written, and bytes that are cut or unknown are damage.
 * Method: states with and without each optional part. */
#include <string.h>

#include "operators/alerts/alert_store.h"
#include "testing.h"

static struct alert_state state_of(bool is_by_clock, bool has_window, bool has_bad)
{
    struct alert_state s = {
        .key = {.status = ALERT_FIRING, .last_ms = 30, .since_ms = 10, .told_ms = 20},
        .is_by_clock = is_by_clock,
        .offset_ms = is_by_clock ? -7 : 0,
    };
    s.key.latest = (struct alert_sample){
        {"\x05", 1}, has_window * 21, has_window * 31, .is_filled = has_window};
    s.key.is_between = s.key.is_clearing = has_bad;
    s.key.good_ms = has_bad ? 25 : 0;
    s.key.began_ms = has_window ? 0 : s.key.since_ms;
    s.key.silent_ms = has_bad ? 40 : 0;
    s.key.wake_ms = is_by_clock ? 50 : 0;
    s.key.is_listed = has_window;
    s.key.is_awaited = is_by_clock;
    if (has_bad) {
        s.key.bad = (struct alert_sample){
            {"\xa1x", 2}, has_window * 11, has_window * 21, .is_filled = false};
    }
    return s;
}

static void assert_same_sample(const struct alert_sample *a, const struct alert_sample *b)
{
    assert_int_equal(a->value.size, b->value.size);
    assert_true(a->value.size == 0 || slice_equal(a->value, b->value));
    assert_int_equal(a->start_ms, b->start_ms);
    assert_int_equal(a->end_ms, b->end_ms);
    assert_int_equal(a->is_filled, b->is_filled);
}

static void a_state_is_read_as_it_was_written(void **unused)
{
    (void)unused;
    OWNED_BUFFER bytes = {.max = ALERT_STATE_BYTES_MAX};
    for (int parts = 0; parts < 8; parts++) {
        struct alert_state s = state_of((parts & 1) != 0, (parts & 2) != 0, (parts & 4) != 0);
        struct alert_state read;
        alert_state_write(&s, &bytes);
        assert_int_equal(alert_state_read(buffer_slice(&bytes), &read, NULL), 0);
        assert_int_equal(read.key.status, ALERT_FIRING);
        assert_true(read.key.last_ms == 30 && read.key.since_ms == 10 && read.key.told_ms == 20);
        assert_true(read.is_by_clock == s.is_by_clock && read.offset_ms == s.offset_ms);
        assert_true(read.key.is_between == s.key.is_between);
        assert_true(read.key.is_clearing == s.key.is_clearing && read.key.good_ms == s.key.good_ms);
        assert_true(read.key.began_ms == s.key.began_ms && read.key.silent_ms == s.key.silent_ms);
        assert_int_equal(read.key.wake_ms, s.key.wake_ms);
        assert_true(read.key.is_listed == s.key.is_listed);
        assert_true(read.key.is_awaited == s.key.is_awaited);
        assert_same_sample(&read.key.latest, &s.key.latest);
        assert_same_sample(&read.key.bad, &s.key.bad);
    }
}

static void cut_or_unknown_bytes_are_damage(void **unused)
{
    (void)unused;
    OWNED_BUFFER bytes = {.max = ALERT_STATE_BYTES_MAX};
    struct alert_state s = state_of(true, true, true);
    alert_state_write(&s, &bytes);
    for (size_t size = 0; size < bytes.size; size++) {
        assert_int_equal(alert_state_read((struct slice){bytes.data, size}, &s, NULL),
                         MILL_ECORRUPT);
    }
    bytes.data[0] = ALERT_SILENT + 1;
    assert_int_equal(alert_state_read(buffer_slice(&bytes), &s, NULL), MILL_ECORRUPT);
}

static void a_bad_value_that_does_not_fit_is_left_out(void **unused)
{
    (void)unused;
    OWNED_BUFFER bytes = {.max = ALERT_STATE_BYTES_MAX};
    size_t size = LIMIT_STATE_VALUE_BYTES_MAX / 2 + KIB;
    OWNED char *large = memory_zero(size, 1);
    struct alert_state s = state_of(false, false, true);
    s.key.latest.value = s.key.bad.value = (struct slice){large, size};
    alert_state_write(&s, &bytes);
    assert_int_equal(alert_state_read(buffer_slice(&bytes), &s, NULL), 0);
    assert_true(s.key.is_between && s.key.latest.value.size == size && s.key.bad.value.size == 0);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_state_is_read_as_it_was_written),
        cmocka_unit_test(cut_or_unknown_bytes_are_damage),
        cmocka_unit_test(a_bad_value_that_does_not_fit_is_left_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
