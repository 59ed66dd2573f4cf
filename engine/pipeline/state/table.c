#include "pipeline/state/table.h"

#include <math.h>
#include <string.h>

#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "pipeline/data/aggregate/exact_sum.h"
#include "pipeline/data/key.h"
#include "pipeline/data/numbers.h"
#include "pipeline/data/order.h"

#define TABLE_KEYS_MAX  ((uint32_t)1 << 30)
#define TABLE_SLOTS_MIN 512
#define GOLDEN_RATIO    UINT64_C(0x9e3779b97f4a7c15)
#define CACHED_KEYS_MAX 4096 /* fewer stay in the processor's cache */
#define WAITING_MAX     64
#define WAITING_BYTES   (16 * KIB) /* and one more element */

/* Elements of sets, or numbers of sums, that are not in the table yet. A lookup in a large table
 * waits for memory three times. Many lookups at once share those waits. */
struct table_waiting {
    bool has_sets;
    bool counts; /* as for mill_pane_add */
    uint32_t count;
    uint64_t hashes[WAITING_MAX];
    struct waiting_element {
        double time_ms;
        double number;
        uint32_t set;
        uint32_t size;
    } elements[WAITING_MAX];
    struct buffer keys; /* one after the other */
};

static void grow_slots(struct table *t, uint32_t capacity)
{
    t->shared.slots = memory_grow(t->shared.slots, (size_t)capacity * sizeof *t->shared.slots);
    memset(t->shared.slots + t->slot_capacity, 0,
           (size_t)(capacity - t->slot_capacity) * sizeof *t->shared.slots);
    if (t->panes >= TABLE_TIMES) {
        t->shared.spans = memory_grow(t->shared.spans, (size_t)capacity * sizeof *t->shared.spans);
    }
    if (t->packed != NULL) {
        t->packed = memory_grow(t->packed, (size_t)capacity * sizeof *t->packed);
    }
    if (t->sums != NULL) {
        t->sums = memory_grow(t->sums, capacity * sizeof(void *));
        memset(t->sums + t->slot_capacity, 0, (capacity - t->slot_capacity) * sizeof(void *));
    }
    t->slot_capacity = capacity;
}

void table_init(struct table *t, size_t bytes_max)
{
    *t = (struct table){.bytes_max = bytes_max, .generation = 1, .round = 1};
    keyset_init(&t->keys, TABLE_KEYS_MAX, SIZE_MAX / 2);
    buffer_init(&t->pane_key, ELEMENT_KEY_BYTES_MAX);
    buffer_init(&t->entry, LIMIT_RECORD_BYTES_MAX + KIB);
    grow_slots(t, TABLE_SLOTS_MIN);
}

void table_use_panes(struct table *t, enum table_panes panes)
{
    check(t->keys.count == 0);
    t->panes = panes;
    if (panes >= TABLE_TIMES) {
        t->shared.spans = memory_alloc((size_t)t->slot_capacity * sizeof *t->shared.spans);
    }
}

void table_deinit(struct table *t)
{
    keyset_deinit(&t->keys);
    arena_deinit(&t->arena);
    buffer_deinit(&t->pane_key);
    buffer_deinit(&t->entry);
    if (t->waiting != NULL) {
        buffer_deinit(&t->waiting->keys);
        memory_free(t->waiting);
    }
    memory_free(t->shared.slots);
    memory_free(t->shared.spans);
    memory_free(t->touched);
    memory_free(t->packed);
    memory_free(t->sums);
    *t = (struct table){0};
}

static uint32_t add_slot(struct table *t, uint64_t hash, uint8_t tag, const void *payload,
                         size_t size)
{
    uint32_t slot = keyset_add(&t->keys, hash, tag, payload, size);
    check(slot != 0);
    if (slot >= t->slot_capacity) {
        grow_slots(t, t->slot_capacity * 2);
    }
    return slot;
}

uint32_t table_slot(struct table *t, uint64_t hash, uint8_t tag, const void *payload, size_t size)
{
    return size + 1 > LIMIT_KEY_BYTES_MAX ? 0 : add_slot(t, hash, tag, payload, size);
}

uint32_t mill_table_string(struct mill_table *shared, const char *s, size_t size)
{
    struct table *t = (struct table *)shared;
    return table_slot(t, hash_tagged(KEY_STRING, s, size), KEY_STRING, s, size);
}

uint32_t mill_table_key(struct mill_table *shared, const struct buffer *key)
{
    if (key->failed || key->size == 0) {
        return 0;
    }
    return table_slot((struct table *)shared, hash_key(key->data, key->size), (uint8_t)key->data[0],
                      key->data + 1, key->size - 1);
}

void pane_header_put(char header[PANE_HEADER_BYTES], uint64_t pane_ms, uint16_t key_group)
{
    bytes_put_u64(header, pane_ms << 16 | key_group);
}

uint64_t pane_header_time(const char *header)
{
    return bytes_get_u64(header) >> 16;
}

uint16_t pane_header_group(const char *header)
{
    return bytes_get_u16(header + 6);
}

/* Append a key in a pane. @return its hash in the table */
static inline uint64_t append_pane_key(struct buffer *b, double pane_ms, uint8_t tag,
                                       struct slice payload)
{
    uint64_t hash = hash_tagged(tag, payload.data, payload.size);
    int rc = buffer_reserve(b, PANE_HEADER_BYTES + 1 + payload.size);
    check(rc == 0 && pane_ms >= 0);
    char *key = b->data + b->size;
    b->size += PANE_HEADER_BYTES + 1 + payload.size;
    pane_header_put(key, (uint64_t)pane_ms, key_group_of(hash));
    key[PANE_HEADER_BYTES] = (char)tag;
    memcpy(key + PANE_HEADER_BYTES + 1, payload.data, payload.size);
    uint64_t of_pane = (uint64_t)pane_ms * GOLDEN_RATIO;
    return hash + (of_pane ^ of_pane >> 32);
}

static uint32_t pane_slot(struct table *t, double pane_ms, uint8_t tag, const void *payload,
                          size_t size)
{
    check(t->panes != TABLE_KEYS);
    if (size + 1 > LIMIT_KEY_BYTES_MAX) {
        return 0;
    }
    t->pane_key.size = 0;
    uint64_t hash = append_pane_key(&t->pane_key, pane_ms, tag, (struct slice){payload, size});
    const char *key = t->pane_key.data;
    return add_slot(t, hash, (uint8_t)key[0], key + 1, PANE_HEADER_BYTES + size);
}

void table_begin_element(struct table *t, double pane_ms, struct slice key)
{
    char header[PANE_HEADER_BYTES];
    pane_header_put(header, (uint64_t)pane_ms,
                    (uint16_t)key_group_of(hash_key(key.data, key.size)));
    buffer_clear(&t->pane_key);
    int rc = buffer_append(&t->pane_key, header, sizeof header);
    check(rc == 0);
    key_add_as_element(&t->pane_key, key);
}

uint32_t mill_pane_string(struct mill_table *shared, double pane_ms, const char *s, size_t size)
{
    return pane_slot((struct table *)shared, pane_ms, KEY_STRING, s, size);
}

uint32_t mill_pane_key(struct mill_table *shared, double pane_ms, const struct buffer *key)
{
    if (key->failed || key->size == 0) {
        return 0;
    }
    return pane_slot((struct table *)shared, pane_ms, (uint8_t)key->data[0], key->data + 1,
                     key->size - 1);
}

void mill_table_touch(struct mill_table *shared, uint32_t slot)
{
    struct table *t = (struct table *)shared;
    check(slot > 0 && slot <= t->keys.count);
    if (t->touched_count == t->touched_capacity) {
        t->touched_capacity = t->touched_capacity == 0 ? 512 : t->touched_capacity * 2;
        t->touched = memory_grow(t->touched, t->touched_capacity * sizeof *t->touched);
    }
    t->touched[t->touched_count++] = slot;
    if (table_memory(t) > t->bytes_max) {
        t->shared.full = 1;
    }
}

uint32_t mill_table_touched(const struct mill_table *shared, uint32_t i)
{
    const struct table *t = (const struct table *)shared;
    check(i < t->touched_count);
    return t->touched[i];
}

int mill_table_pack(struct mill_table *shared, uint32_t slot, const struct buffer *value)
{
    struct table *t = (struct table *)shared;
    if (value->failed || value->size > LIMIT_RECORD_BYTES_MAX) {
        t->shared.slots[slot].kind = MILL_EMPTY;
        return MILL_ELIMIT;
    }
    table_pack(t, slot, MILL_PACKED, value->data, value->size);
    return 0;
}

bool mill_table_put_record(struct mill_table *shared, uint32_t slot, const char *json, size_t size)
{
    if (size > LIMIT_RECORD_BYTES_MAX) {
        return false;
    }
    struct table *t = (struct table *)shared;
    bool is_there = t->shared.slots[slot].kind == MILL_RECORD && t->packed[slot].data == json;
    if (!is_there) {
        table_pack(t, slot, MILL_RECORD, json, size);
        t->shared.full |= table_memory(t) > t->bytes_max;
    }
    return true;
}

void mill_table_record(const struct mill_table *shared, uint32_t slot, struct mill_slice *json)
{
    const struct table *t = (const struct table *)shared;
    check(t->shared.slots[slot].kind == MILL_RECORD);
    *json = (struct mill_slice){.ptr = t->packed[slot].data, .len = (uint32_t)t->packed[slot].size};
}

static bool has_bytes(enum mill_kind kind)
{
    return kind == MILL_STRING || kind == MILL_PACKED || kind == MILL_RECORD;
}

void table_pack(struct table *t, uint32_t slot, enum mill_kind kind, const void *bytes, size_t size)
{
    check(has_bytes(kind));
    check(slot < t->slot_capacity && size <= UINT32_MAX);
    if (t->packed == NULL) {
        t->packed = memory_alloc((size_t)t->slot_capacity * sizeof *t->packed);
    }
    t->packed[slot] = (struct slice){arena_copy(&t->arena, bytes, size), size};
    t->shared.slots[slot].kind = (uint32_t)kind;
}

void table_lose(struct table *t, uint32_t slot)
{
    check(slot > 0 && slot < t->slot_capacity);
    t->shared.slots[slot].kind = MILL_BAD;
}

struct mill_cell table_cell(const struct table *t, uint32_t slot)
{
    const struct mill_slot *s = &t->shared.slots[slot];
    struct mill_cell cell = {.kind = (uint16_t)s->kind};
    if (s->kind == MILL_BAD) {
        cell.ptr = "";
    } else if (kind_is_number(s->kind)) {
        memcpy(&cell.u64, &s->num, sizeof cell.u64);
    } else {
        check(has_bytes((enum mill_kind)s->kind));
        cell.ptr = t->packed[slot].data;
        cell.len = (uint32_t)t->packed[slot].size;
    }
    return cell;
}

/* With ascending dates each record is the largest, so the new bytes take the place of the old. */
static void pack_extreme(struct table *t, uint32_t slot, struct slice bytes)
{
    if (t->shared.slots[slot].kind != MILL_PACKED || t->packed[slot].size < bytes.size) {
        table_pack(t, slot, MILL_PACKED, bytes.data, bytes.size);
        t->shared.full |= table_memory(t) > t->bytes_max;
        return;
    }
    union {
        const char *in;
        char *out;
    } own = {.in = t->packed[slot].data};
    memcpy(own.out, bytes.data, bytes.size);
    t->packed[slot].size = bytes.size;
}

void mill_table_extreme(struct mill_table *shared, uint32_t slot, const struct mill_cell *value,
                        bool is_max)
{
    struct table *t = (struct table *)shared;
    struct mill_slot *s = &shared->slots[slot];
    if (s->kind == MILL_EMPTY) {
        s->count = 1;
        mill_table_touch(shared, slot);
    } else {
        struct mill_cell so_far = table_cell(t, slot);
        if (!order_is_extreme(value, &so_far, is_max)) {
            return;
        }
    }
    if (value->kind == MILL_PACKED) {
        pack_extreme(t, slot, (struct slice){value->ptr, value->len});
        return;
    }
    s->kind = value->kind;
    memcpy(&s->num, &value->u64, sizeof s->num);
}

/* --- exact sums --- */

struct mill_sum *mill_table_sum(struct mill_table *shared, uint32_t slot)
{
    struct table *t = (struct table *)shared;
    if (t->sums == NULL) {
        t->sums = memory_zero(t->slot_capacity, sizeof(void *));
    }
    if (t->sums[slot] == NULL) {
        t->sums[slot] = arena_alloc(&t->arena, sizeof **t->sums);
        *t->sums[slot] = (struct mill_sum){.arena = &t->arena};
        shared->full |= table_memory(t) > t->bytes_max;
    }
    return t->sums[slot];
}

void table_seal_sums(struct table *t)
{
    for (uint32_t i = 0; i < t->touched_count && t->sums != NULL; i++) {
        uint32_t slot = t->touched[i];
        struct mill_slot *s = &t->shared.slots[slot];
        if (t->sums[slot] == NULL) {
            continue;
        }
        mill_sum_number(t->sums[slot], s->num);
        struct mill_cell cell = exact_sum_cell(t->sums[slot], s->count);
        t->sums[slot] = NULL;
        if (cell.kind == MILL_NUMBER) {
            s->num = cell.num;
        } else {
            table_pack(t, slot, MILL_STRING, cell.ptr, cell.len);
        }
    }
}

/* --- values that wait for their slots --- */

static struct table_waiting *waiting_of(struct table *t)
{
    if (t->waiting == NULL) {
        t->waiting = memory_zero(1, sizeof *t->waiting);
        buffer_init(&t->waiting->keys, WAITING_BYTES + ELEMENT_KEY_BYTES_MAX);
    }
    return t->waiting;
}

/* @param element  its key is the last one of t->waiting->keys */
static inline void let_wait(struct table *t, uint64_t hash, struct waiting_element element)
{
    struct table_waiting *w = t->waiting;
    w->hashes[w->count] = hash;
    w->elements[w->count++] = element;
    if (w->count == WAITING_MAX || w->keys.size > WAITING_BYTES) {
        table_add_waiting(t);
    }
}

/* As the loops of api/stages/folds.lua do it: the slot has the whole numbers, while a double holds
 * their sum exactly. */
static inline void add_number(struct table *t, uint32_t slot, const struct waiting_element *added,
                              bool counts)
{
    struct mill_slot *s = &t->shared.slots[slot];
    double number = added->number;
    bool is_new = s->kind == MILL_EMPTY;
    if (is_new) {
        *s = (struct mill_slot){.kind = MILL_NUMBER};
        mill_table_touch(&t->shared, slot);
    }
    if (fabs(s->num + number) < 0x1p53 && (double)(int64_t)number == number) {
        s->num = is_new ? number : s->num + number;
        s->count += is_new || counts;
    } else {
        s->count++;
        mill_sum_number(mill_table_sum(&t->shared, slot), number);
    }
    if (t->panes >= TABLE_TIMES) {
        struct mill_span *span = &t->shared.spans[slot];
        span->first_ms =
            is_new || added->time_ms < span->first_ms ? added->time_ms : span->first_ms;
        span->last_ms = is_new || added->time_ms > span->last_ms ? added->time_ms : span->last_ms;
    }
}

/* NOLINTNEXTLINE(readability-function-size): a trace passes texts as pointer and size */
bool mill_pane_add(struct mill_table *shared, double pane_ms, uint8_t tag, const char *s,
                   size_t size, double number, double time_ms, bool counts)
{
    struct table *t = (struct table *)shared;
    if (size + 1 > LIMIT_KEY_BYTES_MAX) {
        return false;
    }
    struct waiting_element added = {time_ms, number,
                                    .size = PANE_HEADER_BYTES + 1 + (uint32_t)size};
    if (t->keys.count < CACHED_KEYS_MAX) {
        add_number(t, pane_slot(t, pane_ms, tag, s, size), &added, counts);
        return true;
    }
    struct table_waiting *w = waiting_of(t);
    w->counts = counts;
    let_wait(t, append_pane_key(&w->keys, pane_ms, tag, (struct slice){s, size}), added);
    return true;
}

uint32_t mill_set_slot(struct mill_table *shared, double pane_ms, const struct buffer *key,
                       bool remembers)
{
    struct table *t = (struct table *)shared;
    if (key->failed || key->size == 0) {
        return 0;
    }
    waiting_of(t)->has_sets = true;
    t->remembers = remembers;
    table_begin_element(t, pane_ms, buffer_slice(key));
    struct slice set = buffer_slice(&t->pane_key);
    return add_slot(t, hash_key(set.data, set.size), (uint8_t)set.data[0], set.data + 1,
                    set.size - 1);
}

/* The first element of a set in each round is sent even if the store has it: the stage must see
 * which sets had records. The set's own slot notes that round, and is never touched. */
static void note_element(struct table *t, uint32_t slot, const struct waiting_element *element)
{
    struct mill_slot *slots = t->shared.slots;
    bool is_sent = slots[slot].kind == MILL_EMPTY || slots[element->set].count != t->round;
    if (is_sent) {
        slots[element->set].count = t->round;
        slots[slot] = (struct mill_slot){.num = 1, .kind = MILL_NUMBER, .count = 1};
        mill_table_touch(&t->shared, slot);
    }
    if (t->panes == TABLE_TIMES && (is_sent || element->time_ms > t->shared.spans[slot].last_ms)) {
        t->shared.spans[slot] = (struct mill_span){element->time_ms, element->time_ms};
    }
}

void table_add_waiting(struct table *t)
{
    struct table_waiting *w = t->waiting;
    if (w == NULL) {
        return;
    }
    uint32_t likely[WAITING_MAX];
    keyset_prefetch(&t->keys, w->hashes, w->count, likely);
    for (uint32_t i = 0; i < w->count; i++) {
        __builtin_prefetch(&t->shared.slots[likely[i]]);
        __builtin_prefetch(t->panes >= TABLE_TIMES ? &t->shared.spans[likely[i]] : NULL);
    }
    const char *key = w->keys.data;
    for (uint32_t i = 0; i < w->count; key += w->elements[i++].size) {
        uint32_t slot = add_slot(t, w->hashes[i], (uint8_t)*key, key + 1, w->elements[i].size - 1);
        if (w->has_sets) {
            note_element(t, slot, &w->elements[i]);
        } else {
            add_number(t, slot, &w->elements[i], w->counts);
        }
    }
    w->count = 0;
    buffer_clear(&w->keys);
}

static bool add_to_set(struct table *t, uint32_t set, double time_ms, uint8_t tag,
                       struct slice payload)
{
    if (payload.size + 1 > LIMIT_KEY_BYTES_MAX) {
        return false;
    }
    struct table_waiting *w = t->waiting;
    const struct keyset_key *owner = &t->keys.keys[set];
    int rc = buffer_append(&w->keys, owner->bytes, owner->size);
    rc = rc == 0 ? buffer_append_byte(&w->keys, tag) : rc;
    rc = rc == 0 ? buffer_append(&w->keys, payload.data, payload.size) : rc;
    check(rc == 0);
    let_wait(t, hash_bytes_seeded(payload.data, payload.size, t->keys.hashes[set] + tag),
             (struct waiting_element){time_ms, .set = set,
                                      .size = owner->size + 1 + (uint32_t)payload.size});
    return true;
}

bool mill_set_add_string(struct mill_table *shared, uint32_t set, double time_ms, const char *s,
                         size_t size)
{
    return add_to_set((struct table *)shared, set, time_ms, KEY_STRING, (struct slice){s, size});
}

bool mill_set_add_key(struct mill_table *shared, uint32_t set, double time_ms,
                      const struct buffer *value)
{
    return add_to_set((struct table *)shared, set, time_ms, (uint8_t)value->data[0],
                      (struct slice){value->data + 1, value->size - 1});
}

/* --- between epochs --- */

/* Frees the slots too: they are numbered by the keys, and alone could keep the table above its
 * budget. */
void table_forget_keys(struct table *t)
{
    keyset_deinit(&t->keys);
    keyset_init(&t->keys, TABLE_KEYS_MAX, SIZE_MAX / 2);
    memory_free(t->shared.slots);
    memory_free(t->shared.spans);
    memory_free(t->packed);
    memory_free(t->sums);
    t->shared.slots = NULL;
    t->shared.spans = NULL;
    t->packed = NULL;
    t->sums = NULL;
    t->slot_capacity = 0;
    grow_slots(t, TABLE_SLOTS_MIN);
    t->generation++;
}

/* Keys of windows come and go. Those that this epoch has not used make each lookup, and the sorting
 * of the others, wait for memory. */
static bool has_stale_keys(const struct table *t)
{
    uint32_t stale = t->keys.count > t->touched_count ? t->keys.count - t->touched_count : 0;
    bool has_sets = t->waiting != NULL && t->waiting->has_sets;
    return t->panes != TABLE_KEYS && !has_sets && t->touched_count > 0 &&
           stale >= CACHED_KEYS_MAX && stale > t->touched_count / 2;
}

void table_clear(struct table *t)
{
    bool is_stale = has_stale_keys(t);
    t->round++;
    if (t->waiting != NULL) {
        t->waiting->count = 0;
        buffer_clear(&t->waiting->keys);
    }
    for (uint32_t i = 0; i < t->touched_count && !t->remembers; i++) {
        t->shared.slots[t->touched[i]] = (struct mill_slot){0};
    }
    for (uint32_t i = 0; i < t->touched_count && t->sums != NULL; i++) {
        t->sums[t->touched[i]] = NULL;
    }
    t->touched_count = 0;
    arena_reset(&t->arena);
    t->shared.full = 0;
    if (table_memory(t) > t->bytes_max) {
        table_forget_keys(t);
    } else if (is_stale) {
        keyset_clear(&t->keys);
        t->generation++;
    }
}

size_t table_memory(const struct table *t)
{
    return keyset_memory(&t->keys) + t->arena.bytes +
           (size_t)t->slot_capacity *
               (sizeof *t->shared.slots + (t->packed ? sizeof *t->packed : 0) +
                (t->sums ? sizeof(void *) : 0) + (t->shared.spans ? sizeof *t->shared.spans : 0));
}
