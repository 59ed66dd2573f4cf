/* Goal: addresses and versions are read as they were written; a row becomes an entry for each item
 * and window; and cut bytes are damage. Method: small rows, sent to a shuffle. */
#include "base/hash.h"
#include "pipeline/data/key.h"
#include "pipeline/flow/change.h"
#include "pipeline/flow/merge.h"
#include "testing.h"

static const struct slice ROW_KEY = {"\x20k\0y", 4};

static void an_address_has_its_key_and_window(void **unused)
{
    (void)unused;
    const struct change_window windows[] = {{0, 0}, {1000, 3000}, {(uint64_t)-1000, 1000}};
    for (size_t i = 0; i < sizeof windows / sizeof *windows; i++) {
        OWNED_BUFFER address = {.max = KIB};
        OWNED_BUFFER key = {.max = KIB};
        change_add_address(&address, ROW_KEY, windows[i]);
        struct change_window read = change_address_window(buffer_slice(&address));
        assert_true(read.start_ms == windows[i].start_ms && read.end_ms == windows[i].end_ms);
        assert_int_equal(change_address_key(buffer_slice(&address), &key), 0);
        assert_true(slice_equal(buffer_slice(&key), ROW_KEY));
        size_t whole = address.size;
        assert_int_equal(buffer_append(&address, "more", 4), 0);
        for (size_t size = 0; size <= address.size; size++) {
            assert_int_equal(change_address_size((struct slice){address.data, size}),
                             size < whole ? 0 : whole);
        }
    }
}

static void a_version_is_read_as_it_was_written(void **unused)
{
    (void)unused;
    OWNED_BUFFER key = {.max = KIB};
    OWNED_BUFFER bytes = {.max = KIB};
    assert_int_equal(buffer_append(&key, ROW_KEY.data, ROW_KEY.size), 0);
    for (unsigned parts = 0; parts < 16; parts++) {
        struct change_version v;
        mill_change_version(&bytes, parts & 1, (parts & 2) * 10, (parts & 2) * 20, (parts & 4) != 0,
                            (parts & 8) != 0 ? &key : NULL);
        for (size_t size = 0; size <= bytes.size; size++) {
            assert_false(change_read_version((struct slice){bytes.data, size}, &v));
        }
        assert_int_equal(buffer_append_byte(&bytes, 7), 0);
        assert_true(change_read_version(buffer_slice(&bytes), &v));
        assert_true(v.time_ms == (parts & 1) && v.is_filled == ((parts & 4) != 0));
        assert_true(v.window.start_ms == (parts & 2) * 10 && v.window.end_ms == (parts & 2) * 20);
        assert_int_equal(v.key.size, (parts & 8) != 0 ? key.size : 0);
        assert_true(slice_equal(v.value, (struct slice){"\7", 1}));
    }
}

/* It is in the windows that end at 2000 and 3000, and has an item of each kind of id. */
static void write_row(struct buffer *row)
{
    OWNED_BUFFER key = {.max = KIB};
    OWNED_BUFFER text = {.max = KIB};
    assert_int_equal(buffer_append(&key, ROW_KEY.data, ROW_KEY.size), 0);
    mill_change_begin(row, &key, 0, 2000, 2, 1000);
    for (uint32_t id = MILL_ITEM_NO_ID; id <= MILL_ITEM_ID_DESCENDING; id++) {
        buffer_clear(&text);
        assert_int_equal(buffer_append_byte(&text, (uint8_t)('a' + id)), 0);
        mill_change_item(row, &text, id, &text);
    }
}

static void a_row_becomes_an_entry_for_each_item_and_window(void **unused)
{
    (void)unused;
    static const struct slice suffixes[] = {{"a", 1}, {"b\1", 2}, {"c\xfe", 2}};
    OWNED_BUFFER row = {.max = KIB};
    OWNED_BUFFER scratch = {.max = SIZE_MAX / 2};
    struct mill_shuffle shuffle;
    struct mill_shuffle *all = &shuffle;
    const struct shuffle_entry *entry = NULL;
    struct merge m;
    write_row(&row);
    shuffle_init(&shuffle, "/nonexistent", MIB);
    struct change change = {.sign = CHANGE_WITHDRAWN, .id = {"\1", 1}};
    assert_int_equal(change_send(&shuffle, buffer_slice(&row), &change, &scratch, NULL), 0);
    uint32_t shard = shard_of_group(key_group_of(hash_key(ROW_KEY.data, ROW_KEY.size)));
    assert_int_equal(merge_open(&m, &all, 1, shard, NULL), 0);
    for (uint64_t i = 0; i < 6; i++) {
        OWNED_BUFFER key = {.max = KIB};
        change_add_address(&key, ROW_KEY,
                           (struct change_window){i / 3 * 1000, i / 3 * 1000 + 2000});
        assert_int_equal(buffer_append(&key, suffixes[i % 3].data, suffixes[i % 3].size), 0);
        assert_int_equal(merge_next(&m, &entry, NULL), 1);
        assert_true(slice_equal((struct slice){entry->key, entry->key_size}, buffer_slice(&key)));
        assert_int_equal((uint8_t)entry->cell.ptr[0],
                         CHANGE_WITHDRAWN | (i < 3 ? CHANGE_HAS_LATER : 0));
        assert_true(entry->cell.len == 2 && entry->cell.ptr[1] == suffixes[i % 3].data[0]);
    }
    assert_int_equal(merge_next(&m, &entry, NULL), 0);
    merge_close(&m);
    shuffle_deinit(&shuffle);
}

static void a_row_that_is_cut_is_damage(void **unused)
{
    (void)unused;
    enum { ITEM_BYTES = 5 };
    OWNED_BUFFER row = {.max = KIB};
    OWNED_BUFFER scratch = {.max = SIZE_MAX / 2};
    struct mill_shuffle shuffle;
    write_row(&row);
    shuffle_init(&shuffle, "/nonexistent", MIB);
    for (size_t cut = 1; cut <= row.size; cut++) {
        struct change change = {.sign = CHANGE_ADDED, .id = {"\1", 1}};
        assert_int_equal(change_send(&shuffle, (struct slice){row.data, row.size - cut}, &change,
                                     &scratch, NULL),
                         cut % ITEM_BYTES == 0 && cut <= 3 * ITEM_BYTES ? 0 : MILL_ECORRUPT);
    }
    shuffle_deinit(&shuffle);
}

static void strings_and_numbers_are_read_as_they_were_written(void **unused)
{
    (void)unused;
    static const char text[300] = "text";
    static const double numbers[] = {0, -0.0, 1, -65628, 0.1, 5e-324, 1e308};
    OWNED_BUFFER bytes = {.max = KIB};
    struct reader in;
    for (size_t size = 0; size < sizeof text; size++) {
        double number = numbers[size % (sizeof numbers / sizeof *numbers)];
        buffer_clear(&bytes);
        mill_change_number(&bytes, "t", 1, number);
        change_add_string(&bytes, (struct slice){text, size});
        reader_init(&in, bytes.data + 1, bytes.size - 1);
        struct mill_cell read = change_read_number(&in);
        assert_memory_equal(&read.num, &number, sizeof number);
        assert_true(slice_equal(change_read_string(&in), (struct slice){text, size}));
        assert_true(!in.failed && reader_left(&in) == 0);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_address_has_its_key_and_window),
        cmocka_unit_test(a_version_is_read_as_it_was_written),
        cmocka_unit_test(a_row_becomes_an_entry_for_each_item_and_window),
        cmocka_unit_test(a_row_that_is_cut_is_damage),
        cmocka_unit_test(strings_and_numbers_are_read_as_they_were_written),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
