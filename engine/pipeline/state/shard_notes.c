#include "pipeline/state/shard_notes.h"

#include <string.h>

#include "base/hash.h"
#include "base/memory.h"
#include "pipeline/state/keys.h"

/* @return the key's bytes. @owns the caller */
static char *make_key(uint32_t shard, const char *name, struct slice *key)
{
    size_t size = strlen(name);
    char *bytes = memory_alloc(STATE_KEY_HEADER_BYTES + size + 1);
    store_state_header(bytes, SHARD_NOTES_OPERATOR, first_group_of_shard(shard));
    memcpy(bytes + STATE_KEY_HEADER_BYTES, name, size + 1);
    *key = (struct slice){bytes, STATE_KEY_HEADER_BYTES + size};
    return bytes;
}

void shard_note_put(struct store_batch *b, uint32_t shard, const char *name, struct slice value)
{
    struct slice key;
    OWNED char *bytes = make_key(shard, name, &key);
    store_batch_put(b, STORE_STATE, key, value);
}

void shard_note_remove(struct store_batch *b, uint32_t shard, const char *name)
{
    struct slice key;
    OWNED char *bytes = make_key(shard, name, &key);
    store_batch_remove(b, STORE_STATE, key);
}

int shard_note_find(struct store *s, uint32_t shard, const char *name, struct buffer *value,
                    struct error *e)
{
    struct slice key;
    OWNED char *bytes = make_key(shard, name, &key);
    int rc = store_get(s, STORE_STATE, key, value, e);
    return rc == 0 ? 1 : rc == MILL_ENOENT ? 0 : rc;
}
