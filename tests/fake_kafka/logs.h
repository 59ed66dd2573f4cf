/* The brokers' topics: a log for each partition, with transactions and compaction. */
#pragma once

#include "world.h"

/** What one transaction has written to one partition. */
struct span {
    struct partition *partition;
    int64_t first; /**< -1: nothing yet */
    bool is_aborted;
};

struct record {
    struct fake_message message;
    rd_kafka_headers_t *headers;
    struct span *span;  /**< NULL: outside transactions */
    int64_t expires_us; /**< of a tombstone that a cleaning has seen; otherwise 0 */
    bool is_marker;
    bool is_obsolete;
};

struct partition {
    struct vector records;
    struct vector open_spans; /**< oldest first */
    struct vector readers;    /**< timers to fire when there is news */
    int64_t start, end;
};

/** One for each name that was ever used, so that readers can wait for a topic. */
struct topic {
    char *name;
    int32_t count; /**< of partitions; 0: it does not exist */
    struct vector partitions;
    struct vector config;
    bool is_compacted;
    size_t message_bytes_max;
};

struct topic *fake_topic(const char *name);
code_t fake_topic_create(struct topic *t, int32_t partitions, const struct vector *config);
void fake_topic_delete(struct topic *t);
/** @return NULL if it does not exist */
struct partition *fake_partition(const struct topic *t, int32_t number);
/** Also of a partition that does not exist yet. */
struct vector *fake_log_readers(struct topic *t, int32_t number);

/** @param r  is kept, and gets its offset */
void fake_log_append(struct partition *p, struct record *r);
void fake_log_write_marker(struct span *span, bool is_aborted);
/** The last stable offset, or the high watermark. */
int64_t fake_log_end(const struct partition *p, bool reads_committed);
/** The next message or marker; *offset moves past it, or to the end. @return NULL at the end */
const struct record *fake_log_next(const struct partition *p, int64_t *offset,
                                   bool reads_committed);
/** @param when  a time in ms, RD_KAFKA_OFFSET_BEGINNING or RD_KAFKA_OFFSET_END */
int64_t fake_log_find(const struct partition *p, int64_t when, bool reads_committed);
code_t fake_log_trim(struct partition *p, int64_t offset);
