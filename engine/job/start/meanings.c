#include "job/start/meanings.h"

#include <string.h>

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/flow/identity_match.h"
#include "pipeline/state/keys.h"

/* --- beginning again --- */

static int has_entries(struct store *store, enum store_family family, uint16_t number,
                       struct error *e)
{
    char from[sizeof number];
    char to[sizeof number];
    bytes_put_u16(from, number);
    bytes_put_u16(to, (uint16_t)(number + 1));
    return store_has_any(store, family, (struct slice){from, sizeof from},
                         (struct slice){to, sizeof to}, e);
}

/* Only a job that runs alone has all of a state, and only at a start does it stay as it is.
 * @return 1: the state may have entries; 0; an error of the store */
static int may_have_entries(const struct job *job, uint16_t number, struct error *e)
{
    const struct job_options *o = &job->options;
    struct store *store = job->data->store;
    uint16_t deadlines = (uint16_t)(number | STORE_DEADLINE_OPERATOR);
    if (!job->changes.is_start || o->graph->cluster.count > 0 || o->recorded != NULL) {
        return 1;
    }
    int rc = has_entries(store, STORE_STATE, number, e);
    rc = rc == 0 ? has_entries(store, STORE_STATE, deadlines, e) : rc;
    rc = rc == 0 ? has_entries(store, STORE_PARTS, number, e) : rc;
    return rc == 0 ? has_entries(store, STORE_PARTS, deadlines, e) : rc;
}

static bool is_told_to_drop(const struct job *job, const struct identity *stored)
{
    const struct overrides *list = job->options.overrides;
    for (uint32_t i = 0; list != NULL && i < list->count; i++) {
        struct override *c = &list->items[i];
        if (c->kind == OVERRIDE_DROP_STATE && strcmp(c->name, stored->identity) == 0) {
            if (!c->is_taken) { /* a reload compares three times */
                log_warn("the state of \"%s\" is dropped when the first batch is committed",
                         c->name);
            }
            c->is_taken = true;
            return true;
        }
    }
    return false;
}

/* A cluster of 0.2.0 has no catalog, and an instance without a store gets the states of that
 * release from the changelogs. */
static bool has_unknown_past(const struct job *job)
{
    const struct job_basis *basis = &job->options.basis;
    return basis->round > 0 && basis->catalog == NULL && job->changes.before.count == 0;
}

int meanings_renew(struct job *job, struct error *e)
{
    const struct identity_set *before = &job->changes.before;
    int rc = 0;
    for (uint32_t k = 0; k < job->identities.count && rc >= 0; k++) {
        struct identity *i = &job->identities.items[k];
        const struct identity *stored = identity_numbered(before, i->category, i->number);
        if (i->former != NULL && has_unknown_past(job)) {
            identity_take_former(i);
        } else if (stored != NULL && stored->reads_changes != i->reads_changes) {
            rc = is_told_to_drop(job, stored) ? 0 : may_have_entries(job, stored->number, e);
            rc = rc == 0 ? identity_renew(before, &job->identities, i, e) : rc;
        }
    }
    return rc < 0 ? rc : 0;
}

/* --- the former meaning --- */

static bool is_former(const struct job *job, uint32_t stage)
{
    return job->options.graph->stages[stage].former != NULL &&
           !identity_find(&job->identities, IDENTITY_STATE, stage)->reads_changes;
}

/* The copy has its stages in the same block of memory. */
static struct graph *copy_graph(const struct graph *g)
{
    struct graph *copy = memory_zero(1, sizeof *g + g->stage_count * sizeof *g->stages);
    *copy = *g;
    copy->stages = memcpy(copy + 1, g->stages, g->stage_count * sizeof *g->stages);
    return copy;
}

bool meanings_apply(struct job *job)
{
    const struct graph *given = job->options.graph;
    bool has_changed = false;
    for (uint32_t i = 0; i < given->stage_count; i++) {
        const struct graph_stage *s = &given->stages[i];
        if (s->former == NULL || is_former(job, i) == !job->graph->stages[i].reads_changes) {
            continue;
        }
        if (job->own_graph == NULL) {
            job->graph = job->own_graph = copy_graph(given);
        }
        job->own_graph->stages[i] = is_former(job, i) ? *s->former : *s;
        job->own_graph->stages[i].window = s->window; /* with its calendar */
        has_changed = true;
    }
    return has_changed;
}

void meanings_describe(const struct job *job, const char *prefix, struct buffer *into)
{
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        if (!is_former(job, i)) {
            continue;
        }
        const struct identity *state = identity_find(&job->identities, IDENTITY_STATE, i);
        OWNED char *word = text_shell_word(state->identity);
        (void)!buffer_printf(
            into,
            "%s%s: \"%s\" counts each version of a changing row again, because its state was built "
            "so. To count only the current rows, start or reload with --drop-state %s%s. To keep "
            "it as it is, put updates() before it\n",
            prefix, state->line, state->identity, word,
            job->graph->stages[i].is_endless
                ? ": it is then filled from the rows that can still change"
                : ": its open windows then lack the rows of windows that have closed before");
    }
}
