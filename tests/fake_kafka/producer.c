/* An idempotent producer's messages, from the queue to their reports. */
#include "producer.h"

#include <stdarg.h>
#include <stdio.h>

#define SPLIT_BATCHES 0.25 /* the share of requests that carry only one partition */

/* The question of Produce. */
struct batch {
    struct vector messages;
    uint64_t number;
};

static size_t size_of(const struct outgoing *m)
{
    return m->record.message.key_size + m->record.message.value_size;
}

static struct partition *partition_of(const struct outgoing *m)
{
    return fake_partition(m->topic->topic, m->partition);
}

/* --- reports --- */

static void report(struct producer *p, struct outgoing *m, code_t code)
{
    m->code = code;
    p->bytes -= size_of(m);
    if (code != 0 || p->reports_success) {
        fake_push(&p->reports, m);
    }
}

static void report_all(struct producer *p, struct vector *messages, code_t code)
{
    EACH (struct outgoing, m, *messages) {
        report(p, m, code);
    }
    *messages = (struct vector){0};
}

static void give_up_flying(struct producer *p, code_t code)
{
    fake_cancel(p->request);
    p->request = NULL;
    report_all(p, &p->flying, code);
}

code_t fake_producer_fail(struct producer *p, code_t code)
{
    if (code == 0 || p->transaction == NULL) {
        return code;
    }
    code = code == ERR(INVALID_PRODUCER_EPOCH) ? ERR(_FENCED) : code;
    if (code == ERR(_FENCED) || code == ERR(INVALID_TXN_STATE) ||
        code == ERR(INVALID_TRANSACTION_TIMEOUT)) {
        p->fatal = p->fatal != 0 ? p->fatal : code;
    }
    p->failure = p->failure != 0 ? p->failure : code;
    report_all(p, &p->queued, ERR(_PURGE_QUEUE));
    return code;
}

/* --- at the brokers --- */

static void serve_partitions(struct request *r)
{
    const struct producer *p = r->client->producer;
    const struct vector *partitions = r->question;
    for (uint32_t i = 0; i < partitions->count && r->code == 0; i++) {
        r->code = fake_transaction_add_partition(p->transaction, p->epoch, partitions->items[i]);
    }
}

static code_t admit(const struct producer *p, struct outgoing *m)
{
    const struct topic *t = m->topic->topic;
    if (partition_of(m) == NULL) {
        return ERR(UNKNOWN_TOPIC_OR_PART);
    }
    if (size_of(m) > t->message_bytes_max) {
        return ERR(MSG_SIZE_TOO_LARGE);
    }
    if (t->is_compacted && m->record.message.key == NULL) {
        return ERR(INVALID_RECORD);
    }
    if (p->transaction == NULL) {
        return 0;
    }
    return fake_transaction_find_span(p->transaction, p->epoch, partition_of(m), &m->record.span);
}

/* The number of a batch stands for the sequence numbers by which brokers know a repetition. */
static void serve_produce(struct request *r)
{
    struct producer *p = r->client->producer;
    const struct batch *b = r->question;
    if (b->number <= p->last_batch) {
        return;
    }
    EACH (struct outgoing, m, b->messages) {
        r->code = r->code != 0 ? r->code : admit(p, m);
    }
    if (r->code == 0) {
        p->last_batch = b->number;
        EACH (struct outgoing, m, b->messages) {
            fake_log_append(partition_of(m), &m->record);
        }
    }
}

/* --- sending --- */

static void watch_oldest(struct producer *p)
{
    const struct vector *messages = p->flying.count > 0 ? &p->flying : &p->queued;
    if (messages->count == 0) {
        fake_timer_stop(&p->expiry);
        return;
    }
    int64_t left_us = ((struct outgoing *)messages->items[0])->expires_us - fake.host.now_us();
    fake_timer_set(&p->expiry, left_us > 0 ? left_us : 0);
}

static void expire(void *client)
{
    struct producer *p = ((rd_kafka_t *)client)->producer;
    if (p->flying.count + p->queued.count > 0) {
        give_up_flying(p, ERR(_MSG_TIMED_OUT));
        report_all(p, &p->queued, ERR(_MSG_TIMED_OUT));
        (void)fake_producer_fail(p, ERR(_TIMED_OUT));
        fake.host.wake(client);
    }
}

static void finish_request(struct request *r)
{
    struct producer *p = r->client->producer;
    give_up_flying(p, r->code);
    (void)fake_producer_fail(p, r->code);
    watch_oldest(p);
    if (p->queued.count > 0) {
        fake_timer_hasten(&p->linger, 0);
    }
}

static bool is_added(const struct producer *p, const struct partition *partition)
{
    for (uint32_t i = p->added.count; i-- > 0;) {
        if (p->added.items[i] == partition) {
            return true;
        }
    }
    return false;
}

/* @return whether the messages must wait for it */
static bool add_partitions(rd_kafka_t *k)
{
    struct producer *p = k->producer;
    struct vector missing = {0};
    EACH (struct outgoing, m, p->queued) {
        if (!is_added(p, partition_of(m))) {
            fake_push(&p->added, partition_of(m));
            fake_push(&missing, partition_of(m));
        }
    }
    if (missing.count > 0) {
        struct request r = {FAKE_ADD_PARTITIONS, serve_partitions, finish_request,
                            fake_copy(&missing, sizeof missing), .retries = FOREVER};
        p->is_known = true;
        p->request = fake_send(k, &r);
    }
    return missing.count > 0;
}

/* The library keeps the order only within a partition. */
static void send_queued(void *client)
{
    rd_kafka_t *k = client;
    struct producer *p = k->producer;
    if (p->request != NULL || p->queued.count == 0 ||
        (p->transaction != NULL && add_partitions(k))) {
        return;
    }
    const struct outgoing *chosen = p->queued.items[fake_random(p->queued.count - 1)];
    bool is_split = fake_happens(SPLIT_BATCHES);
    uint32_t kept = 0;
    EACH (struct outgoing, m, p->queued) {
        if (is_split && partition_of(m) != partition_of(chosen)) {
            p->queued.items[kept++] = m;
        } else {
            fake_push(&p->flying, m);
        }
    }
    p->queued.count = kept;
    struct request r = {FAKE_PRODUCE, serve_produce, finish_request,
                        NEW(struct batch, p->flying, ++fake.serial), .retries = FOREVER};
    p->request = fake_send(k, &r);
}

/* --- the caller's side --- */

void fake_producer_open(rd_kafka_t *k)
{
    const struct vector *options = &k->conf->options;
    const char *id = fake_option(options, "transactional.id", NULL);
    int64_t timeout_ms =
        id == NULL ? 300000 : fake_option_number(options, "transaction.timeout.ms", 60000);
    check(id != NULL || fake_client_has(k, "enable.idempotence", "true"));
    k->producer = fake_zero(1, sizeof *k->producer);
    *k->producer = (struct producer){
        .linger = {send_queued, k, .life = &k->life},
        .expiry = {expire, k, .life = &k->life},
        .linger_us = fake_client_us(k, "linger.ms", 5),
        .message_timeout_us = fake_client_us(k, "message.timeout.ms", timeout_ms),
        .bytes_max = (size_t)fake_option_number(options, "queue.buffering.max.kbytes", 1 << 20)
                     << 10,
        .message_bytes_max = (size_t)fake_option_number(options, "message.max.bytes", 1000000),
        .reports_success = !fake_client_has(k, "delivery.report.only.error", "true"),
        .transaction = id == NULL ? NULL : fake_transaction(id),
    };
}

/* librdkafka 2.0 frees memory twice if such a request is answered with "fenced" meanwhile. */
void fake_producer_close(const rd_kafka_t *k)
{
    REQUIRE(k->producer->transaction == NULL || k->producer->flying.count == 0,
            "a transaction's messages in flight are purged before their producer is destroyed");
}

/* NOLINTNEXTLINE(readability-function-size): the library chooses the parameters */
static int32_t api_msg_partitioner_murmur2_random(const rd_kafka_topic_t *t, const void *key,
                                                  size_t size, int32_t count, void *topic_opaque,
                                                  void *opaque)
{
    return key == NULL ? (int32_t)fake_random(count - 1)
                       : kafka.msg_partitioner_murmur2(t, key, size, count, topic_opaque, opaque);
}

static code_t choose_partition(struct outgoing *m)
{
    const rd_kafka_topic_t *t = m->topic;
    if (t->topic->count == 0) {
        return ERR(_UNKNOWN_TOPIC);
    }
    if (m->partition == RD_KAFKA_PARTITION_UA) {
        partitioner_t *choose =
            t->conf.partitioner != NULL ? t->conf.partitioner : api_msg_partitioner_murmur2_random;
        m->partition = choose(t, m->record.message.key, m->record.message.key_size, t->topic->count,
                              t->conf.opaque, m->opaque);
    }
    return partition_of(m) == NULL ? ERR(_UNKNOWN_PARTITION) : 0;
}

static code_t find_obstacle(const struct producer *p, const struct outgoing *m)
{
    if (p->fatal != 0) {
        return ERR(_FATAL);
    }
    if (p->transaction != NULL && (p->state != PRODUCER_OPEN || p->failure != 0)) {
        return ERR(_STATE);
    }
    if (size_of(m) > p->message_bytes_max) {
        return ERR(MSG_SIZE_TOO_LARGE);
    }
    return p->bytes + size_of(m) > p->bytes_max ? ERR(_QUEUE_FULL) : 0;
}

static code_t enqueue(struct outgoing *m, int flags)
{
    check(flags == RD_KAFKA_MSG_F_COPY);
    REQUIRE(m->topic != NULL && m->topic->references > 0, "a message has a topic");
    struct producer *p = m->topic->client->producer;
    REQUIRE(p != NULL, "only a producer writes");
    code_t code = find_obstacle(p, m);
    code = code != 0 ? code : choose_partition(m);
    if (code != 0) {
        return code;
    }
    int64_t now_us = fake.host.now_us();
    struct fake_message *body = &m->record.message;
    body->key = fake_copy(body->key, body->key_size);
    body->value = fake_copy(body->value, body->value_size);
    body->timestamp_ms = body->timestamp_ms != 0 ? body->timestamp_ms : now_us / MS;
    body->process = m->topic->client->life.process;
    m->expires_us = now_us + p->message_timeout_us;
    if (m->record.headers != NULL) {
        kafka.headers_destroy(m->record.headers);
    }
    p->bytes += size_of(m);
    fake_push(&p->queued, fake_copy(m, sizeof *m));
    if (p->queued.count == 1) {
        fake_timer_hasten(&p->linger, p->linger_us);
        watch_oldest(p);
    }
    return 0;
}

/* NOLINTNEXTLINE(readability-function-size): the library chooses the parameters */
static int api_produce(rd_kafka_topic_t *t, int32_t partition, int flags, void *value, size_t size,
                       const void *key, size_t key_size, void *opaque)
{
    struct outgoing m = {.record.message = {key, value, key_size, .value_size = size},
                         .topic = t,
                         .opaque = opaque,
                         .partition = partition};
    fake.last_error = enqueue(&m, flags);
    return fake.last_error == 0 ? 0 : -1;
}

static int api_produce_batch(rd_kafka_topic_t *t, int32_t partition, int flags,
                             rd_kafka_message_t *all, int count)
{
    int taken = 0;
    for (rd_kafka_message_t *m = all; m < all + count; m++) {
        if (m == all || fake.last_error != ERR(_QUEUE_FULL)) {
            taken += api_produce(t, partition, flags, m->payload, m->len, m->key, m->key_len,
                                 m->_private) == 0;
        }
        m->err = fake.last_error;
    }
    return taken;
}

static code_t api_producev(rd_kafka_t *k, ...)
{
    struct outgoing m = {.partition = RD_KAFKA_PARTITION_UA};
    struct fake_message *body = &m.record.message;
    int flags = 0;
    va_list list;
    va_start(list, k);
    for (int type = va_arg(list, int); type != RD_KAFKA_VTYPE_END; type = va_arg(list, int)) {
        switch (type) {
        case RD_KAFKA_VTYPE_RKT:
            m.topic = va_arg(list, rd_kafka_topic_t *);
            break;
        case RD_KAFKA_VTYPE_PARTITION:
            m.partition = va_arg(list, int32_t);
            break;
        case RD_KAFKA_VTYPE_MSGFLAGS:
            flags = va_arg(list, int);
            break;
        case RD_KAFKA_VTYPE_KEY:
            body->key = va_arg(list, void *);
            body->key_size = va_arg(list, size_t);
            break;
        case RD_KAFKA_VTYPE_VALUE:
            body->value = va_arg(list, void *);
            body->value_size = va_arg(list, size_t);
            break;
        case RD_KAFKA_VTYPE_HEADERS:
            m.record.headers = va_arg(list, rd_kafka_headers_t *);
            break;
        case RD_KAFKA_VTYPE_TIMESTAMP:
            body->timestamp_ms = va_arg(list, int64_t);
            break;
        default:
            check(type == RD_KAFKA_VTYPE_OPAQUE);
            m.opaque = va_arg(list, void *);
        }
    }
    va_end(list);
    REQUIRE(m.topic != NULL && m.topic->client == k, "a topic is used with its own client");
    return enqueue(&m, flags);
}

static int serve_reports(rd_kafka_t *k)
{
    REQUIRE(!k->is_destroyed, "a destroyed client is not used");
    if (k->producer == NULL) {
        return 0;
    }
    struct vector *reports = &k->producer->reports;
    EACH (struct outgoing, m, *reports) {
        rd_kafka_event_t event = {fake_message_of(&m->record, m->topic, m->partition),
                                  .record = &m->record};
        event.message.err = m->code;
        event.message._private = m->opaque;
        event.message.offset = m->code == 0 ? event.message.offset : RD_KAFKA_OFFSET_INVALID;
        if (k->conf->on_delivery != NULL) {
            k->conf->on_delivery(k, &event.message, k->conf->opaque);
        }
    }
    int count = (int)reports->count;
    reports->count = 0;
    return count;
}

static int api_poll(rd_kafka_t *k, int timeout_ms)
{
    int64_t until_us = fake_deadline(timeout_ms);
    int count = 0;
    while ((count = serve_reports(k)) == 0 && fake_wait(k, until_us)) {
    }
    return count;
}

static int api_outq_len(rd_kafka_t *k)
{
    const struct producer *p = k->producer;
    return p == NULL ? 0 : (int)(p->queued.count + p->flying.count + p->reports.count);
}

static code_t api_flush(rd_kafka_t *k, int timeout_ms)
{
    int64_t until_us = fake_deadline(timeout_ms);
    fake_timer_stop(&k->producer->linger);
    send_queued(k);
    do {
        (void)serve_reports(k);
    } while (api_outq_len(k) > 0 && fake_wait(k, until_us));
    return api_outq_len(k) > 0 ? ERR(_TIMED_OUT) : 0;
}

static code_t api_purge(rd_kafka_t *k, int flags)
{
    struct producer *p = k->producer;
    if (flags & RD_KAFKA_PURGE_F_QUEUE) {
        report_all(p, &p->queued, ERR(_PURGE_QUEUE));
    }
    if ((flags & RD_KAFKA_PURGE_F_INFLIGHT) && p->flying.count > 0) {
        give_up_flying(p, ERR(_PURGE_INFLIGHT));
    }
    return 0;
}

static code_t api_fatal_error(rd_kafka_t *k, char *reason, size_t size)
{
    code_t code = k->producer == NULL ? 0 : k->producer->fatal;
    (void)snprintf(reason, size, "%s", kafka.err2str(code));
    return code;
}

void fake_install_producer(void)
{
    kafka.msg_partitioner_murmur2_random = api_msg_partitioner_murmur2_random;
    kafka.produce = api_produce;
    kafka.produce_batch = api_produce_batch;
    kafka.producev = api_producev;
    kafka.poll = api_poll;
    kafka.outq_len = api_outq_len;
    kafka.flush = api_flush;
    kafka.purge = api_purge;
    kafka.fatal_error = api_fatal_error;
}
