/* Goal: a key that gets records in each epoch costs the new ones: the store has few parts of it,
 * and a record is written a few times. Method: one key, an epoch for each record; the store's
 * entries and the bytes of the changes are counted. test_joins.c checks what is given. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "job_world.h"
#include "pipeline/state/keys.h"
#include "store_work.h"

enum { EPOCHS = 256, RECORD = 500 };

static const char script[] =
    "local timed = values:event_time(function(v) return v[1] end)"
    "local all = timed:map_to_pair(function(v) return 1, ('x'):rep(500) end)"
    "all:@JOIN(all:filter(function() return false end), {within = '1h'}):keys():to_stdout()";

struct stored {
    uint32_t parts;
    uint32_t others;
    size_t bytes;
};

static uint32_t count_family(struct job_world *j, enum store_family family, size_t *bytes)
{
    struct slice none = {"", 0};
    struct store_iterator *i = store_iterate(j->store, family, none, none);
    struct slice key;
    struct slice value;
    uint32_t count = 0;
    while (store_next(i, &key, &value, NULL) == 1) {
        count++;
        *bytes += value.size;
    }
    store_iterate_end(i);
    return count;
}

static struct stored count_stored(struct job_world *j)
{
    struct stored n = {0};
    n.parts = count_family(j, STORE_PARTS, &n.bytes);
    n.others = count_family(j, STORE_STATE, &n.bytes);
    return n;
}

static void run_epochs(struct job_world *j, const char *join)
{
    char text[sizeof script + 20];
    const char *at = strstr(script, "@JOIN");
    snprintf(text, sizeof text, "%.*s%s%s", (int)(at - script), script, join, at + 5);
    job_make(j, text);
    size_t written = 0;
    for (int i = 1; i <= EPOCHS; i++) {
        char json[20];
        snprintf(json, sizeof json, "[[%d]]", i);
        j->watermark_ms = i;
        job_begin(j);
        assert_int_equal(job_values(j, 0, json), 0);
        assert_int_equal(job_finish(j), 0);
        written += j->delta.bytes;
        job_commit(j);
        assert_true(count_stored(j).parts <= 10);
    }
    struct stored n = count_stored(j);
    assert_true(n.bytes > (size_t)EPOCHS * RECORD && n.bytes < (size_t)EPOCHS * RECORD * 5 / 4);
    assert_true(written > n.bytes && written < 14 * n.bytes);
    assert_int_equal(n.others, 2);
}

static void a_key_of_many_epochs_has_few_parts(void **state)
{
    run_epochs(*state, "join");
}

static void a_part_goes_when_its_records_have_expired(void **state)
{
    struct job_world *j = *state;
    run_epochs(j, "left_outer_join");
    j->watermark_ms = 3600 * 1000 + EPOCHS / 2;
    job_epoch(j, "[]");
    assert_int_equal(strlen(job_rows(j, 0)), EPOCHS - 2); /* "1\n" for each record up to 127 */
    j->watermark_ms = 3600 * 1000 + EPOCHS + 1;
    job_epoch(j, "[]");
    struct stored n = count_stored(j);
    assert_int_equal(n.parts + n.others, 0);
}

/* Records are [time, side, bytes, key]. Rows are the times of left ones, negative for those that
 * met none. */
static void make_join(struct job_world *j, const char *join, int within_ms)
{
    char text[600];
    snprintf(text, sizeof text,
             "local timed = values:event_time(function(v) return v[1] end)"
             "local function side(n) return timed:filter(function(v) return v[2] == n end)"
             ":map_to_pair(function(v) return v[4] or 1, {v[1], ('x'):rep(v[3])} end) end "
             "side(0):%s(side(1), {within = '%dms'})"
             ":map(function(_, v) return v.right and v.left[1] or -v.left[1] end):to_stdout()",
             join, within_ms);
    job_make(j, text);
}

static const char *run_until(struct job_world *j, int64_t watermark_ms, const char *records)
{
    j->watermark_ms = watermark_ms;
    job_epoch(j, records);
    return job_rows(j, 0);
}

static void kept_records_go_by_the_within_of_a_new_script(void **state)
{
    struct job_world *j = *state;
    make_join(j, "left_outer_join", 100);
    run_until(j, 0, "[[10,0,2000],[100,0,2000],[110,0,1,2],[120,0,1,3]]");
    assert_string_equal(run_until(j, 150, "[]"), "-10\n");
    make_join(j, "left_outer_join", 1000);
    assert_string_equal(run_until(j, 500, "[]"), "");
    assert_string_equal(run_until(j, 600, "[[600,1,1]]"), "100\n");
    assert_string_equal(run_until(j, 600, "[[600,1,1,2]]"), "110\n");
    make_join(j, "left_outer_join", 50);
    assert_string_equal(run_until(j, 700, "[[700,1,1,3]]"), "-120\n");
    assert_string_equal(run_until(j, 5000, "[]"), "");
    struct stored n = count_stored(j);
    assert_int_equal(n.parts + n.others, 0);
}

static void records_that_have_expired_leave_room(void **state)
{
    struct job_world *j = *state;
    make_join(j, "join", 100);
    setenv("TIDEMILL_TEST_JOIN_KEPT_BYTES", "16000000", 1);
    run_until(j, 0, "[[10,0,9000000],[100,0,1]]");
    run_until(j, 150, "[]");
    run_until(j, 150, "[[160,0,9000000]]");
    assert_string_equal(job_letters(j), "");
    run_until(j, 150, "[[170,0,9000000]]");
    assert_non_null(strstr(job_letters(j), "larger than 4 GiB"));
    assert_string_equal(run_until(j, 150, "[[180,1,1]]"), "100\n160\n");
}

static void records_that_expire_in_their_epoch_take_no_room(void **state)
{
    struct job_world *j = *state;
    make_join(j, "join", 100);
    setenv("TIDEMILL_TEST_JOIN_KEPT_BYTES", "16000000", 1);
    run_until(j, 0, "[[10,0,9000000]]");
    assert_string_equal(run_until(j, 500, "[[20,1,9000000],[600,0,9000000]]"), "10\n");
    assert_string_equal(job_letters(j), "");
}

static void a_record_meets_more_records_than_fit_into_memory(void **state)
{
    struct job_world *j = *state;
    make_join(j, "join", 100);
    const char *records =
        "[[1,0,7000000],[2,0,7000000],[3,0,7000000],[4,0,7000000],[50,1,1],[500,0,1],[500,1,1]]";
    assert_string_equal(run_until(j, 1000, records), "1\n2\n3\n4\n500\n");
    assert_string_equal(job_letters(j), "");
}

/* The watermark stays, so that all records are kept. */
static void new_records_read_only_the_parts_that_they_may_meet(void **state)
{
    struct job_world *j = *state;
    size_t work = 0;
    make_join(j, "join", 10);
    j->watermark_ms = 0;
    for (int i = 1; i <= EPOCHS; i++) {
        char json[64];
        char row[16];
        snprintf(json, sizeof json, "[[%d,0,%d],[%d,1,%d]]", 100 * i, RECORD, 100 * i, RECORD);
        snprintf(row, sizeof row, "%d\n", 100 * i);
        work += store_work_of_epoch(j, json);
        assert_string_equal(job_rows(j, 0), row);
    }
    assert_in_range(work, 1, 20 * 2 * EPOCHS * RECORD);
    assert_string_equal(run_until(j, 0, "[[90,1,1],[12810,1,1],[12811,1,1]]"), "100\n12800\n");
}

static uint32_t shard_of_key(int number)
{
    OWNED_BUFFER key = {.max = KIB};
    assert_true(mill_key_number(&key, number));
    return shard_of_group(key_group_of(hash_key(key.data, key.size)));
}

static void remove_second_part(struct job_world *j)
{
    struct slice none = {"", 0};
    struct slice key;
    struct slice value;
    OWNED_BATCH *batch = store_batch_create();
    struct store_iterator *i = store_iterate(j->store, STORE_PARTS, none, none);
    assert_int_equal(store_next(i, &key, &value, NULL), 1);
    assert_int_equal(store_next(i, &key, &value, NULL), 1);
    store_batch_remove(batch, STORE_PARTS, key);
    store_iterate_end(i);
    assert_int_equal(store_write(j->store, batch, false, NULL), 0);
}

/* Parts are in memory until their pairs are given. So the first pair must be given before the
 * second key is read; here the key's part is missing, which stops the epoch at this point. */
static void the_parts_of_many_keys_are_not_in_memory_together(void **state)
{
    struct job_world *j = *state;
    char json[64];
    int other = 2;
    while (shard_of_key(other) != shard_of_key(1)) {
        other++;
    }
    make_join(j, "join", 100);
    snprintf(json, sizeof json, "[[10,0,9000000],[10,0,9000000,%d]]", other);
    run_until(j, 0, json);
    remove_second_part(j);
    snprintf(json, sizeof json, "[[20,1,1],[20,1,1,%d]]", other);
    job_begin(j);
    assert_int_equal(job_values(j, 0, json), 0);
    assert_int_equal(job_finish(j), MILL_ECORRUPT);
    assert_string_equal(job_rows(j, 0), "10\n");
}

static void a_paged_key_goes_by_a_new_within_too(void **state)
{
    setenv("TIDEMILL_TEST_JOIN_BYTES", "1000", 1);
    kept_records_go_by_the_within_of_a_new_script(state);
}

static int end(void **state)
{
    unsetenv("TIDEMILL_TEST_JOIN_BYTES");
    unsetenv("TIDEMILL_TEST_JOIN_KEPT_BYTES");
    return job_end_test(state);
}

TEST_SUITE()
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, job_begin_test, end)
    const struct CMUnitTest tests[] = {
        TEST(a_key_of_many_epochs_has_few_parts),
        TEST(a_part_goes_when_its_records_have_expired),
        TEST(kept_records_go_by_the_within_of_a_new_script),
        TEST(a_paged_key_goes_by_a_new_within_too),
        TEST(records_that_have_expired_leave_room),
        TEST(records_that_expire_in_their_epoch_take_no_room),
        TEST(a_record_meets_more_records_than_fit_into_memory),
        TEST(new_records_read_only_the_parts_that_they_may_meet),
        TEST(the_parts_of_many_keys_are_not_in_memory_together),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
