/* Goal: a store knows the ids of its epochs in later runs. Method: runs on a store in memory. */
#include "pipeline/output/batch_ids.h"
#include "pipeline/state/meta.h"
#include "testing.h"

static struct batch_ids ids;

/* A run that commits the epoch after `last`. @return its id */
static uint64_t run(struct store *store, uint64_t last, uint64_t key)
{
    assert_int_equal(batch_ids_open(&ids, store, last, key, NULL), 0);
    OWNED_BATCH *batch = store_batch_create();
    batch_ids_commit_into(&ids, last + 1, batch);
    assert_int_equal(store_batch_bytes(batch), 0); /* only the first epoch pays */
    batch_ids_commit_into(&ids, last, batch);
    assert_int_equal(store_write(store, batch, true, NULL), 0);
    return batch_ids_of(&ids, last + 1);
}

static void ids_stay_and_epochs_of_old_releases_have_none(void **state)
{
    (void)state;
    struct store *store = store_create_memory();
    uint64_t sixth = run(store, 5, 100);
    uint64_t not_committed = batch_ids_of(&ids, 7);
    uint64_t seventh = run(store, 6, 200);
    run(store, 7, 300);
    assert_true(sixth != 0 && seventh != sixth && batch_ids_of(&ids, 5) == 0);
    assert_true(batch_ids_have(&ids, 6, sixth) && batch_ids_have(&ids, 7, seventh));
    assert_false(batch_ids_have(&ids, 7, not_committed));
    assert_false(batch_ids_have(&ids, 5, sixth));
    store_close(store);
}

static void epochs_of_forgotten_runs_are_not_refused(void **state)
{
    (void)state;
    struct store *store = store_create_memory();
    uint64_t first = run(store, 0, 1);
    uint64_t second = run(store, 1, 2);
    for (uint64_t last = 2; last <= BATCH_IDS_RUNS_MAX; last++) {
        run(store, last, last + 1);
    }
    assert_true(batch_ids_have(&ids, 1, first) && batch_ids_have(&ids, 1, second));
    assert_true(batch_ids_have(&ids, 2, second) && !batch_ids_have(&ids, 2, first));
    store_close(store);
}

static void a_record_that_was_cut_is_damaged(void **state)
{
    (void)state;
    struct store *store = store_create_memory();
    OWNED_BATCH *batch = store_batch_create();
    meta_put(batch, meta_key(META_IDS), (struct slice){"short", 5});
    assert_int_equal(store_write(store, batch, true, NULL), 0);
    assert_int_equal(batch_ids_open(&ids, store, 3, 1, NULL), MILL_ECORRUPT);
    store_close(store);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ids_stay_and_epochs_of_old_releases_have_none),
        cmocka_unit_test(epochs_of_forgotten_runs_are_not_refused),
        cmocka_unit_test(a_record_that_was_cut_is_damaged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
