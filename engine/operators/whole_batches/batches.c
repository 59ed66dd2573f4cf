/*
 * transform: a function of the script gets all records of each input, in order of position, and
 * returns the rows that go on. It is called for a batch without records, too. After a window over
 * batches, the function is called when the window gives its results.
 */
#include "pipeline/script/whole_batch.h"
#include "pipeline/stage/stage_chunk.h"

static int run(struct stage_chunk *c, struct error *e)
{
    if (!c->task->is_due) {
        return 0;
    }
    struct mill_batch *b = &c->h->batch;
    b->shuffles = c->task->shuffles;
    b->shuffle_count = c->task->worker_count;
    host_seed(c->h, (uint64_t)c->task->stage << 32, 0);
    int rc = whole_batch_call(c->h, c->task->stage, e);
    return rc == 0 ? stage_chunk_run_rows(c, &b->results, NULL, e) : rc;
}

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    (void)stage;
    return !t->is_due;
}

const struct stage_ops stage_batches = {.name = "batches", .run = run, .is_idle = is_idle};
