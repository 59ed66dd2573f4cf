/* Goal: committed fragments survive in their file, also in a copy, and no file stays behind.
 * Method: an epoch on disk that stops before its fragments are applied. */
#include <unistd.h>

#include "base/disk.h"
#include "base/text.h"
#include "pipeline/state/delta.h"
#include "pipeline/state/fragment_file.h"
#include "testing.h"

struct stopped {
    char *folder;
    char *path;
    char *copy;
    struct epoch_record record;
};

static int stop_after_commit(void **state)
{
    struct stopped *x = *state = memory_zero(1, sizeof *x);
    struct store *store = NULL;
    struct delta d;
    OWNED_BATCH *commit = store_batch_create();
    x->folder = folder_create();
    x->path = text_path(x->folder, "store");
    x->copy = text_path(x->folder, "copy");
    x->record.number = 1;
    assert_int_equal(store_open_rocksdb(x->path, true, &store, NULL), 0);
    delta_init(&d, store, 1, 1);
    for (int attempt = 0; attempt < 2; attempt++) {
        assert_int_equal(delta_begin(&d, 1, NULL), 0);
        assert_int_equal(disk_has(&disk_real, x->path, FRAGMENT_FILE_NAME, NULL), 0);
        for (uint32_t i = 0; i < 2; i++) {
            store_batch_put(delta_batch(&d, 0, i), STORE_STATE, slice_of(i == 0 ? "a" : "b"),
                            slice_of("value"));
            delta_added(&d, 0, i);
        }
    }
    assert_int_equal(delta_commit_into(&d, commit, &x->record, NULL), 0);
    assert_int_equal(disk_has(&disk_real, x->path, FRAGMENT_FILE_NAME, NULL), 1);
    assert_int_equal(store_copy(store, x->copy, NULL), 0);
    delta_deinit(&d);
    store_close(store);
    return 0;
}

static int remove_stopped(void **state)
{
    struct stopped *x = *state;
    folder_remove(x->folder);
    memory_free(x->path);
    memory_free(x->copy);
    memory_free(x);
    return 0;
}

/* @return as delta_recover; MILL_ENOENT: the store lacks the epoch's change */
static int start_at(const char *path, const struct epoch_record *record)
{
    struct store *store = NULL;
    OWNED_BUFFER value = {.max = 100};
    assert_int_equal(store_open_rocksdb(path, false, &store, NULL), 0);
    int rc = delta_recover(store, record, NULL);
    assert_true(rc != 0 || disk_has(&disk_real, path, FRAGMENT_FILE_NAME, NULL) == 0);
    rc = rc == 0 ? store_get(store, STORE_STATE, slice_of("b"), &value, NULL) : rc;
    store_close(store);
    return rc;
}

static void a_start_applies_the_file_if_a_commit_names_it(void **state)
{
    struct stopped *x = *state;
    assert_int_equal(start_at(x->path, NULL), MILL_ENOENT);
    assert_int_equal(start_at(x->copy, &x->record), 0);
    assert_int_equal(start_at(x->copy, &x->record), 0);
}

static void a_file_that_is_cut_or_missing_is_damage(void **state)
{
    struct stopped *x = *state;
    OWNED char *file = text_path(x->path, FRAGMENT_FILE_NAME);
    assert_int_equal(truncate(file, 20), 0);
    assert_int_equal(start_at(x->path, &x->record), MILL_ECORRUPT);
    assert_int_equal(unlink(file), 0);
    assert_int_equal(start_at(x->path, &x->record), MILL_ECORRUPT);
}

#define STOPPED(name) cmocka_unit_test_setup_teardown(name, stop_after_commit, remove_stopped)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        STOPPED(a_start_applies_the_file_if_a_commit_names_it),
        STOPPED(a_file_that_is_cut_or_missing_is_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
