#include "pipeline/state/expiring/expiring_format.h"

#define NOTE_FIELDS          10
#define DIRECTORY_KEY_BYTES  (STATE_KEY_HEADER_BYTES + 16)
#define DIRECTORY_HEAD_BYTES 26
#define BLOCK_MARK           '\xff'

int expiring_damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "entries of a state that expires are damaged or missing");
}

/* --- notes --- */

static struct slice note_key(const struct expiring_place *p, char into[STATE_KEY_HEADER_BYTES])
{
    store_state_header(into, p->operator_number, (uint16_t)(STORE_EXPIRING_GROUP + p->shard));
    return (struct slice){into, STATE_KEY_HEADER_BYTES};
}

int expiring_note_read(const struct expiring_place *p, struct expiring_note *n, struct error *e)
{
    char key[STATE_KEY_HEADER_BYTES];
    OWNED_BUFFER value = {.max = KIB};
    struct error cause = {0};
    *n = (struct expiring_note){0};
    int rc = store_get(p->store, STORE_STATE, note_key(p, key), &value, &cause);
    if (rc != 0) {
        return rc == MILL_ENOENT ? 0 : error_set(e, rc, "%s", cause.message);
    }
    uint64_t *fields[NOTE_FIELDS] = {&n->last_block, &n->closed_ms, &n->last_ms, &n->spread_ms,
                                     &n->life_ms,    &n->entries,   &n->blocks,  &n->bytes,
                                     &n->history,    &n->surplus};
    struct reader in = reader_of(buffer_slice(&value));
    for (size_t i = 0; i < NOTE_FIELDS; i++) {
        *fields[i] = reader_u64(&in);
    }
    return in.failed ? expiring_damaged(e) : 0;
}

void expiring_note_write(const struct expiring_place *p, const struct expiring_note *n,
                         struct store_batch *batch)
{
    char key[STATE_KEY_HEADER_BYTES];
    const uint64_t fields[NOTE_FIELDS] = {n->last_block, n->closed_ms, n->last_ms, n->spread_ms,
                                          n->life_ms,    n->entries,   n->blocks,  n->bytes,
                                          n->history,    n->surplus};
    char value[sizeof fields];
    for (size_t i = 0; i < NOTE_FIELDS; i++) {
        bytes_put_u64(value + i * sizeof *fields, fields[i]);
    }
    if (n->blocks == 0) {
        store_batch_remove(batch, STORE_STATE, note_key(p, key));
    } else {
        store_batch_put(batch, STORE_STATE, note_key(p, key), (struct slice){value, sizeof value});
    }
}

/* --- keys of blocks --- */

struct slice expiring_block_key(const struct expiring_place *p, struct expiring_block block,
                                char into[EXPIRING_BLOCK_KEY_BYTES])
{
    store_part_header(into, p->operator_number, block.part, first_group_of_shard(p->shard));
    into[PART_KEY_HEADER_BYTES] = BLOCK_MARK;
    bytes_put_u64(into + PART_KEY_HEADER_BYTES + 1, block.number);
    return (struct slice){into, EXPIRING_BLOCK_KEY_BYTES};
}

bool expiring_is_block_key(struct slice key)
{
    return key.size == EXPIRING_BLOCK_KEY_BYTES && key.data[PART_KEY_HEADER_BYTES] == BLOCK_MARK;
}

/* --- directories --- */

static struct slice directory_key(const struct expiring_place *p, uint64_t last_ms, uint64_t number,
                                  char into[DIRECTORY_KEY_BYTES])
{
    (void)note_key(p, into);
    bytes_put_u64(into + STATE_KEY_HEADER_BYTES, last_ms);
    bytes_put_u64(into + STATE_KEY_HEADER_BYTES + sizeof last_ms, number);
    return (struct slice){into, DIRECTORY_KEY_BYTES};
}

bool expiring_directory_take(struct expiring_directory *d, struct expiring_block *block,
                             struct slice *hashes)
{
    if (d->counts.size == 0) {
        return false;
    }
    *block = d->first;
    *hashes = (struct slice){d->hashes.data, bytes_get_u16(d->counts.data) * sizeof(uint32_t)};
    d->first.number++;
    d->counts =
        (struct slice){d->counts.data + sizeof(uint16_t), d->counts.size - sizeof(uint16_t)};
    d->hashes = (struct slice){hashes->data + hashes->size, d->hashes.size - hashes->size};
    return true;
}

void expiring_directory_put(const struct expiring_place *p, const struct expiring_directory *d,
                            struct expiring_note *n, struct store_batch *batch)
{
    char key[DIRECTORY_KEY_BYTES];
    OWNED_BUFFER value = {.max = DIRECTORY_HEAD_BYTES + d->counts.size + d->groups.size +
                                 d->hashes.size};
    (void)!buffer_reserve(&value, value.max);
    (void)!bytes_add_u64(&value, d->first.part);
    (void)!bytes_add_u64(&value, d->first_ms);
    (void)!bytes_add_u32(&value, d->bytes);
    (void)!bytes_add_u32(&value, d->surplus);
    (void)!bytes_add_u16(&value, (uint16_t)expiring_block_count(d));
    (void)!buffer_append(&value, d->counts.data, d->counts.size);
    (void)!buffer_append(&value, d->groups.data, d->groups.size);
    (void)!buffer_append(&value, d->hashes.data, d->hashes.size);
    check(!value.failed && d->first.number == n->last_block + 1 && d->first_ms >= n->closed_ms);
    store_batch_put(batch, STORE_STATE, directory_key(p, d->last_ms, d->first.number, key),
                    buffer_slice(&value));
    n->last_block += expiring_block_count(d);
    n->last_ms = d->last_ms > n->last_ms ? d->last_ms : n->last_ms;
    uint64_t spread_ms = d->last_ms - d->first_ms;
    n->spread_ms = spread_ms > n->spread_ms ? spread_ms : n->spread_ms;
    n->entries += d->hashes.size / sizeof(uint32_t);
    n->blocks += expiring_block_count(d);
    n->bytes += d->bytes;
    n->surplus += d->surplus;
    n->history = hash_bytes_seeded(value.data, value.size, n->history);
}

void expiring_directory_remove(const struct expiring_place *p, const struct expiring_directory *d,
                               struct expiring_note *n, struct store_batch *batch)
{
    char key[DIRECTORY_KEY_BYTES];
    char block_key[EXPIRING_BLOCK_KEY_BYTES];
    store_batch_remove(batch, STORE_STATE, directory_key(p, d->last_ms, d->first.number, key));
    for (uint32_t i = 0; i < expiring_block_count(d); i++) {
        struct expiring_block block = {d->first.part, d->first.number + i};
        store_batch_remove(batch, STORE_PARTS, expiring_block_key(p, block, block_key));
    }
    n->entries -= d->hashes.size / sizeof(uint32_t);
    n->blocks -= expiring_block_count(d);
    n->bytes -= d->bytes;
    n->surplus -= d->surplus;
    n->history = hash_bytes_seeded(key + STATE_KEY_HEADER_BYTES,
                                   sizeof key - STATE_KEY_HEADER_BYTES, n->history);
}

struct store_iterator *expiring_directories(const struct expiring_place *p, uint64_t from_ms,
                                            uint64_t to_ms)
{
    char from[DIRECTORY_KEY_BYTES];
    char to[DIRECTORY_KEY_BYTES];
    (void)directory_key(p, from_ms, 0, from);
    (void)directory_key(p, to_ms, 0, to);
    return store_iterate(p->store, STORE_STATE, (struct slice){from, DEADLINE_TIME_END},
                         (struct slice){to, DEADLINE_TIME_END});
}

int expiring_directory_next(struct store_iterator *i, struct expiring_directory *d, struct error *e)
{
    struct slice key;
    struct slice value;
    int rc = store_next(i, &key, &value, e);
    if (rc != 1 || key.size != DIRECTORY_KEY_BYTES) {
        return rc != 1 ? rc : expiring_damaged(e);
    }
    d->last_ms = bytes_get_u64(key.data + STATE_KEY_HEADER_BYTES);
    d->first.number = bytes_get_u64(key.data + STATE_KEY_HEADER_BYTES + sizeof d->last_ms);
    struct reader in = reader_of(value);
    d->first.part = reader_u64(&in);
    d->first_ms = reader_u64(&in);
    d->bytes = reader_u32(&in);
    d->surplus = reader_u32(&in);
    d->counts = reader_bytes(&in, reader_u16(&in) * sizeof(uint16_t));
    d->groups = reader_bytes(&in, expiring_block_count(d) * EXPIRING_GROUPS_BYTES);
    size_t entries = 0;
    for (size_t at = 0; at < d->counts.size; at += sizeof(uint16_t)) {
        entries += bytes_get_u16(d->counts.data + at);
    }
    d->hashes = reader_bytes(&in, entries * sizeof(uint32_t));
    return in.failed || d->first.number == 0 ? expiring_damaged(e) : 1;
}

/* --- blocks --- */

void expiring_entry_add(struct buffer *entries, const struct expiring_entry *entry)
{
    size_t size = entry->key.size + entry->value.size;
    int rc = buffer_reserve(entries, EXPIRING_ENTRY_HEAD_BYTES + size);
    check(rc == 0 && entry->key.size > 0 && size <= EXPIRING_ENTRY_BYTES_MAX);
    char *at = entries->data + entries->size;
    bytes_put_u64(at, entry->time_ms);
    bytes_put_u16(at + sizeof(uint64_t), (uint16_t)entry->key.size);
    bytes_put_u16(at + sizeof(uint64_t) + sizeof(uint16_t), (uint16_t)entry->value.size);
    memcpy(at + EXPIRING_ENTRY_HEAD_BYTES, entry->key.data, entry->key.size);
    memcpy(at + EXPIRING_ENTRY_HEAD_BYTES + entry->key.size, entry->value.data, entry->value.size);
    entries->size += EXPIRING_ENTRY_HEAD_BYTES + size;
}

int expiring_block_read(struct value_codec *c, struct slice block, struct slice *entries,
                        struct error *e)
{
    if (block.size < 2 || (uint8_t)block.data[0] > EXPIRING_BLOCK_PACKED) {
        return expiring_damaged(e);
    }
    *entries = (struct slice){block.data + 1, block.size - 1};
    bool is_whole = block.data[0] == EXPIRING_BLOCK_PLAIN ||
                    value_codec_unpack(c, entries, EXPIRING_BLOCK_BYTES_MAX);
    return is_whole ? 0 : expiring_damaged(e);
}
