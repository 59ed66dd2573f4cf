#include "pipeline/stage/shard.h"

#include "base/memory.h"

static int read_merged(const struct stage_task *t, struct mill_shuffle *const *shuffles,
                       uint32_t count, shard_read_fn fn, void *context, struct error *e)
{
    struct merge m;
    int rc = merge_open(&m, shuffles, count, t->shard, e);
    rc = rc == 0 ? fn(context, &m, e) : rc;
    merge_close(&m);
    return rc;
}

int shard_read(const struct stage_task *t, struct mill_shuffle *own, shard_read_fn fn,
               void *context, struct error *e)
{
    uint32_t count = t->worker_count;
    OWNED struct mill_shuffle **all = memory_alloc((count + 1) * sizeof(struct mill_shuffle *));
    for (uint32_t i = 0; i < count; i++) {
        all[i] = t->shuffles[i];
    }
    if (own != NULL) {
        all[count++] = own;
    }
    return read_merged(t, all, count, fn, context, e);
}

int shard_read_own(const struct stage_task *t, struct mill_shuffle *own, shard_read_fn fn,
                   void *context, struct error *e)
{
    return read_merged(t, &own, 1, fn, context, e);
}

int shard_key_each(struct shard_key *key,
                   int (*fn)(void *context, const struct shuffle_entry *record, struct error *e),
                   void *context, struct error *e)
{
    int rc = 0;
    while (rc == 0 && key->next != NULL &&
           slice_equal(key->key, (struct slice){key->next->key, key->next->key_size})) {
        rc = fn == NULL || shard_is_mark(key->next) ? 0 : fn(context, key->next, e);
        rc = rc == 0 ? shard_step(key->merge, &key->next, e) : rc;
    }
    return rc;
}

struct key_reading {
    int (*fn)(void *context, struct shard_key *key, struct error *e);
    void *context;
};

static int read_each_key(void *context, struct merge *m, struct error *e)
{
    const struct key_reading *r = context;
    OWNED_BUFFER key = {.max = SIZE_MAX / 2};
    struct shard_key k = {.merge = m};
    int rc = shard_step(m, &k.next, e);
    while (rc == 0 && k.next != NULL) {
        buffer_clear(&key);
        (void)!buffer_append(&key, k.next->key, k.next->key_size);
        k.key = buffer_slice(&key);
        rc = r->fn(r->context, &k, e);
        rc = rc == 0 ? shard_key_each(&k, NULL, NULL, e) : rc;
    }
    return rc;
}

int shard_read_keys(const struct stage_task *t, struct mill_shuffle *own,
                    int (*fn)(void *context, struct shard_key *key, struct error *e), void *context,
                    struct error *e)
{
    return shard_read(t, own, read_each_key, &(struct key_reading){fn, context}, e);
}

uint64_t shard_count_records(const struct stage_task *t)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < t->worker_count; i++) {
        count += t->shuffles[i]->count + (t->shuffles[i]->run_count > 0 ? UINT16_MAX : 0);
    }
    return count;
}

int shard_mark(struct mill_shuffle *own, struct slice key, struct error *e)
{
    static const struct mill_cell mark = {.kind = MILL_NUMBER};
    int rc = shuffle_add(own, key, &mark, 0);
    if (rc != 0) {
        *e = own->error;
    }
    return rc;
}

int shard_damaged_window(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "a window in the data directory is damaged");
}
