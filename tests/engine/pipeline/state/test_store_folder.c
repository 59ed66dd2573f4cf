/* Goal: a folder that RocksDB would mistake for an empty one is refused, one that is not there is
 * made only when asked for. Settling and tidying lose nothing.
 * Method: files with the names that RocksDB gives its own, and a real store. */
#include <string.h>
#include <unistd.h>

#include "base/disk.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/state/store.h"
#include "pipeline/state/store_database.h"
#include "pipeline/state/store_folder.h"
#include "testing.h"

struct fixture {
    char *folder;
    char *path; /* "store" in it */
    struct error error;
};

static int begin(void **state)
{
    struct fixture *x = memory_zero(1, sizeof *x);
    x->folder = folder_create();
    x->path = text_path(x->folder, "store");
    *state = x;
    return 0;
}

static int end(void **state)
{
    struct fixture *x = *state;
    folder_remove(x->folder);
    memory_free(x->path);
    memory_free(x);
    return 0;
}

static void make_file(const struct fixture *x, const char *name)
{
    struct disk d = disk_real;
    char *path = text_path(x->path, name);
    assert_int_equal(disk_make_folder(&d, x->path, NULL), 0);
    assert_int_equal(disk_replace(&d, path, "x", 1, NULL), 0);
    memory_free(path);
}

static void a_store_that_is_not_there_is_not_made_unasked(void **state)
{
    struct fixture *x = *state;
    assert_int_equal(store_folder_prepare(x->path, false, &x->error), MILL_ENOENT);
    assert_non_null(strstr(x->error.message, x->path));
    struct store *s = NULL;
    assert_int_equal(store_open_rocksdb(x->path, false, &s, NULL), MILL_ENOENT);
    assert_null(s);
    assert_int_equal(folder_count(x->folder), 0);
}

static void an_empty_folder_is_no_store(void **state)
{
    struct fixture *x = *state;
    assert_int_equal(store_folder_prepare(x->folder, false, NULL), MILL_ENOENT);
    assert_int_equal(folder_count(x->folder), 0);
}

static void a_new_store_makes_the_folders_above_it(void **state)
{
    struct fixture *x = *state;
    char *deep = text_path(x->path, "deep/er");
    struct store *s = NULL;
    assert_int_equal(store_open_rocksdb(deep, true, &s, &x->error), 0);
    store_close(s);
    assert_int_equal(store_open_rocksdb(deep, false, &s, &x->error), 0);
    store_close(s);
    memory_free(deep);
}

static void a_folder_that_cannot_be_made_is_an_error(void **state)
{
    struct fixture *x = *state;
    make_file(x, "file");
    char *below = text_path(x->path, "file/store");
    assert_int_equal(store_folder_prepare(below, true, &x->error), MILL_EIO);
    memory_free(below);
}

static void data_without_its_current_is_refused_and_kept(void **state)
{
    struct fixture *x = *state;
    static const char *const names[] = {"000007.sst", "000009.log"};
    for (int i = 0; i < 2; i++) {
        make_file(x, names[i]);
        assert_int_equal(store_folder_prepare(x->path, true, &x->error), MILL_ECORRUPT);
        assert_non_null(strstr(x->error.message, "CURRENT is missing"));
        struct store *s = NULL;
        assert_int_equal(store_open_rocksdb(x->path, true, &s, NULL), MILL_ECORRUPT);
        assert_int_equal(folder_count(x->path), 1);
        folder_remove(x->path);
        x->path = text_path(x->folder, "store");
    }
}

static void what_a_making_that_was_cut_short_leaves_is_no_data(void **state)
{
    struct fixture *x = *state;
    make_file(x, "LOG");
    make_file(x, "LOCK");
    make_file(x, "MANIFEST-000001");
    make_file(x, "000001.dbtmp");
    assert_int_equal(store_folder_prepare(x->path, true, NULL), 0);
    struct store *s = NULL;
    assert_int_equal(store_open_rocksdb(x->path, true, &s, &x->error), 0);
    store_close(s);
    assert_int_equal(store_folder_prepare(x->path, false, NULL), 0);
}

/* Earlier versions let RocksDB write them: a full disk stopped it there. */
static void notes_of_rocksdb_are_removed(void **state)
{
    struct fixture *x = *state;
    struct store *s = NULL;
    assert_int_equal(store_open_rocksdb(x->path, true, &s, &x->error), 0);
    store_close(s);
    uint32_t without = folder_count(x->path);
    make_file(x, "LOG");
    make_file(x, "LOG.old.1700000000000000");
    assert_int_equal(folder_count(x->path), without + 2);
    store_folder_remove_notes(x->path);
    assert_int_equal(folder_count(x->path), without);
    make_file(x, "LOG");
    assert_int_equal(store_open_rocksdb(x->path, true, &s, &x->error), 0);
    char *path = text_path(x->path, "LOG");
    assert_int_equal(access(path, F_OK), -1);
    memory_free(path);
    store_close(s);
}

static void a_path_may_be_relative_or_at_the_root(void **state)
{
    struct fixture *x = *state;
    assert_int_equal(store_folder_prepare("/", true, NULL), 0);
    assert_int_equal(store_folder_prepare(".", true, NULL), 0);
    char *slash = text_path(x->path, "");
    assert_int_equal(store_folder_prepare(slash, true, NULL), 0);
    memory_free(slash);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, begin, end)

static void a_store_that_has_settled_has_no_recent_changes(void **state)
{
    (void)state;
    static char large[2 << 20];
    char *folder = folder_create();
    OWNED char *changes = text_path(folder, "changes-1");
    struct slice key = {"\0\1\0\0key", 7};
    struct store *store = NULL;
    OWNED_BATCH *batch = store_batch_create();
    OWNED_BUFFER value = {.max = sizeof large};
    store_batch_put(batch, STORE_STATE, key, (struct slice){large, sizeof large});
    assert_int_equal(store_open_rocksdb(folder, true, &store, NULL), 0);
    assert_int_equal(store_write(store, batch, true, NULL), 0);
    assert_int_equal(access(changes, F_OK), 0);
    assert_int_equal(store_folder_settle(store, NULL), 0);
    store_close(store);
    assert_int_not_equal(access(changes, F_OK), 0);
    assert_int_equal(store_open_rocksdb(folder, false, &store, NULL), 0);
    assert_int_equal(store_get(store, STORE_STATE, key, &value, NULL), 0);
    assert_int_equal(value.size, sizeof large);
    store_close(store);
    folder_remove(folder);
}

static uint64_t bytes_in(const char *path)
{
    uint64_t bytes = 0;
    int rc = 0;
    FOR_EACH_FILE (file, &disk_real, path, &rc, NULL) {
        struct disk_entry entry;
        bytes += disk_stat(&disk_real, file.path, &entry, NULL) == 0 ? entry.size : 0;
    }
    assert_int_equal(rc, 0);
    return bytes;
}

#define VALUE_BYTES (16 * KIB)

/* Put values that cannot be compressed, or remove them, for the keys from `first` to `end`. */
static void change(struct store *store, enum store_family f, uint32_t first, uint32_t end,
                   enum store_change how)
{
    static uint64_t value[VALUE_BYTES / sizeof(uint64_t)];
    OWNED_BATCH *batch = store_batch_create();
    for (uint32_t n = first; n < end; n++) {
        const char key[] = {0, 1, 0, 0, (char)(n >> 8), (char)n};
        for (size_t i = 0; i < sizeof value / sizeof *value; i++) {
            value[i] = hash_bytes((uint64_t[]){n, i}, 2 * sizeof(uint64_t));
        }
        if (how == STORE_PUT) {
            store_batch_put(batch, f, (struct slice){key, sizeof key},
                            (struct slice){(char *)value, sizeof value});
        } else {
            store_batch_remove(batch, f, (struct slice){key, sizeof key});
        }
    }
    assert_int_equal(store_write(store, batch, true, NULL), 0);
}

static size_t size_of_value(struct store *store, enum store_family f, uint8_t n)
{
    OWNED_BUFFER value = {.max = VALUE_BYTES};
    (void)store_get(store, f, (struct slice){(char[]){0, 1, 0, 0, 0, (char)n}, 6}, &value, NULL);
    return value.size;
}

static void a_store_that_was_tidied_has_only_what_is_live(void **state)
{
    struct fixture *x = *state;
    const enum store_family families[] = {STORE_META, STORE_STATE, STORE_PARTS, STORE_OUTBOX};
    struct store *store = NULL;
    assert_int_equal(store_open_rocksdb(x->path, true, &store, NULL), 0);
    if (!store_folder_has_room(x->path)) {
        store_close(store);
        skip();
    }
    for (size_t i = 0; i < 4; i++) {
        change(store, families[i], 0, 64, STORE_PUT);
    }
    assert_int_equal(store_folder_settle(store, NULL), 0);
    for (size_t i = 0; i < 4; i++) {
        change(store, families[i], 2, 64, STORE_REMOVE);
        change(store, families[i], 64, 65, STORE_PUT);
    }
    rocksdb_cache_t *cache = ((struct rocksdb_store *)store)->cache;
    size_t capacity = rocksdb_cache_get_capacity(cache);
    assert_int_equal(size_of_value(store, STORE_META, 0), VALUE_BYTES);
    assert_true(bytes_in(x->path) > 2 * MIB && rocksdb_cache_get_usage(cache) > VALUE_BYTES);
    assert_int_equal(store_folder_tidy(store, NULL), 0);
    assert_true(rocksdb_cache_get_usage(cache) < VALUE_BYTES);
    assert_true(rocksdb_cache_get_capacity(cache) >= capacity);
    store_close(store);
    assert_in_range(bytes_in(x->path), 4 * 3 * VALUE_BYTES, MIB / 2);

    assert_int_equal(store_open_rocksdb(x->path, false, &store, NULL), 0);
    for (size_t i = 0; i < 4; i++) {
        for (uint8_t n = 0; n <= 64; n++) {
            assert_int_equal(size_of_value(store, families[i], n),
                             n < 2 || n == 64 ? VALUE_BYTES : 0);
        }
    }
    store_close(store);
}

static void a_large_store_is_not_tidied(void **state)
{
    struct fixture *x = *state;
    struct store *store = NULL;
    assert_int_equal(store_open_rocksdb(x->path, true, &store, NULL), 0);
    change(store, STORE_PARTS, 0, 40 * MIB / VALUE_BYTES, STORE_PUT);
    assert_int_equal(store_folder_settle(store, NULL), 0);
    change(store, STORE_PARTS, 0, 20 * MIB / VALUE_BYTES, STORE_REMOVE);
    assert_int_equal(store_folder_tidy(store, NULL), 0);
    store_close(store);
    assert_true(bytes_in(x->path) > 40 * MIB);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_store_that_has_settled_has_no_recent_changes),
        TEST(a_store_that_was_tidied_has_only_what_is_live),
        TEST(a_large_store_is_not_tidied),
        TEST(a_store_that_is_not_there_is_not_made_unasked),
        TEST(an_empty_folder_is_no_store),
        TEST(a_new_store_makes_the_folders_above_it),
        TEST(a_folder_that_cannot_be_made_is_an_error),
        TEST(data_without_its_current_is_refused_and_kept),
        TEST(what_a_making_that_was_cut_short_leaves_is_no_data),
        TEST(notes_of_rocksdb_are_removed),
        TEST(a_path_may_be_relative_or_at_the_root),
    };
    return cmocka_run_group_tests_name("state/store_folder", tests, NULL, NULL);
}
