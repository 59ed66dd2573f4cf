/*
 * The charts and the series of a job, and how they outlive it. The store has a *copy* of both, and
 * a *log* of the rows that were shown since. When the log outgrows the copy, a new copy replaces
 * both. So the writes grow with the rows, and not with what is shown.
 *
 * Both wait in memory for the write that removes their manifests from OUTBOX. So after a kill, each
 * row of a stored epoch is in the copy, in the log, or still in OUTBOX. The head tells which
 * manifests in OUTBOX were shown already.
 *
 *     META "dashboard", "metrics"   the copy: u64, then as charts_save and series_sets_save append.
 *                                   The u64 is 0; up to 0.3.0 it was the last epoch before a stop
 *     META "dashboard_log" u64      entries: is a metric u8, is keyed u8, batch time u64, age u64,
 *                                   and as strings the output's label, its settings, and the rows
 *     META "dashboard_head"         age u64, the copy's age u64, values of the log u64, and for
 *                                   each output its number u16 and its last shown epoch u64
 *     META "dashboard_epoch"        all this is outdated unless that is the store's newest epoch
 *
 * An *age* is how long the job had run with these series, over all its starts. They expire by it.
 *
 * @thread the coordinator, unless a function says otherwise
 */
#pragma once

#include "job/start/job.h"
#include "observe/inspect/series_sets.h"
#include "observe/web/charts.h"

#define SHOWING_OUTPUTS_MAX                                                                        \
    ((size_t)2 * LIMIT_OUTPUTS_MAX) /* of two scripts; the quietest gives way */

struct showing_output {
    uint16_t number;
    uint64_t epoch; /**< 0: the place is free */
};

/** What the next write brings into the store. */
struct showing_news {
    bool has_copy;
    struct buffer charts;
    struct buffer series;
    struct buffer log; /**< since that copy, or since the last write */
};

struct showing {
    struct charts charts;
    struct series_sets series;

    pthread_mutex_t work; /**< held while rows are added or copied; guards the next three */
    size_t copy_bytes;
    size_t log_bytes; /**< since the copy, stored or not */
    uint32_t log_count;

    pthread_mutex_t lock; /**< guards the rest. To change `outputs`, hold both */
    struct showing_output outputs[SHOWING_OUTPUTS_MAX];
    struct showing_news news;
    uint64_t copy_count;   /**< that this process has made */
    uint64_t stored_count; /**< values of the log */
    int64_t begun_ms;      /**< by clock_elapsed_us */
    int64_t begun_age_ms;
    int64_t copy_age_ms;
    int64_t rows_age_ms;    /**< when rows of a stored epoch last came */
    int64_t written_age_ms; /**< when the head was last written */
    bool can_expire;
    bool is_due; /**< the head is worth a write of its own */
    struct {
        bool is_on;
        uint64_t copy_count;
        uint64_t stored_count;
        size_t log_bytes;
    } in_batch;
};

void showing_init(struct showing *s);
void showing_deinit(struct showing *s);

/** Load what the store has. If the job has gone on without it, remove it: it would show outdated
 *  values. @return 0, or the store's error */
int showing_restore(struct showing *s, const struct data_folder *d, struct error *e);
/** After showing_restore, before publishing begins: show the rows that a kill has left in OUTBOX,
 *  so that nobody sees a counter go back. */
void showing_start(struct showing *s, struct job *job);
/** Call after each epoch, with the script that ran it. */
void showing_follow(struct showing *s, const struct graph *g);
/** Write a copy, at a stop. Nothing may be publishing. @return 0, or the store's error */
int showing_save(struct showing *s, const struct graph *g, const struct data_folder *d,
                 struct error *e);

/** Add the rows of a manifest. @return 0, or why they cannot be read. @thread the publishing one */
int showing_add(struct showing *s, const struct publication *p, struct error *e);
/** As output_sinks.shown_commit_into. An empty batch mostly stays so. @thread the committing one */
void showing_commit_into(struct showing *s, struct store_batch *batch);
void showing_committed(struct showing *s);
