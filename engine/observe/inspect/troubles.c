#include "observe/inspect/troubles.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/memory.h"
#include "cluster/kafka_committer.h"
#include "job/start/lock_file.h"
#include "job/start/script_link.h"
#include "observe/inspect/growing.h"
#include "observe/inspect/series_sets.h"
#include "observe/inspect/survey.h"
#include "pipeline/data/doubts.h"
#include "pipeline/data/pack.h"
#include "pipeline/flow/state_memory.h"
#include "pipeline/output/kept_rows.h"
#include "pipeline/output/remote.h"
#include "pipeline/receive/tls_server.h"
#include "pipeline/source/source_report.h"
#include "runtime/run/log_queue.h"
#include "runtime/run/output_figures.h"
#include "runtime/run/status.h"

/* An output is behind when its oldest rows have waited this long, plus two batch intervals. */
#define BEHIND_MS 10000
/* Refused or dropped rows are a trouble for this long after the last such row. */
#define RECENT_MS (INT64_C(24) * 3600 * 1000)

static const char *const kind_names[TROUBLE_KINDS] = {
    [TROUBLE_SOURCE_DOWN] = "source_down",
    [TROUBLE_FILE_UNREADABLE] = "file_unreadable",
    [TROUBLE_OUTPUT_DOWN] = "output_down",
    [TROUBLE_OUTPUT_BEHIND] = "output_behind",
    [TROUBLE_OUTPUT_REFUSING] = "output_refusing",
    [TROUBLE_OUT_OF_SYNC] = "output_out_of_sync",
    [TROUBLE_ROWS_REFUSED] = "rows_refused",
    [TROUBLE_ROWS_DROPPED] = "rows_dropped",
    [TROUBLE_TABLE_STALE] = "table_stale",
    [TROUBLE_LOOKUP_DOWN] = "lookup_down",
    [TROUBLE_RELOAD_REFUSED] = "reload_refused",
    [TROUBLE_RELOAD_WITHDRAWN] = "reload_withdrawn",
    [TROUBLE_OTHER_SCRIPT] = "other_script",
    [TROUBLE_DEAD_LETTERS] = "dead_letters_kept",
    [TROUBLE_REFUSED_KEPT] = "refused_rows_kept",
    [TROUBLE_VALUES_DOUBTED] = "values_doubted",
    [TROUBLE_LOG_LOST] = "log_lost",
    [TROUBLE_METRICS_LEFT_OUT] = "metrics_left_out",
    [TROUBLE_CERTIFICATE] = "certificate",
    [TROUBLE_CLUSTER_WAITING] = "cluster_waiting",
    [TROUBLE_SURVEY_REFUSED] = "survey_refused",
    [TROUBLE_STATE_MIXED] = "state_mixed",
    [TROUBLE_CONNECTOR_NOTICE] = "connector_notice",
    [TROUBLE_STATE_GROWS] = "state_grows",
    [TROUBLE_DISK_FILLS] = "disk_fills",
};

/* --- finding them --- */

/* @param reason  ownership is taken */
static struct trouble *add(struct troubles *t, enum trouble_kind kind, const char *label,
                           char *reason)
{
    t->items = memory_room(t->items, t->count, &t->capacity, sizeof *t->items);
    t->items[t->count] = (struct trouble){.kind = kind, .label = label, .reason = reason};
    return &t->items[t->count++];
}

static struct trouble *add_outage(struct troubles *t, enum trouble_kind kind, const char *label,
                                  const struct outage *down)
{
    struct trouble *one = add(t, kind, label, memory_text(down->reason));
    one->since_us = down->since_us;
    return one;
}

static void find_unreadable(struct troubles *t, struct source *source, const char *label)
{
    struct source_count c = {0};
    source_count(source, &c);
    if (c.unreadable > 0) {
        OWNED char *path = source_name_partition(source, c.last_unreadable);
        OWNED char *others = text_format(" and %" PRIu64 " more", c.unreadable - 1);
        add(t, TROUBLE_FILE_UNREADABLE, label,
            text_format("%s%s cannot be read, and %s left out for now; the log says why", path,
                        c.unreadable > 1 ? others : "", c.unreadable > 1 ? "are" : "is"));
    }
}

static void find_sources(struct troubles *t, const struct job *job)
{
    const struct graph *g = job->graph;
    struct outage down;
    for (uint32_t i = 0; i < g->source_count; i++) {
        const char *label = g->operators[g->sources[i].operator_id].label;
        find_unreadable(t, job->sources[i], label);
        if (source_find_outage(job->sources[i], &down)) {
            add_outage(t, TROUBLE_SOURCE_DOWN, label, &down)->hinders = true;
        }
    }
    for (uint32_t i = 0; i < g->side_count; i++) {
        if (side_tables_find_outage(job->sides, i, &down)) {
            char *reason = text_format("%s; the rows stay as they were", down.reason);
            add(t, TROUBLE_TABLE_STALE, g->sides[i].label, reason)->since_us = down.since_us;
        }
    }
}

static void find_lookups(struct troubles *t, const struct driver *d)
{
    const struct graph *g = d->job->graph;
    struct outage down;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        const struct stage_server *server = d->stages.servers[i];
        if (server != NULL && outage_read(&server->outage, &down)) {
            const char *label = g->operators[g->stages[i].operator_id].label;
            add_outage(t, TROUBLE_LOOKUP_DOWN, label, &down)->hinders = server->is_waiting;
        }
    }
}

static char *describe_rows(uint64_t count, const char *of_one, const char *of_many)
{
    return text_format("%" PRIu64 " %s %s", count, count == 1 ? "row" : "rows",
                       count == 1 ? of_one : of_many);
}

/* Return an output's message without the label at its beginning. */
static const char *after_label(const char *reason, const char *label)
{
    size_t size = strlen(label);
    return text_starts_with(reason, label) && text_starts_with(reason + size, ": ")
               ? reason + size + 2
               : reason;
}

static void add_backlog(struct troubles *t, const struct output_figures *f, int64_t batch_ms)
{
    const struct output_backlog *b = &f->backlog;
    if (!b->is_down && !b->is_full && f->age_ms <= BEHIND_MS + 2 * batch_ms) {
        return;
    }
    OWNED char *rows = describe_rows(b->rows, "waits", "wait");
    OWNED char *age = b->batches == 0
                          ? memory_text("")
                          : text_format(", the oldest for %" PRId64 " s", f->age_ms / 1000);
    char *reason =
        text_format("%s%s%s%s%s", rows, age, b->is_full ? ", and the backlog is full" : "",
                    b->is_down ? ": " : "", b->is_down ? after_label(b->reason, b->label) : "");
    struct trouble *one =
        add(t, b->is_down ? TROUBLE_OUTPUT_DOWN : TROUBLE_OUTPUT_BEHIND, b->label, reason);
    one->count = b->rows;
    one->since_us = b->down_since_us;
    one->hinders = b->is_full;
}

/* The clock may have been wrong, in either direction. */
static bool is_recent(int64_t at_ms)
{
    int64_t now_ms = clock_now_ms(&clock_machine);
    return at_ms > now_ms - RECENT_MS && at_ms < now_ms + RECENT_MS;
}

/*
 * Return how many refused rows to report. Rows of earlier runs that are in the data directory are
 * left to find_kept.
 */
static uint64_t count_refused(const struct troubles *t, const struct row_totals *totals)
{
    bool is_in_folder = strchr(totals->place, '/') != NULL;
    bool is_told = is_recent(totals->refused_at_ms) || (t->has_past && totals->refused > 0);
    return is_told ? totals->refused + (is_in_folder ? 0 : totals->refused_before) : 0;
}

static void add_refusals(struct troubles *t, const struct output_figures *f)
{
    const char *label = f->backlog.label;
    if (f->is_refusing) {
        char *ratio = output_figures_describe_ratio(t->runner->now, f);
        add(t, TROUBLE_OUTPUT_REFUSING, label, ratio)->hinders =
            f->recent.refused >= f->recent.sent;
    }
    uint64_t refused = count_refused(t, &f->totals);
    if (refused > 0) {
        OWNED char *rows = describe_rows(refused, "was refused, and is", "were refused, and are");
        struct trouble *one = add(t, TROUBLE_ROWS_REFUSED, label,
                                  text_format("%s kept in %s unless deleted since; the last: %s",
                                              rows, f->totals.place, f->totals.reason));
        one->count = refused;
        one->kept_in = memory_text(f->totals.place);
    }
}

static void find_out_of_sync(struct troubles *t, const struct job *job)
{
    for (uint32_t i = 0; i < job->output_count; i++) {
        const struct remote *r = remote_of(job->outputs[i]);
        char *reason = r == NULL ? NULL : sync_notes_trouble(&r->sync);
        if (reason != NULL) {
            (void)add(t, TROUBLE_OUT_OF_SYNC, r->base.graph->label, reason);
        }
    }
}

static void find_outputs(struct troubles *t, struct script_run *s)
{
    for (uint32_t i = 0; i < output_figures_count(s); i++) {
        struct output_figures f;
        output_figures_get(s, i, &f);
        add_backlog(t, &f, s->job.graph->options.batch_ms);
        add_refusals(t, &f);
        if (f.backlog.dropped_rows > 0 && is_recent(f.backlog.dropped_at_ms)) {
            OWNED char *rows = describe_rows(f.backlog.dropped_rows, "was", "were");
            char *reason = text_format("%s dropped, because the backlog was full", rows);
            add(t, TROUBLE_ROWS_DROPPED, f.backlog.label, reason)->count = f.backlog.dropped_rows;
        }
    }
}

/* @param index  counts the sources, and then the outputs
 * @return false: there are no more */
static bool read_own_figures(const struct job *job, uint32_t index, struct figures *f,
                             uint32_t *operator_id)
{
    const struct graph *g = job->graph;
    if (index >= g->source_count + job->output_count) {
        return false;
    }
    bool is_source = index < g->source_count;
    uint32_t at = is_source ? index : index - g->source_count;
    const struct figures *own = is_source
                                    ? &job->sources[at]->figures
                                    : forwarders_own_figures(kafka_committer_forwarders(job), at);
    *f = figures_read(own != NULL ? own : &job->outputs[at]->figures);
    *operator_id = is_source ? g->sources[at].operator_id : g->outputs[at].operator_id;
    return true;
}

static void find_notices(struct troubles *t, const struct job *job)
{
    struct figures f;
    for (uint32_t i = 0, id = 0; read_own_figures(job, i, &f, &id); i++) {
        if (*f.notice != '\0') {
            (void)add(t, TROUBLE_CONNECTOR_NOTICE, job->graph->operators[id].label,
                      memory_text(f.notice));
        }
    }
}

static void find_mixed(struct troubles *t, const struct driver *d)
{
    const struct graph *g = d->job->graph;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        const struct graph_stage *s = &g->stages[i];
        const struct identity *state =
            s->has_state ? identity_find(&d->job->identities, IDENTITY_STATE, i) : NULL;
        if (state == NULL || state->mixed == NULL) {
            continue;
        }
        bool is_by_event = state_memory_of(s) == MEMORY_EVENT_TIME && g->cluster.count == 0;
        int64_t now_ms = is_by_event ? times_in_force(&d->commit.times, i) : d->last.time_ms;
        OWNED char *word = text_shell_word(state->identity);
        if (now_ms < state->history.mixed_until_ms) {
            const struct graph_operator *o = &g->operators[s->operator_id];
            struct trouble *one = add(
                t, TROUBLE_STATE_MIXED, graph_json_label(o),
                text_format("it mixes values of an earlier script with new ones, since %s. "
                            "Reload with %s--keep-state %s or --reset-state %s",
                            state->mixed, g->cluster.count == 0 ? "--rebuild, " : "", word, word));
            one->step = o->json_label != NULL ? o->label : NULL;
        }
    }
}

static void find_growth(struct troubles *t, struct growth *growth, const struct job *job)
{
    const struct graph *g = job->graph;
    struct state_growth state;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        if (growth_of_state(growth, job, i, &state) && state.only_grows) {
            const struct graph_operator *o = &g->operators[state.operator_id];
            add(t, TROUBLE_STATE_GROWS, graph_json_label(o), growth_describe_state(&state))->step =
                o->json_label != NULL ? o->label : NULL;
        }
    }
    struct disk_growth disks[GROWTH_DISKS_MAX];
    for (uint32_t i = 0, count = growth_of_disks(growth, job, disks); i < count; i++) {
        char *reason = growth_describe_disk(&disks[i]);
        uint32_t id = disks[i].operator_id;
        if (reason != NULL) {
            (void)add(t, TROUBLE_DISK_FILLS, id == 0 ? "data directory" : g->operators[id].label,
                      reason);
        }
    }
}

static void find_reload(struct troubles *t, const struct trouble_notes *notes)
{
    if (notes->reload_refused_us != 0) {
        char *reason = text_format("refused, so the previous script keeps running: %s",
                                   notes->reload_refusal.message);
        add(t, TROUBLE_RELOAD_REFUSED, "reload", reason)->since_us = notes->reload_refused_us;
    }
    if (notes->withdrawn_us != 0) {
        char *reason = memory_text(notes->withdrawal.message);
        add(t, TROUBLE_RELOAD_WITHDRAWN, "reload", reason)->since_us = notes->withdrawn_us;
    }
}

/*
 * Add a trouble if a restart would run another script. In a cluster, a start uses the cluster's
 * script.
 */
static void find_other_script(struct troubles *t, const struct runner *r)
{
    if (r->cluster != NULL || r->data.in_memory) {
        return;
    }
    char real[PATH_MAX];
    const struct source_text *source = r->now->job.options.source;
    OWNED char *started = lock_file_find_note(r->data.lock, "started");
    OWNED char *running = script_link_path(source);
    bool is_same = started[0] == '\0' || strcmp(started, running) == 0 ||
                   (realpath(started, real) != NULL && strcmp(real, source->canonical) == 0);
    if (!is_same) {
        (void)add(t, TROUBLE_OTHER_SCRIPT, "script",
                  text_format("the job runs %s, but starts with %s; copy the script there, and "
                              "reload the job with that file",
                              running, started));
    }
}

static void add_kept(struct troubles *t, enum trouble_kind kind, const char *label,
                     const struct kept_files *k, const char *folder)
{
    if (k->records == 0) {
        return;
    }
    struct trouble *one = add(t, kind, label,
                              text_format("%s%" PRIu64 " %s in %s", k->is_estimated ? "about " : "",
                                          k->records, k->records == 1 ? "waits" : "wait", folder));
    one->count = k->records;
    one->kept_in = memory_text(folder);
}

static void find_kept(struct troubles *t, const struct data_folder *data,
                      struct trouble_notes *notes)
{
    if (data->dead_letters != NULL) {
        kept_files_count(&notes->dead_letters, &data->disk, data->dead_letters);
        /* A script that lets them give way expects them. `errors` still lists them. */
        if (t->has_past || !t->runner->now->job.graph->options.drops_dead_letters) {
            add_kept(t, TROUBLE_DEAD_LETTERS, "dead letters", &notes->dead_letters,
                     data->dead_letters);
        }
        OWNED char *refused = text_path(data->path, KEPT_ROWS_FOLDER);
        kept_files_count(&notes->refused_rows, &data->disk, refused);
        add_kept(t, TROUBLE_REFUSED_KEPT, "refused rows", &notes->refused_rows, refused);
    }
}

static void find_doubts(struct troubles *t)
{
    OWNED_TEXTS doubts = {0};
    doubts_list(&doubts);
    for (uint32_t i = 0; i < doubts.count; i++) {
        (void)add(t, TROUBLE_VALUES_DOUBTED, "values", memory_text(doubts.items[i]));
    }
}

static void find_log(struct troubles *t)
{
    uint64_t lost = log_queue_lost();
    if (lost > 0) {
        char *reason =
            text_format("%" PRIu64 " %s lost, because standard error did not take %s", lost,
                        lost == 1 ? "line is" : "lines are", lost == 1 ? "it" : "them");
        add(t, TROUBLE_LOG_LOST, "the log", reason)->count = lost;
    }
}

static bool has_series(const struct runner *r, const struct graph_output *output)
{
    return r->notes.series != NULL && series_sets_take(output);
}

static void add_left_out(struct troubles *t, const char *label, uint64_t count, const char *what,
                         const char *why)
{
    if (count > 0) {
        char *reason = text_format("%" PRIu64 " %s%s left out: %s", count, what,
                                   count == 1 ? " was" : "s were", why);
        add(t, TROUBLE_METRICS_LEFT_OUT, label, reason)->count = count;
    }
}

static void find_metrics(struct troubles *t, struct runner *r)
{
    const struct graph *g = r->now->job.graph;
    for (const struct graph_output *o = g->outputs; o < g->outputs + g->output_count; o++) {
        if (has_series(r, o)) {
            struct series_figures f = series_sets_figures(r->notes.series, o);
            add_left_out(t, o->label, f.wrong, "value", f.fault);
            add_left_out(t, o->label, f.over_limit, "row", SERIES_OVER_LIMIT);
        }
    }
}

static void find_certificates(struct troubles *t)
{
    for (struct tls_server *s = NULL; (s = tls_server_next(s)) != NULL;) {
        struct tls_figures f = tls_server_figures(s);
        if (f.renewal != NULL) {
            (void)add(t, TROUBLE_CERTIFICATE, f.listener, memory_text(f.renewal));
        }
        if (f.dates != NULL) {
            (void)add(t, TROUBLE_CERTIFICATE, f.listener, memory_text(f.dates));
        }
    }
}

static void find_cluster(struct troubles *t, const struct runner *r)
{
    struct outage wait;
    if (cluster_find_wait(r->cluster, &wait)) {
        add_outage(t, TROUBLE_CLUSTER_WAITING, "the instance", &wait)->hinders = true;
    }
    if (survey_find_refusal(r->survey, &wait)) {
        (void)add_outage(t, TROUBLE_SURVEY_REFUSED, "the instance", &wait);
    }
}

static void find_all(struct troubles *t, struct runner *r, bool has_past)
{
    *t = (struct troubles){.runner = r, .has_past = has_past};
    find_cluster(t, r);
    find_sources(t, &r->now->job);
    find_lookups(t, &r->now->driver);
    find_outputs(t, r->now);
    find_out_of_sync(t, &r->now->job);
    find_notices(t, &r->now->job);
    find_mixed(t, &r->now->driver);
    find_growth(t, &r->notes.growth, &r->now->job);
    find_reload(t, &r->notes);
    find_other_script(t, r);
    find_kept(t, &r->data, &r->notes);
    find_doubts(t);
    find_log(t);
    find_metrics(t, r);
    find_certificates(t);
}

void troubles_find(struct troubles *t, struct runner *r)
{
    find_all(t, r, false);
}

void troubles_find_with_past(struct troubles *t, struct runner *r)
{
    find_all(t, r, true);
}

void troubles_deinit(struct troubles *t)
{
    for (uint32_t i = 0; i < t->count; i++) {
        memory_free(t->items[i].reason);
        memory_free(t->items[i].kept_in);
    }
    memory_free(t->items);
    *t = (struct troubles){.runner = NULL};
}

const struct trouble *troubles_find_hindering(const struct troubles *t)
{
    for (uint32_t i = 0; i < t->count; i++) {
        if (t->items[i].hinders) {
            return &t->items[i];
        }
    }
    return NULL;
}

/* A job that waits for its outputs does not count: it does so briefly after each large batch, and
 * a long wait is a trouble of the output. */
char *troubles_describe_stoppage(const struct troubles *t)
{
    for (const struct trouble *one = t->items; one < t->items + t->count; one++) {
        if (one->hinders || one->kind == TROUBLE_OUTPUT_DOWN ||
            one->kind == TROUBLE_OUTPUT_BEHIND || one->kind == TROUBLE_OUTPUT_REFUSING ||
            one->kind == TROUBLE_OUT_OF_SYNC) {
            return text_format("%s: %s", one->label, one->reason);
        }
    }
    const struct runner *r = t->runner;
    bool is_held = r->is_paused || r->now->driver.status == DRIVER_WAITS_FOR_SPACE ||
                   (r->waits_to_begin && publishing_is_connecting(&r->publishing));
    const char *held_by = is_held ? status_held_by(r) : NULL;
    return held_by == NULL ? NULL : text_format("the job takes no input: %s", held_by);
}

/* --- what a client gets --- */

const char *trouble_kind_name(enum trouble_kind kind)
{
    return kind_names[kind];
}

void trouble_pack(const struct trouble *one, struct buffer *into)
{
    pack_map(into, 5u + (one->since_us != 0) + (one->kept_in != NULL) + (one->step != NULL));
    pack_text(into, "kind", kind_names[one->kind]);
    pack_text(into, "operator", one->label);
    if (one->step != NULL) {
        pack_text(into, "step", one->step);
    }
    pack_number(into, "count", (double)one->count);
    pack_text(into, "reason", one->reason);
    pack_flag(into, "hinders", one->hinders);
    if (one->since_us != 0) {
        int64_t age_ms = (clock_elapsed_us() - one->since_us) / 1000;
        pack_number(into, "age", (double)age_ms);
    }
    if (one->kept_in != NULL) {
        pack_text(into, "kept_in", one->kept_in);
    }
}

void troubles_pack(const struct troubles *t, struct buffer *into)
{
    pack_array(into, t->count);
    for (uint32_t i = 0; i < t->count; i++) {
        trouble_pack(&t->items[i], into);
    }
}

static void pack_kept(const char *name, const struct kept_files *k, struct buffer *into)
{
    pack_name(into, name);
    pack_map(into, 4);
    pack_number(into, "records", (double)k->records);
    pack_number(into, "files", (double)k->files);
    pack_number(into, "bytes", (double)k->bytes);
    pack_text(into, "is", k->is_estimated ? "estimated" : "exact");
}

static void pack_metrics(struct runner *r, struct buffer *into)
{
    const struct graph *g = r->now->job.graph;
    size_t begin = into->size;
    for (const struct graph_output *o = g->outputs; o < g->outputs + g->output_count; o++) {
        if (has_series(r, o)) {
            struct series_figures f = series_sets_figures(r->notes.series, o);
            pack_map(into, 5);
            pack_text(into, "output", o->label);
            pack_text(into, "id", stats_id(&r->now->stats, &r->now->job, o->operator_id));
            pack_number(into, "series", (double)f.series);
            pack_number(into, "wrong", (double)f.wrong);
            pack_number(into, "over_limit", (double)f.over_limit);
        }
    }
    pack_array_from(into, begin);
}

static void pack_own_figures(struct script_run *s, struct buffer *into)
{
    size_t begin = into->size;
    struct figures f;
    for (uint32_t i = 0, id = 0; read_own_figures(&s->job, i, &f, &id); i++) {
        for (const struct figure *one = f.items; one < f.items + f.count; one++) {
            pack_map(into, 4);
            pack_text(into, "connector", s->job.graph->operators[id].label);
            pack_text(into, "id", stats_id(&s->stats, &s->job, id));
            pack_text(into, "figure", one->name);
            pack_number(into, one->is_gauge ? "value" : "count", one->value);
        }
    }
    pack_array_from(into, begin);
}

static void pack_tls(struct buffer *into)
{
    size_t begin = into->size;
    for (struct tls_server *s = NULL; (s = tls_server_next(s)) != NULL;) {
        struct tls_figures f = tls_server_figures(s);
        pack_map(into, 8);
        pack_text(into, "listener", f.listener);
        pack_text(into, "file", f.identity->file);
        pack_text(into, "subject", f.identity->own.subject);
        pack_number(into, "expires", (double)f.identity->first_gone.expires.ms);
        pack_number(into, "handshakes", (double)f.handshakes);
        pack_number(into, "failed", (double)f.failures);
        pack_text(into, "last_failure", f.last_failure);
        pack_number(into, "renewal_failed", f.renewal != NULL);
    }
    pack_array_from(into, begin);
}

void troubles_pack_stats(const struct troubles *t, struct buffer *into)
{
    const struct trouble_notes *notes = &t->runner->notes;
    pack_name(into, "troubles");
    troubles_pack(t, into);
    pack_name(into, "outputs");
    output_figures_pack(t->runner->now, into);
    pack_name(into, "metrics");
    pack_metrics(t->runner, into);
    pack_name(into, "figures");
    pack_own_figures(t->runner->now, into);
    pack_name(into, "tls");
    pack_tls(into);
    growing_pack(t->runner, into);
    pack_kept("refused_rows", &notes->refused_rows, into);
    pack_kept("dead_letters", &notes->dead_letters, into);
    pack_number(into, "retried_letters", (double)notes->retried_letters);
    pack_number(into, "retried_failures", (double)notes->retried_failures);
    pack_number(into, "refused_reloads", (double)notes->refused_reloads);
    pack_number(into, "withdrawn_reloads", (double)notes->withdrawn_reloads);
    pack_number(into, "undrained_withdrawals",
                (double)agreement_count_undrained(t->runner->agreement));
    pack_number(into, "repairs", (double)notes->repairs);
    pack_number(into, "rejoins", (double)cluster_rejoins(t->runner->cluster));
    pack_number(into, "lost_log_lines", (double)log_queue_lost());
}
