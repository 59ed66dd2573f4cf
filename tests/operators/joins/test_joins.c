/* Goal: whatever the batches, a join gives each pair once, and an outer one each record that met
 * none; what expires in its epoch is not stored, and nothing is left at the end. Method: random
 * records, epoch by epoch, with a watermark that goes along, against a look at all pairs. The
 * values are of all sizes, so that keys have parts. Large epochs use the index, and run in slices
 * if one key has all their records. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "job_world.h"
#include "pipeline/state/keys.h"

enum { RECORDS = 240, FEW = 12, MANY = 120, KEYS = 3, LATE = 15, LARGE = 200000 };

#define STREAMS                                                                                    \
    "local timed = values:event_time(function(v) return v[3] end)"                                 \
    "local function side(n) return timed:filter(function(v) return v[1] == n end)"                 \
    " :map_to_pair(function(v) return v[2], {v[4], ('x'):rep(v[4] * 37 %% 600 + %d), v[3]} end) "  \
    "end "
#define SHOW                                                                                       \
    ":map(function(k, v)"                                                                          \
    " return (v.left and v.left[1] or 0) .. '-' .. (v.right and v.right[1] or 0) end):to_stdout()"

struct event {
    uint32_t side;
    uint32_t key;
    int time;
};

static uint32_t count_stored(struct job_world *j)
{
    struct slice none = {"", 0};
    struct slice key;
    struct slice value;
    uint32_t count = 0;
    for (enum store_family f = STORE_STATE; f <= STORE_PARTS; f++) {
        struct store_iterator *i = store_iterate(j->store, f, none, none);
        while (store_next(i, &key, &value, NULL) == 1) {
            count++;
        }
        store_iterate_end(i);
    }
    return count;
}

/* Count the rows "left-right", by number. */
static void note_rows(const char *rows, uint8_t (*came)[RECORDS + 1])
{
    while (*rows != '\0') {
        char *end = NULL;
        unsigned long left = strtoul(rows + 1, &end, 10);
        unsigned long right = strtoul(end + 1, &end, 10);
        assert_true(left <= RECORDS && right <= RECORDS);
        came[left][right]++;
        rows = end + 2;
    }
}

static void run_all(struct job_world *j, const struct event *events, uint32_t each,
                    uint8_t (*came)[RECORDS + 1])
{
    for (uint32_t from = 0; from < RECORDS; from += each) {
        char json[MANY * 60] = "[";
        size_t size = 1;
        for (uint32_t i = from; i < from + each; i++) {
            size += (size_t)snprintf(json + size, sizeof json - size, "%s[%u,%u,%d,%u]",
                                     i > from ? "," : "", events[i].side, events[i].key,
                                     events[i].time, i + 1);
        }
        snprintf(json + size, sizeof json - size, "]");
        j->watermark_ms = events[from + each - 1].time - 2 * LATE;
        job_epoch(j, json);
        note_rows(job_rows(j, 0), came);
    }
    j->watermark_ms = WATERMARK_END;
    job_epoch(j, "[]");
    note_rows(job_rows(j, 0), came);
    assert_string_equal(job_letters(j), "");
    assert_int_equal(count_stored(j), 0);
}

static void make_events(struct event *events, uint64_t seed, uint32_t keys)
{
    struct chance chance = {seed};
    for (uint32_t i = 0; i < RECORDS; i++) {
        events[i] = (struct event){chance_below(&chance, 2), chance_below(&chance, keys),
                                   100 + (int)(3 * i) - (int)chance_below(&chance, LATE)};
    }
}

/* @param within  the least and the most by which the right record is later */
static bool are_near(const struct event *l, const struct event *r, const int within[2])
{
    bool is_pair = l->side == 0 && r->side == 1 && l->key == r->key;
    int ahead = r->time - l->time;
    return is_pair && ahead >= within[0] && ahead <= within[1];
}

static void compare(struct job_world *j, const char *join, const int within[2], const bool keeps[2])
{
    char script[1000];
    struct event events[RECORDS];
    for (uint64_t seed = 1; seed <= 2 * rounds(3) + 1; seed++) {
        bool is_large = seed > 2 * rounds(3);
        snprintf(script, sizeof script, STREAMS "side(0):%s" SHOW, is_large ? LARGE : 0, join);
        uint8_t(*came)[RECORDS + 1] = memory_zero(RECORDS + 1, sizeof *came);
        bool has_met[RECORDS] = {false};
        make_events(events, seed, is_large ? 1 : KEYS);
        if (!is_large && seed % 2 == 0) {
            setenv("TIDEMILL_TEST_JOIN_BYTES", "1500", 1); /* most keys are paged */
        }
        job_make(j, script);
        j->before_ms = j->watermark_ms = WATERMARK_NONE;
        run_all(j, events, seed <= rounds(3) ? FEW : MANY, came);
        unsetenv("TIDEMILL_TEST_JOIN_BYTES");
        for (uint32_t l = 0; l < RECORDS; l++) {
            for (uint32_t r = 0; r < RECORDS; r++) {
                bool is_pair = are_near(&events[l], &events[r], within);
                assert_int_equal(came[l + 1][r + 1], is_pair);
                has_met[l] = has_met[l] || is_pair;
                has_met[r] = has_met[r] || is_pair;
            }
        }
        for (uint32_t i = 0; i < RECORDS; i++) {
            bool is_lonely = !has_met[i] && keeps[events[i].side];
            uint8_t alone = events[i].side == 0 ? came[i + 1][0] : came[0][i + 1];
            assert_int_equal(alone, is_lonely);
        }
        memory_free(came);
    }
}

static void an_inner_join_gives_each_pair_once(void **state)
{
    compare(*state, "join(side(1), {within = '30ms'})", (int[]){-30, 30}, (bool[]){false, false});
}

static void a_join_until_a_time_does_too(void **state)
{
    compare(*state,
            "join(side(1), {within = 'forever', until_time = function(v) return v[3] + 40 end})",
            (int[]){0, 40}, (bool[]){false, false});
}

static void an_outer_join_gives_what_met_none(void **state)
{
    compare(*state, "left_outer_join(side(1), {within = '20ms'})", (int[]){-20, 20},
            (bool[]){true, false});
    compare(*state, "full_outer_join(side(1), {within = '7ms'})", (int[]){-7, 7},
            (bool[]){true, true});
}

static void the_sides_may_have_different_lives(void **state)
{
    compare(*state, "join(side(1), {within = {'0s', '30ms'}})", (int[]){0, 30},
            (bool[]){false, false});
    compare(*state, "full_outer_join(side(1), {within = {'-40ms', '-15ms'}})", (int[]){-40, -15},
            (bool[]){true, true});
}

static void the_side_with_the_shorter_life_leaves_the_store_first(void **state)
{
    struct job_world *j = *state;
    char script[1000];
    snprintf(script, sizeof script, STREAMS "side(0):join(side(1), {within = {'0s', '1d'}})" SHOW,
             0);
    job_make(j, script);
    j->watermark_ms = 30;
    job_epoch(j, "[[1,1,30,1]]");
    assert_int_not_equal(count_stored(j), 0);
    j->watermark_ms = 5 * 60 * 1000;
    job_epoch(j, "[]");
    assert_int_equal(count_stored(j), 0);
}

static void what_expires_in_its_epoch_is_not_stored(void **state)
{
    struct job_world *j = *state;
    char script[1000];
    snprintf(script, sizeof script, STREAMS "side(0):join(side(1), {within = '10ms'})" SHOW, 0);
    job_make(j, script);
    j->watermark_ms = 30;
    job_epoch(j, "[[0,1,5,1],[1,1,6,2]]");
    assert_string_equal(job_rows(j, 0), "\"1-2\"\n");
    assert_int_equal(count_stored(j), 0);
    j->watermark_ms = 40;
    job_epoch(j, "[[0,1,45,1],[1,2,45,2]]");
    assert_int_equal(count_stored(j), 2 + 2); /* keys of two shards, and when to look at them */
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_inner_join_gives_each_pair_once, job_begin_test,
                                        job_end_test),
        cmocka_unit_test_setup_teardown(a_join_until_a_time_does_too, job_begin_test, job_end_test),
        cmocka_unit_test_setup_teardown(an_outer_join_gives_what_met_none, job_begin_test,
                                        job_end_test),
        cmocka_unit_test_setup_teardown(the_sides_may_have_different_lives, job_begin_test,
                                        job_end_test),
        cmocka_unit_test_setup_teardown(the_side_with_the_shorter_life_leaves_the_store_first,
                                        job_begin_test, job_end_test),
        cmocka_unit_test_setup_teardown(what_expires_in_its_epoch_is_not_stored, job_begin_test,
                                        job_end_test),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
