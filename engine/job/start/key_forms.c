#include "job/start/key_forms.h"

#include "base/text.h"
#include "job/start/key_search.h"
#include "job/start/queried_forms.h"
#include "job/start/readings.h"
#include "job/start/state_changes.h"
#include "pipeline/data/key_value.h"

#define RISK                                                                                       \
    "In a cluster, the deletion of a key's old form may come after the row with its new form, "    \
    "and the target then lacks that row. To get all rows, give the output a new target"

/* @return the stored state of a stage that goes on deleting the keys of a cluster's target */
static const struct identity *find_deleting(const struct job *job, uint32_t stage)
{
    const struct graph *g = job->graph;
    if (g->cluster.count == 0 || !settings_flag(&g->stages[stage].settings, "deletes_first")) {
        return NULL;
    }
    const struct identity *now = identity_find(&job->identities, IDENTITY_STATE, stage);
    const struct identity *old = state_changes_predecessor(job, stage);
    bool goes_on = old != NULL && old->number == now->number;
    return goes_on && strcmp(old->target, now->target) == 0 ? old : NULL;
}

static int check_stage(struct queried_forms *forms, uint32_t stage, const struct identity *old,
                       struct error *e)
{
    const struct job *job = forms->job;
    const struct identity *now = identity_find(&job->identities, IDENTITY_STATE, stage);
    struct key_search decimal = {.is_wanted = key_differs_by_value, .items_max = UINT64_MAX};
    if (readings_find_move(job) == MOVE_TO_V2 && key_search_run(&decimal, job->data->store, old)) {
        return error_set(e, MILL_EREFUSED,
                         "%s: a key is a decimal, which has another form in v2. " RISK
                         " in the same edit",
                         now->target);
    }
    struct reformed found;
    int rc = queried_forms_find(forms, stage, &found, e);
    OWNED char *what = found.what;
    return what == NULL ? rc
                        : error_set(e, MILL_EREFUSED, "%s: as a key, %s. " RISK " in the same edit",
                                    now->target, what);
}

int key_forms_check(const struct job *job, struct error *e)
{
    struct queried_forms forms = {.job = job};
    int rc = 0;
    for (uint32_t i = 0; i < job->graph->stage_count && rc == 0; i++) {
        const struct identity *old = find_deleting(job, i);
        rc = old != NULL ? check_stage(&forms, i, old, e) : 0;
    }
    queried_forms_deinit(&forms);
    return rc;
}

static bool may_delete_decimals(const struct graph *g)
{
    bool may = false;
    for (const struct graph_stage *s = g->stages; s < g->stages + g->stage_count; s++) {
        may = may || (settings_flag(&s->settings, "deletes_first") &&
                      settings_flag(&s->settings, "may_have_decimal_keys"));
    }
    return may;
}

void key_forms_describe(const struct job *job, const struct graph *before, struct buffer *into)
{
    bool is_at_risk = readings_find_move(job) == MOVE_BACK && may_delete_decimals(before);
    for (uint32_t i = 0; i < job->graph->stage_count && is_at_risk; i++) {
        const struct identity *old = find_deleting(job, i);
        if (old != NULL) {
            (void)!buffer_printf(
                into, "! %s: decimals as keys have another form in the first edition. " RISK "\n",
                old->target);
        }
    }
}
