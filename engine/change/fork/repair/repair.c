#include "change/fork/repair/repair.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/failpoint.h"
#include "base/file.h"
#include "base/memory.h"
#include "change/fork/repair/rebuild_span.h"
#include "change/reload/repair/lock.h"
#include "change/reload/repair/script.h"
#include "change/reload/repair/unsent.h"
#include "job/past/checkpoint.h"
#include "job/past/journal.h"
#include "job/past/repaired.h"

/* A round of catch_up that is this short leaves little to do while the job is held. */
#define CAUGHT_UP_US 20000
#define NO_BATCH     ((uint64_t)1 << 53)

/* --- comparing --- */

/* Read the script of the job's newest batch, and extend the span to that batch. */
static int read_newest_script(struct repair *r, struct past_script *script, struct error *e)
{
    OWNED_PAST_BATCH last;
    past_batch_init(&last);
    int rc = journal_last(r->span.data, &last, e);
    if (rc == 0) {
        rc = error_set(e, MILL_EREFUSED, "the job has dropped its past meanwhile");
    }
    rc = rc == 1 ? past_script_read(r->span.data, last.script, script, e) : rc;
    r->span.last = (struct span_batch){last.index, last.number, last.time_ms};
    return rc;
}

static int find_edits(struct repair *r, struct error *e)
{
    OWNED_JOURNAL journal;
    const struct past_batch *b = NULL;
    journal_reader_open(&journal, r->span.folder, r->span.first.index);
    int rc = 1;
    while (journal.next <= r->span.linked && (rc = journal_next(&journal, &b, e)) == 1) {
        struct slice remark = past_find(b, PAST_REMARK, PAST_EDIT);
        if (remark.data != NULL) {
            texts_add(&r->edits, text_format("in batch %" PRIu64 " (%.*s)", b->number,
                                             (int)remark.size, remark.data));
        }
    }
    if (rc >= 0 && r->options.skips_edits && r->edits.count == 0) {
        return error_set(e, MILL_EINVAL,
                         "--skip-edits: state was not edited after batch %" PRIu64
                         "; leave it out, or repair since a batch before the edit",
                         r->span.first.number);
    }
    return rc < 0 ? rc : 0;
}

static int make_folder(struct repair *r, struct error *e)
{
    OWNED_CHECKPOINTS list = {0};
    r->folder = text_path(r->span.folder, "takeover");
    OWNED char *rows = text_path(r->folder, TAKEOVER_ROWS_FOLDER);
    OWNED char *unsent = text_path(r->folder, UNSENT_FOLDER);
    int rc = checkpoints_read(r->span.folder, &list, e);
    uint64_t store_id = list.count > 0 ? list.items[0].store_id : 0;
    rc = rc == 0 ? disk_make_folder(&disk_real, rows, e) : rc;
    rc = rc == 0 ? disk_make_folder(&disk_real, unsent, e) : rc;
    if (rc == 0 && r->options.rebuild != NULL) {
        OWNED char *plan = text_path(r->folder, TAKEOVER_PLAN_FILE);
        r->before_folder = text_path(r->folder, REBUILT_BEFORE_FOLDER);
        r->rebuild.max = REBUILD_PLAN_BYTES_MAX;
        rc = rebuild_plan_encode(r->options.rebuild, &r->rebuild, e);
        rc = rc == 0 ? past_write_private_file(plan, r->rebuild.data, r->rebuild.size, e) : rc;
        rc = rc == 0 ? reject_files_open(&r->before_rejects, r->before_folder, store_id, e) : rc;
    }
    return rc == 0 ? reject_files_open(&r->rejects, r->folder, store_id, e) : rc;
}

static int compare(struct repair *r, struct error *e)
{
    const struct repair_options *o = &r->options;
    struct comparison_options options = {
        .after = {.request = o->request,
                  .text = o->text,
                  .has_consent = o->has_consent,
                  .keeps_past = o->rebuild == NULL,
                  .rebuild = buffer_slice(&r->rebuild),
                  .skips_edits = o->skips_edits},
        .watcher = o->watcher,
        .on_frame = reject_files_take,
        .context = &r->rejects,
        .before_context = o->rebuild != NULL ? &r->before_rejects : NULL,
    };
    int rc = comparison_start(&r->comparison, &r->span, &options, e);
    rc = rc == 0 ? comparison_run_to(r->comparison, r->span.last.index, e) : rc;
    rc = rc == 0 && o->rebuild == NULL ? comparison_compare_states(r->comparison, e) : rc;
    if (rc == 0) {
        struct corrections_options of = {o->resend, o->has_consent, options.after.rebuild,
                                         o->watcher};
        r->corrections = corrections_create(r->comparison, &r->span, &of);
        rc = corrections_preview(r->corrections, &r->corrected, e);
    }
    return rc;
}

int repair_open(struct repair *r, const struct repair_options *options, struct error *e)
{
    *r = (struct repair){.options = *options, .lock = -1};
    int rc = data_folder_check(options->data, e);
    rc = rc == 0 ? repair_lock_take(options->data, &r->lock, e) : rc;
    if (rc == 0) {
        rc = options->rebuild != NULL
                 ? rebuild_span_open(&r->span, options->data, options->rebuild, e)
                 : span_open(&r->span, options->data, options->since, e);
    }
    rc = rc == 0 ? read_newest_script(r, &r->ran, e) : rc;
    rc = rc == 0 ? find_edits(r, e) : rc;
    rc = rc == 0 ? make_folder(r, e) : rc;
    return rc == 0 ? compare(r, e) : rc;
}

/* The new script is not refused if as many records failed for the scripts that ran. */
int repair_judge(const struct repair *r, struct error *e)
{
    const struct comparison_result *compared = NULL;
    int rc = comparison_result(r->comparison, &compared, e);
    const struct compared_rejects *failed = &compared->rejects[COMPARED_FAILED];
    if (rc != 0 || compared->stops_after == 0 || failed->after <= failed->before) {
        return rc;
    }
    return error_set(e, MILL_EREFUSED,
                     "the job is not repaired: with this script %" PRIu64 " records fail, not "
                     "%" PRIu64 ", and it would have stopped after batch %" PRIu64 ". Fix the "
                     "script; if those records should fail, raise its max_error_ratio",
                     failed->after, failed->before, compared->stops_after);
}

/* The lock is released first, so that a held job goes on at once. */
void repair_close(struct repair *r)
{
    file_close(r->lock);
    held_job_close(&r->job);
    corrections_destroy(r->corrections);
    comparison_close(r->comparison);
    reject_files_close(&r->rejects);
    reject_files_close(&r->before_rejects);
    buffer_deinit(&r->rebuild);
    memory_free(r->before_folder);
    past_script_deinit(&r->ran);
    texts_clear(&r->edits);
    memory_free(r->folder);
    span_close(&r->span);
}

/* --- catching up --- */

/*
 * Refuse the repair if the job was reloaded meanwhile. The repair would undo that reload, and its
 * user has not seen the reloaded script.
 */
static int check_script(struct repair *r, struct error *e)
{
    struct past_script now;
    int rc = read_newest_script(r, &now, e);
    if (rc != 0) {
        return rc;
    }
    bool is_same = source_text_hash(&now.text) == source_text_hash(&r->ran.text) &&
                   source_text_has_values_of(&now.text, &r->ran.text);
    past_script_deinit(&now);
    return is_same ? 0
                   : error_set(e, MILL_EREFUSED,
                               "the job switched to another script meanwhile, so it was not "
                               "repaired; run the command again");
}

static int follow(struct repair *r, struct error *e)
{
    int rc = check_script(r, e);
    return rc == 0 ? comparison_run_to(r->comparison, r->span.last.index, e) : rc;
}

/* Draft the corrections, to shorten the hold. A stopped job needs no draft. */
static int draft(struct repair *r, struct error *e)
{
    OWNED char *list = text_path(r->folder, REPAIRED_LIST);
    return r->job.is_running ? corrections_draft(r->corrections, r->span.folder, list, e) : 0;
}

/*
 * Follow the job until a round is short, or no shorter than the round before. Forks that are no
 * faster than the job catch up only while the job is held.
 */
static int catch_up(struct repair *r, struct error *e)
{
    int rc = 0;
    for (int64_t before_us = INT64_MAX; rc == 0;) {
        int64_t begun_us = clock_elapsed_us();
        rc = span_follow(&r->span, e);
        rc = rc == 0 ? follow(r, e) : rc;
        rc = rc == 0 ? reject_files_sync(&r->rejects, e) : rc;
        rc = rc == 0 ? draft(r, e) : rc;
        int64_t took_us = clock_elapsed_us() - begun_us;
        if (took_us < CAUGHT_UP_US || took_us >= before_us) {
            break;
        }
        before_us = took_us;
    }
    return rc;
}

/* --- handing over --- */

static int open_job(struct repair *r, struct error *e)
{
    const struct comparison_result *compared = NULL;
    OWNED char *script = text_path(r->span.folder, "script");
    struct held_job_options options = {r->span.data, r->options.modules, r->span.working_folder,
                                       script,       r->options.choices, r->options.watcher};
    int rc = comparison_result(r->comparison, &compared, e);
    rc = rc == 0 ? repair_script_save(script, &compared->script->text, e) : rc;
    return rc == 0 ? held_job_open(&r->job, &options, e) : rc;
}

static int hold(struct repair *r, struct takeover_plan *plan, struct error *e)
{
    OWNED char *unsent = text_path(r->folder, UNSENT_FOLDER);
    int rc =
        held_job_hold(&r->job, unsent, plan->is_rebuild ? NO_BATCH : plan->first, &plan->index, e);
    rc = rc == 0 ? FAILPOINT_RESULT(repair_while_held, e) : rc;
    rc = rc == 0 ? follow(r, e) : rc;
    if (rc == 0 && r->span.last.index != plan->index) {
        rc = error_set(e, MILL_EREFUSED, "the job stopped waiting for the repair; try again");
    }
    FOR_EACH_FILE (file, &disk_real, unsent, &rc, e) {
        uint16_t number = (uint16_t)strtoul(file.name, NULL, 10);
        rc = number == 0 ? 0 : corrections_withdraw(r->corrections, number, file.path, e);
    }
    return rc;
}

static int write_corrections(struct repair *r, struct takeover_plan *plan, struct error *e)
{
    OWNED char *list = text_path(r->folder, REPAIRED_LIST);
    int rc = corrections_finish(r->corrections, r->span.folder, list, &r->corrected, e);
    for (uint32_t i = 0; rc == 0 && i < r->corrected->output_count; i++) {
        const struct correction *c = &r->corrected->outputs[i];
        OWNED char *to = text_format("%s/" TAKEOVER_ROWS_FOLDER "/%" PRIu32, r->folder, i);
        plan->row_counts[i] = c->path == NULL ? 0 : c->row_count;
        rc = c->path == NULL ? 0 : disk_rename(&disk_real, c->path, to, e);
        OWNED char *extra = text_format("%s" REBUILT_EXTRA_ENDING, to);
        rc = rc != 0 || c->extra_path == NULL ? rc
                                              : disk_rename(&disk_real, c->extra_path, extra, e);
    }
    return rc;
}

static int gather(struct repair *r, struct error *e)
{
    static const char *const folders[] = {"store", "past"};
    const char *fork = NULL;
    int rc = fork_finish(comparison_new_fork(r->comparison), &fork, e);
    for (size_t i = 0; i < sizeof folders / sizeof *folders && rc == 0; i++) {
        OWNED char *from = text_path(fork, folders[i]);
        bool is_built = i == 0 && r->options.rebuild != NULL;
        OWNED char *to = text_path(r->folder, is_built ? TAKEOVER_BUILT_FOLDER : folders[i]);
        bool is_unkept = i > 0 && access(from, F_OK) != 0; /* keep = false */
        rc = is_unkept ? 0 : disk_rename(&disk_real, from, to, e);
    }
    rc = rc == 0 ? reject_files_sync(&r->rejects, e) : rc;
    rc = rc == 0 ? reject_files_sync(&r->before_rejects, e) : rc;
    return rc == 0 ? disk_sync_folder(&disk_real, r->folder, e) : rc;
}

int repair_take_over(struct repair *r, struct error *e)
{
    struct takeover_plan plan = {
        .folder = r->folder,
        .first = r->span.first.number,
        .first_time_ms = r->span.first.time_ms,
        .is_undo = r->options.is_undo,
        .is_rebuild = r->options.rebuild != NULL,
    };
    int rc = catch_up(r, e); /* the user may have taken long to agree */
    rc = rc == 0 ? open_job(r, e) : rc;
    if (rc == 0 && r->job.is_running) {
        rc = draft(r, e);
        rc = rc == 0 ? fork_settle(comparison_new_fork(r->comparison), e) : rc;
        rc = rc == 0 ? catch_up(r, e) : rc;
    }
    rc = rc == 0 ? hold(r, &plan, e) : rc;
    rc = rc == 0 ? write_corrections(r, &plan, e) : rc;
    rc = rc == 0 ? gather(r, e) : rc;
    rc = rc == 0 ? held_job_check(&r->job, e) : rc;
    return rc == 0 ? held_job_take(&r->job, &plan, &r->batch, e) : rc;
}
