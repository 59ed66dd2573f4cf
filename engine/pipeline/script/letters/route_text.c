#include "pipeline/script/letters/route_text.h"

#include <string.h>

#include <lauxlib.h>

#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/key_value.h"
#include "pipeline/script/host_lua.h"

/* A letter that is too large would be dropped. */
#define INPUT_BYTES_MAX  (2 * MIB)
#define HEADER_BYTES_MAX (64 * KIB) /* each letter of a file repeats it */

const struct letter_routes *route_text_routes(struct host *h)
{
    if (h->feeding.routes == NULL) {
        h->feeding.routes = memory_alloc(sizeof *h->feeding.routes);
        letter_routes_init(h->feeding.routes, h->graph);
    }
    return h->feeding.routes;
}

int route_text_variant(struct host *h, const char *kind, uint32_t segment, uint32_t operator_id)
{
    lua_State *L = h->lua.L;
    heap_lift(&h->lua.heap);
    lua_settop(L, 0);
    lua_rawgeti(L, LUA_REGISTRYINDEX, h->linked_ref);
    lua_getfield(L, -1, "variant");
    lua_pushstring(L, kind);
    lua_pushnumber(L, segment + 1);
    lua_pushnumber(L, operator_id);
    bool has_one = lua_pcall(L, 3, 1, 0) == 0 && lua_isfunction(L, -1);
    int function = has_one ? luaL_ref(L, LUA_REGISTRYINDEX) : LUA_NOREF;
    heap_lower(&h->lua.heap);
    return function;
}

static void add_bytes(struct buffer *b, const char *name, const struct buffer *bytes)
{
    if (bytes->size > 0 && bytes->size <= INPUT_BYTES_MAX && !bytes->failed) {
        (void)!buffer_printf(b, ",\"%s\":", name);
        json_add_base64(b, bytes->data, bytes->size);
    }
}

/* --- before a shuffle --- */

static void add_message(struct buffer *b, const struct host *h, const struct route_failure *at)
{
    const struct messages *all = h->position.messages;
    size_t byte = at->segment == ROUTE_NO_SEGMENT
                      ? at->byte - h->position.text_offset
                      : (size_t)(h->input.lines[at->root].ptr - h->position.text);
    struct message m = messages_get(all, messages_find(all, byte, 0));
    OWNED_BUFFER bytes = {.max = INPUT_BYTES_MAX};
    (void)!bytes_add_string(&bytes, all->topic.data, all->topic.size);
    (void)!bytes_add_u32(&bytes, (uint32_t)all->partition);
    (void)!bytes_add_u64(&bytes, (uint64_t)m.time_ms);
    (void)!bytes_add_u8(&bytes, m.value.data != NULL);
    (void)!bytes_add_u8(&bytes, m.key.data != NULL);
    (void)!bytes_add_string(&bytes, m.key.data, m.key.size);
    (void)!bytes_add_string(&bytes, m.headers.data, m.headers.size);
    add_bytes(b, "message", &bytes);
}

static void add_input_of_source(struct host *h, const struct route_failure *at, struct buffer *b)
{
    if (at->is_cut || h->feeding.header.size > HEADER_BYTES_MAX) {
        json_add_text(b, ",\"cut\":true");
        return;
    }
    if (at->segment != ROUTE_NO_SEGMENT &&
        letter_routes_has_places(h->feeding.routes, at->segment)) {
        const struct mill_tee *tee = &h->tees[h->graph->segments[at->segment].from];
        (void)!buffer_printf(b, ",\"place\":%.0f", tee->end_ms[h->control.i]);
    }
    add_bytes(b, "header", &h->feeding.header);
    if (h->position.messages != NULL && h->graph->sources[h->position.source].has_messages) {
        add_message(b, h, at);
    }
}

/* --- after a shuffle --- */

static void pack_cell(const struct mill_cell *cell, struct buffer *into)
{
    if (!cell_add_msgpack(cell, into)) {
        mill_pack_nil(into);
    }
}

/* Pack the arguments that a stage's own function was called with. */
static void pack_group(const struct host *h, const struct mill_group *g, struct buffer *into)
{
    const struct settings *settings = &h->graph->stages[h->position.source].settings;
    bool has_calls = settings_flag(settings, "has_calls");
    bool tells_window = h->graph->stages[h->position.source].reads_changes; /* it is not fed */
    if (g->count == 0 ||
        !(tells_window || letter_routes_takes_values(h->graph, h->position.source))) {
        return;
    }
    mill_pack_number(into, has_calls ? h->input.call.time_ms : g->start_ms);
    mill_pack_number(into, has_calls ? h->input.call.time_ms + 1 : g->end_ms);
    if (settings_flag(settings, "asks_server") && (g->left & GROUP_LACKS_KEY) != 0) {
        mill_pack_nil(into);
    } else {
        into->failed |= !key_to_msgpack((struct slice){g->key, g->key_len}, into);
    }
    for (uint32_t i = 0; i < g->count && !into->failed; i++) {
        pack_cell(&h->chunk.cells[g->first + i], into);
    }
}

/* Pack the input of the segment at which a fed letter begins. feed.c has put that input into the
 * chunk. */
static void pack_fed(const struct host *h, struct buffer *into)
{
    mill_pack_number(into, h->chunk.groups[0].start_ms);
    mill_pack_number(into, h->chunk.groups[0].end_ms);
    pack_cell(&h->chunk.cells[0], into);
    pack_cell(&h->chunk.cells[1], into);
}

/* Pack the input of the segment. The loop has not kept that input, so run the beginning of the loop
 * again to make it. */
static void pack_result(struct host *h, const struct route_failure *at, struct buffer *into)
{
    int function = route_text_variant(h, "capture", at->segment, at->operator_id);
    if (function == LUA_NOREF) {
        return;
    }
    struct mill_control control = h->control;
    struct mill_group group = h->chunk.groups[at->root];
    int lua_rc = 0;
    h->control.n = h->control.i + 1;
    h->control.depth = 0;
    h->control.call++;
    if (call_function(h, function, &lua_rc) == CALL_YIELDED && !h->value.failed) {
        (void)!buffer_append(into, h->value.data, h->value.size);
    }
    watchdog_forgive(&h->watch);
    heap_forgive(&h->lua.heap);
    luaL_unref(h->lua.L, LUA_REGISTRYINDEX, function);
    control.call = h->control.call;
    h->control = control;
    h->chunk.groups[at->root] = group;
}

static void add_input_of_stage(struct host *h, const struct route_failure *at, struct buffer *b)
{
    const struct feeding *f = &h->feeding;
    bool is_own = at->operator_id == h->graph->stages[h->position.source].operator_id;
    OWNED_BUFFER input = {.max = INPUT_BYTES_MAX};
    if (f->letter != NULL && at->segment == f->route->start) {
        pack_fed(h, &input);
    } else if (is_own) {
        pack_group(h, &h->chunk.groups[at->root], &input);
    } else {
        pack_result(h, at, &input);
    }
    if (!is_own) {
        json_add_member(b, "after",
                        f->routes->ids.items[letter_routes_input_of(f->routes, at->segment)]);
    }
    if (f->letter == NULL && (h->chunk.groups[at->root].row & MILL_ROW_AGAIN) != 0) {
        json_add_text(b, ",\"again\":true");
    }
    add_bytes(b, "input", &input);
}

void route_text_add(struct host *h, const struct route_failure *at, struct buffer *b)
{
    const struct graph *g = h->graph;
    const struct letter_routes *r = route_text_routes(h);
    bool is_shuffled = h->position.input == INPUT_GROUPS;
    uint32_t root = is_shuffled ? g->stages[h->position.source].operator_id
                                : g->sources[h->position.source].operator_id;
    bool is_in_segment = at->segment != ROUTE_NO_SEGMENT;
    uint32_t count = 0;
    json_add_text(b, ",\"retry\":{");
    json_add_member(b, "from", r->ids.items[root]);
    if (at->operator_id != 0 || is_in_segment) {
        json_add_member(b, "id", r->ids.items[at->operator_id]);
        json_add_member(b, "to", r->leads_to.items[at->operator_id]);
    }
    if (at->operator_id != 0 && r->others.items[at->operator_id][0] != '\0') {
        json_add_member(b, "others", r->others.items[at->operator_id]);
    }
    if (is_in_segment && at->operator_id != root) {
        uint32_t branch = letter_routes_branch(r, at->segment, at->operator_id, &count);
        (void)!(count > 1 ? buffer_printf(b, ",\"branch\":[%u,%u]", branch, count) : 0);
        uint32_t twins = letter_routes_twins(r, at->segment, at->operator_id);
        (void)!(twins > 0 ? buffer_printf(b, ",\"twins\":%u", twins) : 0);
    }
    if (is_shuffled) {
        add_input_of_stage(h, at, b);
    } else {
        add_input_of_source(h, at, b);
    }
    json_add_text(b, "}");
}
