/* Goal: a backup has the files of rows that are committed and not published, wherever they are by
 * now, and a target that lacks them gets them back. Method: a store in memory with manifests, and
 * folders on the real disk. */
#include <string.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/text.h"
#include "base/tree.h"
#include "pipeline/flow/reject_outputs.h"
#include "pipeline/output/files/part.h"
#include "pipeline/output/files/roll.h"
#include "pipeline/output/files/waiting.h"
#include "pipeline/state/meta.h"
#include "testing.h"

#define STORE_ID 0x1a2b3c4d00000000
#define HIDDEN   "out/.tidemill-1a2b3c4d/"

struct world {
    char *folder;
    char *data;
    struct disk disk;
    struct store *store;
    struct output_env env;
};

static char *path_of(const struct world *w, const char *name)
{
    return text_path(w->folder, name);
}

static int begin(void **state)
{
    struct world *w = memory_zero(1, sizeof *w);
    w->folder = folder_create();
    w->disk = disk_real;
    w->store = store_create_memory();
    w->data = path_of(w, "data");
    w->env = (struct output_env){
        .disk = &w->disk, .data_folder = w->data, .store_id = STORE_ID, .store = w->store};
    *state = w;
    return 0;
}

static int end(void **state)
{
    struct world *w = *state;
    store_close(w->store);
    folder_remove(w->folder);
    memory_free(w->data);
    memory_free(w);
    return 0;
}

static void put(const struct world *w, const char *name, const char *text)
{
    char *path = path_of(w, name);
    char *slash = strrchr(path, '/');
    *slash = '\0';
    assert_int_equal(disk_make_folder(&w->disk, path, NULL), 0);
    *slash = '/';
    assert_int_equal(disk_replace(&w->disk, path, text, strlen(text), NULL), 0);
    memory_free(path);
}

static bool has(const struct world *w, const char *name, const char *text)
{
    struct buffer bytes;
    char *path = path_of(w, name);
    buffer_init(&bytes, 1000);
    bool is_there = disk_read(&w->disk, path, &bytes, NULL) == 0 &&
                    slice_is((struct slice){bytes.data, bytes.size}, text);
    buffer_deinit(&bytes);
    memory_free(path);
    return is_there;
}

/* The rows of an epoch wait in out/. */
static void commit_part(const struct world *w, uint16_t output, uint64_t epoch)
{
    struct manifest m = {.kind = MANIFEST_PART, .output = output, .epoch = epoch, .row_count = 1};
    struct store_key key = store_key_outbox(epoch, output);
    struct store_batch *batch = store_batch_create();
    struct buffer bytes;
    char *folder = path_of(w, "out");
    char *file = text_format("epoch-%d-%d", output, (int)epoch);
    char *name = text_format("part-%d", (int)epoch);
    m.folder = (struct slice){folder, strlen(folder)};
    m.file = (struct slice){file, strlen(file)};
    m.name = (struct slice){name, strlen(name)};
    buffer_init(&bytes, 1000);
    assert_int_equal(manifest_encode(&m, &bytes), 0);
    store_batch_put(batch, STORE_OUTBOX, store_key_slice(&key),
                    (struct slice){bytes.data, bytes.size});
    assert_int_equal(store_write(w->store, batch, true, NULL), 0);
    buffer_deinit(&bytes);
    store_batch_destroy(batch);
    memory_free(folder);
    memory_free(file);
    memory_free(name);
}

static void commit_open_file(const struct world *w)
{
    struct roll roll = {.is_open = true, .first_epoch = 3, .length = 4};
    struct store_key key = meta_key_numbered(META_ROLL, 6);
    struct store_batch *batch = store_batch_create();
    struct buffer bytes;
    char *folder = path_of(w, "out");
    buffer_init(&bytes, 1000);
    assert_int_equal(roll_encode(&roll, folder, "txt", &bytes), 0);
    store_batch_put(batch, STORE_META, store_key_slice(&key),
                    (struct slice){bytes.data, bytes.size});
    assert_int_equal(store_write(w->store, batch, true, NULL), 0);
    buffer_deinit(&bytes);
    store_batch_destroy(batch);
    memory_free(folder);
}

static void files_that_wait_come_back(void **state)
{
    struct world *w = *state;
    struct target t;
    char *out = path_of(w, "out");
    char *linked = path_of(w, "linked");
    char *copied = path_of(w, "data/" WAITING_FOLDER);
    char *hidden = path_of(w, "out/.tidemill-1a2b3c4d");
    commit_part(w, 5, 7);
    commit_part(w, 5, 8);
    commit_part(w, REJECT_OUTPUTS_DEAD_NUMBER, 8);
    commit_open_file(w);
    put(w, "out/part-7", "published since");
    put(w, HIDDEN "epoch-5-8", "waits");
    put(w, HIDDEN "open-6-0000000003", "open");
    assert_int_equal(waiting_link(&w->env, NULL, linked, NULL), 0);
    /* The job goes on. */
    put(w, HIDDEN "epoch-5-9", "later");
    char *from = path_of(w, HIDDEN "epoch-5-8");
    assert_int_equal(unlink(from), 0);
    assert_int_equal(tree_copy(linked, copied, NULL), 0);
    assert_int_equal(folder_count(copied), 3);
    assert_int_equal(folder_count(hidden), 5);
    waiting_unlink(linked);
    assert_int_equal(folder_count(hidden), 2);
    assert_int_equal(tree_remove(out, NULL), 0);
    t = target_of(&w->disk, out, STORE_ID);
    assert_int_equal(waiting_bring_back(&w->env, &t, NULL), 0);
    assert_true(has(w, HIDDEN "epoch-5-7", "published since"));
    assert_true(has(w, HIDDEN "epoch-5-8", "waits"));
    assert_true(has(w, HIDDEN "open-6-0000000003", "open"));
    put(w, HIDDEN "epoch-5-8", "is there");
    assert_int_equal(waiting_bring_back(&w->env, &t, NULL), 0);
    assert_true(has(w, HIDDEN "epoch-5-8", "is there"));
    target_deinit(&t);
    memory_free(from);
    memory_free(hidden);
    memory_free(copied);
    memory_free(linked);
    memory_free(out);
}

/* A reload of the job sweeps the hidden folders of its outputs. */
static void second_names_stay_while_a_backup_is_made(void **state)
{
    struct world *w = *state;
    assert_false(waiting_needs(&w->env, "backup-epoch-5-8"));
    put(w, "data/" BACKUP_FOLDER "/LOCK", "");
    assert_true(waiting_needs(&w->env, "backup-epoch-5-8"));
    assert_false(waiting_needs(&w->env, "epoch-5-8"));
}

static void another_folder_gets_nothing(void **state)
{
    struct world *w = *state;
    char *other = path_of(w, "other");
    commit_part(w, 5, 8);
    put(w, "data/" WAITING_FOLDER "/epoch-5-8", "waits");
    struct target t = target_of(&w->disk, other, STORE_ID);
    assert_int_equal(waiting_bring_back(&w->env, &t, NULL), 0);
    assert_false(has(w, "other/.tidemill-1a2b3c4d/epoch-5-8", "waits"));
    target_deinit(&t);
    memory_free(other);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(files_that_wait_come_back),
        TEST(second_names_stay_while_a_backup_is_made),
        TEST(another_folder_gets_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
