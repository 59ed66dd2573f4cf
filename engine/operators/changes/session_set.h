/*
 * The sessions of a key of changing rows (sessions.c). They are a set (row_set.h), so an epoch
 * reads only those that it needs.
 *
 *     a group keeps   0 u32, open_ms u64, the set of sessions as a string, the set of rows
 *     a session       name: last u64; value: first u64, is_given u8
 *     up to 0.4.0     sessions u32; for each: first u64, last u64, is_given u8; the set of rows
 *
 * Functions that read fail with MILL_ECORRUPT or MILL_EIO. @thread any
 */
#pragma once

#include "operators/changes/row_set.h"

#define SESSION_ROWS_TAG ((struct slice){"\1", 1})
#define SESSION_SET_TAG  ((struct slice){"\2", 1})

struct row_session {
    uint64_t first_ms; /**< the time of its first row */
    uint64_t last_ms;
    bool is_given;
};

/** What a group keeps. All zero: ready to be opened. */
struct session_set {
    uint64_t open_ms; /**< sessions with an earlier last_ms have given their result */
    struct slice sessions;
    struct slice rows;

    struct row_cursor cursor;
    char from[sizeof(uint64_t)];
    struct buffer converted; /**< the sessions of the earlier form */
};

/** @param kept  borrowed; empty for a new group */
int session_set_open(struct session_set *s, const struct row_place *group, struct slice kept,
                     struct error *e);
void session_set_deinit(struct session_set *s);
/** Read the next session. @param from_ms  skip those with an earlier last_ms. @return 1; 0 at the
 * end */
int session_set_next(struct session_set *s, uint64_t from_ms, struct row_session *session,
                     struct error *e);
/** Add, replace or remove a session. @param delta  as for row_writer_change */
int session_set_change(struct row_writer *w, const struct row_session *session, int64_t delta,
                       struct error *e);
/** Append what a group keeps before its set of rows. */
void session_set_write(uint64_t open_ms, struct slice sessions, struct buffer *into);
