/*
 * Why kafka_producer_close purges.
 *
 * For each Produce that is answered with "fenced", a thread of librdkafka logs TXNERR, and then
 * frees the text of the previous error. Destroying the client frees that text too, while the thread
 * still runs. A purge waits for the thread, and leaves it no answer to handle.
 */
#include "contract.h"

#define PARTITIONS 8
#define HOLD_MS    2000

static struct kafka_functions library;
static atomic_int refusals;
static atomic_bool is_held;
static bool was_destroyed_under_it;

/* Hold the thread just before it frees the text. */
static void on_log(const rd_kafka_t *k, int level, const char *facility, const char *line)
{
    (void)k, (void)level, (void)line;
    if (strcmp(facility, "TXNERR") == 0 && refusals < 2) {
        is_held = refusals == 1;
        refusals++;
        venue.pause(is_held ? HOLD_MS : 0);
        is_held = false;
    }
}

static void set_our_log(rd_kafka_conf_t *conf, __typeof__(on_log) *theirs)
{
    (void)theirs;
    library.conf_set_log_cb(conf, on_log);
}

/* The allocator does not notice every double free. */
static void destroy_and_note(rd_kafka_t *k, int flags)
{
    was_destroyed_under_it = is_held;
    library.destroy_flags(k, flags);
}

static void send_to_all(struct kafka_producer *p, rd_kafka_topic_t *topic)
{
    struct error e;
    for (int32_t i = 0; i < PARTITIONS; i++) {
        EXPECT(kafka_producer_send(p, &(struct kafka_message){topic, i, .key = {"a", 1}}, &e), 0);
    }
}

REAL_CASE(a_producer_closes_while_its_messages_are_refused)
{
    struct error e;
    rd_kafka_topic_t *topic = NULL;
    create_topic(PARTITIONS, NULL);
    library = kafka;
    kafka.conf_set_log_cb = set_our_log;
    kafka.destroy_flags = destroy_and_note;
    struct kafka_producer *p = open_wrapped(FAR, &topic);
    send_to_all(p, topic);
    EXPECT(kafka_producer_flush(p, &e), 0);
    open_transactional(NEAR);
    send_to_all(p, topic);
    EXPECT(kafka_producer_flush(p, &e), MILL_EDOWN);
    EVENTUALLY(refusals == 2);
    kafka_producer_close(p);
    check(!was_destroyed_under_it);
    kafka = library;
}

FAKE_CASE(a_producer_closes_with_messages_in_flight)
{
    struct error e;
    rd_kafka_topic_t *topic = NULL;
    create_topic(PARTITIONS, NULL);
    struct kafka_producer *p = open_wrapped(FAR, &topic);
    send_to_all(p, topic);
    EXPECT(kafka_producer_flush(p, &e), 0);
    venue.set_cut_off(true);
    send_to_all(p, topic);
    EXPECT(kafka.flush(kafka_client_handle(kafka_producer_client(p)), STEP_MS), ERR(_TIMED_OUT));
    kafka_producer_close(p);
}
