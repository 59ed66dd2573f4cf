/* Goal: a lookup finds the same whether it walks, searches, or does some of each; it walks where
 * keys are neighbors, and soon stops where they are not.
 * Method: random changes go to several sorted runs, and to the store in memory. */
#include <string.h>

#include "base/limits.h"
#include "base/text.h"
#include "pipeline/state/store_neighbors.h"
#include "testing.h"

enum { KEYS = 6000, ASKED = 300, KEY_BYTES = 5 };

struct fixture {
    char *folder;
    struct store *store;
    struct store *model;
    struct rocksdb_store *disk;
    struct chance chance;
    char bytes[ASKED][KEY_BYTES];
    struct slice keys[ASKED];
};

static int begin(void **state)
{
    struct fixture *x = memory_zero(1, sizeof *x);
    x->folder = folder_create();
    x->model = store_create_memory();
    x->chance = (struct chance){7};
    OWNED char *path = text_path(x->folder, "store");
    int rc = store_open_rocksdb(path, true, &x->store, NULL);
    x->disk = (struct rocksdb_store *)x->store;
    *state = x;
    return rc;
}

static int end(void **state)
{
    struct fixture *x = *state;
    store_close(x->store);
    store_close(x->model);
    folder_remove(x->folder);
    memory_free(x);
    return 0;
}

/* Each even key is the beginning of the next one. The first 512 begin with "@?". */
static struct slice key_of(char bytes[KEY_BYTES], uint32_t number)
{
    bytes_put_u32(bytes, 0x403fff00u + number / 2);
    bytes[KEY_BYTES - 1] = 0;
    return (struct slice){bytes, KEY_BYTES - 1 + number % 2};
}

static void write_both(struct fixture *x, const struct store_batch *b)
{
    assert_int_equal(store_write(x->store, b, true, NULL), 0);
    assert_int_equal(store_write(x->model, b, true, NULL), 0);
}

/* A batch that removes a range goes to the tables. */
static void write_run(struct fixture *x, struct store_batch *b)
{
    char *text = NULL;
    store_batch_remove_range(b, STORE_STATE, (struct slice){"a", 1}, (struct slice){"b", 1});
    write_both(x, b);
    rocksdb_flush_cf(x->disk->db, x->disk->flush, store_handle(x->disk, STORE_STATE), &text);
    assert_null(text);
}

static void fill(struct fixture *x, uint32_t count, size_t size)
{
    OWNED_BATCH *b = store_batch_create();
    OWNED char *value = memory_alloc(size);
    char key[KEY_BYTES];
    for (uint32_t i = 0; i < count; i++) {
        memset(value, (int)i, size);
        store_batch_put(b, STORE_STATE, key_of(key, i), (struct slice){value, size});
    }
    write_run(x, b);
}

static void choose_keys(struct fixture *x, uint32_t first, uint32_t step_max)
{
    for (uint32_t i = 0; i < ASKED; i++, first += 1 + chance_below(&x->chance, step_max)) {
        x->keys[i] = key_of(x->bytes[i], first);
    }
}

static void assert_same_values(struct fixture *x)
{
    struct slice found[2][ASKED];
    OWNED_BUFFER values = {.max = 64 * MIB};
    OWNED_BUFFER wanted = {.max = 64 * MIB};
    struct store_lookup l = {STORE_STATE, x->keys, ASKED, &values, found[0]};
    struct store_lookup m = {STORE_STATE, x->keys, ASKED, &wanted, found[1]};
    atomic_store(&x->disk->lookups_without_walk, 0);
    assert_int_equal(store_get_many(x->store, &l, NULL), 0);
    assert_int_equal(store_get_many(x->model, &m, NULL), 0);
    for (uint32_t i = 0; i < ASKED; i++) {
        assert_int_equal(found[0][i].data != NULL, found[1][i].data != NULL);
        assert_true(slice_equal(found[0][i], found[1][i]));
    }
}

static uint32_t count_walked(struct fixture *x)
{
    uint32_t places[ASKED];
    const char *keys[ASKED];
    size_t sizes[ASKED];
    struct slice found[ASKED] = {{0}};
    for (uint32_t i = 0; i < ASKED; i++) {
        places[i] = i;
        keys[i] = x->keys[i].data;
        sizes[i] = x->keys[i].size;
    }
    struct store_lookup l = {STORE_STATE, x->keys, ASKED, NULL, found};
    struct store_asked asked = {ASKED, places, keys, sizes};
    struct arena copies = {0};
    uint32_t count = store_neighbors_find(x->disk, &l, &asked, &copies);
    arena_deinit(&copies);
    return count;
}

/* A stretch of keys is put, is removed, or gets some of both. */
static void add_random(struct fixture *x, struct store_batch *b)
{
    struct chance *c = &x->chance;
    char key[KEY_BYTES];
    char value[100];
    uint32_t removed_of_ten = 5 * chance_below(c, 3);
    uint32_t at = chance_below(c, KEYS);
    for (uint32_t n = chance_below(c, 1000); n > 0; n--, at += 1 + chance_below(c, 2)) {
        chance_bytes(c, value, sizeof value);
        if (chance_below(c, 10) < removed_of_ten) {
            store_batch_remove(b, STORE_STATE, key_of(key, at));
        } else {
            store_batch_put(b, STORE_STATE, key_of(key, at),
                            (struct slice){value, (size_t)chance_below(c, 3) * 50});
        }
    }
    if (chance_below(c, 8) == 0) {
        store_batch_remove_range(b, STORE_STATE, (struct slice){"@?", 2}, (struct slice){"@@", 2});
    }
}

static void lookups_find_what_they_find_in_memory(void **state)
{
    struct fixture *x = *state;
    fill(x, KEYS, 10);
    for (uint32_t round = 0; round < rounds(24); round++) {
        OWNED_BATCH *b = store_batch_create();
        add_random(x, b);
        if (round % 3 == 0) {
            write_run(x, b);
        } else {
            write_both(x, b);
        }
        for (uint32_t n = 0; n < 12; n++) {
            choose_keys(x, chance_below(&x->chance, KEYS + 500), 1 + n * n / 4);
            assert_same_values(x);
        }
    }
}

/* @return how many lookups do not walk, before one does */
static uint32_t count_paused(struct fixture *x)
{
    uint32_t paused = 0;
    while (paused < 1000 && count_walked(x) == 0) {
        paused++;
    }
    return paused;
}

static void it_walks_over_neighbors_and_pauses_after_others(void **state)
{
    struct fixture *x = *state;
    fill(x, KEYS, 10);
    choose_keys(x, 5, 19);
    assert_int_equal(count_walked(x), ASKED);
    choose_keys(x, 5, 400);
    assert_in_range(count_walked(x), 1, 10);
    for (uint32_t pause = 1; pause <= 256; pause *= 2) {
        assert_int_equal(count_paused(x), pause < 64 ? pause : 64);
    }
    choose_keys(x, 5, 2);
    assert_int_equal(count_paused(x), 64);
    choose_keys(x, 5, 400);
    assert_int_equal(count_paused(x), 0);
    assert_int_equal(count_paused(x), 1);
}

static void older_versions_end_the_walk(void **state)
{
    struct fixture *x = *state;
    for (uint32_t run = 0; run < 3; run++) {
        fill(x, KEYS, 80);
    }
    choose_keys(x, 5, 19);
    assert_in_range(count_walked(x), 1, ASKED / 4);
    assert_same_values(x);
}

static void large_values_end_the_walk(void **state)
{
    struct fixture *x = *state;
    fill(x, ASKED, 20 * KIB);
    choose_keys(x, 0, 1);
    assert_in_range(count_walked(x), 1, ASKED - 1);
    assert_same_values(x);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(lookups_find_what_they_find_in_memory),
        TEST(it_walks_over_neighbors_and_pauses_after_others),
        TEST(older_versions_end_the_walk),
        TEST(large_values_end_the_walk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
