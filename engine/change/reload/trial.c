#include "change/reload/trial.h"

#include <inttypes.h>
#include <math.h>

#include "base/kinds.h"
#include "job/epoch/error_ratio.h"
#include "pipeline/flow/accounting.h"
#include "pipeline/state/store.h"
#include "runtime/run/script_run.h"

#define DEADLINE_MS      1000
#define MADE_RECORDS_MAX 1000
#define EMPTY_BATCHES    3
#define DEAD_LETTERS_MAX ((uint64_t)64 << 20)

enum trial_state { TRIAL_RUNS, TRIAL_IS_OVER, TRIAL_HAS_FAILED };

struct trial {
    struct trials_entry entry;
    struct data_folder data; /* the job's, with a view of its store */
    struct graph graph;      /* the script's, with its limits lowered, and without handlers */
    struct graph_source sources[LIMIT_SOURCES_MAX];
    struct script_run run;
    enum trial_state state;
    struct error error;
    bool has_no_input;
    bool closes_windows;
    const struct trial_inspector *inspector; /* of run_batches */
};

/* --- the driver's callbacks: all work is done at once, in this thread --- */

static void run_in_background(void *context)
{
    struct trial *t = context;
    driver_work(&t->run.driver);
    driver_worked(&t->run.driver);
}

static void wake_at(void *context, int64_t at_us)
{
    (void)context;
    (void)at_us;
}

static void save_input(void *context)
{
    (void)context;
}

static void on_committed(void *context, const struct epoch_report *report)
{
    struct trial *t = context;
    stats_add(&t->run.stats, &t->run.driver, report);
    t->state = TRIAL_IS_OVER;
}

static void on_failed(void *context, const struct error *e)
{
    struct trial *t = context;
    t->state = TRIAL_HAS_FAILED;
    t->error = *e;
}

static void on_idle(void *context, enum driver_end why)
{
    struct trial *t = context;
    if (why == DRIVER_DROPPED && t->run.driver.fault.code != 0) {
        on_failed(t, &t->run.driver.fault);
    } else {
        t->state = TRIAL_IS_OVER;
    }
}

/* --- the trial --- */

static int open_run(struct trial *t, const struct job_options *o, const struct job_queue *records,
                    struct error *e)
{
    struct job_options options = *o;
    struct driver_callbacks callbacks = {
        .context = t,
        .run_in_background = run_in_background,
        .wake_at = wake_at,
        .save_input = save_input,
        .committed = on_committed,
        .idle = on_idle,
        .failed = on_failed,
    };
    t->graph = *o->graph;
    t->graph.sources = t->sources;
    for (uint32_t i = 0; i < o->graph->source_count; i++) {
        t->sources[i] = o->graph->sources[i];
        t->sources[i].records_max = MADE_RECORDS_MAX; /* for sources that make their records */
        if (t->has_no_input && kind_can(t->sources[i].kind, CAPABILITY_MAKES_OWN_INPUT)) {
            t->sources[i].is_received = true; /* a trial receives nothing */
        }
    }
    t->graph.handler_count = 0;
    t->graph.options.workers = 1;
    t->graph.options.max_strikes = 0;
    t->graph.options.max_error_ratio = 1;
    t->graph.options.dead_letters_max = DEAD_LETTERS_MAX;
    if (t->graph.options.deadline_ms > DEADLINE_MS && !t->has_no_input) {
        t->graph.options.deadline_ms = DEADLINE_MS;
    }
    options.graph = &t->graph;
    options.queues = records;
    options.recent = NULL;
    options.share = NULL;
    options.committer = NULL;
    options.exchange_ops = NULL;
    options.keep_open = !t->closes_windows;
    return script_run_open(&t->run, &t->data, &options, &callbacks, e);
}

static bool is_by_time(const struct graph *g, uint32_t stage)
{
    return settings_flag(&g->stages[stage].settings, "is_by_time");
}

/* Keep the watermarks and the clock of the store's batch in the epoch that has begun. */
static void stop_time(struct driver *d)
{
    struct times *times = &d->commit.times;
    for (uint32_t i = 0; i < times->count; i++) {
        times->given[i] = (struct times_given){true, WATERMARK_NONE, WATERMARK_NONE};
    }
    d->epoch.clock_ms = d->last.clock_ms;
    d->epoch.elapsed_ms = 0;
    times->batch.previous_ms = 0; /* so the stages after a window over batches are due */
}

static int run_epoch(struct trial *t, struct error *e)
{
    struct driver *d = &t->run.driver;
    for (uint32_t i = 0; i < t->graph.stage_count; i++) {
        if (d->job->options.mode.tries_held && is_by_time(&t->graph, i)) {
            d->commit.ratio.on_probation = false; /* the ratio counts only records that are read */
        }
    }
    int rc = driver_begin(d, e);
    if (rc <= 0) {
        return rc;
    }
    if (t->has_no_input && !t->closes_windows) {
        stop_time(d);
    }
    driver_on(d);
    while (t->state == TRIAL_RUNS && d->pool.out > 0) {
        pool_work(&d->pool);
        driver_on(d);
    }
    if (t->state == TRIAL_HAS_FAILED) {
        *e = t->error;
        return e->code;
    }
    return 0;
}

/*
 * Return how many records were tried. Functions in the order of time get held records, which may be
 * more than were read.
 */
static uint64_t count_records(const struct trial *t)
{
    uint64_t records = t->run.driver.commit.record.records;
    for (uint32_t i = 0; i < t->graph.stage_count; i++) {
        uint64_t calls = is_by_time(&t->graph, i) ? t->run.stats.heads[i].out : 0;
        records = calls > records ? calls : records;
    }
    return records;
}

static struct error_share count_failed(const struct trial *t)
{
    struct error_share all = {t->run.driver.commit.totals.errors, count_records(t)};
    return accounting_error_share(&t->graph, t->run.stats.operators, t->run.stats.heads, all);
}

/* Return whether the previous script failed about as often, allowing for chance. */
static bool fails_as_before(const struct trial *t, const struct epoch_record *last)
{
    struct error_share failed = count_failed(t);
    struct error_ratio before;
    error_ratio_open(&before, last, true);
    return !error_ratio_is_worse(&before, failed.errors, failed.records);
}

/* Return how many values an operator got. The functions of a stage may also get stored values. */
static uint64_t count_tried(const struct graph *g, const struct accounting *c, uint32_t id)
{
    bool is_stage = g->operators[id].role == ROLE_STAGE;
    uint64_t judged = is_stage ? c->heads[graph_stage_of(g, id)].elements : 0;
    if (is_stage && is_by_time(g, graph_stage_of(g, id))) {
        judged = c->heads[graph_stage_of(g, id)].out;
    }
    return judged > c->in[id] ? judged : c->in[id];
}

/*
 * Refuse a script that exceeds max_error_ratio. The records are only a sample of what the job will
 * get, so the excess must be more than chance explains.
 */
static int judge_all(const struct trial *t, double max, struct error *e)
{
    const struct commit *c = &t->run.driver.commit;
    struct error_ratio allowed = {.before = max, .before_records = HUGE_VAL};
    struct error_share failed = count_failed(t);
    uint64_t records = failed.records;
    uint64_t errors = failed.errors < records ? failed.errors : records;
    if (!error_ratio_is_worse(&allowed, errors, records)) {
        return 0;
    }
    error_set(e, MILL_EFAILED,
              "tried on the latest records, the script fails for %" PRIu64 " of %" PRIu64
              ", more than max_error_ratio = %g allows",
              errors, records, max);
    rejects_add_main(&c->rejects, e);
    return e->code;
}

/*
 * Refuse an operator that fails for most of its records, unless `max` allows that. A mistake in a
 * function fails for nearly all records, but a check of the input fails only for some.
 */
static int judge_operator(const struct trial *t, uint32_t id, struct mill_counter lost,
                          uint64_t tried, double max, struct error *e)
{
    uint64_t failed = lost.dead + lost.skipped;
    bool is_allowed = failed < tried && (double)failed <= max * (double)tried;
    if (failed == 0 || failed * 2 <= tried || is_allowed) {
        return 0;
    }
    error_set(e, MILL_EFAILED, "tried on the latest records, %s fails for %" PRIu64 " of %" PRIu64,
              t->graph.operators[id].label, failed, tried);
    rejects_add_main(&t->run.driver.commit.rejects, e);
    return e->code;
}

/* @param max  the script's max_error_ratio */
static int judge(const struct trial *t, const struct epoch_record *last, double max,
                 struct error *e)
{
    const struct stats *s = &t->run.stats;
    struct accounting c = {.counters = s->operators, .heads = s->heads};
    if (s->operators == NULL || fails_as_before(t, last)) {
        return 0;
    }
    accounting_follow(&t->graph, &c);
    int rc = 0;
    for (uint32_t id = 1; id <= t->graph.operator_count && rc == 0; id++) {
        rc = judge_operator(t, id, accounting_lost(&t->graph, &c, id),
                            count_tried(&t->graph, &c, id), max, e);
    }
    for (uint32_t i = 0; i < t->graph.stage_count && rc == 0; i++) {
        if (is_by_time(&t->graph, i)) { /* most records that reach this stage are late */
            rc = judge_operator(t, t->graph.stages[i].operator_id, s->heads[i], s->heads[i].out,
                                max, e);
        }
    }
    return rc == 0 ? judge_all(t, max, e) : rc;
}

/* Call `run` while the trial is in the job's list, so that the job's end can interrupt it. */
static int run_listed(struct trials *all, struct trial *t,
                      int (*run)(struct trial *t, struct error *e), struct error *e)
{
    t->entry.workers = &t->run.driver.pool;
    int rc = trials_add(all, &t->entry) ? run(t, e) : 0;
    return trials_remove(all, &t->entry) ? rc : error_set(e, MILL_ESTOPPED, "the job is ending");
}

static bool migrates(const struct job *job)
{
    bool does = false;
    for (uint32_t k = 0; k < job->identities.count && !does; k++) {
        does = job->identities.items[k].version_before > 0;
    }
    return does;
}

int trial_run(struct trials *all, const struct job_options *options,
              const struct job_queue *records, const struct data_folder *data,
              struct trial_inspector *inspector, struct error *e)
{
    struct trial t = {.data = *data};
    t.data.store = store_create_view(data->store);
    t.data.in_memory = true;
    struct job_options tried = *options;
    tried.mode = modes[inspector->inspect == NULL ? MODE_TRIAL : MODE_PREVIEW];
    if (options->mode.clock == MODE_CLOCK_VIRTUAL) {
        tried.mode.clock = MODE_CLOCK_VIRTUAL;
    }
    int rc = open_run(&t, &tried, records, e);
    /* A cluster cannot take its first epoch back, so `migrate` is tried even without records. */
    if (rc == 0 && options->share != NULL && migrates(&t.run.job)) {
        t.run.job.changes.is_decided = true;
    }
    rc = rc == 0 ? run_listed(all, &t, run_epoch, e) : rc;
    if (rc == 0 && inspector->inspect != NULL) {
        inspector->inspect(inspector->context, &t.run.driver);
    } else if (rc == 0) {
        rc = judge(&t, &data->last, options->graph->options.max_error_ratio, e);
    }
    inspector->failed = t.run.driver.commit.totals.errors;
    script_run_close(&t.run);
    store_close(t.data.store);
    return rc;
}

int trial_run_without_input(struct trials *all, const struct job_options *options,
                            const struct data_folder *data, bool closes_windows,
                            struct trial_inspector *inspector, struct error *e)
{
    const struct job_queue nothing[LIMIT_SOURCES_MAX] = {{0}};
    struct trial t = {.data = *data, .has_no_input = true, .closes_windows = closes_windows};
    struct job_options own = *options;
    own.mode = modes[options->mode.keeps_framing ? MODE_CURRENT_ROWS : MODE_PREVIEW];
    own.mode.clock = MODE_CLOCK_VIRTUAL; /* the time since the last batch must expire nothing */
    t.data.store = store_create_view(data->store);
    t.data.in_memory = true;
    int rc = open_run(&t, &own, nothing, e);
    if (rc == 0) {
        t.run.job.changes.is_decided = true; /* so an epoch runs without records */
        t.run.driver.commit.ratio.on_probation = false;
        rc = run_listed(all, &t, run_epoch, e);
    }
    if (rc == 0 && t.run.driver.epochs_run == 0) {
        rc = error_set(e, MILL_EFAILED,
                       "the batch was not finished: the disk is full, or a server that the script "
                       "asks is down");
    }
    inspector->failed = t.run.driver.commit.totals.errors;
    if (rc == 0) {
        inspector->inspect(inspector->context, &t.run.driver);
    }
    script_run_close(&t.run);
    store_close(t.data.store);
    return rc;
}

/* --- from empty states --- */

/* Windows stay open until the last batch, which closes all that have records. */
static void give_times(struct times *t, bool is_last)
{
    for (uint32_t i = 0; i < t->count; i++) {
        int64_t ms = t->marks[i].largest_ms;
        ms = is_last && ms != WATERMARK_NONE ? ms + t->sizes_ms + 1 : WATERMARK_NONE;
        t->given[i] = (struct times_given){true, ms, ms};
    }
}

static int run_batches(struct trial *t, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 1; i <= EMPTY_BATCHES && rc == 0; i++) {
        t->state = TRIAL_RUNS;
        give_times(&t->run.driver.commit.times, i == EMPTY_BATCHES);
        rc = run_epoch(t, e);
        if (rc == 0) {
            t->inspector->inspect(t->inspector->context, &t->run.driver);
        }
    }
    return rc;
}

int trial_run_empty(struct trials *all, const struct job_options *options,
                    const struct slice *records, int64_t batch_ms,
                    const struct trial_inspector *inspector, struct error *e)
{
    struct trial t = {.inspector = inspector};
    struct graph graph = *options->graph;
    struct slice batches[LIMIT_SOURCES_MAX][EMPTY_BATCHES];
    struct job_queue queues[LIMIT_SOURCES_MAX];
    struct job_options own = {.mode = modes[MODE_PREVIEW],
                              .modules = options->modules,
                              .source = options->source,
                              .graph = &graph,
                              .initials = options->initials};
    own.mode.clock = MODE_CLOCK_VIRTUAL;
    graph.options.batch_ms = batch_ms;
    for (uint32_t i = 0; i < graph.source_count; i++) {
        for (uint32_t k = 0; k < EMPTY_BATCHES; k++) {
            batches[i][k] = records[i];
        }
        queues[i] = (struct job_queue){batches[i], records[i].size > 0 ? EMPTY_BATCHES : 0};
    }
    int rc = data_folder_open_memory(&t.data, e);
    rc = rc == 0 ? open_run(&t, &own, queues, e) : rc;
    rc = rc == 0 ? run_listed(all, &t, run_batches, e) : rc;
    script_run_close(&t.run);
    data_folder_close(&t.data);
    return rc;
}
