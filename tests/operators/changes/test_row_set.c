/* Goal: after any changes a set has the rows of a plain list, in order; its head has those that are
 * wanted; and an empty set leaves no entry. Method: random epochs on a store in memory. */
#include <string.h>

#include "operators/changes/row_set.h"
#include "pipeline/stage/stage.h"
#include "pipeline/state/delta.h"
#include "testing.h"

enum { NAMES = 200, TIED = 8, NAME_BYTES = 5 }; /* TIED names in a row have the same score */

struct set_world {
    struct chance chance;
    struct delta delta;
    struct stage_task task;
    struct state_place at;
    struct row_place place;
    struct row_writer writer;
    struct row_wants wants;
    struct buffer set;
    uint64_t values[NAMES]; /* 0: there is no such row */
};

static struct slice name_of(uint32_t number, char bytes[NAME_BYTES])
{
    const uint8_t name[] = {ROW_SCORE_BY_KEY, (uint8_t)(number / TIED), 0xFF, 0xFE,
                            (uint8_t)(number % TIED)};
    memcpy(bytes, name, NAME_BYTES);
    return (struct slice){bytes, NAME_BYTES};
}

static void change_row(struct set_world *w, uint32_t number, bool removes)
{
    char name[NAME_BYTES];
    char value[sizeof(uint64_t)];
    uint64_t old = w->values[number];
    uint64_t new = removes ? 0 : 1 + chance_below(&w->chance, 5);
    int64_t delta = w->wants.is_counted ? (int64_t)(new - old) : (new > 0) - (old > 0);
    if (old == 0 && new == 0) {
        return;
    }
    bytes_put_u64(value, new);
    w->values[number] = new;
    assert_int_equal(row_writer_change(&w->writer, name_of(number, name), delta,
                                       (struct slice){new > 0 ? value : NULL, sizeof value}, NULL),
                     0);
}

/* @param changed, removed  in percent: of the names below `end`, and of these changes */
static void run_epoch(struct set_world *w, uint32_t end, uint32_t changed, uint32_t removed)
{
    struct epoch_record record = {.number = w->delta.epoch + 1};
    struct buffer next = {.max = MIB};
    assert_int_equal(delta_begin(&w->delta, record.number, NULL), 0);
    assert_int_equal(row_writer_open(&w->writer, &w->place, buffer_slice(&w->set), w->wants, NULL),
                     0);
    for (uint32_t i = 0; i < end; i++) {
        if (chance_below(&w->chance, 100) < changed) {
            change_row(w, i, chance_below(&w->chance, 100) < removed);
        }
    }
    assert_int_equal(row_writer_close(&w->writer, 0, &next, NULL), 0);
    buffer_deinit(&w->set);
    w->set = next;
    struct store_batch *batch = store_batch_create();
    assert_int_equal(delta_commit_into(&w->delta, batch, &record, NULL), 0);
    assert_int_equal(store_write(w->task.store, batch, true, NULL), 0);
    assert_int_equal(delta_committed(&w->delta, &record, NULL), 0);
    store_batch_destroy(batch);
}

static void assert_rows_from(struct set_world *w, uint32_t first)
{
    char from[NAME_BYTES];
    char name[NAME_BYTES];
    struct row_cursor c;
    assert_int_equal(
        row_cursor_open(&c, &w->place, buffer_slice(&w->set), name_of(first, from), NULL), 0);
    for (uint32_t i = first; i < NAMES; i++) {
        if (w->values[i] > 0) {
            assert_int_equal(row_cursor_next(&c, NULL), 1);
            assert_true(slice_equal(c.row.name, name_of(i, name)));
            assert_int_equal(bytes_get_u64(c.row.value.data), w->values[i]);
        }
    }
    assert_int_equal(row_cursor_next(&c, NULL), 0);
    row_cursor_close(&c);
}

static void assert_counts(const struct set_world *w)
{
    struct row_head head;
    uint32_t count = 0;
    uint32_t wanted = 0;
    uint32_t tie = NAMES;
    bool is_tied = false;
    for (uint32_t i = 0; i < NAMES; i++) {
        if (w->values[i] > 0) {
            wanted += ++count <= w->wants.count || is_tied;
            tie = count == w->wants.count ? i / TIED : tie;
            is_tied = w->wants.has_ties && i / TIED == tie;
        }
    }
    assert_true(row_head_read(buffer_slice(&w->set), &head));
    assert_true(head.count >= wanted);
    assert_int_equal(row_set_size(buffer_slice(&w->set)), count);
    assert_int_equal(store_has_any(w->task.store, STORE_STATE, STATE_EMPTY, STATE_EMPTY, NULL),
                     head.others > 0);
}

static void open_world(struct set_world *w, uint64_t seed)
{
    *w = (struct set_world){.chance = {seed}, .task.store = store_create_memory()};
    w->task.delta = &w->delta;
    w->at = *STATE_OF(&w->task);
    w->place =
        (struct row_place){&w->at, .group = key_item_at(AREA_GROUP, 0, (struct slice){" group", 6}),
                           .tag = {"t\n", 2}};
    delta_init(&w->delta, w->task.store, 1, LIMIT_DELTA_BYTES);
}

static void close_world(struct set_world *w)
{
    buffer_deinit(&w->set);
    row_writer_deinit(&w->writer);
    delta_deinit(&w->delta);
    store_close(w->task.store);
}

static void try_a_set(uint64_t seed)
{
    static const uint32_t percents[] = {1, 10, 50, 90, 100};
    struct set_world w;
    open_world(&w, seed);
    w.wants = (struct row_wants){.has_ties = seed % 3 == 1, .is_counted = seed % 3 == 2};
    for (uint32_t epoch = 0; epoch < 30; epoch++) {
        w.wants.count = epoch % 10 == 0 ? 1 + chance_below(&w.chance, 30) : w.wants.count;
        w.wants.bytes = (size_t[]){0, 1, KIB}[chance_below(&w.chance, 3)];
        w.wants.takes_back = chance_below(&w.chance, 2) == 0;
        uint32_t end = epoch % 2 == 0 ? NAMES : chance_below(&w.chance, NAMES);
        uint32_t changed = percents[chance_below(&w.chance, 5)];
        run_epoch(&w, end, changed, percents[chance_below(&w.chance, 5)]);
        assert_rows_from(&w, 0);
        assert_rows_from(&w, chance_below(&w.chance, NAMES));
        assert_counts(&w);
    }
    run_epoch(&w, NAMES, 100, 100);
    assert_int_equal(w.set.size, 0);
    assert_counts(&w);
    close_world(&w);
}

static void a_set_has_the_rows_of_a_plain_list(void **unused)
{
    (void)unused;
    for (uint64_t seed = 0; seed < rounds(60); seed++) {
        try_a_set(seed);
    }
}

/* Change the names below `end`, and then none. @return how many rows the head has then */
static uint32_t head_after(struct set_world *w, uint32_t end, uint32_t removed)
{
    struct row_head head;
    for (uint32_t changed = 100, i = 0; i < 2; i++, changed = 0) {
        w->wants = row_wants_for_walks(buffer_slice(&w->set));
        run_epoch(w, end, changed, removed);
    }
    assert_rows_from(w, 0);
    assert_counts(w);
    assert_true(row_head_read(buffer_slice(&w->set), &head));
    return head.count;
}

static void a_set_that_is_walked_is_inline_whenever_it_is_small(void **unused)
{
    (void)unused;
    struct set_world w;
    open_world(&w, 0);
    assert_int_equal(head_after(&w, 40, 0), 40);
    assert_int_equal(head_after(&w, NAMES, 0), 1);
    assert_int_equal(head_after(&w, NAMES - 40, 100), 40);
    close_world(&w);
}

static void a_set_that_is_cut_is_damage(void **unused)
{
    (void)unused;
    static const char set[] = "\0\0\0\1\0\0\0\0\0\0\0\0\0\0\0\1n\0\0\0\1v";
    for (size_t size = 1; size < sizeof set; size++) {
        struct row_cursor c;
        int rc = row_cursor_open(&c, &(struct row_place){0}, (struct slice){set, size},
                                 (struct slice){"", 0}, NULL);
        rc = rc == 0 ? row_cursor_next(&c, NULL) : rc;
        assert_int_equal(rc, size == sizeof set - 1 ? 1 : MILL_ECORRUPT);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_set_has_the_rows_of_a_plain_list),
        cmocka_unit_test(a_set_that_is_walked_is_inline_whenever_it_is_small),
        cmocka_unit_test(a_set_that_is_cut_is_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
