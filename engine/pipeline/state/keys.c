#include "pipeline/state/keys.h"

#include "base/hash.h"

void store_state_header(char header[STATE_KEY_HEADER_BYTES], uint16_t operator_id,
                        uint16_t key_group)
{
    bytes_put_u16(header, operator_id);
    bytes_put_u16(header + 2, key_group);
}

void store_migration_key(char key[STATE_KEY_HEADER_BYTES], uint16_t operator_id, uint32_t shard)
{
    store_state_header(key, operator_id, (uint16_t)(STORE_MIGRATION_GROUP | shard));
}

void store_idle_header(char header[IDLE_KEY_HEADER_BYTES], uint16_t operator_id, uint32_t shard,
                       uint64_t time_ms)
{
    store_state_header(header, operator_id, (uint16_t)(STORE_IDLE_GROUP | shard));
    bytes_put_u64(header + STATE_KEY_HEADER_BYTES, time_ms);
}

void store_part_header(char header[PART_KEY_HEADER_BYTES], uint16_t operator_id, uint64_t number,
                       uint16_t key_group)
{
    bytes_put_u16(header, operator_id);
    bytes_put_u64(header + 2, number);
    bytes_put_u16(header + 10, key_group);
}

void store_deadline_header(char header[DEADLINE_KEY_HEADER_BYTES], uint16_t operator_id,
                           uint16_t key_group, uint64_t time_ms)
{
    bytes_put_u16(header, (uint16_t)(operator_id | STORE_DEADLINE_OPERATOR));
    bytes_put_u16(header + 2, (uint16_t)shard_of_group(key_group));
    bytes_put_u64(header + 4, time_ms);
    bytes_put_u16(header + 12, key_group);
}

void store_list_key(char key[STORE_LIST_KEY_BYTES], uint16_t operator_id, uint32_t shard,
                    uint64_t time_ms, uint64_t epoch, uint32_t number)
{
    store_deadline_header(key, operator_id, (uint16_t)first_group_of_shard(shard), time_ms);
    bytes_put_u16(key + 12, STORE_LIST_GROUP);
    bytes_put_u64(key + DEADLINE_KEY_HEADER_BYTES, epoch);
    bytes_put_u32(key + DEADLINE_KEY_HEADER_BYTES + 8, number);
}
