/*
 * What a group of latest.c keeps. A *row* is when its key was last seen, a u64, and its version
 * (pipeline/flow/change.h). After `debezium`, the version's own key names the row's table.
 * If its event was partial (debezium/losses.h), that name ends with LATEST_PARTIAL.
 *
 * A group is usually one row. If several tables have its key, it is LATEST_SEVERAL and then their
 * rows as strings. The first of these may be empty, because a row's place decides its id.
 *
 * Stored in data directories. Pure. @thread any
 */
#pragma once

#include "pipeline/flow/change.h"
#include "pipeline/stage/types/state_note.h"

#define LATEST_SEEN_BYTES sizeof(uint64_t)
#define LATEST_SEVERAL    UINT64_MAX
#define LATEST_PARTIAL    0xff /* no text has this byte; debezium/events.lua has it too */

/**
 * The note of a shard is the hash of its rows' only table; 0 if no row has had a table. It is this
 * after a second table, or a row that an update can lose a value of (debezium/losses.h).
 */
#define LATEST_NEEDS_LOOKUPS UINT64_MAX
#define LATEST_TABLE_NOTE    (&(const struct note_type){NOTE_OF_KEPT, .numbers = 1})

struct latest_rows {
    struct reader in;
    bool has_several;
};

static inline struct latest_rows latest_rows_of(struct slice kept)
{
    bool has_several = kept.size > LATEST_SEEN_BYTES && bytes_get_u64(kept.data) == LATEST_SEVERAL;
    return (struct latest_rows){reader_of(slice_after(kept, has_several ? LATEST_SEEN_BYTES : 0)),
                                has_several};
}

/** @return false at the end, and where the bytes are damaged (rows->in.failed) */
static inline bool latest_rows_next(struct latest_rows *rows, struct slice *row)
{
    size_t left = reader_left(&rows->in);
    if (left == 0) {
        return false;
    }
    *row = rows->has_several ? change_read_string(&rows->in) : reader_bytes(&rows->in, left);
    return !rows->in.failed;
}

/** Take LATEST_PARTIAL off a version's key. @return whether it was there */
static inline bool latest_unmark(struct change_version *v)
{
    if (v->key.size < 2 || (uint8_t)v->key.data[v->key.size - 1] != LATEST_PARTIAL) {
        return false;
    }
    v->key.size = v->key.size > 2 ? v->key.size - 1 : 0; /* a string's tag alone names no table */
    return true;
}

static inline bool latest_row_read(struct slice row, struct change_version *v)
{
    if (row.size <= LATEST_SEEN_BYTES ||
        !change_read_version(slice_after(row, LATEST_SEEN_BYTES), v)) {
        return false;
    }
    latest_unmark(v);
    return true;
}
