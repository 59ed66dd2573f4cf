#include "runtime/run/script_run.h"

#include <stdlib.h>

#include "base/memory.h"
#include "job/past/past.h"
#include "job/past/repaired.h"
#include "job/start/letter_files.h"
#include "job/start/lock_file.h"
#include "job/start/script_link.h"
#include "job/start/start.h"
#include "job/start/working_folder.h"

static struct clock clock_of(const struct job *job)
{
    return job_has_virtual_clock(job) ? clock_virtual(0) : clock_machine;
}

void script_run_note(const struct script_run *s, bool is_start)
{
    int lock = s->job.data->lock;
    if (lock < 0 || s->job.data->in_memory) { /* a reload only tries the script */
        return;
    }
    OWNED char *script = script_link_path(s->job.options.source);
    OWNED char *folder = working_folder_named();
    lock_file_note(lock, "job", s->job.graph->name);
    lock_file_note(lock, "script", script);
    lock_file_note(lock, "folder", folder);
    if (is_start) {
        lock_file_note(lock, "started", script);
        lock_file_note(lock, "credentials", getenv("CREDENTIALS_DIRECTORY"));
    }
}

static int open_driver(struct script_run *s, const struct driver_callbacks *callbacks,
                       struct error *e)
{
    struct clock clock = clock_of(&s->job);
    int rc = driver_prepare(&s->driver, &s->job, &clock, callbacks, e);
    rc = rc == 0 ? driver_take_over(&s->driver, NULL, e) : rc;
    if (rc == 0) {
        script_run_note(s, true);
        events_open(&s->events, &s->job);
    }
    return rc;
}

int script_run_open(struct script_run *s, struct data_folder *data,
                    const struct job_options *options, const struct driver_callbacks *callbacks,
                    struct error *e)
{
    int rc = job_open(&s->job, data, options, e);
    return rc == 0 ? open_driver(s, callbacks, e) : rc;
}

/* A past that does not fit the store is removed. So the past is opened only when the start is
 * accepted: the store may be the wrong one. */
int script_run_open_with_past(struct script_run *s, struct data_folder *data,
                              const struct job_options *options,
                              const struct driver_callbacks *callbacks, struct error *e)
{
    int rc = repaired_finish(data, NULL, e);
    rc = rc == 0 ? letter_files_settle(data, e) : rc;
    rc = rc == 0 ? job_open(&s->job, data, options, e) : rc;
    data->past = rc == 0 ? past_open(data, 0) : NULL;
    return rc == 0 ? open_driver(s, callbacks, e) : rc;
}

int script_run_prepare(struct script_run *s, const struct driver_callbacks *callbacks,
                       struct error *e)
{
    struct clock clock = clock_of(&s->job);
    int rc = driver_prepare(&s->driver, &s->job, &clock, callbacks, e);
    if (rc != 0) {
        return rc;
    }
    events_open(&s->events, &s->job);
    return events_prepare(&s->events, e);
}

int script_run_take_over(struct script_run *s, struct script_run *before, struct error *e)
{
    int rc = job_take_over(&s->job, &before->job, e);
    return rc == 0 ? driver_take_over(&s->driver, &before->driver, e) : rc;
}

int script_run_resume(struct script_run *s, struct script_run *other, struct error *e)
{
    s->driver.commit.delta.store = s->job.data->store; /* the store may have been reopened */
    return job_resume(&s->job, &other->job, e);
}

int script_run_restart(struct script_run *s, struct error *e)
{
    struct job_options options = s->job.options;
    struct driver_callbacks callbacks = s->driver.callbacks;
    struct data_folder *data = s->job.data;
    script_run_close(s);
    *s = (struct script_run){0};
    int rc = data_folder_reopen(data, e);
    return rc == 0 ? script_run_open(s, data, &options, &callbacks, e) : rc;
}

void script_run_close(struct script_run *s)
{
    driver_close(&s->driver);
    events_close(&s->events);
    stats_deinit(&s->stats);
    job_close(&s->job);
    if (s->closed != NULL) {
        s->closed(s->owner);
    }
}

void script_run_destroy(void *script_run)
{
    if (script_run != NULL) {
        script_run_close(script_run);
        memory_free(script_run);
    }
}
