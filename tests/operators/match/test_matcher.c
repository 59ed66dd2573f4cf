/* Goal: the rows do not depend on when the matches are stored, copied or asked again; long steps
 * share their records; a damaged state is refused or harmless.
 * Method: random records through two matchers, of which one is disturbed. tests/model has the
 * rules. */
#include "operators/match/matcher.h"
#include "pipeline/data/cell.h"
#include "testing.h"

#define MANY UINT32_MAX

static uint64_t seed = 1;

static uint32_t chance(uint32_t below)
{
    seed = seed * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)(seed >> 33) % below;
}

/* The parts of one key. */
static struct {
    struct buffer parts[4096];
    uint32_t count;
    size_t bytes_read;
} shelf;

static struct slice get_part(struct match_store *s, uint32_t number)
{
    (void)s;
    shelf.bytes_read += shelf.parts[number % 4096].size;
    return buffer_slice(&shelf.parts[number % 4096]);
}

static void put_part(struct match_store *s, uint32_t number, struct slice part)
{
    (void)s;
    assert_int_equal(shelf.parts[number].size, 0);
    shelf.parts[number].max = part.size;
    assert_int_equal(buffer_append(&shelf.parts[number], part.data, part.size), 0);
    shelf.count++;
}

static void remove_part(struct match_store *s, uint32_t number)
{
    (void)s;
    assert_int_not_equal(shelf.parts[number].size, 0);
    buffer_deinit(&shelf.parts[number]);
    shelf.parts[number] = (struct buffer){0};
    shelf.count--;
}

static struct match_store store = {get_part, put_part, remove_part};

/* As between two batches. Numbers borrow nothing, so one buffer will do. */
static void store_and_open(struct mill_match *m, struct buffer *stored)
{
    buffer_clear(stored);
    matcher_close(m, true, stored);
    assert_true(matcher_open(m, buffer_slice(stored)));
}

/* a+ b? c{2,3} d */
static struct pattern pattern_of(enum match_choice choice, uint64_t within_ms)
{
    return (struct pattern){
        .step_count = 4,
        .least = {1, 1, 2, 1},
        .most = {MANY, 1, 3, 1},
        .optional = 2,
        .choice = choice,
        .gives_partial = true,
        .within_ms = within_ms,
        .open_max = 100000,
        .legend = {"a*b c*d ", 8},
    };
}

/* @return a hash of the rows */
static uint64_t read_rows(struct mill_match *m, uint64_t hash)
{
    for (uint32_t row = 0; row < mill_match_row_count(m); row++) {
        hash = hash * 31 + 1 + mill_match_row(m, row);
        for (uint32_t step = 0; step < m->pattern.step_count; step++) {
            for (uint32_t i = 0; i < mill_match_count(m, step); i++) {
                hash = hash * 31 + (uint64_t)mill_match_record(m, step, i)->num * 4 + step;
            }
        }
    }
    return hash;
}

/* The first step depends on the match, so that its records have gaps. */
static void ask(struct mill_match *m, uint64_t time_ms, uint32_t fits)
{
    struct mill_cell record = cell_number((double)time_ms);
    uint32_t wanted = matcher_begin_record(m, &record, time_ms);
    while ((fits & 1) != 0 && mill_match_next(m, 0)) {
        if ((mill_match_count(m, 0) + time_ms) % 3 != 0) {
            mill_match_fit(m);
        }
    }
    (void)mill_match_apply(m, fits & wanted & ~1u);
}

static uint64_t give(struct mill_match *m, uint64_t time_ms, uint32_t fits)
{
    uint64_t hash = 0;
    while (matcher_has_deadline(m) && matcher_deadline(m, false) < time_ms) {
        matcher_begin_timer(m, matcher_deadline(m, false));
        hash = read_rows(m, hash);
        matcher_settle(m);
    }
    ask(m, time_ms, fits);
    hash = read_rows(m, hash);
    matcher_settle(m);
    return hash;
}

static void disturb(struct mill_match *m, uint64_t time_ms, struct buffer *stored)
{
    struct mill_cell record = cell_number(0);
    uint32_t how = chance(6);
    if (how == 0) {
        store_and_open(m, stored);
    } else if (how == 1) {
        matcher_own(m);
    } else if (how == 2) { /* a function fails */
        (void)matcher_begin_record(m, &record, time_ms);
        if (mill_match_next(m, 3)) {
            mill_match_fit(m);
        }
        matcher_settle(m);
    } else if (how == 3) { /* a call begins again */
        ask(m, time_ms, 15);
    }
}

static void rows_do_not_depend_on_what_happens_between_calls(void **state)
{
    (void)state;
    for (enum match_choice choice = 0; choice <= MATCH_ONE_AT_A_TIME; choice++) {
        struct pattern pattern = pattern_of(choice, 12);
        struct mill_match calm;
        struct mill_match other;
        OWNED_BUFFER stored = {.max = 16 * MIB};
        uint32_t with_rows = 0;
        matcher_init(&calm, &pattern, &store);
        matcher_init(&other, &pattern, &store);
        for (uint64_t time_ms = 1; time_ms < 3000; time_ms++) {
            uint32_t fits = chance(16) & chance(16);
            uint64_t hash = give(&calm, time_ms, fits);
            disturb(&other, time_ms, &stored);
            assert_int_equal(give(&other, time_ms, fits), hash);
            with_rows += hash != 0;
        }
        assert_true(with_rows > 100);
        matcher_deinit(&calm);
        matcher_deinit(&other);
    }
}

static void take(struct mill_match *m, uint64_t time_ms, uint32_t fits)
{
    struct mill_cell record = cell_number((double)time_ms);
    (void)mill_match_apply(m, fits & matcher_begin_record(m, &record, time_ms));
    matcher_settle(m);
}

static void matches_share_the_records_of_a_long_step(void **state)
{
    (void)state;
    struct pattern pattern = pattern_of(MATCH_NO_OVERLAP, 0);
    struct mill_match m;
    OWNED_BUFFER stored = {.max = 16 * MIB};
    pattern.unread = 15;
    matcher_init(&m, &pattern, &store);
    for (uint64_t i = 0; i < 500; i++) {
        take(&m, i, 1);
        take(&m, i, 0);
    }
    matcher_close(&m, true, &stored);
    assert_int_equal(m.kept.open.count, 500);
    assert_int_equal(m.kept.record_count, 500);
    assert_in_range(stored.size, 1, 500 * 60);
    matcher_deinit(&m);
}

/* a b+ c+ d, where b and c take hundreds of records, and some records fit both or neither. */
static void rows_do_not_depend_on_parts(void **state)
{
    (void)state;
    for (enum match_choice choice = 0; choice <= MATCH_ONE_AT_A_TIME; choice++) {
        struct pattern pattern = pattern_of(choice, 2500);
        struct mill_match calm;
        struct mill_match other;
        OWNED_BUFFER stored = {.max = 16 * MIB};
        uint32_t most_parts = 0;
        uint32_t usual = 2;
        pattern.most[0] = pattern.least[2] = 1;
        pattern.most[1] = pattern.most[2] = MANY;
        pattern.optional = 0;
        pattern.unread = 15;
        pattern.open_max = 6;
        matcher_init(&calm, &pattern, &store);
        matcher_init(&other, &pattern, &store);
        for (uint64_t time_ms = 1; time_ms < 40000; time_ms++) {
            usual = chance(400) == 0 ? 2 * chance(4) : usual;
            uint32_t fits = chance(150) == 0 ? 1u << chance(4) : usual;
            assert_int_equal(give(&other, time_ms, fits), give(&calm, time_ms, fits));
            if (chance(150) == 0) {
                store_and_open(&other, &stored);
            } else if (chance(100) == 0) {
                matcher_own(&other);
            }
            most_parts = shelf.count > most_parts ? shelf.count : most_parts;
        }
        assert_int_equal(give(&other, 90000, 0), give(&calm, 90000, 0));
        store_and_open(&other, &stored);
        assert_true(most_parts > 3);
        assert_int_equal(shelf.count, 0);
        assert_false(other.parts.is_damaged);
        matcher_deinit(&calm);
        matcher_deinit(&other);
    }
}

static void a_long_step_is_written_once_and_read_for_its_row(void **state)
{
    (void)state;
    struct pattern pattern = pattern_of(MATCH_ONE_AT_A_TIME, 100000);
    struct mill_match m;
    OWNED_BUFFER stored = {.max = 300};
    matcher_init(&m, &pattern, &store);
    shelf.bytes_read = 0;
    for (uint64_t i = 0; i < 20000; i++) {
        take(&m, i, 1);
        if (i % 200 == 199) {
            store_and_open(&m, &stored);
            assert_false(stored.failed);
        }
    }
    assert_int_equal(shelf.bytes_read, 0);
    matcher_begin_timer(&m, matcher_deadline(&m, false));
    assert_true(mill_match_row(&m, 0));
    for (uint32_t i = 0; i < 20000; i++) {
        assert_int_equal(mill_match_record(&m, 0, i)->num, i);
    }
    assert_in_range(shelf.bytes_read, 20000, 20000 * 7);

    matcher_own(&m);
    shelf.parts[7].size--;
    matcher_begin_timer(&m, matcher_deadline(&m, false));
    (void)read_rows(&m, 0);
    assert_true(m.parts.is_damaged);
    matcher_settle(&m);
    store_and_open(&m, &stored);
    assert_int_equal(shelf.count, 0);
    matcher_deinit(&m);
}

/* Each match that begins splits the step, so the oldest one has many bundles. A list would cost as
 * much as the step is long, in each call of a function that reads one record. */
static void a_record_among_many_bundles_is_found_without_a_list(void **state)
{
    (void)state;
    struct pattern pattern = pattern_of(MATCH_NO_OVERLAP, 100000);
    struct mill_match m;
    OWNED_BUFFER stored = {.max = MIB};
    pattern.optional = 0;
    pattern.most[0] = 1;
    pattern.most[1] = MANY;
    pattern.unread = 15;
    matcher_init(&m, &pattern, &store);
    for (uint64_t i = 0; i < 2000; i++) {
        take(&m, i, i == 0 ? 1 : i % 200 == 0 ? 3 : 2);
    }
    store_and_open(&m, &stored);
    assert_int_equal(m.kept.bundle_count, 10);
    struct mill_cell record = cell_number(2000);
    (void)matcher_begin_record(&m, &record, 2000);
    for (uint32_t first = 1; first < 2000; first += 200) {
        assert_true(mill_match_next(&m, 1));
        assert_int_equal(mill_match_count(&m, 1), 2000 - first);
        for (uint32_t i = first; i < 2000; i++) {
            assert_int_equal(mill_match_record(&m, 1, i - first)->num, i);
        }
    }
    assert_int_equal(m.list_capacity, 0);
    matcher_settle(&m);
    (void)give(&m, 900000, 0);
    store_and_open(&m, &stored);
    assert_int_equal(shelf.count, 0);
    matcher_deinit(&m);
}

static void the_form_without_varints_is_read(void **state)
{
    (void)state;
    static const char old[] = "\0\0\0\10a*b c*d "
                              "\0\0\0\1\0\0\0\0\0\0\0\1"                   /* counts */
                              "\0\0\0\0\0\0\0\5\0\0\0\1\0\0\0\1\52"        /* 42 at time 5 */
                              "\0\0\0\0\0\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0\0" /* its span */
                              "\0\0\0\0\0\0\0\7\0";
    struct pattern pattern = pattern_of(MATCH_ONE_AT_A_TIME, 12);
    struct mill_match m;
    matcher_init(&m, &pattern, &store);
    assert_true(matcher_open(&m, (struct slice){old, sizeof old - 1}));
    assert_int_equal(matcher_deadline(&m, false), 16);
    matcher_begin_timer(&m, 16);
    assert_true(mill_match_row(&m, 0));
    assert_int_equal(mill_match_record(&m, 0, 0)->num, 42);
    matcher_deinit(&m);
}

static void a_damaged_state_is_refused_or_harmless(void **state)
{
    (void)state;
    struct pattern pattern = pattern_of(MATCH_OVERLAP, 12);
    struct mill_match m;
    OWNED_BUFFER stored = {.max = MIB};
    matcher_init(&m, &pattern, &store);
    for (uint64_t i = 1; i < 7; i++) {
        take(&m, i, i < 4 ? 1 : 6);
    }
    matcher_close(&m, true, &stored);
    for (size_t i = 0; i < stored.size; i++) {
        assert_true(i == 0 || !matcher_open(&m, (struct slice){stored.data, i}));
        for (int bit = 0; bit < 8; bit++) {
            stored.data[i] = (char)(stored.data[i] ^ 1 << bit);
            if (matcher_open(&m, buffer_slice(&stored))) {
                (void)give(&m, 7, 15);
                matcher_own(&m);
            }
            stored.data[i] = (char)(stored.data[i] ^ 1 << bit);
        }
    }
    matcher_deinit(&m);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_do_not_depend_on_what_happens_between_calls),
        cmocka_unit_test(matches_share_the_records_of_a_long_step),
        cmocka_unit_test(rows_do_not_depend_on_parts),
        cmocka_unit_test(a_long_step_is_written_once_and_read_for_its_row),
        cmocka_unit_test(a_record_among_many_bundles_is_found_without_a_list),
        cmocka_unit_test(the_form_without_varints_is_read),
        cmocka_unit_test(a_damaged_state_is_refused_or_harmless),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
