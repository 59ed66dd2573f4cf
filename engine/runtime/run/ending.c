#include "runtime/run/ending.h"

#include <unistd.h>

#include "base/log.h"
#include "pipeline/source/source_report.h"
#include "runtime/run/log_queue.h"
#include "runtime/run/rejects_print.h"

#define STOP_WAIT_MS   5000
#define STOP_WAITS_MAX 12

void ending_exit(const struct error *e)
{
    log_error("%s; exiting at once, because the state on disk is unknown. Start again to "
              "continue from the last committed batch",
              e->message);
    log_queue_hurry();
    log_queue_end();
    _exit(1);
}

void ending_init(struct ending *x)
{
    uv_timer_init(x->loop, &x->timer);
    x->timer.data = x;
}

static void finish(struct ending *x, enum runner_end end)
{
    x->end = end;
    publishing_end(x->publishing);
    uv_stop(x->loop);
}

void ending_fail(struct ending *x, const struct error *e)
{
    x->error = *e;
    finish(x, RUNNER_FAILED);
}

bool ending_has_fault(const struct ending *x)
{
    return (*x->now)->driver.fault.code != 0;
}

bool ending_needs_epoch(const struct ending *x)
{
    const struct script_run *s = *x->now;
    return job_has_hidden_rows(&s->job) ||
           (job_has_manual_clock(&s->job) && s->driver.last.unstored > 0);
}

static void end_with_fault(struct ending *x, enum runner_end otherwise)
{
    if (ending_has_fault(x)) {
        x->error = (*x->now)->driver.fault;
    }
    finish(x, ending_has_fault(x) ? RUNNER_FAILED : otherwise);
}

/* Returns the label of an output that is converting spools to files, and is not down; or NULL. */
static const char *find_converting(struct publisher *p)
{
    for (uint32_t i = 0; i < p->output_count; i++) {
        const struct output *o = p->outputs[i];
        struct output_backlog b;
        publisher_backlog(p, i, &b);
        if (o->form != NULL && !o->ops->manifests[0]->is_shown_only && b.batches > 0 &&
            !b.is_down) {
            return b.label;
        }
    }
    return NULL;
}

static void on_timer(uv_timer_t *timer)
{
    struct ending *x = timer->data;
    const char *label = find_converting(&(*x->now)->job.publisher);
    if (label != NULL && x->end == RUNNER_RUNS && ++x->wait_count < STOP_WAITS_MAX) {
        log_warn_once("a stop waits for files",
                      "%s: its files are still being written, so the job stops within a minute",
                      label);
        ending_limit_publishing(x);
        return;
    }
    publisher_stop(&(*x->now)->job.publisher);
    if (x->end == RUNNER_RUNS) { /* the rest goes out at the next start */
        end_with_fault(x, RUNNER_STOPPED);
    }
}

void ending_limit_publishing(struct ending *x)
{
    if (!uv_is_active((uv_handle_t *)&x->timer)) {
        uv_timer_start(&x->timer, on_timer, STOP_WAIT_MS, 0);
    }
}

void ending_put_off(struct ending *x)
{
    uv_timer_stop(&x->timer);
}

void ending_begin(struct ending *x, enum runner_end end)
{
    struct job *job = &(*x->now)->job;
    if (!job->publisher_open || publisher_waiting(&job->publisher) == 0) {
        end_with_fault(x, end);
        return;
    }
    x->next = end;
    publishing_drain(x->publishing);
    if (publishing_is_hopeless(x->publishing)) {
        end_with_fault(x, RUNNER_STOPPED);
    } else if (x->stop_wanted) {
        ending_limit_publishing(x);
    }
}

/* --- after the loop has stopped --- */

/* Stores the marks of what was published since the last commit. */
static int save_marks(struct ending *x, struct error *e)
{
    struct script_run *s = *x->now;
    if (!s->job.publisher_open) {
        return 0;
    }
    int rc = commit_ask(&s->driver.commit, s->driver.epoch.number, e);
    return rc == 0 ? publishing_sync(x->publishing, e) : rc;
}

int ending_finish(struct ending *x, struct error *e)
{
    static const char *const reasons[] = {"", "finished", "stopped", "failed"};
    struct script_run *s = *x->now;
    struct commit *c = &s->driver.commit;
    bool has_failed = x->end == RUNNER_FAILED;
    rejects_print_rest(&c->rejects);
    if (c->result != COMMIT_UNKNOWN) {
        rejects_forget(&c->rejects);
    }
    bool is_refused =
        x->end == RUNNER_FINISHED && job_is_bounded(&s->job) &&
        sources_check_read(s->job.sources, s->job.graph->source_count, &x->error) != 0;
    x->end = is_refused ? RUNNER_FAILED : x->end;
    events_ended(&s->events, &s->driver.last, reasons[x->end],
                 x->end == RUNNER_FAILED ? &x->error : NULL);
    int rc = !has_failed || ending_has_fault(x) ? save_marks(x, e) : 0;
    if (has_failed) {
        struct error ignored; /* one output's failure must not make others repeat their rows */
        if (x->publishing->has_failed && s->job.publisher.done_count > 0) {
            (void)save_marks(x, &ignored);
        }
    }
    if (has_failed || (is_refused && rc == 0)) {
        *e = x->error;
        return e->code;
    }
    return rc;
}
