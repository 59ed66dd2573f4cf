#include "pipeline/stage/changes/ledger_note.h"

#include <stdio.h>

#include "pipeline/stage/types/state_values.h"

#define PRODUCER_NOTE_BYTES 16
#define LEDGER_NOTE_BYTES   57
#define WHOLE_NOTE_BYTES    49 /* without `fields` */

static bool is_note_size(size_t size, size_t full)
{
    return size == full || (full == LEDGER_NOTE_BYTES && size == WHOLE_NOTE_BYTES);
}

/* Read a note of a known size. If the store lacks it, `bytes` are not changed. */
static int read_note(struct store *s, struct slice key, char *bytes, size_t size, struct error *e)
{
    OWNED_BUFFER value = {.max = LIMIT_STATE_VALUE_BYTES_MAX};
    int rc = store_get(s, STORE_STATE, key, &value, e);
    if (rc != 0) {
        return rc == MILL_ENOENT ? 0 : rc;
    }
    if (!is_note_size(value.size, size)) {
        return error_set(e, MILL_ECORRUPT, "a note of changing rows is damaged");
    }
    memcpy(bytes, value.data, value.size);
    return 0;
}

int producer_note_read(struct store *s, uint16_t producer, uint32_t shard, struct producer_note *n,
                       struct error *e)
{
    char key[STATE_KEY_HEADER_BYTES];
    char bytes[PRODUCER_NOTE_BYTES] = {0};
    store_state_header(key, producer, (uint16_t)(STORE_PRODUCER_GROUP + shard));
    int rc = read_note(s, (struct slice){key, sizeof key}, bytes, sizeof bytes, e);
    *n = (struct producer_note){bytes_get_u64(bytes), bytes_get_u64(bytes + 8)};
    return rc;
}

void producer_note_put(struct store_batch *b, uint16_t producer, uint32_t shard,
                       const struct producer_note *n)
{
    char key[STATE_KEY_HEADER_BYTES];
    char bytes[PRODUCER_NOTE_BYTES];
    store_state_header(key, producer, (uint16_t)(STORE_PRODUCER_GROUP + shard));
    bytes_put_u64(bytes, n->birth);
    bytes_put_u64(bytes + 8, n->edits);
    store_batch_put(b, STORE_STATE, (struct slice){key, sizeof key},
                    (struct slice){bytes, sizeof bytes});
}

void ledger_prefix(char prefix[LEDGER_PREFIX_BYTES], uint16_t reader, uint32_t shard, uint8_t slot)
{
    store_state_header(prefix, reader, (uint16_t)(STORE_LEDGER_GROUP + shard));
    prefix[STATE_KEY_HEADER_BYTES] = (char)slot;
}

static struct ledger_note decode_note(const char bytes[LEDGER_NOTE_BYTES])
{
    return (struct ledger_note){
        .hash = bytes_get_u64(bytes),
        .producer = {bytes_get_u64(bytes + 8), bytes_get_u64(bytes + 16)},
        .entries = bytes_get_u64(bytes + 24),
        .bytes = bytes_get_u64(bytes + 32),
        .settled_ms = bytes_get_u64(bytes + 40),
        .has_failures = bytes[48] != 0,
        .fields = bytes_get_u64(bytes + WHOLE_NOTE_BYTES),
    };
}

int ledger_note_read(struct store *s, const char prefix[LEDGER_PREFIX_BYTES], struct ledger_note *n,
                     struct error *e)
{
    char bytes[LEDGER_NOTE_BYTES] = {0};
    int rc = read_note(s, (struct slice){prefix, LEDGER_PREFIX_BYTES}, bytes, sizeof bytes, e);
    *n = decode_note(bytes);
    return rc;
}

static void write_note(const struct ledger_note *n, char bytes[LEDGER_NOTE_BYTES])
{
    bytes_put_u64(bytes, n->hash);
    bytes_put_u64(bytes + 8, n->producer.birth);
    bytes_put_u64(bytes + 16, n->producer.edits);
    bytes_put_u64(bytes + 24, n->entries);
    bytes_put_u64(bytes + 32, n->bytes);
    bytes_put_u64(bytes + 40, n->settled_ms);
    bytes[48] = n->has_failures ? 1 : 0;
    bytes_put_u64(bytes + WHOLE_NOTE_BYTES, n->fields);
}

bool ledger_note_equals(const struct ledger_note *a, const struct ledger_note *b)
{
    char bytes[2][LEDGER_NOTE_BYTES];
    write_note(a, bytes[0]);
    write_note(b, bytes[1]);
    return memcmp(bytes[0], bytes[1], LEDGER_NOTE_BYTES) == 0;
}

int producer_note_add_edit(struct store *s, struct store_batch *b, uint16_t producer,
                           uint32_t shard, struct error *e)
{
    struct producer_note n;
    int rc = producer_note_read(s, producer, shard, &n, e);
    if (rc == 0 && n.birth != 0) {
        n.edits++;
        producer_note_put(b, producer, shard, &n);
    }
    return rc;
}

void ledger_note_put(struct store_batch *b, const char prefix[LEDGER_PREFIX_BYTES],
                     const struct ledger_note *n)
{
    char bytes[LEDGER_NOTE_BYTES];
    write_note(n, bytes);
    store_batch_put(b, STORE_STATE, (struct slice){prefix, LEDGER_PREFIX_BYTES},
                    (struct slice){bytes, n->fields != 0 ? sizeof bytes : WHOLE_NOTE_BYTES});
}

int ledger_note_put_stale(struct store_batch *b, const char prefix[LEDGER_PREFIX_BYTES],
                          struct slice stored, struct error *e)
{
    if (!is_note_size(stored.size, LEDGER_NOTE_BYTES)) {
        return error_set(e, MILL_EINVAL, "a note of changing rows is damaged");
    }
    char bytes[LEDGER_NOTE_BYTES] = {0};
    memcpy(bytes, stored.data, stored.size);
    struct ledger_note n = decode_note(bytes);
    n.producer.edits = UINT64_MAX;
    ledger_note_put(b, prefix, &n);
    return 0;
}

/* A note has the mark of a version above the bits of the hash. 0.4.0 has the mark 0. */
#define HASH_BITS 54
#define HASH_MASK (((uint64_t)1 << HASH_BITS) - 1)
#define MARK_MAX  1021

static uint64_t version_mark(void)
{
    uint64_t mark = 0;
    for (const char *c = TIDEMILL_VERSION; *c != '\0'; c++) {
        mark = (mark * 10 + (uint8_t)*c) % MARK_MAX;
    }
    return mark + 1;
}

uint64_t ledger_note_hash(const struct graph_ledger *l)
{
    return version_mark() << HASH_BITS | (l->hash & HASH_MASK);
}

static bool has_same_hash(const struct graph_ledger *l, const struct ledger_note *n)
{
    return (n->hash & HASH_MASK) == (l->hash & HASH_MASK);
}

bool ledger_inherits(const struct graph_ledger *l, const struct ledger_note *n)
{
    return (l->hash & LEDGER_INHERITED) != 0 && n->hash != 0 &&
           n->hash >> HASH_BITS != version_mark();
}

uint64_t ledger_fields(const struct graph *g, const struct graph_ledger *l)
{
    char name[sizeof "fields.255"];
    (void)snprintf(name, sizeof name, "fields.%u", (unsigned)l->slot);
    return settings_count_or_zero(&g->stages[l->reader].settings, name);
}

bool ledger_lacks_fields(const struct graph *g, const struct graph_ledger *l,
                         const struct ledger_note *n)
{
    return n->fields != 0 && n->fields != ledger_fields(g, l);
}

static bool ledger_has_changed(const struct graph_ledger *l, const struct ledger_note *n,
                               const struct producer_note *of)
{
    bool is_edited = !has_same_hash(l, n) && !ledger_inherits(l, n);
    return is_edited || n->producer.birth != of->birth || n->producer.edits != of->edits;
}

bool ledger_is_stale(const struct graph *g, const struct graph_ledger *l,
                     const struct ledger_note *n, const struct producer_note *of)
{
    return ledger_has_changed(l, n, of) || ledger_lacks_fields(g, l, n);
}

/* A producer that has never run has nothing to give, unless it ran before it had a ledger. */
static bool has_rows(const struct stage_task *t, uint32_t shard)
{
    const struct state_place *at = STATE_OF(t);
    return state_has_any(at, 1u << shard, state_area(AREA_PANE)) ||
           state_has_any(at, 1u << shard, state_area(AREA_KEPT)) ||
           state_values_exist(at, 1u << shard);
}

static bool shard_wants_refresh(const struct graph *g, const struct graph_ledger *l,
                                const struct stage_task *t, uint32_t shard)
{
    char prefix[LEDGER_PREFIX_BYTES];
    struct producer_note of;
    struct ledger_note n;
    ledger_prefix(prefix, t->operator_numbers[l->reader], shard, l->slot);
    if (producer_note_read(t->store, t->operator_number, shard, &of, NULL) != 0 ||
        ledger_note_read(t->store, prefix, &n, NULL) != 0) {
        return true; /* the stage meets the error again, and reports it */
    }
    return ledger_inherits(l, &n) ||
           (ledger_is_stale(g, l, &n, &of) && (n.hash != 0 || has_rows(t, shard)));
}

bool ledgers_want_refresh(const struct graph *g, const struct stage_task *t)
{
    for (uint32_t i = 0; i < g->ledger_count && t->may_refresh; i++) {
        if (!graph_ledger_is_of(g, i, t->stage)) {
            continue;
        }
        FOR_EACH_SHARD (shard, ~t->ignored_shards) {
            if (shard_wants_refresh(g, &g->ledgers[i], t, shard)) {
                return true;
            }
        }
    }
    return false;
}

struct ledger_note ledgers_measure(struct store *s, uint16_t reader, uint32_t shards)
{
    struct ledger_note sum = {0};
    FOR_EACH_SHARD (shard, shards) {
        struct ledger_note n = {.hash = 1};
        for (uint8_t slot = 0; slot < LIMIT_LEDGER_SLOTS && n.hash != 0; slot++) {
            char prefix[LEDGER_PREFIX_BYTES];
            ledger_prefix(prefix, reader, shard, slot);
            (void)ledger_note_read(s, prefix, &n, NULL); /* the stage reports damage */
            sum.entries += n.entries;
            sum.bytes += n.bytes;
        }
    }
    return sum;
}
