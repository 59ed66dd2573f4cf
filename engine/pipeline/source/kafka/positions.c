#include "pipeline/source/kafka/positions.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/flow/position.h"
#include "pipeline/state/meta.h"

/* The hash covers only what is kept of a message that is too large. */
struct kafka_position position_after(const struct message *m)
{
    size_t size = m->value.size < MESSAGE_HEADER_BYTES ? m->value.size : MESSAGE_HEADER_BYTES;
    uint64_t hash = hash_bytes_seeded(size > 0 ? m->value.data : "", size, (uint64_t)m->time_ms);
    return (struct kafka_position){m->offset + 1, m->offset + 1,
                                   m->raw_hash != 0 ? m->raw_hash : hash};
}

bool position_equals(const struct kafka_position *a, const struct kafka_position *b)
{
    return a->next == b->next && a->mark_end == b->mark_end && a->mark_hash == b->mark_hash;
}

uint32_t positions_rank(const char *name)
{
    enum {
        NUMBERS = 1 << POSITION_GROUP_SHIFT,
        TOPICS = (1 << POSITION_PARTITION_BITS) / NUMBERS - 1
    };
    const char *dash = strrchr(name, '-');
    if (dash == NULL) { /* a damaged record of the past */
        return 1;
    }
    uint64_t topic = hash_bytes(name, (size_t)(dash - name)) % TOPICS + 1;
    return (uint32_t)(topic * NUMBERS + strtoull(dash + 1, NULL, 10) % NUMBERS);
}

void positions_deinit(struct positions *all)
{
    for (uint32_t i = 0; i < all->count; i++) {
        memory_free(all->items[i].topic);
        memory_free(all->items[i].name);
    }
    memory_free(all->items);
}

/* Callers mostly ask in the order of the list. */
static struct kafka_partition *search(struct positions *all, struct slice topic, int32_t number)
{
    for (uint32_t tried = 0; tried < all->count; tried++) {
        uint32_t i = (all->found + tried) % all->count;
        if (all->items[i].number == number && slice_is(topic, all->items[i].topic)) {
            all->found = i;
            return &all->items[i];
        }
    }
    return NULL;
}

struct kafka_partition *positions_find(struct positions *all, struct slice topic, int32_t number)
{
    struct kafka_partition *p = search(all, topic, number);
    return p == NULL || p->is_forgotten ? NULL : p;
}

static struct kafka_partition *append(struct positions *all, struct slice topic, int32_t number)
{
    if (all->count == LIMIT_KAFKA_PARTITIONS_MAX) {
        return NULL;
    }
    all->items = memory_room(all->items, all->count, &all->capacity, sizeof *all->items);
    struct kafka_partition *p = &all->items[all->count++];
    p->topic = memory_copy(topic.data, topic.size);
    p->name = text_format("%s-%d", p->topic, number);
    return p;
}

struct kafka_partition *positions_add(struct positions *all, struct slice topic, int32_t number,
                                      struct kafka_position at)
{
    struct kafka_partition *p = all->has_forgotten ? search(all, topic, number) : NULL;
    p = p != NULL ? p : append(all, topic, number);
    if (p != NULL) {
        *p = (struct kafka_partition){
            .topic = p->topic,
            .number = number,
            .name = p->name,
            .committed = at,
            .handed = at,
            .history.first = OFFSET_UNKNOWN,
            .handed_history.first = OFFSET_UNKNOWN,
            .end = OFFSET_UNKNOWN,
            .shard = share_shard_of(p->topic, number),
        };
    }
    return p;
}

void positions_forget(struct positions *all)
{
    positions_rewind(all);
    for (uint32_t i = 0; i < all->count; i++) {
        all->items[i].is_assigned = false;
        all->items[i].is_forgotten = all->has_forgotten = true;
    }
}

/* A partition goes back only if its topic was created again, and the loss was accepted. */
void positions_hand(struct kafka_partition *p, const struct messages *m,
                    struct kafka_position after)
{
    struct kafka_history *h = &p->handed_history;
    uint64_t from = m->count > 0 ? m->entries[0].offset : after.next;
    if (from < p->handed.next) {
        uint64_t lost = h->lost + (h->is_late ? p->handed.next : h->count);
        *h = (struct kafka_history){.first = OFFSET_UNKNOWN, .lost = lost};
    }
    h->first = h->first == OFFSET_UNKNOWN && m->count > 0 ? from : h->first;
    h->count += m->count;
    p->handed = after;
}

static bool has_moved(const struct kafka_partition *p)
{
    return !position_equals(&p->handed, &p->committed);
}

uint32_t positions_moved_shards(const struct positions *all)
{
    uint32_t shards = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        shards |= (uint32_t)has_moved(&all->items[i]) << all->items[i].shard;
    }
    return shards;
}

void positions_commit(struct positions *all)
{
    for (uint32_t i = 0; i < all->count; i++) {
        struct kafka_partition *p = &all->items[i];
        p->may_skip = p->may_skip && !has_moved(p) && !p->is_at_end;
        p->may_adopt = p->may_adopt && !has_moved(p) && !p->is_at_end;
        p->committed = p->handed;
        p->history = p->handed_history;
        p->block_count = 0;
    }
}

void positions_rewind(struct positions *all)
{
    for (uint32_t i = 0; i < all->count; i++) {
        struct kafka_partition *p = &all->items[i];
        p->is_at_end = p->is_at_end && !has_moved(p);
        p->handed = p->committed;
        p->handed_history = p->history;
        p->block_count = 0;
    }
}

int positions_encode(const struct positions *all, uint32_t shards, struct buffer *into)
{
    for (uint32_t i = 0; i < all->count; i++) {
        const struct kafka_partition *p = &all->items[i];
        if (p->is_forgotten || !shards_have(shards, p->shard)) {
            continue;
        }
        (void)!bytes_add_string(into, p->topic, strlen(p->topic));
        (void)!bytes_add_u32(into, (uint32_t)p->number);
        (void)!bytes_add_u64(into, p->handed.next);
        (void)!bytes_add_u64(into, p->handed.mark_end);
        (void)!bytes_add_u64(into, p->handed.mark_hash);
    }
    return into->failed ? MILL_ELIMIT : 0;
}

static int fail(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "the stored offsets of a Kafka source are damaged");
}

int positions_decode(struct positions *all, struct slice bytes, struct error *e)
{
    struct reader r;
    reader_init(&r, bytes.size > 0 ? bytes.data : "", bytes.size);
    while (reader_left(&r) > 0) {
        struct slice topic = reader_string(&r);
        int32_t number = (int32_t)reader_u32(&r);
        struct kafka_position at = {.next = reader_u64(&r)};
        at.mark_end = reader_u64(&r);
        at.mark_hash = reader_u64(&r);
        bool is_valid = !r.failed && number >= 0 && at.next <= INT64_MAX && at.mark_end <= at.next;
        if (!is_valid || positions_add(all, topic, number, at) == NULL) {
            return fail(e);
        }
    }
    return 0;
}

/* --- a job that runs alone --- */

static struct store_key history_key(uint16_t source)
{
    struct store_key key = meta_key_numbered(META_POSITION, source);
    key.bytes[key.size++] = 'h';
    return key;
}

/* Without a record, the history of a partition that was read begins now. */
static int load_histories(struct positions *all, struct store *store, uint16_t source,
                          struct error *e)
{
    OWNED_BUFFER value = {.max = POSITIONS_BYTES_MAX};
    int rc = meta_find(store, history_key(source), &value, e);
    struct reader r;
    reader_init(&r, value.size > 0 ? value.data : "", value.size);
    for (uint32_t i = 0; i < all->count; i++) {
        struct kafka_partition *p = &all->items[i];
        if (rc == 1) {
            p->history.first = reader_u64(&r);
            p->history.count = reader_u64(&r);
            p->history.lost = reader_u64(&r);
            p->history.is_late = reader_u8(&r) != 0;
        } else if (p->committed.mark_end > 0) {
            p->history = (struct kafka_history){.first = p->committed.next, .is_late = true};
        }
        p->handed_history = p->history;
    }
    return rc < 0 ? rc : r.failed || reader_left(&r) > 0 ? fail(e) : 1;
}

int positions_load(struct positions *all, struct store *store, uint16_t source, struct error *e)
{
    OWNED_BUFFER value = {.max = POSITIONS_BYTES_MAX};
    int rc = meta_find(store, meta_key_numbered(META_POSITION, source), &value, e);
    if (rc != 1) {
        return rc;
    }
    rc = positions_decode(all, buffer_slice(&value), e);
    return rc == 0 ? load_histories(all, store, source, e) : rc;
}

void positions_put_histories(const struct positions *all, uint16_t source,
                             struct store_batch *batch)
{
    OWNED_BUFFER value = {.max = POSITIONS_BYTES_MAX};
    for (uint32_t i = 0; i < all->count; i++) {
        const struct kafka_history *h = &all->items[i].handed_history;
        (void)!bytes_add_u64(&value, h->first);
        (void)!bytes_add_u64(&value, h->count);
        (void)!bytes_add_u64(&value, h->lost);
        (void)!bytes_add_u8(&value, h->is_late);
    }
    meta_put(batch, history_key(source),
             (struct slice){value.size > 0 ? value.data : "", value.size});
}
