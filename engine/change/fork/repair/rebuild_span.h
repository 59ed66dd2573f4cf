/*
 * Chooses how far back a rebuild goes: to the latest batch that meets all needs of its plan.
 *
 * @thread the main thread
 */
#pragma once

#include "change/fork/span.h"
#include "change/reload/rebuild_plan.h"

/**
 * As span_open. Sets is_whole of the plan, and is_short of the needs that the past cannot meet.
 * @return also MILL_EREFUSED: the past is too short for windows over batches
 */
int rebuild_span_open(struct span *s, const char *data, struct rebuild_plan *plan, struct error *e);
