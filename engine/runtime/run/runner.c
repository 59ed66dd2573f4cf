/* Decides what follows an epoch: the next epoch, a wait, another script, or the job's end. */
#include "runtime/run/runner.h"

#include "base/log.h"
#include "runtime/run/output_figures.h"
#include "runtime/run/publishing_failure.h"
#include "runtime/run/rejects_print.h"
#include "runtime/run/runner_internal.h"

void runner_fail_job(void *context, const struct error *e)
{
    struct runner *r = context;
    if (error_is_fatal(e->code)) {
        ending_exit(e);
    }
    driver_drop(&r->now->driver);
    if (r->ending.end == RUNNER_RUNS) {
        struct error cause = *e;
        publishing_failure_check_folder(&r->data, &cause);
        ending_fail(&r->ending, &cause);
    }
}

void runner_fail_script(void *context, const struct error *e)
{
    struct runner *r = context;
    bool is_known = !driver_is_commit_unknown(&r->now->driver);
    if (handover_is_on_probation(&r->handover) && is_known && !error_is_fatal(e->code)) {
        driver_drop(&r->now->driver);
        handover_fail(&r->handover, e);
        loop_notify(&r->loop);
    } else {
        runner_fail_job(r, e);
    }
}

/* --- a script that fails soon after a reload --- */

static bool may_withdraw(const struct runner *r)
{
    return r->options.withdraw != NULL &&
           (r->fallbacks != NULL || r->withdrawing != NULL || r->cluster != NULL) &&
           !runner_is_ending(r) && !handover_is_on_probation(&r->handover);
}

bool runner_withdraw(struct runner *r)
{
    if (!may_withdraw(r) || !r->options.withdraw(r)) {
        return false;
    }
    r->waits_to_begin = true;
    driver_hold_sources(&r->now->driver);
    loop_notify(&r->loop);
    return true;
}

void runner_fail_epoch(void *context, const struct error *e)
{
    struct runner *r = context;
    struct driver *d = &r->now->driver;
    bool is_of_disk = error_is_fatal(e->code) || e->code == MILL_EIO || e->code == MILL_ENOSPC ||
                      e->code == MILL_ECORRUPT || driver_is_commit_unknown(d);
    if (is_of_disk || !may_withdraw(r)) {
        runner_fail_script(r, e);
        return;
    }
    driver_drop(d);
    d->fault = *e;
    if (!runner_withdraw(r)) {
        runner_fail_script(r, &d->fault);
    }
}

/* --- epochs, one after the other --- */

/* Whether a manual clock must be advanced before the next epoch. A retry does not wait for that,
 * nor does an epoch after the end of the input. */
static bool awaits_advance(const struct runner *r)
{
    return r->advance != NULL && !r->is_batch_due && r->retry == NULL &&
           r->now->driver.epoch.kind != EPOCH_END_OF_INPUT;
}

static bool must_wait(struct runner *r)
{
    bool is_paused = r->is_paused && !r->is_batch_due && !agreement_is_draining(r->agreement);
    bool is_held = publishing_holds_input(&r->publishing, r->now->driver.last.number) ||
                   ((is_paused || awaits_advance(r)) && !r->ending.stop_wanted);
    return r->lacks_assignment || ending_has_fault(&r->ending) ||
           publishing_is_connecting(&r->publishing) ||
           (is_held && !handover_is_on_probation(&r->handover));
}

static void wait_to_begin(struct runner *r)
{
    r->waits_to_begin = true;
    driver_hold_sources(&r->now->driver);
    publishing_start(&r->publishing);
    if (r->ending.stop_wanted) {
        ending_limit_publishing(&r->ending);
    }
}

void runner_update_receivers(struct runner *r)
{
    receivers_update(&r->receivers, r->now->driver.last.number);
}

void runner_finish(struct runner *r, enum runner_end end)
{
    if (end == RUNNER_FINISHED) {
        receivers_judge(&r->receivers, &r->now->driver.fault);
    }
    ending_begin(&r->ending, end);
}

/* Stop filling ahead and publishing, for a handover or a repair.
 * @return false: not done yet; then an epoch may begin unless waits_to_begin is set */
static bool yield(struct runner *r)
{
    /* Both scripts would write the same files. */
    if (!ending_has_fault(&r->ending) && !driver_discard_ahead(&r->now->driver)) {
        r->waits_to_begin = true;
        return false;
    }
    enum publishing_yield state = publishing_yield(&r->publishing);
    r->waits_to_begin = state == PUBLISHING_SOON;
    if (r->waits_to_begin) {
        driver_hold_sources(&r->now->driver);
    }
    if (state != PUBLISHING_IDLE) {
        publishing_start(&r->publishing);
    }
    return state == PUBLISHING_IDLE;
}

/* @return whether an epoch may begin */
static bool hold(struct runner *r)
{
    if (yield(r)) {
        r->waits_to_begin = true;
        driver_hold_sources(&r->now->driver);
        r->repair->quiet(r->repair);
    }
    return !r->waits_to_begin;
}

bool runner_is_awaited(const struct runner *r)
{
    return r->handover.next != NULL || runner_is_held(r);
}

/* Let the next script take over, when nothing is being published. @return whether an epoch may
 * begin */
static bool handover(struct runner *r)
{
    struct error e;
    int rc = ending_has_fault(&r->ending) ? fallback_retire(&r->now->driver, &e) : 1;
    if (rc < 0) {
        runner_fail_script(r, &e);
        return false;
    }
    r->waits_to_begin = rc == 0;
    if (rc == 0 || !yield(r)) {
        return !r->waits_to_begin;
    }
    if (handover_begin(&r->handover, &e) != 0) {
        runner_fail_script(r, &e);
        return false;
    }
    publishing_resume(&r->publishing); /* in case the handover was refused */
    return true;
}

bool runner_poll_cluster(struct runner *r)
{
    struct error e;
    bool must_retire = r->cluster != NULL && ending_has_fault(&r->ending);
    int rc = must_retire ? fallback_retire(&r->now->driver, &e) : 1;
    rc = rc == 1 && r->cluster != NULL ? cluster_poll(r->cluster, &r->now->driver, &e) : rc;
    if (rc == 1 && r->cluster != NULL) {
        rc = agreement_admit(r->agreement, &r->now->driver, cluster_assignment(r->cluster), &e);
        rc = rc == 1 ? cluster_check_states(r->cluster, r->data.store, &e) : rc;
    }
    r->lacks_assignment = rc != 1;
    if (rc < 0) {
        r->waits_to_begin = false;
        runner_fail_script(r, &e);
    }
    return rc >= 0;
}

void runner_set_on_down(struct runner *r)
{
    bool gives_way = r->ending.stop_wanted || runner_is_awaited(r) ||
                     (r->cluster != NULL && cluster_must_reassign(r->cluster));
    bool is_first = handover_is_on_probation(&r->handover);
    bool can_go_back = r->cluster == NULL ? is_first : agreement_gives_up(r->agreement, is_first);
    enum stage_on_down otherwise = can_go_back ? ON_DOWN_FAILS : ON_DOWN_WAITS;
    (void)stages_set_on_down(&r->now->driver.stages, gives_way ? ON_DOWN_GIVES_WAY : otherwise);
    runner_hurry(r);
}

/* An epoch that was filled ahead continues in the loop's next turn. Otherwise it could reach its
 * commit before the loop handles a signal that arrived before the epoch began. */
static void drive_new_epoch(struct runner *r)
{
    if (r->now->driver.pool.out > 0) {
        loop_notify(&r->loop);
    } else {
        driver_on(&r->now->driver);
        runner_update_receivers(r);
    }
}

bool runner_serve_state_call(struct runner *r)
{
    struct error e;
    bool may_edit = r->ending.end == RUNNER_RUNS && !runner_is_held(r) && !runner_is_syncing(r) &&
                    !handover_is_on_probation(&r->handover);
    int rc = state_call_serve(&r->state_call, &r->now->driver, may_edit, &e);
    if (rc != 0) {
        r->waits_to_begin = false;
        runner_fail_job(r, &e);
    }
    return rc == 0;
}

/* @return whether an epoch may begin */
static bool step_retry(struct runner *r)
{
    struct error e;
    enum retry_turn turn = handover_is_on_probation(&r->handover) ? TURN_LATER : TURN_GO;
    turn = r->handover.next != NULL ? TURN_YIELD : turn;
    turn = runner_is_held(r) || r->ending.stop_wanted ? TURN_END : turn;
    int step = retry_run_step(&r->retry, &r->now->driver, turn, &e);
    bool is_over = r->options.retry != NULL && r->retry == NULL && !r->ending.stop_wanted;
    if (step < 0) {
        runner_fail_job(r, &e);
    } else if (step == RETRY_WAIT) {
        wait_to_begin(r);
    } else if (is_over && r->options.retry->is_check) {
        runner_finish(r, RUNNER_STOPPED);
    } else if (is_over) {
        r->waits_to_begin = true;
        runner_stop(r);
    }
    return step >= 0 && step != RETRY_WAIT && !is_over;
}

/* @return whether the job goes on at once */
static bool step_sync(struct runner *r)
{
    struct error e;
    struct runner_sync *s = r->options.sync;
    int turn = s == NULL ? SYNC_GO_ON : s->step(s, r, &e);
    if (turn < 0) {
        runner_fail_job(r, &e);
    } else if (turn == SYNC_WAIT) {
        wait_to_begin(r);
    } else if (turn == SYNC_END_JOB) {
        ending_begin(&r->ending, RUNNER_FINISHED);
    }
    return turn == SYNC_GO_ON;
}

void runner_begin_next_epoch(struct runner *r)
{
    struct error e;
    r->waits_to_begin = false;
    control_server_explain(r->control, runner_explain_wait);
    if (runner_is_syncing(r) && !step_sync(r)) {
        return;
    }
    rejects_print_due(&r->now->driver.commit.rejects, r->begun_us);
    output_figures_warn(r->now);
    if (!runner_serve_state_call(r) || (runner_is_awaited(r) && !step_retry(r))) {
        return;
    }
    if (r->handover.next != NULL && !r->ending.stop_wanted && !handover(r)) {
        return;
    }
    if (runner_is_held(r) && !hold(r)) {
        return;
    }
    if (!runner_poll_cluster(r) || !step_sync(r)) {
        return;
    }
    publishing_say_behind(&r->publishing, r->now->driver.last.number);
    if (must_wait(r)) {
        wait_to_begin(r);
        return;
    }
    if (!step_retry(r)) {
        return;
    }
    if (awaits_advance(r) && must_wait(r)) { /* a retry has just ended */
        wait_to_begin(r);
        return;
    }
    runner_set_on_down(r);
    int rc = driver_begin(&r->now->driver, &e);
    if (rc < 0) {
        runner_fail_epoch(r, &e);
    } else if (rc == 0) {
        runner_finish(r, RUNNER_FINISHED);
    } else {
        runner_hurry(r);
        events_started(&r->now->events, &r->now->driver.epoch);
        drive_new_epoch(r);
    }
}

void runner_go_on(struct runner *r)
{
    bool takes_over = runner_is_awaited(r) && !r->ending.stop_wanted;
    if (r->waits_to_begin && (takes_over || runner_wants_sync(r) || !must_wait(r))) {
        ending_put_off(&r->ending); /* a stop's time limit waits for the last epoch */
        runner_begin_next_epoch(r);
    } else {
        runner_hurry(r);
    }
}

void runner_after_epoch(struct runner *r)
{
    bool is_once = job_is_bounded(&r->now->job);
    if (ending_has_fault(&r->ending)) {
        if (!runner_withdraw(r)) {
            ending_begin(&r->ending, RUNNER_FAILED);
        }
    } else if (r->is_stepping) {
        uv_stop(&r->loop.uv);
    } else if (r->ending.stop_wanted && (is_once || !ending_needs_epoch(&r->ending))) {
        ending_begin(&r->ending, RUNNER_STOPPED);
    } else {
        runner_begin_next_epoch(r);
    }
}

void runner_go_back(struct runner *r)
{
    struct error e;
    if (publishing_yield(&r->publishing) != PUBLISHING_IDLE) { /* still connecting */
        return;
    }
    if (driver_is_commit_unknown(&r->now->driver)) { /* the script failed during the write */
        runner_fail_job(r, &r->handover.error);
        return;
    }
    int rc = handover_go_back(&r->handover, &e);
    if (rc < 0) {
        runner_fail_script(r, &e);
    } else if (rc > 0) {
        if (r->ending.stop_wanted) {
            driver_stop(&r->now->driver);
        }
        runner_after_epoch(r);
    }
}

/* --- requests --- */

int runner_handover(struct runner *r, struct script_run *next, handover_fn ended, void *context,
                    struct error *e)
{
    if (runner_is_ending(r)) {
        return error_set(e, MILL_EREFUSED, "the job is ending");
    }
    int rc = handover_offer(&r->handover, next, ended, context, e);
    if (rc == 0) {
        log_debug("a new script is ready, and waits for its turn");
        loop_notify(&r->loop);
    }
    return rc;
}

void runner_pause(struct runner *r, bool is_paused)
{
    r->is_paused = is_paused;
    if (r->ending.end == RUNNER_RUNS && r->ending.next == RUNNER_RUNS) {
        runner_go_on(r);
    }
}

void runner_update_hold(struct runner *r)
{
    if (runner_is_held(r)) {
        loop_notify(&r->loop);
    } else if (r->handover.next == NULL) {
        publishing_resume(&r->publishing);
        runner_pause(r, r->is_paused);
    }
}

void runner_stop(struct runner *r)
{
    if (r->ending.stop_wanted) {
        return;
    }
    r->ending.stop_wanted = r->receivers.is_stopping = true;
    trials_stop(&r->trials);
    if (r->repair != NULL && r->repair->holds) {
        publishing_resume(&r->publishing);
    }
    publishing_hurry(&r->publishing);
    if (r->cluster != NULL) { /* its last transaction may find the brokers down */
        ending_limit_publishing(&r->ending);
    }
    driver_stop(&r->now->driver);
    if (r->ending.end != RUNNER_RUNS) {
        return;
    }
    if (r->ending.next != RUNNER_RUNS) { /* only publishing is left */
        ending_begin(&r->ending, r->ending.next);
    } else if (r->waits_to_begin) {
        if (!job_is_bounded(&r->now->job) && ending_needs_epoch(&r->ending)) {
            ending_limit_publishing(&r->ending); /* one more epoch runs... */
            runner_go_on(r);                     /* ...now, if only a script waited */
        } else {
            r->waits_to_begin = false;
            ending_begin(&r->ending, RUNNER_STOPPED);
        }
    }
    runner_update_receivers(r);
}
