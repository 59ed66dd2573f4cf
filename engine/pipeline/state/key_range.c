#include "pipeline/state/key_range.h"

#include "base/hash.h"
#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/state/expiring/expiring_walk.h"
#include "pipeline/state/keys.h"

static bool is_before(struct slice a, struct slice b)
{
    return slice_compare(a, b) < 0;
}

static bool is_wanted(const struct key_range *r, struct slice key)
{
    if (r->count == r->limit) {
        return is_before(key, buffer_slice(&r->keys[r->count - 1]));
    }
    return r->to.size == 0 || is_before(key, r->to);
}

static void insert(struct key_range *r, struct slice key)
{
    uint32_t at = r->count;
    while (at > 0 && is_before(key, buffer_slice(&r->keys[at - 1]))) {
        at--;
    }
    if (at > 0 && slice_equal(key, buffer_slice(&r->keys[at - 1]))) {
        return;
    }
    if (r->count == r->limit) {
        buffer_deinit(&r->keys[--r->count]);
    }
    memmove(&r->keys[at + 1], &r->keys[at], (r->count++ - at) * sizeof *r->keys);
    buffer_init(&r->keys[at], key.size);
    (void)!buffer_append(&r->keys[at], key.data, key.size);
}

static struct store_iterator *seek(const struct key_range *r, struct store *store, uint16_t group)
{
    char header[STATE_KEY_HEADER_BYTES];
    OWNED_BUFFER first = {.max = sizeof header + r->from.size};
    store_state_header(header, r->operator_number, group);
    (void)!buffer_append(&first, header, sizeof header);
    (void)!buffer_append(&first, r->from.data, r->from.size);
    store_state_header(header, r->operator_number, KEY_GROUP_COUNT);
    return store_iterate(store, STORE_STATE, buffer_slice(&first),
                         (struct slice){header, sizeof header});
}

/* @return the next group that may have keys, or an error code */
static int read_group(struct key_range *r, struct store *store, uint16_t group, struct error *e)
{
    OWNED_ITERATOR *i = seek(r, store, group);
    struct slice stored;
    struct slice value;
    int rc = 0;
    while ((rc = store_next(i, &stored, &value, e)) == 1) {
        uint16_t its_group = bytes_get_u16(stored.data + sizeof r->operator_number);
        struct slice key = {stored.data + STATE_KEY_HEADER_BYTES,
                            stored.size - STATE_KEY_HEADER_BYTES};
        if (its_group != group) {
            return its_group;
        }
        if (!is_wanted(r, key)) {
            return group + 1;
        }
        insert(r, key);
    }
    return rc < 0 ? rc : KEY_GROUP_COUNT;
}

static int offer_entry(void *context, const struct expiring_entry *entry, struct error *e)
{
    (void)e;
    key_range_offer(context, entry->key);
    return 0;
}

int key_range_find(struct key_range *r, struct store *store, struct error *e)
{
    r->keys = memory_zero(r->limit, sizeof *r->keys);
    r->count = 0;
    int rc = 0;
    for (uint32_t shard = 0; shard < SHARD_COUNT && rc == 0; shard++) {
        struct expiring_place place = {store, r->operator_number, shard};
        if ((r->skipped_shards >> shard & 1) == 0) {
            rc = expiring_each_written(&place, (uint64_t[]){0, UINT64_MAX}, offer_entry, r, e);
        }
    }
    int next = rc;
    while (next >= 0 && next < KEY_GROUP_COUNT) {
        bool is_skipped = (r->skipped_shards >> shard_of_group((uint32_t)next) & 1) != 0;
        next = is_skipped ? next + 1 : read_group(r, store, (uint16_t)next, e);
    }
    return next < 0 ? next : 0;
}

void key_range_offer(struct key_range *r, struct slice key)
{
    if (r->keys == NULL) {
        r->keys = memory_zero(r->limit, sizeof *r->keys);
    }
    if ((r->from.size == 0 || !is_before(key, r->from)) && is_wanted(r, key)) {
        insert(r, key);
    }
}

void key_range_deinit(struct key_range *r)
{
    for (uint32_t i = 0; i < r->count; i++) {
        buffer_deinit(&r->keys[i]);
    }
    memory_free(r->keys);
}
