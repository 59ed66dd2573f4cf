/* Goal: merged fragments leave the state that their changes leave one by one, however they overlap.
 * They add one sorted run to RocksDB, and what the store had noted of absent keys holds no more.
 * Method: random changes go through a delta into RocksDB, and straight into a store in memory. */
#include <stdlib.h>

#include "base/text.h"
#include "pipeline/state/delta.h"
#include "pipeline/state/keys.h"
#include "pipeline/state/store_database.h"
#include "testing.h"

enum { KEYS = 3000, KEY_BYTES = 12 };

struct fixture {
    char *folder;
    struct store *store;
    struct store *model;
    struct delta delta;
    struct chance chance;
    uint64_t epoch;
};

static int begin(void **state)
{
    struct fixture *x = memory_zero(1, sizeof *x);
    x->folder = folder_create();
    x->model = store_create_memory();
    x->chance = (struct chance){11};
    OWNED char *path = text_path(x->folder, "store");
    int rc = store_open_rocksdb(path, true, &x->store, NULL);
    delta_init(&x->delta, x->store, 1, 1);
    setenv("TIDEMILL_TEST_BULK_BYTES", "1", 1);
    *state = x;
    return rc;
}

static int end(void **state)
{
    struct fixture *x = *state;
    unsetenv("TIDEMILL_TEST_BULK_BYTES");
    delta_deinit(&x->delta);
    store_close(x->store);
    store_close(x->model);
    folder_remove(x->folder);
    memory_free(x);
    return 0;
}

/* Odd numbers are times of one sequence of deadlines; even ones are plain keys of one key group. */
static struct slice key_of(char bytes[KEY_BYTES], uint32_t number)
{
    store_state_header(bytes, (uint16_t)(number % 2 * STORE_DEADLINE_OPERATOR + 1), 0);
    bytes_put_u64(bytes + STATE_KEY_HEADER_BYTES, number);
    return (struct slice){bytes, KEY_BYTES};
}

/* Changes random keys from `first` on, as one fragment for each kind of key. */
static void add_changes(struct fixture *x, uint32_t first, uint32_t span)
{
    OWNED_BATCH *plain = store_batch_create();
    struct store_batch *batches[] = {plain, delta_batch(&x->delta, 0, 0)};
    for (uint32_t n = 0; n < 50; n++) {
        char bytes[KEY_BYTES];
        char value[8];
        struct slice key = key_of(bytes, first + chance_below(&x->chance, span));
        size_t size = chance_below(&x->chance, sizeof value + 1);
        chance_bytes(&x->chance, value, sizeof value);
        for (size_t i = 0; i < 2; i++) {
            if (size == sizeof value) {
                store_batch_remove(batches[i], STORE_STATE, key);
            } else {
                store_batch_put(batches[i], STORE_STATE, key, (struct slice){value, size});
            }
        }
    }
    delta_added(&x->delta, 0, 0);
    assert_int_equal(store_write(x->model, plain, true, NULL), 0);
}

static void commit(struct fixture *x)
{
    OWNED_BATCH *batch = store_batch_create();
    struct epoch_record record = {.number = x->epoch};
    assert_int_equal(delta_commit_into(&x->delta, batch, &record, NULL), 0);
    assert_true(record.redo_fragments > 0);
    assert_int_equal(delta_committed(&x->delta, &record, NULL), 0);
}

static void assert_same_deadlines(struct fixture *x)
{
    char bytes[2][KEY_BYTES];
    struct slice range[] = {key_of(bytes[0], 1), key_of(bytes[1], 2 * KEYS + 1)};
    OWNED_ITERATOR *came = store_iterate(x->store, STORE_STATE, range[0], range[1]);
    OWNED_ITERATOR *wanted = store_iterate(x->model, STORE_STATE, range[0], range[1]);
    struct slice keys[2];
    struct slice values[2];
    while (store_next(wanted, &keys[0], &values[0], NULL) == 1) {
        assert_int_equal(store_next(came, &keys[1], &values[1], NULL), 1);
        assert_true(slice_equal(keys[0], keys[1]) && slice_equal(values[0], values[1]));
    }
    assert_int_equal(store_next(came, &keys[1], &values[1], NULL), 0);
}

static void assert_same_state(struct fixture *x)
{
    assert_same_deadlines(x);
    for (uint32_t number = 0; number < 2 * KEYS; number += 2) {
        char bytes[KEY_BYTES];
        struct slice key = key_of(bytes, number);
        struct slice found[2];
        OWNED_BUFFER came = {.max = KIB};
        OWNED_BUFFER wanted = {.max = KIB};
        struct store_lookup lookups[] = {{STORE_STATE, &key, 1, &came, &found[0]},
                                         {STORE_STATE, &key, 1, &wanted, &found[1]}};
        assert_int_equal(store_get_many(x->store, &lookups[0], NULL), 0);
        assert_int_equal(store_get_many(x->model, &lookups[1], NULL), 0);
        assert_true((found[0].data == NULL) == (found[1].data == NULL));
        assert_true(slice_equal(found[0], found[1]));
    }
}

/* With 60 wide fragments of each kind, more overlap than a merge keeps open. */
static void the_last_change_of_each_key_counts(void **state)
{
    struct fixture *x = *state;
    const uint32_t spans[] = {20, 200, KEYS};
    assert_same_state(x); /* the store notes that it has no such keys */
    for (uint32_t round = 0; round < 6; round++) {
        assert_int_equal(delta_begin(&x->delta, ++x->epoch, NULL), 0);
        for (uint32_t n = round < 3 ? 10 : 60; n > 0; n--) {
            add_changes(x, chance_below(&x->chance, KEYS), spans[round % 3]);
        }
        commit(x);
        assert_same_state(x);
    }
}

static void many_fragments_become_one_file(void **state)
{
    struct fixture *x = *state;
    struct rocksdb_store *disk = (struct rocksdb_store *)x->store;
    disk->has_tiers = true; /* whatever room the disk has */
    assert_int_equal(delta_begin(&x->delta, ++x->epoch, NULL), 0);
    OWNED char *value = memory_zero(1, MIB);
    for (uint32_t n = 0; n < 40; n++) {
        char key[KEY_BYTES];
        store_batch_put(delta_batch(&x->delta, 0, 0), STORE_STATE, key_of(key, n * 7 % 40),
                        (struct slice){value, MIB});
        delta_added(&x->delta, 0, 0);
    }
    commit(x);
    assert_int_equal(atomic_load(&disk->bulk_count), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(the_last_change_of_each_key_counts),
        TEST(many_fragments_become_one_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
