#include "job/start/start.h"

#include "base/check.h"
#include "base/failpoint.h"
#include "base/memory.h"
#include "job/start/apply_overrides.h"
#include "job/start/backups/restored.h"
#include "job/start/catalog/catalog_store.h"
#include "job/start/changes.h"
#include "job/start/compare.h"
#include "job/start/outputs.h"
#include "job/start/positions.h"
#include "job/start/state_changes.h"
#include "pipeline/output/remote.h"
#include "pipeline/source/source.h"
#include "pipeline/source/source_past.h"
#include "pipeline/source/source_reload.h"

static int64_t least_idle_ms(const struct graph *g, uint32_t source)
{
    int64_t least = 0;
    for (const struct graph_event *event = g->events; event < g->events + g->event_count; event++) {
        for (uint32_t i = 0; i < event->source_count; i++) {
            if (event->sources[i] == source && (least == 0 || event->idle_ms < least)) {
                least = event->idle_ms;
            }
        }
    }
    return least;
}

static int64_t longest_outage_ms(const struct graph *g, uint32_t source)
{
    int64_t longest = -1;
    for (const struct graph_event *event = g->events; event < g->events + g->event_count; event++) {
        for (uint32_t i = 0; i < event->source_count; i++) {
            if (event->sources[i] == source && event->max_outage_ms > longest) {
                longest = event->max_outage_ms;
            }
        }
    }
    return longest < 0 ? g->options.max_outage_ms : longest;
}

static struct source_options source_options_of(struct job *job, uint32_t index)
{
    const struct graph_source *g = &job->graph->sources[index];
    const struct job_queue *queue =
        job->options.queues == NULL ? NULL : &job->options.queues[index];
    return (struct source_options){
        .graph = g,
        .label = job->graph->operators[g->operator_id].label,
        .job_name = job->graph->name,
        .identity = identity_origin(identity_find(&job->identities, IDENTITY_SOURCE, index)),
        .share = job->options.share,
        .index = index,
        .store_id = identity_find(&job->identities, IDENTITY_SOURCE, index)->number,
        .store = job->data->store,
        .disk = &job->data->disk,
        .received = job->data->received,
        .spill = job->data->spill,
        .received_max =
            failpoint_limit("TIDEMILL_TEST_RECEIVED_BYTES", job->graph->options.received_max),
        .log_file_bytes =
            failpoint_limit("TIDEMILL_TEST_LOG_FILE_BYTES", LIMIT_RECEIVED_FILE_BYTES),
        .key = job->data->store_id,
        .batch_ms = job->graph->options.batch_ms,
        .idle_ms = least_idle_ms(job->graph, index),
        .max_outage_ms = longest_outage_ms(job->graph, index),
        .recorded = job->options.recorded,
        .rejects = job_reports(job) ? &job->unread : NULL,
        .batches = queue == NULL ? NULL : queue->batches,
        .batch_count = queue == NULL ? 0 : queue->count,
        .mode = job->options.mode,
        .keep_open = job->options.keep_open,
    };
}

/* Take a source over from another job, if that job has the source and can hand it over. */
static bool take_source(const struct source_options *o, struct job *from, struct source **result)
{
    for (uint32_t i = 0; from != NULL && i < from->graph->source_count; i++) {
        struct source *s = from->sources[i];
        if (s != NULL && s->store_id == o->store_id && source_keep(s, o)) {
            from->sources[i] = NULL;
            *result = s;
            return true;
        }
    }
    return false;
}

static int open_source(struct job *job, uint32_t index, struct job *before, struct error *e)
{
    struct source_options o = source_options_of(job, index);
    struct source **s = &job->sources[index];
    int rc = take_source(&o, before, s) ? 0 : source_open(&o, s, e);
    if (rc == 0) {
        positions_make_guard(job, index, &(*s)->guard);
    }
    return rc;
}

int job_prepare(struct job *job, struct data_folder *data, const struct job_options *options,
                struct error *e)
{
    job_init(job, data, options);
    return job_reads_recorded(job)
               ? side_tables_open_empty(job->graph, options->source, &job->sides, e)
               : side_tables_open(job->graph, options->source, &job->sides, e);
}

static int open_outputs(struct job *job, struct error *e)
{
    return job_publishes(job) ? outputs_open(job, e) : 0;
}

int job_take_over(struct job *job, struct job *before, struct error *e)
{
    int rc = compare_again(job, e);
    if (before != NULL) { /* a reloaded script is on probation, and needs an epoch to end that */
        job->changes.is_new_text = job->changes.is_decided = job->changes.is_reloaded = true;
        /* Other values get a stored batch, as another text does: the reload names its number. */
        job->changes.has_script = job->changes.has_script || job->changes.has_values;
    }
    rc = rc == 0 ? removed_logs_clean_up(job->data, &job->changes.before, e) : rc;
    for (uint32_t i = 0; i < job->graph->source_count && rc == 0; i++) {
        rc = open_source(job, i, before, e);
    }
    rc = rc == 0 && job_publishes(job) ? outputs_find_env(job, e) : rc;
    rc = rc == 0 && !job_reads_recorded(job) ? apply_overrides(job, e) : rc;
    bool is_again = rc == 0 && before == NULL && job_publishes(job) && restored_is_due(job->data);
    rc = is_again ? restored_resync_folders(job, e) : rc;
    rc = rc == 0 ? open_outputs(job, e) : rc;
    rc = rc == 0 && job->options.share != NULL ? catalog_store_reserve(job, e) : rc;
    if (rc == 0 && is_again) {
        restored_release_targets(job);
        restored_release_sources(job);
    }
    if (rc == 0 && job->options.mode.voice != MODE_SAYS_NOTHING) { /* a trial opens no output */
        report_unused_overrides(job);
    }
    if (rc == 0 && before == NULL) {
        changes_warn(job);
    }
    return rc;
}

int job_open(struct job *job, struct data_folder *data, const struct job_options *options,
             struct error *e)
{
    int rc = job_prepare(job, data, options, e);
    return rc == 0 ? job_take_over(job, NULL, e) : rc;
}

/* @return NULL: the output keeps no counts */
static struct row_counts *counts_of(struct output *o)
{
    return o->ops->remote != NULL || o->ops->send != NULL ? &((struct remote *)o)->counts : NULL;
}

int job_resume(struct job *job, struct job *other, struct error *e)
{
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        if (job->sources[i] != NULL) {
            continue;
        }
        struct source_options o = source_options_of(job, i);
        check(take_source(&o, other, &job->sources[i]));
        positions_make_guard(job, i, &job->sources[i]->guard);
        position_guard_note_records(&job->sources[i]->guard);
    }
    outputs_close(other);
    OWNED struct row_totals *totals = memory_zero(job->graph->output_count + 1, sizeof *totals);
    for (uint32_t i = 0; i < job->output_count; i++) {
        struct row_counts *counts = counts_of(job->outputs[i]);
        totals[i] = counts != NULL ? row_counts_read(counts) : totals[i];
    }
    outputs_close(job);
    int rc = job_publishes(job) ? outputs_find_env(job, e) : 0;
    rc = rc == 0 ? open_outputs(job, e) : rc;
    for (uint32_t i = 0; i < job->output_count; i++) { /* no thread publishes yet */
        struct row_counts *counts = counts_of(job->outputs[i]);
        if (counts != NULL) {
            counts->totals = totals[i];
        }
    }
    return rc;
}

void job_close(struct job *job)
{
    for (uint32_t i = 0; i < LIMIT_SOURCES_MAX; i++) {
        source_close(job->sources[i]);
    }
    outputs_close(job);
    side_tables_close(job->sides);
    reasons_deinit(&job->unread);
    arena_deinit(&job->own_memory);
    state_changes_clear(job);
    rollback_script_deinit(&job->rollback_script);
    identity_set_deinit(&job->identities);
    identity_set_deinit(&job->changes.before);
    *job = (struct job){.graph = NULL};
}
