/*
 * Whether a job can read its input again, and repeat its results. Advice to start over, or to
 * compute results again, depends on it.
 */
#pragma once

#include "pipeline/flow/graph.h"

/** Whether a source receives its input from peers, which do not send it a second time. */
static inline bool has_received_input(const struct graph *g)
{
    bool has = false;
    for (uint32_t i = 0; i < g->source_count; i++) {
        has = has || g->sources[i].is_received;
    }
    return has;
}

/** Whether rows depend on when they are computed: timers, timeouts, mill.passed and the like. */
static inline bool has_rows_by_clock(const struct graph *g)
{
    bool has = g->reads_clock;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        has = has || g->stages[i].goes_by_clock;
    }
    for (uint32_t i = 0; i < g->ledger_count; i++) {
        has = has || g->ledgers[i].follows_clock;
    }
    return has;
}

/** Return why a job that goes back may not repeat its results, to follow "because"; or NULL. */
static inline const char *why_results_differ(const struct graph *g)
{
    if (has_received_input(g)) {
        return "the job cannot read its input again. It repeats only the rows whose input this "
               "data directory has";
    }
    return has_rows_by_clock(g) ? "the job's rows depend on the machine's clock. It reads its "
                                  "input again, but may not repeat all rows"
                                : NULL;
}
