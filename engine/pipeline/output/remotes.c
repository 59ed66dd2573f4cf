#include "pipeline/output/remotes.h"

#include "base/log.h"
#include "pipeline/output/remote.h"

static void add(struct remotes *all, struct output *o)
{
    struct remote *r = (struct remote *)o;
    r->is_stopped = all->is_stopped;
    all->items = memory_room(all->items, all->count, &all->capacity, sizeof(struct remote *));
    all->items[all->count++] = r;
}

void remotes_open(struct remotes *all, struct output *const *outputs, uint32_t count,
                  const atomic_bool *is_stopped)
{
    *all = (struct remotes){.is_stopped = is_stopped};
    for (uint32_t i = 0; i < count; i++) {
        if (outputs[i]->ops->remote != NULL) {
            add(all, outputs[i]);
        }
    }
    all->script_count = all->count;
}

void remotes_close(struct remotes *all)
{
    for (uint32_t i = all->script_count; i < all->count; i++) {
        output_close(&all->items[i]->base);
    }
    memory_free(all->items);
    arena_deinit(&all->arena);
}

/* --- which output publishes a manifest --- */

struct output *remotes_find(const struct remotes *all, const struct manifest *m)
{
    for (uint32_t i = 0; i < all->count; i++) {
        struct output *o = &all->items[i]->base;
        if (o->ops->manifests[0]->number == m->kind && slice_is(m->folder, o->graph->target)) {
            return o;
        }
    }
    return NULL;
}

const struct output_ops *remotes_find_kind(const struct manifest *m)
{
    const struct output_ops *const *kind = output_kinds;
    while (*kind != NULL && ((*kind)->remote == NULL || (*kind)->manifests[0]->number != m->kind)) {
        kind++;
    }
    return *kind;
}

struct graph_output *remotes_describe(struct arena *arena, const struct manifest *m)
{
    struct graph_output *g = arena_alloc(arena, sizeof *g);
    *g = (struct graph_output){
        .kind = remotes_find_kind(m)->name,
        .label = arena_string(arena, m->label.data, m->label.size),
        .format = arena_string(arena, m->part.data, m->part.size),
        .target = arena_string(arena, m->folder.data, m->folder.size),
        .detail = "",
        .is_keyed = m->is_keyed,
    };
    return settings_decode(m->name, arena, &g->settings) ? g : NULL;
}

int remotes_provide(struct remotes *all, const struct output_env *env, const struct manifest *m,
                    struct error *e)
{
    if (remotes_find_kind(m) == NULL || manifest_ops_of(m)->needs_output ||
        remotes_find(all, m) != NULL) {
        return 0;
    }
    const struct graph_output *g = remotes_describe(&all->arena, m);
    if (g == NULL) {
        return error_set(e, MILL_ECORRUPT,
                         "a description of waiting rows in the data directory is damaged");
    }
    log_warn("the script no longer writes to %s, but rows still wait for it. They are sent there, "
             "unless you give them up with --drop-output or --skip-epoch",
             g->target);
    struct output *o = NULL;
    int rc = output_open(env, g, m->output, &o, e);
    if (rc == 0) {
        add(all, o);
    }
    return rc;
}

/* --- notes --- */

void remotes_commit_into(struct remotes *all, struct store_batch *batch)
{
    for (uint32_t i = 0; i < all->count; i++) {
        remote_commit_into(all->items[i], batch);
    }
}

void remotes_committed(struct remotes *all)
{
    for (uint32_t i = 0; i < all->count; i++) {
        all->items[i]->stored = all->items[i]->in_batch;
        all->items[i]->counts.stored = all->items[i]->counts.in_batch;
    }
}
