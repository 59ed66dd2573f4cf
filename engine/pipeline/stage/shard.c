#include "pipeline/stage/shard.h"

#include <string.h>

#include "base/hash.h"
#include "base/memory.h"
#include "pipeline/state/keys.h"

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
        shuffle_seal(own);
        all[count++] = own;
    }
    return read_merged(t, all, count, fn, context, e);
}

int shard_read_own(const struct stage_task *t, struct mill_shuffle *own, shard_read_fn fn,
                   void *context, struct error *e)
{
    shuffle_seal(own);
    return read_merged(t, &own, 1, fn, context, e);
}

uint64_t shard_count_records(const struct stage_task *t)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < t->worker_count; i++) {
        count += t->shuffles[i]->count + (t->shuffles[i]->run_count > 0 ? UINT16_MAX : 0);
    }
    return count;
}

struct store_batch *shard_changes(const struct stage_task *t)
{
    return delta_batch(t->delta, t->stage, t->shard);
}

int shard_check_changes(const struct stage_task *t, size_t before, struct error *e)
{
    return delta_check(t->delta, t->stage, t->shard, before, e);
}

int shard_check_after(const struct stage_task *t, size_t *checked, size_t more, struct error *e)
{
    if (store_batch_bytes(shard_changes(t)) < *checked + more) {
        return 0;
    }
    int rc = shard_check_changes(t, *checked, e);
    *checked = store_batch_bytes(shard_changes(t));
    return rc;
}

struct store_iterator *shard_iterate_all(const struct stage_task *t, struct slice prefix)
{
    OWNED char *to = memory_alloc(prefix.size);
    size_t size = prefix.size;
    memcpy(to, prefix.data, size);
    while ((uint8_t)to[size - 1] == UINT8_MAX) { /* stops at the byte of a group or shard */
        size--;
    }
    to[size - 1] = (char)((uint8_t)to[size - 1] + 1);
    return store_iterate(t->store, STORE_STATE, prefix, (struct slice){to, size});
}

int shard_remove_all(const struct stage_task *t, struct slice prefix, struct error *e)
{
    OWNED_ITERATOR *i = shard_iterate_all(t, prefix);
    struct slice key;
    struct slice value;
    int rc = 0;
    while ((rc = store_next(i, &key, &value, e)) == 1) {
        store_batch_remove(shard_changes(t), STORE_STATE, key);
    }
    return rc;
}

static struct store_iterator *iterate_due(const struct stage_task *t, uint32_t shard,
                                          uint64_t from_ms, uint64_t end_ms)
{
    uint16_t first_group = first_group_of_shard(shard);
    char from[DEADLINE_KEY_HEADER_BYTES];
    char to[DEADLINE_KEY_HEADER_BYTES];
    store_deadline_header(from, t->operator_number, first_group, from_ms);
    store_deadline_header(to, t->operator_number, first_group, end_ms);
    return store_iterate(t->store, STORE_STATE, (struct slice){from, DEADLINE_TIME_END},
                         (struct slice){to, DEADLINE_TIME_END});
}

int shard_each_between(const struct stage_task *t, uint64_t from_ms, uint64_t end_ms,
                       shard_due_fn fn, void *context, struct error *e)
{
    OWNED_ITERATOR *i = iterate_due(t, t->shard, from_ms, end_ms);
    struct slice key;
    struct slice value;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &key, &value, e)) == 1) {
        rc = fn(context, key, value, e);
    }
    return rc;
}

int shard_each_due(const struct stage_task *t, uint64_t end_ms, shard_due_fn fn, void *context,
                   struct error *e)
{
    return shard_each_between(t, 0, end_ms, fn, context, e);
}

bool shard_has_due(const struct stage_task *t, uint64_t end_ms)
{
    FOR_EACH_SHARD (shard, ~t->ignored_shards) {
        OWNED_ITERATOR *i = iterate_due(t, shard, 0, end_ms);
        struct slice key;
        struct slice value;
        if (store_next(i, &key, &value, NULL) != 0) {
            return true; /* the stage meets an error again, and reports it */
        }
    }
    return false;
}

int shard_mark(struct mill_shuffle *own, struct slice entry, size_t head_size, const char *what,
               struct error *e)
{
    static const struct mill_cell mark = {.kind = MILL_NUMBER};
    if (entry.size <= head_size) {
        return error_set(e, MILL_ECORRUPT, "%s is damaged", what);
    }
    struct slice key = {entry.data + head_size, entry.size - head_size};
    int rc = shuffle_add(own, key, &mark, 0);
    if (rc != 0) {
        *e = own->error;
    }
    return rc;
}

struct marking {
    const struct stage_task *task;
    struct mill_shuffle *own;
    const char *what;
    size_t checked;
};

static int mark_list(const struct marking *m, struct slice keys, struct error *e)
{
    struct reader in;
    reader_init(&in, keys.data, keys.size);
    int rc = 0;
    while (rc == 0 && reader_left(&in) > 0) {
        rc = shard_mark(m->own, reader_string(&in), 0, m->what, e);
    }
    return rc;
}

static int mark_due(void *context, struct slice entry, struct slice value, struct error *e)
{
    struct marking *m = context;
    bool is_list = entry.size == STORE_LIST_KEY_BYTES &&
                   bytes_get_u16(entry.data + DEADLINE_TIME_END) == STORE_LIST_GROUP;
    int rc = is_list ? mark_list(m, value, e)
                     : shard_mark(m->own, entry, DEADLINE_KEY_HEADER_BYTES, m->what, e);
    if (rc == 0) {
        store_batch_remove(shard_changes(m->task), STORE_STATE, entry);
    }
    return rc == 0 ? shard_check_after(m->task, &m->checked, MIB, e) : rc;
}

int shard_mark_due(const struct stage_task *t, uint64_t end_ms, struct mill_shuffle *own,
                   const char *what, struct error *e)
{
    struct marking m = {t, own, what, store_batch_bytes(shard_changes(t))};
    int rc = shard_each_due(t, end_ms, mark_due, &m, e);
    return rc == 0 ? shard_check_after(t, &m.checked, 0, e) : rc;
}

int shard_damaged_window(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "a window in the data directory is damaged");
}
