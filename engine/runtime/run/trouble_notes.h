/*
 * What a runner remembers only for its list of troubles (observe/inspect/troubles.h). It outlives a
 * reload. All zero at first.
 *
 * @thread the coordinator
 */
#pragma once

#include "base/clock.h"
#include "base/error.h"
#include "job/start/kept_files.h"
#include "runtime/run/growth/growth.h"

struct trouble_notes {
    struct kept_files dead_letters;
    struct kept_files refused_rows;
    uint64_t retried_letters;
    uint64_t retried_failures; /**< retried letters that became dead letters again */
    uint64_t refused_reloads;
    int64_t reload_refused_us; /**< when the last reload was refused; 0: no refusal stands */
    struct error reload_refusal;
    uint64_t withdrawn_reloads;
    int64_t withdrawn_us; /**< when a withdrawal brought this script back; or 0 */
    struct error withdrawal;
    uint64_t repairs;
    struct growth growth;
    struct series_sets *series; /**< of to_metrics, borrowed; NULL: the job has no --http */
};

static inline void trouble_notes_add_refusal(struct trouble_notes *notes, const struct error *why)
{
    notes->refused_reloads++;
    notes->reload_refused_us = clock_elapsed_us();
    notes->reload_refusal = *why;
}
