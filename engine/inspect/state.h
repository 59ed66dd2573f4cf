/*
 * Looks up states of a running job, for `tidemill state`: that of a key, or the first ones in the
 * order of the store. They are those of the newest committed epoch.
 *
 * @thread the coordinator
 */
#pragma once

#include "base/buffer.h"
#include "start/job.h"

/** @param request  {operator = its name, key = value, after = value, limit = number}; names may be
 *      missing. `after` is the last key of a list: those that follow it come
 *  @param into  gets a list of {key = JSON text, value = the state}
 *  @return 0; MILL_EINVAL: there is no such operator; what the store says */
int inspect_state(const struct job *job, struct slice request, struct buffer *into,
                  struct error *e);

/** Whether a member of the job is an operator with one state for each key. */
bool inspect_state_shows(const struct job *job, const struct identity *i);
/** Find such an operator. @param name  empty: the only one  @return NULL, and which ones there are
 */
const struct identity *inspect_state_operator(const struct job *job, struct slice name,
                                              struct error *e);
/** Append a stored state as the msgpack value that a person sees. @thread any */
void inspect_state_value(const struct stage_ops *ops, const struct stage_shown *shown,
                         struct buffer *into);
