/* Goal: a spool gives back its entries, however many are on disk. Method: lists of each length. */
#include "base/spool.h"
#include "testing.h"

static const char text[] = "an entry may be empty, or longer than a whole block";

static void check_entries(const struct spool *s, size_t count)
{
    OWNED_SPOOL_READER r = {.spool = s};
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(spool_next(&r, NULL), 1);
        assert_true(slice_equal(r.entry, (struct slice){text, i * 7 % sizeof text}));
    }
    assert_int_equal(spool_next(&r, NULL), 0);
}

static void entries_come_back_each_time_that_they_are_read(void **state)
{
    (void)state;
    char *folder = folder_create();
    struct spool s;
    spool_init(&s, folder);
    s.block_bytes = 40;
    for (size_t count = 0; count < 60; count++) {
        spool_clear(&s);
        for (size_t i = 0; i < count; i++) {
            assert_int_equal(spool_add(&s, text, i * 7 % sizeof text, NULL), 0);
            assert_true(s.end.size < s.block_bytes);
        }
        check_entries(&s, count);
        check_entries(&s, count);
    }
    spool_deinit(&s);
    folder_remove(folder);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(entries_come_back_each_time_that_they_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
