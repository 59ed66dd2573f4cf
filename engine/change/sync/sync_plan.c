#include "change/sync/sync_plan.h"

#include "change/sync/current_rows.h"
#include "change/sync/sync_forms.h"
#include "pipeline/flow/received_input.h"
#include "pipeline/output/row_view.h"

/* A job that has begun anew first reads what its forerunner had read. A restored job must not wait:
 * a window with a stale row might close meanwhile, and that row would count as final. */
bool sync_plan_is_ripe(const struct driver *d, unsigned reasons, bool is_last)
{
    const struct lags *lags = &d->commit.times.lags;
    bool has_caught_up = d->epochs_run > 0 && !job_is_bounded(d->job);
    for (uint32_t i = 0; i < lags->count; i++) {
        has_caught_up = has_caught_up && catch_up_is_done(&lags->now[i]);
    }
    return (reasons & SYNC_FRESH) == 0 || is_last || has_caught_up;
}

static uint64_t place_of(const struct graph_output *g)
{
    struct row_view *v = row_view_create(g);
    uint64_t place = v->place;
    row_view_destroy(v);
    return place;
}

/* Two addresses may be of one server, so they do not count. */
static bool shares_place(const struct graph *g, uint32_t output)
{
    const struct graph_output *own = &g->outputs[output];
    bool does = false;
    for (const struct graph_output *o = g->outputs; o < g->outputs + g->output_count; o++) {
        does =
            does || (o != own && strcmp(o->kind, own->kind) == 0 && place_of(o) == place_of(own));
    }
    return does;
}

static enum sync_extra judge_extra(const struct job *job, uint32_t output, unsigned reasons,
                                   const struct sync_wish *wish)
{
    const struct remote *r = (const struct remote *)job->outputs[output];
    const struct settings *current = &r->base.graph->current;
    const char *owns = settings_text(current, "owns");
    owns = owns == NULL ? "" : owns;
    bool is_declared = strcmp(owns, "yes") == 0;
    if (shares_place(job->graph, output)) {
        return SYNC_EXTRA_SHARED;
    }
    if (wish != NULL && wish->deletes) {
        return SYNC_EXTRA_DELETED;
    }
    if (strcmp(owns, "no") == 0) {
        return SYNC_EXTRA_FOREIGN;
    }
    if (!is_declared && !(strcmp(owns, "if made") == 0 && sync_notes_is_made(&r->sync))) {
        return SYNC_EXTRA_UNOWNED;
    }
    /* Only snapshots bring back all that a new store has never seen. */
    bool has_forgotten =
        wish == NULL && (reasons & SYNC_FRESH) != 0 && !settings_flag(current, "of_snapshots");
    if (has_forgotten || sync_forms_had_finals(job, output)) {
        return SYNC_EXTRA_UNSURE;
    }
    return is_declared ? SYNC_EXTRA_DELETED : SYNC_EXTRA_IF_ALONE;
}

struct sync_request sync_plan_request(const struct driver *d, uint32_t output, unsigned reasons,
                                      const struct sync_wish *wish)
{
    struct sync_request q = {
        .is_check = wish != NULL && wish->is_check,
        .is_asked = wish != NULL,
        .suspects = (reasons & (SYNC_RESTORED | SYNC_FRESH | SYNC_LEFT_OVER)) != 0,
        .extra = judge_extra(d->job, output, reasons, wish),
        .open_from_ms = current_rows_open_from(d, output),
    };
    /* Windows may have closed after the backup, and their input does not come again. */
    if (q.open_from_ms != SYNC_NONE_FINAL && (reasons & SYNC_RESTORED) != 0 &&
        has_received_input(d->job->graph)) {
        q.open_from_ms = SYNC_ANY_FINAL;
    }
    return q;
}
