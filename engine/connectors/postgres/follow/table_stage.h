/*
 * The stage of `:table()`: it applies the lines of a table (change_line.h) to a copy of its rows,
 * and gives the differences as changing rows.
 *
 * An entry of its shuffle has the row's address (flow/change.h), and as its value
 *
 *     CHANGE_EVENT u8, op u8, the generation and `at` as varints, `unchanged` as a string, the row
 *
 * `at` is doubled there, and its lowest bit tells a line of a snapshot.
 *
 * Each shard gets a `begin` or an `end`, under an address that sorts before those of all rows.
 *
 * With event_time(), a second loop sends the row's time, which sorts right after the row. So a row
 * whose time is a dead letter is still kept, and a later update finds its unchanged columns.
 *
 * The copy that join_latest reads gives events instead: each version of a row, with the cells
 * *rank* and row; a delete has a null. Ranks sort as the changes were made. A version has the time
 * of its column. If that is not after the previous version's, or the row is deleted, it has that of
 * `at`.
 * The group's `left` is 1 for a new row from a snapshot, which may have any time.
 *
 * @thread the host's worker, unless a function says otherwise
 */
#pragma once

#include "base/ffi.h"
#include "pipeline/state/store.h"

/** In place of an op: the entry has an event time in place of the generation. */
#define PG_ENTRY_TIME 't'

/**
 * Give a line to the stage at which the running loop ends.
 * @param index    of the line in its chunk
 * @param time_ms  at least 0: give only this time of the line's row
 * @param key      with the maximum of a key
 * @return NULL, or why the line is a dead letter
 */
__attribute__((visibility("default"))) const char *
mill_postgres_give(const struct mill_control *c, uint32_t index, const char *text, size_t size,
                   double time_ms, struct buffer *key);

/** The generation whose `begin` a stored copy has seen last; 0: none. @thread the coordinator */
uint64_t pg_table_generation(struct store *store, uint16_t operator_number);
