#include "pipeline/stage/timed_keys.h"

#include <math.h>

#include "base/failpoint.h"
#include "pipeline/stage/shard.h"

/* With fewer records in an epoch, STATE is fast enough, and `stats` counts its keys exactly. */
#define RECORDS_MIN 512
/* So it is with fewer keys than RECORDS_MIN times this: they stay among the recent changes. */
#define EPOCHS_MIN 400

/* The time from which a key waits for so long that the state is large, if all are like it. */
static double find_far(const struct due_lists *l)
{
    double least = (double)failpoint_limit("TIDEMILL_TEST_SLICE_RECORDS", RECORDS_MIN);
    double records = fmax((double)shard_count_records(l->task), 1);
    return records < least ? (double)INFINITY
                           : (double)l->due_ms + l->pace_ms * EPOCHS_MIN * least / records;
}

int timed_keys_begin(struct timed_keys *k, struct stage_chunk *c,
                     const struct timed_keys_options *o, struct error *e)
{
    const struct stage_task *t = c->task;
    bool migrates = t->migration.max > 0;
    struct expiring_time time = {migrates ? UINT64_MAX : o->due_ms, 0};
    k->c = c;
    k->is_begun = true;
    due_lists_init(&k->lists, t, c->h->epoch.number, o->passed_ms, c->h->graph->options.batch_ms);
    k->far_ms = find_far(&k->lists);
    int rc = shard_expiring_begin(&k->expiring, c, o->lookup, time, e);
    if (rc == 0 && migrates) {
        rc = shard_expiring_mark(t, (uint64_t[]){0, UINT64_MAX}, o->marks, e);
    }
    return rc == 0 && o->due_ms > 0 ? shard_mark_due(t, o->due_ms, o->marks, o->what, e) : rc;
}

void timed_keys_deinit(struct timed_keys *k)
{
    shard_expiring_deinit(&k->expiring);
    due_lists_deinit(&k->lists);
}

bool timed_keys_wants(const struct timed_keys *k, bool is_stored, uint64_t slice_ms,
                      uint64_t wake_ms)
{
    bool is_new_and_far = !is_stored && (double)wake_ms >= k->far_ms;
    return k->is_begun && (is_new_and_far || timed_keys_is_leaving(k, slice_ms));
}

bool timed_keys_offer(struct timed_keys *k, const struct timed_key *v)
{
    uint64_t time_ms = due_lists_time(&k->lists, (double)v->wake_ms, true);
    struct expiring_entry entry = {v->key, buffer_slice(v->value), time_ms};
    if (time_ms > v->wake_ms || !expiring_takes(&k->expiring.entries, &entry, EXPIRING_NONE)) {
        return false;
    }
    bytes_put_u64(v->value->data + v->indexed_at, time_ms);
    expiring_put(&k->expiring.entries, &entry, EXPIRING_NONE, shard_changes(k->c->task));
    due_lists_add(&k->lists, v->key, time_ms);
    return true;
}

void timed_keys_put(struct timed_keys *k, struct slice key, struct slice value, uint64_t slice_ms)
{
    struct store_batch *changes = shard_changes(k->c->task);
    expiring_remove(&k->expiring.entries, key, slice_ms, changes);
    store_batch_put(changes, STORE_STATE, stage_chunk_state_key(k->c, key), value);
}

void timed_keys_remove(struct timed_keys *k, struct slice key, uint64_t slice_ms)
{
    struct store_batch *changes = shard_changes(k->c->task);
    if (slice_ms == EXPIRING_NONE) {
        store_batch_remove(changes, STORE_STATE, stage_chunk_state_key(k->c, key));
    } else {
        expiring_remove(&k->expiring.entries, key, slice_ms, changes);
    }
}

int timed_keys_end(struct timed_keys *k, struct error *e)
{
    size_t before = store_batch_bytes(shard_changes(k->c->task));
    due_lists_write(&k->lists);
    int rc = shard_check_changes(k->c->task, before, e);
    return rc == 0 ? shard_expiring_end(&k->expiring, k->c, e) : rc;
}
