/*
 * The entries of a key of join_latest (latest.h) that do not fit into its value. Each is an item of
 * AREA_GROWING, which is written once, and read when the watermark passes it.
 *
 *     a name   side u8, time u64, position, epoch u64, number u64
 *
 * @thread as state_place.h
 */
#pragma once

#include "pipeline/flow/position.h"
#include "pipeline/stage/types/state_map.h"

#define LATEST_NAME_BYTES (1 + 3 * sizeof(uint64_t) + POSITION_BYTES)

/** Write the side and the time with which a name begins. @return their size */
static inline size_t latest_name_begin(char name[LATEST_NAME_BYTES], uint8_t side, uint64_t time_ms)
{
    name[0] = (char)side;
    bytes_put_u64(name + 1, time_ms);
    return 1 + sizeof time_ms;
}

/** Open a cursor over the items of a side, from a time on. */
static inline void latest_items_open(struct state_cursor *c, const struct state_place *at,
                                     struct slice key, uint8_t side, uint64_t from_ms)
{
    char name[LATEST_NAME_BYTES];
    struct slice first = {name, latest_name_begin(name, side, from_ms)};
    state_cursor_open(c, at,
                      (struct state_range){key_item_named(key_item_at(AREA_GROWING, 0, key), first),
                                           .last = {name, 1}});
}
