/* Goal: expiring entries act as a map, for a stage and for a walk. Each value is removed from the
 * store at its time. Method: the entries of random epochs are compared with an array. Some epochs
 * are not committed. The tests also cover lost caches, edits, and an index that is too small. */
#include <stdio.h>

#include "pipeline/state/expiring/expiring.h"
#include "pipeline/state/expiring/expiring_walk.h"
#include "pipeline/state/parts.h"
#include "testing.h"

#define KEYS      3000
#define KEY_BYTES (STATE_KEY_HEADER_BYTES + 8)

struct value {
    uint64_t number; /* 0: the slices do not have the key */
    uint64_t time_ms;
};

struct world {
    struct chance chance;
    struct expiring_place place;
    struct expiring_cache cache;
    uint64_t epoch;
    uint64_t now_ms;
    uint64_t taken;
    char keys[KEYS][KEY_BYTES];
    struct value values[KEYS];
    uint32_t seen; /* by a walk */
};

static struct slice key_of(const struct world *w, uint32_t i)
{
    return (struct slice){w->keys[i] + STATE_KEY_HEADER_BYTES, KEY_BYTES - STATE_KEY_HEADER_BYTES};
}

static struct world *world_create(uint64_t seed)
{
    struct world *w = memory_zero(1, sizeof *w);
    w->chance.state = seed;
    w->place = (struct expiring_place){store_create_memory(), 3, 5};
    for (uint32_t i = 0; i < KEYS; i++) {
        memcpy(w->keys[i] + STATE_KEY_HEADER_BYTES, " key", 4);
        bytes_put_u32(w->keys[i] + KEY_BYTES - sizeof i, i);
    }
    return w;
}

static void world_destroy(struct world *w)
{
    expiring_cache_deinit(&w->cache);
    store_close(w->place.store);
    memory_free(w);
}

/* A value begins with its number, which also decides its size. */
static struct slice bytes_of(uint64_t number, char into[2 * KIB])
{
    size_t size = sizeof number + (number % 50 == 0 ? number % 2000 : number % 40);
    memset(into, (char)number, size);
    bytes_put_u64(into, number);
    return (struct slice){into, size};
}

static void assert_value(const struct value *wanted, struct slice found, uint64_t time_ms)
{
    char bytes[2 * KIB];
    assert_int_equal(time_ms, wanted->number == 0 ? EXPIRING_NONE : wanted->time_ms);
    assert_true(wanted->number == 0 ? found.data == NULL
                                    : slice_equal(found, bytes_of(wanted->number, bytes)));
}

static void change_key(struct world *w, struct expiring *x, uint32_t i, struct value *v,
                       struct store_batch *batch)
{
    char bytes[2 * KIB];
    uint64_t old_ms = v->number == 0 ? EXPIRING_NONE : v->time_ms;
    uint32_t choice = chance_below(&w->chance, 20);
    struct value new = {1 + chance_below(&w->chance, 1000000),
                        w->now_ms + chance_below(&w->chance, choice == 0 ? 1000000 : 300)};
    struct expiring_entry entry = {key_of(w, i), bytes_of(new.number, bytes), new.time_ms};
    if (choice < 12 && expiring_takes(x, &entry, old_ms)) {
        expiring_put(x, &entry, old_ms, batch);
        *v = new;
        w->taken++;
    } else if (choice < 15) {
        expiring_remove(x, entry.key, old_ms, batch);
        v->number = 0;
    }
}

/* @param share  one key in so many is looked up; 0: none */
static void run_epoch(struct world *w, uint64_t closing_ms, uint32_t share, size_t bytes_max)
{
    OWNED struct value *values = (void *)memory_copy(w->values, sizeof w->values);
    OWNED_BATCH *batch = store_batch_create();
    struct expiring x;
    bool packs = chance_below(&w->chance, 2) == 0;
    struct expiring_options o = {w->place, &w->cache,       bytes_max, w->epoch + 1,
                                 1000,     {closing_ms, 0}, packs};
    assert_int_equal(expiring_begin(&x, &o, NULL), 0);
    for (uint32_t i = 0; i < KEYS && share > 0; i += 1 + chance_below(&w->chance, 2 * share - 1)) {
        struct slice key = {w->keys[i], KEY_BYTES};
        struct slice found = {NULL, 0};
        uint64_t time_ms = 0;
        struct expiring_lookup l = {&key, 1, &found, &time_ms};
        assert_int_equal(expiring_find(&x, &l, NULL), 0);
        assert_value(&values[i], found, time_ms);
        change_key(w, &x, i, &values[i], batch);
    }
    assert_int_equal(expiring_end(&x, batch, NULL), 0);
    expiring_deinit(&x);
    if (share > 0 && chance_below(&w->chance, 8) == 0) {
        return; /* the epoch fails */
    }
    assert_int_equal(store_write(w->place.store, batch, true, NULL), 0);
    w->epoch++;
    for (uint32_t i = 0; i < KEYS; i++) {
        w->values[i] = values[i].time_ms < closing_ms ? (struct value){0, 0} : values[i];
    }
}

static int see_value(void *context, const struct expiring_entry *entry, struct error *e)
{
    struct world *w = context;
    (void)e;
    assert_value(&w->values[bytes_get_u32(entry->key.data + 4)], entry->value, entry->time_ms);
    w->seen++;
    return 0;
}

/* All keys at once, as a stage asks for them; and by a walk. */
static void check_all(struct world *w)
{
    struct slice keys[KEYS];
    struct slice found[KEYS] = {{0}};
    uint64_t times[KEYS];
    struct expiring x;
    struct expiring_cache cache = {0};
    uint32_t count = 0;
    for (uint32_t i = 0; i < KEYS; i++) {
        keys[i] = (struct slice){w->keys[i], KEY_BYTES};
        count += w->values[i].number != 0;
    }
    struct expiring_options o = {.place = w->place, .cache = &cache};
    assert_int_equal(expiring_begin(&x, &o, NULL), 0);
    assert_int_equal(expiring_find(&x, &(struct expiring_lookup){keys, KEYS, found, times}, NULL),
                     0);
    for (uint32_t i = 0; i < KEYS; i++) {
        assert_value(&w->values[i], found[i], times[i]);
    }
    expiring_deinit(&x);
    expiring_cache_deinit(&cache);
    uint32_t one = chance_below(&w->chance, KEYS);
    uint32_t middle = chance_below(&w->chance, KEY_GROUP_COUNT);
    const struct expiring_keys parts[] = {
        {0, middle, {0}}, {middle, KEY_GROUP_COUNT, {0}}, {0, KEY_GROUP_COUNT, key_of(w, one)}};
    w->seen = 0;
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        assert_int_equal(expiring_each_value(&w->place, &parts[i], see_value, w, NULL), 0);
    }
    assert_int_equal(w->seen, count + (w->values[one].number != 0));
}

static void erase_some(struct world *w)
{
    struct slice keys[KEYS];
    uint32_t count = 0;
    OWNED_BATCH *batch = store_batch_create();
    for (uint32_t i = 0; i < KEYS; i += 1 + chance_below(&w->chance, 30)) {
        keys[count++] = key_of(w, i);
        w->values[i].number = 0;
    }
    assert_int_equal(expiring_erase(&w->place, ++w->epoch, keys, count, batch, NULL), 0);
    assert_int_equal(store_write(w->place.store, batch, true, NULL), 0);
}

static void assert_all_gone(struct world *w)
{
    run_epoch(w, UINT64_MAX / 2, 0, MIB);
    assert_false(expiring_has_due(&w->place, (struct expiring_time){UINT64_MAX, 0}));
    for (enum store_family f = 0; f < STORE_FAMILY_COUNT; f++) {
        struct slice all = {"", 0};
        assert_int_equal(store_has_any(w->place.store, f, all, all, NULL), 0);
    }
}

/* Give all keys a time, in an epoch in which the earlier entries go. */
static void move_all(struct world *w, uint64_t time_ms)
{
    OWNED_BATCH *batch = store_batch_create();
    struct expiring x;
    char bytes[2 * KIB];
    struct expiring_options o = {w->place, &w->cache, MIB, ++w->epoch, 1000, {time_ms, 0}, false};
    assert_int_equal(expiring_begin(&x, &o, NULL), 0);
    for (uint32_t i = 0; i < KEYS; i++) {
        struct expiring_entry entry = {key_of(w, i), bytes_of(i + 1, bytes), time_ms};
        expiring_put(&x, &entry, EXPIRING_NONE, batch);
    }
    assert_int_equal(expiring_end(&x, batch, NULL), 0);
    expiring_deinit(&x);
    assert_int_equal(store_write(w->place.store, batch, true, NULL), 0);
}

static int see_and_move(void *context, const struct expiring_entry *entry, struct error *e)
{
    struct world *w = context;
    (void)entry;
    (void)e;
    if (++w->seen % (KEYS / 3) == 1) {
        move_all(w, 1000 + w->seen);
    }
    return 0;
}

static void a_walk_follows_keys_that_move(void **state)
{
    (void)state;
    struct world *w = world_create(1);
    struct expiring_keys all = {.to_group = KEY_GROUP_COUNT};
    move_all(w, 1000);
    assert_int_equal(expiring_each_value(&w->place, &all, see_and_move, w, NULL), 0);
    assert_int_equal(w->seen, KEYS);
    world_destroy(w);
}

static void entries_are_a_map_that_expires(void **state)
{
    (void)state;
    for (uint32_t seed = 1; seed <= rounds(4); seed++) {
        struct world *w = world_create(seed);
        for (uint32_t n = 0; n < 60; n++) {
            w->now_ms += chance_below(&w->chance, 60);
            uint64_t back_ms = n % 7 == 6 ? w->now_ms / 2 : 0; /* as when `within` grows */
            run_epoch(w, w->now_ms - back_ms, 1 + chance_below(&w->chance, 12), MIB);
            for (uint32_t idle = chance_below(&w->chance, 4); idle > 0; idle--) {
                w->now_ms += chance_below(&w->chance, 10);
                run_epoch(w, w->now_ms, 0, MIB);
            }
            if (chance_below(&w->chance, 10) == 0) {
                erase_some(w);
            }
            if (n % 4 == 0) {
                check_all(w);
            }
        }
        assert_true(w->taken > KEYS);
        assert_all_gone(w);
        world_destroy(w);
    }
}

/* Removals are never refused, so they may exceed it. */
static void the_index_stays_within_its_memory(void **state)
{
    (void)state;
    enum { BYTES_MAX = 8 * KIB };
    struct world *w = world_create(1);
    for (uint32_t n = 0; n < 20; n++) {
        run_epoch(w, 0, 4, BYTES_MAX);
        assert_true((size_t)w->cache.index.bucket_count * 64 <= BYTES_MAX + BYTES_MAX / 2);
    }
    check_all(w);
    assert_in_range(w->taken, 500, 1500);
    world_destroy(w);
}

static void an_epoch_without_work_writes_nothing(void **state)
{
    (void)state;
    struct world *w = world_create(1);
    struct expiring x;
    OWNED_BATCH *batch = store_batch_create();
    for (w->now_ms = 1000; w->epoch == 0;) {
        run_epoch(w, 0, 1, MIB);
    }
    assert_false(expiring_has_due(&w->place, (struct expiring_time){1100, 100}));
    assert_true(expiring_has_due(&w->place, (struct expiring_time){1100, 0}));
    struct expiring_options o = {w->place, &w->cache, MIB, 2, 0, {1000, 0}, false};
    assert_int_equal(expiring_begin(&x, &o, NULL), 0);
    assert_int_equal(expiring_end(&x, batch, NULL), 0);
    assert_int_equal(store_batch_bytes(batch), 0);
    expiring_deinit(&x);
    world_destroy(w);
}

static void a_missing_block_is_damage(void **state)
{
    (void)state;
    struct world *w = world_create(1);
    OWNED_BATCH *batch = store_batch_create();
    char key[EXPIRING_BLOCK_KEY_BYTES];
    while (w->epoch == 0) {
        run_epoch(w, 0, 1, MIB);
    }
    struct expiring_block first = {part_number(1, 0), 1};
    store_batch_remove(batch, STORE_PARTS, expiring_block_key(&w->place, first, key));
    assert_int_equal(store_write(w->place.store, batch, true, NULL), 0);
    struct expiring_keys all = {0, KEY_GROUP_COUNT, {0}};
    assert_int_equal(expiring_each_value(&w->place, &all, see_value, w, NULL), MILL_ECORRUPT);
    world_destroy(w);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(entries_are_a_map_that_expires),
        cmocka_unit_test(a_walk_follows_keys_that_move),
        cmocka_unit_test(the_index_stays_within_its_memory),
        cmocka_unit_test(a_missing_block_is_damage),
        cmocka_unit_test(an_epoch_without_work_writes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
