/* Goal: a key keeps its value, is marked no later than its deadline, and leaves nothing behind,
 * whichever way the type has stored it. Method: random small and large epochs on a store in memory,
 * against plain arrays. */
#include "job_world.h"
#include "pipeline/stage/types/state_values.h"

enum { VALUE_KEYS = 300, VALUE_EPOCHS = 150, LARGE_EPOCH = 1000000 };

struct value_world {
    struct job_world *j;
    const struct value_type *type;
    struct chance chance;
    char keys[VALUE_KEYS][5];
    uint8_t values[VALUE_KEYS]; /* 0: the key has none */
    uint64_t deadlines[VALUE_KEYS];
    uint32_t sliced; /* how often a key was found in a slice */
};

/* The keys are of shard 0, and end with their index. */
static void choose_value_keys(struct value_world *w)
{
    for (uint16_t i = 0; i < VALUE_KEYS; i++) {
        w->keys[i][0] = ' ';
        bytes_put_u16(w->keys[i] + 3, i);
        for (uint16_t salt = 0; salt == 0 || key_group_of(hash_key(w->keys[i], 5)) >= 256; salt++) {
            bytes_put_u16(w->keys[i] + 1, salt);
        }
    }
}

static void visit_key(struct value_world *w, struct state_values *v, uint32_t i, bool is_marked)
{
    struct slice key = {w->keys[i], sizeof w->keys[i]};
    bool is_due = w->values[i] != 0 && w->deadlines[i] < v->due_ms;
    struct stored_value old;
    assert_int_equal(state_values_get(v, key, &old, NULL), 0);
    assert_int_equal(old.exists ? (uint8_t)old.bytes.data[0] : 0, w->values[i]);
    assert_true(!is_due || is_marked || (w->type->goes_unseen && old.is_in_slice));
    w->sliced += old.is_in_slice;
    bool is_touched = v->due_ms != UINT64_MAX && chance_below(&w->chance, 10) == 0;
    if (is_touched && chance_below(&w->chance, 4) > 0) {
        uint32_t wait_ms = chance_below(&w->chance, 20000);
        w->values[i] = (uint8_t)(1 + chance_below(&w->chance, 255));
        w->deadlines[i] = wait_ms % 10 == 0 ? NO_DEADLINE : v->due_ms + wait_ms;
    } else if (is_touched || is_due || v->due_ms == UINT64_MAX) {
        w->values[i] = 0;
        if (is_touched || is_marked || !old.is_in_slice) {
            state_values_remove(v, key, &old);
        }
        return;
    } else if (!is_marked || !old.exists || !state_values_must_put(v, &old, w->deadlines[i])) {
        return;
    }
    char bytes[1 + sizeof(uint64_t)] = {(char)w->values[i]};
    state_values_put(v, key, &old, &(struct buffer){bytes, .size = sizeof bytes}, w->deadlines[i]);
}

static void run_value_epoch(struct value_world *w, uint64_t due_ms)
{
    struct job_world *j = w->j;
    struct mill_shuffle records = {.count = chance_below(&w->chance, 2) * LARGE_EPOCH};
    struct stage_task task = {.operator_number = 1,
                              .store = j->store,
                              .delta = &j->delta,
                              .shuffles = (struct mill_shuffle *[]){&records},
                              .worker_count = 1};
    struct stage_chunk c = {.h = j->hosts[0], .task = &task, .stage = &j->graph.stages[0]};
    struct state_values v;
    bool is_marked[VALUE_KEYS] = {false};
    bool has_due = false;
    for (uint32_t i = 0; i < VALUE_KEYS; i++) {
        has_due = has_due || (w->values[i] != 0 && w->deadlines[i] < due_ms);
    }
    assert_true(!has_due || state_values_are_due(&task, w->type, due_ms, NULL));
    job_begin(j);
    state_values_init(&v, &c, w->type, 1);
    assert_int_equal(state_values_begin(&v, due_ms, NULL, NULL), 0);
    for (uint32_t shard = 0; shard < SHARD_COUNT; shard++) {
        for (uint32_t i = 0; i < v.marks.lanes[shard].count; i++) {
            is_marked[bytes_get_u16(v.marks.lanes[shard].entries[i]->key + 3)] = true;
        }
    }
    for (uint32_t i = 0; i < VALUE_KEYS; i++) {
        visit_key(w, &v, i, is_marked[i]);
    }
    assert_int_equal(state_values_end(&v, NULL), 0);
    state_values_deinit(&v);
    job_commit(j);
}

static void try_value_type(struct job_world *j, const struct value_type *type)
{
    struct value_world w = {j, type, .chance = {1}};
    struct slice all = {"", 0};
    uint64_t due_ms = 0;
    choose_value_keys(&w);
    for (uint32_t i = 0; i < VALUE_EPOCHS; i++) {
        due_ms += 1 + chance_below(&w.chance, 1000);
        run_value_epoch(&w, due_ms);
    }
    assert_int_equal(w.sliced > 0, !type->keys_recur);
    run_value_epoch(&w, UINT64_MAX);
    assert_int_equal(store_has_any(j->store, STORE_STATE, all, all, NULL), 0);
    assert_int_equal(store_has_any(j->store, STORE_PARTS, all, all, NULL), 0);
}

static void values_follow_their_deadlines(void **state)
{
    job_make(*state,
             "values:map_to_pair(function(v) return v, 1 end):running():count():to_stdout()");
    try_value_type(*state, &(struct value_type){.indexed_at = 1});
    try_value_type(*state, &(struct value_type){.indexed_at = 1, .keys_recur = true});
    try_value_type(*state,
                   &(struct value_type){.indexed_at = 1, .goes_unseen = true, .has_panes = true});
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(values_follow_their_deadlines, job_begin_test,
                                        job_end_test),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
