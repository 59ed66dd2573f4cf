/*
 * A value with a deadline, for each key of a shard: timers, ends of sessions, keys with a ttl. When
 * a deadline has come, the stage gets a *mark* of the key among its records. It must then remove
 * the value, or put it again if state_values_must_put says so.
 *
 * A key may be marked early, or without having a value. So a deadline that moves on costs nothing
 * until the old one has come, and a busy key is scheduled once per timeout, not once per record.
 *
 * The type chooses how to store a key by the size of the epoch, and a stage never knows:
 *
 *   - In a small epoch: the value, and an item by time.
 *   - In a large epoch: the value. Keys with about the same deadline share a list (due_lists.h).
 *   - New keys of a large state: values are written in bulk too, as a slice, and go with it
 *     (pipeline/state/expiring/expiring.h). A key that changes leaves its slice.
 *
 * Functions that read fail with MILL_ECORRUPT or MILL_EIO; those that mark, also as shuffle_add.
 * @thread as stage_ops.run; functions without a struct state_values: any
 */
#pragma once

#include "pipeline/stage/stage_chunk.h"
#include "pipeline/stage/types/due_lists.h"
#include "pipeline/stage/types/state_map.h"
#include "pipeline/stage/types/value_type.h"

#define NO_DEADLINE UINT64_MAX

/** What the store has of a key. All zero: nothing. */
struct stored_value {
    struct slice bytes; /**< until the next lookup; data NULL: there is no value */
    bool exists;

    bool is_in_slice;
    uint64_t slice_ms;
    uint64_t indexed_ms; /**< when the key is marked next; 0: never */
};

/** When the values of state_values_offer go: if their time plus life_ms is before due_ms. */
struct value_life {
    uint64_t due_ms;
    uint64_t life_ms; /**< or VALUE_SAME_LIFE: as in the epochs before */
};

#define VALUE_SAME_LIFE         EXPIRING_SAME_LIFE
#define VALUE_OFFERED_BYTES_MAX EXPIRING_ENTRY_BYTES_MAX /**< a larger value is never taken */

struct state_values {
    struct mill_shuffle marks; /**< the stage merges it with its records, and may add to it */
    struct state_lookup lookup;
    /** A new key with an earlier deadline is not worth a slice. The stage may raise it. */
    double far_ms;

    struct stage_chunk *c;
    struct state_place at;
    const struct value_type *type;
    uint64_t due_ms;
    bool has_lists; /**< the epoch is large */
    struct due_lists lists;
    bool has_slices;
    struct expiring slices;
    struct expiring_cache own_cache; /**< for a task without one */
    uint64_t *slice_times;           /**< by key of the last lookup */
};

/** @param keys_max  of one lookup */
void state_values_init(struct state_values *v, struct stage_chunk *c, const struct value_type *type,
                       uint32_t keys_max);
void state_values_deinit(struct state_values *v);

/**
 * Mark the keys whose deadline is before a time. In a migration, also mark all keys that its scan
 * would miss. A second pass calls neither this nor state_values_end.
 * @param life  NULL: values go at their deadline
 */
int state_values_begin(struct state_values *v, uint64_t due_ms, const struct value_life *life,
                       struct error *e);
/** After the shard's last key. */
int state_values_end(struct state_values *v, struct error *e);

/* --- reading --- */

/** Add a key to v->lookup. Keys must come in the order of a shuffle. */
static inline void state_values_want(struct state_values *v, struct slice key)
{
    struct key_item item = key_item_at(AREA_VALUE, 0, key);
    (void)state_lookup_append(&v->lookup, &item);
}
/** Look up the keys that were added since the last call. */
int state_values_look_up(struct state_values *v, struct error *e);
/** Returns what the last lookup has found. @param index  among its keys */
static inline struct stored_value state_values_found(const struct state_values *v, uint32_t index)
{
    struct slice bytes = v->lookup.found[index];
    bool is_in_slice = v->has_slices && v->slice_times[index] != EXPIRING_NONE;
    return (struct stored_value){
        .bytes = bytes,
        .exists = bytes.data != NULL,
        .is_in_slice = is_in_slice,
        .slice_ms = is_in_slice ? v->slice_times[index] : 0,
        .indexed_ms = value_type_indexed_ms(v->type, bytes),
    };
}
/** The three calls above, for one key. */
int state_values_get(struct state_values *v, struct slice key, struct stored_value *stored,
                     struct error *e);

/* --- changing; `old` is what the lookup has found of the key --- */

/* `old` does not know of this epoch's changes. So a key that was put must not be removed with the
 * same `old`: its value or its item by time would stay. */

/** Whether a value that has not changed must be put all the same. */
bool state_values_must_put(const struct state_values *v, const struct stored_value *old,
                           uint64_t deadline_ms);
/** @param value  its bytes at value_type.indexed_at are set */
void state_values_put(struct state_values *v, struct slice key, const struct stored_value *old,
                      struct buffer *value, uint64_t deadline_ms);
void state_values_remove(struct state_values *v, struct slice key, const struct stored_value *old);

/* --- the steps of state_values_put, for a stage with rules of its own --- */

/**
 * Have a key marked. @return when
 * @param is_exact  in the epoch in which the time comes, or earlier; else a little later will do
 */
uint64_t state_values_schedule(struct state_values *v, struct slice key, double time_ms,
                               bool is_exact);
/** Offer a value that is to go without a mark: struct value_life. The key must be new, or have been
 *  taken like this. @return false: the value is not taken */
bool state_values_offer(struct state_values *v, struct slice key, const struct stored_value *old,
                        struct slice value, uint64_t time_ms);
/** Put a value that stays until it is removed. @param value  data NULL: remove the key */
void state_values_store(struct state_values *v, struct slice key, const struct stored_value *old,
                        struct slice value);
/** Mark the keys that were offered with a time in [from_ms, end_ms). */
int state_values_mark_offered(struct state_values *v, uint64_t from_ms, uint64_t end_ms,
                              struct error *e);
/** Returns the life of offered values, as the epoch leaves it. */
uint64_t state_values_life_ms(const struct state_values *v);

/* --- all keys --- */

/** Whether state_values_begin would have something to do in a shard that is not ignored, or the
 *  state cannot be read. */
bool state_values_are_due(const struct stage_task *t, const struct value_type *type,
                          uint64_t due_ms, const struct value_life *life);
/** Whether some shard has a value, or cannot be read. @param shards  a bit for each */
bool state_values_exist(const struct state_place *at, uint32_t shards);
/** Call `fn` for each value of a shard, in no order. */
int state_values_each(const struct state_place *at, state_item_fn fn, void *context,
                      struct error *e);
/** The same, for the values that a cursor over AREA_VALUE leaves out. */
int state_values_each_in_bulk(const struct state_place *at, state_item_fn fn, void *context,
                              struct error *e);
