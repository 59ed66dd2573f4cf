#include "pipeline/flow/packed_run.h"

#include "base/check.h"
#include "base/hash.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/numbers.h"
#include "pipeline/data/varint.h"
#include "pipeline/state/table.h"

#define HEADER_BYTES_MAX 96
#define KIND_MASK        0x0f
#define HAS_TIMES        0x10
#define INPUT_SHIFT      5
#define HAS_POSITION     KEY_GROUP_COUNT

static size_t value_size(const struct mill_cell *cell)
{
    return kind_is_number(cell->kind) ? sizeof cell->num : cell->len;
}

static char *put_header(char *at, const struct shuffle_entry *entry, unsigned extras)
{
    const struct input_position *p = &entry->position;
    bool has_times = (extras & PACKED_TIMES) != 0;
    bool has_position = (extras & PACKED_POSITION) != 0 && p->partition != 0;
    uint64_t tag = (uint64_t)entry->input << INPUT_SHIFT | entry->cell.kind;
    at = varint_put(at, has_times ? tag | HAS_TIMES : tag);
    at = varint_put(at, entry->key_group + (has_position ? HAS_POSITION : 0u));
    at = varint_put(at, entry->key_size);
    at = varint_put(at, entry->cell.len);
    at = has_times ? varint_put(varint_put(at, entry->order), entry->origin) : at;
    return has_position ? varint_put(varint_put(varint_put(at, p->partition), p->block), p->offset)
                        : at;
}

static void add_untimed(struct buffer *into, const struct shuffle_entry *entry, unsigned extras)
{
    size_t size = value_size(&entry->cell);
    int rc = buffer_reserve(into, HEADER_BYTES_MAX + entry->key_size + size);
    check(rc == 0);
    char *key = put_header(into->data + into->size, entry, extras);
    char *value = key + entry->key_size;
    memcpy(key, entry->key, entry->key_size);
    if (kind_is_number(entry->cell.kind)) {
        bytes_put_u64(value, entry->cell.u64);
    } else if (size > 0) {
        memmove(value, entry->cell.ptr, size);
    }
    into->size = (size_t)(value + size - into->data);
}

/* The header needs the value's size, so the value is packed first, and then moved up to its key. */
static void add_timed(struct buffer *into, const struct shuffle_entry *entry, unsigned extras)
{
    size_t begin = into->size;
    size_t room = HEADER_BYTES_MAX + entry->key_size;
    int rc = buffer_reserve(into, room);
    check(rc == 0);
    into->size += room;
    mill_pack_array(into, 3);
    mill_pack_number(into, (double)entry->time_ms);
    mill_pack_number(into, entry->input);
    bool is_value = cell_add_msgpack(&entry->cell, into);
    check(is_value && !into->failed);
    struct shuffle_entry wrapped = *entry;
    wrapped.cell = cell_bytes(MILL_PACKED, slice_after(buffer_slice(into), begin + room));
    into->size = begin;
    add_untimed(into, &wrapped, extras); /* it finds room, so the buffer does not move */
}

void packed_run_add(struct buffer *into, const struct shuffle_entry *entry, unsigned extras)
{
    if (entry->has_time) {
        add_timed(into, entry, extras);
    } else {
        add_untimed(into, entry, extras);
    }
}

static void take_header(struct reader *r, struct shuffle_entry *entry)
{
    uint64_t tag = varint_read(r);
    entry->input = (uint16_t)(tag >> INPUT_SHIFT);
    uint64_t group = varint_read(r);
    entry->key_group = (uint16_t)(group & ~(uint64_t)HAS_POSITION);
    entry->key_size = (uint32_t)varint_read(r);
    entry->cell = (struct mill_cell){.kind = tag & KIND_MASK, .len = (uint32_t)varint_read(r)};
    entry->order = (tag & HAS_TIMES) != 0 ? varint_read(r) : 0;
    entry->origin = (tag & HAS_TIMES) != 0 ? varint_read(r) : 0;
    entry->position = (struct input_position){0};
    entry->parsed_size = 0;
    entry->has_time = false;
    entry->time_ms = 0;
    if ((group & HAS_POSITION) != 0) {
        entry->position.partition = varint_read(r);
        entry->position.block = varint_read(r);
        entry->position.offset = varint_read(r);
    }
}

static bool is_valid(const struct shuffle_entry *entry, uint32_t shard)
{
    uint16_t kind = entry->cell.kind;
    bool is_value = kind_is_number(kind) || kind == MILL_STRING || kind == MILL_PACKED ||
                    kind == MILL_RECORD || kind == MILL_BAD;
    return is_value && entry->key_size > 0 && entry->key_size <= ELEMENT_KEY_BYTES_MAX &&
           shard_of_group(entry->key_group) == shard;
}

int packed_run_next(struct packed_run *run, struct shuffle_entry *entry, struct error *e)
{
    if (run->entries.size == 0) {
        return 0;
    }
    const uint8_t *bytes = (const uint8_t *)run->entries.data;
    struct reader r = {bytes, bytes + run->entries.size, false};
    take_header(&r, entry);
    size_t size = entry->key_size + value_size(&entry->cell);
    size_t left = (size_t)(r.end - r.at);
    if (r.failed || size > left || !is_valid(entry, run->shard)) {
        return error_set(e, MILL_ECORRUPT,
                         "partition %u of the cluster's repartition topic has a damaged record",
                         run->shard);
    }
    entry->key = (const char *)r.at;
    if (kind_is_number(entry->cell.kind)) {
        entry->cell.u64 = bytes_get_u64(entry->key + entry->key_size);
    } else {
        entry->cell.ptr = entry->key + entry->key_size;
    }
    run->entries = (struct slice){entry->key + size, left - size};
    return 1;
}
