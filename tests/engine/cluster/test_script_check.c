/* Goal: what would end a cluster after the vote is refused before it. Method: scripts one after the
 * other on one store, and a mock cluster. */
#include "cluster/changelogs.h"
#include "cluster/script_check.h"
#include "exchange_world.h"

static const struct job *open_job(struct exchange_world *w, const char *steps)
{
    w->share.prefix = "c";
    w->share.is_stopped = &w->kafka->is_stopped;
    exchange_world_open(w, steps);
    return w->epochs->driver.job;
}

static void records_for_a_lost_stage_must_not_lead_to_a_kept_output(void **state)
{
    const struct job *job = open_job(*state, "messages:count_by_value():to_stdout()");
    static const struct graph no_stages;
    assert_true(script_check_can_halt(job, job));
    assert_true(script_check_can_halt(job, &(struct job){.graph = &no_stages}));
    assert_false(script_check_can_halt(
        job, &(struct job){.graph = &no_stages, .identities = job->identities}));
}

static void a_new_state_needs_an_empty_changelog(void **state)
{
    struct exchange_world *w = *state;
    const struct job *job = open_job(w, "messages:key_by(tostring):update_state_by_key("
                                        "function() end):to_stdout()");
    struct changelogs *logs = changelogs_create(job);
    struct error e;
    assert_non_null(logs);
    mock.topic_create(w->kafka->cluster, logs->items[1].topic, 1, 1);
    assert_int_equal(script_check_topics(job, &e), 0);
    kafka_world_send(w->kafka, logs->items[1].topic, 0, "change");
    assert_int_equal(script_check_topics(job, &e), MILL_EREFUSED);
    changelogs_destroy(logs);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, exchange_world_begin, exchange_world_end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(records_for_a_lost_stage_must_not_lead_to_a_kept_output),
        TEST(a_new_state_needs_an_empty_changelog),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
