/*
 * Layouts of records: the text between their values. A program writes the records of a kind all
 * in one way, so most lines are the *gaps* of a layout with plain values between them:
 *
 *     {"type":"bid","price":12}       gaps  {"type":   ,"price":   }
 *
 * A line that fits is valid JSON, and its values are found without a parser: that is
 * much faster (docs/internals/records.md). A line with a value that is not plain
 * (json_plain.h), or of another layout, is for the walk (json_walk.h), from whose good lines
 * layouts are learned. From the lines that fit a layout, its fixed layout is learned, which is
 * faster still.
 *
 * Owner: a walk.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "formats/json/json_fixed_layout.h"
#include "pipeline/format/json_key.h"

#define JSON_LAYOUTS_MAX       4
#define JSON_LAYOUT_VALUES_MAX JSON_FIXED_LAYOUT_VALUES_MAX

struct json_layout {
    uint32_t value_count;
    /** One more gap than values. Each gap has the field of the value after it; -1 if not wanted. */
    struct json_key gaps[JSON_LAYOUT_VALUES_MAX + 1];
};

/** All zero: no layout is known. */
struct json_layouts {
    struct json_layout items[JSON_LAYOUTS_MAX];
    struct json_fixed_layout fixed_layouts[JSON_LAYOUTS_MAX]; /**< one for each layout */
    uint32_t count;
    uint32_t newest;       /**< the layout that fitted last */
    uint32_t oldest;       /**< the layout that is replaced next */
    uint32_t nested_count; /**< layouts that were learned with the members of nested objects */
    uint32_t tried;        /**< lines since the layouts were last judged */
    uint32_t missed;       /**< how many of these lines did not fit */
    uint32_t pause_left;   /**< lines to skip before trying again, because few lines fitted */
};

/** Whether lines are tried at all now. */
static inline bool json_layouts_are_tried(const struct json_layouts *l)
{
    return l->pause_left == 0;
}

/**
 * Read a line by a known layout.
 * @param line  LIMIT_TEXT_PADDING bytes after it must be readable
 * @param tokens  out: as for json_walk_line if the line fits; else undefined
 * @return whether the line fits
 */
bool json_layouts_read(struct json_layouts *l, struct slice line, struct slice *tokens,
                       uint32_t count);
/** Read rows into their columns, up to the first that fits no fixed layout. */
void json_layouts_fill(struct json_layouts *l, struct decoder_rows *rows);
/** @param tokens  what the walk found in the line, which is good */
void json_layouts_learn(struct json_layouts *l, struct slice line, const struct slice *tokens,
                        uint32_t count);
