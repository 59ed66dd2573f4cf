/*
 * map_partitions, glom and repartition: a function of the script gets the records of one partition
 * after the other, and gives the rows that go on. Partitions keep their order, whichever shard they
 * are in.
 */
#include "base/bytes.h"
#include "pipeline/script/whole_batch.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/stage_chunk.h"

#define PARTITION_BITS 36
#define NUMBER_BITS    (8 + PARTITION_BITS) /* what mill_place keeps */

/* The source and the partition as one number, by which partitions are ordered. After another
 * map_partitions the partition is such a number itself, and only the stage is added. */
static uint64_t number_of(const struct batch_partition *p)
{
    uint64_t source = (uint8_t)p->key[0];
    uint64_t partition = bytes_get_u64(p->key + 1);
    if (partition >> PARTITION_BITS == 0) {
        return source << PARTITION_BITS | partition;
    }
    uint64_t above = ((source << 4) ^ (partition >> NUMBER_BITS)) & 0xfff;
    return above << NUMBER_BITS | (partition & (((uint64_t)1 << NUMBER_BITS) - 1));
}

static int run_partition(struct stage_chunk *c, struct batch_partition *p, struct merge *passed,
                         struct error *e)
{
    struct host *h = c->h;
    uint64_t number = number_of(p);
    host_set_order(h, STAGE_ORDER(c->task->stage, number));
    host_set_partition(h, number, h->epoch.number);
    host_seed(h, (uint64_t)c->task->stage << 32, number);
    int rc = whole_batch_call(h, c->task->stage, e);
    rc = rc == 0 ? stage_chunk_run_rows(c, &h->batch.results, passed, e) : rc;
    /* Skip the records that the function has not read. */
    while (rc == 0 && batch_partition_has_next(p)) {
        batch_partition_skip(p, e);
    }
    return rc;
}

static int run_records(void *context, struct merge *m, struct error *e)
{
    struct stage_chunk *c = context;
    struct batch_partition p;
    /* repartition gives a row for each record. A second merge has their positions. */
    const struct stage_task *t = c->task;
    bool passes_on = c->stage->spread == SPREAD_EVENLY;
    struct merge again = {0};
    int rc = passes_on ? merge_open(&again, t->shuffles, t->worker_count, t->shard, e) : 0;
    if (rc != 0) {
        return rc;
    }
    batch_partition_begin(&p, m, e);
    c->h->batch.part = &p;
    while (rc == 0 && p.rc == 1) {
        rc = run_partition(c, &p, passes_on ? &again : NULL, e);
        batch_partition_begin_next(&p);
    }
    c->h->batch.part = NULL;
    merge_close(&again);
    return rc == 0 ? p.rc : rc;
}

static int run(struct stage_chunk *c, struct error *e)
{
    return shard_read(c->task, NULL, run_records, c, e);
}

const struct stage_ops stage_partitions = {
    .name = "partitions", .run = run, .is_idle = stage_is_always_idle};
