#include "cluster/kafka_committer.h"

#include "base/log.h"
#include "cluster/exchange/kafka_exchange.h"
#include "cluster/owners.h"
#include "pipeline/output/remote.h"
#include "pipeline/stage/changes/ledger_note.h"

/* --- whether an epoch needs a transaction --- */

static void find_change(void *found, enum store_change change, enum store_family family,
                        struct slice key, struct slice value)
{
    (void)key;
    (void)value;
    *(bool *)found = *(bool *)found || assignment_sends(change, family);
}

static bool is_in_transaction(const struct output *o)
{
    return o->ops->send != NULL || o->ops == &output_forwarded;
}

static bool has_rows_to_send(const struct commit *c, uint32_t output)
{
    OWNED_ROWS_READER rows = {0};
    commit_open_rows(c, output, &rows);
    return rows.row_count > 0 && is_in_transaction(c->job->outputs[output]);
}

static bool needs_transaction(const struct commit *c, const struct store_batch *batch)
{
    bool is_needed = c->record.redo_fragments > 0;
    for (uint32_t i = 0; i < c->job->output_count && !is_needed; i++) {
        is_needed = has_rows_to_send(c, i);
    }
    if (!is_needed) {
        store_batch_each(batch, find_change, &is_needed);
    }
    return is_needed;
}

static bool has_local_rows(const struct commit *c)
{
    bool has_rows = false;
    for (uint32_t i = 0; i < c->job->output_count; i++) {
        has_rows = has_rows || c->manifests[i].size > 0;
    }
    return has_rows && !c->is_unstored;
}

/* --- sending --- */

static int send_rows(const struct kafka_committer *x, struct commit *c)
{
    struct kafka_producer *producer = x->assignment->producer;
    int rc = 0;
    for (uint32_t i = 0; i < c->job->output_count && rc == 0; i++) {
        struct output *o = c->job->outputs[i];
        if (is_in_transaction(o)) {
            OWNED_ROWS_READER rows = {0};
            commit_open_rows(c, i, &rows);
            rc = o->ops->send != NULL
                     ? o->ops->send(o, c->record.number, &rows, producer, &c->error)
                     : forwarders_send(x->forwarders, i, &rows, producer, &c->error);
        }
    }
    return rc;
}

static int note_edit(struct commit *c, uint32_t stage, uint32_t shards, struct store_batch *batch)
{
    uint16_t number = identity_find(&c->job->identities, IDENTITY_STATE, stage)->number;
    FOR_EACH_SHARD (shard, shards) {
        int rc = producer_note_add_edit(c->job->data->store, batch, number, shard, &c->error);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

/* The ledgers of a revived state have missed the changes under the withdrawn script. So have their
 * producers give all rows again, as after an edit. */
static int refresh_revived(const struct assignment *a, struct commit *c, struct store_batch *batch)
{
    const struct graph *g = c->job->graph;
    int rc = 0;
    for (uint32_t i = 1; i < a->logs->count; i++) {
        const struct changelog *log = &a->logs->items[i];
        uint32_t shards = log->back & a->logs->outdated & a->shards;
        for (uint32_t k = 0; k < g->ledger_count && shards != 0 && rc == 0; k++) {
            const struct graph_ledger *l = &g->ledgers[k];
            rc = l->reader == log->stage ? note_edit(c, l->producer, shards, batch) : 0;
        }
    }
    return rc;
}

static int send_changes(struct assignment *a, struct commit *c, struct store_batch *batch)
{
    int rc = refresh_revived(a, c, batch);
    rc = rc == 0 ? assignment_send(a, batch, &c->error) : rc;
    for (uint32_t fragment = 0; fragment < c->record.redo_fragments && rc == 0; fragment++) {
        OWNED_BATCH *changes = store_batch_create();
        rc = delta_read_fragment(c->job->data->store, c->record.number, fragment, changes,
                                 &c->error);
        rc = rc == 0 ? assignment_send(a, changes, &c->error) : rc;
    }
    return rc == 0 ? assignment_send_notes(a, &c->record, batch, &c->error) : rc;
}

/* The offsets come last: when the brokers accept our generation, they have all messages. So the
 * ends that a successor finds lie after them. */
static int send_all(const struct kafka_committer *x, struct commit *c, struct store_batch *batch)
{
    struct assignment *a = x->assignment;
    OWNED_PARTITIONS *offsets = owners_list(x->share, a->logs->items, a->shards);
    int rc = assignment_begin(a, c->record.seed ^ (uint64_t)c->record.clock_ms, &c->error);
    rc = rc == 0 ? send_rows(x, c) : rc;
    rc = rc == 0 && c->exchange != NULL
             ? kafka_exchange_send(c->exchange, a->producer, offsets, &c->error)
             : rc;
    rc = rc == 0 ? send_changes(a, c, batch) : rc;
    owners_stamp(x->share, a->logs, offsets);
    return rc == 0 ? kafka_producer_add_offsets(a->producer, offsets, a->generation, &c->error)
                   : rc;
}

/* --- the local store --- */

static void copy_local(void *into, enum store_change change, enum store_family family,
                       struct slice key, struct slice value)
{
    if (assignment_sends(change, family)) {
        return;
    }
    if (change == STORE_PUT) {
        store_batch_put(into, family, key, value);
    } else if (change == STORE_REMOVE) {
        store_batch_remove(into, family, key);
    } else {
        store_batch_remove_range(into, family, key, value);
    }
}

/* Store the epoch with its local rows, but without its changes of state. */
static enum commit_result keep_local_rows(struct commit *c, const struct store_batch *batch)
{
    OWNED_BATCH *local = store_batch_create();
    struct epoch_record record = c->record;
    record.redo_fragments = 0;
    store_batch_each(batch, copy_local, local);
    return commit_record(c->job->data, &record, local, COMMIT_PROVISIONAL, &c->error);
}

/* --- the commit --- */

/* End the assignment.
 * @param result  COMMIT_DONE: the store has the epoch, but only its local rows
 */
static enum commit_result give_up(const struct kafka_committer *x, struct commit *c,
                                  enum commit_result result)
{
    x->assignment->is_broken = true;
    error_prefix(&c->error, "%s: ", x->share->label);
    if (c->error.code != MILL_EDOWN) {
        return result == COMMIT_DONE ? COMMIT_UNKNOWN : result;
    }
    log_warn("%s; continuing from what the brokers have committed", c->error.message);
    return result;
}

static enum commit_result transact(const struct kafka_committer *x, struct commit *c,
                                   struct store_batch *batch)
{
    int rc = x->forwarders != NULL ? forwarders_prepare(x->forwarders, batch, &c->error) : 0;
    if (rc != 0 || send_all(x, c, batch) != 0) {
        return give_up(x, c, COMMIT_NOT_DONE);
    }
    if (has_local_rows(c) && keep_local_rows(c, batch) != COMMIT_DONE) {
        return give_up(x, c, COMMIT_UNKNOWN);
    }
    if (kafka_producer_end(x->assignment->producer, &c->error) != KAFKA_DONE) {
        return give_up(x, c, has_local_rows(c) ? COMMIT_DONE : COMMIT_UNKNOWN);
    }
    memset(x->share->new_shards, 0, sizeof x->share->new_shards);
    changelogs_save(x->assignment->logs, x->assignment->shards, batch);
    return commit_locally.write(c, batch) == COMMIT_DONE ? COMMIT_DONE
                                                         : give_up(x, c, COMMIT_UNKNOWN);
}

static enum commit_result write_epoch(struct commit *c, struct store_batch *batch)
{
    const struct kafka_committer *x = (const struct kafka_committer *)c->job->options.committer;
    return needs_transaction(c, batch) ? transact(x, c, batch) : commit_locally.write(c, batch);
}

/* The store does not have an epoch whose transaction is in doubt. If the brokers have committed the
 * epoch, the next assignment reads it like an epoch of another instance. */
static int ask(struct commit *c, uint64_t epoch, struct error *e)
{
    (void)epoch;
    if (c->error.code != MILL_EDOWN) {
        return error_set(e, MILL_EIO,
                         "a write to the data directory has failed; start this instance again");
    }
    error_clear(&c->error);
    c->result = COMMIT_NOT_DONE;
    return 0;
}

void kafka_committer_init(struct kafka_committer *x, struct share *share)
{
    *x = (struct kafka_committer){{write_epoch, ask}, share, NULL, NULL};
}

const struct forwarders *kafka_committer_forwarders(const struct job *job)
{
    const struct committer *c = job->options.committer;
    return c != NULL && c->write == write_epoch ? ((const struct kafka_committer *)c)->forwarders
                                                : NULL;
}
