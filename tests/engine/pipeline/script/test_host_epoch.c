/* Goal: an epoch begins clean, whatever the one before left; tables keep to their budget, and what
 * they hold comes out at the end. Method: jobs of a few lines over several epochs. */
#include <stdio.h>
#include <string.h>

#include "job_world.h"

static const char counting[] = "values:map_to_pair(function(v) return v, 1 "
                               "end):reduce_by_key(function(a, b) return a + b end)\n"
                               "   :to_stdout()";

static void two_epochs_begin_clean(void **state)
{
    struct job_world *j = *state;
    job_make(j, counting);
    job_epoch(j, "[\"a\",\"b\",\"a\"]");
    assert_string_equal(job_rows(j, 0), "[\"a\",2]\n[\"b\",1]\n");
    assert_int_equal(j->hosts[0]->counts.records, 3);
    job_epoch(j, "[\"b\"]");
    assert_string_equal(job_rows(j, 0), "[\"b\",1]\n");
    assert_int_equal(j->hosts[0]->counts.records, 1);
    job_epoch(j, "[]");
    assert_string_equal(job_rows(j, 0), "");
    assert_int_equal(j->hosts[0]->counts.operators[1].out, 0);
}

static void an_epoch_that_is_begun_again_has_nothing_of_its_first_run(void **state)
{
    struct job_world *j = *state;
    job_make(j, "values:map(function(v) if v == 'x' then error('bad', 0) end return v end)"
                ":to_stdout()\n"
                "values:map_to_pair(function(v) return 'k', {v} end)"
                ":reduce_by_key(function(a, b) return a end):to_stdout()\n"
                "values:top(2, function(v) return #v end):to_stdout()");
    job_begin(j);
    assert_int_equal(job_values(j, 0, "[\"first\",\"x\",\"run\"]"), 0);
    j->epoch.number--;
    job_begin(j);
    assert_int_equal(job_values(j, 0, "[\"b\"]"), 0);
    assert_int_equal(job_finish(j), 0);
    assert_string_equal(job_rows(j, 0), "\"b\"\n");
    assert_string_equal(job_rows(j, 1), "[\"k\",[\"b\"]]\n");
    assert_string_equal(job_rows(j, 2), "\"b\"\n");
    assert_string_equal(job_dead(j), "");
    assert_int_equal(j->hosts[0]->counts.errors, 0);
}

/* The record that ends the run finds others waiting for the branches behind it. */
static void records_on_their_way_are_forgotten_too(void **state)
{
    struct job_world *j = *state;
    job_make_with(
        j, "on_error = 'fail'",
        "local s = values:map(function(v) if v == 'x' then error('no', 0) end return v end)\n"
        "s:to_stdout()\ns:count():to_stdout()",
        1);
    job_begin(j);
    assert_int_equal(job_values(j, 0, "[\"a\",\"b\",\"x\"]"), MILL_EFAILED);
    job_epoch(j, "[\"c\"]");
    assert_string_equal(job_rows(j, 0), "\"c\"\n");
    assert_string_equal(job_rows(j, 1), "1\n");
}

static void time_is_the_batch_time(void **state)
{
    struct job_world *j = *state;
    job_make(j, "values:map(function(v) return {mill.now(), os.time()} end):to_stdout()");
    job_epoch(j, "[1]");
    assert_string_equal(job_rows(j, 0), "[1000,1]\n");
    job_epoch(j, "[1]");
    assert_string_equal(job_rows(j, 0), "[2000,2]\n");
}

/* A table over its budget goes to disk; the sums are the same. */
static void tables_beyond_their_budget_go_to_disk(void **state)
{
    struct job_world *j = *state;
    job_make_with(
        j, "shuffle_memory = '1MiB'",
        "values:flat_map(function(n, emit) for i = 1, 40000 do emit(n .. '-' .. i % 30000)"
        " end end):count_by_value():values():reduce(mill.sum):to_stdout()",
        1);
    job_begin(j);
    assert_int_equal(job_values(j, 0, "[1,2]"), 0);
    assert_true(j->hosts[0]->stages[0].shuffle.run_count > 0);
    assert_int_equal(job_finish(j), 0);
    assert_string_equal(job_rows(j, 0), "80000\n");
    job_epoch(j, "[1]");
    assert_string_equal(job_rows(j, 0), "40000\n");
}

/* Slots of words and keys are forgotten with the table; caches that kept them would count wrong. */
static void a_table_that_has_outgrown_its_budget_begins_anew(void **state)
{
    struct job_world *j = *state;
    job_make_with(j, "shuffle_memory = '1MiB'",
                  "lines:flat_map(mill.words):map_to_pair(function(w) return w, 1 end)"
                  ":reduce_by_key(mill.sum):to_stdout()",
                  1);
    char *text = memory_alloc(1000000);
    for (int round = 0; round < 3; round++) {
        size_t size = 0;
        for (int i = 0; i < 30000; i++) {
            size += (size_t)sprintf(text + size, "w%d ", i);
        }
        job_begin(j);
        assert_int_equal(job_lines(j, 0, text), 0);
        assert_int_equal(job_lines(j, 0, "w1 w29999 w1"), 0);
        assert_int_equal(job_finish(j), 0);
        const char *rows = job_rows(j, 0);
        assert_non_null(strstr(rows, "[\"w1\",3]\n"));
        assert_non_null(strstr(rows, "[\"w29999\",2]\n"));
        assert_non_null(strstr(rows, "[\"w15000\",1]\n"));
        job_begin(j);
        assert_int_equal(job_lines(j, 0, "w15000 w1"), 0);
        assert_int_equal(job_finish(j), 0);
        rows = job_rows(j, 0);
        assert_non_null(strstr(rows, "[\"w1\",1]\n"));
        assert_int_equal(strlen(rows), strlen("[\"w1\",1]\n[\"w15000\",1]\n"));
    }
    memory_free(text);
}

/* Columns are as long as the highest slot. If the table kept its keys, each record with a high slot
 * would fill the budget, and go to the disk alone. */
static void columns_beyond_their_budget_go_with_the_keys(void **state)
{
    struct job_world *j = *state;
    job_make_with(j, "shuffle_memory = '1MiB'",
                  "local row = {} for i = 1, 50 do row['a' .. i] = mill.last() end "
                  "values:key_by(math.abs):summarize_by_key(row):keys():to_stdout()",
                  1);
    for (int key = 0; key < 600; key++) {
        char json[64];
        snprintf(json, sizeof json, "[%d,%d,%d]", key, key, key);
        job_epoch(j, json);
        assert_in_range(j->hosts[0]->stages[0].shuffle.run_count, 0, 1);
    }
}

static void a_value_that_cannot_be_kept_costs_its_key(void **state)
{
    struct job_world *j = *state;
    job_make(j, "values:map_to_pair(function(v) return v, v == 2 and {f = print} or {v} end)"
                ":reduce_by_key(function(a, b) return a end):to_stdout()");
    job_epoch(j, "[1,2,3]");
    assert_non_null(strstr(job_rows(j, 0), "[1,[1]]\n"));
    assert_non_null(strstr(job_rows(j, 0), "[3,[3]]\n"));
    assert_null(strstr(job_rows(j, 0), "[2,"));
    assert_non_null(strstr(job_dead(j), "\"key\":2"));
    assert_non_null(strstr(job_letters(j), "reduce_by_key at job.lua:1: "));
}

static const char distinct[] =
    "values:key_by(function() return 'k' end):running():distinct():to_stdout()";

static void a_value_of_a_set_is_sent_once(void **state)
{
    struct job_world *j = *state;
    job_make(j, distinct);
    job_epoch(j, "[1,\"a\",3,1]");
    assert_int_equal(j->hosts[0]->stages[0].table.touched_count, 3);
    job_epoch(j, "[1,\"a\",3,4]");
    assert_int_equal(j->hosts[0]->stages[0].table.touched_count, 2); /* the first, and the new */
    assert_string_equal(job_rows(j, 0), "[\"k\",4]\n");
    job_epoch(j, "[3,1]");
    assert_string_equal(job_rows(j, 0), "[\"k\",4]\n");
}

/* Epochs are given up, and a host may get nothing of the next run, not even its beginning. */
static void sets_have_the_values_of_committed_epochs(void **state)
{
    struct job_world *j = *state;
    struct chance c = {33};
    job_make_with(j, "", distinct, 2);
    bool is_in[60] = {false};
    int count = 0;
    for (int run = 0; run < 80; run++) {
        uint32_t v[3] = {chance_below(&c, 60), chance_below(&c, 60), chance_below(&c, 60)};
        char text[32];
        snprintf(text, sizeof text, "[%u,%u,%u]", v[0], v[1], v[2]);
        j->host_count = 1 + chance_below(&c, 2);
        job_begin(j);
        assert_int_equal(job_values(j, j->host_count - 1, text), 0);
        assert_int_equal(job_finish(j), 0);
        if (chance_below(&c, 3) == 0) {
            j->epoch.number--;
            continue;
        }
        job_commit(j);
        for (int i = 0; i < 3; i++) {
            count += !is_in[v[i]];
            is_in[v[i]] = true;
        }
        snprintf(text, sizeof text, "[\"k\",%d]\n", count);
        assert_string_equal(job_rows(j, 0), text);
    }
    j->host_count = 2;
}

/* Let the next epoch begin just after a week has ended. An epoch of the world is a second. */
static void pass_week(struct job_world *j)
{
    const uint64_t week = UINT64_C(7) * 24 * 3600;
    j->epoch.number += week - j->epoch.number % week;
}

static void keys_that_are_gone_are_forgotten_once_a_week(void **state)
{
    struct job_world *j = *state;
    job_make(j, counting);
    const struct table *t = &j->hosts[0]->stages[0].table;
    for (int week = 0; week < 3; week++) {
        job_epoch(j, "[\"a\",\"b\",\"c\"]");
        job_epoch(j, "[\"d\"]");
        assert_int_equal(t->keys.count, 4);
        pass_week(j);
        job_epoch(j, "[\"c\",\"a\",\"c\"]");
        assert_string_equal(job_rows(j, 0), "[\"a\",1]\n[\"c\",2]\n");
        assert_int_equal(t->keys.count, 2);
    }
}

/* @return whether the next epoch begins by freeing a table of 1 MiB that had become old */
static bool frees_old_garbage(struct job_world *j)
{
    struct script_state *lua = &j->hosts[0]->lua;
    lua_createtable(lua->L, MIB / 8, 0);
    lua_gc(lua->L, LUA_GCCOLLECT, 0);
    lua_pop(lua->L, 1);
    size_t before = lua->heap.used;
    job_epoch(j, "[]");
    return lua->heap.used + MIB / 2 < before;
}

static void a_small_heap_is_collected_once_a_week(void **state)
{
    struct job_world *j = *state;
    job_make(j, counting);
    job_epoch(j, "[]");
    assert_false(frees_old_garbage(j));
    pass_week(j);
    assert_true(frees_old_garbage(j));
    assert_false(frees_old_garbage(j));
    lua_createtable(j->hosts[0]->lua.L, 40 * MIB / 8, 0);
    lua_setglobal(j->hosts[0]->lua.L, "large");
    pass_week(j);
    assert_false(frees_old_garbage(j));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, job_begin_test, job_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(two_epochs_begin_clean),
        TEST(an_epoch_that_is_begun_again_has_nothing_of_its_first_run),
        TEST(records_on_their_way_are_forgotten_too),
        TEST(time_is_the_batch_time),
        TEST(tables_beyond_their_budget_go_to_disk),
        TEST(a_table_that_has_outgrown_its_budget_begins_anew),
        TEST(columns_beyond_their_budget_go_with_the_keys),
        TEST(keys_that_are_gone_are_forgotten_once_a_week),
        TEST(a_small_heap_is_collected_once_a_week),
        TEST(a_value_that_cannot_be_kept_costs_its_key),
        TEST(a_value_of_a_set_is_sent_once),
        TEST(sets_have_the_values_of_committed_epochs),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
