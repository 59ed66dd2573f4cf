/*
 * For some large values that an update leaves unchanged, Debezium sends no known placeholder. It
 * sends null, the column's default, or a text that its operator has chosen. An update that really
 * sets such a value has the same bytes, so the row takes the value, and the job warns of a *loss*.
 *
 * Only a *partial* event can lose a value: an update or a delete without the old row in `before`.
 * A known placeholder ends the doubts that it disproves.
 *
 * @thread any; a watch belongs to one
 */
#pragma once

#include "base/bytes.h"

/** PostgreSQL sends all values of a smaller row. */
#define LOSS_ROW_BYTES_MIN 1000

/** Whether a large row, as JSON or in msgpack, may have a value that an update can lose. */
bool losses_may_follow(struct slice value);

/* debezium/losses.lua declares the rest too. */

struct mill_losses {
    const char *step;    /**< such as "debezium at job.lua:3" */
    bool doubts_markers; /**< the script names no placeholder */
    uint32_t told_count;
    uint64_t told[16]; /**< what pipeline/data/doubts.h knows already, since telling it locks */
};

#pragma GCC visibility push(default)
/**
 * Note an event, because a delete and an insert with one `source` are a change of the key.
 * @param source, before  those members as JSON; NULL: the event has none
 * @return 1 if the event is partial, else 0
 */
int32_t mill_losses_see(struct mill_losses *w, const char *op, const char *source,
                        size_t source_size, const char *before, size_t before_size);
/**
 * Warn of what a partial event may have lost.
 * @param row, old  JSON objects; `row` is empty for a delete
 */
void mill_losses_judge(struct mill_losses *w, const char *key, const char *row, size_t row_size,
                       const char *old, size_t old_size);
#pragma GCC visibility pop
