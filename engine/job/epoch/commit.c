#include "job/epoch/commit.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/min_max.h"
#include "base/profile/activity.h"
#include "job/start/outputs.h"
#include "pipeline/flow/accounting.h"
#include "pipeline/output/output.h"
#include "pipeline/stage/stage.h"
#include "pipeline/state/meta.h"

int commit_open(struct commit *c, struct job *job, struct pool *pool, struct error *e)
{
    check((job->options.share == NULL) == (job->options.exchange_ops == NULL));
    *c = (struct commit){.job = job, .pool = pool};
    for (uint32_t i = 0; i < GRAPH_OUTPUTS_MAX; i++) {
        buffer_init(&c->manifests[i], MANIFEST_BYTES_MAX);
    }
    results_open(&c->results, job->graph);
    retry_open(&c->retry);
    misfits_open(&c->misfits, job->graph, job->data->spill);
    c->recording = (struct recording){.job = job,
                                      .times = &c->times,
                                      .silence = &c->silence,
                                      .clock = &c->clock,
                                      .skips = &c->skips,
                                      .retry = &c->retry,
                                      .results = &c->results};
    recording_open(&c->recording);
    delta_init(&c->delta, job->data->store, job->graph->stage_count,
               failpoint_limit("TIDEMILL_TEST_DELTA_BYTES", LIMIT_DELTA_BYTES));
    c->delta.is_logged = job->options.share != NULL;
    error_ratio_open(&c->ratio, &job->data->last, job->changes.is_new_text);
    int rc = rejects_open(&c->rejects, job, e);
    rc = rc == 0 ? skips_load(&c->skips, job, e) : rc;
    rc = rc == 0 ? stored_clock_load(&c->stored_clock, job->data->store, &c->clock, e) : rc;
    if (rc == 0 && job->options.exchange_ops != NULL) {
        rc = job->options.exchange_ops->open(&c->exchange, job, pool, e);
    }
    return rc == 0 ? times_open(&c->times, job, e) : rc;
}

void commit_close(struct commit *c)
{
    for (uint32_t i = 0; i < GRAPH_OUTPUTS_MAX; i++) {
        buffer_deinit(&c->manifests[i]);
        extent_file_destroy(c->outlets[i]);
    }
    if (c->delta.shards != NULL) {
        delta_deinit(&c->delta);
    }
    results_close(&c->results);
    retry_close(&c->retry);
    misfits_close(&c->misfits);
    recording_close(&c->recording);
    rejects_close(&c->rejects);
    skips_clear(&c->skips);
    times_close(&c->times);
    if (c->exchange != NULL) {
        c->exchange->ops->close(c->exchange);
    }
}

/* After a failed write, the store must be opened again before it is used. */
static int note(struct commit *c, int rc)
{
    c->result = rc == 0 ? c->result : COMMIT_UNKNOWN;
    return rc;
}

int commit_leave_out(struct commit *c, const struct epoch *epoch, const struct host_skip *expired,
                     struct error *e)
{
    skips_add(&c->skips, expired);
    return note(c, skips_save(&c->skips, c->job, epoch->number, e));
}

void commit_open_outlets(const struct commit *c, uint64_t epoch, struct rows_outlet **outlets)
{
    for (uint32_t i = 0; i < c->job->output_count; i++) {
        extent_file_destroy(outlets[i]);
        outlets[i] = outbox_begin(c->job->outputs[i], epoch);
    }
}

struct host_epoch commit_describe(const struct commit *c, const struct epoch *epoch)
{
    return (struct host_epoch){
        .number = epoch->number,
        .time_ms = epoch->time_ms,
        .shift_ms = epoch->shift_ms,
        .lead_ms = epoch->lead_ms,
        .seed = epoch->seed,
        .latest_ms = job_has_virtual_clock(c->job) ? WATERMARK_END : epoch->machine_ms,
    };
}

int commit_begin(struct commit *c, const struct epoch *epoch, struct error *e)
{
    int rc = epoch->run == EPOCH_REPLAY ? skips_save(&c->skips, c->job, epoch->number, e) : 0;
    rc = rc == 0 ? delta_begin(&c->delta, epoch->number, e) : rc;
    if (rc != 0) {
        return note(c, rc);
    }
    skips_take_next(&c->skips);
    recording_begin(&c->recording);
    c->of = commit_describe(c, epoch);
    c->of.skips = c->skips.now.items;
    c->of.skip_count = c->skips.now.count;
    c->of.is_trial = c->ratio.on_probation || (c->job->changes.has_graph && c->exchange == NULL);
    c->of.is_retry = c->retry.is_on;
    c->retry.is_posted = false;
    c->of.outlets = c->outlets;
    if (c->exchange != NULL) {
        c->exchange->ops->begin(c->exchange, &c->of);
    }
    times_begin(&c->times, epoch, &c->of);
    time_notes_begin(&c->time_notes, &c->times, epoch);
    silence_begin(&c->silence, &c->times, c->recorded.batch);
    return 0;
}

void commit_start_workers(struct commit *c)
{
    commit_open_outlets(c, c->of.number, c->outlets);
    rejects_begin(&c->rejects);
    pool_begin_epoch(c->pool, &c->of);
}

/* --- preparing --- */

void commit_collect(struct commit *c)
{
    results_collect(&c->results, c->pool);
    misfits_begin(&c->misfits, &c->of, atomic_load(&c->rejects.dead_letters.bytes));
    rejects_sum_up(&c->rejects, c->pool);
}

void commit_open_rows(const struct commit *c, uint32_t output, struct rows_reader *reader)
{
    results_open_rows(&c->results, output, reader);
}

static bool is_due(const struct commit *c, uint32_t output)
{
    return times_is_due(&c->times, c->job->graph->outputs[output].every_ms);
}

static int prepare_output(struct commit *c, const struct epoch *epoch, uint32_t output)
{
    struct output_epoch of = {
        .number = epoch->number,
        .time_ms = epoch->time_ms,
        .machine_ms = epoch->machine_ms,
        .clock_ms = epoch->clock_ms,
        .is_last = epoch_is_last(epoch),
        .is_time_used = epoch->is_time_used,
        .misfits = &c->misfits.sink,
    };
    struct buffer *manifest = &c->manifests[output];
    OWNED_ROWS_READER reader = {0};
    commit_open_rows(c, output, &reader);
    uint64_t row_count = reader.row_count;
    struct noted_rows noted;
    noted_rows_init(&noted, c->job->outputs[output], &reader);
    time_notes_add(&c->time_notes, &c->times, epoch, output, &noted);
    if (output == c->job->graph->dead_letters) { /* it comes after the script's outputs */
        rows_reader_append(&reader, &c->misfits.letters);
    }
    buffer_clear(manifest);
    bool has_work = reader.row_count > 0 || is_due(c, output) ||
                    !output_is_idle(c->job->outputs[output], false, epoch->clock_ms);
    int rc =
        has_work ? output_prepare(c->job->outputs[output], &of, &reader, manifest, &c->error) : 0;
    if (output == c->job->graph->dead_letters) {
        c->totals.dead_bytes = reader.byte_count;
    } else if (c->job->graph->outputs[output].operator_id != 0) { /* not the engine's own */
        c->totals.rows += row_count;
    }
    noted_rows_deinit(&noted);
    return rc;
}

void commit_prepare(struct commit *c, const struct epoch *epoch)
{
    WORKING_FOR(WORK_OUTPUTS, NULL);
    int rc = 0;
    c->totals = (struct commit_totals){0};
    for (uint32_t i = 0; i < c->job->graph->source_count && rc == 0; i++) {
        rc = source_prepare(c->job->sources[i], &c->error);
    }
    for (uint32_t i = 0; i < c->job->output_count && rc == 0; i++) {
        rc = prepare_output(c, epoch, i);
    }
    if (rc == 0) {
        error_clear(&c->error); /* a lookup that found nothing may have set it */
    }
}

/* --- summing up --- */

static void add_counts(struct commit *c, const struct host_counts *counts)
{
    const struct graph *g = c->job->graph;
    c->record.records += counts->records;
    c->totals.errors += counts->errors;
    c->totals.rerun_errors += counts->rerun_errors;
    c->totals.bytes += counts->bytes;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        c->totals.late += counts->operators[g->stages[i].operator_id].late;
        c->totals.keys += stage_ops_of(&g->stages[i])->visits_keys ? counts->heads[i].out : 0;
    }
}

/* Debug builds check at every commit whether a record got lost between two operators. */
static void check_accounting(const struct commit *c)
{
#ifdef TIDEMILL_DEBUG
    const struct host_counts *counts = &c->results.counts;
    struct error e = {0};
    if (!c->job->graph->is_partial &&
        accounting_check(c->job->graph, counts->operators, counts->heads, &e) != 0) {
        log_error("batch %" PRIu64 ": %s", c->record.number, e.message);
        check(false);
    }
#else
    (void)c;
#endif
}

int commit_sum_up(struct commit *c, const struct epoch *epoch, const struct range_list *ranges,
                  struct error *e)
{
    c->record = (struct epoch_record){
        .number = epoch->number,
        .time_ms = epoch->time_ms,
        .clock_ms = epoch->clock_ms,
        .interval_ms = c->job->graph->options.batch_ms,
        .seed = epoch->seed,
        .script_hash = c->job->script_hash,
        .ranges = ranges->items,
        .range_count = ranges->count,
    };
    misfits_count(&c->misfits, &c->results.counts, &c->rejects.epoch);
    add_counts(c, &c->results.counts);
    if (c->retry.is_on) { /* its records take single branches, and may all fail again */
        error_ratio_add(&c->ratio, &c->record, 0, 0);
        return 0;
    }
    check_accounting(c);
    uint64_t arrived = c->exchange == NULL ? 0 : c->exchange->ops->count(c->exchange);
    struct error_share share = {c->totals.errors,
                                arrived > c->record.records ? arrived : c->record.records};
    share = accounting_error_share(c->job->graph, c->results.counts.operators,
                                   c->results.counts.heads, share);
    share.errors -= min_u64(share.errors, c->totals.rerun_errors);
    error_ratio_add(&c->ratio, &c->record, share.records, share.errors);
    int rc = error_ratio_check_probation(&c->ratio, &c->record, share.errors, e);
    if (rc != 0) {
        rejects_add_main(&c->rejects, e);
    }
    return rc;
}

/* --- the batch --- */

static void add_manifests(const struct commit *c, struct store_batch *batch)
{
    for (uint32_t i = 0; i < c->job->output_count; i++) {
        const struct buffer *m = &c->manifests[i];
        if (m->size > 0) {
            struct store_key key = store_key_outbox(c->record.number, c->job->outputs[i]->number);
            store_batch_put(batch, STORE_OUTBOX, store_key_slice(&key), buffer_slice(m));
        }
    }
}

/* Add the epoch's changes, except its record, its watermarks and its manifests. */
static int add_changes(struct commit *c, struct store_batch *batch, struct error *e)
{
    int rc = delta_commit_into(&c->delta, batch, &c->record, e);
    rc = rc == 0 ? job_commit_into(c->job, batch, e) : rc;
    if (c->exchange != NULL) {
        c->exchange->ops->commit_into(c->exchange, batch);
    }
    stored_clock_commit_into(&c->stored_clock, &c->clock, batch);
    skips_commit_into(&c->skips, batch);
    retry_commit_into(&c->retry, batch);
    if (c->recorded.batch == NULL) { /* a fork prints no warnings */
        rejects_commit_into(&c->rejects, batch);
    }
    return rc;
}

/* An epoch that is not stored adds only the marks of what earlier epochs have published. */
static int add_epoch(struct commit *c, struct store_batch *batch, struct error *e)
{
    int rc = 0;
    if (!c->is_unstored) {
        silence_save(&c->silence, &c->times);
        rc = times_commit_into(&c->times, batch);
        rc = rc == 0 ? job_values_into(c->job, batch, e) : rc;
        batch_ids_commit_into(c->job->env.ids, c->job->data->last.number, batch);
        add_manifests(c, batch);
        if (c->job->options.show_rows != NULL) {
            outputs_note_shown(c->record.number, batch);
        }
    }
    if (c->job->publisher_open) {
        publisher_commit_into(&c->job->publisher, batch);
    }
    return rc;
}

/* --- epochs that are not stored --- */

/* The last epoch, replays and --reset-time are always stored. So are all epochs of a virtual clock,
 * and the last one of an advance: a start takes such a clock from there. */
static bool may_be_unstored(const struct commit *c, const struct epoch *epoch)
{
    const struct job *job = c->job;
    if (job->options.mode.durability == MODE_SYNCS_ALL || epoch->run != EPOCH_FIRST_RUN) {
        return false;
    }
    if (job_reads_recorded(job)) {
        return !c->recorded.batch->is_stored;
    }
    bool keeps_time = job_has_virtual_clock(job) || (job_has_manual_clock(job) && !c->has_sequel);
    return !keeps_time && !epoch_is_last(epoch) && !c->times.is_reset && !c->silence.must_store &&
           !lags_must_store(&c->times.lags);
}

/* Whether the rows are for standard output, and are in the manifest itself. */
static bool is_shown_only(const struct buffer *manifest)
{
    struct manifest m;
    int rc = manifest_read(buffer_slice(manifest), &m, NULL);
    return rc == 0 && manifest_ops_of(&m)->is_shown_only && m.file.size == 0;
}

/* The outputs are prepared. @param changes  from add_changes */
static bool is_unstored(struct commit *c, const struct epoch *epoch,
                        const struct store_batch *changes)
{
    /* The backlog of a slow reader is limited by epoch numbers, which unstored epochs lack. */
    bool is_shown = may_be_unstored(c, epoch) && store_batch_bytes(changes) == 0 &&
                    !(c->job->publisher_open && publisher_has_local_rows(&c->job->publisher));
    for (uint32_t i = 0; i < c->job->output_count && is_shown; i++) {
        is_shown = c->manifests[i].size == 0 || is_shown_only(&c->manifests[i]);
    }
    return is_shown;
}

/* Whether nothing must be written, such as new files, a new script or marks of published rows. */
static bool has_no_changes(struct commit *c)
{
    OWNED_BATCH *changes = store_batch_create();
    rejects_sum_up(&c->rejects, c->pool);
    int rc = add_changes(c, changes, NULL);
    if (c->job->publisher_open) {
        publisher_commit_into(&c->job->publisher, changes);
    }
    return rc == 0 && store_batch_bytes(changes) == 0;
}

bool commit_is_needless(struct commit *c, const struct epoch *epoch)
{
    bool all_rest = may_be_unstored(c, epoch);
    if (c->recorded.batch != NULL) {
        return all_rest && c->recorded.batch->ended_early && has_no_changes(c);
    }
    for (uint32_t i = 0; i < c->job->output_count && all_rest; i++) {
        all_rest = output_is_idle(c->job->outputs[i], is_due(c, i), epoch->clock_ms) &&
                   !time_notes_is_due(&c->time_notes, &c->times, epoch, i);
    }
    for (uint32_t i = 0; i < c->job->graph->source_count && all_rest; i++) {
        all_rest = source_is_idle(c->job->sources[i]);
    }
    return all_rest && has_no_changes(c);
}

void commit_skip(struct commit *c)
{
    for (uint32_t i = 0; i < GRAPH_OUTPUTS_MAX; i++) {
        buffer_clear(&c->manifests[i]);
    }
    c->totals = (struct commit_totals){0};
    c->is_unstored = true;
    commit_collect(c);
}

/* --- the commit --- */

static enum commit_result write_batch(struct commit *c, struct store_batch *batch)
{
    if (c->is_unstored && store_batch_bytes(batch) == 0) {
        return COMMIT_DONE;
    }
    bool syncs = c->job->options.mode.durability != MODE_SYNCS_NOTHING;
    enum commit_kind kind = syncs ? COMMIT_SYNCED : COMMIT_UNSYNCED;
    enum commit_result result =
        commit_record(c->job->data, c->is_unstored ? NULL : &c->record, batch, kind, &c->error);
    if (result != COMMIT_DONE) {
        return result;
    }
    /* Applying a large change may find the disk full after the batch is written. */
    return delta_committed(&c->delta, &c->record, &c->error) == 0 ? COMMIT_DONE : COMMIT_UNKNOWN;
}

static int ask_store(struct commit *c, uint64_t epoch, struct error *e)
{
    struct data_folder *data = c->job->data;
    int rc = data_folder_reopen(data, e);
    if (rc == 0) {
        c->job->env.store = data->store;
        c->delta.store = data->store;
        c->result = data->last.number == epoch ? COMMIT_DONE : COMMIT_NOT_DONE;
    }
    return rc;
}

const struct committer commit_locally = {write_batch, ask_store};

static const struct committer *committer_of(const struct commit *c)
{
    return c->job->options.committer != NULL ? c->job->options.committer : &commit_locally;
}

void commit_write(struct commit *c, const struct epoch *epoch)
{
    WORKING_FOR(WORK_COMMIT, NULL);
    OWNED_BATCH *batch = store_batch_create();
    error_clear(&c->error);
    int rc = add_changes(c, batch, &c->error);
    c->is_unstored = rc == 0 && is_unstored(c, epoch, batch);
    rc = rc == 0 ? add_epoch(c, batch, &c->error) : rc;
    if (rc == 0) {
        recording_offer(&c->recording, epoch, !c->is_unstored);
    }
    /* A large change may already have filled the disk. Then the store must be opened again. */
    c->result = rc == 0 ? committer_of(c)->write(c, batch) : COMMIT_UNKNOWN;
    if (c->result == COMMIT_DONE) {
        error_clear(&c->error);
    }
}

int commit_ask(struct commit *c, uint64_t epoch, struct error *e)
{
    bool is_unknown = c->result == COMMIT_UNKNOWN || c->delta.has_failed;
    return is_unknown ? committer_of(c)->ask(c, epoch, e) : 0;
}

static void publish(struct commit *c)
{
    struct publisher *p = &c->job->publisher;
    publisher_committed(p);
    for (uint32_t i = 0; i < c->job->output_count; i++) {
        if (c->manifests[i].size > 0) {
            publisher_add(p, buffer_slice(&c->manifests[i]), !c->is_unstored);
        }
    }
}

int commit_done(struct commit *c, struct error *e)
{
    if (!c->is_unstored) {
        data_folder_committed(c->job->data, &c->record);
    }
    recording_committed(&c->recording);
    job_committed(c->job, !c->is_unstored);
    times_committed(&c->times, !c->is_unstored);
    time_notes_committed(&c->time_notes);
    silence_committed(&c->silence, !c->is_unstored);
    stored_clock_committed(&c->stored_clock, &c->clock);
    if (c->exchange != NULL) {
        c->exchange->ops->committed(c->exchange);
    }
    skips_clear(&c->skips);
    rejects_committed(&c->rejects, c->totals.dead_bytes);
    error_ratio_committed(&c->ratio, &c->record);
    if (c->job->publisher_open) {
        publish(c);
    }
    c->result = COMMIT_NOT_DONE; /* of the next epoch */
    if (c->retry.is_on || c->ratio.is_waived) {
        return 0;
    }
    uint64_t errors = c->totals.errors - c->totals.rerun_errors;
    int rc = error_ratio_check(&c->record, errors, c->job->graph->options.max_error_ratio,
                               c->job->data->dead_letters, error_ratio_input(c->job->graph), e);
    if (rc != 0) {
        rejects_add_main(&c->rejects, e);
    }
    return rc;
}
