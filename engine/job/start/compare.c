#include "job/start/compare.h"

#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "base/text.h"
#include "job/start/catalog/catalog_store.h"
#include "job/start/meanings.h"
#include "job/start/positions.h"
#include "job/start/recorded_match.h"
#include "job/start/removed.h"
#include "job/start/script_link.h"
#include "job/start/source_orders.h"
#include "job/start/state_changes.h"
#include "job/start/stored_lineages.h"
#include "job/start/versions.h"
#include "job/start/withdrawn.h"
#include "pipeline/flow/identity_match.h"
#include "pipeline/flow/state_versions.h"
#include "pipeline/output/output.h"
#include "pipeline/output/remote_notes.h"
#include "pipeline/stage/migration.h"
#include "pipeline/stage/state_form.h"

#define META_BYTES_MAX ((size_t)256 << 20)

/* --- the script --- */

static bool is_script(const struct job *job, const char *path)
{
    const struct source_text *s = job->options.source;
    return strcmp(path, s->path) == 0 || strcmp(path, s->canonical) == 0;
}

/* --adopt names the script, a source, or an output's folder or remote target. */
static int check_adopted(const struct job *job, const struct override *c, struct error *e)
{
    OWNED_BUFFER names = {.max = OVERRIDE_NAMES_BYTES_MAX};
    bool is_known = is_script(job, c->name) || text_same_path(job->data->dead_letters, c->name) ||
                    text_same_path(job->data->late, c->name);
    override_add_name(&names, job->options.source->path);
    for (uint32_t i = 0; i < job->graph->source_count; i++) {
        is_known = is_known || source_orders_is_name_of(job->graph, i, c->name);
    }
    for (uint32_t i = 0; i < job->graph->output_count; i++) {
        const struct graph_output *o = &job->graph->outputs[i];
        const struct output_ops *ops = output_ops_of(o);
        if (o->operator_id != 0 && (ops->owns_folder || ops->remote != NULL)) {
            is_known = is_known || text_same_path(o->target, c->name);
            override_add_name(&names, o->target);
        }
    }
    OWNED_BUFFER former = {.max = OVERRIDE_NAMES_BYTES_MAX}; /* rows may wait for a former target */
    is_known = is_known || remote_notes_have(job->data->store, c->name, &former);
    return is_known ? 0 : override_refuse(c, "script or folder of an output", &names, e);
}

static bool adopts_script(struct job *job)
{
    const struct overrides *list = job->options.overrides;
    for (uint32_t i = 0; list != NULL && i < list->count; i++) {
        struct override *c = &list->items[i];
        if (c->kind == OVERRIDE_ADOPT && is_script(job, c->name)) {
            if (!c->is_taken) { /* a reload compares three times */
                log_warn("%s now belongs to the script %s", job->data->path,
                         job->options.source->canonical);
            }
            c->is_taken = true;
            job->changes.is_decided = job->changes.is_adopted = true;
            return true;
        }
    }
    return false;
}

static int check_path(struct job *job, const struct source_text *newest, struct error *e)
{
    const char *path = job->options.source->canonical;
    uint8_t slot = 0;
    int rc = versions_find(job->data->store, job->script_hash, &slot, e);
    if (rc == 0 && slot == VERSIONS_KEPT && !adopts_script(job)) {
        OWNED char *word = text_shell_word(job->options.source->path);
        rc = error_set(e, MILL_EREFUSED,
                       "%s belongs to the script %s, and %s is another one with the same job name; "
                       "give this job another name or --data, or take it over with --adopt %s, "
                       "as in: tidemill run %s --adopt %s",
                       job->data->path, newest->path, path, word, word, word);
    }
    return rc;
}

static int check_withdrawn(struct job *job, struct error *e)
{
    struct withdrawn w;
    int rc = withdrawn_read(job->data->store, &w, e);
    if (rc != 0 || !withdrawn_has(&w, job->script_hash) || adopts_script(job)) {
        return rc;
    }
    job->changes.is_withdrawn = true;
    return error_set(
        e, MILL_EREFUSED,
        "%s was withdrawn, and has not changed since; `tidemill reload` runs it anyway",
        job->options.source->path);
}

static int compare_script(struct job *job, struct error *e)
{
    const struct source_text *source = job->options.source;
    struct job_changes *changes = &job->changes;
    OWNED_SOURCE_TEXT newest = {0};
    changes->has_script = true;
    int rc = versions_read(job->data->store, 0, &newest, e);
    if (rc != 0) {
        return rc == MILL_ENOENT ? 0 : rc;
    }
    bool has_moved = strcmp(newest.path, source->canonical) != 0;
    enum script_link link = SCRIPT_LINK_NONE;
    rc = script_link_find(job->data->store, source, &link, e);
    bool is_decided =
        job->options.is_agreed || job_reads_recorded(job) || job->options.members != NULL;
    if (rc == 0 && has_moved && link != SCRIPT_LINK_KNOWN && !is_decided) {
        rc = check_path(job, &newest, e);
    }
    rc = rc == 0 && job->options.shuns_withdrawn ? check_withdrawn(job, e) : rc;
    changes->is_new_text = source_text_hash(&newest) != job->script_hash;
    changes->has_script = changes->is_new_text || has_moved;
    changes->has_values = !source_text_has_values_of(&newest, source) || link == SCRIPT_LINK_NEW;
    return rc;
}

/* --- the script's members --- */

/* Check the name of --drop-state. In a cluster, another instance may have dropped that state
 * already. */
static int check_state(const struct job *job, const struct override *c, struct error *e)
{
    const struct identity_set *before = &job->changes.before;
    const struct catalog *catalog = job->options.basis.catalog;
    OWNED_BUFFER names = {.max = OVERRIDE_NAMES_BYTES_MAX};
    bool is_known =
        catalog != NULL && identity_named(&catalog->members, IDENTITY_STATE, c->name) != NULL;
    for (uint32_t k = 0; k < before->count; k++) {
        const struct identity *i = &before->items[k];
        if (i->category == IDENTITY_STATE && i->is_present && !identity_is_derived(i)) {
            is_known = is_known || strcmp(i->identity, c->name) == 0;
            override_add_name(&names, i->identity);
        }
    }
    return is_known ? 0 : override_refuse(c, "state in the data directory", &names, e);
}

/* An override that names something unknown is an error, whether it is needed or not. */
static int check_overrides(const struct job *job, enum override_kind kind, struct error *e)
{
    const struct overrides *list = job->options.overrides;
    int rc = 0;
    for (uint32_t i = 0; list != NULL && i < list->count && rc == 0; i++) {
        const struct override *c = &list->items[i];
        if (c->kind == kind) {
            rc = kind == OVERRIDE_ADOPT ? check_adopted(job, c, e) : check_state(job, c, e);
        }
    }
    return rc;
}

/* Note for each migrating state how many of its values have the new format. */
static void check_migrations(struct job *job)
{
    struct identity_set *before = &job->changes.before;
    for (uint32_t k = 0; k < before->count; k++) {
        struct identity *i = &before->items[k];
        if (i->version_before > 0) {
            struct migration_progress p =
                migration_read_shards(job->data->store, i->number, i->version, 0, SHARDS_ALL);
            i->changed_percent = (uint8_t)p.percent;
            i->has_failed = p.failed > 0;
        }
    }
}

/* A test of the script may begin with states of another format. */
static int match_initials(struct job *job, struct error *e)
{
    int rc = 0;
    for (uint32_t k = 0; k < job->identities.count && rc == 0; k++) {
        struct identity *i = &job->identities.items[k];
        bool is_new_state = i->category == IDENTITY_STATE && i->is_new;
        const struct job_initial *initial =
            is_new_state && job->options.initials != NULL ? &job->options.initials[i->index] : NULL;
        if (initial != NULL && initial->count > 0) {
            struct identity before = *i;
            before.version = initial->version;
            before.migrates_back = MIGRATES_NONE;
            rc = state_version_match(&before, i, e);
        }
    }
    return rc;
}

/* --was NAME=OLD: as if the script said named("NAME", {was = "OLD"}). */
static int rename_member(struct identity_set *set, struct override *c, struct error *e)
{
    const char *old = strchr(c->name, '=');
    size_t size = old == NULL ? strlen(c->name) : (size_t)(old - c->name);
    OWNED_BUFFER names = {.max = OVERRIDE_NAMES_BYTES_MAX};
    for (uint32_t i = 0; i < set->count; i++) {
        struct identity *x = &set->items[i];
        if (identity_is_derived(x)) {
            continue;
        }
        override_add_name(&names, x->identity);
        if (old != NULL && slice_is((struct slice){c->name, size}, x->identity)) {
            memory_free(x->was);
            x->was = memory_text(old + 1);
            c->is_taken = true;
        }
    }
    return old != NULL && c->is_taken
               ? 0
               : override_refuse(c, "source, operator or output in the script (write NAME=OLD)",
                                 &names, e);
}

static int rename_members(struct job *job, struct error *e)
{
    const struct overrides *list = job->options.overrides;
    int rc = 0;
    for (uint32_t i = 0; list != NULL && i < list->count && rc == 0; i++) {
        if (list->items[i].kind == OVERRIDE_WAS) {
            rc = rename_member(&job->identities, &list->items[i], e);
        }
    }
    return rc;
}

/* An output has the setting `needs_choice` if a default decides how it writes. Its detail then
 * ends with that decision, after a blank. The setting says what to do if its target has others. */
static int check_choices(const struct job *job, struct error *e)
{
    for (uint32_t k = 0; k < job->identities.count; k++) {
        const struct identity *i = &job->identities.items[k];
        const struct identity *old =
            identity_numbered(&job->changes.before, IDENTITY_OUTPUT, i->number);
        if (i->category != IDENTITY_OUTPUT || !i->is_present || old == NULL ||
            strcmp(old->target, i->target) != 0) {
            continue;
        }
        const struct graph_output *g = &job->options.graph->outputs[i->index];
        const char *advice = settings_text(&g->settings, "needs_choice");
        if (advice != NULL && strcmp(old->detail + strcspn(old->detail, " "),
                                     i->detail + strcspn(i->detail, " ")) != 0) {
            return error_set(e, MILL_EREFUSED, "%s: %s", g->label, advice);
        }
    }
    return 0;
}

static int match(struct job *job, struct error *e)
{
    identity_set_deinit(&job->identities);
    const struct identity_set *before = &job->changes.before;
    int rc = identity_set_of_graph(job->options.graph, &job->identities, e);
    rc = rc == 0 ? rename_members(job, e) : rc;
    state_changes_clear(job);
    state_changes_allow(job);
    bool is_recorded = job_reads_recorded(job) || job->options.members != NULL;
    if (rc == 0 && is_recorded) {
        rc = recorded_match(job, e);
    } else if (rc == 0) {
        positions_follow_names(job);
        rc = identity_match(before, &job->identities, e);
        if (rc == 0) {
            positions_follow(job);
        }
        rc = rc == 0 ? check_choices(job, e) : rc;
        rc = rc == 0 ? meanings_renew(job, e) : rc;
    }
    if (rc == 0) {
        meanings_keep_histories(job);
    }
    bool is_decided = job->options.is_as_recorded || job->options.members != NULL;
    rc = rc == 0 && !is_decided ? state_changes_decide(job, e) : rc;
    rc = rc == 0 && !is_recorded ? positions_check(job, e) : rc;
    rc = rc == 0 ? state_versions_match(before, &job->identities, e) : rc;
    return rc == 0 ? match_initials(job, e) : rc;
}

static int find_backs(struct job *job, struct error *e)
{
    if (job->options.basis.catalog != NULL) {
        catalog_store_find_backs(job);
        return 0;
    }
    return rollback_script_find(&job->rollback_script, job->data->store, &job->changes.before,
                                &job->identities, e);
}

/* Mark the stored states that --drop-state names. @return whether there is one */
static bool mark_dropped(struct job *job)
{
    bool has_any = false;
    for (uint32_t k = 0; k < job->changes.before.count; k++) {
        struct identity *o = &job->changes.before.items[k];
        o->is_dropped = o->category == IDENTITY_STATE &&
                        overrides_find(job->options.overrides, OVERRIDE_DROP_STATE, o->identity);
        has_any = has_any || o->is_dropped;
    }
    return has_any;
}

/* Take those of them that no state continues out of the store's members. */
static void forget_dropped(struct job *job)
{
    struct job_changes *changes = &job->changes;
    for (uint32_t k = changes->before.count; k > 0; k--) {
        const struct identity *o = &changes->before.items[k - 1];
        if (!o->is_dropped || identity_numbered(&job->identities, o->category, o->number) != NULL) {
            continue;
        }
        bool is_told = meanings_take_drop(job, o);
        check(is_told);
        (void)identity_forget(&changes->before, IDENTITY_STATE, o->identity);
    }
}

/* Drop the states that the match has left out. */
static void drop_unmatched_states(struct job *job)
{
    struct job_changes *changes = &job->changes;
    for (uint32_t i = 0; i < changes->before.count; i++) {
        const struct identity *stored = &changes->before.items[i];
        if (stored->category == IDENTITY_STATE && changes->dropped_count < LIMIT_STAGES_MAX &&
            identity_numbered(&job->identities, IDENTITY_STATE, stored->number) == NULL) {
            changes->dropped[changes->dropped_count++] = stored->number;
            changes->is_decided = true;
        }
    }
}

static bool same_graph(const struct identity_set *a, const struct identity_set *b)
{
    OWNED_BUFFER left = {.max = META_BYTES_MAX};
    OWNED_BUFFER right = {.max = META_BYTES_MAX};
    int rc = identity_set_encode(a, &left);
    rc = rc == 0 ? identity_set_encode(b, &right) : rc;
    return rc == 0 && left.size == right.size && memcmp(left.data, right.data, left.size) == 0;
}

/* Whether the match has found more than other names. */
static bool has_other_members(const struct job *job)
{
    bool has = false;
    for (uint32_t k = 0; k < job->identities.count; k++) {
        const struct identity *i = &job->identities.items[k];
        const struct identity *o = identity_numbered(&job->changes.before, i->category, i->number);
        has = has || o == NULL || o->is_present != i->is_present;
    }
    return has;
}

static int match_or_drop(struct job *job, struct error *e)
{
    int rc = check_overrides(job, OVERRIDE_DROP_STATE, e);
    rc = rc == 0 ? match(job, e) : rc;
    /* In a cluster, --drop-state also holds if only the name changes: its changelog may be lost. */
    bool is_cluster = job->graph->cluster.count > 0;
    bool may_drop = is_cluster || has_other_members(job);
    if ((rc == MILL_EREFUSED || (rc == 0 && may_drop)) && mark_dropped(job)) {
        rc = match(job, e);
    }
    if (rc == 0) {
        drop_unmatched_states(job);
        forget_dropped(job);
    }
    /* A cluster that has agreed on a script without a catalog knows its members by their names. */
    if (rc == 0 &&
        (job->options.basis.catalog != NULL || (is_cluster && !job->options.is_agreed))) {
        catalog_store_give_origins(job);
    }
    return rc == 0 ? find_backs(job, e) : rc;
}

/* The catalog's members stand in for the store's during the match. */
static int match_with_catalog(struct job *job, struct error *e)
{
    struct job_changes *changes = &job->changes;
    struct identity_set stored = changes->before;
    int rc = catalog_store_number(job, &stored, e);
    (void)stored_lineages_recall(job);
    rc = rc == 0 ? match_or_drop(job, e) : rc;
    identity_set_deinit(&changes->before);
    changes->before = stored;
    for (uint32_t k = 0; k < job->identities.count; k++) {
        struct identity *i = &job->identities.items[k];
        i->is_new = i->is_present && identity_numbered(&stored, i->category, i->number) == NULL;
    }
    for (uint32_t k = 0; k < changes->dropped_count; k++) {
        const struct identity *i =
            identity_numbered(&changes->before, IDENTITY_STATE, changes->dropped[k]);
        if (i != NULL && !identity_is_derived(i)) {
            identity_set_remove(&changes->before, (uint32_t)(i - changes->before.items));
        }
    }
    return rc;
}

static int compare_members(struct job *job, struct error *e)
{
    struct job_changes *changes = &job->changes;
    int rc = state_subject_identities(job->data->store, &job->changes.before, e);
    bool is_recalled = false;
    check_migrations(job);
    if (rc == 0 && job->options.basis.catalog != NULL) {
        rc = match_with_catalog(job, e);
    } else if (rc == 0) {
        is_recalled = stored_lineages_recall(job);
        rc = removed_forget(job->data->store, &changes->before, e);
        rc = rc == 0 ? match_or_drop(job, e) : rc;
    }
    if (rc == 0) {
        removed_logs_find(job->data, &job->identities, &changes->removed_logs);
        changes->has_graph = is_recalled || changes->dropped_count > 0 ||
                             !same_graph(&changes->before, &job->identities);
    }
    return rc;
}

/* A fork has neither the job's logs nor its outputs, so it cannot tell what may be forgotten. */
static int compare_recorded_members(struct job *job, struct error *e)
{
    int rc = state_subject_identities(job->data->store, &job->changes.before, e);
    check_migrations(job);
    bool is_recalled = rc == 0 && stored_lineages_recall(job);
    bool is_decided = job->changes.is_decided;
    rc = rc == 0 ? match(job, e) : rc;
    if (rc == 0) {
        drop_unmatched_states(job);
    }
    rc = rc == 0 ? find_backs(job, e) : rc;
    job->changes.is_decided = is_decided;
    job->changes.has_graph =
        rc == 0 && (is_recalled || !same_graph(&job->changes.before, &job->identities));
    return rc;
}

/* --- watermarks that are taken back --- */

static bool is_meant(const struct job *job, enum identity_category category, uint32_t index,
                     const char *name)
{
    const struct graph *g = job->graph;
    uint32_t id =
        category == IDENTITY_EVENT ? g->events[index].operator_id : g->stages[index].operator_id;
    return strcmp(identity_find(&job->identities, category, index)->identity, name) == 0 ||
           strcmp(g->operators[id].label, name) == 0 ||
           strcmp(graph_json_label(&g->operators[id]), name) == 0;
}

/* --reset-time names an event_time(), or an operator that goes by the watermarks to reset. */
static int find_reset(struct job *job, struct override *c, struct error *e)
{
    const struct graph *g = job->graph;
    OWNED_BUFFER names = {.max = OVERRIDE_NAMES_BYTES_MAX};
    bool is_recorded = job_reads_recorded(job) && c->is_taken; /* maybe for another script */
    c->is_taken = is_recorded;
    for (uint32_t i = 0; i < g->event_count; i++) {
        bool is_named = is_meant(job, IDENTITY_EVENT, i, c->name);
        for (uint32_t k = 0; k < g->stage_count && !is_named; k++) {
            is_named = g->stages[k].has_state && graph_stage_goes_by(&g->stages[k], i) &&
                       is_meant(job, IDENTITY_STATE, k, c->name);
        }
        if (is_named) {
            job->changes.resets[i] = c;
            job->changes.is_decided = c->is_taken = true;
        }
        override_add_name(&names, identity_find(&job->identities, IDENTITY_EVENT, i)->identity);
    }
    return c->is_taken ? 0 : override_refuse(c, "operator with a watermark", &names, e);
}

static int find_resets(struct job *job, struct error *e)
{
    const struct overrides *list = job->options.overrides;
    int rc = 0;
    for (uint32_t i = 0; list != NULL && i < list->count && rc == 0; i++) {
        struct override *c = &list->items[i];
        if (c->kind == OVERRIDE_RESET_TIME && job->graph->cluster.count > 0) {
            return error_set(
                e, MILL_EINVAL,
                "--reset-time %s: the instances of a cluster rely on each other's watermarks, so a "
                "watermark cannot be reset. To start over, give the cluster a new id",
                c->name);
        }
        rc = c->kind == OVERRIDE_RESET_TIME ? find_reset(job, c, e) : 0;
    }
    return rc;
}

static int compare(struct job *job, struct error *e)
{
    job->script_hash = source_text_hash(job->options.source);
    bool is_recorded = job_reads_recorded(job);
    int rc = is_recorded ? 0 : check_overrides(job, OVERRIDE_ADOPT, e);
    rc = rc == 0 ? compare_script(job, e) : rc;
    if (rc == 0) {
        rc = is_recorded ? compare_recorded_members(job, e) : compare_members(job, e);
    }
    if (rc == 0) {
        stored_lineages_inherit(job);
    }
    return rc == 0 ? find_resets(job, e) : rc;
}

int compare_with_store(struct job *job, struct error *e)
{
    identity_set_deinit(&job->changes.before);
    job->changes = (struct job_changes){.is_start = job->changes.is_start};
    int rc = compare(job, e);
    if (rc == 0) {
        (void)meanings_apply(job);
    }
    return rc;
}

int compare_again(struct job *job, struct error *e)
{
    OWNED_IDENTITIES before = job->changes.before;
    bool is_first = job->identities.count == 0;
    bool was_compared = !is_first && job->options.basis.catalog == NULL;
    job->changes = (struct job_changes){.is_start = is_first && job_reports(job)};
    int rc = compare(job, e);
    bool has_other_stages = rc == 0 && meanings_apply(job) && !is_first;
    if (has_other_stages ||
        (rc == 0 && was_compared && !same_graph(&before, &job->changes.before))) {
        return error_set(e, MILL_EREFUSED,
                         "the job has committed other operators since the script was compared with "
                         "them; try again");
    }
    return rc;
}
