#include "change/reload/repair/stopped.h"

#include <inttypes.h>

#include "base/log.h"
#include "job/past/repaired.h"
#include "job/start/compare.h"
#include "job/start/outputs.h"
#include "job/start/start.h"
#include "job/start/store_swap.h"

int stopped_take_over(struct data_folder *d, const struct job_options *options,
                      const struct takeover_plan *plan, struct error *e)
{
    uint64_t number = 0;
    struct error other;
    struct job job;
    job_init(&job, d, options);
    int rc = store_swap_take(d, plan->folder, e);
    rc = rc == 0 ? takeover_begin(&job, plan, &number, e) : rc;
    rc = rc == 0 ? takeover_commit(&job, plan, number, e) : rc;
    job_close(&job);
    if (rc != 0 && !error_is_fatal(rc)) {
        (void)store_swap_cancel(d, &other); /* if this fails, the next start cancels */
    } else if (rc == 0 && repaired_finish(d, NULL, &other) != 0) {
        log_warn("the next start finishes the repair: %s", other.message);
    }
    return rc;
}

/* --- publishing --- */

/*
 * Refuse rows for standard output, so that they wait: their reader reads the job's output, not the
 * command's.
 */
static int keep_for_the_job(void *context, const void *bytes, size_t size, struct error *e)
{
    (void)context;
    (void)bytes;
    (void)size;
    return error_set(e, MILL_EPIPE, "the job does not run");
}

/*
 * Let each lane publish once. A lane that fails is not tried again.
 * @return 1: something was tried; 0: nothing is left to try; or the store's error
 */
static int publish_some(struct publisher *p, struct error *e)
{
    int rc = 0;
    bool needs_commit = false;
    for (uint32_t i = 0; i < p->lane_count && rc == 0; i++) {
        rc = publisher_fill(p, p->lanes[i], e);
        needs_commit = needs_commit || lane_needs_commit(p->lanes[i]);
    }
    rc = rc == 0 && needs_commit ? publisher_write_marks(p, p->env->store, e) : rc;
    for (uint32_t thread = 0; thread < p->thread_count && rc >= 0; thread++) {
        struct lane *lane = NULL;
        struct error why;
        if (thread != PUBLISHER_FUNCTION_THREAD && publisher_work(p, thread, true, &lane, &why)) {
            rc = 1;
        }
    }
    return rc;
}

static void say_waiting(struct publisher *p)
{
    for (uint32_t i = 0; i < p->lane_count; i++) {
        struct output_backlog b;
        publisher_backlog(p, i, &b);
        if (b.rows > 0) {
            log_warn("%s: %" PRIu64 " %s for the job's next start%s%s", b.label, b.rows,
                     b.rows == 1 ? "row waits" : "rows wait", b.is_down ? ": " : "", b.reason);
        }
    }
}

void stopped_publish(struct data_folder *d, const struct job_options *options,
                     bool (*is_over)(void *context), void *context)
{
    struct error e;
    struct job job;
    job_init(&job, d, options);
    job.options.write_stdout = keep_for_the_job;
    int rc = compare_with_store(&job, &e);
    rc = rc == 0 ? outputs_find_env(&job, &e) : rc;
    rc = rc == 0 ? outputs_open(&job, &e) : rc;
    while (rc == 0 && !is_over(context) && (rc = publish_some(&job.publisher, &e)) == 1) {
        rc = 0;
    }
    if (rc == 0) {
        publisher_note_sent(&job.publisher);
        rc = publisher_write_marks(&job.publisher, job.env.store, &e);
        say_waiting(&job.publisher);
    }
    if (rc != 0) {
        log_warn("the corrections wait for the job's next start: %s", e.message);
    }
    job_close(&job);
}
