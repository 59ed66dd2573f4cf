/* Goal: an instance opens the cluster's script, whatever its file says. Method: instances one after
 * the other on a mock cluster; none runs an epoch. */
#include <unistd.h>

#include "base/text.h"
#include "command/cluster_instance.h"
#include "kafka_world.h"
#include "run_world.h"

static void open_with(struct run *x, const struct kafka_world *k, const char *topic, bool adopts)
{
    OWNED char *options = text_format("workers = 1, cluster = {brokers = '%s'}", k->brokers.text);
    OWNED char *script =
        text_format("job:kafka{brokers = '%s', topics = '%s'}:print()", k->brokers.text, topic);
    static struct override adopt;
    static const struct overrides overrides = {&adopt, 1};
    run_plan(x, options, script);
    adopt = (struct override){OVERRIDE_ADOPT, x->job->source.path, false};
    x->options.job = (struct job_options){.overrides = adopts ? &overrides : NULL};
    x->options.open_instance = instance_open;
    x->data = x->data != NULL ? x->data : text_path(x->folder, "data");
    assert_int_equal(run_open(x), 0);
}

static void expect(struct run *x, const char *topic, uint64_t round, bool reloads)
{
    assert_string_equal(x->runner.now->job.graph->sources[0].detail, topic);
    assert_int_equal(x->runner.reloads != NULL, reloads);
    while (agreement_vote(x->runner.agreement)->current.round < round) {
        usleep(1000);
        assert_int_equal(agreement_poll(x->runner.agreement, &x->error), 0);
    }
    run_close(x);
}

static void the_control_topic_decides_which_script_opens(void **state)
{
    struct run *x = *state;
    void *world = NULL;
    assert_int_equal(kafka_world_begin(&world), 0);
    const struct kafka_world *k = world;
    mock.topic_create(k->cluster, "tidemill-test-control", 1, 1);
    open_with(x, k, "first", false);
    expect(x, "first", 1, false);
    open_with(x, k, "second", false);
    expect(x, "first", 1, true);
    open_with(x, k, "second", true);
    expect(x, "second", 2, false);
    open_with(x, k, "first", false);
    expect(x, "second", 2, false);
    kafka_world_end(&world);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, run_begin_test, run_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(the_control_topic_decides_which_script_opens),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
