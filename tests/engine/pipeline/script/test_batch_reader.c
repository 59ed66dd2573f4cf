/* Goal: records of an input are read in order, from memory and from disk, by several readers at
 * once, and only while a function runs. Method: a shuffle of two inputs, half of it spilled. */
#include <stdio.h>
#include <string.h>

#include "pipeline/data/cell.h"
#include "pipeline/script/batch_reader.h"
#include "testing.h"

enum { RECORDS = 600 };

struct world {
    char *folder;
    struct mill_shuffle shuffle;
    struct mill_shuffle *shuffles[1];
    struct mill_batch batch;
};

static void add(struct mill_shuffle *s, uint32_t i)
{
    char text[16];
    int size = snprintf(text, sizeof text, "text %u", i);
    struct mill_cell cell = cell_bytes(MILL_STRING, (struct slice){text, (size_t)size});
    s->input = (uint16_t)(i % 2);
    assert_int_equal(shuffle_add(s, (struct slice){"\x02", 1}, &cell, i), 0);
}

static int set_up(void **state)
{
    struct world *w = memory_zero(1, sizeof *w);
    w->folder = folder_create();
    shuffle_init(&w->shuffle, w->folder, MIB);
    w->shuffle.spread = SPREAD_INPUTS;
    for (uint32_t i = 0; i < RECORDS; i++) {
        if (i == RECORDS / 2) {
            assert_int_equal(shuffle_spill(&w->shuffle), 0);
        }
        add(&w->shuffle, i);
    }
    w->shuffles[0] = &w->shuffle;
    batch_init(&w->batch, w->folder);
    w->batch.shuffles = w->shuffles;
    w->batch.shuffle_count = 1;
    *state = w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;
    batch_deinit(&w->batch);
    shuffle_deinit(&w->shuffle);
    folder_remove(w->folder);
    memory_free(w);
    return 0;
}

/* Read the next cells; `from` is the number of their first record. @return their count */
static uint32_t expect_read(struct mill_batch_reader *r, uint32_t from)
{
    uint32_t count = mill_batch_read(r);
    const struct mill_cell *cells = mill_batch_cells(r);
    for (uint32_t i = 0; i < count && count != UINT32_MAX; i++) {
        char text[16];
        snprintf(text, sizeof text, "text %u", from + 2 * i);
        assert_int_equal(cells[i].len, strlen(text));
        assert_memory_equal(cells[i].ptr, text, cells[i].len);
        assert_int_equal(cells[i].known, from + 2 * i < RECORDS / 2 ? 1 : 0);
    }
    return count;
}

static void inputs_are_read_side_by_side(void **state)
{
    struct world *w = *state;
    batch_open(&w->batch);
    struct mill_batch_reader *readers[] = {mill_batch_open(&w->batch, 0),
                                           mill_batch_open(&w->batch, 1)};
    uint32_t count[] = {0, 0};
    for (uint32_t step = 0, i = 0; step < 8; step++, i = step % 2) {
        count[i] += expect_read(readers[i], i + 2 * count[i]);
    }
    assert_int_equal(count[0], RECORDS / 2);
    assert_int_equal(count[1], RECORDS / 2);
    mill_batch_free(readers[0]);
    batch_close(&w->batch);
    assert_null(w->batch.readers);
    mill_batch_free(readers[1]);
}

static void a_reader_reads_nothing_after_the_call(void **state)
{
    struct world *w = *state;
    batch_open(&w->batch);
    struct mill_batch_reader *kept = mill_batch_open(&w->batch, 0);
    batch_close(&w->batch);
    struct mill_batch_reader *late = mill_batch_open(&w->batch, 0);
    assert_int_equal(mill_batch_read(kept), UINT32_MAX);
    assert_int_equal(mill_batch_read(late), UINT32_MAX);
    assert_int_equal(w->batch.error.code, 0);
    mill_batch_free(kept);
    mill_batch_free(late);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(inputs_are_read_side_by_side),
        TEST(a_reader_reads_nothing_after_the_call),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
