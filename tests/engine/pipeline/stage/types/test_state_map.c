/* Goal: items are found by their addresses, alone, many at once and in ranges, and never those of
 * another area, shard or operator. Method: a store in memory with the same addresses in all areas,
 * and with keys that begin with each other. */
#include <string.h>

#include "base/limits.h"
#include "pipeline/flow/share.h"
#include "pipeline/stage/types/item_key.h"
#include "pipeline/stage/types/state_map.h"
#include "pipeline/stage/types/state_note.h"
#include "testing.h"

enum { MAP_OPERATOR = 7, MAP_KEYS = 4, MAP_TIMES = 3, MAP_NAMES = 4, LONG_KEY_BYTES = 1000 };

static const enum key_area map_areas[] = {AREA_VALUE,   AREA_PANE,    AREA_ELEMENT, AREA_KEPT,
                                          AREA_GROWING, AREA_EARLIER, AREA_INDEX};
static const struct slice map_names[MAP_NAMES] = {{"", 0}, {"a", 1}, {"a\xff", 2}, {"b", 1}};

static struct slice map_key(uint32_t number)
{
    static char zeros[LONG_KEY_BYTES] = {' ', 'k'};
    return (struct slice){zeros, number == MAP_KEYS - 1 ? sizeof zeros : 2 + number};
}

typedef void (*address_fn)(const struct state_place *at, struct key_item item);

static void each_address(const struct state_place *at, address_fn fn)
{
    for (size_t a = 0; a < sizeof map_areas / sizeof *map_areas; a++) {
        uint32_t times = item_key_has_time(map_areas[a]) ? MAP_TIMES : 1;
        uint32_t names = item_key_has_name(map_areas[a]) ? MAP_NAMES : 1;
        for (uint32_t i = 0; i < MAP_KEYS * times * names; i++) {
            struct key_item item =
                key_item_at(map_areas[a], i / MAP_KEYS % times, map_key(i % MAP_KEYS));
            fn(at, key_item_named(item, map_names[i / MAP_KEYS / times]));
        }
    }
}

/* Each item's value tells its address. */
static uint64_t digest_of(uint16_t operator_number, const struct key_item *item)
{
    uint64_t numbers[] = {operator_number, item->area, item->time_ms, item->key.size,
                          hash_bytes(item->rest.data, item->rest.size)};
    return hash_bytes(numbers, sizeof numbers);
}

static void put_digest(const struct state_place *at, struct key_item item)
{
    uint64_t digest = digest_of(at->operator_number, &item);
    state_put(at, item, (struct slice){(const char *)&digest, sizeof digest});
}

static void expect_digest(struct slice value, const struct key_item *item)
{
    uint64_t digest = digest_of(MAP_OPERATOR, item);
    assert_int_equal(value.size, sizeof digest);
    assert_memory_equal(value.data, &digest, sizeof digest);
}

static struct state_place filled_place(void)
{
    static const struct note_type notes[] = {{NOTE_OF_KEPT, .numbers = 1},
                                             {NOTE_OF_EARLIER, .numbers = 1},
                                             {NOTE_OF_GROWING, .numbers = 1},
                                             {NOTE_OF_INDEX, .numbers = 1}};
    OWNED_BATCH *batch = store_batch_create();
    struct state_place at = {store_create_memory(), .batch = batch};
    for (at.operator_number = MAP_OPERATOR - 1; at.operator_number <= MAP_OPERATOR + 1;
         at.operator_number++) {
        each_address(&at, put_digest);
        for (at.shard = 0; at.shard < SHARD_COUNT; at.shard++) {
            for (size_t i = 0; i < sizeof notes / sizeof *notes; i++) {
                state_note_write(&at, &notes[i], &(uint64_t){1});
            }
        }
    }
    assert_int_equal(store_write(at.store, batch, true, NULL), 0);
    return (struct state_place){at.store, .operator_number = MAP_OPERATOR};
}

static void find_item(const struct state_place *at, struct key_item item)
{
    OWNED_BUFFER value = {.max = KIB};
    struct state_lookup l;
    assert_int_equal(state_get(at, item, &value, NULL), 1);
    expect_digest(buffer_slice(&value), &item);
    state_lookup_init(&l, at, 1);
    assert_int_equal(state_lookup_add(&l, item), 0);
    assert_int_equal(state_lookup_run(&l, NULL), 0);
    expect_digest(l.found[0], &item);
    state_lookup_deinit(&l);
    assert_int_equal(
        state_get(&(struct state_place){at->store, .operator_number = 1}, item, &value, NULL), 0);
}

static void each_item_is_found(void **state)
{
    (void)state;
    struct state_place at = filled_place();
    each_address(&at, find_item);
    store_close(at.store);
}

static int count_item(void *context, const struct key_item *item, struct error *e)
{
    (void)e;
    expect_digest(item->value, item);
    assert_int_equal(item->group, key_item_at(AREA_VALUE, 0, item->key).group);
    ++*(uint32_t *)context;
    return 0;
}

static uint32_t count_range(const struct state_place *at, uint32_t shards, struct state_range range)
{
    uint32_t count = 0;
    FOR_EACH_SHARD (shard, shards) {
        assert_int_equal(state_each(STATE_BESIDE(at, shard), range, count_item, &count, NULL), 0);
    }
    assert_int_equal(state_has_any(at, shards, range), count > 0);
    return count;
}

static void ranges_have_their_items_and_no_others(void **state)
{
    (void)state;
    struct state_place at = filled_place();
    struct key_item set = key_item_at(AREA_ELEMENT, 1, map_key(0));
    assert_int_equal(count_range(&at, SHARDS_ALL, state_area(AREA_VALUE)), MAP_KEYS);
    assert_int_equal(count_range(&at, SHARDS_ALL, state_area(AREA_KEPT)), MAP_KEYS * MAP_NAMES);
    assert_int_equal(count_range(&at, SHARDS_ALL, state_area(AREA_INDEX)), MAP_KEYS * MAP_TIMES);
    assert_int_equal(count_range(&at, SHARDS_ALL, state_times(AREA_EARLIER, 1, 2)), MAP_KEYS);
    assert_int_equal(count_range(&at, SHARDS_ALL, state_times(AREA_EARLIER, 2, 1)), 0);
    assert_int_equal(count_range(&at, SHARDS_ALL, state_times(AREA_PANE, 0, 2)),
                     2 * MAP_KEYS * (1 + MAP_NAMES));
    assert_int_equal(count_range(&at, 1, state_names(set)), MAP_NAMES);
    assert_int_equal(count_range(&at, 1, state_names(key_item_named(set, map_names[1]))), 2);
    assert_int_equal(count_range(&at, 1, state_names(key_item_named(set, map_names[2]))), 1);
    struct state_range later = {key_item_named(set, map_names[2]), .last = STATE_EMPTY};
    assert_int_equal(count_range(&at, 1, later), 2);

    OWNED_BATCH *batch = store_batch_create();
    at.batch = batch;
    assert_int_equal(state_remove_all(&at, later, NULL), 0);
    assert_int_equal(store_write(at.store, batch, true, NULL), 0);
    assert_int_equal(count_range(&at, SHARDS_ALL, state_area(AREA_PANE)),
                     MAP_TIMES * MAP_KEYS * (1 + MAP_NAMES) - 2);
    store_close(at.store);
}

static void run_lookup(struct state_lookup *l, uint32_t count)
{
    state_lookup_clear(l);
    while (l->count < count) {
        (void)state_lookup_add(l, key_item_at(AREA_VALUE, 0, map_key(0)));
    }
    assert_int_equal(state_lookup_run(l, NULL), 0);
}

static void large_values_make_the_next_lookup_smaller(void **state)
{
    (void)state;
    OWNED_BATCH *batch = store_batch_create();
    struct state_place at = {store_create_memory(), .batch = batch};
    struct state_lookup l;
    OWNED char *large = memory_zero(12 * MIB, 1);
    state_put(&at, key_item_at(AREA_VALUE, 0, map_key(0)), (struct slice){large, 12 * MIB});
    assert_int_equal(store_write(at.store, batch, true, NULL), 0);
    state_lookup_init(&l, &at, 100);
    uint32_t first = l.wanted;
    run_lookup(&l, 0);
    assert_int_equal(l.wanted, 2 * first);
    run_lookup(&l, 1);
    assert_int_equal(l.wanted, 2 * first); /* as many bytes as it should be */
    while (l.wanted > 1) {
        uint32_t before = l.wanted;
        run_lookup(&l, 3);
        assert_true(l.wanted < before);
    }
    for (int i = 0; i < 20; i++) {
        run_lookup(&l, 0);
    }
    assert_int_equal(l.wanted, 100);
    state_lookup_deinit(&l);
    store_close(at.store);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_item_is_found),
        cmocka_unit_test(ranges_have_their_items_and_no_others),
        cmocka_unit_test(large_values_make_the_next_lookup_smaller),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
