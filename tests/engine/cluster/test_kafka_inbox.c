/* Goal: an inbox gives the messages from its offset on, rings for them, and tells of a loss.
 * Method: the mock cluster. */
#include <semaphore.h>

#include "cluster/kafka_inbox.h"
#include "kafka_world.h"

static sem_t wakeup;

static void ring(void *context)
{
    sem_post(context);
}

static struct kafka_inbox *open_inbox(struct kafka_world *w)
{
    struct kafka_inbox *in = NULL;
    struct kafka_inbox_spec spec = {"in", &w->settings, "t", .ring = ring, .context = &wakeup};
    sem_init(&wakeup, 0, 0);
    assert_int_equal(kafka_inbox_open(&in, &spec, &w->error), 0);
    return in;
}

/* @return the next message's first byte, or an error */
static int wait_for_next(struct kafka_inbox *in, struct error *e)
{
    const rd_kafka_message_t *m = NULL;
    int rc = 0;
    while ((rc = kafka_inbox_take(in, &m, e)) == 0) {
        sem_wait(&wakeup);
    }
    return rc == 1 ? *(const char *)m->payload : rc;
}

static void it_reads_from_the_offset_of_its_last_start(void **state)
{
    struct kafka_world *w = *state;
    struct kafka_inbox *in = open_inbox(w);
    kafka_world_send(w, "t", 0, "a b c");
    kafka_inbox_start(in, 0, 1);
    assert_int_equal(wait_for_next(in, &w->error), 'b');
    kafka_inbox_reset(in);
    kafka_inbox_start(in, 0, 0);
    assert_int_equal(wait_for_next(in, &w->error), 'a');
    assert_int_equal(wait_for_next(in, &w->error), 'b');
    kafka_inbox_close(in);
}

static void an_offset_that_the_topic_lacks_is_a_loss(void **state)
{
    struct kafka_world *w = *state;
    struct kafka_inbox *in = open_inbox(w);
    kafka_inbox_start(in, 0, 7);
    assert_int_equal(wait_for_next(in, &w->error), MILL_EREFUSED);
    assert_non_null(strstr(w->error.message, "in: t-0 has lost messages"));
    kafka_inbox_close(in);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, kafka_world_begin, kafka_world_end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(it_reads_from_the_offset_of_its_last_start),
        TEST(an_offset_that_the_topic_lacks_is_a_loss),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
