/* Goal: messages keep their order, and a control topic that has caught up has all earlier ones.
 * Method: a mock cluster. */
#include <unistd.h>

#include "cluster/control_topic.h"
#include "cluster_world.h"

static void ring(void *context)
{
    (void)context;
}

static struct control_topic *open_with(struct cluster_world *w, int partitions)
{
    struct control_topic *c = NULL;
    mock.topic_create(w->kafka->cluster, "c-control", partitions, 1);
    assert_int_equal(
        control_topic_open(&c, &w->share, (struct source_wakeup){ring, NULL}, &w->error), 0);
    return c;
}

static int take(struct cluster_world *w, struct control_topic *c, struct buffer *into)
{
    struct slice message;
    usleep(1000);
    int rc = control_topic_take(c, &message, &w->error);
    return rc == 1 ? buffer_append(into, message.data, message.size) : rc;
}

static void it_catches_up_with_all_that_was_sent(void **state)
{
    struct cluster_world *w = *state;
    struct control_topic *c = open_with(w, 1);
    OWNED_BUFFER taken = {.max = KIB};
    control_topic_send(c, SLICE("a"));
    control_topic_send(c, SLICE("b"));
    while (taken.size < 2) {
        assert_int_equal(take(w, c, &taken), 0);
    }
    kafka_world_send(w->kafka, "c-control", 0, "c d");
    for (control_topic_catch_up(c); !control_topic_has_caught_up(c);) {
        assert_int_equal(take(w, c, &taken), 0);
    }
    assert_true(slice_is(buffer_slice(&taken), "abcd"));
    control_topic_close(c);
}

static void a_topic_without_one_order_is_refused(void **state)
{
    struct cluster_world *w = *state;
    struct control_topic *c = open_with(w, 2);
    OWNED_BUFFER taken = {.max = KIB};
    while (take(w, c, &taken) == 0) {
        assert_false(control_topic_has_caught_up(c));
    }
    assert_int_equal(w->error.code, MILL_EREFUSED);
    control_topic_close(c);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(it_catches_up_with_all_that_was_sent),
        CLUSTER_TEST(a_topic_without_one_order_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
