#include "change/fork/forked_scope.h"

#include "job/epoch/recording.h"
#include "job/start/meanings.h"
#include "pipeline/flow/graph_order.h"
#include "pipeline/stage/stage.h"

static bool has_state(const struct rebuild_scope *scope, uint16_t number)
{
    bool has = false;
    for (uint32_t i = 0; i < scope->state_count; i++) {
        has = has || scope->states[i].number == number || scope->states[i].predecessor == number;
    }
    return has;
}

static void choose_outputs(const struct rebuild_scope *scope, struct job *job, bool *runs)
{
    struct graph *g = job->own_graph;
    for (uint32_t i = 0; i < g->output_count && g->outputs[i].operator_id != 0; i++) {
        struct graph_output *o = &g->outputs[i];
        uint16_t number = identity_find(&job->identities, IDENTITY_OUTPUT, i)->number;
        for (uint32_t k = 0; k < scope->output_count; k++) {
            if (scope->outputs[k].number == number) {
                runs[o->operator_id] = true;
                o->rows_from_ms = scope->is_whole ? 0 : scope->outputs[k].rows_from_ms;
            }
        }
        o->is_left_out = !runs[o->operator_id];
    }
}

static void choose_stages(const struct rebuild_scope *scope, struct job *job, bool *runs)
{
    struct graph *g = job->own_graph;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        runs[g->stages[i].operator_id] =
            g->stages[i].has_state &&
            has_state(scope, identity_find(&job->identities, IDENTITY_STATE, i)->number);
    }
}

static bool is_needed(const struct graph *g, const struct graph_segment *s, const bool *runs)
{
    bool is = s->terminal != TERMINAL_TEE && runs[graph_terminal_operator(g, s)];
    for (uint32_t i = 0; i < g->segment_count && s->terminal == TERMINAL_TEE && !is; i++) {
        const struct graph_segment *next = &g->segments[i];
        is = next->input == INPUT_TEE && next->from == s->to && is_needed(g, next, runs);
    }
    return is;
}

/* Add all that leads to the operators that run, and leave out the other stages and segments. */
static void follow_inputs(struct graph *g, bool *runs)
{
    OWNED uint32_t *order = graph_order(g);
    for (uint32_t k = g->operator_count; k > 0; k--) {
        const struct graph_operator *o = &g->operators[order[k - 1]];
        for (uint32_t i = 0; i < o->input_count && runs[order[k - 1]]; i++) {
            runs[o->inputs[i]] = true;
        }
    }
    for (uint32_t i = 0; i < g->stage_count; i++) { /* a stage may work on another's state */
        uint32_t owner = stage_state_owner(g, i);
        runs[g->stages[i].operator_id] |= owner != STAGE_NONE && runs[g->stages[owner].operator_id];
        g->stages[i].is_left_out = !runs[g->stages[i].operator_id];
    }
    for (uint32_t i = 0; i < g->segment_count; i++) {
        g->segments[i].is_left_out = !is_needed(g, &g->segments[i], runs);
    }
    g->is_partial = true;
}

void forked_scope_apply(const struct rebuild_scope *scope, struct job *job)
{
    struct graph *g = meanings_own_graph(job);
    OWNED bool *runs = memory_zero(g->operator_count + 1, sizeof *runs);
    choose_outputs(scope, job, runs);
    choose_stages(scope, job, runs);
    follow_inputs(g, runs);
}

void forked_scope_keep_output(struct graph *g, uint32_t output)
{
    OWNED bool *runs = memory_zero(g->operator_count + 1, sizeof *runs);
    runs[g->outputs[output].operator_id] = true;
    follow_inputs(g, runs);
}

void forked_scope_give_times(const struct rebuild_scope *scope, struct times *t,
                             const struct past_batch *b, bool is_new)
{
    for (uint32_t i = 0; i < t->count; i++) {
        struct recorded_times then = {0};
        bool follows = recording_find_times(b, t->numbers[i], &then) &&
                       (!is_new || rebuild_follows(scope, &scope->events[i]));
        t->given[i] = (struct times_given){follows, then.watermark_ms, then.earned_ms};
    }
}
