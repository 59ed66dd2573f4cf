/*
 * The *basis* of an alert's verdicts: the script, and the side tables that it reads. A shard's note
 * has the basis by which its keys were judged. When it changes, all keys are judged again.
 *
 * @thread any
 */
#pragma once

#include "operators/alerts/alert_store.h"

/** Put the task's basis into a note. */
void alert_basis_note(const struct graph_stage *stage, const struct stage_task *t,
                      struct alert_note *n);
/** Whether the shard of a stored note must judge its keys again. */
bool alert_basis_has_changed(const struct graph_stage *stage, const struct stage_task *t,
                             const struct alert_note *n);
