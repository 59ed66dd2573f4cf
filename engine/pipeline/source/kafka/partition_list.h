/*
 * A partition list says which partitions a source reads, where a new partition begins, and where
 * each partition ends now. It follows the source's settings: `topics` or `pattern`, `start`,
 * `start_ms`, and "offset.TOPIC-N".
 *
 * Owner: the thread that makes the list, until that thread passes it on.
 */
#pragma once

#include <regex.h>

#include "pipeline/client/kafka.h"

struct partition_list_entry {
    const char *topic;
    int32_t number;
    bool has_leader;
    bool starts_at_oldest; /**< `start` is just the oldest offset that the topic had */
    uint64_t start;
    uint64_t end; /**< the first offset of an open transaction, or the end; or OFFSET_UNKNOWN */
};

struct partition_list {
    struct partition_list_entry *entries; /**< by topic and number */
    uint32_t count;
    uint32_t capacity;
    struct arena names;
    const char *missing; /**< a topic of the script that does not exist, or NULL */
    uint64_t sum;        /**< of the partitions' names: equal sums mean equal partitions */
    bool uses_start;     /**< copied from the request */
    bool has_failed;     /**< the brokers did not answer, so the other fields mean nothing */
};

struct partition_list_request {
    rd_kafka_t *handle;
    const struct settings *settings;
    const regex_t *pattern; /**< NULL: the settings name the topics */
    int timeout_ms;         /**< for each question */
    bool uses_start; /**< the source has never run; else new partitions begin at the oldest */
    bool needs_all;  /**< the request fails if a partition has no leader */
};

/** Compile the setting `pattern`. @return 0, MILL_EINVAL */
int partition_list_compile(regex_t *pattern, const char *text, struct error *e);

/** Ask the brokers, and wait for them. @param result  is made in any case. @owns the caller
 *  @return 0; MILL_EDEADLINE or MILL_EIO: try again; MILL_EINVAL or MILL_EFAILED: give up */
int partition_list_take(const struct partition_list_request *request,
                        struct partition_list **result, struct error *e);
/**
 * Whether the topics have the partitions of `known->sum`, and the entries of `known` still have the
 * same ends.
 * @return as partition_list_take
 */
int partition_list_compare(const struct partition_list_request *request,
                           const struct partition_list *known, bool *is_same, struct error *e);

/** Whether a source with these settings begins each partition at its oldest message. */
bool partition_list_starts_at_oldest(const struct settings *settings);

/** @owns the caller */
struct partition_list *partition_list_create(void);
/** @param entry  its topic must live as long as the list */
void partition_list_add(struct partition_list *s, struct partition_list_entry entry);
/** @param s  may be NULL */
void partition_list_destroy(struct partition_list *s);
