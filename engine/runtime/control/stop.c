#include "runtime/control/stop.h"

#include <errno.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/machine/process_handle.h"
#include "base/memory.h"
#include "base/text.h"
#include "job/start/lock_file.h"
#include "runtime/control/client.h"
#include "runtime/control/frame.h"
#include "runtime/control/waiting.h"

#define SHOW_EVERY_MS 200
#define HUNG_UP_MS    1000 /* a job that ends hangs up, and then its process ends */
#define REQUEST_BYTES 256
#define CLEAR_LINE    "\r\033[K"

/* Opens a handle to the lock's holder. @param h  out: closed if the holder has ended meanwhile */
static int open_holder(const char *data_folder, struct process_handle *h, struct error *e)
{
    pid_t pid = 0;
    int rc = lock_file_holder(data_folder, &pid, e);
    if (rc == MILL_ENOENT || (rc == 0 && pid == 0)) {
        return error_set(e, MILL_ENOENT, "no job runs in %s", data_folder);
    }
    if (rc != 0) {
        return rc;
    }
    int failure = process_handle_open(h, pid);
    if (failure != 0 && failure != ESRCH) {
        return error_set_system(e, failure, "cannot watch process %ld", (long)pid);
    }
    /* The pid may have been reused, so check that its process still holds the lock. */
    pid_t now = 0;
    rc = lock_file_holder(data_folder, &now, e);
    if (rc != 0 || now != pid) {
        process_handle_close(h);
    }
    return rc;
}

/* A process that is to end. */
struct ending {
    struct process_handle process;
    int64_t begun_us;
    bool is_live; /* a person watches */
    char *rest;   /* what the job has left undone, in its words; or NULL */
};

static void hear(void *context, struct slice text)
{
    struct ending *x = context;
    OWNED char *said = memory_copy(text.data, text.size);
    if (text_starts_with(said, "stopped ")) {
        memory_free(x->rest);
        x->rest = memory_text(said);
    }
}

/* The cursor returns, so that a line of the log replaces this line. */
static void show(void *context)
{
    const struct ending *x = context;
    char line[128];
    if (x->is_live) {
        int size = snprintf(line, sizeof line, CLEAR_LINE "stopping process %ld: %.0f s\r",
                            (long)x->process.pid, (double)(clock_elapsed_us() - x->begun_us) / 1e6);
        (void)!write(STDERR_FILENO, line, (size_t)size);
    }
}

static bool has_ended_within(const struct ending *x, int ms)
{
    return process_handle_wait(&x->process, ms);
}

/* Ask over the control socket, and wait. @return whether the job has the request. An older engine
 * has no socket, and neither has a job that is still starting, or is ending already. */
static bool ask(struct ending *x, const char *data_folder)
{
    struct control_client c;
    struct control_watcher watcher = {.progress = hear, .waits = show, .context = x};
    struct buffer request;
    struct slice answer;
    bool is_open = control_client_open(&c, data_folder, NULL) == 0;
    bool is_taken = is_open || has_ended_within(x, HUNG_UP_MS);
    if (is_open) {
        buffer_init(&request, REQUEST_BYTES);
        control_request_begin(&request, "stop", 0);
        int rc = control_client_ask(&c, &request, &watcher, &answer, NULL);
        is_taken = rc == MILL_ESTOPPED || rc == MILL_EDEADLINE ||
                   (rc == MILL_ENOENT && has_ended_within(x, HUNG_UP_MS));
        buffer_deinit(&request);
    }
    control_client_close(&c);
    return is_taken;
}

static void wait_for_end(struct ending *x)
{
    struct waiting waiting = waiting_begin(clock_elapsed_us());
    while (!has_ended_within(x, SHOW_EVERY_MS)) {
        waiting_say(&waiting, "the job's process to end", clock_elapsed_us());
        show(x);
    }
    if (x->is_live) {
        (void)!write(STDERR_FILENO, CLEAR_LINE, sizeof CLEAR_LINE - 1);
    }
    log_info("process %ld has ended", (long)x->process.pid);
    if (x->rest != NULL) {
        log_info("%s", x->rest);
    }
}

int stop_job(const char *data_folder, struct error *e)
{
    struct ending x = {.begun_us = clock_elapsed_us(), .is_live = isatty(STDERR_FILENO) == 1};
    int rc = open_holder(data_folder, &x.process, e);
    if (rc != 0 || x.process.fd < 0) {
        return rc; /* without a handle, the job has ended by itself */
    }
    int failure = ask(&x, data_folder) ? 0 : process_handle_signal(&x.process, SIGTERM);
    if (failure == 0) {
        wait_for_end(&x);
    } else if (failure != ESRCH) {
        rc = error_set(e, MILL_EREFUSED, "cannot stop process %ld, which runs the job in %s: %s",
                       (long)x.process.pid, data_folder, strerror(failure));
    }
    memory_free(x.rest);
    process_handle_close(&x.process);
    return rc;
}
