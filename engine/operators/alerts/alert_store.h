/*
 * The stored form of an alert.
 *
 *     a key      status u8, flags u8, last u64, since u64, told u64, the type's u64, [offset u64],
 *                [good u64], [extras], the latest sample, [the latest bad sample]
 *     flags      1: its times are the steady clock's, and the offset follows; 2: is_between;
 *                4: the bad sample follows; 8: the samples have windows; 16: is_listed;
 *                32: is_awaited; 64: is_clearing, and `good` follows; 128: the extras follow
 *     extras     a u8 with a bit for each u64 that follows: began, if it is not `since`; hold,
 *                silent and wake, if they are not 0
 *     a sample   [start u64, end u64, is_filled u8], msgpack as a string
 *     the list   of a shard, in AREA_INDEX: the keys that fire or are silent, by their `since`
 *     the wakes  of a shard, in AREA_EARLIER: the keys that wait for the clock, by their `wake`
 *     a note     of a shard: struct alert_note
 *
 * With the list and the note, counting or listing the keys that fire does not read all keys.
 *
 * @thread the host's worker; functions that only read: the coordinator too
 */
#pragma once

#include "base/buffer.h"
#include "base/limits.h"
#include "operators/alerts/alert_key.h"
#include "pipeline/stage/types/state_note.h"
#include "pipeline/stage/types/state_values.h"

#define ALERT_STATE_BYTES_MAX (LIMIT_STATE_VALUE_BYTES_MAX + KIB)

extern const struct value_type alert_value_type;
extern const struct note_type alert_note_type;

/** How many keys of an alert have each status, and how many rows it has ever given. */
struct alert_counts {
    uint64_t pending;
    uint64_t firing;
    uint64_t silent;
    uint64_t firing_rows;
    uint64_t silent_rows;
    uint64_t resolved_rows;
};

struct alert_state {
    struct alert_key key;
    bool is_by_clock;
    int64_t offset_ms; /**< the machine's time minus the key's times, when it was written */
};

/** @param s  out: borrows the bytes; its samples have no verdicts. @return 0, MILL_ECORRUPT */
int alert_state_read(struct slice bytes, struct alert_state *s, struct error *e);
/** @param into  is cleared; it must have room for ALERT_STATE_BYTES_MAX */
void alert_state_write(const struct alert_state *s, struct buffer *into);
const char *alert_status_name(enum alert_status status);

struct alert_note {
    uint64_t judged_by; /**< a hash of the script and its settings */
    uint64_t keys;
    struct alert_counts counts;
    uint64_t tables;  /**< a hash of the side tables that it reads */
    uint64_t wake_ms; /**< no key wakes earlier; 0: none waits for the clock */
    uint8_t waits; /**< listed keys have no state yet, since the first record's time is not known */
};

/** Read a shard's note; all zeros if there is no note. @return 0, MILL_ECORRUPT, MILL_EIO */
int alert_note_read(const struct state_place *at, struct alert_note *n, struct error *e);

/** The part of a key's state that the list, the wakes and the note depend on. */
struct alert_standing {
    enum alert_status status;
    uint64_t since_ms;
    uint64_t wake_ms;
};

static inline struct alert_standing alert_standing_of(const struct alert_key *k)
{
    return (struct alert_standing){k->status, k->since_ms,
                                   k->status == ALERT_UNKNOWN ? 0 : k->wake_ms};
}

/** Whether a key of the shard may wake up to a time, inclusive. */
static inline bool alert_note_wakes(const struct alert_note *n, uint64_t time_ms)
{
    return n->wake_ms != 0 && n->wake_ms <= time_ms;
}

/** Mark the keys that wake up to a time. Each must then go through alert_list_change.
 *  @return 0, MILL_ECORRUPT, MILL_EIO, as shard_mark */
int alert_mark_woken(const struct state_place *at, uint64_t time_ms, struct alert_note *n,
                     struct mill_shuffle *marks, struct error *e);

/** Update the shard's list and wakes, and the counts in its note, for a changed key. */
void alert_list_change(const struct state_place *at, struct slice key, struct alert_standing before,
                       struct alert_standing after, struct alert_note *n);

/** Return the counts without reading any keys. @param shards  a bit for each shard to count */
struct alert_counts alert_count(const struct state_place *at, uint32_t shards);
