/*
 * The blob of a script: its text, modules and values, and how the job was started.
 *
 * Format: flags u8, then as strings the working folder, TZ if that is set, the path, the program's
 * version and identity_set_encode, then source_text_encode. A working folder that was entered by a
 * link is followed, in its string, by a zero and that path.
 *
 * @thread any
 */
#pragma once

#include "job/start/job.h"

struct past_script {
    struct source_text text; /**< with `path` as the user gave it */
    char *folder;            /**< the job's working folder */
    char *named;             /**< `folder` with its links (job/start/working_folder.h) */
    char *zone;              /**< the job's TZ, which os.date uses; NULL: not set */
    char *version;           /**< of the program */
    struct identity_set identities;
    bool once; /**< the input was bounded; these four are from struct job_options */
    bool keep_open;
    bool virtual_clock;
    bool jit_off;
};

/** Append the blob of a job that runs in this process. @return 0, MILL_ELIMIT */
int past_script_encode(const struct job *job, struct buffer *into)
    __attribute__((warn_unused_result));
/** @param name  past_batch.script  @param s  out, after 0: past_script_deinit is needed
 *  @return as blob_read */
int past_script_read(const char *data_path, uint64_t name, struct past_script *s, struct error *e);
/** Give this process the job's working folder and time zone. No worker is running a task.
 *  @return 0, MILL_ENOENT, MILL_EIO */
int past_script_enter(const struct past_script *s, struct error *e);
void past_script_deinit(struct past_script *s);
