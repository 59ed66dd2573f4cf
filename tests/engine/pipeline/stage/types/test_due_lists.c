/* Goal: each key comes up at its time: an exact one in the epoch in which the watermark gets there
 * or before it, another one not much later. Method: random keys and times, with a store in memory;
 * the watermark goes on in steps. */
#include <stdio.h>
#include <string.h>

#include "pipeline/stage/shard.h"
#include "pipeline/stage/types/due_lists.h"
#include "pipeline/state/delta.h"
#include "testing.h"

enum { KEYS = 500 };

struct world {
    struct store *store;
    struct delta delta;
    struct stage_task task;
    uint64_t epoch;
    enum key_area area;
};

static void begin(struct world *w)
{
    assert_int_equal(delta_begin(&w->delta, ++w->epoch, NULL), 0);
}

static void commit(struct world *w)
{
    struct epoch_record record = {.number = w->epoch};
    OWNED_BATCH *batch = store_batch_create();
    assert_int_equal(delta_commit_into(&w->delta, batch, &record, NULL), 0);
    assert_int_equal(store_write(w->store, batch, true, NULL), 0);
    assert_int_equal(delta_committed(&w->delta, &record, NULL), 0);
}

static void open_world(struct world *w)
{
    *w = (struct world){.store = store_create_memory()};
    delta_init(&w->delta, w->store, 1, MIB);
    w->task = (struct stage_task){.store = w->store, .delta = &w->delta, .operator_number = 3};
}

static void close_world(struct world *w)
{
    delta_deinit(&w->delta);
    store_close(w->store);
}

/* Note at which watermark each key comes up. */
static void look(struct world *w, int64_t due_ms, int64_t came_ms[KEYS])
{
    struct mill_shuffle own;
    begin(w);
    shuffle_init(&own, "/tmp", MIB);
    struct due_lists t;
    due_lists_init(&t, STATE_OF(&w->task), w->area, w->epoch, (uint64_t)due_ms + 1, 1000);
    assert_int_equal(due_lists_mark(&t, &own, NULL), 0);
    for (const struct shuffle_lane *lane = own.lanes; lane < own.lanes + SHARD_COUNT; lane++) {
        for (uint32_t i = 0; i < lane->count; i++) {
            assert_true(shard_is_mark(lane->entries[i]));
            came_ms[bytes_get_u32(lane->entries[i]->key)] = due_ms;
        }
    }
    shuffle_deinit(&own);
    commit(w);
}

static void try_lists(enum key_area area)
{
    struct world w;
    struct chance chance = {1};
    double times[KEYS];
    int64_t came_ms[KEYS] = {0};
    struct due_lists t;
    open_world(&w);
    w.area = area;
    begin(&w);
    due_lists_init(&t, STATE_OF(&w.task), area, w.epoch, 1001, 1000);
    for (uint32_t i = 0; i < KEYS; i++) {
        char key[4];
        bytes_put_u32(key, i);
        times[i] = 1001 + chance_below(&chance, 3000);
        uint64_t listed = due_lists_time(&t, times[i], i % 2 == 0);
        due_lists_add(&t, (struct slice){key, 4}, listed);
        assert_true(listed > 1000);
    }
    due_lists_write(&t);
    due_lists_deinit(&t);
    commit(&w);
    for (int64_t due_ms = 1100; due_ms <= 4500; due_ms += 100) {
        look(&w, due_ms, came_ms);
    }
    for (uint32_t i = 0; i < KEYS; i++) {
        double wrong = (times[i] - 1000) / 16 + 1;
        assert_true(came_ms[i] > 0);
        assert_true((double)came_ms[i] >= (i % 2 == 0 ? times[i] - wrong : times[i]));
        assert_true((double)came_ms[i] < times[i] + 100 + (i % 2 == 0 ? 0 : wrong));
    }
    struct slice none = {"", 0};
    assert_int_equal(store_has_any(w.store, STORE_STATE, none, none, NULL), 0);
    close_world(&w);
}

static void keys_come_up_at_their_time(void **state)
{
    (void)state;
    try_lists(AREA_PANE);
    try_lists(AREA_EARLIER);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_come_up_at_their_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
