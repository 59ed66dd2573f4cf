/* Goal: a copy of a data directory is whole or recognisable as unfinished, and shares no file that
 * either side writes to. Method: directories of jobs that have ended, copied step by step. */
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/disk.h"
#include "base/text.h"
#include "base/thread.h"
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

#define CLIENTS 4
#define TURNS   100

struct contest {
    const char *data;
    atomic_int turns;
    atomic_int holders;
    atomic_int faults;
};

static void note_fault(struct contest *c, const char *text)
{
    (void)fprintf(stderr, "%s\n", text);
    c->faults++;
}

static void take_turn(struct contest *c, const struct backup *b)
{
    OWNED char *mark = text_path(b->folder, BACKUP_UNFINISHED);
    if (++c->holders != 1 || access(mark, F_OK) != 0) {
        note_fault(c, "two clients use the folder");
    }
    c->holders--;
    c->turns++;
}

/* Clients do not pause: the moment that they must hit lasts microseconds. */
static void *take_turns(void *context)
{
    struct contest *c = context;
    while (c->turns < TURNS && c->faults == 0) {
        struct backup b;
        struct error e;
        int rc = backup_begin(&b, c->data, &e);
        if (rc == 0) {
            take_turn(c, &b);
        } else if (rc != MILL_EREFUSED) {
            note_fault(c, e.message);
        }
        backup_end(&b);
    }
    return NULL;
}

static void a_backup_may_begin_while_another_ends(void **state)
{
    struct run *x = *state;
    struct backup b;
    struct data_folder d;
    pthread_t clients[CLIENTS];
    begin(x, &b, &d);
    backup_end(&b);
    struct contest c = {.data = d.path};
    for (int i = 0; i < CLIENTS; i++) {
        thread_start(&clients[i], take_turns, &c);
    }
    for (int i = 0; i < CLIENTS; i++) {
        pthread_join(clients[i], NULL);
    }
    data_folder_close(&d);
    assert_int_equal(c.faults, 0);
    assert_null(strstr(run_list(x, "data"), "backup"));
}

/* Neither a backup nor a start changes data/backup. */
static void check_left_alone(struct run *x, const char *names)
{
    struct backup b;
    struct data_folder d;
    assert_int_equal(backup_begin(&b, run_path(x, "data"), &x->error), MILL_EINVAL);
    assert_non_null(strstr(x->error.message, "rename it"));
    backup_end(&b);
    assert_int_equal(data_folder_open_existing(&d, run_path(x, "data"), &x->error), 0);
    data_folder_close(&d);
    assert_string_equal(run_list(x, "data/backup"), names);
}

static void a_link_or_folder_of_the_user_is_left_alone(void **state)
{
    struct run *x = *state;
    struct backup b;
    struct data_folder d;
    begin(x, &b, &d);
    backup_end(&b);
    data_folder_close(&d);
    put(x, "mine", "LOCK", "text");
    assert_int_equal(symlink("../mine", run_path(x, "data/backup")), 0);
    check_left_alone(x, "LOCK");
    assert_int_equal(unlink(run_path(x, "data/backup")), 0);
    put(x, "data/backup/store.tmp", "a", "the job went on after its client had given up");
    assert_int_equal(backup_begin(&b, run_path(x, "data"), &x->error), 0);
    backup_end(&b);
    put(x, "data/backup", "store.tar", "text");
    check_left_alone(x, "store.tar");
    assert_int_equal(unlink(run_path(x, "data/backup/store.tar")), 0);
    put(x, "data/backup", "LOCK", "of a copy made by hand");
    put(x, "data/backup/past", "a", "text");
    check_left_alone(x, "LOCK past");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, run_begin_test, run_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_copy_has_all_but_what_belongs_to_a_run),
        TEST(a_copy_that_was_broken_off_is_refused),
        TEST(one_backup_is_made_at_a_time),
        TEST(a_backup_may_begin_while_another_ends),
        TEST(a_link_or_folder_of_the_user_is_left_alone),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
