/*
 * Sets of `distinct` in summarize{} where each batch gives a row: running(), and emit = "update".
 * A set is in the pane's value until it is large, and many times as large as what a batch brings.
 * From then on each of its values is an item of the state, a *member*, and the pane's value has
 * their number (summary_outside). A batch reads only the values that it brings.
 *
 * A member is in AREA_ELEMENT. Its name is 255 u8, the aggregate's name as a string, and the
 * encoded value.
 *
 * A pane with members keeps them if the script loses its emit = "update"; it never has parts
 * (set_parts.h). Members of an aggregate that the script has lost stay until the pane goes, or
 * until an aggregate of that name gets members.
 *
 * @thread the host's worker
 */
#pragma once

#include "pipeline/stage/stage_chunk.h"
#include "pipeline/stage/types/key_item.h"

/**
 * Move the set of a pane's merged value into members, if the pane has members or the set is large.
 * @param g        its `after` is that value, and is changed
 * @param updates  each batch gives a row
 * @param is_kept  the pane stays in the store
 * @return 0, MILL_ECORRUPT, MILL_EIO
 */
int set_members_settle(struct stage_chunk *c, struct mill_group *g, bool updates, bool is_kept,
                       struct error *e);

/** Whether an item of a pane is a member. */
bool set_members_has_item(const struct key_item *item);
