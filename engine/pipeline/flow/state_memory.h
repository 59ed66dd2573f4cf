/*
 * How much of its input a stage remembers. That tells how far a rebuild must go back, and when a
 * state has lost the values of an old script. lua/tidemill/api/stages.lua has the settings.
 *
 * Pure.
 */
#pragma once

#include "pipeline/flow/graph.h"

enum state_memory {
    MEMORY_NONE,       /**< it keeps only what its input still has */
    MEMORY_EVENT_TIME, /**< a span of event time */
    MEMORY_CLOCK,      /**< a span of the job's clock */
    MEMORY_ALL
};

enum state_memory state_memory_of(const struct graph_stage *s);

/** Whether the latest input alone gives a state that is of use, though it may lack something. */
bool state_memory_may_begin_late(const struct graph_stage *s);

/** Return the earliest time of input that a stage's rows from `time_ms` on depend on. A session
 *  may have begun earlier. */
int64_t state_memory_from(const struct graph_stage *s, int64_t time_ms);
/** Return the time by which a stage has forgotten its input up to `time_ms`. */
int64_t state_memory_until(const struct graph_stage *s, int64_t time_ms);
