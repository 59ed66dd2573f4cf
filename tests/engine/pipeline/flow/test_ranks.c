/* Goal: a slot keeps what sorting all its records gives, whatever their order; a table that is full
 * says so. Method: random records with few scores and times; the same sorted. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "pipeline/data/aggregate/ranked.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/flow/ranks.h"
#include "pipeline/flow/shuffle.h"
#include "testing.h"

enum { RECORDS = 300 };

struct record {
    struct mill_rank rank;
    uint32_t i; /* where it is in the block */
};

static int compare(const void *left, const void *right)
{
    const struct record *a = left;
    const struct record *b = right;
    struct ranked x = {.score = a->rank.score, .place = {a->rank.time_ms, 0, 0, a->i}};
    struct ranked y = {.score = b->rank.score, .place = {b->rank.time_ms, 0, 0, b->i}};
    return ranked_compare(&x, &y);
}

static void rank(struct table *t, const struct mill_shuffle *s, uint32_t slot,
                 const struct mill_rank *r, struct slice json)
{
    struct mill_cell value = cell_bytes(MILL_RECORD, json);
    mill_table_rank(&t->shared, slot, r, NULL, s, &value);
}

/* Keep records as a loop does. */
static void keep(struct table *t, const struct mill_shuffle *s, uint32_t slot,
                 const struct record *r)
{
    const struct mill_slot *at = &t->shared.slots[slot];
    char text[40];
    int size = snprintf(text, sizeof text, "{\"i\":%u%*s}", r->i, (int)(r->i % 20), "");
    if (at->kind == MILL_EMPTY || r->rank.score >= at->num) {
        rank(t, s, slot, &r->rank, (struct slice){text, (size_t)size});
    }
}

static double number_in(const struct ranked *rank)
{
    struct mill_cell value = ranked_value(rank);
    assert_int_equal(value.kind, MILL_RECORD);
    return strtod(value.ptr + 5, NULL);
}

/* Whether the slot has the first records of the list, in any order. */
static void assert_kept(const struct table *t, uint32_t slot, const struct record *records)
{
    struct mill_cell cell = table_cell(t, slot);
    struct slice bytes = {cell.ptr, cell.len};
    uint32_t count = 0;
    size_t at = msgpack_array_header(bytes.data, bytes.size, &count);
    assert_int_equal(count, t->best_count);
    double sum = 0;
    double wanted = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct ranked rank;
        assert_true(ranked_next(bytes, &at, &rank));
        sum += number_in(&rank) * number_in(&rank);
        wanted += (double)records[i].i * records[i].i;
    }
    assert_true(sum == wanted);
}

static void try_records(uint32_t max, uint64_t seed)
{
    struct chance chance = {seed};
    struct record records[RECORDS];
    struct table t;
    struct mill_shuffle s;
    table_init(&t, (size_t)1 << 30);
    shuffle_init(&s, "/tmp", (size_t)1 << 30);
    t.best_count = max;
    uint32_t slot = mill_table_string(&t.shared, "a", 1);
    for (uint32_t i = 0; i < RECORDS; i++) {
        double time_ms = (double)chance_below(&chance, 20);
        double score = (double)chance_below(&chance, 20);
        records[i] = (struct record){{score, 0, time_ms, i, 1}, i};
        keep(&t, &s, slot, &records[i]);
    }
    ranks_seal(&t);
    qsort(records, RECORDS, sizeof *records, compare);
    assert_kept(&t, slot, records);
    shuffle_deinit(&s);
    table_deinit(&t);
}

static void a_slot_keeps_what_sorting_gives(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        try_records(1 + (uint32_t)seed, seed);
    }
}

static void a_table_that_outgrows_its_budget_is_full(void **state)
{
    (void)state;
    struct table t;
    struct mill_shuffle s;
    table_init(&t, 100000);
    shuffle_init(&s, "/tmp", (size_t)1 << 30);
    t.best_count = 1;
    uint32_t slot = mill_table_string(&t.shared, "a", 1);
    char *text = memory_zero(60000, 1);
    const struct mill_rank first = {0};
    for (uint32_t i = 0; i < 100; i++) { /* one takes the place of the other */
        rank(&t, &s, slot, &first, (struct slice){text, 1000 + i});
    }
    assert_int_equal(t.shared.full, 0);
    rank(&t, &s, slot, &first, (struct slice){text, 30000});
    rank(&t, &s, slot, &first, (struct slice){text, 60000});
    assert_int_equal(t.shared.full, 1);
    memory_free(text);
    shuffle_deinit(&s);
    table_deinit(&t);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slot_keeps_what_sorting_gives),
        cmocka_unit_test(a_table_that_outgrows_its_budget_is_full),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
