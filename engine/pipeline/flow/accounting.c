#include "pipeline/flow/accounting.h"

#include <inttypes.h>

#include "base/check.h"

static uint64_t lost(const struct mill_counter *c)
{
    return c->filtered + c->dead + c->skipped;
}

/* Computes an operator's number of output records from `in` and its own counters. */
static uint64_t out_of(const struct graph *g, const struct accounting *c, uint32_t id, uint64_t in)
{
    const struct mill_counter *own = &c->counters[id];
    switch (g->operators[id].role) {
    case ROLE_SOURCE:
        return own->out;
    case ROLE_FLAT:
        return own->elements;
    case ROLE_SINGLE:
    case ROLE_UNION:
        return in - lost(own);
    case ROLE_STAGE: {
        const struct mill_counter *head = &c->heads[graph_stage_of(g, id)];
        return head->out - lost(head);
    }
    case ROLE_OUTPUT:
    case ROLE_UNUSED:
        break;
    }
    return 0;
}

static uint64_t in_of(const struct graph *g, const struct accounting *c, uint32_t id)
{
    const struct graph_operator *o = &g->operators[id];
    uint64_t in = 0;
    for (uint32_t i = 0; i < o->input_count; i++) {
        check(o->inputs[i] < id); /* a stream is made before its readers */
        in += c->out[o->inputs[i]];
    }
    return in;
}

void accounting_follow(const struct graph *g, struct accounting *c)
{
    for (uint32_t id = 1; id <= g->operator_count; id++) {
        c->in[id] = in_of(g, c, id);
        c->out[id] = out_of(g, c, id, c->in[id]);
    }
}

int accounting_check(const struct graph *g, const struct mill_counter *counters,
                     const struct mill_counter *heads, struct error *e)
{
    struct accounting c = {.counters = counters, .heads = heads};
    accounting_follow(g, &c);
    for (uint32_t id = 1; id <= g->operator_count; id++) {
        const struct graph_operator *o = &g->operators[id];
        bool arrives = o->role == ROLE_STAGE || o->role == ROLE_OUTPUT;
        if (arrives && c.in[id] != counters[id].elements) {
            return error_set(e, MILL_EFAILED,
                             "%s: %" PRIu64 " records were sent to it, %" PRIu64 " arrived",
                             o->label, c.in[id], counters[id].elements);
        }
    }
    return 0;
}

/* @return the errors after producers, and the most rows that one of them has given */
static struct error_share share_of_rows(const struct graph *g, const struct mill_counter *counters,
                                        const struct mill_counter *heads)
{
    struct error_share rows = {0, 0};
    bool gives_rows[LIMIT_OPERATORS_MAX + 1] = {false};
    for (uint32_t i = 0; i < g->ledger_count; i++) {
        uint32_t producer = g->ledgers[i].producer;
        if (graph_ledger_is_of(g, i, producer)) {
            gives_rows[g->stages[producer].operator_id] = true;
            rows.records = heads[producer].out > rows.records ? heads[producer].out : rows.records;
        }
    }
    for (uint32_t id = 1; id <= g->operator_count && rows.records > 0; id++) {
        const struct graph_operator *o = &g->operators[id];
        bool gets_rows = false;
        for (uint32_t i = 0; i < o->input_count; i++) {
            gets_rows = gets_rows || gives_rows[o->inputs[i]];
        }
        gives_rows[id] = gives_rows[id] || gets_rows;
        rows.errors += gets_rows ? counters[id].dead + counters[id].skipped : 0;
        if (gets_rows && o->role == ROLE_STAGE) {
            const struct mill_counter *head = &heads[graph_stage_of(g, id)];
            rows.errors += head->dead + head->skipped;
        }
    }
    return rows;
}

struct error_share accounting_error_share(const struct graph *g,
                                          const struct mill_counter *counters,
                                          const struct mill_counter *heads, struct error_share all)
{
    struct error_share rows = all.errors == 0 ? all : share_of_rows(g, counters, heads);
    if (rows.errors == 0 || rows.records <= all.records) {
        return all;
    }
    struct error_share others = {all.errors > rows.errors ? all.errors - rows.errors : 0,
                                 all.records};
    bool others_are_worse = others.records > 0 && (double)others.errors * (double)rows.records >
                                                      (double)rows.errors * (double)others.records;
    return others_are_worse ? others : (struct error_share){all.errors, rows.records};
}

void accounting_add(struct mill_counter *sum, const struct mill_counter *added, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        sum[i].out += added[i].out;
        sum[i].elements += added[i].elements;
        sum[i].filtered += added[i].filtered;
        sum[i].dead += added[i].dead;
        sum[i].skipped += added[i].skipped;
        sum[i].late += added[i].late;
        sum[i].unrestored += added[i].unrestored;
        sum[i].out_of_order += added[i].out_of_order;
        sum[i].corrections += added[i].corrections;
        sum[i].beyond_limit += added[i].beyond_limit;
        sum[i].lacking += added[i].lacking;
    }
}

struct mill_counter accounting_lost(const struct graph *g, const struct accounting *c, uint32_t id)
{
    struct mill_counter lost = c->counters[id];
    for (uint32_t i = 0; i < g->stage_count; i++) {
        if (g->stages[i].operator_id == id) {
            accounting_add(&lost, &c->heads[i], 1);
        }
    }
    return lost;
}
