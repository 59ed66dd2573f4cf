#include "cluster/forward/marks_handover.h"

#include "base/clock.h"
#include "cluster/forward/destination.h"
#include "cluster/forward/forwarders.h"
#include "cluster/forward/predecessor.h"
#include "pipeline/output/files/target.h"
#include "pipeline/state/meta.h"
#include "pipeline/state/shard_notes.h"

#define LOOK_US 200000 /* for a stop */

static struct store_key columns_key(const struct job *job, uint32_t output)
{
    return meta_key_numbered(META_COLUMNS,
                             identity_find(&job->identities, IDENTITY_OUTPUT, output)->number);
}

int marks_hand_to_cluster(const struct job *single, struct store_batch *notes, struct error *e)
{
    const struct data_folder *data = single->data;
    OWNED_BUFFER predecessor = {.max = SIZE_MAX};
    OWNED_BUFFER former = {0};
    remote_notes_read_former(&data->disk, data->path, &former);
    predecessor_begin(&predecessor, data->store_id, data->last.number, buffer_slice(&former));
    for (uint32_t i = 0; i < single->graph->output_count; i++) {
        const struct graph_output *g = &single->graph->outputs[i];
        OWNED_BUFFER columns = {.max = LIMIT_RECORD_BYTES_MAX};
        bool has_columns = settings_flag(&g->settings, "keeps_columns");
        int rc = has_columns ? meta_find(data->store, columns_key(single, i), &columns, e) : 0;
        if (rc < 0) {
            return rc;
        }
        if (rc == 1) {
            predecessor_add_columns(&predecessor, g->target, buffer_slice(&columns));
        }
    }
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        shard_note_put(notes, shard, PREDECESSOR_NOTE, buffer_slice(&predecessor));
    }
    return 0;
}

/* --- back --- */

static int deliver_all(const struct share *share, const struct data_folder *data, struct error *e)
{
    struct forwarders *all = forwarders_create(share, data);
    int rc = forwarders_assign(all, NULL, SHARDS_ALL, e);
    while (rc == 0 && !forwarders_wait(all, clock_elapsed_us() + LOOK_US)) {
        rc = *share->is_stopped ? error_set(e, MILL_ESTOPPED, "stopped") : 0;
    }
    rc = rc == 0 ? forwarders_check_done(all, e) : rc;
    forwarders_destroy(all);
    return rc;
}

/* The part files of all earlier writers may stay in the folder, as after --adopt.
 * @param writer  the cluster, which may write its first part file later; 0: not its folder */
static int release_folder(const struct data_folder *data, const char *folder, uint64_t writer,
                          struct store_batch *batch, struct error *e)
{
    struct adoption adoption;
    OWNED_TARGET t = target_of(&data->disk, folder, data->store_id);
    target_note_into(&t, batch);
    int rc = adoption_load(&adoption, data->store, folder, true, e);
    t.adoption = &adoption;
    if (rc == 0 && writer != 0) {
        OWNED_TARGET cluster = target_of(&data->disk, folder, writer);
        (void)adoption_takes(&adoption, cluster.store8);
        rc = target_find_others(&t, e);
    }
    if (adoption.is_changed) {
        adoption_put(&adoption, folder, batch);
    }
    buffer_deinit(&adoption.stores);
    return rc;
}

static int add_former(const struct data_folder *data, uint64_t id, struct error *e)
{
    return id == 0 || remote_notes_is_former(&data->disk, data->path, id)
               ? 0
               : remote_notes_add_former(&data->disk, data->path, id, e);
}

/* The store may remember the target from before the cluster. That memory counts only if the mark is
 * still the store's own. */
static int release_target(struct destination *d, const struct job *single, uint32_t output,
                          struct error *e)
{
    const struct graph_output *g = &single->graph->outputs[output];
    const struct data_folder *data = single->data;
    const struct mark *mark = &d->marks[d->spec.route->home];
    int rc = destination_read_mark(d, d->spec.route->home, e);
    if (rc != 0 || mark->store_id == data->store_id) {
        return rc;
    }
    bool may_take = mark->store_id == 0 || mark->store_id == d->env.store_id ||
                    predecessor_has_mark(d->spec.predecessor, mark);
    OWNED_BATCH *batch = store_batch_create();
    if (d->shared.columns.size > 0) {
        meta_put(batch, columns_key(single, output), buffer_slice(&d->shared.columns));
    }
    if (output_ops_of(g)->remote != NULL) {
        remote_notes_put(batch, g->target, &(struct remote_notes){0});
    } else {
        rc = release_folder(data, g->target, may_take ? d->env.store_id : 0, batch, e);
    }
    rc = rc == 0 && may_take ? add_former(data, mark->store_id, e) : rc;
    rc = rc == 0 ? add_former(data, d->env.store_id, e) : rc;
    return rc == 0 ? store_write(data->store, batch, true, e) : rc;
}

int marks_hand_to_job(const struct share *share, const struct job *single, struct error *e)
{
    const struct data_folder *data = single->data;
    OWNED_BUFFER predecessor = {.max = SIZE_MAX};
    int rc = shard_note_find(data->store, 0, PREDECESSOR_NOTE, &predecessor, e);
    rc = rc >= 0 ? deliver_all(share, data, e) : rc;
    for (uint32_t i = 0; i < single->graph->output_count && rc == 0; i++) {
        const struct graph_output *g = &single->graph->outputs[i];
        if (output_forwarded_ops(g) == NULL) {
            continue;
        }
        struct destination d;
        struct route *route = route_create(share, single->graph->name, g);
        route_keep_script(route, job_script_of(single));
        destination_open(&d, &(struct destination_spec){share, &data->disk, data->path, route,
                                                        buffer_slice(&predecessor),
                                                        .is_stopped = share->is_stopped});
        bool has_mark = !route->needs_script || d.remote->has_marks;
        if (has_mark && release_target(&d, single, i, e) != 0) {
            rc = error_prefix(e, "%s: ", g->label);
        }
        destination_close(&d);
        route_destroy(route);
    }
    return rc;
}
