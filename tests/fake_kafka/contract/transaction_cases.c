/* Transactions: what readers see, fencing, and requests that are lost or late. */
#include "contract.h"

static void begin_with(struct peer *p, const char *key)
{
    EXPECT(code_of(kafka.begin_transaction(p->k)), 0);
    EXPECT(put(p, key, ""), 0);
}

static code_t end(const struct peer *p)
{
    return code_of(kafka.commit_transaction(p->k, WAIT_MS));
}

static code_t add_offset(const struct peer *p, int64_t offset, const char *metadata)
{
    rd_kafka_consumer_group_metadata_t *group = kafka.consumer_group_metadata_new(venue.name);
    code_t code = code_of(
        kafka.send_offsets_to_transaction(p->k, list_of(0, offset, metadata), group, WAIT_MS));
    kafka.consumer_group_metadata_destroy(group);
    return code;
}

static struct peer *open_uncommitted(void)
{
    return open_consumer(NEAR,
                         OPTIONS("group.id", venue.name, "isolation.level", "read_uncommitted"));
}

static int64_t position_of(const struct peer *p)
{
    list_t *list = list_of(0, 0, NULL);
    EXPECT(kafka.position(p->k, list), 0);
    return list->elems->offset;
}

CASE(an_open_transaction_hides_all_that_follows)
{
    create_topic(1, NULL);
    struct peer *plain = open_producer(NEAR, NULL);
    struct peer *writer = open_transactional(NEAR);
    struct peer *reader = open_consumer(NEAR, NULL);
    EXPECT(put(plain, "a", ""), 0);
    begin_with(writer, "b");
    EXPECT(put(plain, "c", ""), 0);
    EXPECT(offset_at(reader, RD_KAFKA_OFFSET_END), 1);
    EXPECT(offset_at(open_uncommitted(), RD_KAFKA_OFFSET_END), 3);
    EXPECT_TEXT(read_log(reader, 0, 1), "0:a= end:1");
    start_reading(reader, 2);
    check(kafka.consume_queue(reader->queue, 500) == NULL);
    EXPECT(end(writer), 0);
    EXPECT_TEXT(read_log(reader, 0, 4), "0:a= 1:b= 2:c= end:4");
}

CASE(the_position_passes_markers_and_aborted_messages)
{
    create_topic(1, NULL);
    struct peer *writer = open_transactional(NEAR);
    struct peer *reader = open_consumer(NEAR, OPTIONS("enable.partition.eof", "false"));
    begin_with(writer, "a");
    EXPECT(end(writer), 0);
    begin_with(writer, "b");
    EXPECT(code_of(kafka.abort_transaction(writer->k, WAIT_MS)), 0);
    start_reading(reader, 0);
    EXPECT(position_of(reader), RD_KAFKA_OFFSET_INVALID);
    kafka.message_destroy(kafka.consume_queue(reader->queue, WAIT_MS));
    EXPECT(position_of(reader), 1);
    EVENTUALLY(kafka.consume_queue(reader->queue, 0) == NULL && position_of(reader) == 4);
    start_reading(reader, 1);
    EXPECT(position_of(reader), RD_KAFKA_OFFSET_INVALID);
    EXPECT_TEXT(read_log(open_consumer(NEAR, NULL), 0, 4), "0:a= end:4");
}

CASE(calls_out_of_order_are_refused)
{
    create_topic(1, NULL);
    struct peer *p = open_transactional(NEAR);
    EXPECT(put(p, "a", ""), ERR(_STATE));
    EXPECT(end(p), ERR(_STATE));
    EXPECT(code_of(kafka.begin_transaction(p->k)), 0);
    EXPECT(code_of(kafka.begin_transaction(p->k)), ERR(_STATE));
    EXPECT(end(p), 0);
}

CASE(a_new_producer_aborts_the_transaction_of_the_old_one)
{
    create_topic(1, NULL);
    struct peer *old = open_transactional(NEAR);
    begin_with(old, "a");
    EXPECT(add_offset(old, 1, "old"), 0);
    struct peer *next = open_transactional(NEAR);
    EXPECT(offset_at(open_consumer(NEAR, NULL), RD_KAFKA_OFFSET_END), 2);
    EXPECT(end(old), ERR(_FENCED));
    begin_with(next, "b");
    EXPECT(end(next), 0);
    EXPECT_TEXT(read_log(open_consumer(NEAR, NULL), 0, 4), "2:b= end:4");
    EXPECT_TEXT(committed(open_uncommitted()), "none");
}

CASE(a_fenced_producer_can_send_neither_messages_nor_offsets)
{
    char reason[100];
    create_topic(1, NULL);
    struct peer *first = open_transactional(NEAR);
    begin_with(first, "a");
    struct peer *second = open_transactional(NEAR);
    EXPECT(put(first, "b", ""), ERR(INVALID_PRODUCER_EPOCH));
    EXPECT(kafka.fatal_error(first->k, reason, sizeof reason), ERR(_FENCED));
    EXPECT(put(first, "c", ""), ERR(_FATAL));
    begin_with(second, "d");
    open_transactional(NEAR);
    EXPECT(add_offset(second, 1, NULL), ERR(_FENCED));
}

CASE(a_transaction_times_out)
{
    create_topic(1, NULL);
    struct peer *p = open_producer(
        NEAR, OPTIONS("transactional.id", venue.name, "transaction.timeout.ms", "10000"));
    EXPECT(code_of(kafka.init_transactions(p->k, WAIT_MS)), 0);
    begin_with(p, "a");
    EXPECT_TEXT(read_log(open_consumer(NEAR, NULL), 0, 2), "end:2");
    EXPECT(end(p), ERR(_FENCED));
}

CASE(offsets_count_when_their_transaction_commits)
{
    create_topic(1, NULL);
    struct peer *writer = open_transactional(NEAR);
    struct peer *stable = open_consumer(NEAR, OPTIONS("group.id", venue.name));
    begin_with(writer, "a");
    EXPECT(add_offset(writer, 7, "mine"), 0);
    EXPECT_TEXT(committed(open_uncommitted()), "none");
    check(kafka_error_is_temporary(kafka.committed(stable->k, list_of(0, 0, NULL), 1000)));
    EXPECT(end(writer), 0);
    EXPECT_TEXT(committed(stable), "7 mine");
}

CASE(the_offset_that_was_sent_last_wins)
{
    create_topic(1, NULL);
    struct peer *writer = open_transactional(NEAR);
    struct peer *other = open_consumer(NEAR, OPTIONS("group.id", venue.name));
    begin_with(writer, "a");
    EXPECT(add_offset(writer, 7, "first"), 0);
    EXPECT(commit(other, 3, "second"), 0);
    EXPECT(end(writer), 0);
    EXPECT_TEXT(committed(other), "3 second");
}

CASE(a_commit_that_timed_out_goes_on)
{
    create_topic(1, NULL);
    struct peer *p = open_transactional(FAR);
    begin_with(p, "a");
    venue.set_cut_off(true);
    rd_kafka_error_t *error = kafka.commit_transaction(p->k, 2000);
    check(kafka.error_is_retriable(error));
    EXPECT(code_of(error), ERR(_TIMED_OUT));
    venue.set_cut_off(false);
    EXPECT(end(p), 0);
    EXPECT_TEXT(read_log(open_consumer(NEAR, NULL), 0, 2), "0:a= end:2");
}

CASE(a_lost_answer_to_a_commit_shows_only_to_an_interceptor)
{
    create_topic(1, NULL);
    struct error e;
    struct kafka_message m = {.key = {"a", 1}};
    struct kafka_producer *p = open_wrapped(FAR, &m.topic);
    EXPECT(kafka_producer_send(p, &m, &e), 0);
    EXPECT(kafka_producer_flush(p, &e), 0);
    venue.trap(FAKE_COMMIT_TRANSACTION, true);
    EXPECT(kafka_producer_end(p, &e), KAFKA_UNKNOWN);
    EXPECT_TEXT(e.message, "a connection broke during a transaction");
    kafka_producer_close(p);
    EXPECT_TEXT(read_log(open_consumer(NEAR, NULL), 0, 2), "0:a end:2");
}

static struct peer *commit_with_a_late_copy(void)
{
    create_topic(1, NULL);
    struct peer *p = open_transactional(FAR);
    begin_with(p, "a");
    venue.trap(FAKE_COMMIT_TRANSACTION, false);
    EXPECT(end(p), 0);
    return p;
}

/* This is why the engine replaces a producer whose connection broke. */
CASE(a_late_commit_ends_the_next_transaction)
{
    begin_with(commit_with_a_late_copy(), "b");
    venue.release();
    EXPECT_TEXT(read_log(open_consumer(NEAR, NULL), 0, 4), "0:a= 2:b= end:4");
}

CASE(a_late_commit_does_nothing_after_a_fence)
{
    commit_with_a_late_copy();
    struct peer *next = open_transactional(NEAR);
    begin_with(next, "b");
    venue.release();
    EXPECT(code_of(kafka.abort_transaction(next->k, WAIT_MS)), 0);
    EXPECT_TEXT(read_log(open_consumer(NEAR, NULL), 0, 4), "0:a= end:4");
}
