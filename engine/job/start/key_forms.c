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

static bool is_number(const struct key_element *part)
{
    return part->type == KEY_IS_NUMBER || part->type == KEY_IS_INT64 ||
           part->type == KEY_IS_UINT64 || part->type == KEY_IS_LONG;
}

/* A number that v2 has stored does not show whether it was a decimal. */
static bool may_become_decimal(const struct job *job, uint32_t stage, const struct identity *old)
{
    struct key_search number = {.is_wanted = is_number, .items_max = UINT64_MAX};
    return settings_flag(&job->graph->stages[stage].settings, "may_delete_decimals") &&
           readings_find_move(job) == MOVE_BACK && key_search_run(&number, job->data->store, old);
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
    if (may_become_decimal(job, stage, old)) {
        return error_set(
            e, MILL_EREFUSED,
            "%s: a key is a number, and if it is a decimal, it has another form in the "
            "first edition. " RISK " in the same edit",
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

void key_forms_describe(const struct job *job, struct buffer *into)
{
    for (uint32_t i = 0; i < job->graph->stage_count; i++) {
        const struct identity *old = find_deleting(job, i);
        if (old != NULL && may_become_decimal(job, i, old)) {
            (void)!buffer_printf(
                into, "! %s: decimals as keys have another form in the first edition. " RISK "\n",
                old->target);
        }
    }
}
