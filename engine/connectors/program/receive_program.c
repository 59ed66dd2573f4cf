/*
 * The lines that a program prints: program{...}. A program that ends is started again after 100 ms;
 * the wait doubles up to 10 s, and is reset by a run of 10 s. With --once the program runs once,
 * and the job fails if the program fails.
 *
 * The program has ended when both its process and its output have ended: its children may still
 * print. When only one of the two has ended, the other has 5 s. Then the process group gets
 * SIGTERM, and 5 s later SIGKILL.
 *
 * The pipe blocks the program while the job does not read.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/wait_clock.h"
#include "connectors/program/error_lines.h"
#include "connectors/program/program_end.h"
#include "connectors/program/program_start.h"
#include "pipeline/receive/process.h"
#include "pipeline/receive/receive_stream.h"
#include "pipeline/receive/receiver.h"
#include "pipeline/receive/wait_timer.h"
#include "pipeline/source/received/receiver_source.h"

#define WAIT_MS_MIN  100
#define WAIT_MS_MAX  10000
#define LABEL_BYTES  64   /* of the program's name and arguments in messages */
#define CANNOT_START (-1) /* a value of `end`; others are exit codes, or BY_SIGNAL + signal */
#define CANNOT_END   (-2)
#define BY_SIGNAL    256

#define LOST_FRAMES "%s has printed a frame with a length above 8 MiB; check the option frame. "

struct receive_program {
    struct receiver base;
    struct stream_set set;
    struct texts command;
    char label[LABEL_BYTES];
    uv_timer_t timer; /* to end the program, or its remains */
    struct wait_timer restart;
    uv_process_t *process; /* NULL: the process has ended */
    pid_t group;           /* the process group; 0: all its processes have ended */
    struct stream_peer *output;
    struct error_lines *errors;
    bool is_lost;          /* the log takes no more output */
    bool has_lost_frames;  /* its output had a wrong length, and was ended there */
    bool is_open;          /* started and not stopped */
    bool output_has_ended; /* but `output` waits for the process */
    bool was_paused;       /* at the timer's last check */
    int ends_sent;         /* signals to the group */
    int64_t started_us;
    int64_t asked_us; /* when the job asked the program to end; 0: it has not asked */
    uint32_t attempt; /* waits since the last long run */
    int end;          /* how the program last ended */
    int said_end;     /* the last `end` that was logged */
    bool has_said;
};

static struct receive_program *of(struct receiver *x)
{
    return (struct receive_program *)x;
}

/* Forgets the group once it is empty, since its id may be reused. Called after the process
 * ended. */
static void look_for_group(struct receive_program *x)
{
    if (x->group > 0 && kill(-x->group, 0) != 0) {
        x->group = 0;
    }
}

static int end_of(int64_t code, int signal)
{
    return signal != 0 ? BY_SIGNAL + signal : (int)code;
}

static void describe_end(int end, char *text, size_t size)
{
    if (end >= BY_SIGNAL) {
        snprintf(text, size, "was ended by signal %d (%s)", end - BY_SIGNAL,
                 strsignal(end - BY_SIGNAL));
    } else if (end != 0) {
        snprintf(text, size, "has failed with exit code %d", end);
    } else {
        snprintf(text, size, "has ended");
    }
}

/* --- running --- */

static void on_ended(uv_process_t *process, int64_t code, int signal);

static int run(struct receive_program *x, struct error *e)
{
    struct program_start start = {
        .loop = x->timer.loop,
        .folder = settings_text(&x->base.settings, "folder"),
        .command = &x->command,
        .ended = on_ended,
        .context = x,
    };
    int rc = program_start(&start, e);
    if (rc != 0) {
        return rc;
    }
    x->process = start.process;
    x->group = start.process->pid;
    x->started_us = clock_elapsed_us();
    x->output_has_ended = false;
    x->ends_sent = 0;
    x->errors = error_lines_open(start.loop, start.errors, x->label);
    x->output = stream_peer_create(&x->set);
    rc = uv_pipe_init(start.loop, &x->output->uv.pipe, 0);
    check(rc == 0);
    rc = uv_pipe_open(&x->output->uv.pipe, start.output);
    check(rc == 0);
    stream_peer_begin(x->output);
    return 0;
}

/* Logs how the program ended, unless that repeats the last report. */
static void say_end(struct receive_program *x, const char *cannot_start)
{
    char how[96];
    if (x->has_said && x->said_end == x->end) {
        return;
    }
    x->has_said = true;
    x->said_end = x->end;
    if (cannot_start != NULL) {
        log_warn("%s; trying again", cannot_start);
        return;
    }
    describe_end(x->end, how, sizeof how);
    log_with(x->end == 0 ? LOG_INFO : LOG_WARN, NULL, "%s %s; restarting it", x->label, how);
}

static uint32_t wait_ms(const struct receive_program *x)
{
    return wait_clock_backoff_ms(WAIT_MS_MIN, WAIT_MS_MAX, x->attempt);
}

static void wait_to_start(struct receive_program *x)
{
    wait_timer_start(&x->restart, wait_ms(x));
    x->attempt++;
}

static void on_start(void *context)
{
    struct receive_program *x = context;
    struct error e = {0};
    if (x->base.all->is_stopping) {
        return; /* the same signal may have ended the job and the program */
    }
    if (x->base.is_held) {
        wait_timer_start(&x->restart, wait_ms(x));
        return;
    }
    if (x->end != CANNOT_START) {
        say_end(x, NULL);
    }
    if (run(x, &e) != 0) {
        x->end = CANNOT_START;
        say_end(x, e.message);
        outage_note(&x->base.source->outage, "%s", e.message);
        wait_to_start(x);
    } else {
        outage_end_soon(&x->base.source->outage);
    }
}

/* --- the end of the program --- */

static void note_end(struct receive_program *x)
{
    char how[96];
    describe_end(x->end, how, sizeof how);
    if (x->end == 0) {
        outage_end(&x->base.source->outage);
    } else {
        outage_note(&x->base.source->outage, "the program %s", how);
    }
}

/* Called when the program has ended and all its output was read. */
static void disconnected(struct stream_set *set, bool has_sent)
{
    (void)has_sent;
    struct receive_program *x = of(set->x);
    uv_timer_stop(&x->timer);
    error_lines_close(x->errors);
    x->errors = NULL;
    x->output = NULL;
    if (x->asked_us != 0) {
        return;
    }
    if (x->base.all->options.once_ms > 0) {
        if (x->has_lost_frames) {
            error_set(&x->base.fault, MILL_EFAILED,
                      LOST_FRAMES "Only the frames before it were processed", x->label);
        } else if (x->end != 0) {
            char how[96];
            describe_end(x->end, how, sizeof how);
            error_set(&x->base.fault, MILL_EFAILED, "%s %s; what it had printed was processed",
                      x->label, how);
        }
        receiver_source_end_input(x->base.source);
        return;
    }
    if (clock_elapsed_us() - x->started_us >= WAIT_MS_MAX * 1000ll) {
        x->attempt = 0;
        x->has_said = false;
    }
    note_end(x);
    wait_to_start(x);
}

/* The process or its output has ended, and the other goes on. */
static void on_end_wait(uv_timer_t *timer);

static void wait_for_rest(struct receive_program *x)
{
    if (x->asked_us == 0) {
        uv_timer_start(&x->timer, on_end_wait, PROGRAM_END_MS, 0);
    }
}

static void end_rest(struct receive_program *x)
{
    if (x->process == NULL) {
        look_for_group(x);
    }
    if (x->process == NULL && (x->group == 0 || x->ends_sent == 2)) {
        log_warn("%s has ended; the output of its background processes is not read any more",
                 x->label);
        x->output_has_ended = true;
        stream_peer_end(x->output);
        receiver_received(&x->base);
        return;
    }
    if (x->ends_sent == 0 && x->has_lost_frames) {
        log_warn(LOST_FRAMES "The program gets SIGTERM", x->label);
    } else if (x->ends_sent == 0) {
        log_warn(x->process != NULL
                     ? "%s has closed its output, but is still running; it gets SIGTERM"
                     : "%s has ended, but its child processes are still running and get SIGTERM",
                 x->label);
    }
    program_signal(x->group, x->ends_sent == 0 ? SIGTERM : SIGKILL);
    x->ends_sent += x->ends_sent < 2;
}

static void on_end_wait(uv_timer_t *timer)
{
    struct receive_program *x = timer->data;
    bool was_paused = x->was_paused;
    x->was_paused = x->set.is_paused && !x->output_has_ended;
    uv_timer_start(timer, on_end_wait, PROGRAM_END_MS, 0);
    if (!x->was_paused && !was_paused) { /* after a pause, the output may have ended unread */
        end_rest(x);
    }
}

static void on_ended(uv_process_t *process, int64_t code, int signal)
{
    struct receive_program *x = process->data;
    process_close(process);
    x->process = NULL;
    look_for_group(x);
    x->end = end_of(code, signal);
    x->base.is_ending = false;
    if (x->output_has_ended) {
        stream_peer_end(x->output);
        receiver_received(&x->base);
    } else {
        wait_for_rest(x);
    }
}

/* Whether the last line is whole depends on the program's exit status. */
static bool may_end(struct stream_peer *p)
{
    struct receive_program *x = of(p->set->x);
    bool had_ended = x->output_has_ended; /* after a wrong length, each read comes here */
    x->output_has_ended = true;
    x->has_lost_frames = line_receiver_is_lost(x->base.lines, p->lines);
    if (x->process != NULL) {
        if (!had_ended) {
            wait_for_rest(x);
        }
        return false;
    }
    if (x->end != 0) {
        line_receiver_cut(p->lines);
    }
    return true;
}

/* --- stopping --- */

static void take_last(void *context, const char *bytes, size_t size)
{
    struct receive_program *x = context;
    struct error e = {0};
    size_t taken = 0;
    if (!x->is_lost && !x->base.is_forgotten && size > 0 &&
        line_receiver_take(x->base.lines, x->output->lines, bytes, size, &taken, &e) != 0) {
        x->is_lost = true;
        log_warn("%s: %s; what it printed last is lost", x->label, e.message);
    }
}

static bool is_full(void *context)
{
    return receiver_is_full(context);
}

/* Ends the processes that still run, and takes their output until then. */
static void end_program(struct receive_program *x)
{
    struct program_end end = {
        .name = x->label,
        .group = x->group,
        .process = x->process != NULL ? x->process->pid : 0,
        .asked_us = x->asked_us,
        .errors = x->errors,
        .take = take_last,
        .is_full = is_full,
        .context = x,
    };
    int rc = uv_fileno(&x->output->uv.handle, &end.output);
    check(rc == 0);
    if (x->set.waiting != NULL) {
        take_last(x, x->set.rest, x->set.rest_size);
    }
    int status = program_end(&end);
    if (x->process != NULL) {
        x->end = status < 0
                     ? CANNOT_END
                     : end_of(WEXITSTATUS(status), WIFSIGNALED(status) ? WTERMSIG(status) : 0);
        process_close(x->process);
        x->process = NULL;
    }
    struct error e;
    if (x->end == 0 && !x->base.is_forgotten &&
        line_receiver_end(x->base.lines, x->output->lines, &e) == 0) {
        x->output->lines = NULL;
    }
    error_lines_close(x->errors);
}

/* --- the receiver --- */

/* Each argument is encoded as its length, a colon and its text. */
static void read_command(const char *at, struct texts *command)
{
    while (*at != '\0') {
        char *text = NULL;
        unsigned long size = strtoul(at, &text, 10);
        texts_add(command, text_format("%.*s", (int)size, text + 1));
        at = text + 1 + size;
    }
}

static int start(struct receiver *base, struct error *e)
{
    struct receive_program *x = of(base);
    outage_end(&base->source->outage); /* clear the outage of a receiver with other settings */
    stream_set_init(&x->set, base);
    x->set.may_end = may_end;
    x->set.disconnected = disconnected;
    uv_timer_init(base->all->options.loop, &x->timer);
    x->timer.data = x;
    wait_timer_init(&x->restart, x->timer.loop, on_start, x);
    x->attempt = 0;
    read_command(settings_text(&base->settings, "command"), &x->command);
    bool is_cut = strlen(base->name) >= LABEL_BYTES;
    snprintf(x->label, sizeof x->label, "%.*s%s", is_cut ? LABEL_BYTES - 4 : LABEL_BYTES,
             base->name, is_cut ? "..." : "");
    int rc = run(x, e);
    x->is_open = rc == 0;
    return rc;
}

static void update(struct receiver *base)
{
    stream_set_update(&of(base)->set);
}

static void on_end_time(uv_timer_t *timer)
{
    struct receive_program *x = timer->data;
    x->base.is_ending = false;
}

static void end(struct receiver *base)
{
    struct receive_program *x = of(base);
    wait_timer_stop(&x->restart);
    uv_timer_stop(&x->timer);
    if (x->process != NULL) {
        x->asked_us = clock_elapsed_us();
        program_signal(x->group, SIGTERM);
        base->is_ending = true;
        uv_timer_start(&x->timer, on_end_time, PROGRAM_END_MS, 0);
    }
}

static void stop(struct receiver *base)
{
    struct receive_program *x = of(base);
    if (!x->is_open) {
        return;
    }
    x->is_open = false;
    wait_timer_stop(&x->restart);
    uv_timer_stop(&x->timer);
    if (x->output != NULL) {
        end_program(x);
    }
    stream_set_stop(&x->set);
}

static void deinit(struct receiver *base)
{
    struct receive_program *x = of(base);
    texts_clear(&x->command);
    stream_set_deinit(&x->set);
}

const struct receiver_ops receiver_program = {
    .name = "program",
    .size = sizeof(struct receive_program),
    .start = start,
    .update = update,
    .save = receiver_save_lines,
    .end = end,
    .stop = stop,
    .deinit = deinit,
    .has_end = true,
};
