/*
 * Runs a command of this program in a child process, and waits for it. If it runs for a job, the
 * end of the job kills the child.
 *
 * @thread one of libuv's pool, or one without an event loop
 */
#pragma once

#include "base/text.h"
#include "pipeline/receive/process.h"
#include "runtime/run/trials.h"

#define OWN_COMMAND_OUTPUT_MAX ((size_t)64 << 10) /* further output is dropped */

/** A child with its own loop, since the job's loop belongs to another thread. All zero: none. */
struct own_command {
    uv_loop_t loop;
    bool has_loop;
    uv_process_t *process; /**< NULL: it has ended */
    int signal;            /**< that ended it; or 0 */
    int code;              /**< the exit code, or 128 plus the signal */
};

/** @param options  its file, callback and context are set here  @return 0, or an errno */
int own_command_start(struct own_command *c, struct process_options options);
/** Wait for the end of the child, if it runs. */
void own_command_wait(struct own_command *c);

/**
 * Run a command for a job.
 * @param words   the command line after the program's name
 * @param extra   a descriptor that the child gets as PROCESS_EXTRA_FD; or 0
 * @param output  gets what the child writes to its standard output and standard error
 * @return the exit code, or 128 plus the signal; MILL_ESTOPPED: the job ends; MILL_EIO
 */
int own_command_run(struct trials *all, const struct texts *words, int extra, struct buffer *output,
                    struct error *e);

/** Run a command that writes to this process's standard output and standard error, and wait for it.
 *  @param arguments  with the program's name; NULL ends them  @return 0, or an errno */
int own_command_run_in_terminal(char **arguments, int *code);
