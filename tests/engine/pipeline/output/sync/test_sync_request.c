/* Goal: a request comes out of its manifest as it went in, and no other manifest passes for a sync.
 * Method: settings, encoded. */
#include "pipeline/output/sync/sync_request.h"
#include "testing.h"

static const struct setting table = {"table", SETTING_TEXT, 0, "sync request"};
static const struct settings of_output = {&table, 1};

static void a_request_travels_with_the_settings(void **state)
{
    (void)state;
    const struct sync_request requests[] = {
        {true, false, true, SYNC_EXTRA_DELETED, SYNC_NONE_FINAL, true, false, false},
        {false, true, false, SYNC_EXTRA_UNOWNED, SYNC_ANY_FINAL, false, false, true},
        {false, false, true, SYNC_EXTRA_IF_ALONE, 1714557600001, false, true, false},
    };
    for (const struct sync_request *q = requests; q < requests + 3; q++) {
        OWNED_BUFFER name = {.max = 1024};
        struct sync_request found;
        assert_int_equal(sync_request_encode(q, &of_output, &name), 0);
        assert_true(sync_request_find(&(struct manifest){.name = buffer_slice(&name)}, &found));
        assert_true(found.is_check == q->is_check && found.suspects == q->suspects &&
                    found.is_asked == q->is_asked && found.extra == q->extra &&
                    found.is_restored == q->is_restored && found.open_from_ms == q->open_from_ms &&
                    found.is_lost == q->is_lost && found.has_forgotten == q->has_forgotten);
    }
}

static void the_name_of_a_table_makes_no_sync(void **state)
{
    (void)state;
    OWNED_BUFFER name = {.max = 1024};
    struct sync_request found;
    assert_int_equal(settings_encode(&of_output, &name), 0);
    assert_false(sync_request_find(&(struct manifest){.name = buffer_slice(&name)}, &found));
}

static void a_table_may_be_spelt_in_several_ways(void **state)
{
    (void)state;
    assert_true(sync_tables_may_be_one("postgres:t", "postgres:public.\"T\"/more"));
    assert_false(sync_tables_may_be_one("postgres:a.t", "postgres:b.t"));
    assert_false(sync_tables_may_be_one("postgres:t", "postgres:at"));
    assert_false(sync_tables_may_be_one("postgres:t", "sqlite:t"));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_travels_with_the_settings),
        cmocka_unit_test(the_name_of_a_table_makes_no_sync),
        cmocka_unit_test(a_table_may_be_spelt_in_several_ways),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
