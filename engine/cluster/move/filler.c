#include "cluster/move/filler.h"

#include "base/clock.h"
#include "base/failpoint.h"
#include "cluster/owners.h"
#include "cluster/shard_keys.h"

#define SEND_BYTES        (256 * KIB)
#define TRANSACTION_BYTES (32 * MIB)
#define TRANSACTION_US    5000000

int filler_open(struct filler *f, const struct mover *m, struct error *e)
{
    *f = (struct filler){m, .assignment = {SHARDS_ALL, .logs = m->logs}};
    struct assignment *a = &f->assignment;
    const struct group g = {&m->share, m->logs->items[0].topic, .admin = m->admin};
    int rc = owners_fence(&g, m->share.instance, assignment_producer_spec(a), &a->producer, e);
    for (uint32_t i = 0; i < a->logs->count && rc == 0; i++) {
        rc = kafka_producer_topic(a->producer, slice_of(a->logs->items[i].topic), &a->topics[i], e);
    }
    return rc;
}

void filler_close(struct filler *f)
{
    kafka_producer_close(f->assignment.producer);
}

/* --- transactions --- */

static int begin(struct filler *f, struct error *e)
{
    if (f->has_begun) {
        return 0;
    }
    f->has_begun = true;
    f->begun_us = clock_elapsed_us();
    f->bytes = 0;
    f->assignment.now_ms = clock_now_ms(&clock_machine);
    return kafka_producer_begin(f->assignment.producer, e);
}

static int send_batch(struct filler *f, const struct store_batch *batch, struct error *e)
{
    int rc = begin(f, e);
    f->bytes += store_batch_bytes(batch);
    return rc == 0 ? assignment_send(&f->assignment, batch, e) : rc;
}

static int commit(struct filler *f, struct error *e)
{
    struct kafka_producer *p = f->assignment.producer;
    f->has_begun = false;
    int rc = kafka_producer_flush(p, e);
    return rc != 0 || kafka_producer_end(p, e) == KAFKA_DONE ? rc : e->code;
}

int filler_commit(struct filler *f, const struct store_batch *notes, struct error *e)
{
    int rc = send_batch(f, notes, e);
    return rc == 0 ? commit(f, e) : rc;
}

/* --- lineages --- */

int filler_found(struct filler *f, uint32_t log, uint32_t shards, struct error *e)
{
    struct assignment *a = &f->assignment;
    OWNED_BUFFER key = {.max = KIB};
    int rc = begin(f, e);
    FOR_EACH_SHARD (shard, shards) {
        struct replica *r = &a->logs->items[log].replicas[shard];
        uint64_t seed = log == 0 && r->lineage != 0 ? r->lineage : f->mover->seed + log;
        *r = (struct replica){r->operator_number, .shard = shard};
        struct kafka_message first = {a->topics[log], (int32_t)shard, replica_found(r, seed, &key),
                                      .value = {"", 0}};
        rc = rc == 0 ? kafka_producer_send(a->producer, &first, e) : rc;
    }
    return rc;
}

struct copying {
    struct filler *filler;
    uint32_t shards;
    bool is_state;
    uint64_t bytes_max; /* of a transaction */
    struct store_batch *batch;
};

static int send_copied(const struct copying *c, struct error *e)
{
    struct filler *f = c->filler;
    int rc = send_batch(f, c->batch, e);
    rc = rc == 0 ? progress_add(f->mover->progress, store_batch_bytes(c->batch), e) : rc;
    store_batch_clear(c->batch);
    bool is_due = f->bytes >= c->bytes_max || clock_elapsed_us() - f->begun_us >= TRANSACTION_US;
    return rc == 0 && c->is_state && is_due ? commit(f, e) : rc;
}

/* @param number  the operator's number, with which the keys begin */
static int copy_keys(const struct copying *c, enum store_family family, uint32_t number,
                     struct error *e)
{
    char from[sizeof(uint16_t)];
    char to[sizeof(uint16_t)];
    bytes_put_u16(from, (uint16_t)number);
    bytes_put_u16(to, (uint16_t)(number + 1));
    OWNED_ITERATOR *i =
        store_iterate(c->filler->mover->job.data->store, family, (struct slice){from, sizeof from},
                      (struct slice){to, number < UINT16_MAX ? sizeof to : 0});
    struct slice key;
    struct slice value;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &key, &value, e)) == 1) {
        if (shards_have(c->shards, shard_keys_shard(family, key))) {
            store_batch_put(c->batch, family, key, value);
            c->filler->keys += c->is_state;
        }
        size_t bytes = store_batch_bytes(c->batch);
        rc = bytes >= SEND_BYTES || bytes >= c->bytes_max ? send_copied(c, e) : 0;
    }
    return rc;
}

int filler_copy(struct filler *f, uint32_t log, uint32_t shards, struct error *e)
{
    uint32_t number = f->assignment.logs->items[log].replicas[0].operator_number;
    OWNED_BATCH *batch = store_batch_create();
    const struct copying c = {
        f, shards, log > 0, failpoint_limit("TIDEMILL_TEST_FILL_BYTES", TRANSACTION_BYTES), batch};
    int rc = filler_found(f, log, shards, e);
    rc = rc == 0 ? copy_keys(&c, STORE_STATE, number, e) : rc;
    rc = rc == 0 ? copy_keys(&c, STORE_STATE, number | STORE_DEADLINE_OPERATOR, e) : rc;
    rc = rc == 0 ? copy_keys(&c, STORE_PARTS, number, e) : rc;
    rc = rc == 0 ? send_copied(&c, e) : rc;
    return rc == 0 ? kafka_producer_flush(f->assignment.producer, e) : rc;
}
