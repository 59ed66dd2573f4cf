/* Goal: only a row that failed before another was taken is at fault. Method: made-up answers. */
#include "connectors/http/crashes.h"
#include "testing.h"

static struct row_span row_at(uint64_t number)
{
    return (struct row_span){1, number, number + 1};
}

static void the_parts_of_a_request_share_its_wait(void **state)
{
    (void)state;
    struct crashes c = {0};
    assert_int_equal(crashes_note_request(&c, (struct row_span){1, 0, 4}, 10), 0);
    assert_int_equal(crashes_note_request(&c, row_at(3), 30), 20);
    assert_int_equal(crashes_note_request(&c, row_at(4), 40), 0);
}

static void a_proof_ends_when_a_failed_row_is_taken(void **state)
{
    (void)state;
    struct crashes c = {0};
    crashes_note_row(&c, row_at(2));
    crashes_note_stuck(&c);
    crashes_note_row(&c, row_at(0));
    crashes_note_row(&c, row_at(1));
    assert_false(crashes_is_proven(&c, row_at(0), false));
    crashes_note_taken(&c, row_at(3));
    assert_true(crashes_is_proven(&c, row_at(1), false));
    assert_false(crashes_is_proven(&c, row_at(2), false));
    crashes_note_taken(&c, row_at(0));
    assert_false(crashes_is_proven(&c, row_at(1), false));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_parts_of_a_request_share_its_wait),
        cmocka_unit_test(a_proof_ends_when_a_failed_row_is_taken),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
