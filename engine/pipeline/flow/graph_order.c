#include "pipeline/flow/graph_order.h"

#include "base/memory.h"

struct ordering {
    const struct graph *graph;
    bool *is_listed;
    uint32_t *order;
    uint32_t count;
};

static void list(struct ordering *x, uint32_t id)
{
    const struct graph_operator *o = &x->graph->operators[id];
    if (x->is_listed[id]) {
        return;
    }
    x->is_listed[id] = true;
    for (uint32_t i = 0; i < o->input_count; i++) {
        list(x, o->inputs[i]);
    }
    x->order[x->count++] = id;
}

uint32_t *graph_order(const struct graph *g)
{
    OWNED bool *is_listed = memory_zero(g->operator_count + 1, sizeof *is_listed);
    struct ordering x = {g, is_listed, memory_zero(g->operator_count + 1, sizeof *x.order), 0};
    for (uint32_t id = 1; id <= g->operator_count; id++) {
        list(&x, id);
    }
    return x.order;
}
