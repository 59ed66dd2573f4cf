#include "pipeline/output/batch_ids.h"

#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "pipeline/state/meta.h"

#define RUN_BYTES ((size_t)16)

static void add_run(struct batch_ids *ids, uint64_t first_epoch, uint64_t key)
{
    if (ids->count == BATCH_IDS_RUNS_MAX) {
        memmove(ids->runs, ids->runs + 1, --ids->count * sizeof *ids->runs);
    }
    ids->runs[ids->count++] = (struct batch_ids_run){first_epoch, key};
}

int batch_ids_open(struct batch_ids *ids, struct store *store, uint64_t epoch, uint64_t key,
                   struct error *e)
{
    OWNED_BUFFER value = {.max = BATCH_IDS_RUNS_MAX * RUN_BYTES};
    int rc = meta_find(store, meta_key(META_IDS), &value, e);
    if (rc == MILL_ELIMIT || (rc == 1 && (value.size == 0 || value.size % RUN_BYTES != 0))) {
        return error_set(e, MILL_ECORRUPT, "the ids of the data directory's batches are damaged");
    }
    ids->count = 0;
    if (rc == 0 && epoch > 0) {
        add_run(ids, 1, 0);
    }
    for (size_t at = 0; rc == 1 && at < value.size; at += RUN_BYTES) {
        add_run(ids, bytes_get_u64(value.data + at), bytes_get_u64(value.data + at + 8));
    }
    add_run(ids, epoch + 1, key == 0 ? 1 : key);
    return rc < 0 ? rc : 0;
}

void batch_ids_commit_into(const struct batch_ids *ids, uint64_t last, struct store_batch *batch)
{
    if (ids == NULL || batch_ids_current(ids).first_epoch <= last) {
        return;
    }
    OWNED_BUFFER value = {.max = BATCH_IDS_RUNS_MAX * RUN_BYTES};
    for (uint32_t i = 0; i < ids->count; i++) {
        int rc = bytes_add_u64(&value, ids->runs[i].first_epoch);
        rc = rc == 0 ? bytes_add_u64(&value, ids->runs[i].key) : rc;
        check(rc == 0);
    }
    meta_put(batch, meta_key(META_IDS), buffer_slice(&value));
}

uint64_t batch_ids_of(const struct batch_ids *ids, uint64_t epoch)
{
    if (ids == NULL || epoch == 0) {
        return 0;
    }
    uint32_t i = ids->count - 1;
    while (i > 0 && ids->runs[i].first_epoch > epoch) {
        i--;
    }
    char number[8];
    bytes_put_u64(number, epoch);
    uint64_t key = ids->runs[i].key;
    return key == 0 ? 0 : hash_bytes_seeded(number, sizeof number, key) | 1;
}

bool batch_ids_have(const struct batch_ids *ids, uint64_t epoch, uint64_t id)
{
    return (ids != NULL && epoch < ids->runs[0].first_epoch) || id == batch_ids_of(ids, epoch);
}

bool batch_ids_have_run(const struct batch_ids *ids, struct batch_ids_run run)
{
    for (uint32_t i = 0; i < ids->count; i++) {
        if (ids->runs[i].key == run.key) {
            return true;
        }
    }
    return run.first_epoch < ids->runs[0].first_epoch;
}
