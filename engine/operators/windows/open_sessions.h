/*
 * The open sessions of a key, as one value with a deadline: the end of its first session.
 *
 *     the type's u64, then for each session: first u64, last u64 (ms), part (window_part.h) as a
 *     string
 *
 * If the highest bit of `last` is set, struct session_parts follows it: u32, u64, u64.
 *
 * @thread the host's worker
 */
#pragma once

#include "operators/windows/session_parts.h"
#include "pipeline/stage/types/state_values.h"

extern const struct value_type open_sessions_type;

/** The open sessions of one key, until they are written. */
struct open_sessions {
    const struct stage_chunk *chunk;
    struct state_values values; /**< the stage begins and ends it */
    struct buffer value;
    int64_t end_ms; /**< of the first session */
};

void open_sessions_init(struct open_sessions *o, struct stage_chunk *c, uint32_t keys_max);
void open_sessions_deinit(struct open_sessions *o);

/** Add a session of the key. Sessions must be added in order of time. @return 0, MILL_ELIMIT */
int open_sessions_add(struct open_sessions *o, const struct window_span *span,
                      const struct mill_cell *part, const struct session_parts *parts,
                      struct error *e);
/** Replace the key's stored sessions with the added sessions. Then another key can begin. */
void open_sessions_write(struct open_sessions *o, struct slice key, const struct stored_value *old);

/**
 * Read the next session of a value, after the type's bytes.
 * @return false at the end, or when the value is damaged: in->failed
 */
bool open_sessions_next(struct reader *in, struct window_span *span, struct slice *part,
                        struct session_parts *parts);
/** As stage_ops.open_windows. */
uint64_t open_sessions_count(const struct graph_stage *stage, const struct stage_task *t);
