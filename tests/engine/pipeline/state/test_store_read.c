/* Goal: the copies from which notes are read outlive no change of the tables.
 * Method: each batch changes a note, and has other keys that soon fill the small limits of the
 * recent changes. After each, all notes are compared with those of the store in memory. */
#include <stdlib.h>

#include "base/disk.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/state/keys.h"
#include "pipeline/state/recent/recent.h"
#include "pipeline/state/store_database.h"
#include "testing.h"

#define NOTES 12

static struct slice note_of(uint32_t number, char key[4])
{
    memory_put(key, (char[]){0, 1, 0x7a, (char)number}, 4);
    return (struct slice){key, 4};
}

static void add_changes(struct store_batch *b, struct chance *c, uint32_t round)
{
    char key[TIME_KEY_BYTES];
    char value[8 * KIB];
    chance_bytes(c, value, sizeof value);
    store_batch_put(b, STORE_STATE, time_key_write((struct time_key){0x00010005, round}, key),
                    (struct slice){value, chance_below(c, sizeof value)});
    if (chance_below(c, 40) == 0) {
        store_batch_remove_range(b, STORE_STATE, (struct slice){"\0\1", 2},
                                 (struct slice){"\0\2", 2});
    }
    struct slice note = note_of(chance_below(c, NOTES), key);
    if (chance_below(c, 4) == 0) {
        store_batch_remove(b, STORE_STATE, note);
        return;
    }
    store_batch_put(b, STORE_STATE, note, (struct slice){(char *)&round, sizeof round});
}

static void assert_same_notes(struct store *s, struct store *model)
{
    for (uint32_t i = 0; i < NOTES; i++) {
        char key[4];
        OWNED_BUFFER wanted = {.max = KIB};
        OWNED_BUFFER found = {.max = KIB};
        int rc = store_get(model, STORE_STATE, note_of(i, key), &wanted, NULL);
        assert_int_equal(store_get(s, STORE_STATE, note_of(i, key), &found, NULL), rc);
        assert_true(slice_equal(buffer_slice(&found), buffer_slice(&wanted)));
    }
}

static void notes_are_as_they_were_written_last(void **state)
{
    (void)state;
    setenv("TIDEMILL_TEST_CHANGES_BYTES", "25000", 1);
    char *folder = folder_create();
    OWNED char *path = text_path(folder, "store");
    struct store *s;
    assert_int_equal(store_open_rocksdb(path, true, &s, NULL), 0);
    struct store *model = store_create_memory();
    struct chance chance = {33};
    bool had_copies = false;
    for (uint32_t round = 0; round < rounds(200); round++) {
        OWNED_BATCH *b = store_batch_create();
        add_changes(b, &chance, round);
        assert_int_equal(store_write(s, b, true, NULL), 0);
        assert_int_equal(store_write(model, b, true, NULL), 0);
        assert_same_notes(s, model);
        had_copies |= ((struct rocksdb_store *)s)->recent->notes->count > 0;
    }
    assert_true(had_copies);
    store_close(s); /* first: its thread may read the environment */
    unsetenv("TIDEMILL_TEST_CHANGES_BYTES");
    store_close(model);
    folder_remove(folder);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(notes_are_as_they_were_written_last)};
    return cmocka_run_group_tests_name("state/store_read", tests, NULL, NULL);
}
