/*
 * Open sessions whose value grows with their records: list(), distinct(), and the sets of
 * summarize{}. A large value leaves its session (stored_sessions.h) as a *part*, and the next
 * batches begin with an empty value. So a batch reads and writes about as much as it adds.
 *
 * A part is an item of AREA_GROWING. Its name is a time u64 and a number u32, and window_part.h has
 * its value.
 *
 * The time is the start of the session that wrote the part. So the parts of a session are those
 * within its span, and no part moves when sessions merge.
 *
 * They are merged into the session when it closes, and when its value has another format than the
 * script's. Parts of a set may have the same elements, so they are also merged into one whenever
 * they have grown to a multiple of the last such part.
 *
 * @thread the host's worker
 */
#pragma once

#include "pipeline/stage/stage_chunk.h"

/** A session's totals of its parts. All zero: the session has no parts. */
struct session_parts {
    uint32_t count;
    uint64_t bytes;
    uint64_t merged_bytes; /**< of the parts that were merged from earlier parts */
};

/** Add the totals of `other` to `p`, when two sessions merge. */
void session_parts_add(struct session_parts *p, const struct session_parts *other);
/** Whether the parts must be merged now, though the session stays open. */
bool session_parts_are_due(const struct stage_chunk *c, const struct session_parts *p);

/** Add the parts of a session to the chunk's cells. @return 0, MILL_ECORRUPT, MILL_EIO */
int session_parts_recall(struct stage_chunk *c, struct slice key, const struct window_span *span,
                         struct error *e);
/** Remove the parts of a session from the store. @return 0, MILL_ECORRUPT, MILL_EIO */
int session_parts_remove(struct stage_chunk *c, struct slice key, const struct window_span *span,
                         struct error *e);

/**
 * Make a part of a session's value if it is large, and of a kind that has parts.
 * @param value  in and out: what the session is to keep; it lives until stage_chunk_clear
 * @param p      in and out
 */
void session_parts_take(struct stage_chunk *c, struct slice key, const struct window_span *span,
                        struct mill_cell *value, struct session_parts *p);
