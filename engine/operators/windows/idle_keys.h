/*
 * running{ttl = "1h"}: keys that had no record for that long are forgotten.
 *
 *     the job begins an epoch ─► keys whose last record is too old: their state is removed
 *     a record comes          ─► the key begins again if it was too old; its time is noted
 *
 * The running values are where they are without a ttl: at time 0 among the entries by time
 * (pipeline/state/keys.h). The store also has:
 *
 *     operator, key group, key                -> time of the last record u64, `indexed` u64
 *     operator, shard + 0x6000, time, key     -> nothing: an index of the keys by time
 *     operator, shard + 0x6000                -> the index's time u8: 1 clock, 2 event time
 *
 * A key's index entry moves only when its time has come, as in operators/state/with_state.c. An
 * entry at another time than `indexed` is a leftover, and is removed when it is met.
 *
 * A script may get a ttl, or lose it, while the store has keys. So the entry in the last line above
 * marks the other entries as valid; without a ttl it is removed. When that entry is missing, all
 * keys count as if they had a record now.
 *
 * A result of running() has the event time of its key's last record. If a later operator needs that
 * time, the stage has the setting `keeps_time`, and these entries even without a ttl.
 *
 * @thread the host's worker; idle_keys_none_due: the coordinator
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "pipeline/stage/stage_chunk.h"
#include "pipeline/stage/state_lookup.h"

struct idle_keys {
    struct stage_chunk *c;
    bool is_on;                  /**< the operator has a ttl, or keeps times */
    bool is_trusted;             /**< what the store has of the keys' times is right */
    bool has_elements;           /**< a key has several entries: one for each value */
    uint64_t since_ms;           /**< keys whose last record came earlier are forgotten */
    size_t checked;              /**< bytes of the shard's changes when they were checked last */
    struct mill_shuffle entries; /**< by time; idle_keys_end adds them to the changes, sorted */
    struct state_lookup lookup;
};

/**
 * Forget the keys of a shard whose time has come, and tell the ledgers. No chunk has run. Call
 * idle_keys_end when the stage has run.
 * @return 0, MILL_ECORRUPT, MILL_EIO, as shard_check_changes
 */
int idle_keys_begin(struct idle_keys *k, struct stage_chunk *c, bool has_elements, struct error *e);

/**
 * Writes the entries that say when each key is due.
 * @param rc of the stage so far; an error is returned as it is.
 * @return 0, MILL_EIO, as shard_check_changes
 */
int idle_keys_end(struct idle_keys *k, int rc, struct error *e);

/** Look up keys that have records: k->lookup.keys[0..count), as stage_chunk_state_key gives them.
 * The functions below take their index. @return 0, MILL_ECORRUPT, MILL_EIO */
int idle_keys_lookup(struct idle_keys *k, uint32_t count, struct error *e);
/** Whether key i has expired, so that its stored state must be ignored. */
bool idle_keys_is_expired(const struct idle_keys *k, uint32_t i);
/** The time of the last record of key i before this epoch. */
uint64_t idle_keys_last_ms(const struct idle_keys *k, uint32_t i);
/**
 * Note the key's records in this epoch.
 * @param last_ms  the time of the last record; used only with event time
 * @return the time of the key's last record, also of earlier epochs; 0 without `is_on`
 */
uint64_t idle_keys_note(struct idle_keys *k, uint32_t i, struct slice key, uint64_t last_ms);

/** Like idle_keys_lookup for one key, encoded by key_add_as_element. The key gets index 0. */
int idle_keys_lookup_element(struct idle_keys *k, struct slice element, struct error *e);
uint64_t idle_keys_note_element(struct idle_keys *k, struct slice element, uint64_t last_ms);

/** Whether no key is to be forgotten: for stage_ops.is_idle. */
bool idle_keys_none_due(const struct graph_stage *stage, const struct stage_task *t);
/** As stage_ops.has_expired: whether the clock withdraws the row of a key from a later stage. */
bool idle_keys_have_expired(const struct graph_stage *stage, const struct stage_task *t);
