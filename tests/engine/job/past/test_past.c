/* Goal: readers get exactly the committed batches, and checkpoints have the state of their time,
 * wherever the job ends. Method: a job of a few lines on a real store, whose one key holds the
 * number of the last batch. */
#include <unistd.h>

#include "base/limits.h"
#include "base/memory.h"
#include "base/text.h"
#include "job/past/blob.h"
#include "job/past/journal.h"
#include "job/past/past.h"
#include "testing.h"

#define KEY ((struct slice){"key", 3})

struct world {
    char *folder;
    struct data_folder data;
    struct past_moment now;
    struct past_batch batch;
    const char *script;
};

static void save(const void *context, struct buffer *into)
{
    assert_int_equal(bytes_add_u64(into, *(const uint64_t *)context), 0);
}

static void open_world(struct world *w, char *folder, uint64_t index)
{
    *w = (struct world){.folder = folder, .script = "first"};
    w->now =
        (struct past_moment){{3600000, 1 << 30}, .save = save, .context = &w->data.last.number};
    data_folder_init(&w->data, folder);
    assert_int_equal(data_folder_open_store(&w->data, NULL), 0);
    past_batch_init(&w->batch);
    (void)past_open(&w->data, index);
}

static void close_world(struct world *w)
{
    past_close(w->data.past);
    past_batch_deinit(&w->batch);
    data_folder_close(&w->data);
    folder_remove(w->folder);
}

static void restart(struct world *w)
{
    past_close(w->data.past);
    (void)past_open(&w->data, 0);
}

static void begin(struct world *w, bool is_stored)
{
    struct past_batch *b = &w->batch;
    w->now.clock_ms += 1000;
    assert_true(past_tend(w->data.past, &w->now));
    w->now.is_new_script = false;
    past_batch_clear(b);
    b->number = w->data.last.number + 1;
    b->time_ms = b->clock_ms = w->now.clock_ms;
    b->is_stored = is_stored;
    b->script = past_put_blob(w->data.past, NULL, (struct slice){w->script, strlen(w->script)});
}

static void commit(struct world *w)
{
    const struct past_batch *b = &w->batch;
    OWNED_BATCH *changes = store_batch_create();
    store_batch_put(changes, STORE_STATE, KEY, (struct slice){(const char *)&b->number, 8});
    store_batch_put(changes, STORE_META, KEY, KEY);
    assert_int_equal(store_write(w->data.store, changes, true, NULL), 0);
    w->data.last = (struct epoch_record){b->number, b->time_ms, b->clock_ms, .seed = b->seed};
}

static void run(struct world *w, int count)
{
    for (int i = 0; i < count; i++) {
        begin(w, true);
        past_offer(w->data.past, &w->batch, 0);
        commit(w);
        past_confirm(w->data.past);
    }
}

static struct checkpoint oldest(const char *folder)
{
    struct checkpoints list;
    assert_int_equal(checkpoints_read(folder, &list, NULL), 0);
    assert_true(list.count > 0);
    struct checkpoint c = list.items[0];
    checkpoints_clear(&list);
    return c;
}

/* Each checkpoint has its state, and the journal leads from there to the store's last batch. */
static void assert_whole(const struct world *w)
{
    struct checkpoints list;
    assert_int_equal(checkpoints_read(w->folder, &list, NULL), 0);
    for (uint32_t i = 0; i < list.count; i++) {
        const struct past_batch *b = NULL;
        struct journal_reader r;
        OWNED_BUFFER bytes = {.max = 1000};
        uint64_t number = list.items[i].number;
        int rc = 0;
        journal_reader_open(&r, w->folder, list.items[i].index + 1);
        while ((rc = journal_next(&r, &b, NULL)) == 1) {
            assert_int_equal(b->number, number + 1);
            number += b->is_stored;
            buffer_clear(&bytes);
            assert_int_equal(blob_read(w->folder, b->script, &bytes, NULL), 0);
        }
        assert_int_equal(rc, 0);
        assert_int_equal(number, w->data.last.number);
        journal_reader_close(&r);
    }
    checkpoints_clear(&list);
}

/* @return whether the batch took effect */
static bool run_any(struct world *w, struct chance *c)
{
    uint32_t how = chance_below(c, 8);
    begin(w, how > 2);
    if (how <= 2) {
        past_add_committed(w->data.past, &w->batch);
        return true;
    }
    past_offer(w->data.past, &w->batch, 0);
    if (how >= 5) {
        commit(w);
    }
    if (how >= 6) {
        past_confirm(w->data.past);
    } else if (how >= 4) {
        restart(w); /* killed, before or after the commit; else the commit has failed */
    }
    return how >= 5;
}

static void a_reader_follows_failed_commits_and_kills(void **state)
{
    struct chance c = {3};
    struct world w;
    struct journal_reader r;
    const struct past_batch *b = NULL;
    (void)state;
    open_world(&w, folder_create(), 0);
    w.now.keep.keep_ms = 80000;
    journal_reader_open(&r, w.folder, 1);
    for (uint32_t i = rounds(200); i > 0; i--) {
        bool took_effect = run_any(&w, &c);
        (void)past_flush(w.data.past);
        if (took_effect) {
            assert_int_equal(journal_next(&r, &b, NULL), 1);
            assert_int_equal(b->time_ms, w.now.clock_ms);
        }
        assert_int_equal(journal_next(&r, &b, NULL), 0);
        assert_int_equal(past_figures(w.data.past).drops, 0);
    }
    journal_reader_close(&r);
    assert_whole(&w);
    assert_in_range(w.now.clock_ms - oldest(w.folder).clock_ms, 80000, 130000);
    journal_reader_open(&r, w.folder, 1);
    assert_int_equal(journal_next(&r, &b, NULL), MILL_ENOENT);
    journal_reader_close(&r);
    close_world(&w);
}

static void batches_that_are_not_stored_wait_in_memory(void **state)
{
    struct world w;
    (void)state;
    open_world(&w, folder_create(), 0);
    w.now.keep.keep_ms *= 24;
    run(&w, 1);
    for (int i = 0; i < 1000; i++) {
        begin(&w, false);
        past_add_committed(w.data.past, &w.batch);
    }
    assert_int_equal(journal_last(w.folder, &w.batch, NULL), 1);
    assert_int_equal(w.batch.index, 1);
    run(&w, 1);
    assert_int_equal(journal_last(w.folder, &w.batch, NULL), 1);
    assert_int_equal(w.batch.index, 1002);
    assert_whole(&w);
    close_world(&w);
}

/* A world on the checkpoint, as a fork has it. */
static void open_fork(struct world *fork, const struct world *w, uint64_t index)
{
    OWNED_BUFFER memory = {.max = 8};
    OWNED_BUFFER value = {.max = 8};
    char *folder = folder_create();
    assert_int_equal(checkpoint_restore(w->folder, index, folder, &memory, NULL), 0);
    open_world(fork, folder, index);
    assert_int_equal(bytes_get_u64(memory.data), index);
    assert_int_equal(store_get(fork->data.store, STORE_STATE, KEY, &value, NULL), 0);
    assert_memory_equal(value.data, &index, sizeof index);
    fork->data.last.number = index;
    fork->now.clock_ms = (int64_t)index * 1000;
}

static void a_fork_leaves_its_checkpoint_alone_and_its_past_takes_over(void **state)
{
    struct world w;
    struct world fork;
    OWNED_BUFFER script = {.max = 100};
    (void)state;
    open_world(&w, folder_create(), 0);
    for (int i = 0; i < 3; i++) {
        w.now.is_new_script = true;
        run(&w, 3);
    }
    open_fork(&fork, &w, 3);
    run(&fork, 2);
    close_world(&fork);
    open_fork(&fork, &w, 3);
    fork.script = "second";
    run(&fork, 6);
    past_close(fork.data.past);
    past_close(w.data.past);
    assert_int_equal(past_splice(w.folder, fork.folder, NULL), 0);
    assert_int_equal(past_splice(w.folder, fork.folder, NULL), 0);
    close_world(&fork);
    (void)past_open(&w.data, 0);
    assert_int_equal(past_figures(w.data.past).checkpoints, 2);
    assert_int_equal(oldest(w.folder).number, 0);
    assert_int_equal(journal_last(w.folder, &w.batch, NULL), 1);
    assert_int_equal(blob_read(w.folder, w.batch.script, &script, NULL), 0);
    assert_true(slice_is(buffer_slice(&script), "second"));
    run(&w, 2);
    assert_whole(&w);
    close_world(&w);
}

static void a_past_that_does_not_fit_the_store_begins_anew(void **state)
{
    (void)state;
    for (int how = 0; how < 4; how++) {
        struct world w;
        open_world(&w, folder_create(), 0);
        run(&w, 3);
        OWNED char *file = past_path(w.folder, "batches", 1, ".log");
        w.data.last.number += how == 0; /* an older release has run */
        w.data.last.time_ms += how == 1;
        w.data.store_id += how == 2;
        assert_true(how != 3 || truncate(file, 70) == 0); /* a power cut */
        restart(&w);
        assert_int_equal(past_figures(w.data.past).drops, 1);
        assert_false(past_figures(w.data.past).is_kept);
        run(&w, 2);
        assert_int_equal(oldest(w.folder).number, w.data.last.number - 2);
        assert_whole(&w);
        close_world(&w);
    }
}

static void blobs_and_received_input_go_with_the_last_batch_that_needs_them(void **state)
{
    struct world w;
    OWNED_BUFFER bytes = {.max = 100};
    (void)state;
    open_world(&w, folder_create(), 0);
    w.now.keep.keep_ms = 10000;
    begin(&w, false);
    uint64_t once = past_put_blob(w.data.past, &w.batch, (struct slice){"once", 4});
    uint64_t table = past_put_blob(w.data.past, &w.batch, (struct slice){"table", 5});
    past_add_committed(w.data.past, &w.batch);
    OWNED char *file = text_path(w.folder, "past/received/1/a");
    assert_int_equal(past_write_file(file, "x", 1, NULL), 0);
    for (int i = 0; i < 40; i++) {
        bool is_needed = oldest(w.folder).index == 0;
        assert_int_equal(access(file, F_OK) == 0, is_needed);
        assert_int_equal(blob_read(w.folder, once, &bytes, NULL), is_needed ? 0 : MILL_ENOENT);
        buffer_clear(&bytes);
        begin(&w, false);
        assert_true(past_use_blob(w.data.past, &w.batch, table));
        past_add_committed(w.data.past, &w.batch);
    }
    assert_true(oldest(w.folder).index > 0);
    close_world(&w);
}

static void a_script_lowers_keep_only_when_it_has_committed(void **state)
{
    struct world w;
    (void)state;
    open_world(&w, folder_create(), 0);
    run(&w, 2);
    struct past_moment off = w.now;
    off.keep.keep_ms = 0;
    off.is_new_script = true;
    assert_false(past_tend(w.data.past, &off));
    run(&w, 1); /* it was withdrawn */
    assert_int_equal(oldest(w.folder).number, 0);
    assert_false(past_tend(w.data.past, &off));
    past_confirm(w.data.past);
    OWNED char *folder = text_path(w.folder, "past");
    assert_int_equal(access(folder, F_OK), -1);
    close_world(&w);
}

static void the_folder_of_a_command_stays_while_it_is_held(void **state)
{
    char *folder = folder_create();
    struct past_fork_folder held;
    struct past_fork_folder left;
    (void)state;
    assert_int_equal(past_fork_folder_open(&held, folder, NULL), 0);
    assert_int_equal(past_fork_folder_open(&left, folder, NULL), 0);
    close(left.lock);
    left.lock = -1;
    past_fork_folders_sweep(folder);
    assert_int_equal(access(held.path, F_OK), 0);
    assert_int_equal(access(left.path, F_OK), -1);
    past_fork_folder_close(&held);
    past_fork_folder_close(&left);
    folder_remove(folder);
}

/* Else each checkpoint would copy all of it again, however little was added. */
static void a_long_log_of_the_store_is_not_copied(void **state)
{
    static const char value[64 * KIB];
    struct world w;
    struct world fork;
    (void)state;
    open_world(&w, folder_create(), 0);
    for (char i = 'a'; i <= 'z'; i++) {
        OWNED_BATCH *changes = store_batch_create();
        store_batch_put(changes, STORE_STATE, (struct slice){&i, 1},
                        (struct slice){value, sizeof value});
        assert_int_equal(store_write(w.data.store, changes, false, NULL), 0);
    }
    for (int i = 0; i < 3; i++) {
        run(&w, 1);
        w.now.is_new_script = true;
    }
    assert_int_equal(past_figures(w.data.past).checkpoints, 3);
    assert_true(past_figures(w.data.past).bytes < MIB / 2);
    open_fork(&fork, &w, 1);
    OWNED_BUFFER found = {.max = sizeof value};
    assert_int_equal(store_get(fork.data.store, STORE_STATE, (struct slice){"z", 1}, &found, NULL),
                     0);
    close_world(&fork);
    close_world(&w);
}

/* The job may run for months without another command or a start. */
static void what_a_killed_command_has_left_goes_with_the_next_checkpoint(void **state)
{
    struct world w;
    (void)state;
    open_world(&w, folder_create(), 0);
    run(&w, 1);
    OWNED char *left = text_path(w.folder, "past/forks/1-abcdef/store/1.sst");
    OWNED char *foreign = text_path(w.folder, "past/forks/2026-notes/a");
    assert_int_equal(past_write_file(foreign, "x", 1, NULL), 0);
    assert_int_equal(past_write_file(left, "x", 1, NULL), 0);
    w.now.is_new_script = true;
    run(&w, 1);
    assert_int_equal(access(left, F_OK), -1);
    assert_int_equal(access(foreign, F_OK), 0);
    close_world(&w);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_reader_follows_failed_commits_and_kills),
        cmocka_unit_test(batches_that_are_not_stored_wait_in_memory),
        cmocka_unit_test(a_fork_leaves_its_checkpoint_alone_and_its_past_takes_over),
        cmocka_unit_test(a_past_that_does_not_fit_the_store_begins_anew),
        cmocka_unit_test(blobs_and_received_input_go_with_the_last_batch_that_needs_them),
        cmocka_unit_test(a_script_lowers_keep_only_when_it_has_committed),
        cmocka_unit_test(the_folder_of_a_command_stays_while_it_is_held),
        cmocka_unit_test(a_long_log_of_the_store_is_not_copied),
        cmocka_unit_test(what_a_killed_command_has_left_goes_with_the_next_checkpoint),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
