#include "job/epoch/skips.h"

#include "base/check.h"
#include "base/memory.h"
#include "pipeline/state/meta.h"

#define SKIP_BYTES_MAX ((size_t)(LIMIT_KEY_BYTES_MAX + 256))

static struct store_key skip_key(uint32_t n)
{
    struct store_key key = meta_key(META_SKIP);
    bytes_put_u32(key.bytes + key.size, n);
    key.size += sizeof n;
    return key;
}

static int encode(uint64_t script_hash, uint64_t epoch, const struct host_skip *s, struct buffer *b)
{
    int rc = bytes_add_u64(b, script_hash);
    const uint64_t numbers[] = {epoch,         s->operator_id, s->has_key,   s->source,
                                s->partition,  s->offset,      s->ordinal,   s->element[0],
                                s->element[1], s->element[2],  s->element[3]};
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers && rc == 0; i++) {
        rc = bytes_add_u64(b, numbers[i]);
    }
    return rc == 0 ? bytes_add_string(b, s->key, s->key_size) : rc;
}

static void add(struct skip_list *l, const struct host_skip *skip)
{
    l->items = memory_grow(l->items, (l->count + 1) * sizeof *l->items);
    struct host_skip *s = &l->items[l->count++];
    *s = *skip;
    s->key = skip->key == NULL ? NULL : memory_copy(skip->key, skip->key_size);
}

static void clear(struct skip_list *l)
{
    for (uint32_t i = 0; i < l->count; i++) {
        memory_free(l->items[i].key);
    }
    memory_free(l->items);
    *l = (struct skip_list){NULL, 0};
}

void skips_add(struct skips *s, const struct host_skip *skip)
{
    add(&s->next, skip);
}

void skips_take_next(struct skips *s)
{
    for (uint32_t i = 0; i < s->next.count; i++) {
        add(&s->now, &s->next.items[i]);
    }
    clear(&s->next);
    s->saved = 0;
}

void skips_clear(struct skips *s)
{
    clear(&s->now);
    clear(&s->next);
    s->saved = 0;
}

/* --- the store --- */

int skips_save(struct skips *s, const struct job *job, uint64_t epoch, struct error *e)
{
    OWNED_BATCH *batch = store_batch_create();
    OWNED_BUFFER value = {.max = SKIP_BYTES_MAX};
    for (uint32_t i = s->saved; i < s->next.count; i++) {
        buffer_clear(&value);
        int encoded = encode(job->script_hash, epoch, &s->next.items[i], &value);
        check(encoded == 0);
        meta_put(batch, skip_key(s->now.count + i), buffer_slice(&value));
    }
    int rc = store_batch_bytes(batch) > 0 ? store_write(job->data->store, batch, true, e) : 0;
    s->saved = rc == 0 ? s->next.count : s->saved;
    return rc;
}

/* @return whether the skip belongs to this script and this epoch */
static bool decode(uint64_t script_hash, uint64_t epoch, struct slice bytes, struct host_skip *s)
{
    struct reader in = reader_of(bytes);
    bool same_script = reader_u64(&in) == script_hash;
    bool same_epoch = reader_u64(&in) == epoch;
    *s = (struct host_skip){.operator_id = (uint32_t)reader_u64(&in)};
    s->has_key = reader_u64(&in) != 0;
    s->source = (uint32_t)reader_u64(&in);
    s->partition = reader_u64(&in);
    s->offset = reader_u64(&in);
    s->ordinal = (uint32_t)reader_u64(&in);
    for (int d = 0; d < 4; d++) {
        s->element[d] = (uint32_t)reader_u64(&in);
    }
    struct slice key = reader_string(&in);
    if (in.failed || !same_script || !same_epoch) {
        return false;
    }
    s->key_size = (uint32_t)key.size;
    s->key = s->has_key ? memory_copy(key.data, key.size) : NULL;
    return true;
}

int skips_load(struct skips *s, const struct job *job, struct error *e)
{
    int rc = 0;
    FOR_EACH_META (m, job->data->store, META_SKIP, &rc, e) {
        struct host_skip skip;
        if (decode(job->script_hash, job->data->last.number + 1, m.value, &skip)) {
            if (skip.operator_id <= job->graph->operator_count) {
                add(&s->now, &skip);
            }
            memory_free(skip.key);
        }
    }
    return rc;
}

void skips_commit_into(const struct skips *s, struct store_batch *batch)
{
    if (s->now.count > 0) {
        struct store_key from = skip_key(0);
        struct store_key to = skip_key(UINT32_MAX);
        store_batch_remove_range(batch, STORE_META, store_key_slice(&from), store_key_slice(&to));
    }
}

/* --- the past --- */

void skips_record(const struct skips *s, struct past_batch *b)
{
    for (uint32_t i = 0; i < s->now.count; i++) {
        OWNED_BUFFER value = {.max = SKIP_BYTES_MAX};
        int encoded = encode(0, 0, &s->now.items[i], &value);
        check(encoded == 0);
        past_add(b, PAST_SKIPS, i, buffer_slice(&value));
    }
}

void skips_take_recorded(struct skips *s, const struct past_batch *b)
{
    struct past_section section;
    struct host_skip skip;
    skips_clear(s);
    for (size_t at = 0; past_next_section(b, &at, &section);) {
        if (section.kind == PAST_SKIPS && decode(0, 0, section.bytes, &skip)) {
            add(&s->now, &skip);
            memory_free(skip.key);
        }
    }
}
