/*
 * A group of a chunk as bytes, so that the same loops can get it again in a later epoch.
 *
 *     key as a string, changed u32, ordinal u32, left u32, start f64, end f64,
 *     the row's own part of its id as a string, the state as a cell, cells
 *
 *     cell    kind u8, known u16, then a string, or else len as a size and 8 bytes
 *
 * Strings and sizes are those of flow/change.h. @thread the host's worker
 */
#pragma once

#include "pipeline/stage/stage_chunk.h"

void group_copy_write(const struct stage_chunk *c, const struct mill_group *g, struct buffer *into);
/** Add a copy to a chunk as its last group. Its bytes are copied. @return NULL: they are damaged */
struct mill_group *group_copy_add(struct stage_chunk *c, struct slice copy);
