/* Goal: a point finds the innermost interval of its map. Method: random intervals that lie within
 * each other, at all scales, against a search through the list. */
#include "pipeline/data/interval_map.h"
#include "testing.h"

#define COUNT_MAX 600
#define MAPS      3

static interval_point some_point(struct chance *c)
{
    return ((interval_point)chance_next(c) << 64 | chance_next(c)) >> chance_below(c, 128);
}

/* @return the value of the last of the shortest intervals that have the point */
static uint32_t search_list(const struct interval *list, uint32_t count, uint32_t map,
                            interval_point point)
{
    const struct interval *best = NULL;
    for (const struct interval *i = list; i < list + count; i++) {
        if (i->map == map && i->first <= point && point <= i->last &&
            (best == NULL || i->last - i->first <= best->last - best->first)) {
            best = i;
        }
    }
    return best == NULL ? 0 : best->value;
}

static void the_innermost_interval_is_found(void **state)
{
    (void)state;
    struct chance c = {1};
    static struct interval list[COUNT_MAX];
    for (uint32_t count = 0; count < COUNT_MAX; count += 1 + count / 2) {
        for (uint32_t i = 0; i < count; i++) {
            interval_point mask =
                INTERVAL_POINT_MAX >> chance_below(&c, 128) >> chance_below(&c, 2);
            interval_point inside = i % 2 == 0 ? some_point(&c) : ~some_point(&c);
            list[i] = (struct interval){inside & ~mask, inside | mask, i % (MAPS - 1) * 2, i + 1};
        }
        struct interval_maps m;
        intervals_sort(list, count);
        interval_maps_build(&m, MAPS, list, count);
        for (uint32_t i = 0; i <= count; i++) {
            interval_point points[] = {list[i].first - 1, list[i].first, list[i].last,
                                       list[i].last + 1, some_point(&c)};
            for (uint32_t n = 0; n < 5 * MAPS; n++) {
                assert_int_equal(interval_maps_find(&m, n / 5, points[n % 5]),
                                 search_list(list, count, n / 5, points[n % 5]));
            }
        }
        assert_true(interval_maps_memory(&m) <= 2048 + 256 * (size_t)count);
        interval_maps_deinit(&m);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_innermost_interval_is_found)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
