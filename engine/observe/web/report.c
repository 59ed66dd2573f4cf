#include "observe/web/report.h"

#include <math.h>
#include <sys/resource.h>
#include <sys/statvfs.h>

#include "base/clock.h"
#include "base/kinds.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "job/epoch/rejects_pack.h"
#include "observe/inspect/overview.h"
#include "observe/inspect/question.h"
#include "pipeline/data/pack.h"
#include "pipeline/source/source_report.h"
#include "runtime/run/status.h"

#define LINE_SEARCH_BYTES (256 * KIB) /* an error further on has only its offset */

static struct source_count count_unread(const struct job *job)
{
    return sources_count(job->sources, job->graph->source_count);
}

const char *report_hindrance(const struct runner *r)
{
    if (r->ending.stop_wanted || r->ending.end != RUNNER_RUNS || r->ending.next != RUNNER_RUNS) {
        return "the job is stopping";
    }
    bool only_reloads = r->handover.next != NULL && r->waits_to_begin && !r->is_paused &&
                        !publishing_holds_input(&r->publishing, r->now->driver.last.number);
    if (status_held_by(r) != NULL && !only_reloads) {
        return status_held_by(r);
    }
    return count_unread(&r->now->job).is_cut_off ? "a source's brokers do not answer" : NULL;
}

char *report_unready(const struct troubles *troubles)
{
    const char *hindrance = report_hindrance(troubles->runner);
    const struct trouble *one = troubles_find_hindering(troubles);
    if (one == NULL) {
        return memory_text(hindrance);
    }
    return text_format("%s%s%s: %s", hindrance == NULL ? "" : hindrance,
                       hindrance == NULL ? "" : "; ", one->label, one->reason);
}

static double lowest_watermark(const struct times *times)
{
    double lowest = (double)NAN;
    for (uint32_t i = 0; i < times->count; i++) {
        if (times->marks[i].now_ms != WATERMARK_NONE) {
            lowest = fmin(lowest, (double)times->marks[i].now_ms);
        }
    }
    return lowest;
}

void report_sample(const struct runner *r, struct time_series *time_series)
{
    struct source_count left = count_unread(&r->now->job);
    time_series->now[TIME_SERIES_TIME_MS] = (double)clock_now_ms(&clock_machine);
    time_series->now[TIME_SERIES_WATERMARK_MS] = lowest_watermark(&r->now->driver.commit.times);
    time_series->now[TIME_SERIES_LAG_BYTES] = (double)(left.bytes + left.received_bytes);
    time_series->now[TIME_SERIES_LAG_MESSAGES] = left.has_messages ? (double)left.lag : (double)NAN;
    time_series_sample(time_series, report_hindrance(r) != NULL);
}

static double seconds_of(struct timeval time)
{
    return (double)time.tv_sec + (double)time.tv_usec / 1e6;
}

static void pack_process(const struct runner *r, struct buffer *b)
{
    struct rusage usage = {0};
    size_t resident = 0;
    getrusage(RUSAGE_SELF, &usage);
    (void)uv_resident_set_memory(&resident);
    pack_map(b, 4);
    pack_number(b, "begun", (double)r->begun_us);
    pack_number(b, "cpu_s", seconds_of(usage.ru_utime) + seconds_of(usage.ru_stime));
    pack_number(b, "resident", (double)resident);
    pack_number(b, "uptime", (double)(clock_elapsed_us() - r->begun_us) / 1e3);
}

/* The map is empty if the file system does not tell. */
static void pack_disk(const char *data_path, struct buffer *b)
{
    struct statvfs disk;
    bool is_known = statvfs(data_path, &disk) == 0 && disk.f_blocks > 0;
    pack_map(b, is_known ? 2 : 0);
    if (is_known) {
        pack_number(b, "free", (double)disk.f_bavail * (double)disk.f_frsize);
        pack_number(b, "size", (double)disk.f_blocks * (double)disk.f_frsize);
    }
}

static void pack_job(const struct troubles *troubles, struct buffer *b)
{
    struct runner *r = troubles->runner;
    OWNED char *unready = report_unready(troubles);
    struct job *job = &r->now->job;
    const char *hindrance = report_hindrance(r);
    uint64_t epoch = r->now->driver.last.number;
    pack_map(b, 11);
    pack_text(b, "name", job->graph->name);
    pack_text(b, "version", TIDEMILL_VERSION);
    pack_text(b, "hindrance", hindrance == NULL ? "" : hindrance);
    pack_text(b, "unready", unready == NULL ? "" : unready);
    pack_number(b, "ready", unready == NULL);
    pack_number(b, "paused", r->is_paused);
    pack_number(b, "epoch", (double)epoch);
    pack_number(b, "dead_letters_max", (double)job->graph->options.dead_letters_max);
    pack_number(b, "drops_dead_letters", job->graph->options.drops_dead_letters);
    pack_number(b, "interval", (double)job->graph->options.batch_ms);
    pack_number(b, "unpublished",
                job->publisher_open ? (double)publishing_behind(&r->publishing, epoch) : 0);
}

static void pack_sums(const struct time_series_sums *s, struct buffer *b)
{
    pack_map(b, 7);
    pack_number(b, "batches", (double)s->batches);
    pack_number(b, "records", (double)s->records);
    pack_number(b, "bytes", (double)s->bytes);
    pack_number(b, "rows", (double)s->rows);
    pack_number(b, "errors", (double)s->errors);
    pack_number(b, "late", (double)s->late);
    pack_number(b, "until", (double)s->until_us / 1e3);
}

static void pack_operator(const struct graph_operator *o, uint32_t id, struct buffer *b)
{
    pack_map(b, 3);
    pack_number(b, "id", id);
    pack_text(b, "label", graph_json_label(o));
    pack_name(b, "inputs");
    pack_array(b, o->input_count);
    for (uint32_t i = 0; i < o->input_count; i++) {
        pack_double(b, o->inputs[i]);
    }
}

/* Append the same operators as the stats have, in the same order. */
static void pack_graph(const struct graph *g, struct buffer *b)
{
    size_t begin = b->size;
    for (uint32_t id = 1; id <= g->operator_count; id++) {
        if (g->operators[id].role != ROLE_UNUSED) {
            pack_operator(&g->operators[id], id, b);
        }
    }
    pack_array_from(b, begin);
}

static void pack_settings(const struct settings *settings, struct buffer *b)
{
    pack_map(b, settings->count);
    for (const struct setting *s = settings->items; s < settings->items + settings->count; s++) {
        if (s->type == SETTING_TEXT) {
            pack_text(b, s->name, s->text);
        } else {
            pack_number(b, s->name, s->number);
        }
    }
}

static void pack_charts(const struct graph *g, struct buffer *b)
{
    size_t begin = b->size;
    for (uint32_t i = 0; i < g->output_count; i++) {
        if (kind_can(g->outputs[i].kind, CAPABILITY_SHOWS_CHART)) {
            pack_settings(&g->outputs[i].settings, b);
        }
    }
    pack_array_from(b, begin);
}

static void pack_questions(const struct runner *r, struct buffer *into)
{
    uint32_t shards = r->cluster == NULL ? SHARDS_ALL : cluster_current_shards(r->cluster);
    for (const struct question_ops *const *q = question_kinds; *q != NULL; q++) {
        struct error e;
        pack_name(into, (*q)->name);
        if ((*q)->pack_for_page(&r->now->job, shards, into, &e) != 0) {
            OWNED char *topic = text_format("%s of the page", (*q)->name);
            log_warn_once(topic, "the dashboard lacks some %s: %s", (*q)->name, e.message);
        }
    }
}

void report_pack(struct runner *r, const struct time_series *time_series, bool is_for_page,
                 struct buffer *into)
{
    struct script_run *now = r->now;
    OWNED_TROUBLES troubles;
    troubles_find(&troubles, r);
    bool with_cluster = is_for_page && r->overview != NULL;
    pack_map(into, 10u + (is_for_page ? question_count() : 0) + with_cluster);
    pack_name(into, "job");
    pack_job(&troubles, into);
    pack_name(into, "process");
    pack_process(r, into);
    pack_name(into, "disk");
    pack_disk(r->data.path, into);
    pack_name(into, "sums");
    pack_sums(&time_series->sums, into);
    pack_name(into, "stats");
    size_t begin = into->size;
    stats_pack_figures(&now->stats, &now->driver, into);
    troubles_pack_stats(&troubles, into);
    pack_map_from(into, begin);
    pack_name(into, "errors");
    rejects_pack_within(&now->job, &now->driver.commit.rejects.run, LINE_SEARCH_BYTES, 0, into);
    pack_name(into, "graph");
    pack_graph(now->job.graph, into);
    pack_name(into, "charts");
    pack_charts(now->job.graph, into);
    pack_name(into, "samples");
    time_series_pack(time_series, into);
    pack_name(into, "reloads");
    time_series_pack_reloads(time_series, into);
    if (with_cluster) {
        pack_name(into, "cluster");
        overview_pack_recent(r->overview, into);
    }
    if (is_for_page) {
        pack_questions(r, into);
    }
}
