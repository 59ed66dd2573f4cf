#include "change/reload/repair/targets.h"

#include <string.h>

#include "pipeline/output/remote.h"

static uint64_t hash_of(const struct graph_output *g)
{
    return hash_bytes_seeded(g->target, strlen(g->target), remote_address(&g->settings));
}

void repair_targets_init(struct repair_targets *t, const struct job *running)
{
    const struct graph *g = running->graph;
    *t = (struct repair_targets){.store_id = running->data->store_id};
    for (; t->known_count < g->output_count && t->known_count < LIMIT_OUTPUTS_MAX;
         t->known_count++) {
        t->known[t->known_count] = hash_of(&g->outputs[t->known_count]);
    }
}

static bool is_new(const struct repair_targets *t, const struct graph_output *g)
{
    bool is_known = false;
    for (uint32_t i = 0; i < t->known_count; i++) {
        is_known = is_known || t->known[i] == hash_of(g);
    }
    return !is_known && output_ops_of(g)->remote != NULL;
}

static int try_one(const struct output_env *env, const struct graph_output *g, bool may_adopt,
                   struct error *e)
{
    static const atomic_bool never;
    struct output *o = NULL;
    int rc = output_open(env, g, 0, &o, e);
    if (rc == 0) {
        ((struct remote *)o)->is_stopped = &never;
        rc = remote_try((struct remote *)o, may_adopt, e);
        output_close(o);
    }
    return rc;
}

/* Only the coordinator may use the job's store, so the outputs get an empty store. */
int repair_targets_try(const struct repair_targets *t, const struct job *job, struct error *e)
{
    const struct output_env env = {
        .disk = &disk_real,
        .job_name = job->graph->name,
        .data_folder = job->data->path,
        .outbox = job->data->outbox,
        .store_id = t->store_id,
        .store = store_create_memory(),
        .script = job_script_of(job),
    };
    int rc = 0;
    for (uint32_t i = 0; i < job->graph->output_count && rc == 0; i++) {
        const struct graph_output *g = &job->graph->outputs[i];
        bool may_adopt =
            overrides_find_path(job->options.overrides, OVERRIDE_ADOPT, g->target) != NULL;
        rc = is_new(t, g) ? try_one(&env, g, may_adopt, e) : 0;
    }
    store_close(env.store);
    if (rc == 0) {
        return 0;
    }
    e->code = MILL_EREFUSED;
    return error_prefix(e, "nothing was changed, because a new target cannot be used: ");
}
