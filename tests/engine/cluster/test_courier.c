/* Goal: messages keep their order, and a courier that has caught up has all earlier ones.
 * Method: a mock cluster. */
#include <unistd.h>

#include "cluster/courier.h"
#include "cluster_world.h"

static void ring(void *context)
{
    (void)context;
}

static struct courier *open_with(struct cluster_world *w, int partitions)
{
    struct courier *c = NULL;
    mock.topic_create(w->kafka->cluster, "c-control", partitions, 1);
    assert_int_equal(courier_open(&c, &w->share, (struct source_bell){ring, NULL}, &w->error), 0);
    return c;
}

static int take(struct cluster_world *w, struct courier *c, struct buffer *into)
{
    struct slice message;
    usleep(1000);
    int rc = courier_take(c, &message, &w->error);
    return rc == 1 ? buffer_append(into, message.data, message.size) : rc;
}

static void it_catches_up_with_all_that_was_sent(void **state)
{
    struct cluster_world *w = *state;
    struct courier *c = open_with(w, 1);
    OWNED_BUFFER taken = {.max = KIB};
    courier_send(c, SLICE("a"));
    courier_send(c, SLICE("b"));
    while (taken.size < 2) {
        assert_int_equal(take(w, c, &taken), 0);
    }
    kafka_world_send(w->kafka, "c-control", 0, "c d");
    for (courier_catch_up(c); !courier_has_caught_up(c);) {
        assert_int_equal(take(w, c, &taken), 0);
    }
    assert_true(slice_is(buffer_slice(&taken), "abcd"));
    courier_close(c);
}

static void a_topic_without_one_order_is_refused(void **state)
{
    struct cluster_world *w = *state;
    struct courier *c = open_with(w, 2);
    OWNED_BUFFER taken = {.max = KIB};
    while (take(w, c, &taken) == 0) {
        assert_false(courier_has_caught_up(c));
    }
    assert_int_equal(w->error.code, MILL_EREFUSED);
    courier_close(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(it_catches_up_with_all_that_was_sent),
        CLUSTER_TEST(a_topic_without_one_order_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
