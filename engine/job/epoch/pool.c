#include "job/epoch/pool.h"

#include "base/check.h"
#include "base/lock.h"
#include "base/machine/cores.h"
#include "base/memory.h"
#include "base/thread.h"
#include "pipeline/script/block_run.h"
#include "pipeline/script/host_epoch.h"
#include "pipeline/script/host_lua.h"
#include "pipeline/script/letters/feed.h"

struct task *pool_task(enum task_kind kind)
{
    struct task *t = memory_zero(1, sizeof *t);
    t->kind = kind;
    return t;
}

void pool_task_free(struct task *t)
{
    memory_free(t->at.name);
    memory_free(t);
}

static int run(struct pool_worker *w, struct task *t)
{
    switch (t->kind) {
    case TASK_RENEW:
        w->attempt = 0;
        return host_renew(w->host, &t->error);
    case TASK_BLOCK:
        return block_run(w->host, &t->block, &t->done, &t->error);
    case TASK_FEED:
        return feed_run(w->host, t->feed, &t->error);
    case TASK_SEAL:
        return host_seal_stage(w->host, t->stage.stage, &t->error);
    case TASK_SHARD:
        return stage_run(w->host, &t->stage, &t->error);
    }
    return 0;
}

static struct task *take(struct pool_worker *w)
{
    struct pool *p = w->pool;
    struct task *t = w->pinned;
    if (t != NULL) {
        w->pinned = t->next;
    } else if (p->head != NULL && !w->is_lost) {
        t = p->head;
        p->head = t->next;
    }
    return t;
}

/* Run the next task, with the lock released. @return false: no task waits */
static bool do_next(struct pool_worker *w)
{
    struct pool *p = w->pool;
    struct task *t = take(w);
    if (t == NULL) {
        return false;
    }
    struct host_epoch epoch = p->epoch;
    bool is_first = t->kind != TASK_RENEW && w->attempt != p->attempt;
    w->attempt = p->attempt;
    p->running++;
    pthread_mutex_unlock(&p->lock);
    if (is_first) { /* the host still holds the previous epoch */
        host_begin(w->host, &epoch);
    }
    t->worker = w->index;
    t->rc = run(w, t);
    if (t->rc != 0) {
        t->at = w->host->failure.at;
        w->host->failure.at = (struct reason_location){0};
    }
    pthread_mutex_lock(&p->lock);
    if (t->rc == MILL_EDEADLINE || (t->rc == 0 && t->kind == TASK_RENEW)) {
        w->is_lost = t->rc != 0;
    }
    t->next = p->done;
    p->done = t;
    p->running--;
    return true;
}

static void create_host(struct pool_worker *w)
{
    struct pool *p = w->pool;
    struct error e = {0};
    int rc = host_create(&p->host_options, &w->host, &e);
    LOCKED(&p->lock);
    if (rc != 0 && p->error.code == 0) {
        p->error = e;
    }
    p->creating--;
    pthread_cond_broadcast(&p->wake);
}

static void destroy_host(struct pool_worker *w)
{
    pthread_mutex_lock(&w->pool->lock); /* pool_hurry may be using the host */
    struct host *h = w->host;
    w->host = NULL;
    pthread_mutex_unlock(&w->pool->lock);
    if (h != NULL) {
        host_destroy(h);
    }
}

static void *work(void *context)
{
    struct pool_worker *w = context;
    struct pool *p = w->pool;
    create_host(w);
    pthread_mutex_lock(&p->lock);
    while (!p->stopping) {
        if (do_next(w)) {
            p->notify(p->context);
        } else {
            pthread_cond_wait(&p->wake, &p->lock);
        }
    }
    pthread_cond_broadcast(&p->wake);
    if (w->host != NULL) { /* the watchdog stops one state at a time, and another may be next */
        watchdog_forgive(&w->host->watch);
    }
    while (p->running > 0) { /* a shard reads the tables of all hosts */
        pthread_cond_wait(&p->wake, &p->lock);
    }
    pthread_mutex_unlock(&p->lock);
    destroy_host(w);
    return NULL;
}

static void start_threads(struct pool *p)
{
    for (uint32_t i = 0; i < p->worker_count; i++) {
        thread_start(&p->workers[i].thread, work, &p->workers[i]);
    }
    pthread_mutex_lock(&p->lock);
    while (p->creating > 0) {
        pthread_cond_wait(&p->wake, &p->lock);
    }
    pthread_mutex_unlock(&p->lock);
}

uint32_t pool_worker_count(uint32_t option)
{
    if (option > 0) {
        return option;
    }
    uint32_t count = cores_count();
    return count > LIMIT_WORKERS_MAX ? LIMIT_WORKERS_MAX : count;
}

int pool_open(struct pool *p, const struct host_options *options, uint32_t worker_count,
              void (*notify)(void *context), void *context, struct error *e)
{
    worker_count = pool_worker_count(worker_count);
    *p = (struct pool){.host_options = *options,
                       .worker_count = worker_count,
                       .creating = worker_count,
                       .notify = notify,
                       .context = context};
    pthread_mutex_init(&p->lock, NULL);
    pthread_cond_init(&p->wake, NULL);
    p->workers = memory_zero(worker_count, sizeof *p->workers);
    for (uint32_t i = 0; i < worker_count; i++) {
        p->workers[i] = (struct pool_worker){.pool = p, .index = i};
    }
    if (notify != NULL) {
        start_threads(p);
    }
    for (uint32_t i = 0; i < worker_count && notify == NULL; i++) {
        create_host(&p->workers[i]);
    }
    if (p->error.code != 0 && e != NULL) {
        *e = p->error;
    }
    return p->error.code;
}

void pool_work(struct pool *p)
{
    bool is_busy = true;
    LOCKED(&p->lock);
    while (is_busy) {
        is_busy = false;
        for (uint32_t i = 0; i < p->worker_count; i++) {
            is_busy = do_next(&p->workers[i]) || is_busy;
        }
    }
}

static void free_tasks(struct task *t)
{
    while (t != NULL) {
        struct task *next = t->next;
        pool_task_free(t);
        t = next;
    }
}

bool pool_stop(struct pool *p)
{
    LOCKED(&p->lock);
    p->stopping = true;
    bool is_running = p->running > 0;
    pthread_cond_broadcast(&p->wake);
    return is_running;
}

void pool_close(struct pool *p)
{
    pool_stop(p);
    for (uint32_t i = 0; i < p->worker_count; i++) {
        if (p->notify != NULL) {
            pthread_join(p->workers[i].thread, NULL);
        }
        destroy_host(&p->workers[i]);
        free_tasks(p->workers[i].pinned);
    }
    free_tasks(p->head);
    free_tasks(p->done);
    memory_free(p->workers);
    pthread_cond_destroy(&p->wake);
    pthread_mutex_destroy(&p->lock);
    *p = (struct pool){0};
}

void pool_begin_epoch(struct pool *p, const struct host_epoch *epoch)
{
    LOCKED(&p->lock);
    p->epoch = *epoch;
    p->epoch.attempt = ++p->attempt;
}

uint32_t pool_hosts(const struct pool *p, struct host **hosts)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < p->worker_count; i++) {
        if (p->workers[i].attempt == p->attempt) {
            hosts[count++] = p->workers[i].host;
        }
    }
    return count;
}

static void add_task(struct pool *p, struct task **queue, struct task *t)
{
    t->next = NULL;
    p->out++;
    LOCKED(&p->lock);
    while (*queue != NULL) {
        queue = &(*queue)->next;
    }
    *queue = t;
    pthread_cond_broadcast(&p->wake);
}

void pool_post(struct pool *p, struct task *t)
{
    add_task(p, &p->head, t);
}

void pool_pin(struct pool *p, uint32_t worker, struct task *t)
{
    add_task(p, &p->workers[worker].pinned, t);
}

struct task *pool_take_done(struct pool *p)
{
    pthread_mutex_lock(&p->lock);
    struct task *newest_first = p->done;
    p->done = NULL;
    pthread_mutex_unlock(&p->lock);
    struct task *oldest_first = NULL;
    while (newest_first != NULL) {
        struct task *next = newest_first->next;
        newest_first->next = oldest_first;
        oldest_first = newest_first;
        newest_first = next;
        p->out--;
    }
    return oldest_first;
}

void pool_hurry(struct pool *p)
{
    for (uint32_t i = 0; i < p->worker_count; i++) {
        LOCKED(&p->lock);
        if (p->workers[i].host != NULL) {
            host_stop(p->workers[i].host);
        }
    }
}

uint32_t pool_cancel(struct pool *p)
{
    pthread_mutex_lock(&p->lock);
    struct task *waiting = p->head;
    p->head = NULL;
    pthread_mutex_unlock(&p->lock);
    uint32_t count = 0;
    for (const struct task *t = waiting; t != NULL; t = t->next) {
        count++;
    }
    free_tasks(waiting);
    p->out -= count;
    return count;
}
