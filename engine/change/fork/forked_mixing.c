#include "change/fork/forked_mixing.h"

#include <inttypes.h>

#include "base/text.h"
#include "change/reload/rebuild_plan.h"
#include "job/past/checkpoint.h"
#include "job/start/queried_forms.h"
#include "job/start/state_changes.h"

struct past_rebuild {
    uint64_t batch; /* 0: there is none */
    uint64_t from;
    bool is_from_kept;
};

/* Of the kept rebuilds that went back further than the span, those that went back furthest. */
struct missed {
    struct past_rebuild any;
    struct past_rebuild reached; /* the span has all records that came after its edit */
};

static bool was_rebuilt(const struct identity *state)
{
    return state != NULL && state->history.since < state->history.born;
}

/* Return a mixed state that the job has rebuilt, before the span or in it; or NULL. */
static const struct identity *find_mixed(const struct forked *f)
{
    const struct job *job = &f->now->job;
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        if (job->states[i].outcome != STATE_MIXED) {
            continue;
        }
        const struct identity *state = identity_find(&job->identities, IDENTITY_STATE, i);
        if (was_rebuilt(state_changes_predecessor(job, i)) ||
            was_rebuilt(identity_named(&f->known, IDENTITY_STATE, state->identity))) {
            return state;
        }
    }
    return NULL;
}

static void keep_furthest(struct past_rebuild *kept, struct past_rebuild r)
{
    if (kept->batch == 0 || r.from <= kept->from) {
        *kept = r;
    }
}

static int scan_journal(const struct forked *f, const struct checkpoint *oldest,
                        struct missed *found, struct error *e)
{
    OWNED_JOURNAL journal;
    const struct past_batch *b = NULL;
    int rc = 1;
    journal_reader_open(&journal, f->start.links, oldest->index + 1);
    while (journal.next <= f->start.linked && (rc = journal_next(&journal, &b, e)) == 1) {
        if (b->records > 0 && b->number < f->first_number) {
            found->reached.batch = 0;
        }
        struct slice repair = past_find(b, PAST_REPAIR, 0);
        if (past_find(b, PAST_REBUILD, 0).data == NULL || repair.size < sizeof(uint64_t)) {
            continue;
        }
        uint64_t from = bytes_get_u64(repair.data);
        if (from < f->first_number) {
            struct past_rebuild r = {b->number, from, from > oldest->number};
            keep_furthest(&found->any, r);
            keep_furthest(&found->reached, r);
        }
    }
    return rc < 0 ? rc : 0;
}

static int find_missed(const struct forked *f, struct missed *found, struct error *e)
{
    OWNED_CHECKPOINTS list = {NULL, 0};
    int rc = checkpoints_read(f->start.data, &list, e);
    return rc == 0 && list.count > 0 ? scan_journal(f, list.items, found, e) : rc;
}

/* @owns the caller */
static char *explain(const char *name, const struct past_rebuild *r)
{
    OWNED char *word = text_shell_word(name);
    OWNED char *advice =
        r->is_from_kept
            ? text_format("To compute those batches again too, use --since batch:%" PRIu64, r->from)
            : memory_text("That batch is no longer kept, so reload with --rebuild in place of "
                          "--since");
    return text_format("\"%s\" would continue from the values of another script, and the rebuild "
                       "in batch %" PRIu64 " went back further than --since, to batch %" PRIu64
                       ". %s. To keep those values, repair with --keep-state %s",
                       name, r->batch, r->from, advice, word);
}

int forked_mixing_check(struct forked *f, struct error *e)
{
    const struct identity *state = f->rebuild == NULL ? find_mixed(f) : NULL;
    struct missed missed = {0};
    int rc = state == NULL ? 0 : find_missed(f, &missed, e);
    if (rc != 0 || state == NULL || missed.any.batch == 0) {
        return rc;
    }
    if (missed.reached.batch == 0) {
        forked_note(&f->out, explain(state->identity, &missed.any));
        return 0;
    }
    OWNED char *why = explain(state->identity, &missed.reached);
    if (f->start.keeps_past) {
        return error_set(e, MILL_EREFUSED, "the job is not repaired: %s", why);
    }
    forked_note(&f->out, text_format("a repair of these batches would be refused: %s", why));
    return 0;
}

static bool is_built(const struct forked *f, const struct identity *state)
{
    bool is_so = f->rebuild == NULL && f->start.keeps_past;
    for (uint32_t i = 0; f->rebuild != NULL && i < f->rebuild->scope.state_count; i++) {
        const struct rebuild_state *one = &f->rebuild->scope.states[i];
        is_so = is_so || (one->is_built && one->number == state->number);
    }
    return is_so;
}

static int check_forms(const struct forked *f, struct queried_forms *forms, uint32_t stage,
                       struct error *e)
{
    const struct job *job = forms->job;
    if (!job->graph->stages[stage].has_state) {
        return 0;
    }
    const struct identity *state = identity_find(&job->identities, IDENTITY_STATE, stage);
    if (!is_built(f, state) || !state_changes_has_memory(state, &job->graph->stages[stage])) {
        return 0;
    }
    struct reformed found;
    int rc = queried_forms_find(forms, stage, &found, e);
    OWNED char *what = found.what;
    if (what == NULL) {
        return rc;
    }
    return error_set(e, MILL_EREFUSED,
                     "%s: %s. The batches before the change of the edition have the old form%s",
                     state->line, what,
                     f->rebuild != NULL
                         ? ""
                         : ". Choose a --since after that change; `tidemill history` shows it");
}

int forked_mixing_check_forms(struct forked *f, const struct identity_set *recorded,
                              struct error *e)
{
    const struct job *job = &f->now->job;
    struct queried_forms forms = {.job = job};
    int rc = 0;
    for (uint32_t i = 0; i < job->graph->stage_count && rc == 0; i++) {
        forms.recorded = recorded;
        rc = check_forms(f, &forms, i, e);
        /* A repair that begins with the move would continue from the state before it. */
        if (rc == 0 && f->rebuild == NULL && job->states[i].outcome == STATE_MIXED) {
            forms.recorded = &job->changes.before;
            rc = check_forms(f, &forms, i, e);
        }
    }
    queried_forms_deinit(&forms);
    return rc;
}
