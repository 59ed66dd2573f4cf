#include "change/fork/repair/held_job.h"

#include <errno.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "change/reload/repair/script.h"
#include "change/reload/repair/stopped.h"
#include "change/reload/repair/unsent.h"
#include "job/past/past.h"
#include "job/past/repaired.h"
#include "job/start/data_open.h"
#include "pipeline/data/pack.h"
#include "runtime/control/frame.h"

#define START_WAIT_US 3000000 /* for a job that has the data directory, and does not listen */
#define TRY_EVERY_US  50000

int held_job_check(const struct held_job *j, struct error *e)
{
    const struct comparison_watcher *w = &j->options.watcher;
    struct comparison_progress none = {COMPARING_ROWS, 0, 0};
    return w->progress == NULL ? 0 : w->progress(w->context, &none, e);
}

static bool is_over(void *j)
{
    struct error e;
    return held_job_check(j, &e) != 0;
}

static void on_waiting(void *context)
{
    struct held_job *j = context;
    if (is_over(j)) {
        shutdown(j->client.fd, SHUT_RDWR);
    }
}

/*
 * Send a request, and read its answer as a number.
 * @param is_final  the watcher cannot end the wait
 */
static int ask(struct held_job *j, struct buffer *request, bool is_final, uint64_t *number,
               struct error *e)
{
    struct control_watcher watcher = {.waits = is_final ? NULL : on_waiting, .context = j};
    struct slice answer;
    int rc = control_client_ask(&j->client, request, &watcher, &answer, e);
    if (rc == 0) {
        *number = pack_read_uint64(answer);
    }
    return rc != 0 && !is_final && is_over(j) ? held_job_check(j, e) : rc;
}

static void add_choices(const struct held_job *j, struct buffer *map)
{
    pack_flag(map, "stored", true);
    pack_copy(map, "choices", j->options.choices);
}

static int prepare_running(struct held_job *j, struct error *e)
{
    OWNED_BUFFER request = {.max = LIMIT_CONTROL_REQUEST_BYTES};
    uint64_t none = 0;
    control_request_begin(&request, "repair", 4);
    pack_text(&request, "step", "prepare");
    pack_text(&request, "file", j->options.script);
    add_choices(j, &request);
    return ask(j, &request, false, &none, e);
}

static int prepare_stopped(struct held_job *j, struct error *e)
{
    const struct held_job_options *o = &j->options;
    if (chdir(o->working_folder) != 0) {
        return error_set_system(e, errno, "cannot go to the job's working folder %s",
                                o->working_folder);
    }
    OWNED_BUFFER request = {.max = LIMIT_CONTROL_REQUEST_BYTES};
    pack_map(&request, 2);
    add_choices(j, &request);
    j->script.modules = o->modules;
    int rc = repaired_finish(&j->data, NULL, e);
    return rc == 0
               ? repair_script_load(&j->candidate, o->script, buffer_slice(&request), &j->script, e)
               : rc;
}

int held_job_open(struct held_job *j, const struct held_job_options *options, struct error *e)
{
    *j = (struct held_job){.options = *options};
    for (int64_t end_us = clock_elapsed_us() + START_WAIT_US;; usleep(TRY_EVERY_US)) {
        int rc = control_client_open(&j->client, options->data, e);
        j->is_running = rc != MILL_ENOENT;
        if (j->is_running) {
            return rc == 0 ? prepare_running(j, e) : rc;
        }
        control_client_close(&j->client);
        rc = data_folder_open_existing(&j->data, options->data, e);
        j->has_folder = rc == 0;
        if (rc != MILL_EREFUSED || clock_elapsed_us() >= end_us) {
            return rc == 0 ? prepare_stopped(j, e) : rc;
        }
    }
}

void held_job_close(struct held_job *j)
{
    if (j->is_running) {
        control_client_close(&j->client);
    }
    candidate_close(&j->candidate);
    if (j->has_folder) {
        data_folder_close(&j->data);
    }
    *j = (struct held_job){.is_running = false};
}

int held_job_hold(struct held_job *j, const char *folder, uint64_t first, uint64_t *index,
                  struct error *e)
{
    if (!j->is_running) {
        /* recovers a last batch that a kill has hidden */
        struct past *past = past_open(&j->data, 0);
        *index = past_flush(past);
        past_close(past);
        return unsent_list(&j->data, folder, first, UINT64_MAX, e);
    }
    OWNED_BUFFER request = {.max = LIMIT_CONTROL_REQUEST_BYTES};
    control_request_begin(&request, "repair", 3);
    pack_text(&request, "step", "hold");
    pack_text(&request, "folder", folder);
    pack_number(&request, "first", (double)first);
    return ask(j, &request, false, index, e);
}

static int take_running(struct held_job *j, const struct takeover_plan *plan, uint64_t *batch,
                        struct error *e)
{
    OWNED_BUFFER bytes = {.max = LIMIT_CONTROL_REQUEST_BYTES};
    OWNED_BUFFER request = {.max = LIMIT_CONTROL_REQUEST_BYTES};
    takeover_plan_encode(plan, &bytes);
    control_request_begin(&request, "repair", 3);
    pack_text(&request, "step", "take");
    pack_text(&request, "folder", plan->folder);
    pack_slice(&request, "plan", buffer_slice(&bytes));
    int rc = ask(j, &request, true, batch, e);
    return rc != MILL_ESTOPPED && rc != MILL_ENOENT && rc != MILL_EDEADLINE
               ? rc
               : error_set(e, MILL_EFAILED,
                           "the job has ended, or does not answer. The repair takes effect whole "
                           "or not at all; `tidemill history` shows which");
}

int held_job_take(struct held_job *j, const struct takeover_plan *plan, uint64_t *batch,
                  struct error *e)
{
    sigset_t signals;
    sigset_t before;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGHUP);
    pthread_sigmask(SIG_BLOCK, &signals, &before);
    int rc = j->is_running ? take_running(j, plan, batch, e)
                           : stopped_take_over(&j->data, &j->script, plan, e);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (rc == 0 && !j->is_running) {
        *batch = j->data.last.number;
        stopped_publish(&j->data, &j->script, is_over, j);
    }
    return rc;
}
