/* Goal: a large batch bypasses the log, and still takes effect whole or not at all.
 * Method: batches whose values all begin with the batch's number. Failpoints stop a write at each
 * of its steps; random batches go to this store and to the one in memory. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/disk.h"
#include "base/failpoint.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/state/sorted_changes.h"
#include "pipeline/state/store_database.h"
#include "testing.h"

#define KEY_COUNT   90
#define SMALL_BYTES sizeof(uint32_t)
#define LARGE_BYTES (184 * KIB) /* all keys together are too much for the recent changes */

static const struct slice none = {"", 0};

struct fixture {
    char *folder;
    char *path;
    struct store *store;
    struct error error;
};

static int open_again(struct fixture *x)
{
    store_close(x->store);
    return store_open_rocksdb(x->path, true, &x->store, &x->error);
}

static int begin(void **state)
{
    struct fixture *x = memory_zero(1, sizeof *x);
    x->folder = folder_create();
    x->path = text_path(x->folder, "store");
    *state = x;
    return open_again(x);
}

static int end(void **state)
{
    struct fixture *x = *state;
    store_close(x->store); /* first: its thread may read the environment */
    unsetenv("TIDEMILL_TEST_BULK_BYTES");
    unsetenv("TIDEMILL_TEST_ROOM_BYTES");
    folder_remove(x->folder);
    memory_free(x->path);
    memory_free(x);
    return 0;
}

static void add_family(struct store_batch *b, enum store_family f, struct slice value)
{
    for (uint32_t i = KEY_COUNT; i > 0; i--) {
        store_batch_put(b, f, (struct slice){(const char *)&i, sizeof i}, value);
    }
}

static int write_numbered(struct fixture *x, uint32_t number, size_t value_bytes)
{
    OWNED_BATCH *b = store_batch_create();
    OWNED char *value = memory_zero(1, value_bytes);
    memcpy(value, &number, sizeof number);
    add_family(b, STORE_META, (struct slice){value, SMALL_BYTES});
    add_family(b, STORE_STATE, (struct slice){value, value_bytes});
    add_family(b, STORE_PARTS, (struct slice){value, value_bytes});
    return store_write(x->store, b, true, &x->error);
}

static void assert_number(struct store *s, uint32_t number)
{
    static const enum store_family families[] = {STORE_META, STORE_STATE, STORE_PARTS};
    for (size_t f = 0; f < 3; f++) {
        OWNED_ITERATOR *i = store_iterate(s, families[f], none, none);
        struct slice key;
        struct slice value;
        uint32_t count = 0;
        for (; store_next(i, &key, &value, NULL) == 1; count++) {
            assert_memory_equal(value.data, &number, sizeof number);
        }
        assert_int_equal(count, KEY_COUNT);
    }
}

struct files {
    const char *folder;
    const char *part; /* of their names */
    uint64_t bytes;
};

static int add_file(void *context, const char *name)
{
    struct files *files = context;
    OWNED char *path = text_path(files->folder, name);
    struct disk_entry entry = {0};
    int rc = strstr(name, files->part) == NULL ? 0 : disk_stat(&disk_real, path, &entry, NULL);
    files->bytes += entry.size;
    return rc;
}

static uint64_t bytes_of(const struct fixture *x, const char *part)
{
    struct files files = {x->path, part, 0};
    assert_int_equal(disk_list(&disk_real, x->path, add_file, &files, NULL), 0);
    return files.bytes;
}

static void large_and_small_batches_replace_each_other(void **state)
{
    struct fixture *x = *state;
    for (uint32_t number = 1; number <= 6; number++) {
        assert_int_equal(write_numbered(x, number, number % 3 == 1 ? SMALL_BYTES : LARGE_BYTES), 0);
        assert_number(x->store, number);
        assert_in_range(bytes_of(x, ".log"), 1, 100 * KIB);
        assert_int_equal(bytes_of(x, "bulk-"), 0);
        assert_int_equal(open_again(x), 0);
        assert_number(x->store, number);
    }
}

/* @param context  a key of one byte, which counts the changes, and then their value */
static bool next_large(void *context, struct sorted_change *next)
{
    char *key = context;
    *next = (struct sorted_change){.key = key, .key_size = 1, .value_size = LARGE_BYTES};
    return ++key[0] <= KEY_COUNT;
}

static void a_file_that_is_most_of_the_state_is_compressed(void **state)
{
    struct fixture *x = *state;
    OWNED char *change = memory_zero(1, 1 + LARGE_BYTES);
    struct store_sorted changes = {next_large, change, KEY_COUNT * LARGE_BYTES};
    assert_int_equal(sorted_changes_write(x->store, &changes, &x->error), 0);
    assert_in_range(bytes_of(x, ".sst"), changes.bytes / 1000, changes.bytes / 10);
}

static void only_the_state_of_a_job_with_rows_is_compressed(void **state)
{
    struct fixture *x = *state;
    uint64_t family_bytes = KEY_COUNT * LARGE_BYTES;
    assert_int_equal(write_numbered(x, 1, LARGE_BYTES), 0);
    assert_in_range(bytes_of(x, ".sst"), 2 * family_bytes, 3 * family_bytes);
    uint64_t before = bytes_of(x, ".sst");
    store_set_budget(x->store, (struct store_budget){LIMIT_BLOCK_CACHE_BYTES, 1, true});
    assert_int_equal(write_numbered(x, 2, 2 * LARGE_BYTES), 0);
    assert_in_range(bytes_of(x, ".sst") - before, 2 * family_bytes, 2 * family_bytes * 11 / 10);
    assert_number(x->store, 2);
}

static void a_copy_has_what_came_as_files(void **state)
{
    struct fixture *x = *state;
    OWNED char *path = text_path(x->folder, "copy");
    struct store *copy = NULL;
    assert_int_equal(write_numbered(x, 1, LARGE_BYTES), 0);
    assert_int_equal(store_copy(x->store, path, NULL), 0);
    assert_int_equal(write_numbered(x, 2, LARGE_BYTES), 0);
    assert_int_equal(store_open_rocksdb(path, false, &copy, NULL), 0);
    assert_number(copy, 1);
    store_close(copy);
}

#ifdef TIDEMILL_FAILPOINTS

static void open_with_room(struct fixture *x, bool has_room)
{
    store_close(x->store);
    x->store = NULL;
    setenv("TIDEMILL_TEST_ROOM_BYTES", has_room ? "0" : "1000000000000000000", 1);
    assert_int_equal(open_again(x), 0);
}

/* As earlier versions left it: the data on level 1. RocksDB 8.2 and later move it down when they
 * open the store, and then it does get files. */
static void a_store_whose_levels_fill_from_the_top_gets_no_files(void **state)
{
    struct fixture *x = *state;
    open_with_room(x, false);
    assert_int_equal(write_numbered(x, 1, LARGE_BYTES), 0);
    struct rocksdb_store *s = (struct rocksdb_store *)x->store;
    rocksdb_compactoptions_t *up = rocksdb_compactoptions_create();
    rocksdb_compactoptions_set_change_level(up, 1);
    rocksdb_compactoptions_set_target_level(up, 1);
    rocksdb_compact_range_cf_opt(s->db, store_handle(s, STORE_STATE), up, NULL, 0, NULL, 0);
    rocksdb_compactoptions_destroy(up);
    assert_int_equal(open_again(x), 0);
    s = (struct rocksdb_store *)x->store;
    char *files = rocksdb_property_value_cf(s->db, store_handle(s, STORE_STATE),
                                            "rocksdb.num-files-at-level1");
    uint64_t logged = strcmp(files, "0") == 0 ? 0 : KEY_COUNT * LARGE_BYTES;
    rocksdb_free(files);
    assert_int_equal(write_numbered(x, 2, LARGE_BYTES), 0);
    assert_number(x->store, 2);
    assert_in_range(bytes_of(x, ".log"), logged, logged + MIB);
}

static void fail_to_write(struct fixture *x, uint32_t number, const char *failpoint)
{
    assert_int_equal(failpoint_configure(failpoint, NULL), 0);
    assert_int_equal(write_numbered(x, number, LARGE_BYTES), MILL_ENOSPC);
}

static void a_write_that_fails_before_its_note_leaves_nothing(void **state)
{
    struct fixture *x = *state;
    assert_int_equal(write_numbered(x, 1, SMALL_BYTES), 0);
    fail_to_write(x, 2, "bulk_after_file:enospc@2");
    assert_int_equal(bytes_of(x, "bulk-"), 0);
    assert_number(x->store, 1);
    assert_int_equal(write_numbered(x, 3, LARGE_BYTES), 0);
    assert_number(x->store, 3);
}

static void opening_finishes_a_write_that_has_its_note(void **state)
{
    struct fixture *x = *state;
    OWNED char *copy = text_path(x->folder, "copy");
    static const char *const steps[] = {"bulk_before_ingest:enospc@1", "bulk_after_ingest:enospc@1",
                                        "bulk_after_ingest:enospc@2"};
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(write_numbered(x, 1, SMALL_BYTES), 0);
        assert_int_equal(open_again(x), 0);
        assert_number(x->store, 1); /* the note of the round before is gone */
        fail_to_write(x, 2, steps[i]);
        assert_int_equal(write_numbered(x, 3, SMALL_BYTES), MILL_ENOSPC);
        assert_int_equal(write_numbered(x, 3, LARGE_BYTES), MILL_ENOSPC);
        assert_int_equal(store_copy(x->store, copy, NULL), MILL_ENOSPC);
        assert_int_equal(open_again(x), 0);
        assert_number(x->store, 2);
        assert_int_equal(bytes_of(x, "bulk-"), 0);
    }
}

static void a_file_that_a_note_names_must_be_there(void **state)
{
    struct fixture *x = *state;
    OWNED char *path = text_path(x->path, "bulk-1");
    OWNED char *aside = text_path(x->folder, "aside");
    fail_to_write(x, 1, "bulk_before_ingest:enospc@1");
    assert_int_equal(disk_rename(&disk_real, path, aside, NULL), 0);
    assert_int_equal(open_again(x), MILL_ECORRUPT);
    assert_non_null(strstr(x->error.message, path));
    assert_int_equal(disk_rename(&disk_real, aside, path, NULL), 0);
    assert_int_equal(open_again(x), 0);
    assert_number(x->store, 1);
}

static void a_file_without_a_note_is_removed(void **state)
{
    struct fixture *x = *state;
    OWNED_BATCH *b = store_batch_create();
    OWNED char *value = memory_zero(1, LARGE_BYTES);
    assert_int_equal(write_numbered(x, 1, SMALL_BYTES), 0);
    add_family(b, STORE_PARTS, (struct slice){value, LARGE_BYTES});
    assert_int_equal(failpoint_configure("bulk_before_ingest:eio@1", NULL), 0);
    assert_int_equal(store_write(x->store, b, true, NULL), MILL_EIO);
    assert_true(bytes_of(x, "bulk-") > 0);
    assert_int_equal(open_again(x), 0);
    assert_int_equal(bytes_of(x, "bulk-"), 0);
    assert_number(x->store, 1);
}

static void *write_second(void *context)
{
    return write_numbered(context, 2, LARGE_BYTES) == 0 ? context : NULL;
}

static uint32_t number_of(struct store *s, enum store_family f)
{
    uint32_t key = 1;
    uint32_t number = 0;
    OWNED_BUFFER value = {.max = LARGE_BYTES};
    assert_int_equal(store_get(s, f, (struct slice){(char *)&key, sizeof key}, &value, NULL), 0);
    memcpy(&number, value.data, sizeof number);
    return number;
}

static void who_has_seen_the_rest_of_a_batch_finds_its_files(void **state)
{
    struct fixture *x = *state;
    pthread_t writer;
    void *is_written = NULL;
    assert_int_equal(write_numbered(x, 1, SMALL_BYTES), 0);
    assert_int_equal(failpoint_configure("bulk_before_ingest:delay@1", NULL), 0);
    assert_int_equal(pthread_create(&writer, NULL, write_second, x), 0);
    while (number_of(x->store, STORE_META) == 1) {
    }
    uint32_t found = number_of(x->store, STORE_PARTS);
    pthread_join(writer, &is_written);
    assert_non_null(is_written);
    assert_int_equal(found, 2);
}

/* Keys lie near each other, so that files overlap some others and not all. */
static void add_random(struct store_batch *b, struct chance *c, enum store_family f)
{
    uint32_t near = chance_below(c, 8);
    for (uint32_t n = chance_below(c, 30); n > 0; n--) {
        char key[] = {(char)(near + chance_below(c, 2)), (char)chance_below(c, 8), 'k'};
        char to[] = {key[0], (char)(key[1] + 2)};
        uint32_t kind = chance_below(c, 200);
        uint32_t value = chance_below(c, UINT32_MAX);
        if (kind == 0) {
            store_batch_remove_range(b, f, (struct slice){key, 2}, (struct slice){to, 2});
        } else if (kind < 80) {
            store_batch_remove(b, f, (struct slice){key, 3});
        } else {
            store_batch_put(b, f, (struct slice){key, 3}, (struct slice){(char *)&value, kind % 5});
        }
    }
}

static void assert_same(struct store *s, struct store *model, enum store_family f)
{
    OWNED_ITERATOR *i = store_iterate(s, f, none, none);
    OWNED_ITERATOR *m = store_iterate(model, f, none, none);
    struct slice keys[2];
    struct slice values[2];
    while (store_next(m, &keys[0], &values[0], NULL) == 1) {
        OWNED_BUFFER got = {.max = SMALL_BYTES};
        assert_int_equal(store_next(i, &keys[1], &values[1], NULL), 1);
        assert_true(slice_equal(keys[0], keys[1]) && slice_equal(values[0], values[1]));
        assert_int_equal(store_get(s, f, keys[0], &got, NULL), 0);
        assert_true(slice_equal(values[0], buffer_slice(&got)));
    }
    assert_int_equal(store_next(i, &keys[1], &values[1], NULL), 0);
}

static void random_batches_do_what_they_do_in_memory(void **state)
{
    struct fixture *x = *state;
    struct store *model = store_create_memory();
    struct chance c = {11};
    bool has_room = true;
    setenv("TIDEMILL_TEST_BULK_BYTES", "200", 1);
    for (uint32_t round = 0; round < rounds(150); round++) {
        OWNED_BATCH *b = store_batch_create();
        add_random(b, &c, STORE_STATE);
        add_random(b, &c, STORE_PARTS);
        assert_int_equal(store_write(model, b, true, NULL), 0);
        assert_int_equal(store_write(x->store, b, true, NULL), 0);
        if (chance_below(&c, 20) == 0) {
            has_room = !has_room; /* tiers and levels take turns */
            open_with_room(x, has_room);
        }
        assert_same(x->store, model, STORE_STATE);
        assert_same(x->store, model, STORE_PARTS);
    }
    store_close(model);
}

#endif

#define TEST(f) cmocka_unit_test_setup_teardown(f, begin, end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(large_and_small_batches_replace_each_other),
        TEST(a_file_that_is_most_of_the_state_is_compressed),
        TEST(only_the_state_of_a_job_with_rows_is_compressed),
        TEST(a_copy_has_what_came_as_files),
#ifdef TIDEMILL_FAILPOINTS
        TEST(a_store_whose_levels_fill_from_the_top_gets_no_files),
        TEST(a_write_that_fails_before_its_note_leaves_nothing),
        TEST(opening_finishes_a_write_that_has_its_note),
        TEST(a_file_that_a_note_names_must_be_there),
        TEST(a_file_without_a_note_is_removed),
        TEST(who_has_seen_the_rest_of_a_batch_finds_its_files),
        TEST(random_batches_do_what_they_do_in_memory),
#endif
    };
    return cmocka_run_group_tests_name("state/store_bulk", tests, NULL, NULL);
}
