#include "change/reload/repair/takeover.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/failpoint.h"
#include "base/file.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/tree.h"
#include "change/reload/repair/store_graft.h"
#include "change/reload/repair/store_merge.h"
#include "change/reload/repair/unsent.h"
#include "job/epoch/commit_record.h"
#include "job/epoch/retry/misfits.h"
#include "job/past/journal.h"
#include "job/past/repaired.h"
#include "job/start/compare.h"
#include "job/start/letter_files.h"
#include "job/start/outputs.h"
#include "job/start/script_link.h"
#include "job/start/store_swap.h"
#include "job/start/stored_lineages.h"
#include "job/start/withdrawn.h"
#include "pipeline/output/remote.h"
#include "pipeline/state/meta.h"
#include "pipeline/state/store_folder.h"

void takeover_plan_encode(const struct takeover_plan *plan, struct buffer *into)
{
    const uint64_t numbers[] = {plan->index, plan->first, (uint64_t)plan->first_time_ms,
                                plan->is_undo + 2u * plan->is_rebuild};
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        (void)!bytes_add_u64(into, numbers[i]);
    }
    for (size_t i = 0; i < LIMIT_OUTPUTS_MAX; i++) {
        (void)!bytes_add_u64(into, plan->row_counts[i]);
    }
}

int takeover_plan_decode(struct slice bytes, struct takeover_plan *plan, struct error *e)
{
    struct reader in = reader_of(bytes);
    plan->index = reader_u64(&in);
    plan->first = reader_u64(&in);
    plan->first_time_ms = (int64_t)reader_u64(&in);
    uint64_t flags = reader_u64(&in);
    plan->is_undo = (flags & 1) != 0;
    plan->is_rebuild = (flags & 2) != 0;
    for (size_t i = 0; i < LIMIT_OUTPUTS_MAX; i++) {
        plan->row_counts[i] = reader_u64(&in);
    }
    return in.failed || reader_left(&in) > 0
               ? error_set(e, MILL_EINVAL, "the request to repair is not valid")
               : 0;
}

/*
 * The takeover's number is above the fork's too, since keys of the fork's state may contain the
 * numbers of its batches.
 */
static int begin_repair(struct data_folder *d, uint64_t *number, struct error *e)
{
    struct spill half;
    struct epoch_record last = d->last;
    uint64_t store_id = d->store_id;
    int rc = store_merge_save(d->store, d->spill, &half, e);
    rc = rc == 0 ? store_swap_begin(d, e) : rc;
    rc = rc == 0 ? store_merge_load(d->store, &half, e) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(repair_after_merge, e) : rc;
    spill_close(&half);
    if (rc == 0) {
        *number = (last.number > d->last.number ? last.number : d->last.number) + 1;
        d->last = last;
        d->store_id = store_id;
    }
    return rc;
}

static int graft(struct data_folder *d, struct rebuild_plan *plan, uint64_t *number,
                 struct error *e)
{
    OWNED char *copy = text_path(d->path, STORE_SWAP_FOLDER "/store");
    OWNED char *built = text_path(d->path, STORE_SWAP_FOLDER "/" TAKEOVER_BUILT_FOLDER);
    struct epoch_record last = d->last;
    int rc = store_folder_settle(d->store, e); /* else the copy would replay the log */
    rc = rc == 0 ? store_copy(d->store, copy, e) : rc;
    rc = rc == 0 ? tree_sync(copy, e) : rc;
    rc = rc == 0 ? store_swap_begin(d, e) : rc;
    rc = rc == 0 ? store_graft(d->store, built, plan, number, e) : rc;
    d->last = last;
    *number = (last.number > *number ? last.number : *number) + 1;
    for (uint32_t k = 0; k < plan->members.count; k++) {
        struct identity *i = &plan->members.items[k];
        i->history.born = i->number >= plan->scope.next_number ? *number : i->history.born;
    }
    return rc == 0 ? FAILPOINT_RESULT(rebuild_after_graft, e) : rc;
}

static int begin_rebuild(struct job *job, uint64_t *number, struct error *e)
{
    OWNED char *path = text_path(job->data->path, STORE_SWAP_FOLDER "/" TAKEOVER_PLAN_FILE);
    OWNED_BUFFER bytes = {.max = REBUILD_PLAN_BYTES_MAX};
    struct rebuild_plan plan = {.way_on = NULL};
    int rc = disk_read(&disk_real, path, &bytes, e);
    rc = rc == 0 ? rebuild_plan_decode(buffer_slice(&bytes), &plan, e) : rc;
    rc = rc == 0 ? graft(job->data, &plan, number, e) : rc;
    job->options.members = &plan.members;
    rc = rc == 0 ? compare_with_store(job, e) : rc;
    job->options.members = NULL;
    job->changes.is_adopted = plan.scope.is_adopted;
    if (rc == 0 && job->changes.before.next_number != plan.scope.next_number) {
        rc = error_set(e, MILL_EREFUSED, "the job's operators changed meanwhile; try again");
    }
    rebuild_plan_deinit(&plan);
    return rc;
}

int takeover_begin(struct job *job, const struct takeover_plan *plan, uint64_t *number,
                   struct error *e)
{
    int rc = letter_files_settle(job->data, e); /* the files of the span get the same names again */
    if (rc == 0 && plan->is_rebuild) {
        return begin_rebuild(job, number, e);
    }
    rc = rc == 0 ? begin_repair(job->data, number, e) : rc;
    return rc == 0 ? compare_with_store(job, e) : rc;
}

/* --- the batch in the past --- */

/* Turn `b`, the last batch, into the takeover's note, which keeps that batch's times. */
static void make_note(struct past_batch *b, const struct takeover_plan *plan, uint64_t number)
{
    char section[3 * sizeof(uint64_t)];
    bytes_put_u64(section, plan->first);
    bytes_put_u64(section + 8, (uint64_t)plan->first_time_ms);
    bytes_put_u64(section + 16, (uint64_t)clock_now_ms(&clock_machine));
    b->index++;
    b->number = number;
    b->records = 0;
    b->is_note = b->is_stored = true;
    b->is_first_of_run = b->is_first_of_script = b->ended_early = false;
    buffer_clear(&b->sections);
    past_add(b, PAST_REPAIR, 0, (struct slice){section, sizeof section});
}

/*
 * Add the takeover to the fork's journal. If the fork could not keep all of the span, the job is
 * left without a past, and reports that itself.
 */
static int add_note(const char *folder, const struct takeover_plan *plan, uint64_t number,
                    struct error *e)
{
    struct journal_writer w;
    OWNED_PAST_BATCH b;
    journal_writer_init(&w, folder);
    past_batch_init(&b);
    int rc = journal_recover(&w, NULL, NULL, &b, e);
    if (rc == 1 && b.index == plan->index) {
        make_note(&b, plan, number);
        rc = journal_add(&w, &b, e);
        rc = rc == 0 ? journal_flush(&w, e) : rc;
    }
    journal_writer_deinit(&w);
    return rc < 0 ? rc : 0;
}

static int prepare_note(const struct job *job, const struct takeover_plan *plan, uint64_t number,
                        struct error *e)
{
    OWNED_PAST_BATCH b;
    past_batch_init(&b);
    int rc = journal_last(job->data->path, &b, e);
    if (rc == 1) {
        make_note(&b, plan, number);
        past_add(&b, PAST_REBUILD, 0, (struct slice){"", 0});
        rc = rebuilt_prepare(job, &b, e);
    } else if (rc == 0) {
        rc = error_set(e, MILL_EREFUSED, "the job has dropped its past meanwhile");
    }
    return rc;
}

/* Take the times from the journal's last batch: the store lacks those of unstored batches. */
static int take_times(const struct data_folder *d, struct epoch_record *record, struct error *e)
{
    OWNED_PAST_BATCH last;
    past_batch_init(&last);
    int rc = journal_last(d->path, &last, e);
    record->time_ms = rc == 1 ? last.time_ms : d->last.time_ms;
    record->clock_ms = rc == 1 ? last.clock_ms : d->last.clock_ms;
    return rc < 0 ? rc : 0;
}

/* --- the corrections --- */

/* Open a file of corrections as if it were the spill file of a worker. */
static int open_rows(struct mill_rows *rows, struct rows_extent *extent, const char *path,
                     struct error *e)
{
    struct stat s;
    rows->spill.fd = file_open(path);
    if (rows->spill.fd < 0 || fstat(rows->spill.fd, &s) != 0) {
        return error_set_system(e, errno, "cannot read %s", path);
    }
    rows->written = rows->spill.size = extent->size = (uint64_t)s.st_size;
    rows->extents = extent;
    rows->extent_count = 1;
    return 0;
}

static int add_rows(struct output *o, const struct output_epoch *epoch, struct mill_rows *rows,
                    struct store_batch *batch, struct error *e)
{
    OWNED_BUFFER manifest = {.max = MANIFEST_BYTES_MAX};
    OWNED_ROWS_READER reader = {0};
    rows_reader_open(&reader, &rows, 1);
    int rc = output_prepare(o, epoch, &reader, &manifest, e);
    if (rc == 0 && manifest.size > 0) {
        struct store_key key = store_key_outbox(epoch->number, o->number);
        store_batch_put(batch, STORE_OUTBOX, store_key_slice(&key), buffer_slice(&manifest));
    }
    return rc;
}

static int keep_misfits(struct job *job, struct misfits *m, const struct output_epoch *epoch,
                        struct store_batch *batch, struct error *e)
{
    for (uint32_t i = 0; i < m->reasons.count; i++) {
        const struct reason *r = &m->reasons.items[i];
        log_warn("%s: %" PRIu64 " %s of the repair failed; see %s: %s",
                 job->graph->operators[r->operator_id].label, r->count,
                 r->count == 1 ? "row" : "rows", job->data->dead_letters, r->text);
    }
    return m->reasons.count == 0
               ? 0
               : add_rows(job->outputs[job->graph->dead_letters], epoch, &m->letters, batch, e);
}

/*
 * Prepare each output's corrections. No rows may stay hidden in an open file, since the job may be
 * stopped.
 */
static int add_corrections(struct job *job, const struct takeover_plan *plan,
                           const struct epoch_record *record, struct store_batch *batch,
                           struct error *e)
{
    struct misfits misfits;
    misfits_open(&misfits, job->graph, job->data->spill);
    misfits_begin(&misfits, &(struct host_epoch){.number = record->number, .is_retry = true}, 0);
    struct output_epoch epoch = {
        .number = record->number,
        .time_ms = record->time_ms,
        .machine_ms = job_has_own_time(job) ? record->time_ms : clock_now_ms(&clock_machine),
        .clock_ms = record->clock_ms,
        .is_last = true,
        .is_time_used = true,
        .misfits = &misfits.sink,
    };
    int rc = 0;
    for (uint32_t i = 0; i < job->output_count && i < LIMIT_OUTPUTS_MAX && rc == 0; i++) {
        struct rows_extent extent = {.row_count = plan->row_counts[i]};
        if (extent.row_count > 0) {
            struct mill_rows rows = {.framing = job->outputs[i]->ops->framing};
            OWNED char *path = text_format(
                "%s/" STORE_SWAP_FOLDER "/" TAKEOVER_ROWS_FOLDER "/%" PRIu32, job->data->path, i);
            rc = open_rows(&rows, &extent, path, e);
            rc = rc == 0 ? add_rows(job->outputs[i], &epoch, &rows, batch, e) : rc;
            spill_close(&rows.spill);
        }
    }
    rc = rc == 0 ? keep_misfits(job, &misfits, &epoch, batch, e) : rc;
    misfits_close(&misfits);
    return rc;
}

/* --- the commit --- */

/*
 * Update the note of the withdrawn script. A script that was withdrawn stays so if its successor
 * goes on, but it needs no repair any more.
 */
static int add_withdrawn(const struct job *job, const struct takeover_plan *plan,
                         struct store_batch *batch, struct error *e)
{
    struct store *store = job->data->store;
    OWNED_SOURCE_TEXT ran = {0};
    struct withdrawn w;
    int rc = withdrawn_read(store, &w, e);
    rc = rc == 0 ? versions_read(store, 0, &ran, e) : rc;
    if (rc != 0) {
        return rc;
    }
    struct withdrawn_change change = {.from = source_text_hash(&ran), .to = job->script_hash};
    change.goes_back = plan->is_undo || (change.from == change.to && plan->first <= w.since);
    return withdrawn_commit_into(store, batch, change, job->options.source, e);
}

/* The script counts as having run since the span's first batch. */
static int add_script(struct job *job, const struct takeover_plan *plan, struct store_batch *batch,
                      struct error *e)
{
    const struct source_text *text = job->options.source;
    job->changes.has_script = false;
    script_link_commit_into(text, job->changes.is_adopted, batch);
    int rc = job_commit_into(job, batch, e);
    rc = rc == 0 ? stored_lineages_put_notes(job, batch, e) : rc;
    rc = rc == 0 ? add_withdrawn(job, plan, batch, e) : rc;
    rc = rc == 0 ? versions_note_origin(job->data->store, batch, text, true, e) : rc;
    return rc == 0 ? versions_commit_into(job->data->store, batch, text, plan->first, e) : rc;
}

/*
 * Note that nothing was sent to new targets. A start gives a new target its mark before any batch
 * has rows for it. A takeover does not, and the missing mark must not count as lost.
 */
static void note_unused_targets(const struct publisher *p, struct store_batch *batch)
{
    for (uint32_t i = 0; i < p->lane_count; i++) {
        struct lane *l = p->lanes[i];
        if (l->remote != NULL && l->remote->preparing > 0 && l->remote->stored.prepared == 0) {
            l->notes.sent_max = 0;
            lane_commit_into(l, batch);
        }
    }
}

static int write_batch(struct job *job, const struct takeover_plan *plan,
                       const struct epoch_record *record, struct error *e)
{
    struct data_folder *d = job->data;
    OWNED char *unsent = text_path(d->path, STORE_SWAP_FOLDER "/" UNSENT_FOLDER);
    OWNED_BATCH *batch = store_batch_create();
    int rc = add_corrections(job, plan, record, batch, e);
    rc = rc == 0 && !plan->is_rebuild ? unsent_withdraw(d, unsent, plan->first, batch, e) : rc;
    rc = rc == 0 ? add_script(job, plan, batch, e) : rc;
    if (rc == 0 && job->options.show_rows != NULL) { /* the charts get their corrections */
        rc = outputs_carry_shown(d, record->number, batch, e);
    }
    batch_ids_commit_into(job->env.ids, d->last.number, batch);
    note_unused_targets(&job->publisher, batch);
    remotes_commit_into(&job->publisher.remotes, batch);
    repaired_put(batch, (struct repaired){record->number, plan->first});
    if (rc != 0) {
        return rc;
    }
    return commit_record(d, record, batch, COMMIT_SYNCED, e) == COMMIT_DONE ? 0 : e->code;
}

/*
 * Make --adopt usable again. No output has connected yet, so the output that is opened next needs
 * the override.
 */
static void give_back_adoption(const struct job *job, const struct output *o)
{
    struct override *c =
        overrides_find_path(job->options.overrides, OVERRIDE_ADOPT, o->graph->target);
    if (c != NULL && o->ops->remote != NULL) {
        c->is_taken = false;
    }
}

int takeover_commit(struct job *job, const struct takeover_plan *plan, uint64_t number,
                    struct error *e)
{
    struct data_folder *d = job->data;
    OWNED char *folder = text_path(d->path, STORE_SWAP_FOLDER);
    struct epoch_record record = {
        .number = number,
        .interval_ms = job->graph->options.batch_ms,
        .script_hash = job->script_hash,
    };
    int rc = take_times(d, &record, e);
    if (rc == 0) {
        rc = plan->is_rebuild ? prepare_note(job, plan, number, e)
                              : add_note(folder, plan, number, e);
    }
    rc = rc == 0 ? outputs_find_env(job, e) : rc;
    rc = rc == 0 ? outputs_open(job, e) : rc;
    rc = rc == 0 ? write_batch(job, plan, &record, e) : rc;
    rc = rc == 0 ? store_swap_decide(d, e) : rc;
    for (uint32_t i = 0; i < job->output_count && rc == 0; i++) {
        output_committed(job->outputs[i]);
        give_back_adoption(job, job->outputs[i]);
    }
    outputs_close(job);
    if (rc == 0) {
        data_folder_committed(d, &record);
        identity_set_deinit(&job->identities);
    }
    return rc;
}
