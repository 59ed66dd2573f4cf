#include "pipeline/stage/edit/whole_state.h"

#include "base/hash.h"
#include "pipeline/stage/changes/ledger_note.h"

#define PART_BYTES   (256 * KIB) /* then no entry is added */
#define NUMBER_BYTES sizeof(uint16_t)
#define BYTES_MAX    (SIZE_MAX / 2)

static uint64_t first_hash(const struct state_subject *s)
{
    return hash_bytes_seeded(s->detail, strlen(s->detail), hash_bytes(s->kind, strlen(s->kind)));
}

static uint16_t number_of(const struct state_subject *s, bool is_by_time)
{
    return (uint16_t)(s->number | (is_by_time ? STORE_DEADLINE_OPERATOR : 0));
}

static struct store_iterator *iterate(const struct state_subject *s, bool is_by_time)
{
    char from[STATE_KEY_HEADER_BYTES];
    char to[STATE_KEY_HEADER_BYTES];
    store_state_header(from, number_of(s, is_by_time), 0);
    store_state_header(to, number_of(s, is_by_time), UINT16_MAX);
    return store_iterate(s->store, STORE_STATE, (struct slice){from, sizeof from},
                         (struct slice){to, sizeof to});
}

/* --- an export --- */

static int next_entry(struct whole_state_reader *r, struct slice *key, struct slice *value,
                      struct error *e)
{
    int rc = store_next(r->entries, key, value, e);
    if (rc != 0 || r->is_by_time) {
        return rc;
    }
    store_iterate_end(r->entries);
    r->is_by_time = true;
    r->entries = iterate(r->subject, true);
    return store_next(r->entries, key, value, e);
}

int whole_state_next(struct whole_state_reader *r, struct buffer *part, struct error *e)
{
    struct slice key;
    struct slice value;
    int rc = 1;
    if (r->count++ == 0) {
        r->hash = first_hash(r->subject);
        r->entries = iterate(r->subject, false);
    }
    (void)!bytes_add_u64(part, r->hash);
    (void)!bytes_add_u8(part, 0);
    while (part->size < PART_BYTES && (rc = next_entry(r, &key, &value, e)) == 1) {
        (void)!bytes_add_u8(part, r->is_by_time);
        (void)!bytes_add_string(part, key.data + NUMBER_BYTES, key.size - NUMBER_BYTES);
        (void)!bytes_add_string(part, value.data, value.size);
    }
    r->has_ended = rc != 1;
    part->data[sizeof r->hash] = (char)r->has_ended;
    r->hash = hash_bytes(part->data, part->size);
    return rc < 0 ? rc : 0;
}

void whole_state_reader_deinit(struct whole_state_reader *r)
{
    if (r->entries != NULL) {
        store_iterate_end(r->entries);
    }
}

/* --- an import --- */

struct entry {
    bool is_by_time;
    struct slice key;
    struct slice value;
};

static bool read_entry(struct reader *in, struct entry *entry)
{
    if (reader_left(in) == 0) {
        return false;
    }
    entry->is_by_time = reader_u8(in) != 0;
    entry->key = reader_string(in);
    entry->value = reader_string(in);
    in->failed = in->failed || entry->key.size < STATE_KEY_HEADER_BYTES - NUMBER_BYTES;
    return !in->failed;
}

int whole_state_add(struct whole_state *w, const struct state_subject *s, struct slice part,
                    struct error *e)
{
    struct entry entry;
    struct reader in = reader_of(part);
    uint64_t hash = reader_u64(&in);
    bool is_last = reader_u8(&in) != 0;
    struct reader entries = in;
    while (read_entry(&entries, &entry)) {
    }
    if (entries.failed || !s->form->follows_input) {
        return error_set(e, MILL_EINVAL, "its \"stored\" is not a part of the state of \"%s\"",
                         s->name);
    }
    w->is_broken =
        w->is_broken || w->has_ended || hash != (w->count == 0 ? first_hash(s) : w->hash);
    w->count++;
    w->has_ended = is_last;
    w->hash = hash_bytes(part.data, part.size);
    w->entries.max = BYTES_MAX;
    return buffer_append(&w->entries, in.at, reader_left(&in));
}

/* @return 1, 0, MILL_EIO */
static int has_rows(const struct state_subject *s, struct error *e)
{
    OWNED_ITERATOR *i = iterate(s, true);
    struct slice key;
    struct slice value;
    return ledgers_measure(s->store, s->number, SHARDS_ALL).entries > 0
               ? 1
               : store_next(i, &key, &value, e);
}

/* The operator may be a producer too. It keeps its own note, and counts the import as an edit. */
static int put_entry(const struct state_subject *s, const struct entry *entry,
                     struct store_batch *batch, struct error *e)
{
    OWNED_BUFFER key = {.max = BYTES_MAX};
    uint32_t shard = bytes_get_u16(entry->key.data) % SHARD_COUNT;
    uint32_t group = entry->is_by_time ? 0 : bytes_get_u16(entry->key.data) - shard;
    (void)!bytes_add_u16(&key, number_of(s, entry->is_by_time));
    (void)!buffer_append(&key, entry->key.data, entry->key.size);
    if (group == STORE_PRODUCER_GROUP) {
        return producer_note_add_edit(s->store, batch, s->number, shard, e);
    }
    if (group == STORE_LEDGER_GROUP && key.size == LEDGER_PREFIX_BYTES) {
        return ledger_note_put_stale(batch, key.data, entry->value, e);
    }
    store_batch_put(batch, STORE_STATE, buffer_slice(&key), entry->value);
    return 0;
}

static int put_entries(const struct whole_state *w, const struct state_subject *s,
                       struct store_batch *batch, struct error *e)
{
    struct reader in;
    struct entry entry;
    int rc = 0;
    reader_init(&in, w->entries.size > 0 ? w->entries.data : "", w->entries.size);
    while (rc == 0 && read_entry(&in, &entry)) {
        rc = put_entry(s, &entry, batch, e);
    }
    return rc;
}

int whole_state_put(const struct whole_state *w, const struct state_subject *s,
                    struct store_batch *batch, struct buffer *remarks, struct error *e)
{
    if (w->count > 0 && (w->is_broken || !w->has_ended)) {
        return error_set(e, MILL_EINVAL,
                         "the lines with \"part\" of \"%s\" must all be in one import, in their "
                         "order, for an operator of the same kind and window. Leave out all lines "
                         "with \"part\" to have it computed again, or move the job with a backup",
                         s->name);
    }
    int rc = has_rows(s, e);
    if (rc == 0 && w->count > 0) {
        rc = put_entries(w, s, batch, e);
        return rc == 0 ? 1 : rc;
    }
    if (rc >= 0 && !s->form->is_hidden) {
        (void)!buffer_printf(remarks,
                             "state \"%s\" is not imported, because %s. The next batch computes it "
                             "from the current rows before it, without the windows that had "
                             "expired in the export\n",
                             s->name,
                             w->count > 0 ? "it has rows already" : "it has no line with \"part\"");
    }
    return rc < 0 ? rc : 0;
}

void whole_state_deinit(struct whole_state *w)
{
    buffer_deinit(&w->entries);
}
