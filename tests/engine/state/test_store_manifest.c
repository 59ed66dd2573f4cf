/* Goal: a MANIFEST that is shorter or older than was noted is damaged, and no other one.
 * Method: what is noted against what is found, case by case. */
#include <string.h>

#include "state/store_manifest.h"
#include "testing.h"

static int check_case(uint64_t number, uint64_t bytes, uint64_t noted_number, uint64_t noted_bytes)
{
    struct store_manifest found = {number, bytes};
    struct store_manifest noted = {noted_number, noted_bytes};
    char value[STORE_MANIFEST_BYTES];
    store_manifest_encode(&noted, value);
    return store_manifest_check("store", &found, (struct slice){value, sizeof value}, NULL);
}

static void shorter_or_older_than_noted_is_damaged(void **state)
{
    (void)state;
    assert_int_equal(check_case(7, 100, 7, 100), 0);
    assert_int_equal(check_case(7, 200, 7, 100), 0);
    assert_int_equal(check_case(8, 10, 7, 100), 0);
    assert_int_equal(check_case(7, 99, 7, 100), MILL_ECORRUPT);
    assert_int_equal(check_case(6, 500, 7, 100), MILL_ECORRUPT);
    assert_int_equal(check_case(0, 0, 7, 100), MILL_ECORRUPT);
}

static void a_note_of_another_shape_is_damaged(void **state)
{
    (void)state;
    struct store_manifest found = {7, 100};
    struct error e = {0};
    assert_int_equal(store_manifest_check("store", &found, (struct slice){"short", 5}, &e),
                     MILL_ECORRUPT);
    assert_non_null(strstr(e.message, "MANIFEST-000007"));
}

static void a_folder_without_current_has_none(void **state)
{
    (void)state;
    char *folder = folder_create();
    struct store_manifest m = {1, 1};
    assert_int_equal(store_manifest_look(folder, &m, NULL), 0);
    assert_int_equal(m.number, 0);
    assert_int_equal(m.bytes, 0);
    folder_remove(folder);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(shorter_or_older_than_noted_is_damaged),
        cmocka_unit_test(a_note_of_another_shape_is_damaged),
        cmocka_unit_test(a_folder_without_current_has_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
