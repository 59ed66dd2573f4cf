/* Goal: a start on an existing directory compares the script with the store: what goes on, what is
 * refused and with which words, and which decisions mend it; comparing alone changes nothing.
 * Method: jobs in real directories, started again with another script or path. */
#include <string.h>

#include "base/hash.h"
#include "base/text.h"
#include "job/start/compare.h"
#include "job/start/start.h"
#include "job/start/versions.h"
#include "run_world.h"

static const char counting[] = "values:map_to_pair(function(v) return v, 1 end)"
                               ":update_state_by_key(function(vs, s) return (s or 0) + #vs end)"
                               ":to_files('FOLDER/out')";

static void plan(struct run *x, const char *script)
{
    run_plan(x, "", script);
    run_queue(x, "[1,2]");
    run_queue(x, "[2]");
}

static void run(struct run *x, const char *script)
{
    plan(x, script);
    if (run_once(x) != 0) {
        fail_msg("%s", x->error.message);
    }
}

static void refused(struct run *x, const char *script, const char *what)
{
    plan(x, script);
    assert_int_equal(run_once(x), MILL_EREFUSED);
    if (strstr(x->error.message, what) == NULL) {
        assert_string_equal(x->error.message, what);
    }
}

static void the_same_script_has_nothing_new(void **state)
{
    struct run *x = *state;
    run(x, counting);
    assert_int_equal(x->epochs, 2);
    run(x, counting);
    assert_int_equal(x->epochs, 0);
}

static void set_input(struct run *x, const char *value)
{
    named_texts_add(&x->job->source.args, "input", NULL, (struct slice){value, strlen(value)});
}

static void expect_input(struct run *x, const char *value)
{
    struct source_text stored;
    char *data = memory_text(run_path(x, "data"));
    assert_int_equal(versions_read_stored(data, 1, &stored, &x->error), 0);
    assert_int_equal(stored.args.count, 1);
    assert_string_equal(stored.args.items[0].text, value);
    assert_int_equal(stored.first_epoch, 1);
    source_text_deinit(&stored);
    assert_int_equal(versions_read_stored(data, 2, &stored, &x->error), MILL_EINVAL);
    memory_free(data);
}

/* --set is not the text: no epoch is made for it, and nothing is on probation. */
static void other_values_come_with_the_next_epoch(void **state)
{
    struct run *x = *state;
    plan(x, counting);
    set_input(x, "a");
    assert_int_equal(run_once(x), 0);
    expect_input(x, "a");
    plan(x, counting);
    set_input(x, "b");
    assert_int_equal(run_once(x), 0);
    assert_int_equal(x->epochs, 0);
    expect_input(x, "a");
    plan(x, counting);
    run_queue(x, "[3]");
    set_input(x, "b");
    assert_int_equal(run_once(x), 0);
    assert_int_equal(x->epochs, 1);
    expect_input(x, "b");
}

static void another_script_s_directory_is_refused(void **state)
{
    struct run *x = *state;
    run(x, counting);
    plan(x, "values:to_stdout()");
    source_text_deinit(&x->job->source);
    source_text_init(&x->job->source, "other.lua", "/elsewhere/other.lua",
                     (struct slice){"return 1", 8});
    assert_int_equal(run_once(x), MILL_EREFUSED);
    assert_non_null(strstr(x->error.message, "belongs to the script job.lua, and"));
    assert_non_null(strstr(x->error.message, "tidemill run other.lua --adopt other.lua"));
}

/* The path changed, the text is one that the store knows. */
static void a_script_may_move(void **state)
{
    struct run *x = *state;
    run(x, counting);
    plan(x, counting);
    char *canonical = x->job->source.canonical;
    x->job->source.canonical = memory_text("/moved/job.lua");
    memory_free(canonical);
    assert_int_equal(run_once(x), 0);
    plan(x, counting);
    canonical = x->job->source.canonical;
    x->job->source.canonical = memory_text("/moved/job.lua");
    memory_free(canonical);
    assert_int_equal(run_once(x), 0);
}

static void state_that_is_gone_is_refused(void **state)
{
    struct run *x = *state;
    run(x, counting);
    refused(x, "values:count():to_files('FOLDER/out')",
            "the state of \"update_state_by_key\" (update_state_by_key at job.lua:1)");
    run(x, counting);
}

static void a_changed_script_keeps_its_state(void **state)
{
    struct run *x = *state;
    run(x, counting);
    run_plan(x, "",
             "values:map_to_pair(function(v) return v, 1 end)"
             ":update_state_by_key(function(vs, s) return (s or 0) + 10 * #vs end)"
             ":to_stdout()");
    run_queue(x, "[1,2]");
    run_queue(x, "[2]");
    run_queue(x, "[2]");
    assert_int_equal(run_once(x), 0);
    assert_non_null(strstr(x->out, "[1,1]\n"));
    assert_non_null(strstr(x->out, "[2,12]\n"));
}

static void a_state_starts_with_what_the_script_gives(void **state)
{
    struct run *x = *state;
    char key[] = "\x20"
                 "b";
    char value[] = "\x05";
    const char *script = "values:map_to_pair(function(v) return 'a', v end)"
                         ":update_state_by_key(function(vs, s) return (s or 0) + #vs end)"
                         ":to_stdout()";
    plan(x, script);
    x->initial = (struct stage_initial){
        .key = key, .key_size = 2, .key_group = 0, .value = value, .value_size = 1};
    x->initial.key_group = (uint16_t)key_group_of(hash_key(key, 2));
    assert_int_equal(run_once(x), 0);
    assert_non_null(strstr(x->out, "[\"b\",5]\n"));
    assert_non_null(strstr(x->out, "[\"a\",2]\n"));
    run_plan(x, "", script);
    run_queue(x, "[1,2]");
    run_queue(x, "[2]");
    run_queue(x, "[3]");
    value[0] = 0x09;
    assert_int_equal(run_once(x), 0);
    assert_non_null(strstr(x->out, "[\"b\",5]\n"));
    assert_non_null(strstr(x->out, "[\"a\",4]\n"));
}

/* --- decisions --- */

static const char showing[] = "values:map_to_pair(function(v) return v, 1 end)"
                              ":update_state_by_key(function(vs, s) return (s or 0) + #vs end)"
                              ":to_stdout()";

/* A start with one decision. @return as run_once */
static int decide(struct run *x, const char *script, enum override_kind kind, const char *name)
{
    struct override item = {kind, name, false};
    struct overrides list = {&item, 1};
    run_plan(x, "", script);
    run_queue(x, "[1,2]");
    run_queue(x, "[2]");
    x->options.job.overrides = name == NULL ? NULL : &list;
    int rc = run_once(x);
    x->options.job.overrides = NULL;
    return rc != 0 ? rc : name != NULL && !item.is_taken;
}

static void a_dropped_state_is_gone_at_the_first_commit(void **state)
{
    struct run *x = *state;
    run(x, showing);
    refused(x, "values:to_stdout()", "--drop-state update_state_by_key");
    assert_int_equal(decide(x, "values:to_stdout()", OVERRIDE_DROP_STATE, "update_state_by_key"),
                     0);
    assert_int_equal(x->epochs, 1); /* nothing is new but this */
    run(x, "values:to_stdout()");
    assert_int_equal(x->epochs, 0);
    run(x, showing);
    run_queue(x, "[2]");
    assert_int_equal(run_once(x), 0);
    assert_string_equal(x->out, "[2,1]\n");
}

static void what_is_not_there_cannot_be_dropped(void **state)
{
    struct run *x = *state;
    run(x, showing);
    assert_int_equal(decide(x, showing, OVERRIDE_DROP_STATE, "totals"), MILL_EINVAL);
    assert_non_null(strstr(x->error.message, "choose from: update_state_by_key"));
    assert_int_equal(decide(x, showing, OVERRIDE_ADOPT, "elsewhere"), MILL_EINVAL);
    assert_non_null(strstr(x->error.message, "choose from: job.lua"));
    assert_int_equal(decide(x, showing, OVERRIDE_REREAD, "in/a"), MILL_EINVAL);
}

static void what_is_not_refused_is_left_alone(void **state)
{
    struct run *x = *state;
    run(x, showing);
    assert_int_equal(decide(x, showing, OVERRIDE_DROP_STATE, "update_state_by_key"), 1);
    assert_int_equal(decide(x, showing, OVERRIDE_ADOPT, "job.lua"), 1);
    assert_int_equal(x->epochs, 0);
}

/* Everything in META and STATE, one after the other. */
static uint64_t hash_store(struct store *store)
{
    struct slice none = {"", 0};
    struct slice key;
    struct slice value;
    uint64_t hashes[2] = {0};
    for (int f = STORE_META; f <= STORE_STATE; f++) {
        struct store_iterator *i = store_iterate(store, (enum store_family)f, none, none);
        while (store_next(i, &key, &value, NULL) == 1) {
            hashes[0] += hash_bytes(key.data, key.size) ^ hash_bytes(value.data, value.size);
            hashes[1]++;
        }
        store_iterate_end(i);
    }
    return hash_bytes(hashes, sizeof hashes);
}

/* As a reload does, before it takes the new script. */
static void a_script_is_compared_while_another_runs(void **state)
{
    struct run *x = *state;
    void *world = NULL;
    job_begin_test(&world);
    struct job_world *other = world;
    plan(x, counting);
    assert_int_equal(run_open(x), 0);
    assert_int_equal(run_step(x), 0);
    uint64_t before = hash_store(x->runner.data.store);
    assert_int_equal(job_plan(other, "", "values:count():to_stdout()"), 0);
    struct override item = {OVERRIDE_DROP_STATE, "update_state_by_key", false};
    struct overrides list = {&item, 1};
    struct job_options options = {.source = &other->source, .graph = &other->graph};
    struct job job;
    job_init(&job, &x->runner.data, &options);
    assert_int_equal(compare_with_store(&job, &x->error), MILL_EREFUSED);
    assert_non_null(strstr(x->error.message, "--drop-state update_state_by_key"));
    job_close(&job);
    options.overrides = &list;
    for (int i = 0; i < 2; i++) { /* the decision holds when the start is tried again */
        job_init(&job, &x->runner.data, &options);
        assert_int_equal(compare_with_store(&job, &x->error), 0);
        assert_true(job.changes.dropped_count == 1 && job.changes.has_graph);
        assert_true(identity_find(&job.identities, IDENTITY_OUTPUT, 0)->is_new);
        assert_false(identity_find(&job.identities, IDENTITY_SOURCE, 0)->is_new);
        job_close(&job);
    }
    assert_true(hash_store(x->runner.data.store) == before);
    assert_int_equal(run_step(x), 0); /* the first goes on */
    assert_string_equal(x->rows[0], "[1,1]\n[2,2]\n");
    job_end_test(&world);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, run_begin_test, run_end_test)

/* The same as named("total", {was = "update_state_by_key"}) in the script. */
static void a_new_name_can_be_given_on_the_command_line(void **state)
{
    struct run *x = *state;
    static const char named[] = "values:filter(function(v) return v > 0 end)"
                                ":map_to_pair(function(v) return v, 1 end)"
                                ":update_state_by_key(function(vs, s) return (s or 0) + #vs end)"
                                ":named('total'):map(function(k, v) return {k, v} end)"
                                ":to_files('FOLDER/other')";
    struct override was = {OVERRIDE_WAS, "total=update_state_by_key", false};
    struct overrides overrides = {&was, 1};
    run(x, counting);
    refused(x, named, "update_state_by_key");
    x->options.job.overrides = &overrides;
    run(x, named);
    assert_true(was.is_taken);
    was = (struct override){OVERRIDE_WAS, "nobody=total", false};
    plan(x, named);
    assert_int_equal(run_once(x), MILL_EINVAL);
    assert_non_null(strstr(x->error.message, "there is no such"));
    x->options.job.overrides = NULL;
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(the_same_script_has_nothing_new),
        TEST(other_values_come_with_the_next_epoch),
        TEST(another_script_s_directory_is_refused),
        TEST(a_script_may_move),
        TEST(state_that_is_gone_is_refused),
        TEST(a_changed_script_keeps_its_state),
        TEST(a_state_starts_with_what_the_script_gives),
        TEST(a_dropped_state_is_gone_at_the_first_commit),
        TEST(what_is_not_there_cannot_be_dropped),
        TEST(what_is_not_refused_is_left_alone),
        TEST(a_script_is_compared_while_another_runs),
        TEST(a_new_name_can_be_given_on_the_command_line),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
