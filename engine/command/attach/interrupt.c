#include "command/attach/interrupt.h"

#include <stdatomic.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "command/comparing.h"
#include "runtime/run/log_writer.h"

#define PROGRESS_US ((int64_t)300 * 1000)

static atomic_bool is_interrupted;
static int64_t begin_us;
static int64_t progress_due_us;

static void on_interrupt(int number)
{
    (void)number;
    atomic_store(&is_interrupted, true);
}

struct sigaction interrupt_begin(void)
{
    struct sigaction before = {.sa_handler = SIG_DFL};
    atomic_store(&is_interrupted, false);
    (void)sigaction(SIGINT, &(struct sigaction){.sa_handler = on_interrupt}, &before);
    begin_us = clock_elapsed_us();
    progress_due_us = isatty(STDERR_FILENO) == 1 ? begin_us + PROGRESS_US : INT64_MAX;
    return before;
}

void interrupt_end(const struct sigaction *before)
{
    log_clear_status();
    (void)sigaction(SIGINT, before, NULL);
}

int interrupt_check(struct error *e)
{
    return atomic_load(&is_interrupted) ? error_set(e, MILL_ESTOPPED, "stopped") : 0;
}

void interrupt_show_progress(const char *work, int percent)
{
    int64_t now_us = clock_elapsed_us();
    if (now_us >= progress_due_us) {
        int figure = percent < 0 ? (int)((now_us - begin_us) / 1000000) : percent;
        OWNED char *line =
            text_format("%s: %d %s  (Ctrl-C stops)", work, figure, percent < 0 ? "s" : "%");
        comparing_show(slice_of(line));
        progress_due_us = now_us + PROGRESS_US;
    }
}
