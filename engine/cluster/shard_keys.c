#include "cluster/shard_keys.h"

#include "base/hash.h"
#include "base/limits.h"

uint16_t shard_keys_operator(struct slice key)
{
    return (uint16_t)(bytes_get_u16(key.data) & ~STORE_DEADLINE_OPERATOR);
}

uint32_t shard_keys_shard(enum store_family family, struct slice key)
{
    if (family == STORE_PARTS) {
        return shard_of_group(bytes_get_u16(key.data + PART_KEY_HEAD_BYTES - sizeof(uint16_t)));
    }
    uint16_t second = bytes_get_u16(key.data + sizeof(uint16_t));
    bool is_group = bytes_get_u16(key.data) < STORE_DEADLINE_OPERATOR && second < STORE_SWEEP_GROUP;
    return is_group ? shard_of_group(second) : second % SHARD_COUNT;
}

static void remove_heads(struct store_batch *batch, uint32_t first, uint32_t second, uint32_t count)
{
    char from[STATE_KEY_HEAD_BYTES];
    char to[STATE_KEY_HEAD_BYTES];
    store_state_head(from, (uint16_t)first, (uint16_t)second);
    store_state_head(to, (uint16_t)first, (uint16_t)(second + count));
    store_batch_remove_range(batch, STORE_STATE, (struct slice){from, sizeof from},
                             (struct slice){to, sizeof to});
}

/* Parts are sorted by epoch, so those of a shard are not one range. */
static int remove_parts(struct store *s, uint16_t operator_number, uint32_t shard,
                        struct store_batch *batch, struct error *e)
{
    char from[PART_KEY_HEAD_BYTES];
    char to[PART_KEY_HEAD_BYTES];
    store_part_head(from, operator_number, 0, 0);
    store_part_head(to, operator_number, UINT64_MAX, 0);
    OWNED_ITERATOR *i = store_iterate(s, STORE_PARTS, (struct slice){from, sizeof from},
                                      (struct slice){to, sizeof to});
    struct slice key;
    struct slice value;
    int rc = 0;
    while ((rc = store_next(i, &key, &value, e)) == 1) {
        if (shard_keys_shard(STORE_PARTS, key) == shard) {
            store_batch_remove(batch, STORE_PARTS, key);
        }
    }
    return rc;
}

int shard_keys_remove(struct store *s, uint16_t operator_number, uint32_t shard,
                      struct store_batch *batch, struct error *e)
{
    remove_heads(batch, operator_number, first_group_of_shard(shard),
                 KEY_GROUP_COUNT / SHARD_COUNT);
    remove_heads(batch, operator_number, STORE_SWEEP_GROUP | shard, 1);
    remove_heads(batch, operator_number, STORE_IDLE_GROUP | shard, 1);
    remove_heads(batch, operator_number | STORE_DEADLINE_OPERATOR, shard, 1);
    return remove_parts(s, operator_number, shard, batch, e);
}
