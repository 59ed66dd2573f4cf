#include "change/fork/forked_batch.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/tree.h"
#include "change/fork/forked_earlier.h"
#include "change/fork/forked_mixing.h"
#include "change/fork/forked_scope.h"
#include "change/fork/forked_state.h"
#include "change/fork/reach.h"
#include "job/epoch/edit_batch.h"
#include "job/past/past.h"
#include "job/start/recorded_match.h"

/* --- scripts --- */

static const char *past_of(const struct forked *f, uint64_t index)
{
    return index <= f->start.linked ? f->start.links : f->start.data;
}

static int follow_recorded_script(struct forked *f, const struct past_batch *b, struct error *e)
{
    if (b->script == f->ran_name) {
        return 0;
    }
    past_script_deinit(&f->ran);
    f->ran_name = b->script;
    int rc = past_script_read(past_of(f, b->index), b->script, &f->ran, e);
    return rc == 0 ? past_script_enter(&f->ran, e) : rc;
}

/* Collect the identities of the span's scripts in f->known. Leaves the newest script in f->ran. */
static int collect_known(struct forked *f, struct error *e)
{
    OWNED_JOURNAL journal;
    const struct past_batch *b = NULL;
    uint64_t from = f->start.first <= f->start.linked ? f->start.first : f->start.linked;
    journal_reader_open(&journal, f->start.links, from);
    int rc = 0;
    while (rc == 0 && journal.next <= f->start.linked &&
           (rc = journal_next(&journal, &b, e)) == 1) {
        bool is_other = b->script != f->ran_name;
        rc = follow_recorded_script(f, b, e);
        if (rc == 0 && is_other) {
            recorded_match_collect(&f->ran.identities, &f->known);
            identity_set_deinit(&f->known);
            f->known = f->ran.identities;
            f->ran.identities = (struct identity_set){.count = 0};
        }
    }
    f->ran_name = 0;
    return rc;
}

/* Refuse a new script that renames the job: the data directory and the marks depend on the name. */
static int check_name(const struct forked *f, struct error *e)
{
    struct forked_script *ran = NULL;
    struct forked_loading how = {
        .modules = f->modules, .text = &f->ran.text, .has_consent = f->start.has_consent};
    int rc = forked_script_load(&ran, &how, e);
    const char *new = f->next->options.graph->name;
    if (rc == 0 && strcmp(ran->options.graph->name, new) != 0) {
        rc = error_set(e, MILL_EREFUSED,
                       "the script calls its job \"%s\", but this is \"%s\": keep that name", new,
                       ran->options.graph->name);
    }
    forked_script_destroy(ran);
    return rc;
}

int forked_load_new_script(struct forked *f, struct error *e)
{
    OWNED_SOURCE_TEXT given = {.path = NULL};
    int rc = collect_known(f, e);
    rc = rc == 0 && f->start.text.size > 0 ? source_text_decode(f->start.text, &given, e) : rc;
    struct forked_loading how = {
        .modules = f->modules,
        .text = given.path != NULL ? &given : &f->ran.text,
        .request = f->start.request,
        .job_path = f->ran.text.path,
        .has_consent = f->start.has_consent,
    };
    rc = rc == 0 ? forked_script_load(&f->next, &how, e) : rc;
    return rc == 0 && f->start.keeps_past ? check_name(f, e) : rc;
}

static bool is_for_new_script(const struct forked *f, const struct past_batch *b)
{
    return f->start.request.size > 0 && b->index >= f->start.first;
}

static bool needs_other_script(const struct forked *f, const struct past_batch *b)
{
    if (f->now == NULL || b->is_first_of_run) {
        return true;
    }
    return is_for_new_script(f, b) ? f->next != NULL || forked_script_has_reset(b)
                                   : b->is_first_of_script;
}

static int load_script(struct forked *f, const struct past_batch *b, struct forked_script **s,
                       struct error *e)
{
    bool is_new = is_for_new_script(f, b);
    int rc = 0;
    if (is_new && f->next != NULL) {
        *s = f->next;
        f->next = NULL;
    } else {
        check(!is_new || f->now != NULL);
        struct forked_loading how = {
            .modules = f->modules,
            .text = is_new ? f->now->options.source : &f->ran.text,
            .has_consent = f->start.has_consent,
        };
        rc = forked_script_load(s, &how, e);
    }
    (*s)->is_new = is_new;
    return rc;
}

/* Check that the topics still have the span's input. span_open could not ask the brokers. */
static int check_topics(struct forked *f, struct job *job, struct error *e)
{
    bool has_topics = false;
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        has_topics = has_topics || job->graph->sources[i].has_messages;
    }
    struct reach reach = {f->start.data, f->start.links, f->start.linked, job, 0, {0}};
    int rc = has_topics ? reach_find(&reach, f->start.checkpoint, e) : 0;
    return rc == 0 && reach.gone > 0 ? reach_refuse(&reach, reach.why.message, e) : rc;
}

static int change_script(struct forked *f, const struct recorded *first, struct error *e)
{
    const struct past_batch *b = first->batch;
    struct forked_script *before = f->now;
    bool was_new = before != NULL && before->is_new;
    struct forked_script *s = NULL;
    struct forked_opening how = {&f->data,  &f->sources, &f->callbacks,
                                 *first,    &f->known,   b->is_first_of_run ? NULL : before,
                                 f->rebuild};
    int rc = load_script(f, b, &s, e);
    if (rc == 0 && before == NULL) {
        data_folder_set_budget(
            &f->data,
            (struct store_budget){(size_t)s->options.graph->options.state_cache, 1, false});
    }
    rc = rc == 0 ? forked_script_open(s, &how, e) : rc;
    if (rc == 0 && before == NULL && !b->is_first_of_run) {
        rc = recording_restore(&s->driver.commit.recording, f->start.memory, e);
        rc = rc == 0 ? times_take_stored(&s->driver.commit.times, e) : rc; /* after an edit */
    }
    rc = rc == 0 && before == NULL ? check_topics(f, &s->job, e) : rc;
    if (rc == 0 && was_new) {
        retry_take_over(&s->driver.commit.retry, &s->job, &before->driver.commit.retry);
    }
    f->is_script_sent = f->is_script_sent && was_new;
    f->now = s;
    forked_script_destroy(before);
    rc = rc == 0 && s->is_new ? forked_mixing_check_forms(f, &first->script->identities, e) : rc;
    return rc == 0 && s->is_new && !was_new ? forked_mixing_check(f, e) : rc;
}

/* --- one batch --- */

/*
 * Refuse the span because a batch's input is gone. This may show only now, since whole blocks are
 * compared with their hashes only when they are read.
 */
static int explain_gone(struct forked *f, const struct past_batch *b, struct error *e)
{
    struct reach reach = {f->start.data, f->start.links, f->start.linked, &f->now->job, 0, {0}};
    struct error why = *e;
    (void)reach_find(&reach, b->index, e);
    reach.gone = reach.gone > b->index ? reach.gone : b->index;
    return reach_refuse(&reach, why.message, e);
}

static int explain_failure(struct forked *f, const struct past_batch *b, struct error *e)
{
    char time[REACH_TIME_BYTES];
    if (e->code == MILL_ENOENT) {
        return explain_gone(f, b, e);
    }
    if (f->now->is_new) {
        return error_prefix(
            e, "the new script would have stopped the job in batch %" PRIu64 " (%s): ", b->number,
            reach_time(b->time_ms, time));
    }
    if (e->code == MILL_EFAILED) {
        error_prefix(e, "it fails: ");
        return forked_refuse(f->now, e->message, e);
    }
    return e->code;
}

/*
 * Tell the user once if the new script exceeds max_error_ratio, and clear the fault. A job commits
 * such a batch too, and goes on with the next batch after a restart.
 */
static void note_fault(struct forked *f, const struct past_batch *b)
{
    struct driver *d = &f->now->driver;
    if (d->fault.code != 0 && f->now->is_new && !f->is_fault_said) {
        f->is_fault_said = true;
        forked_note(&f->out,
                    text_format("the new script would have stopped the job after batch %" PRIu64
                                ": %" PRIu64 " of the last %" PRIu64
                                " records failed, more than max_error_ratio allows",
                                b->number, d->commit.record.window_errors,
                                d->commit.record.window_records));
    }
    error_clear(&d->fault);
}

/* A fork cannot join recorded batches: each has its own times, side tables and lookup results. */
static void note_split(struct forked *f, const struct past_batch *b)
{
    const struct graph *g = f->now->job.graph;
    char time[REACH_TIME_BYTES];
    if (!f->now->is_new || !g->is_by_batch || f->is_split_said ||
        b->time_ms % g->options.batch_ms == 0) {
        return;
    }
    f->is_split_said = true;
    forked_note(&f->out,
                text_format("batch %" PRIu64 " (%s) is only a part of an interval, since a command "
                            "such as reload split it, or the option batch was shorter. A step that "
                            "works on whole batches gets each part by itself, and a window over "
                            "batches counts the later parts with the next interval",
                            b->number, reach_time(b->time_ms, time)));
}

int forked_send_mark(struct forked *f, uint32_t kind, struct error *e)
{
    return forked_send(&f->out, (struct wire_head){.kind = kind}, (struct slice){NULL, 0}, e);
}

/* Checkpoints name the store that they belong to. A fork that began empty has made its own id. */
static int take_store_id(struct forked *f, struct error *e)
{
    OWNED_CHECKPOINTS list = {NULL, 0};
    int rc = checkpoints_read(f->start.links, &list, e);
    f->data.store_id = list.count > 0 ? list.items[0].store_id : f->data.store_id;
    return rc;
}

static int begin_frames(struct forked *f, struct error *e)
{
    int rc = f->is_script_sent ? 0 : forked_send_script(&f->out, f->now, e);
    f->is_script_sent = true;
    if (f->start.keeps_past && f->data.past == NULL) {
        rc = rc == 0 ? take_store_id(f, e) : rc;
        (void)past_open(&f->data, f->start.first - 1);
    }
    return rc == 0 ? forked_send_mark(f, FORK_BATCH, e) : rc;
}

static int prepare_rebuilt(struct forked *f, const struct recorded *next, struct error *e)
{
    bool is_first = f->now->is_new && next->batch->index == f->start.first;
    int rc = is_first ? forked_earlier_run(f, next, e) : 0;
    rc = rc == 0 && f->now->is_new ? forked_earlier_forget(f, next->batch, e) : rc;
    forked_scope_give_times(&f->rebuild->scope, &f->now->driver.commit.times, next->batch,
                            f->now->is_new);
    return rc;
}

static int run_batch(struct forked *f, const struct past_batch *b, struct error *e)
{
    bool is_wanted = b->index >= f->start.first;
    struct recorded recorded = {b, &f->ran, past_of(f, b->index)};
    int rc = follow_recorded_script(f, b, e);
    rc = rc == 0 && needs_other_script(f, b) ? change_script(f, &recorded, e) : rc;
    rc = rc == 0 && is_wanted ? begin_frames(f, e) : rc;
    rc = rc == 0 && f->rebuild != NULL ? prepare_rebuilt(f, &recorded, e) : rc;
    rc = rc == 0 && is_wanted ? forked_story_begin(&f->story, &f->out, &f->now->job, e) : rc;
    if (rc != 0) {
        return rc;
    }
    struct commit *c = &f->now->driver.commit;
    c->recorded = recorded;
    if (forked_drive(f, e) != 0) {
        return explain_failure(f, b, e);
    }
    bool stops = f->now->driver.fault.code != 0;
    note_fault(f, b);
    note_split(f, b);
    if (f->data.past != NULL) { /* dead letters use the batch numbers of the fork's past */
        f->out.batch.number = c->record.number;
    }
    if (!f->now->is_new) {
        rc = forked_check(f->now, e);
        rc = rc == 0 && f->rebuild == NULL ? forked_state_check(f->now, f->start.data, e) : rc;
    }
    rc = rc == 0 && is_wanted ? forked_send_rows(&f->out, c, e) : rc;
    rc = rc == 0 ? forked_story_end(&f->story, &f->out, &f->now->job, e) : rc;
    struct wire_head end = {.kind = is_wanted ? FORK_END : FORK_PROGRESS,
                            .count = c->record.records,
                            .failed = c->totals.errors,
                            .late = c->totals.late,
                            .stops = stops};
    return rc == 0 ? forked_send(&f->out, end, (struct slice){NULL, 0}, e) : rc;
}

static int repeat_edit(struct forked *f, const struct past_batch *b, struct error *e)
{
    struct state_edit_result result;
    state_edit_result_init(&result);
    int rc = edit_batch_repeat(&f->data, f->now == NULL ? NULL : &f->now->driver, b,
                               past_of(f, b->index), &result, e);
    if (rc == 0 && result.unfit != NULL) {
        forked_note(&f->out, text_format("batch %" PRIu64 " was an edit of state, of which %s",
                                         b->number, result.unfit));
    }
    state_edit_result_deinit(&result);
    rc = rc == 0 && f->is_script_sent ? forked_send_mark(f, FORK_BATCH, e) : rc;
    rc = rc == 0 && f->is_script_sent ? forked_story_end(&f->story, &f->out, &f->now->job, e) : rc;
    return rc == 0 && f->is_script_sent ? forked_send_mark(f, FORK_END, e) : rc;
}

static bool is_edit(const struct past_batch *b)
{
    return past_find(b, PAST_EDIT, 0).data != NULL;
}

/*
 * Return whether --skip-edits covers this edit. It does not cover edits that come while the command
 * runs, since the user has not seen them.
 */
static bool is_skipped(const struct forked *f, const struct past_batch *b)
{
    return f->start.skips_edits && b->index >= f->start.first && b->index <= f->start.linked;
}

/* Replace the edit in `copy` by the remark that `history` shows for a skipped edit. */
static void mark_as_skipped(struct past_batch *copy, const struct past_batch *edit)
{
    struct slice remark = past_find(edit, PAST_REMARK, PAST_EDIT);
    OWNED char *choice = text_format("--skip-edits (left out: %.*s)", (int)remark.size,
                                     remark.data == NULL ? "" : remark.data);
    size_t size = strlen(choice) + 1;
    *strchr(choice, ' ') = '\0';
    buffer_clear(&copy->sections);
    past_add(copy, PAST_OVERRIDE, 0, (struct slice){choice, size});
}

static bool is_rebuild(const struct past_batch *b)
{
    return past_find(b, PAST_REBUILD, 0).data != NULL;
}

/* Pass on a record that changes nothing: a skipped edit, the note of a repair, or that of a rebuild
 * which a new script takes the place of. */
static int pass_note(struct forked *f, const struct past_batch *b, struct error *e)
{
    if (f->data.past != NULL) {
        OWNED_PAST_BATCH copy;
        past_batch_init(&copy);
        past_batch_copy(&copy, b);
        copy.script = f->now->driver.commit.recording.script;
        if (is_edit(b)) {
            mark_as_skipped(&copy, b);
        } else if (is_rebuild(b)) {
            buffer_clear(&copy.sections);
        }
        copy.is_stored = false;
        copy.number = f->data.last.number + 1;
        past_add_committed(f->data.past, &copy);
    }
    int rc = f->is_script_sent ? forked_send_mark(f, FORK_BATCH, e) : 0;
    return rc == 0 && f->is_script_sent ? forked_send_mark(f, FORK_END, e) : rc;
}

/* Go on from the checkpoint that follows a rebuild, and give the outputs what it gave them. */
static int repeat_rebuild(struct forked *f, const struct past_batch *b, struct error *e)
{
    struct recorded note = {b, &f->ran, past_of(f, b->index)};
    OWNED char *store = text_path(f->start.own, "store");
    OWNED_BUFFER memory = {.max = WIRE_BYTES_MAX};
    forked_script_destroy(f->now);
    f->now = NULL;
    f->is_script_sent = false;
    f->start.memory = (struct slice){NULL, 0};
    data_folder_close(&f->data);
    data_folder_init(&f->data, f->start.own);
    int rc = tree_remove(store, e);
    rc = rc == 0 ? checkpoint_restore(f->start.data, b->index, f->start.own, &memory, e) : rc;
    rc = rc == MILL_ENOENT ? error_set(e, MILL_EREFUSED, "the job has dropped its past meanwhile")
                           : rc;
    rc = rc == 0 ? data_folder_open_store(&f->data, e) : rc;
    if (rc != 0 || b->index < f->start.first) {
        return rc;
    }
    rc = follow_recorded_script(f, b, e);
    rc = rc == 0 ? change_script(f, &note, e) : rc;
    rc = rc == 0 ? begin_frames(f, e) : rc;
    rc = rc == 0
             ? forked_send_corrections(&f->out, &f->now->driver.commit, &note, f->first_number, e)
             : rc;
    return rc == 0 ? forked_send_mark(f, FORK_END, e) : rc;
}

/* A repair after the fork began has replaced the past that the fork is reading. */
int forked_run_batch(struct forked *f, const struct past_batch *b, struct error *e)
{
    if (b->index > f->start.linked && past_find(b, PAST_REPAIR, 0).data != NULL) {
        return error_set(e, MILL_EREFUSED, "the job was repaired meanwhile; try again");
    }
    f->first_number = b->index == f->start.first ? b->number : f->first_number;
    if (is_rebuild(b) && !is_for_new_script(f, b)) {
        return repeat_rebuild(f, b, e);
    }
    return is_edit(b) && !is_skipped(f, b) ? repeat_edit(f, b, e)
           : b->is_note                    ? pass_note(f, b, e)
                                           : run_batch(f, b, e);
}
