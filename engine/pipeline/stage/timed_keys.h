/*
 * The values of keys that a stage must look at when a time has come: timers, ends of sessions.
 *
 * In STATE such a key has a value and an entry by time. With millions of keys, each of the two is
 * sorted, compacted and removed by itself, and each new key is looked for in vain. So if the state
 * is likely to be large, a new key goes into a slice (pipeline/state/expiring/expiring.h) and a
 * list (due_lists.h):
 *
 *     a new key ─► a slice, until its list has come ─┬─ it stays ─► like a new key
 *                        │                           └─ it ends ──► nothing is written
 *                        └─ a record changes it ─► STATE; the list is still its entry by time
 *
 * The stage must write or drop each key whose list has come, because the key's slice goes in the
 * same epoch. A migration scans only STATE, so its first epoch moves all keys there.
 *
 * `slice_ms` is a key's time from shard_expiring_lookup: EXPIRING_NONE, unless a slice has it.
 *
 * @thread as stage_ops.run
 */
#pragma once

#include "pipeline/stage/shard_expiring.h"
#include "pipeline/stage/types/due_lists.h"

/** If only `c` is set, all keys go to STATE. */
struct timed_keys {
    struct stage_chunk *c;
    struct shard_expiring expiring;
    struct due_lists lists;
    double far_ms; /**< a new key that is due before this time goes to STATE */
    bool is_begun;
};

struct timed_keys_options {
    const struct state_lookup *lookup;
    uint64_t due_ms;   /**< the keys with an entry before this time are marked */
    int64_t passed_ms; /**< a list is later than this, unless its key's own time is not */
    struct mill_shuffle *marks;
    const char *what; /**< names a key in a message */
};

/** timed_keys_deinit is needed in any case. @return 0, MILL_ECORRUPT, as shard_mark_due */
int timed_keys_begin(struct timed_keys *k, struct stage_chunk *c,
                     const struct timed_keys_options *o, struct error *e);
void timed_keys_deinit(struct timed_keys *k);

/** Whether a key is in a slice that does not have it after this epoch. */
static inline bool timed_keys_is_leaving(const struct timed_keys *k, uint64_t slice_ms)
{
    return slice_ms < k->expiring.entries.writer.now_ms;
}

/** Whether to call timed_keys_offer for a key. @param is_stored  the lookup has found it */
bool timed_keys_wants(const struct timed_keys *k, bool is_stored, uint64_t slice_ms,
                      uint64_t wake_ms);

struct timed_key {
    struct slice key;
    struct buffer *value;
    size_t indexed_at; /**< where the value has the time of its entry, as u64; it is set */
    uint64_t wake_ms;  /**< the entry must not be later */
};

/** @return whether a slice and a list have taken the key; else the stage writes it to STATE */
bool timed_keys_offer(struct timed_keys *k, const struct timed_key *v);

/** Write a key's value to STATE. Its entry by time is the stage's to keep. */
void timed_keys_put(struct timed_keys *k, struct slice key, struct slice value, uint64_t slice_ms);
/** Remove the value of a key that the lookup has found. */
void timed_keys_remove(struct timed_keys *k, struct slice key, uint64_t slice_ms);

/** After the shard's last key. @return as shard_expiring_end */
int timed_keys_end(struct timed_keys *k, struct error *e);
