#include "runtime/run/status.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/source/source_report.h"
#include "runtime/run/log_queue.h"
#include "runtime/run/log_writer.h"

#define LINE_BYTES 320

/* The least times over which bytes per second, and records per second, are measured. */
#define MEASURE_US ((int64_t)1000 * 1000)
#define REPORT_US  ((int64_t)200 * 1000)

void status_open(struct status *s, bool is_wanted)
{
    int64_t now_us = clock_elapsed_us();
    *s = (struct status){
        .is_live = is_wanted && isatty(STDERR_FILENO) == 1,
        .reported_us = now_us,
        .measured_us = now_us,
    };
}

void status_add(struct status *s, const struct runner *r, const struct epoch_report *report)
{
    int64_t now_us = clock_elapsed_us();
    uint64_t records = report->total_records - s->last.total_records;
    if (now_us - s->reported_us >= REPORT_US) {
        s->records_per_second = (double)records * 1e6 / (double)(now_us - s->reported_us);
        s->reported_us = now_us;
        s->last = *report;
    } else {
        uint64_t before = s->last.total_records;
        s->last = *report;
        s->last.total_records = before; /* these records count with the next report */
    }
    s->bytes_reported = r->now->driver.input.bytes_done;
}

static void measure(struct status *s, const struct runner *r)
{
    int64_t now_us = clock_elapsed_us();
    if (now_us - s->measured_us >= MEASURE_US) {
        s->bytes_per_second = (double)(r->now->driver.input.bytes_done - s->bytes_measured) * 1e6 /
                              (double)(now_us - s->measured_us);
        s->bytes_measured = r->now->driver.input.bytes_done;
        s->measured_us = now_us;
    }
}

static struct source_count count(const struct runner *r)
{
    return sources_count(r->now->job.sources, r->now->job.graph->source_count);
}

/* @return per cent of the files that --once found; -1: not known */
static int read_so_far(struct status *s, const struct runner *r)
{
    if (!job_is_bounded(&r->now->job)) {
        return -1;
    }
    uint64_t left = count(r).bytes; /* not committed */
    s->bytes_in_all = s->bytes_in_all == 0 ? left : s->bytes_in_all;
    if (s->bytes_in_all == 0 || left > s->bytes_in_all) {
        return -1;
    }
    uint64_t read = s->bytes_in_all - left + (r->now->driver.input.bytes_done - s->bytes_reported);
    return read >= s->bytes_in_all ? 100 : (int)(read * 100 / s->bytes_in_all);
}

const char *status_held_by(const struct runner *r)
{
    if (r->is_paused) {
        return "it is paused until `tidemill resume`";
    }
    if (r->waits_to_begin && r->lacks_assignment) {
        return "it waits for its cluster";
    }
    if (r->waits_to_begin && publishing_is_full(&r->publishing)) {
        return "an output's backlog is full";
    }
    bool awaits_clock = r->advance != NULL && !publishing_is_connecting(&r->publishing) &&
                        !publishing_holds_input(&r->publishing, r->now->driver.last.number);
    if (r->waits_to_begin && !awaits_clock) {
        return publishing_is_connecting(&r->publishing) ? "an output's target has not answered yet"
                                                        : "outputs are behind";
    }
    if (r->now->driver.status == DRIVER_WAITS_FOR_SPACE) {
        return "the disk is full";
    }
    return receivers_are_blocked(&r->receivers) ? "a receiver log is full" : NULL;
}

/* Appends the rate in a unit that leaves at most three digits before the point. */
static void add_bytes(struct buffer *line, double per_second)
{
    static const char *const units[] = {"B/s", "kB/s", "MB/s", "GB/s"};
    uint32_t unit = 0;
    while (per_second >= 999.5 && unit + 1 < sizeof units / sizeof *units) {
        per_second /= 1000;
        unit++;
    }
    (void)!buffer_printf(line, "  %.3g %s", unit == 0 ? round(per_second) : per_second,
                         units[unit]);
}

static void add_records(struct buffer *line, double per_second)
{
    bool is_slow = per_second > 0 && per_second < 9.95;
    (void)!buffer_printf(line, is_slow ? "  %.1f records/s" : "  %.0f records/s", per_second);
}

/* What matters most comes first: a narrow terminal does not show the rest. */
void status_show(struct status *s, const struct runner *r)
{
    if (!s->is_live || log_queue_is_behind()) {
        return;
    }
    measure(s, r);
    const struct epoch_report *last = &s->last;
    OWNED_BUFFER line = {.max = LINE_BYTES};
    (void)!buffer_printf(&line, "batch %" PRIu64, r->now->driver.epoch.number);
    int share = read_so_far(s, r);
    if (share >= 0) {
        (void)!buffer_printf(&line, "  %d %%", share);
    }
    const char *why = status_held_by(r);
    if (why != NULL) {
        (void)!buffer_printf(&line, "  paused: %s", why);
    }
    if (r->advance != NULL) {
        (void)!buffer_printf(&line, "  manual clock");
    }
    add_records(&line, s->records_per_second);
    add_bytes(&line, s->bytes_per_second);
    (void)!buffer_printf(
        &line, "  errors %" PRIu64 "  keys %" PRIu64 "  scheduling %.0f ms  processing %.0f ms",
        last->sum.errors, last->sum.keys, (double)last->scheduling_us / 1e3,
        (double)last->processing_us / 1e3);
    log_show_status(buffer_slice(&line));
}

void status_show_progress(struct status *s, const struct runner *r)
{
    int share = read_so_far(s, r);
    OWNED char *line = share < 0 || share == 100
                           ? memory_text("computing  (Ctrl-C stops)")
                           : text_format("reading: %d %%  (Ctrl-C stops)", share);
    log_show_status(slice_of(line));
}

/* Returns the first output's target, and counts the outputs. Skips the engine's own outputs, and
 * outputs to the terminal. */
static const char *find_folder(const struct graph *g, uint32_t *count)
{
    const char *folder = NULL;
    *count = 0;
    for (uint32_t i = 0; i < g->output_count; i++) {
        const struct graph_output *o = &g->outputs[i];
        if (o->operator_id != 0 && o->target[0] != '\0' && strcmp(o->target, "stdout") != 0) {
            folder = folder == NULL ? o->target : folder;
            *count += 1;
        }
    }
    return folder;
}

static char *describe_begin(const struct driver *d)
{
    uint64_t before = d->last.number - d->epochs_run;
    return before == 0
               ? memory_text("runs")
               : text_format("continues after batch %" PRIu64 " (--fresh starts over)", before);
}

void status_greet(struct status *s, const struct runner *r)
{
    if (!s->is_live || s->has_greeted || job_is_bounded(&r->now->job)) {
        return;
    }
    const struct graph *g = r->now->job.graph;
    uint32_t count = 0;
    const char *folder = find_folder(g, &count);
    OWNED char *usual = text_path(".tidemill", g->name);
    bool is_usual = strcmp(usual, r->data.path) == 0;
    OWNED char *job = text_shell_word(is_usual ? g->name : r->data.path);
    OWNED char *begun = describe_begin(&r->now->driver);
    log_info("%s %s%s%s%s; to inspect it: tidemill attach %s%s", g->name, begun,
             folder == NULL ? "" : ", its rows go to ", folder == NULL ? "" : folder,
             count > 1 ? " and others" : "", is_usual ? "" : "--data ", job);
    s->has_greeted = true;
}

/* --once found nothing to do. */
static void say_nothing_new(const struct runner *r)
{
    uint64_t files = count(r).files_done;
    if ((r->receivers.count > 0 || count(r).has_messages) && files == 0) {
        log_info("nothing new: all that was received is done at batch %" PRIu64
                 "; --fresh starts over",
                 r->now->driver.last.number);
        return;
    }
    log_info("nothing new: %" PRIu64 " %s done at batch %" PRIu64 "; --fresh starts over", files,
             files == 1 ? "file" : "files", r->now->driver.last.number);
}

static void status_open_windows(struct runner *r)
{
    uint64_t count = stages_count_windows(&r->now->driver.stages);
    if (count > 0) {
        log_info("%" PRIu64 " %s left to the next run", count,
                 count == 1 ? "window is open, and is" : "windows are open, and are");
    }
    count = stages_count_held(&r->now->driver.stages);
    if (count > 0) {
        log_info("%" PRIu64 " %s for the watermark, and %s left to the next run", count,
                 count == 1 ? "record waits" : "records wait", count == 1 ? "is" : "are");
    }
}

/* Describes what --once has not read. @owns the caller */
static char *describe_rest(struct source_count rest)
{
    if (rest.is_unlisted) {
        return memory_text("files that were not listed yet");
    }
    OWNED char *messages = rest.is_cut_off ? memory_text("unread messages")
                                           : text_format("%" PRIu64 " messages", rest.lag);
    if (rest.has_messages && rest.files == 0 && rest.received_bytes == 0) {
        return memory_text(messages);
    }
    OWNED char *received = text_format(" and %" PRIu64 " received bytes", rest.received_bytes);
    return text_format("%" PRIu64 " files with %" PRIu64 " bytes%s%s%s", rest.files, rest.bytes,
                       rest.received_bytes > 0 ? received : "", rest.has_messages ? " and " : "",
                       rest.has_messages ? messages : "");
}

void status_describe_end(struct runner *r, struct error *e)
{
    uint64_t epochs = r->now->job.publisher_open ? publisher_waiting(&r->now->job.publisher) : 0;
    if (r->ending.end == RUNNER_STOPPED && epochs > 0) {
        uint64_t rows = publisher_waiting_rows(&r->now->job.publisher);
        error_set(e, MILL_ESTOPPED,
                  "stopped at batch %" PRIu64 "; %" PRIu64
                  " %s not published yet. The next start publishes %s",
                  r->now->driver.last.number, rows, rows == 1 ? "row is" : "rows are",
                  rows == 1 ? "it" : "them");
    } else if (r->ending.end == RUNNER_STOPPED && job_is_bounded(&r->now->job) &&
               publishing_is_connecting(&r->publishing)) {
        error_set(e, MILL_ESTOPPED, "stopped before it read any input. Start again to continue");
    } else if (r->ending.end == RUNNER_STOPPED && job_is_bounded(&r->now->job)) {
        OWNED char *rest = describe_rest(count(r));
        error_set(e, MILL_ESTOPPED,
                  "stopped at batch %" PRIu64 "; %s are left. Start again to continue",
                  r->now->driver.last.number, rest);
    } else if (job_is_bounded(&r->now->job) && r->now->driver.epochs_run == 0) {
        say_nothing_new(r);
    }
    if (r->ending.end == RUNNER_FINISHED && r->now->job.options.keep_open) {
        status_open_windows(r);
    }
}
