/* Groups: assignments, sessions, and whose offsets count. */
#include "cluster/members.h"
#include "contract.h"

#define SHORT_SESSION_MS 6000 /* the least that a broker allows */

static bool have(struct peer *a, int of_a, struct peer *b, int of_b)
{
    bool has_first = member_poll(a, true) == of_a;
    return member_poll(b, true) == of_b && has_first;
}

/* The first member, with all four partitions. */
static struct peer *found_group(enum side side, int session_ms)
{
    create_topic(4, NULL);
    struct peer *p = open_member(side, "a", session_ms);
    EVENTUALLY(member_poll(p, true) == 0xf);
    return p;
}

/* @return the partitions that the brokers list for it; -1: it is no member */
static int64_t listed(const char *name)
{
    struct peer *p = open_consumer(NEAR, NULL);
    static atomic_bool is_stopped;
    struct admin admin = {p->client, &is_stopped};
    struct members all;
    struct error e;
    int64_t partitions = -1;
    EXPECT(members_list(&admin, venue.name, &all, &e), 0);
    for (uint32_t i = 0; i < all.count; i++) {
        partitions = strcmp(all.items[i].name, name) == 0 ? all.items[i].shards : partitions;
    }
    members_deinit(&all);
    return partitions;
}

static code_t begin_as(const struct peer *writer, const rd_kafka_consumer_group_metadata_t *who,
                       int64_t offset)
{
    EXPECT(code_of(kafka.begin_transaction(writer->k)), 0);
    return code_of(
        kafka.send_offsets_to_transaction(writer->k, list_of(0, offset, "x"), who, WAIT_MS));
}

CASE(members_get_partitions_in_turn_and_inherit_from_one_that_leaves)
{
    struct peer *a = found_group(NEAR, WAIT_MS);
    struct peer *b = open_member(NEAR, "b", 2 * WAIT_MS);
    EVENTUALLY(have(a, 0x5, b, 0xa));
    EXPECT(listed("b"), 0xa);
    peer_close(b);
    EVENTUALLY(member_poll(a, true) == 0xf);
    EXPECT(listed("b"), -1);
}

CASE(a_member_without_partitions_hears_of_rebalances_too)
{
    create_topic(1, NULL);
    struct peer *a = open_member(NEAR, "a", WAIT_MS);
    struct peer *b = open_member(NEAR, "b", WAIT_MS);
    EVENTUALLY(have(a, 1, b, 0));
    peer_close(a);
    EVENTUALLY(member_poll(b, true) == 1);
}

CASE(a_rebalance_waits_for_a_member_that_still_commits)
{
    struct peer *a = found_group(NEAR, WAIT_MS);
    struct peer *b = open_member(NEAR, "b", WAIT_MS);
    struct peer *writer = open_transactional(NEAR);
    EVENTUALLY(member_poll(a, false) < 0);
    EXPECT(listed("a"), 0xf);
    EXPECT(listed("b"), 0);
    EXPECT(commit(a, 1, NULL), 0);
    EXPECT(begin_as(writer, a->generation, 2), 0);
    EXPECT(member_poll(b, true), -1);
    EVENTUALLY(have(a, 0x5, b, 0xa));
    /* The generation is checked with the offsets, not at the commit. */
    EXPECT(code_of(kafka.commit_transaction(writer->k, WAIT_MS)), 0);
    EXPECT_TEXT(committed(b), "2 x");
}

CASE(a_member_keeps_its_session_while_it_holds_up_a_rebalance)
{
    struct peer *a = found_group(NEAR, SHORT_SESSION_MS);
    struct peer *b = open_member(NEAR, "b", WAIT_MS);
    EVENTUALLY(member_poll(a, false) < 0);
    venue.pause(SHORT_SESSION_MS + 2000);
    EXPECT(member_poll(b, true), -1);
    /* The request waits behind JoinGroup. */
    EXPECT(kafka.committed(b->k, list_of(0, 0, NULL), 500), ERR(_TIMED_OUT));
    EVENTUALLY(have(a, 0x5, b, 0xa));
}

CASE(a_transaction_of_an_old_generation_cannot_commit)
{
    struct peer *a = found_group(NEAR, WAIT_MS);
    rd_kafka_consumer_group_metadata_t *old = kafka.consumer_group_metadata(a->k);
    struct peer *b = open_member(NEAR, "b", WAIT_MS);
    struct peer *writer = open_transactional(NEAR);
    EVENTUALLY(have(a, 0x5, b, 0xa));
    EXPECT(begin_as(writer, old, 1), ERR(ILLEGAL_GENERATION));
    EXPECT(code_of(kafka.commit_transaction(writer->k, WAIT_MS)), ERR(ILLEGAL_GENERATION));
    EXPECT(code_of(kafka.abort_transaction(writer->k, WAIT_MS)), 0);
    /* Without a valid offset, nothing is checked. */
    EXPECT(begin_as(writer, old, RD_KAFKA_OFFSET_INVALID), 0);
    kafka.consumer_group_metadata_destroy(old);
}

CASE(a_member_that_is_cut_off_loses_its_partitions_and_comes_back)
{
    struct peer *a = found_group(FAR, SHORT_SESSION_MS);
    venue.set_cut_off(true);
    struct peer *b = open_member(NEAR, "b", WAIT_MS);
    EVENTUALLY(member_poll(b, true) == 0xf && member_poll(a, false) < 0);
    char *id = kafka.memberid(a->k);
    EXPECT_TEXT(id, "");
    kafka.mem_free(a->k, id);
    EXPECT(begin_as(open_transactional(NEAR), a->generation, 1), ERR(UNKNOWN_MEMBER_ID));
    venue.set_cut_off(false);
    EVENTUALLY(have(a, 0x5, b, 0xa));
}

CASE(a_member_joins_although_answers_are_lost)
{
    venue.trap(FAKE_SYNC_GROUP, true);
    struct peer *a = found_group(FAR, WAIT_MS);
    venue.trap(FAKE_JOIN_GROUP, true);
    struct peer *b = open_member(NEAR, "b", WAIT_MS);
    EVENTUALLY(have(a, 0x5, b, 0xa));
}

CASE(an_outsider_commits_only_to_an_empty_group_or_in_a_transaction)
{
    struct peer *a = found_group(NEAR, WAIT_MS);
    struct peer *outsider = open_consumer(NEAR, OPTIONS("group.id", venue.name));
    struct peer *writer = open_transactional(NEAR);
    EXPECT(commit(outsider, 1, "y"), ERR(UNKNOWN_MEMBER_ID));
    outsider->generation = kafka.consumer_group_metadata_new(venue.name);
    EXPECT(begin_as(writer, outsider->generation, 2), 0);
    EXPECT(code_of(kafka.commit_transaction(writer->k, WAIT_MS)), 0);
    EXPECT_TEXT(committed(outsider), "2 x");
    peer_close(a);
    EVENTUALLY(commit(outsider, 3, "y") == 0);
    EXPECT_TEXT(committed(outsider), "3 y");
    EXPECT(commit(outsider, RD_KAFKA_OFFSET_INVALID, "z"), ERR(_NO_OFFSET));
}

/* The brokers answer only a member's last JoinGroup. The client waits for max.poll.interval.ms. */
CASE(a_late_copy_of_its_join_leaves_a_member_without_an_answer)
{
    struct peer *a = found_group(NEAR, WAIT_MS);
    struct peer *late = open_member(FAR, "late", SHORT_SESSION_MS);
    EVENTUALLY(have(a, 0x5, late, 0xa));
    venue.trap(FAKE_JOIN_GROUP, false);
    struct peer *c = open_member(NEAR, "c", WAIT_MS);
    EVENTUALLY(member_poll(late, true) < 0);
    venue.release();
    EVENTUALLY(have(a, 0x5, c, 0xa));
    EXPECT(member_poll(late, true), -1);
    venue.set_cut_off(true); /* or its LeaveGroup would wait too */
}
