/* Goal: the watermark is what the rule says, for partitions that wait, run, end and go quiet.
 * Method: single rules; then random epochs against the rule written down over the whole past. */
#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/flow/watermark.h"
#include "testing.h"

#define NONE WATERMARK_NONE

static struct watermark make(int64_t max_delay, int64_t idle, bool once)
{
    return watermark_with(
        (struct watermark_options){.max_delay_ms = max_delay, .idle_ms = idle, .once = once});
}

static void saw(struct watermark *w, uint16_t source, uint64_t partition, int64_t time_ms)
{
    watermark_saw(w, &(struct watermark_record){time_ms, source, partition, (uint64_t)time_ms});
}

static int64_t end_epoch(struct watermark *w, int64_t elapsed)
{
    watermark_advance(w, elapsed);
    watermark_committed(w, true);
    return w->now_ms;
}

static void it_is_the_least_of_the_partitions(void **state)
{
    (void)state;
    struct watermark w = make(10, 1000, false);
    saw(&w, 1, 1, 100);
    saw(&w, 1, 2, 50);
    saw(&w, 1, 2, 40);
    watermark_found(&w, 1, 1, PARTITION_IS_OPEN);
    watermark_found(&w, 1, 2, PARTITION_IS_OPEN);
    assert_int_equal(end_epoch(&w, 0), 40);
    watermark_deinit(&w);
}

static void it_never_goes_back(void **state)
{
    (void)state;
    struct watermark w = make(0, 1000, false);
    saw(&w, 1, 1, 100);
    watermark_found(&w, 1, 1, PARTITION_IS_OPEN);
    assert_int_equal(end_epoch(&w, 0), 100);
    saw(&w, 1, 2, 7);
    watermark_found(&w, 1, 1, PARTITION_IS_OPEN);
    watermark_found(&w, 1, 2, PARTITION_IS_OPEN);
    assert_int_equal(end_epoch(&w, 0), 100);
    watermark_deinit(&w);
}

static void a_file_that_is_not_begun_holds_it(void **state)
{
    (void)state;
    struct watermark w = make(0, 1000, true);
    saw(&w, 1, 1, 100);
    watermark_found(&w, 1, 1, PARTITION_ENDED);
    watermark_found(&w, 1, 2, PARTITION_WAITS);
    assert_true(end_epoch(&w, 0) == NONE);
    saw(&w, 1, 2, 30);
    watermark_found(&w, 1, 1, PARTITION_ENDED);
    watermark_found(&w, 1, 2, PARTITION_IS_OPEN);
    assert_int_equal(end_epoch(&w, 0), 30);
    watermark_found(&w, 1, 1, PARTITION_ENDED);
    watermark_found(&w, 1, 2, PARTITION_ENDED);
    assert_int_equal(end_epoch(&w, 0), 100);
    watermark_deinit(&w);
}

static void a_partition_at_its_end_counts_until_it_is_idle(void **state)
{
    (void)state;
    struct watermark w = make(0, 30, false);
    saw(&w, 1, 1, 100);
    saw(&w, 1, 2, 50);
    int64_t wanted[] = {50, 50, 50, 200, 200};
    for (int i = 0; i < 5; i++) {
        saw(&w, 1, 1, i == 3 ? 200 : 100);
        watermark_found(&w, 1, 1, PARTITION_IS_OPEN);
        watermark_found(&w, 1, 2, PARTITION_ENDED);
        assert_int_equal(end_epoch(&w, 10), wanted[i]);
    }
    watermark_deinit(&w);
}

static void only_a_partition_that_has_nothing_turns_idle(void **state)
{
    (void)state;
    const enum watermark_progress places[] = {PARTITION_NOT_READY, PARTITION_UNSEEN,
                                              PARTITION_ENDED};
    for (int k = 0; k < 3; k++) {
        struct watermark w = make(0, 30, false);
        saw(&w, 1, 2, 50);
        for (int i = 0; i < 10; i++) {
            saw(&w, 1, 1, 100);
            watermark_found(&w, 1, 1, PARTITION_IS_OPEN);
            watermark_found(&w, 1, 2, places[k]);
            (void)end_epoch(&w, 10);
        }
        assert_int_equal(w.now_ms, places[k] == PARTITION_ENDED ? 100 : 50);
        watermark_deinit(&w);
    }
}

static void a_file_that_is_not_ready_holds_back_only_what_is_read_after_it_came(void **state)
{
    (void)state;
    struct watermark w = make(0, 1000, false);
    for (int64_t file = 1; file < 6; file++) {
        saw(&w, 1, 0, 100 * file);
        watermark_found(&w, 1, 0, PARTITION_ENDED);
        watermark_found(&w, 1, (uint64_t)file, PARTITION_HAS_COME);
        assert_true(end_epoch(&w, 10) == (file == 1 ? NONE : 100 * (file - 1)));
    }
    watermark_deinit(&w);
}

static void what_it_brings_ends_its_idleness(void **state)
{
    (void)state;
    struct watermark w = make(0, 20, false);
    saw(&w, 1, 1, 50);
    for (int i = 0; i < 6; i++) {
        if (i % 2 == 0) {
            watermark_read(&w, 1, 1);
        }
        saw(&w, 1, 2, 100);
        watermark_found(&w, 1, 1, PARTITION_ENDED);
        watermark_found(&w, 1, 2, PARTITION_IS_OPEN);
        assert_int_equal(end_epoch(&w, 10), 50);
    }
    watermark_deinit(&w);
}

static void when_none_counts_it_steps_after_the_clock(void **state)
{
    (void)state;
    struct watermark w = make(5, 20, false);
    saw(&w, 1, 1, 100);
    int64_t wanted[] = {95, 95, 95, 105, 115};
    for (int i = 0; i < 5; i++) {
        watermark_found(&w, 1, 1, PARTITION_ENDED);
        assert_int_equal(end_epoch(&w, 10), 95);
        assert_int_equal(watermark_reach(&w), wanted[i]);
    }
    watermark_found(&w, 1, 1, PARTITION_ENDED); /* the engine was down, or held it back */
    watermark_advance(&w, 0);
    assert_int_equal(watermark_reach(&w), 115);
    watermark_step(&w, 110);
    watermark_committed(&w, true);
    assert_int_equal(w.now_ms, 110);
    assert_int_equal(w.basis.mover, MOVED_BY_CLOCK);
    assert_int_equal(w.earned_ms, 95);
    watermark_deinit(&w);
}

static void with_once_the_clock_says_nothing(void **state)
{
    (void)state;
    struct watermark w = make(5, 20, true);
    saw(&w, 1, 1, 100);
    saw(&w, 1, 2, 90);
    for (int i = 0; i < 5; i++) {
        watermark_found(&w, 1, 1, PARTITION_ENDED);
        watermark_found(&w, 1, 2, PARTITION_ENDED);
        assert_int_equal(end_epoch(&w, 10), 95);
    }
    watermark_deinit(&w);
}

static void a_partition_without_times_holds_while_there_is_more(void **state)
{
    (void)state;
    struct watermark w = make(0, 20, false);
    saw(&w, 1, 1, 100);
    watermark_read(&w, 1, 2);
    watermark_found(&w, 1, 1, PARTITION_IS_OPEN);
    watermark_found(&w, 1, 2, PARTITION_IS_OPEN);
    assert_true(end_epoch(&w, 0) == NONE);
    watermark_found(&w, 1, 1, PARTITION_IS_OPEN);
    watermark_found(&w, 1, 2, PARTITION_ENDED);
    assert_int_equal(end_epoch(&w, 0), 100);
    watermark_deinit(&w);
}

static void nothing_seen_is_no_watermark(void **state)
{
    (void)state;
    struct watermark w = make(0, 0, false);
    assert_true(end_epoch(&w, 10) == NONE);
    watermark_found(&w, 1, 1, PARTITION_ENDED);
    assert_true(end_epoch(&w, 10) == NONE);
    assert_true(end_epoch(&w, 10) == NONE);
    watermark_deinit(&w);
}

static void what_was_abandoned_leaves_nothing(void **state)
{
    (void)state;
    struct watermark w = make(0, 20, false);
    saw(&w, 1, 1, 100);
    watermark_found(&w, 1, 1, PARTITION_IS_OPEN);
    watermark_advance(&w, 10);
    assert_int_equal(w.next_ms, 100);
    watermark_abandon(&w);
    assert_true(w.next_ms == NONE);
    saw(&w, 1, 1, 60);
    watermark_found(&w, 1, 1, PARTITION_IS_OPEN);
    assert_int_equal(end_epoch(&w, 10), 60);
    watermark_deinit(&w);
}

static void the_end_of_the_input_closes_what_is_open(void **state)
{
    (void)state;
    struct watermark w = make(0, 20, true);
    saw(&w, 1, 1, 100);
    watermark_found(&w, 1, 1, PARTITION_ENDED);
    watermark_advance(&w, 0);
    watermark_close(&w, 110);
    watermark_close(&w, 90);
    watermark_committed(&w, true);
    assert_int_equal(w.now_ms, 110);
    assert_int_equal(w.earned_ms, 100);
    watermark_deinit(&w);
}

static void one_that_its_source_forgot_is_forgotten(void **state)
{
    (void)state;
    struct watermark w = make(0, 20, false);
    saw(&w, 1, 1, 10);
    saw(&w, 1, 2, 20);
    watermark_found(&w, 1, 1, PARTITION_IS_OPEN);
    watermark_found(&w, 1, 2, PARTITION_IS_OPEN);
    assert_int_equal(end_epoch(&w, 10), 10);
    watermark_found(&w, 1, 2, PARTITION_IS_OPEN);
    assert_int_equal(end_epoch(&w, 10), 20);
    assert_int_equal(w.count, 1);
    watermark_deinit(&w);
}

/* An epoch without input takes effect in memory only. */
static void what_was_not_stored_is_still_to_be_written(void **state)
{
    (void)state;
    struct watermark w = make(0, 100, false);
    saw(&w, 1, 1, 50);
    saw(&w, 1, 2, 60);
    watermark_found(&w, 1, 1, PARTITION_ENDED);
    watermark_found(&w, 1, 2, PARTITION_ENDED);
    end_epoch(&w, 0);
    watermark_found(&w, 1, 1, PARTITION_ENDED); /* it gets idle, and the other is gone */
    watermark_advance(&w, 100);
    watermark_committed(&w, false);
    watermark_found(&w, 1, 1, PARTITION_ENDED);
    watermark_advance(&w, 10);
    assert_int_equal(w.count, 2);
    assert_true(w.partitions[0].is_dirty);
    assert_false(w.partitions[1].was_found); /* so it goes from the store */
    watermark_committed(&w, true);
    assert_int_equal(w.count, 1);
    assert_false(w.partitions[0].is_dirty);
    watermark_deinit(&w);
}

/* Quiet time that the store does not know counts, too. */
static void another_one_goes_on_from_it(void **state)
{
    (void)state;
    struct watermark w = make(0, 100, false);
    struct watermark next = make(5, 100, false);
    saw(&w, 1, 1, 50);
    saw(&w, 1, 2, 60);
    for (int i = 0; i < 2; i++) {
        watermark_found(&w, 1, 1, PARTITION_ENDED);
        watermark_found(&w, 1, 2, PARTITION_IS_OPEN);
        assert_int_equal(end_epoch(&w, 60), 50);
    }
    watermark_follow(&next, &w);
    watermark_deinit(&w);
    watermark_found(&next, 1, 1, PARTITION_ENDED);
    watermark_found(&next, 1, 2, PARTITION_IS_OPEN);
    assert_int_equal(end_epoch(&next, 60), 55);
    watermark_deinit(&next);
}

static void it_reads_back_as_it_was(void **state)
{
    (void)state;
    struct watermark w = make(5, 20, false);
    saw(&w, 1, 7, 100);
    watermark_found(&w, 1, 7, PARTITION_IS_OPEN);
    watermark_advance(&w, 3);
    struct buffer b;
    char partition[WATERMARK_PARTITION_BYTES];
    buffer_init(&b, 256);
    assert_int_equal(watermark_encode(&w, &b), 0);
    watermark_partition_encode(&w.partitions[0], partition);
    watermark_committed(&w, true);
    struct watermark back = make(5, 20, false);
    struct error e;
    struct slice bytes = {b.data, b.size};
    assert_int_equal(watermark_decode(&back, bytes, &e), 0);
    assert_int_equal(
        watermark_partition_decode(&back, 1, 7, (struct slice){partition, sizeof partition}, &e),
        0);
    assert_int_equal(back.now_ms, w.now_ms);
    assert_int_equal(back.earned_ms, 95);
    assert_int_equal(back.largest_ms, w.largest_ms);
    assert_int_equal(back.partitions[0].now.seen_ms, 100);
    assert_int_equal(watermark_decode(&back, (struct slice){b.data, b.size - 1}, &e),
                     MILL_ECORRUPT);
    assert_int_equal(watermark_partition_decode(&back, 1, 7, (struct slice){partition, 3}, &e),
                     MILL_ECORRUPT);
    buffer_deinit(&b);
    watermark_deinit(&back);
    watermark_deinit(&w);
}

static void the_first_version_is_read(void **state)
{
    (void)state;
    char bytes[18] = {1};
    bytes_put_u64(bytes + 1, 130);
    bytes_put_u64(bytes + 9, 100);
    bytes[17] = 1;
    struct watermark w = make(5, 20, false);
    assert_int_equal(watermark_decode(&w, (struct slice){bytes, sizeof bytes}, NULL), 0);
    assert_int_equal(end_epoch(&w, 10), 130);
    assert_int_equal(w.earned_ms, 130);
    assert_int_equal(watermark_reach(&w), 140);
    watermark_deinit(&w);
}

/* --- idle = "never" --- */

static int64_t end_with_files(struct watermark *w, uint64_t count)
{
    for (uint64_t i = 1; i <= count; i++) {
        watermark_found(w, 1, i, PARTITION_ENDED);
    }
    watermark_found_files(w, 1, false);
    return end_epoch(w, 3600000);
}

static void without_idle_a_file_counts_until_a_new_one_comes(void **state)
{
    (void)state;
    struct watermark w = make(0, WATERMARK_NEVER, false);
    saw(&w, 1, 1, 100);
    saw(&w, 1, 2, 50);
    assert_int_equal(end_with_files(&w, 2), 50);
    saw(&w, 1, 1, 200);
    assert_int_equal(end_with_files(&w, 2), 50);
    assert_int_equal(end_with_files(&w, 2), 50);
    saw(&w, 1, 3, 300);
    assert_int_equal(end_with_files(&w, 3), 300);
    assert_int_equal(end_with_files(&w, 4), 300); /* an empty one: none counts */
    assert_int_equal(end_with_files(&w, 4), 300);
    assert_int_equal(watermark_reach(&w), 300);
    watermark_deinit(&w);
}

/* --- ahead of the machine's clock --- */

#define T0     ((int64_t)1700000000000)
#define SECOND ((int64_t)1000)
#define FAST   (7200 * SECOND)

/* An epoch of one second, `at` after T0. Each record is so far ahead of the clock, or is NONE.
 * @param fast_in  the partition of the second record */
static void live(struct watermark *w, int64_t at, int64_t first, int64_t second, uint64_t fast_in)
{
    watermark_begin(w, T0 + at, SECOND);
    if (first != NONE) {
        saw(w, 1, 1, T0 + at + first);
    }
    if (second != NONE) {
        saw(w, 1, fast_in, T0 + at + second);
    }
    watermark_found(w, 1, 1, PARTITION_ENDED);
    watermark_found(w, 1, 2, second != NONE && fast_in == 2 ? PARTITION_IS_OPEN : PARTITION_ENDED);
    end_epoch(w, SECOND);
}

static void one_fast_device_moves_nothing(void **state)
{
    (void)state;
    for (uint64_t partition = 1; partition <= 2; partition++) {
        struct watermark w = make(0, 30 * SECOND, false);
        live(&w, 0, NONE, FAST, partition); /* it comes first */
        assert_true(w.now_ms == NONE);
        for (int64_t s = 1; s <= 60; s++) {
            live(&w, s * SECOND, 0, FAST, partition);
        }
        assert_int_equal(w.now_ms, T0 + 60 * SECOND);
        for (int64_t s = 61; s <= 360; s++) { /* the others stall */
            live(&w, s * SECOND, NONE, FAST, partition);
        }
        assert_int_equal(w.now_ms, T0 + 60 * SECOND);
        assert_int_equal(watermark_reach(&w), T0 + 330 * SECOND);
        assert_int_equal(w.largest_ms, T0 + 360 * SECOND + FAST);
        watermark_deinit(&w);
    }
}

static void a_feed_that_stays_ahead_is_followed(void **state)
{
    (void)state;
    struct watermark w = make(0, 30 * SECOND, false);
    live(&w, 0, 0, NONE, 1);
    for (int64_t s = 1; s <= 600; s++) {
        assert_int_equal(w.now_ms, T0);
        live(&w, s * SECOND, FAST, NONE, 1);
    }
    assert_int_equal(w.now_ms, T0 + 600 * SECOND + FAST);
    live(&w, 601 * SECOND, 0, FAST, 1); /* a straggler */
    assert_int_equal(w.now_ms, T0 + 601 * SECOND + FAST);
    watermark_deinit(&w);
}

static void a_feed_that_begins_ahead_is_followed_once_it_closes_something(void **state)
{
    (void)state;
    struct watermark w = make(0, 30 * SECOND, false);
    watermark_begin(&w, T0, SECOND);
    saw(&w, 1, 1, T0 + FAST);
    watermark_found(&w, 1, 1, PARTITION_ENDED);
    watermark_advance(&w, 0);
    assert_int_equal(watermark_reach(&w), T0 + FAST);
    watermark_step(&w, T0 + FAST - 500);
    watermark_committed(&w, true);
    assert_int_equal(w.now_ms, T0 + FAST);
    assert_int_equal(w.earned_ms, T0 + FAST);
    watermark_deinit(&w);
}

/* The records keep their times while the clock is wrong, and the fast device is alone. */
static void a_wrong_clock_leaves_nothing_behind(void **state)
{
    (void)state;
    for (int64_t off = -3600 * SECOND; off <= 3600 * SECOND; off += 7200 * SECOND) {
        struct watermark w = make(0, 30 * SECOND, false);
        live(&w, 0, 0, FAST, 1);
        for (int64_t s = 1; s <= 3; s++) {
            live(&w, s * SECOND + off, off < 0 ? -off : NONE, FAST - off, 1);
        }
        live(&w, 4 * SECOND, NONE, FAST, 1);
        live(&w, 5 * SECOND, 0, FAST, 1);
        assert_int_equal(w.now_ms, T0 + 5 * SECOND);
        watermark_deinit(&w);
    }
}

/* --- by chance: the rule, over all that ever happened --- */

enum { PARTITIONS = 4, EPOCHS = 40 };

struct past {
    int64_t seen[PARTITIONS];
    int64_t quiet[PARTITIONS]; /* how long nothing came, at its end */
    enum watermark_progress progress[PARTITIONS];
    int64_t largest;
    int64_t watermark;
    int64_t clock; /* NONE: it has not run since a partition came further */
    bool alone;
};

/* What the rule says, partition by partition. */
static void apply_rule(struct past *p, const struct watermark_options *o, int64_t elapsed)
{
    int64_t least = INT64_MAX;
    bool some = false;
    for (int i = 0; i < PARTITIONS; i++) {
        bool ended = p->progress[i] == PARTITION_ENDED;
        bool counts = !ended || (!o->once && p->seen[i] != NONE && p->quiet[i] < o->idle_ms);
        int64_t seen = p->progress[i] == PARTITION_WAITS ? NONE : p->seen[i];
        if (counts) {
            some = true;
            least = seen < least ? seen : least;
        }
    }
    int64_t from = some ? least : p->largest;
    int64_t next = from == NONE ? NONE : from - o->max_delay_ms;
    bool alone = !some && !o->once && p->largest != NONE;
    p->watermark = next > p->watermark ? next : p->watermark;
    if (alone) {
        p->clock += p->alone && p->clock != NONE ? elapsed : 0;
        p->clock = p->watermark > p->clock ? p->watermark : p->clock;
    }
    p->alone = alone;
}

static void run_epoch(struct chance *c, struct watermark *w, struct past *p, int64_t elapsed)
{
    for (uint64_t i = 0; i < PARTITIONS; i++) {
        bool reads = p->progress[i] != PARTITION_WAITS || chance_below(c, 3) == 0;
        uint32_t records = reads && chance_below(c, 3) == 0 ? chance_below(c, 4) : 0;
        for (uint32_t n = 0; n < records; n++) {
            int64_t time = chance_below(c, 1000);
            saw(w, 3, i, time);
            p->clock = time > p->seen[i] ? NONE : p->clock;
            p->seen[i] = time > p->seen[i] ? time : p->seen[i];
            p->largest = time > p->largest ? time : p->largest;
        }
        if (records > 0 || p->progress[i] != PARTITION_WAITS) {
            p->progress[i] = chance_below(c, 2) ? PARTITION_IS_OPEN : PARTITION_ENDED;
        }
        bool quiet = p->progress[i] == PARTITION_ENDED && records == 0;
        p->quiet[i] = quiet ? p->quiet[i] + elapsed : 0;
        watermark_found(w, 3, i, p->progress[i]);
    }
}

static void random_epochs_follow_the_rule(void **state)
{
    (void)state;
    struct chance c = {5};
    for (uint32_t round = 0; round < rounds(300); round++) {
        struct watermark w = make(chance_below(&c, 50), chance_below(&c, 50), chance_below(&c, 2));
        struct past p = {.largest = NONE, .watermark = NONE, .clock = NONE};
        for (int i = 0; i < PARTITIONS; i++) {
            p.seen[i] = NONE;
            p.progress[i] = (enum watermark_progress)chance_below(&c, 3);
        }
        for (int n = 0; n < EPOCHS; n++) {
            int64_t elapsed = chance_below(&c, 20);
            struct past before = p;
            struct chance again = c;
            run_epoch(&c, &w, &p, elapsed);
            if (chance_below(&c, 5) == 0) { /* abandoned after all; the same once more */
                watermark_advance(&w, elapsed);
                watermark_abandon(&w);
                c = again;
                p = before;
                run_epoch(&c, &w, &p, elapsed);
            }
            apply_rule(&p, &w.options, elapsed);
            watermark_advance(&w, elapsed);
            assert_true(w.next_ms == p.watermark);
            assert_true(watermark_reach(&w) == (p.alone ? p.clock : p.watermark));
            watermark_committed(&w, true);
        }
        watermark_deinit(&w);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_the_least_of_the_partitions),
        cmocka_unit_test(it_never_goes_back),
        cmocka_unit_test(a_file_that_is_not_begun_holds_it),
        cmocka_unit_test(a_partition_at_its_end_counts_until_it_is_idle),
        cmocka_unit_test(only_a_partition_that_has_nothing_turns_idle),
        cmocka_unit_test(a_file_that_is_not_ready_holds_back_only_what_is_read_after_it_came),
        cmocka_unit_test(what_it_brings_ends_its_idleness),
        cmocka_unit_test(when_none_counts_it_steps_after_the_clock),
        cmocka_unit_test(with_once_the_clock_says_nothing),
        cmocka_unit_test(a_partition_without_times_holds_while_there_is_more),
        cmocka_unit_test(nothing_seen_is_no_watermark),
        cmocka_unit_test(what_was_abandoned_leaves_nothing),
        cmocka_unit_test(the_end_of_the_input_closes_what_is_open),
        cmocka_unit_test(one_that_its_source_forgot_is_forgotten),
        cmocka_unit_test(what_was_not_stored_is_still_to_be_written),
        cmocka_unit_test(another_one_goes_on_from_it),
        cmocka_unit_test(it_reads_back_as_it_was),
        cmocka_unit_test(the_first_version_is_read),
        cmocka_unit_test(without_idle_a_file_counts_until_a_new_one_comes),
        cmocka_unit_test(one_fast_device_moves_nothing),
        cmocka_unit_test(a_feed_that_stays_ahead_is_followed),
        cmocka_unit_test(a_feed_that_begins_ahead_is_followed_once_it_closes_something),
        cmocka_unit_test(a_wrong_clock_leaves_nothing_behind),
        cmocka_unit_test(random_epochs_follow_the_rule),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
