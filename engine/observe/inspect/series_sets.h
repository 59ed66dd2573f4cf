/*
 * The series of all to_metrics of a job. The publishing thread adds committed rows, and the loop
 * reads them. A large batch lets go of the lock now and then, so the loop need not wait for it.
 *
 * A set is known by the setting `shape`: the set outlives a reload that keeps the shape.
 */
#pragma once

#include <pthread.h>

#include "observe/inspect/series.h"
#include "pipeline/output/output.h"

/** The figures of one output. The counts of what is left out are since the start. */
struct series_figures {
    uint64_t series;
    uint64_t wrong;      /**< values that are not numbers, or whose labels cannot be made */
    const char *fault;   /**< why the last such value is left out */
    uint64_t over_limit; /**< rows that found no room */
};

#define SERIES_OVER_LIMIT                                                                          \
    "it has as many series as max_series allows, or 16 MiB of them; use fewer keys, raise "        \
    "max_series, or shorten ttl"

struct series_sets {
    pthread_mutex_t lock;
    struct series_set *sets;
    uint32_t count;
    uint32_t capacity;
};

void series_sets_init(struct series_sets *all);
void series_sets_deinit(struct series_sets *all);

/** Whether an output is to_metrics. */
bool series_sets_take(const struct graph_output *output);
/**
 * Add the rows of a manifest.
 * @param age_ms  how long the job has run since they first came
 * @return 0, or why they cannot be read.
 * @thread the publishing thread
 */
int series_sets_add(struct series_sets *all, const struct publication *p, int64_t age_ms,
                    struct error *e);
/** Forget the sets that a new script does not have: they would be outdated if they came back.
 *  @return whether there were any */
bool series_sets_prune(struct series_sets *all, const struct graph *g);
/** Whether any series will expire unless it gets a row. */
bool series_sets_can_expire(struct series_sets *all, const struct graph *g);

struct series_figures series_sets_figures(struct series_sets *all,
                                          const struct graph_output *output);
/** Append the script's metrics in Prometheus' text format. */
void series_sets_write(struct series_sets *all, const struct graph *g, struct buffer *into);

/** Append each set's shape and series. No rows may be added meanwhile. */
void series_sets_save(struct series_sets *all, struct buffer *into);
/** @param age_ms  how long the job has run since they were saved */
void series_sets_restore(struct series_sets *all, struct reader *from, int64_t age_ms);
