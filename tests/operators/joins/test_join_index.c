/* Goal: the index finds what a look at all records finds, in their order, and looks at few others.
 * Method: random records and reaches; the entries that searches look at are counted. */
#include <math.h>

#include "operators/joins/join_index.h"
#include "testing.h"

enum { RECORDS = 4096 };

static struct join_record records[RECORDS];
static const struct join_reach everything = {-(double)INFINITY, (double)INFINITY,
                                             -(double)INFINITY};

static bool is_within(const struct join_record *r, const struct join_reach *reach)
{
    return r->time_ms >= reach->from_ms && r->time_ms <= reach->to_ms &&
           r->until_ms >= reach->until_ms;
}

static void it_finds_what_a_look_at_all_finds(void **state)
{
    (void)state;
    struct chance c = {1};
    struct join_index x = {0};
    for (uint32_t round = 0; round < 300; round++) {
        uint32_t count = chance_below(&c, 200);
        struct join_reach all = {chance_below(&c, 30), 70 + chance_below(&c, 30), 10};
        for (uint32_t i = 0; i < count; i++) {
            records[i].time_ms = round % 2 == 0 ? chance_below(&c, 100) : i / 2;
            records[i].until_ms = records[i].time_ms + chance_below(&c, 40);
        }
        join_index_build(&x, records, count, &all);
        for (uint32_t search = 0; search < 20; search++) {
            struct join_reach reach = {chance_below(&c, 100), 0, chance_below(&c, 100)};
            reach.to_ms = reach.from_ms + chance_below(&c, 30);
            join_index_find(&x, &reach);
            uint32_t found = 0;
            for (uint32_t i = 0; i < count; i++) {
                if (is_within(&records[i], &all) && is_within(&records[i], &reach)) {
                    assert_true(found < x.found_count && x.found[found++] == i);
                }
            }
            assert_int_equal(x.found_count, found);
        }
    }
    join_index_deinit(&x);
}

/* The times are shuffled, and the first record stays for ever. */
static void a_search_looks_at_few_records(void **state)
{
    (void)state;
    struct join_index x = {0};
    for (uint32_t i = 0; i < RECORDS; i++) {
        records[i].time_ms = i * 1237 % RECORDS;
        records[i].until_ms = i == 0 ? (double)INFINITY : records[i].time_ms + 1;
    }
    join_index_build(&x, records, RECORDS, &everything);
    for (uint32_t time = 2; time < RECORDS - 1; time++) {
        join_index_find(&x, &(struct join_reach){time - 1, time + 1, -(double)INFINITY});
        assert_int_equal(x.found_count, 3);
        join_index_find(&x, &(struct join_reach){-(double)INFINITY, time, time});
        assert_int_equal(x.found_count, 3);
    }
    assert_true(x.steps < 2 * 50 * RECORDS);
    join_index_deinit(&x);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_finds_what_a_look_at_all_finds),
        cmocka_unit_test(a_search_looks_at_few_records),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
