#include "run/publishing.h"

#include <inttypes.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "run/background.h"
#include "run/standard_output.h"

#define ATTEMPTS_MAX     4 /* one, and three again */
#define FIRST_WAIT_MS    200
#define LONG_WAIT_MS     60000
#define DOWN_WAIT_MS_MIN 50
#define DOWN_WAIT_MS_MAX 3200
#define CAUSE_BYTES_MAX  (ERROR_MESSAGE_BYTES_MAX - 512) /* leaves room for the advice */

void publishing_init(struct publishing *p)
{
    uv_timer_init(p->loop, &p->timer);
    uv_timer_init(p->loop, &p->renewal);
    p->timer.data = p;
    p->renewal.data = p;
}

static int publish_next(struct publishing *p)
{
    int rc = publisher_step(&p->job->publisher, &p->error);
    standard_output_end_batch();
    return rc;
}

static int publish_all(struct publishing *p)
{
    int rc = 0;
    do {
        rc = publish_next(p);
        p->failures = rc == 1 ? 0 : p->failures;
        p->down_waits = rc == 1 ? 0 : p->down_waits;
    } while (rc == 1 && !atomic_load(&p->must_pause));
    return rc == 0 ? remotes_maintain(&p->job->publisher.remotes, &p->error) : rc;
}

static void run(void *context)
{
    struct publishing *p = context;
    struct remotes *remotes = &p->job->publisher.remotes;
    error_clear(&p->error);
    int rc = p->is_connecting ? remotes_connect(remotes, !p->is_held, &p->error) : publish_all(p);
    if (rc >= 0) {
        p->down_waits = 0;
        error_clear(&p->error);
    }
}

static void on_retry(uv_timer_t *timer)
{
    publishing_start(timer->data);
}

/* Nothing that waits after these rows goes out: say how to go on. */
static void advise(struct publishing *p)
{
    struct error *e = &p->error;
    bool is_about_rows = e->code == MILL_EFAILED || e->code == MILL_ECORRUPT ||
                         e->code == MILL_ENOENT || e->code == MILL_EREJECTED;
    if (!is_about_rows || publishing_is_connecting(p) ||
        publisher_waiting(&p->job->publisher) == 0) {
        return;
    }
    uint64_t epoch = publisher_oldest(&p->job->publisher);
    OWNED char *name = job_output_name(p->job, publisher_oldest_output(&p->job->publisher));
    OWNED char *override =
        name == NULL ? text_format("%" PRIu64, epoch) : text_format("%s=%" PRIu64, name, epoch);
    if (e->code == MILL_EFAILED) {
        error_prefix(e,
                     "batch %" PRIu64 " waits (fix the function and start again, or give its "
                     "rows up with --skip-epoch %s): ",
                     epoch, override);
        return;
    }
    /* The advice has its own line, because a cause may end with a statement to copy. */
    struct error cause = *e;
    error_set(e, cause.code,
              "batch %" PRIu64
              " cannot be published: %.*s\nTo give its rows up, use --skip-epoch %s",
              epoch, CAUSE_BYTES_MAX, cause.message, override);
}

/* Somebody may fix the script meanwhile. */
static void wait_for_script(struct publishing *p)
{
    advise(p);
    log_error("%s. The job keeps running, and tries again in a minute or after a reload",
              p->error.message);
    uv_timer_start(&p->timer, on_retry, LONG_WAIT_MS, 0);
}

/* The output has said that its target is down. */
static void wait_for_target(struct publishing *p)
{
    uint32_t wait_ms =
        backoff_ms(DOWN_WAIT_MS_MIN, DOWN_WAIT_MS_MAX, p->down_waits++, backoff_random());
    uv_timer_start(&p->timer, on_retry, wait_ms, 0);
}

/* @return whether it will be tried again */
static bool try_again(struct publishing *p)
{
    const struct error *e = &p->error;
    if (p->is_held || remotes_are_refused(&p->job->publisher.remotes)) {
        return false;
    }
    if (e->code == MILL_EDOWN) {
        wait_for_target(p);
        return true;
    }
    if (e->code == MILL_ENOSPC) {
        log_warn("%s; waiting for space", e->message);
        uv_timer_start(&p->timer, on_retry, BACKOFF_DISK_FULL_MS, 0);
        return true;
    }
    if (e->code == MILL_EFAILED && !publishing_is_connecting(p) && ++p->failures < ATTEMPTS_MAX) {
        uint32_t doublings = 2 * (p->failures - 1); /* each wait is four times as long */
        uint32_t wait_ms = backoff_ms(FIRST_WAIT_MS, LONG_WAIT_MS, doublings, backoff_random());
        log_warn("batch %" PRIu64 ": %s; trying again", publisher_oldest(&p->job->publisher),
                 e->message);
        uv_timer_start(&p->timer, on_retry, wait_ms, 0);
        return true;
    }
    /* Nobody reads standard output any more, or the job ends. */
    if (!p->is_patient || e->code == MILL_EPIPE || e->code == MILL_ESTOPPED) {
        return false;
    }
    wait_for_script(p);
    return true;
}

static void on_published(void *context)
{
    struct publishing *p = context;
    p->is_running = p->is_connecting = false;
    if (p->is_over && !error_is_fatal(p->error.code)) {
        return;
    }
    if (p->error.code == 0 || (!error_is_fatal(p->error.code) && try_again(p))) {
        p->published(p->context);
        publishing_start(p);
    } else {
        advise(p);
        p->failed(p->context, &p->error);
    }
}

bool publishing_is_connecting(const struct publishing *p)
{
    bool is_open = p->job != NULL && p->job->publisher_open;
    return p->is_connecting || (is_open && !remotes_are_connected(&p->job->publisher.remotes));
}

bool publishing_cannot_connect(const struct publishing *p)
{
    return publishing_is_connecting(p) && uv_is_active((const uv_handle_t *)&p->timer);
}

/* @return 0: there is work now; UINT64_MAX: none is in sight */
static uint64_t ms_until_work(struct publishing *p)
{
    struct publisher *publisher = &p->job->publisher;
    if (publishing_is_connecting(p) || (!p->is_held && publisher_waiting(publisher) > 0)) {
        return 0;
    }
    int64_t due_us = remotes_due_us(&publisher->remotes);
    if (p->is_held || due_us == INT64_MAX) {
        return UINT64_MAX;
    }
    int64_t wait_us = due_us - clock_elapsed_us();
    return wait_us <= 0 ? 0 : (uint64_t)wait_us / 1000 + 1;
}

void publishing_start(struct publishing *p)
{
    if (p->is_over || p->is_running || !p->job->publisher_open ||
        uv_is_active((uv_handle_t *)&p->timer)) {
        return;
    }
    uint64_t wait_ms = ms_until_work(p);
    if (wait_ms > 0) {
        if (wait_ms != UINT64_MAX) {
            uv_timer_start(&p->renewal, on_retry, wait_ms, 0);
        }
        return;
    }
    p->is_running = true;
    p->is_connecting = publishing_is_connecting(p);
    atomic_store(&p->must_pause, false);
    background_run(p->loop, run, on_published, p);
}

void publishing_follow(struct publishing *p, struct job *job, bool is_held)
{
    p->job = job;
    p->is_held = is_held;
    p->is_patient = true;
    p->failures = 0;
    uv_timer_stop(&p->timer);
    uv_timer_stop(&p->renewal);
    if (!is_held) { /* a script that is taking over may still be closed at once */
        publishing_start(p);
    }
}

uint64_t publishing_behind(struct publishing *p, uint64_t last_epoch)
{
    uint64_t oldest = p->job->publisher_open ? publisher_oldest(&p->job->publisher) : 0;
    return oldest > 0 ? last_epoch - oldest + 1 : 0;
}

int publishing_sync(struct publishing *p, struct error *e)
{
    struct publisher *publisher = &p->job->publisher;
    OWNED_BATCH *batch = store_batch_create();
    publisher_commit_into(publisher, batch);
    int rc = FAILPOINT_RESULT(stop_before_marks, e);
    if (rc == 0 && store_batch_bytes(batch) > 0) {
        rc = store_write(p->job->data->store, batch, true, e);
    }
    if (rc == 0) {
        publisher_committed(publisher);
    }
    return rc;
}
