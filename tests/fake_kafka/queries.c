/* Calls that wait for their answer: about topics, their offsets, and the members of groups. */
#include "client.h"
#include "groups.h"

/* --- metadata --- */

static rd_kafka_metadata_topic_t describe_topic(const struct topic *t)
{
    rd_kafka_metadata_partition_t *all = fake_zero((size_t)t->count, sizeof *all);
    for (int32_t i = 0; i < t->count; i++) {
        all[i] = (rd_kafka_metadata_partition_t){.id = i, .leader = BROKER_ID};
    }
    return (rd_kafka_metadata_topic_t){t->name, t->count, all,
                                       t->count > 0 ? 0 : ERR(UNKNOWN_TOPIC_OR_PART)};
}

static void serve_metadata(struct request *r)
{
    rd_kafka_metadata_t *m = r->result = NEW(rd_kafka_metadata_t, .broker_cnt = 1);
    m->brokers = NEW(rd_kafka_metadata_broker_t, BROKER_ID, fake_text("fake"), 9092);
    m->topics = fake_zero(r->question != NULL ? 1 : fake.topics.count, sizeof *m->topics);
    EACH (struct topic, t, fake.topics) {
        if (r->question != NULL ? r->question == t : t->count > 0) {
            m->topics[m->topic_cnt++] = describe_topic(t);
        }
    }
}

static code_t api_metadata(rd_kafka_t *k, int wants_all, rd_kafka_topic_t *only,
                           const rd_kafka_metadata_t **found, int timeout_ms)
{
    check(wants_all || only != NULL);
    struct request r = {FAKE_METADATA, serve_metadata, .question = wants_all ? NULL : only->topic,
                        .retries = 2};
    code_t code = fake_call(k, &r, timeout_ms);
    *found = r.result;
    return code;
}

static void api_metadata_destroy(const rd_kafka_metadata_t *found)
{
    REQUIRE(found != NULL, "only an answer is destroyed");
}

/* --- offsets --- */

static void serve_offsets(struct request *r)
{
    const list_t *list = r->question;
    int64_t *offset = r->result = fake_zero((size_t)list->cnt, sizeof *offset);
    r->code = ERR(_UNKNOWN_PARTITION);
    EACH_PARTITION (p, list) {
        const struct partition *log = fake_partition(fake_topic(p->topic), p->partition);
        *offset++ = log == NULL ? RD_KAFKA_OFFSET_INVALID
                                : fake_log_find(log, p->offset, r->client->reads_committed);
        r->code = log == NULL ? r->code : 0;
    }
}

static code_t api_offsets_for_times(rd_kafka_t *k, list_t *list, int timeout_ms)
{
    if (list->cnt == 0 || timeout_ms == 0) {
        return list->cnt == 0 ? ERR(_INVALID_ARG) : ERR(_TIMED_OUT);
    }
    struct request r = {FAKE_LIST_OFFSETS, serve_offsets, .question = fake_list_copy(list)};
    code_t code = fake_call(k, &r, timeout_ms);
    const int64_t *offsets = r.result;
    for (int i = 0; i < list->cnt && code == 0; i++) {
        bool is_known = offsets[i] != RD_KAFKA_OFFSET_INVALID;
        list->elems[i].err = is_known ? 0 : ERR(_UNKNOWN_PARTITION);
        list->elems[i].offset = is_known ? offsets[i] : list->elems[i].offset;
    }
    return code;
}

/* NOLINTNEXTLINE(readability-function-size): the library chooses the parameters */
static code_t api_query_watermark_offsets(rd_kafka_t *k, const char *topic, int32_t partition,
                                          int64_t *low, int64_t *high, int timeout_ms)
{
    char *name = fake_topic(topic)->name;
    rd_kafka_topic_partition_t both[] = {{name, partition, .offset = RD_KAFKA_OFFSET_BEGINNING},
                                         {name, partition, .offset = RD_KAFKA_OFFSET_END}};
    code_t code = api_offsets_for_times(k, &(list_t){2, 2, both}, timeout_ms);
    if (code == 0) {
        *low = both[0].offset;
        *high = both[1].offset;
    }
    return code;
}

/* --- groups --- */

static uint8_t *put_number(uint8_t *at, size_t number, int bytes)
{
    while (bytes-- > 0) {
        *at++ = (uint8_t)(number >> 8 * bytes);
    }
    return at;
}

/* The consumer protocol: a version, topics with their partitions, and data of the assignor. */
static void pack_assignment(const struct group_member *m, struct rd_kafka_group_member_info *info)
{
    const char *topic = m->application.topic->name;
    size_t size = strlen(topic);
    uint8_t *start = fake_zero(1, 16 + size + 4 * (size_t)m->assigned->cnt);
    uint8_t *at = put_number(put_number(start + 2, 1, 4), size, 2);
    at = put_number(mempcpy(at, topic, size), (size_t)m->assigned->cnt, 4);
    EACH_PARTITION (p, m->assigned) {
        at = put_number(at, (size_t)p->partition, 4);
    }
    info->member_assignment = start;
    info->member_assignment_size = (int)(at + 4 - start);
}

static void serve_group(struct request *r)
{
    static const char *const phases[] = {"Stable", "PreparingRebalance", "CompletingRebalance"};
    const struct group *g = r->question;
    struct rd_kafka_group_info *info = NEW(struct rd_kafka_group_info, .group = g->name);
    info->state = fake_text(g->members.count == 0 ? "Empty" : phases[g->phase]);
    info->members = fake_zero(g->members.count, sizeof *info->members);
    EACH (struct group_member, m, g->members) {
        struct rd_kafka_group_member_info *one = &info->members[info->member_cnt++];
        one->member_id = fake_text(m->application.identity.member);
        one->client_id = m->application.client_id;
        one->client_host = fake_text("/127.0.0.1");
        if (m->assigned != NULL) { /* during a rebalance, the old one */
            pack_assignment(m, one);
        }
    }
    r->result = NEW(struct rd_kafka_group_list, info, g->generation > 0 || g->offsets.count > 0);
}

static code_t api_list_groups(rd_kafka_t *k, const char *group,
                              const struct rd_kafka_group_list **found, int timeout_ms)
{
    check(group != NULL);
    struct request r = {FAKE_DESCRIBE_GROUP, serve_group, .question = fake_group(group)};
    code_t code = fake_call(k, &r, timeout_ms);
    *found = r.result;
    return code;
}

static void api_group_list_destroy(const struct rd_kafka_group_list *found)
{
    REQUIRE(found != NULL, "only an answer is destroyed");
}

void fake_install_queries(void)
{
    kafka.metadata = api_metadata;
    kafka.metadata_destroy = api_metadata_destroy;
    kafka.offsets_for_times = api_offsets_for_times;
    kafka.query_watermark_offsets = api_query_watermark_offsets;
    kafka.list_groups = api_list_groups;
    kafka.group_list_destroy = api_group_list_destroy;
}
