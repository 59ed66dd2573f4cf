/* Goal: a replica is trusted only while it is a beginning of its changelog. Method: messages and
 * ends by hand. */
#include "cluster/replica.h"
#include "cluster_world.h"

#define KEY SLICE("LINE\1\0\0k")

static enum replica_verdict apply(struct replica *r, int64_t offset, struct slice key,
                                  struct slice value)
{
    OWNED_BUFFER room = {.max = KIB};
    OWNED_BATCH *batch = store_batch_create();
    return replica_apply(r, &(struct replica_message){offset, key, value}, &room, batch);
}

/* It wrote offset 10 at time 1000, was loaded again, and aims at an end. Removals last 500 ms. */
static struct replica aimed(int64_t end, int64_t now_ms)
{
    struct store *s = store_create_memory();
    struct replica r = {STATE_NUMBER, .lineage = bytes_get_u32("LINE")};
    OWNED_BATCH *batch = store_batch_create();
    replica_wrote(&r, &(struct replica_message){10, KEY, SLICE("v")}, 1000);
    replica_save(&r, batch);
    assert_int_equal(store_write(s, batch, true, NULL), 0);
    assert_int_equal(replica_load(&r, s, NULL), 0);
    store_close(s);
    replica_aim(&r, (struct replica_end){end, now_ms}, 500);
    return r;
}

static void one_that_is_behind_rolls_forward(void **state)
{
    (void)state;
    struct replica r = aimed(20, 1499);
    assert_int_equal(apply(&r, 10, KEY, SLICE("v")), REPLICA_FINE);
    replica_reach(&r, 19, 1499);
    assert_true(r.is_behind);
    replica_reach(&r, 20, 1499);
    assert_false(r.is_behind);
    replica_aim(&r, (struct replica_end){30, 1998}, 500);
    assert_null(r.flaw);
}

static void age_is_a_flaw_only_if_the_changelog_has_grown(void **state)
{
    (void)state;
    assert_null(aimed(12, 9000).flaw);
    assert_string_equal(aimed(13, 1500).flaw, "is older than delete.retention.ms");
    struct replica slow = aimed(20, 1499);
    replica_reach(&slow, 15, 1500);
    assert_non_null(slow.flaw);
}

static void another_history_is_a_flaw(void **state)
{
    (void)state;
    struct replica all[] = {aimed(10, 1000), aimed(20, 1000), aimed(20, 1000), aimed(20, 1000)};
    assert_int_equal(apply(&all[1], 10, KEY, SLICE("other")), REPLICA_FINE);
    assert_int_equal(apply(&all[2], 11, SLICE("ELSE\1\0\0k"), SLICE("v")), REPLICA_FINE);
    replica_reach(&all[3], 20, 1499);
    for (int i = 0; i < 4; i++) {
        assert_non_null(all[i].flaw);
    }
}

static void expect_verdict(struct slice key, enum replica_verdict verdict)
{
    struct replica r = aimed(20, 1000);
    assert_int_equal(apply(&r, 10, KEY, SLICE("v")), REPLICA_FINE);
    assert_int_equal(apply(&r, 11, key, SLICE("v")), verdict);
    assert_true(r.flaw == NULL && r.last == 10);
}

static void foreign_messages_are_not_applied(void **state)
{
    (void)state;
    const struct slice foreign[] = {{NULL, 0}, SLICE("LINE"), SLICE("ELSE\1\0\0k")};
    const struct slice unreadable[] = {SLICE("LINE\4\0\0k"), SLICE("LINE\1\0"),
                                       SLICE("LINE\0\0\0k"), SLICE("LINE\3\0\0k"),
                                       SLICE("LINE\1\1\0k")};
    for (size_t i = 0; i < sizeof foreign / sizeof *foreign; i++) {
        expect_verdict(foreign[i], REPLICA_FOREIGN);
    }
    for (size_t i = 0; i < sizeof unreadable / sizeof *unreadable; i++) {
        expect_verdict(unreadable[i], REPLICA_UNREADABLE);
    }
}

static void an_empty_one_takes_nothing_before_the_first_message(void **state)
{
    (void)state;
    struct replica r = {.operator_number = STATE_NUMBER};
    assert_int_equal(apply(&r, 10, KEY, SLICE("v")), REPLICA_FINE);
    assert_int_equal(r.lineage, 0);
    assert_int_equal(apply(&r, 11, SLICE("LINE\0"), SLICE("")), REPLICA_FINE);
    assert_int_equal(r.lineage, bytes_get_u32("LINE"));
}

static void one_that_is_half_cleared_is_not_trusted(void **state)
{
    (void)state;
    struct store *s = store_create_memory();
    struct replica r = aimed(20, 1000);
    store_memory_fail(s, 3, MILL_EIO);
    assert_int_equal(replica_clear(&r, s, NULL), MILL_EIO);
    assert_int_equal(replica_load(&r, s, NULL), 0);
    replica_aim(&r, (struct replica_end){20, 1000}, 500);
    assert_non_null(r.flaw);
    store_close(s);
}

static void it_is_replaced_only_when_the_listed_lineage_is_found(void **state)
{
    (void)state;
    struct replica r = aimed(5, 1000);
    assert_true(replica_judge(&r, bytes_get_u32("NEXT"), (struct replica_tip){3, 0}));
    apply(&r, 0, SLICE("HALF\0"), SLICE(""));
    struct replica in_vain = r;
    replica_reach(&in_vain, 5, 1000);
    assert_int_equal(in_vain.phase, REPLICA_STRANDED);
    apply(&r, 2, SLICE("NEXT\0"), SLICE(""));
    assert_int_equal(r.phase, REPLICA_REPLACED);
}

static void an_old_one_that_has_the_tip_goes_on(void **state)
{
    (void)state;
    struct replica r = aimed(20, 9000);
    assert_true(replica_judge(&r, r.lineage, (struct replica_tip){10, 0}));
    assert_true(r.flaw == NULL && r.phase == REPLICA_FOLLOWS);
}

static void an_old_one_is_rebuilt_while_its_owner_writes_on(void **state)
{
    (void)state;
    struct replica r = aimed(20, 9000);
    assert_true(replica_judge(&r, r.lineage, (struct replica_tip){25, 0}));
    apply(&r, 0, SLICE("LINE\0"), SLICE(""));
    assert_int_equal(r.phase, REPLICA_REPLACED);
}

static void one_whose_last_removal_is_gone_too_early_stays(void **state)
{
    (void)state;
    const int64_t hour_ms = 3600000;
    struct replica r = aimed(12, 1000);
    replica_aim(&r, (struct replica_end){20, 8 * hour_ms}, 24 * hour_ms);
    replica_reach(&r, 20, 8 * hour_ms);
    assert_true(replica_judge(&r, r.lineage, (struct replica_tip){10, 1000}));
    assert_int_equal(r.phase, REPLICA_STRANDED);
}

static void an_offset_that_is_used_again_is_a_flaw(void **state)
{
    (void)state;
    struct replica r = aimed(12, 1000);
    replica_wrote(&r, &(struct replica_message){10, KEY, SLICE("w")}, 1000);
    assert_non_null(r.flaw);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_that_is_behind_rolls_forward),
        cmocka_unit_test(age_is_a_flaw_only_if_the_changelog_has_grown),
        cmocka_unit_test(another_history_is_a_flaw),
        cmocka_unit_test(foreign_messages_are_not_applied),
        cmocka_unit_test(an_empty_one_takes_nothing_before_the_first_message),
        cmocka_unit_test(it_is_replaced_only_when_the_listed_lineage_is_found),
        cmocka_unit_test(an_old_one_that_has_the_tip_goes_on),
        cmocka_unit_test(an_old_one_is_rebuilt_while_its_owner_writes_on),
        cmocka_unit_test(one_whose_last_removal_is_gone_too_early_stays),
        cmocka_unit_test(an_offset_that_is_used_again_is_a_flaw),
        cmocka_unit_test(one_that_is_half_cleared_is_not_trusted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
