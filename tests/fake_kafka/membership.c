/*
 * A consumer as the member of a group, with the eager protocol:
 *
 *     OUTSIDE ─► JOINING ─► ASSIGNING ─assign─► STEADY ─► REVOKING ─assign─► OUTSIDE
 */
#include "base/text.h"
#include "client.h"
#include "groups.h"

#define REJOIN_US     (1000 * MS) /* after a failure, or while the topic is missing */
#define JOIN_GRACE_US (3000 * MS)

struct membership {
    struct application application;
    enum { OUTSIDE, JOINING, ASSIGNING, STEADY, REVOKING, LEAVING, CLOSED } state;
    rd_kafka_queue_t queue;
    list_t *assigned;
    struct request *request; /* to join or sync, or a heartbeat; or NULL */
    struct timer news, join, heartbeat, session;
    int64_t heartbeat_us;
    bool is_closing, is_wedged;
};

static struct membership *membership_of(const rd_kafka_t *k)
{
    REQUIRE(!k->is_destroyed, "a destroyed client is not used");
    REQUIRE(k->membership != NULL, "the call needs a group.id");
    return k->membership;
}

static identity_t *copy_identity(const struct membership *m)
{
    return fake_copy(&m->application.identity, sizeof(identity_t));
}

/* --- leaving a generation --- */

static void finish_leave(struct request *r)
{
    r->client->membership->state = CLOSED;
}

static void go_outside(rd_kafka_t *k, int64_t pause_us)
{
    struct membership *m = k->membership;
    fake_cancel(m->request);
    m->request = NULL;
    if (!m->is_closing) {
        m->state = OUTSIDE;
        fake_timer_set(&m->join, pause_us);
    } else if (*m->application.identity.member != '\0' && fake_is_reachable(k)) {
        m->state = LEAVING;
        fake_send(k, &(struct request){FAKE_LEAVE_GROUP, fake_group_leave, finish_leave,
                                       copy_identity(m), .retry_us = 5000 * MS});
    } else {
        m->state = CLOSED;
    }
    fake_membership_review(k);
}

static void revoke_all(struct membership *m)
{
    if (m->state == STEADY) {
        m->state = REVOKING;
        fake_queue_post(&m->queue, RD_KAFKA_EVENT_REBALANCE, ERR(_REVOKE_PARTITIONS), m->assigned);
    }
}

static void take_refusal(rd_kafka_t *k, code_t code)
{
    struct membership *m = k->membership;
    if (code == ERR(UNKNOWN_MEMBER_ID)) {
        m->application.identity.member = "";
        revoke_all(m);
    } else if (code == ERR(ILLEGAL_GENERATION)) {
        m->application.identity.generation = -1;
        revoke_all(m);
    }
    fake_membership_review(k);
}

/* --- joining --- */

static void join_again(const struct request *r)
{
    take_refusal(r->client, r->code);
    go_outside(r->client, fake_random(REJOIN_US));
}

static void finish_sync(struct request *r)
{
    struct membership *m = r->client->membership;
    if (r->code != 0) {
        join_again(r);
        return;
    }
    m->request = NULL;
    m->state = ASSIGNING;
    m->assigned = r->result;
    fake_queue_post(&m->queue, RD_KAFKA_EVENT_REBALANCE, ERR(_ASSIGN_PARTITIONS), m->assigned);
    fake_membership_review(r->client);
}

static void finish_join(struct request *r)
{
    struct membership *m = r->client->membership;
    if (r->code != 0) {
        join_again(r);
        return;
    }
    m->application.is_new = false;
    m->application.identity.member = ((struct application *)r->question)->identity.member;
    m->application.identity.generation = *(int32_t *)r->result;
    struct request sync = {FAKE_SYNC_GROUP, fake_group_sync, finish_sync, copy_identity(m),
                           .timeout_us = m->application.session_us + JOIN_GRACE_US};
    m->request = fake_send(r->client, &sync);
}

static void join(void *client)
{
    rd_kafka_t *k = client;
    struct membership *m = k->membership;
    struct application *a = &m->application;
    if (m->state != OUTSIDE || m->is_wedged) {
        return;
    }
    if (a->topic->count == 0) {
        fake_timer_set(&m->join, REJOIN_US);
        return;
    }
    if (*a->identity.member == '\0') { /* a broker hands it out, in a round trip of its own */
        OWNED char *id = text_format("%s-%08" PRIx64, a->client_id, fake_random(UINT32_MAX));
        a->identity.member = fake_text(id);
        a->is_new = true;
    }
    struct request r = {FAKE_JOIN_GROUP, fake_group_join, finish_join, fake_copy(a, sizeof *a),
                        .timeout_us = a->rebalance_us + JOIN_GRACE_US};
    m->state = JOINING;
    m->request = fake_send(k, &r);
}

/* --- heartbeats --- */

static bool is_in_touch(const rd_kafka_t *k)
{
    return !k->life.is_over && !fake.is_frozen[k->life.process] && fake_is_reachable(k);
}

static bool sends_heartbeats(const struct membership *m)
{
    return m->state == ASSIGNING || m->state == STEADY || m->state == REVOKING;
}

static bool is_heard(const rd_kafka_t *k, const char *member)
{
    const identity_t *who = &k->membership->application.identity;
    return is_in_touch(k) && sends_heartbeats(k->membership) && strcmp(who->member, member) == 0 &&
           who->generation == who->group->generation;
}

static bool needs_heartbeat(const struct membership *m)
{
    const identity_t *who = &m->application.identity;
    code_t code = sends_heartbeats(m) && m->request == NULL ? fake_group_heartbeat(who) : 0;
    return (code != 0 && m->state == STEADY) ||
           (code == ERR(UNKNOWN_MEMBER_ID) && *who->member != '\0') ||
           (code == ERR(ILLEGAL_GENERATION) && who->generation >= 0);
}

static void serve_heartbeat(struct request *r)
{
    r->code = fake_group_heartbeat(r->question);
}

static void finish_heartbeat(struct request *r)
{
    r->client->membership->request = NULL;
    if (r->code == ERR(REBALANCE_IN_PROGRESS)) {
        revoke_all(r->client->membership);
    }
    take_refusal(r->client, r->code);
}

static void send_heartbeat(void *client)
{
    rd_kafka_t *k = client;
    struct membership *m = k->membership;
    if (needs_heartbeat(m)) {
        struct request r = {FAKE_HEARTBEAT, serve_heartbeat, finish_heartbeat, copy_identity(m),
                            .timeout_us = m->application.session_us};
        m->request = fake_send(k, &r);
    }
}

static void end_session(void *client)
{
    take_refusal(client, ERR(UNKNOWN_MEMBER_ID));
}

static void take_news(void *client)
{
    fake_membership_review(client);
}

void fake_membership_review(rd_kafka_t *k)
{
    struct membership *m = k->membership;
    if (m == NULL || m->application.topic == NULL) {
        return;
    }
    if (m->state == STEADY && !is_in_touch(k)) {
        fake_timer_hasten(&m->session, m->application.session_us);
    } else if (m->state != STEADY || m->session.at_us != FAKE_NEVER) { /* not due while frozen */
        fake_timer_stop(&m->session);
    }
    if (needs_heartbeat(m) && m->heartbeat.place == 0) {
        fake_timer_set(&m->heartbeat, fake_random(m->heartbeat_us));
    }
    fake_group_review(m->application.identity.group);
}

bool fake_membership_wedge(rd_kafka_t *k)
{
    struct membership *m = k->membership;
    if (m == NULL || m->application.topic == NULL || m->is_closing) {
        return false;
    }
    m->is_wedged = true;
    if (m->state == JOINING) {
        go_outside(k, 0);
    }
    end_session(k);
    return true;
}

/* --- the caller's side --- */

void fake_membership_open(rd_kafka_t *k, const char *group)
{
    struct membership *m = k->membership = NEW(struct membership, .queue.client = k);
    m->application = (struct application){
        .identity = {fake_group(group), "", .generation = -1},
        .client_id = fake_text(fake_option(&k->conf->options, "client.id", "rdkafka")),
        .process = k->life.process,
        .session_us = fake_client_us(k, "session.timeout.ms", 45000),
        .rebalance_us = fake_client_us(k, "max.poll.interval.ms", 300000),
        .is_heard = is_heard,
        .news = &m->news,
    };
    m->heartbeat_us = fake_client_us(k, "heartbeat.interval.ms", 3000);
    m->news = (struct timer){take_news, k, .life = &k->life};
    m->join = (struct timer){join, k, .life = &k->life};
    m->heartbeat = (struct timer){send_heartbeat, k, .life = &k->life};
    m->session = (struct timer){end_session, k, .life = &k->life};
}

static code_t api_poll_set_consumer(rd_kafka_t *k)
{
    return k->membership == NULL ? ERR(_UNKNOWN_GROUP) : 0;
}

static rd_kafka_queue_t *api_queue_get_consumer(rd_kafka_t *k)
{
    return fake_queue_lend(&membership_of(k)->queue);
}

static code_t api_subscribe(rd_kafka_t *k, const list_t *topics)
{
    struct membership *m = membership_of(k);
    check(topics->cnt == 1 && m->application.topic == NULL);
    check(k->conf->events & RD_KAFKA_EVENT_REBALANCE);
    check(fake_client_has(k, "partition.assignment.strategy", "roundrobin"));
    m->application.topic = fake_topic(topics->elems[0].topic);
    go_outside(k, fake_latency_us());
    return 0;
}

static code_t api_assign(rd_kafka_t *k, const list_t *list)
{
    struct membership *m = membership_of(k);
    check(list == NULL || list->cnt == 0); /* nothing is read through a group */
    if (m->state == REVOKING || (m->state == ASSIGNING && m->is_closing)) {
        go_outside(k, 0);
    } else if (m->state == ASSIGNING) {
        m->state = STEADY;
        fake_membership_review(k);
    }
    return 0;
}

static rd_kafka_error_t *api_consumer_close_queue(rd_kafka_t *k, rd_kafka_queue_t *q)
{
    struct membership *m = membership_of(k);
    check(q == &m->queue);
    m->is_closing = true;
    revoke_all(m);
    if (m->state == OUTSIDE || m->state == JOINING) {
        go_outside(k, 0);
    }
    return NULL;
}

static int api_consumer_closed(rd_kafka_t *k)
{
    return membership_of(k)->state == CLOSED;
}

/* For the caller's mem_free. */
static char *hand_out(const char *text)
{
    return memcpy(kafka.mem_malloc(NULL, strlen(text) + 1), text, strlen(text) + 1);
}

static char *api_memberid(const rd_kafka_t *k)
{
    return hand_out(membership_of(k)->application.identity.member);
}

static identity_t *api_consumer_group_metadata(rd_kafka_t *k)
{
    return copy_identity(membership_of(k));
}

static identity_t *api_consumer_group_metadata_new(const char *group)
{
    return NEW(identity_t, fake_group(group), "", .generation = -1);
}

static void api_consumer_group_metadata_destroy(identity_t *who)
{
    REQUIRE(!who->is_destroyed, "a group's metadata is destroyed once");
    who->is_destroyed = true;
}

/* --- offsets --- */

bool fake_has_offset(const list_t *list)
{
    EACH_PARTITION (p, list) {
        if (p->offset >= 0) {
            return true;
        }
    }
    return false;
}

static void serve_commit(struct request *r)
{
    r->code = fake_offsets_commit(r->question, NULL);
}

static void finish_commit(struct request *r)
{
    const struct offset_commit *c = r->question;
    take_refusal(r->client, r->code);
    fake_queue_post(r->queue, RD_KAFKA_EVENT_OFFSET_COMMIT, r->code, c->list);
}

static code_t api_commit_queue(rd_kafka_t *k, const list_t *list, rd_kafka_queue_t *q,
                               void (*call)(rd_kafka_t *, code_t, list_t *, void *), void *context)
{
    check(q != NULL && call == NULL && context == NULL);
    if (k->membership == NULL) {
        return ERR(_UNKNOWN_GROUP);
    }
    const struct application *a = &k->membership->application;
    struct offset_commit *c = NEW(struct offset_commit, a->identity, fake_list_copy(list));
    if (fake_has_offset(list)) {
        fake_send(k, &(struct request){FAKE_COMMIT_OFFSETS, serve_commit, finish_commit, c,
                                       .retries = 2, .retry_us = a->session_us, .queue = q});
    } else {
        fake_queue_post(q, RD_KAFKA_EVENT_OFFSET_COMMIT, ERR(_NO_OFFSET), c->list);
    }
    return 0;
}

static void serve_committed(struct request *r)
{
    const struct group *g = r->client->membership->application.identity.group;
    r->result = fake_list_copy(r->question);
    r->code = fake_offsets_fetch(g, r->result, r->client->reads_committed);
}

static code_t api_committed(rd_kafka_t *k, list_t *list, int timeout_ms)
{
    if (k->membership == NULL) {
        return ERR(_UNKNOWN_GROUP);
    }
    struct request r = {FAKE_FETCH_OFFSETS, serve_committed, .question = fake_list_copy(list),
                        .retries = FOREVER};
    code_t code = fake_call(k, &r, timeout_ms);
    for (int i = 0; i < list->cnt && code == 0; i++) {
        const rd_kafka_topic_partition_t *found = &((list_t *)r.result)->elems[i];
        rd_kafka_topic_partition_t *p = &list->elems[i];
        kafka.mem_free(NULL, p->metadata);
        p->metadata = found->metadata_size == 0 ? NULL : hand_out(found->metadata);
        p->metadata_size = found->metadata_size;
        p->offset = found->offset;
        p->err = 0;
    }
    return code;
}

void fake_install_membership(void)
{
    kafka.poll_set_consumer = api_poll_set_consumer;
    kafka.queue_get_consumer = api_queue_get_consumer;
    kafka.subscribe = api_subscribe;
    kafka.assign = api_assign;
    kafka.consumer_close_queue = api_consumer_close_queue;
    kafka.consumer_closed = api_consumer_closed;
    kafka.memberid = api_memberid;
    kafka.consumer_group_metadata = api_consumer_group_metadata;
    kafka.consumer_group_metadata_new = api_consumer_group_metadata_new;
    kafka.consumer_group_metadata_destroy = api_consumer_group_metadata_destroy;
    kafka.commit_queue = api_commit_queue;
    kafka.committed = api_committed;
}
