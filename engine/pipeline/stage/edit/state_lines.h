/*
 * State as JSON lines: what an export writes and an edit reads (docs/reference/state-edits.md).
 *
 *     {"export": 1, "batch": N, "stored": ...}         the times of the last batch
 *     {"event_time": NAME, "watermark": ms, "stored": ...}
 *     {"operator": NAME, "kind": ..., "stored": ...}   its identity, and the notes of its shards
 *     {"operator": NAME, "key": ..., "value": ..., "timers": ..., "stored": ...}
 *     {"operator": NAME, "part": N, "stored": ...}     whole_state.h
 *
 * A value does not tell all that a key has. So `stored` has the key's detached items, in base64 and
 * with a checksum, and digests of the line's other members, which show whether a person has changed
 * them. A key whose value rebuilds its item byte for byte has no `stored`.
 *
 *     of a key        meaning u64, version u16, version before u16, digests u64 u64, [batch time
 *                     u64], then for each item: area u8, time u64, rest and value as strings
 *     of the export   time u64, clock u64, interval u64, META "clock"
 *     of the others   the identity as a string; then a watermark's record, or for each note of a
 *                     shard its key after the operator's number, and its value, as strings
 *
 * Pure. @thread any
 */
#pragma once

#include "pipeline/stage/state_form.h"

#define STATE_LINES_VERSION 1

/** Lines that are to change a store. */
struct state_edit {
    struct slice text;
    /** The operator for lines that name no operator. Lines of other operators are left out. May be
     * empty. */
    struct slice operator_name;
    /** In a fork: the members that the job had, which the lines name. Lines that do not fit are
     *  left out then. NULL: such a line is an error */
    const struct identity_set *recorded;
};

/** The members of a line, as JSON; a missing member is empty. They borrow the line. */
struct state_line {
    struct slice export;
    struct slice event_time;
    struct slice operator_name;
    struct slice key;
    struct slice value;
    struct slice set;
    struct slice deletes;
    struct slice part;
    struct slice stored;
    struct slice other;    /**< the name of the last member that is not listed above */
    uint64_t other_digest; /**< of all unlisted members, whatever their order and spelling */
};

/** @return 0, MILL_EINVAL */
int state_line_read(struct slice text, struct state_line *line, struct error *e);

/** Append the member `stored`, and the end of the line. @param bytes  gets its checksum */
void state_line_end_stored(struct buffer *bytes, struct buffer *into);
/** Append the bytes of `stored`. @return 0, MILL_EINVAL */
int state_line_read_stored(const struct state_line *line, struct buffer *into, struct error *e);

/** Appends the contents of `stored` for a key. @param line the key's line without `stored` */
void state_line_pack_key(const struct state_subject *s, const struct state_line *line,
                         const struct key_state *detached, struct buffer *into);
/**
 * Adds the items in `stored` to `into`.
 * @param k the key that they belong to
 * @return 0; 1: the line's value differs from the value of the items; MILL_EINVAL
 */
int state_line_unpack_key(const struct state_subject *s, const struct state_line *line,
                          const struct key_state *k, struct key_items *into, struct error *e);

/** @param version, before of the values to import into the operator. @return 0, MILL_EINVAL */
int state_line_check_version(const struct state_subject *s, uint16_t version, uint16_t before,
                             struct error *e);
