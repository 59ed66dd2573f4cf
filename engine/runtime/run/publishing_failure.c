#include "runtime/run/publishing_failure.h"

#include <inttypes.h>
#include <string.h>

#include "base/backoff.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/wait_clock.h"
#include "job/past/past.h"
#include "pipeline/output/remote.h"

#define ATTEMPTS_MAX     4 /* the first attempt, and three retries */
#define FIRST_WAIT_MS    200
#define LONG_WAIT_MS     60000
#define DOWN_WAIT_MS_MIN 50
#define DOWN_WAIT_MS_MAX 3200
#define CAUSE_BYTES_MAX  (ERROR_MESSAGE_BYTES_MAX - 512) /* leaves room for the advice */

bool publishing_failure_check_folder(const struct data_folder *d, struct error *e)
{
    if (d->in_memory || d->path == NULL || data_folder_check(d->path, NULL) != MILL_EINVAL) {
        return false;
    }
    error_set(e, error_is_fatal(e->code) ? e->code : MILL_EIO,
              "the data directory %s was removed or moved while the job ran. Put it or a backup "
              "back, and start again; without it, the job starts over and reads all input again",
              d->path);
    return true;
}

/* The failed rows block all later rows, so add advice on how to go on to the error. */
static void advise(const struct job *job, const struct lane *l, uint64_t epoch, struct error *e)
{
    bool is_about_rows = e->code == MILL_EFAILED || e->code == MILL_ECORRUPT ||
                         e->code == MILL_ENOENT || e->code == MILL_EREJECTED;
    bool is_connecting = l->remote != NULL && !l->has_connected && !l->is_removed;
    if (!is_about_rows || is_connecting || epoch == 0) {
        return;
    }
    OWNED char *name = job_output_name(job, l->failed.output);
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

static int64_t judge_function(const struct job *job, const struct lane *l, const struct error *e)
{
    if (l->failures < ATTEMPTS_MAX) {
        log_warn("batch %" PRIu64 ": %s; trying again", l->failed.epoch, e->message);
        uint32_t doublings = 2 * (l->failures - 1); /* each wait is four times as long */
        return backoff_ms(FIRST_WAIT_MS, LONG_WAIT_MS, doublings, backoff_random());
    }
    if (l->is_patient && l->failures == ATTEMPTS_MAX) {
        log_warn("%s: its rows wait in the data directory, and the job keeps trying", l->label);
    } else if (!l->is_patient && !job_is_bounded(job) && l->bytes_max > 0) {
        log_warn_once("backlog of a function",
                      "%s: with the option backlog, such as { backlog = \"1GiB\" }, the job keeps "
                      "running and trying while the function fails",
                      l->label);
    }
    return l->is_patient ? DOWN_WAIT_MS_MAX : -1;
}

bool publishing_failure_has_one_try_left(const struct lane *l, bool is_patient)
{
    return l->thread == PUBLISHER_FUNCTION_THREAD && !is_patient && !l->is_patient &&
           l->failures == ATTEMPTS_MAX - 1;
}

/* Whether the error is an answer of a web server (which keeps no mark), or a target has refused
 * every row. */
static bool may_be_repaired(const struct lane *l, const struct error *e)
{
    bool is_web = l->remote != NULL && l->remote->base.ops->remote->put_mark == NULL;
    return (is_web && l->has_connected) || (e->code == MILL_EREJECTED && l->wants_later_rows);
}

/* The log joins the lines of a message, so the line before the advice needs a full stop. */
static void log_waiting(const char *message)
{
    const char *advice = strstr(message, "\nTo give its rows up");
    size_t size = advice == NULL ? strlen(message) : (size_t)(advice - message);
    bool needs_stop = advice != NULL && size > 0 && strchr(".;", message[size - 1]) == NULL;
    log_error("%.*s%s%s. The job keeps running, and tries again in a minute or after a reload",
              (int)size, message, needs_stop ? "." : "", message + size);
}

int64_t publishing_failure_judge(const struct job *job, const struct lane *l, bool is_patient,
                                 struct error *e)
{
    bool is_refused = l->remote != NULL && l->remote->is_refused;
    if (e->code == MILL_EDOWN) { /* the output has logged this */
        return wait_clock_backoff_ms(DOWN_WAIT_MS_MIN, DOWN_WAIT_MS_MAX, l->failed.doublings);
    }
    if (error_is_fatal(e->code) || is_refused || publishing_failure_check_folder(job->data, e)) {
        return -1;
    }
    if (e->code == MILL_ENOSPC) {
        log_warn("%s; waiting for space", e->message);
        past_make_room(job->data->past, e);
        return BACKOFF_DISK_FULL_MS;
    }
    is_patient = is_patient || (!job_is_bounded(job) && may_be_repaired(l, e));
    bool is_function = e->code == MILL_EFAILED && l->remote == NULL;
    bool is_judged = is_function && (!is_patient || l->is_patient || l->failures < ATTEMPTS_MAX);
    int64_t wait_ms = is_judged ? judge_function(job, l, e) : -1;
    if (wait_ms >= 0) {
        return wait_ms;
    }
    advise(job, l, l->failed.epoch, e);
    /* Nobody reads standard output any more, or the job ends. */
    if (!is_patient || e->code == MILL_EPIPE || e->code == MILL_ESTOPPED) {
        return -1;
    }
    log_waiting(e->message);
    return LONG_WAIT_MS;
}
