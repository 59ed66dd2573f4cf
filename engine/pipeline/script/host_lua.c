#include "pipeline/script/host_lua.h"

#include <lauxlib.h>

#include "base/check.h"
#include "base/profile/activity.h"
#include "pipeline/data/doubts.h"
#include "pipeline/data/json/json.h"
#include "pipeline/flow/join_keys.h"
#include "pipeline/script/loading.h"
#include "pipeline/script/values.h"

const char host_lua_skipped;
const char host_lua_late;
const struct host_observer *host_observer;

static void set_pointer(lua_State *L, const char *field, const void *p)
{
    values_push_pointer(L, p);
    lua_setfield(L, -2, field);
}

/* Set a field to a list of `count` pointers, which begin at `first` and are `size` bytes apart. */
static void set_pointers(lua_State *L, const char *field, const void *first, size_t size,
                         uint32_t count)
{
    lua_createtable(L, (int)count, 0);
    for (uint32_t i = 0; i < count; i++) {
        values_push_pointer(L, (const char *)first + i * size);
        lua_rawseti(L, -2, (int)i + 1);
    }
    lua_setfield(L, -2, field);
}

/* Append, as JSON, the key whose state is being written; with a table, the key whose running value
 * is being written. */
static void add_key(const struct host *h, const struct table *t, struct buffer *into)
{
    uint32_t i = h->control.i;
    if (t != NULL) {
        const struct keyset_key *key = &t->keys.keys[t->touched[i]];
        uint32_t head = t->panes == TABLE_KEYS ? 0 : PANE_HEADER_BYTES;
        (void)!json_add_key(into, key->bytes + head, key->size - head);
    } else {
        (void)!json_add_key(into, h->chunk.groups[i].key, h->chunk.groups[i].key_len);
    }
}

/* refuse_view(where[, stage of the table]): a value to be kept contains a view. The job ends. */
static int refuse_view(lua_State *L)
{
    struct host *h = lua_touserdata(L, lua_upvalueindex(1));
    const struct table *t =
        lua_isnoneornil(L, 2) ? NULL : &h->stages[lua_tointeger(L, 2) - 1].table;
    uint32_t id = h->control.op & ~(uint32_t)MILL_MIGRATING;
    const struct graph_operator *o = &h->graph->operators[id];
    struct buffer key;
    buffer_init(&key, (size_t)LIMIT_KEY_BYTES_MAX * 7);
    add_key(h, t, &key);
    error_set(&h->failure.fatal, MILL_EFAILED, "%s: key %.*s: %s is a view; store mill.copy(e)",
              o->name != NULL ? o->name : o->label, (int)key.size, key.data, lua_tostring(L, 1));
    buffer_deinit(&key);
    return luaL_error(L, "%s", h->failure.fatal.message);
}

/* stop(why): no record of the running operator's input can be read. The job ends. */
static int stop(lua_State *L)
{
    struct host *h = lua_touserdata(L, lua_upvalueindex(1));
    error_set(&h->failure.fatal, MILL_EFAILED, "%s: %s", h->graph->operators[h->control.op].label,
              luaL_checkstring(L, 1));
    return luaL_error(L, "%s", h->failure.fatal.message);
}

static void set_function(lua_State *L, const char *field, lua_CFunction f, struct host *h)
{
    lua_pushlightuserdata(L, h);
    lua_pushcclosure(L, f, 1);
    lua_setfield(L, -2, field);
}

static void set_sides(lua_State *L, const struct host *h)
{
    if (h->sides.rows != NULL) {
        set_pointer(L, "sides", h->sides.rows);
        values_set_number(L, "side_count", h->graph->side_count);
    }
}

static void set_stages(lua_State *L, const struct host *h)
{
    const struct graph *g = h->graph;
    const struct host_stage *first = h->stages;
    set_pointers(L, "tables", &first->table, sizeof *first, g->stage_count);
    set_pointers(L, "summaries", &first->summaries, sizeof *first, g->stage_count);
    set_pointers(L, "shuffles", &first->shuffle, sizeof *first, g->stage_count);
    set_pointers(L, "table_marks", &first->table_mark, sizeof *first, g->stage_count);
    set_pointers(L, "tops", &first->top, sizeof *first, g->stage_count);
    lua_createtable(L, (int)g->stage_count, 0);
    for (uint32_t i = 0; i < g->stage_count; i++) {
        values_push_pointer(L, g->stages[i].window.calendar);
        lua_rawseti(L, -2, (int)i + 1);
    }
    lua_setfield(L, -2, "calendars");
    lua_createtable(L, (int)g->stage_count, 0);
    for (uint32_t i = 0; i < g->stage_count; i++) {
        lua_pushstring(L, g->stages[i].kind);
        lua_rawseti(L, -2, (int)i + 1);
    }
    lua_setfield(L, -2, "stage_kinds");
    lua_createtable(L, (int)g->stage_count, 0);
    for (uint32_t i = 0; i < g->stage_count; i++) {
        lua_pushboolean(L, g->stages[i].is_mirrored);
        lua_rawseti(L, -2, (int)i + 1);
    }
    lua_setfield(L, -2, "mirrored");
}

static void set_rows_from(lua_State *L, const struct graph *g)
{
    lua_newtable(L);
    for (uint32_t i = 0; i < g->output_count; i++) {
        if (g->outputs[i].rows_from_ms != 0) {
            lua_pushnumber(L, (double)g->outputs[i].rows_from_ms);
            lua_rawseti(L, -2, (int)i + 1);
        }
    }
    lua_setfield(L, -2, "rows_from");
}

/* Fill the list on top of the stack: for each stage whose stored states have another format, {f=,
 * version=}. `f` converts those states. It is the name of a node's field, or another script's
 * function, which is in the list already. `version` is that of the format which the function's
 * script does not have. */
static void name_migrations(lua_State *L, const struct host *h)
{
    for (uint32_t i = 0; i < h->graph->stage_count && h->options.identities != NULL; i++) {
        if (!h->graph->stages[i].has_state) {
            continue;
        }
        const struct identity *state = identity_find(h->options.identities, IDENTITY_STATE, i);
        if (state->version_before == 0) {
            continue;
        }
        bool is_other = state->back_operator > 0;
        lua_createtable(L, 0, 2);
        if (is_other) {
            lua_rawgeti(L, -2, (int)i + 1);
        } else {
            lua_pushstring(L, state->version_before > state->version ? "migrate_back" : "migrate");
        }
        lua_setfield(L, -2, "f");
        values_set_number(L, "version", is_other ? state->version : state->version_before);
        lua_rawseti(L, -2, (int)i + 1);
    }
}

static void set_records(lua_State *L, const struct host *h)
{
    lua_createtable(L, (int)h->graph->source_count, 0);
    for (uint32_t i = 0; i < h->graph->source_count; i++) {
        lua_pushlightuserdata(L, h->chunk.records[i]);
        lua_rawseti(L, -2, (int)i + 1);
    }
    lua_setfield(L, -2, "records");
}

/* Push the table that segments.link calls `host`. */
static void push_host(lua_State *L, struct host *h)
{
    const struct graph *g = h->graph;
    lua_createtable(L, 0, 32);
    set_pointer(L, "control", &h->control);
    set_pointer(L, "counters", h->counts.operators);
    set_pointer(L, "heads", h->counts.heads);
    set_pointer(L, "input", &h->input);
    set_pointer(L, "trial", &h->trial);
    set_pointer(L, "only", &h->feeding.only);
    set_pointer(L, "key", &h->key);
    set_pointer(L, "value", &h->value);
    set_pointer(L, "arena", &h->arena);
    set_pointer(L, "lives", &h->lives);
    set_pointer(L, "batch", &h->batch);
    values_set_text(L, "spill_folder", h->options.spill_folder);
    set_pointer(L, "skipped", &host_lua_skipped);
    set_pointer(L, "late", &host_lua_late);
    set_sides(L, h);
    set_stages(L, h);
    set_rows_from(L, g);
    set_records(L, h);
    set_pointers(L, "events", h->times.events, sizeof *h->times.events, g->event_count);
    set_pointers(L, "splitters", h->splitters, sizeof *h->splitters, g->splitter_count);
    set_pointers(L, "rows", h->rows, sizeof *h->rows, g->output_count);
    set_pointers(L, "tees", h->tees, sizeof *h->tees, g->tee_count);
    set_function(L, "refuse_view", refuse_view, h);
    set_function(L, "stop", stop, h);
    if (host_observer != NULL) {
        host_observer->link(L, h);
    }
    values_set_text(L, "format", h->options.capture ? "json" : NULL);
}

/* Take function `index` of a list in the table on top of the stack. @return LUA_NOREF for false */
static int take_function(lua_State *L, const char *list, uint32_t index)
{
    int ref = LUA_NOREF;
    lua_getfield(L, -1, list);
    lua_rawgeti(L, -1, (int)index + 1);
    if (lua_isfunction(L, -1)) {
        ref = luaL_ref(L, LUA_REGISTRYINDEX);
    } else {
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
    return ref;
}

/* What segments.link returned is on top of the stack; it is popped. */
static void take_functions(struct host *h)
{
    lua_State *L = h->lua.L;
    heap_lift(&h->lua.heap);
    for (uint32_t i = 0; i < h->graph->segment_count; i++) {
        h->segments[i].function = take_function(L, "segments", i);
        h->segments[i].checked = LUA_NOREF;
    }
    for (uint32_t i = 0; i < h->graph->stage_count; i++) {
        h->stages[i].seal = take_function(L, "seals", i);
        h->stages[i].call = take_function(L, "calls", i);
    }
    h->linked_ref = luaL_ref(L, LUA_REGISTRYINDEX);
    lua_pushcfunction(L, script_traceback);
    h->traceback_ref = luaL_ref(L, LUA_REGISTRYINDEX);
    heap_lower(&h->lua.heap);
}

/* The plan is on top of the stack, and stays there. */
static int start_tracing(struct host *h, struct error *e)
{
    int rc = script_push(&h->lua, "tidemill.tools.tracing", "start", e);
    if (rc != 0) {
        return rc;
    }
    lua_pushvalue(h->lua.L, -2);
    return script_call(&h->lua, 1, 0, e);
}

int host_trace_report(struct host *h, struct buffer *into, struct error *e)
{
    int rc = script_push(&h->lua, "tidemill.tools.tracing", "report", e);
    rc = rc == 0 ? script_call(&h->lua, 0, 1, e) : rc;
    if (rc == 0) {
        size_t size = 0;
        const char *text = lua_tolstring(h->lua.L, -1, &size);
        rc = buffer_append(into, text, size);
        lua_pop(h->lua.L, 1);
    }
    return rc;
}

/* The other scripts run before the job's own, because a script sets the methods of strings. */
static int push_migrations(struct host *h, struct error *e)
{
    int rc = 0;
    lua_newtable(h->lua.L);
    for (uint32_t i = 0; i < h->options.back_count && rc == 0; i++) {
        const struct host_back *b = &h->options.backs[i];
        /* In a cluster, the script with migrate_back has come through the control topic. */
        bool is_foreign = h->graph->cluster.count > 0;
        struct loading l = {"migrate_back", &b->source, &h->control, is_foreign, b->operator_id};
        rc = loading_run(&h->lua, &l, e);
        if (rc == 0) {
            lua_rawseti(h->lua.L, -2, (int)b->stage + 1);
        }
    }
    name_migrations(h->lua.L, h);
    return rc;
}

/* The list of migrations is on top of the stack; it is popped. */
static int link_segments(struct host *h, struct error *e)
{
    lua_State *L = h->lua.L;
    struct loading l = {"plan", h->options.source, .control = &h->control};
    int rc = loading_run(&h->lua, &l, e);
    rc = rc == 0 && h->options.trace ? start_tracing(h, e) : rc;
    rc = rc == 0 ? script_push(&h->lua, "tidemill.compile.segments", "link", e) : rc;
    if (rc != 0) {
        return rc;
    }
    lua_insert(L, -2);
    heap_lift(&h->lua.heap);
    push_host(L, h);
    lua_pushvalue(L, -4);
    lua_setfield(L, -2, "migrations");
    lua_remove(L, -4);
    heap_lower(&h->lua.heap);
    rc = script_call(&h->lua, 2, 1, e);
    if (rc == 0) {
        take_functions(h);
    }
    return rc;
}

static int open_state(struct host *h, struct error *e)
{
    h->linked_ref = LUA_NOREF;
    struct lua_options options = {
        .modules = h->options.modules,
        .memory_max = h->graph->options.memory_max,
        .jit_off = h->options.jit_off,
    };
    int rc = script_state_open(&h->lua, &options, e);
    if (rc != 0) {
        return rc;
    }
    /* A script may take longer to load than the deadline of a record. */
    watchdog_add(&h->watch, h->lua.L, &h->control, LIMIT_LOAD_MS);
    loading_begin(&h->watch, &h->lua.heap);
    rc = push_migrations(h, e);
    rc = rc == 0 ? link_segments(h, e) : rc;
    rc = loading_end(&h->watch, &h->lua.heap, rc, e);
    watch_allow(&h->watch, h->graph->options.deadline_ms);
    return rc;
}

static void close_state(struct host *h)
{
    if (h->lua.L != NULL) {
        watchdog_remove(&h->watch);
        script_state_close(&h->lua);
    }
}

int host_create(const struct host_options *options, struct host **result, struct error *e)
{
    struct host *h = host_alloc(options);
    int rc = open_state(h, e);
    if (rc != 0) {
        host_destroy(h);
        return rc;
    }
    *result = h;
    return 0;
}

void host_destroy(struct host *h)
{
    join_keys_end(h->graph);
    host_lua_check_captured(h, true);
    doubts_note_suspected();
    close_state(h);
    host_free(h);
}

int host_renew(struct host *h, struct error *e)
{
    close_state(h);
    for (uint32_t i = 0; i < h->graph->splitter_count; i++) {
        splitter_clear(&h->splitters[i]);
    }
    return open_state(h, e);
}

void host_lua_forget(struct host *h, const char *function, uint32_t index)
{
    lua_State *L = h->lua.L;
    heap_lift(&h->lua.heap);
    lua_rawgeti(L, LUA_REGISTRYINDEX, h->linked_ref);
    lua_getfield(L, -1, function);
    lua_pushnumber(L, index + 1);
    int rc = lua_pcall(L, 1, 0, 0);
    check(rc == 0);
    lua_pop(L, 1);
    heap_lower(&h->lua.heap);
}

void host_lua_check_captured(struct host *h, bool is_last)
{
    lua_State *L = h->lua.L;
    if (L == NULL || h->linked_ref == LUA_NOREF) {
        return;
    }
    int top = lua_gettop(L);
    heap_lift(&h->lua.heap);
    lua_rawgeti(L, LUA_REGISTRYINDEX, h->linked_ref);
    lua_getfield(L, -1, "watch");
    if (lua_isfunction(L, -1)) {
        lua_pushboolean(L, is_last);
        (void)lua_pcall(L, 1, 0, 0); /* a stop may interrupt it */
    }
    lua_settop(L, top);
    heap_lower(&h->lua.heap);
}

void host_lua_collect(struct host *h)
{
    heap_lift(&h->lua.heap);
    lua_gc(h->lua.L, LUA_GCCOLLECT, 0);
    heap_lower(&h->lua.heap);
}

void host_relieve_caches(struct host *h)
{
    for (uint32_t i = 0; i < h->graph->splitter_count; i++) {
        host_lua_forget(h, "forget_words", i);
    }
    for (uint32_t i = 0; i < h->graph->stage_count; i++) {
        host_lua_forget(h, "forget_table", i);
    }
    host_lua_collect(h);
}

static void push_function(struct host *h, int function)
{
    lua_State *L = h->lua.L;
    heap_lift(&h->lua.heap); /* outside of a pcall nothing may fail */
    lua_settop(L, 0);
    lua_rawgeti(L, LUA_REGISTRYINDEX, h->traceback_ref);
    lua_rawgeti(L, LUA_REGISTRYINDEX, function);
    heap_lower(&h->lua.heap);
}

enum call_outcome call_function(struct host *h, int function, int *lua_rc)
{
    WORKING_IN_LUA(h->lua.L, h);
    push_function(h, function);
    watch_enter(&h->watch);
    /* watch_enter may have cleared the request of a host_stop. This must write, not only read:
     * then either it sees the stop, or the stop comes after watch_enter. */
    if (atomic_fetch_or(&h->is_unwanted, 0) != 0) {
        watchdog_hurry(&h->watch);
    }
    *lua_rc = lua_pcall(h->lua.L, 0, 1, 1);
    watch_leave(&h->watch);
    if (*lua_rc != 0) {
        return CALL_FAILED;
    }
    watchdog_forgive(&h->watch);
    enum call_outcome outcome = lua_isnil(h->lua.L, -1) ? CALL_DONE : CALL_YIELDED;
    if (h->lua.heap.over) { /* the call ended first, or the script caught the error */
        heap_forgive(&h->lua.heap);
        host_relieve_caches(h);
    }
    return outcome;
}

int call_goes_on(struct host *h, struct error *e)
{
    if (h->failure.fatal.code != 0) {
        *e = h->failure.fatal;
        return e->code;
    }
    if (host_is_stopped(h)) {
        watchdog_forgive(&h->watch);
        return error_set(e, MILL_ESTOPPED, "stopped");
    }
    return 0;
}
