/*
 * Epochs of a cluster's instance (epoch_world.h) on the mock brokers (kafka_world.h), without a
 * group or transactions. The test gives it its shards; the store has the notes of all of them. The
 * script's `messages` are those of the topic "in", which has two partitions.
 */
#pragma once

#include <unistd.h>

#include "base/text.h"
#include "cluster/exchange/kafka_exchange.h"
#include "epoch_world.h"
#include "kafka_world.h"

struct exchange_world {
    struct committer committer;
    struct epochs *epochs;
    struct kafka_world *kafka;
    struct share share;
    const char *options; /**< of the job */
    struct buffer rows;  /**< of output 0, since exchange_world_expect */
};

static inline enum commit_result exchange_world_write(struct commit *c, struct store_batch *batch)
{
    const struct exchange_world *w = (const struct exchange_world *)c->job->options.committer;
    rd_kafka_topic_partition_list_t *offsets = kafka.topic_partition_list_new(0);
    assert_int_equal(kafka_exchange_send(c->exchange, w->kafka->producer, offsets, &c->error), 0);
    assert_int_equal(kafka_producer_flush(w->kafka->producer, &c->error), 0);
    kafka.topic_partition_list_destroy(offsets);
    return commit_locally.write(c, batch);
}

static inline int exchange_world_begin(void **state)
{
    struct exchange_world *w = memory_zero(1, sizeof *w);
    assert_int_equal(epochs_begin_test(state), 0);
    w->epochs = *state;
    assert_int_equal(kafka_world_begin(state), 0);
    struct kafka_world *k = w->kafka = *state;
    *state = w;
    w->committer.write = exchange_world_write;
    w->share = (struct share){"cluster", .repartition = "shuffle", .settings = k->settings};
    w->options = "";
    w->rows.max = MIB;
    mock.topic_create(k->cluster, "in", 2, 1);
    mock.topic_create(k->cluster, "shuffle", SHARD_COUNT, 1);
    kafka_producer_close(k->producer);
    k->spec.transactional_id = NULL;
    return kafka_producer_open(&k->producer, &k->spec, &k->error);
}

static inline int exchange_world_end(void **state)
{
    struct exchange_world *w = *state;
    epochs_end_test(&(void *){w->epochs});
    kafka_world_end(&(void *){w->kafka});
    buffer_deinit(&w->rows);
    memory_free(w);
    return 0;
}

static inline void exchange_world_assign(struct exchange_world *w, uint32_t shards)
{
    w->share.shards = shards;
    assert_int_equal(driver_reassign(&w->epochs->driver, &w->epochs->error), 0);
}

/** It has all shards. */
static inline void exchange_world_open(struct exchange_world *w, const char *steps)
{
    OWNED char *script =
        text_format("local messages = job:kafka{brokers = '%s', topics = 'in'}\n%s",
                    w->kafka->brokers.text, steps);
    epochs_plan(w->epochs, w->options, script);
    w->epochs->run->options.job = (struct job_options){.mode = modes[MODE_PROFILE],
                                                       .share = &w->share,
                                                       .committer = &w->committer,
                                                       .exchange_ops = &kafka_exchange_ops};
    w->epochs->run->options.job.mode.is_bounded = false;
    epochs_open(w->epochs);
    exchange_world_assign(w, SHARDS_ALL);
}

static inline void exchange_world_step(struct exchange_world *w)
{
    assert_true(w->epochs->count < 20000); /* what the test waits for does not come */
    usleep(5000);
    epochs_commit(w->epochs);
    assert_int_equal(buffer_append_text(&w->rows, epochs_rows(w->epochs, 0)), 0);
}

/** Run epochs until the source has given so many records since the job opened. */
static inline void exchange_world_read(struct exchange_world *w, uint64_t total)
{
    while (w->epochs->driver.total_records < total) {
        exchange_world_step(w);
    }
}

static inline void exchange_world_expect(struct exchange_world *w, const char *rows)
{
    while (w->rows.size < strlen(rows)) {
        exchange_world_step(w);
    }
    assert_int_equal(buffer_append_byte(&w->rows, 0), 0);
    assert_string_equal(w->rows.data, rows);
    buffer_clear(&w->rows);
}
