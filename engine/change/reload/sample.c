#include "change/reload/sample.h"

#include <string.h>

#include "base/hash.h"
#include "change/reload/candidate.h"
#include "change/reload/trial.h"
#include "job/start/state_changes.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/stage/state_view.h"
#include "runtime/run/recent_file.h"

/* What one script has made of the records, by stage of the new script. */
struct side {
    const struct job *job;
    bool is_new;
    uint64_t hashes[LIMIT_STAGES_MAX];
    uint64_t keys[LIMIT_STAGES_MAX];
    uint64_t calls[LIMIT_STAGES_MAX]; /* of functions that get their records in the order of time */
    /* Windows have opened and closed within the last batch, so their values were not compared. */
    bool has_unseen[LIMIT_STAGES_MAX];
    uint32_t batch_count;
};

static bool is_in_doubt(const struct job *job, uint32_t stage)
{
    const struct state_decision *d = &job->states[stage];
    bool is_unsure =
        d->lineage.verdict == LINEAGE_DOUBTFUL || d->lineage.verdict == LINEAGE_INHERITED;
    const struct identity *old = is_unsure ? state_changes_predecessor(job, stage) : NULL;
    return old != NULL && d->fits && (d->outcome == STATE_MIXED || state_is_built(d));
}

bool sample_is_wanted(const struct job *job)
{
    bool is_wanted = false;
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        is_wanted = is_wanted || is_in_doubt(job, i);
    }
    return is_wanted;
}

static void add_state(struct side *s, uint32_t stage, struct store *store,
                      const struct identity *state)
{
    struct state_view *view = state_view_open(store, state);
    struct state_entry entry;
    struct error ignored;
    while (state_view_next(view, &entry, &ignored) == 1) {
        s->hashes[stage] = hash_bytes_seeded(entry.key.data, entry.key.size, s->hashes[stage]);
        s->hashes[stage] = hash_bytes_seeded(entry.value.data, entry.value.size, s->hashes[stage]);
        s->keys[stage]++;
    }
    state_view_close(view);
}

static void inspect(void *context, const struct driver *d)
{
    struct side *s = context;
    for (uint32_t i = 0; i < s->job->graph->stage_count; i++) {
        if (!is_in_doubt(s->job, i)) {
            continue;
        }
        const struct identity *named = s->is_new
                                           ? identity_find(&s->job->identities, IDENTITY_STATE, i)
                                           : state_changes_predecessor(s->job, i);
        const struct identity *state =
            identity_named(&d->job->identities, IDENTITY_STATE, named->identity);
        if (state != NULL && state_form_is_listed(state)) {
            const struct graph_stage *stage = &s->job->graph->stages[i];
            uint64_t out = d->commit.results.counts.heads[state->index].out;
            s->has_unseen[i] = s->batch_count > 0 && s->keys[i] == 0 && out > 0 &&
                               stage->has_windows && !stage->is_endless;
            add_state(s, i, d->job->data->store, state);
            s->calls[i] += out;
        }
    }
    s->batch_count++;
}

static int run_side(struct trials *all, struct side *s, const struct job_options *options,
                    struct slice recent)
{
    const struct identity_set *numbered = s->is_new ? &s->job->identities : &s->job->changes.before;
    OWNED_IDENTITIES own = {0};
    struct slice records[LIMIT_SOURCES_MAX] = {{NULL, 0}};
    struct error e;
    int rc = identity_set_of_graph(options->graph, &own, &e);
    for (uint32_t i = 0; i < options->graph->source_count && rc == 0; i++) {
        const char *name = identity_find(&own, IDENTITY_SOURCE, i)->identity;
        const struct identity *source = identity_named(numbered, IDENTITY_SOURCE, name);
        records[i] = recent_file_find(recent, source == NULL ? 0 : source->number);
    }
    struct trial_inspector inspector = {.inspect = inspect, .context = s};
    int64_t batch_ms = s->job->graph->options.batch_ms;
    return rc == 0 ? trial_run_empty(all, options, records, batch_ms, &inspector, &e) : rc;
}

static int run_old(struct trials *all, struct side *s, const struct source_text *ran,
                   struct slice recent)
{
    struct candidate candidate = {0};
    struct job_options options = {.modules = s->job->options.modules};
    struct source_text own = *ran;
    bool is_foreign = s->job->graph->cluster.count > 0;
    struct error e;
    own.allow = is_foreign ? s->job->options.source->allow : own.allow;
    int rc = candidate_open(&candidate, &options, &e);
    if (rc == 0) {
        candidate_push_given(&candidate, &own, ran, is_foreign);
        rc = candidate_load(&candidate, &options, &e);
    }
    rc = rc == 0 ? run_side(all, s, &options, recent) : rc;
    candidate_close(&candidate);
    return rc;
}

/* Whether the records have each text that the changed code compares something with. Else they
 * cannot have taken all of its branches. */
static bool has_compared_texts(const char *change, struct slice recent)
{
    static const char mark[] = "== \"";
    bool has_all = true;
    for (const char *at = change; has_all && (at = strstr(at, mark)) != NULL;) {
        at += strlen(mark);
        has_all = memmem(recent.data, recent.size, at, strcspn(at, "\"")) != NULL;
    }
    return has_all;
}

/* Older records may take another branch of changed code that compares. If the past can tell that
 * for sure, and a rebuild is wanted anyway, the sample does not decide. */
static bool is_left_to_rebuild(const struct job *job, uint32_t stage)
{
    static const char *const signs[] = {" == ", " < ", " <= ", " > ", " >= "};
    const struct state_decision *d = &job->states[stage];
    uint64_t since = state_changes_predecessor(job, stage)->history.since;
    bool compares = false;
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++) {
        compares = compares || strstr(d->lineage.what, signs[i]) != NULL;
    }
    return compares && state_is_built(d) && job_review_reaches(job->options.review, since);
}

void sample_run(struct trials *all, const struct job *job, const struct source_text *ran,
                struct slice recent, struct job_review *review)
{
    struct side old = {.job = job};
    struct side new = {.job = job, .is_new = true};
    if (run_old(all, &old, ran, recent) != 0 || run_side(all, &new, &job->options, recent) != 0) {
        return;
    }
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        bool is_untried = job->states[i].lineage.has_fold && new.calls[i] == 0 &&
                          settings_flag(&job->graph->stages[i].settings, "is_by_time");
        if (new.keys[i] > 0 && new.hashes[i] == old.hashes[i] && !is_untried &&
            !new.has_unseen[i] && !is_left_to_rebuild(job, i) &&
            has_compared_texts(job->states[i].lineage.what, recent)) {
            review->same[review->same_count++] = state_changes_predecessor(job, i)->number;
        }
    }
}
