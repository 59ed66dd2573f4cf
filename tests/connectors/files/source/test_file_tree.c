/* Goal: the work of a poll, a commit and event time does not depend on the files that are done.
 * Method: a real tree and a manual clock; the test counts the files that each step concerns. */
#include "connectors/files/source/file_tree.h"
#include "connectors/files/source/folder_events.h"
#include "file_epochs.h"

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

/* --- one large folder --- */

#define OLD_FILES 600
#define STEPS     150
#define LOGS      3

static void fill_folder(const char *folder)
{
    for (uint32_t i = 0; i < OLD_FILES; i++) {
        OWNED char *name = text_format("old%u.log", i);
        write_file(folder, name, "");
    }
}

/* Runs a batch. @return how many of the known files it has compared with the folder */
static uint32_t count_compared(struct file_tree *t, struct file_registry *r, int64_t second)
{
    uint32_t count = r->count;
    for (uint32_t i = 0; i < count; i++) {
        r->files[i].is_blocked = true; /* a listing clears it, also for a deleted file */
    }
    run_batch(t, r, second);
    uint32_t compared = 0;
    for (uint32_t i = 0; i < count; i++) {
        compared += !r->files[i].is_blocked;
        r->files[i].is_blocked = false;
    }
    file_registry_committed(r);
    file_tree_committed(t);
    return compared;
}

static void compare_few(bool is_recursive)
{
    char *folder = folder_create();
    if (!folder_events_are_all(folder)) {
        folder_remove(folder);
        skip();
    }
    fill_folder(folder);
    struct graph_source graph = {0};
    struct source_options o = {.graph = &graph, .batch_ms = 1000, .store = store_create_memory()};
    struct file_watch w;
    struct file_tree *t = NULL;
    struct file_registry *r = &w.registry;
    file_watch_init(&w, folder, "*.log");
    w.is_manual = true;
    w.is_recursive = is_recursive;
    assert_int_equal(file_tree_open(&w, &o, &t, NULL), 0);
    int64_t second = 1;
    while (second < 4) {
        (void)count_compared(t, r, second++);
    }
    write_file(folder, "new.part", "a\n");
    assert_int_equal(count_compared(t, r, second++), 0);
    rename_file(folder, "new.part", "new.log");
    assert_int_equal(count_compared(t, r, second++), 0);
    assert_int_equal(r->count, OLD_FILES + 1);
    append_file(folder, "old7.log", "b\n");
    remove_file(folder, "old8.log");
    assert_int_equal(count_compared(t, r, second++), 2);
    for (uint32_t i = 0; i < 200; i++) { /* one name, and mostly one inode */
        write_file(folder, "again.log", "c\n");
        age_file(folder, "again.log", 10 * (long)i);
        assert_true(count_compared(t, r, second++) < 40);
        remove_file(folder, "again.log");
        assert_int_equal(count_compared(t, r, second++), 1);
    }
    file_tree_close(t);
    file_watch_deinit(&w);
    store_close(o.store);
    folder_remove(folder);
}

static void a_batch_compares_only_the_files_that_have_changed(void **state)
{
    (void)state;
    compare_few(false);
    compare_few(true);
}

struct writer {
    struct fixture *fixture;
    const char *folder;
    uint32_t lines;
    uint32_t names;
    bool is_known[LOGS]; /* the job has read some of the log */
};

static void write_line(struct writer *w, const char *name)
{
    OWNED char *line = text_format("%04u %080u\n", w->lines, w->lines);
    append_file(w->folder, name, line);
    w->lines++;
}

/* The job sees the copy while the log is whole, and reads neither before the truncation. */
static void copy_and_truncate(struct fixture *f, const char *log, const char *copy)
{
    const char *folder = f->folder;
    OWNED char *path = text_path(folder, log);
    OWNED_BUFFER bytes = {.max = MIB};
    assert_int_equal(disk_read(&(struct disk){0}, path, &bytes, NULL), 0);
    write_bytes(folder, copy, O_TRUNC, bytes.data, bytes.size);
    poll_now(f);
    cut_file(folder, log, 0);
}

/* The kernel joins equal events in a row, so two files take turns. */
static void overflow_events(const char *folder)
{
    for (uint32_t i = 0; i < 9000; i++) {
        age_file(folder, "old1.log", 1);
        age_file(folder, "old2.log", 1);
    }
}

static void change_folder(struct writer *w, struct chance *c)
{
    uint32_t which = chance_below(c, LOGS);
    OWNED char *log = text_format("app%u.log", which);
    OWNED char *rotated = text_format("%s.%u", log, w->names);
    OWNED char *other = text_format("new%u.log", w->names++);
    uint32_t kind = chance_below(c, w->is_known[which] ? 7 : 3);
    write_line(w, kind == 0 ? other : log);
    w->is_known[which] &= kind < 3;
    if (kind == 3 || kind == 4) {
        rename_file(w->folder, log, kind == 3 ? rotated : other);
    } else if (kind == 5) {
        copy_and_truncate(w->fixture, log, rotated);
    }
    for (uint32_t i = kind < 3 ? 0 : 1 + chance_below(c, 6); i > 0; i--) {
        write_line(w, log);
    }
}

static void each_line_of_a_large_folder_is_read_once(void **state)
{
    struct fixture *f = *state;
    struct chance c = {73};
    struct writer w = {.fixture = f, .folder = f->folder};
    static uint8_t seen[STEPS * 30];
    f->given.graph.settings.count = 0;
    given_text(&f->given, "pattern", "*.log");
    restart(f);
    fill_folder(f->folder);
    for (uint32_t step = 0; step < STEPS; step++) {
        if (step == STEPS / 2) {
            overflow_events(f->folder); /* the kernel drops the events of this step */
        }
        for (uint32_t i = 1 + chance_below(&c, 3); i > 0; i--) {
            change_folder(&w, &c);
        }
        if (chance_below(&c, 30) == 0) {
            restart(f);
        }
        for (int batch = 0; batch < 3; batch++) { /* a read that finds a truncation ends one */
            for (const char *at = epoch(f, ALL); *at != '\0'; at = strchr(at, '\n') + 1) {
                seen[strtol(at, NULL, 10)]++;
            }
        }
        for (uint32_t i = 0; i < w.lines; i++) {
            if (seen[i] != 1) {
                fail_msg("step %u: line %u was read %u times", step, i, seen[i]);
            }
        }
        for (uint32_t i = 0; i < LOGS; i++) {
            struct listed_file log;
            OWNED char *path = text_format("%s/app%u.log", f->folder, i);
            w.is_known[i] = file_stat(path, &log) == 0;
        }
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_that_are_done_are_left_alone),
        cmocka_unit_test(a_recent_file_of_a_closed_folder_stays_a_partition),
        cmocka_unit_test(a_batch_compares_only_the_files_that_have_changed),
        cmocka_unit_test_setup_teardown(each_line_of_a_large_folder_is_read_once, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
