/* Goal: each value comes once, with the time at which it was due, over restarts and reruns, and
 * whatever the share of an epoch. Method: a store in memory; the calls that the runner makes. */
#include <string.h>

#include "base/memory.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/source/earlier_given.h"
#include "pipeline/source/reading.h"
#include "pipeline/source/source.h"
#include "pipeline/source/source_given.h"
#include "pipeline/source/source_past.h"

#define STORE_ID 7

struct fixture {
    struct store *store;
    struct source *source;
    struct source_given given; /* four a second, since time 0 */
};

static void reopen(struct fixture *f)
{
    if (f->source != NULL) {
        source_close(f->source);
    }
    assert_int_equal(source_open(&f->given.options, &f->source, NULL), 0);
}

static int begin(void **state)
{
    struct fixture *f = memory_zero(1, sizeof *f);
    f->store = store_create_memory();
    given_begin(&f->given, "rate", f->store);
    given_number(&f->given, "rows_per_second", 4);
    given_number(&f->given, "rows", 0);
    f->given.options.mode.clock = MODE_CLOCK_VIRTUAL;
    f->given.options.index = 5;
    f->given.options.store_id = STORE_ID;
    reopen(f);
    *state = f;
    return 0;
}

static int end(void **state)
{
    struct fixture *f = *state;
    if (f->source != NULL) {
        source_close(f->source);
    }
    store_close(f->store);
    memory_free(f);
    return 0;
}

static uint64_t plan(struct fixture *f, int64_t now_ms, uint64_t share)
{
    uint64_t bytes = 99;
    assert_int_equal(source_poll(f->source, now_ms, NULL), 0);
    assert_int_equal(f->source->ops->plan(f->source, share, &bytes, NULL), 0);
    return bytes;
}

/* What workers read of a block has a record, {value =, time =}. */
static void expect_record(const struct source_block *block, uint64_t value, uint64_t time_ms)
{
    struct buffer wanted;
    struct source_piece piece = {.used = 0};
    struct source_reader *r = reader_new(block->reader);
    buffer_init(&wanted, 100);
    mill_pack_map(&wanted, 2);
    mill_pack_string(&wanted, "value", 5);
    mill_pack_uint64(&wanted, value);
    mill_pack_string(&wanted, "time", 4);
    mill_pack_uint64(&wanted, time_ms);
    reader_begin(r, block);
    assert_int_equal(reader_next(r, &piece, NULL), 1);
    assert_int_equal(piece.value_count, block->end - block->start);
    assert_non_null(memmem(piece.text.data, piece.text.size, wanted.data, wanted.size));
    assert_int_equal(reader_next(r, &piece, NULL), 0);
    assert_int_equal(reader_done(r).next, block->end);
    buffer_deinit(&wanted);
    source_readers_destroy(r);
}

/* Take all blocks: their values follow each other. @return the last one */
static struct source_block expect_values(struct fixture *f, uint64_t first, uint64_t last)
{
    struct source_block block = {.source = 0};
    uint64_t sequence = 0;
    while (f->source->ops->next_block(f->source, &block, NULL) == 1) {
        assert_int_equal(block.order, SOURCE_ORDER(5, sequence++));
        assert_int_equal(block.start, first);
        struct source_done done = {.next = block.end};
        f->source->ops->block_done(f->source, &block, &done);
        first = block.end;
    }
    assert_int_equal(first, last);
    return block;
}

static void commit(struct fixture *f)
{
    struct store_batch *batch = store_batch_create();
    assert_int_equal(f->source->ops->commit_into(f->source, batch, NULL), 0);
    assert_int_equal(store_write(f->store, batch, true, NULL), 0);
    store_batch_destroy(batch);
    f->source->ops->committed(f->source);
}

static void run(struct fixture *f, int64_t now_ms, uint64_t first, uint64_t last)
{
    plan(f, now_ms, 1 << 30);
    expect_values(f, first, last);
    commit(f);
}

static void an_epoch_takes_what_is_due(void **state)
{
    struct fixture *f = *state;
    run(f, 1000, 0, 4);
    run(f, 1001, 4, 5);
    run(f, 1250, 5, 5);
    run(f, 1200, 5, 5); /* a clock that went back */
    run(f, 3000, 5, 12);
    assert_false(f->source->ops->is_drained(f->source));
}

static void a_restart_takes_what_was_due_meanwhile(void **state)
{
    struct fixture *f = *state;
    run(f, 1000, 0, 4);
    plan(f, 2000, 1 << 30);
    expect_values(f, 4, 8); /* not committed */
    reopen(f);
    plan(f, 60000, 1 << 30);
    struct source_block block = expect_values(f, 4, 240);
    expect_record(&block, 4, 1000);
    expect_record(&block, 239, 59750);
}

static void without_a_start_the_first_poll_is_it(void **state)
{
    struct fixture *f = *state;
    f->given.options.mode.clock = MODE_CLOCK_MACHINE;
    reopen(f);
    run(f, 5000, 0, 0);
    reopen(f);
    run(f, 6000, 0, 4);
}

static void another_rate_holds_from_the_next_value_on(void **state)
{
    struct fixture *f = *state;
    run(f, 1000, 0, 4);
    given_number(&f->given, "rows_per_second", 1000);
    reopen(f);
    plan(f, 1010, 1 << 30);
    struct source_block block = expect_values(f, 4, 14);
    expect_record(&block, 4, 1000);
    expect_record(&block, 13, 1009);
}

static void the_share_limits_an_epoch(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(plan(f, 60000, 301), 300);
    expect_values(f, 0, 10);
    commit(f);
    plan(f, 60000, 1); /* at least one */
    expect_values(f, 10, 11);
}

static void a_limit_lets_what_is_due_wait(void **state)
{
    struct fixture *f = *state;
    f->given.graph.records_max = 3;
    reopen(f);
    run(f, 1000, 0, 3);
    run(f, 1000, 3, 4);
    plan(f, 60000, 1 << 30);
    expect_values(f, 4, 7);
    f->source->ops->abandon(f->source);
    expect_values(f, 4, 7);
    commit(f);
    plan(f, 60000, 60); /* the share is less */
    expect_values(f, 7, 9);
}

static void a_rerun_makes_the_same_values(void **state)
{
    struct fixture *f = *state;
    plan(f, 1000, 1 << 30);
    struct source_block block;
    assert_int_equal(f->source->ops->next_block(f->source, &block, NULL), 1);
    f->source->ops->abandon(f->source);
    plan(f, 9000, 1 << 30);
    expect_values(f, 0, 4);
    f->source->ops->abandon(f->source);
    expect_values(f, 0, 4);
    commit(f);
    run(f, 9000, 4, 36);
}

static void what_was_not_handed_out_stays(void **state)
{
    struct fixture *f = *state;
    plan(f, 1000, 1 << 30);
    f->source->ops->abandon(f->source);
    expect_values(f, 0, 0);
    commit(f);
    run(f, 1000, 0, 4);
}

static void rows_end_it(void **state)
{
    struct fixture *f = *state;
    given_number(&f->given, "rows", 5);
    reopen(f);
    run(f, 1000, 0, 4);
    assert_int_equal(plan(f, 1000, 1 << 30), 1); /* nothing is due, and the end is ahead */
    expect_values(f, 4, 4);
    commit(f);
    plan(f, 9000, 1 << 30);
    assert_true(f->source->ops->is_drained(f->source));
    expect_values(f, 4, 5);
    commit(f);
    assert_int_equal(plan(f, 9999, 1 << 30), 0);
    expect_values(f, 5, 5);
}

static void with_once_all_are_taken_at_once(void **state)
{
    struct fixture *f = *state;
    given_number(&f->given, "rows", 100000);
    f->given.options.mode.is_bounded = true;
    f->given.options.mode.clock = MODE_CLOCK_MACHINE;
    reopen(f);
    plan(f, 0, 1 << 30);
    assert_true(f->source->ops->is_drained(f->source));
    expect_values(f, 0, 100000);
    given_number(&f->given, "rows", 10); /* less than was read */
    commit(f);
    reopen(f);
    assert_int_equal(plan(f, 0, 1 << 30), 0);
    assert_true(f->source->ops->is_drained(f->source));
}

static void a_damaged_position_is_said(void **state)
{
    struct fixture *f = *state;
    run(f, 1000, 0, 4);
    struct store_batch *batch = store_batch_create();
    store_batch_put(batch, STORE_META, (struct slice){"n\0\7", 3}, (struct slice){"short", 5});
    assert_int_equal(store_write(f->store, batch, true, NULL), 0);
    store_batch_destroy(batch);
    source_close(f->source);
    f->source = NULL;
    struct error e;
    assert_int_equal(source_open(&f->given.options, &f->source, &e), MILL_ECORRUPT);
    assert_non_null(strstr(e.message, "META n/7"));
}

static void earlier_values_are_made_again_since_the_rate_changed(void **state)
{
    struct fixture *f = *state;
    struct earlier_given g = {0};
    struct source_block block;
    run(f, 2000, 0, 8);
    assert_string_equal(earlier_begin(&g, f->given.options), "");
    assert_true(*earlier_read(&g, 1000) != '\0' && g.values == 1);
    assert_true(*earlier_read(&g, 1000) != '\0' && g.values == 7);
    assert_int_equal(earlier_feed(&g, 1000), 0);
    given_number(&f->given, "rows_per_second", 2);
    reopen(f);
    run(f, 4000, 8, 12);
    assert_string_equal(earlier_begin(&g, f->given.options),
                        "rate_stream made 8 values at another rate, which is not kept");
    assert_true(earlier_feed(&g, 1000) > 0 && earlier_feed(&g, 1000) > 0);
    assert_int_equal(g.source->ops->next_block(g.source, &block, NULL), 1);
    assert_true(block.start == 9 && block.end == 12);
    expect_record(&block, 11, 3500);
    earlier_end(&g);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(an_epoch_takes_what_is_due),
        TEST(a_restart_takes_what_was_due_meanwhile),
        TEST(without_a_start_the_first_poll_is_it),
        TEST(another_rate_holds_from_the_next_value_on),
        TEST(the_share_limits_an_epoch),
        TEST(a_limit_lets_what_is_due_wait),
        TEST(a_rerun_makes_the_same_values),
        TEST(what_was_not_handed_out_stays),
        TEST(rows_end_it),
        TEST(with_once_all_are_taken_at_once),
        TEST(a_damaged_position_is_said),
        TEST(earlier_values_are_made_again_since_the_rate_changed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
