/*
 * The sessions of a key in the state. A few open sessions are in the key's value, whose deadline is
 * the earliest end. Each other session is an item, which only the batches that touch or close it
 * read (session_walk.h). So a key may have any number of sessions.
 *
 *     the value      the type's u64, [count* u64, from u64: struct open_items], and then
 *                    for each session: first u64, last* u64, [totals], part as a string
 *     AREA_KEPT      key, last* u64  ->  first* u64, [totals], part
 *     AREA_EARLIER   last, key       ->  nothing; only for kept sessions
 *
 * Times are in ms, and window_part.h has the format of a part. A number with * has a flag in its
 * highest bit. `count` always has it, and an item's name has it if the session is open. Elsewhere
 * the flag says that totals follow: struct session_parts, as u32, u64, u64.
 *
 * A *kept* session has given its result, and stays for late records (corrections.h). A record is
 * late by the session that it would make alone, and may touch a session that ends a gap earlier. So
 * a kept session is removed one gap after it has expired, and is never missed.
 *
 * @thread the host's worker; functions that only read: any
 */
#pragma once

#include "operators/windows/corrections.h"
#include "operators/windows/session_parts.h"
#include "pipeline/stage/types/state_values.h"

extern const struct value_type sessions_value_type;

enum session_home { SESSION_IN_VALUE, SESSION_OPEN_ITEM, SESSION_KEPT, SESSION_NOT_STORED };

struct stored_session {
    struct window_span span;
    enum session_home home;
    struct session_parts parts;
    struct slice part; /**< borrowed */
};

/** What a key's value says of the open sessions that are items. */
struct open_items {
    uint64_t count;
    int64_t from_ms; /**< no such session has its last record earlier; INT64_MAX without any */
};

struct session_key {
    struct slice key;
    struct stored_value stored;
    struct open_items items; /**< as the epoch leaves them */
};

/* --- reading --- */

/** Begin to read a key's value. If it is damaged, the reader fails. */
struct open_items stored_sessions_begin(struct reader *in, struct slice value);
/** Read the value's next session. @return false at the end, or if the reader has failed */
bool stored_sessions_next(struct reader *in, struct stored_session *s);
/** Read an item of AREA_KEPT. @return false: it is damaged */
bool stored_sessions_read_item(const struct key_item *item, struct stored_session *s);
/** Open a cursor over a key's items of one home whose last record is at `from_ms` or later. */
void stored_sessions_seek(struct state_cursor *c, const struct state_place *at, struct slice key,
                          enum session_home home, int64_t from_ms);
/** As stage_ops.open_windows. */
uint64_t stored_sessions_count_open(const struct graph_stage *stage, const struct stage_task *t);

/* --- writing --- */

/** Writes one key after the other. */
struct session_writer {
    struct state_values values; /**< the stage begins and ends it */
    struct buffer value;
    size_t bytes_max; /**< of `value` */
    uint32_t count;   /**< of the sessions in `value` */
    int64_t last_ms;  /**< of the first of them */
};

void session_writer_init(struct session_writer *o, struct stage_chunk *c, uint32_t keys_max);
void session_writer_deinit(struct session_writer *o);
/** Add an open session. A key's sessions must come in order of time. @return 0, MILL_ELIMIT */
int session_writer_add(struct session_writer *o, struct session_key *k,
                       const struct window_span *span, const struct mill_cell *part,
                       const struct session_parts *parts, struct error *e);
/** Replace the key's value, which loses the sessions that were not added again.
 *  @return 0, MILL_ECORRUPT */
int session_writer_end_key(struct session_writer *o, const struct session_key *k, struct error *e);

/** Keep a closed session, unless it would leave in this epoch. @return 0, MILL_ELIMIT */
int stored_sessions_keep(const struct corrections *k, const struct stage_chunk *c, struct slice key,
                         const struct window_span *span, const struct mill_cell *part,
                         struct error *e);
/** Remove a session that is an item. */
void stored_sessions_remove(const struct state_place *at, struct session_key *k,
                            enum session_home home, int64_t last_ms);
/**
 * Remove the expired sessions, or all kept sessions if the stage has lost its correct_for.
 * @return 0, MILL_ECORRUPT, MILL_EIO
 */
int stored_sessions_expire(const struct corrections *k, struct error *e);
bool stored_sessions_none_expire(const struct corrections *k);
