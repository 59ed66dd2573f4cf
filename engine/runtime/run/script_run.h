/*
 * A script at work: its open job, its epochs, and the functions of job:on. A runner opens one
 * script_run. Another script may take over later:
 *
 *     load ─► prepare ─► take_over ─► its first epoch ─► the previous script is closed,
 *                                                     └─► or goes on, if the new one failed: resume
 *
 * Owner: the coordinator.
 */
#pragma once

#include "job/epoch/driver.h"
#include "job/start/job.h"
#include "runtime/run/events.h"
#include "runtime/run/stats.h"

struct script_run {
    struct job job;
    struct driver driver;
    struct events events;
    struct stats stats;
    /** Called last, for the owner of the script; or NULL. */
    void (*closed)(void *owner);
    void *owner;
};

/** Open the job and its epochs.
 *  @param options  copied; what it points to is borrowed until script_run_close
 *  @return 0, or why it cannot run. script_run_close is needed in any case */
int script_run_open(struct script_run *s, struct data_folder *data,
                    const struct job_options *options, const struct driver_callbacks *callbacks,
                    struct error *e);
/** As script_run_open, at the start of a job that keeps its past. The caller closes data->past. */
int script_run_open_with_past(struct script_run *s, struct data_folder *data,
                              const struct job_options *options,
                              const struct driver_callbacks *callbacks, struct error *e);

/**
 * Start the script's workers and load its handlers, while another script runs on the data folder.
 * Its job was prepared (job_prepare) and compared with the store. @thread any
 */
int script_run_prepare(struct script_run *s, const struct driver_callbacks *callbacks,
                       struct error *e);
/**
 * Go on from the newest committed epoch.
 * @param before  the script that has run that epoch, between two
 * epochs and with nothing being published
 */
int script_run_take_over(struct script_run *s, struct script_run *before, struct error *e);
/** Resume this script after `other` took over and committed nothing. No task of `other` may run. */
int script_run_resume(struct script_run *s, struct script_run *other, struct error *e);
/**
 * Stop the script and start it again on its data folder, as a restart of the program would. No
 * background work and no publishing may be running. @return as script_run_open
 */
int script_run_restart(struct script_run *s, struct error *e);
/** No background work and no publishing may be running. `s` may be all zero. */
void script_run_close(struct script_run *s);
/** Close and free a script_run, or do nothing for NULL. It suits background_run. */
void script_run_destroy(void *script_run);

/** Note in the lock file what commands need if they run in another folder (tools/finding.lua). */
void script_run_note(const struct script_run *s, bool is_start);
