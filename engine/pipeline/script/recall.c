#include "pipeline/script/recall.h"

#include "pipeline/script/loading.h"
#include "pipeline/script/plan_read.h"

#define LOAD_BYTES_MAX ((size_t)1 << 30)

/* Push the script's description. */
static int describe(struct script_state *lua, const struct source_text *script, bool is_foreign,
                    struct error *e)
{
    struct watch watch = {0};
    struct mill_control control = {0};
    watchdog_add(&watch, lua->L, &control, LIMIT_LOAD_MS);
    loading_begin(&watch, &lua->heap);
    int rc = loading_run(lua, &(struct loading){"describe", script, .is_foreign = is_foreign}, e);
    rc = loading_end(&watch, &lua->heap, rc, e);
    watchdog_remove(&watch);
    return rc;
}

int recall_script(const struct embedded_module *modules, const struct source_text *script,
                  bool is_foreign, struct recalled *r, struct error *e)
{
    struct script_state lua;
    *r = (struct recalled){0};
    int rc = script_state_open(&lua, &(struct lua_options){modules, LOAD_BYTES_MAX, true}, e);
    if (rc != 0) {
        return rc;
    }
    rc = describe(&lua, script, is_foreign, e);
    heap_lift(&lua.heap);
    rc = rc == 0 ? plan_read(lua.L, &r->arena, &r->graph, e) : rc;
    heap_lower(&lua.heap);
    rc = rc == 0 ? identity_set_of_graph(&r->graph, &r->members, e) : rc;
    script_state_close(&lua);
    return rc;
}

void recalled_deinit(struct recalled *r)
{
    identity_set_deinit(&r->members);
    arena_deinit(&r->arena);
}
