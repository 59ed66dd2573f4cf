/*
 * Schedules when a stage visits keys that get no records. shard_mark_due reads the lists.
 *
 * The keys of a shard that come up at about the same time are in one list, whose key has that time
 * (pipeline/state/keys.h). So an epoch writes some lists, and not an entry for each key. A list may
 * come too early for some of its keys; these keys then go into another list.
 *
 * @thread as stage_ops.run
 */
#pragma once

#include <stdint.h>

#include "base/buffer.h"
#include "pipeline/stage/stage.h"

#define DUE_LISTS_MAX 128

struct due_list {
    uint64_t time_ms;
    struct buffer keys; /**< u32 length and bytes of each */
};

struct due_lists {
    const struct stage_task *task;
    uint64_t epoch;
    int64_t due_ms; /**< lists up to here have come; below 0: there is no watermark */
    double pace_ms; /**< about how far that time goes in an epoch */
    uint32_t written;
    uint32_t count;
    struct due_list lists[DUE_LISTS_MAX];
};

/** @param batch_ms  the job's interval */
void due_lists_init(struct due_lists *t, const struct stage_task *task, uint64_t epoch,
                    int64_t due_ms, int64_t batch_ms);
void due_lists_deinit(struct due_lists *t);

/**
 * Return the time of the list for a key.
 * @param is_exact  the key must be visited in the epoch in which `time_ms` comes; else somewhat
 *        later is good, too
 */
uint64_t due_lists_time(const struct due_lists *t, double time_ms, bool is_exact);
/** Put a key into a list. @param time_ms  from due_lists_time */
void due_lists_add(struct due_lists *t, struct slice key, uint64_t time_ms);

/** Write the lists to the shard's changes. */
void due_lists_write(struct due_lists *t);
