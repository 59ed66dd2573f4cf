#include "cluster/group.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/text.h"
#include "cluster/changelogs.h"

#define LEAVE_US         2000000
#define LEAVE_STEP_MS    10
#define TIMEOUT_SESSIONS 3
#define REBALANCE_MS     300000 /* how long the others wait for an instance's last epoch */

int64_t group_timeout_us(const struct share *share)
{
    return (int64_t)settings_count(&share->settings, "session_ms") * TIMEOUT_SESSIONS * 1000;
}

static void ask_for_events(void *context, rd_kafka_conf_t *conf)
{
    (void)context;
    kafka.conf_set_events(conf, RD_KAFKA_EVENT_REBALANCE);
}

int group_open(struct group *g, const struct share *share, struct error *e)
{
    uint64_t session_ms = settings_count(&share->settings, "session_ms");
    OWNED char *session = text_format("%" PRIu64, session_ms);
    OWNED char *rebalance =
        text_format("%" PRIu64, session_ms > REBALANCE_MS ? session_ms : REBALANCE_MS);
    const struct kafka_option fixed[] = {
        {"client.id", share->instance},
        {"enable.auto.commit", "false"},
        {"group.id", share->prefix},
        {"heartbeat.interval.ms", "200"}, /* the answers to heartbeats announce a rebalance */
        {"isolation.level", "read_uncommitted"},
        {"max.poll.interval.ms", rebalance}, /* the library refuses less than the session */
        {"partition.assignment.strategy", "roundrobin"},
        {"session.timeout.ms", session},
        {NULL, NULL},
    };
    const struct kafka_client_spec spec = {RD_KAFKA_CONSUMER, share->label, &share->settings,
                                           .fixed = fixed, .configure = ask_for_events};
    *g = (struct group){share, text_format("%s" SHARDS_TOPIC, share->prefix),
                        .admin.is_stopped = share->is_stopped};
    int rc = kafka_client_open(&g->admin.client, &spec, e);
    if (rc == 0) {
        kafka.poll_set_consumer(kafka_client_handle(g->admin.client));
        g->queue = kafka.queue_get_consumer(kafka_client_handle(g->admin.client));
    }
    return rc;
}

static rd_kafka_t *handle_of(const struct group *g)
{
    return kafka_client_handle(g->admin.client);
}

static void enter(struct group *g, enum group_state state)
{
    g->state = state;
    g->since_us = clock_elapsed_us();
    g->is_overdue = false;
}

static void forget_assignment(struct group *g)
{
    if (g->generation != NULL) {
        kafka.consumer_group_metadata_destroy(g->generation);
    }
    g->generation = NULL;
    g->shards = 0;
    enter(g, GROUP_OUTSIDE);
}

void group_give_back(struct group *g)
{
    forget_assignment(g);
    kafka.assign(handle_of(g), NULL);
}

static void leave(struct group *g)
{
    int64_t until_us = clock_elapsed_us() + LEAVE_US;
    kafka.error_destroy(kafka.consumer_close_queue(handle_of(g), g->queue));
    while (!kafka.consumer_closed(handle_of(g)) && clock_elapsed_us() < until_us) {
        (void)group_poll(g, LEAVE_STEP_MS, NULL);
        if (g->state == GROUP_REVOKED) {
            group_give_back(g);
        }
    }
}

void group_close(struct group *g)
{
    if (g->has_joined) {
        leave(g);
    }
    forget_assignment(g);
    if (g->queue != NULL) {
        kafka.queue_destroy(g->queue);
    }
    kafka_client_close(g->admin.client);
    memory_free(g->topic);
}

void group_join(struct group *g)
{
    if (!g->has_joined) {
        OWNED_PARTITIONS *topics = kafka.topic_partition_list_new(1);
        kafka.topic_partition_list_add(topics, g->topic, RD_KAFKA_PARTITION_UA);
        g->has_joined = kafka.subscribe(handle_of(g), topics) == 0;
        enter(g, GROUP_OUTSIDE);
    }
}

/* --- rebalances --- */

/* The library joins no further generation before kafka.assign, so the current generation has these
 * shards. If the session has ended meanwhile, the library has no member id and brokers would not
 * check the generation, so take no shards. */
static void take_assignment(struct group *g, const rd_kafka_topic_partition_list_t *assigned)
{
    forget_assignment(g);
    g->generation = kafka.consumer_group_metadata(handle_of(g));
    char *member = kafka.memberid(handle_of(g));
    bool is_member = g->generation != NULL && member != NULL && *member != '\0';
    kafka.mem_free(handle_of(g), member);
    for (int i = 0; i < assigned->cnt && is_member; i++) {
        int32_t partition = assigned->elems[i].partition;
        g->shards |= partition < SHARD_COUNT ? 1u << partition : 0;
    }
    enter(g, GROUP_ASSIGNED);
    OWNED_PARTITIONS *none = kafka.topic_partition_list_new(0);
    kafka.assign(handle_of(g), none);
}

/* The library tries again after all other errors. */
static int take_error(const struct group *g, rd_kafka_resp_err_t code, struct error *e)
{
    if (code == RD_KAFKA_RESP_ERR_INVALID_SESSION_TIMEOUT) {
        return error_set(e, MILL_EINVAL,
                         "the session's time-out must lie between the brokers' "
                         "group.min.session.timeout.ms and group.max.session.timeout.ms");
    }
    if (code == RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED ||
        code == RD_KAFKA_RESP_ERR_INCONSISTENT_GROUP_PROTOCOL ||
        code == RD_KAFKA_RESP_ERR_GROUP_MAX_SIZE_REACHED || code == RD_KAFKA_RESP_ERR__FATAL) {
        return error_set(e, MILL_EFAILED, "cannot join the consumer group %s: %s", g->share->prefix,
                         kafka.err2str(code));
    }
    return kafka_client_check(g->admin.client, e);
}

int group_poll(struct group *g, int wait_ms, struct error *e)
{
    rd_kafka_event_t *event = kafka.queue_poll(g->queue, wait_ms);
    rd_kafka_resp_err_t code = event == NULL ? 0 : kafka.event_error(event);
    if (code == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS) {
        take_assignment(g, kafka.event_topic_partition_list(event));
    } else if (kafka.event_type(event) == RD_KAFKA_EVENT_REBALANCE) {
        enter(g, GROUP_REVOKED);
    }
    g->is_overdue = g->has_joined && event == NULL &&
                    clock_elapsed_us() - g->since_us > group_timeout_us(g->share);
    kafka.event_destroy(event);
    return take_error(g, code, e);
}

void group_wake(const struct group *g)
{
    kafka.queue_yield(g->queue);
}

/* --- offsets --- */

int group_read_offsets(const struct group *g, rd_kafka_topic_partition_list_t *list,
                       struct error *e)
{
    return topics_read_offsets(&g->admin, list, e);
}

int group_commit(const struct group *g, const rd_kafka_topic_partition_list_t *list,
                 struct error *e)
{
    struct admin_request r = admin_begin(&g->admin, "commit the group's offsets");
    int rc = kafka_wait_end(&r.wait, kafka.commit_queue(r.handle, list, r.queue, NULL, NULL), e);
    rc = rc == 0 ? admin_wait(&r, e) : rc;
    admin_end(&r);
    return rc;
}
