/*
 * The workers. Each has a host (its Lua state and everything around it) and takes tasks: pinned
 * tasks, which only that worker can do, and shared tasks, in the order in which they were posted.
 *
 *     coordinator ──post──► shared queue ──► any worker ──► done list ──wake──► coordinator
 *                 └─pin──► a worker's own queue ─┘
 *
 * A task carries everything that its worker needs, and its result. The coordinator owns it before
 * it is posted and after pool_take_done gave it back. While no task is out, the coordinator may
 * read the hosts.
 *
 * Each worker is a thread. Without threads (tests), the coordinator does all tasks in pool_work.
 */
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "pipeline/script/host.h"
#include "pipeline/source/source.h"
#include "pipeline/stage/stage.h"

enum task_kind {
    TASK_RENEW, /**< pinned: a fresh Lua state */
    TASK_BLOCK, /**< run a source's block */
    TASK_FEED,  /**< run dead letters; it counts as a block */
    TASK_SEAL,  /**< pinned: make the worker's input to a stage ready */
    TASK_SHARD  /**< run a stage's shard */
};

struct task {
    struct task *next;
    enum task_kind kind;
    uint32_t worker;           /**< the worker that ran the task */
    struct source_block block; /**< TASK_BLOCK */
    struct source_done done;   /**< TASK_BLOCK, out */
    struct feed *feed;         /**< TASK_FEED; borrowed */
    struct stage_task stage;   /**< TASK_SEAL (stage only), TASK_SHARD */
    int rc;                    /**< out */
    struct error error;        /**< out */
    struct reason_location at; /**< out: the record that failed the task; epoch 0: no record */
};

struct pool;

struct pool_worker {
    struct pool *pool;
    uint32_t index;
    pthread_t thread;
    struct host *host;
    uint64_t attempt;    /**< the last attempt that the host has begun */
    struct task *pinned; /**< oldest first */
    bool is_lost; /**< a deadline stopped its Lua state: pinned tasks only, until TASK_RENEW */
};

struct pool {
    struct host_options host_options;
    struct pool_worker *workers;
    uint32_t worker_count;
    uint32_t out;         /**< tasks that were posted and not taken back; the coordinator's */
    pthread_mutex_t lock; /**< protects the following fields and the pinned queues */
    pthread_cond_t wake;
    struct task *head; /**< shared queue, oldest first */
    struct task *done; /**< newest first */
    uint32_t creating; /**< workers that have no host yet */
    uint32_t running;  /**< tasks that workers are running */
    struct host_epoch epoch;
    uint64_t attempt; /**< goes up whenever an epoch begins, or begins again */
    bool stopping;
    struct error error;            /**< of the first host that could not be created */
    void (*notify)(void *context); /**< NULL: there are no threads */
    void *context;
};

/** Return how many workers a pool gets. @param option  0: by the number of cores */
uint32_t pool_worker_count(uint32_t option);

/**
 * Start the workers, and wait until each has its host.
 * @param worker_count  0: one for each core
 * @param notify  called by a worker when a task is done; NULL: without threads
 * @return 0, MILL_ESCRIPT, MILL_ENOMEM; pool_close is needed in any case
 */
int pool_open(struct pool *p, const struct host_options *options, uint32_t worker_count,
              void (*notify)(void *context), void *context, struct error *e);
/** Start no more tasks. @return whether a task is still running; `notify` reports its end */
bool pool_stop(struct pool *p);
/** Stop the threads when their running tasks end; tasks that wait are dropped. */
void pool_close(struct pool *p);

/** An epoch begins, or begins again: workers begin it with their first task. No task may be out. */
void pool_begin_epoch(struct pool *p, const struct host_epoch *epoch);
/**
 * List the hosts that have begun the epoch, in the order of the workers: the others still hold an
 * earlier epoch. No task may be out. @param hosts  out: LIMIT_WORKERS_MAX. @return how many
 */
uint32_t pool_hosts(const struct pool *p, struct host **hosts);

/** @return a task, zeroed. @owns the caller until it is posted */
struct task *pool_task(enum task_kind kind);
void pool_task_free(struct task *t);
void pool_post(struct pool *p, struct task *t);
void pool_pin(struct pool *p, uint32_t worker, struct task *t);

/** Without threads: do all tasks that were posted. For tests. */
void pool_work(struct pool *p);
/** All finished tasks since the last call, oldest first; the caller frees them. */
struct task *pool_take_done(struct pool *p);

/** Interrupt the running tasks, whose results are not needed. They end with MILL_ESTOPPED as soon
 * as they run a function of the script. */
void pool_hurry(struct pool *p);

/** Take back the tasks that no worker has begun. @return how many; they are freed */
uint32_t pool_cancel(struct pool *p);
