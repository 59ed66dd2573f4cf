#include "cluster/forward/route_check.h"

#include "cluster/forward/destination.h"
#include "cluster/forward/predecessor.h"
#include "pipeline/state/shard_notes.h"

/* What the notes in the store say of a route. */
struct knowledge {
    const struct route *route;
    bool is_known;
    bool is_same;
};

static void compare(void *context, struct route *noted)
{
    struct knowledge *k = context;
    if (strcmp(noted->topic, k->route->topic) == 0) {
        k->is_known = true;
        k->is_same |= settings_are_equal(&noted->output.settings, &k->route->output.settings);
    }
    route_destroy(noted);
}

static int try_target(const struct job *job, struct route *route, struct slice predecessor,
                      struct error *e)
{
    const struct share *share = job->options.share;
    const char *target = route->output.target;
    struct destination d;
    destination_open(&d, &(struct destination_spec){share, &job->data->disk, job->data->path, route,
                                                    predecessor, .is_stopped = share->is_stopped});
    int rc = destination_read_mark(&d, route->home, e);
    if (rc == 0 && destination_judge(&d, route->home, (struct offset_range){0}) == MARK_FOREIGN &&
        overrides_find_path(job->options.overrides, OVERRIDE_ADOPT, target) == NULL) {
        rc = shard_mark_refuse(MARK_FOREIGN, target, route->topic, e);
    }
    destination_close(&d);
    return rc;
}

static int check_route(const struct job *job, struct route *route, struct error *e)
{
    struct store *store = job->data->store;
    struct knowledge k = {.route = route};
    OWNED_BUFFER predecessor = {.max = SIZE_MAX};
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        int rc = route_each_noted(job->options.share, store, shard, compare, &k, e);
        if (rc == 0 && predecessor.size == 0) {
            rc = shard_note_find(store, shard, PREDECESSOR_NOTE, &predecessor, e);
        }
        if (rc < 0) {
            return rc;
        }
    }
    int rc = k.is_same ? 0 : try_target(job, route, buffer_slice(&predecessor), e);
    if (rc == 0 || (rc == MILL_EDOWN && k.is_known)) {
        error_clear(e);
        return 0;
    }
    return error_prefix(e, "%s: ", route->output.label);
}

int route_check_job(const struct job *job, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < job->graph->output_count && rc == 0; i++) {
        const struct graph_output *g = &job->graph->outputs[i];
        if (output_forwarded_ops(g) != NULL) {
            struct route *route = route_create(job->options.share, job->graph->name, g);
            route_keep_script(route, job_script_of(job));
            rc = check_route(job, route, e);
            route_destroy(route);
        }
    }
    return rc;
}
