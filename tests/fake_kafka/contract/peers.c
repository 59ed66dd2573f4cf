/* Clients for the cases, and the steps that many cases take. */
#include <inttypes.h>

#include "contract.h"

#define PEERS_MAX   16
#define OPTIONS_MAX 12

static struct peer peers[PEERS_MAX];
static size_t peer_count;
static struct texts texts;
static list_t *last_list;

static char *keep(char *text)
{
    texts_add(&texts, text);
    return text;
}

code_t code_of(rd_kafka_error_t *error)
{
    code_t code = kafka.error_code(error);
    kafka.error_destroy(error);
    return code;
}

rd_kafka_event_t *await_event(const struct peer *p)
{
    rd_kafka_event_t *event = kafka.queue_poll(p->queue, WAIT_MS);
    check(event != NULL);
    return event;
}

static void replace_list(list_t *list)
{
    if (last_list != NULL) {
        kafka.topic_partition_list_destroy(last_list);
    }
    last_list = list;
}

list_t *list_of(int32_t partition, int64_t offset, const char *metadata)
{
    replace_list(kafka.topic_partition_list_new(1));
    rd_kafka_topic_partition_t *p =
        kafka.topic_partition_list_add(last_list, venue.name, partition);
    p->offset = offset;
    if (metadata != NULL) {
        p->metadata_size = strlen(metadata);
        p->metadata = memcpy(kafka.mem_malloc(NULL, p->metadata_size), metadata, p->metadata_size);
    }
    return last_list;
}

/* --- clients --- */

static void on_delivery(void *peer, const rd_kafka_message_t *m)
{
    struct peer *p = peer;
    p->delivered_offset = m->offset;
    p->delivery_code = m->err;
}

static void ask_for_rebalances(void *peer, rd_kafka_conf_t *conf)
{
    (void)peer;
    kafka.conf_set_events(conf, RD_KAFKA_EVENT_REBALANCE);
}

static struct peer *open_peer(enum side side, struct kafka_client_spec spec,
                              const char *const *options)
{
    struct kafka_option fixed[OPTIONS_MAX] = {0};
    for (size_t i = 0; options != NULL && options[2 * i] != NULL; i++) {
        check(i + 1 < OPTIONS_MAX);
        fixed[i] = (struct kafka_option){options[2 * i], options[2 * i + 1]};
    }
    check(peer_count < PEERS_MAX);
    struct peer *p = &peers[peer_count++];
    *p = (struct peer){.partitions = -1};
    struct setting brokers = {"brokers", SETTING_TEXT, .text = venue.brokers[side]};
    struct error e;
    spec.label = "peer";
    spec.settings = &(struct settings){&brokers, 1};
    spec.fixed = fixed;
    spec.context = p;
    spec.is_quiet = true;
    venue.side = side;
    EXPECT_TEXT(kafka_client_open(&p->client, &spec, &e) == 0 ? "" : e.message, "");
    p->k = kafka_client_handle(p->client);
    p->topic = kafka.topic_new(p->k, venue.name, NULL);
    p->queue = kafka.queue_new(p->k);
    return p;
}

struct peer *open_consumer(enum side side, const char *const *options)
{
    static const struct kafka_option defaults[] = {
        {"auto.offset.reset", "error"},
        {"enable.auto.commit", "false"},
        {"enable.auto.offset.store", "false"},
        {"enable.partition.eof", "true"},
        {"fetch.wait.max.ms", "100"},
        {"heartbeat.interval.ms", "200"},
        {"partition.assignment.strategy", "roundrobin"},
        {NULL, NULL},
    };
    struct kafka_client_spec spec = {RD_KAFKA_CONSUMER, .defaults = defaults,
                                     .configure = ask_for_rebalances};
    return open_peer(side, spec, options);
}

struct peer *open_producer(enum side side, const char *const *options)
{
    static const struct kafka_option defaults[] = {
        {"enable.idempotence", "true"}, {"partitioner", "murmur2_random"}, {NULL, NULL}};
    struct kafka_client_spec spec = {RD_KAFKA_PRODUCER, .defaults = defaults,
                                     .on_delivery = on_delivery};
    struct peer *p = open_peer(side, spec, options);
    check(count_partitions(p) > 0);
    return p;
}

struct peer *open_transactional(enum side side)
{
    struct peer *p = open_producer(
        side, OPTIONS("transactional.id", venue.name, "transaction.timeout.ms", "600000"));
    EXPECT(code_of(kafka.init_transactions(p->k, WAIT_MS)), 0);
    return p;
}

struct kafka_producer *open_wrapped(enum side side, rd_kafka_topic_t **topic)
{
    static atomic_bool is_stopped;
    struct setting brokers = {"brokers", SETTING_TEXT, .text = venue.brokers[side]};
    struct kafka_producer_spec spec = {"wrapped", &(struct settings){&brokers, 1}, venue.name,
                                       .is_stopped = &is_stopped};
    struct kafka_producer *p = NULL;
    struct error e;
    venue.side = side;
    EXPECT(kafka_producer_open(&p, &spec, &e), 0);
    EXPECT(kafka_producer_topic(p, (struct slice){venue.name, strlen(venue.name)}, topic, &e), 0);
    EXPECT(code_of(kafka.init_transactions(kafka_client_handle(kafka_producer_client(p)), WAIT_MS)),
           0);
    EXPECT(kafka_producer_begin(p, &e), 0);
    return p;
}

static void replace_generation(struct peer *p, rd_kafka_consumer_group_metadata_t *generation)
{
    if (p->generation != NULL) {
        kafka.consumer_group_metadata_destroy(p->generation);
    }
    p->generation = generation;
}

void peer_close(struct peer *p)
{
    if (p->client == NULL) {
        return;
    }
    if (p->is_member) {
        EXPECT(code_of(kafka.consumer_close_queue(p->k, p->queue)), 0);
        EVENTUALLY(member_poll(p, true) < 0 && kafka.consumer_closed(p->k));
    }
    stop_reading(p);
    replace_generation(p, NULL);
    kafka.queue_destroy(p->queue);
    kafka.topic_destroy(p->topic);
    kafka_client_close(p->client);
    p->client = NULL;
}

void peers_close(void)
{
    while (peer_count > 0) {
        peer_close(&peers[--peer_count]);
    }
    replace_list(NULL);
    texts_clear(&texts);
}

/* --- groups --- */

struct peer *open_member(enum side side, const char *name, int session_ms)
{
    OWNED char *session = text_format("%d", session_ms);
    struct peer *p = open_consumer(
        side, OPTIONS("group.id", venue.name, "client.id", name, "session.timeout.ms", session));
    kafka.queue_destroy(p->queue);
    kafka.poll_set_consumer(p->k);
    p->queue = kafka.queue_get_consumer(p->k);
    p->is_member = true;
    EXPECT(kafka.subscribe(p->k, list_of(RD_KAFKA_PARTITION_UA, 0, NULL)), 0);
    return p;
}

int member_poll(struct peer *p, bool gives_back)
{
    rd_kafka_event_t *event = kafka.queue_poll(p->queue, 0);
    code_t code = event == NULL ? 0 : kafka.event_error(event);
    if (code == ERR(_ASSIGN_PARTITIONS)) {
        const list_t *list = kafka.event_topic_partition_list(event);
        EXPECT(p->partitions, -1);
        p->partitions = 0;
        for (int i = 0; i < list->cnt; i++) {
            p->partitions |= 1 << list->elems[i].partition;
        }
        replace_generation(p, kafka.consumer_group_metadata(p->k));
        replace_list(kafka.topic_partition_list_new(0));
        EXPECT(kafka.assign(p->k, last_list), 0);
    } else if (code == ERR(_REVOKE_PARTITIONS)) {
        p->is_revoked = true;
        p->partitions = -1;
    }
    kafka.event_destroy(event);
    if (p->is_revoked && gives_back) {
        p->is_revoked = false;
        EXPECT(kafka.assign(p->k, NULL), 0);
    }
    return p->partitions;
}

code_t commit(const struct peer *p, int64_t offset, const char *metadata)
{
    struct peer answers = {.queue = kafka.queue_new(p->k)};
    EXPECT(kafka.commit_queue(p->k, list_of(0, offset, metadata), answers.queue, NULL, NULL), 0);
    rd_kafka_event_t *event = await_event(&answers);
    code_t code = kafka.event_error(event);
    kafka.event_destroy(event);
    kafka.queue_destroy(answers.queue);
    return code;
}

const char *committed(const struct peer *p)
{
    list_t *list = list_of(0, 0, NULL);
    EVENTUALLY(kafka.committed(p->k, list, WAIT_MS) == 0 && list->elems->err == 0);
    const rd_kafka_topic_partition_t *o = list->elems;
    if (o->offset == RD_KAFKA_OFFSET_INVALID) {
        return "none";
    }
    return keep(
        text_format("%" PRId64 " %.*s", o->offset, (int)o->metadata_size, (char *)o->metadata));
}

/* --- topics --- */

int count_partitions(const struct peer *p)
{
    const rd_kafka_metadata_t *found = NULL;
    EXPECT(kafka.metadata(p->k, 0, p->topic, &found, WAIT_MS), 0);
    EXPECT(found->topic_cnt, 1);
    int count = found->topics->err != 0 ? -found->topics->err : found->topics->partition_cnt;
    kafka.metadata_destroy(found);
    return count;
}

code_t create_topic(int partitions, const char *const *config)
{
    char reason[100];
    struct peer *p = open_consumer(NEAR, NULL);
    rd_kafka_NewTopic_t *t = kafka.NewTopic_new(venue.name, partitions, -1, reason, sizeof reason);
    for (; config != NULL && *config != NULL; config += 2) {
        kafka.NewTopic_set_config(t, config[0], config[1]);
    }
    kafka.CreateTopics(p->k, &t, 1, NULL, p->queue);
    kafka.NewTopic_destroy(t);
    rd_kafka_event_t *event = await_event(p);
    EXPECT(kafka.event_error(event), 0);
    code_t code = kafka.topic_result_error(*kafka.CreateTopics_result_topics(event, &(size_t){0}));
    kafka.event_destroy(event);
    EVENTUALLY(count_partitions(p) > 0 &&
               kafka.offsets_for_times(p->k, list_of(0, RD_KAFKA_OFFSET_END, NULL), WAIT_MS) == 0);
    peer_close(p);
    return code;
}

code_t put(struct peer *p, const char *key, const char *value)
{
    OWNED char *copy = memory_text(value);
    if (kafka.produce(p->topic, 0, RD_KAFKA_MSG_F_COPY, copy, value == NULL ? 0 : strlen(value),
                      key, key == NULL ? 0 : strlen(key), NULL) != 0) {
        return kafka.last_error();
    }
    EXPECT(kafka.flush(p->k, WAIT_MS), 0);
    return p->delivery_code;
}

int64_t offset_at(const struct peer *p, int64_t when)
{
    list_t *list = list_of(0, when, NULL);
    EXPECT(kafka.offsets_for_times(p->k, list, WAIT_MS), 0);
    EXPECT(list->elems->err, 0);
    return list->elems->offset;
}

void stop_reading(struct peer *p)
{
    if (p->is_reading) {
        EXPECT(kafka.consume_stop(p->topic, 0), 0);
    }
    p->is_reading = false;
}

void start_reading(struct peer *p, int64_t offset)
{
    stop_reading(p);
    EXPECT(kafka.consume_start_queue(p->topic, 0, offset, p->queue), 0);
    p->is_reading = true;
}

const char *read_log(struct peer *p, int64_t offset, int64_t end)
{
    const char *text = "";
    start_reading(p, offset);
    for (bool is_done = false; !is_done;) {
        rd_kafka_message_t *m = kafka.consume_queue(p->queue, WAIT_MS);
        check(m != NULL);
        if (m->err == 0) {
            text = keep(text_format("%s%" PRId64 ":%.*s%s%.*s ", text, m->offset, (int)m->key_len,
                                    (char *)m->key, m->payload == NULL ? "" : "=", (int)m->len,
                                    m->len == 0 ? "" : (char *)m->payload));
        } else if (m->err != ERR(_PARTITION_EOF)) {
            text = keep(text_format("%s%s", text, kafka.err2name(m->err)));
            is_done = true;
        } else if (m->offset >= end) {
            text = keep(text_format("%send:%" PRId64, text, m->offset));
            is_done = true;
        }
        kafka.message_destroy(m);
    }
    return text;
}
