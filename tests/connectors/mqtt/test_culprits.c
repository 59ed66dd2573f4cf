/* Goal: a row is blamed for a hang-up only with evidence, and a barred topic is tried again.
 * Method: the events of a sender, with given times. */
#include "base/memory.h"
#include "connectors/mqtt/culprits.h"
#include "testing.h"

static const struct mqtt_row_traits good = {1, 10}, bad = {2, 10};

static void hang_ups_alone_blame_no_row(void **state)
{
    (void)state;
    OWNED struct mqtt_culprits *c = memory_zero(1, sizeof *c);
    assert_false(mqtt_culprits_guess(c, bad));
    mqtt_culprits_taken(c, good, false);
    for (int i = 0; i < 100; i++) {
        assert_false(mqtt_culprits_hung_up(c, good, false, i));
    }
    assert_false(mqtt_culprits_guess(c, good));
    assert_true(mqtt_culprits_guess(c, (struct mqtt_row_traits){good.topic, 5000}));
}

static void a_barred_topic_is_tried_again_and_then_forgiven(void **state)
{
    (void)state;
    OWNED struct mqtt_culprits *c = memory_zero(1, sizeof *c);
    assert_false(mqtt_culprits_hung_up(c, bad, false, 0));
    mqtt_culprits_taken(c, good, true);
    for (int i = 0; i < 8; i++) {
        assert_false(mqtt_culprits_is_barred(c, bad, 0));
        assert_true(mqtt_culprits_hung_up(c, bad, false, 0));
        mqtt_culprits_forget(c);
    }
    assert_true(mqtt_culprits_is_barred(c, bad, 999999));
    assert_false(mqtt_culprits_is_barred(c, (struct mqtt_row_traits){bad.topic, 9}, 0));
    assert_false(mqtt_culprits_is_barred(c, bad, 1000000));
    assert_false(mqtt_culprits_trusts(c, bad));
    mqtt_culprits_taken(c, bad, false);
    assert_true(mqtt_culprits_trusts(c, bad));
    assert_false(mqtt_culprits_hung_up(c, bad, false, 1000000));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hang_ups_alone_blame_no_row),
        cmocka_unit_test(a_barred_topic_is_tried_again_and_then_forgiven),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
