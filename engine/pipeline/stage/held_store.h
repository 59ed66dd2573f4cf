/*
 * A shard's note and blocks of held records in the store; held.h has their format. Only held.c and
 * held_edit.c use its functions. @thread any
 */
#pragma once

#include <stdint.h>

#include "pipeline/stage/stage_chunk.h"
#include "pipeline/stage/types/state_map.h"
#include "pipeline/stage/types/state_note.h"

#define HELD_HAS_POSITION ((uint64_t)1 << 63) /* a bit of a stored number */

/** All fields are borrowed. */
struct held_record {
    struct slice key;
    uint64_t time_ms;
    uint64_t number;
    struct slice value; /**< msgpack */
    struct input_position position;
};

struct held_note {
    uint64_t next;
    struct stage_held held;
    uint64_t first_ms;    /**< of the earliest record that is held; UINT64_MAX: none is */
    uint64_t from_ms;     /**< of the first block. Reading begins here: removed keys are slow */
    uint64_t released_ms; /**< earlier records are not held, though a block may have them */
};

/** @return MILL_ECORRUPT */
int held_damaged(struct error *e);

/** Read the next record of a block. @return 1, 0 at the end of the block, MILL_ECORRUPT */
static inline int held_next_record(struct reader *in, struct held_record *r, struct error *e)
{
    if (reader_left(in) == 0) {
        return 0;
    }
    r->time_ms = reader_u64(in);
    uint64_t number = reader_u64(in);
    r->number = number & ~HELD_HAS_POSITION;
    r->position = position_unknown(number);
    if ((number & HELD_HAS_POSITION) != 0) {
        struct slice bytes = reader_bytes(in, POSITION_BYTES);
        r->position = bytes.size == POSITION_BYTES ? position_get(bytes.data) : r->position;
    }
    r->key = reader_string(in);
    r->value = reader_string(in);
    bool is_sound = r->key.size > 0 && r->key.size <= LIMIT_KEY_BYTES_MAX && r->value.size > 0;
    return is_sound ? 1 : held_damaged(e);
}

extern const struct note_type held_note_type;

/** @param n  out: an empty note if there is none. @return as state_note_read */
int held_read_note(const struct state_place *at, struct held_note *n, struct error *e);

/** A shard's blocks, by time. */
static inline struct state_range held_blocks(const struct held_note *n)
{
    return state_times(AREA_EARLIER, n->from_ms, UINT64_MAX);
}

/** Put a block, and count its bytes and its time in the note. */
void held_put_block(const struct state_place *at, struct slice block, struct held_note *n);
/** @param c  is at the block */
void held_remove_block(const struct state_place *at, const struct state_cursor *c);
