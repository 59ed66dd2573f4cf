#include "change/reload/candidate.h"

#include <lua.h>

#include "base/memory.h"
#include "pipeline/script/values.h"
#include "runtime/run/launch.h"

#define LOAD_BYTES_MAX ((size_t)1 << 30)

int candidate_open(struct candidate *b, const struct job_options *options, struct error *e)
{
    struct lua_options lua = {.modules = options->modules, .memory_max = LOAD_BYTES_MAX};
    int rc = script_state_open(&b->lua, &lua, e);
    if (rc == 0) {
        loading_guard_push(&b->guard, &b->lua);
        lua_setfield(b->lua.L, LUA_REGISTRYINDEX, LAUNCH_LOADER);
        launch_preload(b->lua.L, options->modules, NULL);
    }
    return rc;
}

void candidate_close(struct candidate *b)
{
    if (b->lua.L != NULL) {
        loading_guard_end(&b->guard);
        script_state_close(&b->lua);
        b->lua.L = NULL;
    }
}

void candidate_push_given(struct candidate *b, const struct source_text *own,
                          const struct source_text *script, bool is_foreign)
{
    lua_State *L = b->lua.L;
    struct source_text text = *script;
    text.path = own->path;
    text.canonical = NULL; /* that path is another instance's */
    text.overrides = own->overrides;
    text.allow = own->allow;
    lua_createtable(L, 0, 2);
    values_set_flag(L, "stored", true);
    values_set_flag(L, "foreign", is_foreign);
    source_text_push(L, &text);
}

int candidate_push_request(struct candidate *b, struct slice request,
                           const struct source_text *script, struct error *e)
{
    if (values_push_msgpack(b->lua.L, request, NULL) != 0) {
        return error_set(e, MILL_EINVAL, "the request is not a map");
    }
    source_text_push(b->lua.L, script);
    return 0;
}

static int read_overrides(lua_State *L)
{
    launch_read_overrides(L, 2, &launch_check(L, 1)->overrides);
    return 0;
}

/* Read the request's overrides in a protected call, since a client may have sent anything. */
static int take_overrides(struct candidate *b, struct error *e)
{
    lua_State *L = b->lua.L;
    heap_lift(&b->lua.heap);
    lua_pushcfunction(L, read_overrides);
    heap_lower(&b->lua.heap);
    lua_pushvalue(L, -3);
    lua_pushvalue(L, -3);
    return script_call(&b->lua, 2, 0, e);
}

int candidate_load(struct candidate *b, struct job_options *options, struct error *e)
{
    lua_State *L = b->lua.L;
    int rc = script_push(&b->lua, "tidemill.tools.successor", "prepare", e);
    if (rc == 0) {
        lua_insert(L, 1); /* before its arguments */
        rc = script_call(&b->lua, 2, 2, e);
    }
    rc = rc == 0 ? take_overrides(b, e) : rc;
    if (rc == 0) {
        launch_set_options(launch_check(L, -2), options);
    }
    return rc;
}

void candidate_take_records(struct candidate *b, struct runner *r)
{
    b->data = r->data;
    r->data.view_count++;
    for (uint32_t i = 0; i < r->now->job.graph->source_count; i++) {
        struct buffer text;
        buffer_init(&text, 2 * RECENT_RECORDS_BYTES);
        if (recent_records_copy(&r->recent, i, &text) == 0 && text.size > 0) {
            struct slice *batch = memory_zero(1, sizeof *batch);
            *batch = buffer_slice(&text);
            b->records[i] = (struct job_queue){batch, 1};
        } else {
            buffer_deinit(&text);
        }
    }
}

void candidate_give_records(struct candidate *b, struct runner *r)
{
    r->data.view_count--;
    for (uint32_t i = 0; i < LIMIT_SOURCES_MAX; i++) {
        if (b->records[i].count > 0) {
            union {
                const char *in;
                void *out;
            } p = {.in = b->records[i].batches[0].data};
            memory_free(p.out);
        }
        memory_free(b->records[i].batches);
        b->records[i] = (struct job_queue){NULL, 0};
    }
}
