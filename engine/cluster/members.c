#include "cluster/members.h"

#include "base/limits.h"

uint32_t members_read_shards(struct slice assignment)
{
    struct reader in = reader_of(assignment);
    uint32_t shards = 0;
    (void)reader_u16(&in); /* the version */
    for (uint32_t topics = reader_u32(&in); topics > 0 && !in.failed; topics--) {
        (void)reader_bytes(&in, reader_u16(&in)); /* its name */
        for (uint32_t left = reader_u32(&in); left > 0 && !in.failed; left--) {
            uint32_t partition = reader_u32(&in);
            shards |= partition < SHARD_COUNT ? 1u << partition : 0;
        }
    }
    return in.failed ? 0 : shards;
}

static void take_members(struct members *m, const struct rd_kafka_group_info *group)
{
    m->items = memory_zero((size_t)group->member_cnt + 1, sizeof *m->items);
    for (int i = 0; i < group->member_cnt; i++) {
        const struct rd_kafka_group_member_info *one = &group->members[i];
        struct slice assignment = {one->member_assignment, (size_t)one->member_assignment_size};
        m->items[m->count++] = (struct member){
            memory_text(one->client_id), assignment.size > 0 ? members_read_shards(assignment) : 0};
    }
}

/* The library asks every broker. A broker that is down does not matter once the group is found. */
static rd_kafka_resp_err_t ask(const struct kafka_wait *w, const char *group, struct members *m)
{
    const struct rd_kafka_group_list *found = NULL;
    rd_kafka_resp_err_t code =
        kafka.list_groups(kafka_client_handle(w->client), group, &found, kafka_wait_request_ms(w));
    if (code != 0 && code != RD_KAFKA_RESP_ERR__PARTIAL) {
        return code;
    }
    if (found->group_cnt > 0) {
        code = found->groups[0].err;
    }
    if (found->group_cnt > 0 && code == 0) {
        take_members(m, &found->groups[0]);
    }
    kafka.group_list_destroy(found);
    return code == RD_KAFKA_RESP_ERR__PARTIAL ? RD_KAFKA_RESP_ERR__TIMED_OUT : code;
}

int members_list(const struct admin *a, const char *group, struct members *m, struct error *e)
{
    struct kafka_wait w = kafka_wait_begin(a->client, a->is_stopped, "list the instances");
    rd_kafka_resp_err_t code = 0;
    *m = (struct members){0};
    do {
        code = ask(&w, group, m);
    } while (kafka_wait_again(&w, code));
    return kafka_wait_end(&w, code, e);
}

bool members_have(const struct members *m, const char *name)
{
    for (uint32_t i = 0; i < m->count; i++) {
        if (strcmp(m->items[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

void members_deinit(struct members *m)
{
    for (uint32_t i = 0; i < m->count; i++) {
        memory_free(m->items[i].name);
    }
    memory_free(m->items);
    *m = (struct members){0};
}
