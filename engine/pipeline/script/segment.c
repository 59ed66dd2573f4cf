#include "pipeline/script/segment.h"

#include <string.h>

#include <lauxlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/script/host_epoch.h"
#include "pipeline/script/host_lua.h"
#include "pipeline/script/letters/letter_routes.h"
#include "pipeline/script/record_location.h"

static int run(struct host *h, uint32_t segment, uint32_t from, uint32_t to, struct error *e);

/* Move the loop past the element that an operator at this depth had. */
static void advance(struct mill_control *c, uint32_t depth)
{
    if (depth == 0) {
        c->i++;
    } else {
        c->j[depth - 1]++;
    }
    c->depth = depth;
}

/* --- yields --- */

static int flush_tee(struct host *h, uint32_t tee, struct error *e)
{
    uint32_t count = h->tees[tee].count;
    if (count == 0) {
        return 0;
    }
    struct mill_control saved = h->control;
    int rc = 0;
    for (uint32_t s = 0; s < h->graph->segment_count && rc == 0; s++) {
        const struct graph_segment *segment = &h->graph->segments[s];
        if (segment->input == INPUT_TEE && segment->from == tee && !segment->is_left_out) {
            rc = run(h, s, 0, count, e);
        }
    }
    saved.call = h->control.call;
    h->control = saved;
    h->tees[tee].count = 0;
    return rc;
}

/* Empty the tee or the tables that the loop found full. */
static int make_room(struct host *h, uint32_t segment, struct error *e)
{
    const struct graph_segment *s = &h->graph->segments[segment];
    if (s->terminal == TERMINAL_TEE) {
        return flush_tee(h, s->to, e);
    }
    struct mill_control saved = h->control;
    int rc = host_relieve_tables(h, false, e);
    h->control = saved;
    return rc;
}

/* --- errors --- */

static int expire(struct host *h, uint32_t segment, uint32_t operator_id, struct error *e)
{
    struct record_location place = record_location_find(h, record_location_root(h, segment));
    record_location_keep(h, &place);
    skip_mark(h, segment);
    return error_set(e, MILL_EDEADLINE, "%s: a call ran past its deadline",
                     dead_letter_label(h, operator_id));
}

static bool was_retried(const struct host *h)
{
    const struct mill_control *last = &h->failure.retried;
    return last->call == h->control.call && last->i == h->control.i &&
           memcmp(last->j, h->control.j, sizeof last->j) == 0;
}

/* Free the memory that the failed call left, or the next record may fail too. The lists stay if the
 * element is in a list, because the loop goes on in that list. */
static void free_caches(struct host *h, uint32_t segment, uint32_t depth)
{
    struct mill_control saved = h->control;
    lua_settop(h->lua.L, 0);
    if (depth == 0) {
        host_lua_forget(h, "forget_lists", segment);
    }
    host_relieve_caches(h);
    h->control = saved;
}

/* Warn that a record may count twice: running values stay in the tables, with the changes that the
 * stopped function has made. */
static void warn_of_repeat(const struct host *h, const struct graph_segment *s, uint32_t id)
{
    if (s->terminal == TERMINAL_STAGE) {
        const char *label = dead_letter_label(h, id);
        log_warn_once(
            label,
            "%s: a call was stopped for lack of memory, and is repeated. If it had changed its "
            "running value in place, the record counts twice; raise memory_max",
            label);
    }
}

/* Try the element once more, with the whole heap for itself. */
static int retry_with_memory(struct host *h, uint32_t segment, const struct graph_location *at,
                             struct error *e)
{
    const struct graph_segment *s = &h->graph->segments[segment];
    if (at->doing == DOING_OPERATOR && at->operator_id == graph_terminal_operator(h->graph, s)) {
        warn_of_repeat(h, s, at->operator_id);
        h->counts.operators[at->operator_id].elements--; /* it will arrive there once more */
    }
    if (s->input == INPUT_GROUPS && at->depth == 0) {
        h->chunk.groups[h->control.i].changed &= ~GROUP_CHANGED; /* its state begins again, too */
    }
    h->failure.retried = h->control;
    struct mill_control saved = h->control;
    lua_settop(h->lua.L, 0);
    int rc = host_relieve_tables(h, true, e);
    h->control = saved;
    free_caches(h, segment, at->depth);
    h->control.depth = at->depth;
    return rc;
}

/* Results of map_with_state wait in a tee, so the results of a trial can be taken back: the loop
 * goes on where the trial began. The record that failed fails again, after its key's state was
 * written.
 * @return false if there was no trial */
static bool take_back(struct host *h, uint32_t segment)
{
    struct mill_trial *t = &h->trial;
    if (t->is_open == 0) {
        return false;
    }
    const struct graph_segment *s = &h->graph->segments[segment];
    check(s->input == INPUT_GROUPS && s->terminal == TERMINAL_TEE);
    struct mill_tee *tee = &h->tees[s->to];
    uint32_t results = tee->count;
    while (results > 0 && tee->origin[results - 1] >= t->from) {
        results--;
    }
    uint32_t ran = h->control.i - t->from;
    h->counts.heads[s->from].filtered -= ran - (tee->count - results);
    tee->count = results;
    for (uint32_t i = t->from; i <= h->control.i; i++) {
        h->chunk.groups[i].changed &= ~GROUP_CHANGED;
    }
    t->is_open = 0;
    t->before = h->control.i;
    h->control.i = t->from;
    h->control.depth = 0;
    h->control.random[1] = t->random;
    return true;
}

/* Write a letter for the element, by the error on top of the Lua stack. */
static int lose_element(struct host *h, uint32_t segment, bool no_memory, struct error *e)
{
    lua_State *L = h->lua.L;
    const void *signal = lua_touserdata(L, -1);
    if (signal == &host_lua_late) {
        return dead_letter_of_late(h, segment, e);
    }
    heap_lift(&h->lua.heap);
    const char *message = lua_tostring(L, -1);
    if (signal == &host_lua_skipped) {
        message = "ran past its deadline";
    } else if (no_memory) {
        message = "needs more memory than memory_max allows";
    }
    int rc = dead_letter_of_segment(h, segment, message == NULL ? "unknown error" : message, e);
    heap_lower(&h->lua.heap);
    return rc;
}

/* @return 0 to go on with the loop */
static int handle_error(struct host *h, uint32_t segment, int lua_rc, struct error *e)
{
    int rc = call_goes_on(h, e);
    if (rc != 0) {
        return rc;
    }
    const struct graph_location at =
        graph_location_of(h->graph, &h->graph->segments[segment], &h->control);
    bool no_memory = lua_rc == LUA_ERRMEM || h->lua.heap.over;
    heap_forgive(&h->lua.heap);
    if (watch_is_late(&h->watch)) {
        return expire(h, segment, at.operator_id, e);
    }
    watchdog_forgive(&h->watch);
    rc = host_write_error(h, e);
    if (rc != 0) {
        return rc;
    }
    if (take_back(h, segment)) {
        if (no_memory) {
            free_caches(h, segment, 0);
        }
        return 0;
    }
    if (no_memory && !was_retried(h)) {
        return retry_with_memory(h, segment, &at, e);
    }
    rc = lose_element(h, segment, no_memory, e);
    if (no_memory) {
        free_caches(h, segment, at.depth);
    }
    advance(&h->control, at.depth);
    return rc;
}

/* --- running --- */

/* @return the segment's function, or its checked form while elements are to be skipped */
static int function_of(struct host *h, uint32_t segment)
{
    struct host_segment *s = &h->segments[segment];
    if (h->feeding.letter != NULL && h->feeding.route->start == segment) {
        return h->feeding.start_function;
    }
    if (h->control.skip_op == 0 && h->feeding.only.segment != segment + 1) {
        return s->function;
    }
    if (s->checked == LUA_NOREF) {
        lua_State *L = h->lua.L;
        lua_settop(L, 0);
        lua_rawgeti(L, LUA_REGISTRYINDEX, h->linked_ref);
        lua_getfield(L, -1, "checked");
        lua_pushnumber(L, segment + 1);
        heap_lift(&h->lua.heap);
        int rc = lua_pcall(L, 1, 1, 0);
        heap_lower(&h->lua.heap);
        check(rc == 0);
        s->checked = luaL_ref(L, LUA_REGISTRYINDEX);
    }
    return s->checked;
}

static int run_loop(struct host *h, uint32_t segment, struct error *e)
{
    int function = function_of(h, segment);
    int rc = 0;
    check(function != LUA_NOREF);
    while (rc == 0 && h->control.i < h->control.n) {
        int lua_rc = 0;
        h->control.op = 0;
        enum call_outcome outcome = call_function(h, function, &lua_rc);
        if (outcome == CALL_DONE) {
            break;
        }
        if (outcome == CALL_YIELDED) {
            rc = make_room(h, segment, e);
            advance(&h->control, h->graph->segments[segment].depth);
        } else {
            rc = handle_error(h, segment, lua_rc, e);
        }
        if (dead_letter_is_gathered(h) && h->control.depth > 0) { /* that loop has no lists */
            break;
        }
    }
    return rc;
}

static int run_whole(struct host *h, uint32_t segment, uint32_t from, uint32_t to, struct error *e)
{
    const struct graph_segment *s = &h->graph->segments[segment];
    h->control.i = from;
    h->control.n = to;
    h->control.depth = 0;
    h->control.call++;
    h->trial = (struct mill_trial){0};
    if (s->terminal == TERMINAL_STAGE) {
        h->stages[s->to].shuffle.input = s->to_input;
        h->stages[s->to].shuffle.feeder = &h->segments[segment].feeder;
    }
    uint32_t outer = h->position.segment; /* the segment whose tee is being flushed, if any */
    h->position.segment = segment;
    int rc = run_loop(h, segment, e);
    if (s->terminal == TERMINAL_TEE) {
        rc = rc == 0 ? flush_tee(h, s->to, e) : rc;
        h->tees[s->to].count = 0; /* after a failure, the worker may still run another chunk */
    }
    h->position.segment = outer;
    return rc;
}

static bool is_of_letter(const struct host *h, uint32_t segment, uint32_t index)
{
    const struct graph_segment *s = &h->graph->segments[segment];
    const struct letter *l = h->feeding.letter;
    return s->input == INPUT_WORDS ? record_location_find(h, index).ordinal == l->ordinal
                                   : h->tees[s->from].end_ms[index] == l->place;
}

/* While a dead letter is fed, narrow [from, to) to the letter's word or element. @return false if
 * the segment is not on the letter's route, or lacks that word or element */
static bool narrow(struct host *h, uint32_t segment, uint32_t *from, uint32_t *to)
{
    struct feeding *f = &h->feeding;
    bool by_place = segment == f->route->segment && f->letter->has_place;
    bool by_word = h->graph->segments[segment].input == INPUT_WORDS && f->letter->has_ordinal;
    if (!by_place && !by_word) {
        return letter_routes_pass(f->routes, f->route, segment);
    }
    while (*from < *to && !is_of_letter(h, segment, *from)) {
        ++*from;
    }
    if (*from == *to) {
        return false;
    }
    *to = *from + 1;
    if (by_place) {
        f->has_arrived = true;
        error_clear(&f->failure); /* of other elements, which have letters of their own */
    }
    return true;
}

static int run(struct host *h, uint32_t segment, uint32_t from, uint32_t to, struct error *e)
{
    if (h->feeding.letter != NULL && !narrow(h, segment, &from, &to)) {
        h->control.n = 0;
        return 0;
    }
    struct host_loop *loop = &h->counts.loops[segment];
    int64_t begun_us = clock_elapsed_us();
    int64_t outer_us = h->position.inner_us;
    h->position.inner_us = 0;
    int rc = run_whole(h, segment, from, to, e);
    int64_t took_us = clock_elapsed_us() - begun_us;
    loop->records += h->control.n - from; /* a loop that asks for its groups lowers n */
    loop->us += took_us - h->position.inner_us;
    h->position.inner_us = outer_us + took_us;
    return rc;
}

int segment_run_one(struct host *h, uint32_t segment, uint32_t index, struct error *e)
{
    const struct host_skip *skip = skip_find(h, index);
    if (skip != NULL) {
        h->control.skip_op = skip->operator_id;
        memcpy(h->control.skip_j, skip->element, sizeof h->control.skip_j);
    }
    int rc = run(h, segment, index, index + 1, e);
    h->control.skip_op = 0;
    return rc;
}

int segment_run(struct host *h, uint32_t segment, uint32_t count, struct error *e)
{
    bool has_skips = skip_is_possible(h);
    bool is_of_stage = h->graph->segments[segment].input == INPUT_GROUPS;
    if (is_of_stage) {
        host_context_begin(h, NULL);
    }
    int rc = has_skips ? 0 : run(h, segment, 0, count, e);
    for (uint32_t i = 0; has_skips && i < count && rc == 0; i++) {
        rc = segment_run_one(h, segment, i, e); /* the checked loop runs only skipped records */
    }
    record_location_count_bytes(h, has_skips ? count : rc == 0 ? h->control.n : 0);
    return is_of_stage ? host_context_end(h, rc, e) : rc;
}
