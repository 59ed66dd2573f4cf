/*
 * Schedules when keys are marked, for state_values.h.
 *
 * The keys of a shard that come up at about the same time are in one list, whose key has that time
 * (pipeline/state/keys.h). So an epoch writes some lists, and not an entry for each key. A list may
 * come too early for some of its keys; these keys then go into another list. Lists are sorted among
 * the items by time, each of which schedules one key and has no value.
 *
 * @thread as stage_ops.run
 */
#pragma once

#include <stdint.h>

#include "base/buffer.h"
#include "pipeline/flow/shuffle.h"
#include "pipeline/stage/types/key_item.h"
#include "pipeline/stage/types/state_place.h"

#define DUE_LISTS_MAX 128

struct due_list {
    uint64_t time_ms;
    struct buffer keys; /**< u32 length and bytes of each */
};

struct due_lists {
    const struct state_place *at; /**< borrowed */
    enum key_area area;           /**< AREA_PANE or AREA_EARLIER */
    uint64_t epoch;
    uint64_t due_ms; /**< lists before this time have come; 0: time has not begun */
    double pace_ms;  /**< about how far that time goes in an epoch */
    uint32_t written;
    uint32_t count;
    struct due_list lists[DUE_LISTS_MAX];
};

void due_lists_init(struct due_lists *t, const struct state_place *at, enum key_area area,
                    uint64_t epoch, uint64_t due_ms, double pace_ms);
void due_lists_deinit(struct due_lists *t);

/** Mark the keys whose time has come, and remove their lists and items.
 *  @return 0, MILL_ECORRUPT, MILL_EIO, as shuffle_add */
int due_lists_mark(const struct due_lists *t, struct mill_shuffle *marks, struct error *e);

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
