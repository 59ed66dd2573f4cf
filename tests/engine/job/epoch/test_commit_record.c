/* Goal: an epoch's record and its changes are written together, and a write that breaks a law ends
 * the process. Method: a store in memory; a child process for each broken law. */
#include <string.h>

#include "base/limits.h"
#include "base/memory.h"
#include "job/epoch/commit_record.h"
#include "pipeline/state/meta.h"
#include "testing.h"

static int begin(void **state)
{
    struct data_folder *d = memory_zero(1, sizeof *d);
    d->store = store_create_memory();
    *state = d;
    return 0;
}

static int end(void **state)
{
    struct data_folder *d = *state;
    store_close(d->store);
    memory_free(d);
    return 0;
}

static void commit(struct data_folder *d, uint64_t number)
{
    OWNED_BATCH *batch = store_batch_create();
    struct epoch_record record = {.number = number, .clock_ms = 1000};
    assert_int_equal(commit_record(d, &record, batch, COMMIT_SYNCED, NULL), COMMIT_DONE);
    data_folder_committed(d, &record);
}

static bool has_history(const struct data_folder *d, uint64_t number)
{
    OWNED_BUFFER value = {.max = KIB};
    return meta_find(d->store, store_key_history(number), &value, NULL) == 1;
}

static void put_manifest(struct store_batch *batch, uint64_t epoch)
{
    struct store_key key = store_key_outbox(epoch, 1);
    store_batch_put(batch, STORE_OUTBOX, store_key_slice(&key), (struct slice){"rows", 4});
}

static void the_record_is_written_with_the_changes(void **state)
{
    struct data_folder *d = *state;
    OWNED_BATCH *batch = store_batch_create();
    OWNED_BUFFER value = {.max = KIB};
    struct epoch_record record = {.number = 7, .seed = 42};
    struct slice none = {"", 0};
    put_manifest(batch, 7);
    assert_int_equal(commit_record(d, &record, batch, COMMIT_SYNCED, NULL), COMMIT_DONE);
    assert_int_equal(store_has_any(d->store, STORE_OUTBOX, none, none, NULL), 1);
    assert_int_equal(meta_find(d->store, meta_key(META_EPOCH), &value, NULL), 1);
    assert_int_equal(epoch_record_decode(buffer_slice(&value), &record, NULL), 0);
    assert_true(record.number == 7 && record.seed == 42 && has_history(d, 7));
    epoch_record_deinit(&record);
}

static void an_unstored_epoch_leaves_no_record(void **state)
{
    struct data_folder *d = *state;
    OWNED_BATCH *batch = store_batch_create();
    meta_put(batch, meta_key(META_LAGS), (struct slice){"", 0});
    assert_int_equal(commit_record(d, NULL, batch, COMMIT_SYNCED, NULL), COMMIT_DONE);
    assert_int_equal(meta_has(d->store, META_LAGS, NULL), 1);
    assert_int_equal(meta_has(d->store, META_EPOCH, NULL), 0);
}

static void a_jump_of_the_numbers_trims_the_history(void **state)
{
    struct data_folder *d = *state;
    for (uint64_t number = 1; number <= 3; number++) {
        commit(d, number);
    }
    commit(d, LIMIT_EPOCHS_KEPT + 2);
    assert_true(!has_history(d, 1) && !has_history(d, 2) && has_history(d, 3));
}

static struct attempt {
    const struct data_folder *data;
    const struct epoch_record *record;
    struct store_batch *batch;
    enum commit_kind kind;
} attempt;

static void make_attempt(void)
{
    (void)commit_record(attempt.data, attempt.record, attempt.batch, attempt.kind, NULL);
}

static bool aborts(const struct data_folder *d, const struct epoch_record *record,
                   struct store_batch *batch, enum commit_kind kind)
{
    char output[4096];
    attempt = (struct attempt){d, record, batch, kind};
    (void)run_apart(make_attempt, output, sizeof output);
    return strstr(output, "broken invariant") != NULL;
}

static void only_a_fork_may_use_a_number_again(void **state)
{
    struct data_folder *d = *state;
    OWNED_BATCH *batch = store_batch_create();
    struct epoch_record again = {.number = 5, .clock_ms = 1000};
    commit(d, 5);
    assert_true(aborts(d, &again, batch, COMMIT_SYNCED));
    assert_true(aborts(d, &again, batch, COMMIT_PROVISIONAL));
    assert_false(aborts(d, &again, batch, COMMIT_UNSYNCED));
}

static void a_record_that_cannot_be_read_is_not_written(void **state)
{
    OWNED_BATCH *batch = store_batch_create();
    struct epoch_record record = {.number = 1, .window_errors = 1};
    assert_true(aborts(*state, &record, batch, COMMIT_SYNCED));
}

static void debug_builds_check_the_clock_and_the_changes(void **state)
{
#ifndef TIDEMILL_DEBUG
    skip();
#endif
    struct data_folder *d = *state;
    OWNED_BATCH *batch = store_batch_create();
    struct epoch_record next = {.number = 2, .clock_ms = 1000};
    commit(d, 1);
    assert_true(aborts(d, &(struct epoch_record){.number = 2}, batch, COMMIT_SYNCED));
    put_manifest(batch, 2);
    assert_false(aborts(d, &next, batch, COMMIT_SYNCED));
    assert_true(aborts(d, NULL, batch, COMMIT_SYNCED));
    store_batch_put(batch, STORE_META, (struct slice){"unknown", 7}, (struct slice){"", 0});
    assert_true(aborts(d, &next, batch, COMMIT_SYNCED));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_record_is_written_with_the_changes, begin, end),
        cmocka_unit_test_setup_teardown(an_unstored_epoch_leaves_no_record, begin, end),
        cmocka_unit_test_setup_teardown(a_jump_of_the_numbers_trims_the_history, begin, end),
        cmocka_unit_test_setup_teardown(only_a_fork_may_use_a_number_again, begin, end),
        cmocka_unit_test_setup_teardown(a_record_that_cannot_be_read_is_not_written, begin, end),
        cmocka_unit_test_setup_teardown(debug_builds_check_the_clock_and_the_changes, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
