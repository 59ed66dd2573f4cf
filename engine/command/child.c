#include "command/child.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/receive/process.h"

#define WAIT_MS_MIN 1000
#define WAIT_MS_MAX 60000

static void set_failing(struct child *c, bool is_failing)
{
    if (is_failing && c->failing_file < 0) {
        OWNED char *name = text_format(CHILD_FAILING "%.200s", c->name); /* the kernel's limit */
        c->failing_file = memfd_create(name, MFD_CLOEXEC);
    } else if (!is_failing) {
        file_close(c->failing_file);
        c->failing_file = -1;
    }
}

static void on_stable(uv_timer_t *timer)
{
    set_failing(timer->data, false);
}

static void on_wait(uv_timer_t *timer)
{
    child_start(timer->data);
}

static void free_handle(uv_handle_t *handle)
{
    memory_free(handle);
}

void child_init(struct child *c)
{
    c->wait = memory_zero(1, sizeof *c->wait);
    uv_timer_init(c->loop, c->wait);
    c->wait->data = c;
    c->failing_file = -1;
}

void child_deinit(struct child *c)
{
    check(c->state != CHILD_RUNS);
    set_failing(c, false);
    uv_close((uv_handle_t *)c->wait, free_handle);
}

/* The count of failures starts over if the child ran for longer than the longest wait. */
static void wait_to_start(struct child *c, const char *why)
{
    bool is_stable = clock_elapsed_us() - c->started_us > WAIT_MS_MAX * 1000ll;
    c->failures = is_stable ? 0 : c->failures;
    uint32_t wait_ms = backoff_ms(WAIT_MS_MIN, WAIT_MS_MAX, c->failures++, backoff_random());
    c->state = CHILD_WAITS;
    set_failing(c, true);
    uv_timer_start(c->wait, on_wait, wait_ms, 0);
    log_warn("%s %s; it restarts in %" PRIu32 " s, or when it is saved", c->name, why,
             wait_ms / 1000);
}

/* A child has not failed if somebody stopped it, or if nobody reads its output. */
static int code_of(int64_t code, int signal)
{
    bool is_ended_by_others = signal == SIGTERM || signal == SIGINT || signal == SIGPIPE;
    return signal == 0 ? (int)code : is_ended_by_others ? 0 : 128 + signal;
}

static void on_exit(uv_process_t *process, int64_t code, int signal)
{
    struct child *c = process->data;
    char why[64];
    c->ended_ms = clock_now_ms(&clock_machine);
    c->process = NULL;
    c->state = CHILD_IDLE;
    c->code = code_of(code, signal);
    process_close(process);
    if (signal == SIGHUP && c->is_reloaded) { /* the child had no handler yet */
        c->code = 0;
        if (!c->is_stopped) {
            child_start(c);
            return;
        }
    } else if (c->code != 0 && !c->is_stopped) {
        snprintf(why, sizeof why, signal != 0 ? "was ended by signal %d" : "has failed", signal);
        wait_to_start(c, why);
    } else if (!c->is_stopped) {
        set_failing(c, false);
        log_info("%s has ended; it restarts when it is saved", c->name);
    }
    c->ended(c);
}

void child_start(struct child *c)
{
    struct process_options options = {
        .file = c->arguments[0],
        .arguments = c->arguments,
        .output = STDOUT_FILENO,
        .errors = STDERR_FILENO,
        .ended = on_exit,
        .context = c,
    };
    if (c->state == CHILD_RUNS) {
        return;
    }
    set_failing(c, c->failures > 1);
    uv_timer_start(c->wait, on_stable, WAIT_MS_MAX, 0);
    c->is_stopped = c->is_reloaded = false;
    c->started_us = clock_elapsed_us();
    c->state = CHILD_RUNS;
    options.extra = c->open_extra != NULL ? c->open_extra(c) : 0;
    int failure = process_start(c->loop, &options, &c->process);
    if (options.extra != 0) {
        close(options.extra);
    }
    if (failure != 0) {
        wait_to_start(c, uv_strerror(-failure));
    }
}

void child_stop(struct child *c)
{
    c->is_stopped = true;
    uv_timer_stop(c->wait);
    set_failing(c, false);
    if (c->state == CHILD_RUNS) {
        uv_process_kill(c->process, SIGTERM);
    } else {
        c->state = CHILD_IDLE;
    }
}

void child_reload(struct child *c)
{
    if (c->state == CHILD_WAITS) {
        child_start(c);
    } else if (c->state == CHILD_RUNS && !c->is_stopped) {
        c->is_reloaded = true;
        uv_process_kill(c->process, SIGHUP);
    }
}

void child_kill(struct child *c)
{
    c->is_stopped = true;
    if (c->state == CHILD_RUNS) {
        uv_process_kill(c->process, SIGKILL);
    }
}
