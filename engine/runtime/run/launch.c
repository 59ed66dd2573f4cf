#include "runtime/run/launch.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <lauxlib.h>

#include "base/hash.h"
#include "pipeline/data/key.h"
#include "pipeline/script/plan_read.h"
#include "pipeline/script/values.h"

#define LAUNCH  "tidemill.launch"
#define MODULES "tidemill.modules"

struct launch *launch_check(lua_State *L, int index)
{
    return luaL_checkudata(L, index, LAUNCH);
}

/* --- the script --- */

static void read_pairs(lua_State *L, const char *field, struct named_texts *list)
{
    lua_getfield(L, 2, field);
    for (lua_pushnil(L); lua_istable(L, -2) && lua_next(L, -2) != 0; lua_pop(L, 1)) {
        size_t size = 0;
        const char *text = lua_tolstring(L, -1, &size);
        named_texts_add(list, lua_tostring(L, -2), NULL,
                        (struct slice){text == NULL ? "" : text, size});
    }
    lua_pop(L, lua_istable(L, -1) ? 1 : 0);
}

static void read_modules(lua_State *L, struct named_texts *list)
{
    lua_getfield(L, 2, "modules");
    for (lua_pushnil(L); lua_next(L, -2) != 0; lua_pop(L, 1)) {
        int module = lua_gettop(L);
        struct slice text = values_text(L, module, "text");
        struct slice path = values_text(L, module, "path");
        named_texts_add(list, lua_tostring(L, -2), path.data, text);
    }
    lua_pop(L, 1);
}

void launch_read_source(lua_State *L, struct source_text *source)
{
    source_text_init(source, values_text(L, 2, "path").data, values_text(L, 2, "canonical").data,
                     values_text(L, 2, "text"));
    read_modules(L, &source->modules);
    read_pairs(L, "args", &source->args);
    read_pairs(L, "overrides", &source->overrides);
    read_pairs(L, "allow", &source->allow);
}

static int launch_new(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    luaL_checktype(L, 2, LUA_TTABLE);
    const struct embedded_module *modules = lua_touserdata(L, lua_upvalueindex(1));
    struct launch *l = lua_newuserdata(L, sizeof *l);
    lua_insert(L, 1); /* launch, spec, description */
    *l = (struct launch){.modules = modules};
    buffer_init(&l->key, LIMIT_KEY_BYTES_MAX);
    buffer_init(&l->value, (size_t)1 << 31);
    luaL_getmetatable(L, LAUNCH);
    lua_setmetatable(L, 1);
    launch_read_source(L, &l->source);
    l->source.fingerprint = memory_text(values_text(L, 2, "fingerprint").data);
    l->source.steps = memory_text(values_text(L, 2, "steps").data);
    l->source.is_tested = values_flag(L, 2, "is_tested");
    l->source.time_ms = values_number(L, 2, "time_ms");
    struct error e;
    lua_settop(L, 3);
    if (plan_read(L, &l->arena, &l->graph, &e) != 0) {
        return luaL_error(L, "%s", e.message);
    }
    l->queues = memory_zero(l->graph.source_count + 1, sizeof *l->queues);
    l->initials = memory_zero(l->graph.stage_count + 1, sizeof *l->initials);
    lua_settop(L, 1);
    return 1;
}

static int launch_gc(lua_State *L)
{
    struct launch *l = launch_check(L, 1);
    if (l->run != NULL) {
        l->end_run(l);
    }
    for (uint32_t i = 0; i < l->graph.source_count && l->queues != NULL; i++) {
        memory_free(l->queues[i].batches);
    }
    for (uint32_t i = 0; i < l->graph.stage_count && l->initials != NULL; i++) {
        memory_free(l->initials[i].items);
    }
    memory_free(l->queues);
    memory_free(l->initials);
    memory_free(l->overrides.items);
    buffer_deinit(&l->key);
    buffer_deinit(&l->value);
    arena_deinit(&l->arena);
    source_text_deinit(&l->source);
    *l = (struct launch){0};
    return 0;
}

static int launch_key(lua_State *L)
{
    lua_pushlightuserdata(L, &launch_check(L, 1)->key);
    return 1;
}

static int launch_value(lua_State *L)
{
    lua_pushlightuserdata(L, &launch_check(L, 1)->value);
    return 1;
}

static int push_buffer(lua_State *L, const struct buffer *b)
{
    lua_pushlstring(L, b->data == NULL ? "" : b->data, b->size);
    return 1;
}

static int launch_key_text(lua_State *L)
{
    return push_buffer(L, &launch_check(L, 1)->key);
}

int launch_value_text(lua_State *L)
{
    return push_buffer(L, &launch_check(L, 1)->value);
}

/* The hash of its first batch identifies a queue, and stays the same when batches are added. */
static const char *hash_text(struct arena *arena, const char *bytes, size_t size)
{
    char text[17];
    snprintf(text, sizeof text, "%016" PRIx64, hash_bytes(bytes, size));
    return arena_copy(arena, text, sizeof text);
}

static int launch_add_batch(lua_State *L)
{
    struct launch *l = launch_check(L, 1);
    uint32_t source = (uint32_t)luaL_checkinteger(L, 2) - 1;
    luaL_argcheck(L, source < l->graph.source_count, 2, "no such source");
    struct job_queue *q = &l->queues[source];
    q->batches = memory_grow(q->batches, (q->count + 1) * sizeof *q->batches);
    char *bytes = arena_copy(&l->arena, l->value.data, l->value.size);
    if (q->count == 0) {
        uint32_t id = l->graph.sources[source].operator_id;
        l->graph.operators[id].content = hash_text(&l->arena, bytes, l->value.size);
    }
    q->batches[q->count++] = (struct slice){bytes, l->value.size};
    return 0;
}

static struct job_initial *check_initial(lua_State *L, struct launch *l)
{
    uint32_t stage = (uint32_t)luaL_checkinteger(L, 2) - 1;
    luaL_argcheck(L, stage < l->graph.stage_count, 2, "no such stage");
    return &l->initials[stage];
}

static int launch_begin_initial(lua_State *L)
{
    struct job_initial *list = check_initial(L, launch_check(L, 1));
    list->count = 0;
    list->version = (uint16_t)luaL_checkinteger(L, 3);
    return 0;
}

static int launch_add_initial(lua_State *L)
{
    struct launch *l = launch_check(L, 1);
    struct job_initial *list = check_initial(L, l);
    list->items = memory_grow(list->items, (list->count + 1) * sizeof *list->items);
    list->items[list->count++] = (struct stage_initial){
        .key = arena_copy(&l->arena, l->key.data, l->key.size),
        .key_size = (uint32_t)l->key.size,
        .key_group = (uint16_t)key_group_of(hash_key(l->key.data, l->key.size)),
        .value = arena_copy(&l->arena, l->value.data, l->value.size),
        .value_size = (uint32_t)l->value.size,
    };
    return 0;
}

static int compare_initials(const void *left, const void *right)
{
    const struct stage_initial *a = left;
    const struct stage_initial *b = right;
    if (a->key_group != b->key_group) {
        return a->key_group < b->key_group ? -1 : 1;
    }
    return key_compare(a->key, a->key_size, b->key, b->key_size);
}

void launch_set_options(struct launch *l, struct job_options *o)
{
    for (uint32_t i = 0; i < l->graph.stage_count; i++) {
        if (l->initials[i].count > 0) {
            qsort(l->initials[i].items, l->initials[i].count, sizeof(struct stage_initial),
                  compare_initials);
        }
    }
    o->modules = l->modules;
    o->source = &l->source;
    o->graph = &l->graph;
    o->queues = l->queues;
    o->initials = l->initials;
    o->overrides = &l->overrides;
    o->review = NULL;
    o->members = NULL;
}

/* A list of {option, name}. The table keeps the texts as long as the run lasts. */
void launch_read_overrides(lua_State *L, int table, struct overrides *list)
{
    lua_getfield(L, table, "choices");
    uint32_t count = lua_istable(L, -1) ? (uint32_t)lua_objlen(L, -1) : 0;
    list->items = memory_grow(list->items, (count + 1) * sizeof *list->items);
    list->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        lua_rawgeti(L, -1, (int)i + 1);
        luaL_checktype(L, -1, LUA_TTABLE);
        lua_rawgeti(L, -1, 1);
        lua_rawgeti(L, -2, 2);
        enum override_kind kind = override_of_option(luaL_checkstring(L, -2));
        luaL_argcheck(L, kind < OVERRIDE_COUNT, table, "no such choice");
        list->items[list->count++] = (struct override){kind, luaL_checkstring(L, -1), false};
        lua_pop(L, 3);
    }
    lua_pop(L, 1);
}

/* --- the module --- */

/* Returns the absolute path without links; nil when there is no such file. */
static int real_path(lua_State *L)
{
    char path[PATH_MAX];
    lua_pushstring(L, realpath(luaL_checkstring(L, 1), path));
    return 1;
}

/* Opening another kind of file may block, such as a named pipe that nobody writes to. */
static int is_regular_file(lua_State *L)
{
    struct stat s;
    lua_pushboolean(L, stat(luaL_checkstring(L, 1), &s) != 0 || S_ISREG(s.st_mode));
    return 1;
}

static void push_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {
        {"key", launch_key},
        {"value", launch_value},
        {"add_batch", launch_add_batch},
        {"begin_initial", launch_begin_initial},
        {"add_initial", launch_add_initial},
        {"key_text", launch_key_text},
        {"value_text", launch_value_text},
        {NULL, NULL},
    };
    lua_newtable(L);
    luaL_register(L, NULL, methods);
}

static int open_module(lua_State *L)
{
    const struct launch_additions *additions = lua_touserdata(L, lua_upvalueindex(2));
    luaL_newmetatable(L, LAUNCH);
    push_methods(L);
    if (additions != NULL) {
        additions->add_methods(L);
    }
    lua_setfield(L, -2, "__index");
    lua_pushcfunction(L, launch_gc);
    lua_setfield(L, -2, "__gc");
    lua_newtable(L);
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_pushcclosure(L, launch_new, 1);
    lua_setfield(L, -2, "launch");
    lua_pushcfunction(L, real_path);
    lua_setfield(L, -2, "real_path");
    lua_pushcfunction(L, is_regular_file);
    lua_setfield(L, -2, "is_regular_file");
    lua_getfield(L, LUA_REGISTRYINDEX, LAUNCH_LOADER);
    lua_setfield(L, -2, "call_loader");
    lua_getfield(L, LUA_REGISTRYINDEX, LAUNCH_TYPED);
    lua_setfield(L, -2, "call_typed");
    lua_pushliteral(L, TIDEMILL_VERSION);
    lua_setfield(L, -2, "version");
    if (additions != NULL) {
        additions->add_functions(L);
    }
    return 1;
}

void launch_preload(lua_State *L, const struct embedded_module *modules,
                    const struct launch_additions *additions)
{
    values_push_pointer(L, modules);
    lua_setfield(L, LUA_REGISTRYINDEX, MODULES);
    lua_getglobal(L, "package");
    lua_getfield(L, -1, "preload");
    values_push_pointer(L, modules);
    values_push_pointer(L, additions);
    lua_pushcclosure(L, open_module, 2);
    lua_setfield(L, -2, "tidemill.engine");
    lua_pop(L, 2);
}

const struct embedded_module *launch_modules(lua_State *L)
{
    lua_getfield(L, LUA_REGISTRYINDEX, MODULES);
    const struct embedded_module *modules = lua_touserdata(L, -1);
    lua_pop(L, 1);
    return modules;
}
