#include "pipeline/script/story/story_events.h"

#include <lauxlib.h>

#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/script/host_lua.h"
#include "pipeline/script/record_location.h"
#include "pipeline/script/story/story_log.h"

/* The last element that a loop has seen with the key. */
static struct {
    const struct host *host;
    uint64_t attempt;
    struct mill_control at;
    uint32_t depth;
    uint32_t key;
} marked;

static void add_number(struct buffer *b, const char *name, double number)
{
    json_add_name(b, name);
    (void)mill_json_number(b, number);
}

static void add_cell(struct buffer *b, const char *name, const struct mill_cell *cell)
{
    if (cell->kind != MILL_EMPTY) {
        json_add_name(b, name);
        cell_add_json(cell, b);
    }
}

static void add_key(struct buffer *b, const char *name, struct slice key)
{
    json_add_name(b, name);
    (void)!json_add_key(b, key.data, key.size);
}

void story_event_begin(struct buffer *b, const char *kind, const char *label, struct slice key)
{
    (void)!buffer_printf(b, "\"kind\":\"%s\"", kind);
    json_add_member(b, "operator", label);
    add_key(b, "key", key);
}

/* Add where a record came from, unless it has been through a stage. */
static void add_input(struct buffer *b, const struct host *h, uint32_t segment)
{
    if (h->position.input == INPUT_GROUPS) {
        return;
    }
    uint32_t index = record_location_root(h, segment);
    struct record_location place = record_location_find(h, index);
    json_add_name(b, "input");
    (void)!buffer_printf(b, "{\"source\":%u", h->position.source + 1);
    if (h->position.partition_name != NULL) {
        json_add_member(b, "partition", h->position.partition_name);
    }
    if (h->position.input == INPUT_CELLS) {
        add_number(b, "offset", (double)(place.offset + place.ordinal));
        add_cell(b, "record", &h->chunk.cells[index]);
    } else {
        add_number(b, "offset", (double)place.offset);
        json_add_bytes_member(b, "record", place.record);
    }
    json_add_text(b, "}");
}

/* --- for loops --- */

static struct slice slice_at(lua_State *L, int index)
{
    struct slice s = {NULL, 0};
    s.data = lua_tolstring(L, index, &s.size);
    return s;
}

static struct host *begin_from_lua(lua_State *L, const char *kind, struct buffer *b)
{
    struct host *h = lua_touserdata(L, lua_upvalueindex(1));
    story_event_begin(b, kind, dead_letter_json_label(h, (uint32_t)lua_tointeger(L, 2)),
                      story_log_key((uint32_t)lua_tointeger(L, 1)));
    return h;
}

static void add_packed(struct buffer *b, const char *name, struct slice packed)
{
    json_add_name(b, name);
    cell_scanned_to_json(packed, b);
}

/* (key, operator, value, time or nil, side or nil, is_called). A key is its index, and a value is
 * msgpack. */
static int tell_record(lua_State *L)
{
    OWNED_BUFFER b = {.max = STORY_EVENT_BYTES_MAX};
    struct host *h = begin_from_lua(L, "record", &b);
    add_packed(&b, "value", slice_at(L, 3));
    if (!lua_isnil(L, 4)) {
        add_number(&b, "event_time", lua_tonumber(L, 4));
    }
    if (!lua_isnil(L, 5)) {
        json_add_member(&b, "side", lua_tostring(L, 5));
    }
    if (lua_toboolean(L, 6)) {
        json_add_text(&b, ",\"is_called\":true");
    }
    add_input(&b, h, h->position.segment);
    story_log_add(h, &b);
    return 0;
}

/* (key, the operator that gives it, who gets it, row, the encoded key that it has there or nil) */
static int tell_row(lua_State *L)
{
    OWNED_BUFFER b = {.max = STORY_EVENT_BYTES_MAX};
    struct host *h = begin_from_lua(L, "row", &b);
    json_add_member(&b, "to", dead_letter_json_label(h, (uint32_t)lua_tointeger(L, 3)));
    add_packed(&b, "row", slice_at(L, 4));
    if (!lua_isnil(L, 5)) {
        add_key(&b, "new_key", slice_at(L, 5));
    }
    story_log_add(h, &b);
    return 0;
}

/* (key, operator, has event time): a call of map_with_state has ended, and its state is written. */
static int tell_call(lua_State *L)
{
    static const char *const causes[] = {"record", "timer", "timeout", "migration"};
    OWNED_BUFFER b = {.max = STORY_EVENT_BYTES_MAX};
    struct host *h = begin_from_lua(L, "call", &b);
    const struct mill_call *call = &h->input.call;
    const struct mill_group *g = &h->chunk.groups[h->control.i];
    json_add_member(&b, "cause", causes[call->kind]);
    if (call->kind == MILL_CALL_RECORD) {
        add_cell(&b, "value", &h->input.cells[h->control.i]);
    } else if (call->kind == MILL_CALL_TIMER && call->key_len > 0) {
        add_key(&b, "timer", (struct slice){call->key, call->key_len});
    }
    if (lua_toboolean(L, 3)) {
        add_number(&b, "event_time", call->time_ms);
    }
    add_cell(&b, "before", &g->state);
    if (call->outcome == MILL_CALL_LEFT_STATE) {
        add_cell(&b, "after", (g->changed & GROUP_CHANGED) != 0 ? &g->after : &g->state);
    }
    story_log_add(h, &b);
    return 0;
}

/* (key, depth) */
static int mark(lua_State *L)
{
    marked.host = lua_touserdata(L, lua_upvalueindex(1));
    marked.attempt = marked.host->epoch.attempt;
    marked.at = marked.host->control;
    marked.key = (uint32_t)lua_tointeger(L, 1);
    marked.depth = (uint32_t)lua_tointeger(L, 2);
    return 0;
}

/* The field `story` is what compile/story.lua calls. */
static void link_story(lua_State *L, struct host *h)
{
    static const luaL_Reg functions[] = {
        {"record", tell_record}, {"row", tell_row}, {"call", tell_call}, {"mark", mark}};
    lua_newtable(L);
    for (uint32_t i = 0; story_log_key(i).size > 0; i++) {
        lua_pushlstring(L, story_log_key(i).data, story_log_key(i).size);
        lua_rawseti(L, -2, (int)i + 1);
    }
    for (size_t i = 0; i < sizeof functions / sizeof *functions; i++) {
        lua_pushlightuserdata(L, h);
        lua_pushcclosure(L, functions[i].func, 1);
        lua_setfield(L, -2, functions[i].name);
    }
    lua_setfield(L, -2, "story");
}

/* --- failures --- */

static bool is_told(struct slice key)
{
    for (uint32_t i = 0; story_log_key(i).size > 0; i++) {
        if (slice_equal(story_log_key(i), key)) {
            return true;
        }
    }
    return false;
}

static bool is_marked(const struct host *h, uint32_t depth)
{
    const struct mill_control *at = &marked.at;
    return marked.host == h && marked.attempt == h->epoch.attempt && at->call == h->control.call &&
           at->i == h->control.i && marked.depth <= depth &&
           memcmp(at->j, h->control.j, marked.depth * sizeof *at->j) == 0;
}

static void add_reason(struct buffer *b, const char *reason)
{
    const char *frames = strstr(reason, "\n\tat ");
    json_add_name(b, "reason");
    mill_json_string(b, reason, frames == NULL ? strlen(reason) : (size_t)(frames - reason));
}

static void on_element_lost(struct host *h, uint32_t segment, const struct graph_location *at,
                            const char *kind, const char *reason)
{
    uint32_t root = record_location_root(h, segment);
    struct slice key = record_location_find(h, root).key;
    bool is_group = is_told(key);
    if (!is_group && !is_marked(h, at->depth)) {
        return;
    }
    OWNED_BUFFER b = {.max = STORY_EVENT_BYTES_MAX};
    story_event_begin(&b, kind, dead_letter_json_label(h, at->operator_id),
                      is_group ? key : story_log_key(marked.key));
    add_reason(&b, reason);
    if (is_group && h->chunk.groups[root].count == 1) {
        add_cell(&b, "value", &h->chunk.cells[h->chunk.groups[root].first]);
    }
    add_input(&b, h, segment);
    uint32_t running = h->position.segment;
    h->position.segment = segment;
    story_log_add(h, &b);
    h->position.segment = running;
}

static void on_key_lost(struct host *h, uint32_t operator_id, struct slice key, const char *reason)
{
    if (is_told(key)) {
        OWNED_BUFFER b = {.max = STORY_EVENT_BYTES_MAX};
        story_event_begin(&b, "failed", dead_letter_json_label(h, operator_id), key);
        add_reason(&b, reason);
        story_log_add(h, &b);
    }
}

void story_events_observe(void)
{
    static const struct host_observer observer = {link_story, story_log_next_chunk, on_element_lost,
                                                  on_key_lost};
    host_observer = &observer;
}
