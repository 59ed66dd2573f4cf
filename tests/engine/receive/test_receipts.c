/* Goal: receipts come in order, and only for what is synced. Method: many requests, while the test
 * syncs too, as commits do. */
#include "receive/receipts.h"
#include "receiver_world.h"

static void give(const struct receipt *receipt)
{
    uint64_t *count = receipt->peer;
    assert_true(receipt->end > 0 && receipt->end <= receiver_log_synced(world.x->log));
    assert_int_equal(receipt->tag, (*count)++);
}

static void each_peer_that_stays_gets_its_receipt(void **state)
{
    receiver_world_open(*state, "listen('tcp://127.0.0.1:0')");
    struct receipts r;
    struct slice line = {"a\n", 2};
    uint64_t count = 0;
    uint64_t gone = 0;
    assert_int_equal(receipts_start(&r, world.x, give, NULL), 0);
    assert_true(receipts_store(&r, line, (struct receipt){.peer = &gone}));
    receipts_forget(&r, &gone);
    for (uint64_t i = 0; i < 200; i++) {
        assert_true(receipts_store(&r, line, (struct receipt){.peer = &count, .tag = i}));
        receipts_give(&r);
        assert_true(i % 50 != 0 || receiver_log_sync(world.x->log, NULL) == 0);
    }
    receipts_stop(&r);
    assert_int_equal(count, 200);
    assert_int_equal(gone, 0);
    receiver_world_close();
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, run_begin_test, run_end_test)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(each_peer_that_stays_gets_its_receipt),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
