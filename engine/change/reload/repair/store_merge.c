#include "change/reload/repair/store_merge.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/flow/identity.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/state/meta.h"

#define BLOCK_BYTES     (4 * MIB)
#define VALUE_BYTES_MAX ((size_t)1 << 30)

static const struct slice no_bound = {"", 0};

static enum meta_origin origin_of(struct slice key)
{
    return meta_declarations[meta_kind_of(key)].repair;
}

static int too_large(struct error *e)
{
    return error_set(e, MILL_ELIMIT, "an entry of the data directory is too large");
}

/* --- the file: blocks of u32 size, then entries of family u8, key, value --- */

static int write_block(struct spill *half, struct buffer *block, struct error *e)
{
    char size[sizeof(uint32_t)];
    bytes_put_u32(size, (uint32_t)block->size);
    int rc = spill_write(half, size, sizeof size, e);
    rc = rc == 0 ? spill_write(half, block->data, block->size, e) : rc;
    buffer_clear(block);
    return rc;
}

static int save_family(struct store *job, enum store_family f, struct spill *half, struct error *e)
{
    OWNED_BUFFER block = {.max = VALUE_BYTES_MAX};
    OWNED_ITERATOR *i = store_iterate(job, f, no_bound, no_bound);
    struct slice key;
    struct slice value;
    int rc = 0;
    while (rc >= 0 && (rc = store_next(i, &key, &value, e)) == 1) {
        if (f == STORE_META && origin_of(key) == META_OF_FORK) {
            continue;
        }
        rc = bytes_add_u8(&block, (uint8_t)f);
        rc = rc == 0 ? bytes_add_string(&block, key.data, key.size) : rc;
        rc = rc == 0 ? bytes_add_string(&block, value.data, value.size) : rc;
        rc = rc == 0 ? 0 : too_large(e);
        rc = rc == 0 && block.size >= BLOCK_BYTES ? write_block(half, &block, e) : rc;
    }
    return rc == 0 && block.size > 0 ? write_block(half, &block, e) : rc;
}

int store_merge_save(struct store *job, const char *folder, struct spill *half, struct error *e)
{
    spill_init(half);
    int rc = spill_open(half, folder, e);
    rc = rc == 0 ? save_family(job, STORE_META, half, e) : rc;
    return rc == 0 ? save_family(job, STORE_OUTBOX, half, e) : rc;
}

static int read_block(const struct spill *half, uint64_t *at, struct buffer *block, struct error *e)
{
    char head[sizeof(uint32_t)] = {0};
    int rc = spill_read(half, head, sizeof head, *at, e);
    uint32_t size = bytes_get_u32(head);
    buffer_clear(block);
    rc = rc == 0 && buffer_reserve(block, size) != 0 ? too_large(e) : rc;
    rc = rc == 0 ? spill_read(half, block->data, size, *at + sizeof head, e) : rc;
    block->size = rc == 0 ? size : 0;
    *at += sizeof head + size;
    return rc;
}

/* --- the graph --- */

static bool is_outside(const struct identity *i)
{
    return i->category == IDENTITY_SOURCE || i->category == IDENTITY_OUTPUT;
}

/*
 * Store the job's sources and outputs with the fork's other members. A fork numbers its sources as
 * the job does, so its watermarks name the right sources.
 */
static int put_graph(const struct identity_set *job, const struct identity_set *fork,
                     struct store_batch *batch, struct error *e)
{
    OWNED struct identity *items = memory_zero(job->count + fork->count + 1, sizeof *items);
    struct identity_set both = {.items = items, .next_number = job->next_number};
    both.next_number = fork->next_number > both.next_number ? fork->next_number : both.next_number;
    for (uint32_t i = 0; i < job->count; i++) {
        items[both.count] = job->items[i];
        both.count += is_outside(&job->items[i]);
    }
    for (uint32_t i = 0; i < fork->count; i++) {
        items[both.count] = fork->items[i];
        both.count += !is_outside(&fork->items[i]);
    }
    OWNED_BUFFER value = {.max = VALUE_BYTES_MAX};
    int rc = identity_set_encode(&both, &value);
    meta_put(batch, meta_key(META_GRAPH), buffer_slice(&value));
    return rc == 0 ? 0 : too_large(e);
}

static int merge_graph(struct store *store, struct slice of_job, struct store_batch *batch,
                       struct error *e)
{
    OWNED_IDENTITIES job = {0};
    OWNED_IDENTITIES fork = {0};
    int rc = state_subject_identities(store, &fork, e);
    rc = rc == 0 ? identity_set_decode(of_job, &job, e) : rc;
    return rc == 0 ? put_graph(&job, &fork, batch, e) : rc;
}

/* --- loading --- */

/* Remove the job's half, which the fork has from its checkpoint. The graph stays, to be merged. */
static int clear(struct store *fork, struct store_batch *batch, struct error *e)
{
    OWNED_ITERATOR *i = store_iterate(fork, STORE_META, no_bound, no_bound);
    struct slice key;
    struct slice value;
    int rc = 0;
    while ((rc = store_next(i, &key, &value, e)) == 1) {
        if (origin_of(key) == META_OF_JOB) {
            store_batch_remove(batch, STORE_META, key);
        }
    }
    struct store_key from = store_key_outbox(0, 0);
    struct store_key to = store_key_outbox(UINT64_MAX, 0);
    store_batch_remove_range(batch, STORE_OUTBOX, store_key_slice(&from), store_key_slice(&to));
    return rc;
}

static int load_block(struct store *fork, struct slice block, struct store_batch *batch,
                      struct error *e)
{
    struct reader in = reader_of(block);
    int rc = 0;
    while (rc == 0 && reader_left(&in) > 0 && !in.failed) {
        enum store_family f = (enum store_family)reader_u8(&in);
        struct slice key = reader_string(&in);
        struct slice value = reader_string(&in);
        if (f != STORE_META || origin_of(key) != META_MERGED) {
            store_batch_put(batch, f, key, value);
            continue;
        }
        check(meta_kind_of(key) == META_GRAPH);
        rc = merge_graph(fork, value, batch, e);
    }
    return rc;
}

int store_merge_load(struct store *fork, const struct spill *half, struct error *e)
{
    OWNED_BUFFER block = {.max = VALUE_BYTES_MAX};
    OWNED_BATCH *batch = store_batch_create();
    int rc = clear(fork, batch, e);
    for (uint64_t at = 0; rc == 0 && at < half->size;) {
        rc = read_block(half, &at, &block, e);
        rc = rc == 0 ? load_block(fork, buffer_slice(&block), batch, e) : rc;
        if (rc == 0 && (store_batch_bytes(batch) >= BLOCK_BYTES || at == half->size)) {
            rc = store_write(fork, batch, true, e);
            store_batch_clear(batch);
        }
    }
    return rc;
}
