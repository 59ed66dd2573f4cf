/*
 * running{ttl = "1h"}: keys that had no record for that long are forgotten.
 *
 *     the job begins an epoch ─► keys whose last record is too old: their state is removed
 *     a record comes          ─► the key begins again if it was too old; its time is noted
 *
 * Each key is one value with a deadline (pipeline/stage/types/state_values.h). Its "deadline" is
 * the time of its last record, so that another ttl applies to it at once:
 *
 *     a key    the time of its last record u64, the type's u64, its running value (window_part.h)
 *     a note   of each shard, u8: the times are 1 the clock's, 2 event times
 *
 * Without a ttl, the running value is in the pane of the time 0. So it was in releases up to 0.4.0
 * even with a ttl, and exports have it there. A key's next record moves it. Lists and sets always
 * are elements of that pane.
 *
 * A script may get a ttl, or lose it, while the store has keys. So the note marks the times as
 * valid; without a ttl it is removed. When it is missing, all keys count as if they had a record
 * now.
 *
 * A result of running() has the event time of its key's last record. If a later operator needs that
 * time, the stage has the setting `keeps_time`, and keeps the times even without a ttl.
 *
 * Functions fail as those of state_values.h.
 * @thread the host's worker; functions without a struct idle_keys: any
 */
#pragma once

#include "pipeline/stage/types/state_note.h"
#include "pipeline/stage/types/state_values.h"

#define IDLE_TIMES_BYTES 16 /**< of a key's value, before its running value */

enum { IDLE_BY_CLOCK = 1, IDLE_BY_EVENTS };

extern const struct value_type idle_value_type;
extern const struct note_type idle_note_type;

/** What a key has in the pane of the time 0, apart from its running value. */
enum idle_elements { IDLE_NO_ELEMENTS, IDLE_SOME_ELEMENTS, IDLE_ONLY_ELEMENTS };

struct idle_keys {
    bool is_on;      /**< the operator has a ttl, or keeps times */
    bool has_values; /**< some keys may have times; else the functions below do nothing */
    bool has_panes;  /**< some keys may have their running value in a pane */

    struct stage_chunk *c;
    bool is_trusted;   /**< the stored times are right */
    bool has_elements; /**< they go with their key */
    bool restarts;     /**< all keys get the present time */
    uint64_t since_ms; /**< keys whose last record came earlier are forgotten */
    struct state_values values;
    struct buffer value;
};

/** What the store had of a key before the epoch. All zero: nothing. */
struct idle_key {
    struct stored_value stored;
    uint64_t last_ms;  /**< of its last record; the present time if that is not known */
    struct slice part; /**< its running value; empty: that is in a pane, if anywhere */
    bool is_expired;   /**< its state must be ignored */
};

/** Forget the keys of a shard whose time has come, and tell the ledgers. No chunk has run. Call
 *  idle_keys_end when the stage has run. */
int idle_keys_begin(struct idle_keys *k, struct stage_chunk *c, enum idle_elements elements,
                    struct error *e);
/** @param rc  of the stage so far; an error is returned as it is */
int idle_keys_end(struct idle_keys *k, int rc, struct error *e);

/** Look up the keys of the chunk's groups. idle_keys_found takes the index of a group. */
int idle_keys_look_up(struct idle_keys *k, struct error *e);
struct idle_key idle_keys_found(const struct idle_keys *k, uint32_t index);
/** The same for one key. */
int idle_keys_get(struct idle_keys *k, struct slice key, struct idle_key *old, struct error *e);

/**
 * Returns the time of a key's last record, with those of this epoch; 0 without `is_on`.
 * @param last_ms  of its last record in this epoch; used only with event time
 */
uint64_t idle_keys_time(const struct idle_keys *k, const struct idle_key *old, uint64_t last_ms);
/** Store a key's time, and its running value unless that is empty. Without `is_on`, remove both. */
void idle_keys_put(struct idle_keys *k, struct slice key, const struct idle_key *old,
                   uint64_t last_ms, struct slice part);

/* The same two steps for a group of the chunk, whose `left` is 1 if it has a stored value. Its
 * `end_ms` is the time of its last record, and its `state` gets the time of its key. */

/** @return false: the group has no records, and its key is forgotten */
bool idle_keys_time_group(const struct idle_keys *k, uint32_t index, bool has_records);
/** Without `is_on`, this moves the running value to its pane. */
void idle_keys_put_group(struct idle_keys *k, uint32_t index, struct slice part);

/** Returns the pane that an item of AREA_VALUE stands for. Its value may be empty. */
struct key_item idle_keys_pane_of(const struct key_item *value);

/** Whether no key is to be forgotten: for stage_ops.is_idle. */
bool idle_keys_none_due(const struct graph_stage *stage, const struct stage_task *t);
/** As stage_ops.has_expired: whether the clock withdraws the row of a key from a later stage. */
bool idle_keys_have_expired(const struct graph_stage *stage, const struct stage_task *t);
