#include "operators/trailing/part_store.h"

#include "base/check.h"
#include "pipeline/data/key.h"
#include "pipeline/stage/shard.h"
#include "pipeline/state/keys.h"

#define UNCHECKED_BYTES (64 * KIB)

static struct slice write_prefix(struct part_store *s)
{
    char header[STATE_KEY_HEADER_BYTES];
    store_state_header(header, s->task->operator_number,
                       (uint16_t)(STORE_GROWING_GROUP + s->task->shard));
    s->entry.max = SIZE_MAX / 2;
    buffer_clear(&s->entry);
    (void)!buffer_append(&s->entry, header, sizeof header);
    key_add_as_element(&s->entry, s->key);
    if (s->tag.size > 0) {
        (void)!bytes_add_string(&s->entry, s->tag.data, s->tag.size);
    }
    return buffer_slice(&s->entry);
}

static struct slice write_entry(struct part_store *s, enum part_letter letter, struct slice name)
{
    check(s->tag.size > 0);
    (void)write_prefix(s);
    (void)!buffer_append_byte(&s->entry, (uint8_t)letter);
    (void)!buffer_append(&s->entry, name.data, name.size);
    return buffer_slice(&s->entry);
}

int part_store_check(struct part_store *s, struct error *e)
{
    return shard_check_after(s->task, &s->checked, UNCHECKED_BYTES, e);
}

int part_store_get(struct part_store *s, enum part_letter letter, struct slice name,
                   struct buffer *into, struct error *e)
{
    return store_get(s->task->store, STORE_STATE, write_entry(s, letter, name), into, e);
}

int part_store_put(struct part_store *s, enum part_letter letter, struct slice name,
                   struct slice value, struct error *e)
{
    store_batch_put(shard_changes(s->task), STORE_STATE, write_entry(s, letter, name), value);
    return part_store_check(s, e);
}

int part_store_remove(struct part_store *s, enum part_letter letter, struct slice name,
                      struct error *e)
{
    store_batch_remove(shard_changes(s->task), STORE_STATE, write_entry(s, letter, name));
    return part_store_check(s, e);
}

int part_store_remove_all(struct part_store *s, struct error *e)
{
    OWNED_ITERATOR *i = shard_iterate_all(s->task, write_prefix(s));
    struct slice entry;
    struct slice value;
    int rc = 0;
    while (rc == 0 && (rc = store_next(i, &entry, &value, e)) == 1) {
        store_batch_remove(shard_changes(s->task), STORE_STATE, entry);
        rc = part_store_check(s, e);
    }
    return rc;
}

int part_store_damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "a trailing window in the data directory is damaged");
}
