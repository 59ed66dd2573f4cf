/* Goal: a file that RocksDB takes in is newer than all else, and is not lost by a failure.
 * Method: a bare database; fdatasync() of this file, which RocksDB finds before that of the C
 * library, fails for the MANIFEST. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/text.h"
#include "failing_calls.h"
#include "pipeline/state/store_ingest.h"
#include "testing.h"

static _Atomic int syncs_left; /* of a MANIFEST, with the one that fails; 0: none does */

static int fail_manifest_sync(int fd)
{
    OWNED char *link = text_format("/proc/self/fd/%d", fd);
    char path[4096] = {0};
    bool fails = syncs_left > 0 && readlink(link, path, sizeof path - 1) > 0 &&
                 strstr(path, "MANIFEST") != NULL && --syncs_left == 0;
    return fails ? EIO : 0;
}

struct fixture {
    char *folder;
    rocksdb_options_t *options;
    rocksdb_t *db;
    rocksdb_column_family_handle_t *family;
};

static void open_database(struct fixture *x)
{
    const char *name = "default";
    const rocksdb_options_t *options = x->options;
    char *text = NULL;
    x->db = rocksdb_open_column_families(options, x->folder, 1, &name, &options, &x->family, &text);
    assert_string_equal(text == NULL ? "" : text, "");
}

static void close_database(struct fixture *x)
{
    rocksdb_column_family_handle_destroy(x->family);
    rocksdb_close(x->db);
}

static int begin(void **state)
{
    struct fixture *x = memory_zero(1, sizeof *x);
    x->folder = folder_create();
    x->options = rocksdb_options_create();
    rocksdb_options_set_create_if_missing(x->options, 1);
    store_ingest_allow(x->options);
    open_database(x);
    *state = x;
    return 0;
}

static int end(void **state)
{
    struct fixture *x = *state;
    close_database(x);
    rocksdb_options_destroy(x->options);
    folder_remove(x->folder);
    memory_free(x);
    return 0;
}

/* A file that gives "key" its own name for a value. @return its path */
static char *write_file(const struct fixture *x, const char *name)
{
    char *path = text_path(x->folder, name);
    char *text = NULL;
    rocksdb_sstfilewriter_t *w = store_ingest_writer(x->options);
    rocksdb_sstfilewriter_open(w, path, &text);
    rocksdb_sstfilewriter_put(w, "key", 3, name, strlen(name), &text);
    rocksdb_sstfilewriter_finish(w, &text);
    rocksdb_sstfilewriter_destroy(w);
    assert_null(text);
    return path;
}

static void assert_value(const struct fixture *x, const char *wanted)
{
    size_t size = 0;
    char *text = NULL;
    rocksdb_readoptions_t *read = rocksdb_readoptions_create();
    char *value = rocksdb_get(x->db, read, "key", 3, &size, &text);
    assert_int_equal(size, strlen(wanted));
    assert_memory_equal(value, wanted, size);
    rocksdb_free(value);
    rocksdb_readoptions_destroy(read);
}

static void a_file_can_be_taken_in_again(void **state)
{
    struct fixture *x = *state;
    OWNED char *first = write_file(x, "first");
    OWNED char *second = write_file(x, "second");
    assert_null(store_ingest(x->db, x->family, first, true));
    assert_null(store_ingest(x->db, x->family, second, true));
    assert_value(x, "second");
    assert_null(store_ingest(x->db, x->family, first, true));
    assert_value(x, "first");
    assert_int_equal(rocksdb_get_latest_sequence_number(x->db), 3);
}

static void a_database_opens_after_the_sync_of_its_manifest_failed(void **state)
{
    struct fixture *x = *state;
    OWNED char *first = write_file(x, "first");
    OWNED char *second = write_file(x, "second");
    assert_null(store_ingest(x->db, x->family, first, true));
    syncs_left = 2; /* the first reserves a number for the file */
    char *text = store_ingest(x->db, x->family, second, true);
    close_database(x);
    assert_non_null(text);
    rocksdb_free(text);
    open_database(x);
    assert_null(store_ingest(x->db, x->family, second, true));
    assert_value(x, "second");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, begin, end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_file_can_be_taken_in_again),
        TEST(a_database_opens_after_the_sync_of_its_manifest_failed),
    };
    fdatasync_fault = fail_manifest_sync;
    return cmocka_run_group_tests_name("state/store_ingest", tests, NULL, NULL);
}
