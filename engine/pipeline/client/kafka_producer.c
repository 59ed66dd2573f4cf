#include "pipeline/client/kafka_producer.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/failpoint.h"
#include "base/text.h"
#include "pipeline/client/kafka_wait.h"
#include "pipeline/client/produce_batch.h"

#define ABORT_MS       1000
#define OFFSETS_MS     5000 /* this call cannot be resumed after a time-out */
#define LINGER_MS      30000
#define PUSH_MS        1
#define SLOW_MS        200   /* without a reply */
#define UNREACHABLE_MS 1500  /* connections fail: say so early */
#define PATIENT_MS     30000 /* for an answer that a quota holds back */
#define QUOTA_MS       2000  /* a longer pause is too long for a spec with fails_at_quota */
#define NEW_TOPIC_MS   3000  /* until all brokers know a topic that was just created */

/* The protocol's numbers of requests. */
#define API_PRODUCE               0
#define API_ADD_PARTITIONS_TO_TXN 24 /* the first that belongs to a transaction... */
#define API_TXN_OFFSET_COMMIT     28 /* ...and the last */

struct known_topic {
    struct slice name; /* borrowed from the handle */
    rd_kafka_topic_t *handle;
};

struct kafka_producer {
    struct kafka_client *client;
    rd_kafka_t *handle;
    const atomic_bool *is_stopped;
    void (*on_delivered)(void *context, const rd_kafka_message_t *message);
    void *context;
    struct known_topic *topics;
    uint32_t topic_count;
    uint32_t topic_capacity;
    rd_kafka_resp_err_t failure; /* of the first message that was not delivered... */
    char *failed_action;         /* ...with its topic */
    bool may_abort;              /* a transaction is open, and nobody has asked to commit it */
    atomic_bool has_lost_reply;  /* set by the library's threads */
    atomic_int batches_out;      /* that await a reply; after failures it may be too low */
    bool has_own_partitioner;    /* the script has chosen a partitioner */
    bool fails_at_quota;
    int64_t muted_until_us; /* until then a quota mutes a broker; 0: never throttled */
    struct kafka_refusal refusal;
    struct arena arena;
    rd_kafka_topic_t *produce_batch_topic;
    bool is_batch_by_key;
    struct produce_batch produce_batch;
};

/* --- what the library reports --- */

static void note_failure(struct kafka_producer *p, rd_kafka_resp_err_t code,
                         const rd_kafka_topic_t *topic)
{
    /* A failure purges the other messages, whose reports may come first. */
    bool is_vague = p->failure == 0 || p->failure == RD_KAFKA_RESP_ERR__PURGE_QUEUE ||
                    p->failure == RD_KAFKA_RESP_ERR__STATE;
    if (is_vague && code != 0 && code != p->failure) {
        p->failure = code;
        memory_free(p->failed_action);
        p->failed_action = text_format("write to the topic %s", kafka.topic_name(topic));
    }
}

static void note_refusal(struct kafka_refusal *r, const rd_kafka_message_t *m)
{
    uint64_t number = (uintptr_t)m->_private;
    bool is_about_messages = m->err == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE ||
                             m->err == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE ||
                             m->err == RD_KAFKA_RESP_ERR_INVALID_RECORD ||
                             m->err == RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP ||
                             m->err == RD_KAFKA_RESP_ERR_POLICY_VIOLATION;
    if (r->code == 0 && is_about_messages) {
        *r = (struct kafka_refusal){m->err, m->rkt, m->partition, .first = number};
    }
    if (m->err == r->code && m->rkt == r->topic && m->partition == r->partition) {
        r->count++;
        r->bytes += m->key_len + m->len;
        r->first = number < r->first ? number : r->first;
        r->last = number > r->last ? number : r->last;
    }
}

static void on_throttle(void *context, int ms)
{
    struct kafka_producer *p = context;
    int64_t until_us = clock_elapsed_us() + (int64_t)ms * 1000;
    p->muted_until_us = ms > 0 && until_us > p->muted_until_us ? until_us : p->muted_until_us;
}

static void on_delivery(void *context, const rd_kafka_message_t *message)
{
    struct kafka_producer *p = context;
    if (message->err != 0) {
        note_failure(p, message->err, message->rkt);
        note_refusal(&p->refusal, message);
    } else if (p->on_delivered != NULL) {
        p->on_delivered(p->context, message);
    }
}

/* NOLINTNEXTLINE(readability-function-size): the library chooses the parameters */
static rd_kafka_resp_err_t on_request(rd_kafka_t *handle, int socket, const char *broker,
                                      int32_t id, int16_t api, int16_t version, int32_t number,
                                      size_t size, void *context)
{
    (void)handle, (void)socket, (void)broker, (void)id;
    (void)version, (void)number, (void)size;
    struct kafka_producer *p = context;
    p->batches_out += api == API_PRODUCE;
    return 0;
}

/* When a connection breaks, the library repeats the request and reports success. Only this hook
 * learns that the first request may still arrive. */
/* NOLINTNEXTLINE(readability-function-size): the library chooses the parameters */
static rd_kafka_resp_err_t on_reply(rd_kafka_t *handle, int socket, const char *broker, int32_t id,
                                    int16_t api, int16_t version, int32_t number, size_t size,
                                    int64_t round_trip, rd_kafka_resp_err_t code, void *context)
{
    (void)handle, (void)socket, (void)broker, (void)id;
    (void)version, (void)number, (void)size, (void)round_trip;
    struct kafka_producer *p = context;
    p->batches_out -= api == API_PRODUCE;
    if (code != 0 && api >= API_ADD_PARTITIONS_TO_TXN && api <= API_TXN_OFFSET_COMMIT) {
        atomic_store(&p->has_lost_reply, true);
    }
    return 0;
}

static rd_kafka_resp_err_t on_new(rd_kafka_t *handle, const rd_kafka_conf_t *conf, void *context,
                                  char *reason, size_t reason_size)
{
    (void)conf, (void)reason_size;
    *reason = '\0';
    kafka.interceptor_add_on_request_sent(handle, "tidemill", on_request, context);
    return kafka.interceptor_add_on_response_received(handle, "tidemill", on_reply, context);
}

static void watch_replies(void *context, rd_kafka_conf_t *conf)
{
    kafka.conf_interceptor_add_on_new(conf, "tidemill", on_new, context);
}

static rd_kafka_resp_err_t take_code(rd_kafka_error_t *error)
{
    rd_kafka_resp_err_t code = kafka.error_code(error);
    kafka.error_destroy(error);
    return code;
}

/* --- opening and closing --- */

/* A time for an option that must stay below the time-out of transactions. @owns the caller */
static char *within_transaction_ms(const struct settings *settings, long ms)
{
    const char *timeout_ms = settings_text(settings, "kafka.transaction.timeout.ms");
    long most_ms = timeout_ms == NULL ? ms : strtol(timeout_ms, NULL, 10) / 2;
    return text_format("%ld", most_ms < ms ? most_ms : ms);
}

static int open_client(struct kafka_producer *p, const struct kafka_producer_spec *spec,
                       struct error *e)
{
    /* Only full batches are to go out by themselves: see advance(). */
    OWNED char *linger_ms = within_transaction_ms(spec->settings, LINGER_MS);
    /* Only this time-out ends the wait for the brokers to confirm the offsets. */
    OWNED char *request_ms = within_transaction_ms(
        spec->settings, spec->is_patient ? PATIENT_MS : (long)kafka_silence_ms());
    const struct kafka_option defaults[] = {
        {"partitioner", "murmur2_random"}, /* the Java client's */
        {"linger.ms", linger_ms},
        {"queue.buffering.max.kbytes", "17408"}, /* room for the largest row */
        {"retry.backoff.ms", "20"},
        {"socket.timeout.ms", request_ms},
        {"sticky.partitioning.linger.ms", "10"},
        {NULL, NULL},
    };
    OWNED char *set_bytes = text_format(
        "%" PRIu64, spec->set_bytes > 0 ? spec->set_bytes : kafka_set_bytes(spec->settings));
    const struct kafka_option fixed[] = {
        {"batch.size", set_bytes},
        {"enable.idempotence", "true"},
        {"delivery.report.only.error", spec->on_delivered == NULL ? "true" : "false"},
        {spec->transactional_id == NULL ? NULL : "transactional.id", spec->transactional_id},
        {NULL, NULL},
    };
    const struct kafka_client_spec client = {
        .type = RD_KAFKA_PRODUCER,
        .label = spec->label,
        .settings = spec->settings,
        .defaults = spec->defaults != NULL ? spec->defaults : defaults,
        .fixed = fixed,
        .on_delivery = on_delivery,
        .on_throttle = on_throttle,
        .configure = watch_replies,
        .context = p,
        .is_quiet = true,
    };
    return kafka_client_open(&p->client, &client, e);
}

uint64_t kafka_set_bytes(const struct settings *s)
{
    return kafka_option_number(s, "kafka.batch.size", KAFKA_MESSAGE_BYTES);
}

int kafka_producer_open(struct kafka_producer **producer, const struct kafka_producer_spec *spec,
                        struct error *e)
{
    struct kafka_producer *p = memory_zero(1, sizeof *p);
    int rc = open_client(p, spec, e);
    if (rc != 0) {
        memory_free(p);
        return rc;
    }
    p->handle = kafka_client_handle(p->client);
    p->has_own_partitioner = settings_text(spec->settings, "kafka.partitioner") != NULL;
    p->is_stopped = spec->is_stopped;
    p->on_delivered = spec->on_delivered;
    p->context = spec->context;
    p->fails_at_quota = spec->fails_at_quota;
    *producer = p;
    return 0;
}

void kafka_producer_close(struct kafka_producer *p)
{
    if (p == NULL) {
        return;
    }
    if (p->may_abort) { /* otherwise readers wait for the next fence, or for its time-out */
        take_code(kafka.abort_transaction(p->handle, ABORT_MS));
    }
    /* librdkafka 2.0 frees memory twice if a request is answered with "fenced" while the producer
     * is being destroyed. After the purge, it ignores such answers. */
    kafka.purge(p->handle, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
    for (uint32_t i = 0; i < p->topic_count; i++) {
        kafka.topic_destroy(p->topics[i].handle);
    }
    kafka_client_close(p->client);
    arena_deinit(&p->arena);
    memory_free(p->topics);
    memory_free(p->failed_action);
    memory_free(p);
}

struct kafka_client *kafka_producer_client(const struct kafka_producer *p)
{
    return p->client;
}

struct kafka_refusal kafka_producer_refusal(const struct kafka_producer *p)
{
    return p->refusal;
}

bool kafka_producer_was_throttled(const struct kafka_producer *p)
{
    return p->muted_until_us != 0;
}

/* --- topics --- */

static rd_kafka_resp_err_t ask_for_topic(struct kafka_producer *p, rd_kafka_topic_t *topic, int ms)
{
    const struct rd_kafka_metadata *found = NULL;
    rd_kafka_resp_err_t code = kafka.metadata(p->handle, 0, topic, &found, ms);
    if (code == 0) {
        code = found->topic_cnt == 1 ? found->topics[0].err : RD_KAFKA_RESP_ERR__BAD_MSG;
        kafka.metadata_destroy(found);
    }
    return code;
}

static bool must_ask_again(const struct kafka_wait *w, rd_kafka_resp_err_t code)
{
    if (code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART) {
        return kafka_wait_elapsed_ms(w) < NEW_TOPIC_MS &&
               kafka_wait_again(w, RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE);
    }
    OWNED char *trouble = kafka_client_trouble(w->client);
    bool is_unreachable = code == RD_KAFKA_RESP_ERR__TRANSPORT && trouble != NULL &&
                          kafka_wait_elapsed_ms(w) >= UNREACHABLE_MS;
    return !is_unreachable && kafka_wait_again(w, code);
}

static int check_topic(struct kafka_producer *p, rd_kafka_topic_t *topic, struct error *e)
{
    OWNED char *action = text_format("reach the topic %s", kafka.topic_name(topic));
    struct kafka_wait w = kafka_wait_begin(p->client, p->is_stopped, action);
    rd_kafka_resp_err_t code = 0;
    rd_kafka_resp_err_t before = 0;
    do {
        code = ask_for_topic(p, topic, kafka_wait_request_ms(&w));
        if (code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART && before != code) {
            w.since_us = clock_elapsed_us();
            before = code;
        }
    } while (must_ask_again(&w, code));
    if (code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART) {
        return error_set(e, MILL_EREJECTED, "the topic %s does not exist; create it first",
                         kafka.topic_name(topic));
    }
    return kafka_wait_end(&w, code, e);
}

static int add_topic(struct kafka_producer *p, struct slice name, rd_kafka_topic_t **topic,
                     struct error *e)
{
    OWNED char *text = memory_copy(name.data, name.size);
    rd_kafka_topic_conf_t *conf = kafka.default_topic_conf_dup(p->handle);
    if (!p->has_own_partitioner) {
        produce_batch_watch(conf, &p->arena);
    }
    *topic = kafka.topic_new(p->handle, text, conf);
    if (*topic == NULL) {
        return error_set(e, MILL_EINVAL, "cannot use the topic %s with these options: %s", text,
                         kafka.err2str(kafka.last_error()));
    }
    p->topics = memory_room(p->topics, p->topic_count, &p->topic_capacity, sizeof *p->topics);
    p->topics[p->topic_count++] =
        (struct known_topic){{kafka.topic_name(*topic), strlen(text)}, *topic};
    return check_topic(p, *topic, e);
}

int kafka_producer_topic(struct kafka_producer *p, struct slice name, rd_kafka_topic_t **topic,
                         struct error *e)
{
    for (uint32_t i = 0; i < p->topic_count; i++) {
        if (slice_equal(p->topics[i].name, name)) {
            *topic = p->topics[i].handle;
            return 0;
        }
    }
    return add_topic(p, name, topic, e);
}

/* --- messages --- */

static bool is_held_too_long(const struct kafka_producer *p)
{
    return p->fails_at_quota && p->muted_until_us - clock_elapsed_us() > QUOTA_MS * INT64_C(1000);
}

/* The time for which a quota mutes a broker does not count as silence. */
static bool waits_again(struct kafka_producer *p, const struct kafka_wait *w,
                        rd_kafka_resp_err_t code)
{
    struct kafka_wait excused = *w;
    excused.since_us = p->muted_until_us > w->since_us ? p->muted_until_us : w->since_us;
    return p->failure == 0 && !is_held_too_long(p) && kafka_wait_again(&excused, code);
}

/* The report of a message that failed says more than the code of a call. */
static int end_sending(struct kafka_producer *p, struct kafka_wait *w, rd_kafka_resp_err_t code,
                       struct error *e)
{
    if (code != 0 || p->failure != 0) {
        kafka.poll(p->handle, p->refusal.code != 0 ? 0 : KAFKA_STEP_MS);
    }
    if (code != 0 && p->failure == 0 && is_held_too_long(p)) {
        return error_set(e, MILL_EDOWN,
                         "a quota of the brokers delays a transaction; the next ones are smaller");
    }
    code = code == RD_KAFKA_RESP_ERR__QUEUE_FULL ? RD_KAFKA_RESP_ERR__TIMED_OUT : code;
    w->action = p->failure != 0 ? p->failed_action : w->action;
    return kafka_wait_end(w, p->failure != 0 ? p->failure : code, e);
}

/* Wait a little for the queue to become shorter; longer while the brokers are silent.
 *
 * Only a flush sends the batches that are not full. It makes all batches due, and librdkafka's
 * thread spins as long as a batch is due but must wait for a reply. So flushes are brief, and come
 * only when no reply is expected soon. A flush sends nothing while the brokers add partitions to
 * the transaction, so then the next one follows at once.
 * @return whether the queue has become shorter */
static bool advance(struct kafka_producer *p, const struct kafka_wait *w)
{
    int waiting = kafka.outq_len(p->handle);
    int64_t silent_ms = kafka_wait_elapsed_ms(w);
    if (p->batches_out <= 0 || silent_ms >= SLOW_MS) {
        kafka.flush(p->handle, PUSH_MS);
    }
    int step_ms = 2 + (int)(silent_ms < SLOW_MS ? silent_ms : SLOW_MS) / 10;
    int steps = p->batches_out <= 0 && silent_ms < SLOW_MS ? 1 : 8;
    for (int i = 0; i < steps && waiting > 0 && kafka.outq_len(p->handle) >= waiting; i++) {
        kafka.poll(p->handle, step_ms);
    }
    return kafka.outq_len(p->handle) < waiting;
}

/* @return whether the queue was full, and it is worth another try */
static bool make_room(struct kafka_producer *p, const struct kafka_wait *w,
                      rd_kafka_resp_err_t code)
{
    if (code != RD_KAFKA_RESP_ERR__QUEUE_FULL || p->failure != 0) {
        return false;
    }
    advance(p, w);
    return waits_again(p, w, RD_KAFKA_RESP_ERR__TIMED_OUT);
}

static void *opaque_of(const struct kafka_message *m)
{
    return (void *)(uintptr_t)m->number; /* NOLINT(performance-no-int-to-ptr): never dereferenced */
}

static int32_t partition_of(const struct kafka_message *m)
{
    return m->partition == KAFKA_PARTITION_FIRST ? 0 : m->partition;
}

static rd_kafka_resp_err_t enqueue(struct kafka_producer *p, const struct kafka_message *m)
{
    return kafka.producev(p->handle, RD_KAFKA_VTYPE_RKT, m->topic, RD_KAFKA_VTYPE_PARTITION,
                          partition_of(m), RD_KAFKA_VTYPE_MSGFLAGS, RD_KAFKA_MSG_F_COPY,
                          RD_KAFKA_VTYPE_KEY, m->key.data, m->key.size, RD_KAFKA_VTYPE_VALUE,
                          m->value.data, m->value.size, RD_KAFKA_VTYPE_HEADERS, m->headers,
                          RD_KAFKA_VTYPE_TIMESTAMP, m->time_ms, RD_KAFKA_VTYPE_OPAQUE, opaque_of(m),
                          RD_KAFKA_VTYPE_END);
}

static int send_alone(struct kafka_producer *p, const struct kafka_message *m, struct error *e)
{
    rd_kafka_resp_err_t code = enqueue(p, m);
    if (code == 0) {
        return 0;
    }
    struct kafka_wait w = kafka_wait_begin(p->client, p->is_stopped, "send messages");
    while (make_room(p, &w, code)) {
        code = enqueue(p, m);
    }
    return code == 0 ? 0 : end_sending(p, &w, code, e);
}

/* Once the queue is full, the library refuses all further messages of a call. */
static int send_run(struct kafka_producer *p, rd_kafka_message_t *run, int count, struct error *e)
{
    struct kafka_wait w = kafka_wait_begin(p->client, p->is_stopped, "send messages");
    rd_kafka_resp_err_t code = 0;
    int at = 0;
    do {
        kafka.produce_batch(p->produce_batch_topic, run->partition, RD_KAFKA_MSG_F_COPY, &run[at],
                            count - at);
        while (at < count && (code = run[at].err) == 0) {
            at++;
        }
    } while (make_room(p, &w, code));
    return end_sending(p, &w, code, e);
}

static int send_produce_batch(struct kafka_producer *p, struct error *e)
{
    struct produce_batch *t = &p->produce_batch;
    bool needs_sort = t->count > 0 && p->is_batch_by_key;
    produce_batch_sort(t, needs_sort ? produce_batch_partitions(p->produce_batch_topic) : 0);
    int rc = 0;
    for (int at = 0, count = 0; at < t->count && rc == 0; at += count) {
        count = produce_batch_run(t, at);
        rc = send_run(p, &t->messages[at], count, e);
    }
    produce_batch_clear(t);
    return rc;
}

int kafka_producer_send(struct kafka_producer *p, const struct kafka_message *m, struct error *e)
{
    bool is_by_key = m->partition == RD_KAFKA_PARTITION_UA;
    bool fits_produce_batch = m->headers == NULL && m->time_ms == 0 &&
                              (is_by_key || m->partition == KAFKA_PARTITION_FIRST) &&
                              m->key.size + m->value.size <= PRODUCE_BATCH_MESSAGE_BYTES;
    bool has_room = p->produce_batch_topic == m->topic && p->is_batch_by_key == is_by_key &&
                    produce_batch_has_room(&p->produce_batch);
    int rc = fits_produce_batch && has_room ? 0 : send_produce_batch(p, e);
    if (rc == 0 && fits_produce_batch) {
        p->produce_batch_topic = m->topic;
        p->is_batch_by_key = is_by_key;
        produce_batch_add(&p->produce_batch, m->key, m->value);
        rd_kafka_message_t *added = &p->produce_batch.messages[p->produce_batch.count - 1];
        added->_private = opaque_of(m);
        added->partition = partition_of(m);
        return 0;
    }
    rc = rc == 0 ? send_alone(p, m, e) : rc;
    if (rc != 0 && m->headers != NULL) {
        kafka.headers_destroy(m->headers);
    }
    return rc;
}

int kafka_producer_flush(struct kafka_producer *p, struct error *e)
{
    int rc = send_produce_batch(p, e);
    if (rc != 0) {
        return rc;
    }
    struct kafka_wait w = kafka_wait_begin(p->client, p->is_stopped, "send messages");
    rd_kafka_resp_err_t code = 0;
    do {
        w.since_us = advance(p, &w) ? clock_elapsed_us() : w.since_us;
        code = kafka.outq_len(p->handle) == 0 ? 0 : RD_KAFKA_RESP_ERR__TIMED_OUT;
    } while (waits_again(p, &w, code));
    return end_sending(p, &w, code, e);
}

/* --- transactions --- */

/* Repeat a call that goes on where it timed out. */
static int complete(struct kafka_producer *p, rd_kafka_error_t *(*call)(rd_kafka_t *, int),
                    const char *action, struct error *e)
{
    struct kafka_wait w = kafka_wait_begin(p->client, p->is_stopped, action);
    rd_kafka_resp_err_t code = 0;
    bool is_resumable = false;
    do {
        rd_kafka_error_t *error = call(p->handle, KAFKA_STEP_MS);
        is_resumable = kafka.error_is_retriable(error);
        code = take_code(error);
    } while (is_resumable && kafka_wait_again(&w, RD_KAFKA_RESP_ERR__TIMED_OUT));
    return kafka_wait_end(&w, code, e);
}

int kafka_producer_fence(struct kafka_producer *p, struct error *e)
{
    return complete(p, kafka.init_transactions, "set up transactions", e);
}

int kafka_producer_begin(struct kafka_producer *p, struct error *e)
{
    struct kafka_wait w = kafka_wait_begin(p->client, p->is_stopped, "begin a transaction");
    int rc = kafka_wait_end(&w, take_code(kafka.begin_transaction(p->handle)), e);
    p->may_abort = rc == 0;
    return rc;
}

static int add_offsets(struct kafka_producer *p, const rd_kafka_topic_partition_list_t *offsets,
                       const rd_kafka_consumer_group_metadata_t *group, struct error *e)
{
    struct kafka_wait w = kafka_wait_begin(p->client, p->is_stopped, "complete a transaction");
    /* The offsets may go over a connection that a quota has muted. */
    while (p->muted_until_us != 0 && clock_elapsed_us() < p->muted_until_us &&
           !atomic_load(p->is_stopped)) {
        kafka.poll(p->handle, KAFKA_STEP_MS);
    }
    rd_kafka_error_t *error =
        kafka.send_offsets_to_transaction(p->handle, offsets, group, OFFSETS_MS);
    return kafka_wait_end(&w, take_code(error), e);
}

int kafka_producer_add_offsets(struct kafka_producer *p,
                               const rd_kafka_topic_partition_list_t *offsets,
                               const rd_kafka_consumer_group_metadata_t *group, struct error *e)
{
    int rc = kafka_producer_flush(p, e);
    rc = rc == 0 ? FAILPOINT_RESULT(kafka_after_messages, e) : rc;
    return rc == 0 ? add_offsets(p, offsets, group, e) : rc;
}

enum kafka_outcome kafka_producer_end(struct kafka_producer *p, struct error *e)
{
    int rc = FAILPOINT_RESULT(kafka_before_commit, e);
    if (rc != 0) {
        return KAFKA_NOT_DONE;
    }
    p->may_abort = false;
    rc = complete(p, kafka.commit_transaction, "commit a transaction", e);
    rc = rc == 0 ? FAILPOINT_RESULT(kafka_after_commit, e) : rc;
    if (rc == 0 && atomic_load(&p->has_lost_reply)) {
        rc = error_set(e, MILL_EDOWN, "a connection broke during a transaction");
    }
    return rc == 0 ? KAFKA_DONE : KAFKA_UNKNOWN;
}

enum kafka_outcome kafka_producer_commit(struct kafka_producer *p,
                                         const rd_kafka_topic_partition_list_t *offsets,
                                         const rd_kafka_consumer_group_metadata_t *group,
                                         struct error *e)
{
    int rc = kafka_producer_add_offsets(p, offsets, group, e);
    return rc == 0 ? kafka_producer_end(p, e) : KAFKA_NOT_DONE;
}
