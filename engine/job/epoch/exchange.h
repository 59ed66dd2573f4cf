/*
 * What an epoch needs from a cluster besides a committer: an exchange carries records and
 * watermarks between instances. cluster/exchange/kafka_exchange.h implements it.
 *
 *     begin ─► take ─► add_reports, announce ─► shards, fill_task, watermark ─► commit ─► committed
 *              input   watermarks advance       stages run
 *
 * The committer sends what the epoch has produced for other shards, so that is not part of this
 * interface. A job that runs alone has no exchange: the pointer is NULL, and nothing is called.
 * No function is called for a single record.
 *
 * Owner: the coordinator. commit_into and commit_times run in the background.
 */
#pragma once

#include "job/epoch/pool.h"
#include "job/start/job.h"
#include "pipeline/flow/watermark.h"

/** The watermarks of a stage. In a job that runs alone, the first two are the same. */
enum stage_watermark {
    STAGE_WATERMARK_LATENESS, /**< records for the stage that are older than this are late */
    STAGE_WATERMARK_BEFORE,   /**< earlier epochs have closed windows up to here */
    STAGE_WATERMARK_NEXT      /**< the running epoch closes windows up to here */
};

/** The first member of an implementation's struct. */
struct exchange {
    const struct exchange_ops *ops;
};

/** All functions are required. */
struct exchange_ops {
    /**
     * Create the exchange for an open job. It has no shards until `reassign`.
     * @param result  out: must be closed even after an error, unless it is NULL
     */
    int (*open)(struct exchange **result, const struct job *job, const struct pool *pool,
                struct error *e);
    void (*close)(struct exchange *x);

    /** Discard what is not committed, and load the stored state of the job's current shards.
     *  @return 0, MILL_ECORRUPT, MILL_EIO */
    int (*reassign)(struct exchange *x, struct error *e);
    /** Fill an empty watermark from the store. The exchange and the sources were reassigned.
     *  @return 0, MILL_ECORRUPT, MILL_EIO */
    int (*load_times)(struct exchange *x, uint32_t event, struct watermark *w, struct error *e);

    /** A run of an epoch begins. A replay keeps the records that the first run took. */
    void (*begin)(struct exchange *x, struct host_epoch *of);
    /** Take the records that have arrived. The pool's `notify` is called when there are more.
     *  @return 0: there are no more for now; 1: the epoch is full; or an error */
    int (*take)(struct exchange *x, struct error *e);
    /** Whether the epoch belongs to a drain, in which it must not read the sources. */
    bool (*is_draining)(const struct exchange *x);
    /** Whether the epoch has taken all that its shards need for the next step of the drain. */
    bool (*can_drain_further)(const struct exchange *x);
    /** The largest number of records that the epoch has taken for one stage. */
    uint64_t (*count)(const struct exchange *x);

    /** Add the event times that other instances report to a watermark, before it advances. */
    void (*add_reports)(struct exchange *x, uint32_t event, struct watermark *w);
    /** All watermarks have advanced: decide what to tell the other instances.
     *  @param marks     by event time
     *  @param has_read  whether the epoch has read from a source */
    void (*announce)(struct exchange *x, struct watermark *marks, bool has_read);
    /**
     * Return one event time's watermark for the stage and the shard of a task.
     * @param is_earned  the watermark earned by records alone; only for a stage that takes
     *        corrections
     */
    int64_t (*watermark)(const struct exchange *x, const struct stage_task *task, uint32_t event,
                         enum stage_watermark which, bool is_earned);

    /** The shards for which a stage runs in this epoch, a bit for each. */
    uint32_t (*shards)(const struct exchange *x, uint32_t stage);
    /** If the task's stage gets its records through the exchange, make them the task's input. */
    void (*fill_task)(struct exchange *x, struct stage_task *task);

    /**
     * Add the exchange's own changes. There is at least one change if the epoch has anything to
     * send.
     */
    void (*commit_into)(const struct exchange *x, struct store_batch *batch);
    /** Add the changes of a watermark, in a form that moves with the shards. */
    void (*commit_times)(const struct exchange *x, uint32_t event, const struct watermark *w,
                         struct store_batch *batch);
    void (*committed)(struct exchange *x);
};
