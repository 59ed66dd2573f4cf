/*
 * An *item* is an entry of an operator's state, without the operator's number. Its address is an
 * area, a key, and in some areas a time and a name. Each area sorts its items in its own way:
 *
 *     area       sorted by          for example
 *     VALUE      key                a value with a deadline (state_values.h)
 *     PANE       time, key          a key's part of a window; a deadline
 *     ELEMENT    time, key, name    a member of a window's set; sorted among the items of PANE
 *     GROUP      as ELEMENT         a group of changing rows, and its rows
 *     KEPT       key, name          a session that is not in its key's value
 *     GROWING    key, name          a page of a list (state_list.h); a part of a session
 *     FILLED     key                the latest result, of fill
 *     EARLIER    time, key          an earlier result, of fill; an index of keys by time
 *     INDEX      time, key          the alerts that fire
 *     PART       time, key          a large value that is written once; state_part_time is its time
 *
 * VALUE, PANE, ELEMENT, FILLED and PART sort keys as a shuffle does: by key group first.
 *
 * @thread any
 */
#pragma once

#include "base/bytes.h"
#include "base/hash.h"

/** Exports have the numbers below AREA_COUNT. */
enum key_area {
    AREA_VALUE,
    AREA_PANE,
    AREA_ELEMENT,
    AREA_KEPT,
    AREA_GROWING,
    AREA_FILLED,
    AREA_EARLIER,
    AREA_HELD, /**< a record that waits (held.h); its name is its position and number */
    AREA_GROUP,
    AREA_COUNT,
    AREA_INDEX = AREA_COUNT,
    AREA_PART
};

#define AREA_BIT(area) (1u << (area))

/** All bytes are borrowed. */
struct key_item {
    struct slice key; /**< encoded */
    uint16_t group;   /**< of the key */
    uint8_t area;
    uint64_t time_ms;  /**< 0 in areas that are not by time */
    struct slice rest; /**< the name; empty in areas without names */
    struct slice value;
};

/** Returns the address of an item without a name. */
static inline struct key_item key_item_at(enum key_area area, uint64_t time_ms, struct slice key)
{
    uint16_t group = key_group_of(hash_key(key.data, key.size));
    return (struct key_item){key, group, (uint8_t)area, time_ms, {"", 0}, {"", 0}};
}

static inline struct key_item key_item_named(struct key_item item, struct slice name)
{
    item.rest = name;
    return item;
}
