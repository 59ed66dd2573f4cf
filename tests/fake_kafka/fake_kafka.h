/*
 * Kafka and librdkafka in memory, for simulations: it fills the table `kafka` of client/kafka.h.
 *
 * It has no thread, clock or lock. Time and waiting come from a host, and the same seed and the
 * same calls give the same run. A call that librdkafka forbids fails an assertion.
 * docs/internals/fake-kafka.md says what is modelled.
 *
 * Owner: the test; one is open at a time.  @thread one, with any number of fibers
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define FAKE_PROCESSES_MAX 256
#define FAKE_NEVER         INT64_MAX

enum fake_request_kind {
    FAKE_METADATA,
    FAKE_LIST_OFFSETS,
    FAKE_CREATE_TOPICS,
    FAKE_DESCRIBE_CONFIGS,
    FAKE_DELETE_RECORDS,
    FAKE_FETCH, /**< only those that bring something */
    FAKE_PRODUCE,
    FAKE_INIT_PRODUCER,
    FAKE_ADD_PARTITIONS,
    FAKE_ADD_OFFSETS,
    FAKE_TRANSACTION_OFFSETS,
    FAKE_COMMIT_TRANSACTION,
    FAKE_ABORT_TRANSACTION,
    FAKE_JOIN_GROUP,
    FAKE_SYNC_GROUP,
    FAKE_HEARTBEAT, /**< only those that bring news */
    FAKE_LEAVE_GROUP,
    FAKE_DESCRIBE_GROUP,
    FAKE_COMMIT_OFFSETS,
    FAKE_FETCH_OFFSETS,
    FAKE_REQUEST_KINDS,
};

enum fake_step {
    FAKE_SENDING,  /**< if the process is killed now, the request does not leave */
    FAKE_SENT,     /**< it is on the wire */
    FAKE_ANSWERED, /**< the broker has acted, and the client does not know yet */
};

struct fake_kafka_host {
    int64_t (*now_us)(void); /**< also the timestamp of messages */
    /** Block the calling fiber until wake(channel) or the time. It may return early. */
    void (*wait)(const void *channel, int64_t until_us);
    void (*wake)(const void *channel); /**< all who wait; it must not switch fibers */
    /** Of the calling fiber. No id is used twice. 0 is the test, whose network has no faults. */
    uint32_t (*process)(void);
    void (*trace)(const char *line); /**< may be NULL */
    /** May be NULL. Only fake_kafka_advance calls it. It may cause any of the faults below. */
    void (*on_step)(uint32_t process, enum fake_request_kind kind, enum fake_step step);
};

/** @param host  is copied */
void fake_kafka_open(const struct fake_kafka_host *host, uint64_t seed);
/** Every client must be destroyed, or its process killed. */
void fake_kafka_close(void);

/** When fake_kafka_advance has work, or FAKE_NEVER. Any other call may move it. */
int64_t fake_kafka_next_us(void);
/** Do what is due, outside any fiber. It never waits, but it calls what librdkafka calls in its own
 *  threads: the callbacks of queue_cb_event_enable, and interceptors. */
void fake_kafka_advance(void);

const char *fake_request_name(enum fake_request_kind kind);

/* --- faults; none of these calls waits --- */

struct fake_network {
    int64_t latency_us; /**< one way, at most; at least a quarter of it. At first 2,000. */
    int64_t late_us;    /**< what is late takes up to so long */
    /** Shares from 0 to 1. A loss breaks the connection, which the client notices at once or
     *  within late_us. Half of the late requests do so too, and arrive after their repetition. */
    double lost_requests, lost_answers, late_requests, late_answers;
};

void fake_kafka_set_network(const struct fake_network *network);
/** The connection of the process's next request of this kind breaks.
 *  @param is_served  the brokers get it now; otherwise at fake_kafka_release */
void fake_kafka_trap(uint32_t process, enum fake_request_kind kind, bool is_served);
/** Remove the trap. @return whether it has held a request */
bool fake_kafka_release(void);
/** Its clients vanish, and call nothing back. Requests on the wire may still arrive. */
void fake_kafka_kill(uint32_t process);
/** A frozen process sends nothing, not even heartbeats, and gets its answers when it thaws. */
void fake_kafka_set_frozen(uint32_t process, bool is_frozen);
void fake_kafka_set_cut_off(uint32_t process, bool is_cut_off);
/** All brokers. They forget nothing, and the sessions of groups start again when they are back. */
void fake_kafka_set_down(bool is_down);
/** @param group  NULL: all */
void fake_kafka_rebalance(const char *group);
/** The subscribed clients that the process has now lose their partitions and never join again.
 *  @return whether it has any */
bool fake_kafka_wedge(uint32_t process);
/** Clean every compacted topic up to its last stable offset. A tombstone goes when a cleaning at
 *  least delete.retention.ms ago has seen it, or at once with `drops_tombstones`. */
void fake_kafka_compact(bool drops_tombstones);
void fake_kafka_delete_topic(const char *topic);
void fake_kafka_delete_before(const char *topic, int32_t partition, int64_t offset);

/* --- direct access, without the network --- */

/** Borrowed until the next fake_kafka_advance or fault. */
struct fake_message {
    const void *key, *value; /**< may be NULL */
    size_t key_size, value_size;
    int64_t offset, timestamp_ms;
    uint32_t process; /**< that wrote it */
};

void fake_kafka_create_topic(const char *topic, int32_t partitions, bool is_compacted);
/** @return the name of a topic, or NULL after the last */
const char *fake_kafka_topic(size_t index);
/** @return 0 if there is no such topic */
int32_t fake_kafka_partitions(const char *topic);
/** A timestamp of 0 is now. @return the offset */
int64_t fake_kafka_append(const char *topic, int32_t partition, const struct fake_message *m);
/** The first message at or after *offset that a read_committed consumer gets; *offset moves past
 *  it. @return false if there is none yet, or no such topic */
bool fake_kafka_read(const char *topic, int32_t partition, int64_t *offset, struct fake_message *m);
/** @param metadata  may be NULL  @return the committed offset, or -1 */
int64_t fake_kafka_committed(const char *group, const char *topic, int32_t partition,
                             const char **metadata);

struct fake_member {
    uint32_t process;
    int32_t generation;
    bool is_stable;      /**< the group does not rebalance */
    uint64_t partitions; /**< a bit for each of the first 64 partitions, of any topic */
};

/** @return the name of a group, or NULL after the last */
const char *fake_kafka_group(size_t index);
/** As the coordinator sees it. @return false after the last */
bool fake_kafka_member(const char *group, size_t index, struct fake_member *member);
