/* Goal: a note keeps its bytes, also reads those of earlier releases, and notices damage. Method: a
 * store in memory. */
#include "pipeline/flow/share.h"
#include "pipeline/stage/types/state_note.h"
#include "pipeline/state/keys.h"
#include "testing.h"

struct three {
    int64_t first;
    uint64_t second;
    uint64_t third;
    uint8_t byte;
};

static const struct note_type of_three = {NOTE_OF_KEPT, .numbers = 3, .added = 1, .has_byte = true};
static const struct slice key_of_three = {"\x00\x07\x50\x02", 4};

static void notes_are_read_back_and_added_up(void **state)
{
    (void)state;
    OWNED_BATCH *batch = store_batch_create();
    struct state_place at = {store_create_memory(), 7, .batch = batch};
    OWNED_BUFFER bytes = {.max = KIB};
    struct three read = {.first = 9};
    assert_int_equal(state_note_read(&at, &of_three, &read, NULL), 0);
    assert_int_equal(read.first, 9);
    for (at.shard = 1; at.shard <= 3; at.shard++) {
        state_note_write(&at, &of_three, &(struct three){-1, at.shard, 0x0102, 1});
    }
    at.shard = 3;
    state_note_remove(&at, &of_three);
    assert_int_equal(store_write(at.store, batch, true, NULL), 0);
    assert_int_equal(store_get(at.store, STORE_STATE, key_of_three, &bytes, NULL), 0);
    assert_int_equal(bytes.size, 25);
    assert_memory_equal(bytes.data + 16, "\0\0\0\0\0\0\x01\x02\x01", 9);
    assert_int_equal(state_note_read(STATE_BESIDE(&at, 2), &of_three, &read, NULL), 1);
    assert_true(read.first == -1 && read.second == 2 && read.third == 0x0102 && read.byte == 1);
    state_note_sum(&at, SHARDS_ALL, &of_three, &read);
    assert_true(read.first == -3 && read.second == 5);
    store_close(at.store);
}

static void a_note_may_lack_only_what_was_added(void **state)
{
    (void)state;
    static const char zeros[40];
    struct state_place at = {store_create_memory(), 7, .shard = 2};
    for (size_t size = 0; size < sizeof zeros; size++) {
        OWNED_BATCH *batch = store_batch_create();
        struct three read = {1, 2, 3, 4};
        bool is_sound = size == 16 || size == 17 || size == 24 || size == 25;
        store_batch_put(batch, STORE_STATE, key_of_three, (struct slice){zeros, size});
        assert_int_equal(store_write(at.store, batch, true, NULL), 0);
        assert_int_equal(state_note_read(&at, &of_three, &read, NULL),
                         is_sound ? 1 : MILL_ECORRUPT);
        assert_int_equal(read.third, is_sound && size >= 24 ? 0 : 3);
        assert_int_equal(read.byte, is_sound && size % 2 == 1 ? 0 : 4);
    }
    store_close(at.store);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(notes_are_read_back_and_added_up),
        cmocka_unit_test(a_note_may_lack_only_what_was_added),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
