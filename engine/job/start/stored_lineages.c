#include "job/start/stored_lineages.h"

#include <string.h>

#include "base/log.h"
#include "job/start/catalog/catalog.h"
#include "job/start/meanings.h"
#include "job/start/versions.h"
#include "pipeline/script/recall.h"
#include "pipeline/stage/changes/ledger_note.h"
#include "pipeline/stage/state_form.h"

enum last_script { LAST_IS_SAME, LAST_IS_LOADED, LAST_IS_UNKNOWN };

static bool lacks_lineage(const struct identity *i)
{
    return i->category == IDENTITY_STATE && i->is_present && !identity_is_derived(i) &&
           !lineage_is_current(i->lineage);
}

static void replace(char **text, const char *by)
{
    memory_free(*text);
    *text = memory_text(by);
}

static void take_lineages(struct identity_set *before, const struct identity_set *recalled)
{
    for (uint32_t k = 0; k < before->count; k++) {
        struct identity *o = &before->items[k];
        const struct identity *r = identity_named(recalled, o->category, o->identity);
        if (r != NULL && lacks_lineage(o)) {
            replace(&o->lineage, r->lineage);
        } else if (r != NULL && o->category == IDENTITY_EVENT) {
            replace(&o->content, r->content);
        }
    }
}

/* The script gets no more rights than it would get if it ran here. */
static enum last_script recall(const struct job *job, const struct source_text *stored,
                               struct recalled *r)
{
    const struct job_options *o = &job->options;
    struct source_text script = *stored;
    bool is_cluster = job->graph->cluster.count > 0;
    if (script.lacks_values) {
        script.args = o->source->args;
        script.overrides = o->source->overrides;
    }
    script.allow = job_reads_recorded(job)             ? (struct named_texts){NULL, 0}
                   : is_cluster || script.lacks_values ? o->source->allow
                                                       : script.allow;
    script.lacks_values = false;
    if (source_text_hash(&script) == job->script_hash &&
        source_text_has_values_of(&script, o->source)) {
        return LAST_IS_SAME;
    }
    struct error e;
    int rc = recall_script(o->modules, &script, is_cluster || job_reads_recorded(job), r, &e);
    if (rc != 0) {
        log_warn_once("lineages",
                      "the script that ran last cannot be loaded, so it is not known whether a "
                      "state has changed its meaning: %s",
                      e.message);
    }
    return rc == 0 ? LAST_IS_LOADED : LAST_IS_UNKNOWN;
}

static enum last_script recall_last(const struct job *job, struct recalled *r)
{
    const struct catalog *catalog = job->options.basis.catalog;
    if (catalog != NULL) {
        return recall(job, &catalog->script, r);
    }
    OWNED_SOURCE_TEXT newest = {0};
    if (versions_read(job->data->store, 0, &newest, NULL) != 0) {
        return LAST_IS_UNKNOWN;
    }
    return recall(job, &newest, r);
}

static bool is_of_other_version(const struct identity_set *set)
{
    for (uint32_t k = 0; k < set->count; k++) {
        if (lacks_lineage(&set->items[k])) {
            return true;
        }
    }
    return false;
}

/* Another version may have stored why a state is mixed with terms that this one would not show. */
static void drop_old_terms(struct identity *i)
{
    char *terms = i->mixed != NULL && lacks_lineage(i) ? strstr(i->mixed, ": ") : NULL;
    if (terms != NULL) {
        *terms = '\0';
    }
}

bool stored_lineages_recall(struct job *job)
{
    struct identity_set *before = &job->changes.before;
    for (uint32_t k = 0; k < before->count; k++) {
        drop_old_terms(&before->items[k]);
    }
    if (!is_of_other_version(before) || job->options.is_as_recorded ||
        job->options.members != NULL) {
        return false;
    }
    struct recalled r = {0};
    bool is_loaded = recall_last(job, &r) == LAST_IS_LOADED;
    if (is_loaded) {
        take_lineages(before, &r.members);
    }
    recalled_deinit(&r);
    return is_loaded;
}

/* --- ledgers --- */

/* Whether the script that ran last has the same functions in the place of a ledger. */
static bool is_unedited(const struct job *job, const struct graph_ledger *l,
                        const struct identity_set *stored, const struct recalled *r)
{
    const struct identity *i = identity_find(&job->identities, IDENTITY_STATE, l->reader);
    i = job->options.basis.catalog != NULL ? catalog_find(stored, i)
                                           : identity_numbered(stored, IDENTITY_STATE, i->number);
    i = i == NULL ? NULL : identity_named(&r->members, IDENTITY_STATE, i->identity);
    for (uint32_t k = 0; i != NULL && k < r->graph.ledger_count; k++) {
        const struct graph_ledger *old = &r->graph.ledgers[k];
        if (old->reader == i->index && old->slot == l->slot) {
            return old->hash == l->hash;
        }
    }
    return false;
}

static void mark_ledgers(struct job *job, const struct identity_set *stored)
{
    if (!is_of_other_version(stored)) {
        return;
    }
    struct recalled r = {0};
    enum last_script last = recall_last(job, &r);
    for (uint32_t k = 0; k < job->graph->ledger_count && last != LAST_IS_UNKNOWN; k++) {
        const struct graph_ledger *l = &job->graph->ledgers[k];
        bool is_marked = (l->hash & LEDGER_INHERITED) != 0; /* then workers may be reading it */
        if (!is_marked && (last == LAST_IS_SAME || is_unedited(job, l, stored, &r))) {
            meanings_own_graph(job)->ledgers[k].hash |= LEDGER_INHERITED;
        }
    }
    recalled_deinit(&r);
}

void stored_lineages_inherit(struct job *job)
{
    if (job->graph->ledger_count == 0) {
        return;
    }
    if (job->options.basis.catalog != NULL) {
        mark_ledgers(job, &job->options.basis.catalog->members);
        return;
    }
    OWNED_IDENTITIES stored = {0}; /* changes.before may have recalled lineages by now */
    if (state_subject_identities(job->data->store, &stored, NULL) == 0 && stored.count > 0) {
        mark_ledgers(job, &stored);
    }
}

int stored_lineages_put_notes(const struct job *job, struct store_batch *batch, struct error *e)
{
    int rc = 0;
    for (uint32_t k = 0; k < job->graph->ledger_count; k++) {
        const struct graph_ledger *l = &job->graph->ledgers[k];
        uint16_t reader = identity_find(&job->identities, IDENTITY_STATE, l->reader)->number;
        for (uint32_t shard = 0; shard < SHARD_COUNT && rc == 0; shard++) {
            char prefix[LEDGER_PREFIX_BYTES];
            struct ledger_note note;
            ledger_prefix(prefix, reader, shard, l->slot);
            rc = ledger_note_read(job->data->store, prefix, &note, e);
            if (rc == 0 && ledger_inherits(l, &note)) {
                note.hash = ledger_note_hash(l);
                ledger_note_put(batch, prefix, &note);
            }
        }
    }
    return rc;
}
