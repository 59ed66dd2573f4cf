/* Queues, and what the caller takes from them: events, and messages with their headers. */
#include "client.h"

/* --- queues --- */

rd_kafka_queue_t *fake_queue_lend(rd_kafka_queue_t *q)
{
    q->references++;
    q->client->lent++;
    return q;
}

static rd_kafka_queue_t *api_queue_new(rd_kafka_t *k)
{
    return fake_queue_lend(NEW(rd_kafka_queue_t, .client = k));
}

static void api_queue_destroy(rd_kafka_queue_t *q)
{
    REQUIRE(q->references > 0, "a queue is destroyed once");
    q->references--;
    q->client->lent--;
}

static void api_queue_cb_event_enable(rd_kafka_queue_t *q, __typeof__(q->on_news) call,
                                      void *context)
{
    q->on_news = call;
    q->context = context;
}

static void api_queue_yield(rd_kafka_queue_t *q)
{
    REQUIRE(q->references > 0, "a destroyed queue is not used");
    q->must_yield = true;
    fake.host.wake(q);
}

void fake_queue_add(rd_kafka_queue_t *q, rd_kafka_event_t *event)
{
    event->next = NULL;
    if (q->first != NULL) {
        q->last->next = event;
        q->last = event;
        return;
    }
    q->first = q->last = event;
    fake.host.wake(q);
    if (q->on_news != NULL && q->references > 0) {
        q->on_news(q->client, q->context);
    }
}

void fake_queue_post(rd_kafka_queue_t *q, rd_kafka_event_type_t type, code_t code, void *result)
{
    fake_queue_add(q, NEW(rd_kafka_event_t, .message.err = code, .type = type, .result = result));
}

/* A marker moves the position, but the caller does not see it. */
static rd_kafka_event_t *take_ready(rd_kafka_queue_t *q)
{
    while (q->first != NULL) {
        rd_kafka_event_t *event = q->first;
        q->first = event->next;
        if (event->cursor == NULL) {
            return event;
        }
        if (event->record != NULL) {
            event->cursor->position = event->message.offset + 1;
        }
        if (!event->cursor->is_stopped && (event->record == NULL || !event->record->is_marker)) {
            return event;
        }
    }
    return NULL;
}

static rd_kafka_event_t *take(rd_kafka_queue_t *q, int timeout_ms)
{
    int64_t until_us = fake_deadline(timeout_ms);
    do {
        REQUIRE(q->references > 0, "a destroyed queue is not used");
        rd_kafka_event_t *event = take_ready(q);
        if (event != NULL) {
            return event;
        }
    } while (!q->must_yield && fake_wait(q, until_us));
    q->must_yield = false;
    return NULL;
}

static rd_kafka_event_t *api_queue_poll(rd_kafka_queue_t *q, int timeout_ms)
{
    rd_kafka_event_t *event = take(q, timeout_ms);
    if (event != NULL) {
        event->holder = q->client;
        q->client->lent++;
    }
    return event;
}

/* The library only logs that a partition is missing; consume_callback_queue passes it on. */
static rd_kafka_message_t *api_consume_queue(rd_kafka_queue_t *q, int timeout_ms)
{
    rd_kafka_event_t *event = api_queue_poll(q, timeout_ms);
    while (event != NULL && event->message.err == ERR(_UNKNOWN_PARTITION)) {
        kafka.event_destroy(event);
        event = api_queue_poll(q, timeout_ms);
    }
    return (rd_kafka_message_t *)event;
}

static int api_consume_callback_queue(rd_kafka_queue_t *q, int timeout_ms,
                                      void (*call)(rd_kafka_message_t *, void *), void *context)
{
    int count = 0;
    for (rd_kafka_event_t *event = take(q, timeout_ms); event != NULL; event = take_ready(q)) {
        call(&event->message, context);
        count++;
    }
    return count;
}

/* --- events --- */

static void api_event_destroy(rd_kafka_event_t *event)
{
    if (event != NULL) {
        REQUIRE(event->holder != NULL, "an event or a message is destroyed once");
        event->holder->lent--;
        *event = (rd_kafka_event_t){.message.err = ERR(_DESTROY)};
    }
}

static code_t api_event_error(rd_kafka_event_t *event)
{
    return event->message.err;
}

static rd_kafka_event_type_t api_event_type(const rd_kafka_event_t *event)
{
    return event == NULL ? RD_KAFKA_EVENT_NONE : event->type;
}

static list_t *api_event_topic_partition_list(rd_kafka_event_t *event)
{
    return event->result;
}

/* --- messages --- */

rd_kafka_message_t fake_message_of(const struct record *r, rd_kafka_topic_t *t, int32_t partition)
{
    const struct fake_message *m = &r->message;
    rd_kafka_message_t shown = {.rkt = t,
                                .partition = partition,
                                .len = m->value_size,
                                .key_len = m->key_size,
                                .offset = m->offset};
    memcpy(&shown.key, &m->key, sizeof m->key); /* the library's pointers are not const */
    memcpy(&shown.payload, &m->value, sizeof m->value);
    return shown;
}

static const struct record *record_of(const rd_kafka_message_t *m)
{
    return ((const rd_kafka_event_t *)m)->record;
}

static void api_message_destroy(rd_kafka_message_t *m)
{
    api_event_destroy((rd_kafka_event_t *)m);
}

static int32_t api_message_broker_id(const rd_kafka_message_t *m)
{
    (void)m;
    return BROKER_ID;
}

static const char *api_message_errstr(const rd_kafka_message_t *m)
{
    return m->err == 0 ? NULL : kafka.err2str(m->err);
}

static int64_t api_message_timestamp(const rd_kafka_message_t *m, rd_kafka_timestamp_type_t *type)
{
    if (type != NULL) {
        *type = m->err != 0 ? RD_KAFKA_TIMESTAMP_NOT_AVAILABLE : RD_KAFKA_TIMESTAMP_CREATE_TIME;
    }
    return m->err != 0 ? -1 : record_of(m)->message.timestamp_ms;
}

static code_t api_message_headers(const rd_kafka_message_t *m, rd_kafka_headers_t **headers)
{
    *headers = m->err != 0 ? NULL : record_of(m)->headers;
    return *headers == NULL ? ERR(_NOENT) : 0;
}

/* --- headers --- */

struct header {
    const char *name;
    const void *value;
    size_t size;
};

struct rd_kafka_headers_s {
    struct vector all;
    bool is_taken;
};

static rd_kafka_headers_t *api_headers_new(size_t room)
{
    (void)room;
    return fake_zero(1, sizeof(rd_kafka_headers_t));
}

static void api_headers_destroy(rd_kafka_headers_t *headers)
{
    REQUIRE(!headers->is_taken, "headers are destroyed, or sent, once");
    headers->is_taken = true;
}

static code_t api_header_add(rd_kafka_headers_t *headers, const char *name, ssize_t name_size,
                             const void *value, ssize_t value_size)
{
    size_t size = value == NULL ? 0 : value_size < 0 ? strlen(value) : (size_t)value_size;
    char *copy = name_size < 0 ? fake_text(name) : fake_copy(name, (size_t)name_size);
    fake_push(&headers->all, NEW(struct header, copy, fake_copy(value, size), size));
    return 0;
}

static size_t api_header_cnt(const rd_kafka_headers_t *headers)
{
    return headers->all.count;
}

static code_t api_header_get_all(const rd_kafka_headers_t *headers, size_t index, const char **name,
                                 const void **value, size_t *size)
{
    if (index >= headers->all.count) {
        return ERR(_NOENT);
    }
    const struct header *h = headers->all.items[index];
    *name = h->name;
    *value = h->value;
    *size = h->size;
    return 0;
}

void fake_install_queues(void)
{
    kafka.queue_new = api_queue_new;
    kafka.queue_destroy = api_queue_destroy;
    kafka.queue_cb_event_enable = api_queue_cb_event_enable;
    kafka.queue_yield = api_queue_yield;
    kafka.queue_poll = api_queue_poll;
    kafka.consume_queue = api_consume_queue;
    kafka.consume_callback_queue = api_consume_callback_queue;
    kafka.event_destroy = api_event_destroy;
    kafka.event_error = api_event_error;
    kafka.event_type = api_event_type;
    kafka.event_topic_partition_list = api_event_topic_partition_list;
    kafka.message_destroy = api_message_destroy;
    kafka.message_broker_id = api_message_broker_id;
    kafka.message_errstr = api_message_errstr;
    kafka.message_timestamp = api_message_timestamp;
    kafka.message_headers = api_message_headers;
    kafka.headers_new = api_headers_new;
    kafka.headers_destroy = api_headers_destroy;
    kafka.header_add = api_header_add;
    kafka.header_cnt = api_header_cnt;
    kafka.header_get_all = api_header_get_all;
}
