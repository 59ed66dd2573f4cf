/*
 * Keys of the store: one function for each, so that the layout stands in one place. meta.h has the
 * keys of META, and the functions for those of OUTBOX and REDO.
 *
 * Each key of STATE begins with an operator's number, u16. Most are those of items, whose areas
 * stage/types/item_key.c lays out. The four bytes of an area alone are the key of a note
 * (stage/types/state_note.h).
 *
 *     key group u16, key                                  AREA_VALUE
 *     shard + 0x4000                                      a migration (stage/migration.h)
 *     shard + 0x5000, key as in a list, name              AREA_KEPT
 *     shard + 0x5000, 2 u8, key group u16, key            AREA_FILLED; its note has 1 u8 alone
 *     shard + 0x6000, time u64, key                       AREA_EARLIER
 *     shard + 0x6000, time u64, number u64                a block of held records (stage/held.h)
 *     shard + 0x6000, time u64, 0xff00, epoch u64, u32    a list of keys (stage/types/due_lists.h)
 *     shard + 0x7000, key as in a list, name              AREA_GROWING
 *     shard + 0x7800, time u64, key                       AREA_INDEX
 *     shard + 0x7900, or + 0x7c00                         only notes
 *     shard + 0x7a00, slot u8, [a row's id]               a ledger (stage/changes/ledger.h)
 *     shard + 0x7b00                                      a producer (stage/changes/ledger_note.h)
 *     shard + 0x7b00, kind u8, ...                        its copies (stage/changes/reruns.h)
 *     shard + 0x7d00, [time u64, number u64]              slices (expiring/expiring_format.h)
 *
 * With the number plus 0x8000:
 *
 *     shard u16, time u64, key group u16, key             AREA_PANE
 *     shard u16, time u64, 0x1000 u16, epoch u64, u32     a list of keys (stage/types/due_lists.h)
 *     shard u16, time u64, key group + 0x8000,            AREA_ELEMENT, AREA_GROUP
 *         key as in a list (data/key.h), name
 *
 * No script has an operator with the number 0. Its keys are key group u16, name (shard_notes.h).
 *
 * The keys of PARTS begin with an operator's number, and a number u64 that ascends with the epochs:
 *
 *     key group u16, key                                  AREA_PART
 *     key group u16, 0xfe, number u32, key                a further piece of a join's part
 *     key group u16, 0xff, number u64                     a block of a slice
 *
 * The panes of a closed window are deleted one by one. Deleting their range would save at most a
 * quarter of the benchmark tumbling_count-random. But fragments and a cluster's changelogs carry
 * only keys, and RocksDB mixes up such bounds with its hints for inserts (store_options.c).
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
 * 8   0.5.0. It adds a mark of large sums (data/msgpack.h), and of outputs that keep a history;
 *     blocks of held records that are partly released; values of running() beside their time;
 *     the sessions and joined records of a busy key in many entries; narrowed rows; the file of
 *     fragments; packed files of the change log; and copies of rows that run again */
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

#define STORE_INDEX_GROUP  0x7800u /**< plus the shard, like the next */
#define STORE_COUNTS_GROUP 0x7900u

/* Of changing rows; each plus the shard. */
#define STORE_LEDGER_GROUP   0x7a00u
#define STORE_PRODUCER_GROUP 0x7b00u
#define STORE_CHANGES_GROUP  0x7c00u

#define STORE_EXPIRING_GROUP 0x7d00u /**< plus the shard */

/** All of the above that are followed by a shard. */
#define STORE_SHARD_GROUPS                                                                         \
    {                                                                                              \
        STORE_MIGRATION_GROUP, STORE_KEPT_GROUP, STORE_IDLE_GROUP, STORE_GROWING_GROUP,            \
            STORE_INDEX_GROUP, STORE_COUNTS_GROUP, STORE_LEDGER_GROUP, STORE_PRODUCER_GROUP,       \
            STORE_CHANGES_GROUP, STORE_EXPIRING_GROUP                                              \
    }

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
