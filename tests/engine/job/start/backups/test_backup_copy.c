/* Goal: a copy of a data directory is whole or recognisable as unfinished, and shares no file that
 * either side writes to. Method: directories of jobs that have ended, copied step by step. */
#include <string.h>
#include <unistd.h>

#include "base/disk.h"
#include "base/text.h"
#include "job/start/backups/backup_copy.h"
#include "job/start/data_open.h"
#include "run_world.h"

static void put(struct run *x, const char *folder, const char *name, const char *text)
{
    struct disk disk = disk_real;
    char *path = text_path(folder, name);
    assert_int_equal(disk_make_folder(&disk, run_path(x, folder), NULL), 0);
    run_write(x, path, text);
    memory_free(path);
}

/* The job has the data directory, and a backup is asked for. */
static void begin(struct run *x, struct backup *b, struct data_folder *d)
{
    run_plan(x, "", "values:count():to_files('FOLDER/out')");
    run_queue(x, "[1,2]");
    assert_int_equal(run_once(x), 0);
    assert_int_equal(data_folder_open_existing(d, run_path(x, "data"), &x->error), 0);
    put(x, "data/received/1", "log", "received");
    put(x, "data/given_up", "a", "rows");
    assert_int_equal(backup_begin(b, run_path(x, "data"), &x->error), 0);
}

static void a_copy_has_all_but_what_belongs_to_a_run(void **state)
{
    struct run *x = *state;
    struct backup b;
    struct data_folder d;
    begin(x, &b, &d);
    assert_int_equal(backup_take(&d, &x->error), 0);
    assert_int_equal(disk_make_folder(&disk_real, run_path(x, "copy/new"), NULL), 0);
    assert_int_equal(backup_move(&b, run_path(x, "copy/new"), &x->error), 0);
    backup_end(&b);
    assert_string_equal(run_list(x, "copy/new"),
                        "EPOCHS dead_letters given_up outbox received store waiting");
    assert_string_equal(run_list(x, "data"),
                        "EPOCHS LOCK dead_letters given_up outbox past received spill store");
    /* The job goes on writing to its log. */
    char *path = memory_text(run_path(x, "data/received/1/log"));
    assert_int_equal(truncate(path, 0), 0);
    assert_string_equal(run_read(x, "copy/new/received/1/log"), "received");
    memory_free(path);
    data_folder_close(&d);
    assert_int_equal(data_folder_open_existing(&d, run_path(x, "copy/new"), &x->error), 0);
    assert_int_equal(d.last.number, 1);
    data_folder_close(&d);
}

static void a_copy_that_was_broken_off_is_refused(void **state)
{
    struct run *x = *state;
    struct backup b;
    struct data_folder d;
    begin(x, &b, &d);
    assert_int_equal(backup_take(&d, &x->error), 0);
    data_folder_close(&d);
    assert_int_equal(data_folder_open(&d, run_path(x, "data/backup"), NULL, FRESH_ON, &x->error),
                     MILL_EREFUSED);
    close(b.lock); /* the client was killed */
    memory_free(b.folder);
    assert_int_equal(data_folder_open(&d, run_path(x, "data/backup"), NULL, FRESH_ON, &x->error),
                     MILL_EREFUSED);
    assert_non_null(strstr(x->error.message, "an incomplete backup"));
    assert_int_equal(data_folder_open_existing(&d, run_path(x, "data"), &x->error), 0);
    assert_null(strstr(run_list(x, "data"), "backup"));
    data_folder_close(&d);
}

static void one_backup_is_made_at_a_time(void **state)
{
    struct run *x = *state;
    struct backup b;
    struct backup other;
    struct data_folder d;
    begin(x, &b, &d);
    assert_int_equal(backup_begin(&other, run_path(x, "data"), &x->error), MILL_EREFUSED);
    assert_non_null(strstr(x->error.message, "another backup"));
    backup_end(&other);
    assert_non_null(strstr(run_list(x, "data"), "backup"));
    backup_end(&b);
    assert_null(strstr(run_list(x, "data"), "backup"));
    data_folder_close(&d);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, run_begin_test, run_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_copy_has_all_but_what_belongs_to_a_run),
        TEST(a_copy_that_was_broken_off_is_refused),
        TEST(one_backup_is_made_at_a_time),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
