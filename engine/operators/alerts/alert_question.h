/*
 * What fires now, for `tidemill state` and the dashboard: each alert's counts, and the keys that
 * have fired or been silent for longest. The cost depends on the limit, not on the keys.
 *
 *     {operator=, label=, firing=, silent=, pending=,
 *      keys={{key=, status=, since=, value=, is_cut=}, ...}}
 *
 * A key and a value are JSON as text. is_cut says that the key or the value is truncated.
 *
 * The question `alerts` (observe/inspect/question.h) takes {operator = an alert's name, limit =
 * keys of each alert}; both may be missing. Its answer is {alerts = a list with that map for each
 * alert, others = names of the other operators that `state` shows}. The dashboard gets only the
 * list. The list is empty while the store is closed.
 *
 * @thread the coordinator
 */
#pragma once

#include "base/buffer.h"
#include "pipeline/stage/types/state_place.h"

/** As stage_ops.pack_figures: the field `alerts`, with the counts of keys and rows. */
void alert_pack_figures(const struct state_place *at, uint32_t shards, struct buffer *into);
