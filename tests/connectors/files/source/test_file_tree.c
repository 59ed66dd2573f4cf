/* Goal: the work of a poll, a commit and event time does not depend on the files that are done.
 * Method: a real tree and a manual clock; the test counts the files that each step concerns. */
#include "connectors/files/source/file_tree.h"
#include "connectors/files/source/folder_events.h"
#include "pipeline/source/files/input_folder.h"

#define FOLDERS 20

static void count_partition(void *context, uint64_t partition, enum watermark_progress place)
{
    (void)partition;
    (void)place;
    ++*(uint32_t *)context;
}

static uint32_t partitions_of(const struct file_tree *t)
{
    uint32_t count = 0;
    file_tree_each_partition(t, count_partition, &count);
    return count;
}

/* Polls, and takes all of the backlog as read. */
static void run_batch(struct file_tree *t, struct file_registry *r, int64_t second)
{
    assert_int_equal(file_tree_poll(t, second * 1000, NULL), 0);
    for (uint32_t i = 0; i < r->backlog.files.count; i++) {
        struct known_file *f = &r->files[r->backlog.files.items[i]];
        f->offset = f->next_offset = f->size;
    }
}

static void files_that_are_done_are_left_alone(void **state)
{
    (void)state;
    char *folder = folder_create();
    for (uint32_t i = 0; i < FOLDERS; i++) {
        OWNED char *sub = text_format("%s/%u", folder, i);
        assert_int_equal(mkdir(sub, 0700), 0);
        write_file(sub, "a", "a\n");
    }
    struct setting idle = {.name = "longest_idle", .type = SETTING_NUMBER, .number = 3000};
    struct graph_source graph = {.settings = {.items = &idle, .count = 1}};
    struct source_options o = {.graph = &graph, .batch_ms = 1000, .store = store_create_memory()};
    struct file_watch w;
    struct file_tree *t = NULL;
    file_watch_init(&w, folder, NULL);
    w.is_manual = w.is_recursive = true;
    assert_int_equal(file_tree_open(&w, &o, &t, NULL), 0);
    struct file_registry *r = &w.registry;
    for (int64_t second = 1; second < 10; second++) {
        run_batch(t, r, second);
        assert_true(second > 4 || partitions_of(t) == FOLDERS);
        file_registry_committed(r);
        file_tree_committed(t);
    }
    assert_int_equal(partitions_of(t), 0);

    for (uint32_t i = 0; i < FOLDERS; i++) {
        r->files[i].last_mtime_ns = -1; /* a listing sets it */
    }
    write_file(folder, "7/b", "b\n");
    run_batch(t, r, 10);
    uint32_t listed = 0;
    for (uint32_t i = 0; i < FOLDERS; i++) {
        listed += r->files[i].last_mtime_ns != -1;
    }
    assert_int_equal(listed, folder_events_are_all(folder) ? 1 : FOLDERS);
    assert_int_equal(partitions_of(t), 1);
    assert_true(r->has_few_touched && r->touched.count == 1);
    struct source_count count = {0};
    file_tree_count(t, &count);
    assert_int_equal(count.files_done, FOLDERS + 1);

    file_tree_close(t);
    file_watch_deinit(&w);
    store_close(o.store);
    folder_remove(folder);
}

/* An outage holds event time by the source's partitions. */
static void a_recent_file_of_a_closed_folder_stays_a_partition(void **state)
{
    (void)state;
    char *folder = folder_create();
    OWNED char *sub = text_path(folder, "closed");
    assert_int_equal(mkdir(sub, 0755), 0);
    write_file(sub, "a", "a\n");
    write_file(folder, "b", "b\n");
    struct graph_source graph = {0};
    struct source_options o = {.graph = &graph, .batch_ms = 10000, .store = store_create_memory()};
    struct file_watch w;
    struct file_tree *t = NULL;
    file_watch_init(&w, folder, NULL);
    w.is_manual = w.is_recursive = true;
    assert_int_equal(file_tree_open(&w, &o, &t, NULL), 0);
    run_batch(t, &w.registry, 10);
    assert_int_equal(chmod(folder, 0755), 0);
    assert_int_equal(chmod(sub, 0), 0);
    rights_drop();
    for (int64_t second = 20; second < 100; second += 10) {
        run_batch(t, &w.registry, second);
    }
    rights_restore();
    assert_int_equal(chmod(sub, 0755), 0);
    assert_true(file_tree_find_outage(t, &(struct outage){0}));
    assert_int_equal(partitions_of(t), 1);
    for (int64_t second = 100; second < 200; second += 10) {
        run_batch(t, &w.registry, second);
    }
    assert_int_equal(partitions_of(t), 0);

    file_tree_close(t);
    file_watch_deinit(&w);
    store_close(o.store);
    folder_remove(folder);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_that_are_done_are_left_alone),
        cmocka_unit_test(a_recent_file_of_a_closed_folder_stays_a_partition),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
