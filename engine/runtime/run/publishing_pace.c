/* Decides when publishing holds up the next epoch (publishing.h), and warns the user of that. */
#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/min_max.h"
#include "runtime/run/publishing.h"
#include "runtime/run/publishing_internal.h"

/* The least time between two warnings of a full backlog: each batch may fill a small backlog. */
#define QUIET_US (60 * SECOND_US)

static bool is_connecting(const struct publishing *p, bool must_be_down)
{
    for (uint32_t i = 0; i < publishing_lane_count(p); i++) {
        const struct lane *l = publishing_lane(p, i);
        if (l->remote != NULL && !l->course.is_excused) {
            struct lane_view v = publishing_view(p, l);
            if (v.is_new && (v.is_down || !must_be_down)) {
                return true;
            }
        }
    }
    return false;
}

bool publishing_is_connecting(const struct publishing *p)
{
    return is_connecting(p, false);
}

bool publishing_cannot_connect(const struct publishing *p)
{
    return is_connecting(p, true);
}

static uint64_t epochs_behind(const struct lane *l, const struct lane_view *v, uint64_t last_epoch)
{
    return l->bytes_max > 0 || v->batches == 0 ? v->batches - v->held
                                               : last_epoch - v->first_epoch + 1;
}

/* A function that fails without the option `backlog` is about to end the job. */
static bool sets_pace(const struct publishing *p, const struct lane *l, const struct lane_view *v)
{
    bool has_own_pace = job_is_bounded(p->job) || job_has_virtual_clock(p->job);
    bool is_out = v->is_down && (l->remote != NULL || l->is_patient || p->is_patient);
    return l->bytes_max == 0 ||
           (has_own_pace && !is_out && !publishing_runs_for(p, l->thread, HANG_US) &&
            !publisher_awaits_other(&p->job->publisher, l));
}

/* The last epoch before a stop shows hidden rows, and a full backlog must not keep them hidden. */
bool publishing_holds_input(const struct publishing *p, uint64_t last_epoch)
{
    for (uint32_t i = 0; i < publishing_lane_count(p); i++) {
        const struct lane *l = publishing_lane(p, i);
        struct lane_view v = publishing_view(p, l);
        bool is_behind = epochs_behind(l, &v, last_epoch) >= LIMIT_UNPUBLISHED_EPOCHS;
        if (!l->is_removed && ((v.is_full && p->stop_us == 0 && !p->lacks_space) ||
                               (is_behind && sets_pace(p, l, &v)))) {
            return true;
        }
    }
    return false;
}

bool publishing_is_full(const struct publishing *p)
{
    bool is_full = false;
    for (uint32_t i = 0; i < publishing_lane_count(p); i++) {
        is_full = is_full || publishing_view(p, publishing_lane(p, i)).is_full;
    }
    return is_full;
}

static void say_full(struct publishing *p, uint32_t index)
{
    struct output_backlog b;
    publisher_backlog(&p->job->publisher, index, &b);
    log_warn("%s: its backlog is full, with %" PRIu64 " rows; the job is paused, and no input is "
             "taken until some are published. To go on, raise the option backlog (%" PRIu64
             " bytes), or set when_full = \"drop_oldest\"",
             b.label, b.rows, b.bytes_max);
}

/* Does not warn of a remote output that is down: the user was warned already. */
static void say_behind(struct publishing *p, struct lane *l, const struct lane_view *v,
                       uint64_t count)
{
    if (sets_pace(p, l, v)) {
        log_warn("%" PRIu64 " batches are not published yet; no input is taken until one is",
                 count);
        for (uint32_t i = 0; i < publishing_lane_count(p);
             i++) { /* they are behind for the same reason */
            publishing_lane(p, i)->course.said_behind |= publishing_lane(p, i)->thread == l->thread;
        }
    } else if (!v->is_down || l->remote == NULL) {
        log_warn("%s: %" PRIu64 " batches are not published yet; they wait in the data directory, "
                 "and the job goes on",
                 l->label, count);
    }
    l->course.said_behind = true;
}

void publishing_say_behind(struct publishing *p, uint64_t last_epoch)
{
    for (uint32_t i = 0; i < publishing_lane_count(p); i++) {
        struct lane *l = publishing_lane(p, i);
        struct lane_view v = publishing_view(p, l);
        uint64_t count = epochs_behind(l, &v, last_epoch);
        if (v.is_full && !l->course.said_full &&
            (l->course.said_full_us == 0 ||
             clock_elapsed_us() - l->course.said_full_us >= QUIET_US)) {
            l->course.said_full = true;
            l->course.said_full_us = clock_elapsed_us();
            say_full(p, i);
        }
        if (count >= LIMIT_UNPUBLISHED_EPOCHS && !l->course.said_behind && !l->is_removed) {
            say_behind(p, l, &v, count);
        }
    }
}

uint64_t publishing_behind(struct publishing *p, uint64_t last_epoch)
{
    uint64_t most = 0;
    for (uint32_t i = 0; i < publishing_lane_count(p); i++) {
        struct lane_view v = publishing_view(p, publishing_lane(p, i));
        bool has_gaps = v.batches == 0 || v.held > 0;
        most = max_u64(most, has_gaps ? v.batches : last_epoch - v.first_epoch + 1);
    }
    return most;
}
