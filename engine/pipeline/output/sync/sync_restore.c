#include "pipeline/output/sync/sync_restore.h"

#include "pipeline/output/sync/sync_comparison.h"
#include "pipeline/output/sync/sync_request.h"

bool sync_restore_needs_saving(const struct remote *r)
{
    const struct graph_output *g = r->base.graph;
    return output_has_finals(g) || !settings_flag(&g->current, "of_snapshots");
}

/* Before the sync of an output with final rows, an edited script may send all rows of the backup in
 * its first batch. */
static uint64_t last_saved_epoch(const struct remote *r)
{
    uint64_t epoch = r->sync.restored_epoch;
    return epoch + (epoch > 0 && output_has_finals(r->base.graph));
}

static bool may_overwrite(const struct remote *r, const struct manifest *m)
{
    struct sync_request q;
    bool is_sync = sync_request_find(m, &q);
    if (is_sync && (q.is_check || m->epoch > r->sync.restored_epoch)) { /* it saves its own */
        return false;
    }
    return m->epoch <= last_saved_epoch(r) &&
           mark_rows_of(&r->mark, m->epoch, m->row_count) < m->row_count;
}

static int save_rows(struct remote *r, const struct publication *first, struct error *e)
{
    struct sync_comparison c;
    OWNED char *path = NULL;
    int rc = sync_comparison_open(&c, r, NULL, e);
    for (const struct publication *p = first; p != NULL && rc == 0; p = p->next) {
        struct publication alone = *p;
        alone.next = NULL;
        if (may_overwrite(r, p->manifest)) {
            rc = r->base.ops->remote->reader->look_up(r, &alone, &c, e);
        }
    }
    rc = rc == 0 ? sync_comparison_save(&c, false, &path, e) : rc;
    sync_comparison_close(&c);
    return rc;
}

/* Only a connection shows whether the target is newer than the job. */
int sync_restore_prepare(const struct publication *first, struct error *e)
{
    struct remote *r = first->output == NULL ? NULL : remote_of(first->output);
    if (r == NULL || r->sync.output == NULL || r->base.ops->remote->reader == NULL ||
        (!first->is_old && first->manifest->epoch > last_saved_epoch(r))) {
        return 0;
    }
    int rc = remote_connect(r, true, e);
    if (rc != 0 || first->manifest->epoch > last_saved_epoch(r) || !sync_restore_needs_saving(r)) {
        return rc;
    }
    rc = save_rows(r, first, e);
    if (sync_is_lasting(rc)) { /* the target cannot be read; the sync that follows says so */
        remote_leave(r);
        return 0;
    }
    return rc == 0 ? 0 : remote_fail(r, rc, e);
}
