#include "pipeline/flow/shuffle.h"

#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/parsed_fields.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/numbers.h"

#define KEPT_ENTRIES   1024 /* a lane keeps room for so many, however few an epoch had */
#define COPIED_MAX     64   /* bytes of a table's value */
#define WRITTEN_AHEAD  256  /* bytes */
#define ENTRY_OVERHEAD (sizeof(void *) + sizeof(struct shuffle_ref))

void shuffle_init(struct mill_shuffle *s, const char *spill_folder, size_t bytes_max)
{
    *s = (struct mill_shuffle){.spill_folder = spill_folder, .bytes_max = bytes_max};
    spill_init(&s->spill);
}

void shuffle_set_spread(struct mill_shuffle *s, enum spread spread, const struct settings *stage)
{
    s->spread = spread;
    s->has_elements = settings_flag(stage, "is_list");
    s->part_count = spread == SPREAD_EVENLY ? (uint32_t)settings_count(stage, "part_count") : 0;
}

void shuffle_deinit(struct mill_shuffle *s)
{
    for (uint32_t shard = 0; shard < SHARD_COUNT; shard++) {
        arena_deinit(&s->lanes[shard].rows);
        memory_free((void *)s->lanes[shard].entries);
    }
    spill_close(&s->spill);
    memory_free(s->runs);
    memory_free(s->packed);
    *s = (struct mill_shuffle){0};
}

/* Begin a row. Its entry has only the key and the key group.
 * @param value_size  bytes of room after the key */
static inline struct shuffle_entry *append(struct mill_shuffle *s, struct slice key,
                                           uint16_t key_group, size_t value_size)
{
    struct shuffle_lane *lane = &s->lanes[shard_of_group(key_group)];
    size_t size = arena_rounded(sizeof(struct shuffle_entry) + key.size + value_size);
    struct shuffle_entry *entry = arena_alloc(&lane->rows, size);
    lane->entries =
        memory_room((void *)lane->entries, lane->count, &lane->capacity, sizeof(void *));
    lane->entries[lane->count++] = entry;
    s->count++;
    s->bytes += size + ENTRY_OVERHEAD;
    if (s->common_room != NULL) {
        *s->common_room -= (int64_t)(size + ENTRY_OVERHEAD);
    }
    /* The processor does not follow so many lanes by itself. */
    for (size_t at = 0; at < size && at < WRITTEN_AHEAD; at += 64) {
        __builtin_prefetch(lane->rows.at + at + 63, 1);
    }
    memcpy(entry + 1, key.data, key.size);
    entry->key = (const char *)(entry + 1);
    entry->key_size = (uint32_t)key.size;
    entry->key_group = key_group;
    return entry;
}

static inline char *room_after_key(struct shuffle_entry *entry)
{
    return (char *)(entry + 1) + entry->key_size;
}

/* @param copies_value  else the row borrows it */
static inline void append_entry(struct mill_shuffle *s, const struct shuffle_entry *given,
                                bool copies_value)
{
    size_t size = copies_value ? shuffle_value_size(given) : 0;
    struct shuffle_entry *entry =
        append(s, (struct slice){given->key, given->key_size}, given->key_group, size);
    *entry = *given;
    entry->key = (const char *)(entry + 1);
    if (copies_value && !kind_is_number(given->cell.kind)) {
        entry->cell.ptr = room_after_key(entry) + given->parsed_size;
    }
    if (size > 0) {
        memcpy(room_after_key(entry), given->cell.ptr - given->parsed_size, size);
    }
}

static uint64_t origin_of(const struct shuffle_origin *o, uint32_t index)
{
    if (o->lines != NULL) {
        return o->base + (uint64_t)(o->lines[index].ptr - o->text);
    }
    return o->words != NULL ? o->base + o->words[index].offset : o->base + index;
}

static uint64_t low_bits(uint64_t number, uint32_t count)
{
    return number & (((uint64_t)1 << count) - 1);
}

static inline uint64_t carried_order(const struct mill_shuffle *s, uint32_t index, uint64_t origin)
{
    uint64_t order = s->origin.carried[index].order;
    if (order == CARRIES_NO_ORDER) {
        return s->order;
    }
    if (s->is_in_cluster && (order & ORDER_IS_TIME) == 0) {
        /* The stage got its records in the order of the topic, which its results must keep. */
        return s->order >> 56 << 56 | low_bits(s->order, 5) << 39 | low_bits(origin, 39);
    }
    return order;
}

static inline void find_position(const struct shuffle_origin *o, const struct shuffle_feeder *f,
                                 uint64_t order, uint32_t index, struct input_position *p)
{
    uint64_t origin = origin_of(o, index);
    if (o->carried != NULL && o->carried[index].position.partition != 0) {
        *p = o->carried[index].position;
        p->offset = (p->offset & ~POSITION_SHARD_MASK) | (order & POSITION_SHARD_MASK);
    } else {
        *p = position_in_block(&o->first, origin > o->first.offset ? origin - o->first.offset : 0);
    }
    if (f != NULL && f->branch > 0) {
        position_descend(p, f->branch - 1);
    }
}

/* Find the position of a record of the running chunk. @return its order */
static inline uint64_t locate(const struct mill_shuffle *s, uint32_t index, uint64_t origin,
                              struct input_position *p)
{
    find_position(&s->origin, s->feeder, s->order, index, p);
    return s->origin.carried != NULL ? carried_order(s, index, origin) : s->order;
}

static inline void count_repeat(struct shuffle_feeder *f, uint64_t origin, struct input_position *p)
{
    f->repeats = f->previous == origin + 1 ? f->repeats + 1 : 0;
    f->previous = origin + 1;
    position_descend(p, f->repeats);
}

struct input_position shuffle_position(const struct shuffle_origin *o, struct shuffle_feeder *f,
                                       uint64_t order, uint32_t index)
{
    struct input_position p;
    find_position(o, f, order, index, &p);
    count_repeat(f, origin_of(o, index), &p);
    return p;
}

void shuffle_locate(struct mill_shuffle *s, uint32_t index, struct shuffle_entry *entry)
{
    struct shuffle_feeder *f = s->feeder;
    entry->origin = origin_of(&s->origin, index);
    if (f == NULL) {
        entry->order = s->order;
        return;
    }
    entry->order = locate(s, index, entry->origin, &entry->position);
    count_repeat(f, entry->origin, &entry->position);
}

/*
 * Windows sort a shard by time, not by key group, so all its entries get the shard's first group.
 */
static uint16_t first_group(uint16_t group)
{
    return first_group_of_shard(shard_of_group(group));
}

/* A record's time and the header of its msgpack do not count. */
static size_t value_bytes_max(uint32_t kind)
{
    return LIMIT_RECORD_BYTES_MAX + (kind == MILL_PACKED ? 32 : 0);
}

/* @return as shuffle_add */
static inline int make_room_for(struct mill_shuffle *s, const struct mill_cell *cell)
{
    if (!kind_is_number(cell->kind) && cell->len > value_bytes_max(cell->kind)) {
        return MILL_ELIMIT;
    }
    bool is_full = s->common_room == NULL
                       ? s->bytes > s->bytes_max
                       : *s->common_room <= 0 && s->bytes > s->bytes_max / SHUFFLE_RESERVE_DIVISOR;
    return is_full ? shuffle_spill(s) : 0;
}

int shuffle_add_entry(struct mill_shuffle *s, const struct shuffle_entry *given)
{
    check(given->key_size > 0 && given->key_size <= ELEMENT_KEY_BYTES_MAX);
    int rc = make_room_for(s, &given->cell);
    if (rc == 0) {
        append_entry(s, given, true);
    }
    return rc;
}

static void set_partition_key(struct mill_shuffle *s, char key[SHUFFLE_PARTITION_KEY_BYTES])
{
    bool is_dealt = s->spread == SPREAD_EVENLY;
    key[0] = is_dealt ? 0 : (char)(s->order >> 56);
    bytes_put_u64(key + 1, is_dealt ? s->next_partition++ % s->part_count : s->partition);
}

static inline uint16_t group_of_key(const struct mill_shuffle *s, struct slice key)
{
    if (s->has_elements) {
        return first_group(pane_header_group(key.data));
    }
    return s->spread == SPREAD_INPUTS ? first_group_of_shard(s->input)
                                      : key_group_of(hash_key(key.data, key.size));
}

/* Append a record of the running chunk. The caller writes its parsed fields, and its bytes if
 * the cell has only their size. */
__attribute__((always_inline)) static inline struct shuffle_entry *
append_record(struct mill_shuffle *s, struct slice key, struct mill_cell cell, uint8_t parsed_size,
              uint32_t index)
{
    check(key.size > 0 &&
          key.size <= (s->has_elements ? ELEMENT_KEY_BYTES_MAX : LIMIT_KEY_BYTES_MAX));
    char partition_key[SHUFFLE_PARTITION_KEY_BYTES];
    if (s->spread == SPREAD_PARTITIONS || s->spread == SPREAD_EVENLY) {
        set_partition_key(s, partition_key);
        key = (struct slice){partition_key, sizeof partition_key};
    }
    bool has_bytes = !kind_is_number(cell.kind);
    struct shuffle_entry *entry =
        append(s, key, group_of_key(s, key), has_bytes ? (size_t)parsed_size + cell.len : 0);
    entry->input = s->input;
    entry->order = entry->origin = 0;
    entry->position = (struct input_position){0};
    entry->cell = cell;
    entry->parsed_size = parsed_size;
    entry->has_time = false;
    entry->time_ms = 0;
    if (has_bytes) {
        entry->cell.ptr = room_after_key(entry) + parsed_size;
        memory_put(room_after_key(entry) + parsed_size, cell.ptr, cell.ptr != NULL ? cell.len : 0);
    }
    if (!s->has_elements) { /* an element's place is in its key */
        shuffle_locate(s, index, entry);
    }
    return entry;
}

int shuffle_add(struct mill_shuffle *s, struct slice key, const struct mill_cell *cell,
                uint32_t index)
{
    int rc = make_room_for(s, cell);
    if (rc == 0) {
        (void)append_record(s, key, *cell, 0, index);
    }
    return rc;
}

/*
 * Cut a record's position into three numbers that doubles hold exactly. The first is above all
 * epochs, which earlier versions have stored in its place.
 *
 * Without event time all records are ties, and `last` must be the last to arrive. So the numbers
 * are the epoch, the order, and the offset with the beginning of its path.
 */
static inline void find_place(const struct mill_shuffle *s, uint32_t i, uint64_t place[3])
{
    struct input_position p;
    uint64_t origin = origin_of(&s->origin, i);
    uint64_t order = locate(s, i, origin, &p);
    if (s->has_event_time) {
        place[0] = p.partition << 20 | p.block >> 42;
        place[1] = low_bits(p.block, 42) << 11 | p.offset >> 53;
        place[2] = low_bits(p.offset, 53);
        return;
    }
    place[0] = s->epoch;
    uint64_t offset = low_bits(p.block, 26) << 23 | p.offset >> 41;
    place[2] = offset << POSITION_SHARD_BITS | (p.offset & POSITION_SHARD_MASK);
    if ((order & ORDER_IS_TIME) != 0) { /* there is no room for both a time and a position */
        order = s->order;
        place[2] = origin;
    }
    place[1] = (order >> 56) << 44 | low_bits(order, 44);
}

void mill_place(const struct mill_shuffle *s, uint32_t i, double place[3])
{
    uint64_t numbers[3];
    find_place(s, i, numbers);
    for (int n = 0; n < 3; n++) {
        place[n] = (double)(int64_t)numbers[n];
    }
}

const struct buffer *mill_element_place(struct mill_table *shared, const struct mill_shuffle *s,
                                        double pane_ms, const struct buffer *key, double time_ms,
                                        uint32_t i)
{
    struct table *t = (struct table *)shared;
    uint64_t place[4] = {(uint64_t)time_ms};
    find_place(s, i, place + 1);
    char bytes[ELEMENT_PLACE_BYTES];
    for (size_t n = 0; n < sizeof place / sizeof *place; n++) {
        bytes_put_u64(bytes + n * sizeof *place, place[n]);
    }
    table_begin_element(t, pane_ms, buffer_slice(key));
    int rc = buffer_append(&t->pane_key, bytes, sizeof bytes);
    check(rc == 0);
    return &t->pane_key;
}

int mill_shuffle_number(struct mill_shuffle *s, const struct buffer *key, double value,
                        uint32_t origin)
{
    struct mill_cell cell = cell_number(value);
    return shuffle_add(s, buffer_slice(key), &cell, origin);
}

static int add_bytes(struct mill_shuffle *s, const struct buffer *key, enum mill_kind kind,
                     struct slice bytes, uint32_t origin)
{
    if (bytes.size > value_bytes_max(kind)) {
        return MILL_ELIMIT;
    }
    struct mill_cell cell = cell_bytes(kind, bytes);
    return shuffle_add(s, buffer_slice(key), &cell, origin);
}

int mill_shuffle_string(struct mill_shuffle *s, const struct buffer *key, const char *text,
                        size_t size, uint32_t origin)
{
    return add_bytes(s, key, MILL_STRING, (struct slice){text, size}, origin);
}

int mill_shuffle_record(struct mill_shuffle *s, const struct buffer *key, const char *json,
                        size_t size, uint32_t origin)
{
    return add_bytes(s, key, MILL_RECORD, (struct slice){json, size}, origin);
}

int mill_shuffle_packed(struct mill_shuffle *s, const struct buffer *key,
                        const struct buffer *value, uint32_t origin)
{
    return value->failed ? MILL_ELIMIT
                         : add_bytes(s, key, MILL_PACKED, buffer_slice(value), origin);
}

int mill_shuffle_timed(struct mill_shuffle *s, const struct buffer *key, const struct buffer *value,
                       double time_ms, uint32_t origin)
{
    if (value->failed || value->size > value_bytes_max(MILL_PACKED)) {
        return MILL_ELIMIT;
    }
    struct mill_cell cell = cell_of_msgpack(buffer_slice(value));
    int rc = make_room_for(s, &cell);
    if (rc == 0) {
        shuffle_entry_set_time(append_record(s, buffer_slice(key), cell, 0, origin), time_ms);
    }
    return rc;
}

int mill_shuffle_parsed(struct mill_shuffle *s, const struct buffer *key,
                        const struct mill_parsed *record, double time_ms, uint32_t origin)
{
    struct mill_cell cell = cell_bytes(MILL_RECORD, (struct slice){record->text, record->size});
    int rc = make_room_for(s, &cell);
    if (rc != 0) {
        return rc;
    }
    struct shuffle_entry *entry =
        append_record(s, buffer_slice(key), cell, parsed_fields_size(record->count), origin);
    parsed_fields_write(record, room_after_key(entry));
    shuffle_entry_set_time(entry, time_ms);
    return 0;
}

int mill_shuffle_wrapped(struct mill_shuffle *s, const struct buffer *key, struct buffer *head,
                         const struct mill_parsed *record, uint32_t origin)
{
    msgpack_add_record_head(head, record->size);
    size_t size = head->size + record->size;
    struct mill_cell cell = {.kind = MILL_PACKED, .len = (uint32_t)size};
    int rc = head->failed || size > head->max ? MILL_ELIMIT : make_room_for(s, &cell);
    if (rc != 0) {
        return rc;
    }
    uint8_t parsed_size = parsed_fields_size(record->count);
    char *room = room_after_key(append_record(s, buffer_slice(key), cell, parsed_size, origin));
    parsed_fields_write(record, room);
    memcpy(mempcpy(room + parsed_size, head->data, head->size), record->text, record->size);
    return 0;
}

static void set_pane(struct shuffle_entry *entry, const struct table *t, uint32_t slot)
{
    uint16_t group = pane_header_group(entry->key);
    if (t->panes != TABLE_SPANS) {
        entry->key_group = first_group(group);
        entry->order = 0;
        entry->origin = t->panes == TABLE_TIMES ? (uint64_t)t->shared.spans[slot].last_ms : 0;
        return;
    }
    const struct mill_span *span = &t->shared.spans[slot];
    entry->key += PANE_HEADER_BYTES;
    entry->key_size -= PANE_HEADER_BYTES;
    entry->key_group = group;
    entry->order = (uint64_t)span->first_ms;
    entry->origin = (uint64_t)span->last_ms;
}

void shuffle_add_table(struct mill_shuffle *s, const struct table *t)
{
    for (uint32_t i = 0; i < t->touched_count; i++) {
        uint32_t slot = t->touched[i];
        if (t->shared.slots[slot].kind == MILL_EMPTY) {
            continue; /* its first value could not be kept */
        }
        const struct keyset_key *key = &t->keys.keys[slot];
        struct shuffle_entry entry = {
            .key = key->bytes,
            .key_size = key->size,
            .key_group = key_group_of(t->keys.hashes[slot]),
            .order = s->order,
            .cell = table_cell(t, slot),
        };
        if (kind_is_number(entry.cell.kind)) {
            entry.cell.len = t->shared.slots[slot].count;
        }
        if (t->panes != TABLE_KEYS) {
            set_pane(&entry, t, slot);
        }
        append_entry(s, &entry, shuffle_value_size(&entry) <= COPIED_MAX);
    }
}

void shuffle_add_packed(struct mill_shuffle *s, struct packed_run run)
{
    s->packed = memory_room(s->packed, s->packed_count, &s->packed_capacity, sizeof *s->packed);
    s->packed[s->packed_count++] = run;
}

/* A lane's list goes if it was mostly empty, or one large epoch would keep its memory for ever. */
static void forget_entries(struct mill_shuffle *s)
{
    for (struct shuffle_lane *lane = s->lanes; lane < s->lanes + SHARD_COUNT; lane++) {
        if (lane->capacity > KEPT_ENTRIES && lane->count < lane->capacity / 4) {
            memory_free((void *)lane->entries);
            lane->entries = NULL;
            lane->capacity = 0;
        }
        lane->count = 0;
        arena_reset(&lane->rows);
    }
    if (s->common_room != NULL) {
        *s->common_room += (int64_t)s->bytes;
    }
    s->count = 0;
    s->bytes = 0;
}

int shuffle_spill(struct mill_shuffle *s)
{
    if (s->error.code != 0 || s->count == 0) {
        return s->error.code;
    }
    if (s->spill.fd < 0 && spill_open(&s->spill, s->spill_folder, &s->error) != 0) {
        return s->error.code;
    }
    s->runs = memory_grow(s->runs, ((size_t)s->run_count + 1) * sizeof *s->runs);
    if (run_file_write(&s->spill, s->lanes, &s->runs[s->run_count], &s->error) != 0) {
        return s->error.code;
    }
    s->run_count++;
    forget_entries(s);
    return 0;
}

void shuffle_clear(struct mill_shuffle *s)
{
    forget_entries(s);
    s->run_count = 0;
    s->packed_count = 0;
    error_clear(&s->error);
    if (s->spill.fd >= 0) {
        spill_reset(&s->spill);
    }
}
