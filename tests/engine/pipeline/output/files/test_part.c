/* Goal: a part gets its name once, whole, in the folder that it was written to, and replaces no
 * other file. Method: outputs on a disk that loses power and does things behind their back. */
#include <errno.h>
#include <string.h>

#include "output_world.h"
#include "pipeline/flow/reject_outputs.h"
#include "pipeline/output/files/part.h"

static struct output_world *world_of(void **state, const char *kind)
{
    struct output_world *w = *state;
    world_describe(w, kind, "json", "out");
    assert_int_equal(world_open(w), 0);
    return w;
}

static const char first_part[] = "out/part-1a2b3c4d-0000000001-0000.json";

static void a_part_can_be_published_again(void **state)
{
    struct output_world *w = world_of(state, "to_files");
    world_epoch(w, "[1]");
    assert_int_equal(world_publish(w), 0);
    world_crash(w, 100);
    assert_int_equal(publisher_waiting(&w->publisher), 1);
    assert_int_equal(world_publish(w), 0);
    assert_string_equal(world_read(w, "out/part-1a2b3c4d-0000000001-0000.json"), "[1]\n");
}

/* The data folder was moved before they were published. */
static void dead_letters_are_where_the_data_folder_is(void **state)
{
    struct output_world *w = *state;
    const struct output_env env = {.disk = &w->disk, .data_folder = "moved"};
    struct manifest m = {.output = REJECT_OUTPUTS_DEAD_NUMBER, .folder = {"old/dead_letters", 16}};
    struct target t = part_target(&env, &m);
    assert_string_equal(t.folder, "moved/dead_letters");
    target_deinit(&t);
    m.output = 1;
    t = part_target(&env, &m);
    assert_string_equal(t.folder, "old/dead_letters");
    target_deinit(&t);
}

static void a_part_in_a_folder_that_is_another_is_refused(void **state)
{
    struct output_world *w = world_of(state, "to_files");
    world_epoch(w, "[1]");
    assert_int_equal(disk_remove(&w->disk, "out/" WORLD_HIDDEN "/STORE", NULL), 0);
    assert_int_equal(disk_remove(&w->disk, "out/" WORLD_HIDDEN "/epoch-5-0000000001", NULL), 0);
    assert_int_equal(world_publish(w), MILL_EREFUSED);
    assert_non_null(strstr(w->error.message, "not mounted?"));
    assert_int_equal(publisher_waiting(&w->publisher), 1);
}

static struct disk whole; /* what the functions below stand before */

/* A part is refused where a disk does one thing in another way. */
static void expect_refused_by(struct output_world *w, const struct disk_ops *ops)
{
    world_epoch(w, "[1]");
    whole = w->disk;
    w->disk.ops = ops;
    assert_int_equal(world_publish(w), MILL_EREFUSED);
    w->disk = whole;
    assert_non_null(strstr(w->error.message, "not mounted?"));
    assert_int_equal(publisher_waiting(&w->publisher), 1);
}

/* The folder goes away before the file is looked for. */
static int look_and_leave(void *context, const char *path, struct disk_entry *entry,
                          struct error *e)
{
    (void)disk_remove(&whole, "out/" WORLD_HIDDEN "/STORE", NULL);
    (void)disk_remove(&whole, "out/" WORLD_HIDDEN "/epoch-5-0000000001", NULL);
    return whole.ops->stat(context, path, entry, e);
}

static void a_part_in_a_folder_that_goes_meanwhile_is_refused(void **state)
{
    struct output_world *w = world_of(state, "to_files");
    struct disk_ops ops = *w->disk.ops;
    ops.stat = look_and_leave;
    expect_refused_by(w, &ops);
}

/* The folder goes away before its names are made safe. */
static int leave_unsynced(void *context, const char *path, struct error *e)
{
    (void)context;
    (void)disk_remove(&whole, "out/" WORLD_HIDDEN "/STORE", NULL);
    return error_set_system(e, ENOENT, "cannot open the folder %s", path);
}

static void a_part_whose_folder_goes_before_it_is_safe_is_refused(void **state)
{
    struct output_world *w = world_of(state, "to_files");
    struct disk_ops ops = *w->disk.ops;
    ops.sync_folder = leave_unsynced;
    expect_refused_by(w, &ops);
}

static void flip_a_byte(struct output_world *w, const char *path)
{
    struct disk_file f;
    assert_int_equal(disk_open(&w->disk, path, DISK_UPDATE, &f, NULL), 0);
    assert_int_equal(disk_write(&w->disk, &f, "X", 1, 1, NULL), 0);
    assert_int_equal(disk_sync(&w->disk, &f, NULL), 0);
    disk_close(&w->disk, &f);
}

static void a_part_that_was_damaged_before_a_start_is_not_renamed(void **state)
{
    struct output_world *w = world_of(state, "to_files");
    world_epoch(w, "[1]\n[2]");
    world_crash(w, 0);
    flip_a_byte(w, "out/" WORLD_HIDDEN "/epoch-5-0000000001");
    assert_int_equal(world_publish(w), MILL_ECORRUPT);
    assert_non_null(strstr(w->error.message, "the rows of batch 1 are damaged (out/"));
    assert_string_equal(world_list(w, "out"), WORLD_HIDDEN);
}

static void so_is_one_in_a_folder(void **state)
{
    struct output_world *w = *state;
    world_describe(w, "save_as_text_files", "text", "all/words");
    assert_int_equal(world_open(w), 0);
    world_epoch(w, "abc");
    world_crash(w, 0);
    flip_a_byte(w, "all/" WORLD_HIDDEN "/epoch-5-0000000001");
    assert_int_equal(world_publish(w), MILL_ECORRUPT);
    assert_string_equal(world_list(w, "all/words-1000"), "");
}

static void so_is_one_that_collected_many_epochs(void **state)
{
    struct output_world *w = *state;
    world_set(w, "roll_bytes", 8);
    assert_int_equal(world_open(w), 0);
    world_epoch(w, "[1]");
    world_crash(w, 0);
    world_epoch(w, "[2]");
    world_crash(w, 0);
    flip_a_byte(w, "out/" WORLD_HIDDEN "/open-5-0000000001");
    assert_int_equal(world_publish(w), MILL_ECORRUPT);
    assert_string_equal(world_list(w, "out"), WORLD_HIDDEN);
}

static void a_file_of_another_is_not_replaced(void **state)
{
    struct output_world *w = world_of(state, "to_files");
    world_epoch(w, "[1]");
    world_write(w, first_part, "[7]\n");
    assert_int_equal(world_publish(w), MILL_EREFUSED);
    assert_non_null(strstr(w->error.message, "another file has that name; move it away"));
    assert_non_null(strstr(w->error.message, first_part));
    assert_string_equal(world_read(w, first_part), "[7]\n");
    world_write(w, first_part, "[1]\n and more");
    assert_int_equal(world_publish(w), MILL_EREFUSED);
    assert_int_equal(disk_remove(&w->disk, first_part, NULL), 0);
    assert_int_equal(world_publish(w), 0);
    assert_string_equal(world_read(w, first_part), "[1]\n");
}

/* As a crash leaves it when the removal of the hidden name was not yet safe. */
static void a_part_under_both_names_is_one(void **state)
{
    struct output_world *w = world_of(state, "to_files");
    world_epoch(w, "[1]");
    world_write(w, first_part, "[1]\n");
    world_crash(w, 100);
    assert_int_equal(world_publish(w), 0);
    assert_string_equal(world_read(w, first_part), "[1]\n");
    assert_string_equal(world_list(w, "out/" WORLD_HIDDEN), "STORE");
}

/* A file under a name that is not safe yet. */
static void write_unsynced(struct output_world *w, const char *path, const char *text)
{
    struct disk_file file;
    assert_int_equal(disk_open(&w->disk, path, DISK_CREATE, &file, NULL), 0);
    assert_int_equal(disk_write(&w->disk, &file, text, strlen(text), 0, NULL), 0);
    assert_int_equal(disk_sync(&w->disk, &file, NULL), 0);
    disk_close(&w->disk, &file);
}

/* The one name is safe before the other goes. */
static void a_part_under_both_names_is_never_lost(void **state)
{
    output_world_end(state);
    for (uint32_t round = 0; round < rounds(400); round++) {
        output_world_begin(state);
        struct output_world *w = world_of(state, "to_files");
        struct chance chance = {round};
        world_epoch(w, "[1]");
        write_unsynced(w, first_part, "[1]\n");
        for (uint32_t i = chance_below(&chance, 40); i > 0; i--) {
            (void)world_list(w, "out"); /* takes from the disk's chance: another crash each time */
        }
        fake_disk_fail(w->fake, 1 + chance_below(&chance, 12), MILL_EIO);
        (void)world_publish(w);
        fake_disk_fail(w->fake, 0, 0);
        world_crash(w, 50);
        assert_int_equal(world_publish(w), 0);
        assert_string_equal(world_read(w, first_part), "[1]\n");
        output_world_end(state);
    }
    output_world_begin(state);
}

static int look_elsewhere(void *context, const char *path, struct disk_entry *entry,
                          struct error *e)
{
    if (strstr(path, "epoch-") != NULL) {
        *entry = (struct disk_entry){0};
        return 0;
    }
    return whole.ops->stat(context, path, entry, e);
}

static void rows_that_went_into_another_folder_are_missed_at_once(void **state)
{
    struct output_world *w = world_of(state, "to_files");
    whole = w->disk;
    struct disk_ops ops = *whole.ops;
    ops.stat = look_elsewhere;
    w->disk.ops = &ops;
    assert_int_equal(world_prepare(w, "[1]", 1000, false), MILL_EREFUSED);
    assert_non_null(strstr(w->error.message, "was its folder replaced?"));
    w->disk = whole;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, output_world_begin, output_world_end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_part_can_be_published_again),
        TEST(dead_letters_are_where_the_data_folder_is),
        TEST(a_part_in_a_folder_that_is_another_is_refused),
        TEST(a_part_in_a_folder_that_goes_meanwhile_is_refused),
        TEST(a_part_whose_folder_goes_before_it_is_safe_is_refused),
        TEST(a_part_that_was_damaged_before_a_start_is_not_renamed),
        TEST(so_is_one_in_a_folder),
        TEST(so_is_one_that_collected_many_epochs),
        TEST(a_file_of_another_is_not_replaced),
        TEST(a_part_under_both_names_is_one),
        TEST(a_part_under_both_names_is_never_lost),
        TEST(rows_that_went_into_another_folder_are_missed_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
