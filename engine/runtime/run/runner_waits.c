/* Commands that wait for the job: they need not sit out a long interval unless the results
 * depend on it, and they learn what they wait for. */
#include <string.h>

#include "pipeline/data/pack.h"
#include "runtime/run/runner.h"
#include "runtime/run/runner_internal.h"

#define WHOLE_BATCHES                                                                              \
    "; it does not end early, because a step works on whole batches, unless you stop the job"

/* A reload reads the running script from the store, which gets it with the first batch. */
static bool reload_needs_first_batch(const struct runner *r)
{
    return r->reloads != NULL && r->now->job.changes.has_graph;
}

static bool is_taking_over(const struct runner *r)
{
    return r->handover.next != NULL || runner_is_held(r);
}

static bool is_by_batch(const struct script_run *run)
{
    return run != NULL && run->job.graph->is_by_batch;
}

/* The rest of a short batch's interval may go to any of these scripts. */
static bool needs_whole_batches(const struct runner *r)
{
    return is_by_batch(r->now) || is_by_batch(r->handover.next) ||
           is_by_batch(r->handover.before) || (runner_is_held(r) && r->repair->is_by_batch);
}

void runner_hurry(struct runner *r)
{
    bool is_edit =
        r->state_call.call != NULL && pack_has(buffer_slice(&r->state_call.request), "edit");
    bool is_wanted = is_taking_over(r) || handover_is_on_probation(&r->handover) ||
                     reload_needs_first_batch(r) || is_edit || r->retry != NULL ||
                     runner_wants_sync(r) || r->now->job.changes.awaits_end ||
                     agreement_needs_epochs(r->agreement);
    driver_hurry(&r->now->driver, is_wanted && !needs_whole_batches(r));
}

/* @return NULL: the job can run batches */
static const char *find_obstacle(struct runner *r)
{
    const struct driver *d = &r->now->driver;
    if (r->data.store == NULL || d->status == DRIVER_WAITS_FOR_SPACE) {
        return "room on the job's disk";
    }
    if (stages_wait_for_server(&d->stages)) {
        return "a lookup's server, which is down";
    }
    if (r->ending.next != RUNNER_RUNS) {
        return "the outputs to take their last rows";
    }
    if (runner_is_syncing(r)) {
        return "the job to read its current rows for a sync";
    }
    if (!r->waits_to_begin) {
        return NULL;
    }
    if (publishing_is_connecting(&r->publishing)) {
        return "an output's target to answer";
    }
    if (r->lacks_assignment) {
        return "the other instances of the cluster";
    }
    return publishing_holds_input(&r->publishing, d->last.number) || r->retry != NULL
               ? "the outputs to take the rows of earlier batches"
               : NULL;
}

/* @return NULL: the answer needs a batch, or the method is not known here */
static const char *find_work(const struct runner *r, const char *method)
{
    bool is_reload = strcmp(method, "reload") == 0 || strcmp(method, "rebuild") == 0;
    if (is_reload && r->reloads == NULL) {
        return "all instances to run their first batches with the new script";
    }
    if (is_reload && r->handover.next == NULL && !r->now->job.changes.has_graph) {
        return r->cluster != NULL ? "all instances to try the new script, and to switch to it"
                                  : "the job to load the new script, and to try it";
    }
    if (strcmp(method, "repair") == 0 && !runner_is_held(r)) {
        return "the job to load the new script, and to try its outputs";
    }
    if (strcmp(method, "backup") == 0) {
        return "the job to take a snapshot of its data directory";
    }
    return strcmp(method, "retry") == 0 && r->now->driver.commit.retry.is_on
               ? "the job to process its dead letters"
               : NULL;
}

static bool needs_batches(const char *method)
{
    static const char *const methods[] = {"advance", "rebuild",    "reload", "repair",
                                          "retry",   "state_call", "stop",   "sync"};
    for (size_t i = 0; i < sizeof methods / sizeof *methods; i++) {
        if (strcmp(method, methods[i]) == 0) {
            return true;
        }
    }
    return false;
}

const char *runner_explain_wait(void *runner, const char *method)
{
    struct runner *r = runner;
    const char *what = needs_batches(method) ? find_obstacle(r) : NULL;
    if (what == NULL && needs_batches(method) && handover_is_on_probation(&r->handover)) {
        return needs_whole_batches(r) ? "the first batch of the new script to end" WHOLE_BATCHES
                                      : "the first batch of the new script to end";
    }
    what = what != NULL ? what : find_work(r, method);
    if (what != NULL || !needs_batches(method)) {
        return what;
    }
    if (is_taking_over(r) && r->publishing.pauses_functions && r->publishing.running_count > 0) {
        return "an output to finish the batch that it is writing";
    }
    bool is_past = strcmp(method, "sync") == 0 && !runner_wants_sync(r);
    if (is_past || driver_is_between_epochs(&r->now->driver)) {
        return NULL;
    }
    bool is_put_off = needs_whole_batches(r) && strcmp(method, "stop") != 0;
    return is_put_off ? "the job's current batch to end" WHOLE_BATCHES
                      : "the job's current batch to end";
}
