/* Goal: columns travel by the names of rows, and touch no other column. Method: random bulletins,
 * read by one with other rows. */
#include "flow/bulletin.h"
#include "testing.h"

static const uint64_t sent_names[] = {10, 20, 30};
static const uint64_t known_names[] = {30, 40};

static void columns_travel_by_the_names_of_rows(void **state)
{
    (void)state;
    struct chance c = {1};
    struct bulletin from;
    struct bulletin to;
    bulletin_init(&from, sent_names, 3);
    bulletin_init(&to, known_names, 2);
    for (uint32_t i = 0; i < 1000; i++) {
        OWNED_BUFFER b = {.max = KIB};
        uint32_t shards = chance_below(&c, SHARDS_ALL + 1);
        int64_t number = i % 4 == 0 ? BULLETIN_BLANK : (int64_t)chance_next(&c);
        bulletin_set(&from, i % 3, chance_below(&c, SHARDS_ALL + 1), number);
        bulletin_set(&to, 0, SHARDS_ALL, 7);
        bulletin_encode(&from, shards, &b);
        assert_true(bulletin_apply(&to, buffer_slice(&b)));
        FOR_EACH_SHARD (shard, SHARDS_ALL) {
            assert_true(to.rows[0][shard] ==
                        (shards_have(shards, shard) ? from.rows[2][shard] : 7));
        }
        assert_true(bulletin_most(&to, 1, SHARDS_ALL) == BULLETIN_BLANK);
        assert_false(bulletin_apply(&to, (struct slice){b.data, b.size - 1}));
    }
    bulletin_deinit(&from);
    bulletin_deinit(&to);
}

static void raising_keeps_larger_numbers(void **state)
{
    (void)state;
    struct bulletin b;
    bulletin_init(&b, sent_names, 1);
    bulletin_set(&b, 0, 1, 9);
    bulletin_raise(&b, 0, 3, 5);
    assert_true(bulletin_least(&b, 0, 3) == 5 && bulletin_most(&b, 0, 3) == 9);
    assert_true(bulletin_least(&b, 0, 7) == BULLETIN_BLANK);
    assert_true(bulletin_least(&b, 0, 0) == BULLETIN_BLANK);
    bulletin_deinit(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(columns_travel_by_the_names_of_rows),
        cmocka_unit_test(raising_keeps_larger_numbers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
