/* Goal: old questions are not read, and a topic that cannot be used is only a refusal. Method: a
 * mock cluster. */
#include <unistd.h>

#include "cluster/survey/survey_topic.h"
#include "cluster_world.h"

static void ring(void *context)
{
    (void)context;
}

static void it_is_read_from_its_end(void **state)
{
    struct cluster_world *w = *state;
    struct slice message;
    mock.topic_create(w->kafka->cluster, "c-survey", 1, 1);
    kafka_world_send(w->kafka, "c-survey", 0, "old");
    struct survey_topic *t = survey_topic_open(&w->share, (struct source_wakeup){ring, NULL});
    survey_topic_send(t, SLICE("new"));
    while (!survey_topic_take(t, &message)) {
        usleep(1000);
    }
    assert_true(slice_is(message, "new"));
    survey_topic_close(t);
}

static void all_clients_can_ask_at_once(void **state)
{
    struct cluster_world *w = *state;
    struct slice message;
    int accepted = 0;
    mock.topic_create(w->kafka->cluster, "c-survey", 1, 1);
    struct survey_topic *t = survey_topic_open(&w->share, (struct source_wakeup){ring, NULL});
    for (int i = 0; i < LIMIT_DASHBOARD_CLIENTS + LIMIT_CONTROL_CLIENTS; i++) {
        accepted += !survey_topic_is_full(t);
        survey_topic_send(t, SLICE("question"));
    }
    for (int left = accepted; left > 0; usleep(100)) {
        left -= survey_topic_take(t, &message);
    }
    survey_topic_close(t);
    assert_int_equal(accepted, LIMIT_DASHBOARD_CLIENTS + LIMIT_CONTROL_CLIENTS);
}

static void a_topic_that_cannot_be_used_is_explained(void **state)
{
    struct cluster_world *w = *state;
    struct outage refusal;
    struct slice message;
    mock.topic_create(w->kafka->cluster, "c-survey", 2, 1);
    struct survey_topic *t = survey_topic_open(&w->share, (struct source_wakeup){ring, NULL});
    while (!survey_topic_find_refusal(t, &refusal)) {
        usleep(1000);
    }
    assert_non_null(strstr(refusal.reason, "not 2; `stats`, `state` and `why` see only this"));
    assert_false(survey_topic_take(t, &message));
    survey_topic_close(t);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(it_is_read_from_its_end),
        CLUSTER_TEST(all_clients_can_ask_at_once),
        CLUSTER_TEST(a_topic_that_cannot_be_used_is_explained),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
