#include "runtime/run/publishing.h"

#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/lock.h"
#include "base/memory.h"
#include "job/past/past.h"
#include "pipeline/output/remote.h"
#include "pipeline/output/round.h"
#include "runtime/run/publishing_failure.h"
#include "runtime/run/publishing_internal.h"

#define SHORT_US SECOND_US /* how long epochs wait for a function, before a reload */
#define SYNC_US  (SECOND_US / 4)

bool publishing_is_open(const struct publishing *p)
{
    return p->job != NULL && p->job->publisher_open;
}

uint32_t publishing_lane_count(const struct publishing *p)
{
    return publishing_is_open(p) ? p->job->publisher.lane_count : 0;
}

struct lane *publishing_lane(const struct publishing *p, uint32_t index)
{
    return p->job->publisher.lanes[index];
}

struct lane_view publishing_view(const struct publishing *p, const struct lane *l)
{
    LOCKED(&p->job->publisher.lock);
    return (struct lane_view){
        .batches = l->batches,
        .held = lane_held(l),
        .first_epoch = l->first_epoch,
        .is_full = lane_is_full(l),
        .is_down = l->failures > 0,
        .is_resting = l->is_resting,
        .is_new = l->remote != NULL && !l->is_removed && !l->has_connected,
        .is_unloaded = l->head == NULL && lane_ahead(l) > 0,
        .needs_commit = lane_needs_commit(l),
        .has_published = l->done_count > 0,
        .has_caught_up =
            l->round.has_news || (l->bytes_max > 0 && l->done_count > LIMIT_UNPUBLISHED_EPOCHS),
    };
}

struct publishing_thread *publishing_running(const struct publishing *p, uint32_t number)
{
    struct publishing_thread *t = number < p->thread_count ? p->threads[number] : NULL;
    return t != NULL && t->is_running ? t : NULL;
}

bool publishing_runs_for(const struct publishing *p, uint32_t number, int64_t time_us)
{
    const struct publishing_thread *t = publishing_running(p, number);
    return t != NULL && clock_elapsed_us() - t->begun_us >= time_us;
}

static void lower(int64_t *due_us, int64_t at_us)
{
    *due_us = at_us < *due_us ? at_us : *due_us;
}

static bool may_be_excused(const struct lane *l)
{
    return l->remote != NULL && remote_may_start_without(l->remote);
}

/* --- writing between commits --- */

static int write_marks(struct publishing *p, struct error *e)
{
    return publisher_write_marks(&p->job->publisher, p->job->data->store, e);
}

int publishing_sync(struct publishing *p, struct error *e)
{
    publisher_note_sent(&p->job->publisher);
    int rc = FAILPOINT_RESULT(stop_before_marks, e);
    return rc == 0 ? write_marks(p, e) : rc;
}

/* Writes the marks without waiting for a commit, which may come late, or never if the job is
 * paused. Otherwise a crash would repeat a whole backlog, and the backlog's files would stay. The
 * next commit deals with a full disk.
 * @param due_us  is lowered if the write must be tried later */
static int sync_if_due(struct publishing *p, int64_t *due_us, struct error *e)
{
    bool is_wanted = false;
    bool is_paused = *p->is_awaited && publishing_is_full(p);
    for (uint32_t i = 0; i < publishing_lane_count(p); i++) {
        struct lane_view v = publishing_view(p, publishing_lane(p, i));
        is_wanted =
            is_wanted || v.needs_commit || v.has_caught_up || (is_paused && v.has_published);
    }
    p->lacks_space = p->lacks_space && is_wanted;
    if (!is_wanted || p->is_held) {
        return 0;
    }
    int64_t now_us = clock_elapsed_us();
    if (now_us - p->synced_us >= SYNC_US && p->may_write(p->context)) {
        p->synced_us = now_us;
        int rc = write_marks(p, e);
        p->lacks_space = rc == MILL_ENOSPC && !p->is_draining;
        if (!p->lacks_space) {
            return rc;
        }
        past_make_room(p->job->data->past, e);
    }
    lower(due_us, now_us + SYNC_US);
    return 0;
}

/* --- rounds --- */

/* Limits how long the next epoch waits for an attempt. The limit is short if the last run found the
 * target down. */
static void watch_lane(struct publishing *p, struct lane *l, const struct publishing_thread *t,
                       int64_t *due_us)
{
    int64_t taken_us = clock_elapsed_us() - t->begun_us;
    if (*p->is_awaited) { /* each second, so that no limit passes unnoticed */
        lower(due_us, t->begun_us + (taken_us / SECOND_US + 1) * SECOND_US);
    }
    bool was_down = l->stored.sent_max != LANE_NO_BOUND;
    if (taken_us >= (was_down ? SHORT_US : HANG_US) && may_be_excused(l)) {
        l->course.is_excused = true;
    }
}

/* Make a lane ready for its thread. @param due_us  is lowered to when there is more to do */
static int tend_lane(struct publishing *p, struct lane *l, int64_t *due_us, struct error *e)
{
    const struct publishing_thread *t = publishing_running(p, l->thread);
    struct lane_view v = publishing_view(p, l);
    if (v.batches == 0) {
        l->course.said_behind = l->course.said_full = false;
    }
    if (t != NULL) {
        watch_lane(p, l, t, due_us);
        return 0;
    }
    int64_t now_us = clock_elapsed_us();
    if (p->is_yielding || l->course.is_hopeless) {
        return 0;
    }
    if (v.is_resting && now_us < l->course.retry_us) {
        lower(due_us, l->course.retry_us);
        return 0;
    }
    if (v.is_resting) {
        publisher_wake(&p->job->publisher, l);
    }
    if (l->remote != NULL && !l->is_removed && !p->is_held && v.batches == 0) {
        lower(due_us, l->remote->renew_us);
    }
    if (v.held > 0) {
        bool has_no_input = p->stop_us == 0 && (p->is_draining || v.is_full);
        lower(due_us, publisher_begin_round(&p->job->publisher, l, has_no_input));
        v = publishing_view(p, l);
    }
    bool has_store = p->job->data->store != NULL; /* it is closed while the disk is full */
    int rc = has_store && v.batches > 0 ? publisher_fill(&p->job->publisher, l, e) : 0;
    if (v.is_unloaded && publishing_view(p, l).is_unloaded) {
        lower(due_us, has_store ? now_us : now_us + SECOND_US);
    }
    return rc;
}

static void start_round(struct publishing *p, uint32_t number)
{
    if (number >= p->thread_count) {
        p->threads = memory_grow(p->threads, (number + 1) * sizeof(struct publishing_thread *));
        while (p->thread_count <= number) {
            p->threads[p->thread_count++] = NULL;
        }
    }
    if (p->threads[number] == NULL) {
        p->threads[number] = publishing_thread_create(number, &p->ended);
    }
    p->running_count++;
    publishing_thread_start(p->threads[number], &p->job->publisher, !p->is_held);
}

static void start_rounds(struct publishing *p, int64_t *due_us)
{
    struct publisher *publisher = &p->job->publisher;
    for (uint32_t i = 0; i < publisher->thread_count && !p->is_yielding; i++) {
        bool is_paused = i == PUBLISHER_FUNCTION_THREAD && p->pauses_functions;
        if (publishing_running(p, i) == NULL && !is_paused &&
            publisher_has_work(publisher, i, !p->is_held)) {
            start_round(p, i);
            if (*p->is_awaited) {
                lower(due_us, p->threads[i]->begun_us + SHORT_US);
            }
        }
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct publishing *p = timer->data;
    if (p->error.code != 0) {
        struct error e = p->error;
        error_clear(&p->error);
        p->failed(p->context, &e);
        return;
    }
    publishing_start(p);
    if (!p->is_over) {
        p->published(p->context);
    }
}

/* Callers are in the middle of their work, so the timer reports a failure later. */
void publishing_start(struct publishing *p)
{
    if (p->is_over || !publishing_is_open(p) || p->error.code != 0) {
        return;
    }
    int64_t due_us = INT64_MAX;
    int rc = sync_if_due(p, &due_us, &p->error);
    for (uint32_t i = 0; i < publishing_lane_count(p) && rc == 0; i++) {
        rc = tend_lane(p, publishing_lane(p, i), &due_us, &p->error);
    }
    if (rc != 0) {
        uv_timer_start(&p->timer, on_timer, 0, 0);
        return;
    }
    error_clear(&p->error);
    start_rounds(p, &due_us);
    if (due_us == INT64_MAX) {
        uv_timer_stop(&p->timer);
        return;
    }
    int64_t wait_us = due_us - clock_elapsed_us();
    uv_update_time(p->loop);
    uv_timer_start(&p->timer, on_timer, wait_us <= 0 ? 1 : (uint64_t)wait_us / 1000 + 1, 0);
}

/* A script on probation fails if its first epoch still waits for the target. Later it is too late
 * for that, and the failure counts when it happens again. @return as publishing_failure_judge */
static int64_t judge_on_probation(const struct publishing *p, const struct publishing_thread *t)
{
    bool is_final = *p->is_awaited && (t->error.code != MILL_EDOWN || !t->lane->course.is_excused);
    return is_final || error_is_fatal(t->error.code) ? -1 : SECOND_US / 1000;
}

/* Sets when a failed lane is tried again. @return false: never */
static bool rest(struct publishing *p, struct publishing_thread *t)
{
    struct lane *l = t->lane;
    bool is_down = t->error.code == MILL_EDOWN;
    if (is_down && may_be_excused(l)) {
        l->course.is_excused = true;
    }
    int64_t wait_ms = p->is_held ? judge_on_probation(p, t)
                                 : publishing_failure_judge(p->job, l, p->is_patient, &t->error);
    int64_t now_us = clock_elapsed_us();
    l->course.retry_us = now_us + wait_ms * 1000;
    if (p->stop_us != 0 && (is_down || l->is_patient)) {
        bool is_stale = t->begun_us < p->stop_us;
        l->course.retry_us = is_stale ? now_us : l->course.retry_us;
        l->course.is_hopeless = !is_stale && now_us - l->down_since_us >= HANG_US;
    }
    if (wait_ms < 0) {
        l->course.retry_us = INT64_MAX;
    }
    return wait_ms >= 0;
}

static void end_round(struct publishing *p, struct publishing_thread *t)
{
    p->running_count--;
    bool was_interrupted = false;
    for (uint32_t i = 0; i < publishing_lane_count(p); i++) {
        struct lane *l = publishing_lane(p, i);
        if (l->thread == t->number && !p->is_over && !publisher_is_stopped(&p->job->publisher)) {
            was_interrupted = atomic_exchange(&l->is_stopped, false) || was_interrupted;
        }
    }
    bool is_needless = p->is_over || (was_interrupted && t->error.code == MILL_ESTOPPED);
    if (t->error.code == 0 || (is_needless && !error_is_fatal(t->error.code))) {
        return;
    }
    if (!rest(p, t)) {
        p->has_failed = !p->is_held;
        p->failed(p->context, &t->error);
    }
}

static void on_ended(uv_async_t *handle)
{
    struct publishing *p = handle->data;
    for (uint32_t i = 0; i < p->thread_count; i++) {
        if (p->threads[i] != NULL && publishing_thread_take_end(p->threads[i])) {
            end_round(p, p->threads[i]);
        }
    }
    if (!p->is_over) {
        p->published(p->context);
        publishing_start(p);
    }
}

void publishing_init(struct publishing *p)
{
    uv_timer_init(p->loop, &p->timer);
    int rc = uv_async_init(p->loop, &p->ended, on_ended);
    check(rc == 0);
    p->timer.data = p;
    p->ended.data = p;
}

void publishing_close(struct publishing *p)
{
    for (uint32_t i = 0; i < p->thread_count; i++) {
        publishing_thread_destroy(p->threads[i]);
    }
    memory_free(p->threads);
    p->threads = NULL;
    p->thread_count = 0;
}

/* --- a manual clock --- */

/* The wait before an attempt that may end the job stays in real time. Otherwise the advance that
 * shows a test the failure would leave it no time to remove the cause. */
void publishing_skip(struct publishing *p, int64_t us)
{
    int64_t now_us = clock_elapsed_us();
    for (uint32_t i = 0; i < publishing_lane_count(p); i++) {
        struct lane *l = publishing_lane(p, i);
        LOCKED(&p->job->publisher.lock);
        if (l->course.retry_us > now_us && l->course.retry_us != INT64_MAX &&
            !publishing_failure_has_one_try_left(l, p->is_patient)) {
            l->course.retry_us -= us;
        }
    }
    publishing_start(p);
}

bool publishing_is_trying(const struct publishing *p, int64_t since_us)
{
    for (uint32_t i = 0; i < publishing_lane_count(p); i++) {
        const struct lane *l = publishing_lane(p, i);
        const struct publishing_thread *t = publishing_running(p, l->thread);
        struct lane_view v = publishing_view(p, l);
        bool awaits_store = (v.needs_commit || v.is_unloaded) && !p->lacks_space;
        if (t != NULL ? t->begun_us > since_us : v.is_down && !v.is_resting && awaits_store) {
            return true;
        }
    }
    return false;
}

/* --- another script --- */

enum publishing_yield publishing_yield(struct publishing *p)
{
    p->pauses_functions = true;
    p->is_yielding = !publishing_runs_for(p, PUBLISHER_FUNCTION_THREAD, SHORT_US);
    for (uint32_t i = 0; i < publishing_lane_count(p); i++) {
        struct lane *l = publishing_lane(p, i);
        struct publishing_thread *t = publishing_running(p, l->thread);
        if (t == NULL || !(p->is_yielding || l->thread == PUBLISHER_FUNCTION_THREAD)) {
            continue;
        }
        atomic_store(&t->must_pause, true);
        struct lane_view v = publishing_view(p, l);
        if (l->remote != NULL &&
            (v.is_down || v.is_new || publishing_runs_for(p, l->thread, HANG_US))) {
            l->course.was_interrupted = true;
            atomic_store(&l->is_stopped, true);
        }
    }
    if (p->running_count == 0) {
        return PUBLISHING_IDLE;
    }
    return p->is_yielding ? PUBLISHING_SOON : PUBLISHING_LATER;
}

void publishing_resume(struct publishing *p)
{
    if (p->pauses_functions) {
        p->pauses_functions = p->is_yielding = false;
        publishing_start(p);
    }
}

/* A target that is known to be down is not waited for again. */
static void inherit(const struct publishing *p, struct lane *l)
{
    for (uint32_t i = 0; i < publishing_lane_count(p); i++) {
        const struct lane *old = publishing_lane(p, i);
        if (strcmp(old->key, l->key) != 0) {
            continue;
        }
        l->course.is_excused =
            may_be_excused(l) && (old->failures > 0 || old->course.was_interrupted);
        if (l->course.is_excused && old->failures > 0) {
            l->failures = 1;
            l->down_since_us = old->down_since_us;
            memcpy(l->reason, old->reason, sizeof l->reason);
        }
    }
}

void publishing_follow(struct publishing *p, struct job *job, bool is_held)
{
    for (uint32_t i = 0; job->publisher_open && i < job->publisher.lane_count; i++) {
        struct lane *l = job->publisher.lanes[i];
        if (l->remote != NULL && is_held) {
            inherit(p, l);
        } else { /* its targets were tried, if only before it was opened again */
            l->course.is_excused = may_be_excused(l);
        }
    }
    p->job = job;
    p->is_held = is_held;
    p->is_patient = true;
    p->pauses_functions = p->is_yielding = false;
    uv_timer_stop(&p->timer);
    if (!is_held) { /* a script that is taking over may still be closed at once */
        publishing_start(p);
    }
}
