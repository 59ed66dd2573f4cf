/*
 * Accounting: no record gets lost between operators. For every operator of an epoch
 *
 *     in = out + filtered + dead + skipped
 *
 * and an operator's readers get all of its output. Operators count the records that they filter and
 * lose; the end of each segment counts the arriving records separately. If the two counts disagree,
 * the engine is wrong. Checked at every commit of a debug build.
 *
 * Pure.
 */
#pragma once

#include "base/error.h"
#include "base/ffi.h"
#include "pipeline/flow/graph.h"

/** The numbers of records that went through a graph. */
struct accounting {
    const struct mill_counter *counters; /**< by operator; of sources: out */
    const struct mill_counter *heads;    /**< by stage */
    uint64_t in[LIMIT_OPERATORS_MAX + 1];
    uint64_t out[LIMIT_OPERATORS_MAX + 1];
};

/** Computes each operator's `in` and `out`: most operators count only the records they lose. */
void accounting_follow(const struct graph *g, struct accounting *c);

/**
 * Returns how many records an operator has filtered, skipped, or lost as dead letters or late. For
 * a stage, this includes the losses that were counted at its head while it ran.
 */
struct mill_counter accounting_lost(const struct graph *g, const struct accounting *c, uint32_t id);

/**
 * @param counters  by operator, summed over all workers; of sources: out
 * @param heads     by stage, likewise
 * @return 0, or MILL_EFAILED naming the operator at which records are missing or too many
 */
int accounting_check(const struct graph *g, const struct mill_counter *counters,
                     const struct mill_counter *heads, struct error *e);

struct error_share {
    uint64_t errors;
    uint64_t records;
};

/**
 * With a refresh or a join, changing rows may be many more than the records that were read. So
 * errors after a producer are a share of its rows, and the others a share of the records.
 * @param all  the epoch's errors, and the records that it has read
 * @return the larger of the two shares; `all` if no changing row has failed
 */
struct error_share accounting_error_share(const struct graph *g,
                                          const struct mill_counter *counters,
                                          const struct mill_counter *heads, struct error_share all);

/** Add one worker's counters to a sum. */
void accounting_add(struct mill_counter *sum, const struct mill_counter *added, uint32_t count);
