/*
 * Tells a person what becomes of each state (state_changes.h), what has changed, and what to do.
 *
 * @thread the store's owner
 */
#pragma once

#include "job/start/job.h"

/**
 * Append the lines about a stage's state, with their line ends, if its meaning has changed or it
 * begins again. Only a state that goes on mixed gets a line with "!".
 * @return whether a line was appended
 */
bool state_report_outcome(const struct job *job, uint32_t stage, struct buffer *into);

/** Return a remark about a state that is kept though its code has changed; or NULL.
 *  @owns the caller */
char *state_report_remark(const struct job *job, uint32_t stage);

/**
 * Refuse a script for the states that would go on mixed.
 * @param why  such as: the job has on_change = "refuse"
 * @return MILL_EREFUSED; 0: there is no such state
 */
int state_report_refuse(const struct job *job, const char *why, struct error *e);
