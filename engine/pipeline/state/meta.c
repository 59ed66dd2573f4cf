#include "pipeline/state/meta.h"

#include <string.h>

#include "base/check.h"

struct store_key store_key_text(const char *text)
{
    struct store_key k = {.size = strlen(text)};
    check(k.size <= sizeof k.bytes);
    memcpy(k.bytes, text, k.size);
    return k;
}

static struct store_key with_u16(char letter, uint16_t number)
{
    struct store_key k = {.size = 3};
    k.bytes[0] = letter;
    bytes_put_u16(k.bytes + 1, number);
    return k;
}

struct store_key store_key_history(uint64_t epoch)
{
    struct store_key k = {.size = 9};
    k.bytes[0] = 'e';
    bytes_put_u64(k.bytes + 1, epoch);
    return k;
}

struct store_key store_key_roll(uint16_t output)
{
    return with_u16('r', output);
}

struct store_key store_key_remote_roll(uint16_t output)
{
    return with_u16('R', output);
}

struct store_key store_key_columns(uint16_t output)
{
    return with_u16('k', output);
}

struct store_key store_key_rollback_script(uint16_t state)
{
    return with_u16('b', state);
}

struct store_key store_key_position(char letter, uint16_t source)
{
    return with_u16(letter, source);
}

struct store_key store_key_watermark(uint16_t event)
{
    return with_u16('w', event);
}

struct store_key store_key_watermark_partition(uint16_t event, uint16_t source, uint64_t partition)
{
    struct store_key k = with_u16('w', event);
    bytes_put_u16(k.bytes + 3, source);
    bytes_put_u64(k.bytes + 5, partition);
    k.size = 13;
    return k;
}

struct store_key store_key_replica(uint16_t operator_id, uint32_t shard)
{
    struct store_key k = with_u16('c', operator_id);
    bytes_put_u16(k.bytes + 3, (uint16_t)shard);
    k.size = 5;
    return k;
}

struct store_key store_key_script(uint8_t slot)
{
    struct store_key k = store_key_text("text");
    k.bytes[k.size++] = (char)slot;
    return k;
}

struct store_key store_key_outbox(uint64_t epoch, uint16_t output)
{
    struct store_key k = {.size = 10};
    bytes_put_u64(k.bytes, epoch);
    bytes_put_u16(k.bytes + 8, output);
    return k;
}

struct store_key store_key_redo(uint64_t epoch, uint32_t fragment)
{
    struct store_key k = {.size = 12};
    bytes_put_u64(k.bytes, epoch);
    bytes_put_u32(k.bytes + 8, fragment);
    return k;
}

int meta_find(struct store *s, struct store_key key, struct buffer *value, struct error *e)
{
    int rc = store_get(s, STORE_META, store_key_slice(&key), value, e);
    return rc == 0 ? 1 : rc == MILL_ENOENT ? 0 : rc;
}

void meta_put(struct store_batch *b, struct store_key key, struct slice value)
{
    store_batch_put(b, STORE_META, store_key_slice(&key), value);
}

void meta_remove(struct store_batch *b, struct store_key key)
{
    store_batch_remove(b, STORE_META, store_key_slice(&key));
}
