#include "pipeline/receive/receive_thread.h"

#include <time.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/lock.h"
#include "base/thread.h"
#include "base/wait_clock.h"
#include "pipeline/source/received/receiver_source.h"

static struct receive_thread *of(struct receiver *x)
{
    return (struct receive_thread *)x;
}

/* --- the thread --- */

static void tell(struct receive_thread *t)
{
    uv_async_send(&t->base.all->heard);
}

/* @locks lock */
static bool has_room(const struct receive_thread *t)
{
    return !t->is_held && receiver_log_text_end(t->base.log) - t->handed < t->base.all->unread_max;
}

static struct timespec time_after(int64_t ms)
{
    int64_t us = clock_elapsed_us() + ms * 1000;
    return (struct timespec){us / 1000000, us % 1000000 * 1000};
}

bool receive_thread_wait_for_room(struct receive_thread *t)
{
    LOCKED(&t->lock);
    while (!t->stop_wanted && !has_room(t)) {
        pthread_cond_wait(&t->changed, &t->lock);
    }
    return !t->stop_wanted;
}

static bool wait_ms(struct receive_thread *t, int64_t ms, bool ends_with_commit)
{
    struct timespec until = time_after(ms);
    LOCKED(&t->lock);
    uint64_t commits = t->commits;
    int rc = 0;
    while (!t->stop_wanted && !(ends_with_commit && t->commits != commits) && rc == 0) {
        rc = pthread_cond_timedwait(&t->changed, &t->lock, &until);
    }
    return !t->stop_wanted;
}

bool receive_thread_sleep(struct receive_thread *t, int64_t ms)
{
    return wait_ms(t, ms, false);
}

void receive_thread_end_attempt(struct receive_thread *t)
{
    LOCKED(&t->lock);
    t->skipped_us = wait_clock_skipped_us();
}

/* Skips since skipped_us count too: a test may see a poll or a failure, and advance before the
 * thread is here. */
bool receive_thread_rest(struct receive_thread *t, int64_t ms)
{
    LOCKED(&t->lock);
    t->rest_until_us = clock_elapsed_us() + t->skipped_us + ms * 1000;
    while (!t->stop_wanted && wait_clock_wait(&t->changed, &t->lock, t->rest_until_us)) {
    }
    t->rest_until_us = 0;
    t->woken_us = clock_elapsed_us();
    t->skipped_us = wait_clock_skipped_us();
    return !t->stop_wanted;
}

static void report(struct receive_thread *t, struct error *field, const struct error *e)
{
    LOCKED(&t->lock);
    *field = *e;
    tell(t);
}

void receive_thread_fail(struct receive_thread *t, const struct error *e)
{
    report(t, &t->failed, e);
}

int receive_thread_sync(struct receive_thread *t, struct error *e)
{
    if (receiver_log_sync(t->base.log, e) != 0) {
        receive_thread_fail(t, e);
        return MILL_ESTOPPED;
    }
    return 0;
}

void receive_thread_end_input(struct receive_thread *t, const struct error *fault)
{
    LOCKED(&t->lock);
    t->has_ended = true;
    t->fault = *fault;
    tell(t);
}

/* Report that the log refused input, and wait for room if the log is full.
 * @return true: try again */
static bool bear(struct receive_thread *t, const struct error *e, int64_t ms)
{
    bool is_full = e->code == MILL_ELIMIT || e->code == MILL_ENOSPC;
    report(t, is_full ? &t->blocked : &t->failed, e);
    return is_full && wait_ms(t, ms, true);
}

bool receive_thread_take(struct receive_thread *t, struct slice bytes)
{
    static const struct error good = {0};
    struct line_receiver *lines = t->base.lines;
    struct error e = {0};
    size_t taken = 0;
    t->connection = t->connection != NULL ? t->connection : line_receiver_begin(lines);
    while (line_receiver_take(lines, t->connection, bytes.data, bytes.size, &taken, &e) != 0 ||
           line_receiver_save(lines, &e) != 0) {
        if (!bear(t, &e, BACKOFF_DISK_FULL_MS)) {
            return false;
        }
        bytes = slice_after(bytes, taken);
    }
    report(t, &t->blocked, &good);
    return true;
}

bool receive_thread_put(struct receive_thread *t, struct slice lines, struct slice bookmark)
{
    static const struct error good = {0};
    struct error e = {0};
    t->connection = t->connection != NULL ? t->connection : line_receiver_begin(t->base.lines);
    while (line_receiver_put(t->base.lines, t->connection, lines, bookmark, &e) != 0) {
        if (!bear(t, &e, BACKOFF_DISK_FULL_MS)) {
            return false;
        }
    }
    report(t, &t->blocked, &good);
    return true;
}

static bool has_room_within(struct receive_thread *t, int64_t ms)
{
    struct timespec until = time_after(ms);
    LOCKED(&t->lock);
    for (int rc = 0; rc == 0 && !t->stop_wanted && !has_room(t);) {
        rc = pthread_cond_timedwait(&t->changed, &t->lock, &until);
    }
    return has_room(t);
}

int receive_thread_offer(struct receive_thread *t, struct received_record *record,
                         struct slice bytes, int64_t ms)
{
    struct error e = {0};
    if (!has_room_within(t, ms)) {
        return t->stop_wanted ? MILL_ESTOPPED : MILL_ELIMIT;
    }
    if (receiver_log_append(t->base.log, record, bytes.data, bytes.size, &e) != 0) {
        return bear(t, &e, ms) ? MILL_ELIMIT : MILL_ESTOPPED;
    }
    report(t, &t->blocked, &e);
    return 0;
}

bool receive_thread_end_connection(struct receive_thread *t)
{
    struct error e = {0};
    while (t->connection != NULL && line_receiver_end(t->base.lines, t->connection, &e) != 0) {
        if (!bear(t, &e, BACKOFF_DISK_FULL_MS)) {
            return false;
        }
    }
    t->connection = NULL;
    tell(t);
    return true;
}

/* --- the loop --- */

void receive_thread_init(struct receiver *x)
{
    pthread_mutex_init(&of(x)->lock, NULL);
    condition_init(&of(x)->changed);
}

int receive_thread_start(struct receiver *x, void *(*run)(void *), struct error *e)
{
    of(x)->handed = receiver_source_handed(x->source);
    of(x)->skipped_us = wait_clock_skipped_us();
    int rc = thread_try_start(&of(x)->thread, run, x);
    return rc == 0 ? 0 : error_set_system(e, rc, "cannot make a thread for %s", x->name);
}

void receive_thread_update(struct receiver *x)
{
    struct receive_thread *t = of(x);
    LOCKED(&t->lock);
    t->handed = receiver_source_handed(x->source);
    t->is_held = x->is_held;
    t->commits = x->all->epoch;
    pthread_cond_signal(&t->changed);
}

void receive_thread_heard(struct receiver *x)
{
    struct receive_thread *t = of(x);
    pthread_mutex_lock(&t->lock);
    bool has_ended = t->has_ended;
    struct error blocked = t->blocked;
    struct error failed = t->failed;
    x->fault = t->fault;
    pthread_mutex_unlock(&t->lock);
    receiver_blocked(x, &blocked);
    if (has_ended) {
        receiver_source_end_input(x->source);
    }
    if (failed.code != 0) {
        receiver_failed(x, &failed);
    }
}

bool receive_thread_is_awake(struct receiver *x, int64_t since_us)
{
    struct receive_thread *t = of(x);
    LOCKED(&t->lock);
    bool is_awake =
        t->rest_until_us != 0 ? t->rest_until_us <= wait_clock_us() : t->woken_us > since_us;
    return is_awake && has_room(t) && t->blocked.code == 0;
}

void receive_thread_stop(struct receiver *x)
{
    struct receive_thread *t = of(x);
    if (x->is_started) {
        pthread_mutex_lock(&t->lock);
        t->stop_wanted = true;
        pthread_cond_signal(&t->changed);
        pthread_mutex_unlock(&t->lock);
        pthread_join(t->thread, NULL);
    }
}

void receive_thread_deinit(struct receiver *x)
{
    pthread_cond_destroy(&of(x)->changed);
    pthread_mutex_destroy(&of(x)->lock);
}
