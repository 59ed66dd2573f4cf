/*
 * A shard's note and blocks of held records in the store; held.h has their format. Only held.c and
 * held_edit.c use its functions. @thread any
 */
#pragma once

#include <stdint.h>

#include "pipeline/stage/stage_chunk.h"
#include "pipeline/state/keys.h"

#define HELD_BLOCK_KEY_BYTES (IDLE_KEY_HEADER_BYTES + sizeof(uint64_t))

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
    uint64_t first_ms; /* UINT64_MAX: no record is held */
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

void held_note_key(char key[STATE_KEY_HEADER_BYTES], uint16_t operator_number, uint32_t shard);
/** @param n  out: an empty note after a failure. @return 0, MILL_ENOENT, MILL_ECORRUPT, MILL_EIO */
int held_read_note(struct store *store, uint16_t operator_number, uint32_t shard,
                   struct held_note *n, struct error *e);
void held_put_note(struct store_batch *batch, const char key[STATE_KEY_HEADER_BYTES],
                   const struct held_note *n);

/** Iterate over a shard's blocks, by time. @owns the caller, until store_iterate_end */
struct store_iterator *held_iterate_blocks(struct store *store, uint16_t operator_number,
                                           uint32_t shard, const struct held_note *n);
