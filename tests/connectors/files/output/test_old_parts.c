/* Goal: a folder's parts have no more bytes or age than its limits: the oldest go, others stay.
 * Method: to_files with a limit, over many epochs and a start. */
#include <stdio.h>

#include "connectors/files/output/old_parts.h"
#include "output_world.h"

#define PART(n) "part-1a2b3c4d-000000000" n "-0000.json"

/* Each epoch has a part of 4 bytes. */
static struct output_world *limited(void **state, double bytes_max)
{
    struct output_world *w = *state;
    world_set(w, "bytes_max", bytes_max);
    assert_int_equal(world_open(w), 0);
    return w;
}

static struct output_world *keeping(void **state, double keep_ms)
{
    static struct setting settings[] = {
        {.name = "keep_ms"}, {.name = "roll_ms"}, {.name = "roll_bytes"}};
    struct output_world *w = *state;
    settings[0].number = keep_ms;
    w->graph.settings = (struct settings){settings, sizeof settings / sizeof *settings};
    assert_int_equal(world_open(w), 0);
    return w;
}

static void give(struct output_world *w, int epochs)
{
    for (int i = 0; i < epochs; i++) {
        world_epoch(w, "[1]");
        assert_int_equal(world_publish(w), 0);
    }
}

static void the_oldest_parts_go(void **state)
{
    struct output_world *w = limited(state, 9);
    give(w, 2);
    assert_string_equal(world_list(w, "out"), WORLD_HIDDEN " " PART("1") " " PART("2"));
    give(w, 1);
    assert_string_equal(world_list(w, "out"), WORLD_HIDDEN " " PART("2") " " PART("3"));
}

static void those_of_earlier_starts_count(void **state)
{
    struct output_world *w = limited(state, 9);
    give(w, 2);
    world_epoch(w, NULL); /* commits the marks */
    world_crash(w, 0);
    give(w, 1);
    assert_string_equal(world_list(w, "out"), WORLD_HIDDEN " " PART("2") " " PART("4"));
}

static void the_newest_part_stays_however_large(void **state)
{
    struct output_world *w = limited(state, 3);
    give(w, 2);
    assert_string_equal(world_list(w, "out"), WORLD_HIDDEN " " PART("2"));
}

static void give_at(struct output_world *w, const char *rows, int64_t second)
{
    assert_int_equal(world_prepare(w, rows, second * 1000, false), 0);
    world_commit(w);
    assert_int_equal(world_publish(w), 0);
}

static void parts_go_at_their_age_also_without_new_rows(void **state)
{
    struct output_world *w = keeping(state, 100000);
    give_at(w, "[1]", 1);
    give_at(w, "[1]", 2);
    for (int64_t second = 3; second <= 100; second++) {
        give_at(w, NULL, second);
    }
    assert_string_equal(world_list(w, "out"), WORLD_HIDDEN " " PART("1") " " PART("2"));
    for (int64_t second = 101; second <= 108; second++) {
        give_at(w, NULL, second);
    }
    assert_string_equal(world_list(w, "out"), WORLD_HIDDEN);
}

static void a_part_that_has_waited_is_not_old_when_it_appears(void **state)
{
    struct output_world *w = keeping(state, 10000);
    world_epoch(w, "[1]");
    assert_int_equal(world_publish(w), 0); /* long after, while no epoch has run */
    give_at(w, NULL, 500);
    give_at(w, NULL, 509);
    assert_string_equal(world_list(w, "out"), WORLD_HIDDEN " " PART("1"));
    give_at(w, NULL, 510);
    assert_string_equal(world_list(w, "out"), WORLD_HIDDEN);
}

/* The takeover of a repair has the time of the job's last batch, which may be long ago. */
static void a_first_time_that_is_stale_does_not_age_earlier_parts(void **state)
{
    struct output_world *w = keeping(state, 10000);
    give_at(w, "[1]", 1);
    give_at(w, NULL, 2);
    world_crash(w, 0);
    give_at(w, NULL, 2);
    give_at(w, NULL, 500);
    give_at(w, NULL, 509);
    assert_string_equal(world_list(w, "out"), WORLD_HIDDEN " " PART("1"));
    give_at(w, NULL, 510);
    assert_string_equal(world_list(w, "out"), WORLD_HIDDEN);
}

static void files_of_others_stay(void **state)
{
    struct output_world *w = limited(state, 3);
    world_write(w, "out/" PART("1") ".bak", "[1]\n");
    world_write(w, "out/part-99999999-0000000001-0000.json", "[1]\n");
    world_write(w, "out/part-notes", "[1]\n");
    give(w, 3);
    assert_string_equal(
        world_list(w, "out"), WORLD_HIDDEN
        " " PART("1") ".bak " PART("3") " part-99999999-0000000001-0000.json part-notes");
}

static void without_a_limit_all_stay(void **state)
{
    struct output_world *w = limited(state, 0);
    give(w, 3);
    assert_string_equal(world_list(w, "out"),
                        WORLD_HIDDEN " " PART("1") " " PART("2") " " PART("3"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, output_world_begin, output_world_end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(the_oldest_parts_go),
        TEST(those_of_earlier_starts_count),
        TEST(the_newest_part_stays_however_large),
        TEST(parts_go_at_their_age_also_without_new_rows),
        TEST(a_part_that_has_waited_is_not_old_when_it_appears),
        TEST(a_first_time_that_is_stale_does_not_age_earlier_parts),
        TEST(files_of_others_stay),
        TEST(without_a_limit_all_stay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
