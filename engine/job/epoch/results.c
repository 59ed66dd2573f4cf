#include "job/epoch/results.h"

#include "base/check.h"
#include "base/memory.h"
#include "pipeline/flow/accounting.h"

/* --- counts --- */

static void counts_open(struct host_counts *c, const struct graph *g)
{
    *c = (struct host_counts){
        .loops = memory_zero(g->segment_count + 1, sizeof *c->loops),
        .operators = memory_zero(g->operator_count + 1, sizeof *c->operators),
        .heads = memory_zero(g->stage_count + 1, sizeof *c->heads),
    };
}

static void counts_close(struct host_counts *c)
{
    memory_free(c->loops);
    memory_free(c->operators);
    memory_free(c->heads);
}

static void counts_add(struct host_counts *sum, const struct host_counts *c, const struct graph *g)
{
    accounting_add(sum->operators, c->operators, g->operator_count + 1);
    accounting_add(sum->heads, c->heads, g->stage_count + 1);
    for (uint32_t i = 0; i < g->segment_count; i++) {
        sum->loops[i].records += c->loops[i].records;
        sum->loops[i].us += c->loops[i].us;
    }
    sum->records += c->records;
    sum->bytes += c->bytes;
    sum->errors += c->errors;
    sum->rerun_errors += c->rerun_errors;
    sum->unmigrated += c->unmigrated;
}

/* --- results --- */

void results_open(struct results *r, const struct graph *graph)
{
    *r = (struct results){.graph = graph};
    counts_open(&r->counts, graph);
}

static void free_spare(struct results *r)
{
    for (uint32_t w = 0; w < LIMIT_WORKERS_MAX && r->spare[w] != NULL; w++) {
        for (uint32_t i = 0; i < r->graph->output_count; i++) {
            rows_deinit(&r->spare[w][i]);
        }
        memory_free(r->spare[w]);
        r->spare[w] = NULL;
    }
}

void results_close(struct results *r)
{
    free_spare(r);
    counts_close(&r->counts);
    *r = (struct results){.graph = NULL};
}

void results_collect(struct results *r, const struct pool *pool)
{
    check(pool->out == 0);
    if (!r->are_rows_taken) { /* the backlog is over */
        free_spare(r);
    }
    r->are_rows_taken = false;
    r->host_count = pool_hosts(pool, r->hosts);
    counts_close(&r->counts);
    counts_open(&r->counts, r->graph);
    for (uint32_t w = 0; w < r->host_count; w++) {
        counts_add(&r->counts, &r->hosts[w]->counts, r->graph);
    }
}

static struct mill_rows *create_spare(const struct host *h)
{
    struct mill_rows *spare = memory_zero(h->graph->output_count, sizeof *spare);
    for (uint32_t i = 0; i < h->graph->output_count; i++) {
        const struct mill_rows *like = &h->rows[i];
        rows_init(&spare[i], like->framing, like->spill_folder, like->bytes_max);
        rows_allow(&spare[i], like->row_max);
        spare[i].is_json = like->is_json;
        spare[i].has_marks = like->has_marks;
        spare[i].is_hashed = like->is_hashed;
    }
    return spare;
}

/* Compiled loops know the addresses of a host's rows, so swap the contents and not the pointers. */
void results_take_rows(struct results *r)
{
    check(!r->are_rows_taken);
    for (uint32_t w = 0; w < r->host_count; w++) {
        struct host *h = r->hosts[w];
        r->spare[w] = r->spare[w] == NULL ? create_spare(h) : r->spare[w];
        for (uint32_t i = 0; i < r->graph->output_count; i++) {
            struct mill_rows full = h->rows[i];
            h->rows[i] = r->spare[w][i];
            h->rows[i].repaired = full.repaired;
            r->spare[w][i] = full;
        }
    }
    r->are_rows_taken = true;
}

void results_open_rows(const struct results *r, uint32_t output, struct rows_reader *reader)
{
    struct mill_rows *rows[LIMIT_WORKERS_MAX];
    for (uint32_t w = 0; w < r->host_count; w++) {
        rows[w] = r->are_rows_taken ? &r->spare[w][output] : &r->hosts[w]->rows[output];
    }
    rows_reader_open(reader, rows, r->host_count);
}
