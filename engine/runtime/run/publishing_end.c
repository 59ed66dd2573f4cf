/* Publishes the last rows of a job that stops or has read all its input (publishing.h). */
#include <inttypes.h>

#include "base/clock.h"
#include "base/lock.h"
#include "base/log.h"
#include "runtime/run/publishing.h"
#include "runtime/run/publishing_internal.h"

void publishing_hurry(struct publishing *p)
{
    p->stop_us = clock_elapsed_us();
    p->pauses_functions = p->is_yielding = false;
    for (uint32_t i = 0; i < publishing_lane_count(p); i++) {
        struct lane *l = publishing_lane(p, i);
        if (l->course.retry_us - p->stop_us <= HANG_US && (l->remote != NULL || l->is_patient)) {
            l->course.retry_us = p->stop_us;
        }
        LOCKED(&p->job->publisher.lock);
        l->round.due_us = l->round.due_us == INT64_MAX ? INT64_MAX : 0;
    }
}

bool publishing_is_hopeless(const struct publishing *p)
{
    bool is_hopeless = p->stop_us != 0;
    for (uint32_t i = 0; i < publishing_lane_count(p) && is_hopeless; i++) {
        const struct lane *l = publishing_lane(p, i);
        struct lane_view v = publishing_view(p, l);
        bool rests_long = v.is_resting && publishing_running(p, l->thread) == NULL &&
                          l->course.retry_us - clock_elapsed_us() > HANG_US;
        is_hopeless = v.batches == 0 || l->course.is_hopeless || rests_long ||
                      publisher_awaits_other(&p->job->publisher, l);
    }
    return is_hopeless;
}

void publishing_drain(struct publishing *p)
{
    p->is_draining = true;
    publishing_start(p);
    bool was_said = p->said_waiting;
    for (uint32_t i = 0; i < publishing_lane_count(p) && !was_said; i++) {
        struct output_backlog b;
        const struct lane *l = publishing_lane(p, i);
        publisher_backlog(&p->job->publisher, i, &b);
        if (b.is_down && b.rows > 0 && (l->remote != NULL || l->is_patient)) {
            p->said_waiting = true;
            log_warn("%s: %" PRIu64 " %s for it in the data directory%s", b.label, b.rows,
                     b.rows == 1 ? "row waits" : "rows wait",
                     p->stop_us != 0 ? ""
                                     : "; all input is done, and the job ends when all rows are "
                                       "published. Ctrl-C leaves them for the next start");
        }
    }
}

void publishing_end(struct publishing *p)
{
    p->is_over = true;
    for (uint32_t i = 0; i < publishing_lane_count(p); i++) {
        struct lane *l = publishing_lane(p, i);
        struct lane_view v = publishing_view(p, l);
        struct publishing_thread *t = publishing_running(p, l->thread);
        if (l->remote != NULL && (v.batches == 0 || v.is_down || v.is_new)) {
            atomic_store(&l->is_stopped, true);
        }
        if (t != NULL) {
            atomic_store(&t->is_last, true);
        }
    }
}
