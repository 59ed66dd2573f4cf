/* What only the fake has: seeds, faults on demand, and assertions. */
#include <unistd.h>

#include "base/hash.h"
#include "contract.h"

#define SESSION_MS 6000
#define JOIN_MS    303000 /* until a client gives up a JoinGroup */

static const struct fake_network stormy = {2000, 3000000, 0.1, 0.1, 0.1, 0.1};
static uint64_t trace_sum;
static enum fake_step fatal_step;

static void start_again(uint64_t seed, struct fake_kafka_host hooks)
{
    peers_close();
    fake_kafka_close();
    venue_open_fake(seed, hooks);
}

static int count_messages(void)
{
    int count = 0;
    struct fake_message m;
    for (int64_t offset = 0; fake_kafka_read(venue.name, 0, &offset, &m);) {
        count++;
    }
    return count;
}

FAKE_CASE(messages_arrive_once_in_a_storm)
{
    create_topic(1, NULL);
    struct peer *p = open_producer(FAR, NULL);
    fake_kafka_set_network(&stormy);
    for (int i = 0; i < 100; i++) {
        EXPECT(put(p, "a", ""), 0);
        EXPECT(p->delivered_offset, i);
    }
    EXPECT_TEXT(read_log(open_consumer(FAR, NULL), 98, 100), "98:a= 99:a= end:100");
    EXPECT(count_messages(), 100);
}

static void add_to_sum(const char *line)
{
    trace_sum = hash_bytes_seeded(line, strlen(line), trace_sum);
}

static uint64_t sum_of_run(uint64_t seed)
{
    start_again(seed, (struct fake_kafka_host){.trace = add_to_sum});
    trace_sum = 0;
    messages_arrive_once_in_a_storm();
    return trace_sum;
}

FAKE_CASE(a_seed_repeats_its_run)
{
    uint64_t first = sum_of_run(1);
    check(sum_of_run(2) != first);
    check(sum_of_run(1) == first);
}

static void poll_for(struct peer *a, struct peer *b, int ms)
{
    for (; ms > 0; ms -= STEP_MS) {
        member_poll(a, true);
        member_poll(b, true);
        venue.pause(STEP_MS);
    }
}

FAKE_CASE(a_group_settles_after_any_fault_and_then_costs_nothing)
{
    create_topic(2, NULL);
    struct peer *a = open_member(FAR, "a", SESSION_MS);
    struct peer *b = open_member(NEAR, "b", SESSION_MS);
    start_reading(open_consumer(FAR, NULL), 0);
    fake_kafka_set_network(&stormy);
    for (int i = 0; i < 60; i++) {
        fake_kafka_set_frozen(FAR, i % 3 == 1);
        fake_kafka_set_cut_off(FAR, i % 5 == 1);
        fake_kafka_set_down(i % 7 == 1);
        fake_kafka_rebalance(NULL);
        poll_for(a, b, i % 4 * SESSION_MS / 2);
    }
    fake_kafka_set_network(&(struct fake_network){.latency_us = 2000});
    poll_for(a, b, JOIN_MS + 3 * SESSION_MS);
    EXPECT(a->partitions, 1);
    EXPECT(b->partitions, 2);
    EXPECT(fake_kafka_next_us(), FAKE_NEVER);
}

FAKE_CASE(a_frozen_member_learns_of_its_loss_when_it_thaws)
{
    create_topic(1, NULL);
    struct fake_member member;
    struct peer *p = open_member(FAR, "a", SESSION_MS);
    EVENTUALLY(member_poll(p, true) == 1);
    fake_kafka_set_frozen(FAR, true);
    venue.pause(SESSION_MS - 1);
    check(fake_kafka_member(venue.name, 0, &member) && member.partitions == 1);
    venue.pause(STEP_MS);
    check(!fake_kafka_member(venue.name, 0, &member));
    EXPECT(member_poll(p, true), 1);
    fake_kafka_set_frozen(FAR, false);
    EVENTUALLY(member_poll(p, true) < 0);
}

FAKE_CASE(a_wedged_client_stays_outside_and_a_new_one_joins)
{
    create_topic(2, NULL);
    struct peer *old = open_member(FAR, "a", SESSION_MS);
    EVENTUALLY(member_poll(old, true) == 3);
    check(fake_kafka_wedge(FAR));
    struct peer *next = open_member(FAR, "a", SESSION_MS);
    poll_for(old, next, 5 * SESSION_MS);
    EXPECT(old->partitions, -1);
    EXPECT(next->partitions, 3);
}

static void kill_at_commit(uint32_t process, enum fake_request_kind kind, enum fake_step step)
{
    if (kind == FAKE_COMMIT_TRANSACTION && step == fatal_step) {
        fake_kafka_kill(process);
    }
}

FAKE_CASE(a_commit_on_the_wire_outlives_its_process)
{
    for (fatal_step = FAKE_SENDING; fatal_step <= FAKE_ANSWERED; fatal_step++) {
        start_again(1, (struct fake_kafka_host){.on_step = kill_at_commit});
        create_topic(1, NULL);
        struct peer *p = open_transactional(FAR);
        EXPECT(code_of(kafka.begin_transaction(p->k)), 0);
        EXPECT(put(p, "a", ""), 0);
        EXPECT(code_of(kafka.commit_transaction(p->k, WAIT_MS)), ERR(_TIMED_OUT));
        EXPECT(count_messages(), fatal_step != FAKE_SENDING);
    }
}

static void close_client_before_its_queue(void)
{
    struct peer *p = open_consumer(NEAR, NULL);
    close(STDERR_FILENO);
    kafka_client_close(p->client);
}

FAKE_CASE(misuse_fails_an_assertion)
{
    check(!contract_survives(close_client_before_its_queue));
}
