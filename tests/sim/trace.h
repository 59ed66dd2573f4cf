/*
 * What happens in a seed, line by line: faults, and the logs of all instances.
 */
#pragma once

#include <stdint.h>

enum trace_level { TRACE_NONE, TRACE_EVENTS, TRACE_REQUESTS };

/** What was tried, so that a run can show that it is not idle. */
#define COUNTERS(X)                                                                                \
    /* Of a cluster. */ X(lost_disks), X(cuts), X(outages), X(held_requests), X(rebalances),       \
        X(stuck_clients), X(compactions), X(clock_jumps), X(undos), X(migrations), X(renames),     \
        X(withdrawals), /* Of both. */ X(rows), X(starts), X(stops), X(kills), X(freezes),         \
        X(reloads), /* Of a job alone. */ X(power_cuts), X(disk_faults), X(long_downtimes),        \
        X(rocksdb_jobs), X(packed_files), X(rotations), /* Of syncs. */ X(backups), X(restores),   \
        X(fresh_starts), X(dropped_tables), X(emptied_tables), X(restored_targets),                \
        X(foreign_rows), X(edited_rows), X(edited_scripts), X(new_outputs), X(refused_starts),     \
        X(kills_in_syncs), X(power_cuts_in_syncs), X(checks), X(differences), X(syncs),            \
        X(deleting_syncs), X(stopped_syncs), X(troubles), X(topics), X(current_rows),              \
        X(final_rows), X(kept_foreign_rows)
#define COUNTER_NUMBER(name) COUNT_##name
enum counter { COUNTERS(COUNTER_NUMBER), COUNTER_COUNT };

extern const char *const counter_names[COUNTER_COUNT + 1]; /**< ends with NULL */

/** A seed runs in its own process, which shares this with its parent. */
struct outcome {
    uint64_t fingerprint; /**< of all lines with their times */
    uint64_t counts[COUNTER_COUNT];
    int64_t recovery_us; /**< from the end of the faults to the last row */
    char failure[1024];
};

extern struct outcome *outcome;

void trace_open(enum trace_level level);
__attribute__((format(printf, 1, 2))) void trace(const char *format, ...);
/** Say what is wrong, and end the seed. */
__attribute__((noreturn, format(printf, 1, 2))) void trace_fail(const char *format, ...);
