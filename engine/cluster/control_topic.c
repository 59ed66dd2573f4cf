#include "cluster/control_topic.h"

#include <time.h>

#include "base/lock.h"
#include "base/log.h"
#include "base/text.h"
#include "base/thread.h"
#include "cluster/kafka_inbox.h"
#include "cluster/topics.h"
#include "pipeline/client/kafka_producer.h"

struct outgoing {
    struct outgoing *next;
    size_t size;
    char bytes[];
};

struct control_topic {
    const struct share *share;
    char *topic;
    struct source_wakeup wakeup;
    atomic_bool is_stopped;
    pthread_t thread;
    bool is_started;

    pthread_mutex_t lock; /* protects this group of fields */
    pthread_cond_t has_work;
    struct outgoing *outgoing;
    uint64_t asked; /* how often the topic's end was asked for */
    uint64_t answered;
    int64_t end;
    struct error failure;

    /* Used only by the coordinator. */
    struct kafka_inbox *inbox;
    int64_t next; /* the offset to take; -1: the topic may not exist yet */

    /* Used only by the thread. */
    struct admin admin;
    bool has_trouble;
};

/* --- the thread --- */

static int create_topic(const struct control_topic *c, struct error *e)
{
    static const struct kafka_option config[] = {
        {"cleanup.policy", "delete"},
        {"max.message.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
        {"retention.bytes", "-1"},
        {"retention.ms", "-1"},
        {NULL, NULL},
    };
    int replicas = (int)settings_count(&c->share->settings, "replicas");
    return topics_create(&c->admin, &(struct topic_spec){c->topic, 1, replicas, config}, e);
}

static int find_end(struct control_topic *c, uint64_t asked, struct error *e)
{
    OWNED_PARTITIONS *list = kafka.topic_partition_list_new(1);
    kafka.topic_partition_list_add(list, c->topic, 0);
    int rc = c->answered == 0 ? create_topic(c, e) : 0;
    rc = rc == 0 ? topics_find_ends(&c->admin, list, e) : rc;
    if (rc == 0) {
        LOCKED(&c->lock);
        c->end = list->elems[0].offset;
        c->answered = asked;
    }
    return rc;
}

static void drop_outgoing(struct control_topic *c)
{
    LOCKED(&c->lock);
    struct outgoing *first = c->outgoing;
    c->outgoing = first->next;
    memory_free(first);
}

/* Messages are rare, so each has its own producer. */
static int deliver(struct control_topic *c, const struct outgoing *pending, struct error *e)
{
    static const struct kafka_option defaults[] = {
        {"message.max.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)}, {NULL, NULL}};
    const struct kafka_producer_spec spec = {c->share->label, &c->share->settings,
                                             .is_stopped = &c->is_stopped, .defaults = defaults};
    struct kafka_message m = {.value = {pending->bytes, pending->size}};
    struct kafka_producer *p = NULL;
    int rc = kafka_producer_open(&p, &spec, e);
    rc = rc == 0 ? kafka_producer_topic(p, slice_of(c->topic), &m.topic, e) : rc;
    rc = rc == 0 ? kafka_producer_send(p, &m, e) : rc;
    rc = rc == 0 ? kafka_producer_flush(p, e) : rc;
    kafka_producer_close(p);
    if (rc == 0) {
        drop_outgoing(c);
    }
    return rc;
}

/* Find the topic's end or send one message. Waits up to a second if idle or after a failure. */
static int work(struct control_topic *c, struct error *e)
{
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec++;
    pthread_mutex_lock(&c->lock);
    if (!c->is_stopped && (c->has_trouble || (c->outgoing == NULL && c->asked == c->answered))) {
        pthread_cond_timedwait(&c->has_work, &c->lock, &until);
    }
    const struct outgoing *pending = c->outgoing;
    uint64_t asked = c->asked;
    pthread_mutex_unlock(&c->lock);
    (void)kafka.poll(kafka_client_handle(c->admin.client), 0);
    if (asked != c->answered) {
        return find_end(c, asked, e);
    }
    return pending != NULL ? deliver(c, pending, e) : 0;
}

static void take_failure(struct control_topic *c, struct error *e)
{
    if (!text_starts_with(e->message, c->share->label)) {
        error_prefix(e, "%s: ", c->share->label);
    }
    if (e->code != MILL_EDOWN) {
        LOCKED(&c->lock);
        c->failure = *e;
    } else if (!c->has_trouble && !c->is_stopped) {
        log_warn("%s; trying again", e->message);
    }
}

static void *run(void *context)
{
    struct control_topic *c = context;
    while (!c->is_stopped) {
        struct error e;
        int rc = work(c, &e);
        if (rc != 0) {
            take_failure(c, &e);
        }
        c->has_trouble = rc != 0;
        c->wakeup.ring(c->wakeup.context);
    }
    return NULL;
}

/* --- the coordinator's side --- */

int control_topic_open(struct control_topic **result, const struct share *share,
                       struct source_wakeup wakeup, struct error *e)
{
    struct control_topic *c = *result = memory_alloc(sizeof *c);
    *c = (struct control_topic){share, text_format("%s-control", share->prefix), wakeup, .asked = 1,
                                .next = -1};
    pthread_mutex_init(&c->lock, NULL);
    condition_init(&c->has_work);
    const struct kafka_inbox_spec inbox = {share->label, &share->settings, c->topic,
                                           .ring = wakeup.ring, .context = wakeup.context};
    int rc = admin_open(&c->admin, share, e);
    c->admin.is_stopped = &c->is_stopped;
    rc = rc == 0 ? kafka_inbox_open(&c->inbox, &inbox, e) : rc;
    if (rc == 0) {
        c->is_started = true;
        thread_start(&c->thread, run, c);
    }
    return rc;
}

static void stop(struct control_topic *c)
{
    LOCKED(&c->lock);
    c->is_stopped = true;
    pthread_cond_signal(&c->has_work);
}

void control_topic_close(struct control_topic *c)
{
    if (c->is_started) {
        stop(c);
        pthread_join(c->thread, NULL);
    }
    while (c->outgoing != NULL) {
        drop_outgoing(c);
    }
    kafka_inbox_close(c->inbox);
    kafka_client_close(c->admin.client);
    pthread_cond_destroy(&c->has_work);
    pthread_mutex_destroy(&c->lock);
    memory_free(c->topic);
    memory_free(c);
}

void control_topic_send(struct control_topic *c, struct slice message)
{
    struct outgoing *pending = memory_zero(1, sizeof *pending + message.size);
    pending->size = message.size;
    memcpy(pending->bytes, message.data, message.size);
    LOCKED(&c->lock);
    struct outgoing **last = &c->outgoing;
    while (*last != NULL) {
        last = &(*last)->next;
    }
    *last = pending;
    pthread_cond_signal(&c->has_work);
}

static int poll_thread(struct control_topic *c, struct error *e)
{
    LOCKED(&c->lock);
    if (c->failure.code != 0) {
        *e = c->failure;
    } else if (c->answered > 0 && c->next < 0) {
        c->next = 0;
        kafka_inbox_start(c->inbox, 0, 0);
    }
    return c->failure.code;
}

int control_topic_take(struct control_topic *c, struct slice *message, struct error *e)
{
    const rd_kafka_message_t *m = NULL;
    kafka_inbox_release(c->inbox);
    int rc = poll_thread(c, e);
    rc = rc == 0 ? kafka_inbox_take(c->inbox, &m, e) : rc;
    if (rc == 1 && m != NULL) {
        c->next = m->offset + 1;
        *message = (struct slice){m->payload, m->len};
    }
    return rc;
}

void control_topic_catch_up(struct control_topic *c)
{
    LOCKED(&c->lock);
    c->asked++;
    pthread_cond_signal(&c->has_work);
}

bool control_topic_has_caught_up(struct control_topic *c)
{
    LOCKED(&c->lock);
    if (c->next >= 0 && c->next < c->end) { /* another program's transaction ends with no message */
        int64_t position = kafka_inbox_position(c->inbox, 0);
        c->next = position > c->next ? position : c->next;
    }
    return c->answered == c->asked && c->next >= c->end;
}
