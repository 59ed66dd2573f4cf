/*
 * The rows that loops give to stages that read changing rows (flow/change.h).
 *
 * Those that come from a producer wait here until its chunk has run. Then its ledgers take them
 * (stage/changes/ledger.h). Any other row is an event, and goes to its stage at once.
 *
 * Owner: a host
 */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

struct given_row {
    uint32_t ledger;  /**< its index in the graph */
    uint8_t branch;   /**< graph_segment.branch */
    uint32_t origin;  /**< the index of the producer's group */
    uint32_t number;  /**< the rows of a chunk ascend by it */
    struct slice row; /**< empty: a function failed on the way to the ledger */
};

/** All zero: empty. */
struct given_rows {
    bool is_open; /**< a producer runs. Else rows come from dead letters, and are ignored */
    struct given_row *items;
    uint32_t count;
    uint32_t capacity;
    struct arena arena;
    struct buffer scratch;
    uint64_t last_event[3]; /**< the order, origin and segment of the last event */
    uint32_t event_number;  /**< how many events before it had the same three */
    uint64_t asked_epoch;   /**< 1 + the epoch for which narrowed_pairs_may_fail has its answer */
    bool pairs_may_fail;

    /* Of mill_change_await. */
    uint64_t *due_ms;   /**< by group: the earliest time to come, or 0. NULL: nobody follows it */
    uint64_t passed_ms; /**< the latest time that has come */
};

void given_rows_deinit(struct given_rows *g);
void given_rows_clear(struct given_rows *g);
/** Its bytes are copied, and it gets its number. */
void given_rows_add(struct given_rows *g, struct given_row given);
