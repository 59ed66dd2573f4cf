#include "pipeline/state/summaries.h"

#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "pipeline/data/aggregate/exact_sum.h"
#include "pipeline/data/key.h"
#include "pipeline/data/order.h"

#define ELEMENTS_MAX ((uint32_t)1 << 30)
#define SLOTS_MIN    64   /* this many slots of the widest form fit into the least budget */
#define ROOM_KEPT    8192 /* elements */

#define LARGE_SET     4096 /* keys, from which a lookup often misses the processor's cache */
#define GROUP         32   /* lookups whose misses overlap */
#define WAITING_BYTES 64   /* a longer element is looked up at once */

/* Elements that are not in the set yet. They are looked up together. */
struct waiting_elements {
    uint32_t count;
    uint64_t hashes[GROUP];
    uint64_t bits[GROUP];
    uint32_t sizes[GROUP];
    char keys[GROUP][WAITING_BYTES];
};

struct kept_entry {
    double place[4];
    char *value;
    uint32_t size;
    uint32_t capacity;
};

/* All zero: the column has all of the number. */
union number_apart {
    struct mill_sum *sum;
    struct kept_entry *extreme;
};

void summaries_init(struct summaries *s, const struct summary_schema *form, size_t bytes_max)
{
    *s = (struct summaries){.form = form, .bytes_max = bytes_max};
    keyset_init(&s->elements, ELEMENTS_MAX, SIZE_MAX / 2);
    buffer_init(&s->key, LIMIT_KEY_BYTES_MAX + sizeof(uint32_t));
    buffer_init(&s->value, LIMIT_RECORD_BYTES_MAX);
    buffer_init(&s->sketch_bytes, SIZE_MAX / 2);
}

void summaries_deinit(struct summaries *s)
{
    keyset_deinit(&s->elements);
    arena_deinit(&s->arena);
    buffer_deinit(&s->key);
    buffer_deinit(&s->value);
    memory_free(s->shared.columns);
    memory_free(s->newest);
    memory_free(s->bits);
    memory_free(s->before);
    memory_free(s->waiting);
    memory_free(s->entries);
    memory_free(s->sketches);
    memory_free(s->apart);
    buffer_deinit(&s->sketch_bytes);
    memory_free(s->list);
    *s = (struct summaries){0};
}

/* Returns the bytes in use, including the copies of whole values that sealing will make. */
static size_t memory_of(const struct summaries *s)
{
    size_t slot = sizeof *s->newest + s->form->count * sizeof *s->shared.columns +
                  (s->entries == NULL ? 0 : s->form->count * sizeof *s->entries) +
                  (s->sketches == NULL ? 0 : s->form->count * sizeof *s->sketches) +
                  (s->apart == NULL ? 0 : s->form->count * sizeof *s->apart);
    return keyset_memory(&s->elements) + s->arena.bytes + s->entry_bytes + s->slot_capacity * slot +
           s->element_capacity * (sizeof *s->bits + sizeof *s->before);
}

static void check_memory(struct summaries *s)
{
    if (memory_of(s) > s->bytes_max) {
        s->shared.full = 1;
    }
}

/* --- what records add --- */

static bool has_any(const struct summary_schema *form, bool (*has)(enum summary_kind))
{
    bool found = false;
    for (uint32_t i = 0; i < form->count && !found; i++) {
        found = has(form->parts[i].kind);
    }
    return found;
}

static void grow_slots(struct summaries *s, uint32_t slot)
{
    uint32_t capacity = s->slot_capacity == 0 ? SLOTS_MIN : s->slot_capacity;
    while (capacity <= slot) {
        capacity *= 2;
    }
    size_t cells = (size_t)capacity * s->form->count;
    s->shared.columns = memory_grow(s->shared.columns, cells * sizeof *s->shared.columns);
    s->newest = memory_grow(s->newest, capacity * sizeof *s->newest);
    if (has_any(s->form, summary_has_sketch)) {
        s->sketches = memory_grow(s->sketches, cells * sizeof *s->sketches);
    }
    if (has_any(s->form, summary_has_entry)) {
        s->entries = memory_grow(s->entries, cells * sizeof *s->entries);
    }
    if (s->apart != NULL) {
        s->apart = memory_grow(s->apart, cells * sizeof *s->apart);
    }
    s->slot_capacity = capacity;
    check_memory(s);
}

void mill_summary_begin(struct mill_summaries *shared, uint32_t slot)
{
    struct summaries *s = (struct summaries *)shared;
    if (slot >= s->slot_capacity) {
        grow_slots(s, slot);
    }
    size_t first = (size_t)slot * s->form->count;
    memset(s->shared.columns + first, 0, s->form->count * sizeof *s->shared.columns);
    s->newest[slot] = 0;
    if (s->entries != NULL) {
        memset(s->entries + first, 0, s->form->count * sizeof *s->entries);
    }
    if (s->sketches != NULL) {
        memset(s->sketches + first, 0, s->form->count * sizeof *s->sketches);
    }
    if (s->apart != NULL) {
        memset(s->apart + first, 0, s->form->count * sizeof *s->apart);
    }
}

static void link_element(struct summaries *s, uint32_t element, uint32_t slot)
{
    if (element >= s->element_capacity) {
        s->element_capacity = element * 2 + SLOTS_MIN;
        s->bits = memory_grow(s->bits, s->element_capacity * sizeof *s->bits);
        s->before = memory_grow(s->before, s->element_capacity * sizeof *s->before);
    }
    s->bits[element] = 0;
    s->before[element] = s->newest[slot];
    s->newest[slot] = element;
    check_memory(s);
}

/* The key ends with the slot. */
static void put_element(struct summaries *s, uint64_t hash, struct slice key, uint64_t bits)
{
    uint32_t known = s->elements.count;
    uint32_t element =
        keyset_add(&s->elements, hash, (uint8_t)key.data[0], key.data + 1, key.size - 1);
    check(element != 0);
    if (element > known) {
        uint32_t slot = 0;
        memcpy(&slot, key.data + key.size - sizeof slot, sizeof slot);
        link_element(s, element, slot);
    }
    s->bits[element] |= bits;
}

static void put_waiting(struct summaries *s)
{
    struct waiting_elements *w = s->waiting;
    if (w == NULL) {
        return;
    }
    uint32_t numbers[GROUP];
    keyset_prefetch(&s->elements, w->hashes, w->count, numbers);
    for (uint32_t i = 0; i < w->count; i++) {
        put_element(s, w->hashes[i], (struct slice){w->keys[i], w->sizes[i]}, w->bits[i]);
    }
    w->count = 0;
}

/* The value is in s->key. The slot is appended, because equal values of two slots are two elements.
 */
static void add_element(struct summaries *s, uint32_t slot, uint64_t bits)
{
    int rc = buffer_append(&s->key, &slot, sizeof slot);
    check(rc == 0);
    uint64_t hash = hash_key(s->key.data, s->key.size);
    if (s->elements.count < LARGE_SET || s->key.size > WAITING_BYTES) {
        put_element(s, hash, buffer_slice(&s->key), bits);
        return;
    }
    if (s->waiting == NULL) {
        s->waiting = memory_zero(1, sizeof *s->waiting);
    }
    struct waiting_elements *w = s->waiting;
    w->hashes[w->count] = hash;
    w->bits[w->count] = bits;
    w->sizes[w->count] = (uint32_t)s->key.size;
    memcpy(w->keys[w->count], s->key.data, s->key.size);
    if (++w->count == GROUP) {
        put_waiting(s);
    }
}

void mill_summary_prefetch(const struct mill_summaries *shared, const struct mill_table *table,
                           const struct mill_cell *keys, uint32_t count)
{
    const struct summaries *s = (const struct summaries *)shared;
    const struct keyset *known = &((const struct table *)table)->keys;
    if (known->count < LARGE_SET) {
        return;
    }
    uint64_t hashes[GROUP] = {0};
    uint32_t slots[GROUP];
    uint32_t n = 0;
    for (uint32_t i = 0; i < count && i < GROUP; i++) {
        if (keys[i].kind == MILL_STRING) {
            hashes[n++] = hash_tagged(KEY_STRING, keys[i].ptr, keys[i].len);
        }
    }
    keyset_prefetch(known, hashes, n, slots);
    for (uint32_t i = 0; i < n; i++) {
        __builtin_prefetch(&table->slots[slots[i]]);
        if (slots[i] < s->slot_capacity) {
            __builtin_prefetch(&shared->columns[(size_t)slots[i] * s->form->count]);
        }
    }
}

void mill_summary_number(struct mill_summaries *shared, uint32_t slot, uint64_t bits, double v)
{
    struct summaries *s = (struct summaries *)shared;
    buffer_clear(&s->key);
    bool is_key = mill_key_number(&s->key, v);
    check(is_key);
    add_element(s, slot, bits);
}

void mill_summary_string(struct mill_summaries *shared, uint32_t slot, uint64_t bits,
                         const char *text, size_t size)
{
    struct summaries *s = (struct summaries *)shared;
    buffer_clear(&s->key);
    mill_key_string(&s->key, text, size);
    add_element(s, slot, bits);
}

void mill_summary_key(struct mill_summaries *shared, uint32_t slot, uint64_t bits,
                      const struct buffer *key)
{
    struct summaries *s = (struct summaries *)shared;
    buffer_clear(&s->key);
    int rc = buffer_append(&s->key, key->data, key->size);
    check(rc == 0);
    add_element(s, slot, bits);
}

bool mill_summary_wants(const struct mill_summaries *shared, uint32_t slot, uint32_t i,
                        const double place[4])
{
    const struct summaries *s = (const struct summaries *)shared;
    size_t at = (size_t)slot * s->form->count + i;
    return s->shared.columns[at].count == 0 ||
           summary_takes(s->form->parts[i].kind, place, s->entries[at].place);
}

static void keep_value(struct summaries *s, struct kept_entry *entry, struct slice value)
{
    if (value.size > entry->capacity) {
        size_t spare = value.size / (entry->capacity == 0 ? 8 : 2); /* many keys come once */
        s->entry_bytes += value.size + spare - entry->capacity;
        entry->capacity = (uint32_t)(value.size + spare);
        entry->value = arena_alloc(&s->arena, entry->capacity);
        check_memory(s);
    }
    memory_put(entry->value, value.data, value.size);
    entry->size = (uint32_t)value.size;
}

void mill_summary_keep(struct mill_summaries *shared, uint32_t slot, uint32_t i,
                       const double place[4], const struct buffer *value)
{
    struct summaries *s = (struct summaries *)shared;
    size_t at = (size_t)slot * s->form->count + i;
    s->shared.columns[at].count = 1;
    memcpy(s->entries[at].place, place, sizeof s->entries[at].place);
    keep_value(s, &s->entries[at], buffer_slice(value));
}

/* --- numbers that a column cannot hold --- */

static union number_apart *apart_of(struct summaries *s, uint32_t column)
{
    if (s->apart == NULL) {
        s->apart = memory_zero((size_t)s->slot_capacity * s->form->count, sizeof *s->apart);
    }
    return &s->apart[column];
}

struct mill_sum *mill_summary_sum(struct mill_summaries *shared, uint32_t column)
{
    struct summaries *s = (struct summaries *)shared;
    union number_apart *apart = apart_of(s, column);
    if (apart->sum == NULL) {
        apart->sum = arena_alloc(&s->arena, sizeof *apart->sum);
        *apart->sum = (struct mill_sum){.arena = &s->arena};
        check_memory(s);
    }
    return apart->sum;
}

static struct slice extreme_bytes(const struct summaries *s, size_t column)
{
    const struct kept_entry *entry = s->apart == NULL ? NULL : s->apart[column].extreme;
    return entry == NULL ? (struct slice){NULL, 0} : (struct slice){entry->value, entry->size};
}

void mill_summary_extreme(struct mill_summaries *shared, uint32_t column,
                          const struct mill_cell *value, bool is_max)
{
    struct summaries *s = (struct summaries *)shared;
    struct mill_column *c = &shared->columns[column];
    struct mill_cell so_far = summary_number(SUMMARY_MAX, c, extreme_bytes(s, column));
    if (c->count != 0 && !order_is_extreme(value, &so_far, is_max)) {
        return;
    }
    summary_set_extreme(c, value);
    if (value->kind == MILL_PACKED) {
        union number_apart *apart = apart_of(s, column);
        if (apart->extreme == NULL) {
            apart->extreme = arena_alloc(&s->arena, sizeof *apart->extreme);
            *apart->extreme = (struct kept_entry){0};
        }
        keep_value(s, apart->extreme, (struct slice){value->ptr, value->len});
    }
}

/* --- sketches --- */

/* Check the budget if a sketch has taken memory from the arena. @param before  the arena's bytes
 * before that */
static void check_growth(struct summaries *s, size_t before)
{
    if (s->arena.bytes != before) {
        check_memory(s);
    }
}

void mill_sketch_percentile(struct mill_summaries *shared, uint32_t column, double v)
{
    struct summaries *s = (struct summaries *)shared;
    size_t before = s->arena.bytes;
    percentile_add(&s->sketches[column].percentile, v, &s->arena);
    check_growth(s, before);
}

void mill_sketch_exact_percentile(struct mill_summaries *shared, uint32_t column, double v)
{
    struct summaries *s = (struct summaries *)shared;
    size_t before = s->arena.bytes;
    exact_percentile_add(&s->sketches[column].exact, v, &s->arena);
    check_growth(s, before);
}

void mill_sketch_stddev(struct mill_summaries *shared, uint32_t column, double v)
{
    struct summaries *s = (struct summaries *)shared;
    size_t before = s->arena.bytes;
    deviation_add(&s->sketches[column].bins, v, &s->arena);
    check_growth(s, before);
}

void mill_sketch_histogram(struct mill_summaries *shared, uint32_t column, double v,
                           const double *bounds, uint32_t n)
{
    struct summaries *s = (struct summaries *)shared;
    size_t before = s->arena.bytes;
    sketch_add_to_histogram(&s->sketches[column], bounds, n, v, &s->arena);
    check_growth(s, before);
}

static void add_hash(struct summaries *s, uint32_t column, uint64_t hash)
{
    size_t before = s->arena.bytes;
    hyperloglog_add(&s->sketches[column].hyperloglog, hash, &s->arena);
    check_growth(s, before);
}

void mill_sketch_key(struct mill_summaries *shared, uint32_t column, const struct buffer *key)
{
    add_hash((struct summaries *)shared, column, hash_key(key->data, key->size));
}

void mill_sketch_number(struct mill_summaries *shared, uint32_t column, double v)
{
    struct summaries *s = (struct summaries *)shared;
    buffer_clear(&s->key);
    bool is_key = mill_key_number(&s->key, v);
    check(is_key);
    mill_sketch_key(shared, column, &s->key);
}

void mill_sketch_string(struct mill_summaries *shared, uint32_t column, const char *text,
                        size_t size)
{
    add_hash((struct summaries *)shared, column, hash_tagged(KEY_STRING, text, size));
}

/* --- the end of the epoch --- */

static void write_sketches(struct summaries *s, size_t first, struct summary *value)
{
    struct buffer *bytes = &s->sketch_bytes;
    size_t ends[LIMIT_AGGREGATES_MAX + 1] = {0};
    buffer_clear(bytes);
    int rc = buffer_reserve(bytes, 1); /* so that an empty sketch has an address */
    for (uint32_t i = 0; i < s->form->count; i++) {
        enum summary_kind kind = s->form->parts[i].kind;
        if (summary_has_sketch(kind) && value->columns[i].count > 0) {
            sketch_write(summary_sketch_of(kind), &s->sketches[first + i], bytes);
        }
        ends[i + 1] = bytes->size;
    }
    check(rc == 0 && !bytes->failed);
    for (uint32_t i = 0; i < s->form->count; i++) {
        if (summary_has_sketch(s->form->parts[i].kind)) {
            value->entries[i].value = (struct slice){bytes->data + ends[i], ends[i + 1] - ends[i]};
        }
    }
}

static void write_numbers(struct summaries *s, size_t first, struct summary *value)
{
    for (uint32_t i = 0; i < s->form->count; i++) {
        enum summary_kind kind = s->form->parts[i].kind;
        struct mill_column c = value->columns[i];
        struct mill_sum *sum = summary_is_sum(kind) ? s->apart[first + i].sum : NULL;
        if (sum != NULL) {
            mill_sum_number(sum, c.value);
            struct mill_cell cell = exact_sum_cell(sum, (uint32_t)c.count);
            summary_set_sum(value, i, &cell, c.count);
        } else if (summary_has_bytes(kind, &c)) {
            value->entries[i].value = extreme_bytes(s, first + i);
        }
    }
}

static void write_set(struct summaries *s, uint32_t slot, struct buffer *into)
{
    uint32_t count = 0;
    for (uint32_t i = s->newest[slot]; i != 0; i = s->before[i]) {
        const struct keyset_key *key = &s->elements.keys[i];
        s->list = memory_room(s->list, count, &s->list_capacity, sizeof *s->list);
        s->list[count++] = (struct element){
            .value = {key->bytes, key->size - sizeof slot},
            .bits = s->bits[i],
        };
    }
    element_set_add(s->list, count, s->form->width, into);
}

static void write_slot(struct summaries *s, uint32_t slot, struct buffer *set)
{
    struct summary value;
    size_t first = (size_t)slot * s->form->count;
    memcpy(value.columns, s->shared.columns + first, s->form->count * sizeof *value.columns);
    for (uint32_t i = 0; i < s->form->count && s->entries != NULL; i++) {
        const struct kept_entry *from = &s->entries[first + i];
        memcpy(value.entries[i].place, from->place, sizeof from->place);
        value.entries[i].value = (struct slice){from->value, from->size};
    }
    if (s->sketches != NULL) {
        write_sketches(s, first, &value);
    }
    if (s->apart != NULL) {
        write_numbers(s, first, &value);
    }
    buffer_clear(set);
    write_set(s, slot, set);
    value.set = buffer_slice(set);
    buffer_clear(&s->value);
    summary_write(s->form, &value, &s->value);
}

void summaries_seal(struct summaries *s, struct table *t)
{
    OWNED_BUFFER set = {.max = SIZE_MAX / 2};
    put_waiting(s);
    for (uint32_t i = 0; i < t->touched_count; i++) {
        uint32_t slot = t->touched[i];
        write_slot(s, slot, &set);
        if (s->value.failed) {
            table_lose(t, slot);
        } else {
            table_pack(t, slot, MILL_PACKED, s->value.data, s->value.size);
        }
    }
}

const struct summary_aggregate *summaries_take_unread(struct summaries *s)
{
    for (uint32_t i = 0; i < s->form->count; i++) {
        if (s->form->parts[i].field != NULL && s->shared.has_read[i] == 0) {
            s->shared.has_read[i] = 1;
            return &s->form->parts[i];
        }
    }
    return NULL;
}

/* The time to clear a set grows with its capacity. So a set that has grown, and is hardly used, is
 * freed. */
static bool is_worth_keeping(const struct summaries *s)
{
    uint32_t room = s->elements.mask;
    bool is_sparse = room > ROOM_KEPT && s->elements.count < room / 64;
    return !is_sparse && memory_of(s) <= s->bytes_max;
}

static void forget_values(struct summaries *s)
{
    arena_reset(&s->arena);
    s->entry_bytes = 0;
    if (s->waiting != NULL) {
        s->waiting->count = 0;
    }
}

void summaries_clear(struct summaries *s)
{
    if (s->form == NULL || (s->elements.count == 0 && s->shared.full == 0)) {
        forget_values(s);
        return;
    }
    if (is_worth_keeping(s)) {
        keyset_clear(&s->elements);
        forget_values(s);
        return;
    }
    const struct summary_schema *form = s->form;
    size_t bytes_max = s->bytes_max;
    struct mill_summaries before = s->shared;
    summaries_deinit(s);
    summaries_init(s, form, bytes_max);
    memcpy(s->shared.has_read, before.has_read, sizeof before.has_read);
}
