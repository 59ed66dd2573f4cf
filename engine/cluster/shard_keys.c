#include "cluster/shard_keys.h"

#include "base/hash.h"
#include "base/limits.h"

#define WRITE_BYTES ((size_t)4 << 20)

uint16_t shard_keys_operator(struct slice key)
{
    return (uint16_t)(bytes_get_u16(key.data) & ~STORE_DEADLINE_OPERATOR);
}

uint32_t shard_keys_shard(enum store_family family, struct slice key)
{
    if (family == STORE_PARTS) {
        return shard_of_group(bytes_get_u16(key.data + PART_KEY_HEADER_BYTES - sizeof(uint16_t)));
    }
    uint16_t second = bytes_get_u16(key.data + sizeof(uint16_t));
    bool is_group =
        bytes_get_u16(key.data) < STORE_DEADLINE_OPERATOR && second < STORE_MIGRATION_GROUP;
    return is_group ? shard_of_group(second) : second % SHARD_COUNT;
}

/* --- removing --- */

struct removal {
    struct store *store;
    uint32_t shard;
    struct store_batch *batch;
};

static int write_batch(const struct removal *r, struct error *e)
{
    int rc = store_write(r->store, r->batch, false, e);
    store_batch_clear(r->batch);
    return rc;
}

/* Remove the shard's keys that begin with numbers[0] and then a number from numbers[1] to before
 * numbers[2]. The keys are removed one by one: see store_batch_remove_range. */
static int remove_keys(const struct removal *r, enum store_family family, const uint32_t numbers[3],
                       struct error *e)
{
    char from[STATE_KEY_HEADER_BYTES];
    char to[STATE_KEY_HEADER_BYTES];
    store_state_header(from, (uint16_t)numbers[0], (uint16_t)numbers[1]);
    store_state_header(to, (uint16_t)numbers[0], (uint16_t)numbers[2]);
    OWNED_ITERATOR *i = store_iterate(r->store, family, (struct slice){from, sizeof from},
                                      (struct slice){to, sizeof to});
    struct slice key;
    struct slice value;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &key, &value, e)) == 1) {
        if (shard_keys_shard(family, key) == r->shard) {
            store_batch_remove(r->batch, family, key);
        }
        rc = store_batch_bytes(r->batch) >= WRITE_BYTES ? write_batch(r, e) : 0;
    }
    return rc;
}

int shard_keys_remove(struct store *s, uint16_t operator_number, uint32_t shard, struct error *e)
{
    const uint32_t parts[3] = {operator_number, 0, UINT16_MAX}; /* sorted by epoch, not by shard */
    const uint32_t values[3] = {operator_number, first_group_of_shard(shard),
                                first_group_of_shard(shard + 1)};
    const uint32_t by_time[3] = {operator_number | STORE_DEADLINE_OPERATOR, shard, shard + 1};
    static const uint32_t groups[] = STORE_SHARD_GROUPS;
    OWNED_BATCH *batch = store_batch_create();
    struct removal r = {s, shard, batch};
    int rc = remove_keys(&r, STORE_PARTS, parts, e);
    rc = rc == 0 ? remove_keys(&r, STORE_STATE, values, e) : rc;
    rc = rc == 0 ? remove_keys(&r, STORE_STATE, by_time, e) : rc;
    for (size_t i = 0; i < sizeof groups / sizeof *groups && rc == 0; i++) {
        const uint32_t of_shard[3] = {operator_number, groups[i] + shard, groups[i] + shard + 1};
        rc = remove_keys(&r, STORE_STATE, of_shard, e);
    }
    return rc == 0 ? write_batch(&r, e) : rc;
}
