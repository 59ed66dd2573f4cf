#include "runtime/run/stats.h"

#include <stddef.h>

#include "base/memory.h"
#include "base/text.h"
#include "pipeline/flow/accounting.h"

#define FIRST_CODE_CHECK 8 /* epochs: by then a busy loop is compiled */

static void forget_code(struct stats *s)
{
    for (uint32_t id = 0; id <= s->code_count && s->code != NULL; id++) {
        memory_free(s->code[id].why);
    }
    memory_free(s->code);
    s->code = NULL;
}

void stats_deinit(struct stats *s)
{
    forget_code(s);
    memory_free(s->operators);
    memory_free(s->heads);
    memory_free(s->loops);
    texts_clear(&s->ids);
    *s = (struct stats){.epochs = 0};
}

static void add_loops(struct host_loop *sum, const struct host_loop *more, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        sum[i].records += more[i].records;
        sum[i].us += more[i].us;
    }
}

void stats_look_at_code(struct stats *s, const struct driver *d)
{
    if (!s->wants_code || d->pool.out > 0 || driver_is_in_background(d)) {
        return;
    }
    forget_code(s);
    s->code_count = d->job->graph->operator_count;
    s->code = memory_zero(s->code_count + 1, sizeof *s->code);
    /* Include workers that had no task in the last epoch: an idle job's epochs have no tasks. */
    for (uint32_t w = 0; w < d->pool.worker_count; w++) {
        if (!d->pool.workers[w].is_lost) {
            host_code_add(d->pool.workers[w].host, s->code);
        }
    }
    s->wants_code = false;
}

void stats_add(struct stats *s, const struct driver *d, const struct epoch_report *report)
{
    uint32_t operators = d->job->graph->operator_count + 1;
    uint32_t stages = d->job->graph->stage_count + 1;
    const struct host_counts *counts = &d->commit.results.counts;
    if (s->operators == NULL) {
        s->operators = memory_zero(operators, sizeof *s->operators);
        s->heads = memory_zero(stages, sizeof *s->heads);
        s->loops = memory_zero(d->job->graph->segment_count + 1, sizeof *s->loops);
    }
    s->began_ms = d->epoch.machine_ms;
    accounting_add(s->operators, counts->operators, operators);
    accounting_add(s->heads, counts->heads, stages);
    add_loops(s->loops, counts->loops, d->job->graph->segment_count);
    s->last = *report;
    s->epochs++;
    /* Look once unasked, so that the first client of a busy job gets an answer too. */
    s->wants_code |= s->epochs == FIRST_CODE_CHECK && !job_captures(d->job);
    stats_look_at_code(s, d);
}
