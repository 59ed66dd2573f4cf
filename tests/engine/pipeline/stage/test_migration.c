/* Goal: all states of a stage get another form, some in each epoch; one that cannot be changed
 * stays and holds up no other; what the store says of it is right at each step. Method: a job makes
 * states, then one with another version goes on, epoch by epoch. */
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/text.h"
#include "job_world.h"
#include "pipeline/stage/migration.h"
#include "pipeline/state/keys.h"
#include "pipeline/state/value_version.h"

enum { KEYS = 200, SCRIPT = 7 };

#define PAIRS "values:map_to_pair(function(v) return v, 1 end)"

static const char old_form[] =
    PAIRS ":map_with_state(function(k, v, s) s:update((s:get() or 0) + v)"
          " return s:get() end):to_stdout()";

#define NEW_FORM(migrate)                                                                          \
    PAIRS ":map_with_state(function(k, v, s) local n = s:get() or {0} n[1] = n[1] + v s:update(n)" \
          " return n end, {version = 2, migrate = function(old, k) " migrate " end}):to_stdout()"

static void make_old_states(struct job_world *j)
{
    char text[KEYS * 8];
    size_t size = 0;
    for (int i = 0; i < KEYS; i++) {
        size += (size_t)snprintf(text + size, sizeof text - size, "%c%d", i == 0 ? '[' : ',', i);
    }
    snprintf(text + size, sizeof text - size, "]");
    job_make(j, old_form);
    job_epoch(j, text);
    j->version_before = 1;
    j->migration = (struct stage_migration){.max = 1, .script = SCRIPT};
}

/* How many states of the store have a version. */
static uint32_t count_version(struct job_world *j, uint16_t version)
{
    char from[STATE_KEY_HEADER_BYTES];
    char to[STATE_KEY_HEADER_BYTES];
    store_state_header(from, 1, 0);
    store_state_header(to, 1, KEY_GROUP_COUNT);
    struct store_iterator *i = store_iterate(
        j->store, STORE_STATE, (struct slice){from, sizeof from}, (struct slice){to, sizeof to});
    struct slice key;
    struct slice value;
    uint32_t count = 0;
    while (store_next(i, &key, &value, NULL) == 1) {
        struct slice state = {value.data + 16, value.size - 16};
        count += value_version_take(&state) == version ? 1 : 0;
    }
    store_iterate_end(i);
    return count;
}

static struct migration_progress look(struct job_world *j, uint64_t script)
{
    return migration_read_shards(j->store, 1, 2, script, SHARDS_ALL);
}

static void each_epoch_changes_some_states(void **state)
{
    struct job_world *j = *state;
    make_old_states(j);
    job_make(j, NEW_FORM("return {old}"));
    assert_false(look(j, SCRIPT).is_over);
    uint32_t changed = 0;
    uint32_t percent = 0;
    for (int epochs = 0; !look(j, SCRIPT).is_over; epochs++) {
        assert_true(epochs < KEYS);
        job_epoch(j, "[]");
        assert_string_equal(job_rows(j, 0), "");
        uint32_t now = count_version(j, 2);
        assert_true(now - changed <= SHARD_COUNT);
        assert_true(look(j, SCRIPT).percent >= percent);
        changed = now;
        percent = look(j, SCRIPT).percent;
    }
    assert_int_equal(changed, KEYS);
    assert_int_equal(percent, 100);
    job_epoch(j, "[0,199]");
    assert_string_equal(job_rows(j, 0), "[2]\n[2]\n");
}

static void a_state_that_cannot_be_changed_stays(void **state)
{
    struct job_world *j = *state;
    make_old_states(j);
    job_make(j, NEW_FORM("if k == 5 then error('five', 0) end return {old}"));
    j->migration.max = UINT64_MAX;
    job_epoch(j, "[6]");
    assert_string_equal(job_rows(j, 0), "[2]\n");
    assert_non_null(strstr(job_letters(j), "map_with_state at job.lua:1: five"));
    assert_int_equal(count_version(j, 1), 1);
    assert_true(look(j, SCRIPT).is_over);
    assert_int_equal(look(j, SCRIPT).failed, 1);
}

static void another_script_begins_again_only_after_failures(void **state)
{
    struct job_world *j = *state;
    make_old_states(j);
    j->migration.max = UINT64_MAX;
    job_make(j, NEW_FORM("if k == 5 then error('five', 0) end return {old}"));
    job_epoch(j, "[]");
    assert_false(look(j, SCRIPT + 1).is_over);
    j->migration.script = SCRIPT + 1;
    job_make(j, NEW_FORM("return {old}"));
    job_epoch(j, "[]");
    assert_int_equal(count_version(j, 2), KEYS);
    assert_int_equal(look(j, 0).failed, 0);
    assert_true(look(j, SCRIPT + 2).is_over);
}

static void a_migration_to_another_version_has_not_begun(void **state)
{
    struct job_world *j = *state;
    make_old_states(j);
    j->migration.max = UINT64_MAX;
    job_make(j, NEW_FORM("return {old}"));
    job_epoch(j, "[]");
    assert_true(look(j, SCRIPT).is_over);
    assert_false(migration_read_shards(j->store, 1, 3, SCRIPT, SHARDS_ALL).is_over);
    assert_int_equal(migration_read_shards(j->store, 1, 3, SCRIPT, SHARDS_ALL).percent, 0);
}

/* How many parts of windows have a version. */
static uint32_t count_parts(struct job_world *j, uint16_t version)
{
    char from[DEADLINE_KEY_HEADER_BYTES];
    store_deadline_header(from, 1, 0, 0);
    struct store_iterator *i = store_iterate(
        j->store, STORE_STATE, (struct slice){from, sizeof from}, (struct slice){"", 0});
    struct slice key;
    struct slice value;
    uint32_t count = 0;
    while (store_next(i, &key, &value, NULL) == 1) {
        count += value_version_take(&value) == version ? 1 : 0;
    }
    store_iterate_end(i);
    return count;
}

/* Its key in the store is longer than a key may be. */
static void a_window_of_the_longest_key_changes_its_part(void **state)
{
    struct job_world *j = *state;
    static const char timed[] = "values:event_time(function() return 5 end):map_to_pair(function(v)"
                                " return ('k'):rep(65535), v end):tumbling('10ms')";
    char *number =
        text_format("%s:reduce(function(a, b) return a + b end):values():to_stdout()", timed);
    char *list =
        text_format("%s:reduce(function(a, b) return {a[1] + b} end, {version = 2, migrate ="
                    " function(old) return {old} end}):values():to_stdout()",
                    timed);
    job_make(j, number);
    job_epoch(j, "[3]");
    j->version_before = 1;
    j->migration = (struct stage_migration){.max = UINT64_MAX, .script = SCRIPT};
    job_make(j, list);
    job_epoch(j, "[]");
    assert_true(look(j, SCRIPT).is_over);
    assert_int_equal(count_parts(j, 2), 1);
    j->watermark_ms = WATERMARK_END;
    job_epoch(j, "[4]");
    assert_string_equal(job_rows(j, 0), "[7]\n");
    memory_free(number);
    memory_free(list);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, job_begin_test, job_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(each_epoch_changes_some_states),
        TEST(a_state_that_cannot_be_changed_stays),
        TEST(another_script_begins_again_only_after_failures),
        TEST(a_migration_to_another_version_has_not_begun),
        TEST(a_window_of_the_longest_key_changes_its_part),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
