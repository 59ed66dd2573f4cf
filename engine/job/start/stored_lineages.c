#include "job/start/stored_lineages.h"

#include <string.h>

#include "base/log.h"
#include "job/start/catalog/catalog.h"
#include "job/start/versions.h"
#include "pipeline/script/recall.h"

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
static bool recall(struct job *job, const struct source_text *stored)
{
    const struct job_options *o = &job->options;
    struct source_text script = *stored;
    bool is_cluster = job->graph->cluster.count > 0;
    if (script.lacks_values) {
        script.args = o->source->args;
        script.overrides = o->source->overrides;
    }
    script.allow = o->recorded != NULL                 ? (struct named_texts){NULL, 0}
                   : is_cluster || script.lacks_values ? o->source->allow
                                                       : script.allow;
    script.lacks_values = false;
    if (source_text_hash(&script) == job->script_hash &&
        source_text_has_values_of(&script, o->source)) {
        return false;
    }
    struct identity_set recalled = {0};
    struct error e;
    int rc = recall_members(o->modules, &script, is_cluster || o->recorded != NULL, &recalled, &e);
    if (rc == 0) {
        take_lineages(&job->changes.before, &recalled);
    } else {
        log_warn_once("lineages",
                      "the script that ran last cannot be loaded, so it is not known whether a "
                      "state has changed its meaning: %s",
                      e.message);
    }
    identity_set_deinit(&recalled);
    return rc == 0;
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
    const struct catalog *catalog = job->options.basis.catalog;
    bool lacks = false;
    for (uint32_t k = 0; k < job->changes.before.count; k++) {
        drop_old_terms(&job->changes.before.items[k]);
        lacks = lacks || lacks_lineage(&job->changes.before.items[k]);
    }
    if (!lacks || job->options.is_as_recorded || job->options.members != NULL) {
        return false;
    }
    if (catalog != NULL) {
        return recall(job, &catalog->script);
    }
    struct source_text newest;
    if (versions_read(job->data->store, 0, &newest, NULL) != 0) {
        return false;
    }
    bool has_changed = recall(job, &newest);
    source_text_deinit(&newest);
    return has_changed;
}
