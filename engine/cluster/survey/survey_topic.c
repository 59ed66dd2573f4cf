#include "cluster/survey/survey_topic.h"

#include <time.h>

#include "base/lock.h"
#include "base/log.h"
#include "base/text.h"
#include "base/thread.h"
#include "cluster/kafka_inbox.h"
#include "pipeline/client/kafka_producer.h"

/* A question of each client, and answers to those of three other instances. */
#define OUTGOING_MAX (4 * (LIMIT_DASHBOARD_CLIENTS + LIMIT_CONTROL_CLIENTS))
#define RETRY_S      1
#define IDLE_S       60

struct work {
    struct buffer outgoing[OUTGOING_MAX];
    uint32_t count;
    size_t bytes;
    bool wants_members;
};

struct survey_topic {
    const struct share *share;
    char *topic;
    struct source_wakeup wakeup;
    pthread_t thread;
    struct outage refusal;
    atomic_bool is_stopped;
    atomic_bool is_set_up;
    _Atomic int64_t start; /* where the inbox must begin; -1: the inbox reads on */

    pthread_mutex_t lock; /* protects this group of fields */
    pthread_cond_t has_work;
    struct work work;
    struct members members;
    bool has_members;

    struct kafka_inbox *inbox; /* used only by the coordinator */

    /* Used only by the thread. */
    struct admin admin;
    struct kafka_producer *producer;
};

/* Cuts the error's advice, after a semicolon, since it is meant for the topics of outputs. */
static void note_refusal(struct survey_topic *t, const struct error *e)
{
    OWNED char *text = text_format(
        "%.*s; `stats`, `state` and `why` see only this instance until it may create, read and "
        "write the topic %s",
        (int)strcspn(e->message, ";"), e->message, t->topic);
    outage_note(&t->refusal, "%s", text);
    log_warn_once(t->topic, "%s: %s", t->share->label, text);
}

static void work_deinit(struct work *w)
{
    for (uint32_t i = 0; i < w->count; i++) {
        buffer_deinit(&w->outgoing[i]);
    }
}

/* --- the thread --- */

static int open_admin(struct survey_topic *t, struct error *e)
{
    int rc = t->admin.client == NULL ? admin_open(&t->admin, t->share, e) : 0;
    t->admin.is_stopped = &t->is_stopped;
    return rc;
}

static void close_clients(struct survey_topic *t)
{
    kafka_producer_close(t->producer);
    kafka_client_close(t->admin.client);
    t->producer = NULL;
    t->admin.client = NULL;
}

static int set_up(struct survey_topic *t, struct error *e)
{
    static const struct kafka_option config[] = {
        {"cleanup.policy", "delete"},
        {"max.message.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
        {"retention.ms", "600000"},
        {"segment.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
        {NULL, NULL},
    };
    int replicas = (int)settings_count(&t->share->settings, "replicas");
    OWNED_PARTITIONS *ends = kafka.topic_partition_list_new(1);
    kafka.topic_partition_list_add(ends, t->topic, 0);
    int rc = open_admin(t, e);
    rc = rc == 0 ? topics_create(&t->admin, &(struct topic_spec){t->topic, 1, replicas, config}, e)
                 : rc;
    rc = rc == 0 ? topics_find_ends(&t->admin, ends, e) : rc;
    if (rc == 0) {
        outage_end(&t->refusal);
        t->is_set_up = true;
        t->start = ends->elems[0].offset;
    }
    return rc;
}

static int deliver(struct survey_topic *t, const struct work *w, struct error *e)
{
    static const struct kafka_option defaults[] = {
        {"allow.auto.create.topics", "false"}, /* the topic would get the brokers' defaults */
        {"message.max.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
        {NULL, NULL},
    };
    const struct kafka_producer_spec spec = {t->share->label, &t->share->settings,
                                             .is_stopped = &t->is_stopped, .defaults = defaults};
    struct kafka_message m = {.partition = 0};
    int rc = t->producer == NULL ? kafka_producer_open(&t->producer, &spec, e) : 0;
    rc = rc == 0 ? kafka_producer_topic(t->producer, slice_of(t->topic), &m.topic, e) : rc;
    for (uint32_t i = 0; i < w->count && rc == 0; i++) {
        m.value = buffer_slice(&w->outgoing[i]);
        rc = kafka_producer_send(t->producer, &m, e);
    }
    return rc == 0 ? kafka_producer_flush(t->producer, e) : rc;
}

static void list_members(struct survey_topic *t)
{
    struct members found = {0};
    struct error e;
    if (open_admin(t, &e) != 0 || members_list(&t->admin, t->share->prefix, &found, &e) != 0) {
        members_deinit(&found);
        return;
    }
    (void)kafka.poll(kafka_client_handle(t->admin.client), 0);
    LOCKED(&t->lock);
    members_deinit(&t->members);
    t->members = found;
    t->has_members = true;
}

static bool is_empty(const struct work *w)
{
    return w->count == 0 && !w->wants_members;
}

static void await_work(struct survey_topic *t, struct work *w)
{
    struct outage refusal;
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    LOCKED(&t->lock);
    until.tv_sec += t->is_set_up || outage_read(&t->refusal, &refusal) ? IDLE_S : RETRY_S;
    if (!t->is_stopped && is_empty(&t->work)) {
        pthread_cond_timedwait(&t->has_work, &t->lock, &until);
    }
    *w = t->work;
    t->work = (struct work){.count = 0};
}

static void *run(void *context)
{
    struct survey_topic *t = context;
    struct work w = {.count = 0};
    for (; !t->is_stopped; await_work(t, &w)) {
        struct error e;
        int rc = t->is_set_up ? 0 : set_up(t, &e);
        rc = rc == 0 && w.count > 0 ? deliver(t, &w, &e) : rc;
        if (rc != 0) {
            t->is_set_up = false;
        }
        if (rc != 0 && rc != MILL_EDOWN) { /* other clients warn of brokers that are down */
            note_refusal(t, &e);
        }
        t->wakeup.ring(t->wakeup.context);
        if (w.wants_members) {
            list_members(t);
        }
        if (rc != 0 || is_empty(&w)) {
            close_clients(t);
        }
        work_deinit(&w);
    }
    work_deinit(&w);
    close_clients(t);
    return NULL;
}

/* --- the coordinator's side --- */

struct survey_topic *survey_topic_open(const struct share *share, struct source_wakeup wakeup)
{
    struct survey_topic *t = memory_alloc(sizeof *t);
    *t = (struct survey_topic){share, text_format("%s-survey", share->prefix), wakeup, .start = -1};
    pthread_mutex_init(&t->lock, NULL);
    condition_init(&t->has_work);
    thread_start(&t->thread, run, t);
    return t;
}

static void wake_thread(struct survey_topic *t)
{
    LOCKED(&t->lock);
    pthread_cond_signal(&t->has_work);
}

void survey_topic_close(struct survey_topic *t)
{
    t->is_stopped = true;
    wake_thread(t);
    pthread_join(t->thread, NULL);
    kafka_inbox_close(t->inbox);
    work_deinit(&t->work);
    members_deinit(&t->members);
    pthread_cond_destroy(&t->has_work);
    pthread_mutex_destroy(&t->lock);
    memory_free(t->topic);
    memory_free(t);
}

bool survey_topic_is_full(struct survey_topic *t)
{
    LOCKED(&t->lock);
    return t->work.count == OUTGOING_MAX || t->work.bytes > LIMIT_CONTROL_ANSWER_BYTES;
}

void survey_topic_send(struct survey_topic *t, struct slice message)
{
    if (survey_topic_is_full(t)) {
        return;
    }
    LOCKED(&t->lock);
    struct buffer *copy = &t->work.outgoing[t->work.count++];
    buffer_init(copy, message.size);
    (void)!buffer_append(copy, message.data, message.size);
    t->work.bytes += message.size;
    pthread_cond_signal(&t->has_work);
}

static int start_inbox(struct survey_topic *t, int64_t offset, struct error *e)
{
    const struct kafka_inbox_spec spec = {
        t->share->label,        &t->share->settings,          t->topic,
        .ring = t->wakeup.ring, .context = t->wakeup.context, .is_mostly_idle = true};
    int rc = t->inbox == NULL ? kafka_inbox_open(&t->inbox, &spec, e) : 0;
    if (rc == 0) {
        kafka_inbox_reset(t->inbox);
        kafka_inbox_start(t->inbox, 0, offset);
    }
    return rc;
}

bool survey_topic_take(struct survey_topic *t, struct slice *message)
{
    const rd_kafka_message_t *m = NULL;
    struct error e;
    int64_t start = atomic_exchange(&t->start, -1);
    int rc = start >= 0 ? start_inbox(t, start, &e) : 0;
    if (t->inbox != NULL) {
        kafka_inbox_release(t->inbox);
        rc = kafka_inbox_take(t->inbox, &m, &e);
    }
    if (rc < 0) {
        kafka_inbox_close(t->inbox);
        t->inbox = NULL;
        t->is_set_up = false;
    }
    if (rc == MILL_EREFUSED) { /* lost messages do not matter: go on at the end */
        wake_thread(t);
    } else if (rc < 0) {
        note_refusal(t, &e);
    } else if (rc == 1 && m != NULL) {
        *message = (struct slice){m->payload, m->len};
    }
    return rc == 1;
}

bool survey_topic_find_refusal(const struct survey_topic *t, struct outage *refusal)
{
    return outage_read(&t->refusal, refusal);
}

void survey_topic_list_members(struct survey_topic *t)
{
    LOCKED(&t->lock);
    t->work.wants_members = true;
    t->has_members = false;
    pthread_cond_signal(&t->has_work);
}

bool survey_topic_take_members(struct survey_topic *t, struct members *members)
{
    LOCKED(&t->lock);
    if (!t->has_members) {
        return false;
    }
    members_deinit(members);
    *members = t->members;
    t->members = (struct members){0};
    t->has_members = false;
    return true;
}
