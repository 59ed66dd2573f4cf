#include "change/reload/withdrawal.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "change/reload/reload.h"

#define REASON_BYTES_MAX 700

/* Return the arguments that name this job in a command. @owns the caller */
static char *job_words(const struct runner *r)
{
    const char *name = r->now->job.graph->name;
    OWNED char *usual = text_path(".tidemill", name);
    if (text_same_path(usual, r->data.path)) {
        return text_shell_word(name);
    }
    OWNED char *path = text_shell_word(r->data.path);
    return text_format("--data %s", path);
}

static void report(struct runner *r, uint64_t epoch)
{
    struct trouble_notes *notes = &r->notes;
    struct error cause = notes->withdrawal;
    OWNED char *job = job_words(r);
    OWNED char *repair =
        r->now->job.graph->options.keep_ms > 0
            ? text_format("To repair what the withdrawn one did from batch %" PRIu64
                          " on: tidemill undo --repair %s",
                          r->withdrawing->since, job)
            : text_format("What the withdrawn one did from batch %" PRIu64
                          " on cannot be repaired, because the job keeps no past (option keep)",
                          r->withdrawing->since);
    error_set(&notes->withdrawal, cause.code,
              "the previous script runs again from batch %" PRIu64 " on. %s", epoch, repair);
    log_warn("%s", notes->withdrawal.message);
    error_prefix(&notes->withdrawal, "%.*s\n", REASON_BYTES_MAX, cause.message);
    notes->withdrawn_reloads++;
    notes->withdrawn_us = clock_elapsed_us();
}

static void give_up(struct runner *r, const struct error *why)
{
    struct error *fault = &r->now->driver.fault;
    struct error cause = *fault;
    error_set(fault, cause.code, "%s\nThe job cannot go back to the previous script: %.*s",
              cause.message, REASON_BYTES_MAX, why->message);
    fallback_destroy(r->fallbacks);
    r->fallbacks = NULL;
}

static void on_ended(void *context, uint64_t epoch, const struct error *e)
{
    struct runner *r = context;
    if (e == NULL) {
        report(r, epoch);
    } else if (ending_has_fault(&r->ending) && !runner_is_ending(r)) {
        give_up(r, e);
    }
    fallback_destroy(r->withdrawing);
    r->withdrawing = NULL;
}

/*
 * Copy the first sentence of the script's fault into `e`, and add the main reason of the failed
 * records. The rest of the fault says how to start the job again.
 */
static void describe(const struct script_run *s, struct error *e)
{
    const struct error *fault = &s->driver.fault;
    const char *advice = strstr(fault->message, ". ");
    size_t size = advice == NULL ? strlen(fault->message) : (size_t)(advice - fault->message);
    error_set(e, fault->code, "%.*s", (int)size, fault->message);
    rejects_add_main(&s->driver.commit.rejects, e);
}

/*
 * Ask the cluster to withdraw the script. The fault keeps its own advice, unless the cluster has
 * something to add.
 */
static bool begin_in_cluster(struct runner *r)
{
    struct error fault;
    describe(r->now, &fault);
    bool goes_on = agreement_withdraw(r->agreement, &r->now->job, &fault);
    if (!goes_on && vote_is_on_probation(agreement_current(r->agreement))) {
        r->now->driver.fault = fault;
    }
    return goes_on;
}

void withdrawal_report_of_cluster(struct runner *r, const struct vote_script *withdrawn,
                                  uint64_t epoch)
{
    struct trouble_notes *notes = &r->notes;
    error_set(&notes->withdrawal, MILL_EFAILED,
              "the previous script runs again from batch %" PRIu64
              " on. What the withdrawn one has committed stays%s",
              epoch, withdrawn->is_undrained ? AGREEMENT_UNDRAINED : "");
    log_warn("%s", notes->withdrawal.message);
    error_prefix(&notes->withdrawal, "the script is withdrawn: %.*s\n", REASON_BYTES_MAX,
                 withdrawn->fault);
    notes->withdrawn_reloads++;
    notes->withdrawn_us = clock_elapsed_us();
}

bool withdrawal_begin(struct runner *r)
{
    if (r->agreement != NULL) {
        return begin_in_cluster(r);
    }
    if (r->withdrawing != NULL) {
        return true;
    }
    struct fallback *f = r->withdrawing = fallback_pop(&r->fallbacks);
    if (f == NULL) {
        return false;
    }
    r->notes.withdrawn_us = 0;
    describe(r->now, &r->notes.withdrawal);
    error_prefix(&r->notes.withdrawal, "%s is withdrawn: ", r->now->job.options.source->path);
    log_error("%s", r->notes.withdrawal.message);
    reload_begin_fallback(r, f, &(struct reload_watcher){r, reload_log_line, NULL, on_ended, NULL});
    return true;
}
