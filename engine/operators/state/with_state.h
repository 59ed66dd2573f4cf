/*
 * The stage of map_with_state, for the stages of other rooms that have its calls, timers and held
 * records. The first two functions are those of struct stage_ops with the same name.
 */
#pragma once

#include "operators/state/calls.h"
#include "pipeline/stage/held.h"

/** @param machine  keeps the states; NULL: a function of the script does */
int with_state_run(struct stage_chunk *c, struct call_machine *machine, struct error *e);
bool with_state_is_idle(const struct graph_stage *stage, const struct stage_task *t);

/** Returns which held records are due in the epoch. The caller adds what takes them. */
struct held_release with_state_release(const struct graph_stage *stage, const struct stage_task *t);
/** Returns the time before which timers are due, as with_state_is_idle sees it. */
uint64_t with_state_timers_due(const struct graph_stage *stage, const struct stage_task *t);
