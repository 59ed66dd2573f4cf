#include "command/comparing.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "change/fork/report.h"
#include "runtime/control/waiting.h"
#include "runtime/run/log_writer.h"
#include "runtime/run/terminal.h"

#define LINE_BYTES    200
#define FIRST_LINE_US ((int64_t)300 * 1000) /* shorter work shows no line */
#define NEXT_LINE_US  ((int64_t)100 * 1000)
#define ESTIMATE_US   ((int64_t)2 * 1000 * 1000) /* of a step, before the rest is estimated */

static const int signals[] = {SIGINT, SIGTERM, SIGHUP};

/* A process has one terminal, and one set of signal handlers. */
static atomic_int received;
static atomic_bool is_stopped;
static struct {
    bool is_wanted;
    bool is_live; /* standard error is a terminal */
    int64_t due_us;
    struct waiting logged;            /* without a terminal */
    struct comparison_progress first; /* of the current step */
    int64_t first_us;
} line;

static void on_signal(int number)
{
    atomic_store(&received, number);
    atomic_store(&is_stopped, true);
}

atomic_bool *comparing_stop_flag(void)
{
    return &is_stopped;
}

int comparing_check(struct error *e)
{
    return atomic_load(&received) == 0 ? 0 : error_set(e, MILL_ESTOPPED, "interrupted");
}

void comparing_end(void)
{
    log_clear_status();
    int number = atomic_load(&received);
    if (number != 0) {
        (void)signal(number, SIG_DFL);
        (void)raise(number);
    }
}

/* --- progress --- */

bool comparing_is_due(void)
{
    int64_t now_us = clock_elapsed_us();
    return line.is_wanted &&
           (line.is_live ? now_us >= line.due_us : waiting_is_due(&line.logged, now_us));
}

void comparing_show(struct slice text)
{
    if (line.is_live) {
        log_show_status(text);
        line.due_us = clock_elapsed_us() + NEXT_LINE_US;
    } else {
        log_info("%.*s", (int)text.size, text.data);
        waiting_put_off(&line.logged, clock_elapsed_us());
    }
}

void comparing_add_time(struct buffer *b, int64_t ms)
{
    int64_t seconds = (ms + 999) / 1000;
    bool is_short = seconds < 100;
    (void)!buffer_printf(b, is_short ? "%" PRId64 " s" : "%" PRId64 " min",
                         is_short ? seconds : (seconds + 30) / 60);
}

static void add_rest(struct buffer *b, const struct comparison_progress *p)
{
    int64_t taken_us = clock_elapsed_us() - line.first_us;
    (void)!buffer_printf(b, "  %" PRIu64 " %%", p->done * 100 / p->all);
    if (taken_us >= ESTIMATE_US && p->done > line.first.done && p->all > p->done) {
        double share = (double)(p->all - p->done) / (double)(p->done - line.first.done);
        (void)!buffer_append_text(b, "  about ");
        comparing_add_time(b, (int64_t)(share * (double)taken_us / 1000));
        (void)!buffer_append_text(b, " left");
    }
}

static int on_progress(void *context, const struct comparison_progress *p, struct error *e)
{
    static const char *const steps[] = {
        "restoring the state: ", "comparing: ", "comparing states: "};
    (void)context;
    if (line.first_us == 0 || p->step != line.first.step) {
        line.first = *p;
        line.first_us = clock_elapsed_us();
    }
    if ((line.is_live || p->done > 0 || p->all > 0) && comparing_is_due()) {
        OWNED_BUFFER text = {.max = LINE_BYTES};
        (void)!buffer_append_text(&text, steps[p->step]);
        buffer_append_count(&text, p->done);
        if (p->all > 0) {
            (void)!buffer_append_text(&text, " of ");
            buffer_append_count(&text, p->all);
        }
        (void)!buffer_append_text(&text, p->step == COMPARING_STATES ? " keys" : " batches");
        if (p->all > 0) {
            add_rest(&text, p);
        }
        comparing_show(buffer_slice(&text));
    }
    return comparing_check(e);
}

/* A signal that was ignored at the start stays so, as nohup expects. */
struct comparison_watcher comparing_begin(bool shows_progress)
{
    struct sigaction action = {.sa_handler = on_signal};
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++) {
        struct sigaction before;
        if (sigaction(signals[i], NULL, &before) == 0 && before.sa_handler != SIG_IGN) {
            (void)sigaction(signals[i], &action, NULL);
        }
    }
    line.is_wanted = shows_progress;
    line.is_live = isatty(STDERR_FILENO) == 1;
    line.logged = waiting_begin(clock_elapsed_us());
    line.due_us = clock_elapsed_us() + FIRST_LINE_US;
    return (struct comparison_watcher){.progress = on_progress};
}

/* --- the report --- */

static int check_written(bool is_written, struct error *e)
{
    int why = errno;
    int rc = comparing_check(e);
    if (rc != 0 || is_written) {
        return rc;
    }
    return why == EPIPE ? error_set(e, MILL_EPIPE, "%s", error_text(MILL_EPIPE))
                        : error_set_system(e, why, "cannot write to standard output");
}

static int write_out(void *context, int colour, struct slice text, struct error *e)
{
    bool is_coloured = colour != 0 && *(const bool *)context;
    if (is_coloured) {
        terminal_set_colour(STDOUT_FILENO, colour);
    }
    bool is_written = text.size == 0 || fwrite(text.data, 1, text.size, stdout) == text.size;
    if (is_coloured) {
        terminal_set_colour(STDOUT_FILENO, 0);
    }
    return check_written(is_written, e);
}

int comparing_print(struct comparison *c, bool is_json, bool has_all, struct error *e)
{
    bool has_colours = getenv("NO_COLOR") == NULL;
    log_clear_status();
    int rc =
        report_write(c, &(struct report_options){is_json, has_all, write_out, &has_colours}, e);
    return rc == 0 ? check_written(fflush(stdout) == 0, e) : rc;
}
