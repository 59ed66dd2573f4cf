#include "cluster/move/topic_marks.h"

#include "base/text.h"
#include "pipeline/output/kafka/marker.h"
#include "pipeline/output/remote_notes.h"

typedef int (*marker_fn)(const struct mover *m, const struct graph_output *o,
                         const struct marker *marker, struct error *e);

static int each_marker(const struct mover *m, marker_fn fn, struct error *e)
{
    const struct graph *g = m->job.graph;
    int rc = 0;
    for (uint32_t i = 0; i < g->output_count && rc == 0; i++) {
        const struct graph_output *o = &g->outputs[i];
        const char *topic = settings_text(&o->settings, "mark_topic");
        if (topic != NULL && settings_flag(&o->settings, "exactly_once")) {
            OWNED char *id = marker_name(g->name, o);
            const struct marker marker = marker_in_cluster(&m->share, o, id);
            rc = fn(m, o, &marker, e) == 0 ? 0 : error_prefix(e, "%s: ", o->label);
        }
    }
    return rc;
}

static int check_one(const struct mover *m, const struct graph_output *o,
                     const struct marker *marker, struct error *e)
{
    (void)o;
    const struct data_folder *d = m->job.data;
    OWNED struct batch_ids *ids = memory_zero(1, sizeof *ids);
    struct mark found = {0};
    int rc = batch_ids_open(ids, d->store, d->last.number, m->seed, e);
    rc = rc == 0 ? marker_read(marker, false, &found, e) : rc;
    if (rc != 0 || found.store_id == 0 ||
        remote_notes_is_former(&d->disk, d->path, found.store_id)) {
        return rc;
    }
    if (found.store_id == d->store_id && found.epoch <= d->last.number &&
        (found.id == 0 || batch_ids_have(ids, found.epoch, found.id))) {
        return 0;
    }
    return error_set(e, MILL_EREFUSED,
                     "another data directory or a cluster has written there after %s, so rows "
                     "would be written twice; adopt the newest data, or add --publish-again",
                     d->path);
}

int topic_marks_check(const struct mover *m, struct error *e)
{
    return each_marker(m, check_one, e);
}

static int take_one(const struct mover *m, const struct graph_output *o,
                    const struct marker *marker, struct error *e)
{
    return marker_take(marker, &m->share, o, e);
}

int topic_marks_take(const struct mover *m, struct error *e)
{
    return each_marker(m, take_one, e);
}

int topic_marks_bequeath(const struct mover *m, const struct data_folder *heir, struct error *e)
{
    return remote_notes_add_former(&heir->disk, heir->path, share_id(&m->share), e);
}
