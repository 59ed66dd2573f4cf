/* Goal: each held record is released once, in the epoch in which the watermark passes it, also if
 * the watermark goes back; and it is written about once. Method: in_time_order over random times,
 * against a plain array; the bytes of the changes are counted. */
#include <stdlib.h>

#include "job_world.h"
#include "pipeline/stage/held.h"

enum { HELD_EPOCHS = 200, HELD_EACH = 60, HELD_STEP_MS = 1000 };

struct held_world {
    struct job_world *j;
    struct chance chance;
    int64_t times[HELD_EPOCHS * HELD_EACH]; /* of the records that are held */
    uint32_t count;
    size_t written; /* bytes of changes */
};

static int count_held_record(void *context, const struct held_record *record, struct error *e)
{
    (void)record;
    (void)e;
    ++*(uint32_t *)context;
    return 0;
}

static void expect_released(struct held_world *w)
{
    struct job_world *j = w->j;
    uint32_t count = w->count;
    int64_t sum = 0;
    w->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        sum += w->times[i] < j->watermark_ms ? w->times[i] : 0;
        w->times[w->count] = w->times[i];
        w->count += w->times[i] >= j->watermark_ms;
    }
    char *row = NULL;
    for (const char *at = job_rows(j, 0); *at != 0; at = row + 1) {
        sum -= strtoll(at, &row, 10);
    }
    assert_int_equal(sum, 0);
}

static void run_held_epoch(struct held_world *w, uint32_t disorder_ms)
{
    struct job_world *j = w->j;
    OWNED_BUFFER json = {.max = MIB};
    for (uint32_t i = 0; i < HELD_EACH; i++) {
        int64_t time_ms = j->watermark_ms + chance_below(&w->chance, disorder_ms);
        w->times[w->count++] = time_ms;
        assert_int_equal(buffer_printf(&json, "%c%lld", i == 0 ? '[' : ',', (long long)time_ms), 0);
    }
    assert_int_equal(buffer_append(&json, "]", 2), 0);
    j->watermark_ms += HELD_STEP_MS;
    job_begin(j);
    assert_int_equal(job_values(j, 0, json.data), 0);
    assert_int_equal(job_finish(j), 0);
    for (uint32_t shard = 0; shard < SHARD_COUNT; shard++) {
        w->written += store_batch_bytes(delta_batch(&j->delta, 0, shard));
    }
    expect_released(w);
    job_commit(j);
    struct state_place at = {j->store, .operator_number = 1};
    uint32_t visited = 0;
    for (at.shard = 0; at.shard < SHARD_COUNT; at.shard++) {
        assert_int_equal(held_each(&at, count_held_record, &visited, NULL), 0);
    }
    assert_int_equal(visited, w->count);
    assert_int_equal(held_count(&at).records, w->count);
    assert_int_equal(held_count(&at).bytes > 0, w->count > 0);
}

static struct held_world *open_held_world(struct job_world *j)
{
    struct held_world *w = memory_zero(1, sizeof *w);
    w->j = j;
    w->chance = (struct chance){1};
    job_make(j, "values:event_time(function(t) return t end)"
                ":map_to_pair(function(t) return 1, t end):in_time_order():values():to_stdout()");
    j->before_ms = j->watermark_ms = 1000000;
    return w;
}

static void a_record_is_written_once(void **state)
{
    OWNED struct held_world *w = open_held_world(*state);
    for (uint32_t i = 0; i < HELD_EPOCHS; i++) {
        run_held_epoch(w, 20 * HELD_STEP_MS);
    }
    struct stage_held held = held_count(&(struct state_place){w->j->store, .operator_number = 1});
    assert_true(w->written < 3 * HELD_EPOCHS * HELD_EACH * (held.bytes / held.records) / 2);
}

static void records_come_once_whatever_the_watermark_does(void **state)
{
    OWNED struct held_world *w = open_held_world(*state);
    for (uint32_t i = 0; i < HELD_EPOCHS; i++) {
        if (chance_below(&w->chance, 10) == 0) {
            w->j->watermark_ms -= chance_below(&w->chance, 8 * HELD_STEP_MS);
            w->j->before_ms = w->j->watermark_ms;
        }
        run_held_epoch(w, (i % 3 == 0 ? 100 : 10) * HELD_STEP_MS);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_record_is_written_once, job_begin_test, job_end_test),
        cmocka_unit_test_setup_teardown(records_come_once_whatever_the_watermark_does,
                                        job_begin_test, job_end_test),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
