#include "observe/inspect/steps.h"

#include <math.h>
#include <string.h>

#include "base/check.h"
#include "base/memory.h"
#include "base/text.h"
#include "change/reload/candidate.h"
#include "change/reload/trial.h"
#include "job/epoch/rejects_pack.h"
#include "pipeline/data/pack.h"
#include "runtime/run/background.h"

#define STEP_PREFIX   "step-" /* as compile/steps.lua names their outputs */
#define LIMIT_DEFAULT 10
#define LIMIT_MAX     1000

/* The rows of a step. */
struct step {
    struct buffer rows; /* the first rows, packed */
    uint32_t packed;
    uint64_t count;
};

struct inspection {
    struct runner *runner;
    inspect_steps_fn done;
    void *context;
    struct candidate candidate;
    struct job_options options;
    uint32_t limit;
    struct step steps[GRAPH_OUTPUTS_MAX]; /* by output */
    struct buffer answer;
    struct error error;
};

/* --- looking, on a thread of the pool --- */

static void take_rows(void *context, uint32_t output, struct slice rows)
{
    struct inspection *x = context;
    struct step *s = &x->steps[output];
    while (rows.size > 0) {
        const char *end = memchr(rows.data, '\n', rows.size);
        size_t size = end == NULL ? rows.size : (size_t)(end - rows.data);
        if (s->packed < x->limit) {
            pack_string(&s->rows, rows.data, size);
            s->packed++;
        }
        s->count++;
        rows = slice_after(rows, size + (end != NULL));
    }
}

static const struct graph_operator *step_of(const struct graph *g, uint32_t output)
{
    const struct graph_operator *o = &g->operators[g->outputs[output].operator_id];
    bool is_step = o->name != NULL && text_starts_with(o->name, STEP_PREFIX);
    return is_step ? &g->operators[o->inputs[0]] : NULL;
}

static void pack_step(const struct graph_operator *o, const struct step *s, struct buffer *into)
{
    pack_map(into, 3);
    pack_text(into, "step", graph_json_label(o));
    pack_number(into, "count", (double)s->count);
    pack_name(into, "rows");
    pack_array(into, s->packed);
    into->failed = buffer_append(into, s->rows.data, s->rows.size) != 0 || into->failed;
}

/* Return how far a window's watermark was beyond the newest record's time; 0: it was not. */
static int64_t late_by_ms(const struct driver *d)
{
    const struct graph *g = d->job->graph;
    struct host *hosts[LIMIT_WORKERS_MAX];
    uint32_t count = pool_hosts(&d->pool, hosts);
    int64_t late_ms = 0;
    for (uint32_t w = 0; w < count; w++) {
        for (uint32_t i = 0; i < hosts[w]->times.seen_count; i++) {
            const struct host_seen *seen = &hosts[w]->times.seen[i];
            for (uint32_t s = 0; s < g->stage_count; s++) {
                int64_t watermark_ms = d->commit.times.before_ms[s];
                bool is_late = graph_stage_goes_by(&g->stages[s], seen->event) &&
                               !g->stages[s].is_endless && watermark_ms > seen->largest.ms;
                late_ms = is_late ? watermark_ms - seen->largest.ms : late_ms;
            }
        }
    }
    return late_ms;
}

static bool is_by_time(const struct graph_stage *s)
{
    return settings_flag(&s->settings, "is_by_time");
}

/* Append the operators in the order of time, whose rows need not come from the given records. */
static void pack_holders(const struct graph *g, struct buffer *into)
{
    pack_name(into, "in_time_order");
    size_t begin = into->size;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        if (is_by_time(&g->stages[i])) {
            pack_name(into, graph_json_label(&g->operators[g->stages[i].operator_id]));
        }
    }
    pack_array_from(into, begin);
}

static bool drops_fields(const struct graph_stage *s)
{
    return settings_flag(&s->settings, "drops_fields");
}

static uint32_t count_narrowed(const struct graph *g)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        count += drops_fields(&g->stages[i]);
    }
    return count;
}

/* Append the operators whose rows lack fields. compile/kept_fields.lua writes their text. */
static void pack_narrowed(const struct graph *g, struct buffer *into)
{
    pack_name(into, "kept_fields");
    pack_array(into, count_narrowed(g));
    for (const struct graph_stage *s = g->stages; s < g->stages + g->stage_count; s++) {
        if (drops_fields(s)) {
            pack_map(into, 2);
            pack_text(into, "step", graph_json_label(&g->operators[s->operator_id]));
            pack_text(into, "fields", g->operators[s->operator_id].aggregates);
        }
    }
}

static void inspect_steps(void *context, const struct driver *d)
{
    struct inspection *x = context;
    const struct graph *g = d->job->graph;
    for (uint32_t i = 0; i < g->output_count; i++) {
        buffer_init(&x->steps[i].rows, LIMIT_CONTROL_ANSWER_BYTES);
    }
    capture_rows(&d->commit, take_rows, x);
    bool has_narrowed = count_narrowed(g) > 0;
    pack_map(&x->answer, 4u + (x->runner->cluster != NULL) + has_narrowed);
    if (has_narrowed) {
        pack_narrowed(g, &x->answer);
    }
    if (x->runner->cluster != NULL) {
        pack_flag(&x->answer, "in_cluster", true);
    }
    pack_holders(g, &x->answer);
    pack_number(&x->answer, "late_by", (double)late_by_ms(d));
    pack_name(&x->answer, "steps");
    size_t begin = x->answer.size;
    for (uint32_t i = 0; i < g->output_count; i++) {
        if (step_of(g, i) != NULL) {
            pack_step(step_of(g, i), &x->steps[i], &x->answer);
        }
        buffer_deinit(&x->steps[i].rows);
    }
    pack_array_from(&x->answer, begin);
    pack_name(&x->answer, "errors");
    rejects_pack(d->job, &d->commit.rejects.run, &x->answer);
}

static void on_work(void *context)
{
    struct inspection *x = context;
    struct trial_inspector inspector = {.inspect = inspect_steps, .context = x};
    int rc = candidate_load(&x->candidate, &x->options, &x->error);
    rc = rc == 0 ? trial_run(&x->runner->trials, &x->options, x->candidate.records,
                             &x->candidate.data, &inspector, &x->error)
                 : rc;
    if (rc == 0) {
        error_clear(&x->error);
    }
}

/* --- beginning and ending --- */

static void destroy(struct inspection *x)
{
    candidate_close(&x->candidate);
    buffer_deinit(&x->answer);
    memory_free(x);
}

static void on_done(void *context)
{
    struct inspection *x = context;
    candidate_give_records(&x->candidate, x->runner);
    if (x->runner->ending.end == RUNNER_RUNS) {
        x->done(x->context, &x->answer, x->error.code == 0 ? NULL : &x->error);
    }
    destroy(x);
}

/* Return the number of the request's source, from 1; 1 by default; 0: there is no such source. */
static uint32_t find_source(const struct graph *g, struct slice request)
{
    struct slice name = pack_find_text(request, "source", NULL);
    if (name.data == NULL) {
        double number = pack_find_number(request, "source", 1);
        return number >= 1 && number <= g->source_count ? (uint32_t)number : 0;
    }
    for (uint32_t i = 0; i < g->source_count; i++) {
        const struct graph_operator *o = &g->operators[g->sources[i].operator_id];
        const char *known[] = {o->name == NULL ? "" : o->name, graph_source_name(&g->sources[i])};
        if (slice_is(name, known[0]) || slice_is(name, known[1])) {
            return i + 1;
        }
    }
    return 0;
}

/* Return the record as a line, after the source's header line unless the client gave that too. */
static struct slice text_of_record(struct runner *r, uint32_t source, struct slice record)
{
    struct buffer text;
    buffer_init(&text, RECENT_RECORDS_BYTES + record.size + 1);
    bool is_known = recent_records_copy_header(&r->recent, source, &text) == 0 && text.size > 0 &&
                    record.size > text.size && memcmp(record.data, text.data, text.size) == 0;
    if (is_known) {
        buffer_clear(&text);
    }
    int rc = buffer_append(&text, record.data, record.size);
    rc = rc == 0 ? buffer_append_byte(&text, '\n') : rc;
    check(rc == 0);
    return buffer_slice(&text); /* candidate_give_records frees it */
}

/* If the request has a record, use it in place of all recent records. */
static int take_record(struct inspection *x, struct slice request, struct error *e)
{
    struct slice record = pack_find_text(request, "record", NULL);
    uint32_t source = find_source(x->options.graph, request);
    if (record.data == NULL) {
        return 0;
    }
    if (source == 0) {
        return error_set(e, MILL_EINVAL, "the job has %u sources, and none of that name or number",
                         x->options.graph->source_count);
    }
    candidate_give_records(&x->candidate, x->runner);
    x->runner->data.view_count++;
    struct slice *batch = memory_zero(1, sizeof *batch);
    *batch = text_of_record(x->runner, source - 1, record);
    x->candidate.records[source - 1] = (struct job_queue){batch, 1};
    return 0;
}

void inspect_steps_begin(struct runner *r, struct slice request, inspect_steps_fn done,
                         void *context)
{
    struct error e;
    if (r->data.view_count > 0 || r->data.store == NULL) {
        error_set(&e, MILL_EREFUSED,
                  "the job is busy with another inspection or a reload; try again");
        done(context, NULL, &e);
        return;
    }
    struct inspection *x = memory_zero(1, sizeof *x);
    double limit = pack_find_number(request, "limit", LIMIT_DEFAULT);
    *x = (struct inspection){.runner = r, .done = done, .context = context};
    x->limit = limit >= 0 ? (uint32_t)fmin(limit, LIMIT_MAX) : LIMIT_DEFAULT;
    x->options = r->now->job.options;
    buffer_init(&x->answer, LIMIT_CONTROL_ANSWER_BYTES);
    candidate_take_records(&x->candidate, r);
    int rc = candidate_open(&x->candidate, &x->options, &e);
    rc = rc == 0 ? take_record(x, request, &e) : rc;
    rc = rc == 0 ? candidate_push_request(&x->candidate, request, x->options.source, &e) : rc;
    if (rc != 0) {
        candidate_give_records(&x->candidate, r);
        done(context, NULL, &e);
        destroy(x);
        return;
    }
    background_run(&r->loop.uv, on_work, on_done, x);
}
