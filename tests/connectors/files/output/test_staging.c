/*
 * Goal: the files of a spool appear exactly once, in a folder and in a remote one. Method: each
 * disk operation of publishing fails in turn; then the power is lost, or the job tries again.
 */
#include "output_world.h"

static struct output_world *begin(bool is_remote, const char *rows)
{
    static struct setting settings[] = {
        {.name = "remote", .type = SETTING_FLAG},
        {.name = "roll_ms", .number = 1000},
        {.name = "roll_bytes"},
        {.name = "bytes_max"},
        {.name = "extension", .type = SETTING_TEXT, .text = "json"},
        {.name = "partitions", .type = SETTING_TEXT, .text = "a/b"},
    };
    void *state = NULL;
    output_world_begin(&state);
    struct output_world *w = state;
    settings[0].number = is_remote;
    w->graph.settings = (struct settings){settings, sizeof settings / sizeof *settings};
    assert_int_equal(world_open(w), 0);
    struct lane *lane = NULL;
    assert_int_equal(
        publisher_work(&w->publisher, PUBLISHER_FIRST_REMOTE_THREAD, false, &lane, &w->error),
        is_remote);
    world_epoch(w, rows);
    world_epoch(w, "a=2/b=1/\t3");
    return w;
}

#define NAME "part-1a2b3c4d-0000000002-0000.json"

/* @param keep  as for world_crash; above 100: no crash. @return whether that operation came */
static bool fail_at(bool is_remote, uint32_t operation, uint32_t keep)
{
    struct output_world *w = begin(is_remote, "a=2/b=1/\t1\na=1/b=1/\t2");
    uint32_t before = fake_disk_operations(w->fake);
    fake_disk_fail(w->fake, operation, MILL_ENOSPC);
    bool is_fatal = world_publish(w) != 0 && strstr(w->error.message, "sync") != NULL;
    bool came = fake_disk_operations(w->fake) - before >= operation;
    fake_disk_fail(w->fake, 0, 0);
    if (keep <= 100 || is_fatal) {
        world_crash(w, keep % 101);
    }
    assert_int_equal(world_publish(w), 0);
    world_epoch(w, NULL);
    world_crash(w, 0);
    assert_string_equal(world_list(w, "out/a=1/b=1"), NAME);
    assert_string_equal(world_list(w, "out/a=2/b=1"), NAME);
    assert_string_equal(world_read(w, "out/a=1/b=1/" NAME), "2\n");
    assert_string_equal(world_read(w, "out/a=2/b=1/" NAME), "1\n3\n");
    assert_string_equal(world_list(w, "out/" WORLD_HIDDEN), is_remote ? "(none)" : "STORE");
    output_world_end(&(void *){w});
    return came;
}

static void each_file_appears_once_whatever_fails(void **state)
{
    (void)state;
    static const uint32_t keeps[] = {0, 30, 50, 70, 100, 101};
    for (size_t i = 0; i < 2 * sizeof keeps / sizeof *keeps; i++) {
        uint32_t operation = 1;
        while (fail_at(i % 2, operation, keeps[i / 2])) {
            operation++;
        }
        assert_true(operation > 30);
    }
}

#define PARTITIONS 300 /* more than are saved at a time */

static void no_file_of_many_is_lost_after_a_failed_sync(void **state)
{
    (void)state;
    OWNED_BUFFER rows = {.max = MIB};
    for (int i = 0; i < PARTITIONS; i++) {
        assert_int_equal(buffer_printf(&rows, "a=0/b=%d/\t%d\n", i, i), 0);
    }
    assert_int_equal(buffer_append_byte(&rows, 0), 0);
    bool has_failed = true;
    for (uint32_t sync = PARTITIONS; has_failed; sync += 61) {
        struct output_world *w = begin(true, rows.data);
        fake_disk_keep(w->fake, 0);
        fake_disk_fail(w->fake, sync, MILL_ESYNC);
        (void)world_publish(w);
        has_failed = w->error.code != 0;
        fake_disk_fail(w->fake, 0, 0);
        assert_int_equal(world_publish(w), 0);
        world_crash(w, 0);
        for (int i = 0; i < PARTITIONS; i++) {
            OWNED char *path = text_format("out/a=0/b=%d/" NAME, i);
            OWNED char *line = text_format("%d\n", i);
            assert_string_equal(world_read(w, path), line);
        }
        assert_true(has_failed || sync > 2 * PARTITIONS);
        output_world_end(&(void *){w});
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_file_appears_once_whatever_fails),
        cmocka_unit_test(no_file_of_many_is_lost_after_a_failed_sync),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
