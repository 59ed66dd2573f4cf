/* Goal: notes of targets, and the ids of removed stores, survive a power cut. Method: an output's
 * world. */
#include "output_world.h"
#include "pipeline/output/remote_notes.h"
#include "pipeline/state/meta.h"

static void notes_are_kept_by_target(void **state)
{
    struct output_world *w = *state;
    struct remote_notes notes;
    OWNED_BUFFER names = {.max = 100};
    assert_int_equal(remote_notes_open(w->store, "db:a", &notes, NULL), 0);
    store_memory_crash(w->store);
    assert_true(remote_notes_have(w->store, "db:a", &names));
    assert_false(remote_notes_have(w->store, "db:b", &names));

    OWNED_BATCH *batch = store_batch_create();
    remote_notes_put(batch, "db:b", &(struct remote_notes){3, 4, 2, 9});
    assert_int_equal(store_write(w->store, batch, true, NULL), 0);
    assert_int_equal(remote_notes_open(w->store, "db:b", &notes, NULL), 0);
    assert_true(notes.published == 3 && notes.prepared == 4 && notes.without_id == 2 &&
                notes.address == 9);
}

static void the_newest_removed_stores_with_notes_are_remembered(void **state)
{
    struct output_world *w = *state;
    struct remote_notes notes;
    assert_int_equal(remote_notes_retire(&w->disk, "data", w->store, 1, NULL), 0);
    assert_string_equal(world_list(w, "data"), "outbox");
    assert_int_equal(remote_notes_open(w->store, "db:a", &notes, NULL), 0);
    for (uint64_t id = 1; id <= 513; id++) {
        assert_int_equal(remote_notes_retire(&w->disk, "data", w->store, id, NULL), 0);
    }
    fake_disk_crash(w->fake);
    assert_false(remote_notes_is_former(&w->disk, "data", 1));
    assert_true(remote_notes_is_former(&w->disk, "data", 2));
    assert_true(remote_notes_is_former(&w->disk, "data", 513));
}

static void another_key_with_the_same_letter_is_no_target(void **state)
{
    struct output_world *w = *state;
    OWNED_BUFFER names = {.max = 100};
    OWNED_BATCH *batch = store_batch_create();
    meta_put(batch, meta_key(META_OUTAGES), (struct slice){"", 0});
    assert_int_equal(store_write(w->store, batch, true, NULL), 0);
    assert_false(remote_notes_have(w->store, "utages", &names));
    assert_int_equal(names.size, 0);
    assert_int_equal(remote_notes_retire(&w->disk, "data", w->store, 1, NULL), 0);
    assert_false(remote_notes_is_former(&w->disk, "data", 1));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, output_world_begin, output_world_end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(notes_are_kept_by_target),
        TEST(the_newest_removed_stores_with_notes_are_remembered),
        TEST(another_key_with_the_same_letter_is_no_target),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
