/*
 * What somebody would write with librdkafka to copy a topic exactly once, and the tools around it:
 *
 *     kafka_by_hand BROKERS PARTITIONS copy FROM TO           a transaction a second, with offsets
 *     kafka_by_hand BROKERS PARTITIONS create|delete TOPIC
 *     kafka_by_hand BROKERS PARTITIONS fill TOPIC COUNT BYTES
 *     kafka_by_hand BROKERS PARTITIONS count TOPIC            reads it, and does nothing else
 *     kafka_by_hand BROKERS PARTITIONS digest TOPIC           of each partition's keys and values
 *
 * The producer has the engine's options, and the consumer takes messages in batches.
 */
#define XXH_INLINE_ALL
#include <librdkafka/rdkafka.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <xxhash.h>

#define BATCH          1000
#define PARTITIONS_MAX 64
#define WAIT_MS        60000

static const char *brokers;
static int partitions;

static void fail(const char *why)
{
    fprintf(stderr, "kafka_by_hand: %s\n", why);
    exit(1);
}

static void must(rd_kafka_error_t *error)
{
    if (error != NULL) {
        fail(rd_kafka_error_string(error));
    }
}

static double now_s(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static rd_kafka_t *open_client(rd_kafka_type_t type, const char *options[][2])
{
    char why[512];
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    rd_kafka_conf_set(conf, "bootstrap.servers", brokers, why, sizeof why);
    rd_kafka_conf_set(conf, "socket.nagle.disable", "true", why, sizeof why);
    for (int i = 0; options[i][1] != NULL; i++) {
        if (rd_kafka_conf_set(conf, options[i][0], options[i][1], why, sizeof why) != 0) {
            fail(why);
        }
    }
    rd_kafka_t *client = rd_kafka_new(type, conf, why, sizeof why);
    if (client == NULL) {
        fail(why);
    }
    return client;
}

/* --- reading a topic to its end --- */

struct reader {
    rd_kafka_t *client;
    rd_kafka_queue_t *queue;
    rd_kafka_topic_partition_list_t *offsets;
    int unfinished; /* partitions */
    rd_kafka_message_t *messages[BATCH];
};

static void reader_open(struct reader *r, const char *topic)
{
    const char *options[][2] = {{"group.id", "by_hand"},
                                {"check.crcs", "true"},
                                {"enable.auto.commit", "false"},
                                {"enable.auto.offset.store", "false"},
                                {"enable.partition.eof", "true"},
                                {"fetch.wait.max.ms", "50"},
                                {NULL, NULL}};
    r->client = open_client(RD_KAFKA_CONSUMER, options);
    r->queue = rd_kafka_queue_get_consumer(r->client);
    r->offsets = rd_kafka_topic_partition_list_new(partitions);
    r->unfinished = partitions;
    for (int i = 0; i < partitions; i++) {
        rd_kafka_topic_partition_list_add(r->offsets, topic, i)->offset = 0;
    }
    rd_kafka_assign(r->client, r->offsets);
}

/* @return how many messages there are; the caller destroys them */
static int reader_next(struct reader *r)
{
    ssize_t count = rd_kafka_consume_batch_queue(r->queue, 50, r->messages, BATCH);
    int kept = 0;
    for (ssize_t i = 0; i < count; i++) {
        rd_kafka_message_t *m = r->messages[i];
        if (m->err == 0) {
            r->offsets->elems[m->partition].offset = m->offset + 1;
            r->messages[kept++] = m;
        } else if (m->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
            r->unfinished--;
            rd_kafka_message_destroy(m);
        } else {
            fail(rd_kafka_message_errstr(m));
        }
    }
    return kept;
}

/* --- writing --- */

struct writer {
    rd_kafka_t *client;
    rd_kafka_topic_t *topic;
};

static struct writer writer_open(const char *topic, const char *transactional_id)
{
    const char *options[][2] = {{"enable.idempotence", "true"},
                                {"partitioner", "murmur2_random"},
                                {"linger.ms", "30000"},
                                {"queue.buffering.max.kbytes", "17408"},
                                {"retry.backoff.ms", "20"},
                                {"transactional.id", transactional_id},
                                {NULL, NULL}};
    rd_kafka_t *client = open_client(RD_KAFKA_PRODUCER, options);
    struct writer w = {client, rd_kafka_topic_new(client, topic, NULL)};
    const struct rd_kafka_metadata *found = NULL;
    if (rd_kafka_metadata(client, 0, w.topic, &found, WAIT_MS) != 0) {
        fail("no broker answers");
    }
    rd_kafka_metadata_destroy(found);
    return w;
}

static void writer_send(struct writer *w, const rd_kafka_message_t *m)
{
    while (rd_kafka_produce(w->topic, RD_KAFKA_PARTITION_UA, RD_KAFKA_MSG_F_COPY, m->payload,
                            m->len, m->key, m->key_len, NULL) != 0) {
        if (rd_kafka_last_error() != RD_KAFKA_RESP_ERR__QUEUE_FULL) {
            fail(rd_kafka_err2str(rd_kafka_last_error()));
        }
        rd_kafka_poll(w->client, 5);
    }
}

/* --- the commands --- */

static void copy(const char *from, const char *to)
{
    struct reader r;
    struct writer w = writer_open(to, to);
    must(rd_kafka_init_transactions(w.client, WAIT_MS));
    reader_open(&r, from);
    rd_kafka_consumer_group_metadata_t *group = rd_kafka_consumer_group_metadata_new(to);
    while (r.unfinished > 0) {
        must(rd_kafka_begin_transaction(w.client));
        for (double end_s = now_s() + 1; r.unfinished > 0 && now_s() < end_s;) {
            for (int i = 0, count = reader_next(&r); i < count; i++) {
                writer_send(&w, r.messages[i]);
                rd_kafka_message_destroy(r.messages[i]);
            }
        }
        must(rd_kafka_send_offsets_to_transaction(w.client, r.offsets, group, WAIT_MS));
        must(rd_kafka_commit_transaction(w.client, WAIT_MS));
    }
}

static void administer(const char *topic, bool creates)
{
    const char *options[][2] = {{NULL, NULL}};
    rd_kafka_t *client = open_client(RD_KAFKA_PRODUCER, options);
    rd_kafka_queue_t *queue = rd_kafka_queue_new(client);
    if (creates) {
        rd_kafka_NewTopic_t *one = rd_kafka_NewTopic_new(topic, partitions, 1, NULL, 0);
        rd_kafka_CreateTopics(client, &one, 1, NULL, queue);
    } else {
        rd_kafka_DeleteTopic_t *one = rd_kafka_DeleteTopic_new(topic);
        rd_kafka_DeleteTopics(client, &one, 1, NULL, queue);
    }
    rd_kafka_event_t *result = rd_kafka_queue_poll(queue, -1);
    if (rd_kafka_event_error(result) != 0) {
        fail(rd_kafka_event_error_string(result));
    }
}

/* Values are random letters, and there are 100,000 keys. */
static void fill(const char *topic, long count, size_t bytes)
{
    struct writer w = writer_open(topic, NULL);
    char key[16];
    char *value = malloc(bytes + sizeof(uint64_t));
    uint64_t bits = 0;
    for (long n = 0; n < count; n++) {
        for (size_t at = 0; at < bytes; at += sizeof bits) {
            bits = XXH3_64bits(&bits, sizeof bits);
            uint64_t letters = (bits & 0x0f0f0f0f0f0f0f0f) + 0x6161616161616161;
            memcpy(value + at, &letters, sizeof letters);
        }
        size_t size = (size_t)snprintf(key, sizeof key, "key%05d", (int)(bits % 100000));
        writer_send(
            &w, &(rd_kafka_message_t){.payload = value, .len = bytes, .key = key, .key_len = size});
    }
    free(value);
    if (rd_kafka_flush(w.client, WAIT_MS) != 0) {
        fail("the broker did not take all messages");
    }
}

/* Prints the number of messages, and a hash for each partition that depends on their order. */
static void digest(const char *topic)
{
    struct reader r;
    uint64_t hashes[PARTITIONS_MAX] = {0};
    long total = 0;
    reader_open(&r, topic);
    while (r.unfinished > 0) {
        for (int i = 0, count = reader_next(&r); i < count; i++, total++) {
            rd_kafka_message_t *m = r.messages[i];
            uint64_t *hash = &hashes[m->partition];
            *hash = XXH64(m->payload, m->len, XXH64(m->key, m->key_len, *hash));
            rd_kafka_message_destroy(m);
        }
    }
    printf("%ld", total);
    for (int i = 0; i < partitions; i++) {
        printf(" %016" PRIx64, hashes[i]);
    }
    printf("\n");
}

struct tally {
    long messages;
    int finished; /* partitions */
};

static void count_message(rd_kafka_message_t *m, void *context)
{
    struct tally *t = context;
    if (m->err != 0 && m->err != RD_KAFKA_RESP_ERR__PARTITION_EOF) {
        fail(rd_kafka_message_errstr(m));
    }
    t->messages += m->err == 0;
    t->finished += m->err != 0;
}

/* The least that any reader pays to librdkafka: by its cheapest call, with the engine's fetches. */
static void count_topic(const char *name)
{
    const char *options[][2] = {{"check.crcs", "true"},
                                {"enable.partition.eof", "true"},
                                {"fetch.max.bytes", "4194304"},
                                {NULL, NULL}};
    rd_kafka_t *client = open_client(RD_KAFKA_CONSUMER, options);
    rd_kafka_topic_t *topic = rd_kafka_topic_new(client, name, NULL);
    rd_kafka_queue_t *queue = rd_kafka_queue_new(client);
    for (int i = 0; i < partitions; i++) {
        rd_kafka_consume_start_queue(topic, i, 0, queue);
    }
    struct tally t = {0, 0};
    while (t.finished < partitions) {
        rd_kafka_consume_callback_queue(queue, 50, count_message, &t);
    }
    printf("%ld\n", t.messages);
}

int main(int argc, char **argv)
{
    partitions = argc < 5 ? 0 : (int)strtol(argv[2], NULL, 10);
    brokers = argv[1];
    const char *command = partitions < 1 || partitions > PARTITIONS_MAX ? "" : argv[3];
    if (argc == 6 && strcmp(command, "copy") == 0) {
        copy(argv[4], argv[5]);
    } else if (argc == 7 && strcmp(command, "fill") == 0) {
        fill(argv[4], strtol(argv[5], NULL, 10), strtoul(argv[6], NULL, 10));
    } else if (argc == 5 && strcmp(command, "count") == 0) {
        count_topic(argv[4]);
    } else if (argc == 5 && strcmp(command, "digest") == 0) {
        digest(argv[4]);
    } else if (argc == 5 && (strcmp(command, "create") == 0 || strcmp(command, "delete") == 0)) {
        administer(argv[4], strcmp(command, "create") == 0);
    } else {
        fail("wrong arguments; see the top of kafka_by_hand.c");
    }
    return 0;
}
