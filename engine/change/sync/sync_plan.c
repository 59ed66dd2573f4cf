#include "change/sync/sync_plan.h"

#include "change/sync/current_rows.h"
#include "pipeline/output/sync/sync_comparison.h"

/* After a restore, the target may have the only copy of results that have become final. */
bool sync_plan_is_automatic(const struct graph_output *g, unsigned reasons)
{
    bool would_lose = (reasons & SYNC_RESTORED) != 0 && output_has_finals(g) &&
                      settings_flag(&g->current, "of_pushed");
    return output_syncs_itself(g) && reasons != SYNC_SKIPPED && !would_lose;
}

/* A job first reads what its forerunner had read, so that no row goes and comes back. But a
 * restored job with windows must not wait: a stale row would be final once its window has closed.
 */
bool sync_plan_is_ripe(const struct driver *d, uint32_t output, unsigned reasons)
{
    const struct lags *lags = &d->commit.times.lags;
    bool has_caught_up = d->epochs_run > 0 && !job_is_bounded(d->job);
    for (uint32_t i = 0; i < lags->count; i++) {
        struct catch_up c = lags->now[i];
        c.lag.is_empty = false; /* such a source may never get input */
        has_caught_up = has_caught_up && catch_up_is_done(&c);
    }
    bool waits =
        (reasons & SYNC_FRESH) != 0 ||
        ((reasons & SYNC_RESTORED) != 0 && !output_has_finals(&d->job->graph->outputs[output]));
    return !waits || has_caught_up || (d->epochs_run > 0 && d->epoch.kind == EPOCH_END_OF_INPUT);
}

enum sharing { SHARES_NOTHING, SHARES_NAME, SHARES_TARGET };

/* Two addresses may be of one server. Only its marks can tell. */
static enum sharing find_sharing(const struct job *job, const struct remote *own)
{
    const struct sync_reader *reader = own->base.ops->remote->reader;
    enum sharing most = SHARES_NOTHING;
    for (uint32_t i = 0; i < job->output_count && reader != NULL && most != SHARES_TARGET; i++) {
        const struct remote *r = remote_of(job->outputs[i]);
        if (r != NULL && r != own &&
            reader->may_be_same(own->base.graph, r->base.graph->target, r->base.graph)) {
            most = r->address == own->address ? SHARES_TARGET : SHARES_NAME;
        }
    }
    return most;
}

static enum sync_extra judge_extra(const struct job *job, const struct remote *r,
                                   bool has_forgotten, const struct sync_wish *wish)
{
    const char *owns = settings_text(&r->base.graph->current, "owns");
    owns = owns == NULL ? "" : owns;
    bool is_declared = strcmp(owns, "yes") == 0;
    enum sharing sharing = find_sharing(job, r);
    enum sync_extra deleted = sharing == SHARES_NAME ? SYNC_EXTRA_IF_ALONE : SYNC_EXTRA_DELETED;
    if (sharing == SHARES_TARGET) {
        return SYNC_EXTRA_SHARED;
    }
    if (wish != NULL && wish->deletes) {
        return deleted;
    }
    if (strcmp(owns, "no") == 0) {
        return SYNC_EXTRA_FOREIGN;
    }
    if (!is_declared && !(strcmp(owns, "if made") == 0 && sync_notes_is_made(&r->sync))) {
        return SYNC_EXTRA_UNOWNED;
    }
    return has_forgotten ? SYNC_EXTRA_UNSURE : is_declared ? deleted : SYNC_EXTRA_IF_ALONE;
}

struct sync_request sync_plan_request(const struct driver *d, uint32_t output, unsigned reasons,
                                      const struct sync_wish *wish)
{
    const struct remote *r = remote_of(d->job->outputs[output]);
    const struct settings *current = &r->base.graph->current;
    /* Only snapshots bring back all that a new state has never seen. */
    bool is_new = (reasons & SYNC_FRESH) != 0 && !settings_flag(current, "of_snapshots");
    /* Windows may have closed after the backup, and their input may be gone. Their rows are taken
     * back only where some may be stale, and all can be computed again. */
    bool spares_windows =
        (reasons & SYNC_RESTORED) != 0 && output_has_finals(r->base.graph) &&
        (settings_flag(current, "only_adds") || settings_flag(current, "of_pushed"));
    bool has_forgotten = is_new || spares_windows || (reasons & SYNC_FORGOT) != 0;
    unsigned leaves_rows = SYNC_RESTORED | SYNC_OLDER | SYNC_FRESH | SYNC_RETURNED |
                           SYNC_LEFT_OVER | (r->base.ops->remote->reader != NULL ? SYNC_EDITED : 0);
    return (struct sync_request){
        .is_check = wish != NULL && wish->is_check,
        .is_asked = wish != NULL,
        .suspects = (reasons & leaves_rows) != 0,
        .extra = judge_extra(d->job, r, has_forgotten, wish),
        .open_from_ms =
            spares_windows && wish == NULL ? SYNC_ANY_FINAL : current_rows_open_from(d, output),
        .is_restored = (reasons & SYNC_RESTORED) != 0,
        .is_lost = (reasons & SYNC_LOST) != 0,
        .has_forgotten = has_forgotten,
    };
}
