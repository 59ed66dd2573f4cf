#include "job/start/state_changes.h"

#include <string.h>

#include "base/kinds.h"
#include "base/text.h"
#include "job/start/queried_forms.h"
#include "job/start/readings.h"
#include "job/start/source_orders.h"
#include "job/start/stored_times.h"
#include "pipeline/flow/graph_order.h"
#include "pipeline/flow/identity_match.h"
#include "pipeline/flow/state_memory.h"
#include "pipeline/flow/state_versions.h"
#include "pipeline/stage/changes/ledger_note.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/stage/state_view.h"

/* What the operators up to one have come to. */
struct upstream {
    bool has_old_source;
    bool has_new_reread;
    bool has_tried;
    bool has_changed;
    bool is_built;
    bool is_refreshed;       /* a stage that is not built computes its input again */
    bool reports_difference; /* ...and changes() makes events of that */
    bool reports_all;        /* a new changes() makes events of all current rows */
    bool reports_again;      /* ...because it was reset */
    int64_t mixed_until_ms;
};

struct deciding {
    struct job *job;
    const struct graph_stage *stage; /* in the meaning of its stored state */
    struct identity *state;
    const struct identity *old; /* or NULL */
    struct state_decision *change;
    struct upstream *up;
};

static bool is_cluster(const struct job *job)
{
    return job->graph->cluster.count > 0;
}

static bool rebuilds(const struct job *job)
{
    return job->options.review != NULL && job->options.review->on_change == ON_CHANGE_REBUILD;
}

static bool is_cache(const struct identity *i)
{
    return kind_can(i->kind, CAPABILITY_IS_CACHE);
}

static struct override *find_override(const struct job *job, enum override_kind kind,
                                      const struct identity *i)
{
    return overrides_find(job->options.overrides, kind, i->identity);
}

void state_changes_allow(struct job *job)
{
    for (uint32_t k = 0; k < job->identities.count; k++) {
        struct identity *i = &job->identities.items[k];
        i->has_past = job->options.review != NULL && job->options.review->kept_from > 0 &&
                      !job->options.review->has_failed;
        i->may_begin = rebuilds(job) || job_reads_recorded(job) || is_cache(i) ||
                       find_override(job, OVERRIDE_RESET_STATE, i) != NULL;
    }
    for (uint32_t k = 0; k < job->changes.before.count; k++) {
        struct identity *o = &job->changes.before.items[k];
        o->may_go = job_reads_recorded(job) || job->options.is_agreed || is_cache(o);
    }
}

const struct identity *state_changes_predecessor(const struct job *job, uint32_t stage)
{
    const struct identity *i = identity_find(&job->identities, IDENTITY_STATE, stage);
    return identity_numbered(&job->changes.before, IDENTITY_STATE,
                             i->predecessor != 0 ? i->predecessor : i->number);
}

uint64_t state_changes_count_stale(const struct job *job, const struct graph_ledger *l)
{
    if (!job->graph->stages[l->reader].reads_changes ||
        !job->graph->stages[l->producer].has_state) {
        return 0;
    }
    uint16_t producer = identity_find(&job->identities, IDENTITY_STATE, l->producer)->number;
    uint16_t reader = identity_find(&job->identities, IDENTITY_STATE, l->reader)->number;
    uint64_t count = 0;
    FOR_EACH_SHARD (shard, job->options.share != NULL ? job->options.share->shards : SHARDS_ALL) {
        char prefix[LEDGER_PREFIX_BYTES];
        struct producer_note of;
        struct ledger_note note;
        ledger_prefix(prefix, reader, shard, l->slot);
        if (producer_note_read(job->data->store, producer, shard, &of, NULL) != 0 ||
            ledger_note_read(job->data->store, prefix, &note, NULL) != 0) {
            continue;
        }
        if (settings_text(&job->graph->stages[l->reader].settings, "facts_read") != NULL) {
            of.edits = note.producer.edits; /* they include the facts, which are not loaded yet */
        }
        count += ledger_is_stale(l, &note, &of) ? note.entries : 0;
    }
    return count;
}

/* --- what is known of one state --- */

static bool had_source(const void *context, struct slice source)
{
    const struct identity_set *before = context;
    bool had = false;
    for (uint32_t k = 0; k < before->count && !had; k++) {
        const struct identity *o = &before->items[k];
        OWNED char *text = text_format("%s:%s", o->kind, o->target);
        had = o->category == IDENTITY_SOURCE && slice_is(source, text);
    }
    return had;
}

static bool continues(const struct deciding *d)
{
    return d->old != NULL && d->old->number == d->state->number;
}

bool state_changes_has_memory(const struct identity *state, const struct graph_stage *stage)
{
    return !identity_is_derived(state) && !is_cache(state) && state_memory_of(stage) != MEMORY_NONE;
}

static bool has_memory(const struct deciding *d)
{
    return state_changes_has_memory(d->state, d->stage);
}

static bool has_no_keys(const struct job *job, const struct identity *old)
{
    if (!state_form_is_listed(old)) {
        return false;
    }
    struct state_entry entry;
    struct error ignored;
    struct state_view *view = state_view_open(job->data->store, old);
    int rc = state_view_next(view, &entry, &ignored);
    state_view_close(view);
    return rc == 0;
}

const struct identity *state_changes_holder(const struct job *job, const struct identity *old)
{
    const struct identity_set *before = &job->changes.before;
    for (const struct identity *i = before->items; i < before->items + before->count; i++) {
        if (state_form_is_listed(i) && identity_is_derived(i) && identity_owner(before, i) == old &&
            has_no_keys(job, old)) {
            return i;
        }
    }
    return old;
}

/* An instance of a cluster has only a part of a state. */
static bool is_empty(const struct deciding *d)
{
    return !is_cluster(d->job) && has_no_keys(d->job, state_changes_holder(d->job, d->old));
}

static void compare_lineages(struct deciding *d)
{
    const struct identity *o = d->old;
    struct lineage_comparing how = {
        .may_mirror = settings_flag(&d->stage->settings, "is_symmetric"),
        .is_migrated = o->version != d->state->version,
        .had_source = had_source,
        .context = &d->job->changes.before,
    };
    d->change->lineage = lineage_compare(o->lineage, d->state->lineage, &how);
    readings_compare(d->job->data->store, o, d->state->lineage,
                     d->up->is_built || d->up->mixed_until_ms != 0, &d->change->lineage);
}

/* If the user has decided about the state, no server needs to be up. */
static int compare_queried(struct deciding *d, struct queried_forms *forms, struct error *e)
{
    if (!has_memory(d) || find_override(d->job, OVERRIDE_KEEP_STATE, d->state) != NULL ||
        find_override(d->job, OVERRIDE_RESET_STATE, d->state) != NULL) {
        return 0;
    }
    struct reformed found;
    int rc = queried_forms_find(forms, d->state->index, &found, e);
    OWNED char *what = found.what;
    if (rc != 0 || what == NULL) {
        return rc;
    }
    if (found.is_in_past && rebuilds(d->job) && !job_reads_recorded(d->job) && !is_empty(d)) {
        OWNED char *word = text_shell_word(d->state->identity);
        OWNED char *resets = queried_forms_list_resets(d->job, d->state->index);
        return error_set(e, MILL_EREFUSED,
                         "%s: %s. The job's past has the old form too, so the state cannot be "
                         "rebuilt. --reset-state %s%s empties it, and --keep-state %s keeps both "
                         "forms",
                         d->state->line, what, word, resets, word);
    }
    readings_raise(&d->change->lineage, LINEAGE_CHANGED, what);
    return 0;
}

/* An operator that takes rows back has the names of its aggregates in its ledger too. */
static void take_names(struct deciding *d)
{
    struct lineage_change *c = &d->change->lineage;
    char *names = lineage_stored_names(d->old->lineage, d->old->stored_names, d->state->lineage);
    if (d->stage->reads_changes && names != NULL && c->verdict == LINEAGE_SAME) {
        c->verdict = LINEAGE_CHANGED;
        c->what = memory_text("an aggregate has another name, and lacks the settled rows");
    }
    if (d->stage->reads_changes) {
        memory_free(names);
    } else {
        d->state->stored_names = names;
    }
}

static void inherit(struct deciding *d)
{
    const struct identity *o = d->old;
    struct identity *i = d->state;
    bool is_over = o->mixed != NULL && !is_cluster(d->job) &&
                   stored_times_of(d->job, d->stage).closed_ms >= o->history.mixed_until_ms;
    i->history = o->history;
    i->history.is_mirrored = o->history.is_mirrored != d->change->lineage.is_mirrored;
    i->mixed = is_over ? NULL : memory_text(o->mixed);
    if (lineage_is_current(o->lineage) && i->lineage != NULL) {
        take_names(d);
    } else {
        i->stored_names = memory_text(o->stored_names);
    }
}

/* A sample begins with empty states, so it does not show what a rebuilt state gives this one. */
static bool was_found_same(const struct deciding *d)
{
    const struct job_review *review = d->job->options.review;
    enum lineage_verdict verdict = d->change->lineage.verdict;
    bool is_same = verdict == LINEAGE_INHERITED && d->up->has_tried && !d->up->has_changed;
    for (uint32_t k = 0; review != NULL && k < review->same_count; k++) {
        is_same = is_same || review->same[k] == d->old->number;
    }
    return is_same && verdict != LINEAGE_CHANGED && !d->up->is_built;
}

static bool fits_version(const struct deciding *d)
{
    struct identity probe = *d->state;
    struct error ignored;
    return state_version_match(d->old, &probe, &ignored) == 0;
}

/* --- its outcome --- */

/*
 * If --reset-state stays in the job's command line, only the first start empties the state. In a
 * cluster, the catalog of a later round has the empty state already.
 */
static bool is_reset(const struct deciding *d)
{
    const struct job *job = d->job;
    struct override *c = find_override(job, OVERRIDE_RESET_STATE, d->state);
    if (c == NULL && job_reads_recorded(job) && d->old != NULL) {
        c = find_override(job, OVERRIDE_DROP_STATE, d->old);
    }
    bool is_repeated = job->changes.is_start && continues(d) && d->old->history.was_reset &&
                       d->change->lineage.verdict == LINEAGE_SAME && !d->up->has_new_reread;
    bool is_agreed =
        job->options.review != NULL && job->options.review->round != job->options.basis.round;
    if (c == NULL || is_repeated || is_agreed) {
        return false;
    }
    c->is_taken = true;
    return true;
}

static bool is_accepted(const struct deciding *d)
{
    struct override *c = find_override(d->job, OVERRIDE_KEEP_STATE, d->state);
    if (c != NULL) {
        c->is_taken = true;
    }
    return c != NULL;
}

static bool gets_reports(const struct deciding *d)
{
    return d->up->reports_difference || d->up->reports_all;
}

static bool can_fill(const struct deciding *d)
{
    return rebuilds(d->job) && d->up->has_old_source && !d->up->reports_all;
}

static enum state_outcome decide_new(const struct deciding *d)
{
    if (!has_memory(d) || !rebuilds(d->job)) {
        return STATE_NEW;
    }
    bool has_values = d->old != NULL && d->old->is_present && !is_empty(d);
    return has_values ? STATE_REBUILT : can_fill(d) ? STATE_FILLED : STATE_NEW;
}

static bool differs(const struct deciding *d)
{
    return has_memory(d) && d->change->lineage.verdict != LINEAGE_SAME;
}

/* A changes() that begins again reports rows that a kept state after it has had already. */
static bool note_repeated_rows(const struct deciding *d)
{
    struct lineage_change *c = &d->change->lineage;
    if (!d->up->reports_again || !has_memory(d) || c->verdict != LINEAGE_SAME) {
        return false;
    }
    memory_free(c->what);
    c->what = memory_text("a changes() before it begins again, and reports all rows once more");
    return true;
}

static enum state_outcome decide_kept(const struct deciding *d)
{
    bool is_tried = differs(d) && was_found_same(d);
    bool has_changed = (differs(d) && !is_tried) || note_repeated_rows(d);
    if ((has_changed || d->state->mixed != NULL) && is_accepted(d)) {
        return STATE_ACCEPTED;
    }
    /* An empty state still gets the old values that a mixed state before it holds. */
    bool fills = can_fill(d) && !d->up->reports_difference;
    if (has_changed && (fills || d->up->mixed_until_ms == 0) && is_empty(d)) {
        return fills ? STATE_FILLED : STATE_KEPT;
    }
    d->change->gets_difference = gets_reports(d);
    bool is_asked = rebuilds(d->job) && d->job->options.review->takes_mixed;
    if ((has_changed && rebuilds(d->job) && !d->change->gets_difference) ||
        (is_asked && (has_changed || d->state->mixed != NULL))) {
        return STATE_REBUILT;
    }
    return has_changed ? STATE_MIXED : is_tried ? STATE_TRIED : STATE_KEPT;
}

static bool precedes_owner(const struct graph_stage *s)
{
    return settings_flag(&s->settings, "precedes_owner");
}

/* The two states must have had the same input. In a cluster, the catalog says what is new. */
static enum state_outcome decide_with(const struct deciding *d, const struct identity *owner)
{
    enum state_outcome outcome = d->job->states[owner->index].outcome;
    bool is_agreed = outcome == STATE_NEW && d->job->options.basis.catalog != NULL;
    d->change->fits = continues(d);
    return outcome >= STATE_NEW && !is_agreed ? outcome : continues(d) ? STATE_KEPT : STATE_NEW;
}

static enum state_outcome decide(const struct deciding *d)
{
    const struct job *job = d->job;
    const struct identity *owner =
        identity_is_derived(d->state) ? identity_owner(&job->identities, d->state) : NULL;
    if (owner != NULL && precedes_owner(d->stage)) {
        return decide_with(d, owner);
    }
    if (is_reset(d)) {
        return STATE_RESET;
    }
    if (d->up->is_built && !has_memory(d) && !is_cache(d->state)) {
        return STATE_FOLLOWS;
    }
    bool lacks_owner = owner != NULL && owner->category == IDENTITY_STATE && owner->is_new &&
                       job->options.basis.catalog == NULL;
    d->change->fits = continues(d) && !lacks_owner && (!d->state->may_begin || fits_version(d));
    return d->change->fits ? decide_kept(d) : decide_new(d);
}

/* --- what follows from the outcome --- */

static int begin_again(struct deciding *d, struct error *e)
{
    struct job *job = d->job;
    struct identity *i = d->state;
    uint64_t next = is_cluster(job) ? 0 : job->data->last.number + 1;
    bool was_reset = d->change->outcome == STATE_RESET && job->changes.is_start;
    memory_free(i->mixed);
    memory_free(i->stored_names);
    i->mixed = i->stored_names = NULL;
    i->history = (struct identity_history){.born = next, .since = next, .was_reset = was_reset};
    return continues(d) ? identity_renew(&job->changes.before, &job->identities, i, e) : 0;
}

/* A user who agrees to a repair has seen what it changes, so a fork leaves no trouble. */
static void note_mixed(struct deciding *d, const char *why)
{
    struct identity *i = d->state;
    int64_t latest_ms = stored_times_of(d->job, d->stage).latest_ms;
    latest_ms = d->up->mixed_until_ms > latest_ms ? d->up->mixed_until_ms : latest_ms;
    bool is_endless = state_memory_of(d->stage) == MEMORY_ALL || latest_ms == INT64_MAX;
    d->up->mixed_until_ms = is_endless ? INT64_MAX : state_memory_until(d->stage, latest_ms);
    if (!job_reads_recorded(d->job)) {
        i->history.has_mixed_times =
            d->change->lineage.has_time || (i->mixed != NULL && i->history.has_mixed_times);
        memory_free(i->mixed);
        i->mixed = memory_text(why);
        i->history.mixed_until_ms = d->up->mixed_until_ms;
    }
}

static int apply(struct deciding *d, struct error *e)
{
    enum state_outcome outcome = d->change->outcome;
    struct job_changes *changes = &d->job->changes;
    if (changes->is_start && find_override(d->job, OVERRIDE_RESET_STATE, d->state) == NULL) {
        d->state->history.was_reset = false;
    }
    if (outcome == STATE_MIXED) {
        note_mixed(d, d->change->lineage.what);
    } else if (outcome == STATE_ACCEPTED) {
        memory_free(d->state->mixed);
        d->state->mixed = NULL;
        changes->is_decided = true;
    }
    d->up->has_tried = d->up->has_tried || outcome == STATE_TRIED;
    d->up->has_changed = d->up->has_changed || (differs(d) && outcome != STATE_TRIED);
    d->up->is_built = state_is_built(d->change) || (d->up->is_built && is_cache(d->state));
    int rc = outcome >= STATE_NEW ? begin_again(d, e) : 0;
    const struct job_review *review = d->job->options.review;
    if (outcome == STATE_NEW && review != NULL && review->has_failed && review->kept_from > 0 &&
        has_memory(d) && d->up->has_old_source) {
        note_mixed(d, "it was to be built from the past, and lacks the earlier records");
        d->state->history.since = 1;
    }
    return rc;
}

/* The first batch refreshes the stages that a rebuild has not taken. A built state after changes()
 * has the new rows already, and would get them once more. */
static void note_reports(struct deciding *d, uint32_t stage)
{
    const struct graph *g = d->job->graph;
    if (job_reads_recorded(d->job) || state_is_built(d->change)) {
        return;
    }
    for (const struct graph_ledger *l = g->ledgers; l < g->ledgers + g->ledger_count; l++) {
        d->up->is_refreshed =
            d->up->is_refreshed || (l->reader == stage && state_changes_count_stale(d->job, l) > 0);
    }
    if (settings_flag(&d->stage->settings, "reports_rows")) {
        bool is_new = d->change->outcome >= STATE_NEW;
        d->up->reports_all = d->up->reports_all || is_new;
        d->up->reports_again = d->up->reports_again || d->change->outcome == STATE_RESET;
        d->up->reports_difference = d->up->reports_difference || (!is_new && d->up->is_refreshed);
    }
}

static int refuse_doubled_events(const struct deciding *d, struct error *e)
{
    if (!gets_reports(d) || !has_memory(d) || !state_is_built(d->change)) {
        return 0;
    }
    OWNED char *word = text_shell_word(d->state->identity);
    return error_set(e, MILL_EREFUSED,
                     "%s: its state cannot be built from the past now, since changes() reports the "
                     "edit before it too. Make that edit first, in a reload of its own; or let "
                     "the state begin empty, with --reset-state %s",
                     d->state->line, word);
}

/* A state that remembers which invoices or alerts went out would send them again in a rebuild. */
static int refuse_unasked_rebuild(const struct deciding *d, struct error *e)
{
    if (d->change->outcome != STATE_REBUILT || !d->change->fits || job_reads_recorded(d->job) ||
        d->job->options.review->takes_mixed ||
        !settings_flag(&d->stage->settings, "asks_to_rebuild")) {
        return 0;
    }
    OWNED char *word = text_shell_word(d->state->identity);
    return error_set(
        e, MILL_EREFUSED,
        "%s: the edit changes the meaning of its state, which follows changes() or "
        "updates(). A rebuild would send its rows for the past again. --keep-state %s keeps what "
        "it remembers, and --rebuild computes it again",
        d->state->line, word);
}

static int decide_stage(struct job *job, uint32_t stage, struct upstream *up,
                        struct queried_forms *forms, struct error *e)
{
    const struct graph_stage *s = &job->options.graph->stages[stage];
    const struct identity *i = identity_find(&job->identities, IDENTITY_STATE, stage);
    const struct identity *o = state_changes_predecessor(job, stage);
    bool is_former = o != NULL && o->number == i->number && !o->reads_changes && s->former != NULL;
    struct deciding d = {
        job, is_former ? s->former : s, &job->identities.items[i - job->identities.items],
        o,   &job->states[stage],       up};
    if (o != NULL && lineage_is_current(o->lineage) && i->lineage != NULL) {
        compare_lineages(&d);
        int rc = compare_queried(&d, forms, e);
        if (rc != 0) {
            return rc;
        }
    }
    if (continues(&d)) {
        inherit(&d);
    }
    d.change->outcome = decide(&d);
    int rc = refuse_doubled_events(&d, e);
    rc = rc == 0 ? refuse_unasked_rebuild(&d, e) : rc;
    if (rc != 0) {
        return rc;
    }
    note_reports(&d, stage);
    return apply(&d, e);
}

/* --- all states --- */

static int check_override(const struct job *job, const struct override *c, struct error *e)
{
    OWNED_BUFFER names = {.max = OVERRIDE_NAMES_BYTES_MAX};
    bool is_known = false;
    for (uint32_t k = 0; k < job->identities.count; k++) {
        const struct identity *i = &job->identities.items[k];
        if (i->category == IDENTITY_STATE && i->is_present && !identity_is_derived(i)) {
            is_known = is_known || strcmp(i->identity, c->name) == 0;
            override_add_name(&names, i->identity);
        }
    }
    if (is_known && is_cluster(job) && job->changes.is_start) {
        return error_set(e, MILL_EINVAL,
                         "%s %s: all instances of a cluster must agree on that; start without it, "
                         "and give it to `tidemill reload`",
                         override_option(c->kind), c->name);
    }
    return is_known ? 0 : override_refuse(c, "operator with state in the script", &names, e);
}

static int check_overrides(const struct job *job, struct error *e)
{
    const struct overrides *list = job->options.overrides;
    int rc = 0;
    for (uint32_t i = 0; list != NULL && i < list->count && rc == 0; i++) {
        const struct override *c = &list->items[i];
        bool is_of_state = c->kind == OVERRIDE_KEEP_STATE || c->kind == OVERRIDE_RESET_STATE;
        rc = is_of_state ? check_override(job, c, e) : 0;
    }
    return rc;
}

static void join_inputs(const struct graph_operator *o, struct upstream *all, struct upstream *up)
{
    for (uint32_t i = 0; i < o->input_count; i++) {
        const struct upstream *in = &all[o->inputs[i]];
        up->has_old_source = up->has_old_source || in->has_old_source;
        up->has_new_reread = up->has_new_reread || in->has_new_reread;
        up->has_tried = up->has_tried || in->has_tried;
        up->has_changed = up->has_changed || in->has_changed;
        up->is_built = up->is_built || in->is_built;
        up->is_refreshed = up->is_refreshed || in->is_refreshed;
        up->reports_difference = up->reports_difference || in->reports_difference;
        up->reports_all = up->reports_all || in->reports_all;
        up->reports_again = up->reports_again || in->reports_again;
        up->mixed_until_ms =
            in->mixed_until_ms > up->mixed_until_ms ? in->mixed_until_ms : up->mixed_until_ms;
    }
}

int state_changes_decide(struct job *job, struct error *e)
{
    const struct graph *g = job->options.graph;
    OWNED struct upstream *all = memory_zero(g->operator_count + 1, sizeof *all);
    OWNED uint32_t *order = graph_order(g);
    for (uint32_t i = 0; i < g->source_count; i++) {
        all[g->sources[i].operator_id].has_old_source =
            !identity_find(&job->identities, IDENTITY_SOURCE, i)->is_new;
        all[g->sources[i].operator_id].has_new_reread = source_orders_have_new_reread(job, i);
    }
    struct queried_forms forms = {.job = job};
    int rc = check_overrides(job, e);
    for (uint32_t k = 0; k < g->operator_count && rc == 0; k++) {
        uint32_t id = order[k];
        join_inputs(&g->operators[id], all, &all[id]);
        if (g->operators[id].role != ROLE_STAGE) {
            continue;
        }
        uint32_t stage = graph_stage_of(g, id);
        if (g->stages[stage].has_state && !precedes_owner(&g->stages[stage])) {
            rc = decide_stage(job, stage, &all[id], &forms, e);
        }
    }
    for (uint32_t i = 0; i < g->stage_count && rc == 0; i++) { /* their owners are decided now */
        if (precedes_owner(&g->stages[i])) {
            rc = decide_stage(job, i, &all[g->stages[i].operator_id], &forms, e);
        }
    }
    queried_forms_deinit(&forms);
    return rc;
}

void state_changes_clear(struct job *job)
{
    for (uint32_t i = 0; i < LIMIT_STAGES_MAX; i++) {
        lineage_change_deinit(&job->states[i].lineage);
        job->states[i] = (struct state_decision){.outcome = STATE_KEPT};
    }
}

bool state_changes_have(const struct job *job, enum state_outcome outcome)
{
    bool has = false;
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        has = has || job->states[i].outcome == outcome;
    }
    return has;
}
