/*
 * Reads the stored sessions of a key that an epoch needs, in order of time: all of its value, the
 * items that close, and the items that the epoch's records touch. It leaps over the other items.
 *
 * Functions fail with MILL_ECORRUPT or MILL_EIO. @thread the host's worker
 */
#pragma once

#include "operators/windows/stored_sessions.h"

/** The sessions of one home. */
struct session_lane {
    enum { LANE_ENDED, LANE_UNREAD, LANE_AT_HEAD } state;
    struct stored_session head;
    struct state_cursor cursor;
    int64_t from_ms; /**< a seek begins no earlier, since removed items are slow to pass */
};

/** All zero but for `corrections`: ready for a key. */
struct session_walk {
    const struct corrections *corrections;
    struct session_key *key;
    struct reader value;
    struct session_lane lanes[SESSION_NOT_STORED];
    int64_t reach_ms; /**< the latest end of the key's spans so far */
};

void session_walk_deinit(struct session_walk *w);
/** Begin a key, and set its `items`. The walk goes on to raise their from_ms as items close.
 *  The key before must have been read to its end. */
int session_walk_begin(struct session_walk *w, struct session_key *k, struct error *e);
/**
 * Find the next session that comes before a span of records, or has the same span.
 * @param next   spans must ascend; NULL after the last one
 * @param found  out: borrowed until session_walk_step, which must follow
 * @return 1; 0: it is the span's turn
 */
int session_walk_find(struct session_walk *w, const struct window_span *next,
                      const struct stored_session **found, struct error *e);
/** Go on to the next session of a home. */
int session_walk_step(struct session_walk *w, enum session_home home, struct error *e);

static inline bool session_is_closed(const struct corrections *k, int64_t last_ms)
{
    int64_t now_ms = k->task.watermark_ms;
    return now_ms == WATERMARK_END || last_ms + k->stage->window.size_ms <= now_ms;
}
