/*
 * Event time in a running job: the watermark of each event_time(), which advances once an epoch,
 * and the times by which windows close.
 *
 *     epoch begins    workers get the watermarks in force: older records are late
 *     input is read   times_advance computes the next watermarks from the partitions' times
 *     stages run      windows close by the next watermarks, or by where the clock has come
 *     stages end      the watermarks step to the last end that the clock has closed
 *     commit          the watermarks come into force, in the same write as the windows' state
 *
 *     times.c           the times that workers and stages go by
 *     times_advance.c   advances the watermarks by what the epoch has read
 *     times_end.c       moves them to the windows that the stages have closed
 *     times_store.c     loads and commits them
 *
 * The stages report the ends to which a watermark steps. Asking the store for the next end would
 * not work: the index entries of sessions, timers and joins are earlier than their real ends, and a
 * result may open and close another window in the same epoch.
 *
 * The rule is in pipeline/flow/watermark.h. Owner: the coordinator.
 */
#pragma once

#include "job/epoch/epoch.h"
#include "job/epoch/exchange.h"
#include "job/epoch/input.h"
#include "job/epoch/lags.h"
#include "job/epoch/outages.h"
#include "job/epoch/pool.h"
#include "job/start/job.h"
#include "pipeline/flow/batch_window.h"
#include "pipeline/flow/watermark.h"

/** Where an epoch is to move a watermark, whatever it reads: in a rebuild, and in a sample. */
struct times_given {
    bool is_given;
    int64_t watermark_ms; /**< WATERMARK_NONE: it stays */
    int64_t earned_ms;
};

struct times {
    const struct job *job;     /**< borrowed */
    struct exchange *exchange; /**< borrowed; NULL: the job runs alone */
    struct watermark marks[LIMIT_EVENT_TIMES_MAX];
    uint16_t numbers[LIMIT_EVENT_TIMES_MAX]; /**< of the event times, in the store */
    uint32_t count;
    struct outages outages;
    struct lags lags;
    int64_t before_ms[LIMIT_STAGES_MAX]; /**< by stage: older records are late */
    int64_t earned_ms[LIMIT_STAGES_MAX]; /**< by stage: the watermark that records alone earned */
    /** By stage: up to this watermark, an earlier release has forgotten its keys; or 0. */
    int64_t forgotten_ms[LIMIT_STAGES_MAX];
    int64_t sizes_ms; /**< sum of all windows: how far a result's time can pass its records' */
    int64_t gone_ms;  /**< the largest time of event times that were removed from the script */
    bool is_advanced; /**< in this run of the epoch */
    bool closes_all;  /**< the input ends here, and all windows with it */
    bool has_begun;   /**< the first epoch has begun */
    bool is_reloaded; /**< the watermarks come from the previous script */
    bool is_reset;    /**< --reset-time waits for a commit, which must be stored */
    int64_t reset_from_ms[LIMIT_EVENT_TIMES_MAX]; /**< the watermarks before the reset */
    bool is_uncovered[LIMIT_EVENT_TIMES_MAX]; /**< the epoch closes windows beyond the watermark */
    struct times_given given[LIMIT_EVENT_TIMES_MAX];
    struct batch_times batch; /**< of the epoch, for windows over batches */
};

/** Load the stored watermarks. The job is open. @return 0, MILL_ECORRUPT, MILL_EIO */
int times_open(struct times *t, const struct job *job, struct error *e);
/** Continue from the previous script's watermarks. They know more than the store: how long each
 * partition has been idle, and how far the clock has moved them since the last stored epoch. */
void times_follow(struct times *t, const struct times *before);
/** Between two epochs: an edit of state may have stored a watermark for an event_time() that has
 *  seen no time, and later panes. @return as times_open */
int times_take_stored(struct times *t, struct error *e);
/** In a cluster: discard the watermarks, and load the watermarks of the current shards. */
int times_reassign(struct times *t, struct exchange *x, struct error *e);
void times_close(struct times *t);
/** Append a line for each watermark that the job `next` would reset if that job took over. */
void times_describe_resets(const struct times *t, const struct job *next, struct buffer *into);

/** A run of the epoch begins: give workers the watermarks for lateness. Borrowed until the next
 * run. */
void times_begin(struct times *t, const struct epoch *epoch, struct host_epoch *of);
/**
 * After the stages have run: compute what times_begin will give workers in the next epoch, by
 * stage.
 */
void times_foresee(const struct times *t, int64_t *watermarks, int64_t *earned);
/** Whether times_foresee can be used. False if lateness depends on what the commit writes. */
bool times_can_foresee(const struct times *t);
/**
 * All input was read, no stage has run: move the watermarks. Does nothing when called again in the
 * same run.
 * @param closes_all  the input ends with this epoch
 */
void times_advance(struct times *t, const struct pool *pool, struct outages_epoch epoch,
                   bool closes_all);
/** Set the task's times: up to where windows close, and whether its input is due.
 *  @param stage  the stage whose times apply to the task */
void times_fill_task(const struct times *t, uint32_t stage, struct stage_task *task);
/** Return the largest time that these event times believe, with the running epoch's records. */
int64_t times_largest(const struct times *t, const uint32_t *events, uint32_t count);
/** Whether the operators after a window over batches run in this epoch.
 *  @param every_ms  the window's slide; 0: there is no window */
bool times_is_due(const struct times *t, int64_t every_ms);
/**
 * Return the end of the last window that a stage has closed, but not beyond the windows of the
 * times that are believed. @return WATERMARK_NONE: the stage has closed no window
 */
int64_t times_believed_end(const struct times *t, const struct pool *pool, uint32_t stage);
/** All stages have run: move the watermarks to what they closed, and note why records were late. */
void times_end_stages(struct times *t, const struct pool *pool);

/** The watermark up to which the newest committed epoch has closed a stage's windows. */
int64_t times_in_force(const struct times *t, uint32_t stage);
/** The watermark of one event_time(), as a task's stage sees it. */
int64_t times_watermark_of(const struct times *t, const struct stage_task *task, uint32_t event,
                           enum stage_watermark which);

int times_commit_into(struct times *t, struct store_batch *batch)
    __attribute__((warn_unused_result));
/** @param is_stored  false: the epoch takes effect in memory only */
void times_committed(struct times *t, bool is_stored);
