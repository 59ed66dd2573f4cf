#include "observe/inspect/methods.h"

#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/memory.h"
#include "change/reload/reload.h"
#include "change/reload/repair/running.h"
#include "change/sync/sync_run.h"
#include "job/epoch/rejects_pack.h"
#include "observe/inspect/advance.h"
#include "observe/inspect/cluster.h"
#include "observe/inspect/profile.h"
#include "observe/inspect/question.h"
#include "observe/inspect/steps.h"
#include "observe/inspect/troubles.h"
#include "observe/inspect/whole_job.h"
#include "observe/inspect/why.h"
#include "pipeline/data/pack.h"
#include "runtime/control/backup.h"
#include "runtime/control/history.h"
#include "runtime/control/past_request.h"
#include "runtime/run/service/service.h"
#include "runtime/run/status.h"

#define ANSWER_BYTES  ((size_t)16)
#define QUESTIONS_MAX 16

/* --- answered at once --- */

/* Append the field manual_clock, if the job has such a clock. */
static void pack_manual_clock(const struct runner *r, struct buffer *answer)
{
    if (r->advance != NULL) {
        pack_number(answer, "manual_clock", (double)advance_now_ms(r->advance));
    }
}

/* Append the field stoppage: why results are not getting out, or "". */
static void pack_stoppage(struct runner *r, struct buffer *answer)
{
    OWNED_TROUBLES troubles;
    troubles_find(&troubles, r);
    OWNED char *stoppage = troubles_describe_stoppage(&troubles);
    pack_text(answer, "stoppage", stoppage == NULL ? "" : stoppage);
}

static int status(void *context, struct slice request, struct buffer *answer, struct error *e)
{
    struct runner *r = context;
    const char *held_by = status_held_by(r);
    bool with_results = pack_is_true(request, "results");
    (void)e;
    char folder[PATH_MAX];
    OWNED char *hang = service_hang();
    struct outage wait;
    bool waits = cluster_find_wait(r->cluster, &wait);
    pack_map(answer,
             7u + (held_by != NULL) + (hang != NULL) + waits + (r->advance != NULL) + with_results);
    if (with_results) {
        pack_stoppage(r, answer);
    }
    pack_manual_clock(r, answer);
    pack_text(answer, "folder", getcwd(folder, sizeof folder) == NULL ? "" : folder);
    pack_number(answer, "pid", getpid());
    pack_text(answer, "job", r->now->job.graph->name);
    pack_text(answer, "script", r->now->job.options.source->canonical);
    pack_number(answer, "epoch", (double)r->now->driver.last.number);
    pack_number(answer, "batch_time", (double)r->now->driver.last.time_ms);
    pack_number(answer, "records", (double)r->now->driver.total_records);
    if (held_by != NULL) {
        pack_text(answer, "paused", held_by);
    }
    if (waits) {
        pack_text(answer, "waits", wait.reason);
    }
    if (hang != NULL) {
        pack_text(answer, "hangs", hang);
    }
    return 0;
}

static int history(void *context, struct slice request, struct buffer *answer, struct error *e)
{
    const struct runner *r = context;
    return history_answer(&r->data, request, answer, e);
}

static int past(void *context, struct slice request, struct buffer *answer, struct error *e)
{
    const struct runner *r = context;
    return past_request_answer(&r->data, request, answer, e);
}

static int stats(void *context, struct slice request, struct buffer *answer, struct error *e)
{
    struct runner *r = context;
    (void)request;
    (void)e;
    OWNED_TROUBLES troubles;
    troubles_find(&troubles, r);
    size_t begin = answer->size;
    stats_pack(&r->now->stats, &r->now->driver, answer);
    pack_manual_clock(r, answer);
    if (r->cluster != NULL) {
        pack_text(answer, "instance", r->now->job.options.share->instance);
    }
    troubles_pack_stats(&troubles, answer);
    pack_map_from(answer, begin);
    return 0;
}

/*
 * Return whether `errors` can leave out a trouble about records kept on disk, because its other
 * entries count at least as many records.
 */
static bool is_told(const struct troubles *all, const struct trouble *one)
{
    const struct reasons *reasons = &all->runner->now->driver.commit.rejects.run;
    uint64_t count = 0;
    bool counts_letters =
        one->kind == TROUBLE_DEAD_LETTERS && all->runner->notes.retried_letters == 0;
    for (uint32_t i = 0; i < reasons->count && counts_letters; i++) {
        count += reasons->items[i].kind == REASON_DEAD_LETTER ? reasons->items[i].count : 0;
    }
    for (uint32_t i = 0; i < all->count && one->kind == TROUBLE_REFUSED_KEPT; i++) {
        const struct trouble *other = &all->items[i];
        bool is_there =
            other->kind == TROUBLE_ROWS_REFUSED && text_same_path(other->kept_in, one->kept_in);
        count += is_there ? other->count : 0;
    }
    return count > 0 && one->count <= count;
}

static int errors(void *context, struct slice request, struct buffer *answer, struct error *e)
{
    struct runner *r = context;
    const struct reasons *reasons = &r->now->driver.commit.rejects.run;
    (void)request;
    (void)e;
    OWNED_TROUBLES troubles;
    troubles_find_with_past(&troubles, r);
    uint32_t more = 0;
    for (uint32_t i = 0; i < troubles.count; i++) {
        more += !is_told(&troubles, &troubles.items[i]);
    }
    rejects_pack_within(&r->now->job, reasons, LIMIT_LINE_COUNT_BYTES, more, answer);
    for (uint32_t i = 0; i < troubles.count; i++) {
        if (!is_told(&troubles, &troubles.items[i])) {
            trouble_pack(&troubles.items[i], answer);
        }
    }
    return 0;
}

/* Pause or resume the job. `answer` gets whether that changed anything. @return 0 */
static int set_paused(struct runner *r, bool is_paused, struct buffer *answer)
{
    pack_boolean(answer, r->is_paused != is_paused);
    runner_pause(r, is_paused);
    return 0;
}

static int pause_job(void *context, struct slice request, struct buffer *answer, struct error *e)
{
    (void)request;
    (void)e;
    return set_paused(context, true, answer);
}

static int resume(void *context, struct slice request, struct buffer *answer, struct error *e)
{
    (void)request;
    (void)e;
    return set_paused(context, false, answer);
}

static int why(void *context, struct slice request, struct buffer *answer, struct error *e)
{
    (void)request;
    (void)e;
    inspect_why(context, answer);
    return 0;
}

/* --- answered later --- */

/* The call stays open until the runner closes. */
static void stop(void *context, struct control_call *call, struct slice request)
{
    (void)request;
    control_progress(call, "the last batch ends");
    runner_stop(context);
}

static void say(void *context, const char *text)
{
    control_progress(context, text);
}

static void answer_reload(void *context, uint64_t epoch, const struct error *e)
{
    OWNED_BUFFER answer = {.max = ANSWER_BYTES};
    pack_uint64(&answer, epoch);
    control_answer(context, &answer, e);
}

static void answer_plan(void *context, struct slice plan)
{
    OWNED_BUFFER answer = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    pack_string(&answer, plan.data, plan.size);
    control_answer(context, &answer, NULL);
}

static void reload(void *context, struct control_call *call, struct slice request)
{
    struct reload_watcher watcher = {call, say, NULL, answer_reload, answer_plan};
    reload_begin(context, request, &watcher);
}

static void backup(void *context, struct control_call *call, struct slice request)
{
    struct runner *r = context;
    struct error e;
    (void)request;
    if (r->backup != NULL) {
        error_set(&e, MILL_EREFUSED, "another backup of this job is being made");
        control_answer(call, NULL, &e);
    } else if (driver_is_in_background(&r->now->driver)) {
        r->backup = call; /* until the epoch is committed */
    } else {
        backup_serve(&r->data, call);
    }
}

static void state_call(void *context, struct control_call *call, struct slice request)
{
    struct runner *r = context;
    state_call_begin(&r->state_call, &r->now->driver, call, request);
    loop_notify(&r->loop);
}

static void answer_inspection(void *context, const struct buffer *answer, const struct error *e)
{
    control_answer(context, answer, e);
}

static bool has_left(void *call)
{
    return control_call_has_left(call);
}

static int check_retry(const struct runner *r, struct error *e)
{
    const char *why = NULL;
    if (r->retry != NULL) {
        why = "another retry of this job is under way";
    } else if (r->is_paused) {
        why = "the job is paused, and a retry is a batch; `tidemill resume` lets it go on";
    } else if (runner_is_ending(r) || job_is_bounded(&r->now->job)) {
        why = "the job is ending, or runs with --once; try again when it has stopped";
    } else if (r->repair != NULL) {
        why = "the job is being repaired; try again afterwards";
    }
    return why == NULL ? retry_run_check_alone(r->now->job.graph, e)
                       : error_set(e, MILL_EREFUSED, "%s", why);
}

static void retry(void *context, struct control_call *call, struct slice request)
{
    struct runner *r = context;
    struct error e;
    if (check_retry(r, &e) != 0) {
        control_answer(call, NULL, &e);
        return;
    }
    r->retry = retry_run_create(&(struct retry_client){
        .is_check = pack_is_true(request, "check"),
        .context = call,
        .progress = say,
        .has_left = has_left,
        .ended = answer_inspection,
        .fed = &r->notes.retried_letters,
        .failed = &r->notes.retried_failures,
        .kept = &r->notes.dead_letters,
    });
    control_progress(call, "0 0"); /* the running batch may take long */
    runner_go_on(r);               /* a manual clock may stand */
}

static void steps(void *context, struct control_call *call, struct slice request)
{
    inspect_steps_begin(context, request, answer_inspection, call);
}

static void cluster(void *context, struct control_call *call, struct slice request)
{
    (void)request;
    inspect_cluster_begin(context, answer_inspection, call);
}

const struct control_method inspect_methods[] = {
    {"advance", NULL, advance_begin},
    {"backup", NULL, backup},
    {"cluster", NULL, cluster},
    {"errors", errors, NULL},
    {"history", history, NULL},
    {"overview", NULL, whole_job_overview},
    {"past", past, NULL},
    {"pause", pause_job, NULL},
    {"profile", inspect_profile, NULL},
    {"reload", NULL, reload},
    {"rebuild", NULL, reload}, /* an earlier version would ignore the name in a request */
    {"repair", NULL, running_repair},
    {"resume", resume, NULL},
    {"retry", NULL, retry},
    {"sync", NULL, sync_run_ask},
    {"state", NULL, whole_job_state},
    {"state_call", NULL, state_call},
    {"stats", stats, NULL},
    {"status", status, NULL},
    {"steps", NULL, steps},
    {"stop", NULL, stop},
    {"why", why, NULL},
    {NULL, NULL, NULL},
};

const struct control_method *inspect_methods_with_rooms(void)
{
    static struct control_method
        all[QUESTIONS_MAX + sizeof inspect_methods / sizeof *inspect_methods];
    if (all[0].name == NULL) {
        uint32_t count = question_count();
        check(count <= QUESTIONS_MAX);
        for (uint32_t i = 0; i < count; i++) {
            all[i] = (struct control_method){question_kinds[i]->name, NULL, whole_job_question};
        }
        memcpy(all + count, inspect_methods, sizeof inspect_methods);
    }
    return all;
}
