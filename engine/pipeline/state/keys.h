/*
 * Keys of the store: one function for each, so that the layout stands in one place. meta.h has the
 * keys of META, and the functions for those of OUTBOX and REDO.
 *
 * STATE   operator u16, key group u16, encoded key
 *         0 u16, key group u16, name: a note of a shard (state/shard_notes.h)
 *         operator u16, shard u16 + 0x4000: the position of a migration (stage/migration.h)
 *         operator u16, shard u16 + 0x5000: up to where windows that correct their results have
 *             expired (windows/corrections.h)
 *         the same, key as in a list, time u64: a session that has given its result, by its last
 *             record (windows/kept_sessions.h)
 *         the same with a tag u8: the note of fill, and the latest results of its keys
 *             (windows/fill_store.h)
 *         operator u16, shard u16 + 0x6000, time u64, encoded key: of running() that forgets keys,
 *             by their last record (stage/idle_keys.h); such sessions and results of fill likewise
 *         the same with a number u64 in place of the key: records that wait for the watermark; and
 *             without time and key, how many there are (stage/held.h)
 *         operator u16, shard u16 + 0x7000, key as in a list, time u64, u32: a part of a session
 *             (windows/session_parts.h); and without these, the note of distinct()
 *             (windows/element_counts.h)
 *         operator u16, shard u16 + 0x7800, time u64, encoded key: a key of an alert that fires or
 *             is silent; and without time and key, how many do (alerts/alert_store.h)
 *         operator u16, shard u16 + 0x7900: what readings have counted (meters/meter_store.h)
 *         operator u16, shard u16 + 0x7a00, slot u8: the note of a ledger; and with an id after it,
 *             what that row has given the operator (stage/changes/ledger.h)
 *         operator u16, shard u16 + 0x7b00: the note of a producer (stage/changes/ledger_note.h)
 *         operator u16, shard u16 + 0x7c00: the note of groups of rows (changes/group_note.h)
 *         operator u16, shard u16 + 0x7d00: the note of expiring entries; and with time u64 and
 *             number u64, the directory of a slice (state/expiring/expiring_format.h)
 *         operator u16 + 0x8000, shard u16, time u64, 0x1000 u16, epoch u64, u32: keys at which a
 *             join looks at that time (stage/due_lists.h)
 *         operator u16 + 0x8000, shard u16, time u64, key group u16, encoded key: map_with_state
 *             looks at the key at that time; sessions likewise; of other windows a pane's start,
 *             and the key's part of it
 *         the same with key group + 0x8000, key as in a list (data/key.h), element: of windows
 *             that keep elements one by one (operators/windows/elements.c), and of large sets of
 *             summarize{}, as parts or members (operators/windows/set_parts.h, set_members.h).
 *             Groups of changing rows likewise (operators/changes/groups.h)
 * OUTBOX  epoch u64, output u16
 * REDO    epoch u64, fragment u32
 * PARTS   operator u16, number u64, key group u16, encoded key: records of a join
 *             (operators/joins/join_kept.h). Numbers ascend with the epochs
 *         the same with 0xff and a number u64 in place of the key: a block of expiring entries
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "pipeline/state/store.h"

/* The formats that were released (docs/internals/releases.md):
 * 1   0.1.0. Lists and sets of windows are one value for each pane and key
 *     (windows/element_old.h), and entries of top may lack a field (data/aggregate/ranked.h)
 * 5   0.2.0. A store that began in format 1 may still have such values
 * 6   0.3.0. It adds held records, named timers, and windows that stay for corrections
 * 7   0.4.0. It adds ledgers, states of changing rows under the kinds of states of events, and
 *     expiring entries
 * 8   0.5.0. It adds a mark of large sums (data/msgpack.h), and of outputs that keep a history */
#define STORE_FORMAT_VERSION 8

#define STATE_KEY_HEADER_BYTES 4
/** Write operator and key group; the encoded key follows. */
void store_state_header(char header[STATE_KEY_HEADER_BYTES], uint16_t operator_id,
                        uint16_t key_group);

/** Plus the shard, in place of a key group. Key groups have smaller values. */
#define STORE_MIGRATION_GROUP 0x4000u
void store_migration_key(char key[STATE_KEY_HEADER_BYTES], uint16_t operator_id, uint32_t shard);

#define STORE_KEPT_GROUP 0x5000u /**< plus the shard, in place of a key group */

#define STORE_IDLE_GROUP      0x6000u
#define IDLE_KEY_HEADER_BYTES 12
/** Write the header of a key in a shard's index by the time of the last record. */
void store_idle_header(char header[IDLE_KEY_HEADER_BYTES], uint16_t operator_id, uint32_t shard,
                       uint64_t time_ms);

#define STORE_GROWING_GROUP 0x7000u /**< plus the shard */

#define STORE_ALERT_GROUP 0x7800u /**< plus the shard */

/* Of changing rows; each plus the shard. */
#define STORE_LEDGER_GROUP   0x7a00u
#define STORE_PRODUCER_GROUP 0x7b00u
#define STORE_CHANGES_GROUP  0x7c00u

#define STORE_EXPIRING_GROUP 0x7d00u /**< plus the shard */

#define PART_KEY_HEADER_BYTES 12
/** Write the header of a part's key; the encoded key follows. */
void store_part_header(char header[PART_KEY_HEADER_BYTES], uint16_t operator_id, uint64_t number,
                       uint16_t key_group);

/** Operator numbers are below this value. An operator's deadlines use its number plus this
 * value. */
#define STORE_DEADLINE_OPERATOR   0x8000u
#define DEADLINE_KEY_HEADER_BYTES 14
#define DEADLINE_TIME_END         12 /**< header bytes through the time: for bounds */
/** Write the header of a key in a shard's index by time; the encoded key follows. */
void store_deadline_header(char header[DEADLINE_KEY_HEADER_BYTES], uint16_t operator_id,
                           uint16_t key_group, uint64_t time_ms);

/** In place of a key group: the value is a list of keys. */
#define STORE_LIST_GROUP     0x1000u
#define STORE_LIST_KEY_BYTES (DEADLINE_KEY_HEADER_BYTES + 12)
/** The key of a list of keys of a shard, with their time. @param number  of the epoch's lists */
void store_list_key(char key[STORE_LIST_KEY_BYTES], uint16_t operator_id, uint32_t shard,
                    uint64_t time_ms, uint64_t epoch, uint32_t number);

/** Added to the key group in the key of an element. Key groups have smaller values. */
#define STORE_ELEMENT_GROUP 0x8000u
/** Like store_deadline_header, for an element. */
void store_element_header(char header[DEADLINE_KEY_HEADER_BYTES], uint16_t operator_id,
                          uint16_t key_group, uint64_t time_ms);
